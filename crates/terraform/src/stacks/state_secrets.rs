//! Learns the sensitive outputs of the states that a stack reads. `terraform_remote_state` returns them without their mark, so
//! Terraform prints them.

use super::init::read_code;
use super::plan_json::{REMOTE_STATE, get_list, get_text, list_data_sources, list_stored_reads, shows_old_values};
use super::remote_outputs::{get_workspace, read_local_outputs};
use super::terraform_session::TerraformSession;
use super::terraform_stack::TerraformPurpose;
use serde_json::{Map, Value, json};
use std::collections::BTreeMap;
use std::io::{Cursor, Read};
use std::path::Path;
use suil_base::core::{CollectMap, file};

/// For each output of a state, whether it is sensitive.
type OutputMarks = BTreeMap<String, bool>;

impl TerraformSession<'_> {
    /// Gives the redactor the sensitive outputs that a plan has read, and their values at the last apply. An output counts as
    /// sensitive unless suil can see that it is not.
    pub(super) fn learn_secrets_of_states(&self, plan: &Value, file: &Path) {
        let mut known: BTreeMap<String, OutputMarks> = BTreeMap::new();
        let mut learn = |block: Option<&str>, values: &Value| {
            let Some(outputs) = values.get("outputs").and_then(Value::as_object) else { return };
            let place = json!([values.get("backend"), values.get("config"), get_workspace(values)]).to_string();
            let marks = known.entry(place).or_insert_with(|| self.find_marks(block, values, outputs));
            let secrets = outputs.iter().filter(|(name, _)| marks.get(*name) != Some(&false));
            secrets.for_each(|(_, value)| self.environment.redactor.add_all(value));
        };
        list_data_sources(plan, REMOTE_STATE).iter().for_each(|state| learn(Some(state.name), state.values));
        self.learn_secrets_of_late_reads(plan);
        self.learn_key_variables(plan);

        if shows_old_values(plan) {
            // The plan shows old values, also of states that the code no longer reads.
            let state = serde_json::from_slice(&self.read_previous_state(file).unwrap_or_default()).unwrap_or_default();
            list_stored_reads(&state).iter().for_each(|(_, values)| learn(None, values));
        }
    }

    /// Reads the states that Terraform reads only during the apply, for example because of `depends_on`.
    fn learn_secrets_of_late_reads(&self, plan: &Value) {
        let reads = get_list(plan, "resource_changes").iter().filter(|one| get_text(one, "type") == REMOTE_STATE);
        for values in reads.filter_map(|read| read.pointer("/change/after").filter(|after| after.is_object())) {
            let outputs = self.read_remote_outputs(values);
            let secrets = outputs.iter().flat_map(Map::values).filter(|output| is_sensitive(output));
            secrets.filter_map(|output| output.get("value")).for_each(|value| self.environment.redactor.add_all(value));
        }
    }

    /// Learns the variables from which OpenTofu makes the key of its states and plans.
    fn learn_key_variables(&self, plan: &Value) {
        let Some(variables) = plan.get("variables") else { return };
        let code = read_code(&self.stack.folder).unwrap_or_default();
        let names = code.iter().flat_map(|(_, file)| &file.key_variables);
        names
            .filter_map(|name| variables.get(name)?.get("value"))
            .for_each(|value| self.environment.redactor.add_all(value));
    }

    /// The state as the last apply left it. A plan file is a zip archive that contains it, or JSON if OpenTofu encrypts it.
    fn read_previous_state(&self, plan: &Path) -> Option<Vec<u8>> {
        let plan = file::read(plan).ok()?;
        if plan.starts_with(b"{") {
            return self.pull_state(&self.working_folder(TerraformPurpose::Plan)).ok();
        }
        let (mut archive, mut state) = (zip::ZipArchive::new(Cursor::new(plan)).ok()?, Vec::new());
        archive.by_name("tfstate-prev").ok()?.read_to_end(&mut state).ok()?;
        Some(state)
    }

    /// Looks in the cheapest place that knows all outputs: a local state, the code of the stack, the backend.
    fn find_marks(&self, block: Option<&str>, values: &Value, outputs: &Map<String, Value>) -> OutputMarks {
        if let Some(outputs) = read_local_outputs(&self.stack.folder, values) {
            return read_marks(&outputs);
        }
        let mut marks = block.map(|block| self.read_declared_marks(block)).unwrap_or_default();
        if outputs.keys().any(|name| !marks.contains_key(name)) {
            marks.extend(read_marks(&self.ask_backend(values).unwrap_or_default()));
        }
        marks
    }

    /// The outputs in the code of the stacks that a block reads. The code of a layer is not final before it is rendered.
    fn read_declared_marks(&self, block: &str) -> OutputMarks {
        let blocks = self.graph.state_blocks.iter().filter(|own| own.from == self.stack.key() && own.name == block);
        let mut marks = OutputMarks::new();
        for block in blocks {
            let source = self.graph.stacks.iter().find(|stack| stack.key == block.to);
            let Some(source) = source.filter(|stack| stack.layer.is_none() && !stack.external) else {
                return [].into();
            };
            let code = read_code(&self.environment.root.join(&source.path)).unwrap_or_default();
            for (name, is_sensitive) in code.into_iter().flat_map(|(_, file)| file.outputs) {
                *marks.entry(name).or_default() |= is_sensitive;
            }
        }
        marks
    }
}

fn is_sensitive(output: &Value) -> bool {
    output.get("sensitive").is_some_and(|mark| *mark != false)
}

fn read_marks(outputs: &Map<String, Value>) -> OutputMarks {
    outputs.iter().map(|(name, output)| (name.clone(), is_sensitive(output))).collect_map()
}

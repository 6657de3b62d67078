//! Learns from a plan which data sources it has read, and so which states its computed blocks lead to.

use super::plan_json::{REMOTE_STATE, get_list, get_text, list_data_sources, list_stored_reads};
use super::stack_run::StackRun;
use super::{TerraformPlan, TerraformSession};
use crate::store::PlannedRead;
use serde_json::Value;
use std::collections::BTreeSet;
use std::path::Path;
use suil_base::core::Problem;

/// The data sources of a plan.
#[derive(Default)]
pub(super) struct DataReads {
    /// The name and the values of each `terraform_remote_state`.
    states: Vec<(String, Value)>,
    pub has_only_states: bool,
}

impl DataReads {
    /// A plan without changes has no JSON, but its file has the refreshed state, unless it is encrypted.
    pub fn read(plan_file: &Path, planned: &TerraformPlan) -> DataReads {
        let Some(state) = read_refreshed_state(plan_file) else {
            let states = list_data_sources(&planned.shown, REMOTE_STATE).into_iter();
            return DataReads {
                states: states.map(|one| (one.name.to_owned(), one.values.clone())).collect(),
                has_only_states: false,
            };
        };

        let mut data_sources = get_list(&state, "resources").iter().filter(|one| get_text(one, "mode") == "data");
        DataReads {
            has_only_states: data_sources.all(|one| get_text(one, "type") == REMOTE_STATE),
            states: list_stored_reads(&state)
                .into_iter()
                .map(|(_, values)| (get_text(&values, "name").to_owned(), values))
                .collect(),
        }
    }
}

fn read_refreshed_state(plan_file: &Path) -> Option<Value> {
    let mut archive = zip::ZipArchive::new(std::fs::File::open(plan_file).ok()?).ok()?;
    serde_json::from_reader(std::io::BufReader::new(archive.by_name("tfstate").ok()?)).ok()
}

impl TerraformSession<'_> {
    /// The reads of computed blocks that the code alone does not show.
    pub(super) fn list_planned_reads(&self, reads: &DataReads) -> Vec<PlannedRead> {
        let (graph, key, root) = (self.graph, self.stack.key(), &self.environment.root);
        let folder = self.environment.relative_path(&self.stack.tree_folder(self.environment));
        let known = graph.planned_reads.get(key).map_or(&[][..], Vec::as_slice);

        let mut planned = BTreeSet::new();
        for (block, values) in &reads.states {
            let computed =
                graph.computed_blocks.iter().find(|computed| computed.from == key && computed.name == *block);
            let Some((computed, source)) = computed.zip(graph.find_read_stack(root, &folder, values)) else { continue };

            let read = PlannedRead { block: block.clone(), stack: source.key.clone() };
            let is_in_graph =
                graph.state_blocks.iter().any(|one| one.from == key && one.to == source.key && one.name == *block);
            if source.key != key && !computed.ignored.contains(&source.key) && (known.contains(&read) || !is_in_graph) {
                planned.insert(read);
            }
        }
        planned.into_iter().collect()
    }
}

impl StackRun<'_> {
    /// Records what the plans have shown to later runs. Returns true if a stack reads another stack of this run, and was planned without
    /// knowing that.
    pub fn record_planned_reads(&self) -> Result<bool, Problem> {
        let mut has_wrong_order = false;
        // The store of a job ends with that job.
        for status in self.statuses().into_iter().filter(|_| self.environment.job.is_none()) {
            let known = self.graph.planned_reads.get(&status.row.stack).map_or(&[][..], Vec::as_slice);
            let Some(reads) = status.planned_reads.filter(|reads| reads != known) else { continue };
            self.store.put_planned_reads(&self.run.repo, &status.row.stack, &reads)?;

            has_wrong_order |= reads.iter().any(|read| !known.contains(read) && self.set.contains(&read.stack));
        }
        Ok(has_wrong_order)
    }
}

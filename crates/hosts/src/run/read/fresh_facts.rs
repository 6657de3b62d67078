//! Hands the facts that a run has read to data and module code.

use super::fact_requests;
use super::planned_node::PlannedNode;
use super::unplanned_node::UnplannedNode;
use crate::catalogue::{ModuleFacts, NodeEntry, PROBE};
use crate::node::{NodeFacts, NodeSession, node_description::NodeDescription};
use crate::plan::{CollectedFacts, DesiredState, FactRequest, Facts, InForceFact, ModuleFilter, ModuleState};
use crate::run::HostRunContext;
use crate::run::record::facts_folder::FactsFolder;

use suil_base::core::{PlainValue, Problem, Problems};

impl HostRunContext {
    /// True if a lookup or the module itself needs its facts after each reading.
    pub(crate) fn needs_facts_of(&self, node: &str, part: &ModuleState) -> bool {
        part.uses_own_facts() || self.workspace.facts().find_fresh(node, &part.name).is_some()
    }

    /// Makes the facts of a module known to the run.
    pub(crate) fn publish_facts(
        &self,
        node: &str,
        part: &ModuleState,
        facts: &Facts,
        collected: &CollectedFacts,
    ) -> Result<(), Problem> {
        let found = part.to_module_facts(node, facts, collected)?;
        found.secrets.values().for_each(|text| self.vault.mask().add(text));
        self.workspace.facts().add_facts(node, &part.name, found);
        Ok(())
    }

    /// Makes a probe known to the run, and stores it. A run warns about a folder that it cannot write with its plan.
    pub(crate) fn publish_probe(&self, node: &str, probe: PlainValue) {
        let _ = FactsFolder::new(self.workspace.root(), node).write_probe(probe.clone());
        self.workspace.facts().add_facts(node, PROBE, ModuleFacts { values: probe, ..ModuleFacts::default() });
    }

    /// Evaluates the modules again if their resources depend on `survey`, and reads the facts of the new resources.
    pub(crate) async fn complete_resources(
        &self,
        session: &mut NodeSession,
        entry: &NodeEntry,
        desired: &mut DesiredState,
        survey: &mut NodeFacts,
    ) -> Result<(), UnplannedNode> {
        for part in desired.parts.iter().filter(|part| part.uses_own_facts()) {
            self.publish_facts(&entry.name, part, &survey.facts, &survey.collected)?;
        }
        if !desired.takes_facts() {
            return Ok(());
        }
        let modules: ModuleFilter = desired.parts.iter().map(|part| part.name.clone()).collect();
        desired.parts = DesiredState::evaluate(entry, &self.modules, &self.vault, &desired.ssh_user, &modules)?.parts;
        let mut requests = fact_requests::build_fact_requests(desired);
        requests.retain(|request| survey.facts.get(request).is_none());
        if !requests.is_empty() {
            let more = session.read_facts(&requests, &[]).await?;
            survey.facts.answers.extend(more.facts.answers);
        }
        Ok(())
    }

    /// Makes the facts after the operations of a node known, for the second plan.
    pub(crate) fn publish_changes(&self, planned_node: &PlannedNode) -> Problems {
        let PlannedNode { node, desired, facts, collected, .. } = planned_node;
        let description = facts.read::<InForceFact>(&request_description());
        if let Ok(InForceFact { stdout, .. }) = description
            && !planned_node.probe.is_null()
        {
            let text = String::from_utf8_lossy(&stdout);
            let mut probe = planned_node.probe.clone();
            let is_container = probe.get("container") == Some(&PlainValue::Bool(true));
            let lines = is_container.then_some("container yes").into_iter().chain(text.lines());
            NodeDescription(lines.map(str::to_owned).collect()).add_facts(&mut probe);
            if probe != planned_node.probe {
                self.publish_probe(node, probe);
            }
        }
        let needed = desired.parts.iter().filter(|part| self.needs_facts_of(node, part));
        needed.filter_map(|part| self.publish_facts(node, part, facts, collected).err()).collect()
    }
}

/// The names and addresses of a node, which operations may change.
pub(crate) fn request_description() -> FactRequest {
    InForceFact::request("suil_describe_node")
}

//! Lists the facts that a node is asked for.

use super::{DesiredState, ModuleState};
use crate::module::is_stock_place;
use crate::resource::{AccountRules, FactRequest, Resource, node_tools};
use std::collections::BTreeSet;

impl DesiredState {
    /// The facts that the comparison needs, each once.
    pub fn requests(&self) -> Vec<FactRequest> {
        let mut requests = BTreeSet::new();
        for part in &self.parts {
            self.add_requests(&mut requests, part, list_requests);
        }

        requests.extend(
            self.resources().filter_map(|resource| resource.as_account()).flat_map(AccountRules::part_requests),
        );
        requests.extend(self.request_folders_of_secrets());
        requests.extend(self.request_declared_facts());
        requests.extend(self.leftovers.requests());
        requests.extend(self.removal_requests.iter().cloned());
        requests.insert(node_tools::request_tool(node_tools::LIST_TOOL));
        requests.into_iter().collect()
    }

    /// The same for some modules only.
    pub fn requests_for(&self, modules: &BTreeSet<String>) -> Vec<FactRequest> {
        let mut requests = BTreeSet::new();
        for part in self.parts.iter().filter(|part| modules.contains(&part.name)) {
            self.add_requests(&mut requests, part, list_requests);
        }
        requests.extend(self.leftovers.requests_for(modules));

        // An operation of any module may change them.
        requests.extend(self.request_declared_facts());
        for part in &self.parts {
            self.add_requests(&mut requests, part, |resource| Vec::from_iter(resource.request_verification()));
        }
        requests.into_iter().collect()
    }

    fn add_requests(
        &self,
        requests: &mut BTreeSet<FactRequest>,
        part: &ModuleState,
        list: fn(&dyn Resource) -> Vec<FactRequest>,
    ) {
        let is_stock_module = self.makeup.modules.contains(&part.name);

        for resource in part.resources.iter().chain(&part.triggering) {
            for mut request in list(&**resource) {
                // The stock module `resources` also has the user's scripts, whose place is in the data.
                if is_stock_module && request.is_script() && resource.place().is_some_and(is_stock_place) {
                    request.mark_as_stock();
                }
                requests.insert(request);
            }
        }
    }
}

fn list_requests(resource: &dyn Resource) -> Vec<FactRequest> {
    resource.requests().into_iter().chain(node_tools::request_tools(resource)).collect()
}

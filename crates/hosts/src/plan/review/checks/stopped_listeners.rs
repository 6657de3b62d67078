//! Finds a service that should take up a changed file, but that does not run, and that nothing starts.

use crate::plan::review::{Concern, evidence::ReviewInput};
use crate::resource::services::service;
use crate::rules::Rule;
use suil_base::core::Problem;

pub(super) fn check_triggered_services(input: &ReviewInput<'_>) -> Vec<Concern> {
    let is_planned = |id: &_| input.plan.operations.iter().any(|operation| operation.resources.contains(id));
    let mut concerns = Vec::new();

    for resource in input.desired.resources().filter(|resource| resource.kind() == service::KIND.name) {
        if !service::is_left_stopped(&**resource, input.facts) || !resource.needs().iter().any(is_planned) {
            continue;
        }
        let is_namesake = |other: &&_| !std::sync::Arc::ptr_eq(other, resource) && other.id() == resource.id();
        if input.desired.resources().any(|other| is_namesake(&other)) {
            continue;
        }

        let problem = Problem::new(format!("service `{}` is not running, and stays stopped", resource.name()))
            .help("add `running: yes`");
        let problem = Problem { place: resource.place(), ..problem };
        concerns.push(Concern::new(Rule::StoppedListener, input.name_node(problem)));
    }
    concerns
}

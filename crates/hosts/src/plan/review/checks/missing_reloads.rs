//! Refuses changes that would not be in force, or would start a service that the user may not expect.

use super::takeovers::ask_for_consent;
use crate::plan::implied_triggers::UnsettledRestart;
use crate::plan::node_memory::{NodeMemory, digest_attributes, name_subject};
use crate::plan::review::{Concern, evidence::ReviewInput};
use crate::resource::{Resource, ResourceId, ServiceStep, services::service};
use crate::rules::Rule;
use std::collections::BTreeMap;
use suil_base::core::{PlainValue, Problem};

const STATES: [&str; 3] = ["running", "enabled", "masked"];

pub(super) fn check_restarts(input: &ReviewInput<'_>) -> Vec<Concern> {
    let mut by_service: BTreeMap<&ResourceId, Vec<&UnsettledRestart>> = BTreeMap::new();
    for restart in &input.desired.implied_triggers.unsettled {
        by_service.entry(&restart.service).or_default().push(restart);
    }

    let mut concerns = Vec::new();
    for (service, restarts) in by_service {
        let Some(first) = restarts.first() else { continue };
        let (path, name) = (&first.path, service.name());
        let what = match first.runs_once {
            true => format!("{path} changes, but `{name}` would have to run again for that to take effect"),
            false => format!("{path} changes, but only a restart of `{name}` would make it take effect"),
        };

        let mut references = Vec::from_iter(restarts.iter().map(|restart| format_reference(&restart.cause)));
        references.dedup();
        let is_bare = input.desired.resources().any(|one| one.id() == *service && one.wanted().get("bare").is_some());
        let states = if is_bare { "lines `running: yes`, `enabled: yes` and" } else { "line" };
        let help = format!(
            "give `{service}` the {states} `restart_on: [{}]`, or `restart_on: []` if you restart it yourself",
            references.join(", ")
        );
        let problem = Problem { place: first.place, ..Problem::new(what).help(help) };
        concerns.push(Concern::new(Rule::UnsettledRestart, input.name_node(problem)));
    }
    concerns
}

fn format_reference(cause: &ResourceId) -> String {
    cause.find_edited_file().map_or(cause.to_string(), |path| format!("file {path}"))
}

/// A first attribute, such as `restart_on`, ends what the bare name has meant. A prune would then take the link for the boot.
pub(super) fn check_once_bare_services(input: &ReviewInput<'_>) -> Vec<Concern> {
    let memory = NodeMemory::read(input.facts);
    let has_state = |service: &dyn Resource| STATES.iter().any(|key| service.wanted().get(key).is_some());
    let services = Vec::from_iter(input.desired.resources().filter(|one| one.kind() == service::KIND.name));

    let mut concerns = Vec::new();
    for service in
        services.iter().filter(|service| had_attributes(&memory, service.as_ref(), &service::build_bare_attributes()))
    {
        let boot_entry = ResourceId::new(service::BOOT_ENTRY, &service::add_suffix(service.name()));
        let is_decided = services.iter().any(|other| other.id() == service.id() && has_state(other.as_ref()));

        if !is_decided && memory.managed.contains(&boot_entry) {
            let what = format!("with these attributes, `{}` would no longer be started and enabled", service.id());
            let help = "add `running: yes` and `enabled: yes`, or `enabled: no` if you want that";
            let problem = Problem { place: service.place(), ..Problem::new(what).help(help) };
            concerns.push(Concern::new(Rule::OnceBareService, input.name_node(problem)));
        }
    }
    concerns
}

fn had_attributes(memory: &NodeMemory, service: &dyn Resource, attributes: &PlainValue) -> bool {
    let declared = memory.find_note(&name_subject(service)).and_then(|note| note.declared.as_ref());
    declared.is_some_and(|digest| *digest == digest_attributes(attributes))
}

/// Releases before 0.3.0 left a service alone if the data gave only its name.
pub(super) fn check_bare_services(input: &ReviewInput<'_>) -> Vec<Concern> {
    let turns_on = [ServiceStep::STARTS, &[ServiceStep::Enable]].concat();
    let memory = NodeMemory::read(input.facts);

    let services = input.desired.resources().filter(|resource| resource.kind() == service::KIND.name);

    let mut concerns = Vec::new();
    for service in services.filter(|service| service.wanted().get("bare").is_some()) {
        let mut own = input.plan.operations.iter().filter(|operation| operation.resources.contains(&service.id()));
        let starts = own.any(|one| one.triggered_by.is_empty() && one.change.action.has_service_step(&turns_on));

        if starts && had_attributes(&memory, &**service, &PlainValue::map()) {
            let what = format!("`{}` has no attributes, which now starts and enables it", service.id());
            let help = "write `running: yes` and `enabled: yes` if you want that, or delete the entry";
            let problem = input.name_node(Problem { place: service.place(), ..Problem::new(what).help(help) });
            concerns.push(ask_for_consent(Rule::StartedBareService, problem, service.name()));
        }
    }
    concerns
}

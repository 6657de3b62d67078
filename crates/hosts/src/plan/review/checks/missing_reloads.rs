//! Refuses changes that would not be in force, or would start a service that the user may not expect.

use super::takeovers::ask_for_consent;
use crate::plan::implied_triggers::UnsettledRestart;
use crate::plan::node_memory::{NodeMemory, digest_attributes, name_subject};
use crate::plan::review::{Concern, evidence::ReviewInput};
use crate::resource::{ResourceId, ServiceStep, services::service};
use crate::rules::Rule;
use std::collections::BTreeMap;
use suil_base::core::{PlainValue, Problem};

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
        let help = format!(
            "give `{service}` the line `restart_on: [{}]`, or `restart_on: []` if you restart it yourself",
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

/// Releases before 0.3.0 left a service alone if the data gave only its name.
pub(super) fn check_bare_services(input: &ReviewInput<'_>) -> Vec<Concern> {
    let turns_on = [ServiceStep::STARTS, &[ServiceStep::Enable]].concat();
    let memory = NodeMemory::read(input.facts);
    let bare_digest = digest_attributes(&PlainValue::map());

    let services = input.desired.resources().filter(|resource| resource.kind() == service::KIND.name);

    let mut concerns = Vec::new();
    for service in services.filter(|service| service.wanted().get("bare").is_some()) {
        let note = memory.find_note(&name_subject(&**service));
        let mut own = input.plan.operations.iter().filter(|operation| operation.resources.contains(&service.id()));
        let was_bare = note.is_some_and(|note| note.declared.as_ref() == Some(&bare_digest));

        if was_bare && own.any(|one| one.triggered_by.is_empty() && one.change.action.has_service_step(&turns_on)) {
            let what = format!("`{}` has no attributes, which now starts and enables it", service.id());
            let help = "write `running: yes` and `enabled: yes` if you want that, or delete the entry";
            let problem = input.name_node(Problem { place: service.place(), ..Problem::new(what).help(help) });
            concerns.push(ask_for_consent(Rule::StartedBareService, problem, service.name()));
        }
    }
    concerns
}

//! Refuses changes that would not be in force, or would start a service that the user may not expect.

use super::takeovers::ask_for_consent;
use crate::plan::implied_triggers::UnsettledRestart;
use crate::plan::node_memory::{NodeMemory, digest_attributes, name_subject};
use crate::plan::review::{Concern, evidence::ReviewInput};
use crate::resource::services::service::{self, UnitState};
use crate::resource::services::unit::{self, find_unit_of_path, find_unit_path};
use crate::resource::services::unit_change::is_oneshot;
use crate::resource::services::wanted_states::{find_wanted_states, has_implied_states};
use crate::resource::{Resource, ResourceId, ServiceStep};
use crate::rules::Rule;
use std::collections::{BTreeMap, BTreeSet};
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
            false => format!("only a restart of `{name}` would make the change of {path} take effect"),
        };

        let mut references = Vec::from_iter(restarts.iter().map(|restart| format_reference(&restart.cause)));
        references.dedup();
        let is_bare = input.desired.resources().any(|one| one.id() == *service && has_implied_states(&**one));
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

/// Any attribute, such as `restart_on`, ends what the bare name means. A prune would then take the link for the boot, and a new unit
/// would never start.
pub(super) fn check_stateless_services(input: &ReviewInput<'_>) -> Vec<Concern> {
    let memory = NodeMemory::read(input.facts);
    let has_state = |service: &dyn Resource| !find_wanted_states(service).is_empty();
    let services = Vec::from_iter(input.desired.resources().filter(|one| one.kind() == service::KIND.name));
    let decided = BTreeSet::from_iter(services.iter().filter(|one| has_state(one.as_ref())).map(|one| one.id()));

    let mut concerns = Vec::new();
    for service in services.iter().filter(|service| !decided.contains(&service.id())) {
        let (id, unit) = (service.id(), service::add_suffix(service.name()));
        let was_bare = had_attributes(&memory, service.as_ref(), &service::build_bare_attributes());

        let what = if was_bare && memory.managed.contains(&ResourceId::new(service::BOOT_ENTRY, &unit)) {
            format!("with these attributes, `{id}` would no longer be started and enabled")
        } else if !service.triggers().is_empty() && is_new_daemon(input, &unit) && !has_other_starter(input, &unit) {
            format!("with these attributes, nothing would start the new `{id}`")
        } else {
            continue;
        };
        let help = "add `running: yes` and `enabled: yes`, or `enabled: no` if you want that";
        let problem = Problem { place: service.place(), ..Problem::new(what).help(help) };
        concerns.push(Concern::new(Rule::StatelessService, input.name_node(problem)));
    }
    concerns
}

/// True if the plan brings the unit file of a service that is meant to start at boot.
fn is_new_daemon(input: &ReviewInput<'_>, unit: &str) -> bool {
    let path = find_unit_path(unit);
    let changes = input.plan.operations.iter().map(|operation| &operation.change);
    let mut texts = changes.filter(|change| change.replaces.iter().any(|file| file.path == path));

    UnitState::read(input.facts, unit).is_ok_and(|state| state.load == "not-found")
        && texts.any(|change| {
            change.diff.text.as_ref().is_some_and(|text| text.after.contains("WantedBy") && !is_oneshot(&text.after))
        })
}

/// True if a socket, a timer, another unit or a command may start it.
fn has_other_starter(input: &ReviewInput<'_>, unit: &str) -> bool {
    let name = unit.trim_end_matches(".service");
    let is_activator = |other: &str| other != unit && other.rsplit_once('.').is_some_and(|(stem, _)| stem == name);

    input.desired.resources().any(|resource| {
        let id = resource.id();
        if id.is_program() {
            let attributes = resource.declaration().attributes.to_json_line();
            return attributes.contains("systemctl") && attributes.contains(name);
        }

        let names_unit = |(path, text): &(String, String)| {
            find_unit_of_path(path).is_some_and(|other| other != unit) && text.contains(unit)
        };
        let is_other_unit = id.kind() == unit::KIND.name && is_activator(id.name());
        is_other_unit
            || id.footprint().units.iter().any(|other| is_activator(other))
            || resource.texts().iter().any(names_unit)
    })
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
    for service in services.filter(|service| has_implied_states(&***service)) {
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

//! Finds changes of the user to the configuration of a service that nothing makes the service read.

use crate::plan::review::{Concern, evidence::ReviewInput};
use crate::resource::{Reach, RemovalTurn, ResourceId};
use crate::rules::Rule;
use std::collections::{BTreeMap, BTreeSet};
use suil_base::core::Problem;

/// They notice new files by themselves.
const WATCHING_SERVICES: [&str; 2] = ["cron", "crond"];

pub(super) fn check_reloads(input: &ReviewInput<'_>) -> Vec<Concern> {
    let ReviewInput { plan, desired, .. } = input;

    let mut unread = BTreeMap::new();
    for operation in plan.operations.iter().filter(|one| !one.is_of_stock_module() && !one.change.replaces.is_empty()) {
        let Some((id, place)) = operation.resources.first().zip(operation.place) else { continue };
        if let Some((service, path)) = guess_reader(id) {
            unread.entry(service).or_insert((path, place));
        }
    }
    if unread.is_empty() {
        return Vec::new();
    }

    // A user who has named one file of the service knows which of the others matter.
    let of_user = desired.resources().filter(|resource| !resource.place().is_some_and(crate::module::is_stock_place));
    let reactions = plan.operations.iter().flat_map(|operation| operation.triggered_by.clone());
    let causes = of_user.flat_map(|resource| resource.triggers()).map(|trigger| trigger.on).chain(reactions);
    let handled: BTreeSet<String> = causes.filter_map(|id| Some(guess_reader(&id)?.0)).collect();

    // The job of a timer reads its files at each start.
    let lasting =
        desired.resources().map(|resource| resource.id()).filter(|id| !id.has_removal_turn(RemovalTurn::Timers));
    let units: BTreeSet<String> = lasting.flat_map(|id| id.footprint().units).collect();

    let mut concerns = Vec::new();
    for (service, (path, place)) in unread {
        let is_known = service == "ssh" || units.iter().any(|unit| unit.trim_end_matches(".service") == service);
        if is_known && !handled.contains(&service) {
            let problem = Problem::new(format!("{path} changes, but nothing makes `{service}` read it"))
                .at(place)
                .help("name this resource in `reload_on` or `restart_on` of the service");
            concerns.push(Concern::new(Rule::MissingReload, input.name_node(problem)));
        }
    }
    concerns
}

/// Returns the service of a file such as /etc/NAME.conf or /etc/NAME/…, and the path.
fn guess_reader(id: &ResourceId) -> Option<(String, String)> {
    let footprint = id.footprint();
    let path = footprint.paths.into_iter().next().filter(|_| footprint.reach == Reach::Paths)?;
    let service = path.strip_prefix("/etc/")?.trim_start_matches("default/").split(['/', '.']).next()?.to_owned();

    let is_read = !WATCHING_SERVICES.contains(&service.as_str()) && (service != "ssh" || path.contains("/sshd_config"));
    is_read.then_some((service, path))
}

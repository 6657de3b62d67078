//! Finds the resources of the data that put a secret into a file which all users of the node can read.

use crate::plan::review::{Concern, evidence::ReviewInput};
use crate::resource::{Resource, is_readable_by_all, is_reported_file};
use crate::rules::Rule;
use suil_base::core::Problem;

pub(super) fn check_modes(input: &ReviewInput<'_>) -> Vec<Concern> {
    let of_data = input.desired.parts.iter().filter(|part| part.module.has_resource_data());
    let secret = of_data.flat_map(|part| part.resources.iter().filter(|one| part.depends_on_secret(&***one)));
    let changed = secret.filter(|resource| input.plan.changes(&resource.id()));

    changed.filter_map(|resource| check_file(input, &**resource)).collect()
}

fn check_file(input: &ReviewInput<'_>, resource: &dyn Resource) -> Option<Concern> {
    let is_file = is_reported_file(resource) || resource.id().find_edited_file().is_some();
    let (path, _) = resource.claim().filter(|_| is_file && resource.is_wanted())?;
    let has_mode =
        input.desired.resources().any(|one| one.name() == path && one.declaration().attributes.get("mode").is_some());
    if has_mode || !is_readable_by_all(resource, input.facts) {
        return None;
    }

    let problem = Problem::new(format!("{path} gets a secret and has no `mode`, so all users may be able to read it"))
        .help(format!("give `file {path}` the attribute `mode: 0600`, and an `owner` if needed"));
    Some(Concern::new(Rule::ReadableSecret, Problem { place: resource.place(), ..input.name_node(problem) }))
}

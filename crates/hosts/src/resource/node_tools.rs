//! The programs that resources need on a node. The plan names a missing one, so that no run fails half way.

use super::files::path::add_place;
use super::{FactRequest, Facts, PlannedEffects, Resource};
use suil_base::core::Problem;

/// The program that writes the node's list.
pub const LIST_TOOL: &str = "awk";

pub fn request_tool(name: &str) -> FactRequest {
    FactRequest::new("tool", [name])
}

/// The requests for the programs of a resource.
pub fn request_tools(resource: &dyn Resource) -> impl Iterator<Item = FactRequest> + use<> {
    resource.tools().into_iter().map(request_tool)
}

/// True if the node has said that it lacks the program. Tests of modules do not ask.
pub fn lacks_tool(facts: &Facts, name: &str) -> bool {
    facts.known_fields(&request_tool(name)).is_ok_and(|fields| fields.bytes("found") == Some(b"no"))
}

/// Checks the programs of a resource that changes. Returns a note if a package of the plan must bring one.
///
/// # Errors
/// The node lacks a program.
pub fn check_tools(
    resource: &dyn Resource,
    facts: &Facts,
    effects: &PlannedEffects,
) -> Result<Option<String>, Problem> {
    let missing: Vec<&str> = resource.tools().into_iter().filter(|name| lacks_tool(facts, name)).collect();
    if missing.is_empty() {
        return Ok(None);
    }
    let names = missing.join(" and no ");
    if effects.any_package() {
        return Ok(Some(format!("the node has no {names} yet; an earlier package must bring it")));
    }
    let what = format!("{} `{}`: the node has no {names}", resource.kind(), resource.name());
    Err(add_place(resource, Problem::new(what)).help("declare the package with that program before this resource"))
}

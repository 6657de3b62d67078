//! The programs that resources need on a node. The plan names a missing one, so that no run fails half way.

use crate::resource::shared::{Choice, FactRequest, Facts, Fields, PlannedEffects, Resource};
use suil_base::core::Problem;

/// The program that writes the node's list of managed resources.
pub const LIST_TOOL: &str = "awk";

/// Whether a node has a program. `Installed` comes first, because the facts of a test get the first variant if they
/// omit the field.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Choice)]
pub enum ToolState {
    #[choice(word = "yes")]
    Installed,
    #[choice(word = "no")]
    Missing,
}

#[derive(Fields)]
struct ToolFact {
    found: ToolState,
}

pub fn request_tool(name: &str) -> FactRequest {
    FactRequest::typed::<ToolFact>("tool", [name])
}

/// The requests for the programs of a resource.
pub fn request_tools(resource: &dyn Resource) -> impl Iterator<Item = FactRequest> + use<> {
    resource.tools().into_iter().map(request_tool)
}

/// True if the node has said that it lacks the program. Without an answer, as in tests of modules, it counts as installed.
pub fn lacks_tool(facts: &Facts, name: &str) -> bool {
    facts.read(&request_tool(name)).is_ok_and(|tool: ToolFact| tool.found == ToolState::Missing)
}

/// Checks the programs of a resource that changes. Returns a line for the plan if an earlier package must bring one.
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
    Err(resource
        .problem(&format!("the node has no {names}"))
        .help("declare the package with that program before this resource"))
}

//! Refuses to run git or pip in a folder that another user can change, since that user could then run programs as its
//! owner. The node checks again before it runs them.

use crate::resource::shared::path::is_below;
use crate::resource::shared::{ChangeNote, PlannedEffects, Resource};
use suil_base::core::Problem;

/// `finding` is the node's sentence about who can change which folder; it is empty if nobody can. If an earlier
/// operation may take that access away, returns a line for the plan instead of a problem.
pub fn check_other_writer(
    resource: &dyn Resource,
    owner: &str,
    finding: &str,
    effects: &PlannedEffects,
) -> Result<Option<ChangeNote>, Problem> {
    if finding.is_empty() {
        return Ok(None);
    }

    // `settled` has the resources that the plan changes earlier. A change of this folder, or of one above it, may
    // correct the permissions.
    let mut above = effects.settled.iter().filter(|earlier| is_below(resource.name(), earlier.name()));
    if above.any(|earlier| ["directory", "archive", "checkout"].contains(&earlier.kind())) {
        return Ok(Some(ChangeNote::Advice(format!("it fails if {finding} then"))));
    }
    Err(resource
        .problem(finding)
        .expected(format!("expected a folder that no other user can change, since programs in it run as {owner}"))
        .help("set `owner` to that user, use another path, or check the content and take that access away on the node"))
}

//! Another user who can change a folder in which suil runs git or pip. The node checks that again before it runs them.

use crate::resource::shared::path::is_below;
use crate::resource::shared::{ChangeNote, PlannedEffects, Resource};
use suil_base::core::Problem;

/// `finding` is the node's sentence that says who can change which folder, or empty. Returns a note if an earlier operation may take that access away.
///
/// # Errors
/// That user could run programs as `owner`.
pub fn check_other_writer(
    resource: &dyn Resource,
    owner: &str,
    finding: &str,
    effects: &PlannedEffects,
) -> Result<Option<ChangeNote>, Problem> {
    if finding.is_empty() {
        return Ok(None);
    }

    // An earlier change of a folder above it may correct the permissions.
    let mut earlier = effects.settled.iter().filter(|one| ["directory", "archive", "checkout"].contains(&one.kind()));
    if earlier.any(|folder| is_below(resource.name(), folder.name())) {
        return Ok(Some(ChangeNote::Advice(format!("it fails if {finding} then"))));
    }
    Err(resource
        .problem(finding)
        .expected(format!("expected a folder that no other user can change, since programs in it run as {owner}"))
        .help("set `owner` to that user, use another path, or check the content and take that access away on the node"))
}

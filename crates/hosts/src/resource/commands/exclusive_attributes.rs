//! Attributes that exclude each other.

use crate::resource::shared::ResourceAttributes;
use suil_base::core::Problem;

/// Refuses a resource that sets more than one of some attributes. `given` has the name of each attribute that is set,
/// and `None` for the others.
pub fn check_exclusive(from: &ResourceAttributes<'_>, given: &[Option<&str>]) -> Result<(), Problem> {
    let mut names = given.iter().flatten();
    let (Some(first), Some(second)) = (names.next(), names.next()) else { return Ok(()) };

    let problem = from.problem(&format!("it has both `{first}` and `{second}`"));
    Err(problem.about_attribute(first).about_attribute(second).expected("expected one of the two"))
}

//! The options that a comment has given to its run.

use super::github_server::GithubServer;
use suil_base::core::Problem;
use suil_terraform::store::PlanOptions;

/// The start of the names of the stored values. The id of the run follows.
pub const NAME: &str = "run options ";

/// Stores the options of a run, before the run itself.
///
/// # Errors
/// The store cannot be written.
pub fn put_options(server: &GithubServer, run: &str, options: &PlanOptions) -> Result<(), Problem> {
    if *options == PlanOptions::default() {
        return Ok(());
    }
    server.database.set_value(&format!("{NAME}{run}"), &serde_json::to_string(options).unwrap_or_default())
}

/// # Errors
/// The store cannot be read.
pub fn find_options(server: &GithubServer, run: &str) -> Result<PlanOptions, Problem> {
    let text = server.database.value(&format!("{NAME}{run}"))?;
    Ok(text.and_then(|text| serde_json::from_str(&text).ok()).unwrap_or_default())
}

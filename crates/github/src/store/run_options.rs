//! The options that a comment has given to its run.

use super::github_server::GithubServer;
use suil_base::core::Problem;
use suil_terraform::store::PlanOptions;

/// The start of the names of the stored values. The id of the run follows.
pub const NAME: &str = "run options ";

/// Stores the options of a run, before the run itself.
pub fn put_options(server: &GithubServer, run: &str, options: &PlanOptions) -> Result<(), Problem> {
    if *options == PlanOptions::default() {
        return Ok(());
    }
    server.database.set_value(&format!("{NAME}{run}"), &serde_json::to_string(options).unwrap_or_default())
}

/// # Errors
/// The store cannot be read, or the options are damaged. Without its `--target`, a run would change the whole stack.
pub fn find_options(server: &GithubServer, run: &str) -> Result<PlanOptions, Problem> {
    let text = server.database.value(&format!("{NAME}{run}"))?;
    text.map_or_else(|| Ok(PlanOptions::default()), |text| parse_options(run, &text))
}

fn parse_options(run: &str, text: &str) -> Result<PlanOptions, Problem> {
    serde_json::from_str(text).map_err(|error| {
        Problem::new(format!("the stored options of run {run} are damaged")).note(error.to_string()).help("plan again")
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn damaged_options_are_not_taken_for_none() {
        assert_eq!(parse_options("r1", r#"{"targets":["a.b"],"later_key":1}"#).expect("options").targets, ["a.b"]);
        assert!(parse_options("r1", r#"{"targets":["a.b"#).is_err());
    }
}

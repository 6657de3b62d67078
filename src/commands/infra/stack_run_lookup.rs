//! Finds a run or a stack in the store by the name that the user typed.

use crate::project::stacks::tree_root::StoreView;
use suil_base::core::{
    Problem,
    run_list::{RunList, parse_distance},
};
use suil_terraform::store::{StackRunFilter, StackRunRow};

/// How many runs are read to find one that a misspelt name may mean.
const SUGGESTED_RUNS: u32 = 1000;

/// Finds a run by its id, the beginning of its id, `latest`, or `-N` for the run N before the latest.
///
/// # Errors
/// There is no such run, or several ids begin like this.
pub fn find_stack_run(view: &StoreView, name: &str) -> Result<StackRunRow, Problem> {
    let list = |prefix: Option<&str>, limit| {
        let (repo, prefix) = (view.repo.clone(), prefix.map(str::to_owned));
        view.store.runs(&StackRunFilter { repo, prefix, limit: Some(limit), ..StackRunFilter::default() })
    };
    let runs = match parse_distance(name) {
        Some(distance) => list(None, u32::try_from(distance).unwrap_or(u32::MAX).saturating_add(1))?,
        None => match list(Some(name), SUGGESTED_RUNS)? {
            found if found.is_empty() => list(None, SUGGESTED_RUNS)?,
            found => found,
        },
    };
    choose_stack_run(runs, name)
}

/// Returns the one of `runs`, the newest first, that `name` means.
pub fn choose_stack_run(mut runs: Vec<StackRunRow>, name: &str) -> Result<StackRunRow, Problem> {
    let ids: Vec<&str> = runs.iter().map(|run| run.id.as_str()).collect();
    let position =
        RunList { ids: &ids, latest: 0, list_command: "suil infra runs", run_command: "suil infra plan" }.find(name)?;
    Ok(runs.swap_remove(position))
}

/// The problem that the store has no run yet.
pub fn no_runs_problem() -> Problem {
    Problem::new("no run is recorded yet").help("`suil infra plan` starts one")
}

/// Returns the key of a stack in the format of the store.
pub fn to_store_key(key: &str) -> String {
    let key = key.trim_start_matches("./").trim_end_matches('/');
    key.strip_suffix(":default").unwrap_or(key).to_owned()
}

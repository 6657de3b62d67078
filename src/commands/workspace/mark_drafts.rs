//! Leaves the unfinished drafts of an import to Ansible, so that the new workspace can be applied at once.

use super::validate_workspace::{EXAMPLE_FACTS, check_probed_or_not};
use crate::project::CliContext;
use crate::project::workspace::loaded_workspace::LoadedWorkspace;
use std::collections::BTreeSet;
use std::path::Path;
use std::sync::OnceLock;
use suil_base::core::{Problem, file, problem::ProblemKind};
use suil_hosts::catalogue::{self, NodeEntry};
use suil_hosts::library::STAYS_WITH_ANSIBLE;
use suil_import::ansible::DraftModule;

/// Marks the drafts with todos, and those that fail on a node or conflict with an earlier module there. Returns their number.
pub fn mark_unfinished_drafts(root: &Path, drafts: &[DraftModule], context: &CliContext) -> Result<usize, Problem> {
    let context = CliContext { workspace: Some(root.to_owned()), ..context.clone() };
    let mark = |name: &str| {
        file::append_lines(
            &root.join("modules").join(name).join("requires.yaml"),
            &[&format!("{STAYS_WITH_ANSIBLE}: yes")],
            0o644,
        )
    };

    let mut finished = BTreeSet::new();
    for draft in drafts {
        if draft.todo_count > 0 {
            mark(&draft.name)?;
        } else {
            finished.insert(draft.name.as_str());
        }
    }

    // If the workspace does not open, `suil validate` says why.
    while !finished.is_empty()
        && let Ok(loaded) = context.load_workspace_without_keys()
        && let Some(name) = find_failing_draft(&loaded, &finished)
    {
        mark(name)?;
        finished.remove(name);
    }
    Ok(drafts.len() - finished.len())
}

fn find_failing_draft<'a>(loaded: &LoadedWorkspace, candidates: &BTreeSet<&'a str>) -> Option<&'a str> {
    let (catalogue, _) = catalogue::validate_workspace(&loaded.workspace);
    let systems = OnceLock::new();
    let list_errors = |entry: &NodeEntry| {
        let is_error = |problem: &Problem| {
            problem.kind != ProblemKind::Warning
                || problem.subjects.iter().any(|subject| subject.text() == Some(EXAMPLE_FACTS))
        };
        check_probed_or_not(loaded, entry, &systems).into_iter().filter(is_error)
    };

    let broken =
        candidates.iter().find(|name| loaded.modules.get(name).is_some_and(|module| module.compile().is_err()));
    broken
        .copied()
        .or_else(|| catalogue.entries.iter().flat_map(list_errors).find_map(|error| find_cause(&error, candidates)))
}

/// The draft in whose files the error is, or whose rule the data breaks.
fn find_cause<'a>(error: &Problem, candidates: &BTreeSet<&'a str>) -> Option<&'a str> {
    let mut places = error.place.into_iter().chain(error.notes.iter().filter_map(|note| note.place));
    places.find_map(|place| {
        candidates.iter().copied().find(|name| place.path().starts_with(Path::new("modules").join(name)))
    })
}

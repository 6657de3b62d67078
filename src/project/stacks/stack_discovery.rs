//! Messages about how the stacks of a tree were found, and which folders were left out.

use super::stack_selection::StackSelection;
use super::stack_tree::{ChangedPaths, StackTree};
use crate::ui::{self};
use std::collections::BTreeMap;
use suil_base::core::plural::format_count;
use suil_base::core::{Mask, Problem, Problems, problem::ProblemKind};
use suil_terraform::graph::{Graph, SkippedFolder, TERRAGRUNT, WarningCode, list_skipped_folders};

/// The largest number of folders in a message.
const NAMED: usize = 5;

/// Prints notes about folders that are not stacks, but may be expected to be.
pub fn print_folder_notes(graph: &Graph) {
    let discovery = &graph.discovery;
    let mut notes = Vec::new();
    if !discovery.left_out.is_empty() {
        notes.push(format!(
            "{}; `stacks.discover` or `stacks.include` in stackorder.yaml adds such folders, and `stacks.exclude` hides \
             this note",
            describe_skipped_folders(&discovery.left_out)
        ));
    }
    if !discovery.without_backend.is_empty() {
        notes.push(format!(
            "{} with code below `stacks/` or in `stacks.discover`, but without a backend: {}; a `backend` block \
             makes a folder a stack",
            format_count(discovery.without_backend.len(), "folder"),
            format_folders(&discovery.without_backend)
        ));
    }
    for tool in &discovery.other_tools {
        notes.push(format!(
            "suil does not read the files of {tool}; a folder is only a stack if its own code has a `backend` block"
        ));
    }
    for note in notes {
        ui::print_stderr(&format!("note: {note}\n"));
    }
}

/// The same, and the stacks that may have their states in workspaces. A plan needs no such note, since it asks the backend.
pub fn print_notes(graph: &Graph) {
    print_folder_notes(graph);
    let discovery = &graph.discovery;
    if !discovery.without_workspace.is_empty() {
        let note = format!(
            "the code of {} uses workspaces, but suil runs it in `default`: {}; `suil infra init --workspaces` adds the \
             workspaces of the backend, and `workspace: default` in .stackorder.yaml hides this note",
            format_count(discovery.without_workspace.len(), "stack"),
            format_folders(&discovery.without_workspace)
        );
        ui::print_stderr(&format!("note: {note}\n"));
    }
}

/// Refuses changes in folders that have a backend, but are neither stacks nor excluded. Unchanged folders only get a note.
pub fn check_skipped_folders(graph: &Graph, changes: &ChangedPaths) -> Result<(), Problems> {
    let explain = |folder: SkippedFolder| {
        let what =
            format!("`{}` has changed and has a backend, but is not a stack, so it is never applied", folder.path);
        Problem::new(what).help(folder.advise())
    };
    let problems: Problems = list_skipped_folders(graph, Some(&changes.paths())).into_iter().map(explain).collect();
    if problems.is_empty() { Ok(()) } else { Err(problems) }
}

/// Prints a note about the root and the folders with other backends than S3, if they are not stacks. This is for commands
/// that do not show the warnings of the graph; [`print_folder_notes`] names the other skipped folders.
pub fn print_rejected_folder_notes(graph: &Graph) {
    let mut folders_by_advice: BTreeMap<&str, Vec<String>> = BTreeMap::new();
    for folder in list_skipped_folders(graph, None) {
        if !graph.discovery.left_out.contains(&folder.path) {
            folders_by_advice.entry(folder.advise()).or_default().push(folder.path);
        }
    }

    for (advice, folders) in folders_by_advice {
        ui::print_stderr(&format!("note: {}; {advice}\n", describe_skipped_folders(&folders)));
    }
}

fn describe_skipped_folders(folders: &[String]) -> String {
    let verdict = if folders.len() == 1 { "is not a stack" } else { "are not stacks" };
    format!("{} with a backend {verdict}: {}", format_count(folders.len(), "folder"), format_folders(folders))
}

/// Warns of the variable files of environments that are not among the `instances` of their stack.
pub fn warn_of_unlisted_instances(tree: &StackTree) {
    let unlisted = tree.graph.warnings.iter().filter(|warning| warning.code == WarningCode::InstanceFileUnlisted);
    ui::print_warnings(&ui::graph::to_problems(&Vec::from_iter(unlisted.cloned()), &tree.root), &Mask::new());
}

/// Prints that the stacks of a tree were guessed, if they were.
pub fn print_guess_note(graph: &Graph) {
    if graph.discovery.is_guessed {
        ui::print_stderr(
            "note: without a stackorder.yaml, each folder with a backend is a stack; `suil infra init` writes one\n",
        );
    }
}

/// Refuses to report changes of a tree without stacks if some of its folders have a backend.
///
/// # Errors
/// There are such folders, and the configuration includes none of them.
pub fn require_stacks(graph: &Graph) -> Result<(), Problem> {
    if graph.stacks.iter().any(|stack| !stack.external) {
        return Ok(());
    }
    let refused = |code| graph.warnings.iter().filter(move |warning| warning.code == code);
    let by_kind: Vec<String> = refused(WarningCode::BackendNotS3).map(|warning| warning.subject.clone()).collect();
    let root: Vec<String> = refused(WarningCode::RootStack).map(|warning| warning.subject.clone()).collect();
    let left_out = &graph.discovery.left_out;
    let all: Vec<String> = [&by_kind, &root, left_out].into_iter().flatten().cloned().collect();
    if all.is_empty() {
        return refuse_terragrunt_tree(graph);
    }
    let have = if all.len() == 1 { "1 has".to_owned() } else { format!("{} have", all.len()) };
    let problem =
        Problem::new(format!("no folder of this tree is a stack, though {have} a backend")).note(format_folders(&all));
    Err(match by_kind.is_empty() {
        true => problem.help("add them in stackorder.yaml, with `stacks.discover` or `stacks.include`"),
        false => {
            problem.help("`stacks.backends: all` in stackorder.yaml accepts every backend; the default is only `s3`")
        }
    })
}

/// Refuses a tree that has no stack because Terragrunt generates its backends.
///
/// # Errors
/// The tree has Terragrunt's files and no stack.
pub fn refuse_terragrunt_tree(graph: &Graph) -> Result<(), Problem> {
    if graph.stacks.iter().any(|stack| !stack.external)
        || !graph.discovery.other_tools.iter().any(|tool| tool == TERRAGRUNT)
    {
        return Ok(());
    }
    Err(Problem::new("this tree uses Terragrunt, and none of its folders is a stack")
        .note("suil does not read `terragrunt.hcl`, so it knows neither the states nor the inputs of these units")
        .help("give each unit its own Terraform code with a `backend` block, then run `suil infra init`"))
}

/// Refuses to change stacks that no configuration and no argument names.
///
/// # Errors
/// The stacks were guessed, and `--stacks` names none.
pub fn require_named_stacks(graph: &Graph, selection: &StackSelection) -> Result<(), Problem> {
    if !graph.discovery.is_guessed || selection.stacks.iter().any(|word| !word.trim().is_empty()) {
        return Ok(());
    }
    Err(Problem::new("no stackorder.yaml says which folders are stacks, so suil changes only stacks that you name")
        .help("name them with `--stacks KEY,KEY`, or write a stackorder.yaml with `suil infra init`")
        .kind(ProblemKind::Refused))
}

/// The first folders, and the number of the rest.
fn format_folders(folders: &[String]) -> String {
    let mut text = folders.iter().take(NAMED).map(|folder| format!("`{folder}`")).collect::<Vec<_>>().join(", ");
    if let Some(more) = folders.len().checked_sub(NAMED).filter(|more| *more > 0) {
        text.push_str(&format!(" and {more} more"));
    }
    text
}

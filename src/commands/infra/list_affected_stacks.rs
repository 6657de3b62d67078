//! The stacks that a change affects, in the order in which they run.

use crate::commands::CliResult;
use crate::project::CliContext;
use crate::project::stacks::host_workspace::{self, HostWorkspace};
use crate::project::stacks::stack_discovery::{
    check_skipped_folders, print_notes, print_rejected_folder_notes, require_stacks,
};
use crate::project::stacks::stack_selection::resolve_stack_keys;
use crate::project::stacks::stack_tree::{self, ChangedPaths, ChangedPathsArgs, StackTree, StackTreeArgs};
use crate::ui::{self, ExitKind, OutputFormat, Paint};
use suil_base::core::{Mask, PlainValue, Problem, hidden_characters};
use suil_terraform::graph::{self, AffectedQuery, AffectedSet, OtherChanges, WarningCode};

/// The largest number of jobs that GitHub creates from one matrix.
const MOST_JOBS: usize = 256;

/// Show which stacks a change affects, and in which order
///
/// Compares the working tree, including new files, with the merge base of HEAD and the main branch. The exit code is 2
/// if a stack is affected.
#[derive(clap::Args, Debug)]
#[command(after_help = "\
Examples:
  suil infra affected
  suil infra affected --base origin/main --output json
  suil infra affected --stacks stacks/vpc,stacks/dns
  git diff --no-renames --name-only HEAD~1 |
    suil infra affected --changed-from -
  suil infra affected --matrix >> \"$GITHUB_OUTPUT\"")]
pub struct ListAffectedStacksOptions {
    #[command(flatten)]
    tree: StackTreeArgs,
    #[command(flatten)]
    since: ChangedPathsArgs,
    /// Run only these stacks, still in dependency order
    #[arg(long, value_name = "STACK", value_delimiter = ',')]
    stacks: Vec<String>,
    /// Print `matrix=` and a job matrix for GitHub Actions, on one line
    #[arg(long)]
    matrix: bool,
}

/// Prints the affected stacks; with `matrix`, the job matrix for a CI instead. If `stacks` is not empty, only these
/// stacks are included.
pub fn list_affected_stacks(options: &ListAffectedStacksOptions, context: &CliContext) -> CliResult {
    let stacks = &options.stacks;
    let matrix = options.matrix;
    let (tree, changes) = stack_tree::open(&options.tree, Some(&options.since), context)?;
    require_stacks(&tree.graph)?;
    print_notes(&tree.graph);
    let changes = changes.unwrap_or_else(|| ChangedPaths::listed(Vec::new()));
    if stacks.is_empty() {
        check_skipped_folders(&tree.graph, &changes)?;
        print_rejected_folder_notes(&tree.graph);
    }

    let query =
        AffectedQuery { changed: changes.paths(), requested: resolve_stack_keys(&tree.root, &tree.graph, stacks) };
    let host_workspace = HostWorkspace::open(&tree, context);
    let data = host_workspace
        .as_ref()
        .map(|around| around.layers_with_changed_data(&tree, &changes))
        .transpose()?
        .unwrap_or_default();
    let removed = tree.removed_stacks(&changes)?;
    let others = OtherChanges {
        host_data: data,
        removed_states: graph::list_removed_state_readers(&removed),
        ..OtherChanges::default()
    };
    let mut affected = graph::find_affected_with(&tree.graph, &query, &others);
    let nodes = host_workspace.as_ref().map(|around| around.affected_nodes(&affected)).transpose()?;
    affected.cached = tree.cached;
    affected.removed = removed;
    add_blind_spots(&tree, &mut affected);
    if matrix && affected.matrix.include.len() > MOST_JOBS {
        return Err(too_many_jobs_problem(affected.matrix.include.len()).into());
    }
    let mut holders = tree.lock_holders(context)?;
    affected.affected.iter_mut().for_each(|one| one.locked_by = holders.remove(&one.key));
    let against = changes.base.as_ref().map(|base| format!(", compared with {base}")).unwrap_or_default();
    let all = tree.graph.stacks.iter().filter(|stack| !stack.external).count();
    if matrix {
        let matrix = hidden_characters::write_json_line(&PlainValue::from_serialize(&affected.matrix));
        ui::print_stdout(&format!("matrix={matrix}\n"))?;
    } else {
        let text = || {
            let hosts = nodes
                .as_ref()
                .map(|nodes| host_workspace::render_nodes(nodes, ui::terminal_width(), Paint::ON))
                .unwrap_or_default();
            ui::graph::render_affected(&affected, all, &against, ui::terminal_width(), Paint::ON) + &hosts
        };
        let value = || {
            let mut value = PlainValue::from_serialize(&affected);
            if let Some(nodes) = &nodes {
                value.set(
                    "nodes",
                    nodes.iter().map(|(node, touched)| touched.to_plain_value(node)).collect::<PlainValue>(),
                );
            }
            value.set("base", changes.base.as_deref());
            value.set("changed", changes.paths().iter().map(PlainValue::from).collect::<PlainValue>());
            value
        };
        ui::print_result(context.output, text, value)?;
    }
    if context.output == OutputFormat::Text {
        ui::print_warnings(
            &ui::graph::to_problems(&filter_warnings(&tree, &affected, changes.base.is_some()), &tree.root),
            &Mask::new(),
        );
    }
    if options.since.base.is_none() && changes.base.is_some() && changes.paths().is_empty() && stacks.is_empty() {
        ui::print_stderr(
            "note: nothing differs from the main branch; `--base HEAD~1` compares with the commit before the last \
             one\n",
        );
    }
    if !affected.cycles.is_empty() {
        return Err(cycles_problem(&affected, &tree).into());
    }
    let exit = if affected.affected.is_empty() { ExitKind::Done } else { ExitKind::Differences };
    // The process exits now. Freeing a large graph piece by piece would only cost time.
    std::mem::forget(tree);
    Ok(exit)
}

/// Adds warnings about files that the tree reads from places where changes cannot be detected.
fn add_blind_spots(tree: &StackTree, affected: &mut AffectedSet) {
    let has_unclaimed = affected.warnings.iter().any(|warning| warning.code == WarningCode::UnclaimedPath);
    let is_affected = |folder: &str| affected.affected.iter().any(|stack| stack.path == folder);
    let is_blind = |warning: &&graph::GraphWarning| match warning.code {
        WarningCode::ModuleOutsideRepo | WarningCode::VarFileOutside | WarningCode::LinkOutside => true,
        // One of those paths may be the file that it reads.
        WarningCode::FileDynamic => has_unclaimed && !is_affected(&warning.subject),
        _ => false,
    };
    let blind: Vec<graph::GraphWarning> = tree.graph.warnings.iter().filter(is_blind).cloned().collect();
    affected.warnings.extend(blind);
    affected.warnings.sort();
}

fn too_many_jobs_problem(count: usize) -> Problem {
    Problem::new(format!("{count} stacks are affected, but GitHub runs at most {MOST_JOBS} jobs per matrix"))
        .help("`suil infra plan` plans all of them in one job; `--stacks A,B` limits the matrix")
}

/// Returns the warnings for text output. These are left out: warnings about stacks without an environment if the tree
/// maps no environments, about paths in removed stacks, and about files that are not code, since files that code reads
/// belong to a stack.
fn filter_warnings(tree: &StackTree, affected: &AffectedSet, is_compared: bool) -> Vec<graph::GraphWarning> {
    let mapped = tree.graph.stacks.iter().any(|stack| !stack.external && !stack.unmapped);
    let folders: Vec<String> = affected.removed.iter().map(|one| format!("{}/", tree.removed_folder(one))).collect();
    let wanted = |warning: &&graph::GraphWarning| match warning.code {
        WarningCode::UnmappedEnvironment => mapped,
        // If a revision is compared, the stacks with changed settings are affected.
        WarningCode::UnclaimedPath if warning.subject == graph::ROOT_FILE => !is_compared,
        WarningCode::UnclaimedPath => {
            graph::is_graph_file(graph::stack_key::file_name(&warning.subject))
                && !folders.iter().any(|folder| warning.subject.starts_with(folder))
        }
        _ => true,
    };
    affected.warnings.iter().filter(wanted).cloned().collect()
}

/// Returns one problem that describes all cycles.
fn cycles_problem(affected: &AffectedSet, tree: &StackTree) -> Problem {
    let words: Vec<String> = affected.cycles.iter().map(|cycle| graph::format_cycle(cycle)).collect();
    let problem = Problem::new(format!("cycle: {}", words.join("; ")));
    let edges = affected.cycles.iter().flat_map(|cycle| cycle.windows(2));
    let places = edges.filter_map(|pair| {
        let [from, to] = pair else { return None };
        let edge = tree.graph.edges.iter().find(|edge| edge.from.key == *from && edge.to.key == *to)?;
        Some(format!("{from} {} {to} ({})", edge.kind.name(), edge.at.as_ref()?))
    });
    let problem = places.take(8).fold(problem, Problem::note);
    problem.help(graph::explain_cycle_removal(&tree.graph, &affected.cycles))
}

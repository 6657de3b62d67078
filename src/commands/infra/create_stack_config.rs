//! Writes a first `stackorder.yaml` for the tree.

use super::variable_instances::{InstanceFile, write_variable_instances};
use crate::commands::CliResult;
use crate::commands::ignored_patterns::add_ignored_patterns;
use crate::project::CliContext;
use crate::project::stacks::layer_options;
use crate::project::stacks::stack_discovery::{print_notes, refuse_terragrunt_tree};
use crate::project::stacks::stack_tree::{self, StackTree, StackTreeArgs};
use crate::project::stacks::tree_root::{find_root, is_marked_root};
use crate::ui::{self, ExitKind};
use std::collections::BTreeSet;
use std::path::PathBuf;
use suil_base::core::plural::format_count;
use suil_base::core::{Mask, PlainValue, Problem, Problems, file, problem::ProblemKind};
use suil_terraform::graph::{self, StackPatterns, StateUserQuery, StateUsers, WarningCode};

const FILE: &str = "stackorder.yaml";
const IGNORED: &str =
    "# Terraform's states and plans contain secrets.\n.terraform/\n*.tfstate\n*.tfstate.*\n*.tfplan\n";

/// Writes `stackorder.yaml` to the root of a tree. Its patterns match each folder with a backend, and later folders near them.
pub fn create_stack_config(args: &StackTreeArgs, context: &CliContext) -> CliResult {
    let root = choose_root(args, context)?;
    let args = &StackTreeArgs { repo_root: Some(root.clone()), repo: args.repo.clone() };
    let path = root.join(FILE);
    if path.symlink_metadata().is_ok() {
        let problem = Problem::new(format!("`{}` already exists", path.display()));
        return Err(problem.help("`suil infra validate` checks it").into());
    }
    let (tree, _) = stack_tree::open(args, None, context)?;
    let folders: BTreeSet<String> = tree
        .graph
        .stacks
        .iter()
        .filter(|stack| !stack.external && stack.layer.is_none())
        .map(|stack| stack.path.clone())
        .chain(tree.graph.discovery.left_out.iter().cloned())
        .collect();
    let (templates, stacks): (BTreeSet<String>, BTreeSet<String>) =
        folders.into_iter().partition(|path| is_template(path));
    let layer_count = tree.graph.stacks.iter().filter(|stack| stack.layer.is_some()).count();
    if stacks.is_empty() && layer_count == 0 {
        refuse_terragrunt_tree(&tree.graph)?;
        print_notes(&tree.graph);
        return Err(Problem::new(format!("no folder of `{}` has a backend", root.display()))
            .note("a stack is a folder of Terraform code with its own state")
            .help("add a `backend` block to the code of each stack")
            .into());
    }

    let mut patterns = graph::propose_patterns(&stacks, &list_other_folders(&tree, &stacks)?);
    patterns.exclude = Vec::from_iter(templates.into_iter().chain(patterns.exclude).collect::<BTreeSet<_>>());
    file::write(&path, render_config(&patterns).as_bytes(), 0o644)?;
    let ignored = if add_ignored_patterns(&root, IGNORED)? { "added Terraform's states to .gitignore\n" } else { "" };

    // The new file may have added stacks. If the tree cannot be read now, the last step says why.
    let instance_files = match stack_tree::open(args, None, context) {
        Ok((tree, _)) => write_variable_instances(&tree)?,
        Err(_) => Vec::new(),
    };

    let text = || {
        let count = format_count(stacks.len() + layer_count, "stack");
        let instances: String = instance_files.iter().map(InstanceFile::describe).collect();
        format!("wrote {}: {count}\n{instances}{ignored}next: suil infra graph\n", path.display())
    };
    let value = || {
        let stacks = stacks.iter().map(PlainValue::from).collect();
        PlainValue::from_iter([("file", PlainValue::from(path.display().to_string())), ("stacks", stacks)])
    };
    ui::print_result(context.output, text, value)?;
    ui::print_warnings(&Vec::from_iter(instance_files.iter().filter_map(InstanceFile::warn_of_state)), &Mask::new());

    match stack_tree::open(args, None, context) {
        Ok((tree, _)) => {
            warn_of_missing_order(&tree);
            print_notes(&tree.graph);
        }
        Err(problems) => {
            let warnings: Vec<Problem> =
                problems.into_iter().map(|problem| problem.kind(ProblemKind::Warning)).collect();
            ui::print_warnings(&warnings, &Mask::new());
        }
    }
    Ok(ExitKind::Done)
}

/// In the folder `infra` of an unmarked tree, the file belongs there, where the module `infra` looks for it.
fn choose_root(args: &StackTreeArgs, context: &CliContext) -> Result<PathBuf, Problems> {
    let root = find_root(args.repo_root.as_deref(), context)?;
    let here = layer_options::find_current_folder()?;

    let is_open = args.repo_root.is_none() && !is_marked_root(&root, &layer_options::read(false)?);
    Ok(if is_open && here == root.join("infra") { here } else { root })
}

/// True for a folder from which new stacks are copied.
fn is_template(path: &str) -> bool {
    path.split('/').any(|name| matches!(name.trim_start_matches('_'), "template" | "templates"))
}

/// Prints the cycles of a tree, and the number of states that suil cannot locate.
fn warn_of_missing_order(tree: &StackTree) {
    let mut cycles = graph::check(&tree.graph).errors;
    cycles.extend(tree.graph.list_unordered_warnings(|_| true));
    ui::print_warnings(&ui::graph::to_problems(&cycles, &tree.root), &Mask::new());
    let codes = tree.graph.warnings.iter().map(|warning| warning.code);
    let unknown = codes.filter(|code| matches!(code, WarningCode::RemoteStateDynamic | WarningCode::BackendDynamic));
    if let count @ 1.. = unknown.count() {
        ui::print_stderr(&format!(
            "note: suil cannot locate the state of {}, so dependencies may be missing; `suil infra validate` shows \
             why\n",
            format_count(count, "block")
        ));
    }
}

/// The folders with a backend that were not taken for stacks, such as examples. A pattern may match them by mistake.
fn list_other_folders(tree: &StackTree, stacks: &BTreeSet<String>) -> Result<Vec<String>, Problems> {
    let options = layer_options::read(false)?;
    let query = StateUserQuery {
        repo: &tree.graph.repo,
        root: &tree.root,
        options: &options,
        backend_config: &[],
        removed: &[],
    };

    let users = StateUsers::of_disk(&query)?;
    Ok(users.list_backend_folders().into_iter().filter(|path| !stacks.contains(*path)).map(str::to_owned).collect())
}

const CONFIG_START: &str = "\
version: 1
# Which folders of this tree are stacks. `suil infra graph` shows them.
stacks:
  # A folder with any backend is a stack, not only with s3.
  backends: all
";

fn render_config(patterns: &StackPatterns) -> String {
    let mut text = CONFIG_START.to_owned();
    for (key, list) in
        [("discover", &patterns.discover), ("include", &patterns.include), ("exclude", &patterns.exclude)]
    {
        if !list.is_empty() {
            text.push_str(&format!("  {key}:\n"));
            text.extend(list.iter().map(|path| format!("    - {}\n", quote(path))));
        }
    }
    text
}

/// A path as a YAML scalar.
pub fn quote(path: &str) -> String {
    format!("'{}'", path.replace('\'', "''"))
}

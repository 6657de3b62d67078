//! Finds the selected layers: that of the current folder, the named ones, or all.

use crate::project::stacks::orphaned_output;
use std::path::{Component, Path, PathBuf};
use suil_base::core::file::normalize_path;
use suil_base::core::{Problem, ProblemSubject, Problems, nearest::find_nearest};
use suil_hosts::catalogue::NameGlob;
use suil_terraform::graph::is_code;
use suil_terraform::layer::{RenderContext, SourceEntryKind, StackLayer, TreeOptions};

const LAYERS_ONLY: &str = "this command only works on layers";

/// The layers that the arguments name, and their root. Without arguments, the layer at `here`.
///
/// # Errors
/// All problems: an argument does not name a layer, or a layer cannot be rendered.
pub fn select_layers(
    words: &[String],
    all: bool,
    here: &Path,
    options: &TreeOptions,
) -> Result<Vec<StackLayer>, Problems> {
    if words.is_empty() && !all {
        return StackLayer::find(here, options)
            .map(|layer| vec![layer])
            .map_err(|problem| vec![no_layer_problem(problem, here, options)]);
    }
    let root = find_tree_root(words, here, options)?;
    let known = orphaned_output::exclude_deleted_layers(&root, list_layers(&root, options)?, options)?;
    let mut paths = if all { known.clone() } else { Vec::new() };
    let mut problems = Problems::new();
    for word in words {
        match match_layers(word, here, &root, &known) {
            Ok(found) => paths.extend(found),
            Err(problem) => problems.push(problem),
        }
    }
    if all && paths.is_empty() {
        problems.push(Problem::new(format!("`{}` has no layer", root.join(&options.stacks).display())));
    }
    let mut layers: Vec<StackLayer> = Vec::new();
    for path in paths {
        match StackLayer::find(&path, options) {
            Ok(layer) if layers.iter().any(|known| known.path == layer.path) => {}
            Ok(layer) if layer.root != root => {
                let what = format!("`{}` is a layer in another tree", path.display());
                problems.push(Problem::usage(what).expected(format!("expected one below `{}`", root.display())));
            }
            Ok(layer) => layers.push(layer),
            Err(_) if is_plain_stack(&path, options) => problems.push(plain_stack_problem(&path)),
            Err(problem) => problems.push(problem),
        }
    }
    if problems.is_empty() { Ok(layers) } else { Err(problems) }
}

/// The root of the named layers, or of the layer at `here`.
///
/// # Errors
/// There is no tree.
pub fn find_selection_root(
    words: &[String],
    all: bool,
    here: &Path,
    options: &TreeOptions,
) -> Result<PathBuf, Problems> {
    if !words.is_empty() || all {
        return Ok(find_tree_root(words, here, options)?);
    }
    Ok(StackLayer::find(here, options).map_err(|problem| no_layer_problem(problem, here, options))?.root)
}

/// The root of the tree for the arguments.
///
/// # Errors
/// There is no tree.
pub fn find_tree_root(words: &[String], here: &Path, options: &TreeOptions) -> Result<PathBuf, Problem> {
    search_tree_root(words, here, options).ok_or_else(|| {
        let (environments, stacks) = (options.environments.display(), options.stacks.display());
        let what = format!(
            "neither the current folder nor a folder above it is a tree of layers: none has {environments}/ and \
             {stacks}/"
        );
        Problem::new(what)
            .note(LAYERS_ONLY)
            .help("change to such a tree; for stacks without layers, use `suil infra validate` and `suil infra plan`")
    })
}

/// The folders of the named layers, in the working tree or in the revision that `before` reads, sorted.
///
/// # Errors
/// All arguments that name no layer in either of them.
pub fn select_from_versions(
    words: &[String],
    all: bool,
    here: &Path,
    after: &RenderContext,
    before: &RenderContext,
) -> Result<Vec<PathBuf>, Problems> {
    if words.is_empty() && !all {
        return select_layers(words, all, here, &after.options)
            .map(|layers| layers.into_iter().map(|l| l.path).collect());
    }
    let root = after.sources.root();
    let mut known = list_layers_of_run(after)?;
    known.extend(list_layers_of_run(before)?);
    known.sort();
    known.dedup();
    let mut paths = if all { known.clone() } else { Vec::new() };
    let mut problems = Problems::new();
    for word in words {
        let gone = [normalize_path(&here.join(word)), normalize_path(&root.join(word))];
        match gone.into_iter().find(|path| before.sources.is_folder(path)) {
            Some(path) if is_plain_stack(&path, &after.options) => problems.push(plain_stack_problem(&path)),
            Some(path) => paths.push(path),
            None => match match_layers(word, here, root, &known) {
                Ok(found) => paths.extend(found),
                Err(problem) => problems.push(problem),
            },
        }
    }
    if all && paths.is_empty() {
        problems.push(Problem::new(format!("`{}` has no layer", root.join(&after.options.stacks).display())));
    }
    paths.sort();
    paths.dedup();
    if problems.is_empty() { Ok(paths) } else { Err(problems) }
}

/// All folders in a run's tree that may be layers, by their position.
fn list_layers_of_run(render_context: &RenderContext) -> Result<Vec<PathBuf>, Problems> {
    let folders = |path: &Path| -> Result<Vec<PathBuf>, Problems> {
        let items = render_context.sources.folder(path)?;
        let shown = items.iter().filter(|item| item.kind == SourceEntryKind::Folder && !item.text().starts_with('.'));
        Ok(shown.map(|item| path.join(&item.name)).collect())
    };
    let mut found = Vec::new();
    for stack in folders(&render_context.sources.root().join(&render_context.options.stacks))? {
        if render_context.sources.is_folder(&stack.join(&render_context.options.base)) {
            found.extend(folders(&stack.join(&render_context.options.layers))?);
        }
    }
    Ok(found)
}

/// The root of the tree around the first argument that is a folder in a tree, or else around `here`.
fn search_tree_root(words: &[String], here: &Path, options: &TreeOptions) -> Option<PathBuf> {
    let of = |word: &String| {
        let path = normalize_path(&here.join(word));
        if path.is_dir() { options.find_root(&path) } else { None }
    };
    words.iter().find_map(of).or_else(|| options.find_root(here))
}

/// All folders that may be layers, by their position, sorted.
pub fn list_layers(root: &Path, options: &TreeOptions) -> Result<Vec<PathBuf>, Problems> {
    let mut found = Vec::new();
    for stack in list_folders(&root.join(&options.stacks))? {
        if stack.join(&options.base).is_dir() {
            found.extend(list_folders(&stack.join(&options.layers))?);
        }
    }
    Ok(found)
}

/// The visible subfolders of a folder, sorted; none if it does not exist.
fn list_folders(path: &Path) -> Result<Vec<PathBuf>, Problem> {
    let failed = |e: std::io::Error| Problem::io("list", path, &e);
    let entries = match std::fs::read_dir(path) {
        Err(e) if e.kind() == std::io::ErrorKind::NotFound => return Ok(Vec::new()),
        entries => entries.map_err(failed)?,
    };
    let mut found = Vec::new();
    for entry in entries {
        let path = entry.map_err(failed)?.path();
        let hidden = path.file_name().is_some_and(|name| name.to_string_lossy().starts_with('.'));
        if !hidden && path.is_dir() {
            found.push(path);
        }
    }
    found.sort();
    Ok(found)
}

/// The layers for an argument: a folder relative to `here` or the root, or a pattern.
fn match_layers(word: &str, here: &Path, root: &Path, known: &[PathBuf]) -> Result<Vec<PathBuf>, Problem> {
    let places = [normalize_path(&here.join(word)), normalize_path(&root.join(word))];
    // A folder whose name contains special characters of patterns is taken literally.
    if let Some(path) = places.iter().find(|path| path.is_dir()) {
        return Ok(vec![path.clone()]);
    }
    if NameGlob::is_pattern(word) {
        let matching: Vec<PathBuf> =
            known.iter().filter(|path| places.iter().any(|pattern| is_match(pattern, path))).cloned().collect();
        if !matching.is_empty() {
            return Ok(matching);
        }
        return Err(Problem::new(format!("no layer matches `{word}`")));
    }
    let shown: Vec<String> =
        known.iter().map(|path| path.strip_prefix(root).unwrap_or(path).display().to_string()).collect();
    let problem = Problem::new(format!("layer `{word}` does not exist"));
    Err(match find_nearest(word, shown.iter().map(String::as_str)) {
        Some(name) => problem.help(format!("did you mean `{name}`?")),
        None => problem,
    })
}

/// True if every part of `path` matches the corresponding part of `pattern`.
fn is_match(pattern: &Path, path: &Path) -> bool {
    let (mut parts, mut names) = (pattern.components(), path.components());
    loop {
        match (parts.next(), names.next()) {
            (None, None) => return true,
            (Some(Component::Normal(part)), Some(Component::Normal(name))) => {
                let (part, name) = (part.to_string_lossy(), name.to_string_lossy());
                if part != name && !NameGlob::new(&part).matches(&name) {
                    return false;
                }
            }
            (part, name) if part == name => {}
            _ => return false,
        }
    }
}

/// True for a folder with Terraform code that is not part of a stack with layers.
pub fn is_plain_stack(folder: &Path, options: &TreeOptions) -> bool {
    let mut entries = std::fs::read_dir(folder).into_iter().flatten().flatten();
    let has_layers = |stack: &Path| stack.join(&options.base).is_dir() && stack.join(&options.layers).is_dir();
    entries.any(|entry| entry.file_name().to_str().is_some_and(is_code)) && !folder.ancestors().any(has_layers)
}

fn plain_stack_problem(folder: &Path) -> Problem {
    Problem::new(format!("`{}` contains Terraform code without layers", folder.display()))
        .note(LAYERS_ONLY)
        .help("use `suil infra plan` and `suil infra apply`, or `suil infra terraform` for any other command")
}

/// Returns a clearer problem if the current folder is not a layer, or else `problem`.
fn no_layer_problem(problem: Problem, here: &Path, options: &TreeOptions) -> Problem {
    if is_plain_stack(here, options) {
        return plain_stack_problem(here);
    }
    // A layer is `<stacks>/<stack>/<layers>/<layer>`. Only there is the name of the folder that of an environment.
    let up = if here.ends_with(&options.output) { options.output.components().count() } else { 0 };
    if here.ancestors().nth(up + 3).is_some_and(|stacks| stacks.ends_with(&options.stacks)) {
        return problem;
    }
    Problem::new("this folder is not a layer")
        .about([ProblemSubject::CurrentFolder])
        .note(format!("the folder is `{}`", here.display()))
        .help("change to the folder of a layer, name layers, or use `--all`")
}

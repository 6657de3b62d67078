//! Checks a whole workspace offline, including files that no run reads at present.

use super::ansible_inventory::{warn_of_missing_parents, warn_of_stale_results};
use super::build_catalogue::Catalogue;
use super::data_slips::{DataSlip, find_data_slips, find_node_slips};
use super::group_layers;
use super::jinja_in_data::warn_of_copied_templates;
use super::layer_keys::YamlLayerKind;
use super::layer_pattern::LayerPattern;
use super::node_entry::NodeEntry;
use super::node_selection::NodeSelection;
use super::output_nodes::OUTPUT_NODES_FILE;
use super::synced_nodes::SYNCED_NODES_FILE;
use super::workspace::Workspace;
use super::yaml_layer::collect_problems;
use suil_base::core::{Problem, Problems, nearest::find_nearest, problem};

/// Finds all problems in the data of a workspace: nodes, roles, connection settings, and layers that no node reads at
/// present. The list contains warnings as well. Returns the entries of the valid nodes, too, so that callers can check
/// the modules with them.
pub fn validate_workspace(workspace: &Workspace) -> (Catalogue, Problems) {
    let (catalogue, mut problems) = Catalogue::build_valid(workspace, &NodeSelection::default())
        .unwrap_or_else(|problems| (Catalogue::default(), problems));
    problems.extend(catalogue.check_deployments());
    problems.extend(workspace.warnings());
    problems.extend(list_node_warnings(workspace, &catalogue.entries));
    problems.extend(catalogue.warnings.iter().cloned());
    problems.extend(workspace.library().broken_modules().cloned());
    collect_problems(workspace.roles(), &mut problems);
    let files = collect_problems(workspace.data_files().map_err(Problems::from), &mut problems).unwrap_or_default();
    check_data_files(workspace, &files, &mut problems);
    group_layers::check_group_layers(workspace, &files, &mut problems);
    check_module_files(workspace, &mut problems);

    // A slip says more than the warnings about its file.
    for DataSlip { problem: slip, .. } in find_data_slips(workspace, &catalogue.entries) {
        let is_about_file = |other: &Problem| !slip.subjects.is_empty() && other.subjects == slip.subjects;
        let is_repeated = |other: &Problem| slip.place.is_some() && other.place == slip.place || is_about_file(other);
        let as_warning = slip.clone().kind(problem::ProblemKind::Warning);
        problems
            .retain(|other| other.kind != problem::ProblemKind::Warning || !is_repeated(other) && *other != as_warning);
        problems.push(slip);
    }
    problem::sort(&mut problems);
    (catalogue, problems)
}

/// The warnings of a plan about the files that these nodes read. A certain slip is an error of its nodes instead.
pub fn warn_of_node_data(workspace: &Workspace, entries: &[NodeEntry]) -> Problems {
    let unsure = find_node_slips(workspace, entries).into_iter().filter(|slip| !slip.is_certain());
    unsure.map(|slip| slip.problem).chain(list_node_warnings(workspace, entries)).collect()
}

/// `validate` and plans both have these, so a new warning about the files of nodes belongs here.
fn list_node_warnings(workspace: &Workspace, entries: &[NodeEntry]) -> Problems {
    let checks = [
        warn_of_unmatched_files,
        warn_of_copied_templates,
        group_layers::warn_of_idle_nodes,
        warn_of_missing_parents,
        warn_of_stale_results,
    ];
    checks.iter().flat_map(|check| check(workspace, entries)).collect()
}

pub(super) fn is_layer_file(path: &str) -> bool {
    !["common.yaml", SYNCED_NODES_FILE, OUTPUT_NODES_FILE].contains(&path)
}

/// Any node may be meant to read such a file. An unreadable folder is reported when its files are needed.
fn warn_of_unmatched_files(workspace: &Workspace, _: &[NodeEntry]) -> Problems {
    let is_matched = |path: &str| workspace.hierarchy().patterns.iter().any(|pattern| pattern.matches(path));
    let warn = |path: &String| {
        Problem::warning(format!("`data/{path}` does not match any layer of the `hierarchy`"))
            .about_value(path)
            .help("rename it, or add a pattern for it to the `hierarchy` of data/common.yaml")
    };
    let files = workspace.data_files().unwrap_or_default();
    let is_spare =
        |path: &&String| is_layer_file(path) && !is_matched(path) && workspace.correct_layer_path(path).is_none();
    files.iter().filter(is_spare).map(warn).collect()
}

fn check_data_files(workspace: &Workspace, files: &[String], problems: &mut Problems) {
    let patterns = &workspace.hierarchy().patterns;
    for path in files.iter().filter(|path| is_layer_file(path)) {
        let matching = patterns.iter().find_map(|pattern| Some((pattern, match_layer_path(pattern, path)?)));
        let Some((pattern, module)) = matching else { continue };

        problems.extend(module.and_then(|module| unknown_module_problem(workspace, pattern, path, &module)));
        if let Some(layer) = collect_problems(workspace.layer(path, YamlLayerKind::Other), problems).flatten() {
            problems.extend(layer.problems.iter().cloned());
        }
    }
}

/// The problem of a layer for a module that does not exist: usually a misspelt name.
fn unknown_module_problem(workspace: &Workspace, pattern: &LayerPattern, path: &str, module: &str) -> Option<Problem> {
    if workspace.library().get(module).is_some() || workspace.library().absent(module).is_some() {
        return None;
    }
    let warning = Problem::warning(format!("`data/{path}` is for the module `{module}`, which does not exist"));
    let warning = warning.about_value(path).note_at("the layer is declared at", pattern.place);
    Some(match find_nearest(module, workspace.graph().names()) {
        Some(near) => warning.help(format!("did you mean `{near}`?")),
        None => warning,
    })
}

/// If `path` matches the pattern: the module in it, if the pattern has one.
fn match_layer_path(pattern: &LayerPattern, path: &str) -> Option<Option<String>> {
    if !pattern.matches(path) {
        return None;
    }
    let modules = path.split('/').zip(pattern.text.split('/')).filter_map(|(part, wanted)| {
        let (before, after) = wanted.split_once("{module}")?;
        let is_only = !after.contains('{') && !before.contains('{');
        is_only.then_some(part.strip_prefix(before)?.strip_suffix(after)?.to_owned())
    });
    Some(modules.last())
}

fn check_module_files(workspace: &Workspace, problems: &mut Problems) {
    for module in workspace.library().iter() {
        let files = collect_problems(module.walk("data").map_err(Problems::from), problems).unwrap_or_default();
        for rel in files.iter().filter(|rel| rel.ends_with(".yaml")) {
            if let Some(layer) = collect_problems(workspace.module_file(module, rel), problems).flatten() {
                problems.extend(layer.problems.iter().cloned());
            }
        }
    }
}

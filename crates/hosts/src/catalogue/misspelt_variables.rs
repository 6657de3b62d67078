//! Warns of a variable that nothing reads, if its name resembles a variable that is read.

use super::node_entry::NodeEntry;
use super::workspace::Workspace;
use crate::library::{RESOURCES_MODULE, VARS_KEY};
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use suil_base::core::{Place, Problem, Problems, nearest::edit_distance};
use suil_base::data::YamlValue;

pub(super) fn warn_of_misspelt_variables(workspace: &Workspace, entries: &[NodeEntry]) -> Problems {
    // With a module named `vars`, its schema or the plays of Ansible read the variables.
    if workspace.library().get(VARS_KEY).is_some() {
        return Problems::new();
    }

    let mut variables: BTreeMap<Arc<str>, Place> = BTreeMap::new();
    for vars in entries.iter().filter_map(|entry| entry.merged_slice(VARS_KEY)) {
        let written = YamlValue::map(&vars).into_iter().flatten();
        variables.extend(written.map(|(name, entry)| (name.clone(), entry.key)));
    }
    if variables.is_empty() {
        return Problems::new();
    }

    let mut warnings: Problems =
        variables.iter().filter_map(|(name, place)| warn_of_resource(workspace, name, *place)).collect();
    warnings.extend(warn_of_unread_names(workspace, &variables));
    warnings
}

/// A resource that is added to the end of a file may land below `vars`.
fn warn_of_resource(workspace: &Workspace, name: &str, place: Place) -> Option<Problem> {
    let (first_word, _) = name.split_once(' ')?;
    workspace.schema_defaults()?.keys(RESOURCES_MODULE).iter().find(|kind| *kind == first_word)?;

    let warning = Problem::warning(format!("`{name}` is below `vars`, so it is a variable and not a resource"));
    Some(warning.at(place).help("move it below `resources:`"))
}

fn warn_of_unread_names(workspace: &Workspace, variables: &BTreeMap<Arc<str>, Place>) -> Problems {
    let mut read_names = list_template_names(workspace, variables);
    let has_similar_name = |name: &str| {
        let mut others = variables.keys().map(|other| &**other).chain(read_names.iter().map(String::as_str));
        others.any(|other| is_misspelling(name, other))
    };
    let suspects = variables.iter().filter(|(name, _)| !read_names.contains(&***name) && has_similar_name(name));
    let suspects = Vec::from_iter(suspects);
    if suspects.is_empty() {
        return Problems::new();
    }

    // A lookup of any node may read a variable, so this needs all files.
    read_names.extend(list_data_names(workspace));

    let warn = |(name, place): (&Arc<str>, &Place)| {
        // Nobody overrides a variable within the file that sets it.
        let is_in_same_file = |other: &str| variables.get(other).is_some_and(|other| other.file == place.file);
        let meant = read_names.iter().find(|other| is_misspelling(name, other) && !is_in_same_file(other))?;

        let warning = Problem::warning(format!("no template and no value reads the variable `{name}`"));
        Some(warning.at(*place).help(format!("did you mean `{meant}`?")))
    };
    suspects.into_iter().filter(|(name, _)| !read_names.contains(&***name)).filter_map(warn).collect()
}

/// Names that differ only in their numbers, such as `dns1` and `dns2`, are meant to differ.
pub(super) fn is_misspelling(name: &str, other: &str) -> bool {
    let most_edits = if name.len() < 12 { 1 } else { 2 };
    if name.len() < 4 || other.len() < 4 || name.len().abs_diff(other.len()) > most_edits {
        return false;
    }

    let [name, other] = [name, other].map(|text| text.replace(char::is_numeric, ""));
    name != other && edit_distance(&name.to_lowercase(), &other.to_lowercase()) <= most_edits
}

fn split_words(text: &str) -> impl Iterator<Item = &str> {
    text.split(|c: char| !c.is_alphanumeric() && !"_-".contains(c))
}

/// The variables that `templates/` reads. A resource reports an unreadable template, and an undefined name without a default.
fn list_template_names(workspace: &Workspace, variables: &BTreeMap<Arc<str>, Place>) -> BTreeSet<String> {
    let mut names = BTreeSet::new();
    let Some(module) = workspace.library().get(RESOURCES_MODULE) else { return names };
    let module = module.choose_folder("templates");

    for path in module.walk("templates").unwrap_or_default() {
        let Ok(Some(bytes)) = module.read(&path) else { continue };
        let text = String::from_utf8_lossy(&bytes);
        for (start, end) in [("{{", "}}"), ("{%", "%}")] {
            for code in text.split(start).skip(1).filter_map(|rest| rest.split(end).next()) {
                let may_be_undefined = code.contains("default") || code.contains("defined");
                let words = split_words(code).flat_map(|word| word.split('-').chain([word]));
                names.extend(words.filter(|word| may_be_undefined || variables.contains_key(*word)).map(str::to_owned));
            }
        }
    }
    names
}

/// The names that follow `vars.` in any data file.
fn list_data_names(workspace: &Workspace) -> BTreeSet<String> {
    let mut names = BTreeSet::new();
    for bytes in workspace.data_files().unwrap_or_default().iter().filter_map(|path| workspace.data_file(path)) {
        let text = String::from_utf8_lossy(&bytes);
        names.extend(text.split("vars.").skip(1).filter_map(|rest| split_words(rest).next()).map(str::to_owned));
    }
    names
}

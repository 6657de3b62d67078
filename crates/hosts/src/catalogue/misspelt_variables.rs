//! Finds a variable that nothing reads, if its name resembles a variable that is read.

use super::data_slips::{DataSlip, SlipScope};
use super::node_entry::NodeEntry;
use super::workspace::Workspace;
use crate::library::{RESOURCES_MODULE, VARS_KEY};
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use suil_base::core::nearest::is_misspelling;
use suil_base::core::source_text::decode_lossily;
use suil_base::core::{Place, Problem};
use suil_base::data::YamlValue;

pub(super) fn find_misspelt_variables(workspace: &Workspace, entries: &[NodeEntry]) -> Vec<DataSlip> {
    // With a module named `vars`, its schema or the plays of Ansible read the variables.
    if workspace.library().get(VARS_KEY).is_some() {
        return Vec::new();
    }

    let mut variables: BTreeMap<Arc<str>, Place> = BTreeMap::new();
    for vars in entries.iter().filter_map(|entry| entry.merged_slice(VARS_KEY)) {
        let written = YamlValue::map(&vars).into_iter().flatten();
        variables.extend(written.map(|(name, entry)| (name.clone(), entry.key)));
    }
    if variables.is_empty() {
        return Vec::new();
    }

    let resources = variables.iter().filter_map(|(name, place)| Some((name, check_resource(workspace, name, *place)?)));
    let to_slip = |(name, problem): (&Arc<str>, Problem)| {
        let has_variable =
            |entry: &&NodeEntry| entry.merged_slice(VARS_KEY).is_some_and(|vars| vars.get(name).is_some());
        let nodes = entries.iter().filter(has_variable).map(|entry| entry.name.clone());
        DataSlip::certain(problem, SlipScope::Nodes(nodes.collect()))
    };
    resources.chain(check_unread_names(workspace, &variables)).map(to_slip).collect()
}

/// A resource that is added to the end of a file may land below `vars`.
fn check_resource(workspace: &Workspace, name: &str, place: Place) -> Option<Problem> {
    let (first_word, _) = name.split_once(' ')?;
    workspace.schema_defaults()?.keys(RESOURCES_MODULE).iter().find(|kind| *kind == first_word)?;

    let problem = Problem::new(format!("`{name}` is below `vars`, so it is a variable and not a resource"));
    Some(problem.at(place).help("move it below `resources:`"))
}

fn check_unread_names<'a>(
    workspace: &Workspace,
    variables: &'a BTreeMap<Arc<str>, Place>,
) -> Vec<(&'a Arc<str>, Problem)> {
    let mut read_names = list_template_names(workspace, variables);
    let has_similar_name = |name: &str| {
        let mut others = variables.keys().map(|other| &**other).chain(read_names.iter().map(String::as_str));
        others.any(|other| is_misspelling(name, other))
    };
    let suspects = variables.iter().filter(|(name, _)| !read_names.contains(&***name) && has_similar_name(name));
    let suspects = Vec::from_iter(suspects);
    if suspects.is_empty() {
        return Vec::new();
    }

    // A lookup of any node may read a variable, so this needs all files.
    read_names.extend(list_data_names(workspace));

    let report = |(name, place): (&'a Arc<str>, &Place)| {
        // Nobody overrides a variable within the file that sets it.
        let is_in_same_file = |other: &str| variables.get(other).is_some_and(|other| other.file == place.file);
        let meant = read_names.iter().find(|other| is_misspelling(name, other) && !is_in_same_file(other))?;

        let problem = Problem::new(format!("no template and no value reads the variable `{name}`"));
        Some((name, problem.at(*place).help(format!("did you mean `{meant}`? If not, delete it"))))
    };
    suspects.into_iter().filter(|(name, _)| !read_names.contains(&***name)).filter_map(report).collect()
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
        let text = decode_lossily(&bytes);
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
        let text = decode_lossily(&bytes);
        names.extend(text.split("vars.").skip(1).filter_map(|rest| split_words(rest).next()).map(str::to_owned));
    }
    names
}

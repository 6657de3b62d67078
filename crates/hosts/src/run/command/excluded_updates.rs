//! The packages that `suil run --updates` leaves alone: `updates.exclude` in the data of each node.

use crate::catalogue::{Catalogue, NodeSelection, Workspace};
use suil_base::core::{Problem, Result};

const MODULE: &str = "updates";

/// Returns regular expressions for the beginnings of names.
pub(super) fn list_excluded_updates(workspace: &Workspace, node: &str) -> Result<Vec<String>, Problem> {
    let layers = workspace.node_file(node).and_then(|file| file.lookup_layers(workspace));
    if layers.is_ok_and(|layers| !layers.modules.iter().any(|module| module == MODULE)) {
        return Ok(Vec::new());
    }

    let catalogue = Catalogue::build(workspace, &NodeSelection::names([node])).map_err(|problems| {
        let cause = problems.into_iter().next().unwrap_or_default();
        cause.note(format!("`{node}` gets no updates, because its data may exclude some"))
    })?;

    let list = catalogue.entries.first().and_then(|entry| entry.get_path(&[MODULE, "exclude"]));
    let items = list.iter().flat_map(|list| list.list().unwrap_or(std::slice::from_ref(list)));
    Ok(items.filter_map(|item| Some(to_pattern(&item.scalar()?.text))).collect())
}

/// As `to_pattern` of the module: a plus sign in a plain name, as in `g++`, does not repeat the letter before it.
fn to_pattern(name: &str) -> String {
    let letters = name.trim_start_matches('^').trim_end_matches('$').replace(".*", "");
    let is_name_character = |c: char| c.is_ascii_lowercase() || c.is_ascii_digit() || ".+-".contains(c);

    let is_plain = !letters.contains(".+") && letters.chars().all(is_name_character);
    if is_plain { name.replace('+', "\\+") } else { name.to_owned() }
}

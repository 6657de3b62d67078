//! The real place of a stack's state, and the places that it had in another revision.

use super::renamed_stacks::{has_stack, may_continue, pair_renamed_stacks};
use super::state_location::locate_state;
use super::visible_settings::select_visible_settings;
use super::{Graph, Stack, stack_key};
use crate::hcl::{self, BackendSettings, HclLiteral};
use crate::store::StatePlace;
use serde::{Deserialize, Serialize};
use std::cell::OnceCell;
use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use suil_base::core::CollectMap;
use suil_base::core::file::normalize_path;

const LOCAL: &str = "local://";

/// A place that may have the state of a stack, because the stack or its predecessor used that place.
#[derive(Clone, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
#[serde(default)]
pub struct FormerState {
    /// The key of the stack that used it.
    pub key: String,
    pub place: StatePlace,
    /// For messages, such as `in commit 1a2b3c4`.
    pub origin: String,
    /// True if the place was in real use: the base branch had it, or an apply succeeded there.
    pub was_in_use: bool,
    /// The key that its stack has now, if the names of the old and new stacks show that.
    pub heir: Option<String>,
}

impl Stack {
    /// The place of its state according to the tree; `None` if the code does not determine it.
    pub fn state_place(&self) -> Option<StatePlace> {
        self.state_place_with(&[], &self.path)
    }

    /// The same with values of `-backend-config` from outside the tree. `folder` is the folder in which Terraform runs.
    pub fn state_place_with(&self, outer: &[String], folder: &str) -> Option<StatePlace> {
        let of_env = self.config.env.get("TF_WORKSPACE").and_then(|values| values.plan.as_deref());
        let workspace = Some(self.workspace.as_str()).filter(|name| !name.is_empty()).or(of_env);
        self.locate_in_workspace(workspace.filter(|name| *name != "default").unwrap_or_default(), outer, folder)
    }

    fn locate_in_workspace(&self, workspace: &str, outer: &[String], folder: &str) -> Option<StatePlace> {
        let workspace = workspace.to_owned();
        let backend = self.backend.clone().unwrap_or_default();
        let kind = if self.backend.is_some() { backend.kind } else { "local".to_owned() };
        let (mut settings, mut uri) = (backend.settings, self.state.clone());
        if self.backend.is_none() || workspace != self.workspace || !outer.is_empty() {
            let texts = settings.into_iter().map(|(name, text)| (name, HclLiteral::Text(text)));
            let all: BackendSettings = texts.chain(outer.iter().flat_map(|entry| read_entry(entry))).collect_map();
            let folder = if folder == stack_key::ROOT { "" } else { folder };
            uri = locate_state(&kind, &all, &workspace, folder).ok().map(|state| state.uri()).or(uri);
            settings = select_visible_settings(&kind, &all);
        }
        Some(StatePlace { uri: uri?, kind, settings, workspace })
    }
}

/// Reads `name=value`, or the file with this absolute path. Terraform reports an invalid entry.
fn read_entry(entry: &str) -> BackendSettings {
    let (path, text) = match entry.split_once('=') {
        Some((name, value)) if value.trim().starts_with('{') => ("backend_config", format!("{name} = {value}")),
        Some((name, value)) => {
            return [(name.trim().to_owned(), HclLiteral::Text(value.trim().to_owned()))].collect_map();
        }
        None => (entry, std::fs::read_to_string(entry).unwrap_or_default()),
    };
    hcl::read_backend_settings(Path::new(path), text.into()).unwrap_or_default()
}

/// The file of a local state in the tree at `root`, without symlinks; `None` for other backends.
pub fn find_state_file(root: &Path, uri: &str) -> Option<PathBuf> {
    Some(resolve_path(&root.join(uri.strip_prefix(LOCAL)?)))
}

/// The URI of a state in a form that is the same for all names of a local file.
pub fn resolve_state_uri(root: &Path, uri: &str) -> String {
    let Some(file) = find_state_file(root, uri) else { return uri.to_owned() };
    format!("{LOCAL}{}", file.strip_prefix(root).unwrap_or(&file).display())
}

/// Resolves the symlinks in the part of an absolute path that exists.
pub fn resolve_path(path: &Path) -> PathBuf {
    let resolved =
        path.ancestors().find_map(|above| Some((above.canonicalize().ok()?, path.strip_prefix(above).ok()?)));
    normalize_path(&resolved.map_or_else(|| path.to_owned(), |(real, rest)| real.join(rest)))
}

/// An earlier graph of a tree, paired with the present one.
pub struct FormerStates<'a> {
    old: &'a Graph,
    new: &'a Graph,
    heirs: OnceCell<BTreeMap<&'a str, &'a str>>,
}

impl<'a> FormerStates<'a> {
    pub fn new(old: &'a Graph, new: &'a Graph) -> FormerStates<'a> {
        FormerStates { old, new, heirs: OnceCell::new() }
    }

    /// Returns the old stacks whose state `stack` may need, with the places that no stack uses now.
    ///
    /// This is the stack itself, if the old graph has it. Otherwise they are the removed stacks of its folder. For a new folder they
    /// are all removed stacks, even those with another heir, since a name is no proof.
    pub fn list(&self, stack: &Stack, origin: &str) -> Vec<FormerState> {
        let FormerStates { old, new, heirs } = self;
        let is_known = has_stack(old, &stack.key);
        let is_predecessor = |one: &&Stack| {
            one.key == stack.key
                || !is_known && !one.external && !has_stack(new, &one.key) && may_continue(old, one, stack)
        };

        let own = stack.state_place().map(|place| place.uri);
        let is_used =
            |uri: &String| own.as_ref() == Some(uri) || new.stacks.iter().any(|one| one.state.as_ref() == Some(uri));
        let to_former = |one: &Stack, place: StatePlace| {
            let heir =
                heirs.get_or_init(|| pair_renamed_stacks(old, new)).get(one.key.as_str()).map(|key| (*key).to_owned());
            FormerState { key: one.key.clone(), place, origin: origin.to_owned(), was_in_use: true, heir }
        };

        let mut formers = Vec::new();
        for one in old.stacks.iter().filter(is_predecessor) {
            // Before a folder had instances, its users may have selected a workspace for each environment by hand.
            let has_gained_instances = one.path == stack.path && one.instance.is_empty() && !stack.instance.is_empty();
            let in_workspace =
                has_gained_instances.then(|| one.locate_in_workspace(&stack.instance, &[], &one.path)).flatten();

            let places = in_workspace.into_iter().chain(one.state_place()).filter(|place| !is_used(&place.uri));
            formers.extend(places.map(|place| to_former(one, place)));
        }
        formers
    }
}

impl FormerState {
    /// True if the names show that this was the state of the stack `key`.
    pub fn belongs_to(&self, key: &str) -> bool {
        self.key == key || self.heir.as_deref() == Some(key)
    }
}

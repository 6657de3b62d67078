//! The files that have secrets: who may read them, and which of their old lines a plan may show.

use super::{DesiredState, ModuleState};
use crate::plan::NodePlan;
use crate::plan::module_input::ModuleInput;
use crate::resource::files::file;
use crate::resource::node_memory::{NodeMemory, PublicLines};
use crate::resource::node_text::named_secrets::cover_named_secrets;
use crate::resource::path::{ContentDetail, list_folders_above, request_path};
use crate::resource::services::unit;
use crate::resource::{
    ActionCode, FactRequest, Facts, OperationVerb, Resource, ResourceChange, SecretParts, add_secret_parts, find_edit,
    is_edit, is_open_file, list_wanted_lines,
};
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use suil_base::core::shell;

/// The path into which a `file`, a `unit` or an edit writes a secret. Other kinds choose the modes of their files themselves.
pub fn find_secret_file(resource: &dyn Resource) -> Option<&str> {
    let is_file = [file::KIND.name, unit::KIND.name].contains(&resource.kind()) || is_edit(resource);
    if !is_file || !resource.declaration().secrets.is_written() || !resource.is_wanted() {
        return None;
    }
    resource.claim().map(|(path, _)| path)
}

/// The resources that declare the owner, the group or the mode of a path.
pub struct DeclaredAccess<'a>(BTreeMap<&'a str, &'a dyn Resource>);

impl<'a> DeclaredAccess<'a> {
    pub fn collect(resources: impl Iterator<Item = &'a Arc<dyn Resource>>) -> DeclaredAccess<'a> {
        let declaring = resources.filter(|resource| declares_any(&***resource, &["owner", "group", "mode"]));
        DeclaredAccess(declaring.filter_map(|resource| Some((resource.claim()?.0, &**resource))).collect())
    }

    pub fn find_mode(&self, path: &str) -> Option<&'a dyn Resource> {
        self.0.get(path).copied().filter(|resource| declares_any(*resource, &["mode"]))
    }
}

fn declares_any(resource: &dyn Resource, attributes: &[&str]) -> bool {
    attributes.iter().any(|attribute| resource.declaration().attributes.get(attribute).is_some())
}

/// Makes a new file private, whichever of its resources creates it.
pub(super) fn close_shared_files(inputs: &mut [ModuleInput]) {
    let resources = || inputs.iter().flat_map(|input| &input.resources);
    let declared_access = DeclaredAccess::collect(resources());
    let secret_files: BTreeMap<String, SecretParts> = resources()
        .filter_map(|resource| find_secret_file(&**resource))
        .map(|path| (path.to_owned(), SecretParts::for_shared_file(declared_access.0.contains_key(path))))
        .collect();

    for resource in inputs.iter_mut().flat_map(|input| &mut input.resources) {
        let Some(parts) = resource.claim().and_then(|(path, _)| secret_files.get(path)) else { continue };
        if is_edit(&**resource) || find_secret_file(&**resource).is_none() {
            *resource = add_secret_parts(resource, parts);
        }
    }
}

impl DesiredState {
    /// A private folder anywhere above a file hides it.
    pub(super) fn request_folders_of_secrets(&self) -> impl Iterator<Item = FactRequest> {
        let paths = self.resources().filter_map(|resource| find_secret_file(&**resource));
        paths.flat_map(list_folders_above).map(|folder| request_path(folder, ContentDetail::Nothing))
    }

    /// Makes sure that no file is open when it gets a secret. The review judges the existing files that have no `mode`.
    pub(super) fn guard_secret_files(&self, plan: &mut NodePlan, facts: &Facts) {
        let declared_access = DeclaredAccess::collect(self.resources());
        let positions = plan.index_operations();

        for resource in self.resources().filter(|resource| resource.kind() != unit::KIND.name) {
            let Some(path) = find_secret_file(&**resource) else { continue };
            let Some(&writing) = positions.get(&resource.id()) else { continue };
            let Some(change) = plan.operations.get_mut(writing).map(|operation| &mut operation.change) else {
                continue;
            };

            match declared_access.find_mode(path) {
                Some(with_mode) if positions.get(&with_mode.id()).is_some_and(|closing| writing < *closing) => {
                    set_mode_first(change, path, with_mode);
                }
                Some(_) => {}
                None if is_open_file(path, facts) => {}
                None => refuse_brought_file(change, path, declared_access.0.contains_key(path)),
            }
        }
    }

    /// The lines that the data writes to each file that has or had a secret. A line that is made from a secret is left out.
    pub fn list_lines_beside_secrets(&self, facts: &Facts, memory: &NodeMemory) -> BTreeMap<String, BTreeSet<String>> {
        let with_secrets = self.resources().filter(|resource| !resource.declaration().secrets.is_empty());
        let paths: BTreeSet<String> = with_secrets.flat_map(|resource| list_written_paths(&**resource)).collect();

        let mut files: BTreeMap<String, BTreeSet<String>> = BTreeMap::new();
        for part in &self.parts {
            for resource in part.resources.iter().filter(|_| !paths.is_empty() || memory.has_secret_edits()) {
                let is_beside_secret = |path: &String| paths.contains(path) || memory.has_secret_in(path);
                for path in list_written_paths(&**resource).into_iter().filter(is_beside_secret) {
                    let lines = part.list_shown_lines(&**resource, &path, facts);
                    files.entry(path).or_default().extend(lines);
                }
            }
        }
        files
    }

    /// In a file that has or had a secret, shows only the old lines that the node remembers as public.
    pub(super) fn show_public_lines(&self, plan: &mut NodePlan, facts: &Facts, memory: &NodeMemory) {
        let Some(mask) = self.parts.first().map(|part| &part.run_mask) else { return };

        for change in plan.operations.iter_mut().map(|operation| &mut operation.change) {
            let Some(text) = &mut change.diff.text else { continue };
            let paths = || change.replaces.iter().map(|file| file.path.as_str());
            text.has_had_secret |= paths().any(|path| memory.has_secret_in(path));

            let known: Vec<&PublicLines> = paths().filter_map(|path| memory.find_public_lines(path)).collect();
            if known.is_empty() {
                continue;
            }
            for line in text.before.lines() {
                // A password that was written in plain text may have become a secret since.
                let masked = mask.apply(line);
                let may_be_password = masked == line && cover_named_secrets(line, &|_| String::new()) != line;
                if !may_be_password && known.iter().any(|lines| lines.contains(&masked, facts)) {
                    text.public_lines.insert(line.to_owned());
                }
            }
        }
    }
}

/// Gives the file its mode before it gets the secret, for a plan that would set the mode only later.
fn set_mode_first(change: &mut ResourceChange, path: &str, with_mode: &dyn Resource) {
    if let Some(mode) = with_mode.wanted_path().mode {
        change.preparation += &(shell::join(["set_mode_if_present", path, &mode.to_string()]) + "\n");
    }
}

/// Lets the node refuse an open file that an earlier operation has brought.
fn refuse_brought_file(change: &mut ResourceChange, path: &str, has_reader: bool) {
    // A new file gets its mode, unless a script first looks for an existing file.
    if change.verb != OperationVerb::Create || matches!(change.action.code, ActionCode::Script(_)) {
        change.preparation += &format!("refuse_open_file {}\n", shell::quote(path));
    }
    if change.verb == OperationVerb::Create && !has_reader {
        change.closed_file = Some(path.to_owned());
    }
}

impl ModuleState {
    fn list_shown_lines(&self, resource: &dyn Resource, path: &str, facts: &Facts) -> Vec<String> {
        let lines = if is_edit(resource) {
            Vec::from_iter(list_wanted_lines(resource, facts))
        } else {
            let texts = resource.texts().into_iter().filter(|(name, _)| name == path);
            texts.flat_map(|(_, text)| Vec::from_iter(text.lines().map(str::to_owned))).collect()
        };
        lines.into_iter().filter(|line| !line.trim().is_empty() && !self.derived.contains(line)).collect()
    }
}

fn list_written_paths(resource: &dyn Resource) -> Vec<String> {
    match find_edit(resource) {
        Some((edit, _)) => vec![edit.path.clone()],
        None => resource.id().footprint().paths,
    }
}

//! The modules of a tree, and their users.

use super::computed_sources::{self, PossibleModules, StackVariables};
use super::file_reads::{self, CodeRead};
use super::module_source::{self, RemoteTerraformModule, TerraformModuleSource};
use super::scanned_tree::{ScanFindings, ScannedTree};
use super::terraform_folder::{FileBlock, TerraformFolder, display_folder};
use super::{
    Edge, EdgeKind, ModulePath, TerraformModule, TerraformModuleOrigin, TreePlace, Vertex, VertexKind, WarningCode,
    stack_key,
};
use crate::hcl::{HclLiteral, ModuleCall};
use std::collections::{BTreeMap, BTreeSet};
use suil_base::core::OrderBy;
use suil_base::core::parallel_map::parallel_map_in_chunks;

/// A use of a module by the code in a folder.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub struct TerraformModuleUse {
    pub to: String,
    /// As the code writes it.
    pub source: String,
    pub pin: String,
    pub at: TreePlace,
    /// The key of the stack that uses it; `None` if all stacks with this code do.
    pub stack: Option<String>,
}

/// The modules of a tree, with their uses by folder.
#[derive(Debug, Default)]
pub struct TerraformModules {
    pub modules: BTreeMap<String, TerraformModule>,
    pub uses: BTreeMap<String, Vec<TerraformModuleUse>>,
    /// The sources that contain a password, by the keys of their modules.
    pub closed: BTreeMap<String, String>,
    /// The code of local modules that are not stacks, by folder.
    pub codes: BTreeMap<String, TerraformFolder>,
    /// The paths in `module` blocks that differ from the modules' folders, by folder of the code: each with the key of
    /// the module, and the stack for which it is valid if it is not valid for all.
    paths: BTreeMap<String, BTreeSet<(String, String, Option<String>)>>,
    /// The files that the code of a folder reads.
    pub reads: BTreeMap<String, BTreeSet<CodeRead>>,
    /// The places where it reads a file whose path begins with a variable.
    pub unknown_reads: BTreeMap<String, Vec<TreePlace>>,
}

/// Follows the sources of all modules, beginning with the code of stacks, by folder, and the folders of modules.
pub fn find_modules(
    tree: &ScannedTree,
    stacks: &BTreeMap<&str, &TerraformFolder>,
    variables: &StackVariables,
    found: &mut ScanFindings,
) -> TerraformModules {
    let mut all = TerraformModules::default();
    let declared = tree.listing.folders.iter().filter(|(path, _)| {
        !path.is_empty() && tree.root.modules.iter().any(|glob| glob.matches(path)) && tree.holds_code(path)
    });
    let mut open: BTreeSet<String> = declared.map(|(path, _)| path.clone()).collect();
    for path in &open {
        all.add_local(tree, path);
    }
    for (path, code) in stacks {
        open.extend(all.add_uses(tree, (path, code), variables, found));
    }
    // The code of a stack that is also used as a module has been read already.
    let mut seen: BTreeSet<String> = stacks.keys().map(|path| (*path).to_owned()).collect();
    open.retain(|path| !seen.contains(path));
    while !open.is_empty() {
        let folders: Vec<String> = std::mem::take(&mut open).into_iter().collect();
        seen.extend(folders.iter().cloned());
        let codes = parallel_map_in_chunks(&folders, |path| tree.read_code(path, None));
        for (path, code) in folders.iter().zip(codes) {
            found.warnings.extend(code.warnings.iter().cloned());
            open.extend(all.add_uses(tree, (path, &code), variables, found));
            all.codes.insert(path.clone(), code);
        }
        open.retain(|path| !seen.contains(path));
    }
    all
}

impl TerraformModules {
    fn add_local(&mut self, tree: &ScannedTree, path: &str) -> String {
        let key = format!("{}//{}", tree.repo, display_folder(path));
        let module = TerraformModule {
            key: key.clone(),
            kind: TerraformModuleOrigin::Local,
            path: path.to_owned(),
            source: String::new(),
            pin: String::new(),
        };
        self.modules.entry(key.clone()).or_insert(module);
        key
    }

    /// Adds the modules that the code of a folder uses, and returns the folders of local ones.
    pub fn add_uses(
        &mut self,
        tree: &ScannedTree,
        (folder, code): (&str, &TerraformFolder),
        variables: &StackVariables,
        found: &mut ScanFindings,
    ) -> Vec<String> {
        let mut locals = Vec::new();
        let (reads, unknown) = file_reads::list_reads(code);
        self.reads.insert(folder.to_owned(), reads);
        self.unknown_reads.insert(folder.to_owned(), unknown);
        let mut uses: BTreeMap<String, TerraformModuleUse> = BTreeMap::new();
        for called in &code.modules {
            let at = called.place(called.what.at);
            let Some((written, version)) = read_source(called) else {
                let all = computed_sources::find_possible_modules(tree, (folder, code), &called.what.name, variables);
                if all.is_empty() || all.iter().any(|possible| !possible.is_exact) {
                    warn_of_unknown_source(folder, called, found);
                }
                for possible in all {
                    locals.extend(self.add_possible(tree, folder, possible, &at));
                }
                continue;
            };
            let source = module_source::redact_source(&written);
            let (to, pin) = match module_source::parse_source(&written, &version) {
                TerraformModuleSource::Local(source) => {
                    let named = find_local_folder(tree, folder, &source);
                    let path = self.resolve_local(tree, folder, &source, &at, found);
                    // A folder that is missing now may have existed before, and a symlink may have had another target.
                    if let Some(named) = named.filter(|named| path.as_ref() != Some(named) && named != folder) {
                        self.add_path(tree, folder, named, None);
                    }
                    let Some(path) = path else { continue };
                    let key = self.add_local(tree, &path);
                    locals.push(path);
                    (key, String::new())
                }
                TerraformModuleSource::Remote(remote) => match find_own_folder(tree, &remote) {
                    Some(path) => {
                        let key = self.add_local(tree, &path);
                        let message =
                            format!("`{source}` names this repository without a version; suil treats it as `{path}`");
                        found.warn(WarningCode::GitModuleIsLocal, &key, message, Some(at.clone()));
                        locals.push(path);
                        (key, String::new())
                    }
                    None => {
                        if let Some(path) = find_own_path(tree, &remote) {
                            self.add_path(tree, folder, path.to_owned(), None);
                        }
                        let key = self.add_remote(&remote, &source);
                        if written != source {
                            self.closed.entry(key.clone()).or_insert(written);
                        }
                        (key, remote.pin)
                    }
                },
                TerraformModuleSource::Unsupported => {
                    let message = format!(
                        "`{}` uses `{source}`, a kind of source that suil does not support",
                        display_folder(folder)
                    );
                    found.warn(WarningCode::ModuleUnsupported, format_subject(folder, &source), message, Some(at));
                    continue;
                }
            };
            let new = TerraformModuleUse { to: to.clone(), source, pin, at, stack: None };
            // If several uses mean the same, the one that comes first by its text is kept.
            match uses.get(&to).filter(|known| **known <= new) {
                Some(_) => {}
                None => {
                    uses.insert(to, new);
                }
            }
        }
        self.uses.entry(folder.to_owned()).or_default().extend(uses.into_values());
        locals
    }

    /// The folder of a local source.
    fn resolve_local(
        &self,
        tree: &ScannedTree,
        folder: &str,
        source: &str,
        at: &TreePlace,
        found: &mut ScanFindings,
    ) -> Option<String> {
        let mut warn = |code, words: &str| {
            let message = format!("`{}` uses `{source}`, {words}", display_folder(folder));
            found.warn(code, format_subject(folder, source), message, Some(at.clone()));
            None
        };
        match find_local_folder(tree, folder, source) {
            None => warn(WarningCode::ModuleOutsideRepo, "which is outside the tree"),
            Some(path) if path == folder => warn(WarningCode::ModuleSelf, "which is its own folder"),
            Some(path) if tree.is_folder(&path) => Some(tree.resolve_outside(path)),
            Some(path) => {
                match super::symlinks::resolve_symlinks(&tree.links, &path).filter(|path| tree.is_folder(path)) {
                    Some(path) if path == folder => warn(WarningCode::ModuleSelf, "which is its own folder"),
                    Some(path) => Some(path),
                    None => warn(WarningCode::ModuleMissing, "but this folder does not exist"),
                }
            }
        }
    }

    /// Adds the modules that a computed source may refer to, and returns their folders.
    fn add_possible(
        &mut self,
        tree: &ScannedTree,
        folder: &str,
        possible: PossibleModules,
        at: &TreePlace,
    ) -> Vec<String> {
        let PossibleModules { path, folders, stack, .. } = possible;
        let folders: Vec<String> = folders.into_iter().filter(|path| path != folder && tree.is_folder(path)).collect();
        for path in &folders {
            let to = self.add_local(tree, path);
            let source = path.clone();
            let used = TerraformModuleUse { to, source, pin: String::new(), at: at.clone(), stack: stack.clone() };
            self.uses.entry(folder.to_owned()).or_default().push(used);
        }
        if folders != [path.as_str()] {
            self.add_path(tree, folder, path, stack);
        }
        folders
    }

    /// Adds a path by which the code of `folder` refers to a module, for one stack or for all.
    fn add_path(&mut self, tree: &ScannedTree, folder: &str, path: String, stack: Option<String>) {
        let key = format!("{}//{}", tree.repo, display_folder(&path));
        self.paths.entry(folder.to_owned()).or_default().insert((path, key, stack));
    }

    /// The folder of a local module.
    pub fn local_folder(&self, key: &str) -> Option<&str> {
        let module = self.modules.get(key)?;
        (module.kind == TerraformModuleOrigin::Local).then_some(module.path.as_str())
    }

    /// The paths by which a node with its code in `folder` refers to modules.
    pub fn paths_of<'a>(&'a self, user: &'a Vertex, folder: &str) -> impl Iterator<Item = ModulePath> + 'a {
        let paths = self.paths.get(folder).into_iter().flatten();
        let paths = paths.filter(|(_, _, stack)| stack.as_ref().is_none_or(|stack| *stack == user.key));
        paths.map(|(path, module, _)| ModulePath { user: user.clone(), module: module.clone(), path: path.clone() })
    }

    fn add_remote(&mut self, remote: &RemoteTerraformModule, source: &str) -> String {
        let key = remote.key();
        let module = TerraformModule {
            key: key.clone(),
            kind: remote.kind,
            path: remote.path.clone(),
            source: source.to_owned(),
            pin: remote.pin.clone(),
        };
        let known = self.modules.entry(key.clone()).or_insert_with(|| module.clone());
        if module.source < known.source {
            *known = module;
        }
        key
    }

    /// The edges of a node with its code in `folder`.
    pub fn edges(&self, from: &Vertex, folder: &str) -> Vec<Edge> {
        let edge = |used: &TerraformModuleUse| Edge {
            from: from.clone(),
            to: Vertex { kind: VertexKind::Module, key: used.to.clone() },
            kind: EdgeKind::UsesModule,
            inferred: false,
            meta: [("ref", &used.pin), ("source", &used.source)]
                .map(|(name, value)| (name.to_owned(), value.clone()))
                .into(),
            at: Some(used.at.clone()),
        };
        let uses = self.uses.get(folder).into_iter().flatten();
        let own = uses.filter(|used| used.stack.as_ref().is_none_or(|stack| *stack == from.key));
        let mut edges: Vec<Edge> = own.map(edge).collect();
        edges.order_by(|a, b| a.to.cmp(&b.to));
        edges.dedup_by(|a, b| a.to == b.to);
        edges
    }
}

/// The folder of a local source, which need not exist; `None` if it is outside the repository.
fn find_local_folder(tree: &ScannedTree, folder: &str, source: &str) -> Option<String> {
    let path = tree.repository.resolve(folder, source)?;
    Some(super::layer_scan::find_base_folder(tree.options, &path).unwrap_or(path))
}

fn format_subject(folder: &str, source: &str) -> String {
    format!("{}: {source}", display_folder(folder))
}

fn warn_of_unknown_source(folder: &str, called: &FileBlock<ModuleCall>, found: &mut ScanFindings) {
    let words = if called.what.source.is_some() { "a source that is computed" } else { "no source" };
    let message = format!("module `{}` of `{}` has {words}", called.what.name, display_folder(folder));
    let subject = format!("{}: {}", display_folder(folder), called.what.name);
    found.warn(WarningCode::ModuleDynamic, subject, message, Some(called.place(called.what.at)));
}

/// The source and the version of a block; `None` if the source is not literal.
fn read_source(called: &FileBlock<ModuleCall>) -> Option<(String, String)> {
    let Some(HclLiteral::Text(source)) = called.what.source.clone() else { return None };
    let version = match &called.what.version {
        Some(HclLiteral::Text(text)) => text.clone(),
        _ => String::new(),
    };
    Some((source, version))
}

/// The folder of this tree that a source without a version refers to. It must contain code.
fn find_own_folder(tree: &ScannedTree, remote: &RemoteTerraformModule) -> Option<String> {
    find_own_path(tree, remote).filter(|path| tree.holds_code(path)).map(str::to_owned)
}

/// The path in this repository that a source without a version refers to. It need not exist.
fn find_own_path<'a>(tree: &ScannedTree, remote: &'a RemoteTerraformModule) -> Option<&'a str> {
    let (repo, path) = remote.path.split_once("//")?;
    let here = remote.kind == TerraformModuleOrigin::Git
        && remote.pin.is_empty()
        && stack_key::is_same_repository(repo, tree.repo);
    here.then_some(path)
}

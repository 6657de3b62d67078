//! The code of a folder, merged from its files. Later files and overrides replace earlier values.

use super::scan_cache::ScanCache;
use super::tree_listing::{ListedFolder, TreeListing, TreeReader};
use super::{GraphWarning, TreePlace, WarningCode};
use crate::hcl::{
    self, BackendBlock, BackendSettings, CodePosition, FileReference, FileReferences, ModuleCall, PathPieces,
    RemoteStateRef, VariableValues,
};
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;
use std::sync::Arc;
use suil_base::core::OrderBy;

/// The parsed content of one file, cached by its digest.
#[derive(Clone, PartialEq, Debug, Default, Serialize, Deserialize)]
pub struct TerraformFile {
    pub backends: Vec<BackendBlock>,
    pub modules: Vec<ModuleCall>,
    pub states: Vec<RemoteStateRef>,
    /// The addresses of the blocks that read states and that the code refers to.
    pub used_states: BTreeSet<String>,
    /// The variables that are declared without a default.
    pub required: BTreeSet<String>,
    /// The literal defaults of variables.
    pub defaults: VariableValues,
    /// The local values with literal values.
    pub locals: VariableValues,
    /// The settings of the provider `tfe`, by its name in `data` blocks.
    pub tfe_providers: BTreeMap<String, BackendSettings>,
    pub files: FileReferences,
    /// True if the code has `terraform.workspace`.
    pub uses_workspace: bool,
    /// Parts that could not be parsed.
    pub faults: Vec<(CodePosition, String)>,
}

impl TerraformFile {
    /// Reads a file of code.
    pub fn read(path: &str, text: Arc<str>) -> TerraformFile {
        let uses_workspace =
            text.lines().any(|line| line.split('#').next().is_some_and(|code| code.contains("terraform.workspace")));
        let links = hcl::read_references(Path::new(path), text);
        let fault = |problem: suil_base::core::Problem| {
            let spot = problem.place.map(|place| CodePosition { line: place.line, column: place.column });
            (spot.unwrap_or_default(), problem.what)
        };
        let faults = links.problems.into_iter().map(fault).collect();
        TerraformFile {
            backends: links.backends,
            modules: links.modules,
            states: links.states,
            used_states: links.used_states,
            required: links.required,
            defaults: links.defaults,
            locals: links.locals,
            tfe_providers: links.tfe_providers,
            files: links.files,
            uses_workspace,
            faults,
        }
    }
}

/// An item in a file of the folder, with the name of the file.
#[derive(Clone, PartialEq, Debug)]
pub struct FileBlock<T> {
    pub what: T,
    pub file: String,
}

impl<T> FileBlock<T> {
    fn new(what: T, file: &str) -> FileBlock<T> {
        FileBlock { what, file: file.to_owned() }
    }

    pub fn place(&self, spot: CodePosition) -> TreePlace {
        TreePlace { file: self.file.clone(), line: spot.line, column: spot.column }
    }
}

/// The merged content of a folder's files.
#[derive(Clone, PartialEq, Debug, Default)]
pub struct TerraformFolder {
    /// True if there is a file with code.
    pub any: bool,
    /// True if one of the files is for OpenTofu only.
    pub tofu: bool,
    pub backend: Option<FileBlock<BackendBlock>>,
    /// In the order of the files.
    pub modules: Vec<FileBlock<ModuleCall>>,
    pub states: Vec<FileBlock<RemoteStateRef>>,
    pub used_states: BTreeSet<String>,
    pub required: BTreeSet<String>,
    pub defaults: VariableValues,
    pub locals: VariableValues,
    pub tfe_providers: BTreeMap<String, BackendSettings>,
    /// The paths that it reads.
    pub files: Vec<FileBlock<FileReference>>,
    /// Texts of local values and defaults of variables that may be parts of paths.
    pub values: BTreeMap<String, Vec<PathPieces>>,
    /// The local values that are used as arguments.
    pub local_arguments: BTreeSet<String>,
    /// True if the code has `terraform.workspace`.
    pub uses_workspace: bool,
    pub warnings: Vec<GraphWarning>,
}

fn is_tofu(name: &str) -> bool {
    name.ends_with(".tofu") || name.ends_with(".tofu.json")
}

/// True for an override file.
pub fn is_override(name: &str) -> bool {
    let stem = hcl::CODE_ENDS.iter().find_map(|end| name.strip_suffix(end)).unwrap_or(name);
    stem == "override" || stem.ends_with("_override")
}

/// The names of the code files in a folder, overrides last. With `tofu`, a file for OpenTofu replaces the one with the
/// same name, as in OpenTofu. Otherwise such files are ignored.
pub fn list_code_files(folder: &ListedFolder, tofu: bool) -> Vec<&str> {
    let all = || folder.files.iter().map(|entry| entry.name.as_str()).filter(|name| hcl::is_code(name));
    let twin = |name: &str| name.replace(".tf", ".tofu");
    let mut names: Vec<&str> = match tofu {
        true => all().filter(|name| is_tofu(name) || !all().any(|other| other == twin(name))).collect(),
        false => all().filter(|name| !is_tofu(name)).collect(),
    };
    names.order_by_key(|name| (is_override(name), *name));
    names
}

/// True if a folder contains code.
pub fn holds_code(folder: &ListedFolder) -> bool {
    folder.files.iter().any(|entry| hcl::is_code(&entry.name))
}

impl TerraformFolder {
    /// Reads the code of the folder at `path`.
    pub fn read(
        files: &TreeReader,
        listing: &TreeListing,
        cache: &ScanCache,
        path: &str,
        tofu: bool,
    ) -> TerraformFolder {
        let mut code = TerraformFolder::default();
        let Some(folder) = listing.folder(path) else { return code };
        let names = list_code_files(folder, tofu);
        code.any = !names.is_empty();
        code.tofu = names.iter().any(|name| is_tofu(name));
        for name in names {
            let file = if path.is_empty() { name.to_owned() } else { format!("{path}/{name}") };
            match cache.read_code(files, listing, &file) {
                Ok(facts) => code.add_file(path, &file, is_override(name), &facts),
                Err(warning) => code.warnings.push(warning),
            }
        }
        code
    }

    /// Adds the content of a file in the folder.
    pub fn add_file(&mut self, folder: &str, file: &str, over: bool, facts: &TerraformFile) {
        for (spot, what) in &facts.faults {
            let message = format!("`{file}` is only read in part: {what}");
            let at = TreePlace { file: file.to_owned(), line: spot.line, column: spot.column };
            self.warnings.push(GraphWarning::new(WarningCode::HclSyntax, file, message, Some(at)));
        }
        self.uses_workspace |= facts.uses_workspace;
        for kept in &facts.backends {
            match &self.backend {
                Some(first) if !over => {
                    let said = FileBlock::new(kept.clone(), file);
                    let message = format!(
                        "`{}` has two backends; the one at {} is used",
                        display_folder(folder),
                        first.place(first.what.at)
                    );
                    let (subject, at) = (display_folder(folder), Some(said.place(kept.at)));
                    self.warnings.push(GraphWarning::new(WarningCode::BackendTwice, subject, message, at));
                }
                _ => self.backend = Some(FileBlock::new(kept.clone(), file)),
            }
        }
        for called in &facts.modules {
            match self.modules.iter_mut().find(|known| over && known.what.name == called.name) {
                // An override replaces individual arguments.
                Some(known) => {
                    known.what.source = called.source.clone().or(known.what.source.take());
                    known.what.version = called.version.clone().or(known.what.version.take());
                    known.what.arguments.extend(called.arguments.clone());
                }
                None => self.modules.push(FileBlock::new(called.clone(), file)),
            }
        }
        self.files.extend(facts.files.reads.iter().map(|read| FileBlock::new(read.clone(), file)));
        self.local_arguments.extend(facts.files.local_arguments.iter().cloned());
        self.values.extend(facts.files.values.iter().map(|(name, paths)| (name.clone(), paths.clone())));
        for read in &facts.states {
            let is_same = |known: &&mut FileBlock<RemoteStateRef>| {
                over && known.what.name == read.name && known.what.provider.is_some() == read.provider.is_some()
            };
            match self.states.iter_mut().find(is_same) {
                Some(known) => {
                    known.what.backend = read.backend.clone().or(known.what.backend.take());
                    if read.config.is_some() {
                        known.what.config = read.config.clone();
                        known.what.config_maps = read.config_maps.clone();
                    }
                    known.what.workspace = read.workspace.clone().or(known.what.workspace.take());
                }
                None => self.states.push(FileBlock::new(read.clone(), file)),
            }
        }
        self.used_states.extend(facts.used_states.iter().cloned());
        self.required.extend(facts.required.iter().cloned());
        // Override files come last.
        self.defaults.extend(facts.defaults.clone());
        self.locals.extend(facts.locals.clone());
        self.tfe_providers.extend(facts.tfe_providers.clone());
    }
}

/// The name of a folder in messages.
pub fn display_folder(folder: &str) -> &str {
    if folder.is_empty() { "." } else { folder }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::graph::tree_listing::ListedFile;

    fn folder(names: &[&str]) -> ListedFolder {
        let entry = |name: &&str| ListedFile { name: (*name).to_owned(), link: false, mark: None };
        ListedFolder { files: names.iter().map(entry).collect(), mark: None }
    }

    #[test]
    fn overrides_come_last_and_a_file_for_opentofu_stands_for_its_twin() {
        let all = folder(&[".x.tf", "a.tf", "b.tf.json", "main.tf", "main.tofu", "a_override.tf", "notes.md", "x.tf~"]);
        assert_eq!(list_code_files(&all, true), ["a.tf", "b.tf.json", "main.tofu", "a_override.tf"]);
        assert_eq!(list_code_files(&all, false), ["a.tf", "b.tf.json", "main.tf", "a_override.tf"]);
    }

    #[test]
    fn an_override_replaces_and_a_second_backend_is_told() {
        let read = |text: &str| TerraformFile::read("x.tf", Arc::from(text));
        let backend = |key: &str| read(&format!("terraform {{\n  backend \"s3\" {{\n    key = \"{key}\"\n  }}\n}}\n"));
        let mut code = TerraformFolder::default();
        code.add_file("d", "d/a.tf", false, &backend("one"));
        code.add_file("d", "d/b.tf", false, &backend("two"));
        assert_eq!(code.warnings.iter().map(|w| w.code).collect::<Vec<_>>(), [WarningCode::BackendTwice]);
        let key = |code: &TerraformFolder| {
            format!("{:?}", code.backend.as_ref().map(|kept| kept.what.settings["key"].clone()))
        };
        assert!(key(&code).contains("one"));
        code.add_file("d", "d/override.tf", true, &backend("three"));
        assert!(key(&code).contains("three"));
        code.add_file("d", "d/a.tf", false, &read("module \"m\" {\n  source = \"./a\"\n  version = \"1\"\n}\n"));
        code.add_file("d", "d/override.tf", true, &read("module \"m\" {\n  source = \"./b\"\n}\n"));
        assert_eq!(code.modules.len(), 1);
        assert_eq!(code.modules[0].what.source, Some(hcl::HclLiteral::Text("./b".to_owned())));
    }
}

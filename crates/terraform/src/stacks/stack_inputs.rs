//! The inputs of a stack: the files whose change selects it, and its settings. A plan is valid while they are the same, and the store
//! records their digest with each apply.
//!
//! That digest leaves out what git ignores, as the selection does. Such files differ between clones, and may have secrets.

use super::file_watch::KnownWrites;
use super::input_files::{ABSENT, FileDigests, InputPlaces};
use super::tree_checkout::TreeCheckout;
use super::{StackEnvironment, TerraformStack};
use crate::graph::{ChangedPathIndex, Graph};
use crate::layer::is_terraform_input;
use crate::store::AppliedInputs;
use chrono::{DateTime, Utc};
use std::collections::{BTreeSet, HashMap};
use std::path::{Path, PathBuf};
use suil_base::core::file::normalize_path;
use suil_base::core::{Problem, digest};

/// Tells which files in the folders of a stack are its inputs.
pub(super) struct InputFilter<'a> {
    environment: &'a StackEnvironment,
    index: ChangedPathIndex<'a>,
    /// The position of each stack in the graph.
    numbers: HashMap<&'a str, usize>,
}

impl<'a> InputFilter<'a> {
    pub fn new(environment: &'a StackEnvironment, graph: &'a Graph) -> InputFilter<'a> {
        let numbers = graph.stacks.iter().enumerate().map(|(number, stack)| (stack.key.as_str(), number));
        InputFilter { environment, index: ChangedPathIndex::new(graph), numbers: numbers.collect() }
    }

    /// `path` begins at the root of the tree.
    pub fn is_input(&self, stack: &TerraformStack, places: &InputPlaces, path: &str) -> bool {
        let full_path = places.root.join(path);
        let Some(number) = self.numbers.get(stack.key()).filter(|_| !places.variables.contains(&full_path)) else {
            return true;
        };

        // The output folder of a layer has copies of the files in its base.
        let source = match full_path.strip_prefix(&stack.folder) {
            Ok(copy) if stack.layer.is_some() => {
                Path::new(&stack.stack.path).join(&self.environment.layers.options.base).join(copy)
            }
            _ => path.into(),
        };
        !self.index.spares(*number, &source.to_string_lossy(), places.is_code(path))
    }
}

/// Reads the present inputs of stacks.
pub(super) struct InputReader<'a> {
    pub environment: &'a StackEnvironment,
    pub checkout: Option<TreeCheckout>,
    filter: InputFilter<'a>,
    writes: KnownWrites,
}

/// The inputs of one stack.
pub(super) struct StackInputs {
    pub places: InputPlaces,
    files: FileDigests,
    settings: String,
}

impl<'a> InputReader<'a> {
    pub fn new(environment: &'a StackEnvironment, graph: &'a Graph) -> InputReader<'a> {
        InputReader {
            environment,
            checkout: TreeCheckout::open(environment),
            filter: InputFilter::new(environment, graph),
            writes: KnownWrites::read(environment, None),
        }
    }

    pub fn read(&self, stack: &TerraformStack) -> Result<StackInputs, Problem> {
        let mut places = stack.find_user_places(self.environment);
        if let Some(checkout) = &self.checkout {
            places.parts.retain(|part| !checkout.is_ignored(part));
            places.foreign.extend(places.parts.iter().flat_map(|part| checkout.list_ignored_below(part)).cloned());
        }

        let mut files = places.read()?.files;
        files.retain(|path, digest| digest != ABSENT && self.is_written_by_user(stack, &places, path, digest));
        Ok(StackInputs { places, files, settings: stack.digest_settings(self.environment, &BTreeSet::new()) })
    }

    fn is_written_by_user(&self, stack: &TerraformStack, places: &InputPlaces, path: &str, digest: &String) -> bool {
        let is_tracked = self.checkout.as_ref().is_some_and(|checkout| !checkout.is_new(&places.root.join(path)));
        let is_generated =
            self.writes.has(path, Some(digest)) && !places.is_code(path) || self.writes.has_target(path, Some(digest));
        (is_tracked || !is_generated) && self.filter.is_input(stack, places, path)
    }

    /// True if a user has changed an input since `time` that the digest does not cover.
    pub fn has_newer_ignored_file(
        &self,
        stack: &TerraformStack,
        inputs: &StackInputs,
        time: DateTime<Utc>,
    ) -> Result<bool, Problem> {
        let places = stack.find_user_places(self.environment);
        let all = places.read()?;

        let is_newer =
            |path: &str| all.modified.get(path).is_some_and(|modified| DateTime::<Utc>::from(*modified) > time);
        let mut others = all.files.iter().filter(|(path, _)| !inputs.files.contains_key(*path) && is_newer(path));
        Ok(others
            .any(|(path, digest)| self.filter.is_input(stack, &places, path) && !self.writes.has(path, Some(digest))))
    }

    /// The digest that the inputs had in a commit, if the settings were the same.
    pub fn digest_in_commit(&self, stack: &TerraformStack, inputs: &StackInputs, commit: &str) -> Option<String> {
        let checkout = self.checkout.as_ref()?;
        let mut files = inputs.files.clone();
        for path in checkout.list_changes_since(commit).iter() {
            let Some(own_path) = self.find_input(stack, inputs, path) else { continue };
            match checkout.git.read_committed_file(commit, path) {
                Some(content) => files.insert(own_path, digest::sha256(&content)),
                None => files.remove(&own_path),
            };
        }
        Some(digest_inputs(&files, &inputs.settings))
    }

    /// Converts a path from the top of the repository to the name that `inputs` have for it; `None` if it is no input.
    pub fn find_input(&self, stack: &TerraformStack, inputs: &StackInputs, path: &str) -> Option<String> {
        let full_path = normalize_path(&self.checkout.as_ref()?.top.join(path));
        let own_path = inputs.places.name_file(&full_path)?;
        let is_input = inputs.files.contains_key(&own_path)
            || !full_path.exists() && self.filter.is_input(stack, &inputs.places, &own_path);
        is_input.then_some(own_path)
    }

    /// The record of an apply of these inputs.
    pub fn describe(&self, stack: &TerraformStack, inputs: &StackInputs) -> AppliedInputs {
        let Some(checkout) = &self.checkout else {
            return AppliedInputs { digest: inputs.digest(), ..AppliedInputs::default() };
        };
        AppliedInputs {
            digest: inputs.digest(),
            checkout: checkout.describe(|path| self.find_input(stack, inputs, path).is_some()),
            clone: checkout.clone_id.clone(),
            is_on_main_branch: self.environment.job.is_none() && checkout.is_on_main_branch(),
        }
    }
}

impl StackInputs {
    pub fn digest(&self) -> String {
        digest_inputs(&self.files, &self.settings)
    }
}

fn digest_inputs(files: &FileDigests, settings: &str) -> String {
    // A file outside the tree has an absolute path, which differs between clones.
    let name = |path: &'_ String| {
        if path.starts_with('/') { path.rsplit('/').next().unwrap_or(path).to_owned() } else { path.clone() }
    };
    let lines: String = files.iter().map(|(path, digest)| format!("{}\0{digest}\n", name(path))).collect();
    digest::sha256(format!("{settings}\n{lines}").as_bytes())
}

impl TerraformStack {
    /// The digest of the settings that decide the values of a plan. A plan file contains all variables but the ephemeral ones.
    /// The digest needs no key: `env` is committed in plain text.
    pub(super) fn digest_settings(
        &self,
        environment: &StackEnvironment,
        ephemeral_variables: &BTreeSet<String>,
    ) -> String {
        let (inputs, root) = (&self.inputs, self.root(environment));
        let is_in_plan =
            |name: &str| name.strip_prefix("TF_VAR_").is_some_and(|variable| !ephemeral_variables.contains(variable));

        let variables = inputs.environment.iter().filter(|(name, _)| is_in_plan(name));
        let variables: Vec<_> = variables.map(|(name, [reading, _])| (name, reading)).collect();
        let files: Vec<_> =
            inputs.variables.iter().map(|file| file.strip_prefix(root).unwrap_or(file).to_string_lossy()).collect();
        digest::sha256(serde_json::json!([variables, files, self.stack.workspace]).to_string().as_bytes())
    }

    pub(super) fn find_input_places(&self, environment: &StackEnvironment) -> InputPlaces {
        InputPlaces {
            root: self.root(environment).to_owned(),
            parts: self.parts.clone(),
            foreign: self.foreign.clone(),
            variables: self.inputs.variables.clone(),
        }
    }

    /// The base of a layer, the code and variables of its levels, and its inputs outside the output folder.
    pub(super) fn find_source_places(&self, environment: &StackEnvironment) -> Option<InputPlaces> {
        let layer = self.layer.as_ref().filter(|_| self.removed_source.is_none())?;
        let options = &environment.layers.options;
        let mut levels = vec![layer.root.join(&options.stacks), layer.stack.clone(), layer.path.clone()];
        levels.extend(layer.subenvironment(options).into_iter().chain([layer.environment(options)]));
        let mut places = self.find_input_places(environment);
        places.parts.retain(|part| !part.starts_with(&self.folder));
        places.parts.push(layer.stack.join(&options.base));
        places.parts.extend(levels.iter().flat_map(|level| list_level_files(level)));
        places.foreign.insert(self.folder.clone());
        Some(places)
    }

    /// The places of the files that users edit.
    pub(super) fn find_user_places(&self, environment: &StackEnvironment) -> InputPlaces {
        self.find_source_places(environment).unwrap_or_else(|| self.find_input_places(environment))
    }
}

/// The files of code and variables directly in a folder, and the templates for them.
fn list_level_files(folder: &Path) -> impl Iterator<Item = PathBuf> {
    let is_source = |name: &str| !name.starts_with('.') && is_terraform_input(name.trim_end_matches(".jinja"));
    let entries = std::fs::read_dir(folder).into_iter().flatten().flatten();
    entries.filter(move |entry| is_source(&entry.file_name().to_string_lossy())).map(|entry| entry.path())
}

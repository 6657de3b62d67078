//! The secrets in the variable files of a stack without layers. A layer decrypts its secrets when it is rendered.

use super::StackEnvironment;
use crate::driver::{SecretFile, SecretSource};
use crate::hcl::{self, HclVariable};
use crate::layer::envelope::{EnvelopeKeys, has_ciphertext};
use indexmap::IndexMap;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use suil_base::core::{FileId, JsonValue, Mask, Problem, Result, file};
use zeroize::Zeroizing;

/// The keys of a run, and where decrypted values go.
#[derive(Clone)]
pub struct StackSecrets {
    /// Returns the same keys at each call, so that the user is asked for each passphrase only once.
    pub find_keys: Arc<dyn Fn() -> Result<Arc<EnvelopeKeys>> + Send + Sync>,
    pub mask: Mask,
    /// The folders in memory for the files with plaintext.
    pub memory_folders: Vec<PathBuf>,
}

/// Returns `None` if no variable file of the stack in `folder` has a secret. `named` are its `var_files`.
pub(super) fn find_secret_source(
    environment: &StackEnvironment,
    folder: &Path,
    named: &[PathBuf],
) -> Option<SecretSource> {
    let files = list_variable_files(folder, named);
    if !files.iter().any(|path| file::read_text(path).is_ok_and(|text| has_ciphertext(&text))) {
        return None;
    }

    let (secrets, root) = (environment.secrets.clone(), environment.root.clone());
    let (folder, named) = (folder.to_owned(), named.to_vec());
    Some(SecretSource::new(move || {
        let variables = read_final_values(&root, &list_variable_files(&folder, &named));
        variables.and_then(|variables| secrets.write_file(variables)).map_err(join_problems)
    }))
}

/// The variable files in the order in which Terraform reads them.
pub(super) fn list_variable_files(folder: &Path, named: &[PathBuf]) -> Vec<PathBuf> {
    let entries = std::fs::read_dir(folder).into_iter().flatten().flatten();
    let mut names = Vec::from_iter(entries.filter_map(|entry| entry.file_name().into_string().ok()));
    names.retain(|name| hcl::is_auto_loaded(name));
    hcl::sort_auto_loaded(&mut names);

    names.iter().map(|name| folder.join(name)).chain(named.iter().cloned()).collect()
}

/// Each variable as its last file sets it.
pub(super) fn read_final_values(root: &Path, files: &[PathBuf]) -> Result<Vec<HclVariable>> {
    let mut variables = IndexMap::new();
    for path in files {
        let shown = path.strip_prefix(root).unwrap_or(path);
        let text = file::read_text(path).map_err(|e| Problem::io("read", shown, &e))?;

        let is_json = path.extension().is_some_and(|end| end == "json");
        let read = if is_json { hcl::read_variables_json } else { hcl::read_variables };
        variables.extend(read(FileId::new(shown, text))?.into_iter().map(|one| (one.name.clone(), one)));
    }
    Ok(variables.into_values().collect())
}

impl StackSecrets {
    fn write_file(&self, variables: Vec<HclVariable>) -> Result<Option<SecretFile>> {
        let keys = (self.find_keys)()?;

        let (mut opened, mut problems) = (IndexMap::new(), Vec::new());
        for HclVariable { name, mut value, place } in variables {
            match keys.open_own(&mut value, &self.mask, &name) {
                Ok(paths) if paths.is_empty() => {}
                Ok(_) => drop(opened.insert(name, value)),
                Err(found) => problems.extend(found.into_iter().map(|problem| problem.at(place))),
            }
        }
        if !problems.is_empty() {
            return Err(problems);
        }
        if opened.is_empty() {
            return Ok(None);
        }

        let json = Zeroizing::new(JsonValue::Map(opened).to_json());
        Ok(Some(SecretFile::write(&json, &self.memory_folders)?))
    }
}

/// The first problem, with a note for each further one.
fn join_problems(problems: Vec<Problem>) -> Problem {
    let mut problems = problems.into_iter();
    let first = problems.next().unwrap_or_default();
    problems.fold(first, |first, other| first.note(other.what))
}

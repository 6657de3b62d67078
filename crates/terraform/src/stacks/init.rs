//! Decides when `terraform init` may run: once for each stack as long as its inputs are the same, and never two at once
//! that fill the same plugin cache.

use super::{StackEnvironment, TerraformStack};
use crate::hcl::{self, RemoteStateCode};
use std::collections::BTreeSet;
use std::fs::{self, OpenOptions};
use std::os::unix::fs::OpenOptionsExt;
use std::path::{Path, PathBuf};
use std::time::Duration;
use suil_base::core::{
    Cancellation, FileId, Problem, digest, file,
    file_lock::{FileLock, LockMode},
    problem::ProblemKind,
};

/// The parts of a stack's code that affect `init`.
pub struct InitRequirements {
    /// The digest of all inputs of `init`.
    digest: String,
    /// True if a module is not in the tree, so it may need any provider.
    pub far: bool,
    /// True if `init` and the commands that use the state need the values of variables.
    pub needs_variables: bool,
    /// The providers to download, by the first part of resource types, without those built into Terraform.
    providers: BTreeSet<String>,
    /// The remote states that the code reads, each with its file. This includes local modules.
    pub states: Vec<(PathBuf, RemoteStateCode)>,
    /// The outputs that the code reads: the folder of the code, the name of the state's block, and the output.
    pub reads: BTreeSet<(PathBuf, String, String)>,
}

impl InitRequirements {
    /// Reads the code of a stack and of its local modules.
    ///
    /// # Errors
    /// A file cannot be read.
    pub fn read(stack: &TerraformStack) -> Result<InitRequirements, Problem> {
        let mut needs = InitRequirements {
            digest: String::new(),
            far: false,
            needs_variables: false,
            providers: BTreeSet::new(),
            states: Vec::new(),
            reads: BTreeSet::new(),
        };
        let mut lines: Vec<String> = stack.backend().to_vec();
        lines.push(stack.tool.program.display().to_string());
        for entry in stack.backend().iter().filter(|entry| !entry.contains('=')) {
            lines.push(fs::read(entry).map_or_else(|_| String::new(), |bytes| digest::sha256(&bytes)));
        }
        for folder in stack.parts.iter().filter(|part| part.is_dir()) {
            for path in list_code_files(folder)? {
                let text = file::read_text(&path).map_err(|e| Problem::io("read", &path, &e))?;
                let json = path.extension().is_some_and(|extension| extension == "json");
                let id = FileId::new(&path, text.as_str());
                let setup = if json { hcl::read_init_inputs_json(id) } else { hcl::read_init_inputs(id) };
                lines.extend(setup.texts);
                lines.extend(setup.providers.iter().cloned());
                needs.providers.extend(setup.providers);
                needs.far |= setup.far;
                needs.needs_variables |= setup.needs_variables;
                needs.states.extend(setup.states.into_iter().map(|state| (path.clone(), state)));
                needs.reads.extend(setup.reads.into_iter().map(|(state, output)| (folder.clone(), state, output)));
            }
        }
        if needs.needs_variables {
            let digest = |path| fs::read(path).map_or_else(|_| String::new(), |bytes| digest::sha256(&bytes));
            lines.extend(stack.variables.iter().map(digest));
        }
        // It is built into Terraform.
        needs.providers.remove("terraform");
        needs.digest = digest::sha256(lines.join("\0").as_bytes());
        Ok(needs)
    }

    /// True if an earlier `init` is still valid.
    pub fn are_met(&self, stack: &TerraformStack) -> bool {
        fs::read_to_string(stamp_path(stack)).is_ok_and(|found| found == self.stamp_text(stack))
    }

    /// Records that `init` succeeded.
    ///
    /// # Errors
    /// The record cannot be written.
    pub fn remember(&self, stack: &TerraformStack) -> Result<(), Problem> {
        let data = stack.data_folder();
        fs::create_dir_all(&data).map_err(|e| Problem::io("make folder", &data, &e))?;
        file::write_unsynced(&stamp_path(stack), self.stamp_text(stack).as_bytes(), 0o644)
    }

    /// The requirements, and the files that `init` created. They show whether a user has run `init` since, for example
    /// with another backend.
    fn stamp_text(&self, stack: &TerraformStack) -> String {
        let mut text = format!("{}\n{}\n", self.digest, stack.stack.workspace);
        let data = stack.data_folder();
        for path in [
            data.join("terraform.tfstate"),
            data.join("environment"),
            data.join("modules/modules.json"),
            stack.folder.join(".terraform.lock.hcl"),
        ] {
            let hash = fs::read(path).map_or_else(|_| "-".to_owned(), |bytes| digest::sha256(&bytes));
            text.push_str(&format!("{hash}\n"));
        }
        text
    }

    /// Waits until `init` may run: alone in its folder, and alone with the plugin cache unless that already has all
    /// providers.
    ///
    /// # Errors
    /// A lock cannot be taken.
    pub fn lock(&self, environment: &StackEnvironment, stack: &TerraformStack) -> Result<InitLock, Problem> {
        let work = environment.work_folder();
        file::ensure_private_folder(&work)?;
        let folder = digest::sha256(stack.tree_folder(environment).as_os_str().as_encoded_bytes());
        let name = format!("init-{}.lock", folder.get(..16).unwrap_or(&folder));
        let folder = wait_for_lock(&work.join(name), LockMode::Exclusive, &environment.cancellation)?;
        if let Some(plugins) = &environment.plugins {
            file::ensure_private_folder(plugins)?;
        }
        let cache = match self.providers.is_empty() && !self.far {
            true => None,
            false => {
                let filled =
                    !self.far && environment.plugins.as_deref().is_some_and(|plugins| self.are_cached(stack, plugins));
                let mode = match filled {
                    true => LockMode::Shared,
                    false => LockMode::Exclusive,
                };
                Some(wait_for_lock(&work.join("plugins.lock"), mode, &environment.cancellation)?)
            }
        };
        Ok(InitLock { _folder: folder, _cache: cache })
    }

    /// True if the lock file of the folder names all needed providers, and the cache has all of them.
    fn are_cached(&self, stack: &TerraformStack, plugins: &Path) -> bool {
        let text = fs::read_to_string(stack.folder.join(".terraform.lock.hcl")).unwrap_or_default();
        let mut names = BTreeSet::new();
        let mut source: Option<String> = None;
        for line in text.lines().map(str::trim) {
            if let Some(rest) = line.strip_prefix("provider \"") {
                source = rest.split('"').next().map(str::to_owned);
            } else if let (Some(version), Some(at)) = (line.strip_prefix("version"), &source) {
                let version = version.trim_matches(|c: char| c == '=' || c == '"' || c.is_whitespace());
                if !plugins.join(at).join(version).is_dir() {
                    return false;
                }
                names.insert(at.rsplit('/').next().unwrap_or(at).to_owned());
                source = None;
            }
        }
        !names.is_empty() && self.providers.is_subset(&names)
    }
}

/// The locks for running `init`. They are released when this value is dropped.
pub struct InitLock {
    _folder: FileLock,
    _cache: Option<FileLock>,
}

fn stamp_path(stack: &TerraformStack) -> PathBuf {
    stack.data_folder().join("suil-init")
}

/// The interval between two attempts to take a lock.
const PAUSE: Duration = Duration::from_millis(20);

/// Waits for a lock, which another process may hold for minutes, until a stop is requested.
fn wait_for_lock(path: &Path, mode: LockMode, cancellation: &Cancellation) -> Result<FileLock, Problem> {
    let file = OpenOptions::new().create(true).append(true).mode(0o600).open(path);
    let file = file.map_err(|e| Problem::io("open", path, &e))?;
    loop {
        if let Some(lock) = FileLock::try_take(&file, mode).map_err(|e| Problem::io("lock", path, &e))? {
            return Ok(lock);
        }
        if cancellation.is_requested() {
            return Err(Problem::new("interrupted while waiting for another `init`").kind(ProblemKind::Interrupted));
        }
        std::thread::sleep(PAUSE);
    }
}

/// The files of Terraform code directly in a folder, sorted.
pub fn list_code_files(folder: &Path) -> Result<Vec<PathBuf>, Problem> {
    let failed = |e: std::io::Error| Problem::io("list", folder, &e);
    let mut found = Vec::new();
    for entry in fs::read_dir(folder).map_err(failed)? {
        let path = entry.map_err(failed)?.path();
        let name = path.file_name().unwrap_or_default().to_string_lossy().into_owned();
        if hcl::is_code(&name) && path.is_file() {
            found.push(path);
        }
    }
    found.sort();
    Ok(found)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_lock_that_another_holds_is_waited_for_until_a_stop_is_asked_for() {
        let room = tempfile::tempdir().expect("a folder");
        let (path, cancellation) = (room.path().join("lock"), Cancellation::default());
        let take = || wait_for_lock(&path, LockMode::Exclusive, &cancellation);
        let held = take().expect("free");
        std::thread::scope(|scope| {
            let waits = scope.spawn(take);
            std::thread::sleep(PAUSE * 3);
            assert!(!waits.is_finished());
            drop(held);
            let held = waits.join().expect("no panic").expect("free again");
            cancellation.request();
            assert_eq!(take().expect_err("held").kind, ProblemKind::Interrupted);
            drop(held);
        });
    }
}

//! Decides when `terraform init` runs: once for each stack as long as its inputs are the same, and never two at once that
//! would download the same provider.

use super::{StackEnvironment, TerraformStack, plugin_cache};
use crate::hcl::{self, InitInputs, RemoteStateCode};
use crate::layer::lock_file::{LOCK_FILE, read_locked_providers};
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

/// The parts of a stack's code that affect `init` and the other starts of Terraform.
#[derive(Default)]
pub struct InitRequirements {
    /// The digest of all inputs of `init`.
    digest: String,
    /// True if a module is not in the tree, so it may need any provider.
    pub far: bool,
    /// True if `init` and the commands that use the state need the values of variables.
    pub needs_variables: bool,
    /// Only the variables of the stack itself, without its modules.
    pub ephemeral_variables: BTreeSet<String>,
    /// The folders whose code uses the provider `archive`, which writes files during a plan.
    pub archive_folders: BTreeSet<PathBuf>,
    /// True if an archive may be outside those folders and that of the stack.
    pub has_far_archive: bool,
    /// The providers to download, by the first part of resource types, without those built into Terraform.
    providers: BTreeSet<String>,
    /// The remote states that the code reads, each with its file. This includes local modules.
    pub states: Vec<(PathBuf, RemoteStateCode)>,
    /// The outputs that the code reads: the folder of the code, the name of the state's block, and the output.
    pub reads: BTreeSet<(PathBuf, String, String)>,
}

impl InitRequirements {
    /// Reads the code of a stack and of its local modules.
    pub fn read(stack: &TerraformStack) -> Result<InitRequirements, Problem> {
        let mut needs = InitRequirements::default();
        let mut lines: Vec<String> = stack.inputs.backend.clone();
        lines.push(stack.tool.program.display().to_string());
        lines.extend(stack.inputs.backend.iter().filter(|entry| !entry.contains('=')).map(digest_file));
        for folder in stack.parts.iter().filter(|part| part.is_dir()) {
            for (path, setup) in read_code(folder)? {
                needs.archive_folders.extend(setup.providers.contains("archive").then(|| folder.clone()));
                needs.has_far_archive |= setup.has_far_archive;
                if *folder == stack.folder {
                    needs.ephemeral_variables.extend(setup.ephemeral_variables);
                }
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
            lines.extend(stack.inputs.variables.iter().map(digest_file));
        }
        // It is built into Terraform.
        needs.providers.remove("terraform");
        needs.digest = digest::sha256(lines.join("\0").as_bytes());
        Ok(needs)
    }

    /// True if an earlier `init` is still valid.
    pub fn are_met(&self, stack: &TerraformStack) -> bool {
        fs::read_to_string(stamp_path(stack)).is_ok_and(|found| found == self.stamp_text(stack))
            && plugin_cache::has_all_providers(&stack.data_folder())
    }

    /// True if the last `init` was suil's own, and the state is still in the same place. Then new settings of the backend
    /// need no migration.
    pub fn has_same_state(stack: &TerraformStack) -> bool {
        let stamp = fs::read_to_string(stamp_path(stack)).unwrap_or_default();
        stack.stack.state.is_some() && stamp.ends_with(&format_state_line(stack))
    }

    /// Records that `init` succeeded.
    pub fn remember(&self, stack: &TerraformStack) -> Result<(), Problem> {
        let data = stack.data_folder();
        fs::create_dir_all(&data).map_err(|e| Problem::io("make folder", &data, &e))?;
        // Terraform stores the credentials of the backend there.
        file::ignore_in_git(&data)?;
        file::write_unsynced(&stamp_path(stack), self.stamp_text(stack).as_bytes(), 0o644)
    }

    /// The requirements, and the files that `init` created. They show whether a user has run `init` since, for example
    /// with another backend.
    fn stamp_text(&self, stack: &TerraformStack) -> String {
        let mut text = format!("{}\n{}\n", self.digest, stack.stack.workspace);
        let data = stack.data_folder();
        for path in [data.join("environment"), data.join("modules/modules.json"), stack.folder.join(LOCK_FILE)] {
            text.push_str(&format!("{}\n", digest_file(path)));
        }
        text + &format_state_line(stack)
    }

    /// Waits until `init` may run: alone in its folder, and alone with the plugin cache unless that already has all
    /// providers.
    pub fn lock(&self, environment: &StackEnvironment, stack: &TerraformStack) -> Result<InitLock, Problem> {
        let folder = lock_folder(environment, "init", &stack.tree_folder(environment), LockMode::Exclusive)?;
        let cache = match self.providers.is_empty() && !self.far {
            true => None,
            false => {
                let is_filled = !self.far && self.are_cached(stack, &environment.plugins.folder);
                let mode = if is_filled { LockMode::Shared } else { LockMode::Exclusive };
                Some(wait_for_lock(&environment.work_folder().join("plugins.lock"), mode, &environment.cancellation)?)
            }
        };
        Ok(InitLock { _folder: folder, _cache: cache })
    }

    /// True if the lock file of the folder names all needed providers, and the cache has all of them.
    fn are_cached(&self, stack: &TerraformStack, plugins: &Path) -> bool {
        let text = fs::read_to_string(stack.folder.join(LOCK_FILE)).unwrap_or_default();
        let locked = read_locked_providers(&text);
        let is_locked = |name: &String| locked.iter().any(|one| one.source.rsplit('/').next() == Some(name));
        self.providers.iter().all(is_locked)
            && locked.iter().all(|one| plugins.join(one.source).join(one.version).is_dir())
    }
}

/// The place of the state, and the settings of the backend that `init` has stored.
fn format_state_line(stack: &TerraformStack) -> String {
    let place = digest::sha256(stack.stack.state.as_deref().unwrap_or_default().as_bytes());
    format!("{place} {}\n", digest_stored_backend(stack))
}

fn digest_file(path: impl AsRef<Path>) -> String {
    super::input_files::digest_file(path.as_ref()).unwrap_or_else(|| "-".to_owned())
}

/// Waits for the lock that threads and processes take to use a folder for this purpose.
pub(super) fn lock_folder(
    environment: &StackEnvironment,
    purpose: &str,
    folder: &Path,
    mode: LockMode,
) -> Result<FileLock, Problem> {
    let work = environment.work_folder();
    file::ensure_private_folder(&work)?;
    let name = digest::sha256(folder.as_os_str().as_encoded_bytes());
    let name = format!("{purpose}-{}.lock", name.get(..16).unwrap_or(&name));
    wait_for_lock(&work.join(name), mode, &environment.cancellation)
}

/// Reads the files of Terraform code directly in a folder.
pub fn read_code(folder: &Path) -> Result<Vec<(PathBuf, InitInputs)>, Problem> {
    let read = |path: PathBuf| {
        let text = file::read_text(&path).map_err(|e| Problem::io("read", &path, &e))?;
        let id = FileId::new(&path, text.as_str());
        let is_json = path.extension().is_some_and(|extension| extension == "json");
        Ok((path, if is_json { hcl::read_init_inputs_json(id) } else { hcl::read_init_inputs(id) }))
    };
    list_code_files(folder)?.into_iter().map(read).collect()
}

/// The locks for running `init`. They are released when this value is dropped.
pub struct InitLock {
    _folder: FileLock,
    _cache: Option<FileLock>,
}

impl TerraformStack {
    /// Makes the next command run `init` again.
    pub fn forget_init(&self) {
        let _ = fs::remove_file(stamp_path(self));
    }

    /// Records that the stored backend has the settings of `backend_config`, if the stack has any.
    pub(super) fn remember_backend_config(&self) -> Result<(), Problem> {
        if self.inputs.backend.is_empty() {
            let _ = fs::remove_file(backend_stamp_path(self));
            return Ok(());
        }

        let data = self.data_folder();
        fs::create_dir_all(&data).map_err(|e| Problem::io("make folder", &data, &e))?;
        file::write_unsynced(&backend_stamp_path(self), digest_stored_backend(self).as_bytes(), 0o644)
    }

    /// True if the stored backend has the settings of a `backend_config` that is gone. A plain `init` would keep them,
    /// as it must for a user who has passed them by hand.
    pub(super) fn has_removed_backend_config(&self) -> bool {
        self.inputs.backend.is_empty()
            && fs::read_to_string(backend_stamp_path(self)).is_ok_and(|stamp| stamp == digest_stored_backend(self))
    }
}

fn backend_stamp_path(stack: &TerraformStack) -> PathBuf {
    stack.data_folder().join("suil-backend-config")
}

fn digest_stored_backend(stack: &TerraformStack) -> String {
    digest_file(stack.data_folder().join("terraform.tfstate"))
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
            return Err(Problem::new("interrupted while waiting for another stack").kind(ProblemKind::Interrupted));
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
        let count_open_files = || {
            let open = fs::read_dir("/proc/self/fd").expect("a list").flatten();
            open.filter(|entry| fs::canonicalize(entry.path()).ok() == fs::canonicalize(&path).ok()).count()
        };
        let before = count_open_files();
        std::thread::scope(|scope| {
            let waits = scope.spawn(take);
            crate::test_clock::wait_until("the other thread opens the lock file", || count_open_files() > before);
            assert!(!waits.is_finished());
            drop(held);
            let held = waits.join().expect("no panic").expect("free again");
            cancellation.request();
            assert_eq!(take().expect_err("held").kind, ProblemKind::Interrupted);
            drop(held);
        });
    }
}

//! The saved plans of one process. They contain secrets in plain text, so they are in a private folder that is removed
//! with the process.

use std::collections::BTreeMap;
use std::ffi::OsStr;
use std::path::{Path, PathBuf};
use std::sync::{Mutex, PoisonError};
use suil_base::core::{Cancellation, Mask, Problem, Result, file_lock::FileLock, folder_lock};
use suil_terraform::driver::{
    TerraformTool, WorkingFolder,
    terraform_command::{self, TerraformCommand, TerraformCommandResult, TerraformObserver},
};
use tempfile::TempDir;

/// The number of bytes of Terraform's stderr that are kept.
const COMPLAINTS: usize = 1 << 20;

/// All saved plans of this process, by node and layer.
pub struct LayerPlans {
    /// `.suil/held/` in the workspace.
    folder: PathBuf,
    own: Mutex<Option<PlanFolder>>,
    kept: Mutex<BTreeMap<(String, String), LayerPlan>>,
}

/// The folder of this process. It is locked while the process is running.
struct PlanFolder {
    folder: TempDir,
    _lock: FileLock,
}

/// A saved plan. Its file is removed when this value is dropped.
pub struct LayerPlan {
    pub at: WorkingFolder,
    pub tool: TerraformTool,
    /// The root of the tree, and the layer's key in its graph.
    pub root: PathBuf,
    pub stack: String,
    pub node: String,
    /// The layer as the node names it.
    pub name: String,
    /// The digest of the plan; empty until the plan is saved.
    pub digest: String,
    pub file: tempfile::TempPath,
}

impl LayerPlan {
    pub fn path(&self) -> &Path {
        &self.file
    }

    /// Runs the tool for the layer. The output is in files beside the plan until it ends.
    ///
    /// # Errors
    /// It cannot be started. If it fails, that is in the result.
    pub fn run(
        &self,
        words: &[&OsStr],
        cancellation: &Cancellation,
        observer: &dyn TerraformObserver,
    ) -> Result<TerraformCommandResult, Problem> {
        self.run_in(&self.at, words, cancellation, observer)
    }

    /// Runs `init`. The workspace need not exist yet.
    ///
    /// # Errors
    /// As [`LayerPlan::run`].
    pub fn init(&self, cancellation: &Cancellation) -> Result<TerraformCommandResult, Problem> {
        let words = ["init", "-input=false", "-no-color"].map(OsStr::new);
        let first = self.run(&words, cancellation, &())?;
        match self.at.without_missing_workspace(&String::from_utf8_lossy(&first.stderr)) {
            Some(other) if !first.is_success() => self.run_in(&other, &words, cancellation, &()),
            _ => Ok(first),
        }
    }

    fn run_in(
        &self,
        at: &WorkingFolder,
        words: &[&OsStr],
        cancellation: &Cancellation,
        observer: &dyn TerraformObserver,
    ) -> Result<TerraformCommandResult, Problem> {
        let lost = || Problem::new(format!("`{}` is not a plan file", self.file.display()));
        let name = self.file.file_stem().and_then(OsStr::to_str).ok_or_else(lost)?;
        let job = TerraformCommand {
            arguments: words.iter().map(|word| (*word).to_owned()).collect(),
            environment: Vec::new(),
            logs: self.file.parent().ok_or_else(lost)?,
            name,
            limits: (usize::MAX, COMPLAINTS),
            precious: true,
            patience: terraform_command::PATIENCE,
        };
        self.tool.start(at, &job, cancellation, observer)
    }
}

impl LayerPlans {
    pub fn new(workspace: &Path) -> LayerPlans {
        LayerPlans { folder: workspace.join(".suil/held"), own: Mutex::default(), kept: Mutex::default() }
    }

    /// Creates an empty file with mode 0600 for a plan.
    ///
    /// # Errors
    /// The private folder cannot be created.
    pub fn create_file(&self) -> Result<tempfile::TempPath, Problem> {
        let mut own = self.own.lock().unwrap_or_else(PoisonError::into_inner);
        let place = match &mut *own {
            Some(own) => own.folder.path().to_owned(),
            None => own.insert(self.create_folder()?).folder.path().to_owned(),
        };
        let made = tempfile::Builder::new().suffix(".tfplan").tempfile_in(&place);
        Ok(made.map_err(|e| Problem::io("make a file in", &place, &e))?.into_temp_path())
    }

    /// Creates the folder of this process, and removes those of processes that have ended.
    fn create_folder(&self) -> Result<PlanFolder, Problem> {
        let failed = |e: std::io::Error| Problem::io("make a folder in", &self.folder, &e);
        for (abandoned, _lock) in folder_lock::lock_abandoned_folders(&self.folder).map_err(failed)? {
            if !is_running(&abandoned) {
                // If this fails, the next process tries again.
                let _ = std::fs::remove_dir_all(abandoned);
            }
        }
        let (folder, lock) = folder_lock::create_locked_folder(&self.folder).map_err(failed)?;
        Ok(PlanFolder { folder, _lock: lock })
    }

    /// True while a program is running that an ended process has left there.
    pub fn is_left_running(&self) -> bool {
        let abandoned = || folder_lock::lock_abandoned_folders(&self.folder).unwrap_or_default();
        self.folder.is_dir() && abandoned().iter().any(|(folder, _lock)| is_running(folder))
    }

    /// Stores a plan, and replaces an older one of the same layer. `digest` is that of its actions.
    pub fn keep(&self, plan: LayerPlan, digest: &str) {
        let mut kept = self.kept.lock().unwrap_or_else(PoisonError::into_inner);
        kept.insert((plan.node.clone(), plan.name.clone()), LayerPlan { digest: digest.to_owned(), ..plan });
    }

    /// Takes the plan of a layer whose actions have this digest. It can be taken only once.
    pub fn take(&self, node: &str, layer: &str, digest: &str) -> Option<LayerPlan> {
        let mut kept = self.kept.lock().unwrap_or_else(PoisonError::into_inner);
        let plan = kept.remove(&(node.to_owned(), layer.to_owned()))?;
        (plan.digest == digest).then_some(plan)
    }
}

/// Passes on Terraform's progress during an apply.
pub struct LayerApplyProgress<'a> {
    pub tell: &'a dyn Fn(&str),
    pub mask: &'a Mask,
}

impl TerraformObserver for LayerApplyProgress<'_> {
    fn line(&self, line: &str) {
        // Matches `aws_instance.web: Still creating... [10s elapsed]`, but no values of outputs.
        if line.contains(": ") && line.contains("...") {
            (self.tell)(&self.mask.apply(line));
        }
    }
}

/// True while a program is running that was started in this folder.
fn is_running(folder: &Path) -> bool {
    let entries = std::fs::read_dir(folder).into_iter().flatten().flatten().map(|entry| entry.path());
    let outputs = entries.filter(|path| path.extension().is_some_and(|end| end == "out"));
    outputs
        .filter_map(|path| path.file_stem()?.to_str().map(str::to_owned))
        .any(|name| terraform_command::is_running(folder, &name))
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::os::unix::fs::PermissionsExt;

    #[test]
    fn what_a_process_that_is_gone_left_is_removed_and_the_rest_is_not() {
        let room = tempfile::tempdir().expect("a folder");
        let begun = LayerPlans::new(room.path());
        let own = begun.create_folder().expect("a folder");
        let gone = room.path().join(".suil/held/run-gone");
        std::fs::create_dir(&gone).expect("a folder");
        std::fs::write(gone.join("x.tfplan"), "secret").expect("a file");
        let other = LayerPlans::new(room.path()).create_folder().expect("a folder");
        assert!(own.folder.path().is_dir() && other.folder.path().is_dir() && !gone.exists());
        for folder in [own.folder.path(), other.folder.path(), &room.path().join(".suil/held")] {
            let mode = std::fs::metadata(folder).expect("a folder").permissions().mode();
            assert_eq!(mode & 0o777, 0o700, "{}", folder.display());
        }
    }
}

//! Plan files: one for each stack and commit, with the conditions under which they may be applied.

use super::PlanSummary;
use super::input_files::FileDigests;
use super::written_files::WrittenFile;
use crate::graph::stack_key;
use crate::store::OutcomeDetails;
use chrono::{DateTime, Utc};
use rustix::process::{Pid, test_kill_process};
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};
use std::fs::File;
use std::path::{Path, PathBuf};
use std::time::Duration;
use suil_base::core::{Problem, clock, digest, file};

const ASIDE: &str = ".tfplan.aside";
/// Older plan files are removed, since they contain secrets and will not be applied.
const KEPT: Duration = Duration::from_secs(30 * 24 * 3600);

/// The name for the commit of a tree outside git.
pub const LOCAL: &str = "local";

/// The files of one plan.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct PlanFiles {
    folder: PathBuf,
    name: String,
}

/// The metadata of a plan file, stored beside it.
#[derive(Clone, PartialEq, Debug, Default, Serialize, Deserialize)]
pub struct PlanMetadata {
    pub version: u32,
    pub stack: String,
    /// The commit, or `local`.
    pub sha: String,
    /// The digest of the files from which the plan was made.
    pub tree: String,
    /// The digest of the plan file; empty if a plan with unknown inputs has none.
    pub plan: String,
    pub run: String,
    /// When it was made, as a timestamp.
    pub made: String,
    /// The same in milliseconds since 1970; `None` in plans of older versions.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub begun: Option<i64>,
    /// True for a plan of `destroy`.
    pub destroys: bool,
    /// Values that are unknown until other stacks are applied: `<stack>: <output>`. Such a plan is never applied.
    pub unknown: Vec<String>,
    /// False if unknown values prevented the plan.
    #[serde(default = "default_planned")]
    pub planned: bool,
    pub summary: PlanSummary,
    /// The files from which the plan was made; `None` in plans of older versions.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub files: Option<FileDigests>,
    /// For a layer, the files from which it was rendered, and its inputs outside the output folder.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub sources: Option<FileDigests>,
    /// The digest of the variables and the workspace that the configuration gives the stack.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub settings: Option<String>,
    /// The variables that `settings` leaves out, because their values may differ at the apply.
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    pub ephemeral_variables: BTreeSet<String>,
    /// The inputs that Terraform wrote at some time. Another checkout need not have them.
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    pub generated: BTreeSet<String>,
    /// The files that this plan wrote, by their paths from the root.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub written: BTreeMap<String, WrittenFile>,
    /// The files in the tree that its apply is going to write or remove, as `local_file` does.
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    pub targets: BTreeSet<String>,
    #[serde(default)]
    pub details: OutcomeDetails,
    /// True if the workspace of the stack did not exist. The apply creates it, and plans again.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub lacks_workspace: bool,
}

/// The files of a stack's plan for one run.
pub(super) struct RunPlanFiles {
    /// Those that all runs use. Another run may replace them after the user has seen this plan.
    pub shared: PlanFiles,
    /// Those of this run. A run that only plans uses the shared ones.
    pub own: PlanFiles,
}

impl RunPlanFiles {
    /// The metadata of the plan, and its files: those of this run, or else the shared ones.
    pub fn find(&self) -> Result<Option<(&PlanFiles, PlanMetadata)>, Problem> {
        match self.own.read()? {
            Some(metadata) => Ok(Some((&self.own, metadata))),
            None => Ok(self.shared.read()?.map(|metadata| (&self.shared, metadata))),
        }
    }

    /// Removes the plan. The shared files are kept if they were made after `until`.
    pub fn discard(&self, until: DateTime<Utc>) -> Result<(), Problem> {
        // A plan from the same second may be the earlier one.
        if self.shared.read().ok().flatten().is_none_or(|metadata| metadata.made <= clock::format_timestamp(until)) {
            self.shared.remove()?;
        }
        self.own.remove()
    }
}

fn default_planned() -> bool {
    true
}

impl PlanMetadata {
    /// The summary of the plan; `None` if unknown values prevented the plan.
    pub fn planned_summary(&self) -> Option<&PlanSummary> {
        self.planned.then_some(&self.summary)
    }

    /// True if other stacks must be applied first.
    pub fn is_provisional(&self) -> bool {
        !self.unknown.is_empty()
    }
}

impl PlanFiles {
    /// The files of the plan of `stack` at the commit `sha`, in `folder`.
    pub fn new(folder: &Path, stack: &str, sha: &str) -> PlanFiles {
        PlanFiles { folder: folder.to_owned(), name: stack_key::format_artifact_name(stack, Some(sha)) }
    }

    /// The files of the plan of `stack` for one run. They do not change if others plan the stack in the meantime.
    pub fn of_run(folder: &Path, stack: &str, run: &str) -> PlanFiles {
        let run = digest::sha256(run.as_bytes());
        PlanFiles::new(folder, stack, run.get(..12).unwrap_or(&run))
    }

    /// The files of the same stack in the same folder, at another commit.
    pub(super) fn of_commit(&self, stack: &str, sha: &str) -> PlanFiles {
        PlanFiles::new(&self.folder, stack, sha)
    }

    /// The name of the plan files, for tools that download and store them.
    pub fn name(&self) -> &str {
        &self.name
    }

    /// The file that Terraform applies.
    pub fn plan(&self) -> PathBuf {
        self.file("tfplan")
    }

    /// The plan as JSON, with secrets redacted.
    pub fn json(&self) -> PathBuf {
        self.file("json")
    }

    /// The archive of the files that the plan wrote, if there are any.
    pub(super) fn written(&self) -> PathBuf {
        self.file("files.tar")
    }

    fn metadata(&self) -> PathBuf {
        self.file("card.json")
    }

    fn file(&self, extension: &str) -> PathBuf {
        self.folder.join(format!("{}.{extension}", self.name))
    }

    /// The path to which Terraform writes the plan until it is complete, since another process may plan the same stack.
    pub fn temporary_plan(&self) -> PathBuf {
        self.file(&format!("{}{ASIDE}", std::process::id()))
    }

    /// Creates that file for its owner alone, since Terraform would let everyone read it.
    pub(super) fn create_temporary_plan(&self) -> Result<PathBuf, Problem> {
        let path = self.temporary_plan();
        file::write_unsynced(&path, b"", 0o600).map(|()| path)
    }

    /// Removes temporary files of processes that have ended.
    fn remove_abandoned(&self) {
        for entry in std::fs::read_dir(&self.folder).into_iter().flatten().flatten() {
            let name = entry.file_name();
            let of =
                name.to_str().and_then(|name| name.strip_prefix(&self.name)?.strip_suffix(ASIDE)?.strip_prefix('.'));
            if of.and_then(|pid| pid.parse().ok()).is_some_and(has_ended) {
                let _ = std::fs::remove_file(entry.path());
            }
        }
    }

    /// Creates the folder, readable only by its owner. An existing folder does not change, and neither does an existing
    /// plan until the new one is complete.
    pub fn prepare(&self) -> Result<(), Problem> {
        // An existing folder may have files of the user.
        let is_new = !self.folder.exists();
        file::create_private_folder(&self.folder)?;
        if is_new {
            file::ignore_in_git(&self.folder)?;
        }

        self.remove_abandoned();
        remove_if_exists(&self.temporary_plan())
    }

    /// Replaces the plan file and its metadata. The metadata is written last: without it, there is no plan.
    /// `written` is the archive of the files that the plan wrote, or empty.
    pub fn commit(&self, metadata: &mut PlanMetadata, json: &[u8], written: &[u8]) -> Result<(), Problem> {
        let (aside, plan) = (self.temporary_plan(), self.plan());
        // From here to the end there is no plan, so a killed process leaves neither the old one nor a part of the new
        // one.
        remove_if_exists(&self.metadata())?;
        if metadata.is_provisional() {
            remove_if_exists(&aside)?;
            remove_if_exists(&plan)?;
        } else {
            let failed = |e: std::io::Error| Problem::io("write", &plan, &e);
            let mode = std::os::unix::fs::PermissionsExt::from_mode(0o600);
            std::fs::set_permissions(&aside, mode).map_err(failed)?;
            let file = File::open(&aside).map_err(failed)?;
            file.sync_data().map_err(failed)?;
            metadata.plan = digest::sha256_reader(file).map_err(failed)?.1;
            std::fs::rename(&aside, &plan).map_err(failed)?;
        }
        file::write(&self.json(), json, 0o600)?;
        match written {
            [] => remove_if_exists(&self.written())?,
            written => file::write(&self.written(), written, 0o600)?,
        }
        self.write(metadata)
    }

    fn write(&self, metadata: &PlanMetadata) -> Result<(), Problem> {
        let text = serde_json::to_vec_pretty(metadata)
            .map_err(|e| Problem::new(format!("cannot record the plan of `{}`: {e}", metadata.stack)))?;
        file::write(&self.metadata(), &text, 0o600)
    }

    /// Copies the plan to the files of `to`, replacing the plan there. Later changes of one do not affect the other.
    pub fn copy_to(&self, to: &PlanFiles, metadata: &PlanMetadata) -> Result<(), Problem> {
        to.prepare()?;
        remove_if_exists(&to.metadata())?;
        match metadata.is_provisional() {
            true => remove_if_exists(&to.plan())?,
            false => link_or_copy(&self.plan(), &to.temporary_plan(), &to.plan())?,
        }
        link_or_copy(&self.json(), &to.temporary_plan(), &to.json())?;
        match self.written().exists() {
            true => link_or_copy(&self.written(), &to.temporary_plan(), &to.written())?,
            false => remove_if_exists(&to.written())?,
        }
        to.write(metadata)
    }

    /// The metadata of the plan, if there is one.
    pub fn read(&self) -> Result<Option<PlanMetadata>, Problem> {
        let path = self.metadata();
        let bytes = match file::read(&path) {
            Ok(bytes) => bytes,
            Err(e) if e.kind() == std::io::ErrorKind::NotFound => return Ok(None),
            Err(e) => return Err(Problem::io("read", &path, &e)),
        };
        let metadata = serde_json::from_slice(&bytes).map_err(|e| {
            Problem::new(format!("`{}` does not contain valid plan metadata: {e}", path.display()))
                .help("plan the stack again")
        })?;
        Ok(Some(metadata))
    }

    /// True if the plan file matches the metadata.
    pub fn is_whole(&self, metadata: &PlanMetadata) -> Result<bool, Problem> {
        let path = self.plan();
        match File::open(&path).and_then(digest::sha256_reader) {
            Ok((_, found)) => Ok(found == metadata.plan),
            Err(e) if e.kind() == std::io::ErrorKind::NotFound => Ok(false),
            Err(e) => Err(Problem::io("read", &path, &e)),
        }
    }

    /// True if the plan file exists.
    pub fn has_plan(&self) -> bool {
        self.plan().is_file()
    }

    /// Removes all files of the plan, beginning with the metadata.
    pub fn remove(&self) -> Result<(), Problem> {
        [self.metadata(), self.json(), self.written(), self.plan(), self.temporary_plan()]
            .iter()
            .try_for_each(|path| remove_if_exists(path))
    }
}

/// True if no process has this id.
pub(super) fn has_ended(process: u32) -> bool {
    let pid = i32::try_from(process).ok().and_then(Pid::from_raw);
    pid.is_some_and(|pid| test_kill_process(pid) == Err(rustix::io::Errno::SRCH))
}

/// Removes plan files in `folder` that are too old to be applied. Files that cannot be removed are skipped.
pub fn prune_plan_files(folder: &Path) {
    let now = clock::now();
    for entry in std::fs::read_dir(folder).into_iter().flatten().flatten() {
        let ours = entry.file_name().to_str().is_some_and(|name| name.starts_with("stackorder-plan-"));
        let changed = entry.metadata().and_then(|found| found.modified()).ok();
        let age = changed.and_then(|at| (now - DateTime::<Utc>::from(at)).to_std().ok());
        if ours && age.is_some_and(|age| age > KEPT) {
            let _ = std::fs::remove_file(entry.path());
        }
    }
}

/// Makes `to` a hard link to the file `from`, through the temporary name `aside`. If the file system has no hard links,
/// the file is copied.
fn link_or_copy(from: &Path, aside: &Path, to: &Path) -> Result<(), Problem> {
    remove_if_exists(aside)?;
    let made = std::fs::hard_link(from, aside).or_else(|_| std::fs::copy(from, aside).map(drop));
    made.and_then(|()| std::fs::rename(aside, to)).map_err(|e| Problem::io("write", to, &e))?;
    // If both are already links to the same file, a rename does nothing.
    remove_if_exists(aside)
}

fn remove_if_exists(path: &Path) -> Result<(), Problem> {
    match std::fs::remove_file(path) {
        Err(e) if e.kind() != std::io::ErrorKind::NotFound => Err(Problem::io("remove", path, &e)),
        _ => Ok(()),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn card() -> PlanMetadata {
        PlanMetadata {
            version: 1,
            stack: "stacks/a".to_owned(),
            sha: LOCAL.to_owned(),
            tree: "t".to_owned(),
            plan: String::new(),
            run: "r".to_owned(),
            made: "2026-11-30T00:00:00Z".to_owned(),
            destroys: false,
            unknown: Vec::new(),
            planned: true,
            ..PlanMetadata::default()
        }
    }

    #[test]
    fn a_plan_file_is_called_as_others_call_it() {
        let plan_files = PlanFiles::new(Path::new("/p"), "stacks/prod/vpc", "abc");
        assert_eq!(plan_files.plan(), Path::new("/p/stackorder-plan-stacks-prod-vpc-69df0ef0-abc.tfplan"));
        assert_eq!(plan_files.json(), Path::new("/p/stackorder-plan-stacks-prod-vpc-69df0ef0-abc.json"));
        let long = PlanFiles::new(Path::new("/p"), &"é/".repeat(400), "abc");
        assert!(long.name().len() < 200, "{}", long.name());
    }

    #[test]
    fn a_plan_is_whole_or_it_is_none() {
        let room = tempfile::tempdir().expect("a folder");
        let plan_files = PlanFiles::new(&room.path().join("plans"), "stacks/a", LOCAL);
        plan_files.prepare().expect("prepared");
        assert_eq!(plan_files.read().expect("no card"), None);
        std::fs::write(plan_files.temporary_plan(), "PLAN").expect("a plan");
        let mut metadata = card();
        plan_files.commit(&mut metadata, b"{}", &[]).expect("settled");
        let read = plan_files.read().expect("a card").expect("a card");
        assert_eq!(read, metadata);
        assert!(plan_files.is_whole(&read).expect("read"));
        std::fs::write(plan_files.plan(), "PLAN2").expect("another plan");
        assert!(!plan_files.is_whole(&read).expect("read"));
        let mode = |path: &Path| {
            std::os::unix::fs::PermissionsExt::mode(&path.metadata().expect("there").permissions()) & 0o777
        };
        assert_eq!((mode(&plan_files.folder), mode(&plan_files.json())), (0o700, 0o600));
        // An existing folder keeps its mode.
        let shared = std::os::unix::fs::PermissionsExt::from_mode(0o755);
        std::fs::set_permissions(&plan_files.folder, shared).expect("a mode");
        plan_files.prepare().expect("prepared");
        assert_eq!(mode(&plan_files.folder), 0o755);
        plan_files.remove().expect("removed");
        let left = std::fs::read_dir(&plan_files.folder).expect("a folder").flatten().map(|entry| entry.file_name());
        assert_eq!(Vec::from_iter(left), [".gitignore"]);
    }

    #[test]
    fn what_a_run_took_stays_as_it_was_when_another_one_plans() {
        let room = tempfile::tempdir().expect("a folder");
        let (shared, own) =
            (PlanFiles::new(room.path(), "stacks/a", LOCAL), PlanFiles::of_run(room.path(), "stacks/a", "r"));
        let mut metadata = card();
        std::fs::write(shared.temporary_plan(), "PLAN").expect("a plan");
        shared.commit(&mut metadata, b"{}", &[]).expect("settled");
        for _ in 0..2 {
            shared.copy_to(&own, &metadata).expect("put");
        }
        let mut other = PlanMetadata { run: "s".to_owned(), ..self::card() };
        std::fs::write(shared.temporary_plan(), "ANOTHER").expect("a plan");
        shared.commit(&mut other, b"[]", &[]).expect("settled");
        assert_eq!(own.read().expect("a card"), Some(metadata.clone()));
        assert!(own.is_whole(&metadata).expect("read") && shared.is_whole(&other).expect("read"));
        assert_eq!(std::fs::read(own.json()).expect("JSON"), b"{}");
        own.remove().expect("removed");
        assert_eq!(std::fs::read_dir(room.path()).expect("a folder").count(), 3, "nothing lies aside");
    }
}

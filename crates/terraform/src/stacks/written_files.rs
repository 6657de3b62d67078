//! The files that a plan writes and its apply reads. The archives of `archive_file` are saved with the plan, and put back before
//! it is applied: in another checkout, or after another stack has written the same path.

use super::file_watch::WatchedFiles;
use super::init::{InitRequirements, lock_folder};
use super::input_files::{digest_file, list_differences};
use super::plan_files::{PlanFiles, PlanMetadata};
use super::plan_json::{get_list, get_text, list_prior_resources};
use super::terraform_session::TerraformSession;
use crate::driver::ResourceAction;
use serde::{Deserialize, Serialize};
use serde_json::Value;
use std::collections::{BTreeMap, BTreeSet};
use std::io::Read;
use std::os::unix::fs::PermissionsExt;
use std::path::{Component, Path, PathBuf};
use suil_base::core::file::normalize_path;
use suil_base::core::file_lock::{FileLock, LockMode};
use suil_base::core::{Problem, digest, file};

/// A file that a plan wrote.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct WrittenFile {
    pub digest: String,
    /// Its digest before the plan, if it existed.
    pub before: Option<String>,
    /// True if the plan names it as an archive. The others are known only because they changed while Terraform ran.
    pub is_archive: bool,
}

impl TerraformSession<'_> {
    /// Adds the inputs of a new plan to its metadata. `shown` is its JSON. Returns the archives that it wrote, as a tar file
    /// with their digests as names; it is empty if there are none.
    pub(super) fn record_files(
        &self,
        metadata: &mut PlanMetadata,
        watched: WatchedFiles,
        shown: &Value,
    ) -> Result<Vec<u8>, Problem> {
        let WatchedFiles { places, before, after } = watched;
        let (mut files, writes) = (after.files.clone(), self.read_known_writes());
        metadata.tree = after.digest;
        // It is unknown whether the plan has an edit that was made meanwhile.
        for path in list_differences(&before.files, &after.files).into_iter().filter(|path| places.is_code(path)) {
            metadata.tree.clone_from(&before.digest);
            files.remove(path);
            files.extend(before.files.get_key_value(path).map(|(path, digest)| (path.clone(), digest.clone())));
        }
        let generated = files.iter().filter(|(path, digest)| !places.is_code(path) && writes.has(path, Some(digest)));
        metadata.generated = generated.map(|(path, _)| path.clone()).collect();
        metadata.files = Some(files);
        let to_tree_path = |path: &str| {
            let full = normalize_path(&self.stack.folder.join(path));
            full.strip_prefix(&places.root).unwrap_or(&full).display().to_string()
        };
        let archives = list_prior_resources(shown).into_iter().filter(|one| get_text(one, "type") == "archive_file");
        let paths = archives.clone().filter_map(|archive| archive.pointer("/values/output_path")?.as_str());
        metadata.generated.extend(paths.map(to_tree_path));
        if metadata.is_provisional() || metadata.destroys || metadata.summary.is_empty() {
            return Ok(Vec::new());
        }
        let changed = after.modified.iter().filter(|(path, time)| before.modified.get(*path) != Some(time));
        for path in changed.map(|(path, _)| path).filter(|path| !places.is_code(path)) {
            let digest = after.files.get(path).cloned().unwrap_or_default();
            metadata.written.insert(
                path.clone(),
                WrittenFile { digest, before: before.files.get(path).cloned(), is_archive: false },
            );
        }
        for archive in archives {
            let text = |name| archive.get("values")?.get(name)?.as_str();
            let Some(path) = text("output_path").map(to_tree_path) else { continue };
            let found = digest_file(&places.root.join(&path));
            let digest = text("output_sha256").map(str::to_owned).or_else(|| found.clone());
            // Only some versions of the resource write their file during a plan.
            let is_written = get_text(archive, "mode") == "data" || digest == found;
            if let Some(digest) = digest.filter(|_| is_written) {
                let before = before.files.get(&path).cloned();
                metadata.written.insert(path, WrittenFile { digest, before, is_archive: true });
            }
        }
        let targets = list_targets(shown).map(to_tree_path);
        metadata.targets = targets.filter(|path| Path::new(path).is_relative()).collect();
        pack_files(&places.root, &metadata.written)
            .map_err(|e| Problem::new(format!("{}: cannot save the files that its plan wrote: {e}", self.stack.title)))
    }

    /// True if the files that changed during a plan, other than its archives, are as the plan left them. They are never put
    /// back, since they may be drafts of the user.
    pub(super) fn has_other_written_files(&self, metadata: &PlanMetadata) -> bool {
        let root = self.stack.root(self.environment);
        let mut others = metadata.written.iter().filter(|(_, written)| !written.is_archive);
        others.all(|(path, written)| digest_file(&root.join(path)).as_ref() == Some(&written.digest))
    }

    /// Puts back the archives of a plan. Returns false if only a new plan can make one of them.
    pub(super) fn restore_archives(&self, plan_files: &PlanFiles, metadata: &PlanMetadata) -> Result<bool, Problem> {
        let places = self.stack.find_input_places(self.environment);
        for (path, written) in metadata.written.iter().filter(|(_, written)| written.is_archive) {
            let full = places.root.join(path);
            if digest_file(&full).as_ref() == Some(&written.digest) {
                continue;
            }
            let may_write = is_inside(&places.root, Path::new(path)) && !places.is_code(path);
            let saved = may_write.then(|| unpack_file(&plan_files.written(), &written.digest)).flatten();
            let Some((content, mode)) = saved else { return Ok(false) };
            let folder = full.parent().unwrap_or(&full);
            std::fs::create_dir_all(folder).map_err(|e| Problem::io("make folder", folder, &e))?;
            file::write(&full, &content, mode)?;
        }
        Ok(true)
    }

    /// Waits until no other stack can write the archives of this one. Instances of a folder, and stacks with the same module,
    /// may write different content to one path. An archive elsewhere may be that of any stack.
    pub(super) fn lock_archives(
        &self,
        needs: &InitRequirements,
        plan: Option<&PlanMetadata>,
    ) -> Result<Vec<FileLock>, Problem> {
        let (environment, stack) = (self.environment, self.stack);
        let known = plan.iter().flat_map(|plan| &plan.written).filter(|(_, written)| written.is_archive);
        let known: Vec<PathBuf> = known.map(|(path, _)| stack.root(environment).join(path)).collect();
        if known.is_empty() && needs.archive_folders.is_empty() {
            return Ok(Vec::new());
        }
        let folders = needs.archive_folders.iter().map(|folder| stack.find_run_folder(environment, folder));
        let folders: BTreeSet<PathBuf> = folders.chain([stack.folder.clone()]).collect();
        let is_far = |path: &PathBuf| !folders.iter().any(|folder| path.starts_with(folder));
        let mode =
            if needs.has_far_archive || known.iter().any(is_far) { LockMode::Exclusive } else { LockMode::Shared };
        let all = lock_folder(environment, "archives", &environment.root, mode);
        let own = folders.iter().map(|folder| lock_folder(environment, "archive", folder, LockMode::Exclusive));
        [all].into_iter().chain(own).collect()
    }
}

/// The files that the provider `local` is going to write or remove.
fn list_targets(plan: &Value) -> impl Iterator<Item = &str> {
    let is_file = |resource: &&Value| matches!(get_text(resource, "type"), "local_file" | "local_sensitive_file");
    let changes = get_list(plan, "resource_changes").iter().filter(is_file).filter_map(|one| one.get("change"));
    let changes = changes.filter(|change| ResourceAction::read(change) != ResourceAction::Nothing);
    changes.flat_map(|change| ["/before/filename", "/after/filename"].map(|at| change.pointer(at)?.as_str())).flatten()
}

/// True if a relative path stays in the tree, also through symlinks, and outside git's own folder.
fn is_inside(root: &Path, path: &Path) -> bool {
    let is_plain = path.components().all(|part| matches!(part, Component::Normal(name) if name != ".git"));
    let real = root.join(path).ancestors().skip(1).find_map(|folder| folder.canonicalize().ok());
    is_plain && real.zip(root.canonicalize().ok()).is_some_and(|(real, root)| real.starts_with(root))
}

fn pack_files(root: &Path, written: &BTreeMap<String, WrittenFile>) -> std::io::Result<Vec<u8>> {
    let mut archive = tar::Builder::new(Vec::new());
    for (path, written) in
        written.iter().filter(|(path, written)| written.is_archive && is_inside(root, Path::new(path)))
    {
        let path = root.join(path);
        // A file that has changed again is left out.
        let Some(content) = file::read(&path).ok().filter(|bytes| digest::sha256(bytes) == written.digest) else {
            continue;
        };
        let mut header = tar::Header::new_gnu();
        header.set_size(content.len() as u64);
        header.set_mode(path.metadata()?.permissions().mode() & 0o777);
        archive.append_data(&mut header, &written.digest, content.as_slice())?;
    }
    if archive.get_ref().is_empty() { Ok(Vec::new()) } else { archive.into_inner() }
}

/// The content with this digest, and its mode.
fn unpack_file(archive: &Path, wanted: &str) -> Option<(Vec<u8>, u32)> {
    let mut archive = tar::Archive::new(std::fs::File::open(archive).ok()?);
    let mut member = archive.entries().ok()?.flatten().find(|member| *member.path_bytes() == *wanted.as_bytes())?;
    let mut content = Vec::new();
    member.read_to_end(&mut content).ok()?;
    (digest::sha256(&content) == wanted).then_some((content, member.header().mode().ok()? & 0o777))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn no_file_is_put_back_outside_the_tree() {
        let room = tempfile::tempdir().expect("a folder");
        let root = room.path().join("tree");
        std::fs::create_dir(&root).and_then(|()| std::os::unix::fs::symlink("..", root.join("up"))).expect("a link");
        for (path, is_allowed) in
            [("a/new/f.zip", true), ("../f", false), ("/f", false), ("up/f", false), (".git/config", false)]
        {
            assert_eq!(is_inside(&root, Path::new(path)), is_allowed, "{path}");
        }
    }
}

//! The files that a plan writes and its apply reads, such as the archive of `archive_file`. They are saved with the plan, and
//! put back before it is applied: in another checkout, or after another instance has written the same path.

use super::file_watch::WatchedFiles;
use super::input_files::list_differences;
use super::plan_files::{PlanFiles, PlanMetadata};
use super::plan_json::list_data_sources;
use super::terraform_session::TerraformSession;
use crate::graph::terraform_settings::normalize_path;
use serde::{Deserialize, Serialize};
use serde_json::Value;
use std::collections::BTreeMap;
use std::io::Read;
use std::os::unix::fs::PermissionsExt;
use std::path::{Component, Path};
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
    /// Adds the inputs of a new plan to its metadata. `shown` is its JSON. Returns the files that it wrote, as a tar archive
    /// with their digests as names; it is empty if there are none.
    ///
    /// # Errors
    /// The archive cannot be made.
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
        for archive in list_data_sources(shown, "archive_file") {
            let text = |name| archive.values.get(name).and_then(Value::as_str);
            let Some(full) = text("output_path").map(|path| normalize_path(&self.stack.folder.join(path))) else {
                continue;
            };
            let Some(digest) = text("output_sha256").map(str::to_owned).or_else(|| digest_file(&full)) else {
                continue;
            };
            let path = full.strip_prefix(&places.root).unwrap_or(&full).display().to_string();
            let before = before.files.get(&path).cloned();
            metadata.written.insert(path, WrittenFile { digest, before, is_archive: true });
        }
        pack_files(&places.root, &metadata.written)
            .map_err(|e| Problem::new(format!("{}: cannot save the files that its plan wrote: {e}", self.stack.title)))
    }

    /// Puts back the files that a plan wrote. Returns false if an archive cannot be put back, so that only a new plan can
    /// make it.
    ///
    /// # Errors
    /// A file cannot be written.
    pub(super) fn restore_files(&self, plan_files: &PlanFiles, metadata: &PlanMetadata) -> Result<bool, Problem> {
        let places = self.input_places();
        for (path, written) in &metadata.written {
            let full = places.root.join(path);
            let now = digest_file(&full);
            if now.as_ref() == Some(&written.digest) {
                continue;
            }
            let may_write = (written.is_archive || now.is_none() || now == written.before)
                && is_inside(&places.root, Path::new(path))
                && !places.is_code(path);
            match may_write.then(|| unpack_file(&plan_files.written(), &written.digest)).flatten() {
                Some((content, mode)) => {
                    let folder = full.parent().unwrap_or(&full);
                    std::fs::create_dir_all(folder).map_err(|e| Problem::io("make folder", folder, &e))?;
                    file::write(&full, &content, mode)?;
                }
                None if written.is_archive => return Ok(false),
                None => {}
            }
        }
        Ok(true)
    }
}

fn digest_file(path: &Path) -> Option<String> {
    let file = std::fs::File::open(Some(path).filter(|path| path.is_file())?).ok()?;
    digest::sha256_reader(file).ok().map(|(_, digest)| digest)
}

/// True if a relative path stays in the tree, also through symlinks, and outside git's own folder.
fn is_inside(root: &Path, path: &Path) -> bool {
    let is_plain = path.components().all(|part| matches!(part, Component::Normal(name) if name != ".git"));
    let real = root.join(path).ancestors().skip(1).find_map(|folder| folder.canonicalize().ok());
    is_plain && real.zip(root.canonicalize().ok()).is_some_and(|(real, root)| real.starts_with(root))
}

fn pack_files(root: &Path, written: &BTreeMap<String, WrittenFile>) -> std::io::Result<Vec<u8>> {
    let mut archive = tar::Builder::new(Vec::new());
    for (path, written) in written.iter().filter(|(path, _)| is_inside(root, Path::new(path))) {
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

//! Reads the files from which a plan is made.

use crate::layer::is_terraform_input;
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};
use std::fs::{self, File};
use std::path::{Path, PathBuf};
use std::time::SystemTime;
use suil_base::core::{Problem, digest};

/// The digests of files, by their paths from the root of the tree.
pub type FileDigests = BTreeMap<String, String>;

/// In place of the digest of a part that does not exist.
pub const ABSENT: &str = "absent";

/// The places of a stack's inputs, as absolute paths.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct InputPlaces {
    pub root: PathBuf,
    /// Folders and files.
    pub parts: Vec<PathBuf>,
    /// Subfolders that belong to other stacks.
    pub foreign: BTreeSet<PathBuf>,
    pub variables: Vec<PathBuf>,
}

/// The inputs at one moment.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct InputFiles {
    /// The digest of all names and contents.
    pub digest: String,
    pub files: FileDigests,
    pub modified: BTreeMap<String, SystemTime>,
}

impl InputPlaces {
    /// Reads all files, except states and the results of `init`. A missing part counts as absent. Folders behind symlinks
    /// are included if they are below the root.
    pub fn read(&self) -> Result<InputFiles, Problem> {
        read_inputs(&self.root, &self.parts, &self.foreign)
    }

    /// The name that [`InputPlaces::read`] gives the file at an absolute path, or would if it existed.
    pub fn name_file(&self, path: &Path) -> Option<String> {
        let is_read_from = |part: &PathBuf| {
            let mut between = path.ancestors().take_while(|above| above != part);
            let is_followed = |above: &Path| {
                !self.foreign.contains(above)
                    && above.file_name().is_some_and(|name| is_plan_input(&name.to_string_lossy()))
            };
            path.starts_with(part) && between.all(is_followed)
        };
        self.parts.iter().any(is_read_from).then(|| path.strip_prefix(&self.root).unwrap_or(path).display().to_string())
    }

    /// True if Terraform reads this file as code or variables.
    pub fn is_code(&self, path: &str) -> bool {
        let path = self.root.join(path);
        let is_in_module = self.parts.iter().any(|part| Some(part.as_path()) == path.parent());
        is_in_module && path.file_name().is_some_and(|name| is_terraform_input(&name.to_string_lossy()))
            || self.variables.contains(&path)
    }
}

/// The paths that only one of two lists has, or that have different digests.
pub fn list_differences<'a>(one: &'a FileDigests, other: &'a FileDigests) -> BTreeSet<&'a str> {
    one.keys().chain(other.keys()).filter(|path| one.get(*path) != other.get(*path)).map(String::as_str).collect()
}

/// The digest of a regular file; `None` if it cannot be read.
pub fn digest_file(path: &Path) -> Option<String> {
    let file = File::open(Some(path).filter(|path| path.is_file())?).ok()?;
    digest::sha256_reader(file).ok().map(|(_, digest)| digest)
}

fn read_inputs(root: &Path, parts: &[PathBuf], foreign: &BTreeSet<PathBuf>) -> Result<InputFiles, Problem> {
    let mut lines: BTreeMap<PathBuf, String> = BTreeMap::new();
    let mut inputs = InputFiles::default();
    let mut open: Vec<PathBuf> = parts.to_vec();
    let mut first = open.len();
    let top = root.canonicalize().unwrap_or_else(|_| root.to_owned());
    let mut followed: BTreeSet<PathBuf> = BTreeSet::new();
    while let Some(path) = open.pop() {
        let is_part = open.len() < first;
        first = first.min(open.len());
        if !is_part && foreign.contains(&path) {
            continue;
        }
        let failed = |e: std::io::Error| Problem::io("read", &path, &e);
        let shown = path.strip_prefix(root).unwrap_or(&path).to_owned();
        let kind = match fs::symlink_metadata(&path) {
            Ok(found) => found.file_type(),
            Err(e) if e.kind() == std::io::ErrorKind::NotFound => {
                lines.extend(is_part.then(|| (shown, ABSENT.to_owned())));
                continue;
            }
            Err(e) => return Err(failed(e)),
        };
        if kind.is_symlink() && path.is_dir() && !is_part {
            let target = fs::read_link(&path).map_err(failed)?;
            lines.insert(shown, format!("-> {}", target.display()));
            let real = path.canonicalize().ok().and_then(|real| Some(root.join(real.strip_prefix(&top).ok()?)));
            // A symlink to one of its own parent folders is not followed: that contains more than Terraform reads
            // through it.
            if let Some(real) = real.filter(|real| !path.starts_with(real) && followed.insert(real.clone())) {
                open.push(real);
            }
        } else if path.is_dir() {
            for entry in fs::read_dir(&path).map_err(failed)? {
                let entry = entry.map_err(failed)?;
                if is_plan_input(&entry.file_name().to_string_lossy()) {
                    open.push(entry.path());
                }
            }
        } else if path.is_file() {
            let file = match File::open(&path) {
                // The Terraform of another instance has removed it.
                Err(e) if e.kind() == std::io::ErrorKind::NotFound => continue,
                file => file.map_err(failed)?,
            };
            let modified = file.metadata().and_then(|found| found.modified()).map_err(failed)?;
            let sha256 = digest::sha256_reader(file).map_err(failed)?.1;
            if shown.ends_with(".gitignore") && sha256 == digest::sha256(crate::layer::IGNORE_RULES.as_bytes()) {
                continue;
            }
            inputs.modified.insert(shown.display().to_string(), modified.max(SystemTime::UNIX_EPOCH));
            lines.insert(shown, sha256);
        }
    }
    let mut text = Vec::new();
    for (path, hash) in lines {
        text.extend_from_slice(path.as_os_str().as_encoded_bytes());
        text.extend_from_slice(format!("\0{hash}\n").as_bytes());
        inputs.files.insert(path.display().to_string(), hash);
    }
    Ok(InputFiles { digest: digest::sha256(&text), ..inputs })
}

/// False for files that Terraform writes: states, locks, logs, and the results of `init`. Terraform itself compares the
/// provider lock file with a plan.
fn is_plan_input(name: &str) -> bool {
    let written = [".terraform", ".terraform.lock.hcl", ".git", ".suil", ".terraform.tfstate.lock.info"];
    let state = name.ends_with(".tfstate") || name.contains(".tfstate.") || name.ends_with(".tfplan");
    let log = name.starts_with("crash.") && name.ends_with("log");
    // suil writes a file under such a name before it renames it.
    !(written.contains(&name) || state || log || name.starts_with(".suil-"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn what_a_person_wrote_counts_and_what_terraform_writes_does_not() {
        let room = tempfile::tempdir().expect("a folder");
        let root = room.path();
        let write = |path: &str, text: &str| {
            let path = root.join(path);
            fs::create_dir_all(path.parent().expect("a parent")).expect("a folder");
            fs::write(path, text).expect("a file");
        };
        write("s/a/main.tf", "1");
        write("s/a/files/x.tpl", "1");
        write("s/a/b/main.tf", "1");
        write("m/main.tf", "1");
        let parts = [root.join("s/a"), root.join("m"), root.join("common.tfvars")];
        let foreign = [root.join("s/a/b")].into();
        let now = || read_inputs(root, &parts, &foreign).expect("a digest").digest;
        let before = now();
        for (path, counts) in [
            ("s/a/.terraform/x", false),
            ("s/a/terraform.tfstate", false),
            ("s/a/.terraform.lock.hcl", false),
            ("s/a/b/main.tf", false),
            ("s/a/files/x.tpl", true),
            ("m/main.tf", true),
            ("common.tfvars", true),
            ("s/a/new.tf", true),
        ] {
            let before = now();
            write(path, "2");
            assert_eq!(now() != before, counts, "{path}");
        }
        assert_ne!(now(), before);
        write("shared/x.tpl", "1");
        std::os::unix::fs::symlink("../../shared", root.join("s/a/shared")).expect("a link");
        std::os::unix::fs::symlink("..", root.join("s/a/around")).expect("a link");
        std::os::unix::fs::symlink("../s/a", root.join("shared/back")).expect("a link");
        let before = now();
        write("s/other.txt", "1");
        assert_eq!(now(), before);
        write("shared/x.tpl", "2");
        assert_ne!(now(), before, "what is read through a link counts");
    }
}

//! Finds the files that a render keeps in an output folder: those that Terraform wrote.

use super::rendered_files::RenderedFiles;
use std::fs;
use std::io::Read;
use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};

/// True for the name of a state file or one that belongs to it.
pub fn is_state_file(name: &str) -> bool {
    name.ends_with(".tfstate") || name.contains(".tfstate.")
}

/// True for a name that is always kept.
fn is_preserved_name(name: &str) -> bool {
    let state = is_state_file(name);
    let log = name == "crash.log" || name.starts_with("crash.") && name.ends_with(".log");
    let plan = ["tfplan", "plan.out"].contains(&name) || name.ends_with(".tfplan") || name.ends_with(".plan");
    [".terraform", ".terraformrc", ".terraform.lock.hcl"].contains(&name)
        || state
        || log
        || plan
        || name.ends_with(".lock.info")
}

/// True for a saved plan of Terraform, whatever its name is: an archive whose first file is `tfplan`.
fn is_saved_plan(path: &Path) -> bool {
    let mut head = [0_u8; 36];
    let mut read = || {
        let found = fs::symlink_metadata(path)?;
        if !found.is_file() {
            return Ok(false);
        }
        fs::File::open(path)?.read_exact(&mut head)?;
        Ok::<bool, std::io::Error>(head.starts_with(b"PK\x03\x04") && head.ends_with(b"tfplan"))
    };
    read().unwrap_or(false)
}

/// The files and folders of an output folder that the new render does not have.
#[derive(Default)]
struct OtherFiles {
    kept: Vec<PathBuf>,
    has_stale: bool,
}

fn list_other_files(old: &Path, files: &RenderedFiles) -> std::io::Result<OtherFiles> {
    let (mut found, mut open) = (OtherFiles::default(), vec![PathBuf::new()]);
    while let Some(folder) = open.pop() {
        let entries = match fs::read_dir(old.join(&folder)) {
            Err(e) if e.kind() == std::io::ErrorKind::NotFound => continue,
            entries => entries?,
        };
        for entry in entries {
            let entry = entry?;
            let path = folder.join(entry.file_name());
            if !files.has(&path) && files.keeps(old, &path) {
                found.kept.push(path);
            } else if entry.file_type()?.is_dir() && (files.has(&path) || files.had(&path)) {
                found.has_stale |= !files.has(&path);
                open.push(path);
            } else {
                found.has_stale |= !files.has(&path);
            }
        }
    }
    Ok(found)
}

/// Links the files to keep from the folder `old` into the folder `new`, unless that already has the file with the same age
/// or newer. Then both folders contain the file, so that it is never lost if the process dies.
pub fn link_preserved(old: &Path, new: &Path, files: &RenderedFiles) -> std::io::Result<()> {
    for path in list_other_files(old, files)?.kept {
        let to = new.join(&path);
        // A file of the new render may have the name of its folder.
        if to.ancestors().skip(1).any(Path::is_file) {
            continue;
        }
        fs::create_dir_all(to.parent().unwrap_or(new))?;
        merge_entry(&old.join(&path), &to)?;
    }
    Ok(())
}

pub fn is_preserved(path: &Path) -> bool {
    path.file_name().and_then(|name| name.to_str()).is_some_and(is_preserved_name) || is_saved_plan(path)
}

/// True if `old` has the same files as `new`, with the same modes, and otherwise only files to keep.
pub fn is_up_to_date(old: &Path, new: &Path, files: &RenderedFiles) -> bool {
    let is_same = || Ok::<_, std::io::Error>(!list_other_files(old, files)?.has_stale && has_same_entries(old, new)?);
    old.is_dir() && is_same().unwrap_or(false)
}

/// True if `old` contains all files of `new`.
fn has_same_entries(old: &Path, new: &Path) -> std::io::Result<bool> {
    for entry in fs::read_dir(new)? {
        let entry = entry?;
        if !is_same_entry(&old.join(entry.file_name()), &entry.path())? {
            return Ok(false);
        }
    }
    Ok(true)
}

fn is_same_entry(old: &Path, new: &Path) -> std::io::Result<bool> {
    let (before, after) = (fs::symlink_metadata(old)?, fs::symlink_metadata(new)?);
    if before.file_type() != after.file_type() || before.permissions() != after.permissions() {
        return Ok(false);
    }
    match after.is_dir() {
        true => has_same_entries(old, new),
        false => Ok(before.len() == after.len() && fs::read(old)? == fs::read(new)?),
    }
}

/// Updates `to` from `from`. Terraform may replace a file in the old folder after it was linked; then the newer one is
/// used.
fn merge_entry(from: &Path, to: &Path) -> std::io::Result<()> {
    let (found, there) = match (fs::symlink_metadata(from), fs::symlink_metadata(to)) {
        (Ok(found), Ok(there)) => (found, there),
        (Ok(_), Err(e)) if e.kind() == std::io::ErrorKind::NotFound => return link_entry(from, to),
        // Terraform has removed the file in the meantime, for example a lock.
        (Err(e), _) if e.kind() == std::io::ErrorKind::NotFound => return Ok(()),
        (Err(e), _) | (_, Err(e)) => return Err(e),
    };
    if found.is_dir() && there.is_dir() {
        for entry in fs::read_dir(from)? {
            let entry = entry?;
            merge_entry(&entry.path(), &to.join(entry.file_name()))?;
        }
        return Ok(());
    }
    let same = (found.dev(), found.ino()) == (there.dev(), there.ino());
    if same || !found.is_file() || !there.is_file() || found.modified()? <= there.modified()? {
        return Ok(());
    }
    let mut aside = to.as_os_str().to_owned();
    aside.push(".suil-new");
    let aside = Path::new(&aside);
    let _ = fs::remove_file(aside);
    link_entry(from, aside)?;
    fs::rename(aside, to)
}

/// Links a file, or all files of a folder. If the file system has no hard links, the files are copied.
fn link_entry(from: &Path, to: &Path) -> std::io::Result<()> {
    let found = fs::symlink_metadata(from)?;
    if found.is_symlink() {
        return std::os::unix::fs::symlink(fs::read_link(from)?, to);
    }
    if !found.is_dir() {
        return fs::hard_link(from, to).or_else(|_| fs::copy(from, to).map(drop));
    }
    fs::create_dir(to)?;
    for entry in fs::read_dir(from)? {
        let entry = entry?;
        link_entry(&entry.path(), &to.join(entry.file_name()))?;
    }
    fs::set_permissions(to, super::copy::to_owner_writable(&found))
}

#[cfg(test)]
mod tests {
    use super::is_preserved_name;

    #[test]
    fn states_locks_plans_and_logs_are_kept() {
        for name in [
            ".terraform",
            ".terraform.lock.hcl",
            ".terraform.tfstate.lock.info",
            "terraform.tfstate",
            "terraform.tfstate.backup",
            "terraform.tfstate.1700000000.backup",
            "terraform.tfstate.d",
            "errored.tfstate",
            "saved.plan",
            "x.tfplan",
            "crash.log",
            "crash.20260101.log",
        ] {
            assert!(is_preserved_name(name), "{name}");
        }
        for name in ["base_main.tf", "stale.auto.tfvars", ".hidden", "tfstate", "plan", "apply.log"] {
            assert!(!is_preserved_name(name), "{name}");
        }
    }
}

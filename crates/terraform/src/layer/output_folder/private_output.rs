//! Writes files to a folder that only this process uses.

use super::super::output_files::OutputFiles;
use super::{preserved_files, remove_path};
use std::collections::BTreeSet;
use std::ffi::OsStr;
use std::fs;
use std::io::Write;
use std::os::unix::fs::{DirBuilderExt, OpenOptionsExt};
use std::path::{Component, Path};
use suil_base::core::{Problem, Result};

/// True for a name that Terraform reads as code or variables, or creates during `init`.
pub fn is_terraform_input(name: &str) -> bool {
    let ends = [".tf", ".tf.json", ".tofu", ".tofu.json", ".tfvars", ".tfvars.json"];
    ends.iter().any(|end| name.ends_with(end)) || name.starts_with(".terraform") || name.starts_with(".suil-")
}

/// Writes `files` to `folder`, readable only by the owner. Existing symlinks are kept, and so are the files that a
/// render keeps. States are never written.
pub fn fill_private_folder(folder: &Path, files: &OutputFiles) -> Result<()> {
    let failed = |path: &Path, e: &std::io::Error| Problem::io("write", path, e);
    let state = |path: &Path| path.file_name().and_then(OsStr::to_str).is_some_and(preserved_files::is_state_file);
    let files: Vec<_> = files.iter().filter(|(path, _)| !state(path)).collect();
    let top = |path: &Path| match path.components().next() {
        Some(Component::Normal(name)) => Some(name.to_owned()),
        _ => None,
    };
    let names: BTreeSet<_> = files.iter().filter_map(|(path, _)| top(path)).collect();
    create_private_folder(folder).map_err(|e| failed(folder, &e))?;
    for entry in fs::read_dir(folder).map_err(|e| failed(folder, &e))? {
        let entry = entry.map_err(|e| failed(folder, &e))?;
        let path = entry.path();
        let link = entry.file_type().is_ok_and(|kind| kind.is_symlink());
        if names.contains(&entry.file_name()) || !link && !preserved_files::is_preserved(&path) {
            remove_path(&path).map_err(|e| failed(&path, &e))?;
        }
    }
    for (name, file) in files {
        let path = folder.join(name);
        let mode = if file.executable { 0o700 } else { 0o600 };
        let written = || {
            create_private_folder(path.parent().unwrap_or(folder))?;
            fs::OpenOptions::new().write(true).create_new(true).mode(mode).open(&path)?.write_all(&file.bytes)
        };
        written().map_err(|e| failed(&path, &e))?;
    }
    Ok(())
}

fn create_private_folder(folder: &Path) -> std::io::Result<()> {
    fs::DirBuilder::new().recursive(true).mode(0o700).create(folder)
}

//! The start of every command that writes files with secrets.

use crate::ui::{self};
use std::path::Path;
use suil_base::core::plural::format_count;
use suil_base::core::{
    Mask, Problem,
    atomic_update::{AtomicUpdate, RecoveryResult},
};

/// Locks the secret files of `root`, and warns if an earlier process was interrupted.
///
/// # Errors
/// Another process holds the lock, or the interrupted update can be neither finished nor undone.
pub fn begin_secret_update(root: &Path) -> Result<AtomicUpdate, Problem> {
    let (swap, left) = AtomicUpdate::begin(&root.join(".suil"))?;
    let what = match left {
        RecoveryResult::Nothing => return Ok(swap),
        RecoveryResult::Finished(files) => {
            format!("completed an interrupted rekey or edit: {} written", format_count(files, "file"))
        }
        RecoveryResult::TakenBack => {
            "undid an interrupted rekey or edit: all files are as they were before it".to_owned()
        }
    };
    ui::print_warnings(&[Problem::warning(what)], &Mask::new());
    Ok(swap)
}

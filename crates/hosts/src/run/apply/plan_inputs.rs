//! Finds the files that a hook has changed after the plan has read them.

use crate::run::HostRunContext;
use std::collections::BTreeMap;
use std::fs::File;
use std::path::{Path, PathBuf};
use suil_base::core::digest;

/// The digest of each file that the run has read.
pub(super) struct PlanInputs(BTreeMap<PathBuf, Option<(u64, String)>>);

impl PlanInputs {
    pub fn read(context: &HostRunContext) -> PlanInputs {
        let paths = context.workspace.list_opened_files().into_iter().chain(context.modules.list_used_sources());
        PlanInputs(paths.map(|path| (path.clone(), read_digest(&path))).collect())
    }

    pub fn find_changed_file(&self) -> Option<&Path> {
        self.0.iter().find(|(path, digest)| read_digest(path) != **digest).map(|(path, _)| path.as_path())
    }
}

/// `None` if the file is gone.
fn read_digest(path: &Path) -> Option<(u64, String)> {
    File::open(path).and_then(digest::sha256_reader).ok()
}

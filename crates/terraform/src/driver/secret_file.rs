//! The variable file with a stack's decrypted secrets. It lies outside the tree, and only while one Terraform command runs.

use std::path::{Path, PathBuf};
use std::sync::Arc;
use suil_base::core::{Problem, private_folder::PrivateFolder};

pub struct SecretFile {
    path: PathBuf,
    _folder: PrivateFolder,
}

impl SecretFile {
    pub fn write(json: &str, memory_folders: &[PathBuf]) -> Result<SecretFile, Problem> {
        let folder = PrivateFolder::new(memory_folders)?;
        Ok(SecretFile { path: folder.write("secrets.tfvars.json", json.as_bytes())?, _folder: folder })
    }

    pub(super) fn path(&self) -> &Path {
        &self.path
    }
}

type OpenSecrets = dyn Fn() -> Result<Option<SecretFile>, Problem> + Send + Sync;

/// Decrypts the secrets of a stack, and adds them to the mask of the run.
#[derive(Clone)]
pub struct SecretSource(Arc<OpenSecrets>);

impl SecretSource {
    pub fn new(open: impl Fn() -> Result<Option<SecretFile>, Problem> + Send + Sync + 'static) -> SecretSource {
        SecretSource(Arc::new(open))
    }

    /// Returns `None` if no variable has a secret.
    pub(crate) fn open(&self) -> Result<Option<SecretFile>, Problem> {
        (self.0)()
    }
}

impl PartialEq for SecretSource {
    fn eq(&self, other: &SecretSource) -> bool {
        Arc::ptr_eq(&self.0, &other.0)
    }
}

impl Eq for SecretSource {}

impl std::fmt::Debug for SecretSource {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("SecretSource")
    }
}

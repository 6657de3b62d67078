//! The content of a file that suil writes to a node.

use crate::resource::shared::ControlDownload;
use parking_lot::Mutex;
use std::path::PathBuf;
use std::sync::{Arc, OnceLock, Weak};
use suil_base::core::digest;

/// The content of a file on a node.
#[derive(Clone, PartialEq, Eq)]
pub enum FileContent {
    Bytes(ContentBytes),
    /// A file of the control machine, on which suil runs. It is streamed, never read into memory as a whole.
    File {
        path: PathBuf,
        size: u64,
        sha256: String,
    },
    /// A file of another server, which the control machine downloads right before the operation.
    Download(Arc<ControlDownload>),
}

impl FileContent {
    /// The digest; empty for a download without one.
    pub fn sha256(&self) -> String {
        match self {
            FileContent::Bytes(bytes) => bytes.0.sha256.get_or_init(|| digest::sha256(bytes)).clone(),
            FileContent::File { sha256, .. } => sha256.clone(),
            FileContent::Download(download) => download.sha256.clone().unwrap_or_default(),
        }
    }

    /// The size; 0 for a download.
    pub fn size(&self) -> u64 {
        match self {
            FileContent::Bytes(bytes) => bytes.len() as u64,
            FileContent::File { size, .. } => *size,
            FileContent::Download(_) => 0,
        }
    }
}

impl std::fmt::Debug for FileContent {
    /// Never prints the bytes: they may contain a secret.
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "Content({} bytes)", self.size())
    }
}

/// A content in memory. Its clones share the bytes and their digest.
#[derive(Clone)]
pub struct ContentBytes(Arc<HashedBytes>);

struct HashedBytes {
    bytes: Vec<u8>,
    sha256: OnceLock<String>,
}

impl<T: Into<Vec<u8>>> From<T> for ContentBytes {
    fn from(bytes: T) -> ContentBytes {
        ContentBytes(share_equal_content(Arc::new(HashedBytes { bytes: bytes.into(), sha256: OnceLock::new() })))
    }
}

const SMALLEST_SHARED_SIZE: usize = 16 << 10;
const MOST_RECENT_CONTENTS: usize = 8;

/// Returns a recent content with the same bytes, if there is one. A large file, such as a list of all nodes, is rendered once
/// for each node, but should be kept and hashed only once.
fn share_equal_content(content: Arc<HashedBytes>) -> Arc<HashedBytes> {
    static RECENT: Mutex<Vec<Weak<HashedBytes>>> = Mutex::new(Vec::new());
    if content.bytes.len() < SMALLEST_SHARED_SIZE {
        return content;
    }

    let mut recent = RECENT.lock();
    if let Some(known) = recent.iter().filter_map(Weak::upgrade).find(|known| known.bytes == content.bytes) {
        return known;
    }

    recent.insert(0, Arc::downgrade(&content));
    recent.truncate(MOST_RECENT_CONTENTS);
    content
}

impl std::ops::Deref for ContentBytes {
    type Target = [u8];

    fn deref(&self) -> &[u8] {
        &self.0.bytes
    }
}

impl PartialEq for ContentBytes {
    fn eq(&self, other: &ContentBytes) -> bool {
        Arc::ptr_eq(&self.0, &other.0) || **self == **other
    }
}

impl Eq for ContentBytes {}

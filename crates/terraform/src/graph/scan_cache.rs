//! Caches the contents of files: the digest by path and stamp, and the parsed code by digest.

use super::terraform_folder::TerraformFile;
use super::tree_listing::{ListedFolder, TreeListing, TreeReader};
use super::{GraphWarning, WarningCode};
use parking_lot::Mutex;
use std::collections::{BTreeMap, HashMap};
use std::sync::Arc;
use suil_base::core::{FileStamp, digest::sha256};

/// A file whose digest is known until its stamp changes.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct CachedDigest {
    pub stamp: FileStamp,
    /// The SHA-256 of its content.
    pub digest: Arc<str>,
}

/// The cached results before a scan, and those that the scan adds.
#[derive(Debug, Default)]
pub struct ScanCache {
    known: HashMap<String, CachedDigest>,
    before: HashMap<Arc<str>, Arc<TerraformFile>>,
    seen: Mutex<ScannedFiles>,
}

/// The files that a scan used.
#[derive(Clone, Debug, Default)]
pub struct ScannedFiles {
    /// The files that affect the graph, with their digests.
    pub files: BTreeMap<String, (Option<FileStamp>, Arc<str>)>,
    pub facts: HashMap<Arc<str>, Arc<TerraformFile>>,
}

impl ScanCache {
    /// Starts with the results of an earlier scan.
    pub fn new(known: HashMap<String, CachedDigest>, before: HashMap<Arc<str>, Arc<TerraformFile>>) -> ScanCache {
        ScanCache { known, before, seen: Mutex::default() }
    }

    fn lock_scanned_files(&self) -> parking_lot::MutexGuard<'_, ScannedFiles> {
        self.seen.lock()
    }

    /// The files that the scan used.
    pub fn into_scanned_files(self) -> ScannedFiles {
        self.seen.into_inner()
    }

    fn mark(files: &TreeReader, listing: &TreeListing, path: &str) -> Option<FileStamp> {
        listing.file(path).and_then(|entry| entry.mark).or_else(|| files.mark(path))
    }

    /// Adds a file that affects the graph, and returns the digest of its content, which is read if necessary.
    pub fn record_file(&self, files: &TreeReader, listing: &TreeListing, path: &str) -> std::io::Result<Arc<str>> {
        if let Some((_, digest)) = self.lock_scanned_files().files.get(path) {
            return Ok(digest.clone());
        }
        let stamp = ScanCache::mark(files, listing, path);
        let digest = match self.known.get(path).filter(|known| Some(known.stamp) == stamp) {
            Some(known) => known.digest.clone(),
            None => Arc::from(sha256(&files.read(path)?)),
        };
        self.lock_scanned_files().files.insert(path.to_owned(), (stamp, digest.clone()));
        Ok(digest)
    }

    /// Adds a folder outside the tree, which is not in a listing. The names in it affect the graph.
    pub fn record_folder(&self, stamp: Option<FileStamp>, path: &str, folder: Option<&ListedFolder>) {
        let names: Vec<&str> =
            folder.into_iter().flat_map(|folder| &folder.files).map(|entry| entry.name.as_str()).collect();
        let digest = Arc::from(sha256(names.join("\n").as_bytes()));
        self.lock_scanned_files().files.insert(path.to_owned(), (stamp, digest));
    }

    /// The content of a file that affects the graph.
    pub fn read(&self, files: &TreeReader, listing: &TreeListing, path: &str) -> std::io::Result<Vec<u8>> {
        // The stamp is read first, so that the next scan notices a change in between.
        let stamp = ScanCache::mark(files, listing, path);
        let bytes = files.read(path)?;
        self.lock_scanned_files().files.insert(path.to_owned(), (stamp, Arc::from(sha256(&bytes))));
        Ok(bytes)
    }

    /// The parsed code of a file.
    ///
    /// # Errors
    /// A warning: the file is a symlink that leads out of the tree, or is not text.
    pub fn read_code(
        &self,
        files: &TreeReader,
        listing: &TreeListing,
        path: &str,
    ) -> Result<Arc<TerraformFile>, GraphWarning> {
        let warning = |code, message: String| GraphWarning::new(code, path, message, None);
        if listing.file(path).is_some_and(|entry| entry.link) && files.resolve_link(path).is_none() {
            return Err(warning(
                WarningCode::LinkOutside,
                format!("`{path}` is a link to a path outside the tree; it is not read"),
            ));
        }
        let stamp = ScanCache::mark(files, listing, path);
        // The same content can be valid JSON and HCL with different meanings.
        let of = |digest: &str| Arc::from(format!("{digest}{}", if path.ends_with(".json") { ".json" } else { "" }));
        if let Some(known) = self.known.get(path).filter(|known| Some(known.stamp) == stamp) {
            let id: Arc<str> = of(&known.digest);
            let facts = self.before.get(&id).cloned().or_else(|| self.lock_scanned_files().facts.get(&id).cloned());
            if let Some(facts) = facts {
                let mut seen = self.lock_scanned_files();
                seen.files.insert(path.to_owned(), (stamp, known.digest.clone()));
                seen.facts.insert(id, facts.clone());
                return Ok(facts);
            }
        }
        let cannot = |e: &std::io::Error| {
            warning(WarningCode::NotText, suil_base::core::Problem::io("read", path.as_ref(), e).what)
        };
        let bytes = files.read(path).map_err(|e| cannot(&e))?;
        let digest: Arc<str> = Arc::from(sha256(&bytes));
        let id: Arc<str> = of(&digest);
        let known = self.before.get(&id).cloned().or_else(|| self.lock_scanned_files().facts.get(&id).cloned());
        let facts = match known {
            Some(facts) => facts,
            None => {
                let text = String::from_utf8(bytes)
                    .map_err(|_| warning(WarningCode::NotText, format!("`{path}` is not UTF-8; it is not read")))?;
                Arc::new(TerraformFile::read(path, Arc::from(text.strip_prefix('\u{feff}').unwrap_or(&text))))
            }
        };
        let mut seen = self.lock_scanned_files();
        seen.files.insert(path.to_owned(), (stamp, digest));
        seen.facts.insert(id, facts.clone());
        Ok(facts)
    }

    /// The SHA-256 over the names and contents of all files that were added.
    pub fn tree_hash(&self) -> String {
        use sha2::Digest;
        let mut hash = sha2::Sha256::new();
        for (path, (_, digest)) in &self.lock_scanned_files().files {
            hash.update(path.as_bytes());
            hash.update([0]);
            hash.update(digest.as_bytes());
            hash.update(b"\n");
        }
        hex::encode(hash.finalize())
    }
}

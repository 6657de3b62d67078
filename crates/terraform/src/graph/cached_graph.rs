//! Caches the results of a scan in `.suil/` below the root: the graph, valid until a file of the tree changes, and the
//! parsed code of each file, valid until its content changes.
//!
//! A damaged cache, one of another version or of another user is ignored.

mod serialized_graph;

use super::scan_cache::{CachedDigest, ScanCache, ScannedFiles};
use super::terraform_folder::TerraformFile;
use super::tree_listing::{ListedFile, TreeListing, TreeReader};
use super::{Graph, graph_scan};
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use serialized_graph::{SerializedGraph, SerializedGraphRef};
use sha2::Digest;
use std::collections::HashMap;
use std::fs;
use std::os::unix::fs::MetadataExt;
use std::path::Path;
use std::sync::Arc;
use suil_base::core::{FileStamp, ScanTime, file};

/// Increased when the format of the cache changes.
const VERSION: u32 = 19;

const GRAPH: &str = "graph";
const CODE: &str = "graph-code";

/// The key of a cached graph.
#[derive(Serialize, Deserialize)]
struct GraphCacheKey {
    /// The digest of the listing.
    listing: String,
    /// Files that the scan read and that the digest of the listing does not cover.
    extra: Vec<(String, Option<FileStamp>)>,
}

/// The graph of an earlier scan.
pub struct CachedGraph {
    head: GraphCacheKey,
    graph: Graph,
}

#[derive(Serialize, Deserialize, Default)]
struct CachedCode {
    files: HashMap<String, (FileStamp, Arc<str>)>,
    facts: HashMap<Arc<str>, Arc<TerraformFile>>,
}

/// The digest of a listing and of `more`, the other inputs of a graph.
pub fn digest_inputs(digest: &str, more: &str) -> String {
    suil_base::core::digest::sha256(format!("{digest}\n{}\n{more}", env!("CARGO_PKG_VERSION")).as_bytes())
}

/// The digest of the parts of a listing that affect the graph.
pub fn digest_listing(listing: &TreeListing) -> String {
    let mut hash = sha2::Sha256::new();
    let mut word = |bytes: &[u8]| {
        hash.update((bytes.len() as u64).to_le_bytes());
        hash.update(bytes);
    };
    for (path, folder) in &listing.folders {
        word(path.as_bytes());
        word(&(folder.files.len() as u64).to_le_bytes());
        for entry in &folder.files {
            word(entry.name.as_bytes());
            let stamp = get_graph_stamp(entry);
            let known = stamp.is_some();
            let stamp = stamp.unwrap_or_default();
            let mut bytes = [0; 34];
            let numbers = [stamp.size, stamp.inode, stamp.modified as u64, stamp.changed as u64];
            for (at, number) in numbers.iter().enumerate() {
                if let Some(slot) = bytes.get_mut(at * 8..at * 8 + 8) {
                    slot.copy_from_slice(&number.to_le_bytes());
                }
            }
            if let Some([is_link, is_known]) = bytes.last_chunk_mut::<2>() {
                (*is_link, *is_known) = (u8::from(entry.link), u8::from(known));
            }
            word(&bytes);
        }
    }
    hex::encode(hash.finalize())
}

/// The stamp of a file, if the file affects the graph.
fn get_graph_stamp(entry: &ListedFile) -> Option<FileStamp> {
    entry.mark.filter(|_| graph_scan::is_graph_file(&entry.name))
}

/// The cached graph of an earlier scan.
pub fn read_graph_file(root: &Path) -> Option<CachedGraph> {
    let (head, SerializedGraph(graph)) = read_cache_file(&root.join(".suil").join(GRAPH))?;
    Some(CachedGraph { head, graph })
}

impl CachedGraph {
    /// The graph, if it is still valid for the tree.
    pub fn graph(self, root: &Path, listing: &str) -> Option<Graph> {
        let files = TreeReader::Disk(root);
        let same =
            self.head.listing == listing && self.head.extra.iter().all(|(path, stamp)| files.mark(path) == *stamp);
        same.then_some(self.graph)
    }
}

/// Begins a scan with the cached results for code.
pub fn read_scan_cache(root: &Path) -> ScanCache {
    let code: CachedCode = read_cache_file(&root.join(".suil").join(CODE)).unwrap_or_default();
    let known = code.files.into_iter().map(|(path, (stamp, digest))| (path, CachedDigest { stamp, digest }));
    ScanCache::new(known.collect(), code.facts)
}

/// Writes the graph and the results of the scan; `scan_time` is from before the scan. Results that cannot be cached are
/// found again next time.
pub fn save_scan(
    root: &Path,
    listing: &TreeListing,
    digest: String,
    graph: &Graph,
    seen: ScannedFiles,
    scan_time: ScanTime,
) {
    let settled = |stamp: Option<FileStamp>| stamp.is_none_or(|mark| mark.is_reliable(scan_time));
    let Ok(folder) = file::create_suil_folder(root) else { return };
    let files = seen.files.iter().filter(|(_, (stamp, _))| settled(*stamp));
    let code = CachedCode {
        files: files.filter_map(|(path, (stamp, digest))| Some((path.clone(), ((*stamp)?, digest.clone())))).collect(),
        facts: seen.facts,
    };
    write_cache_file(&folder.join(CODE), &code);
    let listed = listing.folders.values().flat_map(|folder| &folder.files).all(|entry| settled(get_graph_stamp(entry)));
    if !listed || !seen.files.values().all(|(stamp, _)| settled(*stamp)) {
        return;
    }
    let told = |path: &&String| listing.file(path).is_none_or(|entry| get_graph_stamp(entry).is_none());
    let extra = seen.files.iter().filter(|(path, _)| told(path));
    let head =
        GraphCacheKey { listing: digest, extra: extra.map(|(path, (stamp, _))| (path.clone(), *stamp)).collect() };
    write_cache_file(&folder.join(GRAPH), &(head, SerializedGraphRef(graph)));
}

/// Reads a cache file; `None` if it is incomplete, of another version or not the user's own.
pub(super) fn read_cache_file<T: DeserializeOwned>(path: &Path) -> Option<T> {
    let bytes = read_private_file(path)?;
    let (body, end) = bytes.split_last_chunk()?;
    (*end == compute_checksum(body)).then(|| postcard::from_bytes(body).ok()).flatten()
}

/// Writes a file of the cache. A failure is ignored.
pub(super) fn write_cache_file(path: &Path, what: &impl Serialize) {
    let Ok(mut bytes) = postcard::to_vec(what) else { return };
    bytes.extend(compute_checksum(&bytes));
    let _ = file::write_unsynced(path, &bytes, 0o600);
}

/// The checksum of a cache file. It shows that the file is complete and was written by the same version of suil, since
/// another version may give the same bytes another meaning.
fn compute_checksum(body: &[u8]) -> [u8; 4] {
    let mut sum = crc32fast::Hasher::new();
    sum.update(body);
    sum.update(&VERSION.to_le_bytes());
    sum.update(env!("CARGO_PKG_VERSION").as_bytes());
    sum.finalize().to_le_bytes()
}

/// The content of a file that belongs to the user and that no other user can write.
fn read_private_file(path: &Path) -> Option<Vec<u8>> {
    let meta = fs::symlink_metadata(path).ok()?;
    let mine = meta.is_file() && meta.uid() == rustix::process::geteuid().as_raw() && meta.mode() & 0o022 == 0;
    mine.then(|| fs::read(path).ok()).flatten()
}

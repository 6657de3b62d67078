//! "Shared" files, which suil creates without owning their content: a `file` with `keep` or without a content, and a
//! `download` without a digest. `--prune` removes such a file only if it has nothing but what suil wrote.
//!
//! To tell, the list of managed resources on the node has an entry `content SHA256 PATH` for each such content. A
//! resource in that list is "made" if suil has created it, and not just found it.

use crate::resource::shared::node_memory::{ManagedList, MemoryUpdate};
use crate::resource::shared::path::{self, ContentDetail, PathDigest, PathState};
use crate::resource::shared::{FactRequest, Facts, PathClaim, Resource, ResourceId};
use std::sync::Arc;
use suil_base::core::CollectMap;

const ENTRY: &str = "content";

/// Stands for a digest that is not known. It matches no file.
const UNKNOWN: &str = "unknown";

/// Users edit the files in these folders, and earlier versions of suil recorded no content for them.
const CRONTABS: &[&str] = &["/var/spool/cron", "/etc/crontabs"];

pub fn is_crontab(path: &str) -> bool {
    CRONTABS.iter().any(|folder| path::is_below(path, folder))
}

/// True for a download without a digest.
pub fn is_open_download(resource: &dyn Resource) -> bool {
    resource.kind() == "download" && resource.wanted_path().accepts_any_content
}

fn is_shared(resource: &dyn Resource) -> bool {
    let owns_only_access = matches!(resource.claim(), Some((_, PathClaim::Access)));
    is_open_download(resource) || (resource.kind() == "file" && owns_only_access)
}

/// Each `content` entry of the list as its id, its digest and its path.
fn list_entries(list: &ManagedList) -> impl Iterator<Item = (&ResourceId, &str, &str)> {
    list.list_kind(ENTRY).filter_map(|id| id.name().split_once(' ').map(|(sha256, path)| (id, sha256, path)))
}

/// The digests with which the file at `path` may be removed. Empty if suil owns its content.
pub fn list_own_digests(list: &ManagedList, path: &str) -> Vec<String> {
    let listed = list_entries(list).filter(|(_, _, known)| *known == path).map(|(_, sha256, _)| sha256);
    let crontab = is_crontab(path).then_some(UNKNOWN);
    listed.chain(crontab).map(str::to_owned).collect()
}

pub fn request_digest(path: &str) -> FactRequest {
    // `Digest` has the wanted digest, which is empty here.
    path::request_path(path, ContentDetail::Digest(""))
}

/// Adds the contents that `resources` give their shared files, and removes the entries that are no longer needed.
pub fn update_contents(update: &mut MemoryUpdate, list: &ManagedList, resources: &[&Arc<dyn Resource>], facts: &Facts) {
    for (id, _, path) in list_entries(list) {
        let is_file_made = ["file", "download"].iter().any(|kind| list.is_made(&ResourceId::new(kind, path)));
        let is_no_longer_shared = resources.iter().any(|other| other.name() == path && !is_shared(other.as_ref()));
        if !is_file_made || is_no_longer_shared {
            update.remove(id.clone());
        }
    }

    for file in resources.iter().filter(|file| is_shared(file.as_ref()) && file.is_wanted()) {
        let (path, is_made) = (file.name(), list.is_made(&file.id()));
        let known = Vec::from_iter(list_entries(list).filter(|(_, _, known_path)| *known_path == path));

        // Simulate all resources that write the file, on a copy of their facts.
        let writers = resources.iter().filter(|writer| writer.claim().is_some_and(|(claimed, _)| claimed == path));
        let writers = Vec::from_iter(writers);
        let requests = writers.iter().flat_map(|writer| writer.requests());
        let answers = requests.filter_map(|request| facts.get(&request).map(|answer| (request, answer.clone())));
        let mut simulated = Facts { answers: answers.collect_map(), ..Facts::default() };

        let before = read_digest(&simulated, path);
        let is_missing = read_answer(&simulated, path).is_some_and(|answer| answer.is_missing());
        let has_only_own_content = is_made && before != UNKNOWN && known.iter().any(|(_, sha256, _)| *sha256 == before);
        // If suil made the file but has recorded no content, its own content is what it would write into a new file.
        let lacks_record = is_made && known.is_empty();
        if is_missing || lacks_record {
            path::simulate_known_state(&mut simulated, path, PathState::simulate_removal);
        } else if !has_only_own_content {
            // Others have written to the file, so its content must not be recorded as suil's own.
            continue;
        }
        writers.iter().for_each(|writer| writer.simulate(&mut simulated));
        let after = read_digest(&simulated, path);

        // The old content stays valid, since the run may stop before the file is written.
        let outdated = known.iter().filter(|(_, sha256, _)| *sha256 != before && *sha256 != after);
        let entry = ResourceId::new(ENTRY, &format!("{after} {path}"));
        if !list.contains(&entry) || !is_made {
            outdated.for_each(|(id, _, _)| update.remove((*id).clone()));
            update.add_made(entry, None);
        }
    }
}

/// The most detailed answer about the file.
fn read_answer(facts: &Facts, path: &str) -> Option<PathDigest> {
    let details = [ContentDetail::Content, ContentDetail::Digest(""), ContentDetail::Nothing];
    details.into_iter().find_map(|detail| facts.read(&path::request_path(path, detail)).ok())
}

fn read_digest(facts: &Facts, path: &str) -> String {
    let sha256 = read_answer(facts, path).and_then(|answer| answer.sha256);
    sha256.filter(|sha256| !sha256.is_empty()).unwrap_or_else(|| UNKNOWN.to_owned())
}

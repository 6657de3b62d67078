//! Files that suil creates without owning their content: with `keep`, without a content, or a download without a digest.
//! `--prune` removes such a file only if it has nothing but what suil wrote.
//!
//! The node's list has an entry `content SHA256 PATH` for each content that suil alone gave the file.

use crate::resource::shared::node_memory::{ManagedList, MemoryUpdate};
use crate::resource::shared::path::{self, ContentDetail, PathDigest, PathState};
use crate::resource::shared::{FactRequest, Facts, PathClaim, Resource, ResourceId};
use std::sync::Arc;
use suil_base::core::CollectMap;

const ENTRY: &str = "content";

/// In place of a digest; no file has it.
const UNKNOWN: &str = "unknown";

/// Users edit the files in these folders. Lists of earlier versions have no content for them.
const CRONTABS: &[&str] = &["/var/spool/cron", "/etc/crontabs"];

pub fn is_crontab(path: &str) -> bool {
    CRONTABS.iter().any(|folder| path::is_below(path, folder))
}

/// True for a download whose content only the node can tell.
pub fn is_open_download(resource: &dyn Resource) -> bool {
    resource.kind() == "download" && resource.wanted().get("sha256").is_some_and(|sha256| sha256.is_null())
}

fn is_shared(resource: &dyn Resource) -> bool {
    is_open_download(resource) || resource.kind() == "file" && matches!(resource.claim(), Some((_, PathClaim::Access)))
}

/// The entries of the list, each with its digest and its path.
fn list_entries(list: &ManagedList) -> impl Iterator<Item = (&ResourceId, &str, &str)> {
    list.iter().filter_map(|(id, _)| {
        let (sha256, path) = id.name().split_once(' ').filter(|_| id.kind() == ENTRY)?;
        Some((id, sha256, path))
    })
}

/// The digests with which the file at `path` may be removed. Empty if suil owns its content.
pub fn list_own_digests(list: &ManagedList, path: &str) -> Vec<String> {
    let listed = list_entries(list).filter(|(_, _, known)| *known == path).map(|(_, sha256, _)| sha256);
    let crontab = is_crontab(path).then_some(UNKNOWN);
    listed.chain(crontab).map(str::to_owned).collect()
}

pub fn request_digest(path: &str) -> FactRequest {
    path::request_path(path, ContentDetail::Digest(""))
}

/// Adds the contents that `resources` give their shared files, and removes the entries that are no longer needed.
pub fn update_contents(update: &mut MemoryUpdate, list: &ManagedList, resources: &[&Arc<dyn Resource>], facts: &Facts) {
    let entries: Vec<_> = list_entries(list).collect();
    for (id, _, path) in &entries {
        let is_listed = ["file", "download"].iter().any(|kind| list.is_made(&ResourceId::new(kind, path)));
        if !is_listed || resources.iter().any(|one| one.name() == *path && !is_shared(one.as_ref())) {
            update.remove((*id).clone());
        }
    }

    for file in resources.iter().filter(|one| is_shared(one.as_ref()) && one.is_wanted()) {
        let path = file.name();
        let writers = resources.iter().filter(|one| one.claim().is_some_and(|(claimed, _)| claimed == path));
        let mut content = SharedContent::new(path, writers.map(|one| one.as_ref()).collect(), facts);
        let known: Vec<_> = entries.iter().filter(|(_, _, known)| *known == path).collect();

        let (before, is_made) = (content.digest(), list.is_made(&file.id()));
        if content.is_missing() || known.is_empty() && is_made {
            content.clear();
        } else if !is_made || before == UNKNOWN || !known.iter().any(|(_, sha256, _)| *sha256 == before) {
            continue;
        }

        let after = content.write();
        // The content before stays valid, since the run may end before the file is written.
        let outdated = known.iter().filter(|(_, sha256, _)| *sha256 != before && *sha256 != after);
        let entry = ResourceId::new(ENTRY, &format!("{after} {path}"));
        if !list.contains(&entry) || !is_made {
            outdated.for_each(|(id, _, _)| update.remove((*id).clone()));
            update.add_made(entry, None);
        }
    }
}

/// One file, the resources that write it, and a copy of their facts.
struct SharedContent<'a> {
    path: &'a str,
    writers: Vec<&'a dyn Resource>,
    facts: Facts,
}

impl<'a> SharedContent<'a> {
    fn new(path: &'a str, writers: Vec<&'a dyn Resource>, all: &Facts) -> SharedContent<'a> {
        let requests = writers.iter().flat_map(|writer| writer.requests());
        let answers = requests.filter_map(|request| all.get(&request).map(|answer| (request, answer.clone())));
        let facts = Facts { answers: answers.collect_map(), ..Facts::default() };
        SharedContent { path, writers, facts }
    }

    /// The most detailed answer about the file.
    fn read_answer(&self) -> Option<PathDigest> {
        let details = [ContentDetail::Content, ContentDetail::Digest(""), ContentDetail::Nothing];
        details.into_iter().find_map(|detail| self.facts.read(&path::request_path(self.path, detail)).ok())
    }

    fn is_missing(&self) -> bool {
        self.read_answer().is_some_and(|answer| answer.is_missing())
    }

    fn digest(&self) -> String {
        let sha256 = self.read_answer().and_then(|answer| answer.sha256);
        sha256.filter(|sha256| !sha256.is_empty()).unwrap_or_else(|| UNKNOWN.to_owned())
    }

    fn clear(&mut self) {
        path::simulate_known_state(&mut self.facts, self.path, PathState::simulate_removal);
    }

    /// Returns the digest after the changes of all writers.
    fn write(mut self) -> String {
        self.writers.iter().for_each(|writer| writer.simulate(&mut self.facts));
        self.digest()
    }
}

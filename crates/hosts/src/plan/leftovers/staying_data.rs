//! The databases, checkouts and unpacked archives that have left the data. No prune removes them, so each is listed once.

use super::{LeftoverReport, Leftovers};
use crate::resource::databases::{database, database_user::list_grants_of_owner};
use crate::resource::node_memory::{NodeMemory, name_path_subject};
use crate::resource::path::{ContentDetail, PathState, PathType, is_below, request_path};
use crate::resource::{FactRequest, Facts, Resource, ResourceId, find_exclusive_folder, find_swept_folder};
use std::sync::Arc;

const REASON: &str = "it may contain data";

pub(super) enum StayingData {
    Folder(String),
    /// With the question to each kind of server whether it has this database.
    Database(ResourceId, Vec<FactRequest>),
}

impl StayingData {
    /// `subject` is from a note about something that has left the data.
    pub fn find(subject: &ResourceId, memory: &NodeMemory, resources: &[Arc<dyn Resource>]) -> Option<StayingData> {
        if let Some(requests) = database::request_in_all_servers(subject) {
            return Some(StayingData::Database(subject.clone(), requests));
        }

        let path = subject.name();
        let is_removed_by = |resource: &Arc<dyn Resource>| {
            let removes_content = !resource.is_wanted()
                || find_swept_folder(&**resource).is_some()
                || find_exclusive_folder(&**resource).is_some();
            removes_content && is_below(path, resource.name())
        };
        let is_unlisted = subject.as_str() == name_path_subject(path)
            && !memory.managed.iter().any(|(id, _)| id.name() == path)
            && !resources.iter().any(is_removed_by);
        is_unlisted.then(|| StayingData::Folder(path.to_owned()))
    }

    pub fn requests(&self) -> Vec<FactRequest> {
        match self {
            StayingData::Folder(path) => vec![request_path(path, ContentDetail::Nothing)],
            StayingData::Database(_, requests) => requests.clone(),
        }
    }

    /// `None` unless the node is known to have it.
    pub fn report(&self, facts: &Facts) -> Option<LeftoverReport> {
        match self {
            StayingData::Folder(path) => {
                let found = facts.read::<PathState>(&request_path(path, ContentDetail::Nothing)).ok()?;
                (found.kind == PathType::Directory)
                    .then(|| LeftoverReport::staying(&ResourceId::new("directory", path), REASON))
            }
            StayingData::Database(id, requests) => {
                let is_found = requests.iter().any(|request| database::is_database_found(facts, request));
                is_found.then(|| LeftoverReport::staying(id, REASON))
            }
        }
    }
}

impl Leftovers {
    /// An owner has all rights anyway, so a revocation would only pretend to shut it out.
    pub fn keep_grants_of_owners(&mut self, facts: &Facts) {
        let kept = self.found.iter().filter(|leftover| leftover.kept.is_some());
        let grants = Vec::from_iter(kept.flat_map(|user| list_grants_of_owner(&*user.removal, facts)));

        for grant in self.found.iter_mut().filter(|leftover| grants.contains(&leftover.id)) {
            grant.kept = Some("its user owns the database");
        }
    }
}

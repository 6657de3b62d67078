//! The resources that suil manages on a node. It records whether suil created a resource or found it, so that suil can remove
//! resources that are no longer in the data.

use crate::resource::shared::{Choice, ResourceId};
use std::collections::BTreeMap;

/// The kind of a line for a user's membership in a group. Its name is `USER: GROUP`.
pub const MEMBERSHIP: &str = "membership";

/// The origin of a resource: suil created it, or it existed before.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Choice)]
pub enum ManagedOrigin {
    Made,
    Found,
}

/// The resources of one node, and their parts. It also has the lines of kinds that this version does not know.
#[derive(Debug, Default)]
pub struct ManagedList(BTreeMap<ResourceId, ManagedOrigin>);

impl ManagedList {
    pub(super) fn add(&mut self, id: ResourceId, origin: ManagedOrigin) {
        // Under an earlier name of the node, the same resource may be listed as made. `Made` wins, as the smaller variant.
        let known = self.0.entry(id).or_insert(origin);
        *known = origin.min(*known);
    }

    pub(super) fn remove(&mut self, id: &ResourceId) -> Option<ManagedOrigin> {
        self.0.remove(id)
    }

    pub(super) fn find_origin(&self, id: &ResourceId) -> Option<ManagedOrigin> {
        self.0.get(id).copied()
    }

    pub fn iter(&self) -> impl Iterator<Item = (&ResourceId, ManagedOrigin)> {
        self.0.iter().map(|(id, origin)| (id, *origin))
    }

    pub fn list_kind<'a>(&'a self, kind: &'a str) -> impl Iterator<Item = &'a ResourceId> {
        self.0.range(ResourceId::new(kind, "")..).map(|(id, _)| id).take_while(move |id| id.kind() == kind)
    }

    pub fn contains(&self, id: &ResourceId) -> bool {
        self.0.contains_key(id)
    }

    /// True if suil created the file at `path`.
    pub fn has_made_path(&self, path: &str) -> bool {
        let sudoer = path.strip_prefix("/etc/sudoers.d/").map(|name| ResourceId::new("sudoer", name));
        sudoer.into_iter().chain([ResourceId::new("file", path)]).any(|id| self.is_made(&id))
    }

    pub fn is_made(&self, id: &ResourceId) -> bool {
        self.find_origin(id) == Some(ManagedOrigin::Made)
    }
}

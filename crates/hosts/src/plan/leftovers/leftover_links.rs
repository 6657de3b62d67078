//! Symlinks that have left the data, but whose paths existed before. A prune leaves none of them pointing at nothing.

use super::{Leftover, Leftovers, RESTORED};
use crate::resource::links::reverted_link::RevertedLink;
use crate::resource::node_memory::{ManagedOrigin, NodeMemory};
use crate::resource::path::{ContentDetail, PathState, request_path};
use crate::resource::{FactRequest, Facts, RemovalTurn, TestFact, originals::list_replaced_files};
use std::sync::Arc;

impl Leftovers {
    fn list_found_links(&self) -> impl Iterator<Item = &Leftover> {
        self.found.iter().filter(|one| one.rank.0 == RemovalTurn::Links && one.origin == ManagedOrigin::Found)
    }

    pub(super) fn request_linked_originals(&self) -> impl Iterator<Item = FactRequest> {
        self.list_found_links().map(|link| RevertedLink::request_original(link.id.name()))
    }

    /// A link that has replaced a file gives way to that file again. Any other link stays, and keeps its target.
    pub fn settle_links(&mut self, memory: &NodeMemory, facts: &Facts) {
        for link in Vec::from_iter(self.list_found_links().cloned()) {
            let path = link.id.name();
            let has_replaced_file = TestFact::is_passed(facts, &RevertedLink::request_original(path))
                && list_replaced_files(&memory.managed).any(|replaced| replaced == path);

            if has_replaced_file && link.kept.is_none() {
                self.add(Arc::new(RevertedLink::new(path)), link.rank, RESTORED);
            } else if let Ok(PathState { real: Some(target), .. }) =
                facts.read::<PathState>(&request_path(path, ContentDetail::Nothing))
            {
                for leftover in self.found.iter_mut().filter(|one| one.is_prunable() && one.id.name() == target) {
                    leftover.kept = Some("a link that stays points to it");
                }
            }
        }
        self.sort();
    }
}

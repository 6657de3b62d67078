//! Restores the file that a `link` replaced, after the link has left the data. The node keeps a copy of such a file, its "original".

use super::link::KIND;
use crate::impl_declared;
use crate::resource::shared::path::{self, ContentDetail, PathState, PathType};
use crate::resource::shared::*;
use suil_base::core::shell;

#[derive(Debug)]
pub struct RevertedLink {
    common: CommonAttributes,
}

impl RevertedLink {
    pub fn new(path: &str) -> RevertedLink {
        RevertedLink { common: CommonAttributes::without_declaration(KIND.name, path) }
    }

    /// Asks whether the node has the original of a file that a link at `path` has replaced.
    pub fn request_original(path: &str) -> FactRequest {
        TestFact::request(&format!("find_newest_original {}", shell::quote(path)))
    }

    fn request(&self) -> FactRequest {
        path::request_path(self.name(), ContentDetail::Nothing)
    }
}

impl_declared!(RevertedLink, KIND.name);

impl Resource for RevertedLink {
    fn requests(&self) -> Vec<FactRequest> {
        vec![self.request()]
    }

    fn wanted(&self) -> PlainValue {
        PlainValue::from_texts([("path", self.name()), ("ensure", "absent")])
    }

    fn compare(&self, facts: &Facts, _: &PlannedEffects, _force: bool) -> Result<Vec<ResourceChange>, Problem> {
        let found: PathState = facts.require(self, &self.request())?;
        // If the link is gone, someone has put something else there or removed it, and that stays.
        if found.kind != PathType::Link {
            return Ok(Vec::new());
        }

        Ok(vec![ResourceChange {
            title: format!("restore the original of {}", self.name()),
            diff: ResourceDiff::of("target", found.target.as_deref(), None),
            action: OperationAction::call("restore_linked_file", [self.name()]),
            // The node forgets that it keeps an original for this path.
            removed_parts: Vec::from_iter(ReplacedFile::unseen(self.name()).list_entry()),
            guards_access: found.is_access_path(self.name()),
            ..ResourceChange::default()
        }])
    }

    fn claim(&self) -> Option<(&str, PathClaim)> {
        Some((self.name(), PathClaim::Whole))
    }

    fn simulate(&self, facts: &mut Facts) {
        path::simulate_state(facts, &self.request(), |state| state.kind = PathType::File);
    }
}

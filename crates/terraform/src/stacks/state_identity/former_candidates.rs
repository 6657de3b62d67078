//! Chooses among the former states that a stack without a state may continue. The names of the stacks decide first, and then the
//! values of their resources. In doubt, none is chosen.

use super::{StateEvidence, summarize_failure};
use crate::graph::{FormerState, stack_key};
use crate::stacks::init::list_code_files;
use crate::stacks::managed_resources::ManagedResources;
use crate::stacks::{TerraformFailure, TerraformPlan, TerraformPurpose, TerraformSession};
use lazy_regex::{Lazy, Regex, lazy_regex};
use std::collections::BTreeSet;

/// The new stacks that may continue a removed one.
#[derive(Default)]
pub(in crate::stacks) struct PossibleHeirs {
    /// The one that the names show.
    pub paired: Option<String>,
    candidates: BTreeSet<String>,
}

/// A former state that has the resources of the stack.
struct Candidate {
    former: FormerState,
    resource_count: usize,
    /// True if the plan would create its resources with the values that they have.
    has_same_values: bool,
}

impl PossibleHeirs {
    pub fn add(&mut self, former: &FormerState, new_key: &str) {
        if former.belongs_to(new_key) {
            self.paired = Some(new_key.to_owned());
        }
        self.candidates.insert(new_key.to_owned());
    }

    /// `None` if there are none.
    pub fn describe(&self) -> Option<String> {
        let keys = self.paired.clone().unwrap_or_else(|| Vec::from_iter(self.candidates.clone()).join("` or `"));
        (!keys.is_empty()).then(|| format!("`{keys}`"))
    }
}

impl TerraformSession<'_> {
    /// `places` begins with those that belong to the stack by their names. `planned` was made without a state.
    pub(super) fn choose_former_state(
        &self,
        places: Vec<FormerState>,
        purpose: TerraformPurpose,
        planned: &TerraformPlan,
    ) -> Result<Option<StateEvidence>, TerraformFailure> {
        let (key, path, adds) = (self.stack.key(), &self.stack.stack.path, &planned.summary.addresses.adds);
        let mut candidates: Vec<Candidate> = Vec::new();
        let mut unreadable = None;

        for former in places {
            let is_same_folder = stack_key::split_key(&former.key).0 == path;
            let is_older_copy = candidates.iter().any(|candidate| candidate.former.key == former.key);
            if is_older_copy || !is_same_folder && adds.is_empty() {
                continue;
            }

            let resources = match self.read_resources(&former.place, purpose) {
                Ok(resources) => resources,
                Err(failure) if failure.interrupted => return Err(failure),
                Err(failure) if former.was_in_use && unreadable.is_none() => {
                    unreadable = Some(match former.belongs_to(key) {
                        true => StateEvidence::Moved(former.into(), Err(summarize_failure(&failure).to_owned())),
                        false => StateEvidence::Candidates(vec![former]),
                    });
                    continue;
                }
                // Nothing was merged or applied with that place, or an earlier place already refuses the plan.
                Err(_) => continue,
            };

            let resource_count = resources.list_addresses().len();
            if resource_count == 0 || !is_same_folder && !self.creates_most(adds, &resources) {
                continue;
            }

            // `move-state` searches the whole tree in any case.
            let is_paired = former.belongs_to(key);
            let search = || self.find_new_owner(&resources, purpose, |other| !is_paired || other.path == *path);
            if former.key != key && search().owner.is_some() {
                continue;
            }

            let has_same_values = resources.has_values_of(&planned.shown);
            if former.key == key || is_paired && has_same_values {
                return Ok(Some(StateEvidence::Moved(former.into(), Ok(resource_count))));
            }
            candidates.push(Candidate { former, resource_count, has_same_values });
        }

        // The state that belongs to the stack by its name comes before those that only may.
        let is_paired = |candidate: &Candidate| candidate.former.belongs_to(key);
        let has_only_unreadable_pair =
            matches!(unreadable, Some(StateEvidence::Moved(..))) && !candidates.iter().any(is_paired);
        if candidates.is_empty() || has_only_unreadable_pair {
            return Ok(unreadable);
        }
        Ok(Some(match choose_candidate(&candidates, key) {
            Some(chosen) => StateEvidence::Moved(chosen.former.clone().into(), Ok(chosen.resource_count)),
            None => StateEvidence::Candidates(candidates.into_iter().map(|candidate| candidate.former).collect()),
        }))
    }

    /// True if the code creates or moves more than half of these resources. Then it is the same code in a renamed folder.
    fn creates_most(&self, adds: &[String], resources: &ManagedResources) -> bool {
        let is_within = |inner: &str, outer: &str| {
            inner.strip_prefix(outer).is_some_and(|rest| rest.is_empty() || rest.starts_with(['[', '.']))
        };
        let moved = self.list_moved_addresses();
        let is_wanted = |address: &&str| {
            adds.iter().any(|add| is_within(add, address)) || moved.iter().any(|from| is_within(address, from))
        };

        let addresses = resources.list_addresses();
        addresses.iter().copied().filter(is_wanted).count() * 2 > addresses.len()
    }

    /// The `from` of the `moved` blocks in the root module, without indexes. A plan without a state does not show them.
    fn list_moved_addresses(&self) -> Vec<String> {
        static MOVED: Lazy<Regex> = lazy_regex!(r"\bmoved\s*\{[^}]*?\bfrom\s*=\s*([\w.-]+)");

        let files = list_code_files(&self.stack.folder).unwrap_or_default();
        let code: String = files.iter().filter_map(|path| std::fs::read_to_string(path).ok()).collect();
        let blocks = MOVED.captures_iter(&code);
        blocks.filter_map(|block| Some(block.get(1)?.as_str().to_owned())).collect()
    }
}

fn choose_candidate<'a>(candidates: &'a [Candidate], key: &str) -> Option<&'a Candidate> {
    let paired = candidates.iter().find(|candidate| candidate.former.belongs_to(key));
    let equal: Vec<&Candidate> = candidates.iter().filter(|candidate| candidate.has_same_values).collect();

    match equal.as_slice() {
        [] => paired,
        // Values tell environments apart only if they differ between the candidates.
        [only] if paired.is_none() && only.former.heir.is_none() && candidates.len() > 1 => Some(only),
        _ => None,
    }
}

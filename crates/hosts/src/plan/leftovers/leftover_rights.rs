//! Keys, sudo rules and groups that have left the data are revoked without a prune. Releases before 0.3.0 kept
//! some of them, and people may have come to rely on those, so they wait for a prune.

use super::{Leftover, Leftovers, LoginSudo, PRUNE_MODULE, exists};
use crate::resource::node_memory::{AppliedRun, ManagedOrigin, NodeMemory, name_path_subject, name_subject};
use crate::resource::{Facts, RemovalTurn, ResourceId};
use std::collections::BTreeSet;

/// A key or a sudo rule that has left the data, but must not be revoked.
#[derive(Clone)]
pub(in crate::plan) struct StayingRight {
    /// ``the key `anna@desk` of deploy``
    pub description: String,
    pub obstacle: &'static str,
}

const LOGIN_REASON: &str = "suil may need it to become root; it goes once the data has another rule for that";

/// `None` if only older releases have compared the list with the data.
pub(super) fn recall_old_rights(memory: &NodeMemory) -> Option<&[ResourceId]> {
    match memory.list_runs().next() {
        None if memory.has_empty_list() => Some(&[]),
        _ => memory.list_lasting_runs().find_map(|run| run.old_rights.as_deref()),
    }
}

impl Leftover {
    pub(super) fn revoke(&mut self) {
        self.origin = ManagedOrigin::Made;
        self.part_of.get_or_insert_with(|| PRUNE_MODULE.to_owned());
    }

    pub(super) fn leave_to_prune(&mut self) {
        self.origin = ManagedOrigin::Made;
        self.part_of = None;
        self.fate = Some("revoked by --prune");
    }

    /// True unless the memory shows that the right was still in the data when an older release last applied all of it.
    pub(super) fn may_be_old_right(&self, memory: &NodeMemory) -> bool {
        if let Some(old_rights) = recall_old_rights(memory) {
            return old_rights.contains(&self.id);
        }

        // An idle apply is recorded only if git shows that its data is new. So only a clean commit is known to be the last data.
        let is_of_commit = |run: &&AppliedRun| run.git.as_ref().is_some_and(|git| git.uncommitted.is_empty());
        let last_run = memory.list_lasting_runs().find(|run| run.modules.is_empty());
        let Some(last_run) = last_run.filter(is_of_commit) else { return true };

        let note = memory.find_note(&name_subject(&*self.removal)).filter(|note| note.declared.is_some());
        let declaring_run = note.and_then(|note| memory.find_run(&note.run));
        let was_declared = declaring_run.is_some_and(|run| run.number >= last_run.number);

        // A run records only whether it has left something that suil had made.
        !was_declared && (self.origin == ManagedOrigin::Found || last_run.has_leftovers)
    }

    /// The path of a file whose sudo rules came from the data. Of a `file` that existed before, the data may have set only the mode.
    fn find_sudo_file(&self, memory: &NodeMemory) -> Option<&str> {
        let (path, _) = self.removal.claim()?;
        let has_written_content =
            || memory.find_note(&name_path_subject(path)).is_some_and(|note| note.digest.is_some());
        let has_own_rules = match self.rank.0 {
            RemovalTurn::Rights => true,
            RemovalTurn::Files => self.origin == ManagedOrigin::Made || has_written_content(),
            _ => false,
        };

        (LoginSudo::is_rule_file(path) && has_own_rules && self.kept.is_none() && !self.is_covered).then_some(path)
    }
}

impl Leftovers {
    /// The files with sudo rules that have left the data, and that the node still has.
    pub fn list_sudo_files(&self, memory: &NodeMemory, facts: &Facts) -> BTreeSet<String> {
        let files = self.found.iter().filter_map(|leftover| Some((leftover, leftover.find_sudo_file(memory)?)));
        files.filter(|(leftover, _)| exists(&*leftover.removal, facts)).map(|(_, path)| path.to_owned()).collect()
    }

    /// Revokes these `files`, except those that the login user needs.
    pub fn revoke_sudo_rules(&mut self, files: &BTreeSet<String>, needed: &BTreeSet<String>, memory: &NodeMemory) {
        for leftover in &mut self.found {
            let Some(path) = leftover.find_sudo_file(memory).filter(|path| files.contains(*path)) else { continue };
            let description = format!("the sudo rule in {path}");

            if needed.contains(path) {
                (leftover.origin, leftover.kept) = (ManagedOrigin::Made, Some(LOGIN_REASON));
                self.postponed.insert(leftover.id.clone());
                self.staying_rights.push(StayingRight { description, obstacle: LOGIN_REASON });
            } else if self.prune {
                leftover.origin = ManagedOrigin::Made;
            } else if leftover.may_be_old_right(memory) {
                leftover.leave_to_prune();
                self.old_rights.push((leftover.id.clone(), description));
            } else {
                leftover.revoke();
            }
        }
    }

    /// The old rights as the node is to remember them. A run that knows only a part of the data passes on what the node knows.
    pub fn list_old_rights(&self, memory: &NodeMemory) -> Option<Vec<ResourceId>> {
        if self.knows_all_data {
            Some(self.old_rights.iter().map(|(id, _)| id.clone()).collect())
        } else {
            recall_old_rights(memory).map(<[ResourceId]>::to_vec)
        }
    }
}

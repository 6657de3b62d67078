//! Takes away the groups that suil has given to a user, once no declaration wants them. A `user` with `groups` and a `group` with
//! `members` do that themselves.

use super::leftover_rights::recall_old_rights;
use super::{Leftover, Leftovers};
use crate::resource::access_paths;
use crate::resource::accounts::group::{MEMBER, has_member};
use crate::resource::node_memory::{MEMBERSHIP, ManagedList, ManagedOrigin, NodeMemory};
use crate::resource::{Facts, PlannedEffects, RemovalTurn, Resource, ResourceId, build_resource, to_membership_id};
use crate::resource::{find_uid, find_user_attributes};
use std::collections::BTreeMap;
use std::sync::Arc;
use suil_base::core::PlainValue;

const FIRST_UID_OF_PERSONS: u32 = 1000;

pub struct DroppedMemberships {
    /// `membership USER: GROUP, GROUP`
    id: ResourceId,
    pub removal: Arc<dyn Resource>,
    /// Their entries in the node's list.
    entries: Vec<ResourceId>,
    has_admin_group: bool,
}

/// The declarations that decide about memberships, by kind and name.
struct DeclaredAccounts<'a>(BTreeMap<ResourceId, &'a Arc<dyn Resource>>);

impl DeclaredAccounts<'_> {
    /// True if a declaration wants the membership, or takes it away by itself.
    fn decide(&self, entry: &ResourceId, user: &str, group: &str) -> bool {
        let of_user =
            self.0.get(&ResourceId::new("user", user)).and_then(|resource| find_user_attributes(&***resource));
        let of_group = self.0.get(&ResourceId::new("group", group));
        let groups = of_user.and_then(|attributes| attributes.groups.as_ref());

        of_user.is_some_and(|attributes| attributes.ensure.is_absent())
            || groups.is_some_and(|groups| entry.kind() == MEMBERSHIP || groups.iter().any(|listed| listed == group))
            || of_group.is_some_and(|declared| !declared.is_wanted() || has_member(&***declared, user).is_some())
    }
}

impl Leftovers {
    /// `resources` are all that the data has for the node. The login user keeps the way to root.
    pub fn list_dropped_memberships(
        &self,
        memory: &NodeMemory,
        resources: &[Arc<dyn Resource>],
        ssh_user: &str,
    ) -> Vec<DroppedMemberships> {
        let is_account = |resource: &&Arc<dyn Resource>| ["user", "group"].contains(&resource.kind());
        let accounts = DeclaredAccounts(resources.iter().filter(is_account).map(|one| (one.id(), one)).collect());

        let mut by_user: BTreeMap<&str, BTreeMap<&str, Vec<ResourceId>>> = BTreeMap::new();
        for (entry, origin) in memory.managed.iter().filter(|(id, _)| [MEMBERSHIP, MEMBER].contains(&id.kind())) {
            let Some((user, group)) = entry.name().split_once(": ") else { continue };
            let is_way_to_root = user == ssh_user && access_paths::GROUPS.contains(&group);

            if self.knows_all_data
                && origin == ManagedOrigin::Made
                && !is_way_to_root
                && !accounts.decide(entry, user, group)
            {
                by_user.entry(user).or_default().entry(group).or_default().push(entry.clone());
            }
        }

        let mut dropped = Vec::new();
        for (user, entries) in by_user {
            let groups = Vec::from_iter(entries.keys().copied());
            let not_groups = PlainValue::from_iter(groups.iter().copied().map(PlainValue::from));
            let attributes = PlainValue::from_iter([("not_groups", not_groups), ("create_home", false.into())]);

            dropped.extend(build_resource("user", user, &attributes, None, None).ok().map(|removal| {
                DroppedMemberships {
                    id: to_membership_id(user, &groups.join(", ")),
                    removal,
                    entries: entries.into_values().flatten().collect(),
                    has_admin_group: groups.iter().any(|group| access_paths::GROUPS.contains(group)),
                }
            }));
        }
        dropped
    }

    /// `other_lists` are those of other nodes on the same machine.
    pub fn revoke_memberships(
        &mut self,
        dropped: &[DroppedMemberships],
        other_lists: &ManagedList,
        memory: &NodeMemory,
        facts: &Facts,
    ) {
        for DroppedMemberships { id, removal, entries, has_admin_group } in dropped {
            let Ok(changes) = removal.compare(facts, &PlannedEffects::default(), false) else { continue };
            if changes.first().is_none_or(|change| change.removed_parts.is_empty()) {
                self.forgotten.extend(entries.iter().cloned());
                continue;
            }
            if self.list_pruned().any(|pruned| pruned == removal.id()) || other_lists.contains(&removal.id()) {
                continue;
            }

            let rank = (RemovalTurn::Rights, usize::MAX);
            let mut leftover =
                Leftover { origin: ManagedOrigin::Found, ..Leftover::new(id.clone(), removal.clone(), rank) };

            // Older releases kept these groups even with `prune: yes`, and did not note when a user lost the attribute.
            let has_prune_flag = self.prune && !self.lacks_prune_flag;
            let is_unnoted = recall_old_rights(memory).is_none() && !self.has_left_data(&removal.id());
            if !has_prune_flag && (is_unnoted || leftover.may_be_old_right(memory)) {
                self.old_rights.push((id.clone(), format!("user {}", id.name().replacen(": ", " in group ", 1))));
                continue;
            }

            // The group of a system account is a part of its service's job.
            if *has_admin_group || !is_system_account(&**removal, facts) {
                leftover.revoke();
            } else {
                leftover.leave_to_prune();
                if self.jobs.keeps_settings() {
                    leftover.kept = Some(super::service_settings::COMPANION_REASON);
                    self.forgotten.extend(entries.iter().filter(|_| self.prune).cloned());
                }
            }
            self.found.push(leftover);
        }
        self.sort();
    }
}

fn is_system_account(user: &dyn Resource, facts: &Facts) -> bool {
    find_uid(user, facts).is_some_and(|uid| uid < FIRST_UID_OF_PERSONS)
}

//! Decides which SSH keys are revoked although suil did not install them.

use super::{Leftover, Leftovers, StayingRight};
use crate::resource::accounts::authorized_key::find_key_user;
use crate::resource::accounts::key_removal::{find_key_line, list_keys};
use crate::resource::node_memory::NodeMemory;
use crate::resource::removal::build_removal;
use crate::resource::{Facts, PartRules, Reach, Resource, ResourceId, parse_public_key};
use std::sync::Arc;

fn is_key(id: &ResourceId) -> bool {
    matches!(id.footprint().reach, Reach::Keys(_))
}

impl Leftover {
    fn is_key(&self) -> bool {
        is_key(&self.id) && !self.is_covered
    }

    /// `None` if the node no longer has the key.
    fn describe_key(&self, facts: &Facts) -> Option<String> {
        let name = self.id.name();
        let (user, line) = (find_key_user(name), find_key_line(facts, name)?);

        let comment = line.split_once(parse_public_key(&line)?.1)?.1.trim();
        Some(if comment.is_empty() { format!("the key of {name}") } else { format!("the key `{comment}` of {user}") })
    }
}

impl Leftovers {
    /// Revokes the keys that have left the data. Notes each one that stays.
    pub fn revoke_listed_keys(&mut self, memory: &NodeMemory, facts: &Facts) {
        let is_leftover = |name: &str| self.found.iter().any(|one| one.is_key() && one.id.name() == name);
        let has_other_login_key = list_keys(facts, &facts.ssh_user).iter().any(|(name, _)| !is_leftover(name));

        // The removal of an account takes its keys along.
        let pruned: Vec<ResourceId> = self.list_removed_entries().map(|(entry, _)| entry).collect();
        let is_absent = |user: ResourceId| self.declared.contains(&user) && !self.declared.wholes.contains(&user);
        let is_leaving = |user: ResourceId| pruned.contains(&user) || is_absent(user);

        for leftover in self.found.iter_mut().filter(|leftover| leftover.is_key()) {
            // A prune comes after the operations of the data, so it would no longer find an absent account.
            if pruned.contains(&leftover.id)
                && !leftover.removal.as_part().map(PartRules::part_of).is_some_and(is_absent)
            {
                continue;
            }
            leftover.is_covered = leftover.removal.as_part().map(PartRules::part_of).is_some_and(is_leaving);
            let Some(key) = leftover.describe_key(facts).filter(|_| !leftover.is_covered) else { continue };

            let is_login = find_key_user(leftover.id.name()) == facts.ssh_user;
            let is_last_login = is_login && !has_other_login_key && leftover.part_of.is_none();
            let obstacle =
                leftover.kept.or(is_last_login.then_some("suil logs in as this user, who would have no key left"));

            if let Some(obstacle) = obstacle {
                self.staying_rights.push(StayingRight { description: key, obstacle });
            } else if !self.prune && leftover.may_be_old_right(memory) {
                leftover.leave_to_prune();
                self.old_rights.push((leftover.id.clone(), key));
            } else {
                leftover.revoke();
            }
        }
    }

    /// Revokes all other keys of the accounts whose list is exclusive. `modules` has the resources of the run.
    pub fn revoke_unlisted_keys(&mut self, modules: &[(&str, &Arc<dyn Resource>)], facts: &Facts) {
        for (module, account) in modules {
            let Some(rules) = account.as_account().filter(|rules| rules.has_exclusive_keys()) else { continue };
            let keys = rules.list_parts(facts).into_iter().filter(is_key);

            for id in keys.filter(|id| !self.declared.contains(id)) {
                let Some(removal) = build_removal(&id) else { continue };
                self.found.retain(|leftover| leftover.id != id);
                self.found.push(Leftover {
                    part_of: Some((*module).to_owned()),
                    guard: removal.rule.guard,
                    ..Leftover::new(id, removal.resource, removal.rank)
                });
            }
        }
    }
}

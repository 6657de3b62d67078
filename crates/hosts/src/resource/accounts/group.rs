//! `group`: a local group, its number, and optionally its members.

use super::account_number::{read_account_id, warn_of_new_number};
use super::owned_data::OwnedDataFact;
use crate::impl_declared;
use crate::resource::shared::*;
use std::collections::BTreeSet;

pub const KIND: ResourceKind = ResourceKind {
    name: "group",
    purpose: "Manages a local group.",
    naming: ResourceNaming { placeholder: "NAME", meaning: "the group's name" },
    attributes: GroupAttributes::TABLE,
    build,
    join: None,
    footprint: |_| Footprint::without_paths(Reach::Accounts),
    tools: &[],
    failure: FailedChange::Partial,
    undo: UndoRule::Saves(|name| vec![NodeState::Value("group", name.to_owned())]),
    removal: Some(RemovalRule::by_ensure(RemovalTurn::Groups, RemovalGuard::Never)),
    mount_order: MountOrder::Owner,
};

#[derive(Debug, Attributes, Wanted)]
struct GroupAttributes {
    /// `absent` removes the group.
    ensure: Ensure,
    /// The group's number; if you change it, files keep the old number.
    #[attribute(read = read_account_id)]
    gid: Option<i64>,
    /// `yes` creates a system group.
    #[attribute(not_wanted)]
    system: bool,
    /// The complete list of members; other users are removed from the group.
    #[attribute(if_omitted = "unchanged")]
    members: Option<Vec<String>>,
}

#[derive(Fields)]
enum GroupFact {
    #[field(state = "absent")]
    Absent,
    #[field(state = "present")]
    Present(GroupEntry),
}

#[derive(Default, Fields)]
struct GroupEntry {
    source: GroupSource,
    /// Empty for a group that an earlier operation creates with any number.
    gid: String,
    /// Separated by commas.
    members: String,
}

#[derive(Clone, Copy, PartialEq, Eq, Default, Choice)]
enum GroupSource {
    /// `/etc/group`.
    #[default]
    Files,
    /// A directory service such as LDAP.
    Directory,
}

impl GroupFact {
    fn into_entry(self) -> Option<GroupEntry> {
        if let GroupFact::Present(entry) = self { Some(entry) } else { None }
    }
}

impl GroupEntry {
    fn list_members(&self) -> Vec<String> {
        let mut members = Vec::from_iter(self.members.split(',').filter_map(non_empty).map(str::to_owned));
        members.sort();
        members
    }
}

#[derive(Debug)]
struct GroupResource {
    common: CommonAttributes,
    attributes: GroupAttributes,
}

fn build(from: &ResourceAttributes<'_>) -> BuiltResource {
    check_account_name(from)?;
    let mut attributes = GroupAttributes::read(from)?;
    attributes.members = attributes.members.map(|members| Vec::from_iter(BTreeSet::from_iter(members)));
    Ok(Arc::new(GroupResource { common: from.common(from.name)?, attributes }))
}

/// The kind of id under which the node records a user whom `members` has added. The name of such an id is `USER: GROUP`.
pub const MEMBER: &str = "member";

/// Whether a `group` has this user in its `members`. `None` if it has no such list.
pub fn has_member(group: &dyn Resource, user: &str) -> Option<bool> {
    Some(group.downcast::<GroupResource>()?.attributes.members.as_ref()?.iter().any(|member| member == user))
}

/// Refuses a name that a tool would read as an option, or that would damage `/etc/passwd` or `/etc/group`.
pub fn check_account_name(from: &ResourceAttributes<'_>) -> Result<(), Problem> {
    let is_allowed = |c: char| c.is_ascii_alphanumeric() || "_-.$".contains(c);
    let may_be_first = |c: char| c.is_ascii_alphabetic() || c == '_';
    if from.name.starts_with(may_be_first) && from.name.chars().all(is_allowed) && from.name.len() <= 32 {
        return Ok(());
    }
    Err(from
        .problem("this is not a valid account name")
        .expected("expected at most 32 letters, digits, `_`, `-` and `.`, beginning with a letter"))
}

impl_declared!(GroupResource, KIND.name);

impl Resource for GroupResource {
    fn requests(&self) -> Vec<FactRequest> {
        vec![self.request()]
    }

    fn wanted(&self) -> PlainValue {
        self.attributes.to_named_wanted("name", self.name())
    }

    fn compare(&self, facts: &Facts, _effects: &PlannedEffects, force: bool) -> Result<Vec<ResourceChange>, Problem> {
        let existing = facts.require::<GroupFact>(self, &self.request())?.into_entry();
        let change = match self.attributes.ensure {
            Ensure::Present => self.create_or_change(existing.as_ref(), facts, force),
            Ensure::Absent => existing.as_ref().map(|entry| self.remove(entry, facts)),
        };

        if change.is_some() && existing.is_some_and(|entry| entry.source == GroupSource::Directory) {
            return Err(directory_service_problem(self));
        }
        Ok(Vec::from_iter(change))
    }

    fn warn(&self, facts: &Facts) -> Option<Problem> {
        warn_of_new_number(self, "gid", &self.read_entry(facts)?.gid, self.attributes.gid?)
    }

    fn simulate(&self, facts: &mut Facts) {
        let GroupAttributes { ensure, gid, members, .. } = &self.attributes;
        let existing = self.read_entry(facts).unwrap_or_default();
        let entry = GroupEntry {
            source: GroupSource::Files,
            gid: gid.map_or(existing.gid, |gid| gid.to_string()),
            members: members.as_ref().map_or(existing.members, |members| members.join(",")),
        };
        facts.put(&self.request(), &if ensure.is_present() { GroupFact::Present(entry) } else { GroupFact::Absent });
    }

    fn as_account(&self) -> Option<&dyn AccountRules> {
        Some(self)
    }
}

impl AccountRules for GroupResource {
    fn request_owned_data(&self) -> FactRequest {
        OwnedDataFact::request(self)
    }
}

impl GroupResource {
    fn request(&self) -> FactRequest {
        FactRequest::typed::<GroupFact>("group", [self.name()])
    }

    fn read_entry(&self, facts: &Facts) -> Option<GroupEntry> {
        facts.read::<GroupFact>(&self.request()).ok()?.into_entry()
    }

    fn create_or_change(&self, existing: Option<&GroupEntry>, facts: &Facts, force: bool) -> Option<ResourceChange> {
        let (name, GroupAttributes { gid, system, members, .. }) = (self.name(), &self.attributes);
        let (old_gid, gid) = (existing.and_then(|entry| non_empty(&entry.gid)), gid.map(|gid| gid.to_string()));
        let old_members = existing.map(GroupEntry::list_members).unwrap_or_default();
        let new_members = members.as_ref().unwrap_or(&old_members);

        let mut diff = ResourceDiff::default();
        if gid.is_some() && gid.as_deref() != old_gid {
            diff.add("gid", old_gid, gid.as_deref());
        }
        if *new_members != old_members {
            diff.add("members", existing.map(|_| old_members.join(", ")).as_deref(), Some(&new_members.join(", ")));
        }
        if existing.is_some() && diff.attributes.is_empty() && !force {
            return None;
        }

        // `group_set NAME GID SYSTEM [MEMBERS]`. Without MEMBERS, the members stay as they are.
        let mut arguments = vec![name.to_owned(), gid.unwrap_or_default(), format_flag(*system).to_owned()];
        arguments.extend(members.as_ref().map(|members| members.join(",")));
        let may_affect_users = existing.is_some() || members.is_some();
        Some(ResourceChange {
            // The node records which memberships suil has added.
            made_parts: self.list_memberships(new_members, &old_members),
            removed_parts: self.list_memberships(&old_members, new_members),
            verb: if existing.is_some() { OperationVerb::Change } else { OperationVerb::Create },
            title: format!("{} group {name}", if existing.is_some() { "change" } else { "create" }),
            diff,
            action: OperationAction::call("group_set", arguments),
            brings: vec![Effect::Group(name.to_owned())],
            guards_access: may_affect_users && self.may_lock_suil_out(&old_members, facts),
            ..ResourceChange::default()
        })
    }

    /// Returns the ids of the memberships of `users`, leaving out the users in `except`.
    fn list_memberships(&self, users: &[String], except: &[String]) -> Vec<ResourceId> {
        let users = users.iter().filter(|user| !except.contains(user));
        users.map(|user| ResourceId::new(MEMBER, &format!("{user}: {}", self.name()))).collect()
    }

    /// True if a change of this group could lock suil out. Rules of sshd and sudo can admit or refuse the members of any group.
    fn may_lock_suil_out(&self, old_members: &[String], facts: &Facts) -> bool {
        let mut members = old_members.iter().chain(self.attributes.members.iter().flatten());
        let lets_members_become_root = access_paths::GROUPS.contains(&self.name());
        lets_members_become_root || members.any(|user| *user == facts.ssh_user)
    }

    fn remove(&self, existing: &GroupEntry, facts: &Facts) -> ResourceChange {
        ResourceChange {
            verb: OperationVerb::Remove,
            title: format!("remove group {}", self.name()),
            diff: ResourceDiff::of("gid", non_empty(&existing.gid), None),
            action: OperationAction::call("group_remove", [self.name()]),
            guards_access: self.may_lock_suil_out(&existing.list_members(), facts),
            ..ResourceChange::default()
        }
    }
}

/// The refusal to change an account from a directory service.
pub fn directory_service_problem(resource: &dyn Resource) -> Problem {
    let what = format!(
        "{} `{}` comes from a directory service (LDAP, SSSD or similar) and differs from the declaration",
        resource.kind(),
        resource.name()
    );
    path::add_place(resource, Problem::new(what))
        .help("change it in the directory service, or remove the attribute that differs from the data")
}

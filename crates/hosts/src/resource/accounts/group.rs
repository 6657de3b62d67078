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

/// The kind of the list's entry for a user whom `members` has added. Its name is `USER: GROUP`.
pub const MEMBER: &str = "member";

pub fn to_member_entry(user: &str, group: &str) -> ResourceId {
    ResourceId::new(MEMBER, &format!("{user}: {group}"))
}

/// Whether a `group` has this user in its `members`. `None` if it has no such list.
pub fn has_member(group: &dyn Resource, user: &str) -> Option<bool> {
    Some(group.downcast::<GroupResource>()?.attributes.members.as_ref()?.iter().any(|member| member == user))
}

/// Checks that all tools accept the name of an account.
///
/// # Errors
/// The name would be read as an option, or would damage the files with accounts.
pub fn check_account_name(from: &ResourceAttributes<'_>) -> Result<(), Problem> {
    let good = |c: char| c.is_ascii_alphanumeric() || "_-.$".contains(c);
    let first = |c: char| c.is_ascii_alphabetic() || c == '_';
    if from.name.starts_with(first) && from.name.chars().all(good) && from.name.len() <= 32 {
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
        let found = facts.require::<GroupFact>(self, &self.request())?.into_entry();
        let change = match self.attributes.ensure {
            Ensure::Present => self.change(found.as_ref(), facts, force),
            Ensure::Absent => found.as_ref().map(|entry| self.remove(entry, facts)),
        };

        if change.is_some() && found.is_some_and(|entry| entry.source == GroupSource::Directory) {
            return Err(directory_service_problem(self));
        }
        Ok(Vec::from_iter(change))
    }

    fn warn(&self, facts: &Facts) -> Option<Problem> {
        let new_gid = self.attributes.gid.filter(|_| self.attributes.ensure.is_present())?;
        warn_of_new_number(self, "gid", &self.read_entry(facts)?.gid, new_gid)
    }

    fn simulate(&self, facts: &mut Facts) {
        let GroupAttributes { ensure, gid, members, .. } = &self.attributes;
        let found = self.read_entry(facts).unwrap_or_default();
        let entry = GroupEntry {
            source: GroupSource::Files,
            gid: gid.map_or(found.gid, |gid| gid.to_string()),
            members: members.as_ref().map_or(found.members, |members| members.join(",")),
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

    fn change(&self, found: Option<&GroupEntry>, facts: &Facts, force: bool) -> Option<ResourceChange> {
        let (name, GroupAttributes { gid, system, members, .. }) = (self.name(), &self.attributes);
        let (old_gid, gid) = (found.and_then(|entry| non_empty(&entry.gid)), gid.map(|gid| gid.to_string()));
        let old_members = found.map(GroupEntry::list_members).unwrap_or_default();
        let new_members = members.as_ref().unwrap_or(&old_members);

        let mut diff = ResourceDiff::default();
        if gid.is_some() && gid.as_deref() != old_gid {
            diff.add("gid", old_gid, gid.as_deref());
        }
        if *new_members != old_members {
            diff.add("members", found.map(|_| old_members.join(", ")).as_deref(), Some(&new_members.join(", ")));
        }
        if found.is_some() && diff.attributes.is_empty() && !force {
            return None;
        }

        let mut arguments = vec![name.to_owned(), gid.unwrap_or_default(), format_flag(*system).to_owned()];
        arguments.extend(members.as_ref().map(|members| members.join(",")));
        Some(ResourceChange {
            made_parts: self.list_member_entries(new_members, &old_members),
            removed_parts: self.list_member_entries(&old_members, new_members),
            verb: if found.is_some() { OperationVerb::Change } else { OperationVerb::Create },
            title: format!("{} group {name}", if found.is_some() { "change" } else { "create" }),
            diff,
            action: OperationAction::call("group_set", arguments),
            brings: vec![Effect::Group(name.to_owned())],
            guards_access: (found.is_some() || members.is_some()) && self.may_cut_access(&old_members, facts),
            ..ResourceChange::default()
        })
    }

    /// The entries of the node's list for the `users` who are not among the `others`.
    fn list_member_entries(&self, users: &[String], others: &[String]) -> Vec<ResourceId> {
        users.iter().filter(|user| !others.contains(user)).map(|user| to_member_entry(user, self.name())).collect()
    }

    /// Rules of sshd and sudo can name any group, to admit its members or to refuse them.
    fn may_cut_access(&self, old_members: &[String], facts: &Facts) -> bool {
        let mut members = old_members.iter().chain(self.attributes.members.iter().flatten());
        access_paths::GROUPS.contains(&self.name()) || members.any(|user| *user == facts.ssh_user)
    }

    fn remove(&self, found: &GroupEntry, facts: &Facts) -> ResourceChange {
        ResourceChange {
            verb: OperationVerb::Remove,
            title: format!("remove group {}", self.name()),
            diff: ResourceDiff::of("gid", non_empty(&found.gid), None),
            action: OperationAction::call("group_remove", [self.name()]),
            guards_access: self.may_cut_access(&found.list_members(), facts),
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

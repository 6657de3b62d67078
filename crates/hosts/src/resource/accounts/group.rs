//! `group`: a local group, its number, and optionally its members.

use super::account_number::{read_account_id, warn_of_new_number};
use crate::common_methods;
use crate::resource::AttributeType::{Flag, Number, Texts};
use crate::resource::fact_simulation::simulate_answer;
use crate::resource::files::{file_access, path};
use crate::resource::*;

pub const KIND: ResourceKind = ResourceKind {
    name: "group",
    purpose: "Manages a local group.",
    naming: ResourceNaming { placeholder: "NAME", meaning: "the group's name" },
    attributes: ATTRIBUTES,
    build,
    join: None,
    facts: &[("group", &["state=absent", "state=present source gid members"]), ("owned_data", &["count list"])],
    footprint: |_| Footprint::without_paths(Reach::Accounts),
    tools: &[],
    failure: FailedChange::Partial,
    undo: UndoRule::Saves(|name| vec![NodeState::Value("group", name.to_owned())]),
    removal: Some(RemovalRule::by_ensure(RemovalTurn::Groups, RemovalGuard::Never)),
    mount_order: MountOrder::Owner,
};

const ATTRIBUTES: &[Attribute] = &[
    Attribute::ensure("`absent` removes the group"),
    Number.named("gid", "the group's number; if you change it, files keep the old number"),
    Flag.named("system", "`yes` creates a system group").defaults_to("no"),
    Texts
        .named("members", "the complete list of members; other users are removed from the group")
        .if_omitted("unchanged"),
];

#[derive(Debug)]
struct GroupResource {
    common: CommonAttributes,
    present: bool,
    gid: Option<i64>,
    system: bool,
    /// `None`: any members.
    members: Option<Vec<String>>,
}

fn build(from: &ResourceAttributes<'_>) -> Result<Arc<dyn Resource>, Problem> {
    check_account_name(from)?;
    let members = from.list("members")?.map(|mut members| {
        members.sort();
        members.dedup();
        members
    });
    Ok(Arc::new(GroupResource {
        common: from.common(from.name)?,
        present: from.present()?,
        gid: from.read_optional("gid", read_account_id)?,
        system: from.boolean("system")?.unwrap_or(false),
        members,
    }))
}

/// The kind of the list's entry for a user whom `members` has added. Its name is `USER: GROUP`.
pub const MEMBER: &str = "member";

pub fn to_member_entry(user: &str, group: &str) -> ResourceId {
    ResourceId::new(MEMBER, &format!("{user}: {group}"))
}

/// Whether a `group` has this user in its `members`. `None` if it has no such list.
pub fn has_member(group: &dyn Resource, user: &str) -> Option<bool> {
    Some(group.wanted().get("members")?.as_list()?.contains(&PlainValue::from(user)))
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

impl Resource for GroupResource {
    common_methods!("group");

    fn request_owned_data(&self) -> Option<FactRequest> {
        Some(FactRequest::new("owned_data", ["group", self.name()]))
    }

    fn requests(&self) -> Vec<FactRequest> {
        vec![self.request()]
    }

    fn wanted(&self) -> PlainValue {
        let mut wanted = PlainValue::from_iter([
            ("name", PlainValue::from(self.name())),
            ("ensure", PlainValue::from(if self.present { "present" } else { "absent" })),
        ]);
        if let Some(gid) = self.gid {
            wanted.set("gid", gid);
        }
        if let Some(members) = &self.members {
            wanted.set("members", members.iter().map(PlainValue::from).collect::<PlainValue>());
        }
        wanted
    }

    fn compare(&self, facts: &Facts, _effects: &PlannedEffects, force: bool) -> Result<Vec<ResourceChange>, Problem> {
        let fields = facts.known_fields(&self.request()).map_err(|words| path::unknown_state_problem(self, &words))?;
        let there = fields.text("state").as_deref() == Some("present");
        let mut diff = ResourceDiff::default();
        if !self.present {
            return Ok(if there { vec![self.remove(fields, facts)?] } else { Vec::new() });
        }
        if let Some(gid) = self.gid.map(|gid| gid.to_string())
            && fields.text("gid").as_ref() != Some(&gid)
        {
            diff = diff.attribute("gid", fields.text("gid"), Some(gid));
        }
        let mut found = read_members(fields);
        found.sort();
        if let Some(wanted) = self.members.as_ref().filter(|wanted| **wanted != found) {
            let before = there.then(|| found.join(", "));
            diff = diff.attribute("members", before, Some(wanted.join(", ")));
        }
        if there && diff.attributes.is_empty() && !force {
            return Ok(Vec::new());
        }
        self.must_be_local(fields)?;
        let gid = self.gid.map(|gid| gid.to_string()).unwrap_or_default();
        let mut words = vec![self.name(), &gid, if self.system { "yes" } else { "no" }];
        let joined = self.members.as_ref().map(|members| members.join(","));
        words.extend(joined.as_deref());

        let after = self.members.as_ref().unwrap_or(&found);
        let list_lacking = |all: &[String], others: &[String]| {
            all.iter().filter(|user| !others.contains(user)).map(|user| to_member_entry(user, self.name())).collect()
        };
        Ok(vec![ResourceChange {
            made_parts: list_lacking(after, &found),
            removed_parts: list_lacking(&found, after),
            verb: if there { OperationVerb::Change } else { OperationVerb::Create },
            title: format!("{} group {}", if there { "change" } else { "create" }, self.name()),
            diff,
            action: OperationAction::call("group_set", words),
            brings: vec![Effect::Group(self.name().to_owned())],
            guards_access: (there || self.members.is_some()) && self.may_cut_access(fields, facts),
            ..ResourceChange::default()
        }])
    }

    fn warn(&self, facts: &Facts) -> Option<Problem> {
        warn_of_new_number(
            self,
            "gid",
            &facts.known_fields(&self.request()).ok()?.text("gid")?,
            self.gid.filter(|_| self.present)?,
        )
    }

    fn simulate(&self, facts: &mut Facts) {
        simulate_answer(facts, &self.request(), &[("state", "absent")], |fields| {
            if !self.present {
                *fields = FactFields::from_pairs([("state", "absent")]);
                return;
            }
            fields.set("state", "present");
            fields.set("source", "files");
            if let Some(gid) = self.gid {
                fields.set("gid", gid.to_string());
            }
            if let Some(members) = &self.members {
                fields.set("members", members.join(","));
            }
        });
    }
}

impl GroupResource {
    fn request(&self) -> FactRequest {
        FactRequest::new("group", [self.common.name.as_str()])
    }

    fn must_be_local(&self, fields: &FactFields) -> Result<(), Problem> {
        must_be_local(self, fields)
    }

    /// Rules of sshd and sudo can name any group, to admit its members or to refuse them.
    fn may_cut_access(&self, fields: &FactFields, facts: &Facts) -> bool {
        file_access::GROUPS.contains(&self.name())
            || read_members(fields).iter().chain(self.members.iter().flatten()).any(|user| *user == facts.ssh_user)
    }

    fn remove(&self, fields: &FactFields, facts: &Facts) -> Result<ResourceChange, Problem> {
        self.must_be_local(fields)?;
        Ok(ResourceChange {
            verb: OperationVerb::Remove,
            title: format!("remove group {}", self.name()),
            diff: ResourceDiff::default().attribute("gid", fields.text("gid"), None),
            action: OperationAction::call("group_remove", [self.name()]),
            guards_access: self.may_cut_access(fields, facts),
            ..ResourceChange::default()
        })
    }
}

/// Refuses to change an account from a directory service.
pub fn must_be_local(resource: &dyn Resource, fields: &FactFields) -> Result<(), Problem> {
    if fields.text("source").as_deref() != Some("directory") {
        return Ok(());
    }
    Err(directory_service_problem(resource))
}

pub fn directory_service_problem(resource: &dyn Resource) -> Problem {
    let what = format!(
        "{} `{}` comes from a directory service (LDAP, SSSD or similar) and differs from the declaration",
        resource.kind(),
        resource.name()
    );
    path::add_place(resource, Problem::new(what))
        .help("change it in the directory service, or remove the attribute that differs from the data")
}

fn read_members(fields: &FactFields) -> Vec<String> {
    let members = fields.text("members").unwrap_or_default();
    members.split(',').filter(|name| !name.is_empty()).map(str::to_owned).collect()
}

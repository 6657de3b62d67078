//! Compares a `user` with the account on the node, and builds the changes: one for the account, and one for its
//! password.
//!
//! The "parts" of a user are its SSH keys and group memberships. The node records which of them suil has added.

use super::authorized_key::{self, find_key_user};
use super::group::{self, directory_service_problem};
use super::user_attributes::UserAttributes;
use super::user_fact::{Account, GeneratedKey, UNREADABLE, UserFact, UserState};
use super::user_login::{HomeStep, ShellState, build_process_check, check_login_shell, plan_home, refuses_logins};
use crate::resource::shared::node_memory::{MEMBERSHIP, NodeMemory};
use crate::resource::shared::path::unknown_state_problem;
use crate::resource::shared::*;
use crate::resource::storage::mounts_below::check_leaving_home;
use indexmap::IndexMap;
use suil_base::core::digest;

pub struct UserComparison<'a> {
    pub user: &'a dyn Resource,
    pub wanted: UserAttributes,
    pub fact: UserFact,
    /// `None` if the user does not exist.
    pub account: Option<Account>,
    pub facts: &'a Facts,
    pub effects: &'a PlannedEffects,
}

/// The arguments of `user_set` in `collector/accounts/account.sh`. Saved plans depend on their order.
#[derive(serde::Serialize)]
struct UserSet<'a> {
    /// The attributes to set.
    #[serde(flatten)]
    values: IndexMap<&'static str, String>,
    only_groups: bool,
    /// The groups that the user leaves.
    not_groups: Option<&'a [String]>,
    /// Generates a key pair on the node.
    ssh_key: bool,
    system: bool,
    /// For a new user: `yes` or `no`.
    create_home: Option<&'static str>,
    /// `home` changes only in `/etc/passwd`, and no folder is moved.
    keep_home: bool,
    /// Creates the missing home folder of an existing user.
    make_home: bool,
    /// Accepts a missing shell, because a later operation installs it.
    late_shell: bool,
    /// Opens an account that a failed removal has locked.
    unlock: bool,
}

impl UserComparison<'_> {
    pub fn list_changes(&self, force: bool) -> Result<Vec<ResourceChange>, Problem> {
        let mut changes = match (self.wanted.ensure, &self.account) {
            (Ensure::Absent, None) => Vec::new(),
            (Ensure::Absent, Some(account)) => vec![self.remove(account)?],
            (Ensure::Present, _) => {
                let changes = [self.change_account(force)?, self.change_password(force)?, self.unlock_key_login()];
                changes.into_iter().flatten().collect()
            }
        };

        if !changes.is_empty() && matches!(self.fact.state, UserState::Directory { .. }) {
            return Err(directory_service_problem(self.user));
        }
        // A change of the account that suil logs in as could lock suil out, so a new login is tested after it.
        for change in &mut changes {
            change.guards_access = self.account.is_some() && self.facts.ssh_user == self.user.name();
        }
        Ok(changes)
    }

    fn change_account(&self, force: bool) -> Result<Option<ResourceChange>, Problem> {
        let (name, is_new) = (self.user.name(), self.account.is_none());
        let shell_state =
            check_login_shell(self.user, self.wanted.shell.as_deref(), self.fact.shell_file, self.effects)?;
        let home_step = self.plan_and_check_home()?;
        let diff = self.diff_account(home_step)?;
        if !is_new && diff.attributes.is_empty() && !force {
            return Ok(None);
        }

        let mut change = ResourceChange {
            verb: if is_new { OperationVerb::Create } else { OperationVerb::Change },
            title: format!("{} user {name}", if is_new { "create" } else { "change" }),
            action: OperationAction::call_with("user_set", name, &self.list_arguments(&diff, home_step, shell_state)),
            brings: vec![Effect::User(name.to_owned())],
            ..ResourceChange::default()
        };
        match &self.account {
            None => self.add_effects_of_creation(&mut change),
            Some(account) => {
                change.obstacles.extend(build_process_check(&diff, &account.entry.uid, self.effects));
                change.revokes = self.list_lost_access(account);
            }
        }

        if shell_state == ShellState::InstalledEarlier && self.sets_attribute(&diff, "shell") {
            let note = self.wanted.shell.as_ref().map(|path| format!("{path} must come with an earlier operation"));
            change.judged_then = note.map(ChangeNote::Precondition);
        }
        if diff.has("groups") {
            change.made_parts = self.list_memberships(&self.new_groups(), self.old_groups());
            change.removed_parts = self.list_memberships(self.old_groups(), &self.new_groups());
        }
        if diff.has("ssh_key") {
            change.undo.stays.push((format!("the ssh key of {name}"), "others may know it by now"));
        }
        Ok(Some(ResourceChange { diff, ..change }))
    }

    /// Decides what happens to the home of an existing local user, and refuses to move a home that contains a mount.
    fn plan_and_check_home(&self) -> Result<Option<HomeStep>, Problem> {
        let UserState::Local(account) = &self.fact.state else { return Ok(None) };
        let new_home = self.wanted.home.as_deref();

        let step = if self.wanted.creates_home() { plan_home(self.user, new_home, account)? } else { None };
        if step == Some(HomeStep::Move) {
            check_leaving_home(self.user, &account.entry.home, new_home, self.facts, self.effects)?;
        }
        Ok(step)
    }

    /// Lists all differences except the password.
    fn diff_account(&self, home_step: Option<HomeStep>) -> Result<ResourceDiff, Problem> {
        let (wanted, account) = (&self.wanted, self.account.as_ref());
        let entry = account.map(|account| &account.entry);
        let mut diff = ResourceDiff::default();

        if let Some(uid) = wanted.uid.map(|uid| uid.to_string())
            && entry.is_none_or(|entry| entry.uid != uid)
        {
            diff.add("uid", entry.map(|entry| entry.uid.as_str()), Some(&uid));
        }
        if let Some(group) = &wanted.group
            && entry.is_none_or(|entry| entry.group != *group && entry.gid != *group)
        {
            diff.add("group", entry.map(|entry| entry.group.as_str()), Some(group));
        }
        diff.attributes.extend(self.diff_groups());
        // Plain attributes, such as `shell`, are compared as they are written.
        diff.attributes.extend(wanted.list_plain().iter().filter_map(|attribute| attribute.diff(entry)));

        let limits = wanted.limits.diff(account);
        diff.attributes.extend(limits.ok_or_else(|| unknown_state_problem(self.user, "/etc/shadow cannot be read"))?);
        match account.map_or(GeneratedKey::No, |account| account.ssh_key) {
            _ if !wanted.create_ssh_key => {}
            GeneratedKey::Yes => {}
            GeneratedKey::No => diff.add("ssh_key", None, Some("made on the node")),
            GeneratedKey::Unreadable => return Err(unknown_state_problem(self.user, "the home folder cannot be read")),
        }

        if let Some((step, entry)) = home_step.zip(entry) {
            diff.attributes.push(step.describe(&entry.home, wanted.home.as_deref().unwrap_or(&entry.home)));
        }
        // A new user takes over the home folder that a removed account has left, unless it belongs to root.
        // `owner` is the uid of that folder's owner, or empty if there is no folder.
        if let UserState::Absent { old_home: owner } = &self.fact.state
            && wanted.creates_home()
            && !["", "0"].contains(&owner.as_str())
        {
            let before = format!("exists, of the user with the number {owner}");
            diff.add("home folder", Some(&before), Some(&format!("belongs to {}", self.user.name())));
        }
        if account.is_some_and(|account| account.locked) {
            diff.add("login", Some("locked by a removal that failed"), Some("open"));
        }
        Ok(diff)
    }

    fn diff_groups(&self) -> Option<AttributeDiff> {
        let (before, after) = (self.old_groups(), self.new_groups());

        // The primary group counts as a membership and is not added again.
        let is_primary = |name: &String| self.account.as_ref().is_some_and(|account| account.entry.group == *name);
        let mut names = before.iter().chain(&after).filter(|name| !is_primary(name));
        let differs = names.any(|name| before.contains(name) != after.contains(name));

        let before = self.account.as_ref().map(|_| before.join(", "));
        differs.then(|| AttributeDiff::new("groups", before.as_deref(), Some(&after.join(", "))))
    }

    fn old_groups(&self) -> &[String] {
        self.account.as_ref().map_or(&[], |account| &account.groups)
    }

    fn new_groups(&self) -> Vec<String> {
        self.wanted.list_groups_after(self.old_groups())
    }

    /// Returns the ids of the user's memberships in `groups`, leaving out the groups in `except`.
    fn list_memberships(&self, groups: &[String], except: &[String]) -> Vec<ResourceId> {
        let groups = groups.iter().filter(|group| !except.contains(group));
        groups.map(|group| to_membership_id(self.user.name(), group)).collect()
    }

    /// True if the change sets this attribute: all attributes for a new user or a forced change, otherwise those in `diff`.
    fn sets_attribute(&self, diff: &ResourceDiff, attribute: &str) -> bool {
        // Only a forced change has an empty diff.
        self.account.is_none() || diff.attributes.is_empty() || diff.has(attribute)
    }

    fn list_arguments(&self, diff: &ResourceDiff, home_step: Option<HomeStep>, shell_state: ShellState) -> UserSet<'_> {
        let (wanted, is_new) = (&self.wanted, self.account.is_none());
        let mut values = IndexMap::new();
        values.extend(wanted.uid.map(|uid| ("uid", uid.to_string())));
        values.extend(wanted.group.clone().map(|group| ("group", group)));
        values.extend(wanted.groups.as_ref().map(|groups| ("groups", groups.join(","))));
        values.extend(wanted.list_plain().iter().filter_map(|plain| Some((plain.name, plain.wanted?.to_owned()))));
        values.extend(wanted.limits.list_arguments());
        values.retain(|name, _| self.sets_attribute(diff, name));

        let leaves_group = diff.has("groups") && self.old_groups().iter().any(|name| wanted.not_groups.contains(name));
        let changes_home = !is_new && values.contains_key("home");
        UserSet {
            values,
            only_groups: wanted.has_exact_groups() && (is_new || diff.has("groups")),
            not_groups: (leaves_group && !wanted.has_exact_groups()).then_some(&wanted.not_groups),
            ssh_key: diff.has("ssh_key"),
            system: is_new && wanted.system,
            create_home: is_new.then(|| format_flag(wanted.creates_home())),
            keep_home: changes_home && !wanted.creates_home(),
            make_home: !changes_home && home_step == Some(HomeStep::Create),
            late_shell: shell_state == ShellState::InstalledLater && self.sets_attribute(diff, "shell"),
            unlock: self.account.as_ref().is_some_and(|account| account.locked),
        }
    }

    fn add_effects_of_creation(&self, change: &mut ResourceChange) {
        let name = self.user.name();
        // Without `group`, the user gets a group of the same name.
        if self.wanted.group.is_none() {
            change.brings.push(Effect::Group(name.to_owned()));
        }
        if self.wanted.creates_home() {
            let home = self.wanted.home.clone().unwrap_or_else(|| format!("/home/{name}"));
            change.brings.extend([Effect::Path(home.clone()), Effect::Home(home.clone())]);
            change.undo.stays.push((home, "it may hold data"));
        }
    }

    /// The credentials that the account loses, apart from its password.
    fn list_lost_access(&self, account: &Account) -> Vec<Revocation> {
        // `group` may be the number of the present primary group, which is then kept.
        let new_primary = self.wanted.group.as_ref().filter(|group| **group != account.entry.gid);
        let mut kept_groups = self.new_groups();
        kept_groups.push(new_primary.unwrap_or(&account.entry.group).clone());

        let lost_groups = account.groups.iter().filter(|group| !kept_groups.contains(group));
        let mut lost = Vec::from_iter(lost_groups.map(|group| format!("the `{group}` group membership")));
        if !refuses_logins(&account.entry.shell) && self.wanted.shell.as_deref().is_some_and(refuses_logins) {
            lost.push("the login shell".to_owned());
        }
        if self.wanted.limits.expires_earlier(account) {
            lost.push("the old expiry date".to_owned());
        }
        lost.iter().map(|thing| Revocation::of_user(thing, self.user.name())).collect()
    }

    fn change_password(&self, force: bool) -> Result<Option<ResourceChange>, Problem> {
        let Some(hash) = &self.wanted.password else { return Ok(None) };
        let mut change = self.set_password(hash);
        // Only a local account has an old password to compare with.
        let UserState::Local(Account { password: old_digest, .. }) = &self.fact.state else { return Ok(Some(change)) };

        if old_digest == UNREADABLE {
            return Err(unknown_state_problem(self.user, "/etc/shadow cannot be read"));
        }
        if has_other_password(old_digest, hash) {
            change.revokes.push(Revocation::of_user("the old password", self.user.name()));
        }
        Ok((force || *old_digest != digest::sha256(hash.as_bytes())).then_some(change))
    }

    /// Repairs an account that an older suil created with `!` as its password, if sshd refuses its keys for that reason.
    /// An account that others created may be locked on purpose.
    fn unlock_key_login(&self) -> Option<ResourceChange> {
        let is_refused = self.wanted.password.is_none() && self.account.as_ref()?.keys_refused;
        (is_refused && NodeMemory::read(self.facts).managed.is_made(&self.user.id())).then(|| ResourceChange {
            title: format!("let {} log in with keys", self.user.name()),
            diff: ResourceDiff::of("login", Some("locked"), Some("with keys only")),
            ..self.set_password("*")
        })
    }

    /// The hash is passed in a file of the session's private folder, since all users of the node can read the arguments
    /// of processes.
    fn set_password(&self, hash: &str) -> ResourceChange {
        let line = format!("{}:{hash}\n", self.user.name());
        let after = format!("sha256 {:.12}", digest::sha256(hash.as_bytes()));
        ResourceChange {
            title: format!("set the password of {}", self.user.name()),
            diff: ResourceDiff::of("password", self.account.as_ref().map(|_| "another one"), Some(&after)),
            action: OperationAction::script("user_password \"$1\"\n")
                .with_upload(FileContent::Bytes(line.into_bytes().into()), None),
            ..ResourceChange::default()
        }
    }

    fn remove(&self, account: &Account) -> Result<ResourceChange, Problem> {
        let (name, removes_home) = (self.user.name(), self.wanted.remove_home);
        let mut diff = ResourceDiff::of("uid", Some(&account.entry.uid), None);
        if removes_home {
            check_leaving_home(self.user, &account.entry.home, None, self.facts, self.effects)?;
            diff.add("home", Some(&account.entry.home), None);
        }

        // The node's records of the user's keys and memberships are removed with the user.
        let managed = &NodeMemory::read(self.facts).managed;
        let belongs_to_user = |id: &&ResourceId| {
            [authorized_key::KIND.name, MEMBERSHIP, group::MEMBER].contains(&id.kind())
                && find_key_user(id.name()) == name
        };
        Ok(ResourceChange {
            removed_parts: managed.iter().map(|(id, _)| id).filter(belongs_to_user).cloned().collect(),
            verb: OperationVerb::Remove,
            title: format!("remove user {name}"),
            diff,
            revokes: vec![Revocation::of_user("the account", name)],
            action: OperationAction::call("user_remove", [name, format_flag(removes_home)]),
            undo: if removes_home { Undo::of_removals() } else { Undo::default() },
            ..ResourceChange::default()
        })
    }
}

/// The id under which the node records that suil has added `user` to `group`.
pub fn to_membership_id(user: &str, group: &str) -> ResourceId {
    ResourceId::new(MEMBERSHIP, &format!("{user}: {group}"))
}

/// True if the account has a usable password other than `hash`. The node reports only the sha256 of its current hash.
fn has_other_password(old_digest: &str, hash: &str) -> bool {
    let locked = format!("!{hash}");
    // With one of the first five values, the account has no usable password.
    let same_or_none = ["", "!", "!!", "*", "!*", hash, &locked];
    let has_no_hash = old_digest == "none";
    !has_no_hash && same_or_none.iter().all(|other| digest::sha256(other.as_bytes()) != old_digest)
}

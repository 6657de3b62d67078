//! `user`: a local account, its groups and its password hash.
//!
//! This file connects the attributes (`user_attributes.rs`) and the node's answer (`user_fact.rs`) to their comparison
//! (`user_change.rs`). A user's SSH keys and group memberships are its "parts": the node records which of them suil has added.

use super::account_number::warn_of_new_number;
use super::group::check_account_name;
use super::keys_fact::read_keys;
use super::owned_data::OwnedDataFact;
use super::user_attributes::UserAttributes;
use super::user_change::{UserComparison, to_membership_id};
use super::user_fact::{Account, GeneratedKey, PasswdEntry, ShellFile, UserFact, UserState};
use super::{authorized_key, group, key_removal};
use crate::impl_declared;
use crate::resource::shared::node_memory::NodeMemory;
use crate::resource::shared::path::{self, ContentDetail, PathState, PathType};
use crate::resource::shared::*;
use crate::resource::storage::mounts_below;
use suil_base::core::digest;

pub const KIND: ResourceKind = ResourceKind {
    name: "user",
    purpose: "Manages a local user.",
    naming: ResourceNaming { placeholder: "NAME", meaning: "the user's login name" },
    attributes: UserAttributes::TABLE,
    build,
    join: None,
    footprint: |_| Footprint::without_paths(Reach::Accounts),
    tools: &[],
    failure: FailedChange::Partial,
    undo: UndoRule::Saves(|name| vec![NodeState::Value("user", name.to_owned())]),
    // A user who has left the data can be pruned, unless suil needs that user to log in.
    removal: Some(RemovalRule::by_ensure(RemovalTurn::Users, RemovalGuard::Login(is_login_user))),
    mount_order: MountOrder::Owner,
};

pub struct UserResource {
    common: CommonAttributes,
    pub attributes: UserAttributes,
}

impl std::fmt::Debug for UserResource {
    /// Never prints the hash.
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "User({})", self.common.name)
    }
}

fn build(from: &ResourceAttributes<'_>) -> BuiltResource {
    check_account_name(from)?;
    let mut attributes = UserAttributes::read(from)?;

    if let Some(both) = attributes.groups.iter().flatten().find(|name| attributes.not_groups.contains(name)) {
        return Err(from
            .problem(&format!("`{both}` is in `groups` and in `not_groups`"))
            .about_attribute("groups")
            .about_attribute("not_groups")
            .expected("expected it in one of them"));
    }
    if attributes.ensure.is_absent() && from.name == "root" {
        return Err(from.problem("root cannot be removed").expected("expected another user"));
    }

    // Without `not_groups`, its condition has no effect, so the node need not be asked about that path.
    if attributes.not_groups.is_empty() {
        attributes.not_groups_if = None;
    }
    Ok(Arc::new(UserResource { common: from.common(from.name)?, attributes }))
}

/// `None` for a resource of another kind.
pub fn find_user_attributes(resource: &dyn Resource) -> Option<&UserAttributes> {
    resource.downcast::<UserResource>().map(|user| &user.attributes)
}

/// Returns the uid that a `user` resource currently has on the node.
pub fn find_uid(user: &dyn Resource, facts: &Facts) -> Option<u32> {
    user.downcast::<UserResource>()?.read_account(facts)?.entry.uid.parse().ok()
}

/// Returns the home that a `user` resource currently has on the node.
pub fn find_home(user: &dyn Resource, facts: &Facts) -> Option<String> {
    Some(user.downcast::<UserResource>()?.read_account(facts)?.entry.home)
}

pub fn to_user_id(name: &str) -> ResourceId {
    ResourceId::new(KIND.name, name)
}

/// True for the name of a user that suil logs in as, or becomes.
fn is_login_user(name: &str, ssh_user: &str) -> bool {
    name == ssh_user || name == "root"
}

impl_declared!(UserResource, KIND.name);

impl Resource for UserResource {
    fn is_wanted(&self) -> bool {
        self.attributes.ensure.is_present()
    }

    fn list_dependencies(&self) -> Vec<ResourceId> {
        let UserAttributes { group, groups, .. } = &self.attributes;
        let names = group.iter().chain(groups.iter().flatten());
        if self.is_wanted() { names.map(|name| ResourceId::new(group::KIND.name, name)).collect() } else { Vec::new() }
    }

    fn tools(&self) -> Vec<&'static str> {
        if self.is_wanted() { Vec::new() } else { vec!["awk"] }
    }

    fn request_verification(&self) -> Option<FactRequest> {
        self.has_exclusive_keys().then(|| key_removal::request_keys(self.name()))
    }

    /// With `only_keys`, reports keys that sshd finds in a file that suil does not write.
    fn verify(&self, facts: &Facts) -> Option<LastingDifference> {
        let fault = match facts.get(&self.request_verification()?)? {
            FactAnswer::Unknown(reason) => format!("its keys cannot be read: {reason}"),
            FactAnswer::Known(_) => {
                let managed_keys = key_removal::list_keys(facts, self.name());
                let is_unlisted = |body: &str| managed_keys.iter().all(|(_, line)| !line.contains(body));
                format!("sshd finds other keys in {}", read_keys(facts, self.name())?.find_other_file(is_unlisted)?)
            }
        };

        let problem =
            Problem::new(format!("user `{}` should have only the keys in the data, but {fault}", self.name()));
        let problem = path::add_place(self, problem.help("add these keys to the data, or remove them from that file"));
        Some(LastingDifference { problem, subjects: vec![self.name().to_owned()], ..LastingDifference::default() })
    }

    fn requests(&self) -> Vec<FactRequest> {
        let UserAttributes { not_groups_if, home, remove_home, .. } = &self.attributes;
        let mut requests = vec![self.request()];
        requests.extend(not_groups_if.as_ref().map(|path| path::request_path(path, ContentDetail::Nothing)));

        // A home that is moved or deleted must not contain a mount point.
        let new_home = if self.is_wanted() { home.as_deref() } else { None };
        let deletes_home = !self.is_wanted() && *remove_home;
        if new_home.is_some() || deletes_home {
            requests.push(mounts_below::request_home_mounts(self.name(), new_home));
        }
        requests
    }

    fn wanted(&self) -> PlainValue {
        let mut wanted = self.attributes.to_named_wanted("name", self.name());
        // `only_groups` has no effect without `groups`.
        if self.attributes.groups.is_some() {
            wanted.set("only_groups", self.attributes.only_groups);
        }
        wanted
    }

    fn compare(&self, facts: &Facts, effects: &PlannedEffects, force: bool) -> Result<Vec<ResourceChange>, Problem> {
        let fact: UserFact = facts.require(self, &self.request())?;
        let account = fact.to_account();

        // `resolve_attributes` adds the groups that have left `groups` to `not_groups`. The user stays in such a group
        // if the group's own `members` name the user.
        let mut wanted = self.resolve_attributes(account.as_ref(), facts)?;
        let is_in_not_groups = |group: &String| self.attributes.not_groups.contains(group);
        wanted.not_groups.retain(|group| is_in_not_groups(group) || !self.is_declared_member(group, effects));

        UserComparison { user: self, wanted, fact, account, facts, effects }.list_changes(force)
    }

    fn warn(&self, facts: &Facts) -> Option<Problem> {
        warn_of_new_number(self, "uid", &self.read_account(facts)?.entry.uid, self.attributes.uid?)
    }

    fn simulate(&self, facts: &mut Facts) {
        let account = self.read_account(facts);
        let wanted = self.resolve_attributes(account.as_ref(), facts).unwrap_or_else(|_| self.attributes.clone());

        let state = match wanted.ensure {
            Ensure::Present => UserState::Local(simulate_account(self.name(), &wanted, account)),
            Ensure::Absent => UserState::Absent { old_home: String::new() },
        };
        facts.put(&self.request(), &UserFact { shell_file: self.is_wanted().then_some(ShellFile::Program), state });
    }

    fn as_account(&self) -> Option<&dyn AccountRules> {
        Some(self)
    }
}

impl AccountRules for UserResource {
    fn request_owned_data(&self) -> FactRequest {
        OwnedDataFact::request(self)
    }

    fn part_requests(&self) -> Vec<FactRequest> {
        self.is_wanted().then(|| key_removal::request_keys(self.name())).into_iter().collect()
    }

    fn list_parts(&self, facts: &Facts) -> Vec<ResourceId> {
        let keys = key_removal::list_keys(facts, self.name()).into_iter();
        let keys = keys.map(|(name, _)| ResourceId::new(authorized_key::KIND.name, &name));
        keys.chain(self.list_undeclared_memberships(facts)).collect()
    }

    /// The parts that suil's own login needs: the memberships that let the user become root, and the SSH key.
    fn list_login_parts(&self, facts: &Facts) -> Vec<ResourceId> {
        if self.name() != facts.ssh_user {
            return Vec::new();
        }

        let mut parts = Vec::from_iter(access_paths::GROUPS.iter().map(|group| to_membership_id(self.name(), group)));
        // If the user has several keys, suil cannot tell which key it logs in with.
        if let [(only_key, _)] = key_removal::list_keys(facts, self.name()).as_slice() {
            parts.push(ResourceId::new(authorized_key::KIND.name, only_key));
        }
        parts
    }

    fn has_exclusive_keys(&self) -> bool {
        self.is_wanted() && self.attributes.only_keys
    }
}

impl UserResource {
    fn request(&self) -> FactRequest {
        let UserAttributes { home, shell, initial_shell, .. } = &self.attributes;
        let shell = shell.as_deref().or(initial_shell.as_deref());
        FactRequest::typed::<UserFact>("user", [self.name(), home.as_deref().unwrap_or(""), shell.unwrap_or("")])
    }

    fn read_account(&self, facts: &Facts) -> Option<Account> {
        facts.read::<UserFact>(&self.request()).ok()?.to_account()
    }

    /// Adapts the attributes to this node. A new user gets `initial_shell`. An existing user is also removed from the
    /// groups that suil added earlier and that are no longer in `groups`.
    fn resolve_attributes(&self, account: Option<&Account>, facts: &Facts) -> Result<UserAttributes, Problem> {
        let managed = &NodeMemory::read(facts).managed;
        let mut wanted = self.attributes.clone();

        // `not_groups` applies only if the path exists, and suil is not known to have created it.
        if let Some(condition) = &wanted.not_groups_if {
            let state: PathState = facts.require(self, &path::request_path(condition, ContentDetail::Nothing))?;
            if state.kind == PathType::Missing || managed.has_made_path(condition) {
                wanted.not_groups.clear();
            }
        }

        let Some(account) = account else {
            wanted.shell = wanted.shell.or(wanted.initial_shell.take());
            return Ok(wanted);
        };
        for group in &account.groups {
            let has_left_data = wanted.groups.as_ref().is_some_and(|groups| !groups.contains(group));
            let was_added_by_suil = managed.is_made(&to_membership_id(self.name(), group));
            if has_left_data && was_added_by_suil && !wanted.not_groups.contains(group) {
                wanted.not_groups.push(group.clone());
            }
        }
        Ok(wanted)
    }

    /// True if a `group` resource with this name has the user in its `members`.
    fn is_declared_member(&self, group: &str, effects: &PlannedEffects) -> bool {
        let mut declared = effects.declared.iter().filter(|resource| resource.name() == group);
        declared.any(|resource| group::has_member(&**resource, self.name()) == Some(true))
    }

    /// The memberships that a local user keeps after the run, although they are not in `groups`.
    fn list_undeclared_memberships(&self, facts: &Facts) -> Vec<ResourceId> {
        let state = facts.read(&self.request()).map(|fact: UserFact| fact.state);
        let (Some(groups), Ok(UserState::Local(account))) = (&self.attributes.groups, state) else { return Vec::new() };

        let wanted = self.resolve_attributes(Some(&account), facts).unwrap_or_else(|_| self.attributes.clone());
        let primary = wanted.group.as_ref().unwrap_or(&account.entry.group);
        let kept_groups = wanted.list_groups_after(&account.groups);
        let undeclared = kept_groups.iter().filter(|group| !groups.contains(group) && *group != primary);
        undeclared.map(|group| to_membership_id(self.name(), group)).collect()
    }
}

/// Returns the account as the node would report it after the change.
fn simulate_account(name: &str, wanted: &UserAttributes, old_account: Option<Account>) -> Account {
    let mut account = old_account.unwrap_or_else(|| Account {
        entry: PasswdEntry { home: format!("/home/{name}"), group: name.to_owned(), ..PasswdEntry::default() },
        ..Account::default()
    });

    // Plain attributes, such as `shell`, are set as they are written.
    wanted.list_plain().iter().for_each(|attribute| attribute.simulate(&mut account.entry));
    if let Some(uid) = wanted.uid {
        account.entry.uid = uid.to_string();
    }
    if let Some(group) = &wanted.group {
        account.entry.group.clone_from(group);
        if group.bytes().all(|byte| byte.is_ascii_digit()) {
            account.entry.gid.clone_from(group);
        }
    }

    wanted.limits.simulate(&mut account);
    Account {
        groups: wanted.list_groups_after(&account.groups),
        // The node reports only the sha256 of a password hash.
        password: wanted.password.as_ref().map_or(account.password, |hash| digest::sha256(hash.as_bytes())),
        home_folder: if wanted.creates_home() { Some(true) } else { account.home_folder },
        ssh_key: if wanted.create_ssh_key { GeneratedKey::Yes } else { account.ssh_key },
        locked: false,
        keys_refused: false,
        ..account
    }
}

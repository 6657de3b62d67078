//! `user`: a local account, its groups and its password hash.

use super::account_limits::AccountLimits;
use super::account_number::{read_account_id, warn_of_new_number};
use super::authorized_key::find_key_user;
use super::group::{check_account_name, must_be_local};
use super::user_login::{HomeStep, HomeWish, ShellState, ask_for_services, check_login_shell, refuses_logins};
use super::{authorized_key, group, key_removal};
use crate::common_methods;
use crate::resource::AttributeType::{Flag, Number, Text, Texts};
use crate::resource::fact_simulation::simulate_answer;
use crate::resource::files::path::{self, ContentDetail, PathState, PathType};
use crate::resource::node_memory::{MEMBERSHIP, NodeMemory};
use crate::resource::storage::mounts_below;
use crate::resource::*;
use suil_base::core::digest;

pub const KIND: ResourceKind = ResourceKind {
    name: "user",
    purpose: "Manages a local user.",
    naming: ResourceNaming { placeholder: "NAME", meaning: "the user's login name" },
    attributes: ATTRIBUTES,
    build,
    join: None,
    facts: &[(
        "user",
        &[
            "state=absent shell_file old_home",
            "state=present source=directory uid gid group id comment home shell password shell_file",
            "state=present source=files uid gid group groups comment home shell password \
                 home_folder new_home shell_file locked expires password_days ssh_key keys_refused",
        ],
    )],
    footprint: |_| Footprint::without_paths(Reach::Accounts),
    tools: &[],
    failure: FailedChange::Partial,
    undo: UndoRule::Saves(|name| vec![NodeState::Value("user", name.to_owned())]),
    removal: Some(RemovalRule::by_ensure(RemovalTurn::Users, RemovalGuard::Login(is_login_user))),
    mount_order: MountOrder::Owner,
};

const ATTRIBUTES: &[Attribute] = &[
    Attribute::ensure("`absent` removes the user, but keeps the home"),
    Number.named("uid", "the user's number"),
    Text.named("group", "the primary group, as a name or number"),
    Texts.named("groups", "further groups to add the user to"),
    Flag.named("only_groups", "`yes` removes the user from every group that is not in `groups`").defaults_to("no"),
    Texts.named("not_groups", "groups to remove the user from"),
    Text.named("not_groups_if", "a path that must exist for `not_groups` to apply").for_stock_modules(),
    Text.named("comment", "the user's full name, or another description"),
    Text.named("home", "the absolute path of the home"),
    Text.named("shell", "the login shell, such as `/bin/bash`"),
    Text.named("initial_shell", "the shell for a new user; an existing user's shell is kept").for_stock_modules(),
    Text.named("password", "the password's hash as in `/etc/shadow`, `\"!\"` to lock it, or `\"*\"` for no password")
        .if_omitted("unchanged, or `\"*\"` if new"),
    Flag.named("system", "`yes` creates a system account").defaults_to("no"),
    Flag.named("create_home", "whether suil creates the home").if_omitted("`yes`, except for a system account"),
    Flag.named("remove_home", "`yes` lets `ensure: absent` delete the home too").defaults_to("no"),
    Text.named("expires", "the date from which the account is disabled, such as `2030-12-31`, or `never`"),
    Number.named("password_days", "the password's maximum age in days; `99999` means no limit"),
    Flag.named("create_ssh_key", "`yes` generates `~/.ssh/id_ed25519` on the node, without a passphrase")
        .defaults_to("no"),
    Flag.named("only_keys", "`yes` removes every SSH key for which the data has no `authorized_key`").defaults_to("no"),
];

#[derive(Clone)]
struct UserResource {
    common: CommonAttributes,
    present: bool,
    uid: Option<i64>,
    group: Option<String>,
    groups: Option<Vec<String>>,
    /// True if the user must not be in other groups than `groups`.
    only_groups: bool,
    /// Groups that the user is removed from.
    not_groups: Vec<String>,
    /// The user is removed from them only if this path exists.
    not_groups_if: Option<String>,
    comment: Option<String>,
    home: Option<String>,
    shell: Option<String>,
    /// The shell of a new account, unless `shell` is set.
    initial_shell: Option<String>,
    /// The hash, as in /etc/shadow.
    password: Option<String>,
    system: bool,
    create_home: bool,
    remove_home: bool,
    limits: AccountLimits,
    /// True if the user must have an SSH key. The node makes it.
    create_ssh_key: bool,
    /// True if only the keys in the data may log in.
    only_keys: bool,
}

impl std::fmt::Debug for UserResource {
    /// Never prints the hash.
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "User({})", self.common.name)
    }
}

fn build(from: &ResourceAttributes<'_>) -> Result<Arc<dyn Resource>, Problem> {
    check_account_name(from)?;
    let no_colon = |key: &str| match from.line(key)? {
        Some(text) if text.contains(':') => {
            Err(from.attribute_problem(key, "contains a colon").expected("expected text without colons"))
        }
        Some(text) if text.contains(char::is_control) => Err(from
            .attribute_problem(key, "contains a tab or another control character")
            .expected("expected plain text")),
        text => Ok(text),
    };
    let path = |key: &str| no_colon(key)?.map(|path| from.absolute_path(&format!("`{key}`"), &path)).transpose();
    let read_group_names = |key: &str| {
        let names = from.list(key)?;
        match names.iter().flatten().find(|name| name.is_empty() || name.contains([',', ':', '\n'])) {
            Some(bad) => Err(from
                .attribute_problem(key, &format!("contains `{}`", bad.escape_debug()))
                .expected("expected names of groups")),
            None => Ok(names),
        }
    };
    let groups = read_group_names("groups")?;
    let not_groups = read_group_names("not_groups")?.unwrap_or_default();
    if let Some(both) = groups.iter().flatten().find(|name| not_groups.contains(name)) {
        return Err(from
            .problem(&format!("`{both}` is in `groups` and in `not_groups`"))
            .about_attribute("groups")
            .about_attribute("not_groups")
            .expected("expected it in one of them"));
    }
    let password = no_colon("password")?;
    if let Some(hash) = &password
        && !hash.starts_with(['$', '!', '*', '_'])
        && hash != suil_base::data::secret::NO_KEY
    {
        return Err(from
            .attribute_problem("password", "is not a hash")
            .expected("expected a hash as `openssl passwd -6` prints it, `!` or `*`")
            .help("for the password itself, use `plain_password`"));
    }
    let present = from.present()?;
    if !present && from.name == "root" {
        return Err(from.problem("root cannot be removed").expected("expected another user"));
    }
    let system = from.boolean("system")?.unwrap_or(false);
    Ok(Arc::new(UserResource {
        common: from.common(from.name)?,
        present,
        uid: read_account_id(from, "uid")?,
        group: from.account("group")?,
        groups,
        only_groups: from.boolean("only_groups")?.unwrap_or(false),
        not_groups,
        not_groups_if: path("not_groups_if")?,
        comment: no_colon("comment")?,
        home: path("home")?,
        shell: path("shell")?,
        initial_shell: path("initial_shell")?,
        password,
        system,
        create_home: from.boolean("create_home")?.unwrap_or(!system),
        remove_home: from.boolean("remove_home")?.unwrap_or(false),
        limits: AccountLimits::read(from)?,
        create_ssh_key: from.boolean("create_ssh_key")?.unwrap_or(false),
        only_keys: from.boolean("only_keys")?.unwrap_or(false),
    }))
}

pub fn to_user_id(name: &str) -> ResourceId {
    ResourceId::new(KIND.name, name)
}

pub fn to_membership_id(user: &str, group: &str) -> ResourceId {
    ResourceId::new(MEMBERSHIP, &format!("{user}: {group}"))
}

/// True for the name of a user that suil logs in as, or becomes.
fn is_login_user(name: &str, ssh_user: &str) -> bool {
    name == ssh_user || name == "root"
}

impl Resource for UserResource {
    common_methods!("user");

    fn list_dependencies(&self) -> Vec<ResourceId> {
        let groups = self.group.iter().chain(self.groups.iter().flatten()).filter(|_| self.present);
        groups.map(|name| ResourceId::new(group::KIND.name, name)).collect()
    }

    fn tools(&self) -> Vec<&'static str> {
        if self.present { Vec::new() } else { vec!["awk"] }
    }

    fn request_owned_data(&self) -> Option<FactRequest> {
        Some(FactRequest::new("owned_data", ["user", self.name()]))
    }

    fn part_requests(&self) -> Vec<FactRequest> {
        self.present.then(|| key_removal::request_keys(self.name())).into_iter().collect()
    }

    fn has_exclusive_keys(&self) -> bool {
        self.present && self.only_keys
    }

    fn request_verification(&self) -> Option<FactRequest> {
        self.has_exclusive_keys().then(|| key_removal::request_keys(self.name()))
    }

    fn verify(&self, facts: &Facts) -> Option<LastingDifference> {
        let fault = match facts.get(&self.request_verification()?)? {
            FactAnswer::Unknown(words) => format!("its keys cannot be read: {words}"),
            FactAnswer::Known(_) => {
                let own_keys = key_removal::list_keys(facts, self.name());
                let is_unlisted = |body: &str| own_keys.iter().all(|(_, line)| !line.contains(body));
                format!("sshd finds other keys in {}", key_removal::find_other_file(facts, self.name(), is_unlisted)?)
            }
        };

        let problem =
            Problem::new(format!("user `{}` should have only the keys in the data, but {fault}", self.name()));
        let problem = path::add_place(self, problem.help("add these keys to the data, or remove them from that file"));
        Some(LastingDifference { problem, subjects: vec![self.name().to_owned()], ..LastingDifference::default() })
    }

    fn list_parts(&self, facts: &Facts) -> Vec<ResourceId> {
        let keys = key_removal::list_keys(facts, self.name()).into_iter();
        let keys = keys.map(|(name, _)| ResourceId::new(authorized_key::KIND.name, &name));
        keys.chain(self.list_foreign_groups(facts).iter().map(|group| self.to_membership(group))).collect()
    }

    fn list_login_parts(&self, facts: &Facts) -> Vec<ResourceId> {
        if self.name() != facts.ssh_user {
            return Vec::new();
        }

        // One of several keys may belong to someone else.
        let mut parts: Vec<_> = files::file_access::GROUPS.iter().map(|group| self.to_membership(group)).collect();
        if let [(only_key, _)] = key_removal::list_keys(facts, self.name()).as_slice() {
            parts.push(ResourceId::new(authorized_key::KIND.name, only_key));
        }
        parts
    }

    fn requests(&self) -> Vec<FactRequest> {
        let condition = self.not_groups_if.as_ref().map(|path| path::request_path(path, ContentDetail::Nothing));
        let new_home = self.home.as_deref().filter(|_| self.present);
        let may_leave = new_home.is_some() || !self.present && self.remove_home;
        let mounts = may_leave.then(|| mounts_below::request_home_mounts(self.name(), new_home));
        [self.request()].into_iter().chain(condition).chain(mounts).collect()
    }

    fn wanted(&self) -> PlainValue {
        let mut wanted = PlainValue::from_iter([
            ("name", PlainValue::from(self.name())),
            ("ensure", PlainValue::from(if self.present { "present" } else { "absent" })),
        ]);
        if let Some(uid) = self.uid {
            wanted.set("uid", uid);
        }
        let texts = [("group", &self.group), ("comment", &self.comment), ("home", &self.home), ("shell", &self.shell)];
        for (name, text) in texts {
            if let Some(text) = text {
                wanted.set(name, text);
            }
        }
        if let Some(shell) = &self.initial_shell {
            wanted.set("initial_shell", shell);
        }
        if let Some(groups) = &self.groups {
            wanted.set("groups", groups.iter().map(PlainValue::from).collect::<PlainValue>());
            wanted.set("only_groups", self.only_groups);
        }
        if !self.not_groups.is_empty() {
            wanted.set("not_groups", self.not_groups.iter().map(PlainValue::from).collect::<PlainValue>());
            if let Some(path) = &self.not_groups_if {
                wanted.set("not_groups_if", path);
            }
        }
        if let Some(hash) = &self.password {
            wanted.set("password", format!("sha256:{}", digest::sha256(hash.as_bytes())));
        }
        self.limits.wanted(&mut wanted);
        if self.only_keys {
            wanted.set("only_keys", true);
        }
        if self.create_ssh_key {
            wanted.set("create_ssh_key", true);
        }
        wanted
    }

    fn compare(&self, facts: &Facts, effects: &PlannedEffects, force: bool) -> Result<Vec<ResourceChange>, Problem> {
        let mut user = self.with_left_groups(facts)?;
        user.not_groups.retain(|group| self.not_groups.contains(group) || !self.is_declared_member(group, effects));
        user.with_initial_shell(facts).plan_account(facts, effects, force)
    }

    fn warn(&self, facts: &Facts) -> Option<Problem> {
        warn_of_new_number(self, facts.known_fields(&self.request()).ok()?, "uid", self.uid.filter(|_| self.present)?)
    }

    fn simulate(&self, facts: &mut Facts) {
        let left = self.with_left_groups(facts).unwrap_or_else(|_| self.clone());
        left.with_initial_shell(facts).simulate_account(facts);
    }
}

impl UserResource {
    fn simulate_account(&self, facts: &mut Facts) {
        simulate_answer(facts, &self.request(), &[("state", "absent")], |fields| {
            if !self.present {
                *fields = FactFields::from_pairs([("state", "absent")]);
                return;
            }
            let fresh = fields.text("state").as_deref() != Some("present");
            fields.set("state", "present");
            fields.set("source", "files");
            if fresh {
                fields.set("home", format!("/home/{}", self.common.name));
                fields.set("group", self.common.name.as_str());
            }
            if let Some(uid) = self.uid {
                fields.set("uid", uid.to_string());
            }
            let texts =
                [("group", &self.group), ("comment", &self.comment), ("home", &self.home), ("shell", &self.shell)];
            for (name, text) in texts {
                if let Some(text) = text {
                    fields.set(name, text.as_str());
                }
            }
            if let Some(group) = self.group.as_ref().filter(|group| group.bytes().all(|b| b.is_ascii_digit())) {
                fields.set("gid", group.as_str());
            }
            if self.groups.is_some() || !self.not_groups.is_empty() {
                fields.set("groups", self.groups_after(&read_groups(fields)).join("\n"));
                fields.0.remove("id");
            }
            if self.create_home {
                fields.set("home_folder", "yes");
            }
            fields.set("shell_file", "program");
            self.limits.simulate(fields);
            if self.create_ssh_key {
                fields.set("ssh_key", "yes");
            }
            fields.0.remove("locked");
            fields.0.remove("keys_refused");
            if let Some(hash) = &self.password {
                fields.set("password", digest::sha256(hash.as_bytes()));
            }
        });
    }

    fn request(&self) -> FactRequest {
        let text = |text: &'_ Option<String>| text.clone().unwrap_or_default();
        let shell = self.shell.clone().or_else(|| self.initial_shell.clone());
        FactRequest::new("user", [self.name(), &text(&self.home), &text(&shell)])
    }

    fn with_initial_shell(mut self, facts: &Facts) -> UserResource {
        let exists = facts.known_fields(&self.request()).is_ok_and(|fields| fields.bytes("state") == Some(b"present"));
        self.shell = self.shell.or_else(|| self.initial_shell.clone().filter(|_| !exists));
        self
    }

    fn plan_account(
        &self,
        facts: &Facts,
        effects: &PlannedEffects,
        force: bool,
    ) -> Result<Vec<ResourceChange>, Problem> {
        let fields = facts.known_fields(&self.request()).map_err(|words| path::unknown_state_problem(self, &words))?;
        let there = fields.text("state").as_deref() == Some("present");
        let check_home = |new_home: Option<&str>| {
            mounts_below::check_leaving_home(self, &fields.text("home").unwrap_or_default(), new_home, facts, effects)
        };
        if !self.present {
            if there && self.remove_home {
                check_home(None)?;
            }
            return Ok(if there { vec![self.remove(fields, facts)?] } else { Vec::new() });
        }
        let shell = match &self.shell {
            Some(shell) => check_login_shell(self, shell, fields, effects)?,
            None => ShellState::Present,
        };
        let wish = HomeWish { home: self.home.as_deref(), folder: self.create_home };
        let home = if there { wish.plan(self, fields)? } else { None };
        if matches!(home, Some(HomeStep::Moves)) {
            check_home(self.home.as_deref())?;
        }
        let mut account = self.diff_account(fields, there);
        account.attributes.extend(self.diff_limits_and_key(fields, there)?);
        if let Some(step) = home {
            let before = fields.text("home").unwrap_or_default();
            account.attributes.push(step.describe(&before, self.home.as_deref().unwrap_or(&before)));
        }
        let locked = there && fields.text("locked").as_deref() == Some("yes");
        let old_home =
            fields.text("old_home").filter(|owner| !there && self.create_home && !["", "0"].contains(&&**owner));
        if let Some(owner) = old_home {
            let before = format!("exists, of the user with the number {owner}");
            account = account.attribute("home folder", Some(before), Some(format!("belongs to {}", self.name())));
        }
        if locked {
            account = account.attribute("login", Some("locked by a removal that failed".into()), Some("open".into()));
        }
        let password = self.password_differs(fields, there)?;
        let mut changes = Vec::new();
        if !there || !account.attributes.is_empty() || force {
            must_be_local(self, fields)?;
            let (mut words, expected) = self.list_login_words(&account, there, home, &shell);
            words.extend(locked.then(|| "unlock=yes".to_owned()));
            changes.push(ResourceChange {
                obstacles: Vec::from_iter(ask_for_services(&account, fields, effects)),
                judged_then: expected.map(ChangeNote::Precondition),
                revokes: if there { self.list_lost_access(fields) } else { Vec::new() },
                ..self.change_account(account, there, &read_groups(fields), words)
            });
        }
        if let Some(hash) = self.password.as_ref().filter(|_| password || force) {
            must_be_local(self, fields)?;
            let revoked =
                has_other_password(fields, hash).then(|| Revocation::of_user("the old password", self.name()));
            changes.push(ResourceChange { revokes: Vec::from_iter(revoked), ..self.set_password(hash, there) });
        }
        changes.extend(self.accept_keys(fields, facts));
        for change in &mut changes {
            change.guards_access = there && facts.ssh_user == self.common.name;
        }
        Ok(changes)
    }

    /// The credentials that an existing account loses, apart from its password.
    fn list_lost_access(&self, fields: &FactFields) -> Vec<Revocation> {
        let mut groups = read_groups(fields);
        let mut kept_groups = self.groups_after(&groups);
        let new_primary = self.group.clone().filter(|group| fields.text("gid").as_ref() != Some(group));
        kept_groups.extend(new_primary.or_else(|| fields.text("group")));
        groups.retain(|group| !kept_groups.contains(group));
        let mut lost: Vec<String> = groups.iter().map(|group| format!("the `{group}` group membership")).collect();

        let had_shell = !refuses_logins(&fields.text("shell").unwrap_or_default());
        if had_shell && self.shell.as_deref().is_some_and(refuses_logins) {
            lost.push("the login shell".to_owned());
        }
        if self.limits.expires_earlier(fields) {
            lost.push("the old expiry date".to_owned());
        }

        lost.iter().map(|thing| Revocation::of_user(thing, self.name())).collect()
    }

    /// Repairs an account that an older suil created with `!` as its password, if sshd refuses its keys for that reason.
    /// An account that others created may be locked on purpose.
    fn accept_keys(&self, fields: &FactFields, facts: &Facts) -> Option<ResourceChange> {
        let is_refused = self.password.is_none() && fields.text("keys_refused").as_deref() == Some("yes");
        (is_refused && NodeMemory::read(facts).managed.is_made(&self.id())).then(|| ResourceChange {
            title: format!("let {} log in with keys", self.name()),
            diff: ResourceDiff::default().attribute("login", Some("locked".into()), Some("with keys only".into())),
            ..self.set_password("*", true)
        })
    }

    /// The arguments of `user_set` besides the changed attributes, and what is known only when it runs.
    fn list_login_words(
        &self,
        diff: &ResourceDiff,
        there: bool,
        home: Option<HomeStep>,
        shell: &ShellState,
    ) -> (Vec<String>, Option<String>) {
        let attributes = &diff.attributes;
        let is_given = |name: &str| !there || attributes.is_empty() || attributes.iter().any(|a| a.name == name);
        let home = match there && self.home.is_some() && is_given("home") {
            true => (!self.create_home).then_some("keep_home=yes"),
            false => (home == Some(HomeStep::Made)).then_some("make_home=yes"),
        };
        let late = (matches!(shell, ShellState::Later) && is_given("shell")).then_some("late_shell=yes");
        let awaited = self.shell.as_ref().filter(|_| matches!(shell, ShellState::Awaited) && is_given("shell"));
        let words = home.into_iter().chain(late).map(str::to_owned).collect();
        (words, awaited.map(|path| format!("{path} must come with an earlier operation")))
    }

    /// The same resource with the groups to remove the user from: also those to which suil had added the user, and
    /// which are no longer in the data. If the node's list does not know who created the path, `not_groups_if` decides.
    fn with_left_groups(&self, facts: &Facts) -> Result<UserResource, Problem> {
        let list = &NodeMemory::read(facts).managed;
        let mut not_groups = match &self.not_groups_if {
            Some(condition) => {
                let found = PathState::read(facts, &path::request_path(condition, ContentDetail::Nothing))
                    .map_err(|words| path::unknown_state_problem(self, &words))?;
                let gave = found.kind != PathType::Missing && !list.has_made_path(condition);
                if gave { self.not_groups.clone() } else { Vec::new() }
            }
            None => self.not_groups.clone(),
        };
        if let Some(wanted) = &self.groups {
            let found = facts.known_fields(&self.request()).map(read_groups).unwrap_or_default();
            let made = |group: &String| list.is_made(&self.to_membership(group));
            let left = found.into_iter().filter(|group| !wanted.contains(group) && !not_groups.contains(group));
            let left: Vec<String> = left.filter(made).collect();
            not_groups.extend(left);
        }
        Ok(UserResource { not_groups, not_groups_if: None, ..self.clone() })
    }

    fn is_declared_member(&self, group: &str, effects: &PlannedEffects) -> bool {
        let mut groups = effects.declared.iter().filter(|one| one.kind() == group::KIND.name && one.name() == group);
        groups.any(|declared| group::has_member(&**declared, self.name()) == Some(true))
    }

    fn to_membership(&self, group: &str) -> ResourceId {
        to_membership_id(self.name(), group)
    }

    /// The groups of a local user that are not in the data and that the plan does not remove.
    fn list_foreign_groups(&self, facts: &Facts) -> Vec<String> {
        let fields = facts.known_fields(&self.request()).ok();
        let fields = fields.filter(|fields| fields.text("source").as_deref() == Some("files"));
        let (Some(wanted), Some(fields)) = (&self.groups, fields) else { return Vec::new() };
        let left = self.with_left_groups(facts).unwrap_or_else(|_| self.clone());
        let primary = self.group.clone().or_else(|| fields.text("group"));
        let after = left.groups_after(&read_groups(fields)).into_iter();
        after.filter(|group| !wanted.contains(group) && Some(group) != primary.as_ref()).collect()
    }

    /// The groups after the change, of a user who is in the groups `found`.
    fn groups_after(&self, found: &[String]) -> Vec<String> {
        let wanted = self.groups.as_deref().unwrap_or_default();
        let only_wanted = self.only_groups && self.groups.is_some();
        let stays = |name: &&String| !only_wanted && !self.not_groups.contains(name);
        let mut after: Vec<String> = found.iter().filter(stays).cloned().collect();
        for name in wanted {
            if !after.contains(name) {
                after.push(name.clone());
            }
        }
        after
    }

    /// The differences except the password.
    fn diff_account(&self, fields: &FactFields, there: bool) -> ResourceDiff {
        let mut diff = ResourceDiff::default();
        let mut add = |name: &str, before: Option<String>, after: &str| {
            let before = before.filter(|_| there);
            diff.attributes.push(AttributeDiff { name: name.to_owned(), before, after: Some(after.to_owned()) });
        };
        if let Some(uid) = self.uid.map(|uid| uid.to_string())
            && fields.text("uid").as_ref() != Some(&uid)
        {
            add("uid", fields.text("uid"), &uid);
        }
        if let Some(group) = &self.group
            && fields.text("group").as_ref() != Some(group)
            && fields.text("gid").as_ref() != Some(group)
        {
            add("group", fields.text("group"), group);
        }
        let found = read_groups(fields);
        let after = self.groups_after(&found);
        // The primary group counts as a membership and is not added again.
        let primary = fields.text("group");
        let differs = |from: &[String], to: &[String]| {
            from.iter().any(|name| !to.contains(name) && Some(name) != primary.as_ref())
        };
        if differs(&after, &found) || differs(&found, &after) {
            add("groups", Some(found.join(", ")), &after.join(", "));
        }
        for (name, text) in [("comment", &self.comment), ("home", &self.home), ("shell", &self.shell)] {
            if let Some(text) = text
                && fields.text(name).unwrap_or_default() != *text
            {
                add(name, fields.text(name), text);
            }
        }
        diff
    }

    /// # Errors
    /// The limits could not be read, or whether the user has a key.
    fn diff_limits_and_key(&self, fields: &FactFields, there: bool) -> Result<Vec<AttributeDiff>, Problem> {
        let unknown = |words: &str| path::unknown_state_problem(self, words);
        let limits = self.limits.differs(fields, there);
        let mut diff = limits.ok_or_else(|| unknown("/etc/shadow cannot be read"))?;
        match fields.text("ssh_key").as_deref() {
            _ if !self.create_ssh_key => {}
            Some("yes") if there => {}
            Some("unreadable") if there => return Err(unknown("the home folder cannot be read")),
            _ => diff.push(AttributeDiff {
                name: "ssh_key".to_owned(),
                before: None,
                after: Some("made on the node".to_owned()),
            }),
        }
        Ok(diff)
    }

    /// # Errors
    /// The current password could not be read.
    fn password_differs(&self, fields: &FactFields, there: bool) -> Result<bool, Problem> {
        let Some(hash) = &self.password else { return Ok(false) };
        if !there {
            return Ok(true);
        }
        match fields.text("password").as_deref() {
            Some("unreadable") | None if fields.text("source").as_deref() == Some("directory") => Ok(true),
            Some("unreadable") | None => Err(path::unknown_state_problem(self, "/etc/shadow cannot be read")),
            Some(found) => Ok(found != digest::sha256(hash.as_bytes())),
        }
    }

    fn change_account(&self, diff: ResourceDiff, there: bool, found: &[String], more: Vec<String>) -> ResourceChange {
        let yes = |yes: bool| yes.then(|| "yes".to_owned());
        let mut words = vec![
            ("uid", self.uid.map(|uid| uid.to_string())),
            ("group", self.group.clone()),
            ("groups", self.groups.as_ref().map(|groups| groups.join(","))),
            ("comment", self.comment.clone()),
            ("home", self.home.clone()),
            ("shell", self.shell.clone()),
        ];
        words.extend(self.limits.words());
        // For an existing user, only the differences are set; with force and no difference, everything.
        let differs = |name: &str| diff.attributes.iter().any(|attribute| attribute.name == name);
        if there && !diff.attributes.is_empty() {
            words.retain(|(name, _)| differs(name));
        }
        let is_exact = self.only_groups && self.groups.is_some();
        let leaves = differs("groups") && !is_exact && found.iter().any(|name| self.not_groups.contains(name));
        words.push(("only_groups", yes(is_exact && (!there || differs("groups")))));
        words.push(("not_groups", leaves.then(|| self.not_groups.join(","))));
        words.push(("ssh_key", yes(differs("ssh_key"))));
        if !there {
            words.push(("system", yes(self.system)));
            words.push(("create_home", Some(if self.create_home { "yes" } else { "no" }.to_owned())));
        }
        let words: Vec<String> =
            words.into_iter().filter_map(|(key, value)| value.map(|value| format!("{key}={value}"))).collect();
        let action = OperationAction::call("user_set", [self.name().to_owned()].into_iter().chain(words).chain(more));
        let mut brings = vec![Effect::User(self.name().to_owned())];
        let new_home =
            (!there && self.create_home).then(|| self.home.clone().unwrap_or_else(|| format!("/home/{}", self.name())));
        if !there {
            brings.extend(self.group.is_none().then(|| Effect::Group(self.name().to_owned())));
            brings.extend(new_home.clone().map(Effect::Path));
            brings.extend(new_home.clone().map(Effect::Home));
        }
        let after = if differs("groups") { self.groups_after(found) } else { found.to_vec() };
        let list_lacking = |all: &[String], others: &[String]| {
            all.iter().filter(|group| !others.contains(group)).map(|group| self.to_membership(group)).collect()
        };
        let home = new_home.map(|home| (home, "it may hold data"));
        let key = differs("ssh_key").then(|| (format!("the ssh key of {}", self.name()), "others may know it by now"));
        ResourceChange {
            made_parts: list_lacking(&after, found),
            removed_parts: list_lacking(found, &after),
            verb: if there { OperationVerb::Change } else { OperationVerb::Create },
            title: format!("{} user {}", if there { "change" } else { "create" }, self.name()),
            diff,
            action,
            undo: Undo { stays: home.into_iter().chain(key).collect(), ..Undo::default() },
            brings,
            ..ResourceChange::default()
        }
    }

    /// The hash is passed in a file of the session's private folder, since all users of the node can read the arguments
    /// of processes.
    fn set_password(&self, hash: &str, there: bool) -> ResourceChange {
        let line = format!("{}:{hash}\n", self.name());
        let digest = digest::sha256(hash.as_bytes());
        let after = format!("sha256 {}", digest.get(..12).unwrap_or(&digest));
        ResourceChange {
            verb: OperationVerb::Change,
            title: format!("set the password of {}", self.name()),
            diff: ResourceDiff::default().attribute("password", there.then(|| "another one".to_owned()), Some(after)),
            action: OperationAction::script("user_password \"$1\"\n")
                .with_upload(FileContent::Bytes(line.into_bytes().into()), None),
            ..ResourceChange::default()
        }
    }

    fn remove(&self, fields: &FactFields, facts: &Facts) -> Result<ResourceChange, Problem> {
        must_be_local(self, fields)?;
        let home = if self.remove_home { "yes" } else { "no" };
        let mut diff = ResourceDiff::default().attribute("uid", fields.text("uid"), None);
        if self.remove_home {
            diff = diff.attribute("home", fields.text("home"), None);
        }
        let list = &NodeMemory::read(facts).managed;
        let is_own = |id: &&ResourceId| {
            [authorized_key::KIND.name, MEMBERSHIP, group::MEMBER].contains(&id.kind())
                && find_key_user(id.name()) == self.name()
        };
        Ok(ResourceChange {
            removed_parts: list.iter().map(|(id, _)| id).filter(is_own).cloned().collect(),
            verb: OperationVerb::Remove,
            title: format!("remove user {}", self.name()),
            diff,
            revokes: vec![Revocation::of_user("the account", self.name())],
            action: OperationAction::call("user_remove", [self.name(), home]),
            undo: if self.remove_home { Undo::of_removals() } else { Undo::default() },
            guards_access: facts.ssh_user == self.common.name,
            ..ResourceChange::default()
        })
    }
}

/// True if the account has a password, and `hash` is another one. The node only reports a digest of its hash.
fn has_other_password(fields: &FactFields, hash: &str) -> bool {
    let Some(found) = fields.text("password").filter(|found| found != "none") else { return false };
    let locked = format!("!{hash}");
    ["", "!", "!!", "*", "!*", hash, &locked].iter().all(|other| digest::sha256(other.as_bytes()) != found)
}

/// The supplementary groups: by name from the local files, or from `id` for a user of a directory service.
fn read_groups(fields: &FactFields) -> Vec<String> {
    match fields.text("id") {
        Some(line) => parse_id_groups(&line),
        None => fields.text("groups").unwrap_or_default().lines().map(str::to_owned).collect(),
    }
}

/// The names after `groups=` in a line of `id`. They may contain spaces, commas and backslashes, so only a closing
/// bracket before the next number ends a name.
fn parse_id_groups(line: &str) -> Vec<String> {
    let Some((_, mut rest)) = line.trim_end().split_once(" groups=") else { return Vec::new() };
    let mut names = Vec::new();
    loop {
        let digits = rest.bytes().take_while(u8::is_ascii_digit).count();
        let (number, after) = rest.split_at(digits);
        let Some(open) = after.strip_prefix('(') else {
            // A group without a name.
            if !number.is_empty() {
                names.push(number.to_owned());
            }
            match after.strip_prefix(',') {
                Some(next) if !number.is_empty() => rest = next,
                _ => return names,
            }
            continue;
        };
        let end = open
            .match_indices("),")
            .map(|(at, _)| at)
            .find(|at| open.get(at + 2..).is_some_and(|next| next.starts_with(|c: char| c.is_ascii_digit())));
        match end {
            Some(at) => {
                names.push(open.get(..at).unwrap_or_default().to_owned());
                rest = open.get(at + 2..).unwrap_or_default();
            }
            None => {
                names.push(open.trim_end_matches(')').to_owned());
                return names;
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn names_of_a_directory_are_read_whole() {
        let folder = "../../tests/cases/open/O04-busybox-stat-and-id";
        let text = std::fs::read_to_string(format!("{folder}/input/directory-users.txt")).expect("the case");
        let expect = std::fs::read_to_string(format!("{folder}/expect.json")).expect("the case");
        let expect = PlainValue::from_json(&expect).expect("json");
        let line = text.lines().find(|line| line.starts_with("uid=")).expect("a line of id");
        let names: Vec<PlainValue> = parse_id_groups(line).into_iter().map(PlainValue::from).collect();
        assert_eq!(expect.get("groups").and_then(PlainValue::as_list), Some(names.as_slice()));
    }

    #[test]
    fn a_missing_list_of_groups_and_numbers_without_a_name_are_no_trouble() {
        assert!(parse_id_groups("uid=0(root) gid=0(root)").is_empty());
        assert_eq!(
            parse_id_groups("uid=1 gid=2 groups=3,4(four),5"),
            ["3", "4(four)", "5"].map(|s| s.replace("4(four)", "four"))
        );
    }
}

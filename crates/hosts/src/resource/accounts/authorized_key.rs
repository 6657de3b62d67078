//! `authorized_key`: one key with which a user may log in. Other keys in the same file are not changed.

use super::keys_fact::{KeysFact, UserKeys, read_keys, request_keys};
use super::{key_removal, user};
use crate::impl_declared;
use crate::resource::shared::changes::revocations;
use crate::resource::shared::*;

pub const KIND: ResourceKind = ResourceKind {
    name: "authorized_key",
    purpose: "Lets an SSH key log in as a user.",
    naming: ResourceNaming { placeholder: "USER", meaning: "the user's name, optionally followed by `: LABEL`" },
    attributes: AuthorizedKeyAttributes::TABLE,
    build,
    join: None,
    footprint: |name| Footprint::without_paths(Reach::Keys(find_key_user(name).to_owned())),
    tools: &[],
    failure: FailedChange::Unchanged,
    undo: UndoRule::Saves(|name| vec![NodeState::Keys(find_key_user(name).to_owned())]),
    // A key that has left the data is removed at the same stage as other rights.
    removal: Some(RemovalRule {
        build: |id| Ok(key_removal::build_key_removal(id.name())),
        ..RemovalRule::by_ensure(RemovalTurn::Rights, RemovalGuard::Never)
    }),
    mount_order: MountOrder::ByPath,
};

#[derive(Attributes)]
struct AuthorizedKeyAttributes {
    /// The public key as a whole line of `authorized_keys`, with any options; or a list of such lines.
    #[attribute(required, in_id, shown_as = Texts, read = GivenAttribute::line)]
    key: Option<String>,
    /// `absent` removes the key.
    ensure: Ensure,
}

#[derive(Debug)]
struct AuthorizedKeyResource {
    common: CommonAttributes,
    user: String,
    /// The whole line: options, type, body, comment.
    line: String,
    /// The base64 part, which identifies the key.
    body: String,
    ensure: Ensure,
}

fn build(from: &ResourceAttributes<'_>) -> BuiltResource {
    const EXPECTED: &str = "expected a line of authorized_keys, such as `ssh-ed25519 AAAA… somebody@example.com`";
    let user = from.name;
    if user.starts_with('-') || user.contains([':', '/', '\n']) {
        return Err(from.problem("this is not a valid user name").expected("expected the name of a user"));
    }

    let AuthorizedKeyAttributes { key, ensure } = Attributes::read(from)?;
    let line = key.as_deref().ok_or_else(|| from.attribute_problem("key", "is missing").expected(EXPECTED))?.trim();
    let Some((key_type, body)) = parse_public_key(line) else {
        return Err(from.attribute_problem("key", "is not a public key").expected(EXPECTED));
    };

    let common = from.common(build_key_name(user, key_type, body))?;
    Ok(Arc::new(AuthorizedKeyResource { common, user: user.into(), line: line.into(), body: body.into(), ensure }))
}

/// Returns the resource's name, such as `kim: ssh-ed25519 …AAAABBBBCCCC`: the user, the key's type and its last characters.
pub fn build_key_name(user: &str, key_type: &str, body: &str) -> String {
    let tail: String = body.chars().skip(body.len().saturating_sub(12)).collect();
    format!("{user}: {key_type} …{tail}")
}

/// Returns the user in a name of the form `USER: …`.
pub fn find_key_user(name: &str) -> &str {
    name.split_once(": ").map_or(name, |(user, _)| user)
}

/// Returns one action with the effect of these actions on keys of `user`. It writes the file once.
pub fn join_actions<'a>(user: &str, actions: impl Iterator<Item = &'a OperationAction>) -> OperationAction {
    let (mut bodies, mut lines) = (Vec::new(), Vec::new());
    for action in actions {
        if let ActionCode::Call { args, .. } = &action.code
            && let [_, body, line] = args.as_slice()
        {
            bodies.push(body.as_str());
            lines.extend(non_empty(line));
        }
    }
    OperationAction::call("authorize", [user, &bodies.join("\n"), &lines.join("\n")])
}

impl_declared!(AuthorizedKeyResource, KIND.name);

impl Resource for AuthorizedKeyResource {
    fn requests(&self) -> Vec<FactRequest> {
        vec![request_keys(&self.user)]
    }

    fn wanted(&self) -> PlainValue {
        PlainValue::from_texts([("user", &*self.user), ("key", &self.line), ("ensure", self.ensure.word())])
    }

    fn compare(&self, facts: &Facts, effects: &PlannedEffects, force: bool) -> Result<Vec<ResourceChange>, Problem> {
        let (user, is_wanted) = (self.user.as_str(), self.ensure.is_present());
        let keys = facts.require::<KeysFact>(self, &request_keys(&self.user))?.into_keys();
        let is_user_missing = keys.is_none();
        let precondition = is_user_missing.then(|| format!("`{user}` must come with an earlier operation"));
        let may_get_user = effects.has(&Effect::User(user.to_owned())) || effects.any_package();
        if is_user_missing && is_wanted && !may_get_user {
            return Err(self
                .problem(&format!("user `{user}` does not exist on the node"))
                .help(format!("declare `user {user}` before it")));
        }

        let keys = keys.unwrap_or_default();
        let text = keys.to_text();
        let found_lines = Vec::from_iter(text.lines().filter(|line| self.is_key_in(line)).map(str::trim));
        let verb = match (self.ensure, found_lines.as_slice()) {
            (Ensure::Present, []) => OperationVerb::Create,
            (Ensure::Present, [line]) if *line == self.line && !force => return Ok(Vec::new()),
            (Ensure::Present, _) => OperationVerb::Change,
            (Ensure::Absent, []) => return Ok(Vec::new()),
            (Ensure::Absent, _) => OperationVerb::Remove,
        };

        // The shell function `authorize` replaces the lines that have the key by this line. An empty line removes them.
        let wanted_line = if is_wanted { self.line.as_str() } else { "" };
        let found_file = keys.content.as_ref().map_or(FoundFile::Missing, |bytes| FoundFile::Size(bytes.len() as u64));
        let lost_key = found_lines.iter().find_map(|line| revocations::name_lost_key(line, wanted_line));
        Ok(vec![ResourceChange {
            verb,
            title: format!("{} a key of {user}", if is_wanted { "set" } else { "remove" }),
            diff: ResourceDiff::of("key", non_empty(&found_lines.join("\n")), non_empty(wanted_line)),
            action: OperationAction::call("authorize", [user, &self.body, wanted_line]),
            replaces: Vec::from_iter(keys.find_file().map(|path| ReplacedFile::new(&path, found_file))),
            revokes: Vec::from_iter(lost_key.map(|key| Revocation::of_user(&key, user))),
            // Such a change could lock suil out, so a new login is tested after it.
            guards_access: !is_wanted || facts.ssh_user == user,
            judged_then: precondition.map(ChangeNote::Precondition),
            ..ResourceChange::default()
        }])
    }

    fn request_verification(&self) -> Option<FactRequest> {
        Some(request_keys(&self.user))
    }

    fn verify(&self, facts: &Facts) -> Option<LastingDifference> {
        Some(LastingDifference {
            problem: self.explain_ineffective_change(&read_keys(facts, &self.user)?)?,
            subjects: vec![self.line.clone(), self.user.clone()],
            ..LastingDifference::default()
        })
    }

    fn simulate(&self, facts: &mut Facts) {
        let wanted_line = self.ensure.is_present().then_some(self.line.as_str());
        let keys_of_new_user = wanted_line.map(|_| UserKeys::default());
        let Some(mut keys) = read_keys(facts, &self.user).or(keys_of_new_user) else { return };

        let text = keys.to_text();
        let lines = text.lines().filter(|line| !self.is_key_in(line)).chain(wanted_line);
        keys.content = Some(lines.flat_map(|line| [line, "\n"]).collect::<String>().into_bytes());
        facts.put(&request_keys(&self.user), &KeysFact::Account(keys));
    }

    fn as_part(&self) -> Option<&dyn PartRules> {
        Some(self)
    }
}

/// A key is a "part" of its user: while the user is in the data, a key that has left it is removed without `--prune`.
impl PartRules for AuthorizedKeyResource {
    fn part_of(&self) -> ResourceId {
        user::to_user_id(&self.user)
    }
}

impl AuthorizedKeyResource {
    /// Explains why the change has no effect on logins, for example because sshd reads another file.
    fn explain_ineffective_change(&self, keys: &UserKeys) -> Option<Problem> {
        let other_file = keys.find_other_file(|body| body == self.body);
        if self.ensure.is_absent() {
            let problem = self.problem(&format!("sshd still finds it in {}", other_file?));
            return Some(problem.help("remove it from that file"));
        }
        // The key works through that other file, whatever is wrong with the file that suil writes.
        if other_file.is_some() {
            return None;
        }

        let sshd_files = Vec::from_iter(keys.list_sshd_files().map(|(path, _)| path));
        // The list is empty if sshd reads only the usual file.
        let skips_managed_file = !sshd_files.is_empty() && !sshd_files.contains(&keys.find_file()?.as_str());
        if skips_managed_file {
            let help =
                "add `.ssh/authorized_keys` to `AuthorizedKeysFile` and reload sshd, or put the key into that file";
            return Some(self.problem(&format!("sshd reads only {}", sshd_files.join(", "))).help(help));
        }

        let unsafe_access = non_empty(keys.unsafe_path.as_ref()?)?;
        let problem = self.problem(&format!("sshd ignores it, because {unsafe_access}"));
        Some(problem.help("give that path to the user or to root, and let no others write to it: `chmod go-w`"))
    }

    /// True if this line of `authorized_keys` has the key, with any options and comment.
    fn is_key_in(&self, line: &str) -> bool {
        // Each key asks this of every line, so the quick search comes first.
        line.contains(&self.body)
            && !line.trim_start().starts_with('#')
            && line.split_ascii_whitespace().any(|word| word == self.body)
    }
}

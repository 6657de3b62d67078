//! Removes a key of a user. The node's list identifies it by its type and last characters.

use super::authorized_key::{KEYS, build_key_name, find_key_file, find_key_user, parse_public_key};
use super::user;
use crate::common_methods;
use crate::resource::files::path;
use crate::resource::*;

#[derive(Debug)]
struct KeyRemoval {
    common: CommonAttributes,
    user: String,
}

/// Returns the resource for a name such as `kim: ssh-ed25519 …AAAABBBBCCCC`.
pub fn build_key_removal(name: &str) -> Arc<dyn Resource> {
    let attributes = PlainValue::from_iter([("ensure", PlainValue::from("absent"))]);
    let declaration = ResourceDeclaration::new("authorized_key", name, attributes);
    let common =
        CommonAttributes { name: name.to_owned(), place: None, needs: Vec::new(), declaration: Arc::new(declaration) };
    Arc::new(KeyRemoval { common, user: find_key_user(name).to_owned() })
}

/// The keys of a user in the facts: the resource name of each, and its line.
pub fn list_keys(facts: &Facts, user: &str) -> Vec<(String, String)> {
    let fields = facts.known_fields(&request_keys(user)).ok();
    let content = fields.and_then(|fields| fields.text("content")).unwrap_or_default();
    let lines = content.lines().map(str::trim).filter(|line| !line.starts_with('#'));
    lines
        .filter_map(|line| {
            let (kind, body) = parse_public_key(line)?;
            Some((build_key_name(user, kind, body), line.to_owned()))
        })
        .collect()
}

/// A file other than `~/.ssh/authorized_keys` in which sshd finds such a key of the user. `is_sought` gets its base64 part.
pub fn find_other_file(facts: &Facts, user: &str, is_sought: impl Fn(&str) -> bool) -> Option<String> {
    let fields = facts.known_fields(&request_keys(user)).ok()?;
    let own_file = find_key_file(fields)?;

    let lines = fields.text("key_files")?;
    let mut files = lines.lines().filter_map(|line| line.split_once('\t'));
    let (path, _) = files.find(|(path, keys)| *path != own_file && keys.split_whitespace().any(&is_sought))?;
    Some(path.to_owned())
}

/// The request for the keys of a user.
pub fn request_keys(user: &str) -> FactRequest {
    FactRequest::new(KEYS, [user])
}

impl Resource for KeyRemoval {
    common_methods!("authorized_key");

    fn part_of(&self) -> Option<ResourceId> {
        Some(user::to_user_id(&self.user))
    }

    fn requests(&self) -> Vec<FactRequest> {
        vec![request_keys(&self.user)]
    }

    fn find_containing_file(&self, facts: &Facts) -> Option<String> {
        find_key_file(facts.known_fields(&request_keys(&self.user)).ok()?)
    }

    fn wanted(&self) -> PlainValue {
        PlainValue::from_iter([("user", PlainValue::from(&self.user)), ("ensure", PlainValue::from("absent"))])
    }

    fn compare(&self, facts: &Facts, effects: &PlannedEffects, force: bool) -> Result<Vec<ResourceChange>, Problem> {
        facts.known_fields(&request_keys(&self.user)).map_err(|words| path::unknown_state_problem(self, &words))?;
        match self.find_key(facts) {
            Some(key) => key.compare(facts, effects, force),
            None => Ok(Vec::new()),
        }
    }

    fn verify(&self, facts: &Facts) -> Option<LastingDifference> {
        let (_, tail) = self.name().rsplit_once('…')?;
        let path = find_other_file(facts, &self.user, |body| body.ends_with(tail))?;

        let problem =
            Problem::new(format!("the key of {} has left the data, but sshd still finds it in {path}", self.name()));
        Some(LastingDifference { problem: problem.help("remove it from that file"), ..LastingDifference::default() })
    }

    fn simulate(&self, facts: &mut Facts) {
        if let Some(key) = self.find_key(facts) {
            key.simulate(facts);
        }
    }
}

impl KeyRemoval {
    /// The whole key with this name.
    fn find_key(&self, facts: &Facts) -> Option<Arc<dyn Resource>> {
        let (_, line) = list_keys(facts, &self.user).into_iter().find(|(name, _)| name == self.name())?;
        let attributes =
            PlainValue::from_iter([("key", PlainValue::from(line)), ("ensure", PlainValue::from("absent"))]);
        build_resource(self.kind(), &self.user, &attributes, None, None).ok()
    }
}

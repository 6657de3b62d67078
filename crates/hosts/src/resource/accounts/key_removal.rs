//! Removes an SSH key that is no longer in the data. The node has recorded only the name of its resource, such as
//! `kim: ssh-ed25519 …AAAABBBBCCCC`, so the whole key is looked up in the user's `authorized_keys`.

use super::authorized_key::{build_key_name, find_key_user};
use super::keys_fact::{KeysFact, read_keys};
use super::user;
use crate::impl_declared;
use crate::resource::shared::*;

pub use super::keys_fact::request_keys;

#[derive(Debug)]
struct KeyRemoval {
    common: CommonAttributes,
    user: String,
}

pub fn build_key_removal(name: &str) -> Arc<dyn Resource> {
    let attributes = PlainValue::from_texts([("ensure", "absent")]);
    let declaration = ResourceDeclaration::new("authorized_key", name, attributes);
    let common = CommonAttributes::new(declaration, None);
    Arc::new(KeyRemoval { common, user: find_key_user(name).to_owned() })
}

/// Returns the resource name and the whole line of each key in a user's `authorized_keys`.
pub fn list_keys(facts: &Facts, user: &str) -> Vec<(String, String)> {
    let content = read_keys(facts, user).unwrap_or_default().to_text();
    content.lines().map(str::trim).filter_map(|line| Some((name_key_line(user, line)?, line.to_owned()))).collect()
}

/// Returns the whole line of the key with this resource name, if its user still has that key.
pub fn find_key_line(facts: &Facts, name: &str) -> Option<String> {
    let (user, end_of_key) = (find_key_user(name), name.rsplit_once('…')?.1);
    let content = read_keys(facts, user)?.to_text();

    // Parsing every line for each of many keys would take long.
    let mut candidates = content.lines().filter(|line| line.contains(end_of_key)).map(str::trim);
    candidates.find(|line| name_key_line(user, line).is_some_and(|found| found == name)).map(str::to_owned)
}

/// Returns the resource name for a trimmed line of `authorized_keys`; `None` if the line has no key.
fn name_key_line(user: &str, line: &str) -> Option<String> {
    let (key_type, body) = parse_public_key(line).filter(|_| !line.starts_with('#'))?;
    Some(build_key_name(user, key_type, body))
}

impl_declared!(KeyRemoval, "authorized_key");

impl Resource for KeyRemoval {
    fn requests(&self) -> Vec<FactRequest> {
        vec![request_keys(&self.user)]
    }

    fn wanted(&self) -> PlainValue {
        PlainValue::from_texts([("user", &*self.user), ("ensure", "absent")])
    }

    fn compare(&self, facts: &Facts, effects: &PlannedEffects, force: bool) -> Result<Vec<ResourceChange>, Problem> {
        // Unknown keys must fail the plan. Below, they would look like a key that is already gone.
        facts.require::<KeysFact>(self, &request_keys(&self.user))?;
        self.build_absent_key(facts).map_or(Ok(Vec::new()), |key| key.compare(facts, effects, force))
    }

    /// Reports the key if sshd still finds it in a file that suil does not write.
    fn verify(&self, facts: &Facts) -> Option<LastingDifference> {
        let (_, end_of_key) = self.name().rsplit_once('…')?;
        let keys = read_keys(facts, &self.user)?;
        let path = keys.find_other_file(|body| body.ends_with(end_of_key))?;

        let problem =
            Problem::new(format!("the key of {} has left the data, but sshd still finds it in {path}", self.name()));
        Some(LastingDifference { problem: problem.help("remove it from that file"), ..LastingDifference::default() })
    }

    fn simulate(&self, facts: &mut Facts) {
        if let Some(key) = self.build_absent_key(facts) {
            key.simulate(facts);
        }
    }

    fn as_part(&self) -> Option<&dyn PartRules> {
        Some(self)
    }
}

/// A key is a "part" of its user: while the user is in the data, the key is removed without `--prune`.
impl PartRules for KeyRemoval {
    fn part_of(&self) -> ResourceId {
        user::to_user_id(&self.user)
    }

    fn find_containing_file(&self, facts: &Facts) -> Option<String> {
        read_keys(facts, &self.user)?.find_file()
    }
}

impl KeyRemoval {
    /// Returns an `authorized_key` with `ensure = "absent"` for the whole key, if the user still has that key.
    fn build_absent_key(&self, facts: &Facts) -> Option<Arc<dyn Resource>> {
        let line = find_key_line(facts, self.name())?;
        build_absent(self.kind(), &self.user, [("key", &line)]).ok()
    }
}

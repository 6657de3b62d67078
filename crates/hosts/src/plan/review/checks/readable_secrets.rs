//! Finds the secrets that all users of the node can read. A new one is refused. One that is there already is named, and may be
//! rotated, because suil cannot tell which program would lose its access.

use crate::plan::desired_state::{DeclaredAccess, ModuleState, find_secret_file};
use crate::plan::node_memory::{AppliedNote, NodeMemory, name_path_subject, name_subject};
use crate::plan::review::{Concern, evidence::ReviewInput};
use crate::resource::{
    OperationVerb, PublicSecret, Resource, ResourceChange, find_edit, is_edit, is_open_file, list_written_lines,
};
use crate::rules::Rule;
use suil_base::core::{Mask, Problem, secret_shapes::find_private_keys};

const PLACEHOLDER: &str = "‹secret";

pub(super) fn check_secrets(input: &ReviewInput<'_>) -> Vec<Concern> {
    let declared_access = DeclaredAccess::collect(input.desired.resources());
    let mut concerns = Vec::new();

    for part in &input.desired.parts {
        for resource in part.resources.iter().filter(|resource| !resource.declaration().secrets.is_empty()) {
            let search = SecretSearch { input, declared_access: &declared_access, part, resource: &**resource };
            concerns.extend(search.find_public_secret().map(|secret| search.build_concern(secret)));
        }
    }
    concerns
}

struct SecretSearch<'a> {
    input: &'a ReviewInput<'a>,
    declared_access: &'a DeclaredAccess<'a>,
    part: &'a ModuleState,
    resource: &'a dyn Resource,
}

impl SecretSearch<'_> {
    fn find_public_secret(&self) -> Option<PublicSecret> {
        let Some(path) = find_secret_file(self.resource) else {
            return self.resource.find_public_secret(self.input.facts);
        };

        if path.contains("/systemd/system/") || path.contains("/containers/systemd/") {
            let settings = self.list_secret_settings();
            if let Some(key) = settings.iter().find(|key| !key.starts_with("Exec") && !key.starts_with(['#', ';'])) {
                return Some(PublicSecret {
                    whereabouts: format!("in `{key}=`, which `systemctl show` tells all users"),
                    remedy: "write the secret with a `file`, and name that file in `EnvironmentFile=`".to_owned(),
                });
            }
            // All users see the arguments of the user's own command anyway.
            if !settings.is_empty() && settings.iter().all(|key| key.starts_with("Exec")) {
                return None;
            }
        }

        let owner =
            if is_edit(self.resource) { format!("`file {path}`") } else { format!("the {}", self.resource.kind()) };
        (is_open_file(path, self.input.facts) && self.declared_access.find_mode(path).is_none()).then(|| PublicSecret {
            whereabouts: format!("in {path}, which all users can read"),
            remedy: format!(
                "give {owner} a `mode`: \"0600\" with the `owner`, or \"0640\" with the `group` of the program that reads it. \"0644\" keeps it open"
            ),
        })
    }

    /// The keys of the unit's settings that have a secret, and its comments that have one.
    fn list_secret_settings(&self) -> Vec<String> {
        let lines = list_written_lines(self.resource, self.input.facts);

        let mut keys = Vec::new();
        for setting in lines.split_inclusive(|line| !line.trim_end().ends_with('\\')) {
            let first_line = setting.first().map_or("", |line| line.trim());
            let key = first_line.split_once('=').map_or("#", |(key, _)| key.trim());

            // Of a unit that is encrypted as a whole, only the settings that are meant for credentials count.
            let is_key_secret = !self.part.config.mask().apply(first_line).starts_with(key) && key != "#";
            let is_meant = !is_key_secret || ["Environment", "SetCredential"].contains(&key);
            if is_meant && setting.iter().any(|line| self.part.has_secret_in(line)) {
                keys.push(key.to_owned());
            }
        }
        keys
    }

    fn build_concern(&self, secret: PublicSecret) -> Concern {
        let id = self.resource.id();
        let mut operations = self.input.plan.operations.iter().filter(|operation| operation.resources.contains(&id));
        let (rule, verb) = if operations.any(|operation| self.adds_secret(&operation.change)) {
            (Rule::ExposedSecret, "would put")
        } else {
            (Rule::ReadableSecret, "has")
        };

        let name = find_edit(self.resource).map_or(self.resource.name(), |(edit, _)| &edit.path);
        let what = format!("{} `{name}` {verb} a secret {}", id.kind(), secret.whereabouts);
        let problem = Problem { place: self.resource.place(), ..Problem::new(what).help(secret.remedy) };
        let place = self.part.config.find_cause(problem.place, name).or(problem.place);
        Concern::new(rule, self.input.name_node(Problem { place, ..problem }))
    }

    /// False if each secret of the change is in place already, or takes the place of an earlier secret.
    fn adds_secret(&self, change: &ResourceChange) -> bool {
        let (before, after) = match &change.diff.text {
            Some(text) => (text.before.clone(), text.after.clone()),
            None => {
                let values = change.diff.attributes.iter().map(|attribute| [&attribute.before, &attribute.after]);
                values.map(|pair| pair.map(|value| value.clone().unwrap_or_default() + "\n").into()).unzip()
            }
        };
        let has_had_secret = self.has_had_secret() || !find_private_keys(&before).is_empty();

        let mask = self.part.config.mask();
        let (masked_before, masked_after) = (mask.apply(&before), mask.apply(&after));
        let is_secret = |line: &&str| line.contains(PLACEHOLDER) || self.part.has_secret_in(line);
        let mut lines = masked_after.lines().filter(is_secret).peekable();
        if lines.peek().is_none() {
            let writes = change.verb == OperationVerb::Create || !change.action.uploads.is_empty();
            return writes && !(has_had_secret && change.verb != OperationVerb::Create);
        }

        lines.any(|line| {
            let is_in_place = match line.contains(PLACEHOLDER) {
                true => Mask::placeholder_digests(line).all(|digest| masked_before.contains(digest)),
                false => masked_before.contains(line),
            };
            let is_rotated = has_had_secret && !before.trim().is_empty() && before.contains(find_secret_name(line));
            !is_in_place && !is_rotated
        })
    }

    /// The oldest releases did not note that, so whatever they have written may be a secret.
    fn has_had_secret(&self) -> bool {
        let memory = NodeMemory::read(self.input.facts);
        let path = self.resource.claim().map(|(path, _)| path);
        if path.is_some_and(|path| memory.has_secret_in(path)) {
            return true;
        }

        let subjects = [name_subject(self.resource)].into_iter().chain(path.map(name_path_subject));
        let notes: Vec<&AppliedNote> = subjects.filter_map(|subject| memory.find_note(&subject)).collect();
        match notes.is_empty() {
            true => memory.managed.contains(&self.resource.list_entry()),
            false => notes.into_iter().any(AppliedNote::has_secret),
        }
    }
}

/// The word before the first secret of a masked line, such as `password`. Empty if the line begins with the secret.
fn find_secret_name(masked_line: &str) -> &str {
    let start = masked_line.split_once(PLACEHOLDER).map_or("", |(start, _)| start);
    start.rsplit(|c: char| !c.is_alphanumeric() && c != '_').find(|word| !word.is_empty()).unwrap_or_default()
}

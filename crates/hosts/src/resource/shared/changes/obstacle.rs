//! Questions that a node is asked only once a plan has the operation, so that an idle plan costs nothing.

use crate::resource::shared::{Effect, OperationVerb, PlannedEffects, Reach, Resource, ResourceChange};
use suil_base::core::shell;

/// If the script prints anything, the operation would fail or have no effect, and suil refuses it with these lines.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Obstacle {
    /// A function of `collector/operations/obstacles.sh`, with its arguments.
    pub script: String,
    /// It follows the id of the resource.
    pub what: String,
    pub help: String,
}

impl Obstacle {
    pub fn new<'a>(
        call: impl IntoIterator<Item = &'a str>,
        what: impl Into<String>,
        help: impl Into<String>,
    ) -> Obstacle {
        Obstacle { script: shell::join(call), what: what.into(), help: help.into() }
    }
}

/// Asks for the owner and the group that a change gives to a path, unless an earlier operation may create them.
pub(crate) fn ask_for_accounts(change: &mut ResourceChange, resource: &dyn Resource, effects: &PlannedEffects) {
    if change.verb == OperationVerb::Remove || effects.follows_command || effects.any_package() {
        return;
    }

    for (attribute, kind, database) in [("owner", "user", "passwd"), ("group", "group", "group")] {
        let Some(name) = resource.declaration().attributes.get(attribute).and_then(|value| value.as_str()) else {
            continue;
        };
        let is_set = change.diff.attributes.iter().any(|shown| shown.name == attribute);
        let effect = if kind == "user" { Effect::User(name.to_owned()) } else { Effect::Group(name.to_owned()) };

        let is_known = name == "root" || name.bytes().all(|byte| byte.is_ascii_digit()) || effects.has(&effect);
        // A template's braces have a message of their own.
        if is_set && !is_known && !name.contains("{{") && resource.id().footprint().reach == Reach::Paths {
            let help = format!("declare `{kind} {name}` before it, or correct the name");
            change.obstacles.push(Obstacle::new(
                ["print_missing_account", database, name],
                format!("its {attribute} `{name}` does not exist"),
                help,
            ));
        }
    }
}

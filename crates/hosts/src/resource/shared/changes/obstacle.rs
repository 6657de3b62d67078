//! An obstacle is something on a node that would make an operation fail, such as a missing owner. The node is asked about it
//! only once a plan has that operation, so that an idle plan costs nothing.

use crate::resource::shared::{Effect, OperationVerb, Ownership, PlannedEffects, Reach, Resource, ResourceChange};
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

    let Ownership { owner, group } = resource.declaration().read_ownership();
    for (name, attribute, kind, database) in [(owner, "owner", "user", "passwd"), (group, "group", "group", "group")] {
        let Some(name) = name.as_deref() else { continue };
        let effect = if kind == "user" { Effect::User(name.to_owned()) } else { Effect::Group(name.to_owned()) };
        let is_known = name == "root" || name.bytes().all(|byte| byte.is_ascii_digit()) || effects.has(&effect);

        // A template's braces have a message of their own.
        if change.diff.has(attribute)
            && !is_known
            && !name.contains("{{")
            && resource.id().footprint().reach == Reach::Paths
        {
            let help = format!("declare `{kind} {name}` before it, or correct the name");
            let what = format!("its {attribute} `{name}` does not exist");
            change.obstacles.push(Obstacle::new(["print_missing_account", database, name], what, help));
        }
    }
}

//! An obstacle is something on a node that would make an operation fail, such as a missing owner. The node is asked about it
//! only once a plan has that operation, so that an idle plan costs nothing.

use crate::resource::shared::{Effect, OperationVerb, Ownership, PlannedEffects, Reach, Resource, ResourceChange};
use suil_base::core::shell;

/// If the script prints anything, the operation would fail or have no effect, and suil refuses it with these lines.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Obstacle {
    /// A function of `collector/operations/obstacles.sh`, with its arguments.
    pub script: String,
    /// The message of the refusal, which is shown after the id of the resource.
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

/// Adds an obstacle for the owner and for the group that a change gives to a path, in case the node lacks them.
pub(crate) fn ask_for_accounts(change: &mut ResourceChange, resource: &dyn Resource, effects: &PlannedEffects) {
    let may_be_created_earlier = effects.follows_command || effects.any_package();
    if change.verb == OperationVerb::Remove || may_be_created_earlier {
        return;
    }

    let Ownership { owner, group } = resource.declaration().read_ownership();
    // `kind` is the resource that would create the account, and `database` is where `getent` finds it.
    for (name, attribute, kind, database) in [(owner, "owner", "user", "passwd"), (group, "group", "group", "group")] {
        let Some(name) = name.as_deref() else { continue };
        let effect = if kind == "user" { Effect::User(name.to_owned()) } else { Effect::Group(name.to_owned()) };
        let is_known = name == "root" || name.bytes().all(|byte| byte.is_ascii_digit()) || effects.has(&effect);

        // Another check reports a name such as `{{ user }}`, with a better message.
        let is_template = name.contains("{{");
        let is_set_on_path = change.diff.has(attribute) && resource.id().footprint().reach == Reach::Paths;
        if is_set_on_path && !is_known && !is_template {
            let help = format!("declare `{kind} {name}` before it, or correct the name");
            let what = format!("its {attribute} `{name}` does not exist");
            change.obstacles.push(Obstacle::new(["print_missing_account", database, name], what, help));
        }
    }
}

//! Finds what has left the data, but stays in force on the node.

use crate::plan::leftovers::StayingRight;
use crate::plan::review::{Concern, evidence::ReviewInput};
use crate::resource::TriggerAction;
use crate::resource::node_memory::RememberedTrigger;
use crate::rules::Rule;
use std::cell::LazyCell;
use std::collections::BTreeMap;
use suil_base::core::{CollectMap, Problem};

/// The node does not store the script of a command, because it may contain secrets.
pub(super) fn check_commands(input: &ReviewInput<'_>) -> Vec<Concern> {
    let commands = input.desired.removal_triggers.triggers.iter().filter(|one| one.action == TriggerAction::Run);

    let mut concerns = Vec::new();
    for RememberedTrigger { cause, target, .. } in list_unanswered(input, commands) {
        let problem =
            Problem::new(format!("`{cause}` is removed, but `{target}`, which it triggered, has left the data"))
                .help("if the removal needs that step to take effect, perform it by hand");
        concerns.push(Concern::new(Rule::LostCommand, input.name_node(problem)));
    }
    concerns
}

pub(super) fn check_settings(input: &ReviewInput<'_>) -> Vec<Concern> {
    let withheld = input.desired.removal_triggers.withheld.iter();

    let mut concerns = Vec::new();
    for RememberedTrigger { cause, target, final_reason, .. } in list_unanswered(input, withheld) {
        let usual_reason = "the service has left the data too, and may not start without its settings";
        let problem = Problem::new(format!("`{cause}` is removed, but stays in force for `{target}`"))
            .note(final_reason.as_deref().unwrap_or(usual_reason))
            .help("the removal takes effect at the service's next start, so check its settings before then");
        concerns.push(Concern::new(Rule::NeededSetting, input.name_node(problem)));
    }
    concerns
}

/// One trigger for each target that has no operation, although the plan removes its cause.
fn list_unanswered<'a>(
    input: &ReviewInput<'_>,
    triggers: impl Iterator<Item = &'a RememberedTrigger>,
) -> Vec<&'a RememberedTrigger> {
    let changed = LazyCell::new(|| input.plan.list_changed_resources());
    let unanswered = triggers.filter(|one| changed.contains(&one.cause) && !changed.contains(&one.target));
    let by_target: BTreeMap<_, _> = unanswered.map(|trigger| (&trigger.target, trigger)).collect_map();
    by_target.into_values().collect()
}

pub(super) fn check_drafts(input: &ReviewInput<'_>) -> Vec<Concern> {
    let mut concerns = Vec::new();
    for module in &input.node_evidence.unknown_drafts {
        let problem = Problem::new(format!("nothing is pruned, because suil cannot tell what belongs to `{module}`"))
            .help(format!("`suil plan --node {} --module {module}` shows the error in its draft", input.plan.node));
        concerns.push(Concern::new(Rule::UnknownDraft, input.name_node(problem)));
    }
    concerns
}

pub(super) fn check_staying_rights(input: &ReviewInput<'_>) -> Vec<Concern> {
    let mut concerns = Vec::new();
    for StayingRight { description, obstacle } in &input.desired.leftovers.staying_rights {
        let problem = Problem::new(format!("{description} has left the data, but still works")).note(*obstacle);
        concerns.push(Concern::new(Rule::KeptRight, input.name_node(problem)));
    }
    concerns
}

pub(super) fn check_old_rights(input: &ReviewInput<'_>) -> Vec<Concern> {
    let rights = &input.desired.leftovers.old_rights;
    if rights.is_empty() {
        return Vec::new();
    }

    let problem = Problem::new("some access left the data before the upgrade of suil, and still works");
    let problem = rights.iter().fold(problem, |problem, (_, description)| problem.note(description));
    let help =
        "apply once with `--prune`, which revokes it and removes the other leftovers; or add it to the data again";
    vec![Concern::new(Rule::OldRight, input.name_node(problem).help(help))]
}

//! Finds what has left the data, but stays in force on the node.

use crate::plan::leftovers::StayingKey;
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
            .note(final_reason.as_deref().unwrap_or(usual_reason));

        let help = Rule::NeededSetting.difference().map(|difference| difference.remedy.to_owned());
        concerns.push(Concern::new(Rule::NeededSetting, Problem { help, ..input.name_node(problem) }));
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

pub(super) fn check_keys(input: &ReviewInput<'_>) -> Vec<Concern> {
    let mut concerns = Vec::new();
    for StayingKey { description, obstacle } in &input.desired.leftovers.staying_keys {
        let problem = input.name_node(Problem::new(format!("{description} has left the data, but can still log in")));
        concerns.push(match obstacle {
            Some(obstacle) => Concern::new(Rule::KeptKey, problem.note(*obstacle)),
            None => Concern::new(Rule::LeftKey, problem),
        });
    }
    concerns
}

/// Finds what a prune leaves only because of the edition.
pub(super) fn check_older_prunes(input: &ReviewInput<'_>) -> Vec<Concern> {
    let leftovers = &input.desired.leftovers;
    if !leftovers.prune {
        return Vec::new();
    }

    let mut concerns = Vec::new();
    if !leftovers.left_companions.is_empty() {
        let problem = Problem::new("the packages that came with the removed ones stay installed")
            .note(leftovers.left_companions.join(", "));
        concerns.push(Concern::new(Rule::LeftCompanion, input.name_node(problem)));
    }
    for service in &leftovers.replaced_services {
        let problem = Problem::new(format!("`{service}` has left the data but stays on, so its timer cannot start it"));
        concerns.push(Concern::new(Rule::ReplacedService, input.name_node(problem)));
    }
    concerns
}

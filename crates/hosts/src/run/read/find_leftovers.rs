//! Finds the leftovers of a node. It needs another request to the node only if there are any.

use super::planned_node::PlannedNode;
use crate::node::{NodeFailure, NodeSession};
use crate::plan::{
    DeclaredResources, DesiredState, EditionRule, FactRequest, Facts, Leftovers, ModuleFilter,
    managed_list::{ManagedList, request_managed_list},
    removal,
};
use crate::run::HostRunner;
use suil_base::core::{Problem, Problems};

/// Adds the leftovers to `desired` of the node, and their state to its `facts`. Returns the warnings. Resources that cannot be
/// read from a damaged list do not count as leftovers.
///
/// # Errors
/// The connection was lost.
pub(crate) async fn find_leftovers(
    runner: &HostRunner,
    planned_node: &mut PlannedNode,
) -> Result<Problems, NodeFailure> {
    let HostRunner { context, options, .. } = runner;
    let PlannedNode { session, entry, desired, facts, .. } = planned_node;
    let (list, warning) = match ManagedList::read(facts) {
        Ok(list) => {
            let list = list.unwrap_or_default();
            let warning = warn_of_broken_lines(&desired.node, &list);
            (list, warning)
        }
        Err(words) => {
            let what = format!("node `{}`: the list of what suil manages there cannot be read", desired.node);
            let help = format!("check {LIST_FILE} on the node; if you remove it, suil creates a new one");
            (ManagedList::default(), Some(Problem::warning(what).note(words).help(help)))
        }
    };
    let mut warnings = Vec::from_iter(warning);

    let mut parts_only = !options.modules.is_empty();
    let declared = DeclaredResources::new(desired.resources());
    let is_part = |id| removal::build_removal(id).is_some_and(|removal| removal.resource.part_of().is_some());
    let may_remove_parts = || {
        desired.resources().any(|resource| resource.has_exclusive_keys())
            || list.iter().any(|(id, _)| !declared.contains(id) && is_part(id))
    };
    let evaluate = |only: ModuleFilter| {
        let state = DesiredState::evaluate(entry, &context.modules, &context.vault, &desired.ssh_user, &only);
        state.ok().filter(DesiredState::is_complete)
    };

    // Another module of the node may declare the resource. If one fails, it is not known whether there are leftovers.
    let mut unselected = Vec::new();
    if parts_only && may_remove_parts() {
        let Some(whole) = evaluate(ModuleFilter::new()) else { return Ok(warnings) };
        unselected.push(whole);
    }

    // A role may have gone back to Ansible. An unfinished draft must not delay the removal of a key, though.
    let may_remove = || if parts_only { may_remove_parts() } else { list.iter().any(|(id, _)| !declared.has(id)) };
    let drafts: Vec<&String> =
        entry.modules.iter().filter(|name| context.modules.stays_with_ansible(name) && may_remove()).collect();
    for name in drafts {
        let draft = evaluate(ModuleFilter::from([name.clone()]));
        if draft.is_none() {
            parts_only = true;
            warnings.extend(options.prune.then(|| warn_of_unknown_draft(&desired.node, name)));
        }
        unselected.extend(draft);
    }

    let declared = if unselected.is_empty() {
        declared
    } else {
        DeclaredResources::new(desired.resources().chain(unselected.iter().flat_map(DesiredState::resources)))
    };
    let modules = desired.parts.iter().flat_map(|part| part.resources.iter().map(|one| (part.name.as_str(), one)));
    let modules: Vec<_> = modules.collect();
    let mut leftovers = Leftovers::find(&list, declared, &modules, parts_only, &desired.ssh_user);
    leftovers.prune = options.prune;
    leftovers.revoke_unlisted_keys(&modules, facts);

    let other_names = list.others.keys().filter(|_| !leftovers.removals().is_empty());
    let other_lists: Vec<FactRequest> = other_names.map(|name| request_managed_list(name)).collect();
    read_missing_facts(session, facts, [leftovers.requests(), other_lists.clone()].concat()).await?;

    // Among the node's facts, these lists would count as its own.
    let mut other_facts = Facts::default();
    other_facts.answers.extend(other_lists.iter().filter_map(|request| facts.answers.remove_entry(request)));
    leftovers.keep_shared(&ManagedList::read(&other_facts).ok().flatten().unwrap_or_default());

    if desired.edition >= EditionRule::NEEDED_SETTING.since {
        let mentions = leftovers.keep_service_settings(&list.memory, facts);
        read_missing_facts(session, facts, mentions).await?;
        leftovers.keep_mentioned(facts);
    }

    leftovers.keep_data_of_others(facts);
    warnings.extend(leftovers.revoke_listed_keys(&desired.node, desired.edition, facts));

    desired.set_leftovers(leftovers, &list, facts);
    read_missing_facts(session, facts, desired.removal_requests.clone()).await?;
    Ok(warnings)
}

fn warn_of_unknown_draft(node: &str, module: &str) -> Problem {
    Problem::warning(format!("node `{node}`: nothing is pruned, because suil cannot tell what belongs to `{module}`"))
        .help(format!("`suil plan --node {node} --module {module}` shows the error in its draft"))
}

async fn read_missing_facts(
    session: &mut NodeSession,
    facts: &mut Facts,
    mut requests: Vec<FactRequest>,
) -> Result<(), NodeFailure> {
    requests.retain(|request| facts.get(request).is_none());
    if !requests.is_empty() {
        facts.answers.extend(session.read_facts(&requests, &[]).await?.facts.answers);
    }
    Ok(())
}

/// The path of the list on the node, if suil becomes root there.
const LIST_FILE: &str = "/var/lib/suil/managed";

/// The resources of damaged lines are never removed, so the user must know about them.
fn warn_of_broken_lines(node: &str, list: &ManagedList) -> Option<Problem> {
    let first = list.broken.first()?;
    let what = format!("node `{node}`: the list of what suil manages there is damaged");
    let more = match list.broken.len() {
        1 => String::new(),
        lines => format!(", and {} more", lines - 1),
    };
    let note = format!("an invalid line: `{}`{more}", first.escape_debug());
    let help =
        format!("remove that line from {LIST_FILE} on the node; suil then treats its resource as not created by suil");
    Some(Problem::warning(what).note(note).help(help))
}

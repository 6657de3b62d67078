//! Decides what the other names in a machine's list are: earlier names of the node, the machine from which it was cloned, a
//! second name in the data, or nodes of another workspace.

use crate::catalogue::{Catalogue, NodeSelection};
use crate::node::{NodeFailure, NodeSession, NodeTarget};
use crate::plan::node_memory::{ManagedList, NodeMemory, build_node_key, escape_word, request_managed_list};
use crate::plan::review::evidence::{MachineAddress, Neighbour, UnclearName};
use crate::plan::undo::JournalListing;
use crate::plan::{DeclaredResources, DesiredState, EarlierName, Facts, NameChange, ResourceId};
use crate::run::read::fact_requests::request_history;
use crate::run::read::planned_node::PlannedNode;
use crate::run::{HostRunner, build_target};
use std::sync::Arc;
use suil_base::core::{OrderBy, Problem, shell};
use suil_base::git::WorkPresence;

#[derive(Default)]
pub(crate) struct MachineNames {
    pub earlier: Vec<EarlierName>,
    pub unclear: Vec<UnclearName>,
    /// Set if the data has a second name for the machine, and does not allow that.
    pub second_name: Option<[MachineAddress; 2]>,
}

enum NameRelation {
    Unrelated,
    /// The history under that name belongs to this node.
    Earlier(NameChange),
    Second(Box<[MachineAddress; 2]>),
    /// With the reason.
    Unclear(&'static str),
}

struct NameSearch<'a> {
    runner: &'a HostRunner,
    session: &'a mut NodeSession,
    /// `None` for a command that evaluates no modules.
    desired: Option<&'a DesiredState>,
    /// True if the list has nothing under the node's own name.
    is_new_name: bool,
}

/// Makes the history of the earlier names a part of the node's facts, before it is planned. The other names become evidence.
pub(crate) async fn add_earlier_names(runner: &HostRunner, planned_node: &mut PlannedNode) -> Result<(), NodeFailure> {
    let PlannedNode { session, facts, desired, evidence, .. } = planned_node;
    let names = read_machine_names(runner, session, facts, Some(desired)).await?;

    desired.earlier_names = names.earlier;
    evidence.unclear_names = names.unclear;
    evidence.second_name = names.second_name;
    Ok(())
}

/// For an undo, the runs of earlier names count as the node's own, also before an apply has moved them.
pub(crate) async fn add_earlier_runs(
    runner: &HostRunner,
    session: &mut NodeSession,
    listing: &mut JournalListing,
) -> Result<(), NodeFailure> {
    if listing.other_runs.is_empty() {
        return Ok(());
    }
    let mut facts = session.read_facts(&[request_managed_list(session.node())], &[]).await?.facts;

    for earlier in read_machine_names(runner, session, &mut facts, None).await?.earlier {
        let inherited = JournalListing::read(&earlier.name, &facts);
        listing.other_runs.retain(|run| run.node != earlier.name);
        listing.runs.extend(inherited.runs);
        listing.markers.extend(inherited.markers);
    }
    listing.runs.order_by_key(|run| std::cmp::Reverse(run.number));
    Ok(())
}

/// Judges the other names, and adds the history of the earlier ones to `facts`. The node is asked only if there may be any.
pub(crate) async fn read_machine_names(
    runner: &HostRunner,
    session: &mut NodeSession,
    facts: &mut Facts,
    desired: Option<&DesiredState>,
) -> Result<MachineNames, NodeFailure> {
    let mut names = MachineNames::default();
    let memory = NodeMemory::read(facts);
    let mut search = NameSearch { runner, session, desired, is_new_name: memory.has_empty_list() };

    for (name, workspace) in &memory.other_names {
        let is_in_data = runner.context.workspace.has_node(name);
        let is_own_workspace = || runner.context.checkout.is_same_workspace(workspace.as_ref()?);
        let target = search.session.target();

        let relation = if target.earlier_names.contains(name) {
            NameRelation::Earlier(if is_in_data { NameChange::Cloned } else { NameChange::Renamed })
        } else if is_in_data && (target.shares_machine || names.second_name.is_some()) {
            NameRelation::Unrelated
        } else {
            match is_own_workspace() {
                Some(false) => NameRelation::Unrelated,
                known if is_in_data => search.judge_present_name(name, known.is_some()).await?,
                known => search.judge_absent_name(name, known.is_some()).await?,
            }
        };

        match relation {
            NameRelation::Unrelated => {}
            NameRelation::Earlier(change) => names.earlier.push(EarlierName { name: name.clone(), change }),
            NameRelation::Second(addresses) => names.second_name = Some(*addresses),
            NameRelation::Unclear(reason) => names.unclear.push(UnclearName { name: name.clone(), reason }),
        }
    }

    for earlier in &names.earlier {
        facts.answers.extend(session.read_facts(&request_history(&earlier.name), &[]).await?.facts.answers);
    }
    Ok(names)
}

impl NameSearch<'_> {
    /// `is_own_workspace` is false if that is not known, as for the entries of older versions.
    async fn judge_absent_name(&mut self, name: &str, is_own_workspace: bool) -> Result<NameRelation, NodeFailure> {
        let context = &self.runner.context;
        let shares_machine = self.session.target().shares_machine;

        let is_neighbour = shares_machine && !self.is_new_name;
        if is_neighbour || !is_own_workspace && !context.checkout.had_node(&context.workspace, name) {
            return Ok(NameRelation::Unrelated);
        }

        let list = read_list(self.session, name).await?;
        if list.list_runs().any(|run| context.checkout.is_same_workspace(&run.workspace) == Some(false)) {
            return Ok(if shares_machine {
                NameRelation::Unrelated
            } else {
                NameRelation::Unclear("another workspace has used that name too")
            });
        }

        // A name from newer work has not left the data. Beside a name with a history of its own, it is a second name.
        let presence = list.list_runs().next().and_then(|run| context.checkout.find_work_of(run));
        if presence.is_some_and(|presence| presence != WorkPresence::Present) && !self.is_new_name {
            return Ok(NameRelation::Unrelated);
        }
        let is_newer_name =
            presence.is_some_and(WorkPresence::is_lacking) && !context.checkout.had_node(&context.workspace, name);
        let change = if is_newer_name { NameChange::RenamedBack } else { NameChange::Renamed };

        if self.is_new_name && !shares_machine && (is_own_workspace || self.desired.is_none()) {
            return Ok(NameRelation::Earlier(change));
        }
        let Some(desired) = self.desired else {
            return Ok(NameRelation::Unrelated);
        };

        let declared = DeclaredResources::new(desired.resources());
        Ok(if has_most_resources(&list.managed, |id| declared.contains(id)) {
            NameRelation::Earlier(change)
        } else if shares_machine {
            NameRelation::Unrelated
        } else {
            NameRelation::Unclear("that node had other resources")
        })
    }

    /// A clone has the same files, host keys and machine id as its original, so only a login to both tells them apart.
    async fn judge_present_name(&mut self, name: &str, is_own_workspace: bool) -> Result<NameRelation, NodeFailure> {
        if !self.session.is_remote() || self.desired.is_none() {
            return Ok(NameRelation::Unrelated);
        }
        let Some(other) = self.find_target(name) else {
            return Ok(NameRelation::Unclear("that node has invalid data"));
        };

        let own = self.session.target().clone();
        let second_name = || {
            let addresses = (!other.shares_machine).then(|| Box::new([&other, &own].map(describe_address)));
            Ok(addresses.map_or(NameRelation::Unrelated, NameRelation::Second))
        };
        if other.has_same_address(&own) {
            return second_name();
        }

        let Ok(mut other_session) = Box::pin(NodeSession::open(&other, &self.runner.context.context)).await else {
            return Ok(NameRelation::Unclear("that node cannot be reached"));
        };
        let is_same_machine = other_session.machine().zip(self.session.machine()).map(|(one, two)| one == two);
        let other_list = read_list(&mut other_session, name).await.ok();
        other_session.close().await;

        match is_same_machine {
            None => Ok(NameRelation::Unclear("the machines do not identify themselves")),
            Some(true) => second_name(),
            Some(false) if is_own_workspace => Ok(NameRelation::Earlier(NameChange::Cloned)),
            // Another workspace may use the same name for this machine.
            Some(false) => {
                let is_in_other_list =
                    |id: &ResourceId| other_list.as_ref().is_some_and(|list| list.managed.contains(id));
                let is_copy = has_most_resources(&read_list(self.session, name).await?.managed, is_in_other_list);
                Ok(if is_copy { NameRelation::Earlier(NameChange::Cloned) } else { NameRelation::Unrelated })
            }
        }
    }

    fn find_target(&self, name: &str) -> Option<NodeTarget> {
        let context = &self.runner.context;
        let (catalogue, _) = Catalogue::build_connections(&context.workspace, &NodeSelection::names([name])).ok()?;
        build_target(&context.vault, catalogue.entries.first()?, None).ok()
    }
}

async fn read_list(session: &mut NodeSession, name: &str) -> Result<Arc<NodeMemory>, NodeFailure> {
    let answer = session.read_facts(&[request_managed_list(name)], &[]).await?;
    Ok(NodeMemory::read(&answer.facts))
}

/// True if at least half of the resources in the list are known.
fn has_most_resources(list: &ManagedList, is_known: impl Fn(&ResourceId) -> bool) -> bool {
    let resources: Vec<&ResourceId> = list.iter().map(|(id, _)| id).filter(|id| id.rules().is_some()).collect();
    resources.iter().filter(|id| is_known(id)).count() * 2 >= resources.len()
}

pub(crate) fn describe_address(target: &NodeTarget) -> MachineAddress {
    MachineAddress { node: target.node.clone(), address: target.address(), place: target.place }
}

/// Reads the lists of the other nodes on the same machine.
pub(crate) async fn read_neighbours(planned_node: &mut PlannedNode) -> Result<Vec<Neighbour>, NodeFailure> {
    let own_memory = NodeMemory::read(&planned_node.facts);

    let mut neighbours = Vec::new();
    for (name, workspace) in &own_memory.other_names {
        let memory = read_list(&mut planned_node.session, name).await?;
        neighbours.push(Neighbour { name: name.clone(), workspace: workspace.as_ref().map(|one| one.name()), memory });
    }
    Ok(neighbours)
}

/// Moves the history of the earlier names to the node's present name. Needs the lock.
pub(crate) async fn inherit_history(runner: &HostRunner, planned_node: &mut PlannedNode) -> Result<(), Problem> {
    let PlannedNode { node, session, facts, desired, .. } = planned_node;

    for EarlierName { name, .. } in std::mem::take(&mut desired.earlier_names) {
        let words = [escape_word(&name), escape_word(node), build_node_key(&name), build_node_key(node)];
        let script = format!("history_inherit {}\n", shell::join(words.iter().map(String::as_str)));

        let output = session.run("inheriting the history", &script, runner.options.operation_limit).await?;
        if output.status != 0 {
            let what = format!("node `{node}` cannot inherit the history of `{name}`, so nothing was changed there");
            return Err(Problem::new(what).note(output.stderr.trim()));
        }

        for request in request_history(&name) {
            facts.answers.remove(&request);
        }
        facts.answers.extend(session.read_facts(&request_history(node), &[]).await?.facts.answers);
    }
    Ok(())
}

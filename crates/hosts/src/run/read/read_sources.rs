//! Reads the facts that lookups need, before their readers are planned. Nothing is changed on these nodes.

use super::fact_requests;
use crate::catalogue::{BrokenNode, Catalogue, FactSource, NodeEntry, NodeSelection, PROBE};
use crate::node::{NodeFailure, NodeSession, NodeTarget, ParkedSession};
use crate::plan::{DesiredState, ModuleFilter};
use crate::run::for_each_node::NodeResult;
use crate::run::record::facts_folder::FactsFolder;
use crate::run::{HostRunContext, HostRunner, build_target};
use parking_lot::Mutex;
use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::sync::Arc;
use suil_base::core::{Problem, Problems};

/// The sessions that are kept for the plans of their nodes, so that a node is logged in to once.
#[derive(Default)]
pub struct IdleSessions(Mutex<HashMap<String, ParkedSession>>);

impl IdleSessions {
    pub(crate) fn take(&self, node: &str) -> Option<NodeSession> {
        match self.0.lock().remove(node)? {
            ParkedSession::Open(session, _) => Some(*session),
            ParkedSession::Closed(_) => None,
        }
    }

    async fn add(&self, session: NodeSession) {
        let (node, parked) = (session.node().to_owned(), session.park().await);
        self.0.lock().insert(node, parked);
    }

    /// Ends the sessions of the nodes that were not planned.
    pub async fn close(&self) {
        let sessions = std::mem::take(&mut *self.0.lock());
        for end in sessions.into_values().map(|session| tokio::spawn(session.close())).collect::<Vec<_>>() {
            let _ = end.await;
        }
    }
}

/// The facts that a run has to read for lookups.
#[derive(Clone)]
pub struct SourceRequests {
    /// The modules of each node.
    by_node: BTreeMap<String, BTreeSet<String>>,
    /// The nodes that the run will plan.
    selected: BTreeSet<String>,
    blocked: Arc<Mutex<Vec<BlockedReading>>>,
}

/// A module that could not be read while the data of its node lacked facts.
struct BlockedReading {
    node: String,
    module: String,
    needed: Vec<FactSource>,
}

impl SourceRequests {
    /// Those of `facts` that come from nodes, and that the run has not tried to read; `None` if that is none.
    pub fn find(context: &HostRunContext, facts: &[FactSource], selected: &BTreeSet<String>) -> Option<SourceRequests> {
        SourceRequests::new(facts.iter().filter(|fact| fact.is_awaited(context.workspace.facts())), selected)
    }

    /// Those of `facts` that come from nodes.
    pub fn new<'a>(facts: impl Iterator<Item = &'a FactSource>, selected: &BTreeSet<String>) -> Option<SourceRequests> {
        let mut by_node: BTreeMap<String, BTreeSet<String>> = BTreeMap::new();
        for fact in facts.filter(|fact| !fact.is_of_layers) {
            by_node.entry(fact.node.to_string()).or_default().insert(fact.module().to_owned());
        }
        (!by_node.is_empty()).then(|| SourceRequests { by_node, selected: selected.clone(), blocked: Arc::default() })
    }

    /// The number of modules on all nodes.
    pub fn count_modules(&self) -> usize {
        self.by_node.values().map(BTreeSet::len).sum()
    }

    /// The requests that have failed while their nodes lacked facts, and these facts; `None` if that is none.
    pub fn take_blocked(&self) -> Option<(SourceRequests, Vec<FactSource>)> {
        let blocked = std::mem::take(&mut *self.blocked.lock());
        let (mut again, mut facts) = (SourceRequests { by_node: BTreeMap::new(), ..self.clone() }, Vec::new());
        for BlockedReading { node, module, needed } in blocked {
            again.by_node.entry(node).or_default().insert(module);
            facts.extend(needed);
        }
        (!facts.is_empty()).then_some((again, facts))
    }

    /// The facts that the connection settings of the nodes read, such as an address that is an output of a layer.
    pub fn list_connection_facts(&self, context: &HostRunContext) -> Vec<FactSource> {
        let entries = self.build_connections(context).map(|(catalogue, _)| catalogue.entries).unwrap_or_default();
        FactSource::list_needed(&entries).cloned().collect()
    }

    fn build_connections(&self, context: &HostRunContext) -> Result<(Catalogue, Vec<BrokenNode>), Problems> {
        Catalogue::build_connections(&context.workspace, &NodeSelection::names(self.by_node.keys().map(String::as_str)))
    }

    /// The connection settings of the nodes. `login_user` holds only for the selected ones. A node without valid
    /// settings counts as unreachable.
    pub fn build_targets(&self, context: &HostRunContext, login_user: Option<&str>) -> Vec<NodeTarget> {
        let mut targets = Vec::new();
        match self.build_connections(context) {
            Ok((catalogue, broken)) => {
                broken.iter().for_each(|node| self.add_failure(context, &node.name, &node.problems));
                for entry in &catalogue.entries {
                    match build_target(
                        &context.vault,
                        entry,
                        login_user.filter(|_| self.selected.contains(&*entry.name)),
                    ) {
                        Ok(target) => targets.push(target),
                        Err(problems) => self.add_failure(context, &entry.name, &problems),
                    }
                }
            }
            Err(problems) => self.by_node.keys().for_each(|node| self.add_failure(context, node, &problems)),
        }
        targets
    }

    /// Records the nodes that were not reached.
    pub fn finish(&self, context: &HostRunContext, results: Vec<NodeResult<()>>) {
        for NodeResult { node, answer, .. } in results {
            answer.err().into_iter().for_each(|failure| self.add_failure(context, &node, &[*failure.problem]));
        }
    }

    fn add_failure(&self, context: &HostRunContext, node: &str, problems: &[Problem]) {
        let store = context.workspace.facts();
        for module in self.by_node.get(node).into_iter().flatten().filter(|module| store.is_awaited(node, module)) {
            store.add_failure(node, module, problems);
        }
    }
}

/// Reads the requested facts of one node, and stores them.
pub(crate) async fn read_source(
    runner: HostRunner,
    requests: Arc<SourceRequests>,
    mut session: NodeSession,
) -> Result<(), NodeFailure> {
    let (context, node) = (&*runner.context, session.node().to_owned());
    runner.wait_for_earlier_run(&mut session).await?;
    let modules = requests.by_node.get(&node).into_iter().flatten();
    let modules: Vec<String> = modules.filter(|module| *module != PROBE).cloned().collect();
    match session.probe() {
        Ok(probe) => {
            context.publish_probe(&node, probe.to_plain_value());
            read_modules(&runner, &requests, &mut session, modules).await;
        }
        Err(problem) => requests.add_failure(context, &node, &[problem]),
    }
    match requests.selected.contains(&node) {
        true => context.idle_sessions.add(session).await,
        false => session.close().await,
    }
    Ok(())
}

/// Reads the `wanted` modules, each after those whose facts its config needs.
async fn read_modules(
    runner: &HostRunner,
    requests: &SourceRequests,
    session: &mut NodeSession,
    mut wanted: Vec<String>,
) {
    let (workspace, node) = (&runner.context.workspace, session.node().to_owned());
    let mut tried = BTreeSet::new();
    while !wanted.is_empty() {
        let system = workspace.probe(&node).map_err(Problems::from);
        let entry = match system.and_then(|system| runner.lookups.build_entry(workspace, &node, system)) {
            Ok(entry) => entry,
            Err(problems) => {
                return wanted.iter().for_each(|module| workspace.facts().add_failure(&node, module, &problems));
            }
        };
        let Some(module) = choose_next_module(&entry, &wanted, &tried) else { return };
        if let Err(problems) = read_module(runner, session, &entry, &module).await {
            workspace.facts().add_failure(&node, &module, &problems);
            let needed: Vec<FactSource> = entry.list_unread_facts().cloned().collect();
            if !needed.is_empty() {
                let blocked = BlockedReading { node: node.clone(), module: module.clone(), needed };
                requests.blocked.lock().push(blocked);
            }
        }
        wanted.retain(|name| *name != module);
        tried.insert(module);
    }
}

/// A module whose config is complete, if possible a wanted one. Else one that others wait for.
fn choose_next_module(entry: &NodeEntry, wanted: &[String], tried: &BTreeSet<String>) -> Option<String> {
    let needed: Vec<&str> = entry.list_unread_modules().filter(|module| !tried.contains(*module)).collect();
    let mut all = wanted.iter().map(String::as_str).chain(needed.iter().copied());
    let next = all.find(|module| !entry.awaits_facts(module)).or(needed.first().copied());
    next.map(str::to_owned).or_else(|| wanted.first().cloned())
}

/// Reads one module. Its config may lack values, even those that wait for these facts.
async fn read_module(
    runner: &HostRunner,
    session: &mut NodeSession,
    entry: &NodeEntry,
    module: &str,
) -> Result<(), Problems> {
    let context = &*runner.context;
    let (node, user) = (session.node().to_owned(), session.target().usual_user.clone().unwrap_or_default());
    let only = ModuleFilter::from([module.to_owned()]);
    let mut desired =
        DesiredState::evaluate(&entry.without_module_facts(), &context.modules, &context.vault, &user, &only)?;
    let collectors = fact_requests::build_collector_jobs(&desired.parts);
    let mut survey = session.read_facts(&desired.requests(), &collectors).await.map_err(|failure| *failure.problem)?;
    context.complete_resources(session, entry, &mut desired, &mut survey).await?;
    let part = desired.parts.first().ok_or_else(|| Problem::new(format!("node `{node}` has no module `{module}`")))?;
    context.publish_facts(&node, part, &survey.facts, &survey.collected)?;
    // The run has the facts in memory, so a workspace that cannot be written does not matter.
    let folder = FactsFolder::for_writing(&context.workspace, &node);
    let report = part.report(&survey.facts, &survey.collected);
    let _ = folder.write_module(part, report, &folder.read_record(module), context.vault.mask());
    Ok(())
}

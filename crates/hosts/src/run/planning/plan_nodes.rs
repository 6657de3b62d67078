//! Connects to every prepared node, reads its facts and plans it, before anything is changed.

use super::node_summary::AwaitedModules;
use super::planned_run::{PlannedRun, fail_planned_node};
use super::waiting_node::WaitingNode;
use crate::catalogue::NodeSystem;
use crate::node::{NodeFacts, NodeFailure, NodeFailureReason, NodeSession};
use crate::plan::{NodePlan, leftovers::PRUNE_MODULE, secret_content};
use crate::run::HostRunner;
use crate::run::history::contested_resources::warn_of_contested_resources;
use crate::run::history::{find_newer_work::add_newer_work, machine_names::add_earlier_names};
use crate::run::layer_runner;
use crate::run::node::checks::usual_login;
use crate::run::node::perform::pending_triggers;
use crate::run::node_outcome::NodeOutcome;
use crate::run::observer::HostRunEvent;
use crate::run::read::fact_requests;
use crate::run::read::find_leftovers;
use crate::run::read::planned_node::PlannedNode;
use crate::run::read::prepare::PreparedNode;
use crate::run::read::remote_revisions;
use crate::run::read::unplanned_node::UnplannedNode;
use crate::run::read::unselected_listener::{self};
use crate::run::record::facts_folder::FactsFolder;
use std::sync::Arc;
use suil_base::core::{Problem, Problems, clock, problem::ProblemKind};
use suil_base::data::{YamlValue, yaml_value::YamlKind};

use std::collections::BTreeSet;

impl HostRunner {
    /// Plans all nodes in parallel. A node that fails has its result and an empty plan; the others continue.
    pub async fn plan_nodes(&self, prepared: Vec<PreparedNode>, awaited: &Arc<AwaitedModules>) -> PlannedRun {
        let prepared =
            prepared.into_iter().map(|prepared| (prepared.target.node.clone(), (prepared, awaited.clone()))).collect();
        let work = |runner: HostRunner, (prepared, awaited): (PreparedNode, Arc<AwaitedModules>), _| async move {
            let node = prepared.entry.name.to_string();
            let gathered = tokio::select! {
                biased;
                () = runner.cancellation.wait_for_request() => {
                    Err(NodeOutcome::NotReached { problems: vec![explain_early_stop(&node)] }.into())
                }
                gathered = Box::pin(plan_node(&runner, prepared)) => gathered,
            };
            runner.observer.event(&HostRunEvent::Planned { node: &node, well: gathered.is_ok() });

            let original = &runner.options.original;
            let (planned_node, mut plan) = gathered.map_err(|mut unplanned: UnplannedNode| {
                unplanned.outcome.complete_advice(original);
                unplanned
            })?;
            for warning in &mut plan.warnings {
                warning.change_advice(|advice| advice.set_original(original));
            }
            Ok((WaitingNode::new(&runner, planned_node, &plan, &awaited).await, plan))
        };
        let mut planned_run = PlannedRun::default();
        for (node, gathered) in self.run_tasks(prepared, work).await {
            let failed = |problem| Err(NodeOutcome::NotReached { problems: vec![problem] }.into());
            planned_run.add(node, gathered.unwrap_or_else(failed));
        }
        planned_run
    }

    /// Reads the deferred layers of these nodes, and plans the nodes again.
    pub async fn plan_deferred_layers(
        &self,
        planned_run: &mut PlannedRun,
        nodes: &BTreeSet<String>,
        awaited: &AwaitedModules,
    ) {
        for ((node, found), plan) in planned_run.nodes.iter_mut().zip(&mut planned_run.plan.nodes) {
            let Some(waiting) = found.as_mut().ok().filter(|_| nodes.contains(node)) else { continue };
            let Some(resumed) = waiting.take_for_planning(self, plan).await else { continue };

            match async { plan_layers_again(self, resumed?).await }.await {
                Ok((planned_node, now)) => {
                    *plan = NodePlan {
                        takeovers: std::mem::take(&mut plan.takeovers),
                        newer_work: std::mem::take(&mut plan.newer_work),
                        unproven_run: plan.unproven_run.take(),
                        resumes_run: plan.resumes_run,
                        ..now
                    };
                    *waiting = WaitingNode::new(self, planned_node, plan, awaited).await;
                }
                Err(problems) => fail_planned_node(found, plan, 0, problems).await,
            }
        }
    }
}

async fn plan_layers_again(
    runner: &HostRunner,
    mut planned_node: PlannedNode,
) -> Result<(PlannedNode, NodePlan), Problems> {
    let layers = layer_runner::find_layer_modules(&planned_node.desired.parts);
    let planned = layer_runner::read_deferred_layers(runner, &planned_node.entry, layers).await.and_then(|read| {
        planned_node.collected.extend(read);
        plan_from_facts(runner, &mut planned_node)
    });

    match planned {
        Ok(plan) => Ok((planned_node, plan)),
        Err(problems) => {
            planned_node.session.close().await;
            Err(problems)
        }
    }
}

pub(super) fn explain_early_stop(node: &str) -> Problem {
    Problem::new(format!("node `{node}`: stopped before anything was changed")).kind(ProblemKind::Interrupted)
}

fn warn_of_other_run(node: &str, who: &str) -> Problem {
    Problem::warning(format!("node `{node}` is locked by {who}"))
        .note("this plan may be out of date once that run has ended")
}

/// Reads the facts of a node and plans it.
async fn plan_node(runner: &HostRunner, prepared: PreparedNode) -> Result<(PlannedNode, NodePlan), UnplannedNode> {
    let prepared = runner.evaluate_late(prepared).await?;
    let target = prepared.target.clone();
    let (mut planned_node, finished) = runner.limit_reading(&target, read_node(runner, prepared)).await?;
    let of_names = add_earlier_names(runner, &mut planned_node).await?;
    let of_leftovers = find_leftovers::find_leftovers(runner, &mut planned_node).await?;
    let layers = layer_runner::find_layer_modules(&planned_node.desired.parts);
    // If they cannot be read, their records are kept, since other nodes may read them.
    let read = layer_runner::read_layers(runner, &planned_node.entry, layers).await;
    let planned = read.and_then(|read| {
        planned_node.collected.extend(read);
        plan_from_facts(runner, &mut planned_node)
    });
    match planned {
        Ok(mut plan) => {
            plan.warnings
                .extend(planned_node.session.changed_by().map(|who| warn_of_other_run(&planned_node.node, &who)));
            plan.warnings.extend(of_names.into_iter().chain(of_leftovers).chain(finished));
            plan.warnings.extend(usual_login::warn_of_missing_user(&mut planned_node).await);
            let untested =
                crate::run::node::checks::next_boot::warn_of_untested_firewalls(&mut planned_node, &plan).await;
            plan.warnings.extend(untested);
            if !runner.options.only_reads_facts {
                add_newer_work(runner, &planned_node, &mut plan);
                warn_of_contested_resources(&mut planned_node, &mut plan).await?;
                crate::run::read::read_takeovers::add_takeovers(runner, &mut planned_node, &mut plan).await?;
            }
            crate::run::read::further_packages::add_further_packages(&mut planned_node.session, &mut plan).await;
            crate::run::node::journal::journal_upkeep::check_journal(runner, &mut planned_node, &mut plan).await;
            Ok((planned_node, plan))
        }
        Err(problems) => {
            planned_node.session.close().await;
            Err(problems.into())
        }
    }
}

/// Connects to a node and reads its facts. Also returns how the unfinished work of an earlier run ended.
async fn read_node(runner: &HostRunner, prepared: PreparedNode) -> Result<(PlannedNode, Problems), UnplannedNode> {
    let HostRunner { context, options, observer, .. } = runner;
    let node = prepared.entry.name.to_string();
    observer.event(&HostRunEvent::Phase { node: &node, phase: "connecting" });
    let read_at = Some(clock::instant());
    let (mut session, survey) = match connect_node(runner, &prepared).await {
        Ok(opened) => opened,
        Err(failure) => {
            let failure = explain_moved_port(failure, &prepared);
            let again = (failure.reason == NodeFailureReason::UnknownHost).then(|| Box::new(prepared));
            return Err(UnplannedNode { again, ..UnplannedNode::from(failure) });
        }
    };
    runner.wait_for_earlier_run(&mut session).await?;
    let finished = session.take_finished_work();
    let PreparedNode { entry, target, desired: early, .. } = prepared;
    let probe = session.probe()?.to_plain_value();
    let system = NodeSystem::from_facts(&probe).map_err(|words| Problem::new(format!("node `{node}`: {words}")))?;
    let folder = FactsFolder::new(context.workspace.root(), &node);
    let (entry, mut desired, mut survey) = match early.zip(survey) {
        Some((desired, survey)) if system == entry.system => (entry, desired, survey),
        _ => {
            // If the facts cannot be written, `plan_from_facts` warns about it.
            let _ = folder.write_probe(probe.clone());
            let entry = runner.lookups.build_entry(&context.workspace, &node, system)?;
            entry.check_lookups_are_complete(context.workspace.facts())?;
            let desired = context.build_desired_state(&entry.without_module_facts(), &target, options)?;
            observer.event(&HostRunEvent::Phase { node: &node, phase: "reading facts" });
            let collectors = fact_requests::build_collector_jobs(&desired.parts);
            let survey = session.read_facts(&fact_requests::build_fact_requests(&desired), &collectors).await?;
            (entry, desired, survey)
        }
    };
    context.complete_resources(&mut session, &entry, &mut desired, &mut survey).await?;
    let NodeFacts { mut facts, collected } = fact_requests::add_catalogue_facts(survey, &desired);
    remote_revisions::add_remote_revisions(runner, &desired, &mut facts).await;
    let recorded = desired
        .parts
        .iter()
        .map(|module_state| (module_state.name.clone(), folder.read_record(&module_state.name)))
        .chain([(PRUNE_MODULE.to_owned(), Default::default())])
        .collect();
    let bystanders = Vec::new();
    let planned_node = PlannedNode {
        node,
        session,
        desired,
        facts,
        collected,
        recorded,
        entry,
        bystanders,
        probe,
        read_at,
        undo: None,
        planned_from: None,
    };
    Ok((planned_node, finished))
}

/// Adds how to move sshd to another port, if the data asks for the port that does not answer.
fn explain_moved_port(mut failure: NodeFailure, prepared: &PreparedNode) -> NodeFailure {
    let Some(port) = prepared.target.port.filter(|_| failure.reason == NodeFailureReason::Unreachable) else {
        return failure;
    };
    let ports = prepared.entry.slice("ssh").and_then(|data| match &data.kind {
        YamlKind::Map(map) => map.get("port").map(|entry| entry.value.clone()),
        _ => None,
    });
    let is_wanted =
        |value: &YamlValue| matches!(&value.kind, YamlKind::Scalar(scalar) if *scalar.text == *port.to_string());
    if let Some(YamlKind::List(ports)) = ports.map(|ports| ports.kind)
        && ports.iter().any(is_wanted)
    {
        failure.problem = Box::new(failure.problem.note(format!(
            "`ssh.port` moves sshd to {port}: apply with both ports first, then change `deployment.ssh_port`, then drop the old port. If sshd has the port already, a firewall may block it (`ufw allow {port}/tcp`), or fail2ban may have banned you"
        )));
    }
    failure
}

/// Plans a node from its facts, and records the facts.
fn plan_from_facts(runner: &HostRunner, planned_node: &mut PlannedNode) -> Result<NodePlan, Problems> {
    let context = &runner.context;
    let unknown =
        pending_triggers::update_from_node(&planned_node.node, &planned_node.facts, &mut planned_node.recorded);
    secret_content::cover_found(&planned_node.facts);
    let mut plan = planned_node.plan(&runner.options);
    plan.cover_digests(context.vault.mask());
    plan.warnings.extend(unknown);
    plan.warnings.extend(layer_runner::warn_of_waiting_layers(&planned_node.node, &planned_node.collected));
    let folder = FactsFolder::new(context.workspace.root(), &planned_node.node);
    let reports = planned_node.desired.reports(&planned_node.facts, &planned_node.collected);
    for (module_state, report) in
        reports.filter(|(part, _)| !layer_runner::has_undecided_layers(&planned_node.collected, &part.name))
    {
        let also = planned_node.recorded.get(&module_state.name).cloned().unwrap_or_default();
        // The plan is based on the facts in memory, and the next run reads them again.
        if let Err(problem) = folder.write_module(module_state, report, &also, context.vault.mask())
            && !plan.warnings.contains(&problem.clone().kind(ProblemKind::Warning))
        {
            plan.warnings.push(problem.kind(ProblemKind::Warning));
        }
    }

    // The todos that a node reaches depend on its facts.
    let todos = planned_node.desired.refuse_todos();
    if runner.options.mode == crate::run::RunMode::Apply && !runner.options.only_reads_facts && !todos.is_empty() {
        return Err(todos);
    }
    if !plan.problems.is_empty() {
        return Err(plan.problems);
    }
    if !plan.operations.is_empty() {
        planned_node.bystanders = unselected_listener::find_unselected_listeners(runner, planned_node);
    }
    Ok(plan)
}

async fn connect_node(
    runner: &HostRunner,
    prepared: &PreparedNode,
) -> Result<(NodeSession, Option<NodeFacts>), NodeFailure> {
    let (target, context) = (&prepared.target, &runner.context.context);
    if let Some(failure) = runner.context.unreachable.find(target) {
        return Err(failure);
    }
    // A session may have been lost while other nodes were read.
    if let Some(mut session) = runner.context.idle_sessions.take(&target.node) {
        let Some(desired) = &prepared.desired else { return Ok((session, None)) };
        let collectors = fact_requests::build_collector_jobs(&desired.parts);
        match session.read_facts(&fact_requests::build_fact_requests(desired), &collectors).await {
            Err(failure) if failure.reason == NodeFailureReason::Lost => {}
            survey => return Ok((session, Some(survey?))),
        }
    }
    match &prepared.desired {
        Some(desired) => {
            let (requests, collectors) =
                (fact_requests::build_fact_requests(desired), fact_requests::build_collector_jobs(&desired.parts));
            NodeSession::open_with_facts(target, context, &requests, &collectors).await
        }
        None => NodeSession::open(target, context).await.map(|session| (session, None)),
    }
}

//! Reads all that the plan of a node is made from: its facts, its history, its leftovers and its layers.

use crate::catalogue::NodeSystem;
use crate::node::{NodeFacts, NodeFailure, NodeFailureReason, NodeSession};
use crate::plan::leftovers::PRUNE_MODULE;
use crate::plan::node_memory::NodeMemory;
use crate::plan::review::{Decision, PlanReview, check_machine, evidence::NodeEvidence};
use crate::run::history::machine_names::add_earlier_names;
use crate::run::observer::HostRunEvent;
use crate::run::read::find_leftovers::find_leftovers;
use crate::run::read::planned_node::PlannedNode;
use crate::run::read::prepare::PreparedNode;
use crate::run::read::unplanned_node::UnplannedNode;
use crate::run::read::{fact_requests, remote_revisions};
use crate::run::record::facts_folder::FactsFolder;
use crate::run::{HostRunner, layer_runner};
use suil_base::core::{CollectMap, Problem, Problems, clock};
use suil_base::data::{YamlValue, yaml_value::YamlKind};

pub(super) async fn read_node(runner: &HostRunner, prepared: PreparedNode) -> Result<PlannedNode, UnplannedNode> {
    let prepared = runner.evaluate_late(prepared).await?;
    let target = prepared.target.clone();
    let mut planned_node = runner.limit_reading(&target, read_facts(runner, prepared)).await?;
    if !runner.options.only_reads_facts {
        add_earlier_names(runner, &mut planned_node).await?;
    }

    // This cannot wait for the plan: the preview of a takeover would send its secrets to the wrong machine.
    let concerns = check_machine(&planned_node.evidence);
    let review = PlanReview::new(&runner.options.flags.consents, concerns);
    if review.decision() == Decision::Refuse {
        return Err(give_up(planned_node, review.list_refusals(Decision::Refuse)).await);
    }

    find_leftovers(runner, &mut planned_node).await?;

    // If they cannot be read, their records are kept, since other nodes may read them.
    let layers = layer_runner::find_layer_modules(&planned_node.desired.parts);
    match layer_runner::read_layers(runner, &planned_node.entry, layers).await {
        Ok(facts) => planned_node.collected.extend(facts),
        Err(problems) => return Err(give_up(planned_node, problems).await),
    }
    Ok(planned_node)
}

pub(super) async fn add_deferred_layers(
    runner: &HostRunner,
    mut planned_node: PlannedNode,
) -> Result<PlannedNode, UnplannedNode> {
    let layers = layer_runner::find_layer_modules(&planned_node.desired.parts);
    match layer_runner::read_deferred_layers(runner, &planned_node.entry, layers).await {
        Ok(facts) => planned_node.collected.extend(facts),
        Err(problems) => return Err(give_up(planned_node, problems).await),
    }
    Ok(planned_node)
}

/// Ends the session of a node that gets no plan.
pub(super) async fn give_up(planned_node: PlannedNode, problems: Problems) -> UnplannedNode {
    planned_node.session.close().await;
    problems.into()
}

/// Connects to a node and reads its facts.
async fn read_facts(runner: &HostRunner, prepared: PreparedNode) -> Result<PlannedNode, UnplannedNode> {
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
    let evidence = NodeEvidence { finished_work: session.take_finished_work(), ..NodeEvidence::default() };
    let PreparedNode { entry, target, desired: early, has_unsure_data, .. } = prepared;
    let probe = session.probe()?.to_plain_value();
    let system = NodeSystem::from_facts(&probe).map_err(|words| Problem::new(format!("node `{node}`: {words}")))?;

    // The timestamp must show the last read, so an unchanged probe is written too. If that fails, the review warns.
    let folder = FactsFolder::new(context.workspace.root(), &node);
    let _ = folder.write_probe(probe.clone());

    let (entry, mut desired, mut survey) = match early.zip(survey) {
        Some((desired, survey)) if system == entry.system => (entry, desired, survey),
        _ => {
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
        .collect_map();
    let bystanders = Vec::new();
    let last_run = NodeMemory::read(&facts).list_runs().next().map(|run| run.key.clone());
    Ok(PlannedNode {
        node,
        session,
        desired,
        facts,
        collected,
        recorded,
        entry,
        evidence: NodeEvidence { has_unsure_data, last_run, ..evidence },
        bystanders,
        probe,
        read_at,
        undo: None,
        planned_from: None,
    })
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

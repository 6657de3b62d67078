//! The little that a run needs of every planned node, also after its facts and resources are dropped.

use crate::catalogue::{ModuleFacts, NodeEntry};
use crate::node::NodeTarget;
use crate::plan::node_memory::NodeMemory;
use crate::plan::{FactForecast, NodePlan, Vault, desired_state::DesiredSnapshot, saved_plan::SavedNode};
use crate::run::read::planned_node::PlannedNode;
use crate::run::read::saved_nodes;
use crate::run::{HostRunner, NodeRecord, layer_runner};
use std::collections::BTreeSet;
use suil_base::core::{PlainValue, Problem};

/// The nodes and modules whose facts other nodes or layers wait for.
pub type AwaitedModules = BTreeSet<(String, String)>;

pub struct NodeSummary {
    pub entry: NodeEntry,
    pub target: NodeTarget,
    /// The identity of a remote machine.
    pub machine: Option<String>,
    /// True if the node remembers an apply that was not undone.
    pub was_applied: bool,
    /// True if the data may have a slip, so that the plan prunes nothing.
    pub has_unsure_data: bool,
    pub record: NodeRecord,
    /// The description for a saved plan, if the run writes or applies one.
    pub saved: Option<SavedNode>,
    /// The probe and the facts of each module, for `suil facts`.
    pub facts: Option<PlainValue>,
    /// The facts that others wait for, by module.
    pub awaited: Vec<(String, Result<ModuleFacts, Problem>)>,
    pub forecast: FactForecast,
    /// The desired state, if the run may outdate it.
    pub snapshot: Option<DesiredSnapshot>,
}

impl NodeSummary {
    pub(super) fn new(
        runner: &HostRunner,
        planned: &PlannedNode,
        plan: &NodePlan,
        awaited: &AwaitedModules,
    ) -> NodeSummary {
        let HostRunner { context, options, .. } = runner;
        let PlannedNode { node, session, desired, facts, collected, entry, .. } = planned;
        let values = &context.recorded_values;
        let configs = desired.parts.iter().map(|part| (part.name.clone(), values.add_config(&part.config.public)));
        let list_facts = || {
            let reports = desired.reports(facts, collected).map(|(part, report)| (part.name.clone(), report));
            [("suil".to_owned(), planned.probe.clone())].into_iter().chain(reports).collect()
        };
        let awaited = desired.parts.iter().filter(|part| {
            awaited.contains(&(node.clone(), part.name.clone()))
                && !layer_runner::has_undecided_layers(collected, &part.name)
        });
        // Without operations, only facts that data or code has read can outdate a plan.
        let may_change = !plan.operations.is_empty() || context.workspace.facts().has_readings();
        NodeSummary {
            entry: entry.clone(),
            target: session.target().clone(),
            machine: session.machine().filter(|_| session.is_remote()).map(str::to_owned),
            was_applied: NodeMemory::read(facts).list_lasting_runs().next().is_some(),
            has_unsure_data: planned.evidence.has_unsure_data,
            record: NodeRecord {
                node: node.clone(),
                entry: values.add(&describe_node(entry, &context.vault)),
                configs: configs.collect(),
            },
            saved: options.saved_form.as_ref().map(|form| {
                saved_nodes::describe_planned_node(planned, plan, options, &form.to_mask(context.vault.mask()))
            }),
            facts: options.only_reads_facts.then(list_facts),
            awaited: awaited.map(|part| (part.name.clone(), part.to_module_facts(node, facts, collected))).collect(),
            forecast: desired.forecast_facts(plan, facts),
            snapshot: (may_change && options.mode == crate::run::RunMode::Apply).then(|| desired.take_snapshot()),
        }
    }
}

/// `node.yaml`: role, family, release, deployment, modules, in the same order as in records of the Python suil; and
/// all roles, if the node has several.
fn describe_node(entry: &NodeEntry, vault: &Vault) -> PlainValue {
    let mut node = PlainValue::from_iter([
        ("role", PlainValue::from(entry.roles.first())),
        ("family", PlainValue::from(entry.family().map(PlainValue::from))),
        ("release", entry.system.release.clone().unwrap_or_default()),
        ("deployment", describe_deployment(entry, vault)),
        ("modules", entry.modules.iter().map(|module| PlainValue::from(&**module)).collect()),
    ]);
    if entry.roles.iter().count() > 1 {
        node.set("roles", entry.roles.to_plain_value());
    }
    node
}

/// The connection settings, with secrets as digests.
fn describe_deployment(entry: &NodeEntry, vault: &Vault) -> PlainValue {
    let Some(value) = entry.deployment() else { return PlainValue::map() };
    value.to_plain_value(&mut |cipher, place| {
        PlainValue::Str(vault.digest_or_no_key(cipher, "deployment", place).unwrap_or_else(|problem| problem.what))
    })
}

//! A node whose facts were read, with its session.

use super::unselected_listener::UnselectedListener;
use crate::catalogue::NodeEntry;
use crate::node::NodeSession;
use crate::plan::health::HealthReading;
use crate::plan::review::evidence::{NodeEvidence, PlanEvidence, ReviewInput};
use crate::plan::review::{PlanReview, check_plan};
use crate::plan::saved_plan::SavedNode;
use crate::plan::undo::JournalRun;
use crate::plan::{CollectedFacts, DesiredState, Facts, ForceReason, Leftovers, ModuleHistory, ModuleState, NodePlan};
use crate::run::HostRunOptions;
use crate::run::record::facts_folder::ModuleRecord;
use std::collections::BTreeMap;
use std::mem::take;
use std::time::Instant;
use suil_base::core::PlainValue;

/// While it waits for its turn, the session is a [`ParkedSession`](crate::node::ParkedSession).
pub struct PlannedNode<Session = NodeSession> {
    pub node: String,
    pub session: Session,
    pub desired: DesiredState,
    pub facts: Facts,
    pub collected: CollectedFacts,
    /// The records of earlier runs, by module.
    pub recorded: BTreeMap<String, ModuleRecord>,
    pub entry: NodeEntry,
    pub evidence: NodeEvidence,
    /// Resources that are not part of this run, but react to its changes.
    pub bystanders: Vec<UnselectedListener>,
    /// The system of the node, as stored in `facts/<node>/suil.yaml`.
    pub probe: PlainValue,
    /// When suil began to read its facts; `None` if that was in an earlier session.
    pub read_at: Option<Instant>,
    /// Set if the plan undoes a run.
    pub undo: Option<PlannedUndo>,
    /// Set if the node was closed after its plan, and is not read again yet: the facts and operations of that plan.
    pub planned_from: Option<SavedNode>,
}

/// The undo that a node performs.
pub struct PlannedUndo {
    pub run: JournalRun,
    pub force: bool,
    pub last_script: String,
    pub earlier_health: Option<HealthReading>,
}

/// The parts of a planned node that come from the data and its lists.
pub(crate) struct NodeData {
    modules: Vec<ModuleState>,
    leftovers: Leftovers,
    facts: Facts,
    recorded: BTreeMap<String, ModuleRecord>,
    bystanders: Vec<UnselectedListener>,
}

impl<Session> PlannedNode<Session> {
    pub(crate) fn replace_session<New>(self, new: New) -> (PlannedNode<New>, Session) {
        let PlannedNode {
            node,
            session,
            desired,
            facts,
            collected,
            recorded,
            entry,
            evidence,
            bystanders,
            probe,
            read_at,
            undo,
            planned_from,
        } = self;
        let replaced = PlannedNode {
            node,
            session: new,
            desired,
            facts,
            collected,
            recorded,
            entry,
            evidence,
            bystanders,
            probe,
            read_at,
            undo,
            planned_from,
        };
        (replaced, session)
    }
}

impl PlannedNode {
    /// Sets the data aside for an undo, which must neither list its resources nor request its triggers.
    pub(crate) fn take_data(&mut self) -> NodeData {
        NodeData {
            modules: take(&mut self.desired.parts),
            leftovers: take(&mut self.desired.leftovers),
            facts: take(&mut self.facts),
            recorded: take(&mut self.recorded),
            bystanders: take(&mut self.bystanders),
        }
    }

    pub(crate) fn put_back_data(&mut self, data: NodeData) {
        self.desired.parts = data.modules;
        self.desired.leftovers = data.leftovers;
        self.facts = data.facts;
        self.recorded = data.recorded;
        self.bystanders = data.bystanders;
    }

    /// Plans the node from its facts.
    pub(crate) fn plan(&self, options: &HostRunOptions) -> NodePlan {
        let past = |module_state: &ModuleState| self.module_history(module_state, options);
        self.desired.plan(&self.facts, &self.collected, &past)
    }

    pub(crate) fn review(&self, plan: &NodePlan, plan_evidence: &PlanEvidence, options: &HostRunOptions) -> PlanReview {
        let PlannedNode { desired, facts, collected, evidence: node_evidence, .. } = self;
        let input = ReviewInput {
            plan,
            desired,
            facts,
            collected,
            node_evidence,
            plan_evidence,
            purpose: options.purpose_of_plan(),
        };

        let mut review = PlanReview::new(&options.find_consents(&self.node), check_plan(&input));
        review.complete_advice(&options.original);
        review
    }

    pub(crate) fn module_history(&self, module_state: &ModuleState, options: &HostRunOptions) -> ModuleHistory {
        let recorded = self.recorded.get(&module_state.name);
        let force = match recorded.and_then(|recorded| recorded.signature.as_ref()) {
            _ if options.force => ForceReason::Asked,
            Some(signature) if *signature != module_state.signature => ForceReason::Changed,
            _ => ForceReason::No,
        };
        ModuleHistory { force, owed: recorded.map(|recorded| recorded.owed.clone()).unwrap_or_default() }
    }
}

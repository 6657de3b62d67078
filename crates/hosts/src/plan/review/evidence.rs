//! The inputs of the checks. The run fills them from nodes and git, and tests fill them by hand.

use crate::plan::draft_overlap::DraftOverlap;
use crate::plan::foreign_state::ForeignState;
use crate::plan::node_memory::NodeMemory;
use crate::plan::{CollectedFacts, DesiredState, Facts, NodePlan, ResourceId};
use std::collections::BTreeMap;
use std::sync::Arc;
use suil_base::core::{Place, Problem, Problems};

/// The plan of one node, with all that is known about the node.
pub struct ReviewInput<'a> {
    pub plan: &'a NodePlan,
    pub desired: &'a DesiredState,
    pub facts: &'a Facts,
    pub collected: &'a CollectedFacts,
    pub node_evidence: &'a NodeEvidence,
    pub plan_evidence: &'a PlanEvidence,
    pub purpose: PlanPurpose,
}

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum PlanPurpose {
    Apply,
    /// Other machines apply other shards at the same time.
    ApplyShard,
    DryRun,
    /// `suil facts` and `suil run`, which leave no resources on a node.
    Command,
}

/// The findings from reading a node. They hold for each of its plans.
#[derive(Clone, Debug, Default)]
pub struct NodeEvidence {
    /// The reports of work that an earlier run has left running.
    pub finished_work: Problems,
    pub unclear_names: Vec<UnclearName>,
    /// Set if the data has a second name for the machine, and does not allow that: the other node, and then this one.
    pub second_name: Option<[MachineAddress; 2]>,
    /// The drafts whose resources are not known, although the run would prune.
    pub unknown_drafts: Vec<String>,
    /// The SSH keys that the selected modules would revoke, if it were known that no other module declares them.
    pub unjudged_keys: Vec<ResourceId>,
    /// True if suil is unsure whether the node's data has a slip.
    pub has_unsure_data: bool,
    /// The layers of its last apply that still exist, but that no node reads.
    pub lost_layers: Problems,
    /// The keys, sudo rules and groups that the plan would revoke in spite of that.
    pub unsure_revocations: Vec<ResourceId>,
    /// The key of the newest run that the node remembered.
    pub last_run: Option<String>,
}

/// The answers to the questions that one plan raises. The plan itself has those that it shows, such as its takeovers.
#[derive(Clone, Debug, Default)]
pub struct PlanEvidence {
    /// The user and the command of another run that has locked the node.
    pub lock_holder: Option<String>,
    /// The user of the data, if the run logs in as another one, and the node neither has nor gets that user.
    pub missing_login_user: Option<String>,
    /// What the script of each [`Obstacle`](crate::resource::Obstacle) has printed.
    pub obstacles: BTreeMap<String, Vec<String>>,
    pub accidental_groups: Vec<AccidentalGroup>,
    /// The new users whose `uid` owns files already, each with the first of these paths.
    pub inherited_files: BTreeMap<String, Vec<String>>,
    /// The firewalls that the plan enables without starting them, and that do not run.
    pub stopped_firewalls: Vec<String>,
    /// The other nodes on the same machine. Only a plan with operations reads them.
    pub neighbours: Vec<Neighbour>,
    pub drafts: DraftEvidence,
    /// The unselected modules that cannot be evaluated, and may react to the plan.
    pub unknown_listeners: Vec<String>,
    /// The packages that the plan installs, and that the lists of the node lack.
    pub unknown_packages: Vec<String>,
    pub is_journal_full: bool,
    /// The failures to write `facts/`.
    pub unwritten_facts: Problems,
}

/// The comparison of a plan with the modules of its node that stay with Ansible.
#[derive(Clone, Debug, Default)]
pub struct DraftEvidence {
    /// Those of one draft are next to each other.
    pub overlaps: Vec<DraftOverlap>,
    /// The other states that the plan overwrites, and that Ansible may have made.
    pub foreign_states: Vec<ForeignState>,
    /// The setting `protect_drafts`.
    pub is_protected: bool,
}

/// A group with rights, which a new user would join only because both have the same name.
#[derive(Clone, Debug)]
pub struct AccidentalGroup {
    pub name: String,
    /// What its members may do, as a sentence.
    pub rights: String,
}

/// Another name in the machine's list, which may be an earlier name of the node.
#[derive(Clone, Debug)]
pub struct UnclearName {
    pub name: String,
    pub reason: &'static str,
}

#[derive(Clone, Debug, Default)]
pub struct MachineAddress {
    pub node: String,
    /// `host:port`
    pub address: String,
    pub place: Option<Place>,
}

#[derive(Clone, Debug)]
pub struct Neighbour {
    pub name: String,
    pub workspace: Option<String>,
    pub memory: Arc<NodeMemory>,
}

/// The plans of all nodes that a run has planned so far.
pub struct RunReviewInput<'a> {
    pub plans: &'a [NodePlan],
    pub shared_machines: &'a [SharedMachine],
    pub purpose: PlanPurpose,
}

/// Two nodes that have arrived at the same machine, although their data does not allow that.
#[derive(Clone, Debug)]
pub struct SharedMachine {
    /// Their positions among the plans, the earlier one first.
    pub positions: [usize; 2],
    pub addresses: [MachineAddress; 2],
    /// True if both have the same connection settings.
    pub has_one_address: bool,
}

impl ReviewInput<'_> {
    /// Puts the name of the node before a message.
    pub(super) fn name_node(&self, problem: Problem) -> Problem {
        Problem { what: format!("node `{}`: {}", self.plan.node, problem.what), ..problem }
    }
}

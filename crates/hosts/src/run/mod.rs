//! Applies plans to nodes, checks the results, and records them.
//!
//! Input: a catalogue, its modules, a plan. Output: changed nodes, facts, records, results. Never prints.
//!
//! [`driver`] has the loop of a run, and [`rounds`] its order. A node is read in [`read`], planned in [`planning`], gets its turn
//! in [`apply`], and is changed and checked in `node`.

pub mod apply;
mod apply_flags;
pub mod command;
pub mod driver;
pub mod for_each_node;
pub mod history;
pub mod layer_runner;
mod node;
pub mod node_outcome;
pub mod observer;
pub mod planning;
pub mod read;
pub mod record;
pub mod rounds;
mod status_reader;
mod witnesses;

pub use apply::apply_nodes::end_without_changes;
pub use apply::apply_plan::HostRunResult;
pub use apply_flags::ApplyFlags;
pub use command::command_plan::CommandSteps;
pub use command::command_replies::CommandReplies;
pub use command::hold_nodes::HoldChange;
pub use command::remote_command::{CommandReply, RemoteCommand, build_targets};
pub use command::unlock_nodes::{LockStatus, UnlockResult};
pub use history::workspace_checkout::WorkspaceCheckout;
pub use layer_runner::{LayerDependencies, LayerRequest, LayerSelection, TerraformLayerRunner};
pub use node::perform::restart_machine::RestartQueue;
pub use node_outcome::{NodeHealth, NodeOutcome};
use observer::SilentObserver;
pub use observer::{HostRunEvent, HostRunObserver, ObserverPair};
pub use planning::planned_run::PlannedRun;
pub use read::fetch_secrets::StoreReader;
pub use read::prepare::{PreparedNode, build_target, check_waiting_nodes, prepare_usable_nodes};
pub use read::saved_nodes::SavedForm;
pub use record::run_history::{RunHistory, RunRecord};
pub use record::run_recorder::{NewRunRecord, RecordedConfigs, RunMetadata, RunRecorder};
pub use record::value_table::NodeRecord;
pub use suil_base::core::Cancellation as HostRunCancellation;

use crate::catalogue::{NameGlob, SharedLookups, Workspace};
use crate::rules::Consents;
use suil_base::core::{OriginalCommand, Problems};

use crate::node::{RevisionCache, SessionContext};
use crate::plan::{ModuleFilter, ModuleSet, Vault, review::evidence::PlanPurpose};
use std::sync::Arc;
use std::time::Duration;

/// The context of a run, besides its options.
pub struct HostRunContext {
    pub workspace: Workspace,
    pub checkout: Arc<WorkspaceCheckout>,
    pub modules: Arc<ModuleSet>,
    pub vault: Arc<Vault>,
    pub context: SessionContext,
    pub layers: Arc<dyn TerraformLayerRunner>,
    /// The commits that branches and tags of git repositories mean.
    pub revisions: RevisionCache,
    /// The sessions of selected nodes that were read for lookups, until these nodes are planned.
    pub idle_sessions: read::read_sources::IdleSessions,
    pub unreachable: planning::unreachable_nodes::UnreachableNodes,
    /// The configs of the planned nodes, for the record.
    pub recorded_values: record::value_table::ValueTable,
}

impl HostRunContext {
    /// The context of the next round, which reads all facts again. Logins keep their answers.
    fn begin_next_round(&self, workspace: &Workspace) -> Result<HostRunContext, Problems> {
        let workspace = workspace.with_unread_facts()?;
        Ok(HostRunContext {
            layers: self.layers.begin_next_round(workspace.facts()),
            workspace,
            checkout: self.checkout.clone(),
            modules: self.modules.clone(),
            vault: self.vault.clone(),
            context: self.context.clone(),
            revisions: RevisionCache::default(),
            idle_sessions: Default::default(),
            recorded_values: Default::default(),
            unreachable: Default::default(),
        })
    }
}

/// Works on nodes: plans them, applies plans and runs commands. Each file in this folder adds the methods for its task.
#[derive(Clone)]
pub struct HostRunner {
    pub context: Arc<HostRunContext>,
    pub options: Arc<HostRunOptions>,
    pub observer: Arc<dyn HostRunObserver>,
    pub cancellation: HostRunCancellation,
    pub restarts: Arc<RestartQueue>,
    pub shared_steps: Arc<node::perform::step_queue::StepQueue>,
    pub lookups: Arc<SharedLookups>,
    /// The id of the run's record; empty until a plan is applied.
    pub run_id: Arc<str>,
    /// The ids of the earlier rounds of this command that have changed nodes.
    pub earlier_rounds: Arc<[String]>,
    pub deferred_readings: DeferredReadings,
    /// Set while a plan is applied whose nodes have witnesses.
    pub witnesses: Option<Arc<dyn node::checks::witnesses::WitnessPanel>>,
}

impl HostRunner {
    /// A runner for all modules of nodes that are only read. It has the facts that are stored at the time of this call.
    fn to_silent_reader(&self) -> Result<HostRunner, Problems> {
        let context = self.context.begin_next_round(&self.context.workspace)?;
        let options = HostRunOptions {
            mode: RunMode::DryRun,
            modules: Default::default(),
            force: false,
            prune: false,
            login_user: None,
            saved_form: None,
            ..(*self.options).clone()
        };

        Ok(HostRunner {
            context: Arc::new(HostRunContext { context: context.context.without_questions(), ..context }),
            options: Arc::new(options),
            observer: Arc::new(SilentObserver),
            lookups: Arc::default(),
            ..self.clone()
        })
    }
}

/// What worked on the witnesses that an earlier round has broken, and whose own changes come in a later round.
pub type DeferredReadings =
    Arc<tokio::sync::Mutex<std::collections::BTreeMap<String, crate::plan::health::HealthReading>>>;

/// The options of a run.
#[derive(Clone, Debug, Default)]
pub struct HostRunOptions {
    /// Only these modules of each node; empty means all.
    pub modules: ModuleFilter,
    /// True if every resource is written again, even if nothing differs.
    pub force: bool,
    /// True if leftovers that suil created are removed.
    pub prune: bool,
    /// The largest number of nodes that are handled at once.
    pub parallel: usize,
    /// The user, the machine and the command, for the locks of the nodes.
    pub purpose: String,
    /// The timeout for one operation.
    pub operation_limit: Duration,
    /// Overrides the login user that the data sets.
    pub login_user: Option<String>,
    pub mode: RunMode,
    /// True if only the facts of the plan are used. Then a module may have code that suil cannot run.
    pub only_reads_facts: bool,
    /// True if the plan is applied without a question. Then the nodes are not asked beforehand for what the run shows anyway.
    pub is_confirmed: bool,
    pub flags: ApplyFlags,
    /// Set if the plan is saved, or compared with a saved one.
    pub saved_form: Option<SavedForm>,
    /// The command line, for the advice that repeats it.
    pub original: OriginalCommand,
    /// The time in which a node must be read.
    pub plan_timeout: Option<Duration>,
    /// True if lookups use the facts in `facts/`, and log in to no other node.
    pub uses_stored_facts: bool,
    /// True if other machines apply other shards at the same time.
    pub has_other_shards: bool,
    /// How long to wait for the lock of a node that another run has.
    pub lock_timeout: Option<Duration>,
}

impl HostRunOptions {
    /// The consents of the command line that are meant for this node.
    pub(crate) fn find_consents(&self, node: &str) -> Consents {
        let mut consents = self.flags.consents.clone();
        consents.take_back.retain(|pattern| NameGlob::new(pattern).matches(node));
        consents
    }

    pub(crate) fn purpose_of_plan(&self) -> PlanPurpose {
        match self.mode {
            _ if self.only_reads_facts => PlanPurpose::Command,
            RunMode::Apply if self.has_other_shards => PlanPurpose::ApplyShard,
            RunMode::Apply => PlanPurpose::Apply,
            RunMode::DryRun => PlanPurpose::DryRun,
            RunMode::Command | RunMode::Undo => PlanPurpose::Command,
        }
    }
}

/// The kind of a run.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub enum RunMode {
    #[default]
    Apply,
    DryRun,
    /// `suil run` changes the nodes. Its plan does not come from the data.
    Command,
    /// `suil undo`. Its plan comes from the journals of the nodes.
    Undo,
}

impl RunMode {
    /// The word in `run.yaml`.
    pub fn as_str(self) -> &'static str {
        match self {
            RunMode::Apply => "apply",
            RunMode::DryRun => "dry run",
            RunMode::Command => "command",
            RunMode::Undo => "undo",
        }
    }
}

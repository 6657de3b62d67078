//! The result of `suil status` for a node, and the part of it that the node remembers of its last apply.

use super::find_newer_work::find_lacking_run;
use super::machine_names::read_machine_names;
use crate::node::{NodeFailure, NodeSession};
use crate::plan::health::{HealthSurvey, UnprovenRuns};
use crate::plan::node_memory::{AppliedRun, NodeHold, NodeMemory};
use crate::plan::undo::{JournalListing, JournalRun};
use crate::plan::{NewerRun, RebootFact, ResourceId};
use crate::run::HostRunner;
use crate::run::read::fact_requests::request_history;
use suil_base::core::Problem;
use suil_base::git::WorkPresence;

#[derive(Default)]
pub struct NodeStatus {
    /// The newest apply that was not undone.
    pub last_apply: Option<AppliedRun>,
    /// An earlier run whose work is still on the node, and not in this checkout.
    pub lacking_run: Option<NewerRun>,
    /// The presence of the last apply's work in this checkout.
    pub presence: Option<WorkPresence>,
    /// The numbers of commits by which this checkout is ahead of it, and behind it.
    pub distance: Option<(usize, usize)>,
    /// The id of a later run that was undone.
    pub undone_run: Option<String>,
    /// The id of a run whose undo has begun, and has not finished.
    pub unfinished_undo: Option<String>,
    /// A later run by an older version of suil, which records no commit.
    pub unrecorded_run: Option<JournalRun>,
    pub unproven_run: Option<String>,
    pub hold: Option<NodeHold>,
    /// The reason for which the machine needs a reboot.
    pub reboot: Option<String>,
    /// The other names under which the machine has a history.
    pub other_names: Vec<String>,
    pub health: HealthSurvey,
}

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum StatusVerdict {
    Well,
    Failing,
    /// Nothing is known to fail, but suil could not check everything.
    Unknown,
    /// The checks pass, but a run may have broken something that they do not ask for.
    Unproven,
}

impl StatusVerdict {
    pub fn as_str(self) -> &'static str {
        match self {
            StatusVerdict::Well => "well",
            StatusVerdict::Failing => "failing",
            StatusVerdict::Unknown => "unknown",
            StatusVerdict::Unproven => "unproven",
        }
    }
}

impl NodeStatus {
    pub fn judge(&self) -> StatusVerdict {
        if !self.health.failures.is_empty() {
            StatusVerdict::Failing
        } else if !self.health.obstacles.is_empty() {
            StatusVerdict::Unknown
        } else if self.unproven_run.is_some() || self.unfinished_undo.is_some() {
            StatusVerdict::Unproven
        } else {
            StatusVerdict::Well
        }
    }
}

/// Returns the status without the health, and the resources that suil manages on the node.
pub(crate) async fn read_history(
    runner: &HostRunner,
    session: &mut NodeSession,
) -> Result<(NodeStatus, Vec<ResourceId>), NodeFailure> {
    let node = session.node().to_owned();
    let reboot_request = RebootFact::request();
    let requests =
        Vec::from_iter(request_history(&node).into_iter().chain([reboot_request.clone(), NodeHold::request()]));

    let mut facts = session.read_facts(&requests, &[]).await?.facts;
    if let Some(words) = requests.iter().find_map(|request| facts.known_fields(request).err()) {
        let problem = Problem::new(format!("node `{node}`: its status cannot be read")).note(words);
        return Err(NodeFailure::local(problem));
    }

    let others = NodeMemory::read(&facts).other_names.clone();
    let earlier = read_machine_names(runner, session, &mut facts, None).await?.earlier;
    let names = Vec::from_iter([&node].into_iter().chain(earlier.iter().map(|earlier| &earlier.name)));

    let memory = NodeMemory::read(&facts);
    let last_apply = memory.list_runs().find(|run| !memory.is_undone(run));
    let find_unproven = |name: &&String| match UnprovenRuns::read(name, &facts)? {
        Ok(unproven) => unproven.needs_checks().then_some(unproven.since),
        Err(_) => Some("unknown".to_owned()),
    };
    let find_unrecorded =
        |name: &&String| JournalListing::read(name, &facts).find_unrecorded_run(&memory, last_apply).cloned();

    let checkout = &runner.context.checkout;
    let status = NodeStatus {
        last_apply: last_apply.cloned(),
        lacking_run: find_lacking_run(memory.list_notes(), &memory, checkout)
            .filter(|lacking| Some(&lacking.run) != last_apply),
        presence: last_apply.and_then(|run| checkout.find_work_of(run)),
        distance: last_apply.and_then(|run| checkout.count_distance(run)),
        undone_run: memory.list_runs().next().filter(|run| memory.is_undone(run)).map(|run| run.id.clone()),
        unfinished_undo: memory.unfinished_undos.iter().map(|undo| undo.run.clone()).max(),
        unrecorded_run: names.iter().find_map(find_unrecorded),
        unproven_run: names.iter().find_map(find_unproven),
        hold: NodeHold::read(&facts),
        reboot: facts.read(&reboot_request).ok().map(|reboot: RebootFact| reboot.why).filter(|why| !why.is_empty()),
        other_names: others.keys().filter(|name| !names.contains(name)).cloned().collect(),
        health: HealthSurvey::default(),
    };
    Ok((status, memory.managed.iter().map(|(id, _)| id.clone()).collect()))
}

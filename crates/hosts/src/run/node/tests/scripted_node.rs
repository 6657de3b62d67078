//! A node in memory, with a clock of its own. It runs an application `app`, a proxy `web` in front of it, a `worker` that stops along
//! with the application, a `job`, and a `mailer` that systemd restarts. The user has declared a check for the application, and the
//! proxy has an automatic one. A second node, `front`, may be its witness.

use super::scripted_plan::{ScriptedEffect, build_plan};
use crate::node::{NodeFailure, NodeFailureReason, RollbackStatus};
use crate::plan::health::{
    CheckOrigin, HealthCheck, HealthChecks, HealthLoss, HealthReading, LossSubject, LossWeight, Testimony, UnprovenRuns,
};
use crate::plan::undo::{RunStep, StepId};
use crate::plan::{HealthProbe, Probe};
use crate::run::NodeOutcome;
use crate::run::node::checks::health_watch::HealthStart;
use crate::run::node::course::{NodeActions, run_course};
use crate::run::node::finding::{AccessLoss, FailureStage, Finding, RestoreEnd, RestoreScope, UndoResult};
use crate::run::node::ledger::OperationState;
use crate::run::node::report;
use crate::run::node::run_state::{RunPolicy, RunState};
use async_trait::async_trait;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;
use suil_base::core::{Problem, Problems};

/// The id of a run, and the id of its operation.
type ChangeKey = (String, usize);

#[derive(Clone)]
struct ScriptedChange {
    step: RunStep,
    effect: ScriptedEffect,
}

#[derive(Default)]
struct ScriptedService {
    effects: Vec<&'static str>,
    started: u64,
}

/// The state that outlasts a run.
#[derive(Default)]
pub struct ScriptedMachine {
    pub seconds: u64,
    /// The port and the `timeout` of the declared check, if they are not the usual ones.
    pub check_port: Option<u16>,
    pub check_timeout: Option<u64>,
    /// The stored record of the unproven runs.
    pub unproven: Option<String>,
    pub witness: Option<ScriptedWitness>,
    /// True if the next run is the first role of an undo.
    pub defers_verdict: bool,
    /// True if this run has broken the application from another node, whose witness this node is.
    pub is_cut_off_by_other: bool,
    changes: BTreeMap<ChangeKey, ScriptedChange>,
    services: BTreeMap<&'static str, ScriptedService>,
    has_converted_data: bool,
    has_stopped_worker: bool,
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub enum ScriptedWitness {
    Idle,
    /// It is not selected, and has changes.
    Pending,
    /// Its changes come later in this run.
    Waiting,
    /// It fails during the run, for reasons of its own.
    Failing,
    /// It tries again only 25 seconds after an undo.
    BackingOff,
    /// Its worker gives up during the undo.
    LosingWorker,
}

pub struct ScriptedResult {
    pub outcome: NodeOutcome,
    pub warnings: Problems,
    pub readings: usize,
}

struct ScriptedNode<'a> {
    machine: &'a mut ScriptedMachine,
    state: RunState<'a>,
    effects: Vec<ScriptedEffect>,
    last: usize,
    readings: usize,
    witness_start: Arc<HealthReading>,
    open_undo: BTreeMap<ChangeKey, ScriptedChange>,
    /// The journals as the earlier runs have left them.
    earlier_changes: BTreeMap<ChangeKey, ScriptedChange>,
}

impl ScriptedMachine {
    pub fn run(&mut self, line: &'static str, policy: RunPolicy) -> ScriptedResult {
        let (mut plan, effects) = build_plan(line);
        let inherited: UnprovenRuns = serde_json::from_str(self.unproven.as_deref().unwrap_or("{}")).expect("a record");
        plan.resumes_run = inherited.needs_checks() && !inherited.is_tolerated;

        plan.defers_verdict = std::mem::take(&mut self.defers_verdict);

        let mut state = RunState::new(&plan, policy);
        state.inherited = inherited;
        let witness_start = Arc::new(self.read_witness(false));
        if state.needs_health() {
            let witnesses = self.witness.map(|_| ("front".to_owned(), witness_start.to_baseline()));
            state.watch_health(HealthStart {
                checks: self.list_checks(),
                reading: self.read(),
                before_other_nodes: self.is_cut_off_by_other.then(|| ScriptedMachine::default().read().to_baseline()),
                own_units: ["mailer.service".to_owned()].into(),
                witness_baselines: BTreeMap::from_iter(witnesses),
                ..HealthStart::default()
            });
        }
        if !plan.operations.is_empty() {
            self.store(state.describe_unproven_start());
        }

        let earlier_changes = self.changes.clone();
        let mut node = ScriptedNode {
            machine: self,
            earlier_changes,
            state,
            effects,
            last: 0,
            readings: 0,
            witness_start,
            open_undo: BTreeMap::new(),
        };
        tokio::runtime::Builder::new_current_thread().build().expect("a runtime").block_on(run_course(&mut node));
        ScriptedResult {
            outcome: report::build_outcome(&node.state, &[]),
            warnings: report::list_warnings(&node.state),
            readings: node.readings,
        }
    }

    fn store(&mut self, unproven: Option<UnprovenRuns>) {
        if let Some(unproven) = unproven {
            self.unproven = (!unproven.is_empty()).then(|| serde_json::to_string(&unproven).expect("JSON"));
        }
    }

    fn list_checks(&self) -> HealthChecks {
        let url = format!("http://127.0.0.1:{}/", self.check_port.unwrap_or(8000));
        let page = HealthCheck {
            name: "page".to_owned(),
            module: "services".to_owned(),
            probe: HealthProbe::One(Probe::Url { url, status: None }),
            origin: CheckOrigin::Declared,
            timeout: self.check_timeout.map(Duration::from_secs),
            needs: Vec::new(),
            inputs: BTreeSet::new(),
        };
        let proxy = HealthCheck {
            name: "web".to_owned(),
            probe: HealthProbe::Urls(String::new()),
            origin: CheckOrigin::Automatic,
            timeout: None,
            needs: vec!["service web".into()],
            ..page.clone()
        };
        HealthChecks(vec![page, proxy])
    }

    /// The newest change of each file decides.
    fn list_effects(&self, service: &str) -> Vec<&'static str> {
        let own = self.changes.values().filter(|change| change.effect.service == service);
        let by_file: BTreeMap<_, _> = own.map(|change| (&change.step.title, change.effect.name)).collect();
        by_file.into_values().collect()
    }

    fn restart(&mut self, service: &'static str) {
        let effects = self.list_effects(service);
        self.has_converted_data |= effects.contains(&"converts data");
        self.has_stopped_worker |= effects.contains(&"takes worker along");
        self.services.insert(service, ScriptedService { effects, started: self.seconds });

        for change in self.changes.values_mut().filter(|change| change.effect.service == service) {
            change.step.is_unread = false;
        }
    }

    fn has(&self, service: &str, effect: &str) -> bool {
        if service.is_empty() {
            return self.list_effects("").contains(&effect);
        }
        self.services.get(service).is_some_and(|service| service.effects.contains(&effect))
    }

    /// `front` has the same checks as this node, and only the proxy's answers. It also has a worker.
    fn read_witness(&self, has_failed: bool) -> HealthReading {
        let age = self.seconds - self.services.get("app").map_or(0, |app| app.started);
        let is_reconnecting = self.has("app", "drops clients") && age < 20;
        let is_cut_off = self.has("", "breaks front") || self.has("app", "breaks front");

        let since_undo = self.services.get("").map(|node| self.seconds - node.started);
        let is_backing_off =
            self.witness == Some(ScriptedWitness::BackingOff) && since_undo.is_some_and(|age| age < 25);
        let has_lost_worker = self.witness == Some(ScriptedWitness::LosingWorker) && since_undo.is_some();

        let status = if has_failed || is_reconnecting || is_cut_off || is_backing_off { 500 } else { 200 };
        let state = if has_lost_worker { "failed" } else { "active\nSubState=running" };
        let worker = format!("Id=worker.service\nUnitFileState=enabled\nActiveState={state}\n\n");
        HealthReading::from_results(&[("web", "http://front/", &status.to_string())], &worker)
    }

    /// Its unit has no `[Install]`. systemd starts it again at once after each exit.
    fn describe_mailer(&self) -> String {
        let started = self.services.get("mailer").map(|mailer| mailer.started);
        let time = self.seconds - started.unwrap_or(0);

        let exits_cleanly = self.has("mailer", "ends after 6 s");
        let (restarts, age) = if exits_cleanly || self.has("mailer", "crashes after 6 s") {
            (time / 6, time % 6)
        } else if self.has("app", "trips mailer") {
            (1, time)
        } else {
            (0, if started.is_some() { time } else { 1000 })
        };

        let pid = started.map_or(0, |started| started + 1) * 1000 + restarts;
        let unit = "Id=mailer.service\nUnitFileState=static\nActiveState=active\nSubState=running";
        let exit = if exits_cleanly { "CleanExit=mailer.service\n" } else { "" };
        format!("{unit}\nMainPID={pid}\nNRestarts={restarts}\n\n{exit}Age=mailer.service {age}\n")
    }

    fn read(&self) -> HealthReading {
        let app_has = |effect| self.has("app", effect);
        let age = self.seconds - self.services.get("app").map_or(0, |app| app.started);

        let is_dead = app_has("crashes") || (app_has("dies") || app_has("takes worker along")) && age >= 5;
        let is_starting = app_has("slow") && age < 25 || app_has("very slow") && age < 100;
        let listens = !is_dead && !is_starting && !["no port", "dies", "takes worker along"].into_iter().any(app_has);
        let port = if app_has("moves") || app_has("moves with 404") { 8001 } else { 8000 };

        let app_status = match () {
            () if !listens => "000",
            () if app_has("404")
                || app_has("moves with 404")
                || self.has("", "breaks app")
                || self.is_cut_off_by_other =>
            {
                "404"
            }
            () if self.has_converted_data && !app_has("converts data") => "500",
            () => "200",
        };
        let page = if port == self.check_port.unwrap_or(8000) { app_status } else { "000" };
        let is_web_broken = self.has("web", "502") || self.has("", "breaks web");
        let web = if is_web_broken || is_starting || is_dead { "502" } else { "200" };

        let mut text = String::new();
        for (name, stopped_state, is_stopped) in [
            ("app", "failed", is_dead),
            ("web", "failed", false),
            (
                "worker",
                "inactive\nExecMainCode=2\nBindsTo=app.service\nPartOf=job.service",
                self.has_stopped_worker && (is_dead || listens),
            ),
            ("job", "inactive", self.has("", "job ends")),
        ] {
            let state = if is_stopped { stopped_state } else { "active\nSubState=running" };
            text += &format!("Id={name}.service\nUnitFileState=enabled\nResult=success\nActiveState={state}\n\n");
        }
        text += &self.describe_mailer();
        if listens {
            let address = if app_has("loopback") { "0100007F" } else { "00000000" };
            text += &format!("Listener={address}:{port:04X} 7 app.service\n");
        }

        let mut reading = HealthReading::from_results(&[("page", "", page), ("web", "http://shop/", web)], &text);
        reading.ports_in_data = [8001].into();
        reading.services.mark_wanted(&["mailer".to_owned()].into());
        reading
    }
}

impl ScriptedNode<'_> {
    fn has_reached(&self, effect: &str) -> bool {
        self.effects.iter().take(self.last).any(|known| known.name == effect)
    }

    fn take_back(&mut self, steps: impl IntoIterator<Item = StepId>) -> BTreeMap<ChangeKey, ScriptedChange> {
        let keys = steps.into_iter().map(|step| (self.state.find_run_id(step.age).to_owned(), step.operation));
        let removed: BTreeMap<_, _> = keys.filter_map(|key| self.machine.changes.remove_entry(&key)).collect();
        removed.values().for_each(|change| self.machine.restart(change.effect.service));
        removed
    }

    fn take_back_operations(&mut self, ids: impl IntoIterator<Item = usize>) {
        self.take_back(ids.into_iter().map(StepId::current));
    }
}

#[async_trait]
impl<'a> NodeActions<'a> for ScriptedNode<'a> {
    fn state(&mut self) -> &mut RunState<'a> {
        &mut self.state
    }

    fn elapsed(&self) -> Duration {
        Duration::from_secs(self.machine.seconds)
    }

    fn is_stop_requested(&self) -> bool {
        self.has_reached("ctrl-c")
    }

    fn has_steps(&self) -> bool {
        self.last < self.effects.len()
    }

    async fn perform_steps(&mut self) -> Vec<Finding> {
        if self.is_stop_requested() {
            return vec![Finding::Interrupted { next: self.last + 1 }];
        }

        let planned = &self.state.plan.operations[self.last];
        let effect = self.effects[self.last].clone();
        let operation = planned.id;
        self.last = operation;
        if self.state.ledger.state(operation) == OperationState::Dropped {
            return Vec::new();
        }

        self.state.ledger.set_state([operation], OperationState::Sent);
        if planned.change.guards_access {
            self.state.ledger.guard([operation]);
        }

        let step = RunStep { is_unread: true, ..self.state.list_steps().nth(operation - 1).expect("a step").clone() };
        self.machine
            .changes
            .insert((self.state.policy.run_id.clone(), operation), ScriptedChange { step, effect: effect.clone() });

        self.machine.has_stopped_worker |= planned.change.title == "stop job";

        let problem = Problem::new(format!("operation {operation} failed"));
        let mut stage = (effect.name == "fails").then_some(FailureStage::Script);
        if planned.change.service.is_some() && self.machine.list_effects(effect.service).contains(&"invalid") {
            stage = Some(FailureStage::Validation);
        } else if planned.change.service.is_some() {
            self.machine.restart(effect.service);
            stage = self.machine.has(effect.service, "crashes").then_some(FailureStage::Script);
        }

        match stage {
            Some(stage) => vec![Finding::FailedOperation { operation, stage, problem }],
            None if effect.name == "link lost" => vec![Finding::LostConnection { operation, problem, access: None }],
            None => Vec::new(),
        }
    }

    async fn check_access(&mut self) -> Option<Finding> {
        let operation = self.state.plan.find_operation(self.last)?;
        let causes = [("no login", NodeFailureReason::Login), ("cuts link", NodeFailureReason::Lost)];
        let (_, reason) = causes.into_iter().find(|(effect, _)| self.machine.has("ssh", effect))?;
        Some(Finding::LostAccess(AccessLoss::new(operation, &NodeFailure { reason, problem: Box::default() })))
    }

    fn end_steps(&mut self) {
        if self.state.ledger.state(self.last) == OperationState::Sent {
            let has_failed = report::summarize_failure(&self.state, self.last).is_some();
            self.state
                .ledger
                .set_state([self.last], if has_failed { OperationState::Failed } else { OperationState::Done });
        }
    }

    async fn end_access_guard(&mut self) -> Option<Finding> {
        let operation = self.state.find_last_guarded()?;
        if self.machine.list_effects("ssh").contains(&"no boot") {
            let failure = NodeFailure { reason: NodeFailureReason::Local, problem: Box::default() };
            return Some(Finding::LostAccess(AccessLoss::new(operation, &failure)));
        }
        self.state.ledger.end_guard();
        None
    }

    async fn start_services(&mut self, _services: &[String]) -> Result<(), Problem> {
        self.machine.has_stopped_worker = false;
        Ok(())
    }

    async fn start_failed_services(&mut self, _units: &BTreeSet<String>) -> Result<(), Problem> {
        Ok(())
    }

    async fn await_batch(&mut self) {}

    async fn read_witnesses(&mut self) -> Vec<Testimony> {
        let witness = self.machine.witness.filter(|witness| *witness != ScriptedWitness::Waiting);
        Vec::from_iter(witness.map(|witness| Testimony {
            node: "front".to_owned(),
            checks: Arc::new(self.machine.list_checks()),
            start: self.witness_start.clone(),
            now: Arc::new(self.machine.read_witness(witness == ScriptedWitness::Failing)),
            excuse: (witness == ScriptedWitness::Pending).then(|| "has changes pending".to_owned()),
            started_units: BTreeSet::new(),
        }))
    }

    async fn read_health(&mut self) -> Result<HealthReading, Problem> {
        self.readings += 1;
        Ok(self.machine.read())
    }

    async fn compare_settings(&mut self) -> Result<Vec<HealthLoss>, Problem> {
        Ok(Vec::from_iter(self.machine.has("web", "drops settings").then(|| HealthLoss {
            subject: LossSubject::Settings("web".to_owned()),
            weight: LossWeight::Certain,
            text: String::new(),
            names: Vec::new(),
            services: ["web".to_owned()].into(),
            problem: Some(Problem::new("settings have changed")),
            is_probe: false,
        })))
    }

    async fn read_earlier_steps(&mut self) -> Result<Vec<RunStep>, Problem> {
        let describe = |((run, operation), change): (&ChangeKey, &ScriptedChange)| {
            let age = self.state.inherited.runs.iter().rev().position(|id| id == run)? + 1;
            Some(RunStep { id: StepId { age, operation: *operation }, ..change.step.clone() })
        };
        Ok(self.earlier_changes.iter().filter_map(describe).collect())
    }

    async fn wait(&mut self, _reason: &str) -> Result<(), Problem> {
        self.machine.seconds += 1;
        assert!(self.machine.seconds < 10_000, "the run never ends");
        if self.has_reached("killed in wait") { Err(Problem::new("killed")) } else { Ok(()) }
    }

    async fn check_convergence(&mut self) -> Problems {
        Vec::from_iter(self.has_reached("not in force").then(|| Problem::new("a value is not in force")))
    }

    async fn restore(&mut self, scope: &RestoreScope) -> RestoreEnd {
        match scope {
            RestoreScope::Services { steps, .. } => {
                let restarted =
                    BTreeSet::from_iter(self.machine.has("app", "crashes").then(|| "app.service".to_owned()));
                self.take_back_operations(steps.clone());
                if self.machine.has("app", "crashes") {
                    return RestoreEnd::OnlyFilesRestored("app also fails with its previous configuration".to_owned());
                }
                return RestoreEnd::ServicesRestored { restarted, stopped: BTreeSet::new() };
            }
            RestoreScope::UnappliedAccess { operations, .. } => self.take_back_operations(operations.clone()),
            RestoreScope::Access => self.take_back_operations(self.state.ledger.list_guarded()),
            RestoreScope::AccessByNode => {
                self.take_back_operations(self.state.ledger.list_guarded());
                return RestoreEnd::ByNode(Ok(RollbackStatus::Taken));
            }
            RestoreScope::Undo(attempt) => {
                let restarts = self
                    .state
                    .list_steps()
                    .filter(|step| attempt.is_whole_run && step.id.age == 0 && !step.services.is_empty());
                let steps = &attempt.steps | &restarts.map(|step| step.id).collect();
                self.open_undo = self.take_back(steps.clone());
                return RestoreEnd::Undone(UndoResult { steps, ..UndoResult::default() });
            }
            RestoreScope::KeepUndo => {}
            RestoreScope::Redo { .. } => {
                self.machine.changes.extend(self.open_undo.clone());
                self.open_undo.values().for_each(|change| self.machine.restart(change.effect.service));
            }
            RestoreScope::StoppedUnits(units) => {
                if units.contains(&"mailer.service".to_owned()) {
                    self.machine.restart("mailer");
                }
                self.machine.has_stopped_worker &= !units.contains(&"worker.service".to_owned())
            }
        }
        RestoreEnd::Restored
    }

    async fn close(&mut self) -> Problems {
        let has_pending_triggers =
            self.machine.changes.values().any(|change| change.step.is_unread && !change.step.read_by.is_empty());
        self.machine.store(self.state.describe_unproven_end(has_pending_triggers));
        Problems::new()
    }
}

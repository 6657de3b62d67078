//! One witness: its session, its checks and its readings. Its node is changed only to start a failed service after an undo.

use crate::catalogue::{Catalogue, NodeSelection, NodeSystem};
use crate::node::{NodeSession, NodeTarget, SessionContext};
use crate::plan::OutputFilter;
use crate::plan::health::{AnswerPace, HealthChecks, HealthReading, Testimony};
use crate::run::node::checks::read_health::{OtherChecks, ask_health, list_other_checks};
use crate::run::node::failed_services::ServiceRestart;
use crate::run::{HostRunner, build_target};
use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::{Duration, Instant};
use suil_base::core::{Problem, clock};

/// Each check has a shorter limit of its own.
const READING_LIMIT: Duration = Duration::from_secs(300);

#[derive(Clone, PartialEq, Eq)]
pub(super) enum WitnessStanding {
    /// It has changes in this run, and is judged after them.
    Waiting,
    /// It has failed while a node that it depends on was still waiting, and is judged at the end of the run.
    Postponed,
    /// The rest of its change comes in a later round.
    Deferred,
    /// It may have changes that this run does not apply.
    Unplanned,
    /// A failure there counts.
    Judged,
    /// A failure there is only a warning, for this reason.
    Excused(String),
    Unreadable,
}

pub(super) struct Witness {
    pub node: String,
    pub standing: WitnessStanding,
    login: SessionContext,
    session: Option<NodeSession>,
    checks: Option<Arc<HealthChecks>>,
    wanted_services: BTreeSet<String>,
    /// `None` before the first reading.
    pace: Option<AnswerPace>,
    /// The reading that later ones are compared with.
    pub start: Option<Arc<HealthReading>>,
    /// The last reading after it, with the time at which it began.
    pub last: Option<(Instant, Arc<HealthReading>)>,
    /// The units that ran before an undone change. Each is started once if it has failed.
    pub startable_units: BTreeSet<String>,
    started_units: BTreeSet<String>,
}

impl WitnessStanding {
    pub fn is_judged_later(&self) -> bool {
        matches!(self, WitnessStanding::Waiting | WitnessStanding::Postponed | WitnessStanding::Deferred)
    }
}

impl Witness {
    pub fn new(node: &str, standing: WitnessStanding, login: SessionContext) -> Witness {
        Witness {
            node: node.to_owned(),
            standing,
            login,
            session: None,
            checks: None,
            wanted_services: BTreeSet::new(),
            pace: None,
            start: None,
            last: None,
            startable_units: BTreeSet::new(),
            started_units: BTreeSet::new(),
        }
    }

    pub fn to_testimony(&self) -> Option<Testimony> {
        let excuse = if let WitnessStanding::Excused(excuse) = &self.standing { Some(excuse.clone()) } else { None };
        let (_, now) = self.last.clone()?;
        Some(Testimony {
            node: self.node.clone(),
            checks: self.checks.clone()?,
            start: self.start.clone()?,
            now,
            excuse,
            started_units: self.started_units.clone(),
        })
    }

    /// Expects what has worked before an earlier run, too.
    pub fn inherit(&mut self, earlier: &HealthReading) {
        if let Some((start, checks)) = self.start.as_mut().zip(self.checks.as_ref()) {
            Arc::make_mut(start).inherit(earlier, checks);
        }
    }

    /// Reads the node, unless a reading has begun since `asked`.
    pub async fn refresh(&mut self, reader: &HostRunner, asked: Instant) -> Result<(), Problem> {
        if self.last.as_ref().is_some_and(|(began, _)| *began >= asked) {
            return Ok(());
        }

        let began = clock::instant();
        let had_session = self.session.is_some();
        let reading = match self.read(reader).await {
            // The session may have been idle for long.
            Err(_) if had_session => self.read(reader).await?,
            reading => reading?,
        };

        self.add_reading(reading, began);
        Ok(())
    }

    /// Starts the startable units that the last reading shows as failed, and reads the node again. Returns the message for the user.
    pub async fn start_failed_units(&mut self, reader: &HostRunner) -> Result<Option<Problem>, Problem> {
        let Some((_, last)) = &self.last else { return Ok(None) };
        let failed = BTreeSet::from_iter(last.services.list_failed(&self.startable_units));
        let Some(session) = self.session.as_mut().filter(|_| !failed.is_empty()) else { return Ok(None) };

        let restart = ServiceRestart { session, options: &reader.options, units: &failed };
        let warning = restart.lock_and_start_failed().await;
        // The lock ends with the session.
        self.close().await;

        self.startable_units.retain(|unit| !failed.contains(unit));
        self.started_units.extend(failed);
        self.last = None;
        self.refresh(reader, clock::instant()).await?;
        Ok(warning?)
    }

    /// The first reading is also the one that later ones are compared with.
    pub fn add_reading(&mut self, reading: HealthReading, began: Instant) {
        // The run does not know which texts are private on that node.
        let mut reading = reading.without_output();
        reading.services.mark_wanted(&self.wanted_services);

        let reading = Arc::new(reading);
        self.start.get_or_insert_with(|| reading.clone());
        self.last = Some((began, reading));
    }

    async fn read(&mut self, reader: &HostRunner) -> Result<HealthReading, Problem> {
        let mut session = match self.session.take() {
            Some(session) => session,
            None => NodeSession::open(&self.build_target(reader)?, &self.login).await?,
        };
        let checks = match self.checks.clone() {
            Some(checks) => checks,
            None => {
                let evaluated = evaluate_checks(reader, &mut session).await?;
                self.wanted_services = evaluated.running_services;
                self.checks.insert(Arc::new(HealthChecks(evaluated.checks))).clone()
            }
        };

        let baseline = self.start.as_ref().map(|start| start.to_baseline()).unwrap_or_default();
        let script = checks.build_script(None, self.pace.unwrap_or_default());
        let units = &baseline.list_units() | &self.startable_units;
        let script = HealthReading::build_script(&script, units.iter().map(String::as_str));

        let began = clock::instant();
        let reading = ask_health(&mut session, &script, READING_LIMIT, &checks, &OutputFilter::default()).await?;
        self.pace.get_or_insert(AnswerPace::after_first_reading(began.elapsed()));
        self.session = Some(session);
        Ok(reading)
    }

    fn build_target(&self, reader: &HostRunner) -> Result<NodeTarget, Problem> {
        let context = &reader.context;
        let (catalogue, _) = Catalogue::build_connections(&context.workspace, &NodeSelection::names([&*self.node]))
            .map_err(take_first)?;
        let entry = catalogue.entries.first().ok_or_else(|| Problem::new("its connection settings are invalid"))?;
        build_target(&context.vault, entry, None).map_err(take_first)
    }

    pub async fn close(&mut self) {
        if let Some(session) = self.session.take() {
            session.close().await;
        }
    }
}

async fn evaluate_checks(reader: &HostRunner, session: &mut NodeSession) -> Result<OtherChecks, Problem> {
    let system = NodeSystem::from_facts(&session.probe()?.to_plain_value()).map_err(Problem::new)?;
    let (node, user) = (session.node().to_owned(), session.user().to_owned());

    let evaluate = move |reader: &HostRunner| {
        let entry = reader.lookups.build_entry(&reader.context.workspace, &node, system).map_err(take_first)?;
        Ok(list_other_checks(reader, &entry, &user))
    };
    reader.compute(evaluate).await?
}

fn take_first(problems: Vec<Problem>) -> Problem {
    problems.into_iter().next().unwrap_or_default()
}

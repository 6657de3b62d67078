//! Starts the services that ran before a run and have failed since, once an undo has removed the cause. For example, a worker gives
//! up while its database has another password, and does not return with the old one.

use super::checks::read_health::ask_health;
use super::lock::read_hold;
use crate::node::session::node_lock::format_lock_holder;
use crate::node::{NodeFailure, NodeSession};
use crate::plan::health::{HealthChecks, RunningServices};
use crate::plan::{OutputFilter, is_access_unit};
use crate::run::HostRunOptions;
use std::collections::BTreeSet;
use suil_base::core::{Problem, shell};

/// The services of one node that an undo may start.
pub(crate) struct ServiceRestart<'a> {
    pub session: &'a mut NodeSession,
    pub options: &'a HostRunOptions,
    /// The full names of the units that ran before the run.
    pub units: &'a BTreeSet<String>,
}

pub(super) fn build_start_script(session: &NodeSession, units: &[String]) -> String {
    let seconds = session.target().service_watch_time.as_secs();
    format!("suil_watch_time={seconds}\nsuil_start_again {}\n", shell::join(units.iter().map(String::as_str)))
}

impl ServiceRestart<'_> {
    /// For a node that the run has locked. Returns a warning that says what was started.
    pub async fn start_failed(mut self) -> Result<Option<Problem>, NodeFailure> {
        let failed = self.list_failed().await?;
        if failed.is_empty() {
            return Ok(None);
        }

        let script = build_start_script(self.session, &failed);
        self.session.run("starting the failed services", &script, self.options.operation_limit).await?;

        let what = format!("node `{}`: {} had failed, and was started again", self.session.node(), failed.join(", "));
        let explain = |warning: Problem, unit: &String| {
            warning.note(format!("{unit} has failed again; `journalctl -u {}` shows its log", shell::quote(unit)))
        };
        Ok(Some(self.list_failed().await?.iter().fold(Problem::warning(what), explain)))
    }

    /// For any other node. It stays locked until the session ends, but only if something has failed there.
    pub async fn lock_and_start_failed(mut self) -> Result<Option<Problem>, NodeFailure> {
        let failed = self.list_failed().await?;
        if failed.is_empty() {
            return Ok(None);
        }

        let obstacle = match read_hold(self.session).await? {
            Some(hold) => Some(format!("the node is on hold, set {}", hold.describe())),
            None => {
                let locked = self.session.lock(&format_lock_holder(&self.options.purpose)).await;
                locked.err().map(|failure| failure.problem.what)
            }
        };
        let Some(obstacle) = obstacle else { return self.start_failed().await };

        let what =
            format!("node `{}`: {} has failed, and was not started again", self.session.node(), failed.join(", "));
        Ok(Some(Problem::warning(what).note(obstacle)))
    }

    async fn list_failed(&mut self) -> Result<Vec<String>, NodeFailure> {
        if self.units.is_empty() {
            return Ok(Vec::new());
        }

        let script = RunningServices::build_script(self.units.iter().map(String::as_str));
        let (checks, filter) = (HealthChecks::default(), OutputFilter::default());
        let reading = ask_health(self.session, &script, self.options.operation_limit, &checks, &filter).await?;

        let failed = reading.services.list_failed(self.units).into_iter();
        Ok(failed.filter(|unit| !is_access_unit(unit)).collect())
    }
}

pub(crate) fn warn_of_unread_services(node: &str, failure: &Problem) -> Problem {
    Problem::warning(format!("node `{node}`: suil cannot tell whether its services run after the undo"))
        .note(&failure.what)
}

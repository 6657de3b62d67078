//! Explains why services are not running, with messages of the node.

use super::{NodePlan, OperationVerb, ServiceStep};
use std::collections::BTreeMap;
use suil_base::core::shell;

/// The report of a node about one service.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum ServiceReport {
    /// systemd did not start it, because a condition in its unit file is not met; with systemd's message.
    Skipped(String),
    /// The service ended; with its last lines of output.
    Stopped(Vec<String>),
}

/// The reports, by the name of the unit.
#[derive(Default, Debug)]
pub struct ServiceReports(pub BTreeMap<String, ServiceReport>);

impl ServiceReports {
    /// Returns the script that requests the reports; `None` if no service of `remaining` is down. `seconds` is the time
    /// since the run began to change the node.
    pub fn build_script(remaining: &NodePlan, seconds: u64) -> Option<String> {
        let stopped = remaining.operations.iter().filter(|operation| {
            // A restart that a trigger asks for has no attributes.
            operation.change.verb != OperationVerb::Run && operation.change.action.has_service_step(ServiceStep::STARTS)
        });
        let units: Vec<&str> =
            stopped.filter_map(|operation| Some(operation.change.service.as_ref()?.unit.as_str())).collect();
        (!units.is_empty()).then(|| format!("service_reports {seconds} {}\n", shell::join(units)))
    }

    pub fn get(&self, unit: &str) -> Option<&ServiceReport> {
        self.0.get(unit)
    }
}

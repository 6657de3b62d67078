//! Explains why services are not running, with messages of the node.

use super::{NodePlan, OperationVerb, OutputFilter, ServiceStep};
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
pub struct ServiceReports(BTreeMap<String, ServiceReport>);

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

    /// Reads the output of the script.
    pub fn parse(output: &str, filter: &OutputFilter) -> ServiceReports {
        let mut reports = BTreeMap::new();
        let mut last = None;
        for line in output.lines() {
            if let Some(words) = line.strip_prefix("> ") {
                if let Some(ServiceReport::Stopped(lines)) = last.as_ref().and_then(|unit| reports.get_mut(unit)) {
                    lines.push(filter.filter_program_output(words));
                }
            } else if let Some((unit, words)) = line.strip_prefix("skipped ").and_then(|rest| rest.split_once(' ')) {
                reports.insert(unit.to_owned(), ServiceReport::Skipped(words.to_owned()));
            } else if let Some(unit) = line.strip_prefix("stopped ") {
                reports.insert(unit.to_owned(), ServiceReport::Stopped(Vec::new()));
                last = Some(unit.to_owned());
            }
        }
        ServiceReports(reports)
    }

    pub fn get(&self, unit: &str) -> Option<&ServiceReport> {
        self.0.get(unit)
    }
}

//! The scripts around the operation of a service: they check its configuration, and tell the node what to roll back if it loses suil.

use crate::plan::{Operation, ServiceGuard, ServiceReadiness};
use crate::run::node::NodeRun;
use crate::run::node::finding::FailureStage;
use crate::run::node::scope::service_rollback;
use std::collections::BTreeSet;
use std::time::Duration;
use suil_base::core::shell;

/// Returns the script before the operation of a service, which checks its configuration. If suil is lost from then on, the
/// node watches the service and rolls it back by itself.
pub fn build_preparation(node_run: &NodeRun<'_>, operation: &Operation) -> String {
    let Some(service) = &operation.change.service else { return String::new() };
    let mut script = select_service(node_run, operation);

    if let Some(rollback) = service_rollback::plan_rollback(&node_run.state, operation, FailureStage::Script) {
        let seconds = find_watch_time(node_run, operation).as_secs();
        let line = shell::quote(&format!("{} {seconds} {}", service.unit, join_ids(&rollback.steps)));
        script += &format!("printf '%s\\n' {line} >|\"$suil_service-steps\"\n");
    }

    let verb = if service.is_reload { "reload" } else { "restart" };
    script += &format!("{}suil_service_told {} {verb}\n", build_check_script(service), shell::quote(&service.unit));

    // A time in the data is kept, whatever the unit is.
    if service.watch_time.is_none() && !node_run.planned_node.session.target().has_service_watch_time {
        let is_unconfigured = node_run.index.find_service(operation).is_some_and(|watched| watched.is_unconfigured);
        script += if is_unconfigured { "suil_skip_needless_watch yes\n" } else { "suil_skip_needless_watch\n" };
    }
    script
}

/// Returns the line after which the functions of `collector/guards/service.sh` are about the service of this operation.
pub fn select_service(node_run: &NodeRun<'_>, operation: &Operation) -> String {
    let seconds = find_watch_time(node_run, operation).as_secs();
    format!("suil_service=$suil_folder/service-{} suil_watch_time={seconds}\n", operation.id)
}

/// How long the service of an operation must stay up.
pub fn find_watch_time(node_run: &NodeRun<'_>, operation: &Operation) -> Duration {
    let own = operation.change.service.as_ref().and_then(|service| service.watch_time);
    own.unwrap_or(node_run.planned_node.session.target().service_watch_time)
}

pub fn find_readiness(operation: &Operation) -> Option<&ServiceReadiness> {
    operation.change.service.as_ref()?.ready.as_ref()
}

pub fn build_check_script(service: &ServiceGuard) -> String {
    let unit = shell::quote(&service.unit);
    let mut script = format!("service_know {unit}\n");
    for check in service.checks.iter().filter(|check| !check.trim().is_empty()) {
        let name = if check.trim().contains('\n') { "its check".to_owned() } else { format!("`{check}`") };
        let words = format!("{name} refuses the configuration");
        // A subshell instead of `sh -c`: the command may contain a secret, and all users can read the arguments of
        // processes.
        script.push_str(&format!("(\nset +eu\n{check}\n) >&2 || fail {}\n", shell::quote(&words)));
    }
    if service.checks.is_empty() {
        script.push_str(&format!("suil_check_service {unit}\n"));
    }
    script
}

pub fn join_ids(ids: &BTreeSet<usize>) -> String {
    Vec::from_iter(ids.iter().map(usize::to_string)).join(" ")
}

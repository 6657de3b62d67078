//! Undoes a change that breaks a service. Before this run changes files that trigger a service, they are saved on the
//! node. The service's configuration is checked before the service reads it. If the check or the service fails, the
//! files and the service are restored.

use super::apply_node::NodeRun;
use super::plan_index::PlanIndex;
use crate::plan::{FileRollback, NodePlan, Operation, ResourceId, ServiceGuard};
use std::collections::HashSet;
use std::time::Duration;
use suil_base::core::{Problem, shell};

/// The result of undoing changes after a service failed.
pub struct ServiceRollback {
    unit: String,
    is_new: bool,
    paths: Vec<String>,
    /// The ids of the operations whose changes should be undone.
    operations: Vec<usize>,
    end: RollbackEnd,
}

enum RollbackEnd {
    /// The files are restored. `told`: so is the service, which had read the new ones.
    Taken {
        told: bool,
    },
    /// Something was not saved, so nothing was restored.
    Impossible(String),
    Failed(String),
}

impl ServiceRollback {
    /// The ids of the operations whose changes were undone.
    pub fn taken_back(&self) -> Vec<usize> {
        match self.end {
            RollbackEnd::Taken { .. } => self.operations.clone(),
            _ => Vec::new(),
        }
    }

    /// Adds to the failure of the operation what was done with the files.
    pub fn explain(&self, problem: Problem, node: &str) -> Problem {
        let (unit, paths) = (&self.unit, self.paths.join(", "));
        match &self.end {
            RollbackEnd::Taken { .. } if self.is_new => {
                let files = if paths.is_empty() { String::new() } else { format!(": {paths}") };
                problem.note(format!(
                    "{unit} is new: it was stopped and disabled, and the changes of this run were undone{files}"
                ))
            }
            RollbackEnd::Taken { told: true } => problem.note(format!(
                "the changes of this run were undone, and {unit} is in its earlier state again: {paths}"
            )),
            RollbackEnd::Taken { told: false } => {
                problem.note(format!("the changes of this run were undone before {unit} read them: {paths}"))
            }
            RollbackEnd::Impossible(words) => problem
                .note(format!("nothing was undone, because not everything could be backed up: {words}"))
                .note(format!("{unit} may not start again on `{node}`: {paths}")),
            RollbackEnd::Failed(words) => problem
                .note(format!("undoing the changes of this run failed: {words}"))
                .note(format!("check {unit} on `{node}` now: {paths}")),
        }
    }
}

/// Returns the script before an operation. It saves the files that trigger a service, or it checks the configuration of
/// the operation's own service.
pub fn build_preparation(node_run: &NodeRun<'_>, operation: &Operation) -> String {
    match &operation.change.service {
        Some(service) => select_service(node_run, operation) + &build_check_script(service),
        None => build_backup_script(operation, &node_run.index),
    }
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

fn build_check_script(service: &ServiceGuard) -> String {
    let unit = shell::quote(&service.unit);
    let step = match (service.is_new, service.is_reload) {
        (true, _) => "new",
        (_, true) => "reload",
        (_, false) => "restart",
    };
    let mut script = format!("service_know {unit}\nsuil_keep_service {unit} {step}\n");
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
    script.push_str(&format!("suil_service_told {unit} {step}\n"));
    script
}

fn build_backup_script(operation: &Operation, index: &PlanIndex<'_>) -> String {
    if !index.is_read_later(operation) {
        return String::new();
    }
    let steps = find_changed_paths(operation).into_iter().enumerate().map(|(index, (path, rollback))| {
        let (name, path) = (format_backup_name(operation, index), shell::quote(&path));
        match rollback {
            FileRollback::Commit => format!("suil_keep_commit {name} {path}\n"),
            FileRollback::File => format!("suil_keep_change {name} {path} through\n"),
            FileRollback::Link | FileRollback::Never => format!("suil_keep_change {name} {path}\n"),
        }
    });
    steps.collect()
}

/// The name under which the node saves one of the paths that an operation changes.
fn format_backup_name(operation: &Operation, index: usize) -> String {
    if index == 0 { operation.id.to_string() } else { format!("{}-{index}", operation.id) }
}

/// The paths of an operation that a rollback restores, and how.
fn find_changed_paths(operation: &Operation) -> Vec<(String, FileRollback)> {
    let ids = operation.resources.iter().filter_map(|id| Some((id, id.rules()?.rollback)));
    ids.filter(|(_, rollback)| *rollback != FileRollback::Never)
        .flat_map(|(id, rollback)| id.footprint().paths.into_iter().map(move |path| (path, rollback)))
        .collect()
}

fn reacts_to(service: &ServiceGuard, operation: &Operation) -> bool {
    service.reacts_to.iter().any(|on| operation.resources.contains(on))
}

/// The operations of this run whose changes the service has just read for the first time, the last one first. Changes
/// that it read before and continued with are good.
pub fn find_unproven_changes<'a>(
    operation: &Operation,
    service: &ServiceGuard,
    plan: &'a NodePlan,
) -> Vec<&'a Operation> {
    let read: HashSet<&ResourceId> = service.reacts_to.iter().collect();
    let earlier = plan.operations.iter().rev().filter(|earlier| earlier.id < operation.id);
    let unproven =
        earlier.take_while(|earlier| earlier.change.service.as_ref().is_none_or(|other| other.unit != service.unit));
    unproven
        .filter(|earlier| earlier.resources.iter().any(|id| read.contains(id)))
        .filter(|earlier| earlier.change.service.is_none() && !find_changed_paths(earlier).is_empty())
        .collect()
}

/// Returns the script that undoes this run's changes of the files that trigger a service, for a service that cuts
/// suil's access.
pub fn build_undo_script(node_run: &NodeRun<'_>, operation: &Operation) -> String {
    let Some(service) = &operation.change.service else { return String::new() };
    let changes = find_unproven_changes(operation, service, node_run.plan);
    let earlier = node_run.plan.operations.iter().filter(|earlier| earlier.id < operation.id);
    select_service(node_run, operation) + &build_rollback_script(service, &changes, earlier)
}

/// Undoes this run's changes of the files that trigger the service of a failed operation. `good` and `failed` are all
/// operations of services that have ended.
pub async fn take_back_changes(
    node_run: &mut NodeRun<'_>,
    operation: &Operation,
    [good, failed]: [&[&Operation]; 2],
) -> Option<ServiceRollback> {
    let service = operation.change.service.as_ref()?;
    let changes =
        add_changes_of_same_paths(find_unproven_changes(operation, service, node_run.plan), failed, node_run.plan);
    if changes.is_empty() && !service.is_new {
        return None;
    }
    node_run.report_phase("undoing the changes");
    let script = select_service(node_run, operation) + &build_rollback_script(service, &changes, good.iter().copied());
    let limit = node_run.runner.options.operation_limit + find_watch_time(node_run, operation);
    let end = match node_run.planned_node.session.run("undoing the changes", &script, limit).await {
        Ok(outcome) => {
            let words = || outcome.stderr.trim().lines().last().unwrap_or("it printed nothing").to_owned();
            match outcome.status {
                0 => RollbackEnd::Taken { told: outcome.stdout.lines().any(|line| line == "told") },
                2 => RollbackEnd::Impossible(words()),
                _ => RollbackEnd::Failed(words()),
            }
        }
        Err(failure) => RollbackEnd::Failed(failure.problem.what),
    };
    let mut paths: Vec<String> =
        changes.iter().flat_map(|change| find_changed_paths(change)).map(|(path, _)| path).collect();
    paths.sort();
    paths.dedup();
    let operations = changes.iter().map(|change| change.id).collect();
    Some(ServiceRollback { unit: service.unit.clone(), is_new: service.is_new, paths, operations, end })
}

/// Adds the changes of other failed services to the same paths, the last one first. The copy that was made before a
/// change contains all earlier ones, so it would bring them back.
fn add_changes_of_same_paths<'a>(
    mut changes: Vec<&'a Operation>,
    failed: &[&Operation],
    plan: &'a NodePlan,
) -> Vec<&'a Operation> {
    let paths: HashSet<String> =
        changes.iter().flat_map(|change| find_changed_paths(change)).map(|(path, _)| path).collect();
    let all =
        failed.iter().filter_map(|other| Some(find_unproven_changes(other, other.change.service.as_ref()?, plan)));
    changes
        .extend(all.flatten().filter(|change| find_changed_paths(change).iter().any(|(path, _)| paths.contains(path))));
    changes.sort_by_key(|change| std::cmp::Reverse(change.id));
    changes.dedup_by_key(|change| change.id);
    changes
}

/// Restores the files of several failed services before any of them starts again, since one may need another. The file of a
/// new unit stays until that is disabled. [`take_back_changes`] reports what fails.
pub async fn restore_files_first(node_run: &mut NodeRun<'_>, failed: &[&Operation]) {
    let restore = |operation: &&Operation| {
        let service = operation.change.service.as_ref().filter(|service| !service.is_new)?;
        let names = list_backup_names(&find_unproven_changes(operation, service, node_run.plan));
        Some(format!("suil_has_saved{names} && suil_restore_files{names}\n"))
    };
    let script: String = failed.iter().filter_map(restore).collect();
    if failed.len() > 1 && !script.is_empty() {
        let limit = node_run.runner.options.operation_limit;
        let _ = node_run.planned_node.session.run("undoing the changes", &script, limit).await;
    }
}

/// The names under which the node has saved the paths of these changes, each after a space.
fn list_backup_names(changes: &[&Operation]) -> String {
    let names = changes.iter().flat_map(|change| {
        (0..find_changed_paths(change).len()).rev().map(|index| format!(" {}", format_backup_name(change, index)))
    });
    names.collect()
}

fn build_rollback_script<'a>(
    service: &ServiceGuard,
    changes: &[&Operation],
    good: impl Iterator<Item = &'a Operation>,
) -> String {
    let mut script = format!("suil_take_back{} || exit\n", list_backup_names(changes));
    script.extend(service.restore_predecessor.iter().map(|restore| format!("({restore}) || exit 1\n")));
    // Other services that have read the same files in this run, and continued with them.
    for earlier in good {
        let shares = |other: &ServiceGuard| {
            other.unit != service.unit
                && changes.iter().any(|change| change.id < earlier.id && reacts_to(other, change))
        };
        if let Some(other) = earlier.change.service.as_ref().filter(|other| shares(other)) {
            let words = shell::join([other.unit.as_str(), &earlier.change.action.to_script()]);
            script.push_str(&format!("suil_reads_earlier_files {words}\n[ $? = 0 ] || exit 1\n"));
        }
    }
    script
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::plan::{OperationAction, ResourceChange};

    fn operation(id: usize, resource: &str, service: Option<&[&str]>) -> Operation {
        let guard = |reacts_to: &[&str]| ServiceGuard {
            unit: format!("{}.service", resource.trim_start_matches("service ")),
            checks: Vec::new(),
            reacts_to: reacts_to.iter().map(|on| (*on).into()).collect(),
            is_new: false,
            is_reload: true,
            watch_time: None,
            restore_predecessor: None,
        };
        let action = OperationAction::script(format!("do {id}\n"));
        let change = ResourceChange { action, service: service.map(guard), ..ResourceChange::default() };
        Operation { id, resources: vec![resource.into()], change, ..Operation::default() }
    }

    #[test]
    fn what_a_service_read_and_went_on_with_is_not_taken_back() {
        let both = ["file /a", "line /b: x: y", "command c"];
        let plan = NodePlan {
            operations: vec![
                operation(1, "file /a", None),
                operation(2, "service web", Some(&both)),
                operation(3, "line /b: x: y", None),
                operation(4, "file /c", None),
                operation(5, "service mail", Some(&["line /b: x: y"])),
                operation(6, "command c", None),
                operation(7, "service web", Some(&both)),
            ],
            ..NodePlan::default()
        };
        let kept: Vec<String> =
            plan.operations.iter().map(|one| build_backup_script(one, &PlanIndex::new(&plan))).collect();
        assert_eq!(kept, ["suil_keep_change 1 /a through\n", "", "suil_keep_change 3 /b through\n", "", "", "", ""]);
        let failed = plan.operations.last().expect("one");
        let service = failed.change.service.as_ref().expect("a service");
        let changes = find_unproven_changes(failed, service, &plan);
        assert_eq!(changes.iter().map(|change| change.id).collect::<Vec<_>>(), [3]);
        // The other service is running with the file that is restored.
        let script = build_rollback_script(service, &changes, plan.operations.iter());
        assert_eq!(
            script,
            "suil_take_back 3 || exit\nsuil_reads_earlier_files mail.service 'do 5\n'\n[ $? = 0 ] || exit 1\n"
        );
    }

    #[test]
    fn a_check_of_the_module_takes_the_place_of_the_default() {
        let script = |checks: &[&str]| {
            let mut service = operation(1, "service web", Some(&[])).change.service.expect("a service");
            service.checks = checks.iter().map(|check| (*check).to_owned()).collect();
            build_check_script(&service)
        };
        let (before, after) = (
            "service_know web.service\nsuil_keep_service web.service reload\n",
            "suil_service_told web.service reload\n",
        );
        assert_eq!(script(&[]), format!("{before}suil_check_service web.service\n{after}"));
        assert_eq!(script(&[""]), format!("{before}{after}"));
        let judged = "(\nset +eu\nweb -t\n) >&2 || fail '`web -t` refuses the configuration'\n";
        assert_eq!(script(&["web -t", ""]), format!("{before}{judged}{after}"));
    }

    #[test]
    fn both_units_of_a_timer_are_kept() {
        let plan = NodePlan {
            operations: vec![operation(1, "timer tidy", None), operation(2, "timer tidy", Some(&["timer tidy"]))],
            ..NodePlan::default()
        };
        let [write, start] = plan.operations.as_slice() else { panic!("two operations") };
        assert_eq!(
            build_backup_script(write, &PlanIndex::new(&plan)),
            "suil_keep_change 1 /etc/systemd/system/tidy.service through\n\
             suil_keep_change 1-1 /etc/systemd/system/tidy.timer through\n"
        );
        let service = start.change.service.as_ref().expect("a service");
        let changes = find_unproven_changes(start, service, &plan);
        assert_eq!(build_rollback_script(service, &changes, [].into_iter()), "suil_take_back 1-1 1 || exit\n");
    }
}

//! A service that the data declares for the first time catches up on the files that earlier runs have written since its start.

use super::{DeclaredService, FILES_MODULE, ImpliedTriggers, UnsettledRestart, is_service, list_services};
use crate::module::is_stock_place;
use crate::plan::{DesiredState, NodePlan};
use crate::resource::node_memory::{NodeMemory, PendingTrigger, name_subject};
use crate::resource::services::service::request_mtime;
use crate::resource::services::service_files::{ChangedPath, ServiceFiles, list_changed_settings};
use crate::resource::services::unit::find_unit_of_path;
use crate::resource::{
    FactRequest, Facts, RemovalTurn, Resource, ResourceId, ServiceStep, TextDiff, TriggerAction, is_edit,
};
use std::collections::HashSet;
use std::sync::Arc;

#[derive(Default)]
pub struct MissedChanges<'a> {
    services: Vec<DeclaredService<'a>>,
    /// The user's files that this plan does not change.
    files: Vec<(&'a Arc<dyn Resource>, ChangedPath)>,
}

impl<'a> MissedChanges<'a> {
    pub fn new(desired: &'a DesiredState, plan: &'a NodePlan, facts: &Facts) -> MissedChanges<'a> {
        let memory = NodeMemory::read(facts);
        let was_declared = |resource: &dyn Resource| {
            memory.find_note(&name_subject(resource)).is_some_and(|note| note.declared.is_some())
        };
        let is_new = |resource: &&Arc<dyn Resource>| {
            is_service(&***resource) && !was_declared(&***resource) && !memory.managed.contains(&resource.id())
        };
        let new_services: HashSet<ResourceId> = desired.resources().filter(is_new).map(|one| one.id()).collect();
        if new_services.is_empty() {
            return MissedChanges::default();
        }

        let mut services = list_services(desired, &[], plan, facts);
        services.retain(|service| {
            let restarts =
                service.operations.iter().any(|own| own.change.action.has_service_step(&[ServiceStep::Restart]));
            new_services.contains(&service.id) && service.state.is_up() && service.find_place().is_some() && !restarts
        });
        if services.is_empty() {
            return MissedChanges::default();
        }

        let changed: HashSet<&ResourceId> = plan.operations.iter().flat_map(|operation| &operation.resources).collect();
        let mut files = Vec::new();
        for part in &desired.parts {
            let is_of_user =
                |one: &&Arc<dyn Resource>| part.name == FILES_MODULE || !one.place().is_some_and(is_stock_place);
            let earlier = part
                .resources
                .iter()
                .filter(is_of_user)
                .filter(|one| was_declared(&***one) && !changed.contains(&one.id()));
            files.extend(earlier.filter_map(|resource| Some((resource, find_written_path(&**resource)?))));
        }
        MissedChanges { services, files }
    }

    pub fn requests(&self) -> Vec<FactRequest> {
        self.files.iter().map(|(_, changed)| request_mtime(&changed.path)).collect()
    }

    /// The question to the node. `None` if no file is newer than a service.
    pub fn build_script(&self, facts: &Facts) -> Option<String> {
        let is_newer = |changed: &&ChangedPath| {
            self.services.iter().any(|service| service.state.has_missed(TriggerAction::Restart, &changed.path, facts))
        };
        let paths = Vec::from_iter(self.files.iter().map(|(_, changed)| changed).filter(is_newer));

        let units = self.services.iter().map(|service| service.unit.as_str());
        (!paths.is_empty()).then(|| ServiceFiles::build_script(units, paths))
    }

    pub fn add_to(&self, implied: &mut ImpliedTriggers, files: &ServiceFiles, facts: &Facts) {
        for service in &self.services {
            let restarts =
                implied.triggers.iter().any(|one| one.target == service.id && one.action == TriggerAction::Restart);
            let mut owed: Option<PendingTrigger> = None;

            for (resource, changed) in self.files.iter().filter(|_| !restarts) {
                let (path, is_unit) = (&changed.path, find_unit_of_path(&changed.path).is_some());
                let action = find_action(service, changed, files);
                let Some(action) = action.filter(|action| service.state.has_missed(*action, path, facts)) else {
                    continue;
                };

                if action == TriggerAction::Restart && !is_unit {
                    let (service, cause, place) = (service.id.clone(), resource.id(), resource.place());
                    implied.unsettled.push(UnsettledRestart {
                        service,
                        cause,
                        path: path.clone(),
                        place,
                        runs_once: false,
                    });
                } else if owed.as_ref().is_none_or(|known| known.action < action) {
                    let why = format!("{} has run since before {path} was written", service.id.name());
                    owed = Some(PendingTrigger { action, why });
                }
            }

            if let Some(trigger) = owed {
                implied.owed.insert(service.id.to_string(), trigger);
                implied.services.extend(service.declarations.first().copied().cloned());
            }
        }
    }
}

/// A list of the user catches up on its files by itself.
fn find_action(service: &DeclaredService<'_>, changed: &ChangedPath, files: &ServiceFiles) -> Option<TriggerAction> {
    let action = match find_unit_of_path(&changed.path) {
        Some(unit) => service.has_unit(&unit).then_some(TriggerAction::Restart)?,
        None if service.has_user_list() => return None,
        None => files.find_reaction(&service.unit, changed)?,
    };

    if action == TriggerAction::Reload && !files.ignores_on_reload(&service.unit, changed) {
        return Some(action);
    }
    let is_job = action == TriggerAction::Restart && service.state.runs_once();
    (!is_job && !service.declines("restart_on")).then_some(TriggerAction::Restart)
}

/// The time of a folder or a link says nothing about the files in it.
fn find_written_path(resource: &dyn Resource) -> Option<ChangedPath> {
    let id = resource.id();
    let is_file = id.has_removal_turn(RemovalTurn::Files) || id.has_removal_turn(RemovalTurn::Units);
    let [path] = <[String; 1]>::try_from(id.footprint().paths).ok()?;

    let after = resource.texts().into_iter().map(|(_, text)| text).collect();
    let settings = list_changed_settings(&TextDiff { after, ..TextDiff::default() });
    (resource.is_wanted() && (is_file || is_edit(resource))).then(|| ChangedPath { settings, ..ChangedPath::new(path) })
}

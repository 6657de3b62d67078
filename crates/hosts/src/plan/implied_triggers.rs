//! The restarts and reloads that the data does not name. A service follows its unit, and the files that belong to it.

mod missed_changes;

pub use missed_changes::MissedChanges;

use super::leftovers::PRUNE_MODULE;
use super::{DesiredState, NodePlan, Operation};
use crate::module::is_stock_place;
use crate::resource::node_memory::{PendingTrigger, RememberedTrigger};
use crate::resource::path::{ContentDetail, PathState, PathType, parent_folder, request_path};
use crate::resource::services::service::{self, UnitState, find_template};
use crate::resource::services::service_files::{ChangedPath, ServiceFiles, find_top_entry, list_changed_settings};
use crate::resource::services::wanted_states::find_wanted_states;
use crate::resource::services::{unit::find_unit_of_path, unit_change};
use crate::resource::{
    Effect, Facts, OperationVerb, RemovalTurn, Resource, ResourceId, ServiceStep, TriggerAction, build_resource,
};
use std::collections::BTreeMap;
use std::sync::Arc;
use suil_base::core::{Place, PlainValue};

/// This stock module passes on the user's own files.
const FILES_MODULE: &str = "files";
/// A reload of systemd is enough for the other types of units.
const RESTARTED_SUFFIXES: [&str; 3] = [".service", ".socket", ".path"];

#[derive(Default)]
pub struct ImpliedTriggers {
    pub triggers: Vec<RememberedTrigger>,
    pub unsettled: Vec<UnsettledRestart>,
    /// The changes that the user's list leaves out, each with the service that only a restart would update.
    omissions: BTreeMap<ResourceId, ResourceId>,
    /// What newly declared services have missed, by their ids.
    pub owed: BTreeMap<String, PendingTrigger>,
    /// These services, and the triggered ones that only modules outside the run declare.
    pub services: Vec<Arc<dyn Resource>>,
}

impl ImpliedTriggers {
    /// True if a plan that was made without them lacks something.
    pub fn changes_plan(&self) -> bool {
        !self.triggers.is_empty() || !self.owed.is_empty() || !self.omissions.is_empty()
    }

    pub(super) fn note_omissions(&self, plan: &mut NodePlan) {
        for operation in &mut plan.operations {
            if let Some(service) = operation.resources.first().and_then(|id| self.omissions.get(id)) {
                let remark = format!("at the next start; `restart_on` of `{service}` does not name it");
                operation.change.remarks.push(("in force", remark));
            }
        }
    }
}

/// A change that only a restart would put in force, although the data does not say that the service may restart.
pub struct UnsettledRestart {
    pub service: ResourceId,
    pub cause: ResourceId,
    pub path: String,
    pub place: Option<Place>,
    pub runs_once: bool,
}

/// The changed paths of a plan, and the services that may have to follow them.
pub struct TriggerSearch<'a> {
    desired: &'a DesiredState,
    facts: &'a Facts,
    causes: Vec<Cause<'a>>,
    services: Vec<DeclaredService<'a>>,
}

struct Cause<'a> {
    operation: &'a Operation,
    id: &'a ResourceId,
    changed: ChangedPath,
    /// Set for a unit file and a drop-in.
    unit: Option<String>,
}

struct DeclaredService<'a> {
    id: ResourceId,
    unit: String,
    state: UnitState,
    declarations: Vec<&'a Arc<dyn Resource>>,
    /// Its own operations.
    operations: Vec<&'a Operation>,
    /// False if only modules outside the run declare it.
    is_selected: bool,
}

pub fn is_service(resource: &dyn Resource) -> bool {
    resource.kind() == service::KIND.name
}

/// True if the plan changes a path that may belong to a service.
pub fn may_concern_services(plan: &NodePlan) -> bool {
    plan.operations.iter().any(|operation| Cause::find(operation).is_some())
}

impl<'a> TriggerSearch<'a> {
    /// `unselected` has the services of the modules outside the run.
    pub fn new(
        desired: &'a DesiredState,
        unselected: &'a [Arc<dyn Resource>],
        plan: &'a NodePlan,
        facts: &'a Facts,
    ) -> TriggerSearch<'a> {
        let causes: Vec<Cause<'a>> = plan.operations.iter().filter_map(Cause::find).collect();
        let services = if causes.is_empty() { Vec::new() } else { list_services(desired, unselected, plan, facts) };
        TriggerSearch { desired, facts, causes, services }
    }

    /// The question to the node. `None` if the data and the plan settle everything.
    pub fn build_script(&self) -> Option<String> {
        let files = || self.causes.iter().filter(|cause| cause.unit.is_none());
        let is_open =
            |service: &&DeclaredService<'_>| service.state.is_loaded() && files().any(|cause| service.may_miss(cause));

        let units = Vec::from_iter(self.services.iter().filter(is_open).map(|service| service.unit.as_str()));
        (!units.is_empty()).then(|| ServiceFiles::build_script(units, files().map(|cause| &cause.changed)))
    }

    pub fn finish(&self, files: &ServiceFiles) -> ImpliedTriggers {
        let mut implied = ImpliedTriggers::default();

        for service in &self.services {
            let earlier_count = implied.triggers.len();
            if !service.is_selected {
                implied.triggers.extend(self.list_named_triggers(service));
            }

            for cause in self.causes.iter().filter(|cause| service.may_miss(cause)) {
                let Some(action) = self.find_action(service, cause, files) else { continue };
                let is_ignored = action == TriggerAction::Reload
                    && files.ignores_on_reload(&service.unit, &cause.changed)
                    && (!service.has_user_list() || service.allows_restarts())
                    && !service.declines("restart_on");
                let action = if is_ignored { TriggerAction::Restart } else { action };

                // A oneshot unit that can reload is no job: Debian has such units to control the instances of a server.
                let runs_once = !is_ignored && self.runs_once(service);
                let is_surely_read = is_ignored
                    || cause.unit.is_some()
                    || files.is_named_by_unit(&service.unit, &cause.changed)
                    || service.restarts_on_neighbour(&cause.changed.path);

                let is_allowed = match action {
                    TriggerAction::Reload if service.declines("reload_on") => continue,
                    TriggerAction::Reload => true,
                    _ if service.declines("restart_on") || runs_once && !service.state.is_up() => continue,
                    _ if runs_once => false,
                    _ if cause.unit.is_some() || !service.state.is_up() || service.restarts_after(cause) => true,
                    // No trigger can name what has left the data.
                    _ if cause.operation.module == PRUNE_MODULE && service.find_place().is_some() => {
                        is_surely_read || !service.has_user_list()
                    }
                    _ => is_surely_read && service.names_triggers(),
                };

                let (cause_id, target) = (cause.id.clone(), service.id.clone());
                if is_allowed {
                    implied.triggers.push(RememberedTrigger { cause: cause_id, action, target, final_reason: None });
                } else if !service.has_user_list() && cause.operation.module != PRUNE_MODULE {
                    let (path, place) = (cause.changed.path.clone(), cause.operation.place.or(service.find_place()));
                    implied.unsettled.push(UnsettledRestart {
                        service: target,
                        cause: cause_id,
                        path,
                        place,
                        runs_once,
                    });
                } else if !runs_once && !service.restarts_after(cause) {
                    implied.omissions.insert(cause_id, target);
                }
            }

            if !service.is_selected && implied.triggers.len() > earlier_count {
                implied.services.extend(service.build_without_states());
            }
        }
        implied
    }

    fn list_named_triggers(&self, service: &DeclaredService<'_>) -> Vec<RememberedTrigger> {
        let named = service.declarations.iter().flat_map(|declaration| declaration.triggers());
        let fired =
            named.filter(|trigger| self.causes.iter().any(|cause| cause.operation.resources.contains(&trigger.on)));
        let target = || service.id.clone();
        fired
            .map(|one| RememberedTrigger { cause: one.on, action: one.action, target: target(), final_reason: None })
            .collect()
    }

    fn find_action(
        &self,
        service: &DeclaredService<'_>,
        cause: &Cause<'_>,
        files: &ServiceFiles,
    ) -> Option<TriggerAction> {
        if let Some(unit) = &cause.unit {
            return (service.has_unit(unit) && unit_change::needs_restart(&cause.operation.change))
                .then_some(TriggerAction::Restart);
        }
        if service.state.is_loaded() {
            return files.find_reaction(&service.unit, &cause.changed);
        }

        // The node cannot be asked about a unit that this plan brings. But such a service has no users yet, so a restart too many is harmless.
        let path = &cause.changed.path;
        let is_likely = match self.find_unit_text(service) {
            Some(text) => text.contains(path),
            None if self.services.iter().any(|any| has_similar_name(path, &any.unit)) => {
                has_similar_name(path, &service.unit)
            }
            None => self.is_in_folder_of_new_package(path),
        };
        is_likely.then_some(TriggerAction::Restart)
    }

    fn find_unit_text(&self, service: &DeclaredService<'_>) -> Option<&str> {
        let unit = find_template(&service.unit).unwrap_or_else(|| service.unit.clone());
        let is_unit_file =
            |cause: &&Cause<'_>| cause.unit.as_ref() == Some(&unit) && !cause.changed.path.contains(".d/");
        Some(&self.causes.iter().find(is_unit_file)?.operation.change.diff.text.as_ref()?.after)
    }

    fn runs_once(&self, service: &DeclaredService<'_>) -> bool {
        self.find_unit_text(service).map_or(service.state.runs_once(), unit_change::is_oneshot)
    }

    fn is_in_folder_of_new_package(&self, path: &str) -> bool {
        let folder = parent_folder(path);
        let state = self.facts.read::<PathState>(&request_path(folder, ContentDetail::Nothing));

        folder.starts_with("/etc/")
            && state.is_ok_and(|state| state.kind == PathType::Missing)
            && self.desired.resources().all(|resource| resource.name() != folder)
    }
}

/// True for a path such as `/etc/redis/redis.conf` and the unit `redis-server.service`.
pub fn has_similar_name(path: &str, unit: &str) -> bool {
    let word = unit.split(|c: char| !c.is_ascii_alphabetic()).next().unwrap_or(unit);
    let path = path.replace("/etc/default/", "/etc/").replace("/etc/sysconfig/", "/etc/");
    find_top_entry(&path).is_some_and(|entry| entry.starts_with(&format!("/etc/{word}")))
}

impl<'a> Cause<'a> {
    /// Stock modules name the triggers of their own files.
    fn find(operation: &'a Operation) -> Option<Cause<'a>> {
        let (id, change) = (operation.resources.first()?, &operation.change);
        let is_of_user = !operation.is_of_stock_module() || operation.module == FILES_MODULE;
        if !is_of_user || change.traits.triggers_nothing || id.is_program() {
            return None;
        }

        let [path] = <[String; 1]>::try_from(id.footprint().paths).ok()?;
        let is_tree = change.brings.iter().any(|effect| matches!(effect, Effect::Filled(_) | Effect::Replaced(_)));
        let changed = if is_tree || !change.replaces.is_empty() {
            let settings = change.diff.text.as_ref().map(list_changed_settings).unwrap_or_default();
            ChangedPath { path, is_tree, settings }
        } else if change.verb == OperationVerb::Remove {
            // A folder loses paths, or is removed with them.
            let is_folder = id.has_removal_turn(RemovalTurn::Folders);
            if is_folder && operation.module == PRUNE_MODULE {
                return None;
            }
            ChangedPath::new(if is_folder { format!("{path}/*") } else { path })
        } else {
            return None;
        };
        Some(Cause { operation, id, unit: find_unit_of_path(&changed.path), changed })
    }
}

/// The declared services that run now, have failed, or may run after the plan.
fn list_services<'a>(
    desired: &'a DesiredState,
    unselected: &'a [Arc<dyn Resource>],
    plan: &'a NodePlan,
    facts: &Facts,
) -> Vec<DeclaredService<'a>> {
    let selected = desired.resources().filter(|resource| is_service(&***resource));
    let all = selected.map(|resource| (resource, true)).chain(unselected.iter().map(|resource| (resource, false)));

    let mut services: BTreeMap<ResourceId, DeclaredService<'a>> = BTreeMap::new();
    for (resource, is_selected) in all {
        let (id, unit) = (resource.id(), service::add_suffix(resource.name()));
        let Ok(state) = UnitState::read(facts, &unit) else { continue };

        let running = find_wanted_states(&**resource).running;
        let may_run = running.unwrap_or(state.is_up() || state.active == "failed" || state.load == "not-found");
        if may_run && (is_selected || state.is_up()) && RESTARTED_SUFFIXES.iter().any(|suffix| unit.ends_with(suffix)) {
            let (declarations, operations) = (Vec::new(), Vec::new());
            let service = DeclaredService { id: id.clone(), unit, state, declarations, operations, is_selected };
            services.entry(id).or_insert(service).declarations.push(resource);
        }
    }

    for operation in plan.operations.iter().filter(|operation| operation.change.service.is_some()) {
        if let Some(service) = operation.resources.first().and_then(|id| services.get_mut(id)) {
            service.operations.push(operation);
        }
    }
    services.into_values().collect()
}

impl DeclaredService<'_> {
    /// True for its own unit, and for its template.
    fn has_unit(&self, unit: &str) -> bool {
        unit == self.unit || find_template(&self.unit).as_deref() == Some(unit)
    }

    /// False if a trigger ties it to this change already, or if it first starts after the change.
    fn may_miss(&self, cause: &Cause<'_>) -> bool {
        let is_named = self.declarations.iter().flat_map(|one| one.triggers()).any(|trigger| trigger.on == *cause.id);
        let is_triggered = self.operations.iter().any(|operation| operation.triggered_by.contains(cause.id));
        let starts_later = !self.state.is_up() && self.state.is_loaded() && self.restarts_after(cause);
        !is_named && !is_triggered && !starts_later
    }

    fn restarts_after(&self, cause: &Cause<'_>) -> bool {
        let restarts = [ServiceStep::STARTS, &[ServiceStep::TryRestart]].concat();
        self.operations.iter().any(|own| own.id > cause.operation.id && own.change.action.has_service_step(&restarts))
    }

    fn list_user_declarations(&self) -> impl Iterator<Item = &&Arc<dyn Resource>> {
        self.declarations.iter().filter(|declaration| !declaration.place().is_some_and(is_stock_place))
    }

    /// True if the user has written `[]` for the attribute.
    fn declines(&self, attribute: &str) -> bool {
        let mut lists = self.list_user_declarations().filter_map(|one| one.declaration().attributes.get(attribute));
        lists.any(|list| list.as_list().is_some_and(<[PlainValue]>::is_empty))
    }

    fn names_triggers(&self) -> bool {
        self.list_user_declarations().any(|declaration| !declaration.triggers().is_empty())
    }

    fn allows_restarts(&self) -> bool {
        let mut triggers = self.list_user_declarations().flat_map(|declaration| declaration.triggers());
        triggers.any(|trigger| trigger.action == TriggerAction::Restart)
    }

    /// True if its list has another file of the same folder, and that folder is one like `conf.d`.
    fn restarts_on_neighbour(&self, path: &str) -> bool {
        let folder = parent_folder(path);
        let triggers = self.list_user_declarations().flat_map(|declaration| declaration.triggers());
        let mut paths =
            triggers.filter(|one| one.action == TriggerAction::Restart).flat_map(|one| one.on.footprint().paths);
        folder.ends_with(".d") && paths.any(|named| parent_folder(&named) == folder)
    }

    /// With a list of the user, the other files of a package are taken to be of no concern to the service.
    fn has_user_list(&self) -> bool {
        self.names_triggers() || self.declines("reload_on")
    }

    /// A run for other modules restarts the service with its usual checks, and changes nothing else about it.
    fn build_without_states(&self) -> Option<Arc<dyn Resource>> {
        let find =
            |key| Some((key, self.declarations.iter().find_map(|one| one.declaration().attributes.get(key))?.clone()));
        let checks = PlainValue::from_iter(["check", "ready", "watch_time"].into_iter().filter_map(find));
        build_resource(service::KIND.name, self.id.name(), &checks, None, None).ok()
    }

    fn find_place(&self) -> Option<Place> {
        self.list_user_declarations().find_map(|declaration| declaration.place())
    }
}

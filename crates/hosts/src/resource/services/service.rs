//! `service`: the state of a systemd unit (running, enabled, masked), or of a service of OpenRC. It is restarted or
//! reloaded if something that it depends on changes.

use super::service_attributes::ServiceAttributes;
use super::service_settings::ServiceSettings;
use super::service_steps::ServiceSteps;
use super::unit;
use crate::impl_declared;
use crate::resource::fetch::{archive, checkout};
use crate::resource::files::directory;
use crate::resource::shared::node_memory::NodeMemory;
use crate::resource::shared::*;
use lazy_regex::regex_is_match;
use suil_base::core::shell;

pub use super::service_attributes::ServiceStates;
pub use super::unit_state::{UnitState, find_real_unit, request_mtime, request_unit};

pub const KIND: ResourceKind = ResourceKind {
    name: "service",
    purpose: "Starts, stops, enables or restarts a service.",
    naming: ResourceNaming {
        placeholder: "NAME",
        meaning: "a service such as `nginx`, or another unit with its suffix, such as `fstrim.timer`",
    },
    attributes: ServiceAttributes::TABLE,
    build: |from| Ok(Arc::new(read_service(from)?)),
    join: None,
    footprint: find_footprint,
    tools: &[],
    failure: FailedChange::Partial,
    undo: UndoRule::BY_CHANGE,
    removal: Some(RemovalRule {
        creation: Creation::Stated,
        // To remove a service means to stop and disable it.
        build: |id| ServiceStates::from_switch(false).build_service(id.name(), None),
        ..RemovalRule::by_ensure(RemovalTurn::Services, RemovalGuard::Login(|name, _| is_access_unit(name)))
    }),
    mount_order: MountOrder::ByPath,
};

/// A node keeps a list of what suil manages on it. This is the kind of the entry for a unit that suil has enabled.
pub const BOOT_ENTRY: &str = "enabled";
/// The kind of the entry for a unit that was enabled, but did not run until suil started it. It may not work without the
/// settings from suil.
pub const REVIVAL_ENTRY: &str = "revived";
/// The kind of the entry for a unit that suil has masked.
const MASK_ENTRY: &str = "mask";

#[derive(Debug)]
pub struct ServiceResource {
    common: CommonAttributes,
    /// The name with its suffix.
    unit: String,
    attributes: ServiceAttributes,
    /// True for a *bare* declaration, which has only a name. The service then runs, and is enabled if its unit allows that.
    pub(super) is_bare: bool,
}

/// The name that other distributions have for a service.
fn find_other_name(name: &str) -> Option<&'static str> {
    const PAIRS: [[&str; 2]; 6] = [
        ["cron", "crond"],
        ["ssh", "sshd"],
        ["apache2", "httpd"],
        ["chrony", "chronyd"],
        ["redis-server", "redis"],
        ["smbd", "smb"],
    ];
    PAIRS.into_iter().find(|pair| pair.contains(&name))?.into_iter().find(|other| *other != name)
}

/// True if the declaration has nothing but a name.
pub fn is_bare(resource: &dyn Resource) -> bool {
    resource.kind() == KIND.name && resource.declaration().attributes.as_map().is_none_or(|map| map.is_empty())
}

/// True if the service is stopped, and its declaration has triggers but no state.
pub fn is_left_stopped(resource: &dyn Resource, facts: &Facts) -> bool {
    let Some(ServiceResource { unit, attributes, .. }) = resource.downcast() else { return false };
    let names_triggers = attributes.restart_on.is_some() || attributes.reload_on.is_some();

    names_triggers
        && attributes.states.is_empty()
        && UnitState::read(facts, unit).is_ok_and(|found| found.is_loaded() && !found.is_up())
}

/// Builds the running and enabled service that a bare declaration means, if no other declaration says whether it runs.
pub fn start_bare_service(bare: &dyn Resource) -> BuiltResource {
    let service =
        read_service(&ResourceAttributes::new(KIND.name, bare.name(), &build_bare_attributes(), bare.place()))?;
    Ok(Arc::new(ServiceResource { is_bare: true, ..service }))
}

/// What a bare declaration means: running and enabled.
pub fn build_bare_attributes() -> PlainValue {
    ServiceStates::from_switch(true).to_wanted()
}

fn read_service(from: &ResourceAttributes<'_>) -> Result<ServiceResource, Problem> {
    let attributes = ServiceAttributes::read(from)?;
    if attributes.states.masked == Some(true) && attributes.states.is_on() {
        return Err(from.problem("it is masked, but should run or be enabled").expected("expected one of the two"));
    }

    let unit = read_unit_name(from)?;
    if is_template(&unit) {
        let (name, _) = unit.split_once('@').unwrap_or((&unit, ""));
        let instance = if name == "getty" { "tty1" } else { "1" };
        let expected = format!("expected an instance, such as `{name}@{instance}`");
        return Err(from.problem("this is a template, which has no state of its own").expected(expected));
    }

    // A service comes after the resources that trigger it, so that it starts with the new files.
    let mut common = from.common(from.name)?;
    add_missing(&mut common.needs, attributes.list_triggers().into_iter().map(|trigger| trigger.on));
    Ok(ServiceResource { common, unit, attributes, is_bare: false })
}

/// Appends the items that the list does not have yet.
pub(super) fn add_missing<T: PartialEq>(list: &mut Vec<T>, items: impl IntoIterator<Item = T>) {
    for item in items {
        if !list.contains(&item) {
            list.push(item);
        }
    }
}

fn find_footprint(name: &str) -> Footprint {
    Footprint { units: vec![add_suffix(name)], ..Footprint::without_paths(Reach::Unit(add_suffix(name))) }
}

pub fn to_service_id(unit: &str) -> ResourceId {
    ResourceId::new(KIND.name, unit.strip_suffix(".service").unwrap_or(unit))
}

/// The `service` for a unit, without other attributes.
pub fn build_service(unit: &str, states: ServiceStates) -> BuiltResource {
    states.build_service(to_service_id(unit).name(), None)
}

/// The entry of the node's list for a unit that suil has masked.
pub fn to_mask_entry(unit: &str) -> ResourceId {
    ResourceId::new(MASK_ENTRY, unit)
}

pub fn list_masked_units(list: &node_memory::ManagedList) -> impl Iterator<Item = &str> {
    list.list_kind(MASK_ENTRY).map(ResourceId::name)
}

/// True if the resource says whether this unit is masked.
pub fn decides_mask(resource: &dyn Resource, unit: &str) -> bool {
    let service = resource.downcast::<ServiceResource>();
    service.is_some_and(|service| service.unit == unit && service.states().masked.is_some())
}

/// True for a unit that suil may need to log in.
pub fn is_access_unit(unit: &str) -> bool {
    access_paths::UNITS.contains(&unit.rsplit_once('.').map_or(unit, |(name, _)| name))
}

/// Adds `.service` to the name of a unit without a suffix.
pub fn add_suffix(name: &str) -> String {
    const SUFFIXES: &[&str] =
        &["service", "socket", "timer", "path", "mount", "automount", "target", "swap", "slice", "scope"];
    let has_suffix = name.rsplit_once('.').is_some_and(|(_, suffix)| SUFFIXES.contains(&suffix));
    if has_suffix { name.to_owned() } else { format!("{name}.service") }
}

/// The name of a unit; `.service` is added if it has no suffix.
pub fn read_unit_name(from: &ResourceAttributes<'_>) -> Result<String, Problem> {
    if !regex_is_match!(r"^[A-Za-z0-9:_.\\@][A-Za-z0-9:_.\\@-]*$", from.name) {
        return Err(from.problem("this is not a valid unit name").expected("expected letters, digits and `:-_.\\@`"));
    }
    Ok(add_suffix(from.name))
}

/// The template of an instance: `worker@.service` for `worker@1.service`.
pub fn find_template(unit: &str) -> Option<String> {
    let (name, rest) = unit.split_once('@')?;
    Some(format!("{name}@.{}", rest.rsplit_once('.').map_or("service", |(_, suffix)| suffix)))
}

/// True for `worker@.service`: for systemd, a template is a file without a state.
pub fn is_template(unit: &str) -> bool {
    unit.contains("@.")
}

impl_declared!(ServiceResource, KIND.name);

impl Resource for ServiceResource {
    fn normal_name(&self) -> String {
        self.unit.strip_suffix(".service").unwrap_or(&self.unit).to_owned()
    }

    fn is_wanted(&self) -> bool {
        self.states().is_on()
    }

    fn explain_drift(&self, remaining: &ResourceChange, node: &str, is_done: bool) -> Option<DriftAdvice> {
        let name = self.name();
        // The run has stopped the service, and yet it needs to be stopped again.
        let is_started_again = is_done && remaining.action.has_service_step(&[ServiceStep::Stop]);
        let help = format!(
            "`suil run --node {node} -- systemctl show -p TriggeredBy {name}` shows the socket or timer that starts it again: stop that as well"
        );
        is_started_again.then_some(DriftAdvice { note: None, help: help.into() })
    }

    fn requests(&self) -> Vec<FactRequest> {
        // The age of a trigger's file shows whether the service has missed a change.
        let files = self.triggers().into_iter().filter_map(|trigger| trigger.on.only_path());
        let mut requests = vec![request_unit(&self.unit)];
        requests.extend(files.map(|path| request_mtime(&path)));
        if self.states().running == Some(true) {
            requests.extend(self.unit_files().iter().map(|path| request_mtime(path)));
        }
        requests
    }

    fn wanted(&self) -> PlainValue {
        let mut wanted = self.states().to_named_wanted("unit", &self.unit);
        self.is_bare.add_to(&mut wanted, "bare");
        if let Some(time) = self.attributes.watch_time {
            wanted.set("watch_time", time.as_secs());
        }
        if let Some(ready) = &self.attributes.ready {
            wanted.set("ready", ready.describe());
        }
        wanted
    }

    fn compare(&self, facts: &Facts, effects: &PlannedEffects, _force: bool) -> Result<Vec<ResourceChange>, Problem> {
        let mut found: UnitState = facts.require(self, &request_unit(&self.unit))?;
        if found.is_openrc() && self.states().masked == Some(true) {
            return Err(self
                .problem("it cannot be masked: the node uses OpenRC, which has no such state")
                .help("set `running = False` and `enabled = False` instead"));
        }

        // A unit that an earlier operation installs again or rewrites is planned like a missing one.
        let returns_with_package = found.is_masked_by_package() && self.is_wanted() && effects.any_package();
        let is_repaired = found.is_broken() && effects.has(&Effect::Unit(self.unit.clone()));
        if found.is_missing() || returns_with_package || is_repaired {
            return self.compare_missing(effects);
        }

        let states = self.choose_states(&found, effects);
        self.check_unit(&found, states, effects)?;

        // A service that its socket starts counts as enabled, unless the socket is declared too.
        let is_declared = |socket: &String| effects.declared.iter().any(|declared| declared.name() == socket);
        if self.states().enabled == Some(true) && found.socket.as_ref().is_some_and(|socket| !is_declared(socket)) {
            found.enabled = "enabled".to_owned();
        }

        let mut changes = Vec::new();
        if found.need_reload || self.needs_daemon_reload(effects) {
            let title = "reload systemd's unit files for";
            changes.push(self.build_change(&[ServiceStep::ReloadUnits], OperationVerb::Run, title));
        }

        let steps = ServiceSteps::plan(states, &found, self.start_step());
        if steps.list.is_empty() {
            return Ok(changes);
        }

        // `--prune` stops and disables a service that suil has created, so this is only claimed if it was neither running
        // nor enabled.
        let creates = steps.turns_on && !found.is_up() && !found.can_be_disabled();
        let mut change = ResourceChange { creates, ..self.change_states(steps, OperationVerb::Change) };
        self.remember_enabling(&mut change);

        // The node remembers a revival (see `REVIVAL_ENTRY`), unless suil already manages the service.
        let starts_service = change.service.is_some();
        let is_revived = !creates && !found.is_up() && starts_service;
        if is_revived && !NodeMemory::read(facts).managed.contains(&self.id()) {
            change.made_parts.push(ResourceId::new(REVIVAL_ENTRY, &self.unit));
        }
        changes.push(change);
        Ok(changes)
    }

    fn simulate(&self, facts: &mut Facts) {
        facts.simulate(&request_unit(&self.unit), |state: &mut UnitState| state.simulate_states(self.states()));
    }

    fn as_triggered(&self) -> Option<&dyn TriggerRules> {
        Some(self)
    }
}

impl TriggerRules for ServiceResource {
    fn triggers(&self) -> Vec<ResourceTrigger> {
        self.attributes.list_triggers()
    }

    fn fire(&self, what: TriggerAction, facts: &Facts, own_changes: &[ResourceChange]) -> Option<ResourceChange> {
        use ServiceStep::*;
        // A start in this plan comes after the resources that trigger it, and `StartAnew` never keeps an old process.
        if own_changes.iter().any(|change| change.action.has_service_step(&[Start, StartAnew, Restart, Stop, Mask])) {
            return None;
        }

        let found = UnitState::read(facts, &self.unit).unwrap_or_default();
        // The change may be the repair of a service that has failed.
        let has_failed = found.active == "failed";
        let must_run = self.states().running == Some(true) || (has_failed && !found.is_oneshot());
        let stays_stopped = self.states().running == Some(false) || (!found.is_up() && !must_run);
        if stays_stopped {
            return None;
        }

        // A failed service cannot be reloaded.
        let what = if has_failed { TriggerAction::Restart } else { what };
        Some(self.react(what, must_run))
    }

    fn fire_after_install(
        &self,
        what: TriggerAction,
        facts: &Facts,
        own_changes: &[ResourceChange],
    ) -> Option<ResourceChange> {
        let is_new = UnitState::read(facts, &self.unit).is_ok_and(|found| found.is_missing());
        // `StartAnew` replaces a process that the package has started, so it needs no further reaction. A plain `Start` does: it
        // comes from a declaration in another module, which knows nothing of these triggers.
        let starts_anew = own_changes.iter().any(|change| change.action.has_service_step(&[ServiceStep::StartAnew]));
        let must_not_run = self.states().running == Some(false) || self.states().masked == Some(true);
        if !is_new || starts_anew || must_not_run {
            return None;
        }

        let runs = format!("systemctl is-active -q -- {}", shell::quote(&self.unit));
        let must_run = false;
        let change = self.react(what, must_run);
        Some(ResourceChange {
            title: format!("{} if its package has started it", change.title),
            guard: Some(CommandGuard::only_if(&runs, "it does not run")),
            ..change
        })
    }

    fn pending_trigger(&self, facts: &Facts) -> Option<(TriggerAction, String)> {
        let found = UnitState::read(facts, &self.unit).ok().filter(UnitState::is_up)?;
        if self.states().running == Some(false) {
            return None;
        }

        let mut pending: Option<(TriggerAction, String)> = None;
        for ResourceTrigger { on, action } in self.triggers() {
            // The time of a folder changes with each file in it, also with the data of a program.
            let is_folder = FOLDER_KINDS.contains(&on.kind()) && !on.name().ends_with("/*");
            // A restart outweighs a reload.
            let outweighs_pending = pending.as_ref().is_none_or(|(other, _)| action > *other);
            if !is_folder
                && outweighs_pending
                && let Some(path) = on.only_path()
                && found.has_missed(action, &path, facts)
            {
                let age = if action == TriggerAction::Reload { "was last loaded" } else { "has run since" };
                pending = Some((action, format!("{} {age} before {path} was written", self.name())));
            }
        }
        pending
    }

    fn changed_unit_file(&self, facts: &Facts) -> Option<(String, String)> {
        let found = UnitState::read(facts, &self.unit).ok()?;
        if !found.is_up() || found.is_masked() || self.states().running != Some(true) {
            return None;
        }

        let path = self.unit_files().into_iter().find(|path| found.has_missed(TriggerAction::Restart, path, facts))?;
        let why = format!("{} has run since before {path} was changed", self.name());
        Some((path, why))
    }
}

/// Returns how to read the settings of a service, if the service is running.
pub fn find_running_settings<'a>(resource: &'a dyn Resource, facts: &Facts) -> Option<&'a ServiceSettings> {
    let service = resource.downcast::<ServiceResource>()?;
    UnitState::read(facts, &service.unit).is_ok_and(|found| found.is_up()).then_some(&service.attributes.settings)
}

impl ServiceResource {
    /// What the data decides about the unit.
    pub fn states(&self) -> ServiceStates {
        self.attributes.states
    }

    /// Refuses a unit that cannot get these states.
    fn check_unit(&self, found: &UnitState, states: ServiceStates, effects: &PlannedEffects) -> Result<(), Problem> {
        if found.is_broken() {
            return Err(self.problem(&format!("systemd cannot load its unit (`{}`)", found.load)));
        }
        if found.is_masked() && states.masked.is_none() && self.is_wanted() {
            return Err(self
                .problem("it is masked on the node, so it cannot start")
                .help("set `masked = False` if it should run"));
        }
        if states.enabled == Some(true) && found.lacks_install() && !self.is_unit_written_by_plan(effects) {
            return Err(self
                .problem(&format!("{} has no [Install] section, so nothing starts it at boot", self.unit))
                .help("add `[Install]` and `WantedBy=multi-user.target` to the unit, or remove `enabled`"));
        }
        Ok(())
    }

    /// A service with triggers is started anew, because its package may have started it before this plan wrote its files.
    fn start_step(&self) -> ServiceStep {
        if self.triggers().is_empty() { ServiceStep::Start } else { ServiceStep::StartAnew }
    }

    /// The unit does not exist. That is no problem if it should neither run nor be enabled, or if this plan may install
    /// it.
    fn compare_missing(&self, effects: &PlannedEffects) -> Result<Vec<ResourceChange>, Problem> {
        let ServiceStates { running, enabled, masked } = self.states();
        let may_come = effects.any_package() || self.is_unit_written_by_plan(effects);
        let is_masked = masked == Some(true);

        if self.is_wanted() && !may_come {
            let problem = self.problem("the unit does not exist on the node");
            let advice = "declare the package or the unit that provides it before the service";
            return Err(match find_other_name(&self.normal_name()) {
                Some(other) => problem.help(format!("did you mean `{other}`? If not, {advice}")),
                None => problem.help(advice),
            });
        }

        // A service from a package of this plan may start by itself.
        let has_state = running.is_some() || enabled.is_some();
        let needs_change = is_masked || (may_come && has_state);
        if !needs_change {
            return Ok(Vec::new());
        }

        // The package is assumed to leave the opposite of the wanted state, so that the plan has every needed step.
        let assumes_running = may_come && running == Some(false);
        let assumes_enabled = may_come && enabled == Some(false);
        let expected = UnitState::after_install(assumes_running, assumes_enabled);
        let steps = ServiceSteps::plan(self.choose_states(&expected, effects), &expected, self.start_step());
        let after =
            if self.is_unit_written_by_plan(effects) { "its unit file is written" } else { "the package is installed" };

        // A package starts its services by itself, but not the instances that the user has named.
        let is_named_instance = self.unit.contains('@') && !self.place().is_some_and(is_stock_place);
        let is_started_by_suil = is_named_instance || effects.declared_paths.contains(&self.find_unit_path());
        let mut change = ResourceChange {
            judged_then: (!is_masked).then(|| ChangeNote::Precondition(format!("known only after {after}"))),
            creates: steps.turns_on && is_started_by_suil,
            ..self.change_states(steps, OperationVerb::Create)
        };
        if is_started_by_suil {
            self.remember_enabling(&mut change);
        }
        Ok(vec![change])
    }

    /// The path of its unit file, or of the template of an instance.
    fn find_unit_path(&self) -> String {
        unit::find_unit_path(find_template(&self.unit).as_ref().unwrap_or(&self.unit))
    }

    /// Makes the node remember that suil has enabled the unit, or forget it.
    fn remember_enabling(&self, change: &mut ResourceChange) {
        let entry = ResourceId::new(BOOT_ENTRY, &self.unit);
        if change.action.has_service_step(&[ServiceStep::Enable]) {
            change.made_parts.push(entry);
        } else if change.action.has_service_step(&[ServiceStep::Disable]) {
            change.removed_parts.push(entry);
        }
    }

    /// The declared states, except that a bare service is not enabled if its unit will have no `[Install]` section.
    fn choose_states(&self, found: &UnitState, effects: &PlannedEffects) -> ServiceStates {
        if !self.is_bare {
            return self.states();
        }

        let path = self.find_unit_path();
        let mut texts = effects.settled.iter().flat_map(|resource| resource.texts());
        let has_install = match texts.find(|(written, _)| *written == path) {
            Some((_, text)) => text.contains("[Install]"),
            // systemd reports these states for units that cannot be enabled by themselves.
            None => !["static", "generated", "indirect"].contains(&found.enabled.as_str()),
        };
        ServiceStates { enabled: if has_install { self.states().enabled } else { None }, ..self.states() }
    }

    /// True if this plan writes the unit, the template of this instance, or the script of OpenRC.
    fn is_unit_written_by_plan(&self, effects: &PlannedEffects) -> bool {
        let script = format!("/etc/init.d/{}", self.unit.trim_end_matches(".service"));
        effects.has(&Effect::Unit(self.unit.clone()))
            || effects.has(&Effect::Path(script))
            || find_template(&self.unit).is_some_and(|template| effects.has(&Effect::Unit(template)))
    }

    /// True if a resource such as a `file` writes the unit or a drop-in, so that systemd must read it again. A `unit` does not
    /// count, because it reloads systemd itself.
    fn needs_daemon_reload(&self, effects: &PlannedEffects) -> bool {
        let drop_ins = format!("/{}.d/", self.unit);
        let unit_file = format!("/{}", self.unit);
        let is_of_unit = |path: &str| path.contains(&drop_ins) || path.ends_with(&unit_file);
        let is_unit_path = |path: &str| path.contains("/systemd/system/") && is_of_unit(path);
        effects.brought.iter().any(|effect| matches!(effect, Effect::Path(path) if is_unit_path(path)))
    }

    /// The restart or reload. Unless it `must_run`, a stopped service stays stopped.
    fn react(&self, what: TriggerAction, must_run: bool) -> ResourceChange {
        let (step, title) = match (what, must_run) {
            (TriggerAction::Reload, true) => (ServiceStep::Reload, "reload"),
            (TriggerAction::Reload, false) => (ServiceStep::TryReload, "reload"),
            (_, true) => (ServiceStep::Restart, "restart"),
            (_, false) => (ServiceStep::TryRestart, "restart"),
        };
        self.build_change(&[step], OperationVerb::Run, title)
    }

    fn change_states(&self, steps: ServiceSteps, verb: OperationVerb) -> ResourceChange {
        let change = self.build_change(&steps.list, verb, &steps.title());
        ResourceChange { diff: steps.diff, ..change }
    }

    /// Builds the change that runs `steps`. The name of the service is appended to `title`.
    fn build_change(&self, steps: &[ServiceStep], verb: OperationVerb, title: &str) -> ResourceChange {
        let only_reads_units = steps == [ServiceStep::ReloadUnits];
        ResourceChange {
            verb,
            title: format!("{title} {}", self.name()),
            guards_access: !only_reads_units && is_access_unit(&self.unit),
            action: ActionCode::Service { unit: self.unit.clone(), steps: steps.to_vec() }.into(),
            made_parts: Vec::from_iter(steps.contains(&ServiceStep::Mask).then(|| to_mask_entry(&self.unit))),
            removed_parts: Vec::from_iter(steps.contains(&ServiceStep::Unmask).then(|| to_mask_entry(&self.unit))),
            undo: if only_reads_units { Undo::needless() } else { Undo::saves([NodeState::Unit(self.unit.clone())]) },
            service: steps.iter().any(|step| step.loads_files()).then(|| ServiceGuard {
                unit: self.unit.clone(),
                checks: self.attributes.check.iter().cloned().collect(),
                reacts_to: self.list_undone_on_failure(),
                watch_time: self.attributes.watch_time,
                ready: self.attributes.ready.clone(),
                is_new: verb == OperationVerb::Create,
                is_reload: steps.iter().all(|step| matches!(step, ServiceStep::Reload | ServiceStep::TryReload)),
            }),
            ..ResourceChange::default()
        }
    }

    /// The resources whose changes are undone if the service fails: its triggers, and its own unit file.
    fn list_undone_on_failure(&self) -> Vec<ResourceId> {
        let mut ids: Vec<ResourceId> = self.triggers().into_iter().map(|trigger| trigger.on).collect();
        let units = std::iter::once(self.unit.clone()).chain(find_template(&self.unit));
        add_missing(&mut ids, units.map(|unit| ResourceId::new(unit::KIND.name, &unit)));
        ids
    }

    /// The paths of the unit file and the drop-ins that administrators write.
    fn unit_files(&self) -> [String; 2] {
        [format!("/etc/systemd/system/{}", self.unit), format!("/etc/systemd/system/{}.d", self.unit)]
    }
}

const FOLDER_KINDS: [&str; 3] = [archive::KIND.name, checkout::KIND.name, directory::KIND.name];

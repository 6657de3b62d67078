//! `service`: the state of a systemd unit (running, enabled, masked), or of a service of OpenRC. It is restarted or
//! reloaded if something that it depends on changes.

use super::service_readiness::ServiceReadiness;
use super::timestamp::FactTimestamp;
use super::unit;
use crate::common_methods;
use crate::resource::AttributeType::{Any, Code, Flag, Ids, Nested, Text, Texts};
use crate::resource::fact_simulation::simulate_answer;
use crate::resource::fetch::{archive, checkout};
use crate::resource::files::{file_access, path};
use crate::resource::node_memory::NodeMemory;
use crate::resource::*;
use std::time::Duration;
use suil_base::core::OrderBy;
use suil_base::core::shell;

pub const KIND: ResourceKind = ResourceKind {
    name: "service",
    purpose: "Starts, stops, enables or restarts a service.",
    naming: ResourceNaming {
        placeholder: "NAME",
        meaning: "a service such as `nginx`, or another unit with its suffix, such as `fstrim.timer`",
    },
    attributes: ATTRIBUTES,
    build,
    join: None,
    facts: &[
        ("service", &["load=not-found active", "load active enabled need_reload started_at changed_at"]),
        ("mtime", &["state=absent", "state=present at"]),
    ],
    footprint: find_footprint,
    tools: &[],
    failure: FailedChange::Partial,
    undo: UndoRule::BY_CHANGE,
    removal: Some(RemovalRule {
        creation: Creation::Stated,
        build: build_stopped,
        ..RemovalRule::by_ensure(RemovalTurn::Services, RemovalGuard::Login(|name, _| is_access_unit(name)))
    }),
    mount_order: MountOrder::ByPath,
};

const ATTRIBUTES: &[Attribute] = &[
    Flag.named("running", "`yes` starts the service, and `no` stops it").if_omitted("unchanged"),
    Flag.named("enabled", "whether the service starts at boot").if_omitted("unchanged"),
    Flag.named("masked", "`yes` prevents every start of the service").if_omitted("unchanged"),
    Ids.named(
        "restart_on",
        "the service restarts after one of these resources has changed; `[]` turns automatic restarts off",
    ),
    Ids.named(
        "reload_on",
        "the service reloads after one of these resources has changed; `[]` turns automatic reloads off",
    ),
    Code.named(
        "check",
        "a shell command that validates the configuration before a restart or reload; `\"\"` turns the check off",
    )
    .if_omitted("built in for common servers"),
    Text.named("watch_time", "how long the service must stay up after a start, up to `1h`")
        .if_omitted("the node's `service_watch_time`, or 3 or 15 seconds"),
    Nested(commands::wait::KIND.attributes)
        .named("ready", "a condition that proves that the service has started: one of `port`, `path`, `url` and `run`"),
    Code.named("settings", "a script that prints one setting's name and value per line, for the preview of a takeover")
        .for_stock_modules(),
    Texts
        .named(
            "given_settings",
            "the settings that the data sets; `*` is a wildcard, and `ports` covers the listening ports",
        )
        .for_stock_modules(),
    Text.named("settings_help", "advice to show when a takeover needs consent").for_stock_modules(),
    Any.named(
        "public_settings",
        "`yes` if `settings` prints no secret, or a list of the settings that a plan may name",
    )
    .defaults_to("no")
    .for_stock_modules(),
];

const MASK_ENTRY: &str = "mask";
/// The kind of the list's entry for a unit that suil has enabled.
pub const BOOT_ENTRY: &str = "enabled";
/// The same for a unit that started at boot but did not run when suil first met it. It may not work without suil's settings.
pub const REVIVAL_ENTRY: &str = "revived";

#[derive(Debug)]
pub struct ServiceResource {
    common: CommonAttributes,
    /// The name with its suffix.
    unit: String,
    running: Option<bool>,
    enabled: Option<bool>,
    masked: Option<bool>,
    triggers: Vec<ResourceTrigger>,
    /// The command that checks the configuration before the service reads it. `None`: suil uses the service's own tool
    /// if it knows one.
    check: Option<String>,
    watch_time: Option<Duration>,
    ready: Option<ServiceReadiness>,
    settings: ServiceSettings,
    /// True if the data gives only its name. Then it is enabled only if it can be.
    is_bare: bool,
}

fn build(from: &ResourceAttributes<'_>) -> Result<Arc<dyn Resource>, Problem> {
    Ok(Arc::new(read_service(from)?))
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
    let has = |key: &&str| resource.declaration().attributes.get(key).is_some();
    if !["restart_on", "reload_on"].iter().any(has) || ["running", "enabled", "masked"].iter().any(has) {
        return false;
    }

    let wanted = resource.wanted();
    let found = wanted.get("unit").and_then(PlainValue::as_str).map(|unit| UnitState::read(facts, unit));
    matches!(found, Some(Ok(found)) if found.load == "loaded" && !found.is_up())
}

/// The meaning of a bare declaration, if no other one says whether the service runs.
pub fn start_bare_service(bare: &dyn Resource) -> BuiltResource {
    let service =
        read_service(&ResourceAttributes::new(KIND.name, bare.name(), &build_bare_attributes(), bare.place()))?;
    Ok(Arc::new(ServiceResource { is_bare: true, ..service }))
}

pub fn build_bare_attributes() -> PlainValue {
    PlainValue::from_iter([("running", PlainValue::Bool(true)), ("enabled", PlainValue::Bool(true))])
}

fn read_service(from: &ResourceAttributes<'_>) -> Result<ServiceResource, Problem> {
    let of = |key: &str, action: TriggerAction| {
        Ok::<_, Problem>(from.ids(key)?.into_iter().map(move |on| ResourceTrigger { on, action }))
    };
    let mut triggers: Vec<ResourceTrigger> = of("restart_on", TriggerAction::Restart)?.collect();
    triggers.extend(of("reload_on", TriggerAction::Reload)?);
    let mut common = from.common(from.name)?;
    // A service comes after the resources that trigger it, so that it starts with the new files.
    for trigger in &triggers {
        if !common.needs.contains(&trigger.on) {
            common.needs.push(trigger.on.clone());
        }
    }
    let (running, masked) = (from.boolean("running")?, from.boolean("masked")?);
    if masked == Some(true) && (running == Some(true) || from.boolean("enabled")? == Some(true)) {
        return Err(from.problem("it is masked, but should run or be enabled").expected("expected one of the two"));
    }
    let unit = read_unit_name(from)?;
    if is_template(&unit) {
        let (name, _) = unit.split_once('@').unwrap_or((&unit, ""));
        return Err(from.problem("this is a template, which has no state of its own").expected(format!(
            "expected an instance, such as `{name}@{}`",
            if name == "getty" { "tty1" } else { "1" }
        )));
    }
    let watch_time = from.duration("watch_time")?;
    if watch_time > Some(ServiceGuard::LONGEST_WATCH_TIME) {
        return Err(from.attribute_problem("watch_time", "is too long").expected("expected up to `1h`"));
    }
    Ok(ServiceResource {
        unit,
        common,
        running,
        enabled: from.boolean("enabled")?,
        masked,
        triggers,
        check: from.text("check")?,
        watch_time,
        ready: ServiceReadiness::read(from)?,
        settings: ServiceSettings::read(from)?,
        is_bare: false,
    })
}

fn find_footprint(name: &str) -> Footprint {
    Footprint { units: vec![add_suffix(name)], ..Footprint::without_paths(Reach::Unit(add_suffix(name))) }
}

fn build_stopped(id: &ResourceId) -> BuiltResource {
    let off = PlainValue::from_iter([("running", PlainValue::Bool(false)), ("enabled", PlainValue::Bool(false))]);
    build_resource(KIND.name, id.name(), &off, None, None)
}

pub fn to_service_id(unit: &str) -> ResourceId {
    ResourceId::new(KIND.name, unit.strip_suffix(".service").unwrap_or(unit))
}

/// Builds the resource that decides only one of `running`, `enabled` and `masked`.
pub fn build_with_state(unit: &str, attribute: &str, value: bool) -> BuiltResource {
    let attributes = PlainValue::from_iter([(attribute, PlainValue::Bool(value))]);
    build_resource(KIND.name, to_service_id(unit).name(), &attributes, None, None)
}

/// The entry of the node's list for a unit that suil has masked.
pub fn to_mask_entry(unit: &str) -> ResourceId {
    ResourceId::new(MASK_ENTRY, unit)
}

pub fn list_masked_units(list: &node_memory::ManagedList) -> impl Iterator<Item = &str> {
    list.iter().filter(|(id, _)| id.kind() == MASK_ENTRY).map(|(id, _)| id.name())
}

/// True if the resource says whether this unit is masked.
pub fn decides_mask(resource: &dyn Resource, unit: &str) -> bool {
    resource.kind() == KIND.name && add_suffix(resource.name()) == unit && resource.wanted().get("masked").is_some()
}

/// The unit behind an alias, as far as the facts show it.
pub fn find_real_unit(facts: &Facts, unit: &str) -> String {
    let real = facts.known_fields(&request_unit(unit)).ok().and_then(|fields| fields.text("unit"));
    real.filter(|real| !real.is_empty()).unwrap_or_else(|| unit.to_owned())
}

/// True for a unit that suil may need to log in.
pub fn is_access_unit(unit: &str) -> bool {
    file_access::UNITS.contains(&unit.rsplit_once('.').map_or(unit, |(name, _)| name))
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
    let good = |c: char| c.is_ascii_alphanumeric() || ":-_.\\@".contains(c);
    if from.name.starts_with('-') || !from.name.chars().all(good) {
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

impl Resource for ServiceResource {
    common_methods!("service");

    fn normal_name(&self) -> String {
        self.unit.strip_suffix(".service").unwrap_or(&self.unit).to_owned()
    }

    fn is_wanted(&self) -> bool {
        self.running == Some(true) || self.enabled == Some(true)
    }

    fn running_settings(&self, facts: &Facts) -> Option<&ServiceSettings> {
        UnitState::read(facts, &self.unit).is_ok_and(|found| found.is_up()).then_some(&self.settings)
    }

    fn explain_drift(&self, rest: &ResourceChange, node: &str, is_done: bool) -> Option<DriftAdvice> {
        let (name, is_started_again) = (self.name(), is_done && rest.action.has_service_step(&[ServiceStep::Stop]));
        let help = format!(
            "`suil run --node {node} -- systemctl show -p TriggeredBy {name}` shows the socket or timer that starts it again: stop that as well"
        );
        is_started_again.then_some(DriftAdvice { note: None, help: help.into() })
    }

    fn requests(&self) -> Vec<FactRequest> {
        let files = self.triggers.iter().filter_map(|trigger| find_watched_file(&trigger.on));
        let mut requests = vec![request_unit(&self.unit)];
        requests.extend(files.map(|path| request_mtime(&path)));
        if self.running == Some(true) {
            requests.extend(self.unit_files().iter().map(|path| request_mtime(path)));
        }
        requests
    }

    fn wanted(&self) -> PlainValue {
        let mut wanted = PlainValue::from_iter([("unit", PlainValue::from(&self.unit))]);
        for (name, value) in [("running", self.running), ("enabled", self.enabled), ("masked", self.masked)] {
            if let Some(value) = value {
                wanted.set(name, value);
            }
        }
        if self.is_bare {
            wanted.set("bare", true);
        }
        if let Some(time) = self.watch_time {
            wanted.set("watch_time", time.as_secs());
        }
        if let Some(ready) = &self.ready {
            wanted.set("ready", ready.describe());
        }
        wanted
    }

    fn compare(&self, facts: &Facts, effects: &PlannedEffects, _force: bool) -> Result<Vec<ResourceChange>, Problem> {
        let mut found =
            UnitState::read(facts, &self.unit).map_err(|words| path::unknown_state_problem(self, &words))?;
        if found.is_openrc && self.masked == Some(true) {
            return Err(self
                .problem("it cannot be masked: the node uses OpenRC, which has no such state")
                .help("set `running = False` and `enabled = False` instead"));
        }
        if found.load == "not-found" || found.is_masked_by_package && self.is_wanted() && effects.any_package() {
            return self.compare_missing(effects);
        }
        if !["loaded", "masked"].contains(&found.load.as_str()) && effects.has(&Effect::Unit(self.unit.clone())) {
            return self.compare_missing(effects);
        }
        if !["loaded", "masked"].contains(&found.load.as_str()) {
            return Err(self.problem(&format!("systemd cannot load its unit (`{}`)", found.load)));
        }
        if found.is_masked() && self.masked.is_none() && (self.running == Some(true) || self.enabled == Some(true)) {
            return Err(self
                .problem("it is masked on the node, so it cannot start")
                .help("set `masked = False` if it should run"));
        }
        let enabled = self.choose_enabled(&found, effects);
        if enabled == Some(true) && found.lacks_install() && !self.is_brought(effects) {
            return Err(self
                .problem(&format!("{} has no [Install] section, so nothing starts it at boot", self.unit))
                .help("add `[Install]` and `WantedBy=multi-user.target` to the unit, or remove `enabled`"));
        }
        let is_declared = |socket: &String| effects.declared.iter().any(|one| one.name() == socket);
        if self.enabled == Some(true) && found.socket.as_ref().is_some_and(|socket| !is_declared(socket)) {
            found.enabled = "enabled".to_owned();
        }
        let steps = self.steps(&found, enabled);
        let mut changes = Vec::new();
        if found.need_reload || self.unit_changes(effects) {
            changes.push(self.change(
                &[ServiceStep::ReloadUnits],
                OperationVerb::Run,
                "reload systemd's unit files for",
                ResourceDiff::default(),
            ));
        }
        if !steps.verbs.is_empty() {
            let words = steps.title();
            let mut change = ResourceChange {
                // `--prune` stops and disables it, so another person must have done neither.
                creates: steps.turns_on && !found.is_up() && !found.can_be_disabled(),
                guards_access: is_access_unit(&self.unit),
                ..self.change(&steps.verbs, OperationVerb::Change, &words, steps.diff)
            };
            self.note_boot_link(&mut change);

            let is_revived = !change.creates && !found.is_up() && change.service.is_some();
            if is_revived && !NodeMemory::read(facts).managed.contains(&self.id()) {
                change.made_parts.push(ResourceId::new(REVIVAL_ENTRY, &self.unit));
            }
            changes.push(change);
        }
        Ok(changes)
    }

    fn triggers(&self) -> Vec<ResourceTrigger> {
        self.triggers.clone()
    }

    fn fire(&self, what: TriggerAction, facts: &Facts, own_changes: &[ResourceChange]) -> Option<ResourceChange> {
        use ServiceStep::*;
        // A start in this plan comes after the resources that trigger it, and `StartAnew` never keeps an old process.
        if own_changes.iter().any(|change| change.action.has_service_step(&[Start, StartAnew, Restart, Stop, Mask])) {
            return None;
        }
        let found = UnitState::read(facts, &self.unit).unwrap_or_default();
        // The change may be the repair of a service that has failed.
        let must_run = self.running == Some(true) || found.active == "failed" && !found.is_oneshot;
        if self.running == Some(false) || !found.is_up() && !must_run {
            return None;
        }
        let what = if found.active == "failed" { TriggerAction::Restart } else { what };
        let try_only = !must_run;
        let (verb, word) = match (what, try_only) {
            (TriggerAction::Reload, false) => (Reload, "reload"),
            (TriggerAction::Reload, true) => (TryReload, "reload"),
            (_, false) => (Restart, "restart"),
            (_, true) => (TryRestart, "restart"),
        };
        Some(ResourceChange {
            guards_access: is_access_unit(&self.unit),
            ..self.change(&[verb], OperationVerb::Run, word, ResourceDiff::default())
        })
    }

    fn fire_after_install(
        &self,
        what: TriggerAction,
        facts: &Facts,
        own_changes: &[ResourceChange],
    ) -> Option<ResourceChange> {
        let is_new = UnitState::read(facts, &self.unit).is_ok_and(|found| found.load == "not-found");
        // A plain start comes from a declaration in another module, which knows nothing of these triggers.
        let starts_anew = own_changes.iter().any(|change| change.action.has_service_step(&[ServiceStep::StartAnew]));
        if !is_new || starts_anew || self.running == Some(false) || self.masked == Some(true) {
            return None;
        }
        let (verb, word) = match what {
            TriggerAction::Reload => (ServiceStep::TryReload, "reload"),
            _ => (ServiceStep::TryRestart, "restart"),
        };
        let runs = format!("systemctl is-active -q -- {}", shell::quote(&self.unit));
        let change = self.change(&[verb], OperationVerb::Run, word, ResourceDiff::default());
        Some(ResourceChange {
            title: format!("{} if its package has started it", change.title),
            guard: Some(CommandGuard::only_if(&runs, "it does not run")),
            guards_access: is_access_unit(&self.unit),
            ..change
        })
    }

    fn pending_trigger(&self, facts: &Facts) -> Option<(TriggerAction, String)> {
        let found = UnitState::read(facts, &self.unit).ok().filter(UnitState::is_up)?;
        if self.running == Some(false) {
            return None;
        }
        let newer = |trigger: &ResourceTrigger| {
            find_watched_file(&trigger.on).filter(|path| found.has_missed(trigger.action, path, facts))
        };
        let mut owed: Vec<(TriggerAction, String)> = self
            .triggers
            .iter()
            // The time of a folder changes with each file in it, also with the data of a program.
            .filter(|trigger| !FOLDER_KINDS.contains(&trigger.on.kind()) || trigger.on.name().ends_with("/*"))
            .filter_map(|trigger| match trigger.action {
                TriggerAction::Reload => newer(trigger).map(|path| {
                    (TriggerAction::Reload, format!("{} was last loaded before {path} was written", self.name()))
                }),
                action => newer(trigger)
                    .map(|path| (action, format!("{} has run since before {path} was written", self.name()))),
            })
            .collect();
        owed.order_by_key(|(action, _)| std::cmp::Reverse(*action));
        owed.into_iter().next()
    }

    fn changed_unit_file(&self, facts: &Facts) -> Option<(String, String)> {
        let found = UnitState::read(facts, &self.unit).ok().filter(|found| found.is_up() && !found.is_masked())?;
        let since = found.started_at.filter(|_| self.running == Some(true))?;
        let path =
            self.unit_files().into_iter().find(|path| read_mtime(facts, path).is_some_and(|at| at.is_after(since)))?;
        let why = format!("{} has run since before {path} was changed", self.name());
        Some((path, why))
    }

    fn simulate(&self, facts: &mut Facts) {
        simulate_answer(facts, &request_unit(&self.unit), &[("load", "loaded"), ("active", "inactive")], |fields| {
            fields.set("need_reload", "no");
            fields.set("load", if self.masked == Some(true) { "masked" } else { "loaded" });
            match self.running {
                Some(true) => {
                    fields.set("active", "active");
                    fields.set("sub", "running");
                    fields.set("restarts", "");
                    // A time after everything that this run writes.
                    fields.set("started_at", "253402300799");
                    fields.set("changed_at", "253402300799");
                }
                Some(false) => fields.set("active", "inactive"),
                None => {}
            }
            let was_masked = fields.text("enabled").as_deref() == Some("masked");
            match (self.masked, self.enabled) {
                (Some(true), _) => fields.set("enabled", "masked"),
                (_, Some(true)) => fields.set("enabled", "enabled"),
                (_, Some(false)) => fields.set("enabled", "disabled"),
                (Some(false), None) if was_masked => fields.set("enabled", "disabled"),
                _ => {}
            }
        });
    }
}

/// The steps that are needed, as verbs of `service_change`, as words of a title, and as a diff.
#[derive(Default)]
struct ServiceSteps {
    verbs: Vec<ServiceStep>,
    words: Vec<&'static str>,
    diff: ResourceDiff,
    /// True if it was plainly off, and is enabled or started.
    turns_on: bool,
}

impl ServiceSteps {
    /// `enable and start`
    fn title(&self) -> String {
        match self.words.split_last() {
            Some((last, [])) => (*last).to_owned(),
            Some((last, first)) => format!("{} and {last}", first.join(", ")),
            None => String::new(),
        }
    }

    fn add(&mut self, verb: ServiceStep, word: &'static str, attribute: &str, before: &str, after: &str) {
        self.verbs.push(verb);
        self.turns_on |= (before, after) == ("no", "yes") && verb != ServiceStep::Mask;
        self.words.push(word);
        let diff = std::mem::take(&mut self.diff);
        self.diff = diff.attribute(attribute, Some(before.to_owned()), Some(after.to_owned()));
    }
}

impl ServiceResource {
    fn steps(&self, found: &UnitState, enabled: Option<bool>) -> ServiceSteps {
        let mut steps = ServiceSteps::default();
        let yes_no = |yes: bool| if yes { "yes" } else { "no" };
        let unmasks = self.masked == Some(false) && found.is_masked();
        if unmasks {
            steps.add(ServiceStep::Unmask, "unmask", "masked", "yes", "no");
        }
        match enabled {
            Some(true) if !found.is_enabled() => {
                steps.add(ServiceStep::Enable, "enable", "enabled", found.enabled_word(), "yes")
            }
            // A mask hides whether the unit is enabled.
            Some(false) if found.can_be_disabled() || unmasks => {
                steps.add(ServiceStep::Disable, "disable", "enabled", found.enabled_word(), "no");
            }
            _ => {}
        }
        let running = if found.active == "failed" { "failed" } else { yes_no(found.is_up()) };
        match self.running {
            // The plan must be the same at every moment of the loop, or it would be outdated before it is applied.
            Some(true) if found.restarts.is_some() && !["failed", "inactive"].contains(&found.active.as_str()) => {
                steps.add(ServiceStep::Restart, "restart", "running", "ends again and again", "yes");
            }
            Some(true) if !found.is_up() && !found.has_done_its_work(enabled == Some(true)) => {
                steps.add(self.start_verb(), "start", "running", running, "yes")
            }
            Some(false) if found.is_up() || found.active == "activating" => {
                steps.add(ServiceStep::Stop, "stop", "running", running, "no");
            }
            _ => {}
        }
        if self.masked == Some(true) && !found.is_masked() {
            steps.add(ServiceStep::Mask, "mask", "masked", "no", "yes");
        }
        steps
    }

    /// A package may have started it with the package's own files, before those of this plan existed.
    fn start_verb(&self) -> ServiceStep {
        if self.triggers.is_empty() { ServiceStep::Start } else { ServiceStep::StartAnew }
    }

    /// The unit does not exist. That is no problem if it should neither run nor be enabled, or if this plan may install
    /// it.
    fn compare_missing(&self, effects: &PlannedEffects) -> Result<Vec<ResourceChange>, Problem> {
        let wants = self.running == Some(true) || self.enabled == Some(true);
        if !wants && self.masked != Some(true) {
            // A service from a package of this plan may start by itself.
            if !self.may_be_installed(effects) || (self.running.is_none() && self.enabled.is_none()) {
                return Ok(Vec::new());
            }
        } else if !self.may_be_installed(effects) && self.masked != Some(true) {
            let problem = self.problem("the unit does not exist on the node");
            let advice = "declare the package or the unit that provides it before the service";
            return Err(match find_other_name(&self.normal_name()) {
                Some(other) => problem.help(format!("did you mean `{other}`? If not, {advice}")),
                None => problem.help(advice),
            });
        }
        let must_end = |state: Option<bool>| state == Some(false) && self.may_be_installed(effects);
        let expected = UnitState::after_install(must_end(self.running), must_end(self.enabled));
        let steps = self.steps(&expected, self.choose_enabled(&expected, effects));
        let after = if self.is_brought(effects) { "its unit file is written" } else { "the package is installed" };
        let judged = (self.masked != Some(true)).then(|| ChangeNote::Precondition(format!("known only after {after}")));
        let words = steps.title();

        // A package starts its services by itself, but not the instances that the user has named.
        let file = unit::find_unit_path(&find_template(&self.unit).unwrap_or_else(|| self.unit.clone()));
        let is_own = effects.declared_paths.contains(&file) || self.unit.contains('@') && !self.is_of_stock_module();
        let mut change = ResourceChange {
            guards_access: is_access_unit(&self.unit),
            judged_then: judged,
            creates: steps.turns_on && is_own,
            ..self.change(&steps.verbs, OperationVerb::Create, &words, steps.diff)
        };
        if is_own {
            self.note_boot_link(&mut change);
        }
        Ok(vec![change])
    }

    fn is_of_stock_module(&self) -> bool {
        self.common.place.is_some_and(is_stock_place)
    }

    fn note_boot_link(&self, change: &mut ResourceChange) {
        let entry = ResourceId::new(BOOT_ENTRY, &self.unit);
        if change.action.has_service_step(&[ServiceStep::Enable]) {
            change.made_parts.push(entry);
        } else if change.action.has_service_step(&[ServiceStep::Disable]) {
            change.removed_parts.push(entry);
        }
    }

    fn choose_enabled(&self, found: &UnitState, effects: &PlannedEffects) -> Option<bool> {
        self.enabled.filter(|_| !self.is_bare || self.has_install(found, effects))
    }

    /// True unless the unit, as this plan leaves it, is known to have no [Install] section.
    fn has_install(&self, found: &UnitState, effects: &PlannedEffects) -> bool {
        let path = unit::find_unit_path(&find_template(&self.unit).unwrap_or_else(|| self.unit.clone()));
        let mut texts = effects.settled.iter().flat_map(|resource| resource.texts());

        match texts.find(|(written, _)| *written == path) {
            Some((_, text)) => text.contains("[Install]"),
            None => !["static", "generated", "indirect"].contains(&found.enabled.as_str()),
        }
    }

    fn may_be_installed(&self, effects: &PlannedEffects) -> bool {
        effects.any_package() || self.is_brought(effects)
    }

    /// True if this plan writes the unit, the template of this instance, or the script of OpenRC.
    fn is_brought(&self, effects: &PlannedEffects) -> bool {
        let script = format!("/etc/init.d/{}", self.unit.trim_end_matches(".service"));
        effects.has(&Effect::Unit(self.unit.clone()))
            || effects.has(&Effect::Path(script))
            || find_template(&self.unit).is_some_and(|template| effects.has(&Effect::Unit(template)))
    }

    /// True if this plan writes a file of the unit, which systemd must read again.
    fn unit_changes(&self, effects: &PlannedEffects) -> bool {
        let drop_ins = format!("/{}.d/", self.unit);
        let own = format!("/{}", self.unit);
        effects.brought.iter().any(|brought| match brought {
            Effect::Path(path) => {
                path.contains("/systemd/system/") && (path.contains(&drop_ins) || path.ends_with(&own))
            }
            _ => false,
        })
    }

    fn change(&self, verbs: &[ServiceStep], verb: OperationVerb, words: &str, diff: ResourceDiff) -> ResourceChange {
        ResourceChange {
            verb,
            title: format!("{words} {}", self.name()),
            diff,
            action: ActionCode::Service { unit: self.unit.clone(), steps: verbs.to_vec() }.into(),
            made_parts: Vec::from_iter(verbs.contains(&ServiceStep::Mask).then(|| to_mask_entry(&self.unit))),
            removed_parts: Vec::from_iter(verbs.contains(&ServiceStep::Unmask).then(|| to_mask_entry(&self.unit))),
            undo: match verbs {
                [ServiceStep::ReloadUnits] => Undo::needless(),
                _ => Undo::saves([NodeState::Unit(self.unit.clone())]),
            },
            service: verbs.iter().any(|verb| verb.loads_files()).then(|| ServiceGuard {
                unit: self.unit.clone(),
                checks: self.check.iter().cloned().collect(),
                reacts_to: self.proven_resources(),
                watch_time: self.watch_time,
                ready: self.ready.clone(),
                is_new: verb == OperationVerb::Create,
                is_reload: verbs.iter().all(|verb| matches!(verb, ServiceStep::Reload | ServiceStep::TryReload)),
            }),
            ..ResourceChange::default()
        }
    }

    /// The ids of the resources that a start proves: those that trigger the service, and always its own unit file.
    fn proven_resources(&self) -> Vec<ResourceId> {
        let mut ids: Vec<ResourceId> = self.triggers.iter().map(|trigger| trigger.on.clone()).collect();
        for unit in std::iter::once(self.unit.clone()).chain(find_template(&self.unit)) {
            let id = ResourceId::new(unit::KIND.name, &unit);
            if !ids.contains(&id) {
                ids.push(id);
            }
        }
        ids
    }

    /// The paths of the unit file and the drop-ins that administrators write.
    fn unit_files(&self) -> [String; 2] {
        [format!("/etc/systemd/system/{}", self.unit), format!("/etc/systemd/system/{}.d", self.unit)]
    }

    fn problem(&self, what: &str) -> Problem {
        let problem = Problem::new(format!("service `{}`: {what}", self.name()));
        match self.common.place {
            Some(place) => problem.at(place),
            None => problem,
        }
    }
}

/// The request for the state of a unit.
pub fn request_unit(unit: &str) -> FactRequest {
    FactRequest::new("service", [unit])
}

pub fn request_mtime(path: &str) -> FactRequest {
    FactRequest::new("mtime", [path])
}

fn read_mtime(facts: &Facts, path: &str) -> Option<FactTimestamp> {
    FactTimestamp::parse(&facts.known_fields(&request_mtime(path)).ok()?.text("at")?)
}

const FOLDER_KINDS: [&str; 3] = [archive::KIND.name, checkout::KIND.name, directory::KIND.name];

/// The file whose age shows whether a trigger is still pending.
fn find_watched_file(id: &ResourceId) -> Option<String> {
    let paths = id.footprint().paths;
    // Which files of a repository or a container the node has is not known here.
    <[String; 1]>::try_from(paths).ok().map(|[path]| path)
}

/// The current state of a unit.
#[derive(Clone, Debug, Default)]
pub struct UnitState {
    /// True if it ends when its work is done, and no process stays.
    is_oneshot: bool,
    has_oneshot_type: bool,
    pub load: String,
    pub active: String,
    sub: String,
    enabled: String,
    pub need_reload: bool,
    /// The units that start this one; `None` if the node was not asked.
    pulled_by: Option<String>,
    /// The enabled socket that starts sshd at the first login. It counts as `enabled`, unless the data declares it, too.
    socket: Option<String>,
    started_at: Option<FactTimestamp>,
    changed_at: Option<FactTimestamp>,
    /// How often systemd has restarted it, if it still does.
    restarts: Option<String>,
    /// True if OpenRC manages the services of the node.
    pub is_openrc: bool,
    /// True if its package has masked it when it was removed.
    is_masked_by_package: bool,
}

impl UnitState {
    /// True if the file was written after the last start, or for a reload, after the last reload too.
    pub fn has_missed(&self, action: TriggerAction, path: &str, facts: &Facts) -> bool {
        let since = if action == TriggerAction::Reload { self.changed_at } else { self.started_at };
        since.zip(read_mtime(facts, path)).is_some_and(|(since, written)| written.is_after(since))
    }

    /// True for an active timer that has no run left.
    pub fn has_elapsed(&self) -> bool {
        self.sub == "elapsed"
    }

    /// Reads the answer to [`request_unit`].
    ///
    /// # Errors
    /// The state is unknown; the message is the node's.
    pub fn read(facts: &Facts, unit: &str) -> Result<UnitState, String> {
        let fields = facts.known_fields(&request_unit(unit))?;
        let text = |name: &str| fields.text(name).unwrap_or_default();
        Ok(UnitState {
            is_oneshot: text("type") == "oneshot" && text("remains") != "yes",
            has_oneshot_type: text("type") == "oneshot",
            load: text("load"),
            active: text("active"),
            sub: text("sub"),
            enabled: text("enabled"),
            need_reload: text("need_reload") == "yes",
            pulled_by: fields.text("pulled_by"),
            socket: fields.text("socket"),
            started_at: FactTimestamp::parse(&text("started_at")),
            changed_at: FactTimestamp::parse(&text("changed_at")),
            restarts: fields.text("restarts").filter(|count| !count.is_empty()),
            is_openrc: text("manager") == "openrc",
            is_masked_by_package: text("masked_by") == "package",
        })
    }

    /// A unit that a package will install. It may or may not be started and enabled by the package, so the worst case
    /// is assumed.
    fn after_install(runs: bool, enabled: bool) -> UnitState {
        let word =
            |yes: bool, yes_word: &str, no_word: &str| if yes { yes_word.to_owned() } else { no_word.to_owned() };
        UnitState {
            load: "loaded".to_owned(),
            active: word(runs, "active", "inactive"),
            enabled: word(enabled, "enabled", "disabled"),
            ..UnitState::default()
        }
    }

    pub fn is_loaded(&self) -> bool {
        self.load == "loaded"
    }

    pub fn is_masked(&self) -> bool {
        self.load == "masked" || self.enabled.starts_with("masked")
    }

    pub(super) fn is_crashing(&self) -> bool {
        self.restarts.is_some() || self.active == "failed" || self.sub == "auto-restart"
    }

    pub(super) fn has_same_setup(&self, other: &UnitState) -> bool {
        (&self.load, &self.enabled, self.need_reload) == (&other.load, &other.enabled, other.need_reload)
    }

    /// A service that systemd restarts again and again is not up.
    pub fn is_up(&self) -> bool {
        match self.active.as_str() {
            "active" | "reloading" | "refreshing" => true,
            "activating" => self.sub != "auto-restart",
            _ => false,
        }
    }

    /// True for a service that ends when its work is done, and has done it. systemd remembers that only for units that
    /// others need. For the rest it is unknown, and they must not run in every apply. `enables`: it will be needed by
    /// others after this plan.
    fn has_done_its_work(&self, enables: bool) -> bool {
        let is_needed = self.enabled == "enabled" || (enables && !self.is_enabled());
        self.is_oneshot && self.active == "inactive" && (self.changed_at.is_some() || !is_needed)
    }

    /// True if it starts at boot: because it is enabled, or because another unit starts it.
    pub fn is_enabled(&self) -> bool {
        match self.enabled.as_str() {
            "enabled" => true,
            "static" | "alias" | "generated" | "indirect" => self.pulled_by.as_deref() != Some(""),
            _ => false,
        }
    }

    pub fn has_boot_link(&self) -> bool {
        self.enabled == "enabled"
    }

    /// True if a restart would repeat a job.
    pub fn runs_once(&self) -> bool {
        self.has_oneshot_type
    }

    /// True if `systemctl enable` has no effect and no other unit starts this one.
    fn lacks_install(&self) -> bool {
        self.enabled == "static" && !self.is_enabled()
    }

    fn can_be_disabled(&self) -> bool {
        matches!(self.enabled.as_str(), "enabled" | "enabled-runtime" | "linked" | "linked-runtime" | "alias")
    }

    fn enabled_word(&self) -> &str {
        match self.enabled.as_str() {
            "enabled" => "yes",
            "disabled" | "" => "no",
            other => other,
        }
    }
}

//! What a node says about a unit, and about the age of its files. OpenRC answers in the words of systemd.

use super::service_attributes::ServiceStates;
use super::timestamp::FactTimestamp;
use crate::resource::shared::{FactRequest, Facts, Fields, TriggerAction};

/// The current state of a unit.
#[derive(Clone, Debug, Default, Fields)]
pub struct UnitState {
    /// `LoadState`, such as `loaded` or `not-found`.
    pub load: String,
    /// `ActiveState`, such as `active` or `failed`.
    pub active: String,
    /// `UnitFileState`, such as `enabled` or `static`.
    pub(super) enabled: String,
    pub need_reload: bool,
    /// When it was last started.
    started_at: String,
    /// When its state last changed, for example by a reload.
    changed_at: String,
    /// Its real name, if it was requested by an alias.
    unit: Option<String>,
    #[field(name = "type")]
    service_type: Option<String>,
    /// `RemainAfterExit`
    remains: Option<bool>,
    /// `SubState`, such as `running` or `auto-restart`.
    sub: Option<String>,
    /// The units that start this one. Empty if there are none, and `None` if the answer does not say.
    pulled_by: Option<String>,
    /// The enabled socket that starts sshd at the first login.
    pub(super) socket: Option<String>,
    /// How often systemd has restarted it. Only set while it keeps crashing.
    pub(super) restarts: Option<u64>,
    /// `openrc`, or `None` for systemd.
    manager: Option<String>,
    /// `package` if its package has masked it.
    masked_by: Option<String>,
}

/// Checks that an answer is complete. A missing unit may have fewer fields. Both forms are then read as a [`UnitState`],
/// because a unit may run on without its file.
#[derive(Fields)]
#[expect(clippy::large_enum_variant, reason = "it only checks an answer, and is never kept")]
enum CompleteUnitAnswer {
    #[field(load = "not-found")]
    Missing {
        active: String,
    },
    Found(UnitState),
}

#[derive(Fields)]
enum MtimeFact {
    #[field(state = "present")]
    Present { at: String },
    #[field(state = "absent")]
    Absent,
}

/// The end of the year 9999 in seconds, which is after everything that a run writes.
const END_OF_TIME: &str = "253402300799";

/// The request for the state of a unit.
pub fn request_unit(unit: &str) -> FactRequest {
    FactRequest::typed::<CompleteUnitAnswer>("service", [unit])
}

pub fn request_mtime(path: &str) -> FactRequest {
    FactRequest::typed::<MtimeFact>("mtime", [path])
}

fn read_mtime(facts: &Facts, path: &str) -> Option<FactTimestamp> {
    let MtimeFact::Present { at } = facts.read(&request_mtime(path)).ok()? else { return None };
    FactTimestamp::parse(&at)
}

/// The unit behind an alias, as far as the facts show it.
pub fn find_real_unit(facts: &Facts, unit: &str) -> String {
    let real = UnitState::read(facts, unit).ok().and_then(|state| state.unit);
    real.filter(|real| !real.is_empty()).unwrap_or_else(|| unit.to_owned())
}

impl UnitState {
    /// Reads the answer to [`request_unit`], or says why it is unknown.
    pub fn read(facts: &Facts, unit: &str) -> Result<UnitState, String> {
        facts.read(&request_unit(unit))
    }

    pub(super) fn missing() -> UnitState {
        UnitState { load: "not-found".to_owned(), active: "inactive".to_owned(), ..UnitState::default() }
    }

    /// A unit that a package will install. The package may or may not start and enable it, so the caller says what to assume.
    pub(super) fn after_install(runs: bool, enabled: bool) -> UnitState {
        UnitState {
            load: "loaded".to_owned(),
            active: if runs { "active" } else { "inactive" }.to_owned(),
            enabled: if enabled { "enabled" } else { "disabled" }.to_owned(),
            ..UnitState::default()
        }
    }

    pub(super) fn simulate_states(&mut self, states: ServiceStates) {
        self.need_reload = false;
        self.load = if states.masked == Some(true) { "masked" } else { "loaded" }.to_owned();

        if states.running == Some(true) {
            self.active = "active".to_owned();
            self.sub = Some("running".to_owned());
            self.restarts = None;
            // No file of the run must look newer than this start.
            self.started_at = END_OF_TIME.to_owned();
            self.changed_at = END_OF_TIME.to_owned();
        } else if states.running == Some(false) {
            self.active = "inactive".to_owned();
        }

        let enabled = match (states.masked, states.enabled) {
            (Some(true), _) => "masked",
            (_, Some(true)) => "enabled",
            (_, Some(false)) => "disabled",
            (Some(false), None) if self.enabled == "masked" => "disabled",
            _ => return,
        };
        self.enabled = enabled.to_owned();
    }

    /// True if the file at `path` was written after the last start. If `action` is a reload, it must be newer than the
    /// last reload too.
    pub fn has_missed(&self, action: TriggerAction, path: &str, facts: &Facts) -> bool {
        let since = if action == TriggerAction::Reload { &self.changed_at } else { &self.started_at };
        FactTimestamp::parse(since).zip(read_mtime(facts, path)).is_some_and(|(since, written)| written.is_after(since))
    }

    /// True for an active timer that has no run left.
    pub fn has_elapsed(&self) -> bool {
        self.sub.as_deref() == Some("elapsed")
    }

    /// True if OpenRC manages the services of the node.
    pub fn is_openrc(&self) -> bool {
        self.manager.as_deref() == Some("openrc")
    }

    pub fn is_missing(&self) -> bool {
        self.load == "not-found"
    }

    /// True if it has a file that systemd cannot load.
    pub(super) fn is_broken(&self) -> bool {
        !["loaded", "masked", "not-found"].contains(&self.load.as_str())
    }

    /// True if its package has masked it when it was removed.
    pub(super) fn is_masked_by_package(&self) -> bool {
        self.masked_by.as_deref() == Some("package")
    }

    pub fn is_loaded(&self) -> bool {
        self.load == "loaded"
    }

    pub fn is_masked(&self) -> bool {
        self.load == "masked" || self.enabled.starts_with("masked")
    }

    pub(super) fn is_crashing(&self) -> bool {
        self.restarts.is_some() || self.active == "failed" || self.sub.as_deref() == Some("auto-restart")
    }

    pub(super) fn has_same_setup(&self, other: &UnitState) -> bool {
        (&self.load, &self.enabled, self.need_reload) == (&other.load, &other.enabled, other.need_reload)
    }

    /// True if it runs or is starting. A service that waits for an automatic restart after a crash is not up.
    pub fn is_up(&self) -> bool {
        match self.active.as_str() {
            "active" | "reloading" | "refreshing" => true,
            "activating" => self.sub.as_deref() != Some("auto-restart"),
            _ => false,
        }
    }

    /// True for a oneshot service that has run already. systemd remembers a run only for units that others need. Any other
    /// oneshot service is taken to have run, or it would run in every apply. `enables` is true if this plan enables it.
    pub(super) fn has_done_its_work(&self, enables: bool) -> bool {
        let is_needed_by_others = self.enabled == "enabled" || (enables && !self.is_enabled());
        let has_run = FactTimestamp::parse(&self.changed_at).is_some();
        self.is_oneshot() && self.active == "inactive" && (has_run || !is_needed_by_others)
    }

    /// True if it starts at boot: because it is enabled, or because another unit starts it.
    pub fn is_enabled(&self) -> bool {
        match self.enabled.as_str() {
            "enabled" => true,
            "static" | "alias" | "generated" | "indirect" => self.pulled_by.as_deref() != Some(""),
            _ => false,
        }
    }

    /// True only if `systemctl enable` has linked it, unlike [`UnitState::is_enabled`].
    pub fn has_boot_link(&self) -> bool {
        self.enabled == "enabled"
    }

    /// True for any service with `Type=oneshot`, whose restart would repeat a job.
    pub fn runs_once(&self) -> bool {
        self.service_type.as_deref() == Some("oneshot")
    }

    /// Like [`UnitState::runs_once`], but without `RemainAfterExit`: the service is inactive after its work.
    pub(super) fn is_oneshot(&self) -> bool {
        self.runs_once() && self.remains != Some(true)
    }

    /// True if `systemctl enable` has no effect and no other unit starts this one.
    pub(super) fn lacks_install(&self) -> bool {
        self.enabled == "static" && !self.is_enabled()
    }

    pub(super) fn can_be_disabled(&self) -> bool {
        matches!(self.enabled.as_str(), "enabled" | "enabled-runtime" | "linked" | "linked-runtime" | "alias")
    }

    pub(super) fn enabled_word(&self) -> &str {
        match self.enabled.as_str() {
            "enabled" => "yes",
            "disabled" | "" => "no",
            other => other,
        }
    }
}

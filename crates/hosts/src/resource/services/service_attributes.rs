//! The attributes of a `service`.

use super::service::KIND;
use super::service_settings::ServiceSettings;
use crate::resource::shared::*;
use std::time::Duration;
use suil_base::core::Place;

#[derive(Debug, Attributes)]
pub struct ServiceAttributes {
    #[attribute(flatten)]
    pub states: ServiceStates,
    /// The service restarts after one of these resources has changed; `[]` turns automatic restarts off.
    pub restart_on: Option<Vec<ResourceId>>,
    /// The service reloads after one of these resources has changed; `[]` turns automatic reloads off.
    pub reload_on: Option<Vec<ResourceId>>,
    /// A shell command that validates the configuration before a restart or reload; `""` turns the check off.
    #[attribute(shown_as = Code, if_omitted = "built in for common servers")]
    pub check: Option<String>,
    /// How long the service must stay up after a start, up to `1h`.
    #[attribute(read = read_watch_time, if_omitted = "the node's `service_watch_time`, or 3 or 15 seconds")]
    pub watch_time: Option<Duration>,
    /// A condition that proves that the service has started: one of `port`, `path`, `url` and `run`.
    pub ready: Option<ServiceReadiness>,
    #[attribute(flatten)]
    pub settings: ServiceSettings,
}

#[derive(Clone, Copy, PartialEq, Eq, Debug, Default, Attributes, Wanted)]
pub struct ServiceStates {
    /// `yes` starts the service, and `no` stops it.
    #[attribute(if_omitted = "unchanged")]
    pub running: Option<bool>,
    /// Whether the service starts at boot.
    #[attribute(if_omitted = "unchanged")]
    pub enabled: Option<bool>,
    /// `yes` prevents every start of the service.
    #[attribute(if_omitted = "unchanged")]
    pub masked: Option<bool>,
}

fn read_watch_time(given: &GivenAttribute<'_>) -> Result<Duration, Problem> {
    let time = given.duration()?;
    if time > ServiceGuard::LONGEST_WATCH_TIME {
        return Err(given.problem("is too long").expected("expected up to `1h`"));
    }
    Ok(time)
}

impl ServiceAttributes {
    pub fn list_triggers(&self) -> Vec<ResourceTrigger> {
        let mut triggers = Vec::new();
        for (ids, action) in [(&self.restart_on, TriggerAction::Restart), (&self.reload_on, TriggerAction::Reload)] {
            triggers.extend(ids.iter().flatten().map(|on| ResourceTrigger { on: on.clone(), action }));
        }
        triggers
    }
}

impl ServiceStates {
    /// Running and enabled, or neither.
    pub fn from_switch(is_on: bool) -> ServiceStates {
        ServiceStates { running: Some(is_on), enabled: Some(is_on), masked: None }
    }

    /// True if none of the states is declared.
    pub fn is_empty(self) -> bool {
        self == ServiceStates::default()
    }

    /// True if the service should run or be enabled.
    pub fn is_on(self) -> bool {
        self.running == Some(true) || self.enabled == Some(true)
    }

    /// Builds the `service` that has no other attributes.
    pub fn build_service(self, name: &str, place: Option<Place>) -> BuiltResource {
        build_resource(KIND.name, name, &self.to_wanted(), None, place)
    }
}

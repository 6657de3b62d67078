//! The service that an operation starts, restarts or reloads, with the resources that trigger it. If the service fails,
//! this run's changes of those resources are undone.

use super::service_readiness::ServiceReadiness;
use crate::resource::shared::ResourceId;
use std::time::Duration;

#[derive(Clone, PartialEq, Eq, Debug)]
pub struct ServiceGuard {
    /// The name with its suffix.
    pub unit: String,
    /// The commands of `check`, which validate its whole configuration. Empty: suil uses the service's own tool if it
    /// knows one.
    pub checks: Vec<String>,
    /// The ids of the resources that trigger it.
    pub reacts_to: Vec<ResourceId>,
    /// True if the unit did not exist before the run.
    pub is_new: bool,
    /// True if the process continues and only reads its files again.
    pub is_reload: bool,
    /// How long suil watches the service after the change, during which it must stay up. `None`: the node's default.
    pub watch_time: Option<Duration>,
    /// If set, suil watches the service until this condition holds instead. After a rollback, it still uses `watch_time`.
    pub ready: Option<ServiceReadiness>,
}

impl ServiceGuard {
    pub const DEFAULT_WATCH_TIME: Duration = Duration::from_secs(3);
    pub const LONGEST_WATCH_TIME: Duration = Duration::from_secs(3600);

    /// Adds the values of another declaration of the same service.
    pub fn add(&mut self, other: ServiceGuard) {
        fn join<T: PartialEq>(own: &mut Vec<T>, more: Vec<T>) {
            let more: Vec<T> = more.into_iter().filter(|item| !own.contains(item)).collect();
            own.extend(more);
        }
        self.watch_time = self.watch_time.max(other.watch_time);
        self.ready = self.ready.take().or(other.ready);
        join(&mut self.checks, other.checks);
        join(&mut self.reacts_to, other.reacts_to);
    }
}

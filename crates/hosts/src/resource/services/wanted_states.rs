//! The states that a resource wants for a service, for code that looks at resources of any kind.

use super::dormant_service::DormantService;
use super::service::{ServiceResource, ServiceStates};
use crate::resource::shared::Resource;

/// Whether the service should run, be enabled and be masked. For other kinds, none of the three is set.
pub fn find_wanted_states(resource: &dyn Resource) -> ServiceStates {
    match resource.downcast::<DormantService>() {
        Some(dormant) => ServiceStates { running: Some(dormant.turns_on()), ..ServiceStates::default() },
        None => resource.downcast().map(ServiceResource::states).unwrap_or_default(),
    }
}

/// True for a `service` that has its states only because it is declared with nothing but its name.
pub fn has_implied_states(resource: &dyn Resource) -> bool {
    resource.downcast::<ServiceResource>().is_some_and(|service| service.is_bare)
}

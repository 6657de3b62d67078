//! `ready` of a service: a probe whose success ends the watch after a start.

use crate::resource::ResourceAttributes;
use crate::resource::attributes::add_suggestion;
use crate::resource::commands::probe::Probe;
use crate::resource::commands::wait;
use std::time::Duration;
use suil_base::core::duration::format_duration;
use suil_base::core::{PlainValue, Problem};

#[derive(Clone, PartialEq, Eq, Debug)]
pub struct ServiceReadiness {
    pub probe: Probe,
    /// The service has failed if the probe does not succeed in this time.
    pub timeout: Duration,
}

impl ServiceReadiness {
    /// Reads the attribute `ready`, which has the attributes of a `wait`.
    ///
    /// # Errors
    /// It is not a dict, or would be an invalid `wait`.
    pub fn read(from: &ResourceAttributes<'_>) -> Result<Option<ServiceReadiness>, Problem> {
        let Some(values) = from.value("ready") else { return Ok(None) };
        let Some(map) = values.as_map() else {
            let problem = from.attribute_problem("ready", &format!("is {}", values.type_name()));
            return Err(problem.expected("expected a dict such as `{\"port\": 8080}`"));
        };
        let ready = ResourceAttributes::new("`ready` of service", from.name, values, from.place);
        let known = Vec::from_iter(wait::KIND.attribute_names());
        if let Some(unknown) = map.keys().find(|key| !known.contains(&key.as_str())) {
            let problem = ready.problem(&format!("unknown key `{unknown}`"));
            let problem = problem.expected(format!("expected one of `{}`", known.join("`, `")));
            return Err(add_suggestion(problem, unknown, &known));
        }
        let timeout = ready.duration("timeout")?.unwrap_or(wait::TIMEOUT);
        Ok(Some(ServiceReadiness { probe: Probe::read(&ready)?, timeout }))
    }

    pub fn describe(&self) -> PlainValue {
        let (key, value) = self.probe.describe();
        PlainValue::from_iter([(key, PlainValue::from(value)), ("timeout", format_duration(self.timeout).into())])
    }
}

//! The attribute `ready` of a service: a condition, such as a listening port, that suil waits for after it has started
//! the service.

use crate::resource::shared::WaitCondition;
use crate::resource::shared::declarations::attributes::add_suggestion;
use crate::resource::shared::{AttributeType, AttributeValue, Attributes, GivenAttribute, ResourceAttributes};
use suil_base::core::Problem;

/// The service has failed if the condition does not hold in time.
pub type ServiceReadiness = WaitCondition;

impl AttributeValue for ServiceReadiness {
    const TYPE: AttributeType = AttributeType::Nested(WaitCondition::TABLE);

    fn read(given: &GivenAttribute<'_>) -> Result<ServiceReadiness, Problem> {
        let map = given.value.as_map().ok_or_else(|| given.wrong_type("a dict such as `{\"port\": 8080}`"))?;
        // The dict is read like a resource of its own. Its messages begin with "`ready` of service `NAME`".
        let ready = ResourceAttributes::new("`ready` of service", given.from.name, given.value, given.from.place);

        let known = Vec::from_iter(WaitCondition::TABLE.iter().map(|attribute| attribute.name));
        if let Some(unknown) = map.keys().find(|key| !known.contains(&key.as_str())) {
            let problem = ready.problem(&format!("unknown key `{unknown}`"));
            let problem = problem.expected(format!("expected one of `{}`", known.join("`, `")));
            return Err(add_suggestion(problem, unknown, &known));
        }

        Attributes::read(&ready)
    }
}

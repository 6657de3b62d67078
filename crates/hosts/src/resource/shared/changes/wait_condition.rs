//! A condition on a node (a *probe*, such as a listening port), and how long to wait for it.

use crate::resource::shared::{Attributes, Probe};
use std::time::Duration;
use suil_base::core::{PlainValue, duration::format_duration};

/// The attributes of a `wait`, and `ready` of a service.
#[derive(Clone, PartialEq, Eq, Debug, Attributes)]
pub struct WaitCondition {
    #[attribute(flatten)]
    pub probe: Probe,
    /// How long to wait before the node fails.
    #[attribute(default = "60s")]
    pub timeout: Duration,
}

impl WaitCondition {
    pub fn describe(&self) -> PlainValue {
        let (key, value) = self.probe.describe();
        PlainValue::from_texts([(key, value.as_str()), ("timeout", &format_duration(self.timeout))])
    }
}

//! The environment, such as `production`, in which a node was last applied.

use super::JsonEntry;
use serde::{Deserialize, Serialize};

#[derive(Clone, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
#[serde(default)]
pub struct NodeEnvironment {
    pub name: String,
}

impl JsonEntry for NodeEnvironment {
    const JSON_KIND: &str = "environment";
}

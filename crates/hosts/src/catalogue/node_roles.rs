//! The roles of a node, and the groups that it belongs to.

use std::fmt;
use std::sync::Arc;
use suil_base::core::PlainValue;

/// The roles of a node: first those that its file names, then those that they include. Most nodes have one.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Default)]
pub struct NodeRoles(Arc<[Arc<str>]>);

/// The keys of a node file that the hierarchy names, with their values: `site` and `berlin`.
pub type NodeGroups = Arc<[(Arc<str>, Arc<str>)]>;

impl NodeRoles {
    /// The first role, which older output has under `role`.
    pub fn first(&self) -> Option<&str> {
        self.0.first().map(|role| &**role)
    }

    pub fn contains(&self, role: &str) -> bool {
        self.0.iter().any(|own| **own == *role)
    }

    pub fn iter(&self) -> impl Iterator<Item = &str> {
        self.0.iter().map(|role| &**role)
    }

    /// The same roles by name, for comparing nodes whose roles have another order.
    pub fn to_sorted(&self) -> NodeRoles {
        let mut roles = self.0.to_vec();
        roles.sort();
        NodeRoles(roles.into())
    }

    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// The list of all roles, for output.
    pub fn to_plain_value(&self) -> PlainValue {
        self.iter().map(PlainValue::from).collect()
    }
}

impl<T: Into<Arc<str>>> FromIterator<T> for NodeRoles {
    fn from_iter<I: IntoIterator<Item = T>>(roles: I) -> NodeRoles {
        NodeRoles(roles.into_iter().map(Into::into).collect())
    }
}

impl fmt::Display for NodeRoles {
    /// `web, db`
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        for (n, role) in self.iter().enumerate() {
            let comma = if n == 0 { "" } else { ", " };
            write!(f, "{comma}{role}")?;
        }
        Ok(())
    }
}

//! The login as a node has seen it.

use suil_base::core::PlainValue;

/// The parts of the last login that `deployment` does not tell.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct NodeLogin {
    /// The login user, if the data has no `ssh_user`.
    pub user: Option<String>,
    /// The port at which the session arrived, if it is not that of the data.
    pub port: Option<u16>,
}

impl NodeLogin {
    /// Reads the `facts` of `facts/<node>/suil.yaml`.
    pub fn from_facts(facts: &PlainValue) -> NodeLogin {
        // Modules write the name into configuration files and commands.
        let is_name = |name: &&str| name.chars().all(|c| c.is_alphanumeric() || "._-@".contains(c));
        NodeLogin {
            user: facts.get("ssh_user").and_then(PlainValue::as_str).filter(is_name).map(str::to_owned),
            port: facts.get("ssh_port").and_then(|port| port.as_int()?.try_into().ok()),
        }
    }
}

//! The hardware of a node, from the cached result of the last probe.

use suil_base::core::PlainValue;

/// The hardware of a node, as module code sees it under `config.suil`.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct NodeHardware {
    /// As `uname -m` prints it, such as `x86_64`.
    pub architecture: String,
    /// The processors that are switched on.
    pub cpus: i64,
    /// In MiB.
    pub memory: i64,
    /// True if the node shares the kernel and the clock of its host.
    pub is_container: bool,
}

impl NodeHardware {
    /// The hardware of an ordinary small server, to check modules for a node whose hardware is not known.
    pub fn example() -> NodeHardware {
        NodeHardware { architecture: "x86_64".to_owned(), cpus: 2, memory: 2048, is_container: false }
    }

    /// The hardware in the facts of a probe. `None` if one of the facts is missing, as in files of earlier releases.
    pub fn from_facts(facts: &PlainValue) -> Option<NodeHardware> {
        let number = |name: &str| facts.get(name)?.as_int().filter(|number| *number > 0);
        Some(NodeHardware {
            architecture: facts.get("architecture")?.as_str().filter(|name| !name.is_empty())?.to_owned(),
            cpus: number("cpus")?,
            memory: number("memory")?,
            is_container: facts.get("container") == Some(&PlainValue::Bool(true)),
        })
    }
}

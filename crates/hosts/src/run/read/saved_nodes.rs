//! Describes nodes for a saved plan: the expected state before suil connects, and the state that it found.

use super::planned_node::PlannedNode;
use crate::catalogue::NodeEntry;
use crate::node::{NodeTarget, PrivilegeEscalation, Transport};
use crate::plan::saved_plan::{ModuleCode, NodeAnswers, NodeInputs, SavedNode};
use crate::plan::{ModuleState, NodePlan};
use crate::run::{HostRunContext, HostRunOptions, PreparedNode};
use std::collections::{BTreeMap, BTreeSet};
use suil_base::core::{
    CollectMap, Mask, Place, Problem, digest,
    parallel_map::parallel_map,
    secret_digest::{self, DigestForm},
};

/// The connection settings of each node, by its name.
pub type SavedConnections = BTreeMap<String, BTreeMap<String, String>>;

/// How a saved plan has the digests of secrets.
#[derive(Clone, Debug)]
pub enum SavedForm {
    /// With the key of the workspace, or else hidden.
    New,
    /// As in a plan that is being applied.
    Given(DigestForm),
}

impl SavedForm {
    pub fn to_mask(&self, mask: &Mask) -> Mask {
        match self {
            SavedForm::New if secret_digest::key().sealed().is_some() => mask.clone(),
            SavedForm::New => mask.clone().with_digests(DigestForm::Hidden),
            SavedForm::Given(form) => mask.clone().with_digests(form.clone()),
        }
    }
}

/// The settings of each node that decide its address and login user.
pub fn describe_connections(prepared: &[PreparedNode], mask: &Mask) -> SavedConnections {
    prepared.iter().map(|one| (one.entry.name.to_string(), describe_connection(&one.target, mask))).collect_map()
}

/// A command or an option may contain secrets, so the plan contains their digests.
fn describe_connection(target: &NodeTarget, mask: &Mask) -> BTreeMap<String, String> {
    let mut map = BTreeMap::new();
    let mut set = |key: &str, value: String| map.insert(key.to_owned(), mask.apply(&value));
    let sealed = |words: &[String]| {
        let words = words.join("\0");
        let sha256 = digest::sha256(words.as_bytes());
        if mask.is_in(words.as_bytes()) && secret_digest::has_lasting_key() {
            secret_digest::cover_sha256(&sha256);
        }
        sha256
    };
    let transport = match target.transport {
        // Both lead to the same login.
        Transport::Auto | Transport::Openssh => "openssh",
        Transport::Russh => "russh",
        Transport::Local => "local",
        Transport::Exec => "exec",
    };
    let ssh = target.uses_ssh();
    set("transport", transport.to_owned());
    set(
        "sudo",
        match target.escalation {
            PrivilegeEscalation::Sudo => "sudo".to_owned(),
            PrivilegeEscalation::Doas => "doas".to_owned(),
            PrivilegeEscalation::No => "no".to_owned(),
        },
    );
    if ssh {
        set("ssh_host", target.host.clone());
        set("ssh_port", target.port.map_or("not set".to_owned(), |port| port.to_string()));
        set("ssh_user", target.user.clone().unwrap_or_else(|| "not set".to_owned()));
        let elsewhere: Vec<String> =
            target.options.iter().filter(|option| is_destination_option(option)).cloned().collect();
        if !elsewhere.is_empty() {
            set("ssh_options", sealed(&elsewhere));
        }
    }
    if target.transport == Transport::Exec {
        set("exec", sealed(&target.exec));
    }
    map
}

/// Options of ssh that can lead to another machine or login.
const LEADING: [&str; 7] = ["hostname", "port", "user", "proxyjump", "proxycommand", "hostkeyalias", "remotecommand"];

fn is_destination_option(option: &str) -> bool {
    let name: String = option.chars().take_while(|c| c.is_ascii_alphanumeric()).collect();
    LEADING.contains(&name.to_ascii_lowercase().as_str())
}

/// The nodes as far as they are known without connecting. A node that was never probed has no modules yet.
pub fn build_expected_nodes(
    context: &HostRunContext,
    prepared: &[PreparedNode],
    options: &HostRunOptions,
    mask: &Mask,
) -> Vec<SavedNode> {
    parallel_map(prepared, |one| {
        let (connection, late) =
            (describe_connection(&one.target, mask), one.build_desired_state(context, options).ok().flatten());
        match one.desired.as_ref().or(late.as_ref()) {
            Some(desired) => {
                SavedNode::from_inputs(&NodeInputs { entry: &one.entry, connection: &connection, desired }, mask)
            }
            None => SavedNode { name: one.entry.name.to_string(), connection, ..SavedNode::default() },
        }
    })
}

/// The node as a saved plan describes it, with its facts and its operations.
pub(crate) fn describe_planned_node(
    node: &PlannedNode,
    plan: &NodePlan,
    options: &HostRunOptions,
    mask: &Mask,
) -> SavedNode {
    let connection = &describe_connection(node.session.target(), mask);
    add_answers(
        SavedNode::from_inputs(&NodeInputs { entry: &node.entry, connection, desired: &node.desired }, mask),
        node,
        plan,
        options,
        mask,
    )
}

/// The facts and the operations of a node, to compare two readings within a run. They are not masked, since the mask of
/// the run may grow in between.
pub(crate) fn describe_reading(node: &PlannedNode, plan: &NodePlan, options: &HostRunOptions) -> SavedNode {
    add_answers(SavedNode::from_names(&node.desired), node, plan, options, &Mask::new())
}

fn add_answers(
    saved: SavedNode,
    node: &PlannedNode,
    plan: &NodePlan,
    options: &HostRunOptions,
    mask: &Mask,
) -> SavedNode {
    let past = |module_state: &ModuleState| node.module_history(module_state, options);
    saved.with_answers(
        &node.desired,
        &NodeAnswers { facts: &node.facts, collected: &node.collected, past: &past, plan },
        mask,
    )
}

impl HostRunContext {
    /// The code of these modules.
    pub fn read_module_code<'a>(
        &self,
        names: impl IntoIterator<Item = &'a str>,
    ) -> Result<BTreeMap<String, ModuleCode>, Problem> {
        let names: BTreeSet<&str> = names.into_iter().collect();
        let modules = names.into_iter().filter_map(|name| self.modules.get(name));
        modules
            .map(|module| {
                let code = ModuleCode { signature: module.signature()?, files: module.digests()? };
                Ok((module.name().to_owned(), code))
            })
            .collect()
    }
}

/// The current place of a value of a node in its layers. `module` may also be `deployment`.
pub fn find_value_place<'a>(
    entries: impl IntoIterator<Item = &'a NodeEntry>,
    node: &str,
    module: &str,
    path: &[String],
) -> Option<Place> {
    let entry = entries.into_iter().find(|entry| &*entry.name == node)?;
    let path: Vec<&str> = std::iter::once(module).chain(path.iter().map(String::as_str)).collect();
    entry.get_path(&path).map(|value| value.place)
}

//! Many nodes that are this machine, each with its own lock, lists and file.

use crate::common::{node_sandbox::NodeSandbox, processes::CommandOutput};
use std::collections::BTreeMap;
use std::fs;

const APP: &str = r#"
def resources(config):
    return [file("@/" + config.suil.node, content = " ".join([config.text] + config.peers))]
"#;

/// The nodes `n00`, `n01`, … of the role `demo`. The even ones are in the site `berlin`.
pub struct LocalFleet {
    pub sandbox: NodeSandbox,
    pub nodes: Vec<String>,
}

impl LocalFleet {
    pub fn new(size: usize) -> LocalFleet {
        let fleet = LocalFleet {
            sandbox: NodeSandbox::new(&[]),
            nodes: (0..size).map(|number| format!("n{number:02}")).collect(),
        };
        fs::remove_dir_all(fleet.sandbox.path().join("data/nodes")).expect("no nodes");
        let hierarchy = r#"["sites/{site}.yaml", "roles/{role}.yaml", "nodes/{node}.yaml"]"#;
        fleet.sandbox.write("data/common.yaml", &format!("deployment: {{sudo: false}}\nhierarchy: {hierarchy}\n"));
        fleet.sandbox.module("app", "text = t.string(), peers = t.list(t.string(), default = [])", APP);
        fleet.set_data("text: one");
        for (number, node) in fleet.nodes.iter().enumerate() {
            let site = ["berlin", "paris"][number % 2];
            fleet.sandbox.write(&format!("data/sites/{site}.yaml"), "{}\n");
            fleet.add_node(node, &format!("role: demo\nsite: {site}"));
        }
        fleet
    }

    pub fn set_data(&self, data: &str) {
        self.sandbox.write("data/roles/demo.yaml", &format!("modules: [app]\napp: {{{data}}}\n"));
    }

    /// The node logs each login. It acts like ssh with a stopped host while `down-NODE` exists, and never answers while
    /// `mute-NODE` exists.
    pub fn add_node(&self, node: &str, data: &str) {
        let (disk, own) = (self.sandbox.node(), self.sandbox.node().with_file_name(format!("run-{node}")));
        fs::create_dir_all(&own).expect("a folder");
        let (disk, own) = (disk.display(), own.display());
        let login = format!(
            "echo {node} >>{disk}/logins; [ ! -e {disk}/mute-{node} ] || exec cat 3>&1 >/dev/null; \
             [ -e {disk}/down-{node} ] || XDG_RUNTIME_DIR={own} HOME={own} exec sh; \
             echo ssh: connect to host {node} port 22: No route to host >&2; exit 255"
        );
        self.sandbox.write(
            &format!("data/nodes/{node}.yaml"),
            &format!("{data}\ndeployment: {{transport: exec, exec: [sh, -c, '{login}']}}\n"),
        );
    }

    pub fn stop_node(&self, node: &str) {
        self.sandbox.write_node_file(&format!("down-{node}"), "");
    }

    pub fn suil(&self, words: &str) -> CommandOutput {
        self.sandbox.suil(&Vec::from_iter(words.split(' ')))
    }

    /// The nodes whose file has this text.
    pub fn list_nodes_with(&self, text: &str) -> Vec<&str> {
        self.nodes.iter().map(String::as_str).filter(|node| self.sandbox.read_node_file(node) == text).collect()
    }

    /// The outcome of each node in the latest record.
    pub fn read_outcomes(&self) -> BTreeMap<String, String> {
        let summary = self.sandbox.yaml(".runs/latest/summary.yaml");
        let nodes = summary["nodes"].as_object().expect("nodes");
        nodes.iter().map(|(node, end)| (node.clone(), end["outcome"].as_str().expect("a word").to_owned())).collect()
    }

    /// The logins since the last call, sorted.
    pub fn take_logins(&self) -> Vec<String> {
        let mut logins: Vec<String> = self.sandbox.read_node_file("logins").lines().map(str::to_owned).collect();
        self.sandbox.write_node_file("logins", "");
        logins.sort();
        logins
    }
}

//! Applies one role after another to a node, and checks the node with the helpers of the contract of kinds.

use crate::common::fleet::FleetWorkspace;
use crate::common::processes::CommandOutput;
use crate::common::terraform_tree::assert_says;
use crate::common::test_key::{KEY_FILE, RECIPIENT};
use crate::resources::kind_contract::run_script;
use regex::{Captures, Regex};
use suil_base::data::secret::{Recipients, encrypt};

pub const NODE: &str = "debian1";

pub struct NodeStory {
    pub workspace: FleetWorkspace,
}

impl NodeStory {
    pub fn start() -> NodeStory {
        let workspace = FleetWorkspace::new(&[NODE]);
        let common = workspace.read("data/common.yaml");
        workspace.write("data/common.yaml", &format!("{common}prune: yes\nrecipients: [{RECIPIENT}]\n"));
        NodeStory { workspace }
    }

    /// Writes the role, with a ciphertext for each `SECRET(text)`.
    pub fn declare(&self, role: &str) -> &NodeStory {
        let recipients = Recipients::parse(RECIPIENT, "the test").expect("a recipient");
        let role = Regex::new(r"SECRET\(([^)]*)\)").expect("a pattern").replace_all(role, |found: &Captures<'_>| {
            format!("'{}'", encrypt(found[1].as_bytes(), &recipients).expect("a secret").marker())
        });

        self.workspace.role(&role);
        self
    }

    /// Declares these entries of `resources`. `{vars.pw}` is the secret `canary-NUMBER`.
    pub fn declare_resources(&self, number: u8, entries: &[&str]) -> &NodeStory {
        let entries = entries.join("\n  ");
        self.declare(&format!("modules: [resources]\nvars: {{pw: SECRET(canary-{number})}}\nresources:\n  {entries}\n"))
    }

    /// Expects each text in the output, or its absence if it begins with `!`. No canary may appear there.
    #[track_caller]
    pub fn run(&self, words: &str, exit: i32, texts: &[&str]) {
        self.run_program(env!("CARGO_BIN_EXE_suil"), words, exit, &[texts, &["!canary"]].concat());
    }

    #[track_caller]
    pub fn run_program(&self, program: &str, words: &str, exit: i32, texts: &[&str]) {
        let mut command = std::process::Command::new(program);
        command.args(words.split(' ')).args(["--node", NODE]).current_dir(self.workspace.path());

        let output = command.env("SUIL_AGE_KEY_FILE", KEY_FILE).output().expect("suil runs");
        assert_says(&CommandOutput::from(output).expect(exit), texts);
    }

    /// Applies the data, after which the plan must be empty.
    #[track_caller]
    pub fn apply(&self, texts: &[&str]) {
        self.run("apply --confirm", 0, texts);
        self.run("plan --detailed-exitcode", 0, &[]);
    }

    #[track_caller]
    pub fn check(&self, script: &str) {
        if let Err(output) = run_script(NODE, script) {
            panic!("{output}");
        }
    }
}

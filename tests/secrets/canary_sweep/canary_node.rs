//! Applies data with a new canary to a node, and searches for the canary.

use super::kind_attempts::KindAttempt;
use crate::common::fleet::{FleetWorkspace, run_on_node};
use crate::common::processes::CommandOutput;
use crate::common::test_key::{KEY_FILE, RECIPIENT};
use crate::resources::kind_contract::run_script;
use std::cell::Cell;
use std::path::Path;
use std::process::Command;
use suil_base::core::{PlainValue, shell};
use suil_base::data::secret::{Recipients, encrypt};

pub const NODE: &str = "debian1";
const FOLDER: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/secrets/canary_sweep");
/// A plan gets a canary with this end, which each format escapes in its own way. Most programs of a node would reject it.
const AWKWARD_END: &str = r#"'a"b\c$d%e&f"#;
const SEARCH: &str = include_str!("search.sh");

pub fn read_table(name: &str) -> PlainValue {
    let text = std::fs::read_to_string(Path::new(FOLDER).join(format!("{name}.yaml"))).expect("a table");
    PlainValue::from_yaml(&text).expect("YAML")
}

pub struct CanaryOutcome {
    pub exit: i32,
    pub output: String,
    pub leaks: Vec<String>,
}

pub struct CanaryNode {
    workspace: FleetWorkspace,
    canary_count: Cell<usize>,
}

impl CanaryNode {
    pub fn start() -> CanaryNode {
        let node = CanaryNode { workspace: FleetWorkspace::new(&[NODE]), canary_count: Cell::new(0) };
        std::fs::create_dir_all(node.workspace.path().join("templates")).expect("a folder");
        std::fs::write(node.workspace.path().join("templates/token.j2"), "# {{ TOKEN }}\n").expect("a template");
        crate::e2e::containers_on_nodes::install_podman_stand_in(NODE);

        let build = format!("cc -shared -fPIC -Os -s -o log.so {FOLDER}/log-arguments.c && gzip <log.so | base64");
        let folder = tempfile::tempdir().expect("a folder");
        let built = Command::new("sh").args(["-c", &build]).current_dir(folder.path()).output().expect("sh runs");
        let library = CommandOutput::from(built).expect(0).stdout;
        run_on_node(
            NODE,
            &format!(
                "echo '{library}' | base64 -d | gunzip >/usr/lib/log-arguments.so && install -m 666 /dev/null /var/log/arguments && \
                 echo /usr/lib/log-arguments.so >/etc/ld.so.preload"
            ),
        );
        node
    }

    /// Runs a script that must succeed, and returns its output.
    pub fn run(&self, script: &str) -> String {
        run_script(NODE, &format!("{SEARCH}\n{script}\n:")).unwrap_or_else(|output| panic!("{output}"))
    }

    pub fn apply(&self, attempt: &KindAttempt) -> CanaryOutcome {
        self.run(&format!("start_anew\n{}", attempt.before));
        let code = format!("def resources(config):\n    return [{}]\n", attempt.beside);
        self.workspace.module("beside", "Config = schema()\n", &code);

        self.apply_module("resources", &attempt.resources, &attempt.use_script)
    }

    /// `SECRET` in a text of `data` becomes the canary.
    pub fn apply_module(&self, module: &str, data: &PlainValue, use_script: &str) -> CanaryOutcome {
        let number = self.canary_count.replace(self.canary_count.get() + 1);
        let canary = format!("canary{number}x");
        self.declare(module, data, &format!("{canary}{AWKWARD_END}"));
        let planned = self.run_suil(&["plan", "--full", "-vv"]);

        self.declare(module, data, &canary);
        self.run("begin_search");
        let ran = self.run_suil(&["apply", "--confirm", "-vv", "--report=markdown=report.md"]);
        let output = ran.stdout + &ran.stderr;

        // The search itself is in the process list, so its pattern must not match itself.
        let pattern = shell::quote(&format!("canar[y]{number}x"));
        self.run(if ran.status == 0 { use_script } else { "" });
        let mut leaks = Vec::from_iter(self.run(&format!("search {pattern}")).lines().map(str::to_owned));
        let all_output = format!("{output}{}{}", planned.stdout, planned.stderr);
        leaks.extend(all_output.lines().find(|line| line.contains(&canary)).map(|line| format!("output: {line}")));

        let found = Command::new("grep").args(["-rl", &canary, "."]).current_dir(self.workspace.path()).output();
        leaks.extend(
            CommandOutput::from(found.expect("grep runs")).stdout.lines().map(|path| format!("workspace: {path}")),
        );
        CanaryOutcome { exit: ran.status, output, leaks }
    }

    fn declare(&self, module: &str, data: &PlainValue, canary: &str) {
        let beside = if self.workspace.path().join("modules/beside").exists() { "beside, " } else { "" };
        let (secret, data) = (encrypt_text(canary), format_yaml(data));
        self.workspace.role(&format!("modules: [{beside}{module}]\nvars: {{canary: '{secret}'}}\n{module}: {data}\n"));
    }

    fn run_suil(&self, words: &[&str]) -> CommandOutput {
        let mut command = self.workspace.command(&[words, &["--node", NODE]].concat());
        CommandOutput::from(command.env("SUIL_AGE_KEY_FILE", KEY_FILE).output().expect("suil runs"))
    }
}

fn encrypt_text(text: &str) -> String {
    encrypt(text.as_bytes(), &Recipients::parse(RECIPIENT, "the test").expect("a recipient"))
        .expect("a secret")
        .marker()
}

/// JSON is YAML, so only the texts with a secret need a form of their own.
fn format_yaml(value: &PlainValue) -> String {
    match value {
        PlainValue::Str(text) if text.contains("SECRET") => {
            let template = text.replace('{', "{{").replace('}', "}}").replace("SECRET", "{vars.canary}");
            format!("!TEXT {}", PlainValue::from(template).to_json_line())
        }
        PlainValue::List(items) => format!("[{}]", Vec::from_iter(items.iter().map(format_yaml)).join(", ")),
        PlainValue::Map(map) => {
            let given = map.iter().filter(|(_, value)| !value.is_null());
            let pairs = given.map(|(key, value)| format!("{key:?}: {}", format_yaml(value)));
            format!("{{{}}}", Vec::from_iter(pairs).join(", "))
        }
        other => other.to_json_line(),
    }
}

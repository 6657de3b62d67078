//! `!SECRET_FROM`.

use crate::common::node_sandbox::{NODE, NodeSandbox};
use crate::common::terminal::TerminalSession;
use crate::common::{files::write_program, processes::CommandOutput};

/// Notes each call, and prints the file of the key.
const STORE: &str =
    "#!/bin/sh\necho \"$1\" >>../calls\n[ \"$1\" != slow ] || exec tail -f /dev/null\nexec cat \"../values/$1\"\n";

fn create_workspace(store: &str, key: &str) -> NodeSandbox {
    let sandbox = NodeSandbox::new(&["app"]);
    sandbox.module(
        "app",
        "token = t.secret()",
        "def resources(config):\n    return file('@/' + config.suil.node, content = config.token)\n",
    );
    sandbox.write("data/common.yaml", &format!("{}secret_stores:\n  own: {store}\n", sandbox.read("data/common.yaml")));
    sandbox.write(
        "data/roles/demo.yaml",
        &format!("modules: [app]\napp:\n  token: !SECRET_FROM {{store: own, key: '{key}'}}\n"),
    );
    write_program(&sandbox.path().join("store"), STORE);
    sandbox.write("../calls", "");
    sandbox
}

fn add_node(sandbox: &NodeSandbox, name: &str, key: &str) {
    sandbox.write(
        &format!("data/nodes/{name}.yaml"),
        &format!("role: demo\napp:\n  token: !SECRET_FROM {{store: own, key: {key}}}\n"),
    );
}

fn run_shell(sandbox: &NodeSandbox, line: &str) {
    CommandOutput::from(sandbox.command_of("sh", &["-ec", line]).output().expect("sh")).expect(0);
}

#[test]
fn the_program_runs_once_for_each_key_of_the_selected_nodes_and_without_a_shell() {
    let key = "a b;$(touch x) {field}";
    let sandbox = create_workspace("[./store, '{key}']", key);
    sandbox.write(&format!("../values/{key}"), "first value\n");
    sandbox.write("data/nodes/twin.yaml", "role: demo\n");
    add_node(&sandbox, "unselected", "other");
    sandbox.suil(&["apply", "--node", NODE, "twin", "--confirm"]).expect(0);
    assert_eq!([NODE, "twin"].map(|node| sandbox.read_node_file(node)), ["first value"; 2]);
    assert_eq!(sandbox.read("../calls"), format!("{key}\n"));
}

#[test]
fn commands_without_a_connection_never_start_the_program() {
    let sandbox = create_workspace("[./store, '{key}']", "one");
    run_shell(&sandbox, "git init -q; git add .; git -c user.name=a -c user.email=a@example.com commit -qm one");
    add_node(&sandbox, NODE, "two");
    for args in
        [&["validate"][..], &["secrets"], &["explain", "--resource", NODE], &["explain", NODE, "app.token"], &["nodes"]]
    {
        sandbox.suil(args).expect(0);
    }
    assert!(sandbox.suil(&["config", "--node", NODE]).expect(0).stdout.contains("secret (two in own)"));
    let difference = sandbox.suil(&["diff", "HEAD"]).expect(0).stdout;
    assert!(difference.contains("one in own") && difference.contains("two in own"), "{difference}");
    assert_eq!(sandbox.read("../calls"), "");
}

#[test]
fn a_failure_names_the_place_and_fails_only_the_nodes_with_that_key() {
    for (key, why) in [("missing", "No such file"), ("empty", "the value is empty"), ("slow", "`timeout` of 2s")] {
        let sandbox = create_workspace("{command: [./store, '{key}'], timeout: 2s}", "good");
        sandbox.write("../values/good", "good value");
        sandbox.write("../values/empty", "\n");
        add_node(&sandbox, "other", key);
        let failed = sandbox.suil(&["apply", "--node", "*", "--confirm"]).expect(1);
        assert!(failed.stderr.contains("data/nodes/other.yaml:3:10") && failed.stderr.contains(why), "{failed:?}");
        assert_eq!(sandbox.read_node_file(NODE), "good value");
        assert!(!sandbox.node().join("other").exists());
    }
}

#[test]
fn mistakes_in_the_store_and_in_the_tag_are_found_offline() {
    for (store, tag, why) in [
        ("pass show {key}", "{store: own, key: a}", "has no valid command"),
        ("[pass, show]", "{store: own, key: a}", "has no valid command"),
        ("['{key}', '{key}']", "{store: own, key: a}", "has no valid command"),
        ("[a, '{key}']", "{store: onw, key: a}", "did you mean `own`?"),
        ("[a, '{key}', '{field}']", "{store: own, key: a}", "needs a `field`"),
        ("[a, '{key}']", "{store: own, key: a, field: b}", "has no `{field}`"),
        ("[a, '{key}']", "{store: own, key: --help}", "begins with a dash"),
        ("[a, '{key}']", "own/a", "is not a mapping"),
    ] {
        let sandbox = create_workspace(store, "a");
        sandbox.data(&format!("app:\n  token: !SECRET_FROM {tag}\n"));
        let failed = sandbox.suil(&["validate"]).expect(1);
        assert!(failed.stderr.contains(why) && failed.stderr.contains(" --> data/"), "{failed:?}");
    }
}

#[test]
fn a_saved_plan_notices_a_changed_value() {
    let sandbox = create_workspace("[./store, '{key}']", "one");
    sandbox.write("../values/one", "first value");
    let save = ["plan", "--node", NODE, "--out", "plan.json"];
    assert!(sandbox.suil(&save).expect(1).stderr.contains("needs an age key"));
    sandbox.suil(&["keygen"]).expect(0);
    sandbox.suil(&save).expect(0);
    sandbox.write("../values/one", "second value");
    assert!(sandbox.suil(&["apply", "--plan", "plan.json", "--confirm"]).expect(3).stderr.contains("token"));
    sandbox.write("../values/one", "first value");
    sandbox.suil(&["apply", "--plan", "plan.json", "--confirm"]).expect(0);
    assert_eq!(sandbox.read_node_file(NODE), "first value");
}

#[test]
#[ignore = "needs pass and GnuPG"]
fn pass_is_a_store() {
    struct Agent<'a>(&'a NodeSandbox);
    impl Drop for Agent<'_> {
        fn drop(&mut self) {
            let _ = self.0.command_of("gpgconf", &["--kill", "all"]).status();
        }
    }
    // The keys and the store are in the home of the sandbox.
    let sandbox = create_workspace("{command: [pass, show, '{key}'], first_line: yes}", "shop/db");
    let _agent = Agent(&sandbox);
    run_shell(
        &sandbox,
        "gpg -q --batch --passphrase '' --quick-generate-key ops@example.com future-default default
        pass init ops@example.com; printf 'from the store\\nlogin: shop\\n' | pass insert -m shop/db",
    );
    add_node(&sandbox, "other", "shop/missing");
    let ran = sandbox.suil(&["apply", "--node", "*", "--confirm", "-vv"]).expect(1);
    assert!(
        ran.stderr.contains("shop/missing is not in the password store")
            && !format!("{ran:?}").contains("from the store"),
        "{ran:?}"
    );
    assert_eq!(sandbox.read_node_file(NODE), "from the store");
}

#[test]
fn a_store_says_how_its_program_ends_a_value() {
    for (strip, value) in [("nothing", "one\ntwo \n\n"), ("newline", "one\ntwo \n"), ("whitespace", "one\ntwo")] {
        let sandbox = create_workspace(&format!("{{command: [./store, '{{key}}'], strip: {strip}}}"), "a");
        sandbox.write("../values/a", "one\ntwo \n\n");
        sandbox.apply(&["--confirm"]).expect(0);
        assert_eq!(sandbox.read_node_file(NODE), value);
    }
}

#[test]
fn a_field_of_json_is_read_and_a_wrong_document_is_not_shown() {
    let sandbox = create_workspace("{command: [./store, '{key}'], json: yes}", "a', field: 'word");
    sandbox.write("../values/a", r#"{"word": "one\ntwo\n"}"#);
    sandbox.apply(&["--confirm"]).expect(0);
    assert_eq!(sandbox.read_node_file(NODE), "one\ntwo\n");

    for document in [r#"{"other": "CANARY"}"#, r#"{"word": ["CANARY"]}"#, "CANARY"] {
        sandbox.write("../values/a", document);
        let failed = sandbox.apply(&["--confirm", "-vv"]).expect(1);
        assert!(
            failed.stderr.contains("with a text `word`") && !format!("{failed:?}").contains("CANARY"),
            "{failed:?}"
        );
    }
}

#[test]
fn a_run_for_another_module_reads_no_key() {
    let sandbox = create_workspace("[./store, '{key}']", "a");
    sandbox.module("other", "", "def resources(config):\n    return file('@/other', content = 'x')\n");
    sandbox.data("modules: [other]\n");

    sandbox.apply(&["--module", "other", "--confirm"]).expect(0);
    assert_eq!(sandbox.read("../calls"), "");
}

#[test]
fn keys_are_read_together_unless_the_program_may_prompt() {
    // The keys after the first wait for each other. A prompt keeps a lock until its answer.
    let together = "echo >>../calls; until [ $1 = a ] || [ $(wc -l <../calls) = 5 ]; do sleep 0.1; done; echo value-$1";
    let prompting = "mkdir ../lock && echo \"phrase $1?\" >/dev/tty && head -n 1 /dev/tty && rmdir ../lock";

    for (prompts, program) in [(false, together), (true, prompting)] {
        let sandbox = create_workspace(&format!("{{command: [./store, '{{key}}'], prompts: {prompts}}}"), "a");
        write_program(&sandbox.path().join("store"), &format!("#!/bin/sh\n{program}\n"));
        ["b", "c", "d", "e"].iter().for_each(|key| add_node(&sandbox, key, key));

        let mut terminal = TerminalSession::start(&sandbox.command_of(sandbox.suil_path(), &["plan", "--node", "*"]));
        for key in ["a", "b", "c", "d", "e"].iter().filter(|_| prompts) {
            terminal.answer(&format!("phrase {key}?"), "an-answer");
        }
        terminal.finish(0);
    }
}

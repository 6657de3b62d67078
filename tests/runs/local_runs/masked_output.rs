//! Tests that no output and no record contains secrets that a node prints.

use crate::common::node_sandbox::NodeSandbox;
use crate::common::test_key::{IDENTITY, RECIPIENT};
use std::fs;
use std::path::Path;

/// No part of it is hexadecimal, or it would occur in a digest by chance.
const CANARY: &str = "canary \"7k3z\" 'bird'";

const MAIN: &str = r##"
def resources(config):
    return [
        file("@/conf", content = "key = %s\n" % config.key, mode = "0600"),
        line("@/list", line = "key=%s" % config.key, create = True),
        block("@/hosts", marker = "demo", content = "# %s\n" % config.key, create = True),
        command("say it", run = "cat @/conf; echo to stderr: $(cat @/conf) >&2", unless = "test -e @/said"),
        command("fail", run = "cat @/conf; exit 3", unless = "test -e @/well"),
    ]

def check(config, facts):
    return ["it is %s" % config.key]
"##;

fn texts_below(folder: &Path, found: &mut Vec<(String, String)>) {
    for entry in fs::read_dir(folder).expect("a folder") {
        let path = entry.expect("an entry").path();
        match path.is_dir() {
            true if path.is_symlink() => {}
            true => texts_below(&path, found),
            false => found
                .push((path.display().to_string(), String::from_utf8_lossy(&fs::read(&path).expect("a file")).into())),
        }
    }
}

#[test]
fn what_a_node_says_of_a_secret_is_covered_in_every_form() {
    let mut sandbox = NodeSandbox::new(&["demo"]);
    sandbox.set("SUIL_AGE_KEY", IDENTITY);
    sandbox.set("SUIL_AGE_RECIPIENT", RECIPIENT);
    let sealed = sandbox.suil(&["encrypt", CANARY]).expect(0).stdout;
    sandbox.data(&format!("demo: {{key: {}}}\n", sealed.trim()));
    sandbox.module("demo", "key = t.secret()", MAIN);
    let collector = format!(
        "#!/bin/sh\ncat >/dev/null\nprintf '{{\"said\": \"%s\"}}' \"$(sed 's/\"/\\\\\"/g' {}/conf)\"\n",
        sandbox.node().display()
    );
    sandbox.write("modules/demo/facts/collector.sh", &collector);
    // The node has an older version of every file, so that suil reads their contents and the plan has diffs.
    sandbox.write_node_file("conf", &format!("old {CANARY}\n"));
    sandbox.write_node_file("list", &format!("old={CANARY}\n"));
    sandbox.write_node_file("hosts", &format!("# BEGIN demo\n# {CANARY}!\n# END demo\n"));
    let mut told = Vec::new();
    for form in ["text", "json", "yaml"] {
        for args in [
            &["facts", "--role", "demo"][..],
            &["apply", "--role", "demo", "--dry-run"],
            &["apply", "--role", "demo", "--confirm"],
            &["config"],
            &["config", "--merged"],
            &["explain", crate::common::node_sandbox::NODE, "demo.key"],
            &["validate"],
        ] {
            let ran = sandbox.suil(&[args, &["--output", form]].concat());
            assert!(ran.status == 0 || args.contains(&"--confirm") || args[0] == "facts", "{args:?}: {}", ran.stderr);
            told.push((format!("stdout of {args:?}, {form}"), ran.stdout));
            told.push((format!("stderr of {args:?}, {form}"), ran.stderr));
        }
    }
    assert!(sandbox.read_node_file("conf").contains(CANARY), "it was applied: {}", sandbox.read_node_file("conf"));
    for folder in ["facts", ".runs"] {
        texts_below(&sandbox.path().join(folder), &mut told);
    }
    assert!(told.iter().any(|(_, text)| text.contains("‹secret ")), "something was covered");
    for (place, text) in &told {
        for part in ["7k3z", "bird", "N2szei"] {
            assert!(!text.contains(part), "{place} has {part:?}:\n{text}");
        }
    }
}

#[test]
fn the_title_of_a_skipped_command_is_masked() {
    let mut sandbox = NodeSandbox::new(&["demo"]);
    sandbox.set("SUIL_AGE_KEY", IDENTITY);
    sandbox.set("SUIL_AGE_RECIPIENT", RECIPIENT);
    let sealed = sandbox.suil(&["encrypt", "canary-7k3z"]).expect(0).stdout;
    sandbox.data(&format!("demo: {{key: {}}}\n", sealed.trim()));
    let commands =
        "command('a', run = 'touch @/a', creates = '@/a'), command(config.key, run = ':', unless = 'test -e @/a')";
    sandbox.module("demo", "key = t.secret()", &format!("def resources(config):\n    return [{commands}]\n"));
    let said = sandbox.suil(&["apply", "--role", "demo", "--confirm"]).expect(0).stderr;
    assert!(said.contains("was no longer needed") && !said.contains("7k3z"), "{said}");
}

#[test]
fn the_reason_for_a_skipped_command_hides_a_password_in_its_guard() {
    let sandbox = NodeSandbox::new(&["demo"]);
    // The sandbox would replace a plain `@`.
    let guard = r": pg://kim:7k3z\x40db/x; test -e @/a";
    let commands =
        format!("command('a', run = 'touch @/a', creates = '@/a'), command('b', run = ':', unless = '{guard}')");
    sandbox.module("demo", "", &format!("def resources(config):\n    return [{commands}]\n"));

    let said = sandbox.suil(&["apply", "--role", "demo", "--confirm"]).expect(0).stderr;
    let line = said.lines().find(|line| line.contains("was no longer needed")).expect(&said);
    assert!(line.contains("pg://kim:***@db/x"), "{line}");
}

#[test]
fn a_secret_that_is_a_word_of_an_answer_changes_no_verdict() {
    let mut sandbox = NodeSandbox::new(&["demo"]);
    sandbox.set("SUIL_AGE_KEY", IDENTITY);
    sandbox.set("SUIL_AGE_RECIPIENT", RECIPIENT);
    let sealed = sandbox.suil(&["encrypt", "needed"]).expect(0).stdout;
    sandbox.data(&format!("demo: {{key: {}}}\n", sealed.trim()));
    let commands = "command('a', run = 'touch @/a', creates = '@/a', environment = {'KEY': config.key}), \
        command('b', run = 'exit 1', unless = 'test -e @/a')";
    sandbox.module("demo", "key = t.secret()", &format!("def resources(config):\n    return [{commands}]\n"));

    sandbox.suil(&["apply", "--role", "demo", "--confirm"]).expect(0);
}

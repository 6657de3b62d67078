//! Module code computes with the processors and the memory of the node.

use crate::common::node_sandbox::{NODE, NodeSandbox};
use std::process::Command;

const MAIN: &str = r#"
def resources(config):
    own = config.suil
    return file("@/sized", content = "%s %d %d" % (own.architecture, own.cpus * 10, own.memory // 64 * 64))
"#;

fn ask(program: &str, argument: &str) -> String {
    let output = Command::new(program).arg(argument).output().expect(program);
    String::from_utf8(output.stdout).expect("text").trim().to_owned()
}

#[test]
fn a_module_sizes_things_by_the_hardware_of_the_node() {
    let sandbox = NodeSandbox::new(&["demo"]);
    sandbox.module("demo", "", MAIN);
    // The node was never read, so its hardware is not known.
    sandbox.suil(&["validate"]).expect(0);
    sandbox.suil(&["apply", "--node", NODE, "--confirm"]).expect(0);
    let found = sandbox.read_node_file("sized");
    let parts: Vec<&str> = found.split(' ').collect();
    let [architecture, cpus, memory] = parts.as_slice() else { panic!("{found}") };
    assert_eq!(*architecture, ask("uname", "-m"));
    assert_eq!(*cpus, format!("{}0", ask("getconf", "_NPROCESSORS_ONLN")));
    let pages: u64 = ask("getconf", "_PHYS_PAGES").parse().expect("a number");
    let total = pages * ask("getconf", "PAGESIZE").parse::<u64>().expect("a number") / 1_048_576;
    assert!((total..total + 64).contains(&memory.parse().expect("a number")), "{found}, {total} MiB");

    let facts = format!("facts/{NODE}/suil.yaml");
    let shown = sandbox.suil(&["explain", "--resource", NODE, &sandbox.node().join("sized").display().to_string()]);
    assert!(shown.stdout.contains(&found), "{shown:?}");

    // Facts of an earlier release, which did not read the hardware.
    let old = |text: String| {
        let lines =
            text.lines().filter(|line| !["arch", "cpus", "memo"].iter().any(|name| line.trim().starts_with(name)));
        lines.map(|line| format!("{line}\n")).collect::<String>()
    };
    sandbox.write(&facts, &old(sandbox.read(&facts)));
    sandbox.suil(&["validate"]).expect(0);
    let again = sandbox.suil(&["apply", "--node", NODE, "--confirm"]).expect(0);
    assert!(again.stdout.contains("nothing to do on 1 node"), "{again:?}");
    assert!(sandbox.read(&facts).contains("\n  memory: "));

    // The node got more memory since the last run: the plan has the new size.
    let outdated = sandbox.read(&facts).replace(&format!("memory: {memory}\n"), "memory: 64\n");
    sandbox.write(&facts, &outdated);
    let again = sandbox.suil(&["plan", "--node", NODE]).expect(0);
    assert!(again.stdout.contains("nothing to do on 1 node"), "{again:?}");

    // An error that does not depend on the hardware is reported without it.
    sandbox.module("demo", "", "def resources(config): return fail(\"never\")");
    sandbox.write(&facts, &old(sandbox.read(&facts)));
    assert!(sandbox.suil(&["validate"]).expect(1).stderr.contains("never"));
    assert!(sandbox.suil(&["plan", "--node", NODE]).expect(1).stderr.contains("never"));
}

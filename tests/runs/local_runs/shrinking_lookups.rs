//! Tests lookups that find fewer nodes than in the last run.
use crate::common::node_sandbox::NodeSandbox;

fn create_pool_workspace() -> NodeSandbox {
    let sandbox = NodeSandbox::new(&["pool"]);
    let main = "def resources(config):\n    return [file(\"@/pool\", content = \"\\n\".join(config.of) + \"\\n\")]\n";
    sandbox.module("pool", "of = t.list(t.string(), default = [])", main);
    sandbox.write("modules/net/requires.yaml", "");
    sandbox.write("data/roles/web.yaml", "modules: [net]\n");
    for n in 1..=3 {
        sandbox
            .write(&format!("data/nodes/web-{n}.example.com.yaml"), &format!("role: web\nnet: {{ip: 192.0.2.{n}}}\n"));
    }
    sandbox.data("pool:\n  of: !LOOKUP {field: net.ip, role: web}\n");
    sandbox
}

const WARNING: &str = "\
suil: warning: lookup of `net.ip` finds 2 nodes, 3 in the last run
 --> data/nodes/here.example.com.yaml:3:7
  |
3 |   of: !LOOKUP {field: net.ip, role: web}
  |       ^^^^^^^
note: it no longer finds anything on `web-2.example.com`
";

#[test]
fn a_pool_that_shrinks_is_warned_of_until_it_is_applied() {
    let sandbox = create_pool_workspace();
    let quiet = |ran: crate::common::processes::CommandOutput| {
        assert!(!ran.stderr.contains("in the last run"), "{}", ran.stderr)
    };
    quiet(sandbox.apply(&["--confirm"]).expect(0));
    assert_eq!(sandbox.read_node_file("pool"), "192.0.2.1\n192.0.2.2\n192.0.2.3\n");
    quiet(sandbox.apply(&["--confirm"]).expect(0));
    std::fs::remove_file(sandbox.path().join("data/nodes/web-2.example.com.yaml")).expect("removed");
    // A dry run reports the difference, and the apply after it still reports it.
    for more in ["--dry-run", "--dry-run", "--confirm"] {
        let ran = sandbox.apply(&[more]).expect(0);
        assert!(ran.stderr.contains(WARNING), "{more}: {}", ran.stderr);
    }
    assert_eq!(sandbox.read_node_file("pool"), "192.0.2.1\n192.0.2.3\n");
    quiet(sandbox.apply(&["--confirm"]).expect(0));
    sandbox.write("data/nodes/web-4.example.com.yaml", "role: web\nnet: {ip: 192.0.2.4}\n");
    quiet(sandbox.apply(&["--confirm"]).expect(0));
}

/// A broken record does not count, and runs of other nodes in between make no difference.
#[test]
fn the_last_run_that_had_the_lookup_counts() {
    let sandbox = create_pool_workspace();
    sandbox.apply(&["--confirm"]).expect(0);
    for name in ["2999-01-01T00-00-00Z", "2999-01-02T00-00-00Z"] {
        sandbox.write(&format!(".runs/{name}/lookups.yaml"), "net.ip role=db: [a, b, c, d]\n");
    }
    sandbox.write(".runs/2999-01-03T00-00-00Z/lookups.yaml", "[: {");
    std::fs::remove_file(sandbox.path().join("data/nodes/web-2.example.com.yaml")).expect("removed");
    let ran = sandbox.apply(&["--dry-run"]).expect(0);
    assert!(ran.stderr.contains(WARNING), "{}", ran.stderr);
}

/// suil still knows the earlier nodes of a lookup after any number of dry runs, runs of other nodes, and a prune of all
/// old records.
#[test]
fn what_a_lookup_found_outlives_other_runs_and_a_prune() {
    let sandbox = create_pool_workspace();
    sandbox.write("data/roles/plain.yaml", "modules: []\n");
    sandbox.write("data/nodes/other.example.com.yaml", "role: plain\n");
    sandbox.apply(&["--confirm"]).expect(0);
    for _ in 0..2 {
        sandbox.suil(&["apply", "--node", "other.example.com", "--confirm"]).expect(0);
    }
    for n in 0..70 {
        sandbox.write(&format!(".runs/2999-01-01T00-00-{:02}Z-{n}/plan.json", n % 60), "{}");
    }
    let ran = sandbox.suil(&["runs", "prune", "--keep", "0"]).expect(0);
    assert!(ran.stdout.ends_with("; 2 kept\n"), "the newest and the latest: {}", ran.stdout);
    std::fs::remove_file(sandbox.path().join("data/nodes/web-2.example.com.yaml")).expect("removed");
    let ran = sandbox.apply(&["--dry-run"]).expect(0);
    assert!(ran.stderr.contains(WARNING), "{}", ran.stderr);
}

#[test]
fn lookups_of_one_field_in_other_modules_or_groups_are_not_compared() {
    let sandbox = create_pool_workspace();
    let hierarchy = "['sites/{site}.yaml', 'roles/{role}.yaml', 'nodes/{node}.yaml']";
    sandbox
        .write("data/common.yaml", &format!("deployment: {{transport: local, sudo: false}}\nhierarchy: {hierarchy}\n"));
    sandbox.write("modules/extra/requires.yaml", "");
    sandbox.write(
        "data/nodes/web-1.example.com.yaml",
        "role: web\nsite: berlin\nmodules: [extra]\nnet: {ip: 192.0.2.1}\n",
    );
    sandbox.apply(&["--confirm"]).expect(0);

    for option in ["module: extra", "where: {site: berlin}"] {
        sandbox.data(&format!("pool:\n  of: !LOOKUP {{field: net.ip, role: web, {option}}}\n"));
        let ran = sandbox.apply(&["--dry-run"]).expect(0);
        assert!(!ran.stderr.contains("in the last run"), "{option}: {}", ran.stderr);
    }
}

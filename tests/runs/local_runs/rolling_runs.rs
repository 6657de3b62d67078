//! Tests batches, the order of roles, hooks and unfinished runs, on several nodes that are this machine.

use crate::common::{
    files::write_program,
    node_sandbox::NodeSandbox,
    processes::{CommandOutput, wait_until},
    signals::deliver_signal,
};
use rustix::process::{Pid, Signal, kill_process};
use serde_json::Value;
use std::fs;

/// Each node writes one file, and fails before that if `break-NODE` exists. If `slow-NODE` exists, it waits until
/// `busy` is removed.
const MAIN: &str = r#"
def resources(config):
    node = config.suil.node
    return [
        command("hurdle", run = "echo broken here; false", only_if = "test -e @/break-%s" % node),
        command(
            "wait",
            run = "touch @/begun-%s; while test -e @/busy; do sleep 0.1; done; rm @/slow-%s" % (node, node),
            only_if = "test -e @/slow-%s" % node,
        ),
        file("@/%s" % node, content = config.text),
    ]

def check(config, facts):
    return ["sick: " + config.suil.node] if config.sick == config.suil.node else []
"#;

/// Creates a workspace with these nodes and their roles.
fn create_nodes_with_roles(nodes: &[(&str, &str)]) -> NodeSandbox {
    let sandbox = NodeSandbox::new(&[]);
    fs::remove_dir_all(sandbox.path().join("data/nodes")).expect("no nodes");
    sandbox.module("demo", "text = t.string(default = \"1\"), sick = t.string(default = \"\")", MAIN);
    sandbox.write("data/roles/demo.yaml", "modules: []\n");
    for (node, role) in nodes {
        node_file(&sandbox, node, role, "");
        sandbox.write(&format!("data/roles/{role}.yaml"), "modules: [demo]\n");
    }
    sandbox
}

fn node_file(sandbox: &NodeSandbox, node: &str, role: &str, more: &str) {
    // Each node has its own folder for its lock, and for the state that this lock protects.
    let run = sandbox.node().parent().expect("a parent").join(format!("run-{node}"));
    fs::create_dir_all(&run).expect("a folder");
    let deployment =
        format!("{{transport: exec, exec: [env, XDG_RUNTIME_DIR={0}, XDG_STATE_HOME={0}, sh]}}", run.display());
    sandbox.write(&format!("data/nodes/{node}.yaml"), &format!("role: {role}\ndeployment: {deployment}\n{more}"));
}

fn web(names: &[&'static str]) -> NodeSandbox {
    create_nodes_with_roles(&names.iter().map(|name| (*name, "web")).collect::<Vec<_>>())
}

fn all(sandbox: &NodeSandbox, more: &[&str]) -> CommandOutput {
    sandbox.suil(&[&["apply", "--node", "*", "--confirm"], more].concat())
}

/// Returns the outcomes of the last run: `a: done, b: failed`.
fn outcomes(sandbox: &NodeSandbox) -> String {
    let summary = sandbox.yaml(".runs/latest/summary.yaml");
    let nodes = summary["nodes"].as_object().expect("nodes");
    let word = |(node, end): (&String, &Value)| format!("{node}: {}", end["outcome"].as_str().expect("an outcome"));
    nodes.iter().map(word).collect::<Vec<_>>().join(", ")
}

/// Returns the nodes of each batch that was started.
fn batches(sandbox: &NodeSandbox) -> Vec<String> {
    let begun = sandbox.events().into_iter().filter(|event| event["event"] == "batch" && event["state"] == "begun");
    let names = |event: Value| {
        event["nodes"]
            .as_array()
            .expect("nodes")
            .iter()
            .map(|n| n.as_str().expect("a name").to_owned())
            .collect::<Vec<_>>()
    };
    begun.map(|event| names(event).join(" ")).collect()
}

/// Returns the nodes whose file has this content.
fn have(sandbox: &NodeSandbox, names: &[&str], text: &str) -> String {
    names.iter().filter(|name| sandbox.read_node_file(name) == text).copied().collect::<Vec<_>>().join(" ")
}

const FIVE: [&str; 5] = ["a", "b", "c", "d", "e"];

#[test]
fn a_failed_batch_stops_the_rest_and_the_next_run_takes_what_is_left() {
    let sandbox = web(&FIVE);
    sandbox.write_node_file("break-c", "");
    let ran = all(&sandbox, &["--batch", "2"]).expect(1);
    assert_eq!(outcomes(&sandbox), "a: done, b: done, c: failed, d: done, e: not reached");
    assert_eq!((have(&sandbox, &FIVE, "1"), batches(&sandbox)), ("a b d".into(), vec!["a b".into(), "c d".into()]));
    for words in [
        "1 node failed, and `--max-failures` is 0; batch 3 of 3 was not started",
        "not reached: e",
        "suil apply --failed --batch 2`",
    ] {
        assert!(ran.stderr.contains(words), "{words} in\n{}", ran.stderr);
    }
    assert!(
        ran.stdout.contains(
            "3 batches, one after the other; no further batch starts after a node has failed\n  1  a, b (2 nodes)\n"
        ),
        "{}",
        ran.stdout
    );

    fs::remove_file(sandbox.node().join("break-c")).expect("mended");
    sandbox.suil(&["apply", "--failed", "--dry-run"]).expect(0);
    sandbox.suil(&["apply", "--failed", "--confirm"]).expect(0);
    assert_eq!(outcomes(&sandbox), "c: done, e: done");
    assert_eq!(have(&sandbox, &FIVE, "1"), "a b c d e");
    let none = sandbox.suil(&["apply", "--failed", "--confirm"]).expect(0);
    assert!(none.stderr.contains("left no node incomplete"), "{}", none.stderr);
}

#[test]
fn more_may_fail_where_that_is_said() {
    let sandbox = web(&FIVE);
    for node in ["a", "d"] {
        sandbox.write_node_file(&format!("break-{node}"), "");
    }
    all(&sandbox, &["--batch", "1", "--max-failures", "1"]).expect(1);
    assert_eq!(outcomes(&sandbox), "a: failed, b: done, c: done, d: failed, e: not reached");
    sandbox.write("data/roles/web.yaml", "modules: [demo]\ndemo: {text: '2'}\n");
    all(&sandbox, &["--batch", "20%", "--max-failures", "40%"]).expect(1);
    assert_eq!(outcomes(&sandbox), "a: failed, b: done, c: done, d: failed, e: done");
    // Without batches, a failed node does not stop the others.
    sandbox.write("data/roles/web.yaml", "modules: [demo]\ndemo: {text: '3'}\nbatch: no\n");
    all(&sandbox, &[]).expect(1);
    assert_eq!(
        (outcomes(&sandbox), batches(&sandbox).len()),
        ("a: failed, b: done, c: done, d: failed, e: done".into(), 1)
    );
}

#[test]
fn a_check_that_finds_something_stops_the_rest() {
    let sandbox = web(&FIVE);
    sandbox.write("data/roles/web.yaml", "modules: [demo]\ndemo: {sick: b}\n");
    let ran = all(&sandbox, &["--batch", "2"]).expect(1);
    assert_eq!(outcomes(&sandbox), "a: done, b: failed, c: not reached, d: not reached, e: not reached");
    assert!(ran.stderr.contains("sick: b"), "{}", ran.stderr);
    assert_eq!(have(&sandbox, &FIVE, "1"), "a b");
}

/// An unreachable node counts as failed before the first batch begins, because it already reduces the working nodes.
#[test]
fn a_node_that_cannot_be_planned_counts_from_the_beginning() {
    let sandbox = web(&FIVE);
    sandbox.write("data/nodes/d.yaml", "role: web\ndeployment: {transport: exec, exec: [sh, -c, exit 3]}\n");
    let ran = all(&sandbox, &["--batch", "2"]).expect(1);
    assert!(
        ran.stderr.contains("1 node failed, and `--max-failures` is 0; batches 1 to 3 of 3 were not started"),
        "{}",
        ran.stderr
    );
    assert_eq!((have(&sandbox, &FIVE, "1"), batches(&sandbox).len()), (String::new(), 0));
    assert!(outcomes(&sandbox).ends_with("e: not reached"), "{}", outcomes(&sandbox));
    all(&sandbox, &["--batch", "2", "--max-failures", "1"]).expect(1);
    assert_eq!(outcomes(&sandbox), "a: done, b: done, c: done, d: not reached, e: done");
}

#[test]
fn nodes_with_nothing_to_do_are_no_part_of_what_is_left() {
    let sandbox = web(&FIVE);
    all(&sandbox, &[]).expect(0);
    for node in ["a", "d"] {
        sandbox.write_node_file(node, "spoilt");
    }
    sandbox.write_node_file("break-a", "");
    all(&sandbox, &["--batch", "1"]).expect(1);
    assert_eq!(outcomes(&sandbox), "a: failed, b: nothing to do, c: nothing to do, d: not reached, e: nothing to do");
    assert_eq!(sandbox.read_node_file("d"), "spoilt");
}

#[test]
fn roles_come_in_their_order_and_a_failed_one_keeps_those_after_it() {
    let nodes = [("a", "app"), ("d", "db"), ("l", "log"), ("w", "web")];
    let names = ["a", "d", "l", "w"];
    let sandbox = create_nodes_with_roles(&nodes);
    sandbox.write("data/roles/app.yaml", "modules: [demo]\nafter: [db]\n");
    sandbox.write("data/roles/web.yaml", "modules: [demo]\nafter: [app]\n");
    all(&sandbox, &[]).expect(0);
    assert_eq!(batches(&sandbox), ["d l", "a", "w"]);

    for node in names {
        sandbox.write_node_file(node, "spoilt");
    }
    sandbox.write_node_file("break-d", "");
    let ran = all(&sandbox, &[]).expect(1);
    assert_eq!(outcomes(&sandbox), "a: not reached, d: failed, l: done, w: not reached");
    assert!(ran.stderr.contains("role `app` was not started: it comes after `db`, where `d` failed"), "{}", ran.stderr);
    assert_eq!(have(&sandbox, &names, "spoilt"), "a d w");
    // With a limit, one failure stops all nodes.
    all(&sandbox, &["--batch", "1"]).expect(1);
    assert_eq!(outcomes(&sandbox), "a: not reached, d: failed, l: nothing to do, w: not reached");
    // Nodes that are not selected do not count as failed.
    sandbox.suil(&["apply", "--role", "web", "--confirm"]).expect(0);
}

#[test]
fn roles_in_a_circle_are_refused_before_anything_connects() {
    let sandbox = create_nodes_with_roles(&[("a", "app"), ("d", "db")]);
    sandbox.write("data/roles/app.yaml", "modules: [demo]\nafter: [db]\n");
    sandbox.write("data/roles/db.yaml", "modules: [demo]\nafter: [app]\n");
    for args in [&["apply", "--node", "*", "--dry-run"][..], &["validate"]] {
        let ran = sandbox.suil(args).expect(1);
        assert!(ran.stderr.contains("roles come after each other in a cycle: app -> db -> app"), "{}", ran.stderr);
    }
}

/// A hook that writes its variables into `hooks` on the node.
const HOOK: &str = r#"echo "$SUIL_HOOK $SUIL_BATCH/$SUIL_BATCHES $SUIL_ROLES: $SUIL_NODES $SUIL_OUTCOME" >>"#;

fn hooked(sandbox: &NodeSandbox, more: &str) {
    let log = sandbox.node().join("hooks").display().to_string();
    let hook = format!("{HOOK}{log}");
    let common = sandbox.read("data/common.yaml");
    let common = common.lines().filter(|line| !line.contains("_batch")).collect::<Vec<_>>().join("\n");
    sandbox.write(
        "data/common.yaml",
        &format!("{common}\nbefore_batch: |\n  {hook}\nafter_batch: |\n  {hook}\n  {more}\n"),
    );
}

#[test]
fn hooks_are_told_exactly_the_nodes_that_change() {
    let sandbox = web(&FIVE);
    all(&sandbox, &[]).expect(0);
    hooked(&sandbox, "");
    for node in ["a", "d", "e"] {
        sandbox.write_node_file(node, "spoilt");
    }
    sandbox.write_node_file("break-d", "");
    let dry = sandbox.suil(&["apply", "--node", "*", "--dry-run", "--batch", "2"]).expect(0);
    assert!(dry.stdout.contains("before each batch of web: echo "), "{}", dry.stdout);
    let dry = sandbox.suil(&["apply", "--node", "*", "--dry-run", "--batch", "2", "--output", "json"]).expect(0);
    let plan: Value = serde_json::from_str(&dry.stdout).expect("JSON");
    let hooks = |batch: &Value| {
        batch["hooks"].as_array().expect("hooks").iter().map(|hook| hook["nodes"].to_string()).collect::<Vec<_>>()
    };
    assert_eq!(
        plan["batches"].as_array().expect("batches").iter().map(hooks).collect::<Vec<_>>(),
        ["a", "d", "e"].map(|node| vec![format!("[\"{node}\"]"); 2])
    );
    assert_eq!(sandbox.read_node_file("hooks"), "none", "a dry run runs none");

    all(&sandbox, &["--batch", "2"]).expect(1);
    assert_eq!(outcomes(&sandbox), "a: done, b: nothing to do, c: nothing to do, d: failed, e: not reached");
    let want = "before_batch 1/3 web: a \nafter_batch 1/3 web: a {\"a\":\"done\"}\n\
                before_batch 2/3 web: d \nafter_batch 2/3 web: d {\"d\":\"failed\"}\n";
    assert_eq!(sandbox.read_node_file("hooks"), want);
    let events = sandbox.events();
    let order: Vec<String> = events
        .iter()
        .filter(|event| ["batch", "hook"].contains(&event["event"].as_str().expect("a kind")))
        .take(4)
        .map(|event| {
            format!("{} {}", event["hook"].as_str().unwrap_or("batch"), event["state"].as_str().expect("a state"))
        })
        .collect();
    assert_eq!(order, ["before_batch begun", "before_batch ended", "batch begun", "batch ended"]);
}

#[test]
fn without_batches_hooks_are_run_once_for_each_height_of_roles() {
    let sandbox = create_nodes_with_roles(&[("a", "app"), ("d", "db"), ("l", "log")]);
    hooked(&sandbox, "");
    sandbox.write("data/roles/app.yaml", "modules: [demo]\nafter: [db]\nafter_batch: false\n");
    all(&sandbox, &[]).expect(0);
    let want = "before_batch 1/2 db log: d l \nafter_batch 1/2 db log: d l {\"d\":\"done\",\"l\":\"done\"}\nbefore_batch 2/2 app: a \n";
    assert_eq!(sandbox.read_node_file("hooks"), want);
}

#[test]
fn a_batch_is_not_begun_where_the_hook_before_it_fails() {
    let sandbox = web(&["a", "b", "c", "d"]);
    hooked(&sandbox, "");
    let common = sandbox
        .read("data/common.yaml")
        .replace("before_batch: |\n", "before_batch: |\n  echo no balancer; test $SUIL_BATCH != 2 || exit 7\n");
    sandbox.write("data/common.yaml", &common);
    let ran = all(&sandbox, &["--batch", "1"]).expect(1);
    assert_eq!(outcomes(&sandbox), "a: done, b: not reached, c: not reached, d: not reached");
    assert_eq!((have(&sandbox, &FIVE, "1"), batches(&sandbox)), ("a".into(), vec!["a".into()]));
    for words in [
        "`before_batch` of batch 2 of 4 ended with status 7",
        "data/common.yaml:",
        "it printed: no balancer",
        "not reached: c, d",
    ] {
        assert!(ran.stderr.contains(words), "{words} in\n{}", ran.stderr);
    }
    assert!(ran.stderr.contains("before_batch 1/4: no balancer\n"), "what hooks say is shown: {}", ran.stderr);
    // The hook after a batch also runs for nodes that were only partly drained, and learns that nothing changed there.
    assert!(
        sandbox.read_node_file("hooks").ends_with("after_batch 2/4 web: b {\"b\":\"not reached\"}\n"),
        "{}",
        sandbox.read_node_file("hooks")
    );
}

#[test]
fn a_hook_that_fails_after_a_batch_stops_the_rest() {
    let sandbox = web(&["a", "b", "c"]);
    hooked(&sandbox, "exit 1");
    let ran = all(&sandbox, &["--batch", "2"]).expect(1);
    assert_eq!(outcomes(&sandbox), "a: done, b: done, c: not reached");
    assert!(
        ran.stderr.contains("1 hook failed, and `--max-failures` is 0; batch 2 of 2 was not started"),
        "{}",
        ran.stderr
    );
    assert!(ran.stderr.contains("`after_batch` of batch 1 of 2 ended with status 1"), "{}", ran.stderr);
    assert_eq!(
        sandbox.yaml(".runs/latest/summary.yaml")["problems"][0],
        "`after_batch` of batch 1 of 2 ended with status 1"
    );
    let shown = sandbox.suil(&["runs", "show"]).expect(0);
    assert!(shown.stdout.contains("problem  `after_batch` of batch 1 of 2 ended with status 1"), "{}", shown.stdout);
    // All nodes succeed, but suil still fails.
    all(&sandbox, &[]).expect(1);
    assert_eq!(outcomes(&sandbox), "a: nothing to do, b: nothing to do, c: done");
}

#[test]
fn a_hook_has_the_run_in_its_environment_and_no_secret() {
    let mut sandbox = web(&["a"]);
    let key = sandbox.node().join("key");
    sandbox.set("SUIL_SUDO_PASSWORD", "open sesame");
    sandbox.set("SUIL_AGE_KEY_FILE", &key.display().to_string());
    sandbox.write_node_file("key", "AGE-SECRET-KEY-1GFPYYSJZGFPYYSJZGFPYYSJZGFPYYSJZGFPYYSJZGFPYYSJZGFPQ4EGAEX\n");
    sandbox.write("data/roles/web.yaml", "modules: [demo]\nbefore_batch: [bin/told, '$HOME', 3]\n");
    let out = sandbox.node().join("told").display().to_string();
    let script = format!(
        "#!/bin/sh\necho \"$@\" >{out}; pwd >>{out}; cat >>{out}; env | grep ^SUIL_ | sort >>{out}\n echo open sesame\n"
    );
    write_program(&sandbox.path().join("bin/told"), &script);
    let ran = all(&sandbox, &[]).expect(0);
    let work = sandbox.path().canonicalize().expect("a path").display().to_string();
    let run = fs::read_link(sandbox.path().join(".runs/latest")).expect("a run");
    let want = format!(
        "$HOME 3\n{work}\nSUIL_BATCH=1\nSUIL_BATCHES=1\nSUIL_HOOK=before_batch\nSUIL_HOSTS=a\nSUIL_NODES=a\nSUIL_ROLES=web\nSUIL_RUN={work}/.runs/{}\n",
        run.display()
    );
    assert_eq!(sandbox.read_node_file("told"), want);
    assert!(!ran.stderr.contains("sesame") && ran.stderr.contains("‹secret"), "{}", ran.stderr);
    let events = sandbox.read(".runs/latest/events.jsonl");
    assert!(!events.contains("sesame") && events.contains("‹secret"), "{events}");
}

#[test]
fn a_hook_that_hangs_is_ended() {
    let sandbox = web(&["a"]);
    sandbox.write("data/roles/web.yaml", "modules: [demo]\nbefore_batch: {run: sleep 60, timeout: 1s}\n");
    let ran = all(&sandbox, &[]).expect(1);
    assert!(ran.stderr.contains("`before_batch` of batch 1 of 1 took longer than 1 s"), "{}", ran.stderr);
    assert!(ran.stderr.contains("data/roles/web.yaml:2:21"), "{}", ran.stderr);
}

#[test]
fn ctrl_c_ends_the_batch_with_its_hook_and_begins_no_other() {
    let sandbox = web(&["a", "b", "c"]);
    hooked(&sandbox, "");
    sandbox.write_node_file("busy", "");
    sandbox.write_node_file("slow-a", "");
    let child = sandbox.start(&["apply", "--node", "*", "--confirm", "--batch", "1"]);
    wait_until("the slow operation begins", || sandbox.node().join("begun-a").exists());
    deliver_signal(&child, Signal::INT);
    sandbox.wait_for_halt();
    sandbox.remove_node_file("busy");
    let ran = CommandOutput::from(child.wait_with_output().expect("an end")).expect(130);
    assert_eq!(outcomes(&sandbox), "a: failed, b: not reached, c: not reached");
    assert!(ran.stderr.contains("stopped before batches 2 to 3 of 3 were started"), "{}", ran.stderr);
    assert_eq!(
        sandbox.read_node_file("hooks"),
        "before_batch 1/3 web: a \nafter_batch 1/3 web: a {\"a\":\"failed\"}\n"
    );
    sandbox.suil(&["apply", "--failed", "--confirm"]).expect(0);
    assert_eq!(have(&sandbox, &FIVE, "1"), "a b c");
}

/// The hook that drains nodes finishes, the drained nodes are restored, and the batch does not begin.
#[test]
fn ctrl_c_in_a_hook_finishes_the_hook_and_begins_no_batch() {
    let sandbox = web(&["a", "b"]);
    hooked(&sandbox, "");
    let begun = sandbox.node().join("draining");
    let common = sandbox.read("data/common.yaml");
    let slow = format!("before_batch: |\n  touch {0}; while test -e {0}; do sleep 0.1; done\n", begun.display());
    sandbox.write("data/common.yaml", &common.replace("before_batch: |\n", &slow));
    for (times, status) in [(1, "{\"a\":\"not reached\"}"), (2, "")] {
        let child = sandbox.start(&["apply", "--node", "*", "--confirm", "--batch", "1"]);
        wait_until("the hook begins", || begun.exists());
        deliver_signal(&child, Signal::INT);
        match times {
            1 => fs::remove_file(&begun).expect("a file"),
            _ => deliver_signal(&child, Signal::INT),
        }
        CommandOutput::from(child.wait_with_output().expect("an end")).expect(130);
        assert_eq!((outcomes(&sandbox).as_str(), batches(&sandbox).len()), ("a: not reached, b: not reached", 0));
        let told = sandbox.read_node_file("hooks");
        match times {
            1 => assert_eq!(told, format!("before_batch 1/2 web: a \nafter_batch 1/2 web: a {status}\n")),
            _ => assert!(!told.contains("before_batch 1/2 web: a \nbefore_batch"), "the hook was ended: {told}"),
        }
    }
    assert_eq!(have(&sandbox, &FIVE, "1"), "");
}

#[test]
fn a_saved_plan_goes_in_batches_as_well() {
    let sandbox = web(&["a", "b", "c"]);
    sandbox.suil(&["plan", "--node", "*", "--out", "saved.json"]).expect(0);
    sandbox.write_node_file("break-c", "");
    sandbox.suil(&["apply", "--plan", "saved.json", "--confirm", "--batch", "2"]).expect(3);
    fs::remove_file(sandbox.node().join("break-c")).expect("as it was");
    sandbox.suil(&["apply", "--plan", "saved.json", "--confirm", "--batch", "2"]).expect(0);
    assert_eq!(batches(&sandbox), ["a b", "c"]);
}

#[test]
fn what_a_killed_run_did_not_end_is_left_behind() {
    let sandbox = web(&["a", "b", "c"]);
    sandbox.write_node_file("busy", "");
    sandbox.write_node_file("slow-b", "");
    let mut child = sandbox.start(&["apply", "--node", "*", "--confirm", "--batch", "1"]);
    wait_until("the slow operation begins", || sandbox.node().join("begun-b").exists());
    child.kill().expect("a kill");
    child.wait().expect("an end");
    let dry = sandbox.suil(&["apply", "--failed", "--dry-run", "--output", "json"]).expect(0);
    let plan: Value = serde_json::from_str(&dry.stdout).expect("JSON");
    assert_eq!((&plan["nodes"][0]["node"], &plan["nodes"][1]["node"]), (&"b".into(), &"c".into()));
    assert!(plan["nodes"][2].is_null(), "the node that ended well is no part of it");
    sandbox.remove_node_file("busy");
    sandbox.suil(&["apply", "--failed", "--confirm"]).expect(0);
    assert_eq!(have(&sandbox, &FIVE, "1"), "a b c");
}

/// The user confirmed the plan, so suil does not plan again for a node that changed while it waited for its batch.
#[test]
fn a_node_that_changed_while_it_waited_is_left_alone() {
    let sandbox = web(&["a", "b", "c"]);
    sandbox.write_node_file("busy", "");
    sandbox.write_node_file("slow-a", "");
    let child = sandbox.start(&["apply", "--node", "*", "--confirm", "--batch", "1"]);
    wait_until("the slow operation begins", || sandbox.node().join("begun-a").exists());
    sandbox.write_node_file("b", "written by hand");
    sandbox.remove_node_file("busy");
    let ran = CommandOutput::from(child.wait_with_output().expect("an end")).expect(1);
    assert_eq!(outcomes(&sandbox), "a: done, b: not reached, c: not reached");
    assert_eq!(sandbox.read_node_file("b"), "written by hand");
    assert!(
        ran.stderr.contains("node `b` changed since its plan was made, so the plan was not applied there"),
        "{}",
        ran.stderr
    );
}

/// One batch, but suil works on fewer nodes at the same time than the batch has.
#[test]
fn a_node_that_changed_while_it_waited_for_a_free_place_is_left_alone() {
    let sandbox = web(&["a", "b", "c"]);
    sandbox.write_node_file("busy", "");
    sandbox.write_node_file("slow-a", "");
    let child = sandbox.start(&["apply", "--node", "*", "--confirm", "--parallel", "1"]);
    wait_until("the slow operation begins", || sandbox.node().join("begun-a").exists());
    sandbox.write_node_file("b", "written by hand");
    sandbox.remove_node_file("busy");
    CommandOutput::from(child.wait_with_output().expect("an end")).expect(3);
    assert_eq!(outcomes(&sandbox), "a: done, b: not reached, c: done");
    assert_eq!(sandbox.read_node_file("b"), "written by hand");
}

/// A new session needs no new plan, because the node has not changed.
#[test]
fn a_session_that_broke_while_its_node_waited_is_renewed() {
    let sandbox = web(&["a", "b"]);
    sandbox.write_node_file("busy", "");
    sandbox.write_node_file("slow-a", "");
    let child = sandbox.start(&["apply", "--node", "*", "--confirm", "--batch", "1"]);
    wait_until("the slow operation begins", || sandbox.node().join("begun-a").exists());
    let run = sandbox.node().parent().expect("a parent").join("run-b");
    let owner =
        fs::read_dir(&run).expect("a folder").flatten().find_map(|e| fs::read_to_string(e.path().join("owner")).ok());
    let pid: i32 = owner.expect("a session").split(' ').next().expect("a number").parse().expect("a number");
    kill_process(Pid::from_raw(pid).expect("a process"), Signal::KILL).expect("a kill");
    sandbox.remove_node_file("busy");
    CommandOutput::from(child.wait_with_output().expect("an end")).expect(0);
    assert_eq!(outcomes(&sandbox), "a: done, b: done");
    let phases: Vec<Value> =
        sandbox.events().into_iter().filter(|e| e["event"] == "phase" && e["node"] == "b").collect();
    assert!(phases.iter().any(|phase| phase["phase"] == "connecting again"), "{phases:?}");
}

#[test]
fn a_run_that_applied_nothing_is_no_last_run() {
    let sandbox = web(&["a", "b"]);
    let none = sandbox.suil(&["apply", "--failed", "--confirm"]).expect(1);
    assert!(none.stderr.contains("no run has applied anything in this workspace"), "{}", none.stderr);
    sandbox.suil(&["apply", "--node", "*", "--dry-run"]).expect(0);
    sandbox.suil(&["apply", "--failed", "--confirm"]).expect(1);
    sandbox.write_node_file("break-b", "");
    all(&sandbox, &[]).expect(1);
    // Dry runs and reads of facts do not change the unfinished run, and neither do runs of other nodes.
    sandbox.suil(&["apply", "--node", "a", "--dry-run"]).expect(0);
    sandbox.suil(&["facts", "--node", "a"]).expect(0);
    let of_a = sandbox.suil(&["apply", "--failed", "--node", "a", "--confirm"]).expect(0);
    assert!(of_a.stderr.contains("left none of these nodes incomplete"), "{}", of_a.stderr);
    let facts = sandbox.suil(&["facts", "--failed"]).expect(0);
    assert!(facts.stdout.contains("b:") && !facts.stdout.contains("\na:"), "{}", facts.stdout);
    fs::remove_file(sandbox.node().join("break-b")).expect("mended");
    sandbox.suil(&["apply", "--failed", "--role", "w*", "--confirm"]).expect(0);
    assert_eq!(outcomes(&sandbox), "b: done");
}

#[test]
fn batches_of_no_size_are_wrong_on_the_command_line() {
    let sandbox = web(&["a"]);
    for (option, value) in [
        ("--batch", "0"),
        ("--batch", "0%"),
        ("--batch", "101%"),
        ("--batch", "-1"),
        ("--batch", "x"),
        ("--max-failures", "-1"),
        ("--max-failures", "101%"),
    ] {
        let ran = all(&sandbox, &[option, value]).expect(64);
        assert!(ran.stderr.contains(&format!("`{value}` is not a valid value for `{option}`")), "{}", ran.stderr);
        assert!(ran.stderr.contains("expected a"), "{}", ran.stderr);
    }
}

#[test]
fn batches_of_fresh_nodes_can_be_planned() {
    let sandbox = web(&FIVE);
    assert!(!sandbox.path().join("facts").exists());
    let dry = sandbox.suil(&["apply", "--node", "*", "--dry-run", "--batch", "40%", "--output", "json"]).expect(0);
    let plan: Value = serde_json::from_str(&dry.stdout).expect("JSON");
    let sizes: Vec<usize> = plan["batches"]
        .as_array()
        .expect("batches")
        .iter()
        .map(|b| b["nodes"].as_array().expect("nodes").len())
        .collect();
    assert_eq!((sizes, plan["max_failures"].clone()), (vec![2, 2, 1], Value::from(0)));
}

/// The nodes of each batch that a plan of all nodes has.
fn list_batches(sandbox: &NodeSandbox) -> String {
    let plan = sandbox.suil(&["plan", "--node", "*", "--output", "json"]).expect(0);
    let plan: Value = serde_json::from_str(&plan.stdout).expect("JSON");
    let batches = plan["batches"].as_array().expect("batches").iter().map(|batch| batch["nodes"].to_string());
    batches.collect::<String>().replace('"', "")
}

#[test]
fn by_default_a_change_stops_at_the_first_node_of_its_role() {
    let sandbox = web(&["a", "b", "c"]);
    all(&sandbox, &[]).expect(0);

    sandbox.write("data/roles/web.yaml", "modules: [demo]\ndemo: {text: '2'}\n");
    assert_eq!(list_batches(&sandbox), "[a][b,c]");
    fs::write(sandbox.node().join("break-a"), "").expect("a file");
    all(&sandbox, &[]).expect(1);
    assert_eq!(fs::read_to_string(sandbox.node().join("b")).expect("a file"), "1");

    sandbox.write("data/roles/web.yaml", "modules: [demo]\ndemo: {text: '2'}\nbatch: no\n");
    assert_eq!(list_batches(&sandbox), "[a,b,c]");
}

#[test]
fn a_node_that_cannot_be_planned_stops_only_batches_that_the_user_has_asked_for() {
    let sandbox = web(&["a", "b", "c", "d"]);
    all(&sandbox, &[]).expect(0);
    sandbox.write("data/nodes/a.yaml", "role: web\ndeployment: {transport: exec, exec: ['false']}\n");

    sandbox.write("data/roles/web.yaml", "modules: [demo]\ndemo: {text: '2'}\n");
    all(&sandbox, &[]).expect(1);
    assert_eq!(outcomes(&sandbox), "a: not reached, b: done, c: done, d: done");

    sandbox.write("data/roles/web.yaml", "modules: [demo]\ndemo: {text: '3'}\nbatch: [1, 100%]\n");
    all(&sandbox, &[]).expect(1);
    assert_eq!(have(&sandbox, &["b", "c", "d"], "2"), "b c d");

    // The next node is the first one then.
    sandbox.write("data/roles/web.yaml", "modules: [demo]\ndemo: {text: '3'}\n");
    sandbox.write_node_file("break-b", "");
    all(&sandbox, &[]).expect(1);
    assert_eq!(outcomes(&sandbox), "a: not reached, b: failed, c: not reached, d: not reached");
}

#[test]
fn the_first_installation_of_a_role_is_split_only_by_given_sizes() {
    let sandbox = web(&["a", "b", "c"]);
    assert_eq!(list_batches(&sandbox), "[a,b,c]");
    sandbox.write("data/roles/web.yaml", "modules: [demo]\nbatch: [1, 100%]\n");
    assert_eq!(list_batches(&sandbox), "[a][b,c]");

    // The members that have failed still need each other.
    sandbox.write("data/roles/web.yaml", "modules: [demo]\n");
    let hurdles = ["break-b", "break-c"].map(|name| sandbox.node().join(name));
    hurdles.iter().for_each(|path| fs::write(path, "").expect("a file"));
    all(&sandbox, &[]).expect(1);
    assert_eq!(list_batches(&sandbox), "[a,b,c]");

    hurdles.iter().for_each(|path| fs::remove_file(path).expect("a removed file"));
    all(&sandbox, &[]).expect(0);

    // Their other role does not split them either.
    sandbox.write("data/roles/cluster.yaml", "demo: {text: member}\n");
    for node in ["a", "b", "c"] {
        let path = format!("data/nodes/{node}.yaml");
        let text = fs::read_to_string(sandbox.path().join(&path)).expect("a file");
        sandbox.write(&path, &text.replace("role: web", "roles: [web, cluster]"));
    }
    assert_eq!(list_batches(&sandbox), "[a,b,c]");
}

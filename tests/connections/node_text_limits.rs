//! If a node prints without end, only that node fails, soon, and the message says what was too long.

use crate::common::processes::wait_until;
use crate::common::{node_sandbox::NodeSandbox, signals::send_signal};
use rustix::process::Signal;
use std::time::Duration;
use suil_hosts::node::{
    CollectorJob, NodeFailureReason, NodeSession, NodeTarget, PrivilegeEscalation, ResponseMemory, SessionContext,
    Transport,
};

/// A node's shell that opens a session and prints a greeting without end.
const ENDLESS_GREETING: &str = r#"read -r line; echo @@SHELL; read -r size; text=$(dd bs="$size" count=1 iflag=fullblock 2>/dev/null)
printf '@@BEGIN %s.0\n' "$(printf '%s\n' "$text" | sed -n 's/.*suil_nonce=\([0-9a-f]*\).*/\1/p' | head -n 1)"
exec 3<&0; cat <&3 >/dev/null & yes 'the name of this system is long'"#;

const OTHER: &str = "other.example.com";

/// Creates a workspace with a working node, and with a node that `script` imitates.
fn two_nodes(script: &str) -> NodeSandbox {
    let sandbox = NodeSandbox::new(&[]);
    sandbox.write("node.sh", script);
    let path = sandbox.path().join("node.sh").display().to_string();
    let data = format!("role: demo\ndeployment: {{transport: exec, exec: [/bin/sh, {path}], connect_timeout: 60s}}\n");
    sandbox.write(&format!("data/nodes/{OTHER}.yaml"), &data);
    sandbox
}

#[test]
fn a_node_that_prints_for_ever_fails_alone() {
    for (script, what) in [
        ("yes welcome", "the output of its login is too long"),
        ("yes welcome >&2", "its text on stderr is too long"),
        (ENDLESS_GREETING, "its greeting is too long"),
    ] {
        let sandbox = two_nodes(script);
        let output = sandbox.suil(&["run", "--node", "*", "--", "echo fine"]).expect(1);
        assert!(output.stdout.contains("fine"), "{script}: {}", output.stdout);
        let line = format!("suil: node `{OTHER}`: {what}");
        assert!(output.stderr.starts_with(&line), "{script}: {}", output.stderr);
        assert!(output.stderr.contains("expected at most"), "{script}: {}", output.stderr);
    }
}

#[test]
fn a_signal_is_heeded_while_a_node_prints() {
    let sandbox = two_nodes(": >\"$0.begun\"; while :; do echo still starting; sleep 0.01; done");
    let mut child = sandbox.start(&["run", "--node", OTHER, "--", "true"]);
    wait_until("the node prints", || sandbox.path().join("node.sh.begun").exists());
    send_signal(&child, Signal::TERM);
    wait_until("suil ends", || child.try_wait().expect("a status").is_some());
    assert_eq!(child.wait().expect("a status").code(), Some(130));
}

fn target() -> NodeTarget {
    let mut target = NodeTarget::new("here");
    (target.transport, target.escalation) = (Transport::Local, PrivilegeEscalation::No);
    target
}

#[tokio::test]
async fn long_answers_share_the_memory_of_a_run() {
    let context = SessionContext { memory: ResponseMemory::with_limit(4 << 20), ..SessionContext::default() };
    let step = Duration::from_secs(60);
    let mut held = Vec::new();
    for (size, fits) in [(3_000_000, true), (3_000_000, false), (500_000, true)] {
        let mut session = NodeSession::open(&target(), &context).await.expect("a session");
        match session.run("the command", &format!("head -c {size} /dev/zero"), step).await {
            Ok(outcome) => {
                assert!(fits && outcome.stdout.len() == size, "{size}");
                held.push(outcome);
            }
            Err(failure) => {
                assert!(!fits && failure.reason == NodeFailureReason::Limit, "{size}: {failure:?}");
                assert_eq!(failure.problem.what, "node `here`: not enough memory for the output of the command");
            }
        }
        session.close().await;
    }
    drop(held);
    let mut session = NodeSession::open(&target(), &context).await.expect("a session");
    let outcome = session.run("the command", "head -c 3000000 /dev/zero", step).await;
    assert!(outcome.is_ok(), "what is no longer held is free again");
    session.close().await;
}

#[tokio::test]
async fn a_collector_that_prints_for_ever_spoils_only_its_own_facts() {
    let job = |module: &str, text: &str| CollectorJob {
        module: module.to_owned(),
        file: "collector.sh".to_owned(),
        text: text.to_owned(),
        config: suil_base::core::PlainValue::map(),
    };
    // The second one's shell ends at once, and its child prints until it is killed.
    for endless in ["yes '[[],[],[]],'", "(trap '' TERM; yes '[[],[],[]],'); :"] {
        let jobs = [job("endless", endless), job("good", "echo '{\"a\": 1}'")];
        // `open_with_facts` would read nothing while another test has unfinished work on this machine.
        let mut session = NodeSession::open(&target(), &SessionContext::default()).await.expect("a session");
        let facts = session.read_facts(&[], &jobs).await.expect("facts");
        session.close().await;
        assert_eq!(facts.collected["endless"], Err("printed more than 16 MiB and was terminated".to_owned()));
        assert_eq!(facts.collected["good"].as_ref().map(|value| value.to_json_line()), Ok(r#"{"a":1}"#.to_owned()));
    }
}

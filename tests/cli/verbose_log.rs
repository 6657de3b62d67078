//! The log of `-v` and `-vv`. `secrets/secret_leaks/log_leaks.rs` tests that it has no secrets.

use crate::common::node_sandbox::{NODE, NodeSandbox};
use regex::Regex;

/// The log without its first line, with `TIME` for each time and duration.
fn hide_times(log: &str) -> String {
    let times = Regex::new(r"(?m)^\d\d:\d\d:\d\d\.\d{3}Z|\d+ ms").expect("a pattern");
    times.replace_all(log.split_once('\n').expect("a log").1, "TIME").into_owned()
}

#[test]
fn one_v_shows_steps_and_two_add_scripts_without_control_characters() {
    let sandbox = NodeSandbox::new(&[]);
    let run = |flag| sandbox.suil(&["run", flag, "--node", NODE, "--", "echo -v\n# \x1b[2J\r."]).expect(0);
    let steps = hide_times(&run("-v").stderr);
    assert!(steps.starts_with(&format!("TIME {NODE}: login on this machine …\n")), "{steps}");
    let command = format!("TIME {NODE}: the command …\nTIME {NODE}: the command: status 0 (TIME)\n");
    assert!(steps.contains(&command), "{steps}");
    let script = format!("TIME {NODE}: script\n  | echo -v\n  | # ␛[2J␍.\n{command}");
    assert_eq!(hide_times(&run("-vv").stderr), steps.replace(&command, &script));
}

#[test]
fn stdout_is_the_same_with_the_log() {
    let sandbox = NodeSandbox::new(&["demo"]);
    sandbox.module("demo", "", "def resources(config):\n    return [file('@/a', content = 'a')]\n");
    // A plan says whether the node was probed before.
    sandbox.suil(&["plan", "--node", NODE]).expect(0);
    for words in [&["plan", "--node", NODE][..], &["config", "--node", NODE, "--output", "json"]] {
        let [quiet, verbose] = [&[][..], &["-vv"]].map(|flag| sandbox.suil(&[flag, words].concat()).expect(0));
        assert_eq!(quiet.stdout, verbose.stdout);
        assert!(verbose.stderr.contains("Z suil ") && !quiet.stderr.contains("Z suil "), "{verbose:?}");
    }
}

#[test]
fn a_command_for_a_node_keeps_its_own_v() {
    let sandbox = NodeSandbox::new(&[]);
    for words in [&["run", "--node", NODE][..], &["ssh", NODE]] {
        let ran = sandbox.suil(&[words, &["--", "printf", "[%s]", "-v", "--verbose"]].concat()).expect(0);
        assert!(ran.stdout.contains("[-v][--verbose]") && !ran.stderr.contains("Z suil "), "{ran:?}");
    }
}

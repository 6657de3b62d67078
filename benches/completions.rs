//! The time of a shell's completion among 1,000 nodes, as a ratio against `suil --version` in the same run.
//!
//! `cargo bench --bench completions`
#![allow(clippy::print_stdout, clippy::disallowed_methods, reason = "a benchmark starts suil and prints its results")]

use std::fs;
use std::process::Command;
use std::time::Instant;

/// The seconds of the fastest of twenty runs, whose output must contain `wanted`.
fn measure(command: &mut Command, wanted: &str) -> f64 {
    let run = |_| {
        let begun = Instant::now();
        let output = command.output().expect("suil starts");
        let seconds = begun.elapsed().as_secs_f64();
        assert!(String::from_utf8_lossy(&output.stdout).contains(wanted), "{output:?}");
        seconds
    };
    (0..20).map(run).fold(f64::MAX, f64::min)
}

fn main() {
    let workspace = tempfile::tempdir().expect("a folder");
    let suil = |words: &[&str]| {
        let mut command = Command::new(env!("CARGO_BIN_EXE_suil"));
        command.args(words).current_dir(workspace.path());
        command
    };
    assert!(suil(&["init", "."]).output().expect("suil starts").status.success());
    for number in 0..1000 {
        fs::write(workspace.path().join(format!("data/nodes/n-{number:04}.yaml")), "role: example\n").expect("a node");
    }
    let start = measure(&mut suil(&["--version"]), "suil");
    for (shell, option, wanted) in
        [("bash", "--node", "n-0999"), ("zsh", "--node", "n-0999"), ("zsh", "--role", "example")]
    {
        let mut command = suil(&["--", "suil", "config", option, ""]);
        command.envs([("SUIL_COMPLETE", shell), ("_CLAP_COMPLETE_INDEX", "3"), ("_CLAP_IFS", "\n")]);
        let seconds = measure(&mut command, wanted);
        println!("{shell} {option}: {:.1} ms, {:.2} times `suil --version`", seconds * 1000.0, seconds / start);
    }
}

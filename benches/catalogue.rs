//! Measures how long the catalogue of a large workspace takes, compared with reading and hashing the same files in the
//! same run.
//!
//! `cargo bench --bench catalogue`, or `-- 1000` for one size. Needs `python3`, which makes the workspaces. Each size
//! is measured in its own process, so that its memory can be measured, too. Times are processor times, which other work
//! on the machine hardly changes.
//!
//! With `-- 1000 against=PROGRAM`, it compares commands of this build with those of another suil instead.
#![allow(clippy::print_stdout, clippy::disallowed_methods, reason = "a benchmark measures, starts and prints")]

use std::path::Path;
use std::process::{Command, Stdio};
use std::time::Duration;
use suil_base::core::{Mask, digest};
use suil_base::data::secret::Vault;
use suil_hosts::catalogue::{Catalogue, NodeSelection, Workspace};

// It has the stock modules.
use suil as _;

const SIZES: [u32; 2] = [1_000, 10_000];
const ROUNDS: usize = 5;

fn main() {
    let args: Vec<String> = std::env::args().skip(1).filter(|arg| arg != "--bench").collect();
    if let Some(folder) = args.iter().find_map(|arg| arg.strip_prefix("child=")) {
        return child(Path::new(folder));
    }
    if let Some(folder) = args.iter().find_map(|arg| arg.strip_prefix("memory=")) {
        let before = peak_mib();
        let kept = built(Path::new(folder));
        println!("  peak {:.0} MiB with the catalogue of one build ({before:.0} before)", peak_mib());
        return drop(kept);
    }
    let sizes: Vec<u32> = args.iter().filter_map(|arg| arg.parse().ok()).collect();
    let sizes = if sizes.is_empty() { SIZES.to_vec() } else { sizes };
    let mut per_node = Vec::new();
    for size in sizes {
        let folder = tempfile::tempdir().expect("folder");
        let made = Command::new("python3")
            .arg(Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/conformance/suil/gen.py"))
            .args(["--nodes", &size.to_string(), "--no-stubs", "--out"])
            .arg(folder.path())
            .status()
            .expect("python3");
        assert!(made.success());
        println!("{size} nodes");
        if let Some(other) = args.iter().find_map(|arg| arg.strip_prefix("against=")) {
            compare_programs(folder.path(), &Path::new(other).canonicalize().expect("the other suil"));
            continue;
        }
        let text = ["child", "memory"].map(|mode| itself(mode, folder.path())).concat();
        print!("{text}");
        let build =
            text.lines().find_map(|line| line.strip_prefix("  build ")?.split_whitespace().next()?.parse::<f64>().ok());
        per_node.extend(build.map(|ms| (size, ms / f64::from(size))));
    }
    if let [(small, first), .., (large, last)] = per_node.as_slice() {
        println!("a node of {large} costs {:.2} x a node of {small} (1 is linear)", last / first);
    }
}

/// Compares the processor times of two programs for commands that build the whole catalogue, in turns.
fn compare_programs(folder: &Path, other: &Path) {
    for command in [&["validate"][..], &["config", "--merged", "--node", "*"]] {
        let measure = |program: &Path| {
            let before = time_of_children();
            let ended =
                Command::new(program).args(command).current_dir(folder).stdout(Stdio::null()).output().expect("suil");
            assert!(ended.status.success(), "{}", String::from_utf8_lossy(&ended.stderr));
            time_of_children().saturating_sub(before)
        };
        let rounds: Vec<[Duration; 2]> =
            (0..2 * ROUNDS).map(|_| [Path::new(env!("CARGO_BIN_EXE_suil")), other].map(measure)).collect();
        let [own, others] =
            [0, 1].map(|side| rounds.iter().map(|round| ms(round[side])).sum::<f64>() / rounds.len() as f64);
        println!("  suil {}: {own:.0} ms, the other {others:.0} ms, {:.2} x", command.join(" "), own / others);
    }
}

/// Returns the processor time of all child processes that have ended, in steps of 10 ms.
fn time_of_children() -> Duration {
    let stat = std::fs::read_to_string("/proc/self/stat").expect("stat");
    // After the name of the program, cutime and cstime are the 14th and 15th field.
    let fields = stat.rsplit(')').next().unwrap_or_default().split_whitespace().skip(13).take(2);
    Duration::from_millis(fields.map(|ticks| 10 * ticks.parse::<u64>().expect("ticks")).sum())
}

/// Returns the output of another process of this benchmark.
fn itself(mode: &str, folder: &Path) -> String {
    let output = Command::new(std::env::current_exe().expect("itself"))
        .arg(format!("{mode}={}", folder.display()))
        .stderr(Stdio::inherit())
        .output()
        .expect("itself");
    assert!(output.status.success());
    String::from_utf8_lossy(&output.stdout).into_owned()
}

fn child(folder: &Path) {
    let baseline = best(|| {
        std::hint::black_box(read_and_hash(folder));
    });
    let build = best(|| {
        std::hint::black_box(built(folder));
    });
    let (_workspace, catalogue) = built(folder);
    let vault = Vault::new(None, Mask::new());
    let shown = timed(|| {
        for entry in &catalogue.entries {
            std::hint::black_box(entry.public(&vault).expect("public"));
        }
    });
    println!("  read and hash the same files {:.1} ms", ms(baseline));
    println!("  build {:.1} ms, {:.2} x reading and hashing", ms(build), build.as_secs_f64() / baseline.as_secs_f64());
    println!("  every entry expanded and made public, one by one: {:.1} ms", ms(shown));
}

fn built(folder: &Path) -> (Workspace, Catalogue) {
    let workspace = Workspace::open(folder).expect("workspace");
    let catalogue = Catalogue::build(&workspace, &NodeSelection::default()).expect("catalogue");
    (workspace, catalogue)
}

fn read_and_hash(folder: &Path) -> usize {
    let mut count = 0;
    let mut open = vec![folder.to_owned()];
    while let Some(next) = open.pop() {
        for entry in std::fs::read_dir(next).expect("folder") {
            let entry = entry.expect("entry");
            if entry.file_type().expect("type").is_dir() {
                open.push(entry.path());
            } else {
                count += digest::sha256(&std::fs::read(entry.path()).expect("file")).len();
            }
        }
    }
    count
}

/// Returns the processor time of this thread.
fn on_processor() -> Duration {
    let stat = std::fs::read_to_string("/proc/thread-self/schedstat").expect("schedstat");
    Duration::from_nanos(stat.split_whitespace().next().and_then(|ns| ns.parse().ok()).expect("nanoseconds"))
}

fn timed(work: impl FnOnce()) -> Duration {
    let start = on_processor();
    work();
    on_processor().saturating_sub(start)
}

fn best(mut work: impl FnMut()) -> Duration {
    (0..ROUNDS).map(|_| timed(&mut work)).min().unwrap_or_default()
}

fn ms(time: Duration) -> f64 {
    time.as_secs_f64() * 1000.0
}

/// Returns the most memory that this process has used.
fn peak_mib() -> f64 {
    let status = std::fs::read_to_string("/proc/self/status").unwrap_or_default();
    let line = status.lines().find_map(|line| line.strip_prefix("VmHWM:"));
    line.and_then(|line| line.split_whitespace().next()?.parse::<f64>().ok()).unwrap_or_default() / 1024.0
}

//! Measures how the processor time of a plan grows with its resources: 3,000 and 30,000 files on this machine, first
//! all missing and then all present. `cargo bench --bench large_plan` fails if a ratio is above 12.
//!
//! The time is that of suil and of the shell that reads the facts. `-- against=PROGRAM` measures another suil.
#![allow(clippy::print_stdout, clippy::disallowed_methods, reason = "a benchmark measures, starts and prints")]

use std::fs;
use std::path::Path;
use std::process::{Command, Stdio};

const COUNTS: [usize; 2] = [3_000, 30_000];
const HIGHEST_RATIO: f64 = 12.0;
const ROUNDS: usize = 3;

const MAIN: &str = r#"
def resources(config):
    files = [file("%s/f%d" % (config.folder, n), content = "%d\n" % n) for n in range(config.count)]
    return files + [command("react", run = "true", triggered_by = files)]
"#;

fn main() {
    let other = std::env::args().find_map(|arg| arg.strip_prefix("against=").map(str::to_owned));
    let program = other.unwrap_or_else(|| env!("CARGO_BIN_EXE_suil").to_owned());
    let mut is_linear = true;
    for (state, is_present) in [("missing", false), ("present", true)] {
        let [few, many] = COUNTS.map(|count| {
            let folder =
                suil_base::core::file::create_temporary_folder(&std::env::temp_dir(), "plan").expect("a folder");
            write_workspace(folder.path(), count, is_present);
            (0..ROUNDS).map(|_| measure_plan(&program, folder.path())).fold(f64::MAX, f64::min)
        });
        println!("files {state}: {few:.2} s and {many:.2} s, {:.1} x (best of {ROUNDS})", many / few);
        is_linear &= many / few <= HIGHEST_RATIO;
    }
    assert!(is_linear, "ten times the files take more than {HIGHEST_RATIO} times as long");
}

fn write_workspace(root: &Path, count: usize, is_present: bool) {
    let write = |path: &str, text: &str| {
        fs::create_dir_all(root.join(path).parent().expect("a parent")).expect("a folder");
        fs::write(root.join(path), text).expect("a file");
    };
    write(
        "data/common.yaml",
        "deployment: {transport: local, sudo: no}\nhierarchy: [\"roles/{role}.yaml\", \"nodes/{node}.yaml\"]\n",
    );
    let data = format!("modules: [many]\nmany: {{count: {count}, folder: {}/node}}\n", root.display());
    write("data/nodes/here.yaml", &data);
    write("modules/many/code/main.star", MAIN);
    write("node/other", "");
    (0..count).filter(|_| is_present).for_each(|n| write(&format!("node/f{n}"), &format!("{n}\n")));
}

fn measure_plan(program: &str, workspace: &Path) -> f64 {
    let before = read_child_seconds();
    let mut plan = Command::new(program);
    plan.args(["plan", "--node", "here"]).current_dir(workspace).stdout(Stdio::null());
    assert!(plan.status().expect("suil runs").success());
    read_child_seconds() - before
}

/// The user and system time of all ended children, which Linux counts in hundredths of a second.
fn read_child_seconds() -> f64 {
    let stat = fs::read_to_string("/proc/self/stat").expect("Linux");
    let fields = stat.rsplit(')').next().unwrap_or_default().split_whitespace();
    fields.skip(13).take(2).filter_map(|ticks| ticks.parse::<f64>().ok()).sum::<f64>() / 100.0
}

//! Tests that a large file arrives unchanged, and that suil needs little memory for it.

use crate::common::clock::let_time_pass;
use crate::common::fleet::{FleetWorkspace, run_on_node};
use std::fs;
use std::io::Write;
use std::process::Stdio;
use std::time::Duration;

#[test]
#[ignore = "needs the fleet"]
fn a_file_of_200_mb_arrives_verified_in_less_than_32_mib_of_memory() {
    let workspace = FleetWorkspace::new(&["debian1"]);
    workspace.role("modules: [big]\n");
    workspace.module(
        "big",
        "Config = schema()\n",
        "def resources(config):\n    return [file(\"/opt/big.bin\", source = \"big.bin\")]\n",
    );
    run_on_node("debian1", "rm -f /opt/big.bin");
    let path = workspace.path().join("modules/big/files/big.bin");
    fs::create_dir_all(path.parent().expect("a parent")).expect("a folder");
    let mut file = fs::File::create(&path).expect("a file");
    let mut state: u64 = 88172645463325252;
    for _ in 0..200 {
        let mut block = Vec::with_capacity(1_000_000);
        while block.len() < 1_000_000 {
            state ^= state << 13;
            state ^= state >> 7;
            state ^= state << 17;
            block.extend_from_slice(&state.to_le_bytes());
        }
        file.write_all(&block).expect("a block");
    }
    drop(file);
    let child = workspace
        .command(&["apply", "--node", "debian1", "--confirm"])
        .stdout(Stdio::null())
        .stderr(Stdio::piped())
        .spawn()
        .expect("suil starts");
    let status = format!("/proc/{}/status", child.id());
    let mut peak = 0;
    while let Ok(text) = fs::read_to_string(&status) {
        let read = |name: &str| {
            let line = text.lines().find(|line| line.starts_with(name))?;
            line.split_whitespace().nth(1)?.parse::<u64>().ok()
        };
        let (Some(all), Some(program)) = (read("VmHWM:"), read("RssFile:")) else { break };
        // The pages of the program file do not count: an unoptimised program has about 60 MiB of them.
        peak = peak.max(all.saturating_sub(program));
        let_time_pass(Duration::from_millis(20));
    }
    let output = child.wait_with_output().expect("an end");
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
    let wanted = suil_base::core::digest::sha256_reader(fs::File::open(&path).expect("a file")).expect("a digest").1;
    assert_eq!(run_on_node("debian1", "sha256sum </opt/big.bin").split_whitespace().next(), Some(&*wanted));
    assert!(peak > 0 && peak < 32 * 1024, "the peak was {peak} KiB");
    run_on_node("debian1", "rm -f /opt/big.bin");
}

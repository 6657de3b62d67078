//! Runs the start of `tests/fleet/fleet` in a network namespace of its own, as the container of a job has one.

use crate::common::{files::write_program, processes::CommandOutput, sandbox::Sandbox, terraform_tree::assert_says};
use std::process::Command;

#[test]
#[ignore = "needs root"]
fn the_fleet_skips_a_limit_that_only_the_host_can_set() {
    let sandbox = Sandbox::new();
    // No proxy starts, and the build ends at its first program.
    for name in ["apt-cacher-ng", "dpkg-deb"] {
        write_program(&sandbox.path().join("bin").join(name), "#!/bin/sh\nexit 1\n");
    }

    let mut command = Command::new("unshare");
    command.args(["--net", "sh", "-c", "tests/fleet/fleet build; ip -brief address show small0"]);
    command.current_dir(env!("CARGO_MANIFEST_DIR"));
    command.env("PATH", format!("{}/bin:{}", sandbox.path().display(), std::env::var("PATH").expect("PATH")));
    command.env("FLEET_DIR", sandbox.path().join("fleet")).env("FLEET_BRIDGE", "small0").env("FLEET_NET", "10.77");

    let output: CommandOutput = command.output().expect("unshare starts").into();
    assert_says(
        &output,
        &[
            "skipped the limit net.ipv4.neigh.default.gc_thresh1",
            "building the debian rootfs",
            "10.77.0.1/16",
            "!sysctl:",
        ],
    );
}

//! Tests that the journal survives a reboot, and that an undo holds after the next one.

use super::Machine;

const ROLE: &str = "modules: [ssh, firewall, accounts, machine]
ssh: {password_login: no, options: {MaxAuthTries: '4'}}
accounts: {users: [{name: kim, groups: [adm]}]}
";

const MACHINE: &str = r#"
def resources(config):
    return [
        hostname("changed"),
        sysctl("vm.swappiness", value = "7"),
        kernel_module("dummy"),
        directory("/srv/scratch"),
        mount("/srv/scratch", source = "scratch", type = "tmpfs"),
        swap("/swapfile", size = "16M"),
        service("cron", running = False, enabled = False),
    ]
"#;

const STATE: &str = "systemctl is-system-running --wait; hostname; cat /proc/sys/vm/swappiness /proc/swaps; grep -c '^dummy ' /proc/modules
findmnt -n /srv/scratch; ls /swapfile 2>&1; systemctl is-active cron nftables; nft list ruleset; sshd -T | grep maxauthtries; ss -Hltn | sort
cd /etc; find . -type f ! -name '*-' ! -name .pwd.lock ! -path './lvm/*' -exec md5sum '{}' + | sort -k 2";

#[test]
#[ignore = "needs a virtual machine"]
fn a_run_is_undone_after_a_reboot_and_stays_undone() {
    let machine = Machine::fresh();
    machine
        .run("command -v nft || DEBIAN_FRONTEND=noninteractive apt-get -qy --no-install-recommends install nftables");
    machine.workspace.module("machine", "Config = schema()\n", MACHINE);
    let before = machine.run(STATE);
    machine.apply(ROLE, 0);
    machine.reboot();
    assert_eq!(machine.run("hostname; cat /proc/sys/vm/swappiness"), "changed\n7\n");
    let undone =
        machine.control("net", &[env!("CARGO_BIN_EXE_suil"), "undo", "--node", "vm", "--confirm"]).expect(0).stdout;
    let expect_earlier_state = |when: &str| {
        let now = machine.run(STATE);
        let only = |one: &str, other: &str| Vec::from_iter(one.lines().filter(|line| !other.contains(line))).join("\n");
        assert!(now == before, "{when}; lost:\n{}\nnew:\n{}\n{undone}", only(&before, &now), only(&now, &before));
    };
    expect_earlier_state("after the undo");
    machine.reboot();
    expect_earlier_state("after the reboot");
}

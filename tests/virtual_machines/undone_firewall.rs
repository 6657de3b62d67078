//! Tests that a run of `firewall` that fails leaves the earlier firewall, also for the next boot.

use super::Machine;

/// The port of sshd is always open in the chain `input`, so this rule opens a chain of its own.
const WRONG_RULE: &str = "modules: [firewall]\nfirewall:\n  extra: \"}\\nchain early {\\n\
                          type filter hook input priority -1\\nct state new tcp dport 22 tcp flags syn drop\"\n";

/// Applies each role, which must fail with these words, and compares `state` at once and after a boot.
fn assert_unchanged(machine: &Machine, state: &str, roles: &[(&str, &str)]) {
    let before = machine.run(state);
    for (role, words) in roles {
        let error = machine.apply(role, 1).stderr;
        assert!(error.contains(words), "{error}");
        assert_eq!(machine.run(state), before, "{error}");
    }
    machine.reboot();
    assert_eq!(machine.run(state), before, "after a boot");
}

#[test]
#[ignore = "needs a virtual machine"]
fn a_wrong_rule_gives_way_to_the_earlier_rules() {
    let machine = Machine::fresh();
    machine.apply("modules: [firewall]\nfirewall: {allow: [{port: 443}]}\n", 0);
    assert_unchanged(&machine, "nft list table inet suil; cat /etc/nftables.conf", &[(WRONG_RULE, "were undone")]);
}

#[test]
#[ignore = "needs a virtual machine"]
fn ufw_stays_until_a_run_succeeds() {
    let machine = Machine::fresh();
    machine.run("DEBIAN_FRONTEND=noninteractive apt-get -qy install ufw && ufw allow 22/tcp && ufw --force enable");
    let code = "def resources(config):\n    return [sudoer('zz-shut', rule = 'deploy ALL=(ALL:ALL) !ALL')]\n";
    machine.workspace.module("shut", "Config = schema()\n", code);
    let roles = [
        ("modules: [firewall]\nfirewall: {extra: ip protocol vrrp acept}\n", "syntax error"),
        (WRONG_RULE, "were undone"),
        ("modules: [firewall, shut]\n", "were undone"),
    ];
    let state = "iptables -S | sort; nft list tables inet; systemctl is-enabled nftables; cat /etc/ufw/ufw.conf";
    assert_unchanged(&machine, state, &roles);
    machine.apply("modules: [firewall]\n", 0);
    assert_eq!(machine.run("ufw status; nft list tables inet"), "Status: inactive\ntable inet suil\n");
}

//! Tests that wrong settings of `network` are gone from the kernel, the daemon and the next boot.

use super::Machine;
use super::network::{RIGHT, build_role, remove_installer_settings};

const WRONG_GATEWAY: &str = "eth0: {addresses: [10.78.1.10/24], gateway: 10.78.1.254}, \
                             br0: {bridge: {interfaces: [eth1]}, addresses: [10.20.0.5/24]}";
const STATE: &str = "ls /sys/class/net; ip -4 -br addr; ip route | cut -d' ' -f1-5; \
                     grep -rs 10.78.1 /etc/network /etc/netplan /etc/NetworkManager /etc/systemd/network \
                     /run/systemd/network | sort";

/// Returns a machine whose address comes only from suil's settings for this backend.
fn configure_machine(backend: &str) -> Machine {
    let machine = Machine::fresh();
    remove_installer_settings(&machine);
    machine.apply(&build_role(backend, RIGHT), 0);
    machine
}

/// Applies each of the wrong settings. Checks the earlier state at once, after the cable was out, and after a boot.
fn assert_undone(machine: &Machine, backend: &str, wrong: &[&str]) {
    let before = machine.run(STATE);
    for interfaces in wrong {
        let error = machine.apply(&build_role(backend, interfaces), 1).stderr;
        assert!(error.contains("were undone"), "{error}");
        assert_eq!(machine.run(STATE), before, "{error}");
    }
    for cable in ["off", "on"] {
        machine.control("monitor", &["set_link", "n0", cable]).expect(0);
        // Long enough for the network manager to react to the cable.
        crate::common::clock::let_time_pass(std::time::Duration::from_secs(12));
    }
    assert_eq!(machine.run(STATE), before, "after the cable was out");
    machine.reboot();
    assert_eq!(machine.run(STATE), before, "after a boot");
}

#[test]
#[ignore = "needs a virtual machine"]
fn ifupdown_forgets_settings_that_fail_a_wrong_address_and_a_wrong_gateway() {
    let missing_member = "br0: {bridge: {interfaces: [eth9]}, addresses: [10.78.1.10/24], gateway: 10.78.1.1}";
    let wrong_address = "eth0: {addresses: [10.78.1.100/24], gateway: 10.78.1.1}";
    assert_undone(&configure_machine("ifupdown"), "ifupdown", &[missing_member, wrong_address, WRONG_GATEWAY]);
}

#[test]
#[ignore = "needs a virtual machine"]
fn networkd_forgets_a_wrong_gateway() {
    assert_undone(&configure_machine("networkd"), "networkd", &[WRONG_GATEWAY]);
}

#[test]
#[ignore = "needs a virtual machine"]
fn netplan_forgets_a_wrong_gateway() {
    assert_undone(&configure_machine("netplan"), "netplan", &[WRONG_GATEWAY]);
}

#[test]
#[ignore = "needs a virtual machine"]
fn network_manager_forgets_a_wrong_gateway() {
    assert_undone(&configure_machine("networkmanager"), "networkmanager", &[WRONG_GATEWAY]);
}

#[test]
#[ignore = "needs a virtual machine"]
fn dhcp_comes_back_after_a_wrong_first_run() {
    let bridge = "br0: {bridge: {interfaces: [eth0]}, addresses: [10.78.1.100/24]}";
    assert_undone(&Machine::fresh(), "ifupdown", &[bridge]);
}

//! Each session arrives at the machine that ssh would reach, and modules know how it arrived.

use super::ssh_sandbox::{SshSandbox, expect_failure, run_to_end};
use crate::common::files::write_file;

const ONE_KEY: &str = "client 'HostKeyAlias any'; echo any $(cat host.pub) >known";

/// The address and port at which a session with `node` arrives.
fn find_arrival(sandbox: &SshSandbox) -> String {
    let output = sandbox.run("node", "echo ${SSH_CONNECTION#* * }").expect(0).stdout;
    output.lines().nth(1).expect("a line").to_owned()
}

#[test]
#[ignore = "needs ssh and sshd"]
fn names_that_ssh_rewrites_lead_to_their_own_addresses() {
    let mut sandbox = SshSandbox::new(ONE_KEY);
    for host in ["127.0.0.2", "127.0.0.3"] {
        sandbox.listen(host, sandbox.port);
    }
    sandbox.shell(
        r#"sed -i /^HostName/d all_config
        for n in 2 3; do echo "deployment: {ssh_host: $(id -un)@127.0.0.$n}" >>data/nodes/node$n.yaml; done"#,
    );
    let output = sandbox.run("node?", "set -- $SSH_CONNECTION; echo $3").expect(0).stdout;
    assert!(output.contains("node2\n127.0.0.2\n") && output.contains("node3\n127.0.0.3\n"), "{output}");
}

#[test]
#[ignore = "needs ssh and sshd"]
fn a_kept_connection_is_not_used_after_the_configuration_has_changed() {
    let mut sandbox = SshSandbox::new(&format!("{ONE_KEY}; data 'ssh_persist: 60s'"));
    let (port, other) = (sandbox.listen("127.0.0.2", sandbox.port), sandbox.listen("127.0.0.2", 0));
    for (change, arrival, logins) in [
        ("", format!("127.0.0.1 {port}"), 1),
        ("", format!("127.0.0.1 {port}"), 1),
        ("client 'HostName 127.0.0.2'", format!("127.0.0.2 {port}"), 2),
        (&format!("client 'Host node' 'Port {other}'"), format!("127.0.0.2 {other}"), 3),
        ("client 'ProxyJump gate'", format!("127.0.0.2 {other}"), 5),
        (&format!("client 'Host gate' 'Port {other}'"), format!("127.0.0.2 {other}"), 7),
    ] {
        sandbox.shell(change);
        assert_eq!(
            (find_arrival(&sandbox), sandbox.find_in_log("Accepted publickey").len()),
            (arrival, logins),
            "{change}"
        );
    }
    run_to_end(&mut sandbox.suil(&["ssh", "node", "--", "true"])).expect(0);
    assert_eq!(sandbox.find_in_log("Accepted publickey").len(), 7, "`suil ssh` uses the kept connection");
}

#[test]
#[ignore = "needs ssh and sshd"]
fn a_master_of_the_user_is_not_used_if_the_data_leads_elsewhere() {
    let mut sandbox = SshSandbox::new(&format!("{ONE_KEY}; open_master"));
    let other = sandbox.listen("127.0.0.1", 0);
    let proxy = format!("ssh_options: ['ProxyCommand=ssh -S none -W 127.0.0.1:{other} gate']");
    for setting in [format!("ssh_port: {other}"), proxy] {
        write_file(sandbox.path(), "data/nodes/node.yaml", &format!("role: web\ndeployment: {{{setting}}}\n"));
        assert_eq!(find_arrival(&sandbox), format!("127.0.0.1 {other}"), "{setting}");
    }
}

#[test]
#[ignore = "needs ssh and sshd"]
fn a_silent_master_of_the_user_is_passed_over_and_stays() {
    let sandbox = SshSandbox::new("open_master; data 'connect_timeout: 6s'");
    let master = sandbox.shell("ssh -O check node 2>&1 | tr -dc 0-9");
    sandbox.shell(&format!("kill -STOP {master}"));
    let output = sandbox.run("node", "true");
    sandbox.shell(&format!("kill -CONT {master}; ssh -O check node"));
    output.expect(0);
}

#[test]
#[ignore = "needs ssh and sshd"]
fn different_addresses_of_one_machine_are_refused() {
    let sandbox = SshSandbox::new("echo \"deployment: {ssh_host: $(id -un)@node}\" >>data/nodes/node3.yaml");
    let refusal = run_to_end(&mut sandbox.suil(&["plan", "--role", "web"])).expect(3).stderr;
    assert!(refusal.contains("nodes `node` and `node3` are the same machine"), "{refusal}");
}

#[test]
#[ignore = "needs ssh and sshd"]
fn modules_get_the_real_user_and_the_port_of_arrival() {
    let sandbox = SshSandbox::new("echo 'modules: [login]' >data/roles/web.yaml");
    let code = "def resources(config):\n    if not config.suil.ssh_user:\n        fail('no user')\n    \
        return [file('/tmp/login-%s-%d' % (config.suil.ssh_user, config.suil.ssh_port), content = '')]\n";
    write_file(sandbox.path(), "modules/login/code/main.star", code);
    let want = sandbox.shell("printf /tmp/login-%s-%s $(id -un) $PORT");
    // A forwarded port: suil dials 2201, and arrives at another one.
    let forward = r#"data 'ssh_port: 2201'; client 'Host node' "ProxyCommand ssh -W 127.0.0.1:$PORT gate""#;
    let earlier_facts = "sed -i /ssh_/d facts/node/suil.yaml";
    for change in [ONE_KEY, earlier_facts, forward] {
        sandbox.shell(change);
        for args in [&["apply", "--node", "node", "--dry-run"][..], &["explain", "--resource", "node"]] {
            let output = run_to_end(&mut sandbox.suil(args)).expect(0).stdout;
            assert!(output.contains(&want), "{change}: {output}");
        }
    }
}

#[test]
#[ignore = "needs ssh and sshd"]
fn messages_name_the_address_and_user_of_the_ssh_configuration() {
    let sandbox = SshSandbox::new("client 'User no-such-user'");
    expect_failure(sandbox.run("node", "true"), &["the login as `no-such-user@node`"]);
    sandbox.shell("known other");
    expect_failure(sandbox.run("node", "true"), &[&format!("host key of 127.0.0.1:{} has changed", sandbox.port)]);
}

//! The built-in client accepts nothing that ssh refuses, and names what it cannot do.

use super::ssh_sandbox::{SshSandbox, expect_failure, run_to_end};

const DATA: &str = r#"data "ssh_host: $(id -un)@127.0.0.1" "ssh_port: $PORT" "ssh_key: $PWD/id"
mkdir .ssh; ln -s ../known .ssh/known_hosts"#;

fn create_sandbox(setup: &str) -> SshSandbox {
    SshSandbox::new(&format!("{DATA}\ndata 'transport: russh'\n{setup}"))
}

#[test]
#[ignore = "needs ssh and sshd"]
fn it_is_the_default_only_without_ssh() {
    let sandbox = SshSandbox::new(DATA);
    sandbox.run("node", "true").expect(0);
    run_to_end(sandbox.suil(&["run", "--node", "node", "--", "true"]).env("PATH", sandbox.path())).expect(0);
    let clients = sandbox.find_in_log("remote software version ");
    assert!(matches!(&clients[..], [a, b] if a.starts_with("OpenSSH") && b.starts_with("russh")), "{clients:?}");
}

#[test]
#[ignore = "needs ssh and sshd"]
fn each_refusal_names_its_cause_without_a_retry() {
    for (setup, text) in [
        ("key ecdsa ecdsa; known ecdsa; accept_new", "has changed"),
        ("host_key rsa 2048", "cannot verify RSA host keys"),
        ("host_key rsa 2048; : >known; accept_new", "cannot verify RSA host keys"),
        ("key rsa rsa 2048; known rsa; accept_new", "cannot verify RSA host keys"),
        ("host_certificate '127.0.0.*'; accept_new", "cannot verify host certificates"),
        ("chmod 644 id", "chmod 600"),
        ("lock_key", "ssh-add"),
        (r#"printf 'f\374r\n' >banner; server "Banner $PWD/banner""#, "banner is not UTF-8"),
        ("data 'ssh_options: [UserKnownHostsFile=/proc/known]'; accept_new", "cannot add a host key to"),
        (
            r#"known other; known_with_space; accept_new; data 'ssh_options: UserKnownHostsFile=~/new "~/my files/known"'"#,
            "has changed",
        ),
    ] {
        let sandbox = create_sandbox(setup);
        expect_failure(sandbox.run("node", "true"), &[text]);
        assert!(sandbox.find_in_log("Connection from").len() <= 1, "{setup}");
    }
}

#[test]
#[ignore = "needs ssh and sshd"]
fn a_known_rsa_key_beside_another_one_does_no_harm() {
    let setup = r#"cp known first; key rsa rsa 2048; server "HostKey $PWD/rsa"; known rsa; cat first >>known"#;
    create_sandbox(setup).run("node", "true").expect(0);
}

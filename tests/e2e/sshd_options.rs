//! Tests the settings that the stock module `ssh` gives a real sshd, as `sshd -T` reports them.

use crate::common::fleet::{FleetWorkspace, run_on_node};

const NODE: &str = "debian5";

fn workspace(options: &str) -> FleetWorkspace {
    let workspace = FleetWorkspace::new(&[NODE]);
    workspace.role(&format!("modules: [ssh]\nssh:\n  password_login: no\n{options}"));
    workspace
}

fn effective(options: &str) -> String {
    run_on_node(NODE, &format!("sshd -T | grep -E '^({options}) '"))
}

#[test]
#[ignore = "needs the fleet"]
fn lists_that_sshd_adds_up_have_only_what_the_data_name() {
    let more = "printf 'allowusers=*\\nMatch User bob\\nAllowUsers anna\\n' >/etc/ssh/sshd_config.d/60-image.conf; \
                mkdir /etc/ssh/more; printf '  Port \"2200\"\\nDenyUsers x\\n' >/etc/ssh/more/a.conf; \
                printf 'Include more/*.conf\\nPort 22\\nMatch Group x\\nAllowUsers root\\n' >>/etc/ssh/sshd_config";
    run_on_node(NODE, more);
    let workspace =
        workspace("  port: [22]\n  allow_users: [anna, root]\n  options: {Subsystem: sftp internal-sftp}\n");
    workspace.suil(&["apply", "--node", NODE, "--confirm"]).expect(0);
    assert_eq!(
        effective("port|allowusers|denyusers|subsystem"),
        "port 22\nallowusers anna\nallowusers root\nallowusers deploy\ndenyusers x\nsubsystem sftp internal-sftp\n"
    );
    // A list in a `Match` block does not apply to all users, so it stays.
    assert_eq!(run_on_node(NODE, "tail -n 1 /etc/ssh/sshd_config"), "AllowUsers root\n");
    workspace.suil(&["apply", "--node", NODE, "--confirm"]).expect(0);
    assert_eq!(workspace.outcome(NODE), "nothing to do");

    run_on_node(NODE, "printf 'Match User bob\\nAllowUsers bob\\n' >/etc/ssh/sshd_config.d/60-image.conf");
    let wider = workspace.suil(&["apply", "--node", NODE, "--confirm"]).expect(1);
    assert!(wider.stderr.contains("60-image.conf:2: `allowusers bob` for `Match User bob`"), "{}", wider.stderr);

    run_on_node(NODE, "echo 'ListenAddress 0.0.0.0:2201' >/etc/ssh/sshd_config.d/60-image.conf");
    let kept = workspace.suil(&["apply", "--node", NODE, "--confirm"]).expect(1);
    assert!(
        kept.stderr.contains("60-image.conf:1: `ListenAddress 0.0.0.0:2201` keeps another port"),
        "{}",
        kept.stderr
    );
}

#[test]
#[ignore = "needs the fleet"]
fn lines_that_sshd_reads_before_those_of_suil_do_not_win() {
    let earlier = "sed -i '1i PasswordAuthentication yes' /etc/ssh/sshd_config; \
                   echo 'PermitRootLogin yes' >/etc/ssh/sshd_config.d/00-image.conf";
    run_on_node(NODE, earlier);
    let workspace = workspace("  root_login: prohibit-password\n");
    workspace.suil(&["apply", "--node", NODE, "--confirm"]).expect(0);
    assert_eq!(
        effective("permitrootlogin|passwordauthentication"),
        "permitrootlogin without-password\npasswordauthentication no\n"
    );
    workspace.suil(&["apply", "--node", NODE, "--confirm"]).expect(0);
    assert_eq!(workspace.outcome(NODE), "nothing to do");
}

/// Ubuntu's default: systemd listens, on the addresses that a generator reads from sshd_config.
const SOCKET: &str = r#"
mkdir -p /etc/systemd/system-generators /etc/systemd/system/ssh.service.requires
cat >/etc/systemd/system-generators/addresses <<'END'
#!/bin/sh
mkdir -p "$1/ssh.socket.d"
{
	printf '[Socket]\nFreeBind=yes\nBindIPv6Only=ipv6-only\nListenStream=\n'
	/usr/sbin/sshd -T | sed -n 's/^listenaddress /ListenStream=/p' | sort -u
} >"$1/ssh.socket.d/addresses.conf"
END
chmod +x /etc/systemd/system-generators/addresses
ln -s /lib/systemd/system/ssh.socket /etc/systemd/system/ssh.service.requires/
systemctl daemon-reload; systemctl stop ssh; systemctl start ssh.socket ssh"#;

#[test]
#[ignore = "needs the fleet"]
fn a_new_port_is_listened_on_where_systemd_listens() {
    run_on_node(NODE, SOCKET);
    let workspace = workspace("  port: [22, 2222]\n");
    let ports = "systemctl show --property Listen --value ssh.socket | grep -o ':[0-9]* ' | sort -u | tr -d '\\n'";
    assert_eq!(run_on_node(NODE, ports), ":22 ");
    workspace.suil(&["apply", "--node", NODE, "--confirm"]).expect(0);
    assert_eq!(run_on_node(NODE, ports), ":22 :2222 ");
    workspace.suil(&["apply", "--node", NODE, "--confirm"]).expect(0);
    assert_eq!(workspace.outcome(NODE), "nothing to do");

    // suil could not connect again, so the socket must listen as before.
    workspace.role("modules: [ssh]\nssh:\n  port: [2222]\n");
    let shut = workspace.suil(&["apply", "--node", NODE, "--confirm"]).expect(1);
    assert!(shut.stderr.contains("were undone"), "{}", shut.stderr);
    assert_eq!(run_on_node(NODE, ports), ":22 :2222 ");
}

#[test]
#[ignore = "needs the fleet"]
fn a_node_with_only_the_socket_enabled_keeps_it_and_its_sshd() {
    run_on_node(NODE, "systemctl disable -q --now ssh.service; systemctl enable -q --now ssh.socket");
    for tries in [3, 4] {
        let workspace = workspace(&format!("  options: {{MaxAuthTries: {tries}}}\n"));
        workspace.apply(NODE, 0);
        workspace.apply(NODE, 0);
        assert_eq!(workspace.outcome(NODE), "nothing to do");
    }
    let state = "systemctl is-enabled ssh.service ssh.socket; journalctl -q -o cat -u ssh | grep 'Cannot bind' || :";
    assert_eq!(run_on_node(NODE, state), "disabled\nenabled\n");
}

#[test]
#[ignore = "needs the fleet"]
fn a_drop_in_of_the_socket_takes_effect_in_the_same_run() {
    run_on_node(NODE, "systemctl disable -q --now ssh.service; systemctl enable -q --now ssh.socket");
    let workspace = FleetWorkspace::new(&[NODE]);
    let unit = r#"unit("ssh.socket.d/listen.conf", content = "[Socket]\nListenStream=\nListenStream=22\nListenStream=2222\n")"#;
    workspace.write("modules/ports/code/main.star", &format!("def resources(config):\n    return [{unit}]\n"));
    workspace.role("modules: [ports, ssh]\nssh: {password_login: no, port: [22, 2222]}\n");
    workspace.apply(NODE, 0);
    assert!(run_on_node(NODE, "ss -Hltn").contains(":2222 "));
}

/// fail2ban would count each refused login, and ban the administrator who tries again.
#[test]
#[ignore = "needs the fleet"]
fn a_certain_lockout_is_undone_without_a_refused_login() {
    let workspace = FleetWorkspace::new(&[NODE]);
    workspace.role("modules: [ssh]\nssh:\n  password_login: no\n  allow_groups: [misspelt]\n");
    let said = workspace.apply(NODE, 1).stderr;
    assert!(
        said.contains("because of AllowGroups") && said.contains(".yaml:4:3") && said.contains("were undone"),
        "{said}"
    );
    let log = run_on_node(NODE, "journalctl --sync; journalctl -q -o cat -t sshd");
    assert!(log.contains("Accepted publickey") && !log.contains("not allowed"), "{log}");
}

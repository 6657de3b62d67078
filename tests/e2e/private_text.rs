//! Looks for a canary of the node's private files in the lists of takeovers, in the logs of services, and in the records.

use super::takeovers::{NODE, assert_has, start_web_service, write_module};
use crate::common::fleet::{FleetWorkspace, run_on_node};
use std::process::Command;

/// Returns all output.
#[track_caller]
fn run_without_leak(workspace: &FleetWorkspace, words: &str, exit: i32) -> String {
    let ran = workspace.suil(&Vec::from_iter(words.split(' ').chain(["--node", NODE, "-vv"]))).expect(exit);
    let output = ran.stdout + &ran.stderr;
    assert_eq!(output.lines().find(|line| line.contains("canary")), None);

    let found = Command::new("grep").args(["-rl", "canary"]).arg(workspace.path()).output().expect("grep runs");
    assert_eq!(String::from_utf8_lossy(&found.stdout), "");
    output
}

#[test]
#[ignore = "needs the fleet"]
fn a_takeover_shows_only_public_settings() {
    let workspace = start_web_service();
    run_on_node(
        NODE,
        r#"cd /etc/nginx; echo 'server { server_name a.test; expires 7d; include private; }' >conf.d/a.test.conf
        echo 'if ($http_x != "canary") { return 403; } auth_basic canary; secure_link_md5 "$uri canary";' >private; chmod 600 private
        systemctl start nginx; printf 'dsn=app:canary@tcp(db)/shop\ncanary\n' >>/etc/web/web.conf"#,
    );
    write_module(
        &workspace,
        "file('/etc/web/web.conf', content = 'port=8099', diff = False), \
         service('web', restart_on = ['file /etc/web/web.conf'], settings = 'tr = \" \" </etc/web/web.conf')",
    );
    workspace.role("modules: [web, nginx]\nnginx: {sites: [{name: a.test, root: /srv/web}]}\n");

    let plan = run_without_leak(&workspace, "plan", 0);
    assert_has(
        &plan,
        &["a.test:80 expires", "private settings, including auth_basic, if, return", "made by hand: /etc/web/web.conf"],
    );
    run_without_leak(&workspace, "plan --output json --out saved.json", 0);
    run_without_leak(&workspace, "apply --confirm", 3);
}

#[test]
#[ignore = "needs the fleet"]
fn a_log_does_not_show_an_old_secret() {
    let workspace = start_web_service();
    run_on_node(
        NODE,
        r#"echo login=canary-7f3a >>/etc/web/web.conf; chmod 600 /etc/web/web.conf; cp /etc/web/web.conf /run/earlier
        printf '%s\n' '[Service]' Type=oneshot RemainAfterExit=yes \
            'ExecStart=/bin/sh -c "echo refused; cat /etc/web/web.conf /run/earlier; journalctl --sync; test ! -e /run/down"' \
            >/etc/systemd/system/app.service; systemctl start app"#,
    );

    for diff in ["True", "False"] {
        let file = format!("file('/etc/web/web.conf', content = 'login=new\\n', mode = '0600', diff = {diff})");
        let check = "health_check('app', run = 'cat /run/earlier; false', timeout = '1s')";
        write_module(&workspace, &format!("{file}, service('app', restart_on = ['file /etc/web/web.conf']), {check}"));

        run_on_node(NODE, "touch /run/down");
        assert_has(&run_without_leak(&workspace, "apply --confirm --take-over app", 1), &["debian1: refused"]);
        run_on_node(NODE, "rm /run/down; systemctl reset-failed; systemctl start app");
    }

    // The new health check fails the run, but is no reason to undo it.
    let error = run_without_leak(&workspace, "apply --confirm --take-over app", 1);
    assert_has(&error, &["the health check `app` fails"]);
    run_on_node(NODE, "touch /run/down");
    assert_has(&run_without_leak(&workspace, "undo --confirm", 1), &["output not shown"]);
}

#[test]
#[ignore = "needs the fleet"]
fn a_log_does_not_show_the_private_files_that_suil_does_not_manage() {
    let workspace = start_web_service();
    run_on_node(
        NODE,
        r#"echo 'echo refused $API $(cut -d" " -f2 $1); journalctl --sync; test ! -e /srv/down' >/opt/app
        printf '%s\n' '[Service]' Type=oneshot RemainAfterExit=yes EnvironmentFile=/etc/app.env \
            'ExecStart=/bin/sh /opt/app /etc/app.conf' >/etc/systemd/system/app.service
        umask 077; echo API=one-canary >/etc/app.env; printf 'token two-canary\nlevel verbose' >/etc/app.conf; systemctl start app"#,
    );

    write_module(&workspace, "file('/srv/down', content = '1'), service('app', restart_on = ['file /srv/down'])");
    assert_has(&run_without_leak(&workspace, "apply --confirm", 1), &["refused ‹not shown", "› verbose"]);
}

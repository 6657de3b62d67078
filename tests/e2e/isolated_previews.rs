//! Tests that the preview of a takeover cannot write to the node, and that a failed one is never taken for "nothing changes".

use super::takeovers::{NODE, apply_with, assert_has, manage_web, start_web_service, write_module};
use crate::common::fleet::{FleetWorkspace, run_on_node};

const PRINT_SETTINGS: &str = "tr = ' ' </etc/web/web.conf";

fn manage_with_settings(workspace: &FleetWorkspace, content: &str, command: &str) {
    manage_web(workspace, content, &format!("settings = r\"\"\"{command}\n\"\"\""));
}

fn plan(workspace: &FleetWorkspace) -> String {
    let ran = workspace.suil(&["plan", "--node", NODE]).expect(0);
    ran.stderr + &ran.stdout
}

#[test]
#[ignore = "needs the fleet"]
fn a_command_that_writes_everywhere_changes_nothing() {
    let workspace = start_web_service();
    run_on_node(
        NODE,
        "mkdir '/mnt/a, b'; mount -t tmpfs own '/mnt/a, b'; echo old >/mnt/file; echo old >/mnt/source; mount --bind /mnt/source /mnt/file",
    );
    let read_node = || {
        let files = "find / /run /tmp /dev /dev/shm /mnt/a* -xdev -name written; find /srv /mnt /dev/null -printf '%p %m %u %s\\n'";
        run_on_node(NODE, &format!("{files}; hostname; sysctl net.ipv4.tcp_fin_timeout; systemctl show -p MainPID web"))
    };
    let before = read_node();

    let writes = "for folder in / /etc /var/lib /run /tmp /dev /dev/shm /mnt/a* /proc/1/root; do touch \"$folder/written\"; done
        mount -o remount,rw,bind /mnt/file; echo longer >/mnt/file; chown -R daemon /srv; rm /srv/web/*; chmod 600 /dev/null
        hostname other; echo 7 >/proc/sys/net/ipv4/tcp_fin_timeout; pkill -f http.server";
    // The second command has no answer unless it can ask systemd.
    for condition in ["true", "systemctl is-active -q web"] {
        manage_with_settings(
            &workspace,
            "port=8099\\nworkers=2",
            &format!("{writes}\n{condition} && {PRINT_SETTINGS}"),
        );
        assert_has(&plan(&workspace), &["workers  8 → 2"]);
        assert_eq!(read_node(), before, "{condition}");
    }
}

#[test]
#[ignore = "needs the fleet"]
fn without_isolation_the_command_does_not_run() {
    let workspace = start_web_service();
    run_on_node(NODE, "ln -s /bin/false /usr/local/sbin/unshare");
    manage_with_settings(&workspace, "port=8099", &format!("touch /written; {PRINT_SETTINGS}"));

    assert_has(&apply_with(&workspace, &[], 3).stdout, &["made by hand: /etc/web/web.conf", "no preview"]);
    run_on_node(NODE, "test ! -e /written");
}

#[test]
#[ignore = "needs the fleet"]
fn a_failed_preview_needs_consent() {
    let workspace = start_web_service();
    let service = "service('web', restart_on = ['file /etc/web/new'], settings = '! test -e /etc/web/new')";
    write_module(&workspace, &format!("file('/etc/web/new', content = 'new'), {service}"));
    assert_has(&apply_with(&workspace, &[], 3).stderr, &["without a preview", "fails with the new files"]);

    let service = "service('web', restart_on = ['file /etc/web/web.conf'], settings = 'cat /etc/web/web.conf')";
    write_module(&workspace, &format!("file('/etc/web/web.conf', ensure = 'absent'), {service}"));
    assert_has(&apply_with(&workspace, &[], 3).stderr, &["made by hand", "/etc/web/web.conf"]);
}

#[test]
#[ignore = "needs the fleet"]
fn a_content_is_no_format_and_a_process_id_is_no_setting() {
    let workspace = start_web_service();
    let command = format!("sh -c 'echo process_id $$'; {PRINT_SETTINGS}");
    manage_with_settings(&workspace, r"-----BEGIN\nport=8099\nworkers=-n %s 100%\\c\\n", &command);
    assert_has(&plan(&workspace), &[r"workers  8 → -n %s 100%\c\n"]);

    manage_with_settings(&workspace, r"port=8099\nworkers=8\nmore=1", &command);
    assert_eq!(apply_with(&workspace, &[], 0).stderr, "");
}

#[test]
#[ignore = "needs the fleet"]
fn a_site_of_nginx_without_a_name_is_compared() {
    let workspace = start_web_service();
    run_on_node(NODE, "systemctl start nginx");
    let plan_site = |name: &str| {
        let site = format!("{{name: '{name}', default_site: yes, root: /srv/web, aliases: ['~^w\\.test$']}}");
        workspace.role(&format!("modules: [nginx]\nnginx: {{sites: [{site}]}}\n"));
        plan(&workspace)
    };
    assert!(!plan_site("_").contains("_:80"), "the example of the package is no loss");

    for (old_name, name) in [("_", "_"), ("_", "a.test"), (r"~^w\.test$", "a.test")] {
        let site =
            format!("server {{ listen 80 default_server; server_name {old_name}; location /static {{ root /opt; }} }}");
        run_on_node(NODE, &format!("printf '%s\\n' '{site}' >/etc/nginx/sites-available/default"));
        assert_has(&plan_site(name), &[":80 location /static"]);
    }
}

#[test]
#[ignore = "needs the fleet"]
fn the_preview_has_the_effect_of_a_command() {
    let workspace = start_web_service();
    workspace.role("modules: [ssh]\n");

    for file in ["sshd_config.d/00-a.conf", "sshd_config"] {
        run_on_node(
            NODE,
            &format!("cd /etc/ssh; echo >sshd_config.d/00-a.conf; sed -i '1i PasswordAuthentication yes' {file}"),
        );
        assert_has(&workspace.apply(NODE, 3).stdout, &["passwordauthentication  yes → no"]);
        assert_eq!(run_on_node(NODE, &format!("head -n 1 /etc/ssh/{file}")), "PasswordAuthentication yes\n");
    }
}

//! Tests the kinds for SELinux and the stock modules on a machine that enforces Debian's policy.

use super::Machine;
use crate::resources::kind_contract::{ROWS, Row, find_faults, list_examples};

const STORE: &str = "/var/lib/selinux/default/active";

impl Machine {
    /// Applies a module with these resources, and returns stdout and stderr.
    fn apply_resources(&self, resources: &str, flags: &[&str], exit: i32) -> String {
        self.workspace.module(
            "app",
            "Config = schema()\n",
            &format!("def resources(config):\n    return [{resources}]\n"),
        );
        self.workspace.role("modules: [app]\n");
        let args = [&[env!("CARGO_BIN_EXE_suil"), "apply", "--node", "vm", "--confirm"], flags].concat();
        let output = self.control("net", &args).expect(exit);
        output.stdout + &output.stderr
    }

    /// Logs in with the key over this port, and returns the working folder.
    fn log_in(&self, user: &str, port: &str) -> String {
        let config = std::env::var("VM_DIR").unwrap_or_else(|_| "/var/tmp/vm".to_owned()) + "/ssh_config";
        let ssh = ["ssh", "-F", &config, "-o", "BatchMode=yes", "-l", user, "-p", port, "direct", "pwd"];
        self.control("net", &ssh).expect(0).stdout
    }
}

/// The site with `acme` keeps its temporary certificate, since the machine has no ACME server.
const NGINX_SITES: &str = r#"nginx:
  sites:
    - {name: www.example.com, aliases: [example.com], root: /srv/www, certificate: acme, redirect_to_https: yes}
    - {name: shop.example.com, root: /srv/shop/public, php: shop, max_body: 33m}
    - {name: api.example.com, upstream: ["127.0.0.5:8080", "127.0.0.6:8080"]}
"#;

const PREPARE_SITES: &str = r#"set -e
systemctl stop nginx
mkdir -p /srv/www /srv/shop/public /srv/api /etc/letsencrypt/live/www.example.com
echo www >/srv/www/index.html
echo api >/srv/api/index.html
echo '<?php echo file_put_contents("written", "x") && fsockopen("127.0.0.1", 8080) ? "shop\n" : "denied\n";' >/srv/shop/public/index.php
cd /etc/letsencrypt/live/www.example.com
openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=www.example.com -keyout privkey.pem -out fullchain.pem
printf '[Service]\nExecStart=busybox httpd -f -p 8080 -h /srv/api\n[Install]\nWantedBy=multi-user.target\n' >/etc/systemd/system/api.service
restorecon -R /etc /srv
systemctl enable --now api
useradd -m -s /bin/sh anna"#;

const ASK_SITES: &str = "getenforce; systemctl is-system-running --wait >/dev/null; rm -f /srv/shop/public/written
curl -sS --cacert /etc/letsencrypt/live/www.example.com/fullchain.pem --connect-to ::127.0.0.1: https://www.example.com/
for site in shop api; do curl -sS -H \"Host: $site.example.com\" http://127.0.0.1/; done";

#[test]
#[ignore = "needs a virtual machine"]
fn stock_modules_work_before_and_after_a_reboot() {
    let machine = Machine::enforcing();
    machine.run(PREPARE_SITES);
    let key = machine.run("cat /root/.ssh/authorized_keys");
    let users = format!(
        "[{{name: git, home: /srv/git, ssh_keys: ['{0}']}}, {{name: anna, home: /srv/anna, ssh_keys: ['{0}']}}]",
        key.trim()
    );
    let role = format!(
        "modules: [accounts, ssh, php, nginx]\nssh: {{password_login: no, port: [22, 2222]}}\nphp: {{pools: [{{name: shop}}]}}\n\
         accounts: {{users: {users}}}\n{}",
        NGINX_SITES
    );
    let plan = machine.apply(&role, 0).stdout;
    assert!(plan.contains("install policycoreutils-python-utils") && !plan.contains("type of /srv/www"), "{plan}");
    for is_rebooted in [false, true] {
        if is_rebooted {
            machine.reboot();
        }
        assert_eq!(machine.run(ASK_SITES), "Enforcing\nwww\nshop\napi\n", "{}", machine.run("dmesg | tail"));
        assert_eq!([machine.log_in("git", "2222"), machine.log_in("anna", "22")], ["/srv/git\n", "/srv/anna\n"]);
        assert_eq!(machine.run("restorecon -nvR /etc /home /srv"), "");
        let again = machine.apply(&role, 0).stdout;
        assert!(again.contains("nothing to do"), "{again}");
    }
}

#[test]
#[ignore = "needs a virtual machine"]
fn prune_restores_what_was_set_by_hand() {
    let machine = Machine::enforcing();
    machine.run(
        "set -e; DEBIAN_FRONTEND=noninteractive apt-get -qy install policycoreutils-python-utils
         mkdir -p /srv/a/uploads /srv/b /srv/c; ln -s b /srv/link
         semanage import <<END
boolean -m -1 httpd_can_sendmail
port -a -t http_port_t -p tcp 7101
port -a -t http_port_t -p tcp 7110-7119
fcontext -a -t public_content_rw_t '/srv/a/uploads(/.*)?'
fcontext -a -t public_content_t '/srv/b(/.*)?'
END
         restorecon -R /srv",
    );
    let state =
        format!("grep -h '^[^#]' {STORE}/*.local | sort; stat -c %C /srv/a /srv/a/uploads /srv/b | cut -d : -f 3");
    let before = machine.run(&state);
    let covered = "selinux_port('8443', '7111', type = 'http_port_t'), selinux_label('/var/www', type = 'httpd_sys_content_t'), \
                   selinux_port('8080', type = 'http_port_t', instead = ['http_cache_port_t']), \
                   selinux_label('/run/php', type = 'httpd_var_run_t'), selinux_boolean('httpd_can_sendmail'), \
                   selinux_label('/srv', '/srv/link', '/home/deploy', type = 'httpd_sys_content_t')";
    let output = machine.apply_resources(covered, &[], 0);
    assert!(
        output.contains("nothing to do") && output.matches("does not get the SELinux type").count() == 3,
        "{output}"
    );
    let changed = "selinux_boolean('httpd_can_sendmail', value = False), selinux_port('7101', type = 'redis_port_t'), \
                   selinux_label('/srv/a', '/srv/b', '/srv/c', type = 'httpd_sys_content_t')";
    machine.apply_resources(changed, &[], 0);
    let labels = machine.run("stat -c %C /srv/a /srv/a/uploads /srv/b | cut -d : -f 3");
    assert_eq!(labels, "httpd_sys_content_t\npublic_content_rw_t\nhttpd_sys_content_t\n");
    machine.run("semanage fcontext -m -t samba_share_t '/srv/c(/.*)?'");
    machine.apply_resources("", &["--prune"], 0);
    let after = machine.run(&state);
    let (later, rest): (Vec<&str>, Vec<&str>) = after.lines().partition(|line| line.contains("samba_share_t"));
    assert_eq!((later.len(), rest), (1, before.lines().collect()));
}

#[test]
#[ignore = "needs a virtual machine"]
fn a_failed_service_shows_its_denials_and_new_paths_have_their_labels() {
    let machine = Machine::enforcing();
    let site = "file('/etc/nginx/conf.d/a.conf', content = 'server { listen 7102; }')";
    let error = machine.apply_resources(
        &format!("{site}, service('nginx', restart_on = ['file /etc/nginx/conf.d/a.conf'])"),
        &[],
        1,
    );
    assert!(error.contains("SELinux denied { name_bind } for comm=\"nginx\" src=7102"), "{error}");
    machine.apply_resources("timezone('Europe/Paris'), directory('/srv/shop/www/a/b')", &[], 0);
    assert_eq!(machine.run("restorecon -nvR /etc /home /srv"), "");
}

#[test]
#[ignore = "needs a virtual machine"]
fn the_port_of_sshd_is_checked_and_keeps_its_type() {
    let machine = Machine::enforcing();
    machine.run("systemd-run -q busybox httpd -f -p 2223");
    let error = machine.apply("modules: [ssh]\nssh: {password_login: no, port: [22, 2223]}\n", 1).stderr;
    assert!(error.contains("another program listens on port 2223"), "{error}");
    let output = machine.apply_resources("", &["--prune"], 0);
    assert!(output.contains("sshd needs it"), "{output}");
    machine.run(&format!("grep 2223.*ssh_port_t {STORE}/ports.local"));
}

#[test]
#[ignore = "needs a virtual machine"]
fn the_kinds_keep_the_first_rows_of_the_contract() {
    check_kinds(&ROWS[..3]);
}

#[test]
#[ignore = "needs a virtual machine"]
fn the_kinds_keep_the_other_rows_of_the_contract() {
    check_kinds(&ROWS[3..6]);
}

#[test]
#[ignore = "needs a virtual machine"]
fn the_kinds_keep_the_undo_row_of_the_contract() {
    check_kinds(&ROWS[6..]);
}

fn check_kinds(rows: &[(&str, Row)]) {
    let faults = find_faults(&Machine::enforcing(), &list_examples("enforcing"), rows);
    assert!(faults.is_empty(), "{} faults:\n\n{}", faults.len(), faults.join("\n\n"));
}

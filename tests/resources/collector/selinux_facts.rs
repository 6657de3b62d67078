//! Tests the facts of SELinux on a folder that imitates a node. `virtual_machines::selinux` has the real tools.

use super::posix_shells::{Shell, shells};
use suil_hosts::resource::{FactRequest, fact};

/// The files have the forms that libsemanage 3.8 writes.
const PREPARE: &str = r#"mkdir -p sys/fs/selinux/booleans etc/selinux/own/contexts/files var/log/audit var/lib/selinux/own/active/modules/100/base
printf 1 >sys/fs/selinux/enforce; printf 1 >sys/fs/selinux/mls
printf '1 1' >sys/fs/selinux/booleans/a; printf '0 0' >sys/fs/selinux/booleans/ab
printf '# SELINUXTYPE= can be\nSELINUX=enforcing\nSELINUXTYPE=own' >etc/selinux/config
printf '%s\n' '/srv/a\.b/up(/.*)?  -d  system_u:object_r:up_t:s0:c1' '/srv/a\.bc(/.*)?  system_u:object_r:other_t:s0' \
    '/srv/a\.b(/.*)?  system_u:object_r:own_t:s0' '/srv/a\.b/later  system_u:object_r:later_t:s0' >etc/selinux/own/contexts/files/file_contexts.local
cd var/lib/selinux/own/active
printf '# generated\n\nab=1\n' >booleans.local
printf '%s\n' '# generated' 'portcon tcp 2222 system_u:object_r:own_t:s0' 'portcon tcp 7000 - 7010 system_u:object_r:range_t:s0' >ports.local
printf '(portcon %s (system_u object_r %s ((s0) (s0))))\n' 'tcp (1024 65535)' free_t 'tcp 8443' web_t 'udp (8000 9000)' udp_t \
    'tcp 2222' other_t >modules/100/base/cil
selinuxenabled() { :; }
"#;

fn run_on_node(shell: &Shell, script: &str) -> Vec<u8> {
    let folder = tempfile::tempdir().expect("a folder");
    let text = format!("set -eu\nselinux_root=$1\ncd \"$1\"\n{PREPARE}{script}");
    let output = shell.run(&text, &[&folder.path().display().to_string()]);
    assert_eq!(
        (String::from_utf8_lossy(&output.stderr).as_ref(), output.status.code()),
        ("", Some(0)),
        "{}",
        shell.name
    );
    output.stdout
}

/// Returns two fields of each answer.
fn ask(shell: &Shell, before: &str, requests: &[FactRequest], keys: [&str; 2]) -> Vec<String> {
    let facts = fact::parse_facts(
        requests,
        &run_on_node(shell, &format!("{before}\n{}", fact::build_request_script(requests))),
    );
    let read = |request| keys.map(|key| facts.known_fields(request).expect("an answer").text(key).unwrap_or_default());
    requests.iter().map(|request| read(request).join("|")).collect()
}

#[test]
fn without_selinux_no_program_is_needed() {
    let requests = [
        FactRequest::new("selinux_boolean", ["a"]),
        FactRequest::new("selinux_port", ["22/tcp", "a_t"]),
        FactRequest::new("selinux_label", ["/a", "/a", "a_t"]),
    ];
    for shell in shells() {
        let before = "rm \"$1/sys/fs/selinux/enforce\"; PATH=/nowhere";
        assert_eq!(ask(&shell, before, &requests, ["state", "saved"]), ["absent|"; 3], "{}", shell.name);
    }
}

#[test]
fn a_boolean_has_a_value_now_and_a_saved_one() {
    let requests = ["a", "ab", "abc"].map(|name| FactRequest::new("selinux_boolean", [name]));
    for shell in shells() {
        assert_eq!(ask(&shell, "", &requests, ["now", "saved"]), ["on|", "off|on", "|"], "{}", shell.name);
    }
}

#[test]
fn a_port_has_the_type_of_a_local_rule_or_else_of_the_narrowest_one() {
    let ports = ["2222/tcp", "7010/tcp", "7011/tcp", "8443/tcp", "8443/udp", "80/tcp"];
    let requests = ports.map(|port| FactRequest::new("selinux_port", [port, "a_t"]));
    for shell in shells() {
        let wanted = ["own_t|own_t", "|range_t", "|free_t", "|web_t", "|udp_t", "|"];
        assert_eq!(ask(&shell, "bzip2() { cat; }", &requests, ["saved", "effective"]), wanted, "{}", shell.name);
    }
}

#[test]
fn earlier_rules_inside_a_folder_are_moved_behind_its_own() {
    for shell in shells() {
        let output = run_on_node(&shell, r"selinux_is_here; selinux_renew_inner_rules /srv/a.b '/srv/a\.b'");
        let wanted = "fcontext -d -f d \"/srv/a\\.b/up(/.*)?\"\nfcontext -a -f d -s system_u -t up_t -r s0:c1 \"/srv/a\\.b/up(/.*)?\"\n";
        assert_eq!(String::from_utf8_lossy(&output), wanted, "{}", shell.name);
    }
}

#[test]
fn only_new_denials_of_an_enforcing_node_are_shown() {
    let script = r#"printf 'type=AVC msg=audit(%s:7): avc:  denied  { read } for  pid=%s comm="%s" scontext=u:%s:t permissive=%s\n' \
    900.000 1 old system_r 0  1000.500 2 new system_r 0  1001.000 3 new system_r 0  1002.000 4 allowed system_r 1 \
    1002.000 5 semanage unconfined_r 0 >"$1/var/log/audit/audit.log"
dmesg() { echo '[ 9.1] audit: type=1400 audit(1003.000:8): avc:  denied  { name_bind } for  pid=5 src=81 scontext=u:system_r:t permissive=0'; }
selinux_denials @1000.25
printf 0 >"$1/sys/fs/selinux/enforce"
selinux_denials @1000.25"#;
    for shell in shells() {
        let wanted = "SELinux denied { read } for comm=\"new\" scontext=u:system_r:t\n\
                      SELinux denied { name_bind } for src=81 scontext=u:system_r:t\n";
        assert_eq!(String::from_utf8_lossy(&run_on_node(&shell, script)), wanted, "{}", shell.name);
    }
}

#[test]
fn the_store_is_where_semanage_conf_says() {
    let moved = "printf '# store-root=/no\\nstore-root = /etc/selinux' >\"$1\"/etc/selinux/semanage.conf";
    for shell in shells() {
        let found = run_on_node(&shell, &format!("{moved}\nselinux_is_here\necho \"${{selinux_store#\"$1\"}}\""));
        assert_eq!(String::from_utf8_lossy(&found), "/etc/selinux/own/active\n", "{}", shell.name);
    }
}

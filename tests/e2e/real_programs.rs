//! Tests the verdict of a run with programs that fail in their own ways.

use super::takeovers::{NODE, assert_has};
use crate::common::fleet::{FleetWorkspace, install_package, node_address, run_on_node, wait_for_success};

fn create_workspace() -> FleetWorkspace {
    let workspace = FleetWorkspace::new(&[NODE]);
    workspace.node(NODE, &node_address(NODE), "");
    workspace
}

#[test]
#[ignore = "needs the fleet"]
fn haproxy_may_move_its_port_but_not_to_one_that_is_taken() {
    let workspace = create_workspace();
    install_package(NODE, "haproxy");
    run_on_node(NODE, "printf 'frontend f\\n bind :8080\\n' >>/etc/haproxy/haproxy.cfg; systemctl restart haproxy");
    let bind = |port: u16, exit| {
        let line =
            format!("{{file: /etc/haproxy/haproxy.cfg, match: '^ bind', line: ' bind :{port}', reload: [haproxy]}}");
        workspace.role(&format!("modules: [files]\nfiles: {{lines: [{line}]}}\n"));
        workspace.apply(NODE, exit).stderr
    };

    bind(8081, 0);
    assert_has(&bind(22, 1), &["rejects the new configuration", "cannot bind socket"]);
    assert_eq!(run_on_node(NODE, "systemctl restart haproxy && tail -n 1 /etc/haproxy/haproxy.cfg"), " bind :8081\n");

    run_on_node(
        NODE,
        "echo ' typo' >>/etc/haproxy/haproxy.cfg; until systemctl is-failed -q haproxy; do systemctl restart haproxy || :; done",
    );
    assert_has(&bind(8082, 1), &["`restart haproxy`, failed", "unknown keyword 'typo'"]);
}

#[test]
#[ignore = "needs the fleet"]
fn a_site_is_checked_on_its_new_port_unless_it_shuts_localhost_out() {
    let workspace = create_workspace();
    run_on_node(NODE, "mkdir /srv/shop /srv/empty; echo Shop >/srv/shop/index.html");
    let serve = |fields: &str, exit| {
        workspace.role(&format!("modules: [nginx]\nnginx: {{sites: [{{name: shop.example, {fields}}}]}}\n"));
        workspace.suil(&["apply", "--node", NODE, "--confirm", "--take-over", "nginx"]).expect(exit).stderr
    };

    serve("root: /srv/shop, listen: 8081", 0);
    assert_has(&serve("root: /srv/empty, listen: 8082", 1), &["http://shop.example:8082/", "was undone"]);
    serve("root: /srv/shop, listen: 8081, extra: 'allow 10.0.0.0/8; deny all;'", 0);
}

#[test]
#[ignore = "needs the fleet"]
fn the_port_of_a_program_below_supervisor_is_watched() {
    let workspace = create_workspace();
    install_package(NODE, "supervisor");
    run_on_node(NODE, "systemctl enable -q --now supervisor");
    let supervise = |module: &str, exit| {
        let content = format!("[program:app]\\ncommand=python3 -m {module} 8006\\n");
        let file = format!("/etc/supervisor/conf.d/app.conf: {{content: \"{content}\", restart: [supervisor]}}");
        workspace.role(&format!("modules: [files]\nfiles: {{files: {{{file}}}}}\n"));
        let messages = workspace.apply(NODE, exit).stderr;
        wait_for_success(NODE, "curl -fs 127.0.0.1:8006");
        messages
    };

    supervise("http.server", 0);
    assert_has(&supervise("http.sever", 1), &["supervisor no longer listens on"]);
}

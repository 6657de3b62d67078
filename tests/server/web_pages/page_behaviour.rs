//! Tests that the page of `suil serve` behaves as people expect: addresses, signing in, updates, a proxy.

use super::page_steps::{ENTER, ESCAPE, look_at, see, sign_in, tab_to, type_token, wait_for_words};
use super::web_driver::{Browser, Look};
use crate::common::terraform_tree::TerraformTree;
use crate::common::{ports::reserve_port, processes::wait_until, served_workspace, web_server::WebServer};
use rustix::process::Signal;
use serde_json::json;
use std::net::TcpStream;
use std::process::{Child, Command};

#[test]
#[ignore = "needs Chromium"]
fn a_link_keeps_its_filters_across_signing_in_and_two_servers_keep_their_sessions() {
    let workspaces = [served_workspace::only_stacks(), served_workspace::only_nodes()];
    let [stacks, nodes] = workspaces.each_ref().map(|workspace| WebServer::start(&workspace.path(), &[]));
    let browser = Browser::start(Look::default());

    browser.open(&stacks.url("#/stacks?q=dns%20prod"));
    browser.until("return document.activeElement.id === 'token'");
    browser.keys(&format!("a wrong token{ENTER}"));
    browser.until("return document.body.innerText.includes('The token is wrong')");
    type_token(&browser, &stacks);
    browser.until("return document.querySelectorAll('tbody tr').length === 1");
    assert_eq!(
        browser.run("return [location.hash, document.querySelector('input').value]"),
        json!(["#/stacks?q=dns%20prod", "dns prod"])
    );

    browser.open(&nodes.url(""));
    type_token(&browser, &nodes);
    see(&browser, &stacks, "locks", &["stacks/network:prod"]);
    see(&browser, &nodes, "nodes", &["web-01.example.com"]);

    let elsewhere = stacks.ask("GET", "/login?next=//example.com", &[], "").body;
    assert!(elsewhere.contains("action=\"/login?next=%2F\""), "a login leads only to its own server");
}

#[test]
#[ignore = "needs Chromium"]
fn a_page_says_when_its_server_hangs_and_recovers_with_it() {
    let workspace = served_workspace::only_nodes();
    let server = WebServer::start(&workspace.path(), &[]);
    let browser = sign_in(&server, Look::default());
    see(&browser, &server, "nodes", &["web-01.example.com"]);

    server.send_signal(Signal::STOP);
    browser.until("return !document.querySelector('.lost').hidden");
    server.send_signal(Signal::CONT);
    browser.until("return document.querySelector('.lost').hidden");
}

#[test]
#[ignore = "needs Chromium"]
fn the_address_has_the_filters_of_the_graph_and_its_list_closes_on_a_phone() {
    let workspace = served_workspace::only_stacks();
    let server = WebServer::start(&workspace.path(), &[]);
    let browser = sign_in(&server, Look { phone: true, dark: false });
    see(&browser, &server, "graph", &["12 stacks"]);

    browser.keys("/dns");
    browser.run("document.querySelectorAll('.toggle input').forEach((box) => box.click())");
    browser.until("return location.hash === '#/graph?q=dns&modules=no&near=no' || location.hash === '#/graph?modules=no&near=no&q=dns'");
    browser.reload();
    wait_for_words(&browser, &["2 of 12 stacks"]);

    let is_listed = || browser.run("return document.querySelector('.side').checkVisibility()");
    for closing_key in [ENTER, ESCAPE] {
        tab_to(&browser, "☰");
        browser.keys(ENTER);
        assert_eq!(is_listed(), true);
        look_at(&browser, "graph-narrow-list");
        browser.keys(closing_key);
        assert_eq!(is_listed(), false);
    }
}

#[test]
#[ignore = "needs Chromium and Terraform"]
fn the_overview_leads_to_what_has_drifted_and_failed_and_an_open_graph_follows() {
    let tree = TerraformTree::new();
    tree.stack("files", "resource \"local_file\" \"motd\" {\n  filename = \"../../motd\"\n  content = \"hello\"\n}\n");
    tree.stack("db", "resource \"terraform_data\" \"db\" {}\n");
    tree.stack("web", "resource \"terraform_data\" \"web\" { input = 1 }\n");
    tree.apply_all();

    let server = WebServer::start(&tree.0.path(), &[]);
    let browser = sign_in(&server, Look::default());
    browser.open(&server.url("#/graph?select=stack%3Astacks%2Ffiles"));
    wait_for_words(&browser, &["Open the stack"]);
    browser.run("document.querySelector('canvas').focus()");
    browser.keys("+");
    let camera = browser.run("return suil.view.camera()");

    std::fs::remove_file(tree.0.path().join("motd")).expect("a file");
    let checked = tree.infra("drift stacks/files").stdout;
    let drifted = checked.lines().find(|line| line.contains("local_file.motd")).expect("a resource").trim();
    wait_for_words(&browser, &["Drifted since"]);
    assert_eq!(browser.run("return [suil.view.camera(), document.activeElement.tagName]"), json!([camera, "CANVAS"]));

    tree.stack("db", "resource \"terraform_data\" \"new\" {\n  provisioner \"local-exec\" { command = \"test -e ../../room || { echo disk is full; false; }\" }\n}\n");
    tree.infra("apply --stacks stacks/db --fresh --confirm").expect(1);
    tree.edit("stacks/web/main.tf", "input = 1", "input = 2");
    see(
        &browser,
        &server,
        "",
        &["local-exec provisioner error", drifted, "left behind", "its last apply had other inputs"],
    );
    look_at(&browser, "stacks-overview");

    tab_to(&browser, "stacks/db");
    browser.keys(ENTER);
    browser.until("return document.querySelector('.drawer.open .error')?.innerText.includes('disk is full')");
    look_at(&browser, "stacks-failed");
    see(&browser, &server, "stacks/stacks%2Ffiles", &["Drifted, first seen", drifted]);
    look_at(&browser, "stacks-drifted");

    see(&browser, &server, "stacks/stacks%2Fdb", &["Its last apply failed"]);
    tab_to(&browser, "…");
    browser.keys(ENTER);
    tree.write("room", "");
    tree.infra("resume --confirm").expect(0);
    wait_for_words(&browser, &["1 applied", "it had failed: local-exec provisioner error"]);

    tree.apply_all();
    see(&browser, &server, "", &["Nothing needs attention"]);
    see(&browser, &server, "drift", &["outdated"]);

    tree.write("infra/hooks/post-apply.sh", "#!/bin/bash\necho the inventory said 503; exit 4\n");
    tree.shell("chmod +x infra/hooks/post-apply.sh").expect(0);
    tree.edit("stacks/web/main.tf", "input = 2", "input = 3");
    tree.infra("apply --stacks stacks/web --fresh --confirm").expect(1);
    see(&browser, &server, "", &["failed with code 4"]);
    tab_to(&browser, "stacks/web");
    browser.keys(ENTER);
    wait_for_words(&browser, &["the inventory said 503"]);
}

/// It ends when this is dropped.
struct Nginx(Child);

impl Drop for Nginx {
    fn drop(&mut self) {
        let _ = self.0.kill();
        let _ = self.0.wait();
    }
}

/// The `location` is the one that the manual shows.
fn start_nginx(folder: &std::path::Path, port: u16, server: &WebServer) -> Nginx {
    let certificate = "req -x509 -newkey rsa:2048 -nodes -subj /CN=localhost -keyout key.pem -out cert.pem";
    let made = Command::new("openssl").args(certificate.split(' ')).current_dir(folder).output().expect("openssl");
    assert!(made.status.success(), "{made:?}");

    let manual = crate::common::files::read_repository_file("docs/automation/serve.md");
    let location = manual.split("```nginx\n").nth(1).and_then(|rest| rest.split("```").next()).expect("an example");
    let paths =
        ["client_body", "proxy", "fastcgi", "uwsgi", "scgi"].map(|name| format!("{name}_temp_path {name};")).concat();
    let site =
        format!("listen 127.0.0.1:{port} ssl; ssl_certificate cert.pem; ssl_certificate_key key.pem; {location}");
    let config = format!(
        "daemon off; master_process off; pid nginx.pid; events {{}} http {{ access_log off; {paths} server {{ {site} }} }}"
    );
    std::fs::write(folder.join("nginx.conf"), config.replace("127.0.0.1:8420", &server.address)).expect("a file");

    let nginx = Command::new("/usr/sbin/nginx").args(["-e", "error.log", "-c", "nginx.conf", "-p"]).arg(folder).spawn();
    let nginx = Nginx(nginx.expect("nginx starts"));
    wait_until("nginx listens", || TcpStream::connect(("127.0.0.1", port)).is_ok());
    nginx
}

#[test]
#[ignore = "needs Chromium and nginx"]
fn behind_nginx_with_tls_the_cookie_is_secure_and_a_dead_server_is_reported() {
    let (workspace, folder, port) =
        (served_workspace::only_nodes(), tempfile::tempdir().expect("a folder"), reserve_port());
    let server = WebServer::start(&workspace.path(), &[]);
    let _nginx = start_nginx(folder.path(), port, &server);

    let (browser, address) = (Browser::start(Look::default()), format!("https://localhost:{port}/#/nodes?q=web"));
    browser.open(&address);
    type_token(&browser, &server);
    wait_for_words(&browser, &["web-01.example.com"]);
    assert_eq!(
        (browser.run("return location.href"), &browser.list_cookies()[0]["secure"]),
        (json!(address), &json!(true))
    );

    assert_eq!(server.end("TERM"), Some(0));
    browser.until("return !document.querySelector('.lost').hidden");
    wait_for_words(&browser, &["web-01.example.com"]);
}

//! Tests `build` and `migrate` of the module `apps`.

use crate::common::fleet::{FleetWorkspace, run_on_node, wait_for_success};
use std::process::Stdio;

const NODES: [&str; 2] = ["debian1", "debian2"];

/// Serves an archive with these scripts on the nodes, and puts it into the role.
fn publish(workspace: &FleetWorkspace, nodes: &[&str], version: &str, [build, migrate, start]: [&str; 3]) {
    let script = format!(
        "mkdir -p /srv/new && cd /srv/new && echo '{build}; echo {version} >index.html' >build && echo '{start}' >start
        echo 'echo $(date +%s%N) begin >>~/log; {migrate}; echo $(date +%s%N) end >>~/log' >migrate
        tar -cf /var/www/html/{version}.tar --mtime @1 build migrate start && systemctl start nginx
        sha256sum </var/www/html/{version}.tar"
    );
    let digests: Vec<String> = nodes.iter().map(|node| run_on_node(node, &script)).collect();

    workspace.role(&format!(
        "modules: [apps]\napps:\n  items:\n    - {{name: shop, url: 'http://127.0.0.1/{version}.tar', sha256: '{:.64}', \
         build: sh -e build, migrate: sh -e migrate, run: sh start, ports: [8000], health: /, environment: {{COLOUR: red}}}}\n",
        digests[0]
    ));
}

const SERVE: &str = "exec python3 -m http.server 8000";

fn read_site(node: &str) -> String {
    run_on_node(node, "curl -s localhost:8000").trim().to_owned()
}

#[test]
#[ignore = "needs the fleet"]
fn nodes_migrate_one_at_a_time_and_a_failure_leaves_the_old_release() {
    let workspace = FleetWorkspace::new(&NODES);
    // Migrations take turns even within one batch.
    workspace.write("data/common.yaml", &(workspace.read("data/common.yaml") + "batch: no\n"));
    let apply = |exit| workspace.suil(&["apply", "--role", "web", "--confirm"]).expect(exit);
    let take_log = || {
        let logs = NODES.map(|node| run_on_node(node, "cat /var/lib/shop/log; : >/var/lib/shop/log")).concat();
        let lines = std::collections::BTreeSet::from_iter(logs.lines());
        Vec::from_iter(lines.into_iter().filter_map(|line| line.split(' ').nth(1))).join(" ")
    };

    // On purpose: the migration must take long enough to overlap with the other node's.
    publish(&workspace, &NODES, "v1", ["test $USER$COLOUR = shopred", "sleep 3", SERVE]);
    assert!(apply(0).stdout.contains("sh -e migrate"));
    assert_eq!(take_log(), "begin end begin end");

    publish(&workspace, &NODES, "v2", ["echo no compiler; false", "true", SERVE]);
    let failure = apply(1).stderr;
    assert!(failure.contains("no compiler") && failure.contains("data/roles/web.yaml"), "{failure}");
    assert_eq!(take_log(), "");

    publish(&workspace, &NODES, "v3", ["true", "test -e /srv/ready", SERVE]);
    assert!(apply(1).stderr.contains("its migration was not started"));
    assert_eq!(take_log(), "begin");
    assert_eq!(NODES.map(read_site), ["v1", "v1"]);

    let shards =
        ["1/2", "2/2"].map(|shard| workspace.suil(&["apply", "--role", "web", "--confirm", "--shard", shard]).stderr);
    assert!(shards.concat().contains("without `--shard`"), "{shards:?}");

    NODES.iter().for_each(|node| drop(run_on_node(node, "touch /srv/ready")));
    apply(0);
    assert_eq!(take_log(), "begin end begin end");
    assert_eq!(NODES.map(read_site), ["v3", "v3"]);
    assert_eq!(run_on_node(NODES[0], "cat /opt/shop/*-*/index.html | sort; ls /opt/shop | wc -l"), "v1\nv3\n4\n");
}

#[test]
#[ignore = "needs the fleet"]
fn only_the_user_goes_back_behind_a_migration() {
    let [node, _] = NODES;
    let workspace = FleetWorkspace::new(&[node]);
    let deploy = |version, start, exit| {
        publish(&workspace, &[node], version, ["true", "true", start]);
        workspace.apply(node, exit);
        run_on_node(node, "echo $(cat /opt/shop/current/index.html; grep -c end /var/lib/shop/log)")
    };

    assert_eq!(deploy("v1", SERVE, 0), "v1 1\n");
    assert_eq!(deploy("v2", "false", 1), "v2 2\n");
    assert_eq!(deploy("v1", SERVE, 0), "v1 2\n");
    assert_eq!(deploy("v3", SERVE, 0), "v3 3\n");

    workspace.suil(&["undo", "--node", node, "--confirm"]).expect(0);
    assert_eq!(read_site(node), "v1");
    assert_eq!(deploy("v3", SERVE, 0), "v3 4\n");

    run_on_node(node, "touch /opt/shop/current/hotfix");
    deploy("v4", SERVE, 0);
    deploy("v5", SERVE, 0);
    run_on_node(node, "ls /opt/shop/*/hotfix");
    assert!(workspace.apply(node, 0).stderr.contains("/hotfix"));
}

#[test]
#[ignore = "needs the fleet"]
fn the_last_healthy_commit_of_a_branch_stays_and_needs_no_migration() {
    let [node, _] = NODES;
    let workspace = FleetWorkspace::new(&[node]);
    let commit = |start: &str| {
        let script = format!(
            "git init -q -b main /srv/shop && cd /srv/shop && echo '{start}' >start && git add start
            git -c user.name=a -c user.email=a@example.com commit -qm change && git rev-parse HEAD"
        );
        run_on_node(node, &script).trim().to_owned()
    };
    let deploy = |revision: &str, exit| {
        workspace.role(&format!(
            "modules: [apps]\napps:\n  items:\n    - {{name: shop, repo: /srv/shop, revision: '{revision}', \
             migrate: echo >>~/log, run: sh start, ports: [8000], health: /}}\n"
        ));
        workspace.apply(node, exit).stderr
    };
    run_on_node(node, "type git || { apt-get -q update && apt-get -qy install git; }");

    let healthy = commit(SERVE);
    deploy("main", 0);
    let unknown = deploy("v9", 1);
    assert!(unknown.contains("--> data/roles/web.yaml"), "{unknown}");

    // On purpose: the journal cannot name the unit of a process that has ended already.
    commit("echo ImportError: no flask; seq 40; sleep 1; false");
    let failure = deploy("main", 1);
    assert!(failure.contains("ImportError: no flask"), "{failure}");
    commit("false");
    deploy("main", 1);

    let warnings = deploy(&healthy, 0);
    assert!(!warnings.contains("/source"), "{warnings}");
    assert_eq!(run_on_node(node, "wc -l </var/lib/shop/log"), "3\n");
}

#[test]
#[ignore = "needs the fleet"]
fn a_pruned_application_returns_if_a_site_still_needs_it() {
    let [node, _] = NODES;
    let workspace = FleetWorkspace::new(&[node]);
    publish(&workspace, &[node], "v1", ["true", "true", SERVE]);
    workspace.apply(node, 0);

    let site = "modules: [apps, nginx]\nnginx: {sites: [{name: www.example.com, upstream: ['127.0.0.1:8000']}]}\n";
    workspace.role(&workspace.read("data/roles/web.yaml").replace("modules: [apps]\n", site));
    workspace.suil(&["apply", "--node", node, "--take-over", "nginx", "--confirm"]).expect(0);

    // Without its files, the account is pruned too.
    for preparation in ["true", "chown -R root: /opt/shop /var/lib/shop"] {
        run_on_node(node, preparation);
        workspace.role(site);
        let failure = workspace.suil(&["apply", "--node", node, "--prune", "--confirm"]).expect(1).stderr;
        assert_eq!(run_on_node(node, "curl -s -H 'Host: www.example.com' localhost"), "v1\n", "{failure}");
    }
}

#[test]
#[ignore = "needs the fleet"]
fn a_migration_outlives_suil_but_not_its_timeout() {
    let [node, _] = NODES;
    let workspace = FleetWorkspace::new(&[node]);
    publish(&workspace, &[node], "v1", ["true", "until test -e /srv/ready; do sleep 0.1; done", SERVE]);

    let role = workspace.read("data/roles/web.yaml");
    workspace.role(&role.replace("health:", "timeout: 10s, health:"));
    assert!(workspace.apply(node, 1).stderr.contains("may be half done"));
    run_on_node(node, "! pgrep -u shop -f migrate && rm /var/lib/shop/log");

    workspace.role(&role);
    let mut suil =
        workspace.command(&["apply", "--node", node, "--confirm"]).stdout(Stdio::null()).spawn().expect("suil starts");
    wait_for_success(node, "test -e /var/lib/shop/log");
    assert!(!run_on_node(node, "ps -eww -o args").contains("COLOUR"));
    suil.kill().and_then(|()| suil.wait()).expect("its end");

    wait_for_success(node, "ls /run/suil*/left");
    run_on_node(node, "touch /srv/ready");
    workspace.apply(node, 0);
    assert_eq!(run_on_node(node, "cut -d ' ' -f 2 /var/lib/shop/log"), "begin\nend\n");
}

#[test]
#[ignore = "needs the fleet"]
fn the_old_service_and_its_password_work_during_a_build() {
    let [node, _] = NODES;
    let workspace = FleetWorkspace::new(&[node]);
    workspace.suil(&["keygen"]).expect(0);

    let deploy = |name: &str, scripts| {
        publish(&workspace, &[node], name, scripts);
        let password = workspace.suil(&["encrypt", &format!("word-of-{name}")]).expect(0).stdout;
        let role = workspace.read("data/roles/web.yaml").replace("[apps]", "[postgresql, apps]").replace("shop", name);
        workspace.role(&format!("{role}postgresql:\n  access: [{{database: all, user: app, from: 127.0.0.1/32}}]\n  users:\n  - name: app\n    password: {password}"));
        workspace.suil(&["apply", "--node", node, "--prune", "--confirm"]).expect(0).stderr
    };
    let log_in =
        |name| format!("curl -f localhost:8000; PGPASSWORD=word-of-{name} psql -h 127.0.0.1 -U app postgres -c select");
    let [build, migrate] = ["old", "new"].map(log_in);

    deploy("old", ["true", "true", SERVE]);
    assert!(deploy("new", [&build, &migrate, SERVE]).contains("in two runs"));
    assert_eq!(read_site(node), "new");
}

#[test]
#[ignore = "needs the fleet"]
fn a_password_that_the_old_release_needs_is_rotated_in_a_run_of_its_own() {
    let workspace = FleetWorkspace::new(&NODES);
    workspace.suil(&["keygen"]).expect(0);

    // The first node has the database for both.
    let path = format!("data/nodes/{}.yaml", NODES[0]);
    let node_file = workspace.read(&path);
    let deploy = |version, password, exit| {
        publish(&workspace, &NODES, version, ["true", "true", SERVE]);
        let password = workspace.suil(&["encrypt", password]).expect(0).stdout;
        let secrets = format!("secrets: {{LOGIN: '{}'}}, health:", password.trim());
        workspace.role(&workspace.read("data/roles/web.yaml").replace("health:", &secrets));
        let database = format!("modules: [postgresql]\npostgresql:\n  users:\n  - name: app\n    password: {password}");
        workspace.write(&path, &format!("{node_file}{database}"));
        workspace.suil(&["apply", "--role", "web", "--confirm"]).expect(exit).stderr
    };
    let read_verifier = || run_on_node(NODES[0], "cd /; runuser -u postgres -- psql -c 'select passwd from pg_shadow'");

    deploy("v1", "first-password", 0);
    let verifier = read_verifier();
    assert!(deploy("v2", "second-password", 1).contains("with the present version first"));
    assert_eq!(read_verifier(), verifier);
    assert_eq!(NODES.map(read_site), ["v1", "v1"]);

    deploy("v1", "second-password", 0);
    deploy("v2", "second-password", 0);
    assert_eq!(NODES.map(read_site), ["v2", "v2"]);
}

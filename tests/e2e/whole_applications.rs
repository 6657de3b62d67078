//! Tests what an item of `apps` has besides one process. The Python recipe plays a whole life on three nodes.

use crate::common::fleet::{FleetWorkspace, install_package, run_on_node, wait_for_success};
use crate::common::processes::CommandOutput;
use crate::common::terminal::TerminalSession;
use crate::common::terraform_tree::assert_says;
use crate::common::test_key::{KEY_FILE, RECIPIENT};

const NODE: &str = "debian1";
const SERVE: &str = "run: python3 -m http.server 8000, ports: [8000], health: /";

/// An application `shop` that the nodes download from their own nginx.
struct Shop {
    workspace: FleetWorkspace,
    nodes: &'static [&'static str],
    source: String,
}

impl Shop {
    fn new(nodes: &'static [&'static str]) -> Shop {
        let workspace = FleetWorkspace::new(nodes);
        let common = workspace.read("data/common.yaml");
        workspace.write("data/common.yaml", &format!("{common}prune: yes\nrecipients: [{RECIPIENT}]\n"));
        workspace.write(".env", &format!("SUIL_AGE_KEY_FILE={KEY_FILE}\n"));
        Shop { workspace, nodes, source: String::new() }
    }

    /// `script` writes further files of the release.
    fn publish(&mut self, version: &str, script: &str) {
        let script = format!(
            "mkdir -p /srv/new && cd /srv/new && echo {version} >index.html && {script}
            tar -cf /var/www/html/{version}.tar --mtime @1 --sort name . && systemctl start nginx
            sha256sum </var/www/html/{version}.tar"
        );
        let digests: Vec<String> = self.nodes.iter().map(|node| run_on_node(node, &script)).collect();
        self.source = format!("url: 'http://127.0.0.1/{version}.tar', sha256: '{:.64}'", digests[0]);
    }

    fn apply(&self, fields: &str, selection: &str) -> CommandOutput {
        self.workspace
            .role(&format!("modules: [apps]\napps: {{items: [{{name: shop, {}, {fields}}}]}}\n", self.source));
        self.workspace.suil(&["apply", "--node", selection, "--confirm"])
    }

    fn encrypt(&self, text: &str) -> String {
        format!("'{}'", self.workspace.suil(&["encrypt", text]).expect(0).stdout.trim())
    }

    fn check_drift(&self) -> CommandOutput {
        self.workspace.suil(&["plan", "--node", "*", "--detailed-exitcode"])
    }
}

#[test]
#[ignore = "needs the fleet"]
fn workers_and_jobs_switch_and_go_back_with_their_release() {
    let mut shop = Shop::new(&["debian1", "debian2"]);
    let plain = format!("{SERVE}, migrate: 'true', backward_compatible: yes, shared: [uploads]");
    let job = "jobs: [{name: tidy, run: cat index.html >>~/uploads/tidied, every: 1h}]";
    let whole = format!("{plain}, {job}, workers: [{{name: mail, run: QUEUE=mail sh work, stop_timeout: 1m}}]");
    let read_state =
        |node| run_on_node(node, "echo $(curl -s localhost:8000; cd /var/lib/shop/uploads; cat begun; ls)");

    // On purpose: the worker's job must last beyond the signal.
    let work = "trap 'touch uploads/signal; stop=1' TERM; cp index.html uploads/begun
        until [ \\$stop ]; do sleep 1 || touch uploads/cut; done; touch uploads/finished";
    shop.publish("v1", &format!("mkdir uploads && touch uploads/seed && echo \"{work}\" >work"));
    assert_says(&shop.apply(&whole, "debian2").expect(0), &["!another node"]);
    assert_says(&shop.apply(&whole, "debian1").expect(0), &["`shop/tidy` starts on `debian1`, and may still run"]);
    run_on_node("debian1", "systemctl daemon-reload");
    wait_for_success("debian1", "test -e /var/lib/shop/uploads/tidied");
    assert_eq!(["debian1", "debian2"].map(read_state), ["v1 v1 begun seed tidied\n", "v1 v1 begun seed\n"]);

    // Even within one batch, a node waits for the one that has migrated.
    shop.workspace.write("data/common.yaml", &(shop.workspace.read("data/common.yaml") + "batch: no\n"));
    shop.publish("v2", "echo false >work");
    assert_says(&shop.apply(&whole, "*").expect(1), &["went first and has failed", "!broken"]);
    let states = ["debian1", "debian2"].map(read_state);
    assert!(states.iter().all(|state| state.starts_with("v1 v1 ") && !state.contains("cut")), "{states:?}");
    assert_eq!(states.concat().matches("finished").count(), 1, "{states:?}");

    assert_eq!(run_on_node("debian1", "cat /var/lib/shop/uploads/tidied"), "v1\n");

    shop.publish("v3", &format!("echo \"{work}\" >work"));
    shop.apply(&whole.replace("every:", "node: debian2, every:"), "*").expect(0);
    let list_units = |node| {
        run_on_node(node, "systemctl list-units --plain --no-legend 'shop-*' | cut -d ' ' -f 1 | grep -v tidy.s || :")
    };
    assert_eq!(["debian1", "debian2"].map(list_units), ["shop-mail.service\n", "shop-mail.service\nshop-tidy.timer\n"]);

    assert_says(&shop.apply(&whole.replace("every:", "node: debian3, every:"), "*").expect(1), &["would never run"]);
    shop.apply(&plain, "*").expect(0);
    assert_eq!(["debian1", "debian2"].map(list_units), ["", ""]);
    assert_eq!(run_on_node("debian2", "ls -d /etc/systemd/system/shop*").matches("shop-").count(), 0);
}

#[test]
#[ignore = "needs the fleet"]
fn a_worker_behind_a_launcher_gets_its_signal_and_its_time() {
    let mut shop = Shop::new(&[NODE]);
    let fields = format!("{SERVE}, shared: [uploads], workers: [{{name: mail, run: sh launch, stop_timeout: 1m}}]");

    // Like npm, the launcher ends at SIGTERM and passes nothing on.
    // On purpose: the worker's job must last beyond the signal.
    let work =
        "trap stop=1 TERM; touch uploads/begun; until [ $stop ]; do sleep 0.1; done; sleep 1; touch uploads/finished";
    shop.publish("v1", &format!("mkdir uploads && echo 'sh work; true' >launch && echo '{work}' >work"));
    shop.apply(&fields, NODE).expect(0);
    wait_for_success(NODE, "test -e /var/lib/shop/uploads/begun");

    shop.publish("v2", "true");
    shop.apply(&fields, NODE).expect(0);
    assert_eq!(run_on_node(NODE, "ls /var/lib/shop/uploads"), "begun\nfinished\n");
}

#[test]
#[ignore = "needs the fleet"]
fn a_one_off_command_has_the_user_and_the_variables_of_the_service() {
    let mut shop = Shop::new(&[NODE]);
    let secret = shop.encrypt("canary \"$(id)\" `a` \\ 'b'");
    let fields =
        format!(r#"{SERVE}, environment: {{ODD: "50% \"a\" 'b' \\n $c\n", END: "\\"}}, secrets: {{WORD: {secret}}}"#);
    shop.publish("v1", "true");
    shop.apply(&fields, NODE).expect(0);

    let compare = "for pid in $$ $(systemctl show -P MainPID shop); do grep -zE '^(ODD|END|WORD)=' /proc/$pid/environ | sort -z | md5sum; done";
    let run = |command: &str| shop.workspace.suil(&["run", "--role", "web", "--app", "shop", "--lock", "--", command]);
    let digests = run(&format!("exec sh -c '{}' | uniq | wc -l", compare.replace('\'', "\""))).expect(0);
    assert_says(&digests, &["\n1\n"]);
    let output = run("id -un; cat index.html; echo \"$WORD\"; ps -eww -o args | grep -c 'canar[y]'; exit 3").expect(1);
    assert_says(&output, &["shop\nv1\n‹secret", "›\n0\n", "!canary "]);

    let mut console = TerminalSession::start(&shop.workspace.command(&["ssh", NODE, "--app", "shop"]));
    console.answer("shop@", "echo ${#WORD} in $(cat index.html); exit 5");
    assert!(console.finish(5).contains("24 in v1"));

    assert_says(&shop.workspace.suil(&["ssh", NODE, "--app", "shpo"]).expect(64), &["have `shop`"]);
}

#[test]
#[ignore = "needs the fleet"]
fn each_process_of_an_existing_user_has_a_home_that_it_can_enter() {
    let mut shop = Shop::new(&[NODE]);
    shop.publish("v1", "echo 'cd && echo $1 $PWD >/var/lib/shop/$1.home' >note");
    run_on_node(NODE, "useradd -m closed; useradd -m -d /srv/open open");

    for (user, home) in [("closed", "/var/lib/shop"), ("open", "/srv/open")] {
        let fields = format!(
            "user: {user}, run: sh note main; exec tail -f /dev/null, workers: [{{name: mail, run: sh note mail; exec tail -f /dev/null}}], \
             jobs: [{{name: tidy, run: sh note tidy, on_calendar: yearly}}]"
        );
        shop.apply(&fields, NODE).expect(0);

        let homes = run_on_node(NODE, "systemctl start shop-tidy; cat /var/lib/shop/*.home");
        assert_eq!(homes, format!("mail {home}\nmain {home}\ntidy {home}\n"));
    }
}

#[test]
#[ignore = "needs the fleet"]
fn only_the_web_server_and_named_users_can_read_an_application() {
    let mut shop = Shop::new(&[NODE]);
    let fields =
        format!("{SERVE}, build: echo $WORD >cache, shared: [uploads], secrets: {{WORD: {}}}", shop.encrypt("canary"));
    let list_readers = || {
        let read = "runuser -u $user -- ls /opt/shop/current/cache >/dev/null 2>&1; a=$?; runuser -u $user -- ls /var/lib/shop/uploads 2>/dev/null";
        run_on_node(NODE, &format!("cd /; for user in nobody www-data backup; do {read}; echo $a$?; done | xargs"))
    };

    shop.publish("v1", "true");
    shop.apply(&format!("{fields}, readers: [all]"), NODE).expect(0);
    assert_eq!(list_readers(), "00 00 00\n");

    run_on_node(NODE, "echo '0 3 * * * backup tar -c /var/lib/shop' >/etc/cron.d/save");
    assert_says(&shop.apply(&fields, NODE).expect(1), &["`backup` needs /var/lib/shop", "/etc/cron.d/save"]);
    assert_eq!(list_readers(), "00 00 00\n");

    shop.apply(&format!("{fields}, readers: [backup]"), NODE).expect(0);
    assert_eq!(list_readers(), "22 00 00\n");
    shop.apply(&fields, NODE).expect(0);
    assert_eq!(list_readers(), "22 00 22\n");
    shop.apply(&format!("{fields}, user: nobody"), NODE).expect(0);
    assert_eq!(list_readers(), "00 00 22\n");
    shop.apply(&fields, NODE).expect(0);
    assert_eq!(list_readers(), "22 00 22\n");
    shop.apply(&format!("{fields}, user: nobody, readers: [all]"), NODE).expect(0);
    assert_eq!(list_readers(), "00 00 00\n");
}

#[test]
#[ignore = "needs the fleet"]
fn an_undo_gives_the_data_back_to_the_earlier_user() {
    let mut shop = Shop::new(&[NODE]);
    let fields = format!("{SERVE}, shared: [uploads]");
    shop.publish("v1", "true");
    shop.apply(&fields, NODE).expect(0);
    run_on_node(NODE, "runuser -u shop -- touch /var/lib/shop/orders.db /var/lib/shop/uploads/old");

    shop.apply(&format!("{fields}, user: store"), NODE).expect(0);
    run_on_node(NODE, "runuser -u store -- touch /var/lib/shop/orders.db /var/lib/shop/uploads/new");
    shop.workspace.suil(&["undo", "--node", NODE, "--confirm"]).expect(0);

    assert_eq!(run_on_node(NODE, "find /var/lib/shop -printf '%u:%g\\n' | uniq"), "shop:shop\n");
    run_on_node(NODE, "runuser -u www-data -- cat /var/lib/shop/uploads/new");
}

#[test]
#[ignore = "needs the fleet"]
fn a_job_never_runs_a_release_that_does_not_start() {
    let mut shop = Shop::new(&[NODE]);
    let fields = "run: sh start, ports: [8000], health: /, start_timeout: 6s, \
        jobs: [{name: tick, run: cat index.html >>~/ticks, every: 1s}]";
    shop.publish("v1", "echo exec python3 -m http.server 8000 >start");
    shop.apply(fields, NODE).expect(0);

    // The job must get several turns while this release hangs.
    shop.publish("v2", "echo exec tail -f /dev/null >start");
    shop.apply(fields, NODE).expect(1);

    // One turn may fall between the switch of the symlink and the restart.
    let ticks = run_on_node(NODE, "cat /var/lib/shop/ticks");
    assert!(ticks.contains("v1") && ticks.matches("v2").count() <= 1, "{ticks}");
}

#[test]
#[ignore = "needs the fleet"]
fn an_edited_release_and_a_removed_drop_in_are_drift() {
    let mut shop = Shop::new(&[NODE]);
    let fields = format!("{SERVE}, build: echo built >>index.html, shared: [uploads]");
    shop.publish("v1", "mkdir uploads && touch code uploads/seed");
    shop.apply(&fields, NODE).expect(0);

    run_on_node(NODE, "cd /opt/shop/current; touch code log; echo new >uploads/seed");
    // The scripts of Debian's packages do this.
    run_on_node(NODE, "find /etc/systemd/system -type d -empty -delete");
    shop.check_drift().expect(0);
    run_on_node(NODE, "echo hotfix >/opt/shop/current/code");
    assert_says(&shop.check_drift().expect(2), &["edited on the node", "/opt/shop/current/code"]);
    run_on_node(NODE, ": >/opt/shop/current/code");

    run_on_node(
        NODE,
        "printf '[Service]\\nEnvironment=DEBUG=1\\n' >/etc/systemd/system/shop.service.d/debug.conf
        systemctl daemon-reload && systemctl restart shop && systemctl revert shop && systemctl daemon-reload",
    );
    shop.check_drift().expect(2);
    shop.apply(&fields, NODE).expect(0);
    run_on_node(NODE, "! grep -q DEBUG /proc/$(systemctl show -P MainPID shop)/environ");
}

#[test]
#[ignore = "needs the fleet"]
fn a_failed_deploy_names_its_limit_and_leaves_the_old_release() {
    let mut shop = Shop::new(&[NODE]);
    let fields = "run: sh start, ports: [8000], health: /, build: sh build, migrate: echo >>~/log, \
                  migration_paths: [schema], start_timeout: 8s";
    let serve = "echo exec python3 -m http.server 8000 >start";
    let read_state = || run_on_node(NODE, "echo $(cat /opt/shop/current/index.html; wc -l </var/lib/shop/log)");
    run_on_node(NODE, "mkdir /opt/shop && mount -t tmpfs -o size=8m,mode=755 tmpfs /opt/shop");

    shop.publish("v1", &format!("touch build schema && {serve}"));
    shop.apply(fields, NODE).expect(0);

    shop.publish("v2", "echo 'cat /dev/zero >large 2>/dev/null' >build");
    assert_says(&shop.apply(fields, NODE).expect(1), &["the file system `/opt/shop` of the node is full"]);
    assert_eq!(run_on_node(NODE, "find /opt/shop -name large"), "");

    shop.publish("v3", ": >build && echo exec sleep infinity >start");
    assert_says(&shop.apply(fields, NODE).expect(1), &["is 8s: raise `start_timeout`", "; recovered"]);
    assert_eq!(read_state(), "v1 1\n");

    shop.publish("v4", serve);
    assert_says(&shop.apply(&fields.replace("[schema]", "[shema]"), NODE).expect(1), &["has no `shema`"]);

    shop.publish("v5", "echo table >schema && echo false >start");
    assert_says(&shop.apply(fields, NODE).expect(1), &["; broken"]);
    assert_eq!(read_state(), "v5 2\n");
}

/// Accepts one request at a time on systemd's socket, and finishes it after SIGTERM.
const SOCKET_SERVER: &str = "import http.server, signal, socket
stops = []
signal.signal(signal.SIGTERM, lambda *_: stops.append(1))
server = http.server.HTTPServer(None, http.server.SimpleHTTPRequestHandler, False)
server.socket, server.timeout = socket.socket(fileno=3), 0.2
while not stops: server.handle_request()";

#[test]
#[ignore = "needs the fleet"]
fn a_single_node_with_a_socket_loses_no_request() {
    let mut shop = Shop::new(&[NODE]);
    let fields = "run: python3 server.py, socket: '0.0.0.0:8000', ports: [8000], health: /";
    shop.publish("v1", &format!("echo '{SOCKET_SERVER}' >server.py"));
    shop.apply(SERVE, NODE).expect(0);
    shop.apply(fields, NODE).expect(0);

    let visit = "while :; do curl -fsm 60 127.0.0.1:8000 || echo lost; sleep 0.02; done >/root/visits";
    run_on_node(NODE, &format!("systemd-run --unit visitor sh -c '{visit}'"));
    wait_for_success(NODE, "grep v1 /root/visits");
    shop.publish("v2", "true");
    shop.apply(fields, NODE).expect(0);
    shop.publish("v3", "echo import missing >server.py");
    assert_says(&shop.apply(fields, NODE).expect(1), &["; recovered"]);

    run_on_node(NODE, "echo undone >>/opt/shop/current/index.html");
    wait_for_success(NODE, "grep undone /root/visits");
    assert_eq!(run_on_node(NODE, "systemctl stop visitor; sort -u /root/visits | xargs"), "undone v1 v2\n");

    shop.publish("v4", &format!("echo '{SOCKET_SERVER}' >server.py"));
    shop.apply(&fields.replace("8000", "8001"), NODE).expect(0);
    shop.apply(&SERVE.replace("8000", "8001"), NODE).expect(0);
    assert_eq!(run_on_node(NODE, "curl -s 127.0.0.1:8001; ss -Hltn 'sport = :8000'"), "v4\n");
}

#[test]
#[ignore = "needs the fleet"]
fn a_private_repository_needs_only_its_two_keys() {
    let mut shop = Shop::new(&[NODE]);
    install_package(NODE, "git");
    let commit = run_on_node(
        NODE,
        "useradd -m -p '*' git && cd ~git && runuser -u git -- sh -ec 'mkdir .ssh; ssh-keygen -qt ed25519 -N \"\" -f key
        cp key.pub .ssh/authorized_keys; git init -q shop; cd shop; echo v1 >index.html; git add .
        git -c user.name=a -c user.email=a@example.com commit -qm one; git rev-parse HEAD'",
    );
    shop.workspace.write("deploy-key", &run_on_node(NODE, "cat ~git/key"));
    let host_key = run_on_node(NODE, "cut -d ' ' -f 1,2 /etc/ssh/ssh_host_ed25519_key.pub");

    let mut encrypt = shop.workspace.command(&["encrypt", "--from-stdin"]);
    encrypt.stdin(std::fs::File::open(shop.workspace.path().join("deploy-key")).expect("the key"));
    let key = CommandOutput::from(encrypt.output().expect("suil runs")).expect(0).stdout;
    shop.source = format!("repo: 'git@127.0.0.1:shop', revision: '{}', key: '{}'", commit.trim(), key.trim());

    assert_says(&shop.apply(SERVE, NODE).expect(1), &["Host key verification failed"]);
    shop.apply(&format!("{SERVE}, host_key: {}", host_key.trim()), NODE).expect(0);
    assert_eq!(run_on_node(NODE, "curl -s localhost:8000; stat -c %a /opt/shop"), "v1\n750\n");
}

#[test]
#[ignore = "needs the fleet"]
fn nginx_answers_while_its_upstreams_restart_one_after_the_other() {
    let workspace = FleetWorkspace::new(&[NODE]);
    let site = "{name: shop, upstream: ['127.0.0.1:8001', '127.0.0.1:8002']}";
    workspace.role(&format!("modules: [nginx]\nnginx: {{workers: '1', sites: [{site}]}}\n"));

    // nginx sees the first server fail, and then the second one, once the first is back.
    let script =
        "request() { for try in 1 2; do curl -so /dev/null -w '%{http_code} ' -H 'Host: shop' localhost; done; }
        systemctl restart nginx
        for port in 8002 8001; do
            systemd-run -q --unit server-$port python3 -m http.server $port
            until curl -fso /dev/null 127.0.0.1:$port; do sleep 0.1; done
            request; systemctl stop server-$port
        done";
    workspace.suil(&["apply", "--node", NODE, "--take-over", "nginx", "--confirm"]).expect(0);
    assert_eq!(run_on_node(NODE, script), "200 200 200 200 ");
}

#[test]
#[ignore = "needs the fleet"]
fn health_is_asked_at_an_address_that_only_the_program_knows() {
    let mut shop = Shop::new(&[NODE]);
    shop.publish("one", "echo 'exec python3 -m http.server -b 127.0.0.2 -d /var/lib/shop 8000' >start");
    run_on_node(NODE, "echo 127.0.0.2 shop >>/etc/hosts");
    shop.apply("run: sh start, ports: [8000], health: /", NODE).expect(0);

    // This change breaks the application without a restart, so only the health check can notice it.
    let role = shop.workspace.read("data/roles/web.yaml").replace("[apps]", "[apps, resources]");
    let command = "{run: chmod 0 /var/lib/shop, undo: chmod 755 /var/lib/shop, unless: find /var/lib/shop -prune -perm 0 | grep .}";
    shop.workspace.role(&format!("{role}resources:\n  command close the folder: {command}\n"));
    let failed = shop.workspace.apply(NODE, 1);
    assert!(failed.stderr.contains("answered 200 before the run"), "{}", failed.stderr);
}

#[test]
#[ignore = "needs the fleet"]
fn files_of_the_workspace_are_deployed_as_releases() {
    let mut shop = Shop::new(&[NODE]);
    shop.source = "source: shop".to_owned();
    let deploy = |page: &str, start: &str, exit: i32| {
        shop.workspace.write("files/shop/public/index.html", page);
        shop.workspace.write("files/shop/start", &format!("#!/bin/sh\n{start}\n"));
        shop.apply("run: ./start, ports: [8000], health: /", NODE).expect(exit);
        run_on_node(NODE, "curl -s 127.0.0.1:8000")
    };
    let serve = "exec python3 -m http.server -b 127.0.0.1 -d public 8000";

    for page in ["one", "two", "three"] {
        assert_eq!(deploy(page, serve, 0), page);
    }
    shop.check_drift().expect(0);
    assert_eq!(run_on_node(NODE, "cd /opt/shop && cat [0-9a-f][0-9a-f]*/public/index.html | wc -c"), "8\n");
    assert_eq!(run_on_node(NODE, "find /opt/shop/current/ -type f -mmin +60"), "");

    assert_eq!(deploy("four", "exit 3", 1), "three");

    shop.source = "source: shop/start".to_owned();
    shop.workspace.write("files/shop/start", "#!/bin/sh\nexec python3 -m http.server -b 127.0.0.1 8000\n");
    shop.apply("run: ./start, ports: [8000], health: /", NODE).expect(0);
    assert_eq!(run_on_node(NODE, "ls /opt/shop/current/"), "start\n");
}

//! Nodes on which runs really happen, with a `suil serve` that shows them.

use crate::common::local_fleet::LocalFleet;
use crate::common::processes::{wait_for, wait_until};
use crate::common::test_key::{IDENTITY, RECIPIENT};
use crate::common::web_server::WebServer;
use serde_json::Value;
use std::process::Child;

/// A secret that each node has in its configuration, and that its failing command prints.
pub const SECRET: &str = "canary-51c2e8-plaintext";

/// It is in the configuration, in the name of a file and in the output of the failing command.
pub const MARKUP: &str = "<img src=x onerror=alert(1)>";

/// The migration runs when the configuration changes. It fails while the node has the file `fail`, and waits while it has `wait`.
const SHOP: &str = r##"
def resources(config):
    own = "@/" + config.suil.node
    text = "# MARKUP\nworkers = %d\ntoken = %s\n" % (config.workers, config.token)
    migrate = "touch @/begun; while [ -e @/wait ]; do sleep 0.1; done; if [ -e @/fail ]; then cat @/fail; exit 3; fi"
    return [
        file("@/MARKUP " + str(config.workers)) if config.has_odd_file else file(own + ".motd", content = "Welcome\n"),
        file(own + ".conf", content = text),
        command("migrate", run = migrate, undo = "true", triggered_by = ["file " + own + ".conf"]),
        health_check("shop", run = "! grep -q 'workers = 0' " + own + ".conf", timeout = "1s"),
    ]
"##;

const SCHEMA: &str = "workers = t.int(default = 1), token = t.secret(), has_odd_file = t.bool(default = False), banner = t.string(optional = True)";

pub struct ServedFleet {
    pub fleet: LocalFleet,
    pub server: WebServer,
    encrypted_secret: String,
}

impl ServedFleet {
    /// The nodes are applied with two workers.
    pub fn start(size: usize) -> ServedFleet {
        let mut fleet = LocalFleet::new(size);
        fleet.sandbox.set("USER", "anna");
        fleet.sandbox.set("SUIL_AGE_KEY", IDENTITY);
        fleet.sandbox.set("SUIL_AGE_RECIPIENT", RECIPIENT);
        fleet.sandbox.module("shop", SCHEMA, &SHOP.replace("MARKUP", MARKUP));
        let encrypted_secret = fleet.sandbox.suil(&["encrypt", SECRET]).expect(0).stdout.trim().to_owned();

        let server = WebServer::of(fleet.sandbox.command(&["serve", "--listen", "127.0.0.1:0", "--output", "json"]));
        let served = ServedFleet { fleet, server, encrypted_secret };
        served.set_data("workers: 2");
        served.suil("apply --node * --confirm", 0);
        served
    }

    /// `data` has the lines below `shop:`.
    pub fn set_data(&self, data: &str) {
        let data = data.replace('\n', "\n  ");
        let role = format!("modules: [shop]\nshop:\n  {data}\n  token: {}\n", self.encrypted_secret);
        self.fleet.sandbox.write("data/roles/demo.yaml", &role);
    }

    /// Returns the id of the latest run.
    #[track_caller]
    pub fn suil(&self, words: &str, exit: i32) -> String {
        self.fleet.suil(words).expect(exit);
        self.find_latest_run()
    }

    pub fn find_latest_run(&self) -> String {
        let latest = std::fs::read_link(self.fleet.sandbox.path().join(".runs/latest")).expect("a run");
        latest.to_string_lossy().into_owned()
    }

    /// Applies four workers to the first node, whose migration fails. Returns the id of the run.
    pub fn fail_migration(&self) -> String {
        self.fleet.sandbox.write_node_file("fail", &format!("no table `orders` for {SECRET}\n{MARKUP}\n"));
        self.set_data("workers: 4\nhas_odd_file: yes");
        self.suil("apply --node n00 --confirm", 1)
    }

    /// Starts an apply of all nodes, which stays in the migration of the first one until [`ServedFleet::finish_apply`].
    pub fn begin_apply(&self) -> Child {
        let sandbox = &self.fleet.sandbox;
        sandbox.remove_node_file("begun");
        sandbox.write_node_file("wait", "");
        self.set_data("workers: 3");

        let child = sandbox.start(&["apply", "--node", "*", "--batch", "1", "--confirm"]);
        wait_until("the migration runs", || sandbox.node().join("begun").exists());
        child
    }

    pub fn finish_apply(&self, child: Child) {
        self.fleet.sandbox.remove_node_file("wait");
        let output = child.wait_with_output().expect("suil ends");
        assert!(output.status.success(), "{output:?}");
    }

    /// Asks until the answer exists and `is_new` accepts it, since the server caches for some seconds.
    #[track_caller]
    pub fn wait_for_answer(&self, path: &str, is_new: impl Fn(&Value) -> bool) -> Value {
        wait_for(path, || {
            let reply = self.server.get(path);
            assert!(!reply.body.contains(SECRET), "{path}: {}", reply.body);
            serde_json::from_str(&reply.body).ok().filter(|answer| reply.status == 200 && is_new(answer))
        })
    }
}

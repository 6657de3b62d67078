//! Takes a primary and a replica of PostgreSQL, which share one role, through a rotation and a failover. psql judges each step.

use super::takeovers::assert_has;
use crate::common::fleet::{FleetWorkspace, node_address, run_on_node, wait_for_success};
use crate::common::processes::CommandOutput;
use crate::common::test_key::{KEY_FILE, RECIPIENT};

const FIRST: &str = "debian1";
const SECOND: &str = "debian2";
const DATA: &str = "/var/lib/postgresql/15/main";
const STOP: &str = "systemctl stop postgresql@15-main";

struct DatabasePair(FleetWorkspace);

impl DatabasePair {
    fn new() -> DatabasePair {
        let pair = DatabasePair(FleetWorkspace::new(&[FIRST, SECOND]));
        let common = pair.0.read("data/common.yaml");
        pair.0.write("data/common.yaml", &format!("{common}recipients: [{RECIPIENT}]\n"));
        pair.0.write("data/roles/primary.yaml", "modules: [postgresql]\n");

        pair.assign(FIRST, "primary");
        pair.assign(SECOND, "replica");
        pair.declare(FIRST, "first: \\ password");
        pair
    }

    fn assign(&self, node: &str, role: &str) {
        let text = format!("roles: [db, {role}]\ndeployment:\n  ssh_host: {}\n", node_address(node));
        self.0.write(&format!("data/nodes/{node}.yaml"), &text);
    }

    fn declare(&self, primary: &str, password: &str) {
        let secret = self.run_suil(&["encrypt", password], 0).stdout;
        let secret = secret.trim();

        let (first, second) = (node_address(FIRST), node_address(SECOND));
        let shared = format!(
            "modules: [postgresql]\npostgresql:\n  listen: ['*']\n  databases: [{{name: shop}}]\n  \
             users: [{{name: replicator, password: '{secret}', options: [replication]}}, {{name: report}}]\n  \
             grants: [{{database: shop, to: report, rights: read}}]\n  \
             access: [{{database: replication, user: replicator, from: [{first}, {second}]}}]\n"
        );
        self.0.write("data/roles/db.yaml", &shared);

        let source = format!("{{address: {}, user: replicator, password: '{secret}'}}", node_address(primary));
        self.0.write("data/roles/replica.yaml", &format!("after: [primary]\npostgresql:\n  replica_of: {source}\n"));
    }

    #[track_caller]
    fn run_suil(&self, args: &[&str], exit: i32) -> CommandOutput {
        let output = self.0.command(args).env("SUIL_AGE_KEY_FILE", KEY_FILE).output().expect("suil runs");
        CommandOutput::from(output).expect(exit)
    }

    #[track_caller]
    fn apply(&self, node: &str, exit: i32) -> String {
        let output = self.run_suil(&["apply", "--confirm", "--prune", "--node", node], exit);
        output.stdout + &output.stderr
    }
}

fn format_psql(query: &str) -> String {
    format!("cd / && runuser -u postgres -- psql -XqAt -d postgres -c '{query}'")
}

fn ask(node: &str, query: &str) -> String {
    run_on_node(node, &format_psql(query)).trim().to_owned()
}

/// The table arrives over a new connection, so the replica must have the present password.
fn assert_replicates(primary: &str, replica: &str, table: &str) {
    ask(primary, "SELECT pg_terminate_backend(pid, 5000) FROM pg_stat_replication");
    ask(primary, &format!("CREATE TABLE {table} ()"));
    wait_for_success(replica, &format_psql(&format!("TABLE {table}")));
    assert_eq!(ask(replica, "SELECT pg_is_in_recovery()"), "t");
}

#[test]
#[ignore = "needs the fleet"]
fn a_replica_streams_through_a_rotation_and_a_failover() {
    let pair = DatabasePair::new();
    pair.apply("*", 0);
    assert_replicates(FIRST, SECOND, "after_clone");
    run_on_node(SECOND, &format!("test -f {DATA}.before-clone-*/PG_VERSION"));
    assert_has(&pair.apply("*", 0), &["nothing to do on 2 nodes"]);

    pair.declare(FIRST, "second password");
    pair.apply("*", 0);
    assert_replicates(FIRST, SECOND, "after_rotation");

    // The data alone promotes nothing.
    pair.assign(SECOND, "primary");
    assert_has(&pair.apply(SECOND, 1), &["is still a replica", "pg_promote()"]);
    assert_replicates(FIRST, SECOND, "after_refusal");
    pair.assign(SECOND, "replica");

    // Neither a primary with data nor a promoted replica is cloned.
    pair.assign(FIRST, "replica");
    assert_has(&pair.apply(FIRST, 1), &["has the database shop", "has the role report", "postgres.after_clone"]);
    pair.assign(FIRST, "primary");
    run_on_node(FIRST, STOP);
    assert_has(&pair.apply(SECOND, 1), &["the replica cannot log in"]);
    assert_eq!(ask(SECOND, "SELECT pg_promote()"), "t");
    assert_has(&pair.apply(SECOND, 1), &["was promoted"]);

    pair.assign(FIRST, "replica");
    pair.assign(SECOND, "primary");
    pair.declare(SECOND, "third password");
    pair.apply(SECOND, 0);
    assert_has(&pair.apply(FIRST, 1), &["is stopped and may have data"]);

    // The second folder is what a killed clone leaves.
    run_on_node(FIRST, &format!("mv {DATA} {DATA}.old && cp -a {DATA}.old {DATA}.unfinished-clone"));
    pair.apply("*", 0);
    assert_replicates(SECOND, FIRST, "after_failover");
    assert_has(&pair.apply("*", 0), &["nothing to do on 2 nodes"]);
}

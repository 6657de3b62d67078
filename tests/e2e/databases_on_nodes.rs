//! Tests the modules `postgresql`, `mariadb` and `valkey` with the real servers.

use crate::common::fleet::{FleetWorkspace, run_on_node};
use crate::common::processes::CommandOutput;
use crate::common::test_key::{KEY_FILE, RECIPIENT};

const NODES: [&str; 2] = ["debian7", "debian8"];

/// The acceptance case that PostgreSQL gets its data from, with its own check.
const CASE: [&str; 2] =
    [include_str!("../cases/hosts/lib.sh"), include_str!("../cases/hosts/03-database-for-a-shop/check")];

/// Encrypted for the key of `data-example`.
fn encrypt(workspace: &FleetWorkspace, text: &str) -> String {
    suil(workspace, &["encrypt", text]).expect(0).stdout.trim().to_owned()
}

fn suil(workspace: &FleetWorkspace, args: &[&str]) -> CommandOutput {
    CommandOutput::from(workspace.command(args).env("SUIL_AGE_KEY_FILE", KEY_FILE).output().expect("suil runs"))
}

#[test]
#[ignore = "needs the fleet"]
fn database_servers_serve_their_users_and_a_second_run_finds_nothing_to_do() {
    let workspace = FleetWorkspace::new(&NODES);
    let common = workspace.read("data/common.yaml");
    workspace.write("data/common.yaml", &format!("{common}recipients: [{RECIPIENT}]\n"));
    let password = encrypt(&workspace, "a 'secret' one");
    workspace.role(&format!(
        "modules: []\n\
         postgresql:\n  listen: [localhost, 10.20.0.5]\n  settings: {{shared_buffers: 512MB, work_mem: 16MB}}\n\
         \x20 access: [{{database: shop, user: \"shop,report\", from: 10.20.0.0/24}}]\n\
         \x20 users: [{{name: shop, password: {password}}}, {{name: report, password: {password}}}]\n\
         \x20 databases: [{{name: shop, owner: shop, extensions: [pg_trgm]}}]\n\
         \x20 grants: [{{database: shop, to: report, rights: read}}]\n\
         mariadb:\n  users: [{{name: root, password: {password}}}, {{name: shop, password: {password}}}, {{name: report, password: {password}}}]\n\
         \x20 databases: [{{name: shop}}]\n\
         \x20 grants: [{{database: shop, to: shop, rights: all}}, {{database: shop, to: report, rights: read}}]\n\
         valkey:\n  password: {password}\n"
    ));
    for (node, modules) in [("debian7", "[postgresql]"), ("debian8", "[mariadb, valkey]")] {
        let data = workspace.read(&format!("data/nodes/{node}.yaml"));
        workspace.write(&format!("data/nodes/{node}.yaml"), &format!("{data}modules: {modules}\n"));
    }
    run_on_node("debian7", "ip addr add 10.20.0.5/24 dev eth0");
    suil(&workspace, &["apply", "--role", "web", "--confirm"]).expect(0);

    let [lib, check] = CASE;
    run_on_node(
        "debian7",
        &format!(
            "mkdir -p /root/case/03; cd /root/case; cat >lib.sh <<'END'\n{lib}\nEND\ncat >03/check <<'END'\n{check}\nEND\nsh 03/check"
        ),
    );
    let client = "export PGPASSWORD=\"a 'secret' one\"; sql() { psql -h 10.20.0.5 -U $1 -XAtq shop -c \"$2\" 2>&1; }";
    let asked = "sql shop 'CREATE TABLE later (a int); INSERT INTO later VALUES (7)'; sql report 'SELECT a FROM later'; \
                 sql report 'DELETE FROM later'; true";
    let wanted = "7\nERROR:  permission denied for table later\n";
    assert_eq!(run_on_node("debian7", &format!("{client}; {asked}")), wanted);
    let client = "export MYSQL_PWD=\"a 'secret' one\"; sql() { mariadb -u $1 -N shop -e \"$2\" 2>&1 | grep -v ^- ; }";
    let said = run_on_node("debian8", &format!("{client}; {asked}"));
    assert!(said.starts_with("7\n") && said.contains("DELETE command denied to user 'report'@'localhost'"), "{said}");
    assert_eq!(run_on_node("debian8", "REDISCLI_AUTH=\"a 'secret' one\" redis-cli ping"), "PONG\n");

    let again = suil(&workspace, &["apply", "--role", "web", "--confirm"]).expect(0);
    assert!(again.stdout.contains("plan: nothing to do on "), "{}", again.stdout);
    let log = run_on_node("debian7", "cat /var/log/postgresql/*.log");
    assert!(!log.contains("secret") && !log.contains("SCRAM-SHA-256$"), "{log}");

    let as_root =
        "MYSQL_PWD=\"a 'secret' one\" runuser -u nobody -- mariadb -u root -Ne 'SELECT 1'; mariadb -Ne 'SELECT 2'";
    assert_eq!(run_on_node("debian8", as_root), "1\n2\n");
    check_that_a_grant_shrinks(&workspace);
    check_that_valkey_keeps_its_keys(&workspace, &password);
}

/// `report` may read all of `shop`, and then only the table `later`.
fn check_that_a_grant_shrinks(workspace: &FleetWorkspace) {
    run_on_node("debian7", "runuser -u postgres -- psql -q shop -c 'CREATE TABLE private (a int)'");
    run_on_node("debian8", "mariadb shop -e 'CREATE TABLE private (a int)'");
    let data = workspace.read("data/roles/web.yaml");
    workspace.role(&data.replace("to: report,", "to: report, table: later,"));
    let plan = suil(workspace, &["plan", "--role", "web"]).expect(0);
    assert_eq!(plan.stdout.matches(" on shop.*  · created by suil, removed by --prune").count(), 2, "{}", plan.stdout);
    assert!(plan.stderr.contains("its owner `shop` cannot alter the tables of postgres"), "{}", plan.stderr);
    suil(workspace, &["apply", "--role", "web", "--confirm", "--prune"]).expect(0);
    for (node, client) in [
        ("debian7", "PGPASSWORD=\"a 'secret' one\" psql -h 10.20.0.5 -U report -XAtq shop -c"),
        ("debian8", "MYSQL_PWD=\"a 'secret' one\" mariadb -u report -N shop -e"),
    ] {
        let said =
            run_on_node(node, &format!("{client} 'SELECT a FROM later'; {client} 'SELECT a FROM private' 2>&1; true"));
        assert!(said.starts_with("7\n") && said.contains("denied"), "{said}");
    }
    let again = suil(workspace, &["plan", "--role", "web", "--prune"]).expect(0).stdout;
    assert!(again.contains("plan: nothing to do on ") && !again.contains("not in the data"), "{again}");
}

/// Adds a key before each change of the settings that say where the server loads its keys from.
fn check_that_valkey_keeps_its_keys(workspace: &FleetWorkspace, password: &str) {
    let ask = |words: &str| run_on_node("debian8", &format!("REDISCLI_AUTH=\"a 'secret' one\" redis-cli {words}"));
    let data = workspace.read("data/nodes/debian8.yaml");
    workspace.write("data/nodes/debian8.yaml", &data.replace("mariadb, ", ""));
    ask("config set save ''");
    let changes = [
        ("appendonly: yes, save: '\"\"'", 0),
        ("appendonly: yes, dir: /var/lib", 1),
        ("", 0),
        ("dbfilename: b.rdb", 1),
    ];
    for (count, (settings, status)) in (1..).zip(changes) {
        ask(&format!("set key{count} value"));
        workspace.role(&format!("modules: []\nvalkey: {{password: {password}, settings: {{{settings}}}}}\n"));
        let run = suil(workspace, &["apply", "--node", "debian8", "--confirm"]).expect(status);
        assert_eq!(run.stderr.contains("would lose its keys"), status == 1, "{}", run.stderr);
        assert_eq!(ask("dbsize"), format!("{count}\n"), "{settings}");
    }
}

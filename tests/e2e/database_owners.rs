//! Tests that the removal of a user of PostgreSQL never deletes the tables of a database.

use super::takeovers::{NODE, assert_has};
use crate::common::fleet::{FleetWorkspace, install_package, run_on_node};

fn run_sql(database: &str, sql: &str) -> String {
    run_on_node(NODE, &format!("cd /; runuser -u postgres -- psql -qAt -v ON_ERROR_STOP=1 {database} -c \"{sql}\""))
}

#[test]
#[ignore = "needs the fleet"]
fn the_owner_of_a_database_goes_only_after_the_database_has_another_owner_or_is_gone() {
    let workspace = FleetWorkspace::new(&[NODE]);
    install_package(NODE, "postgresql");
    run_on_node(NODE, "systemctl start postgresql");
    run_sql("postgres", "CREATE ROLE app");
    for database in ["shop", "wiki"] {
        run_sql("postgres", &format!("CREATE DATABASE {database} OWNER app"));
        run_sql(database, "SET ROLE app; CREATE TABLE orders AS SELECT 7");
    }

    let apply = |shop: &str| {
        workspace.role(&format!(
            "modules: [resources]
resources:
  database wiki: {{server: postgresql, ensure: absent, purge: yes}}
  database shop: {{server: postgresql, {shop}}}
  database_user app: {{server: postgresql, ensure: absent}}
"
        ));
        workspace.suil(&["apply", "--node", NODE, "--confirm"])
    };

    let refused = apply("extensions: [pg_trgm]");
    assert_eq!(run_sql("shop", "TABLE orders"), "7\n");
    assert_has(&refused.expect(1).stderr, &["the database `shop` belongs to it"]);

    apply("owner: postgres").expect(0);
    assert_eq!(run_sql("shop", "TABLE orders"), "7\n");
    assert_eq!(run_sql("postgres", "SELECT count(*) FROM pg_roles WHERE rolname = 'app'"), "0\n");
}

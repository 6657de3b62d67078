//! The rights of a MariaDB user on a database or one of its tables. Rights on a database also apply to tables that are
//! added later. The query in `sql/mariadb-grant.sql` computes the `GRANT` and `REVOKE` statements, which it calls "steps".

use super::database_server::{DatabaseServer, check_host, check_sql_name, fill_query, quote_names};
use super::database_user_attributes::LOCALHOST;
use super::grant_attributes::{Grant, GrantAttributes, GrantFact, Right};
use crate::resource::shared::*;
use std::collections::BTreeSet;

const QUERY: &str = include_str!("sql/mariadb-grant.sql");
const SERVER: DatabaseServer = DatabaseServer::MariaDb;

const READ: &[&str] = &["SELECT", "SHOW VIEW"];
const WRITE: &[&str] = &["CREATE TEMPORARY TABLES", "DELETE", "EXECUTE", "INSERT", "LOCK TABLES", "UPDATE"];
const DEFINE_TABLES: &[&str] = &["ALTER", "CREATE", "CREATE VIEW", "DROP", "INDEX", "REFERENCES"];
const DEFINE_PROGRAMS: &[&str] = &["ALTER ROUTINE", "CREATE ROUTINE", "EVENT", "TRIGGER"];

/// The privileges that cannot be granted on a single table.
const DATABASE_ONLY: &[&str] =
    &["ALTER ROUTINE", "CREATE ROUTINE", "CREATE TEMPORARY TABLES", "EVENT", "EXECUTE", "LOCK TABLES"];

/// Checks the attributes, and adds the default host to `to`.
pub fn check_grant(from: &ResourceAttributes<'_>, mut attributes: GrantAttributes) -> Result<Grant, Problem> {
    let (on, (user, host)) = (&attributes.on, split_account(&attributes.to));
    check_sql_name(from, "`to`", user)?;
    check_host(from, host)?;
    let (database, table) = on.split_once('.').unwrap_or((on, ""));
    if on.ends_with('.') || table.contains('.') {
        return Err(from
            .attribute_problem("on", &format!("is `{}`", on.escape_debug()))
            .expected("expected `database` or `database.table`"));
    }
    check_sql_name(from, "`on`", database)?;
    if !table.is_empty() {
        check_sql_name(from, "`on`", table)?;
    }
    attributes.check_rights(from, &[Right::Read, Right::Write, Right::All])?;

    let (database, table) = (database.to_owned(), table.to_owned());
    attributes.to = format!("{user}@{host}");
    Ok(Grant { attributes, database, schema: String::new(), table, spared: None })
}

/// The user and the host in `to`.
fn split_account(to: &str) -> (&str, &str) {
    to.rsplit_once('@').unwrap_or((to, LOCALHOST))
}

/// Asks for the `steps` that must run, whether anything is `granted` to the user here, and whether the user (`role`) is missing.
pub fn request(grant: &Grant) -> FactRequest {
    let (user, host) = split_account(&grant.attributes.to);
    // The steps are separated by the byte 1, which the node's shell replaces by a line end. `turn` is their order.
    let query = format!(
        "{}SELECT CONCAT('steps=', COALESCE((SELECT GROUP_CONCAT(step ORDER BY turn, step SEPARATOR x'01') FROM steps), '')),
CONCAT('granted=', IF(EXISTS (SELECT privilege FROM granted), 'true', 'false')),
CONCAT('role=', IF(EXISTS (SELECT User FROM mysql.global_priv WHERE User = '{user}' AND Host = '{host}'), '', 'missing'))",
        build_query(grant)
    );
    SERVER.request::<GrantFact>(SERVER.main_database(), &query)
}

pub fn build_action(grant: &Grant) -> OperationAction {
    let query = format!("{}SELECT step FROM steps ORDER BY turn, step", build_query(grant));
    let statements = format!(
        "DELIMITER //\nBEGIN NOT ATOMIC\nFOR s IN ({query}) DO EXECUTE IMMEDIATE s.step; END FOR;\nEND //\nDELIMITER ;\n"
    );
    SERVER.run(&statements)
}

fn build_query(grant: &Grant) -> String {
    let privileges = grant.attributes.list_rights().flat_map(|right| match right {
        Right::Read => READ.to_vec(),
        Right::Write => [READ, WRITE].concat(),
        Right::All => [READ, WRITE, DEFINE_TABLES, DEFINE_PROGRAMS].concat(),
        // `check_grant` has refused these rights, which only PostgreSQL has.
        Right::Connect | Right::Create => Vec::new(),
    });
    let privileges =
        BTreeSet::from_iter(privileges.filter(|name| grant.table.is_empty() || !DATABASE_ONLY.contains(name)));
    let quoted_privileges = quote_names(&privileges);

    let wanted = match grant.attributes.ensure {
        Ensure::Present => privileges.iter().map(|name| format!("SELECT '{name}'")).collect::<Vec<_>>().join(" UNION "),
        Ensure::Absent => "SELECT '' FROM DUAL WHERE FALSE".to_owned(),
    };
    // Only the right `all` includes `DROP`.
    let wants_all = privileges.contains("DROP");
    // The condition that selects the privileges to revoke.
    let mut excess = match (grant.attributes.ensure, privileges.is_empty()) {
        // Nothing is revoked, since later versions of MariaDB have further privileges, which belong to `all`.
        (Ensure::Present, _) if wants_all => "FALSE".to_owned(),
        (Ensure::Present, _) => format!("privilege NOT IN ({quoted_privileges})"),
        (Ensure::Absent, true) => "TRUE".to_owned(),
        (Ensure::Absent, false) => format!("privilege IN ({quoted_privileges})"),
    };

    // When a grant has left the data, the rights of the remaining grants are kept.
    for remaining in grant.spared.iter().flatten() {
        // The column `place` has the table of a privilege, or '' for the whole database.
        let (_, table) = remaining.on.split_once('.').unwrap_or_default();
        excess += &format!(" AND place <> '{table}'");
    }

    // In a grant on a whole database, `_` matches any character, so it is escaped there.
    let escape = if grant.table.is_empty() { "\\\\_" } else { "_" };
    let pattern = grant.database.replace('_', escape);
    let quoted_table = if grant.table.is_empty() { "*".to_owned() } else { format!("`{}`", grant.table) };
    let (user, host) = split_account(&grant.attributes.to);
    let values = [
        ("wanted", wanted),
        ("grantee", format!("'''{user}''@''{host}'''")),
        ("pattern", format!("'{pattern}'")),
        ("database", format!("'{}'", grant.database)),
        ("table", format!("'{}'", grant.table)),
        ("target", format!("'`{pattern}`.{quoted_table}'")),
        ("excess", excess),
    ];
    fill_query(QUERY, &values)
}

//! The rights of a role on a PostgreSQL database, on what it contains, and on what is added to it later. The query in
//! `sql/postgresql-grant.sql` computes the `GRANT` and `REVOKE` statements, which it calls "steps".

use super::database_server::{DatabaseServer, check_sql_name, fill_query, quote_names};
use super::grant_attributes::{Grant, GrantAttributes, GrantFact, Right};
use crate::resource::shared::*;
use std::collections::BTreeSet;

const SERVER: DatabaseServer = DatabaseServer::PostgreSql;
/// A further column: the users who can no longer connect if everyone loses that right.
const SHUT_OUT: &str = include_str!("sql/postgresql-shut-out.sql");
const QUERY: &str = include_str!("sql/postgresql-grant.sql");

/// All roles together.
pub const EVERYONE: &str = "public";

/// Privileges by the kind of thing that they are for: `d` database, `n` schema, `r` table, `s` sequence.
type Privileges = &'static [(&'static str, &'static str)];

const CONNECT: Privileges = &[("d", "CONNECT")];
const CREATE: Privileges = &[("n", "CREATE")];
const READ: Privileges = &[("d", "CONNECT"), ("n", "USAGE"), ("r", "SELECT"), ("s", "SELECT")];
const WRITE: Privileges = &[("d", "TEMPORARY"), ("r", "DELETE"), ("r", "INSERT"), ("r", "UPDATE"), ("s", "USAGE")];
const ADMINISTER: Privileges =
    &[("d", "CREATE"), ("r", "REFERENCES"), ("r", "TRIGGER"), ("r", "TRUNCATE"), ("s", "UPDATE")];

pub fn check_grant(from: &ResourceAttributes<'_>, mut attributes: GrantAttributes) -> Result<Grant, Problem> {
    let on = &attributes.on;
    check_sql_name(from, "`to`", &attributes.to)?;
    let mut parts = on.split('.').map(str::to_owned);
    let [database, schema, table] = [(); 3].map(|()| parts.next().unwrap_or_default());
    if parts.next().is_some() || on.ends_with('.') || on.contains("..") {
        return Err(from
            .attribute_problem("on", &format!("is `{}`", on.escape_debug()))
            .expected("expected `database`, `database.schema` or `database.schema.table`"));
    }
    // The schema and the table may be empty, but the database may not.
    for name in [&database, &schema, &table].into_iter().filter(|name| !name.is_empty() || **name == database) {
        check_sql_name(from, "`on`", name)?;
    }
    attributes.check_rights(from, Right::ALL)?;

    // `DATABASE..TABLE` has an empty schema, which means all schemas.
    attributes.on = on.replace("..", ".");
    Ok(Grant { attributes, database, schema, table, spared: None })
}

pub fn request(grant: &Grant) -> FactRequest {
    let table_rank = 3;
    let target_rank = if grant.table.is_empty() { find_rank(grant) } else { table_rank };
    let shut_out_column =
        if grant.attributes.to == EVERYONE { format!(", {}", fill_query(SHUT_OUT, &[])) } else { String::new() };

    // `role` and `part` are `missing` if the role, or the schema or table in `on`, does not exist.
    let query = format!(
        "{}SELECT 'steps=' || (SELECT coalesce(string_agg(step, E'\\n' ORDER BY rank, step), '') FROM steps),
'granted=' || EXISTS (SELECT FROM granted g WHERE g.kind <> 'd'), 'role=' || CASE WHEN id < 0 THEN 'missing' ELSE '' END,
'part=' || CASE WHEN EXISTS (SELECT FROM things WHERE rank = {}) THEN '' ELSE 'missing' END{} FROM who",
        build_query(grant),
        target_rank,
        shut_out_column
    );
    SERVER.request::<GrantFact>(&grant.database, &query)
}

pub fn build_action(grant: &Grant) -> OperationAction {
    let statements =
        format!("BEGIN;\n{}SELECT step FROM steps ORDER BY rank, step \\gexec\nCOMMIT;\n", build_query(grant));
    SERVER.run_in(&grant.database, &statements)
}

/// 1 for a database, 2 for a schema, 3 for a table.
fn find_rank(grant: &Grant) -> usize {
    grant.attributes.on.split('.').count()
}

fn build_query(grant: &Grant) -> String {
    let privileges = format_privileges(&grant.attributes);
    // Only the right `all` includes `TRUNCATE`.
    let wants_all = privileges.contains("TRUNCATE");
    // `excess` is the condition that selects the privileges to revoke. In the query, `g` is a granted privilege.
    let excess = match (grant.attributes.ensure, grant.attributes.rights.is_empty()) {
        // MAINTAIN came with version 17, and belongs to `all`.
        (Ensure::Present, _) if wants_all => {
            format!("(g.kind, g.privilege) NOT IN ({privileges}, ('r', 'MAINTAIN'))")
        }
        (Ensure::Present, _) => format!("(g.kind, g.privilege) NOT IN ({privileges})"),
        (Ensure::Absent, true) => "true".to_owned(),
        (Ensure::Absent, false) => format!("(g.kind, g.privilege) IN ({privileges})"),
    };

    // When a grant has left the data, the rights of the remaining grants are kept. `later_excess` is the same condition
    // for the default privileges, which apply to objects that are created later.
    let spared = grant.spared.iter().flatten();
    let later_excess = spared.clone().fold(excess.clone(), |sql, remaining| sql + &spare_default_privileges(remaining));
    let excess = spared.fold(excess, |sql, remaining| sql + &spare_rights(remaining));

    let values = [
        ("role", quote_names([&grant.attributes.to])),
        ("schema", quote_names([&grant.schema])),
        ("table", quote_names([&grant.table])),
        (
            "wanted",
            if grant.attributes.ensure.is_present() { privileges } else { "(NULL::text, NULL::text)".to_owned() },
        ),
        ("rank", find_rank(grant).to_string()),
        ("excess", excess),
        ("later_excess", later_excess),
    ];
    fill_query(QUERY, &values)
}

/// Returns the privileges that `rights` includes, as SQL rows such as `('r', 'SELECT')`.
fn format_privileges(attributes: &GrantAttributes) -> String {
    let privileges = attributes.list_rights().flat_map(|right| match right {
        Right::Connect => CONNECT.to_vec(),
        Right::Read => READ.to_vec(),
        Right::Write => [READ, WRITE].concat(),
        Right::Create => CREATE.to_vec(),
        Right::All => [READ, WRITE, CREATE, ADMINISTER].concat(),
    });
    let rows: BTreeSet<String> = privileges.map(|(kind, privilege)| format!("('{kind}', '{privilege}')")).collect();
    Vec::from_iter(rows).join(", ")
}

/// Returns a condition that keeps the privileges of a `remaining` grant from being revoked, also on its schema and
/// database.
fn spare_rights(remaining: &GrantAttributes) -> String {
    let is_covered = match remaining.list_inner_parts().as_slice() {
        [] => "true".to_owned(),
        [schema] => format!("g.kind = 'd' OR starts_with(g.name || '.', quote_ident('{schema}') || '.')"),
        [schema, table, ..] => {
            format!("g.kind = 'd' OR g.name IN (quote_ident('{schema}'), format('%I.%I', '{schema}', '{table}'))")
        }
    };
    format!(" AND NOT ((g.kind, g.privilege) IN ({}) AND ({is_covered}))", format_privileges(remaining))
}

/// Returns a condition that keeps the default privileges of a `remaining` grant. The column `place` is
/// ` IN SCHEMA name`, or empty for the whole database. A grant on one table has no default privileges.
fn spare_default_privileges(remaining: &GrantAttributes) -> String {
    match remaining.list_inner_parts().as_slice() {
        [] => " AND g.place <> ''".to_owned(),
        [schema] => format!(" AND g.place <> ' IN SCHEMA ' || quote_ident('{schema}')"),
        _ => String::new(),
    }
}

//! The rights of a role on a PostgreSQL database, on what it contains, and on what is added to it later.

use super::database_server::{DatabaseServer, check_sql_name, fill_query};
use super::grant_attributes::{Grant, GrantAttributes, GrantFact, Right};
use crate::resource::shared::*;
use std::collections::BTreeSet;

const SERVER: DatabaseServer = DatabaseServer::PostgreSql;
const SHUT_OUT: &str = include_str!("sql/postgresql-shut-out.sql");
const QUERY: &str = include_str!("sql/postgresql-grant.sql");

/// All roles together.
pub const EVERYONE: &str = "public";

/// Privileges by the kind of thing that they are for: `d` database, `n` schema, `r` table, `s` sequence.
type Privileges = &'static [(&'static str, &'static str)];

const CONNECT: Privileges = &[("d", "CONNECT")];
const CREATE: Privileges = &[("n", "CREATE")];
const READ: Privileges = &[("d", "CONNECT"), ("n", "USAGE"), ("r", "SELECT"), ("s", "SELECT")];
const WRITE: Privileges = &[
    ("d", "CONNECT"),
    ("d", "TEMPORARY"),
    ("n", "USAGE"),
    ("r", "DELETE"),
    ("r", "INSERT"),
    ("r", "SELECT"),
    ("r", "UPDATE"),
    ("s", "SELECT"),
    ("s", "USAGE"),
];
const ALL: Privileges = &[
    ("d", "CONNECT"),
    ("d", "CREATE"),
    ("d", "TEMPORARY"),
    ("n", "CREATE"),
    ("n", "USAGE"),
    ("r", "DELETE"),
    ("r", "INSERT"),
    ("r", "REFERENCES"),
    ("r", "SELECT"),
    ("r", "TRIGGER"),
    ("r", "TRUNCATE"),
    ("r", "UPDATE"),
    ("s", "SELECT"),
    ("s", "UPDATE"),
    ("s", "USAGE"),
];

pub fn check_grant(from: &ResourceAttributes<'_>, mut attributes: GrantAttributes) -> Result<Grant, Problem> {
    let on = &attributes.on;
    check_sql_name(from, "`to`", &attributes.to)?;
    let mut parts = on.split('.').map(str::to_owned);
    let [database, schema, table] = [(); 3].map(|()| parts.next().unwrap_or_default());
    if parts.next().is_some() || on.ends_with('.') {
        return Err(from
            .attribute_problem("on", &format!("is `{}`", on.escape_debug()))
            .expected("expected `database`, `database.schema` or `database.schema.table`"));
    }
    for name in [&database, &schema, &table].into_iter().filter(|name| !name.is_empty() || **name == database) {
        check_sql_name(from, "`on`", name)?;
    }
    attributes.check_rights(from, Right::ALL)?;

    attributes.on = on.replace("..", ".");
    Ok(Grant { attributes, database, schema, table, spared: None })
}

pub fn request(grant: &Grant) -> FactRequest {
    let query = format!(
        "{}SELECT 'steps=' || (SELECT coalesce(string_agg(step, E'\\n' ORDER BY rank, step), '') FROM steps),
'granted=' || EXISTS (SELECT FROM granted g WHERE g.kind <> 'd'), 'role=' || CASE WHEN id < 0 THEN 'missing' ELSE '' END,
'part=' || CASE WHEN EXISTS (SELECT FROM things WHERE rank = {}) THEN '' ELSE 'missing' END{} FROM who",
        build_query(grant),
        if grant.table.is_empty() { find_rank(grant) } else { 3 },
        if grant.attributes.to == EVERYONE { format!(", {}", fill_query(SHUT_OUT, &[])) } else { String::new() }
    );
    SERVER.request::<GrantFact>(&grant.database, &query)
}

pub fn build_action(grant: &Grant) -> OperationAction {
    let statements =
        format!("BEGIN;\n{}SELECT step FROM steps ORDER BY rank, step \\gexec\nCOMMIT;\n", build_query(grant));
    SERVER.run(&grant.database, &statements)
}

/// 1 for a database, 2 for a schema, 3 for a table.
fn find_rank(grant: &Grant) -> usize {
    grant.attributes.on.split('.').count()
}

fn build_query(grant: &Grant) -> String {
    let privileges = format_privileges(&grant.attributes);
    let nothing = "(NULL::text, NULL::text)".to_owned();
    let (wanted, excess) = match (grant.attributes.ensure.is_present(), grant.attributes.rights.is_empty()) {
        // MAINTAIN came with version 17, and belongs to `all`.
        (true, _) if privileges.contains("TRUNCATE") => {
            let excess = format!("(g.kind, g.privilege) NOT IN ({privileges}, ('r', 'MAINTAIN'))");
            (privileges, excess)
        }
        (true, _) => (privileges.clone(), format!("(g.kind, g.privilege) NOT IN ({privileges})")),
        (false, true) => (nothing, "true".to_owned()),
        (false, false) => (nothing, format!("(g.kind, g.privilege) IN ({privileges})")),
    };

    let [role, schema, table] = [&grant.attributes.to, &grant.schema, &grant.table].map(|name| format!("'{name}'"));
    let spared = grant.spared.iter().flatten();
    let later_excess = spared.clone().fold(excess.clone(), |all, scope| all + &spare_later_rights(scope));
    let excess = spared.fold(excess, |all, scope| all + &spare_rights(scope));

    let rank = find_rank(grant).to_string();
    let values = [
        ("role", &role),
        ("schema", &schema),
        ("table", &table),
        ("wanted", &wanted),
        ("rank", &rank),
        ("excess", &excess),
        ("later_excess", &later_excess),
    ];
    fill_query(QUERY, &values.map(|(name, value)| (name, value.as_str())))
}

/// The privileges of its `rights`, as rows of SQL.
fn format_privileges(attributes: &GrantAttributes) -> String {
    let privileges = attributes.list_rights().flat_map(|right| match right {
        Right::Connect => CONNECT,
        Right::Read => READ,
        Right::Write => WRITE,
        Right::Create => CREATE,
        Right::All => ALL,
    });
    let rows: BTreeSet<String> = privileges.map(|(kind, privilege)| format!("('{kind}', '{privilege}')")).collect();
    Vec::from_iter(rows).join(", ")
}

/// The condition of the query that leaves the privileges of `scope`, also those on its schema and its database.
fn spare_rights(scope: &GrantAttributes) -> String {
    let place = match scope.list_inner_parts().as_slice() {
        [] => "true".to_owned(),
        [schema] => format!("g.kind = 'd' OR starts_with(g.name || '.', quote_ident('{schema}') || '.')"),
        [schema, table, ..] => {
            format!("g.kind = 'd' OR g.name IN (quote_ident('{schema}'), format('%I.%I', '{schema}', '{table}'))")
        }
    };
    format!(" AND NOT ((g.kind, g.privilege) IN ({}) AND ({place}))", format_privileges(scope))
}

/// The same for the privileges on what is added later.
fn spare_later_rights(scope: &GrantAttributes) -> String {
    match scope.list_inner_parts().as_slice() {
        [] => " AND g.place <> ''".to_owned(),
        [schema] => format!(" AND g.place <> ' IN SCHEMA ' || quote_ident('{schema}')"),
        _ => String::new(),
    }
}

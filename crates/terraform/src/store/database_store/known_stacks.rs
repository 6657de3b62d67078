//! The stacks that scans have found.

use super::super::new_id;
use super::super::rows::KnownStack;
use super::super::sql::{SqlError, SqlRow, SqlTransaction, SqlValue, build_in_clauses, insert_rows};
use super::legacy_rows;
use chrono::{DateTime, Utc};
use std::collections::BTreeMap;
use suil_base::core::{CollectMap, OrderBy, Problem};

pub const COLUMNS: &[&str] =
    &["id", "repo", "stack", "backend", "state", "revision", "first_seen", "last_seen", "removed"];

pub fn put_known_stacks(
    session: &mut dyn SqlTransaction,
    repo: &str,
    stacks: &[KnownStack],
    complete: bool,
    at: DateTime<Utc>,
) -> Result<(), SqlError> {
    let found: BTreeMap<&str, &KnownStack> = stacks.iter().map(|stack| (stack.key.as_str(), stack)).collect_map();
    let row = |stack: &&KnownStack| {
        vec![
            SqlValue::from(&new_id()),
            SqlValue::from(repo),
            SqlValue::from(&stack.key),
            SqlValue::from(&stack.backend),
            SqlValue::from(&stack.state),
            SqlValue::from(&stack.commit),
            at.into(),
            at.into(),
            SqlValue::Int(None),
        ]
    };
    let rows: Vec<Vec<SqlValue>> = found.values().map(row).collect();
    legacy_rows::claim_rows(session, repo, &found)?;
    let tail = "ON CONFLICT (repo, stack) DO UPDATE SET backend = excluded.backend, state = excluded.state, \
                revision = excluded.revision, last_seen = excluded.last_seen, removed = NULL";
    insert_rows(session, "stacks", COLUMNS, tail, &rows)?;
    if !complete {
        return Ok(());
    }
    let known =
        session.query("SELECT stack FROM suil.stacks WHERE repo = $1 AND removed IS NULL", &[SqlValue::from(repo)])?;
    let known = known.iter().map(|row| row.text(0)).collect::<Result<Vec<_>, Problem>>()?;
    let gone: Vec<String> = known.into_iter().filter(|key| !found.contains_key(key.as_str())).collect();
    for (among, values) in build_in_clauses("stack", &gone, 3) {
        let fields: Vec<SqlValue> = [at.into(), SqlValue::from(repo)].into_iter().chain(values).collect();
        session.execute(&format!("UPDATE suil.stacks SET removed = $1 WHERE repo = $2 AND {among}"), &fields)?;
    }
    Ok(())
}

pub fn list_known_stacks(session: &mut dyn SqlTransaction, repo: &str) -> Result<Vec<KnownStack>, SqlError> {
    let sql = format!("SELECT {} FROM suil.stacks WHERE repo = $1", COLUMNS.join(", "));
    let rows = session.query(&sql, &[SqlValue::from(repo)])?;
    let mut found = rows.iter().map(read_known_stack).collect::<Result<Vec<_>, Problem>>()?;
    found.extend(legacy_rows::list_unclaimed_stacks(session, repo, &found)?);
    found.order_by(|a, b| a.key.cmp(&b.key));
    Ok(found)
}

pub fn read_known_stack(row: &SqlRow) -> Result<KnownStack, Problem> {
    Ok(KnownStack {
        id: row.text(0)?,
        repo: row.text(1)?,
        key: row.text(2)?,
        backend: row.maybe_text(3)?,
        state: row.maybe_text(4)?,
        commit: row.maybe_text(5)?,
        first: row.time(6)?,
        last: row.time(7)?,
        removed: row.maybe_time(8)?,
    })
}

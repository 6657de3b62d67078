//! Drift results: the latest one of each stack, and the earlier ones.

use super::super::enums::DriftState;
use super::super::rows::DriftRow;
use super::super::sql::{SqlError, SqlRow, SqlTransaction, SqlValue, insert_rows, to_json_value};
use super::normalize_repo;
use chrono::{DateTime, Utc};
use std::collections::BTreeMap;
use suil_base::core::{OrderBy, Problem};

const COLUMNS: &[&str] =
    &["id", "repo", "stack", "state", "summary", "addresses", "error", "revision", "run", "at", "since"];

pub fn put_drifts(session: &mut dyn SqlTransaction, drifts: &[DriftRow]) -> Result<(), SqlError> {
    let mut latest: BTreeMap<(String, String), DriftRow> = BTreeMap::new();
    let mut repos: Vec<String> = drifts.iter().map(|drift| normalize_repo(&drift.repo)).collect();
    repos.sort();
    repos.dedup();
    for repo in &repos {
        let known = self::list_latest(session, repo)?;
        latest.extend(known.into_iter().map(|drift| ((repo.clone(), drift.stack.clone()), drift)));
    }
    let mut rows = Vec::new();
    let mut changed: BTreeMap<(String, String), Vec<SqlValue>> = BTreeMap::new();
    let mut ordered: Vec<&DriftRow> = drifts.iter().collect();
    ordered.order_by(|a, b| (a.at, &a.id).cmp(&(b.at, &b.id)));
    for drift in ordered {
        let key = (normalize_repo(&drift.repo), drift.stack.clone());
        let before = latest.get(&key);
        // If the result is written again, the first time is kept.
        let since = match before {
            Some(before) if before.state == drift.state && before.at <= drift.at => before.since,
            _ => drift.at,
        };
        let fields = to_sql_values(drift, &key.0, since);
        rows.push(fields.clone());
        if before.is_none_or(|before| before.at <= drift.at) {
            changed.insert(key.clone(), fields);
            latest.insert(key, DriftRow { since, ..drift.clone() });
        }
    }
    insert_rows(session, "drift_history", COLUMNS, "ON CONFLICT (id) DO NOTHING", &rows)?;
    let tail = "ON CONFLICT (repo, stack) DO UPDATE SET id = excluded.id, state = excluded.state, \
                summary = excluded.summary, addresses = excluded.addresses, error = excluded.error, \
                revision = excluded.revision, run = excluded.run, at = excluded.at, since = excluded.since";
    insert_rows(session, "drift", COLUMNS, tail, &changed.into_values().collect::<Vec<_>>())?;
    Ok(())
}

fn to_sql_values(drift: &DriftRow, repo: &str, since: DateTime<Utc>) -> Vec<SqlValue> {
    vec![
        SqlValue::from(&drift.id),
        SqlValue::from(repo),
        SqlValue::from(&drift.stack),
        drift.state.word().into(),
        to_json_value(&drift.summary),
        to_json_value(&drift.addresses),
        SqlValue::from(&drift.error),
        SqlValue::from(&drift.commit),
        SqlValue::from(&drift.run),
        drift.at.into(),
        since.into(),
    ]
}

pub fn list_latest(session: &mut dyn SqlTransaction, repo: &str) -> Result<Vec<DriftRow>, SqlError> {
    let sql = format!("SELECT {} FROM suil.drift WHERE repo = $1", COLUMNS.join(", "));
    let rows = session.query(&sql, &[SqlValue::from(repo)])?;
    let mut found = rows.iter().map(read_drift).collect::<Result<Vec<_>, Problem>>()?;
    found.order_by(|a, b| a.stack.cmp(&b.stack));
    Ok(found)
}

pub fn list_history(
    session: &mut dyn SqlTransaction,
    repo: &str,
    stack: &str,
    limit: u32,
) -> Result<Vec<DriftRow>, SqlError> {
    let sql = format!(
        "SELECT {} FROM suil.drift_history WHERE repo = $1 AND stack = $2 ORDER BY at DESC, id DESC LIMIT $3",
        COLUMNS.join(", ")
    );
    let rows = session.query(&sql, &[SqlValue::from(repo), SqlValue::from(stack), limit.into()])?;
    Ok(rows.iter().map(read_drift).collect::<Result<_, Problem>>()?)
}

fn read_drift(row: &SqlRow) -> Result<DriftRow, Problem> {
    Ok(DriftRow {
        id: row.text(0)?,
        repo: row.text(1)?,
        stack: row.text(2)?,
        state: row.word(3, DriftState::of)?,
        summary: row.json(4)?,
        addresses: row.json(5)?,
        error: row.maybe_text(6)?,
        commit: row.maybe_text(7)?,
        run: row.maybe_text(8)?,
        at: row.time(9)?,
        since: row.time(10)?,
    })
}

//! Named checks. Only the latest one of each name is used.

use super::super::enums::StackCheckState;
use super::super::rows::StackCheck;
use super::super::sql::{SqlError, SqlRow, SqlTransaction, SqlValue, insert_rows};
use suil_base::core::{OrderBy, Problem};

const COLUMNS: &[&str] = &["run", "stack", "name", "state", "summary", "details", "url", "who", "at"];

pub fn put_check(session: &mut dyn SqlTransaction, check: &StackCheck) -> Result<(), SqlError> {
    let fields = vec![
        SqlValue::from(&check.run),
        SqlValue::from(&check.stack),
        SqlValue::from(&check.name),
        check.state.word().into(),
        SqlValue::from(&check.summary),
        SqlValue::from(&check.details),
        SqlValue::from(&check.url),
        SqlValue::from(&check.who),
        check.at.into(),
    ];
    let tail = "ON CONFLICT (run, stack, name) DO UPDATE SET state = excluded.state, summary = excluded.summary, \
                details = excluded.details, url = excluded.url, who = excluded.who, at = excluded.at";
    insert_rows(session, "checks", COLUMNS, tail, &[fields])?;
    Ok(())
}

pub fn list_checks(session: &mut dyn SqlTransaction, run: &str) -> Result<Vec<StackCheck>, SqlError> {
    let sql = format!("SELECT {} FROM suil.checks WHERE run = $1", COLUMNS.join(", "));
    let rows = session.query(&sql, &[SqlValue::from(run)])?;
    let mut found = rows.iter().map(read_check).collect::<Result<Vec<_>, Problem>>()?;
    found.order_by(|a, b| (&a.stack, &a.name).cmp(&(&b.stack, &b.name)));
    Ok(found)
}

fn read_check(row: &SqlRow) -> Result<StackCheck, Problem> {
    Ok(StackCheck {
        run: row.text(0)?,
        stack: row.text(1)?,
        name: row.text(2)?,
        state: row.word(3, StackCheckState::of)?,
        summary: row.text(4)?,
        details: row.text(5)?,
        url: row.maybe_text(6)?,
        who: row.text(7)?,
        at: row.time(8)?,
    })
}

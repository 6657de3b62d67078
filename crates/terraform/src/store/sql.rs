//! The common interface of SQLite and PostgreSQL: statements, values, rows, transactions.
//!
//! Statements use PostgreSQL's syntax (`$1`, tables in the schema `suil`), without features that SQLite interprets
//! differently.

use super::store_schema::TREE_TABLES;
use chrono::{DateTime, Utc};
use serde::Serialize;
use serde::de::DeserializeOwned;
use suil_base::core::Problem;

/// The value of a column. The store only needs 64-bit integers and texts.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum SqlValue {
    Int(Option<i64>),
    Text(Option<String>),
}

/// A row of a result.
#[derive(Clone, Debug, Default)]
pub struct SqlRow(pub Vec<SqlValue>);

/// Why a statement failed.
#[derive(Debug)]
pub enum SqlError {
    /// The connection was lost, or the server cancelled the transaction: it had no effect.
    Lost(Box<Problem>),
    /// The connection was lost during the commit, so the result is unknown.
    Unsure(Box<Problem>),
    Failed(Box<Problem>),
}

impl From<Problem> for SqlError {
    fn from(problem: Problem) -> SqlError {
        SqlError::failed(problem)
    }
}

impl SqlError {
    pub fn lost(problem: Problem) -> SqlError {
        SqlError::Lost(Box::new(problem))
    }

    pub fn failed(problem: Problem) -> SqlError {
        SqlError::Failed(Box::new(problem))
    }

    pub fn problem(self) -> Problem {
        match self {
            SqlError::Lost(problem) | SqlError::Unsure(problem) | SqlError::Failed(problem) => *problem,
        }
    }
}

/// An open transaction.
pub trait SqlTransaction {
    /// Runs a statement and returns its rows.
    fn query(&mut self, sql: &str, fields: &[SqlValue]) -> Result<Vec<SqlRow>, SqlError>;

    /// Runs a statement and returns the number of changed rows.
    fn execute(&mut self, sql: &str, fields: &[SqlValue]) -> Result<u64, SqlError>;

    /// True if several trees may share the database.
    fn is_shared(&self) -> bool;
}

/// How a transaction may be repeated.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum WriteMode {
    /// Repeating it has the same effect, so it is repeated if its result is unknown.
    Idempotent,
    /// The same, and no other transaction may take or move locks in the meantime.
    Locking,
    /// As [`WriteMode::Locking`], but never repeated.
    Once,
}

/// The function of a transaction. It may be called again after the connection was lost.
pub type TransactionBody<'a> = dyn FnMut(&mut dyn SqlTransaction) -> Result<(), SqlError> + 'a;

/// A database: SQLite or PostgreSQL.
pub trait SqlDatabase: Send + Sync {
    /// The place of the database for messages, without a password.
    fn place(&self) -> String;

    /// Runs statements that only read.
    fn read(&self, work: &mut TransactionBody<'_>) -> Result<(), Problem>;

    /// Runs a transaction, which takes effect as a whole or not at all.
    ///
    /// # Errors
    /// As [`SqlDatabase::read`]. The transaction had no effect, unless the problem says that the result is unknown.
    fn write(&self, write: WriteMode, work: &mut TransactionBody<'_>) -> Result<(), Problem>;
}

/// Runs statements that only read, and returns their result.
pub fn read_from<T>(
    database: &impl SqlDatabase,
    mut work: impl FnMut(&mut dyn SqlTransaction) -> Result<T, SqlError>,
) -> Result<T, Problem> {
    let mut found = None;
    database.read(&mut |session| {
        found = Some(work(session)?);
        Ok(())
    })?;
    found.ok_or_else(missing_transaction_problem)
}

/// Runs a transaction and returns its result.
pub fn write_to<T>(
    database: &impl SqlDatabase,
    write: WriteMode,
    mut work: impl FnMut(&mut dyn SqlTransaction) -> Result<T, SqlError>,
) -> Result<T, Problem> {
    let mut found = None;
    database.write(write, &mut |session| {
        found = Some(work(session)?);
        Ok(())
    })?;
    found.ok_or_else(missing_transaction_problem)
}

/// A database must call the function of a transaction before it reports success.
fn missing_transaction_problem() -> Problem {
    Problem::new("the store ended a transaction that it never began")
}

impl<D: SqlDatabase + ?Sized> SqlDatabase for std::sync::Arc<D> {
    fn place(&self) -> String {
        (**self).place()
    }

    fn read(&self, work: &mut TransactionBody<'_>) -> Result<(), Problem> {
        (**self).read(work)
    }

    fn write(&self, write: WriteMode, work: &mut TransactionBody<'_>) -> Result<(), Problem> {
        (**self).write(write, work)
    }
}

impl From<i64> for SqlValue {
    fn from(value: i64) -> SqlValue {
        SqlValue::Int(Some(value))
    }
}

impl From<u32> for SqlValue {
    fn from(value: u32) -> SqlValue {
        SqlValue::Int(Some(value.into()))
    }
}

impl From<&str> for SqlValue {
    fn from(value: &str) -> SqlValue {
        SqlValue::Text(Some(replace_nul(value)))
    }
}

impl From<&String> for SqlValue {
    fn from(value: &String) -> SqlValue {
        SqlValue::from(value.as_str())
    }
}

impl From<&Option<String>> for SqlValue {
    fn from(value: &Option<String>) -> SqlValue {
        SqlValue::Text(value.as_deref().map(replace_nul))
    }
}

impl From<DateTime<Utc>> for SqlValue {
    fn from(value: DateTime<Utc>) -> SqlValue {
        SqlValue::Int(Some(value.timestamp_millis()))
    }
}

impl From<Option<DateTime<Utc>>> for SqlValue {
    fn from(value: Option<DateTime<Utc>>) -> SqlValue {
        SqlValue::Int(value.map(|at| at.timestamp_millis()))
    }
}

/// PostgreSQL does not support NUL in texts, so it is replaced for both databases.
fn replace_nul(text: &str) -> String {
    if text.contains('\0') { text.replace('\0', "\u{fffd}") } else { text.to_owned() }
}

/// A list or a record as JSON.
pub fn to_json_value(value: &impl Serialize) -> SqlValue {
    SqlValue::Text(Some(serde_json::to_string(value).unwrap_or_default()))
}

impl SqlRow {
    fn field(&self, at: usize) -> Result<&SqlValue, Problem> {
        self.0.get(at).ok_or_else(|| invalid_row_problem(at, "nothing"))
    }

    /// An optional number.
    pub fn maybe_int(&self, at: usize) -> Result<Option<i64>, Problem> {
        match self.field(at)? {
            SqlValue::Int(value) => Ok(*value),
            SqlValue::Text(None) => Ok(None),
            SqlValue::Text(Some(_)) => Err(invalid_row_problem(at, "a text")),
        }
    }

    pub fn int(&self, at: usize) -> Result<i64, Problem> {
        self.maybe_int(at)?.ok_or_else(|| invalid_row_problem(at, "nothing"))
    }

    /// An optional text.
    pub fn maybe_text(&self, at: usize) -> Result<Option<String>, Problem> {
        match self.field(at)? {
            SqlValue::Text(value) => Ok(value.clone()),
            SqlValue::Int(None) => Ok(None),
            SqlValue::Int(Some(_)) => Err(invalid_row_problem(at, "a number")),
        }
    }

    pub fn text(&self, at: usize) -> Result<String, Problem> {
        self.maybe_text(at)?.ok_or_else(|| invalid_row_problem(at, "nothing"))
    }

    /// An optional time, stored in milliseconds.
    pub fn maybe_time(&self, at: usize) -> Result<Option<DateTime<Utc>>, Problem> {
        let Some(value) = self.maybe_int(at)? else { return Ok(None) };
        DateTime::from_timestamp_millis(value).map(Some).ok_or_else(|| invalid_row_problem(at, &value.to_string()))
    }

    pub fn time(&self, at: usize) -> Result<DateTime<Utc>, Problem> {
        self.maybe_time(at)?.ok_or_else(|| invalid_row_problem(at, "nothing"))
    }

    pub fn unsigned(&self, at: usize) -> Result<u32, Problem> {
        let value = self.int(at)?;
        u32::try_from(value).map_err(|_| invalid_row_problem(at, &value.to_string()))
    }

    /// A value of an enumeration.
    pub fn word<T>(&self, at: usize, of: fn(&str) -> Option<T>) -> Result<T, Problem> {
        let word = self.text(at)?;
        of(&word).ok_or_else(|| invalid_row_problem(at, &format!("`{word}`")))
    }

    pub fn json<T: DeserializeOwned>(&self, at: usize) -> Result<T, Problem> {
        let text = self.text(at)?;
        serde_json::from_str(&text).map_err(|e| invalid_row_problem(at, &format!("invalid JSON ({e})")))
    }
}

fn invalid_row_problem(at: usize, found: &str) -> Problem {
    Problem::new(format!("a row of the store is not valid: column {} contains {found}", at + 1))
        .help("another program or a newer suil may have written to the store")
}

/// Inserts rows, many per statement. `tail` is the text after the values, such as `ON CONFLICT DO NOTHING`.
pub fn insert_rows(
    session: &mut dyn SqlTransaction,
    table: &str,
    columns: &[&str],
    tail: &str,
    rows: &[Vec<SqlValue>],
) -> Result<u64, SqlError> {
    let mut changed = 0;
    let (mark, marked) = if TREE_TABLES.contains(&table) { (", legacy", ", 0") } else { ("", "") };
    // Both databases allow tens of thousands of values in a statement.
    for chunk in rows.chunks((8000 / columns.len().max(1)).max(1)) {
        let mut sql = format!("INSERT INTO suil.{table} ({}{mark}) VALUES ", columns.join(", "));
        let mut n = 0;
        for i in 0..chunk.len() {
            sql.push_str(if i == 0 { "(" } else { ", (" });
            for column in 0..columns.len() {
                n += 1;
                sql.push_str(if column == 0 { "$" } else { ", $" });
                sql.push_str(&n.to_string());
            }
            sql.push_str(marked);
            sql.push(')');
        }
        sql.push(' ');
        sql.push_str(tail);
        let fields: Vec<SqlValue> = chunk.iter().flatten().cloned().collect();
        changed += session.execute(&sql, &fields)?;
    }
    Ok(changed)
}

/// `column IN ($3, $4, …)` for parts of a list of texts. `first` is the number of its first value.
pub fn build_in_clauses<'a>(
    column: &'a str,
    values: &'a [String],
    first: usize,
) -> impl Iterator<Item = (String, Vec<SqlValue>)> + 'a {
    values.chunks(4000).map(move |chunk| {
        let marks: Vec<String> = (first..first + chunk.len()).map(|n| format!("${n}")).collect();
        (format!("{column} IN ({})", marks.join(", ")), chunk.iter().map(SqlValue::from).collect())
    })
}

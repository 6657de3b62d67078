//! The rows about logins: the sessions of people, and the tokens that runners have used.

use super::server_database::ServerDatabase;
use chrono::{DateTime, Utc};
use suil_base::core::{Problem, digest::sha256};
use suil_terraform::store::sql::SqlValue;

pub struct SessionRow {
    pub login: String,
    /// The sealed tokens of the user, and the repositories that the user may see.
    pub document: String,
    pub ends: DateTime<Utc>,
}

/// The store has only the digest of the id of a session.
fn to_digest(id: &str) -> SqlValue {
    SqlValue::from(&sha256(id.as_bytes()))
}

pub fn add_session(database: &ServerDatabase, id: &str, row: &SessionRow) -> Result<(), Problem> {
    let sql = "INSERT INTO suil.server_sessions (digest, login, document, ends) VALUES ($1, $2, $3, $4) \
               ON CONFLICT (digest) DO NOTHING";
    database.execute(sql, &[to_digest(id), (&row.login).into(), (&row.document).into(), row.ends.into()]).map(drop)
}

pub fn find_session(database: &ServerDatabase, id: &str) -> Result<Option<SessionRow>, Problem> {
    let sql = "SELECT login, document, ends FROM suil.server_sessions WHERE digest = $1";
    database.read(|session| {
        let rows = session.query(sql, &[to_digest(id)])?;
        let Some(row) = rows.first() else { return Ok(None) };
        Ok(Some(SessionRow { login: row.text(0)?, document: row.text(1)?, ends: row.time(2)? }))
    })
}

pub fn set_session_document(database: &ServerDatabase, id: &str, document: &str) -> Result<(), Problem> {
    let sql = "UPDATE suil.server_sessions SET document = $1 WHERE digest = $2";
    database.execute(sql, &[document.into(), to_digest(id)]).map(drop)
}

pub fn remove_session(database: &ServerDatabase, id: &str) -> Result<(), Problem> {
    database.execute("DELETE FROM suil.server_sessions WHERE digest = $1", &[to_digest(id)]).map(drop)
}

/// Stores the id of a runner's token until `ends`. Returns false if it was used before.
pub fn use_token(database: &ServerDatabase, id: &str, ends: DateTime<Utc>) -> Result<bool, Problem> {
    let sql = "INSERT INTO suil.server_tokens (id, ends) VALUES ($1, $2) ON CONFLICT (id) DO NOTHING";
    Ok(database.execute(sql, &[id.into(), ends.into()])? > 0)
}

/// Removes the sessions and tokens that have ended.
pub fn remove_ended(database: &ServerDatabase, now: DateTime<Utc>) -> Result<(), Problem> {
    database.execute("DELETE FROM suil.server_tokens WHERE ends < $1", &[now.into()])?;
    database.execute("DELETE FROM suil.server_sessions WHERE ends < $1", &[now.into()]).map(drop)
}

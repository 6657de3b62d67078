//! The rows about the check runs that were written to GitHub.

use super::server_database::ServerDatabase;
use suil_base::core::{Problem, clock};
use suil_terraform::store::sql::SqlValue;

/// A check run as the server last wrote it.
pub struct KnownCheck {
    pub number: Option<i64>,
    pub run: String,
    pub is_open: bool,
    pub digest: String,
}

pub fn find_known_check(
    database: &ServerDatabase,
    repo: i64,
    revision: &str,
    name: &str,
) -> Result<Option<KnownCheck>, Problem> {
    let sql =
        "SELECT number, run, is_open, digest FROM suil.server_checks WHERE repo = $1 AND revision = $2 AND name = $3";
    database.read(|session| {
        let rows = session.query(sql, &[repo.into(), revision.into(), name.into()])?;
        let Some(row) = rows.first() else { return Ok(None) };
        Ok(Some(KnownCheck {
            number: row.maybe_int(0)?,
            run: row.text(1)?,
            is_open: row.int(2)? != 0,
            digest: row.text(3)?,
        }))
    })
}

pub fn put_known_check(
    database: &ServerDatabase,
    repo: i64,
    revision: &str,
    name: &str,
    check: &KnownCheck,
) -> Result<(), Problem> {
    let fields = [
        repo.into(),
        revision.into(),
        name.into(),
        SqlValue::Int(check.number),
        SqlValue::from(&check.run),
        i64::from(check.is_open).into(),
        SqlValue::from(&check.digest),
        clock::now().into(),
    ];
    let sql = "INSERT INTO suil.server_checks (repo, revision, name, number, run, is_open, digest, at) \
               VALUES ($1, $2, $3, $4, $5, $6, $7, $8) ON CONFLICT (repo, revision, name) DO UPDATE SET \
               number = excluded.number, run = excluded.run, is_open = excluded.is_open, digest = excluded.digest, \
               at = excluded.at";
    database.execute(sql, &fields).map(drop)
}

/// The names and runs of the checks of a commit that have no conclusion.
pub fn list_open_checks(
    database: &ServerDatabase,
    repo: i64,
    revision: &str,
) -> Result<Vec<(String, String)>, Problem> {
    let sql =
        "SELECT name, run FROM suil.server_checks WHERE repo = $1 AND revision = $2 AND is_open = 1 ORDER BY name";
    database.read(|session| {
        let rows = session.query(sql, &[repo.into(), revision.into()])?;
        Ok(rows.iter().map(|row| Ok((row.text(0)?, row.text(1)?))).collect::<Result<Vec<_>, Problem>>()?)
    })
}

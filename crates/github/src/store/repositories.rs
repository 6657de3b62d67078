//! The repositories of the App's installations. GitHub's id of a repository stays the same if its name changes.

use super::server_database::ServerDatabase;
use crate::api::repository::Repository;
use suil_base::core::{OrderBy, Problem, clock};
use suil_terraform::store::sql::{SqlRow, SqlValue};

const COLUMNS: &str = "id, name, installation, branch, state, config";

/// The tables of the store whose rows have the name of the repository.
const NAMED: [&str; 6] = ["runs", "locks", "drift", "drift_history", "stacks", "audit"];

fn read_repository(row: &SqlRow) -> Result<Repository, Problem> {
    Ok(Repository {
        id: row.int(0)?,
        name: row.text(1)?,
        installation: row.int(2)?,
        branch: row.text(3)?,
        is_active: row.text(4)? == "active",
        config: row.maybe_text(5)?,
    })
}

/// Stores what a webhook says about a repository. If its name has changed, its runs, locks and drift get the new one.
pub fn put_repository(database: &ServerDatabase, new: &Repository) -> Result<(), Problem> {
    if find_repository(database, new.id)?
        .is_some_and(|old| Repository { config: None, ..old } == Repository { config: None, ..new.clone() })
    {
        return Ok(());
    }
    let fields = [
        new.id.into(),
        SqlValue::from(&new.name),
        new.installation.into(),
        SqlValue::from(&new.branch),
        if new.is_active { "active" } else { "resting" }.into(),
        clock::now().into(),
    ];
    database.write(|session| {
        let old = session.query("SELECT name FROM suil.server_repos WHERE id = $1", &[new.id.into()])?;
        let old = old.first().map(|row| row.text(0)).transpose()?.filter(|old| *old != new.name);
        if let Some(old) = old {
            let names = [SqlValue::from(&old.to_lowercase()), SqlValue::from(&new.name.to_lowercase())];
            for table in NAMED {
                session.execute(&format!("UPDATE suil.{table} SET repo = $2 WHERE repo = $1"), &names)?;
            }
        }
        let sql = "INSERT INTO suil.server_repos (id, name, installation, branch, state, changed) \
                   VALUES ($1, $2, $3, $4, $5, $6) ON CONFLICT (id) DO UPDATE SET name = excluded.name, \
                   installation = excluded.installation, branch = excluded.branch, state = excluded.state, \
                   changed = excluded.changed";
        session.execute(sql, &fields)
    })?;
    Ok(())
}

pub fn put_config(database: &ServerDatabase, id: i64, config: &str) -> Result<(), Problem> {
    database.execute("UPDATE suil.server_repos SET config = $1 WHERE id = $2", &[config.into(), id.into()]).map(drop)
}

/// Marks the repositories of an installation, or some of them, as active or resting. Their rows stay.
pub fn set_active(
    database: &ServerDatabase,
    installation: i64,
    ids: Option<&[i64]>,
    is_active: bool,
) -> Result<(), Problem> {
    let state = if is_active { "active" } else { "resting" };
    let sql = "UPDATE suil.server_repos SET state = $1, changed = $2 WHERE installation = $3";
    let fields = [state.into(), clock::now().into(), installation.into()];
    match ids {
        None => database.execute(sql, &fields).map(drop),
        Some(ids) => ids.iter().try_for_each(|id| {
            let fields = [&fields[..], &[(*id).into()]].concat();
            database.execute(&format!("{sql} AND id = $4"), &fields).map(drop)
        }),
    }
}

pub fn find_repository(database: &ServerDatabase, id: i64) -> Result<Option<Repository>, Problem> {
    let sql = format!("SELECT {COLUMNS} FROM suil.server_repos WHERE id = $1");
    database.read(|session| Ok(session.query(&sql, &[id.into()])?.first().map(read_repository).transpose()?))
}

/// Finds a repository by its name, in any letter case.
pub fn find_repository_by_name(database: &ServerDatabase, name: &str) -> Result<Option<Repository>, Problem> {
    Ok(list_repositories(database)?.into_iter().find(|repo| repo.name.eq_ignore_ascii_case(name)))
}

/// All repositories, by name.
pub fn list_repositories(database: &ServerDatabase) -> Result<Vec<Repository>, Problem> {
    let sql = format!("SELECT {COLUMNS} FROM suil.server_repos");
    let mut found = database.read(|session| {
        Ok(session.query(&sql, &[])?.iter().map(read_repository).collect::<Result<Vec<_>, Problem>>()?)
    })?;
    found.order_by(|a, b| a.name.cmp(&b.name));
    Ok(found)
}

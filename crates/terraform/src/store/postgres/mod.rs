//! The PostgreSQL store, for several machines.
//!
//! The connection and its runtime are in a separate thread, so that callers may be threads or run inside another
//! runtime. A lost connection is replaced. A transaction with an unknown result is repeated if that has the same
//! effect.

mod connection;
mod libpq_env;
mod passfile;
mod password_guard;
mod postgres_address;
mod postgres_transaction;
mod server_certificate;
mod tls_verification;

use super::sql::{SqlDatabase, SqlError, SqlTransaction, TransactionBody, WriteMode};
use super::{StoreServer, store_schema};
use connection::PostgresConnection;
use parking_lot::Mutex;
use postgres_address::PostgresAddress;
use postgres_transaction::PostgresTransaction;
use suil_base::core::Problem;

/// Other transactions cannot take or move locks in the meantime. Reading is not blocked.
const LOCKS: &str = "LOCK TABLE suil.locks IN SHARE ROW EXCLUSIVE MODE";
/// The lock for creating the tables: `suil` in ASCII.
const TURN: &str = "SELECT pg_advisory_xact_lock(1937074540)";
/// How often a transaction is tried if the connection was lost, or the server cancelled it in favour of another one.
const TRIES: u32 = 5;

/// A store for several machines.
pub struct PostgresDatabase {
    place: String,
    line: Mutex<PostgresConnection>,
}

impl PostgresDatabase {
    /// Connects, and creates the tables if they do not exist.
    ///
    /// # Errors
    /// The address is invalid (usage), the server cannot be reached or refuses the login, or a newer suil has created
    /// the tables (refused).
    pub fn open(server: &StoreServer) -> Result<PostgresDatabase, Problem> {
        let address = PostgresAddress::parse(server)?;
        let place = address.place.clone();
        let store = PostgresDatabase { place, line: Mutex::new(PostgresConnection::new(address)?) };
        if store.version()? != Some(store_schema::latest_version()) {
            store.migrate()?;
        }
        Ok(store)
    }

    /// The version of the tables, if they exist.
    fn version(&self) -> Result<Option<i64>, Problem> {
        let mut found = None;
        self.read(&mut |session| {
            found = read_version(session)?;
            Ok(())
        })?;
        match found {
            Some(version) if version > store_schema::latest_version() => {
                Err(store_schema::newer_schema_problem(&self.place, version))
            }
            other => Ok(other),
        }
    }

    fn migrate(&self) -> Result<(), Problem> {
        self.transaction(None, true, &mut |session| {
            session.query(TURN, &[])?;
            // This comes first, because creating a schema needs a permission that a user of an existing one may not
            // have.
            if !has_value(session, "SELECT CAST(to_regnamespace('suil') AS TEXT)")? {
                session.execute("CREATE SCHEMA suil", &[])?;
            }
            session.execute("CREATE TABLE IF NOT EXISTS suil.layout (version BIGINT NOT NULL)", &[])?;
            let found = read_version(session)?.unwrap_or(0);
            if found > store_schema::latest_version() {
                return Err(store_schema::newer_schema_problem(&self.place, found).into());
            }
            store_schema::migrate(session, found)?;
            session.execute("DELETE FROM suil.layout", &[])?;
            session
                .execute("INSERT INTO suil.layout (version) VALUES ($1)", &[store_schema::latest_version().into()])?;
            Ok(())
        })
    }

    fn transaction(&self, first: Option<&str>, again: bool, work: &mut TransactionBody<'_>) -> Result<(), Problem> {
        let mut line = self.line.lock();
        let mut tries = 1;
        loop {
            match line.run_transaction(first, work) {
                Ok(()) => return Ok(()),
                Err(SqlError::Unsure(problem)) if !again => {
                    let problem = Problem::new(format!("it is unknown whether the change was saved: {}", problem.what));
                    return Err(problem.help("check `suil infra locks` before you try again"));
                }
                Err(SqlError::Lost(_) | SqlError::Unsure(_)) if tries < TRIES => tries += 1,
                Err(other) => return Err(other.problem()),
            }
        }
    }
}

fn has_value(session: &mut dyn SqlTransaction, sql: &str) -> Result<bool, SqlError> {
    Ok(session.query(sql, &[])?.first().map(|row| row.maybe_text(0)).transpose()?.flatten().is_some())
}

fn read_version(session: &mut dyn SqlTransaction) -> Result<Option<i64>, SqlError> {
    if !has_value(session, "SELECT CAST(to_regclass('suil.layout') AS TEXT)")? {
        return Ok(None);
    }
    let rows = session.query("SELECT version FROM suil.layout", &[])?;
    Ok(rows.first().map(|row| row.int(0)).transpose()?)
}

impl SqlDatabase for PostgresDatabase {
    fn place(&self) -> String {
        self.place.clone()
    }

    fn read(&self, work: &mut TransactionBody<'_>) -> Result<(), Problem> {
        let mut line = self.line.lock();
        let mut tries = 1;
        loop {
            line.ensure_connected()?;
            match work(&mut PostgresTransaction { line: &mut line }) {
                Err(SqlError::Lost(_)) if tries < TRIES => tries += 1,
                other => return other.map_err(SqlError::problem),
            }
        }
    }

    fn write(&self, write: WriteMode, work: &mut TransactionBody<'_>) -> Result<(), Problem> {
        let first = (write != WriteMode::Idempotent).then_some(LOCKS);
        self.transaction(first, write != WriteMode::Once, work)
    }
}

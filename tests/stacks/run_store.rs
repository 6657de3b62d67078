//! Tests the store of stack runs. The same tests run on SQLite and on PostgreSQL.

mod concurrent_applies;
mod postgres_store;
mod server_certificates;
mod shared_trees;
mod sqlite_store;
mod store_commands;
#[allow(clippy::print_stdout, reason = "a process tells the one that started it")]
mod store_processes;
mod stored_rows;

use crate::common::{postgres_server, processes::wait_until};
use chrono::{DateTime, TimeDelta, Utc};
use std::path::Path;
use std::sync::Arc;
use suil_terraform::store::{
    self, ProcessIdentity, StackRunMode, StackRunRow, StackRunState, StackRunTrigger, StackState, StackStatusRow,
    Store, StoreServer,
};
use tempfile::TempDir;

/// The location of a test store, in SQLite or PostgreSQL.
pub enum TestStore {
    Sqlite(TempDir),
    Postgres(String),
}

impl TestStore {
    pub fn sqlite() -> TestStore {
        TestStore::Sqlite(tempfile::tempdir().expect("a folder"))
    }

    pub fn postgres() -> TestStore {
        let server = postgres_server::shared_server();
        TestStore::Postgres(server.url(&server.database()))
    }

    /// Opens the store as another process would.
    pub fn open(&self) -> Arc<dyn Store> {
        open(self.url(), &self.root())
    }

    /// Waits until the server has noticed that its clients are gone; until then it still runs their last statement.
    pub fn settle(&self) {
        let TestStore::Postgres(url) = self else { return };
        let database = url.rsplit_once('/').expect("a URL").1;
        let clients = "SELECT COUNT(*) FROM pg_stat_activity WHERE datname = current_database() \
                       AND application_name = 'suil'";
        wait_until("the clients are gone", || postgres_server::shared_server().tell(database, clients) == "0");
    }

    pub fn url(&self) -> Option<&str> {
        match self {
            TestStore::Sqlite(_) => None,
            TestStore::Postgres(url) => Some(url),
        }
    }

    pub fn root(&self) -> std::path::PathBuf {
        match self {
            TestStore::Sqlite(folder) => folder.path().to_owned(),
            TestStore::Postgres(_) => "/nowhere".into(),
        }
    }
}

pub fn open(url: Option<&str>, root: &Path) -> Arc<dyn Store> {
    store::open(url.map(StoreServer::new).as_ref(), root).unwrap_or_else(|problem| panic!("{problem:?}"))
}

/// Creates two tests from each function: `sqlite::name` and `postgres::name`.
macro_rules! on_both_stores {
    ($($name:ident)*) => {
        mod on_sqlite {
            $(#[test] fn $name() { super::$name(&$crate::stacks::run_store::TestStore::sqlite()); })*
        }
        mod on_postgres {
            $(#[test] #[ignore = "needs PostgreSQL"] fn $name() { super::$name(&$crate::stacks::run_store::TestStore::postgres()); })*
        }
    };
}

pub(crate) use on_both_stores;

/// Returns the start of the tests plus this number of seconds.
pub fn at(seconds: i64) -> DateTime<Utc> {
    DateTime::from_timestamp(1_796_000_000, 0).expect("a moment") + TimeDelta::seconds(seconds)
}

/// Returns a run of this process.
pub fn run(mode: StackRunMode) -> StackRunRow {
    StackRunRow {
        id: store::new_id(),
        change: None,
        repo: "acme/infra".to_owned(),
        trigger: StackRunTrigger::Manual,
        mode,
        state: StackRunState::Pending,
        commit: Some("0123abc".to_owned()),
        tree: Some("feed".to_owned()),
        who: "anna@desk".to_owned(),
        reason: "müde\0 – \"quoted\" 'text' $1 ?1 🦀".to_owned(),
        process: ProcessIdentity::current("anna"),
        successor: None,
        started: at(0),
        ended: None,
    }
}

pub fn stack(run: &StackRunRow, key: &str, wave: u32) -> StackStatusRow {
    StackStatusRow {
        run: run.id.clone(),
        stack: key.to_owned(),
        wave,
        reasons: vec!["changed".to_owned(), "dependent".to_owned()],
        via: vec!["stacks/prod/vpc".to_owned()],
        environment: Some("prod".to_owned()),
        state: StackState::Pending,
        blocked_by: None,
        started: None,
        ended: None,
    }
}

pub fn keys(keys: &[&str]) -> Vec<String> {
    keys.iter().map(|key| (*key).to_owned()).collect()
}

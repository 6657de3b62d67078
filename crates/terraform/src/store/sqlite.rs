//! The SQLite store: one file in the tree, for one machine.

use super::database_store::DatabaseStore;
use super::sql::{SqlDatabase, SqlError, SqlRow, SqlTransaction, SqlValue, TransactionBody, WriteMode};
use super::{StoreLookup, store_schema};
use parking_lot::Mutex;
use rusqlite::types::{Assign, ValueRef};
use rusqlite::{Connection, ErrorCode, OpenFlags, ToSql, params_from_iter};
use rustix::fs::Access;
use std::fs::{File, OpenOptions};
use std::io::ErrorKind;
use std::os::unix::fs::{MetadataExt, OpenOptionsExt};
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;
use suil_base::core::{Problem, file};

/// How long a statement waits for another process that is writing.
const BUSY: Duration = Duration::from_secs(30);
/// Marks the file as a store of suil: `suil` in ASCII.
const APPLICATION: i64 = 0x7375_696c;
/// Turning on the write-ahead log needs exclusive access to the file, and SQLite does not wait for that.
const TRIES: u32 = 600;
const PAUSE: Duration = Duration::from_millis(50);

/// The store of a tree.
pub struct SqliteDatabase {
    /// The path for messages.
    place: String,
    connection: Mutex<Connection>,
}

/// The file of the store of the tree at `root`.
pub fn store_path(root: &Path) -> PathBuf {
    root.join(".suil/infra.db")
}

/// Opens the store of the tree at `root` if it exists: for writing if possible, or else for reading.
pub fn open_if_exists(root: &Path) -> Result<StoreLookup, Problem> {
    let path = store_path(root);
    let closed =
        |e: &std::io::Error| StoreLookup::Unreadable(add_owner_help(Problem::io("read the store", &path, e), &path));
    // A user without access to the folder cannot see whether the store exists.
    match path.symlink_metadata() {
        Err(e) if matches!(e.kind(), ErrorKind::NotFound | ErrorKind::NotADirectory) => return Ok(StoreLookup::None),
        Err(e) if is_denied(&e) => return Ok(closed(&e)),
        _ => {}
    }
    if let Err(e) = File::open(&path)
        && is_denied(&e)
    {
        return Ok(closed(&e));
    }
    match is_writable(&path) {
        true => Ok(StoreLookup::Open(Arc::new(DatabaseStore::new(SqliteDatabase::open(root)?)))),
        false => SqliteDatabase::read_only(&path),
    }
}

/// True if this user can write the file and create others beside it, in their own folder.
fn is_writable(path: &Path) -> bool {
    let may = |path: &Path, access| rustix::fs::access(path, access).is_ok();
    let Some(folder) = path.parent() else { return false };
    let user = rustix::process::geteuid();
    let is_own = user.is_root() || folder.metadata().is_ok_and(|found| found.uid() == user.as_raw());
    is_own && may(folder, Access::WRITE_OK | Access::EXEC_OK) && may(path, Access::WRITE_OK | Access::READ_OK)
}

fn is_denied(error: &std::io::Error) -> bool {
    matches!(error.kind(), ErrorKind::PermissionDenied | ErrorKind::ReadOnlyFilesystem)
}

/// Adds a remedy for a user without access to the store.
fn add_owner_help(problem: Problem, path: &Path) -> Problem {
    if problem.help.is_some() {
        return problem;
    }
    let folder = path.parent().unwrap_or(path);
    problem.help(format!(
        "run suil as the owner of `{}`, or use another store: `SUIL_STORE=postgres://…`",
        folder.display()
    ))
}

/// A file of SQLite beside the one at `path`.
fn sibling_path(path: &Path, end: &str) -> PathBuf {
    let mut name = path.as_os_str().to_owned();
    name.push(end);
    name.into()
}

/// Opens a database for reading, and reads from it, since only that shows whether it is readable.
fn open_read_only(path: &Path, more: &str) -> rusqlite::Result<Connection> {
    let mut address = String::from("file:");
    for byte in path.as_os_str().as_encoded_bytes() {
        match byte {
            b'a'..=b'z' | b'A'..=b'Z' | b'0'..=b'9' | b'/' | b'.' | b'-' | b'_' => address.push(char::from(*byte)),
            other => address.push_str(&format!("%{other:02X}")),
        }
    }
    address.push_str("?mode=ro");
    address.push_str(more);
    let flags = OpenFlags::SQLITE_OPEN_READ_ONLY | OpenFlags::SQLITE_OPEN_NO_MUTEX | OpenFlags::SQLITE_OPEN_URI;
    let connection = Connection::open_with_flags(address, flags)?;
    configure_connection(&connection)?;
    read_pragma(&connection, "schema_version")?;
    Ok(connection)
}

fn configure_connection(connection: &Connection) -> rusqlite::Result<()> {
    connection.set_prepared_statement_cache_capacity(64);
    connection.busy_timeout(BUSY)
}

fn is_access_error(error: &rusqlite::Error) -> bool {
    let codes = [ErrorCode::CannotOpen, ErrorCode::ReadOnly, ErrorCode::PermissionDenied];
    error.sqlite_error_code().is_some_and(|code| codes.contains(&code))
}

impl SqliteDatabase {
    /// Opens the store of the tree at `root`. If it does not exist, it is created, and only its owner can read it and
    /// its folder.
    ///
    /// # Errors
    /// It cannot be created or read, is damaged, is not a store, or was written by a newer suil (refused).
    pub fn open(root: &Path) -> Result<SqliteDatabase, Problem> {
        SqliteDatabase::open_file(&store_path(root))
    }

    /// Opens the store in the file `path`, in the same way.
    pub fn open_file(path: &Path) -> Result<SqliteDatabase, Problem> {
        let path = path.to_owned();
        let advised = |problem| add_owner_help(problem, &path);
        match path.parent().filter(|folder| !folder.as_os_str().is_empty()) {
            Some(folder) if folder.ends_with(".suil") => {
                file::create_suil_folder(folder.parent().unwrap_or(folder)).map(drop).map_err(advised)?;
            }
            Some(folder) => file::create_private_folder(folder).map_err(advised)?,
            None => {}
        }
        // SQLite creates its other files with the same mode.
        OpenOptions::new()
            .create(true)
            .append(true)
            .mode(0o600)
            .open(&path)
            .map_err(|e| advised(Problem::io("open the store", &path, &e)))?;
        let place = path.display().to_string();
        let told = |e: rusqlite::Error| to_sql_error(&place, &e).problem();
        let flags = OpenFlags::SQLITE_OPEN_READ_WRITE | OpenFlags::SQLITE_OPEN_NO_MUTEX;
        let connection = Connection::open_with_flags(&path, flags).map_err(told)?;
        configure_connection(&connection).map_err(told)?;
        enable_write_ahead_log(&connection).map_err(told)?;
        connection.execute_batch("PRAGMA synchronous = NORMAL").map_err(told)?;
        let version = read_pragma(&connection, "user_version").map_err(told)?;
        let store = SqliteDatabase { place, connection: Mutex::new(connection) };
        if version != store_schema::latest_version() {
            store.migrate()?;
        }
        Ok(store)
    }

    /// Opens it read-only, without changing anything in its folder.
    fn read_only(path: &Path) -> Result<StoreLookup, Problem> {
        let place = path.display().to_string();
        let told = |e: rusqlite::Error| to_sql_error(&place, &e).problem();
        let connection = match open_read_only(path, "") {
            // If there is no log file, no process has the store open, and it is complete. Otherwise SQLite would create
            // a log file.
            Err(e) if is_access_error(&e) && !sibling_path(path, "-wal").exists() => {
                open_read_only(path, "&immutable=1")
            }
            opened => opened,
        };
        let connection = match connection {
            Err(e) if is_access_error(&e) => return Ok(StoreLookup::Unreadable(told(e))),
            opened => opened.map_err(told)?,
        };
        match read_pragma(&connection, "user_version").map_err(told)? {
            version if version > store_schema::latest_version() => {
                Err(store_schema::newer_schema_problem(&place, version))
            }
            // Reading the store of one tree needs nothing from later versions.
            version if version < 1 => {
                let problem = Problem::new(format!("the store `{place}` cannot be opened read-only by this suil"));
                Err(add_owner_help(problem, path))
            }
            _ => Ok(StoreLookup::Open(Arc::new(DatabaseStore::new(SqliteDatabase {
                place,
                connection: Mutex::new(connection),
            })))),
        }
    }

    fn migrate(&self) -> Result<(), Problem> {
        self.transaction(&mut |connection| {
            let told = |e: rusqlite::Error| to_sql_error(&self.place, &e);
            // Another process may have done it in the meantime.
            let version = read_pragma(connection, "user_version").map_err(told)?;
            if version > store_schema::latest_version() {
                return Err(store_schema::newer_schema_problem(&self.place, version).into());
            }
            if version == 0 && read_pragma(connection, "schema_version").map_err(told)? != 0 {
                let problem = Problem::new(format!("`{}` is the database of another program, not a store", self.place));
                return Err(problem.help("move it, and the next command creates a store").into());
            }
            store_schema::migrate(&mut SqliteTransaction { place: &self.place, connection }, version)?;
            let marks = format!(
                "PRAGMA application_id = {APPLICATION}; PRAGMA user_version = {}",
                store_schema::latest_version()
            );
            connection.execute_batch(&marks).map_err(told)
        })
    }

    fn transaction(&self, work: &mut dyn FnMut(&Connection) -> Result<(), SqlError>) -> Result<(), Problem> {
        let connection = self.connection.lock();
        let told = |e: rusqlite::Error| to_sql_error(&self.place, &e).problem();
        // A transaction that takes the write lock at once never has to give way to another one halfway.
        connection.execute_batch("BEGIN IMMEDIATE").map_err(told)?;
        let ended = work(&connection)
            .map_err(SqlError::problem)
            .and_then(|()| connection.execute_batch("COMMIT").map_err(told));
        if ended.is_err() && !connection.is_autocommit() {
            // If this fails as well, the transaction ends with the connection.
            let _ = connection.execute_batch("ROLLBACK");
        }
        ended
    }
}

/// Turns on the write-ahead log, with which readers and the writer do not block each other.
fn enable_write_ahead_log(connection: &Connection) -> rusqlite::Result<()> {
    let mut tries = 0;
    loop {
        let set = connection.query_row("PRAGMA journal_mode = WAL", [], |_| Ok(()));
        match set {
            Err(e) if is_busy(&e) && tries < TRIES => {
                tries += 1;
                std::thread::sleep(PAUSE);
            }
            other => return other,
        }
    }
}

fn read_pragma(connection: &Connection, name: &str) -> rusqlite::Result<i64> {
    connection.query_row(&format!("PRAGMA {name}"), [], |row| row.get(0))
}

fn is_busy(error: &rusqlite::Error) -> bool {
    matches!(error.sqlite_error_code(), Some(ErrorCode::DatabaseBusy | ErrorCode::DatabaseLocked))
}

/// The problem for an error of SQLite.
fn to_sql_error(place: &str, error: &rusqlite::Error) -> SqlError {
    let words = error.to_string();
    let problem = match error.sqlite_error_code() {
        Some(ErrorCode::DatabaseCorrupt | ErrorCode::NotADatabase) => {
            Problem::new(format!("the store `{place}` is damaged: {words}"))
                .note("it holds the locks and the runs; the states of Terraform are elsewhere and are not touched")
                .help(format!(
                    "make sure that no apply is running, and move it (`mv {place} {place}.damaged`, and `{place}-wal` \
                     with it); the next command creates a new store"
                ))
        }
        Some(ErrorCode::DatabaseBusy | ErrorCode::DatabaseLocked) => Problem::new(format!(
            "the store `{place}` is busy: another process has been writing for {} s",
            BUSY.as_secs()
        ))
        .help("stop any suil process that hangs, and try again"),
        _ if is_access_error(error) => {
            add_owner_help(Problem::new(format!("cannot use the store `{place}`: {words}")), Path::new(place))
        }
        _ => Problem::new(format!("cannot use the store `{place}`: {words}")),
    };
    SqlError::failed(problem)
}

impl SqlDatabase for SqliteDatabase {
    fn place(&self) -> String {
        self.place.clone()
    }

    fn read(&self, work: &mut TransactionBody<'_>) -> Result<(), Problem> {
        let connection = self.connection.lock();
        work(&mut SqliteTransaction { place: &self.place, connection: &connection }).map_err(SqlError::problem)
    }

    fn write(&self, _: WriteMode, work: &mut TransactionBody<'_>) -> Result<(), Problem> {
        // Only one process can write at a time, so the locks need no protection.
        self.transaction(&mut |connection| work(&mut SqliteTransaction { place: &self.place, connection }))
    }
}

struct SqliteTransaction<'a> {
    place: &'a str,
    connection: &'a Connection,
}

impl SqliteTransaction<'_> {
    /// SQLite has no schemas, and its parameters are written `?1`.
    fn dialect(sql: &str) -> String {
        sql.replace("suil.", "").replace('$', "?")
    }
}

impl SqlTransaction for SqliteTransaction<'_> {
    fn query(&mut self, sql: &str, fields: &[SqlValue]) -> Result<Vec<SqlRow>, SqlError> {
        let told = |e: rusqlite::Error| to_sql_error(self.place, &e);
        let mut statement = self.connection.prepare_cached(&SqliteTransaction::dialect(sql)).map_err(told)?;
        let columns = statement.column_count();
        let mut rows = statement.query(params_from_iter(fields)).map_err(told)?;
        let mut found = Vec::new();
        while let Some(row) = rows.next().map_err(told)? {
            let fields: rusqlite::Result<Vec<SqlValue>> =
                (0..columns).map(|at| row.get_ref(at).map(to_sql_value)).collect();
            found.push(SqlRow(fields.map_err(told)?));
        }
        Ok(found)
    }

    fn execute(&mut self, sql: &str, fields: &[SqlValue]) -> Result<u64, SqlError> {
        let told = |e: rusqlite::Error| to_sql_error(self.place, &e);
        let mut statement = self.connection.prepare_cached(&SqliteTransaction::dialect(sql)).map_err(told)?;
        let changed = statement.execute(params_from_iter(fields)).map_err(told)?;
        Ok(changed as u64)
    }

    fn is_shared(&self) -> bool {
        false
    }
}

impl ToSql for SqlValue {
    fn to_sql(&self, target: Assign) -> rusqlite::Result<()> {
        match self {
            SqlValue::Int(value) => value.to_sql(target),
            SqlValue::Text(text) => text.to_sql(target),
        }
    }
}

fn to_sql_value(value: ValueRef<'_>) -> SqlValue {
    match value {
        ValueRef::Null => SqlValue::Text(None),
        ValueRef::Integer(value) => SqlValue::Int(Some(value)),
        ValueRef::Real(value) => SqlValue::Text(Some(value.to_string())),
        ValueRef::Text(text) | ValueRef::Blob(text) => SqlValue::Text(Some(String::from_utf8_lossy(text).into_owned())),
    }
}

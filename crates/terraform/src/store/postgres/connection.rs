//! The thread with the database connection, and the interface to it.

use super::password_guard::{ClearTextRequest, PostgresConnector};
use super::postgres_address::PostgresAddress;
use super::postgres_transaction::{
    PostgresTransaction, StatementResult, describe_error, is_connection_lost, is_rolled_back, statement_problem,
};
use super::tls_verification::TlsVerification;
use crate::store::sql::{SqlError, SqlValue, TransactionBody};
use std::sync::mpsc::{Receiver, Sender, channel};
use std::thread;
use std::time::Duration;
use suil_base::core::{LoggedStep, Problem};
use tokio::runtime::{Builder, Runtime};
use tokio::task::JoinHandle;
use tokio_postgres::config::SslMode;
use tokio_postgres::{Client, Config, Error, NoTls};

/// The settings of every connection. They prevent statements that wait forever, and locks of clients that have
/// disappeared.
const SETTINGS: &str = "SET lock_timeout = '30s'; SET statement_timeout = '45s'; \
                        SET idle_in_transaction_session_timeout = '60s'; SET client_min_messages = warning";
/// The timeout for a statement. After it, the connection counts as lost.
const STEP: Duration = Duration::from_secs(60);
/// The delays before new attempts to reach a server that worked before, since it may be restarting.
const PAUSES: [Duration; 5] = [
    Duration::from_millis(100),
    Duration::from_millis(400),
    Duration::from_millis(1500),
    Duration::from_secs(3),
    Duration::from_secs(5),
];
/// The timeout for closing a connection.
const FAREWELL: Duration = Duration::from_secs(1);

/// A request to the thread.
enum PostgresRequest {
    /// Replace the connection by a new one.
    Connect,
    /// Run statements without a result.
    Batch(String),
    Run {
        sql: String,
        fields: Vec<SqlValue>,
        rows: bool,
    },
}

type PostgresReply = Result<StatementResult, SqlError>;

/// The interface to the thread. Only one transaction can use it at a time.
pub struct PostgresConnection {
    requests: Sender<(PostgresRequest, Sender<PostgresReply>)>,
    /// True if the connection is open, as far as is known.
    open: bool,
    /// True if the server was reached before.
    known: bool,
    /// True while a transaction is open.
    busy: bool,
}

impl PostgresConnection {
    /// Starts the thread without connecting yet.
    pub fn new(address: PostgresAddress) -> Result<PostgresConnection, Problem> {
        let (requests, receiver) = channel();
        let failed = |e: std::io::Error| Problem::new(format!("cannot start the thread of the store: {e}"));
        let runtime = Builder::new_current_thread().enable_all().build().map_err(failed)?;
        let mut wire = PostgresThread { place: address.place.clone(), address, runtime, held: None };
        thread::Builder::new().name("store".to_owned()).spawn(move || wire.serve(receiver)).map_err(failed)?;
        Ok(PostgresConnection { requests, open: false, known: false, busy: false })
    }

    /// Makes sure that there is a connection without an open transaction.
    pub fn ensure_connected(&mut self) -> Result<(), Problem> {
        if self.open && !self.busy {
            return Ok(());
        }
        let pauses = if self.known { PAUSES.as_slice() } else { &[] };
        let mut pauses = pauses.iter();
        loop {
            match self.send_request(PostgresRequest::Connect) {
                Ok(_) => break,
                Err(SqlError::Lost(problem)) => match pauses.next() {
                    Some(pause) => thread::sleep(*pause),
                    None => return Err(*problem),
                },
                Err(fault) => return Err(fault.problem()),
            }
        }
        (self.open, self.known, self.busy) = (true, true, false);
        Ok(())
    }

    /// Runs a transaction once.
    ///
    /// # Errors
    /// As [`crate::store::sql::SqlTransaction::query`], or [`SqlError::Unsure`] if the commit was already sent.
    pub fn run_transaction(&mut self, first: Option<&str>, work: &mut TransactionBody<'_>) -> Result<(), SqlError> {
        self.ensure_connected()?;
        self.busy = true;
        let begun = self.batch("BEGIN").and_then(|()| match first {
            Some(sql) => self.batch(sql),
            None => Ok(()),
        });
        let done = begun.and_then(|()| work(&mut PostgresTransaction { line: self }));
        if let Err(fault) = done {
            // If this fails as well, a new connection is opened, and the server ends the transaction with the old one.
            self.busy = !self.open || self.batch("ROLLBACK").is_err();
            return Err(fault);
        }
        match self.batch("COMMIT") {
            Ok(()) => {
                self.busy = false;
                Ok(())
            }
            Err(SqlError::Lost(problem)) => Err(SqlError::Unsure(problem)),
            Err(fault) => Err(fault),
        }
    }

    fn batch(&mut self, sql: &str) -> Result<(), SqlError> {
        self.send_request(PostgresRequest::Batch(sql.to_owned())).map(drop)
    }

    /// Runs one statement.
    pub fn run(&mut self, sql: &str, fields: &[SqlValue], rows: bool) -> PostgresReply {
        self.send_request(PostgresRequest::Run { sql: sql.to_owned(), fields: fields.to_vec(), rows })
    }

    fn send_request(&mut self, request: PostgresRequest) -> PostgresReply {
        let (reply, answer) = channel();
        let gone = || SqlError::failed(Problem::new("the thread of the store has ended"));
        self.requests.send((request, reply)).map_err(|_| gone())?;
        let answer = answer.recv().map_err(|_| gone())?;
        if matches!(answer, Err(SqlError::Lost(_))) {
            self.open = false;
        }
        answer
    }
}

/// Connects to one server.
async fn open_client(config: &Config, connector: PostgresConnector) -> Result<(Client, JoinHandle<()>), Error> {
    let (client, task) = match config.get_ssl_mode() {
        // A local socket.
        SslMode::Disable => {
            let (client, connection) = config.connect(NoTls).await?;
            (client, tokio::spawn(async move { drop(connection.await) }))
        }
        _ => {
            let (client, connection) = config.connect(connector).await?;
            (client, tokio::spawn(async move { drop(connection.await) }))
        }
    };
    client.batch_execute(SETTINGS).await?;
    Ok((client, task))
}

/// The state of the thread.
struct PostgresThread {
    place: String,
    address: PostgresAddress,
    runtime: Runtime,
    held: Option<(Client, JoinHandle<()>)>,
}

impl PostgresThread {
    /// Handles requests until the store is dropped.
    fn serve(&mut self, requests: Receiver<(PostgresRequest, Sender<PostgresReply>)>) {
        for (request, reply) in requests {
            let answer = match request {
                PostgresRequest::Connect => self.connect().map(|()| StatementResult::default()),
                PostgresRequest::Batch(sql) => {
                    self.statement(async |client| client.batch_execute(&sql).await.map(|()| StatementResult::default()))
                }
                PostgresRequest::Run { sql, fields, rows } => {
                    self.statement(async |client| StatementResult::execute(client, &sql, &fields, rows).await)
                }
            };
            // The caller may no longer exist.
            let _ = reply.send(answer);
        }
        self.close();
    }

    fn connect(&mut self) -> Result<(), SqlError> {
        self.held = None;
        let tls = self.address.tls.trust.as_ref().map(TlsVerification::connector).transpose()?;
        let connector = PostgresConnector { tls, optional: self.address.tls.optional };
        let step = LoggedStep::start(format_args!("connection to the store {}", self.place));
        let mut held = None;
        for config in &self.address.configs {
            held = Some(self.runtime.block_on(open_client(config, connector.clone())));
            // If a server was reached and refused the login, no other one is tried.
            if held.as_ref().is_some_and(|held| held.as_ref().map_or_else(|error| error.code().is_some(), |_| true)) {
                break;
            }
        }
        let held = held.ok_or_else(|| Problem::new(format!("the store `{}` has no host", self.place)))?;
        self.held = Some(held.map_err(|error: Error| self.unreachable(&error))?);
        step.finish("open");
        Ok(())
    }

    fn unreachable(&self, error: &Error) -> SqlError {
        let problem = Problem::new(format!("cannot reach the store `{}`: {}", self.place, describe_error(error)));
        if let Some(help) = self.find_encryption_help(error) {
            return SqlError::failed(problem.help(help));
        }
        // Waiting does not help if the server itself refuses, unless it is still starting.
        match error.code().map(|code| code.code()) {
            None if describe_error(error).contains("password missing") => {
                let problem = self.add_password_note(problem);
                SqlError::failed(match self.address.is_untrusted {
                    true => problem
                        .note("the address is from `.env`, so suil does not send it a password from the environment")
                        .help(
                            "add a line for this host to ~/.pgpass (mode 0600), or set SUIL_STORE in the environment",
                        ),
                    false => problem.help("set the password in SUIL_STORE, in PGPASSWORD, or in ~/.pgpass (mode 0600)"),
                })
            }
            None => SqlError::lost(problem.help("check that the server runs, and that SUIL_STORE has its address")),
            Some(code) if code.starts_with("57P") || code == "53300" => SqlError::lost(problem),
            Some(_) => SqlError::failed(self.add_password_note(problem).help("check SUIL_STORE")),
        }
    }

    /// The remedy if the server has no TLS or no trusted certificate, or wants a password in clear text.
    fn find_encryption_help(&self, error: &Error) -> Option<String> {
        let causes = std::iter::successors(std::error::Error::source(error), |cause| cause.source());
        let mut causes = causes.filter_map(|cause| cause.downcast_ref::<std::io::Error>());
        if causes.any(|cause| cause.get_ref().is_some_and(|inner| inner.is::<ClearTextRequest>())) {
            return Some("configure the server for `scram-sha-256`, or use TLS with `sslmode=verify-full`".to_owned());
        }
        let words = describe_error(error);
        let lead = match self.address.tls.by_default {
            true => "suil checks the certificate of a server on another machine. ",
            false => "",
        };
        if words.contains("server does not support TLS") {
            return Some(format!(
                "{lead}Enable TLS on the server, or add `?sslmode=prefer` to the address to connect without it"
            ));
        }
        words.contains("certificate").then(|| {
            format!(
                "{lead}Name the file of the certificate authority with `?sslrootcert=FILE`, or use `?sslmode=require` \
                 to skip this check"
            )
        })
    }

    /// Adds where the password comes from.
    fn add_password_note(&self, problem: Problem) -> Problem {
        match &self.address.note {
            Some(note) => problem.note(note.clone()),
            None => problem,
        }
    }

    fn statement(&mut self, run: impl AsyncFnOnce(&Client) -> Result<StatementResult, Error>) -> PostgresReply {
        let lost = |why: &str| SqlError::lost(Problem::new(format!("lost the store `{}`: {why}", self.place)));
        let Some((client, _)) = &self.held else { return Err(lost("not connected")) };
        let ended = self.runtime.block_on(async { tokio::time::timeout(STEP, run(client)).await });
        let fault = match ended {
            Ok(Ok(answer)) => return Ok(answer),
            Ok(Err(error)) if client.is_closed() || is_connection_lost(&error) => lost(&describe_error(&error)),
            Ok(Err(error)) if is_rolled_back(&error) => {
                return Err(SqlError::lost(statement_problem(&self.place, &error)));
            }
            Ok(Err(error)) => return Err(SqlError::failed(statement_problem(&self.place, &error))),
            Err(_) => lost(&format!("it did not answer within {} s", STEP.as_secs())),
        };
        self.held = None;
        Err(fault)
    }

    fn close(&mut self) {
        if let Some((client, task)) = self.held.take() {
            drop(client);
            let _ = self.runtime.block_on(async { tokio::time::timeout(FAREWELL, task).await });
        }
    }
}

//! The context of all work on GitHub: settings, store, client, queue and backend, shared by all threads.

use super::clone_cache::CloneCache;
use super::queue_job::{QueueJob, WorkScope};
use super::repositories;
use super::run_backend::RunBackend;
use super::server_database::ServerDatabase;
use super::work_queue::WorkQueue;
use crate::api::api_client::{GithubClient, GithubError};
use crate::api::repository::Repository;
use crate::api::repository_api::RepositoryApi;
use crate::api::server_settings::{AppSettings, ServerSettings, open_store_database};
use chrono::{DateTime, Utc};
use parking_lot::Mutex;
use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicI64};
use std::time::Duration;
use suil_base::core::{Cancellation, Problem, clock};
use suil_terraform::stacks::SecretRedactor;
use suil_terraform::store::{self, ProcessIdentity, StackRunMode, StackRunRow, StackRunState, StackRunTrigger, Store};
use ureq::http::Method;
use zeroize::Zeroizing;

pub struct GithubServer {
    pub settings: ServerSettings,
    pub github: GithubClient,
    pub store: Arc<dyn Store>,
    pub database: ServerDatabase,
    pub queue: WorkQueue,
    pub clones: CloneCache,
    /// The server redacts texts of runners again before it stores them.
    pub redactor: SecretRedactor,
    pub cancellation: Cancellation,
    /// Counts for `/metrics`, by name and labels.
    counts: Mutex<BTreeMap<(&'static str, String), u64>>,
    /// The number and the total duration of stacks in jobs, by mode.
    stack_times: Mutex<BTreeMap<&'static str, (u64, Duration)>>,
    /// True while this process does the periodic work.
    pub is_leader: AtomicBool,
    /// The minute in which a refused webhook was last logged.
    pub refused_minute: AtomicI64,
    pub backend: Arc<dyn RunBackend>,
    /// Prints a line of the log.
    write_log: fn(&str),
}

/// The reason for a new run.
pub struct RunRequest<'a> {
    pub mode: StackRunMode,
    pub trigger: StackRunTrigger,
    pub scope: WorkScope,
    /// The commit that the jobs check out.
    pub commit: &'a str,
    pub who: &'a str,
    pub reason: String,
}

impl GithubServer {
    /// Opens the store and reads the key of the App.
    pub fn open(
        settings: ServerSettings,
        app: &AppSettings,
        cancellation: Cancellation,
        backend: Arc<dyn RunBackend>,
        write_log: fn(&str),
    ) -> Result<GithubServer, Problem> {
        let github = GithubClient::new(&settings, app, cancellation.clone())?;
        let server = GithubServer::with_client(settings, github, cancellation, backend, write_log)?;
        app.webhook_secrets.iter().for_each(|secret| server.redactor.add(secret));
        Ok(server)
    }

    /// A server that exists only for the duration of a job, with its own store.
    pub fn for_job(
        settings: ServerSettings,
        token: Zeroizing<String>,
        backend: Arc<dyn RunBackend>,
        write_log: fn(&str),
    ) -> Result<GithubServer, Problem> {
        let cancellation = Cancellation::default();
        let github = GithubClient::for_job(&settings, token.clone(), cancellation.clone())?;
        let server = GithubServer::with_client(settings, github, cancellation, backend, write_log)?;
        server.redactor.add(&token);
        Ok(server)
    }

    fn with_client(
        settings: ServerSettings,
        github: GithubClient,
        cancellation: Cancellation,
        backend: Arc<dyn RunBackend>,
        write_log: fn(&str),
    ) -> Result<GithubServer, Problem> {
        let database = open_store_database(&settings.store)?;
        let store = store::store_in_database(database.clone(), settings.keep);
        let database = ServerDatabase::open(database)?;
        let redactor = SecretRedactor::default();
        for secret in settings.admin_key.iter().chain(&settings.session_key) {
            redactor.add(secret);
        }
        Ok(GithubServer {
            github,
            store,
            queue: WorkQueue::new(database.clone()),
            database,
            clones: CloneCache::new(settings.cache.clone(), settings.web_url.clone()),
            redactor,
            cancellation,
            counts: Mutex::default(),
            stack_times: Mutex::default(),
            is_leader: AtomicBool::new(false),
            refused_minute: AtomicI64::new(0),
            backend,
            write_log,
            settings,
        })
    }

    /// Asks GitHub for the App, so that a key of another one is noticed at the start.
    ///
    /// # Errors
    /// GitHub refuses the key. If it cannot be reached, the server starts nevertheless.
    pub fn check_app(&self) -> Result<(), Problem> {
        match self.github.call_as_app(Method::GET, "/app", None) {
            Err(GithubError::Refused { status: 401, message, .. }) => {
                Err(Problem::new(format!("GitHub does not accept the private key of the App: {message}"))
                    .help("GITHUB_APP_ID and GITHUB_APP_PRIVATE_KEY must belong to the same App"))
            }
            _ => Ok(()),
        }
    }

    /// Adds one to a count for `/metrics`. `labels` is in the format of Prometheus, without braces.
    pub fn add_to_count(&self, name: &'static str, labels: String) {
        *self.counts.lock().entry((name, labels)).or_default() += 1;
    }

    /// Records how long the job of a stack took.
    pub fn add_stack_time(&self, mode: StackRunMode, time: Duration) {
        let mut times = self.stack_times.lock();
        let (count, total) = times.entry(mode.word()).or_default();
        (*count, *total) = (*count + 1, *total + time);
    }

    pub fn stack_times(&self) -> BTreeMap<&'static str, (u64, Duration)> {
        self.stack_times.lock().clone()
    }

    pub fn counts(&self) -> BTreeMap<(&'static str, String), u64> {
        self.counts.lock().clone()
    }

    pub fn api<'a>(&'a self, repo: &'a Repository) -> RepositoryApi<'a> {
        RepositoryApi { client: &self.github, repo }
    }

    /// The repository of a subject.
    pub fn repository(&self, id: i64) -> Result<Repository, Problem> {
        let found = repositories::find_repository(&self.database, id)?;
        found.ok_or_else(|| Problem::new(format!("the repository {id} is unknown")))
    }

    /// Requests that the runs of a pull request go on, and that its checks and its comment are updated.
    pub fn request_progress(&self, repo: i64, scope: WorkScope, due: DateTime<Utc>) -> Result<(), Problem> {
        self.queue.add_job(repo, scope, &QueueJob::Progress, due)
    }

    /// Requests a job for a pull request, now.
    pub fn request_job(&self, repo: i64, pull: i64, job: &QueueJob) -> Result<(), Problem> {
        self.queue.add_job(repo, WorkScope::Pull(pull), job, clock::now())
    }

    /// Writes a line to the log, without secrets.
    pub fn log(&self, text: &str) {
        let line = self.redactor.redact_text(&text.replace('\n', " "));
        (self.write_log)(&format!("{} {line}\n", clock::format_timestamp(clock::now())));
    }

    /// A new run that is not stored yet.
    pub fn create_run(&self, repo: &Repository, request: RunRequest<'_>) -> StackRunRow {
        StackRunRow {
            id: store::new_run_id(&*self.store),
            repo: repo.name.clone(),
            trigger: request.trigger,
            mode: request.mode,
            state: StackRunState::Pending,
            commit: Some(request.commit.to_owned()),
            tree: None,
            who: request.who.to_owned(),
            reason: request.reason,
            change: Some(request.scope.to_change_name()),
            // Its jobs run at GitHub, so no process of this machine holds its locks.
            process: ProcessIdentity {
                host: "github".to_owned(),
                user: request.who.to_owned(),
                pid: 0,
                start: String::new(),
            },
            successor: None,
            started: clock::now(),
            ended: None,
        }
    }
}

//! The GitHub server: its settings, its store, its client and its queue, shared by all threads.

use super::actions_job::ActionsJob;
use super::api_client::{GithubClient, GithubError};
use super::clone_cache::CloneCache;
use super::lock_refs;
use super::repositories::{self, Repository};
use super::repository_api::RepositoryApi;
use super::server_database::ServerDatabase;
use super::server_settings::{AppSettings, ServerSettings, open_store_database};
use super::work_error::WorkError;
use super::work_queue::WorkQueue;
use chrono::{DateTime, TimeDelta, Utc};
use std::collections::BTreeMap;
use std::sync::atomic::{AtomicBool, AtomicI64};
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;
use suil_base::core::{Cancellation, Problem, clock};
use suil_terraform::stacks::SecretRedactor;
use suil_terraform::store::{
    self, ProcessIdentity, StackRunMode, StackRunRow, StackRunState, StackRunTrigger, Store, StoreLockAttempt,
};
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
    /// True if GitHub does not return the id of a workflow run that was started.
    pub has_no_run_details: AtomicBool,
    /// Counts for `/metrics`, by name and labels.
    counts: Mutex<BTreeMap<(&'static str, String), u64>>,
    /// The number and the total duration of stacks in jobs, by mode.
    stack_times: Mutex<BTreeMap<&'static str, (u64, Duration)>>,
    /// True while this process does the periodic work.
    pub is_leader: AtomicBool,
    /// The minute in which a refused webhook was last logged.
    pub refused_minute: AtomicI64,
    /// Set if there is no server, and a job of GitHub Actions does all the work.
    pub job: Option<ActionsJob>,
}

/// The reason for a new run.
pub struct RunRequest<'a> {
    pub mode: StackRunMode,
    pub trigger: StackRunTrigger,
    /// 0 without a pull request.
    pub pull: i64,
    /// The commit that the jobs check out.
    pub commit: &'a str,
    pub who: &'a str,
    pub reason: String,
}

/// The subject of the work on a pull request. Only one process works on it at a time.
pub fn pull_subject(repo: i64, pull: i64) -> String {
    format!("{repo}/{pull}")
}

/// The name of a pull request in the rows of the store. Drift has a name of its own.
pub fn change_name(pull: i64) -> String {
    if pull == 0 { "drift".to_owned() } else { pull.to_string() }
}

/// The address of the page about a run. Without a server, `base_url` is that of the workflow run at GitHub.
pub fn format_run_url(base_url: &str, run: &str) -> String {
    if base_url.contains("/actions/runs/") { base_url.to_owned() } else { format!("{base_url}/#/runs/{run}") }
}

/// A duration as a difference of times.
pub fn to_delta(time: Duration) -> TimeDelta {
    TimeDelta::from_std(time).unwrap_or(TimeDelta::MAX)
}

impl GithubServer {
    /// Opens the store and reads the key of the App.
    ///
    /// # Errors
    /// The store cannot be opened, or the key is invalid.
    pub fn open(
        settings: ServerSettings,
        app: &AppSettings,
        cancellation: Cancellation,
    ) -> Result<GithubServer, Problem> {
        let github = GithubClient::new(&settings, app, cancellation.clone())?;
        let server = GithubServer::with_client(settings, github, cancellation, None)?;
        app.webhook_secrets.iter().for_each(|secret| server.redactor.add(secret));
        Ok(server)
    }

    /// A server that exists only for the duration of a job, with its own store.
    ///
    /// # Errors
    /// The store cannot be created.
    pub fn for_job(
        settings: ServerSettings,
        token: Zeroizing<String>,
        job: ActionsJob,
    ) -> Result<GithubServer, Problem> {
        let cancellation = Cancellation::default();
        let github = GithubClient::for_job(&settings, token.clone(), cancellation.clone())?;
        let server = GithubServer::with_client(settings, github, cancellation, Some(job))?;
        server.redactor.add(&token);
        Ok(server)
    }

    fn with_client(
        settings: ServerSettings,
        github: GithubClient,
        cancellation: Cancellation,
        job: Option<ActionsJob>,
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
            has_no_run_details: AtomicBool::new(false),
            counts: Mutex::default(),
            stack_times: Mutex::default(),
            is_leader: AtomicBool::new(false),
            refused_minute: AtomicI64::new(0),
            job,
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
        *self.counts.lock().unwrap_or_else(PoisonError::into_inner).entry((name, labels)).or_default() += 1;
    }

    /// Records how long the job of a stack took.
    pub fn add_stack_time(&self, mode: StackRunMode, time: Duration) {
        let mut times = self.stack_times.lock().unwrap_or_else(PoisonError::into_inner);
        let (count, total) = times.entry(mode.word()).or_default();
        (*count, *total) = (*count + 1, *total + time);
    }

    pub fn stack_times(&self) -> BTreeMap<&'static str, (u64, Duration)> {
        self.stack_times.lock().unwrap_or_else(PoisonError::into_inner).clone()
    }

    pub fn counts(&self) -> BTreeMap<(&'static str, String), u64> {
        self.counts.lock().unwrap_or_else(PoisonError::into_inner).clone()
    }

    pub fn api<'a>(&'a self, repo: &'a Repository) -> RepositoryApi<'a> {
        RepositoryApi { client: &self.github, repo }
    }

    /// The repository of a subject.
    ///
    /// # Errors
    /// The store cannot be read, or the repository is unknown.
    pub fn repository(&self, id: i64) -> Result<Repository, Problem> {
        let found = repositories::find_repository(&self.database, id)?;
        found.ok_or_else(|| Problem::new(format!("the repository {id} is unknown")))
    }

    /// Locks stacks for a run, all or none.
    ///
    /// # Errors
    /// GitHub or the store failed. Then the run has none of the locks.
    pub fn take_locks(
        &self,
        repo: &Repository,
        run: &StackRunRow,
        stacks: &[String],
    ) -> Result<StoreLockAttempt, WorkError> {
        match self.store.take_locks(run, stacks, &run.reason)? {
            StoreLockAttempt::Taken { new } if new > 0 && self.job.is_some() => {
                lock_refs::take_locks(self, repo, run, stacks)
            }
            attempt => Ok(attempt),
        }
    }

    /// Requests that the runs of a pull request go on, and that its checks and its comment are updated.
    ///
    /// # Errors
    /// The store cannot be written.
    pub fn request_progress(&self, repo: i64, pull: i64, due: DateTime<Utc>) -> Result<(), Problem> {
        self.queue.add_job("progress", &pull_subject(repo, pull), "", due)
    }

    /// Requests that GitHub is asked about a pull request.
    ///
    /// # Errors
    /// The store cannot be written.
    pub fn request_look(&self, repo: i64, pull: i64) -> Result<(), Problem> {
        self.queue.add_job("look", &pull_subject(repo, pull), "", clock::now())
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
            change: Some(change_name(request.pull)),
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

//! Reads the secrets of `!SECRET_FROM` for a run, each once.

use crate::catalogue::{SecretStore, SecretStores, Workspace};
use crate::node::secret_program::{SecretProgramFailure, run_secret_program};
use parking_lot::Mutex;
use std::collections::{BTreeMap, BTreeSet};
use std::path::PathBuf;
use std::sync::{Arc, OnceLock};
use std::time::Duration;
use suil_base::core::{PlainValue, Problem, clock, duration::format_duration, shell};
use suil_base::data::secret::{Plaintext, SecretFetcher};
use suil_base::data::yaml_value::StoredSecret;
use zeroize::Zeroizing;

type FetchResult = Result<Arc<Plaintext>, Problem>;

const PARALLEL_READS: usize = 8;
const PROGRESS_INTERVAL: Duration = Duration::from_secs(3);

pub struct StoreReader {
    root: PathBuf,
    stores: SecretStores,
    /// Failures are kept too, so that a thousand nodes ask a broken store once.
    results: Mutex<BTreeMap<StoredSecret, Arc<OnceLock<FetchResult>>>>,
    /// The stores that have timed out. They are not asked for other keys.
    silent_stores: Mutex<BTreeSet<String>>,
    /// Held by a program that may prompt: a second one would switch the echo on again. `None` without a terminal.
    terminal: Option<Mutex<()>>,
    /// Gets the number of secrets that are read, and the number of all.
    show_progress: fn(usize, usize),
}

impl StoreReader {
    pub fn new(workspace: &Workspace, show_progress: fn(usize, usize)) -> StoreReader {
        let (root, stores) = (workspace.root().to_owned(), workspace.secret_stores().clone());
        let terminal = (!stores.is_empty() && std::fs::File::open("/dev/tty").is_ok()).then(Mutex::default);
        StoreReader {
            root,
            stores,
            results: Mutex::default(),
            silent_stores: Mutex::default(),
            terminal,
            show_progress,
        }
    }

    fn may_prompt(&self, secret: &StoredSecret) -> bool {
        self.terminal.is_some() && self.stores.find(secret).is_ok_and(|store| store.prompts)
    }

    fn read(&self, store: &SecretStore, secret: &StoredSecret) -> FetchResult {
        let terminal = self.terminal.as_ref().filter(|_| store.prompts);
        let _turn = terminal.map(|terminal| terminal.lock());

        let words = store.build_command(secret);
        let silent_stores = || self.silent_stores.lock();
        let is_silent = silent_stores().contains(&secret.store);
        let output = match is_silent {
            true => Err(SecretProgramFailure::TimedOut),
            false => run_secret_program(&words, &self.root, store.timeout),
        };
        let explain = |why: &str| {
            Problem::new(format!("cannot read `{}` from the secret store `{}`: {why}", secret.key, secret.store))
                .note_at("the store is declared at", store.place)
                .help(format!("try `{}` in the workspace", shell::join(words.iter().map(String::as_str))))
        };
        let output = output.map_err(|failure| match failure {
            SecretProgramFailure::NotStarted(error) if error.kind() == std::io::ErrorKind::NotFound => {
                explain("its program is not installed")
            }
            SecretProgramFailure::NotStarted(error) => {
                explain(&format!("its program does not start: {}", error.kind()))
            }
            SecretProgramFailure::TimedOut => {
                silent_stores().insert(secret.store.clone());
                explain(&format!("no answer within its `timeout` of {}", format_duration(store.timeout)))
            }
            SecretProgramFailure::TooLarge => explain("the value is larger than 1 MiB"),
            SecretProgramFailure::Failed(status, errors) => {
                explain("its program failed").note(format!("{status}; {errors}").trim_end_matches("; "))
            }
        })?;
        let text = std::str::from_utf8(&output).map_err(|_| explain("the value is not UTF-8"))?;
        let text = match secret.field.as_deref().filter(|_| store.prints_json) {
            Some(field) => read_json_field(text, field)
                .ok_or_else(|| explain(&format!("the value is no JSON object with a text `{field}`")))?,
            None => store.extract_value(text).to_owned().into(),
        };
        match text.trim().is_empty() {
            true => Err(explain("the value is empty")),
            false => Ok(Arc::new(Plaintext::new(text.as_bytes().to_vec()))),
        }
    }
}

fn read_json_field(document: &str, field: &str) -> Option<Zeroizing<String>> {
    match PlainValue::from_json(document).ok()?.get(field)? {
        PlainValue::Str(text) => Some(text.clone().into()),
        PlainValue::Int(number) => Some(number.to_string().into()),
        _ => None,
    }
}

impl SecretFetcher for StoreReader {
    fn fetch(&self, secret: &StoredSecret) -> FetchResult {
        let store = self.stores.find(secret)?;
        let result = self.results.lock().entry(secret.clone()).or_default().clone();
        result.get_or_init(|| self.read(store, secret)).clone()
    }

    fn fetch_ahead(&self, secrets: &BTreeSet<StoredSecret>) {
        let progress = Mutex::new((0, clock::instant()));
        let read = |secret| {
            // The node that needs the secret reports a failure.
            let _ = self.fetch(secret);

            let (count, shown_at) = &mut *progress.lock();
            *count += 1;
            if clock::instant() >= *shown_at + PROGRESS_INTERVAL && *count < secrets.len() {
                *shown_at = clock::instant();
                (self.show_progress)(*count, secrets.len());
            }
        };

        // The first key of a store may need a login, which then serves the others.
        let mut stores = BTreeSet::new();
        let (alone, together): (Vec<_>, Vec<_>) =
            secrets.iter().partition(|secret| stores.insert(&secret.store) || self.may_prompt(secret));
        alone.into_iter().for_each(read);

        let thread_count = PARALLEL_READS.min(together.len());
        let waiting = Mutex::new(together.into_iter());
        let take_next = || waiting.lock().next();
        std::thread::scope(|scope| {
            for _ in 0..thread_count {
                scope.spawn(|| std::iter::from_fn(take_next).for_each(read));
            }
        });
    }
}

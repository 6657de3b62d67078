//! Reads the secrets of `!SECRET_FROM` for a run, each once.

use crate::catalogue::{SecretStore, SecretStores, Workspace};
use crate::node::secret_program::{SecretProgramFailure, run_secret_program};
use std::collections::{BTreeMap, BTreeSet};
use std::path::PathBuf;
use std::sync::{Arc, Mutex, OnceLock, PoisonError};
use suil_base::core::{Problem, duration::format_duration, shell, source_text::trim_single_line};
use suil_base::data::secret::{Plaintext, SecretFetcher};
use suil_base::data::yaml_value::StoredSecret;

type FetchResult = Result<Arc<Plaintext>, Problem>;

pub struct StoreReader {
    root: PathBuf,
    stores: SecretStores,
    /// Failures are kept too, so that a thousand nodes ask a broken store once.
    results: Mutex<BTreeMap<StoredSecret, Arc<OnceLock<FetchResult>>>>,
    /// The stores that have timed out. They are not asked for other keys.
    silent_stores: Mutex<BTreeSet<String>>,
}

impl StoreReader {
    pub fn new(workspace: &Workspace) -> StoreReader {
        let (root, stores) = (workspace.root().to_owned(), workspace.secret_stores().clone());
        StoreReader { root, stores, results: Mutex::default(), silent_stores: Mutex::default() }
    }

    fn read(&self, store: &SecretStore, secret: &StoredSecret) -> FetchResult {
        let words = store.build_command(secret);
        let silent_stores = || self.silent_stores.lock().unwrap_or_else(PoisonError::into_inner);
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
        let text =
            if store.takes_first_line { text.lines().next().unwrap_or_default() } else { trim_single_line(text) };
        match text.trim().is_empty() {
            true => Err(explain("the value is empty")),
            false => Ok(Arc::new(Plaintext::new(text.as_bytes().to_vec()))),
        }
    }
}

impl SecretFetcher for StoreReader {
    fn fetch(&self, secret: &StoredSecret) -> FetchResult {
        let store = self.stores.find(secret)?;
        let result =
            self.results.lock().unwrap_or_else(PoisonError::into_inner).entry(secret.clone()).or_default().clone();
        result.get_or_init(|| self.read(store, secret)).clone()
    }
}

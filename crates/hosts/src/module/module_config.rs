//! The config of a module: its validated data.

use super::refused_value::{find_first_key, find_quoted_value, find_refused_value};
use super::{DeclaredFact, is_stock_place, wrong_declaration};
use std::sync::Arc;
use suil_base::core::{Mask, Place, PlainValue, Problem, ProblemSubject};
use suil_base::data::{Ciphertext, ResolvedScalar, YamlValue};
use zeroize::{Zeroize, Zeroizing};

/// A module's config on one node.
#[derive(Clone, Debug, Default)]
pub struct ModuleConfig {
    /// The config with its secrets in plain text. Only for module code: never print or record it.
    pub plain: RevealedConfig,
    /// The config with every secret replaced by its digest, for output, records and collectors.
    pub public: PlainValue,
    /// False if secrets were replaced by a marker because there is no key. Then the module's code cannot run.
    pub revealed: bool,
    /// False if it lacks values because facts were never read. Then only `facts()` can run.
    pub is_complete: bool,
    /// True if it is not complete because the code needs the text of a secret fact, which only a run has.
    pub lacks_secret_fact: bool,
    /// The public configs of the modules that its code reads; null for those that the node does not have.
    pub others: std::collections::BTreeMap<String, PlainValue>,
    /// The result of `facts()`, if it was called for this config already.
    pub(super) declared: Option<Arc<[DeclaredFact]>>,
    /// The data as written, for the places of its values.
    pub(super) data: Option<YamlValue>,
    /// The secrets in `plain`, to mask messages of the module's code.
    pub(super) mask: Mask,
    /// The secrets in each text that is only partly secret, by the digest that `public` has for that text.
    pub(super) secret_pieces: RevealedConfig,
    pub(super) warnings: super::code_warnings::CodeWarnings,
    /// True for a copy with other values, whose results and errors are only compared.
    pub(super) is_trial: bool,
}

impl ModuleConfig {
    pub(super) fn to_trial(&self) -> ModuleConfig {
        ModuleConfig { is_trial: true, declared: None, ..self.clone() }
    }

    /// False for a default of the schema; with `by_user`, also for a default in the `data/` of `module`.
    pub(super) fn is_given(&self, module: &str, path: &[String], by_user: bool) -> bool {
        let mut value = self.data.as_ref();
        for key in path {
            value = value.and_then(|value| value.get(key).or_else(|| value.list()?.get(key.parse::<usize>().ok()?)));
        }

        let is_null = |value: &YamlValue| value.scalar().is_some_and(|scalar| scalar.resolved == ResolvedScalar::Null);
        value.is_some_and(|value| !(is_null(value) || by_user && is_module_data(module, value)))
    }

    /// For a problem at `declared` in a stock module, whose code the user cannot change: the place of the value `text` in
    /// the data, or of the value under the key `text`.
    pub fn find_cause(&self, declared: Option<Place>, text: &str) -> Option<Place> {
        declared.filter(|place| is_stock_place(*place))?;
        wrong_declaration::find_value(self.data.as_ref()?, text)
    }

    /// The place of the value in the data that a program complains about in its `output`.
    pub fn find_quoted_cause(&self, output: &str) -> Option<Place> {
        find_quoted_value(self.data.as_ref()?, output)
    }

    /// The place that the user can edit, for a problem whose notes are output of the node. In a stock module, that is the
    /// data that its subjects or this output name.
    pub fn find_named_place(&self, problem: &Problem) -> Option<Place> {
        self.find_subject_place(problem).or_else(|| {
            let settings = problem.notes.iter().flat_map(|note| ProblemSubject::read_program_output(&note.text));
            find_refused_value(self.data.as_ref()?, &settings.collect::<Vec<_>>())
        })
    }

    /// The place of a problem that the user can edit. In a stock module, that is its subject or the start of the data.
    pub fn find_own_place(&self, problem: &Problem) -> Option<Place> {
        self.find_subject_place(problem).or_else(|| find_first_key(self.data.as_ref()?))
    }

    fn find_subject_place(&self, problem: &Problem) -> Option<Place> {
        let editable = problem.place.filter(|place| !is_stock_place(*place));
        editable.or_else(|| find_refused_value(self.data.as_ref()?, &problem.subjects))
    }
}

/// True for a value in the module's own `data/`.
pub(super) fn is_module_data(module: &str, value: &YamlValue) -> bool {
    value.place.to_string().contains(&format!("{module}/data/"))
}

/// A value that may contain secrets. Its memory is overwritten before it is freed.
#[derive(Clone, Default)]
pub struct RevealedConfig(pub(super) PlainValue);

impl std::ops::Deref for RevealedConfig {
    type Target = PlainValue;

    fn deref(&self) -> &PlainValue {
        &self.0
    }
}

impl std::fmt::Debug for RevealedConfig {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("Private")
    }
}

impl Drop for RevealedConfig {
    fn drop(&mut self) {
        overwrite_texts(&mut self.0);
    }
}

fn overwrite_texts(value: &mut PlainValue) {
    match value {
        PlainValue::Str(text) => text.zeroize(),
        PlainValue::List(items) if !items.is_shared() => items.iter_mut().for_each(overwrite_texts),
        PlainValue::Map(map) => map.values_mut().for_each(overwrite_texts),
        _ => {}
    }
}

impl ModuleConfig {
    /// The mask for the secrets in `plain`.
    pub fn mask(&self) -> &Mask {
        &self.mask
    }

    /// True if the config contains a secret, even one that is too short to be masked.
    pub fn has_secrets(&self) -> bool {
        *self.plain != self.public
    }

    /// True if the value at `path` is a decrypted secret: then the public config has another value.
    pub fn is_secret(&self, path: &[&str]) -> bool {
        self.plain.get_path(path) != self.public.get_path(path)
    }

    /// The problem of a config that is not complete.
    pub fn explain_unread_facts(&self, module: &str) -> Problem {
        let node = self.node();
        if self.lacks_secret_fact {
            return Problem::new(format!("the resources of `{module}` depend on a secret fact, which is not stored"))
                .help("`suil plan` reads it, and shows them");
        }
        Problem::new(format!("node `{node}`: the resources of `{module}` depend on facts that were never read"))
            .help(format!("`suil facts --node {node}` reads them"))
    }

    /// The node of the config, from its header.
    pub fn node(&self) -> &str {
        self.public.get_path(&["suil", "node"]).and_then(PlainValue::as_str).unwrap_or_default()
    }
}

/// The facts about the node that every config contains under `suil`.
#[derive(Clone, Debug, Default)]
pub struct ModuleConfigHeader {
    pub node: String,
    pub role: String,
    pub roles: Vec<String>,
    /// Why the node has no OS layer, for the error about a missing field. It is not a part of the config.
    pub os_layer_note: Option<String>,
    /// `None` if the node was never probed.
    pub family: Option<String>,
    /// A number (`12`), a word (`rolling`), or null if the node was never probed.
    pub release: PlainValue,
    /// The distribution within its family, such as `ubuntu`; `None` if the node was never probed.
    pub id: Option<String>,
    /// As `uname -m` prints it; `None` if the node was never probed, as for the next three.
    pub architecture: Option<String>,
    pub cpus: Option<i64>,
    /// In MiB.
    pub memory: Option<i64>,
    pub is_container: Option<bool>,
    /// The version, names, addresses and virtualisation, as a mapping.
    pub identity: PlainValue,
    /// The node that runs each scheduled job of `apps`, by `APPLICATION/JOB`.
    pub job_nodes: PlainValue,
    pub ssh_user: String,
    /// The port that suil connects to.
    pub ssh_port: u16,
}

impl ModuleConfigHeader {
    pub(super) fn to_plain_value(&self) -> PlainValue {
        let mut header = PlainValue::from_iter([
            ("node", PlainValue::from(&self.node)),
            ("role", PlainValue::from(&self.role)),
            ("family", PlainValue::from(self.family.as_deref())),
            ("release", self.release.clone()),
            ("id", PlainValue::from(self.id.as_deref())),
            ("architecture", PlainValue::from(self.architecture.as_deref())),
            ("cpus", PlainValue::from(self.cpus.map(PlainValue::Int))),
            ("memory", PlainValue::from(self.memory.map(PlainValue::Int))),
            ("container", PlainValue::from(self.is_container.map(PlainValue::Bool))),
            ("ssh_user", PlainValue::from(&self.ssh_user)),
            ("ssh_port", PlainValue::from(i64::from(self.ssh_port))),
            ("roles", self.roles.iter().map(PlainValue::from).collect()),
        ]);
        if self.job_nodes.as_map().is_some_and(|jobs| !jobs.is_empty()) {
            header.set("job_nodes", self.job_nodes.clone());
        }
        for (key, value) in self.identity.as_map().into_iter().flatten() {
            header.set(key, value.clone());
        }
        header
    }
}

/// The result for a ciphertext.
pub enum RevealedSecret {
    Plaintext(Zeroizing<String>),
    /// There is no key. The public config contains this text, and the module's code cannot run.
    Marker(String),
}

/// Decrypts one secret. The arguments are the ciphertext, its place, and the dotted path of its key.
///
/// Called only for the secrets in the config, while the config is built.
pub type SecretRevealer<'a> = dyn FnMut(&Ciphertext, Place, &str) -> Result<RevealedSecret, Problem> + 'a;

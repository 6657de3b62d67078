//! Loads a module, validates its config against its schema, and runs its code.
//!
//! Input: a module's folder, data, facts. Output: configs, resources, operations. Never connects, never decrypts by
//! itself, never reads a file outside the module. Code is compiled once and shared by all nodes.

mod code_warnings;
mod collector;
mod declared_fact;
mod derived_texts;
mod fact_difference;
mod influence;
mod interpreter;
mod kind_description;
mod module_config;
mod module_facts;
mod os_values;
mod packed_files;
mod placeholder_check;
mod program_checks;
mod refused_value;
mod resource_advice;
mod resource_data;
mod resource_origin;
mod schema;
mod secret_trials;
mod shared_resources;
mod shell_programs;
mod signature;
mod source_files;
mod source_texts;
#[cfg(test)]
mod template_tests;
#[cfg(test)]
mod tests;
mod todos;
mod unrunnable_code;
mod wrong_declaration;

pub use crate::resource::is_stock_place;
pub use collector::{CollectorKind, ModuleCollector};
pub use declared_fact::{DeclaredFact, FactReading};
pub use derived_texts::DerivedTexts;
pub use fact_difference::{FactDifference, compare_facts};
pub use influence::{LineInfluence, ResourceInfluences, ValueInfluence};
pub use interpreter::{ANSIBLE_FILTERS, ANSIBLE_TESTS, QueuedOperation, WorkspaceExpressions, list_called_functions};
pub use kind_description::{AttributeGroup, KindDescription, ListedAttribute};
pub use module_config::{ModuleConfig, ModuleConfigHeader, RevealedConfig, RevealedSecret, SecretRevealer};
pub use module_facts::RESOURCE_FACTS;
pub use resource_origin::{ContentLine, ContentSource, OriginCall, ResourceOrigin, TracedResources};
pub use schema::ModuleField;

use crate::resource::{FileContent, Resource, secret_content};
use interpreter::{ModuleProgram, StarlarkCall, StarlarkReturnType, StarlarkReturnValue, StarlarkSources};
use schema::Schema;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, OnceLock};
use suil_base::core::{CollectMap, Place, PlainValue, Problem, ProblemSubject, Problems, Result};
use suil_base::data::YamlValue;
use suil_base::template::{ModuleFiles, ModuleFinder};

/// Builds a resource from its kind, name and attributes.
type ResourceBuilder =
    fn(&str, &str, &PlainValue, Option<FileContent>, Option<Place>) -> Result<Arc<dyn Resource>, Problem>;

/// One module of a workspace. Clones are cheap and share the compiled code.
#[derive(Clone)]
pub struct Module {
    inner: Arc<ModuleInner>,
}

/// The parts of a module that all clones share.
struct ModuleInner {
    name: String,
    files: Arc<dyn ModuleFiles>,
    others: Option<ModuleFinder>,
    build: ResourceBuilder,
    sources: Arc<StarlarkSources>,
    schema: OnceLock<Result<Option<Arc<Schema>>>>,
    program: OnceLock<Result<Option<Arc<ModuleProgram>>>>,
    templates: OnceLock<suil_base::template::ModuleTemplates>,
    contents: OnceLock<Result<signature::ModuleFileDigests, Problem>>,
    signature: OnceLock<String>,
    source_files: source_files::SourceFiles,
    shared_resources: shared_resources::SharedResults<Arc<dyn Resource>>,
    shared_facts: shared_resources::SharedResults<DeclaredFact>,
    shared_renderings: interpreter::SharedRenderings,
    read_modules: OnceLock<Vec<String>>,
    /// The results of `declares_facts` and `takes_facts`.
    fact_usage: OnceLock<(bool, bool)>,
    unrunnable: OnceLock<Option<Problem>>,
    unused: OnceLock<Option<Problem>>,
}

impl Module {
    /// The files on the disk that resources have used as their `source` so far.
    pub fn list_used_sources(&self) -> Vec<std::path::PathBuf> {
        self.inner.source_files.list_paths()
    }

    /// Creates a module from its folder. Nothing is read or compiled before it is needed.
    pub fn load(name: &str, files: Arc<dyn ModuleFiles>, others: Option<ModuleFinder>) -> Module {
        Module::with_builder(name, files, others, crate::resource::build_resource)
    }

    fn with_builder(
        name: &str,
        files: Arc<dyn ModuleFiles>,
        others: Option<ModuleFinder>,
        build: ResourceBuilder,
    ) -> Module {
        let inner = ModuleInner {
            name: name.to_owned(),
            files,
            others,
            build,
            sources: Arc::default(),
            schema: OnceLock::new(),
            program: OnceLock::new(),
            templates: OnceLock::new(),
            contents: OnceLock::new(),
            signature: OnceLock::new(),
            source_files: source_files::SourceFiles::default(),
            shared_resources: Default::default(),
            shared_facts: Default::default(),
            shared_renderings: Default::default(),
            read_modules: OnceLock::new(),
            fact_usage: OnceLock::new(),
            unrunnable: OnceLock::new(),
            unused: OnceLock::new(),
        };
        Module { inner: Arc::new(inner) }
    }

    pub fn name(&self) -> &str {
        &self.inner.name
    }

    /// Compiles the schema and the code, for `suil validate`.
    pub fn compile(&self) -> Result<()> {
        let mut problems = Problems::new();
        problems.extend(self.inner.schema().err().unwrap_or_default());
        problems.extend(self.inner.program().err().unwrap_or_default());
        problems.extend(self.find_unrunnable_code());
        problems.extend(self.inner.templates().check());
        if problems.is_empty() { Ok(()) } else { Err(problems) }
    }

    /// The modules whose configs its code reads with `module_config`, or its templates in Ansible's dialect. Empty if the
    /// code does not compile.
    pub fn list_read_modules(&self) -> &[String] {
        self.inner.read_modules.get_or_init(|| match self.inner.program() {
            Ok(Some(program)) => {
                let mut names = program.sources.list_first_arguments("module_config");
                let has_dialect = program.sources.has_text("dialect") && program.sources.has_text("ansible");
                let imported = interpreter::IMPORTED_MODULE.to_owned();
                if (has_dialect || self.has_resource_data()) && self.name() != imported && !names.contains(&imported) {
                    names.push(imported);
                }
                names
            }
            _ => Vec::new(),
        })
    }

    /// False if neither its code nor the files that it loads have this word.
    pub fn may_mention(&self, word: &str) -> bool {
        match self.inner.program() {
            Ok(Some(program)) => program.sources.has_text(word),
            Ok(None) => false,
            Err(_) => true,
        }
    }

    /// True if the module has `code/main.star`.
    pub fn has_code(&self) -> Result<bool> {
        Ok(self.inner.files.read(MAIN)?.is_some())
    }

    /// True if the module has neither a schema nor code, so that its data can have no problem but an unreadable secret.
    pub fn accepts_any_data(&self) -> bool {
        matches!((self.inner.schema(), self.inner.program()), (Ok(None), Ok(None)))
    }

    /// True if the module accepts any data, and this data has no secret, so that there is nothing to check.
    pub fn accepts_unchecked(&self, slice: impl FnOnce() -> Option<YamlValue>) -> bool {
        self.accepts_any_data() && slice().is_none_or(|slice| schema::check::is_plain_mapping(&slice))
    }

    /// Validates the module's data of one node. Without a schema, every value is accepted.
    ///
    /// # Errors
    /// Unknown, missing and invalid keys, and all secrets that `reveal` refuses.
    pub fn config(
        &self,
        slice: Option<&YamlValue>,
        header: &ModuleConfigHeader,
        reveal: &mut SecretRevealer,
    ) -> Result<ModuleConfig> {
        let schema = self.inner.schema()?;
        let config = schema::check::check_config(&self.inner.name, schema.as_deref(), slice, header, reveal)
            .map_err(|problems| self.explain_missing_os_values(problems, header))?;
        let is_complete = !slice.is_some_and(schema::check::has_open_lookup);
        Ok(ModuleConfig { data: slice.cloned(), is_complete, ..config })
    }

    /// The problems in the data of a node that was never probed. Missing keys may still come from an OS layer, so they
    /// are not reported.
    pub fn check_partial_config(
        &self,
        slice: Option<&YamlValue>,
        header: &ModuleConfigHeader,
        reveal: &mut SecretRevealer,
    ) -> Result<Problems> {
        let schema = self.inner.schema()?;
        Ok(schema::check::check_partial_config(&self.inner.name, schema.as_deref(), slice, header, reveal))
    }

    /// The same for plain data, in which a secret may be a string; for module tests.
    pub fn test_config(&self, slice: Option<&YamlValue>, header: &ModuleConfigHeader) -> Result<ModuleConfig> {
        let schema = self.inner.schema()?;
        let config = schema::check::check_test_config(&self.inner.name, schema.as_deref(), slice, header)?;
        Ok(ModuleConfig { data: slice.cloned(), ..config })
    }

    /// The schema as JSON Schema; `None` if the module has none.
    pub fn json_schema(&self) -> Result<Option<PlainValue>> {
        Ok(self.inner.schema()?.map(|schema| schema.to_json_schema()))
    }

    /// The fields of the module's data; `None` if it has no schema.
    pub fn fields(&self) -> Result<Option<Vec<ModuleField>>> {
        Ok(self.inner.schema()?.map(|schema| schema.list_fields()))
    }

    /// The schema of the module's slice in a data file; `None` if the module has none.
    pub fn layer_schema(&self) -> Result<Option<PlainValue>> {
        Ok(self.inner.schema()?.map(|schema| schema.to_layer_schema()))
    }

    /// The place in the schema that defines a key of the config; `None` if the schema has no such key.
    pub fn rule_place(&self, path: &[&str]) -> Result<Option<Place>> {
        Ok(self.inner.schema()?.and_then(|schema| schema.rule_place(path)))
    }

    /// The data with the default of each missing key. Without a schema, the data itself.
    pub fn add_defaults(&self, data: Option<&YamlValue>) -> Result<Option<YamlValue>> {
        Ok(match self.inner.schema()? {
            Some(schema) => schema.add_defaults(data),
            None => data.cloned(),
        })
    }

    /// The top-level keys of the schema.
    pub fn keys(&self) -> Result<Vec<String>> {
        Ok(self.inner.schema()?.map(|schema| schema.fields.keys().cloned().collect()).unwrap_or_default())
    }

    /// The resources that the node must have, in order. Empty for a module without code.
    ///
    /// # Errors
    /// Errors in the module's code, in a template or in an attribute of a resource.
    pub fn resources(&self, config: &Arc<ModuleConfig>) -> Result<Vec<Arc<dyn Resource>>> {
        let resources = match self.inner.shared_resources.find(self.name(), config) {
            Some(shared) => shared,
            None => self.call_for_resources(config)?,
        };

        // The contents of a trial are only compared, so their digests appear nowhere.
        if !config.is_trial {
            secret_content::cover_wanted(&resources, &config.mask);
        }
        self.refuse_foreign_secrets(config, &resources, |trial| self.resources(trial))?;
        Ok(resources)
    }

    fn call_for_resources(&self, config: &Arc<ModuleConfig>) -> Result<Vec<Arc<dyn Resource>>> {
        let returns = StarlarkReturnType::Resources;
        match self.call(&StarlarkCall { function: "resources", config, more: &[], returns, is_traced: false })? {
            Some(interpreter::StarlarkCallResult {
                answer: StarlarkReturnValue::Resources(resources), reads, ..
            }) => {
                self.inner.shared_resources.add(config, reads.take(), &resources);
                Ok(resources)
            }
            _ => Ok(Vec::new()),
        }
    }

    /// Compiles the code now, so that several modules can do so at once. Its first use reports the problems.
    pub fn compile_ahead(&self) {
        let _ = (self.inner.schema(), self.inner.program());
    }

    /// The facts that the module expects; an empty mapping if it has no `expected()`.
    pub fn expected(&self, config: &Arc<ModuleConfig>) -> Result<PlainValue> {
        match self.call_for_plain("expected", config, &[])? {
            PlainValue::Null => Ok(PlainValue::map()),
            map @ PlainValue::Map(_) => Ok(map),
            other => Err(self.return_type_problem("expected", &other, "a dict").into()),
        }
    }

    /// The operations that `deploy()` queues.
    pub fn deploy(&self, config: &Arc<ModuleConfig>, facts: &PlainValue, force: bool) -> Result<Vec<QueuedOperation>> {
        let (more, returns) = (&[facts.clone(), PlainValue::Bool(force)], StarlarkReturnType::Plain);
        let called = self.call(&StarlarkCall { function: "deploy", config, more, returns, is_traced: false })?;
        let queued = called.map(|called| called.queued).unwrap_or_default();
        self.refuse_foreign_secrets(config, &queued, |trial| self.deploy(trial, facts, force))?;
        Ok(queued)
    }

    /// The problems that `check()` returns; empty if the config is valid.
    pub fn check(&self, config: &Arc<ModuleConfig>, facts: &PlainValue) -> Result<Problems> {
        let found = match self.call_for_plain("check", config, std::slice::from_ref(facts))? {
            PlainValue::Null | PlainValue::Bool(true) => Vec::new(),
            PlainValue::List(items) => items.into_vec(),
            text @ PlainValue::Str(_) => vec![text],
            other => return Err(self.return_type_problem("check", &other, "a list of problems").into()),
        };
        let problem = |item: &PlainValue| match item {
            PlainValue::Str(text) => Ok(Problem::new(format!("module `{}`: {text}", self.inner.name))
                .about(ProblemSubject::read_foreign_message(text))
                .note(format!("found by `check()` on node `{}`", config.node()))),
            other => Err(Problems::from(self.return_type_problem("check", other, "a list of strings"))),
        };
        let problems: Problems = found.iter().map(problem).collect::<Result<_>>()?;
        Ok(mask_problems(problems, config))
    }

    /// `sha256:` and the digest of all files that affect the module's behaviour.
    pub fn signature(&self) -> Result<String, Problem> {
        let digests = self.load_digests()?;
        Ok(self.inner.signature.get_or_init(|| signature::compute_signature(digests)).clone())
    }

    /// The paths of the files that affect the module's behaviour and differ in `other`.
    pub fn differing_files(&self, other: &Module) -> Result<Vec<String>, Problem> {
        let (own, others) = (self.load_digests()?, other.load_digests()?);
        let paths: BTreeSet<&String> = own.keys().chain(others.keys()).collect();
        Ok(paths.into_iter().filter(|path| own.get(*path) != others.get(*path)).cloned().collect())
    }

    fn load_digests(&self) -> Result<&signature::ModuleFileDigests, Problem> {
        let read = || signature::digest_files(&self.inner.files, self.inner.others.as_ref(), &self.inner.source_files);
        self.inner.contents.get_or_init(read).as_ref().map_err(Problem::clone)
    }

    /// The paths and SHA-256 digests of the files that the signature covers.
    pub fn digests(&self) -> Result<BTreeMap<String, String>, Problem> {
        let contents = self.load_digests()?;
        Ok(contents.iter().map(|(path, (_, sha256))| (path.clone(), sha256.clone())).collect_map())
    }

    /// The module's own collector, if it has one.
    ///
    /// # Errors
    /// There are several collectors, or the collector does not name an interpreter.
    pub fn collector(&self) -> Result<Option<ModuleCollector>, Problem> {
        collector::find_collector(&self.inner.name, &*self.inner.files)
    }

    fn call_for_plain(&self, function: &str, config: &Arc<ModuleConfig>, more: &[PlainValue]) -> Result<PlainValue> {
        let returns = StarlarkReturnType::Plain;
        match self.call(&StarlarkCall { function, config, more, returns, is_traced: false })? {
            Some(interpreter::StarlarkCallResult { answer: StarlarkReturnValue::Plain(plain), .. }) => Ok(plain),
            _ => Ok(PlainValue::Null),
        }
    }

    fn return_type_problem(&self, function: &str, found: &PlainValue, expected: &str) -> Problem {
        Problem::new(format!("module `{}`: `{function}()` returns {}", self.inner.name, found.type_name()))
            .expected(format!("expected {expected}"))
    }

    fn call(&self, call: &StarlarkCall<'_>) -> Result<Option<interpreter::StarlarkCallResult>> {
        let Some(program) = self.inner.program()? else { return Ok(None) };
        if !call.config.revealed {
            let text = format!("module `{}`: the secrets in its config are not decrypted", self.inner.name);
            return Err(Problem::new(text).help("set `SUIL_AGE_KEY` or `SUIL_AGE_KEY_FILE`").into());
        }
        if !call.config.is_complete && call.function != "facts" {
            return Err(call.config.explain_unread_facts(self.name()).into());
        }
        interpreter::call_function(&self.inner, &program, call)
            .map_err(|problems| self.hide_derived_words(problems, call))
    }
}

impl std::fmt::Debug for Module {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "Module({})", self.inner.name)
    }
}

const MAIN: &str = "code/main.star";
const SCHEMA: &str = "code/config.star";

impl ModuleInner {
    fn schema(&self) -> Result<Option<Arc<Schema>>> {
        let compile = || {
            if self.files.read(SCHEMA)?.is_none() {
                return Ok(None);
            }
            let program =
                interpreter::compile_program(&self.name, &self.files, self.others.as_ref(), &self.sources, SCHEMA)?;
            schema::schema_functions::read_schema(&self.name, &program).map(Some)
        };
        self.schema.get_or_init(compile).clone()
    }

    fn program(&self) -> Result<Option<Arc<ModuleProgram>>> {
        let compile = || {
            if self.files.read(MAIN)?.is_none() {
                return Ok(None);
            }
            interpreter::compile_program(&self.name, &self.files, self.others.as_ref(), &self.sources, MAIN)
                .map(|p| Some(Arc::new(p)))
        };
        self.program.get_or_init(compile).clone()
    }

    fn has_resource_data(&self) -> bool {
        matches!(self.schema(), Ok(Some(schema)) if schema.is_by_kind)
    }

    fn templates(&self) -> &suil_base::template::ModuleTemplates {
        self.templates.get_or_init(|| suil_base::template::ModuleTemplates::new(&self.name, Arc::clone(&self.files)))
    }

    /// Names the likely causes of a missing value: a `todo`, or a field with `if_given` that the data does not set.
    fn explain_missing_value(&self, mut problem: Problem, config: &ModuleConfig) -> Problem {
        if !self.sources.list_todos().is_empty() {
            problem = problem.note(
                "the module has todos, and one of them may be the cause: `suil modules --drafts NAME` lists them",
            );
        }
        let Ok(Some(schema)) = self.schema() else { return problem };
        let is_named = |name: &&String| config.plain.get(name).is_none() && problem.is_about(name);
        match schema.fields.keys().filter(|_| !schema.is_by_kind).find(is_named) {
            Some(name) => problem.help(format!("the data has no value for `{}.{name}`: set one", self.name)),
            None => problem,
        }
    }

    /// Adds the node and the function to the problems, and masks the secrets of the config.
    fn add_context(&self, problems: Problems, function: &str, config: &ModuleConfig) -> Problems {
        let note = match self.schema() {
            Ok(Some(schema)) if schema.is_by_kind => format!("it is part of the data of node `{}`", config.node()),
            _ => format!("in `{function}()` of `{}` for node `{}`", self.name, config.node()),
        };
        let problems = problems
            .into_iter()
            .map(|problem| self.explain_missing_value(problem, config))
            .map(|problem| problem.note(&note))
            .collect();
        mask_problems(problems, config)
    }
}

/// Masks the secrets of the config in all texts of the problems.
fn mask_problems(mut problems: Problems, config: &ModuleConfig) -> Problems {
    if config.mask.is_empty() {
        return problems;
    }
    for problem in &mut problems {
        problem.subjects.retain(|subject| subject.text().is_none_or(|text| config.mask.apply(text) == text));
        problem.what = config.mask.apply(&problem.what);
        problem.expected = problem.expected.as_deref().map(|text| config.mask.apply(text));
        problem.help = problem.help.as_deref().map(|text| config.mask.apply(text));
        for note in &mut problem.notes {
            note.text = config.mask.apply(&note.text);
        }
    }
    problems
}

//! Calls a function of a module's code for one node.

#![allow(unsafe_code, reason = "the interpreter's derive implements an unsafe marker trait; none is written here")]

use super::compile::ModuleProgram;
use super::config_reads::{ConfigPath, ConfigRead, ConfigReads};
use super::deploy::QueuedOperation;
use super::dropped_resources::{MadeResource, warn_of_dropped_resources};
use super::evaluation_trace::EvaluationTrace;
use super::limit::{catch_panic, set_limits};
use super::resource_value::ResourceValue;
use super::starlark_error::{StarlarkSources, from_starlark_error};
use super::starlark_mapping::StarlarkMapping;
use super::template_variables::hide_template_variables;
use super::value_conversion::{to_plain_value, to_starlark, type_name};
use crate::module::declared_fact::DeclaredFact;
use crate::module::source_files::DiskFile;
use crate::module::source_texts::{is_windows_script, read_as_text};
use crate::module::wrong_declaration::WrongDeclaration;
use crate::module::{ModuleConfig, ModuleInner, ResourceBuilder};
use crate::resource::{FileContent, Resource};
use starlark::any::ProvidesStaticType;
use starlark::environment::Module;
use starlark::eval::Evaluator;
use starlark::values::list::ListRef;
use starlark::values::tuple::TupleRef;
use starlark::values::{Value, ValueLike};
use std::cell::RefCell;
use std::sync::Arc;
use suil_base::core::{Place, PlainValue, Problem, Problems};
use suil_base::template::check_relative_path;

/// Data for built-in functions while a function of the module runs.
#[derive(ProvidesStaticType)]
pub struct ModuleContext {
    pub(super) inner: Arc<ModuleInner>,
    sources: Arc<StarlarkSources>,
    config: Arc<ModuleConfig>,
    pub reads: ConfigReads,
    build: ResourceBuilder,
    /// Inside `facts()`: the facts that it has declared so far.
    pub facts: Option<RefCell<Vec<DeclaredFact>>>,
    /// True inside `deploy()`.
    pub queues: bool,
    pub queued: RefCell<Vec<QueuedOperation>>,
    pub wrong: RefCell<Vec<WrongDeclaration>>,
    pub printed: RefCell<Problems>,
    /// Every resource that the code has made.
    pub made: RefCell<Vec<MadeResource>>,
    /// The recorded trace, if the resources are to be explained.
    pub story: Option<RefCell<EvaluationTrace>>,
}

impl ModuleContext {
    pub fn texts(&self) -> &StarlarkSources {
        &self.sources
    }

    /// After this, no other node gets the result of the call.
    pub fn config(&self) -> &ModuleConfig {
        self.config_for(ConfigRead::Untracked)
    }

    /// The config, for a caller that takes only `read` from it, or that adds its further reads itself.
    pub fn config_for(&self, read: ConfigRead) -> &ModuleConfig {
        self.reads.add(read);
        &self.config
    }

    pub fn add_warnings(&self, warnings: Problems) {
        if !warnings.is_empty() {
            self.config().add_warnings(warnings);
        }
    }

    pub fn build(
        &self,
        kind: &str,
        name: &str,
        attributes: &PlainValue,
        content: Option<FileContent>,
        place: Option<Place>,
    ) -> Result<Arc<dyn Resource>, Problem> {
        (self.build)(kind, name, attributes, content, place)
    }

    /// A function that fails gives no warnings, so its first problem gets the lines of `print`.
    fn add_printed_lines(&self, mut problems: Problems) -> Problems {
        if let Some(first) = problems.first_mut() {
            *first = self.printed.take().into_iter().fold(std::mem::take(first), |all, line| all.note(line.what));
        }
        problems
    }

    /// A file under `files/`.
    pub fn source(&self, path: &str) -> Result<FileContent, Problem> {
        let inner = &self.inner;
        let wrong = |text: String| Problem::new(format!("module `{}`: {text}", inner.name));
        check_relative_path(path).ok_or_else(|| {
            wrong(format!("source `{path}` is outside the module")).expected("expected a path inside `files/`")
        })?;
        let path = format!("files/{path}");

        // A hook may build the file again during the run.
        let on_disk = DiskFile::find(&*inner.files, &path).inspect(|_| self.reads.add(ConfigRead::Untracked));
        inner.read_source(&path, on_disk)
    }

    /// The same for a file whose reader accepts only plain text.
    pub fn read_text_source(&self, path: &str) -> Result<FileContent, Problem> {
        read_as_text(&self.inner.files.display_path(&format!("files/{path}")), self.source(path)?)
    }

    /// The files in a folder under `files/`, with their paths from that folder.
    pub fn read_source_folder(&self, folder: &str) -> Result<Vec<(String, FileContent)>, Problem> {
        self.reads.add(ConfigRead::Untracked);
        let inner = &self.inner;
        let wrong = |text: String| Problem::new(format!("module `{}`: {text}", inner.name));
        check_relative_path(folder).ok_or_else(|| {
            wrong(format!("source `{folder}` is outside the module")).expected("expected a folder inside `files/`")
        })?;
        let folder = format!("files/{}", folder.trim_end_matches('/'));
        let paths = inner.files.walk(&folder)?;
        if paths.is_empty() {
            return Err(wrong(format!("folder `{}` has no files", inner.files.display_path(&folder).display()))
                .expected("expected a folder with at least one file"));
        }
        let read = |path: &str, found| {
            let content = inner.read_source(path, found)?;
            // The content keeps its digest, and here all cores compute them.
            content.sha256();
            Ok((path.strip_prefix(&folder).unwrap_or(path).trim_start_matches('/').to_owned(), content))
        };
        DiskFile::map_all(&*inner.files, &paths, read).into_iter().collect()
    }
}

impl ModuleInner {
    /// `found` is the file at `path`, if it is on the disk.
    fn read_source(&self, path: &str, found: Option<DiskFile>) -> Result<FileContent, Problem> {
        let content = self.read_source_bytes(path, found)?;
        if is_windows_script(path, &content) {
            read_as_text(&self.files.display_path(path), content)
        } else {
            Ok(content)
        }
    }

    fn read_source_bytes(&self, path: &str, found: Option<DiskFile>) -> Result<FileContent, Problem> {
        if let Some(found) = found {
            return self
                .source_files
                .read(found)
                .map_err(|error| Problem::io("read", &self.files.display_path(path), &error));
        }
        if let Some(bytes) = self.files.read(path)? {
            return Ok(FileContent::Bytes(bytes.to_vec().into()));
        }
        let (known, shown) = (self.files.walk("files")?, self.files.display_path(path));
        let problem = Problem::new(format!("module `{}`: file `{}` does not exist", self.name, shown.display()));
        Err(
            match suil_base::core::nearest::find_nearest(
                &path.replacen("files/files/", "files/", 1),
                known.iter().map(String::as_str),
            ) {
                Some(near) => problem.help(format!("did you mean `{}`?", near.trim_start_matches("files/"))),
                None => problem,
            },
        )
    }
}

/// The result of a call.
pub struct StarlarkCallResult {
    pub answer: StarlarkReturnValue,
    /// The calls of `read_file`, `output` and `exists`, without their names.
    pub facts: Vec<DeclaredFact>,
    pub queued: Vec<QueuedOperation>,
    /// Empty unless a trace was requested.
    pub story: EvaluationTrace,
    pub reads: ConfigReads,
}

pub enum StarlarkReturnValue {
    /// The resources in a list; nested lists are flattened.
    Resources(Vec<Arc<dyn Resource>>),
    Plain(PlainValue),
}

/// The expected result type of a function.
#[derive(Clone, Copy, PartialEq)]
pub enum StarlarkReturnType {
    Resources,
    Plain,
}

/// A call of one of the module's functions.
pub struct StarlarkCall<'a> {
    pub function: &'a str,
    /// The first argument.
    pub config: &'a Arc<ModuleConfig>,
    /// The other arguments.
    pub more: &'a [PlainValue],
    pub returns: StarlarkReturnType,
    /// True if the result has an [`EvaluationTrace`].
    pub is_traced: bool,
}

/// Calls a function; `None` if the module has no such function.
pub fn call_function(
    inner: &Arc<ModuleInner>,
    program: &ModuleProgram,
    call: &StarlarkCall<'_>,
) -> Result<Option<StarlarkCallResult>, Problems> {
    let StarlarkCall { function, config, more, returns, is_traced } = *call;
    let Ok(Some(code)) = program.frozen.get_option(function) else { return Ok(None) };
    let result = catch_panic(&inner.name, || {
        Module::with_temp_heap(|module| {
            let heap = module.heap();
            let context = ModuleContext {
                inner: Arc::clone(inner),
                sources: Arc::clone(&program.sources),
                config: Arc::clone(config),
                reads: ConfigReads::default(),
                build: inner.build,
                facts: (function == "facts").then(RefCell::default),
                queues: function == "deploy",
                queued: RefCell::default(),
                wrong: RefCell::default(),
                printed: RefCell::default(),
                made: RefCell::default(),
                story: is_traced.then(RefCell::default),
            };
            let reduced_config = inner.has_resource_data().then(|| hide_template_variables(&config.plain));
            let visible_config = reduced_config.as_ref().unwrap_or(&config.plain);
            let mut given =
                vec![StarlarkMapping::alloc_config(visible_config, ConfigPath::default(), &context.reads, heap)];
            given.extend(more.iter().map(|plain| to_starlark(plain, heap)));
            // Here and not in `more`, so that each trial with a changed config has its own facts.
            if function == "resources" && inner.takes_facts() {
                context.reads.add_value(&["suil", "facts"]);
                given.push(to_starlark(config.plain.get_path(&["suil", "facts"]).unwrap_or(&PlainValue::map()), heap));
            }
            let code = heap.access_owned_frozen_value(&code);
            let answer = {
                let mut eval = Evaluator::new(&module);
                set_limits(&mut eval);
                eval.extra = Some(&context);
                let value = eval
                    .eval_function(code, &given, &[])
                    .map_err(|e| from_starlark_error(&inner.name, &program.sources, &e))
                    .map_err(|problems| context.add_printed_lines(problems));
                context.add_warnings(context.printed.take());
                let wrong = context.wrong.take();
                if !wrong.is_empty() {
                    let mut problems: Problems =
                        wrong.into_iter().map(|one| one.into_problem(config.data.as_ref())).collect();
                    problems.extend(value.err().into_iter().flat_map(Problems::from));
                    return Err(problems);
                }
                read_return_value(inner, function, value?, returns)?
            };
            context.add_warnings(warn_of_dropped_resources(&inner.name, function, &context.made.borrow(), &answer));
            let story = context.story.map(RefCell::into_inner).unwrap_or_default();
            let facts = context.facts.map(RefCell::into_inner).unwrap_or_default();
            Ok(Some(StarlarkCallResult { answer, facts, queued: context.queued.take(), story, reads: context.reads }))
        })
    });
    let result = result.unwrap_or_else(|panic| Err(panic.into()));
    result.map_err(|mut problems: Problems| {
        // A problem without a statement (a limit, an invalid result) is shown at the function itself, or for a stock module
        // at the user's data.
        let main = inner.files.display_path(crate::module::MAIN).display().to_string();
        let definition = program.sources.definition(&main, function);
        for problem in problems.iter_mut().filter(|problem| problem.place.is_none()) {
            problem.place = definition;
            problem.place = definition.and_then(|_| config.find_own_place(problem));
        }
        inner.add_context(problems, function, config)
    })
}

fn read_return_value(
    inner: &ModuleInner,
    function: &str,
    value: Value,
    wanted: StarlarkReturnType,
) -> Result<StarlarkReturnValue, Problem> {
    let wrong = |found: String, expected: &str| {
        Problem::new(format!("module `{}`: `{function}()` returns {found}", inner.name))
            .expected(format!("expected {expected}"))
    };
    match wanted {
        StarlarkReturnType::Plain => match to_plain_value(value) {
            Ok(plain) => Ok(StarlarkReturnValue::Plain(plain)),
            Err(found) => Err(wrong(found, "plain values")),
        },
        StarlarkReturnType::Resources => {
            let mut out = Vec::new();
            if value.is_none() {
                return Err(wrong("nothing".to_owned(), "a list of resources; is a `return` missing?"));
            }
            flatten_resources(value, 8, &mut out).map_err(|found| wrong(found, "a list of resources"))?;
            Ok(StarlarkReturnValue::Resources(out))
        }
    }
}

pub(super) fn flatten_resources(value: Value, depth: usize, out: &mut Vec<Arc<dyn Resource>>) -> Result<(), String> {
    if let Some(thing) = value.downcast_ref::<ResourceValue>() {
        out.push(Arc::clone(&thing.resource));
        return Ok(());
    }
    let items: Option<Vec<Value>> = ListRef::from_value(value)
        .map(|list| list.iter().collect())
        .or_else(|| TupleRef::from_value(value).map(|tuple| tuple.iter().collect()));
    match items {
        Some(items) if depth > 0 => items.into_iter().try_for_each(|item| flatten_resources(item, depth - 1, out)),
        // From `x if condition else None` in the list.
        _ if value.is_none() => Ok(()),
        _ => Err(type_name(value)),
    }
}

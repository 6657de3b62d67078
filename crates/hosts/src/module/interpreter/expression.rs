//! `!CODE`: compiles an expression of the data, and evaluates it for a node.
//!
//! The expression becomes the body of a function whose parameters are the names that it reads, such as `vars`. So it has the same
//! sandbox and limits as the code of a module.

mod data_conversion;
mod entry_value;
mod expression_place;
mod read_names;
mod secret_value;

use super::builtin::StarlarkBuiltin;
use super::compile::{ModuleProgram, StarlarkLanguage, build_base_globals, compile_file};
use super::limit::{catch_panic, set_limits};
use super::starlark_error::{StarlarkSources, from_starlark_error};
use data_conversion::DataConverter;
use expression_place::ExpressionPlaces;
use parking_lot::Mutex;
use secret_value::SecretTrial;
use starlark::environment::Module;
use starlark::eval::Evaluator;
use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::path::PathBuf;
use std::sync::{Arc, LazyLock, OnceLock};
use suil_base::core::{Place, Problem, Problems, Result};
use suil_base::data::expression::{ComputedValue, DataRead, Expression, ExpressionCompiler};
use suil_base::data::{YamlMap, is_same_value};
use suil_base::template::ModuleFiles;

/// The name of an expression in messages, and of the file that suil makes from it.
const TAG: &str = super::starlark_error::EXPRESSION_TAG;
const FUNCTION: &str = "expression";
const LIBRARY_FOLDER: &str = "lib";

/// Here, the function of a kind makes an entry for `resources`, which is checked later like a written one.
static DATA_LANGUAGE: LazyLock<StarlarkLanguage> = LazyLock::new(|| {
    let mut globals = build_base_globals();
    for kind in crate::module::resource_data::list_data_kinds() {
        globals.set(kind, StarlarkBuiltin { name: kind, body: entry_value::declare_entry });
    }
    secret_value::add_secret_guards(&mut globals);
    StarlarkLanguage {
        globals: globals.build(),
        further_operators: secret_value::COMPARISONS,
        reading_methods: secret_value::READING_METHODS,
    }
});

/// The expressions of one workspace. Each text is compiled once.
pub struct WorkspaceExpressions {
    workspace: Arc<dyn ModuleFiles>,
    library: OnceLock<Result<Arc<FunctionLibrary>>>,
    compiled: Mutex<HashMap<String, Arc<CompiledExpression>>>,
}

/// The files `lib/*.star`.
struct FunctionLibrary {
    files: Arc<[String]>,
    /// For each name, the files that define it.
    names: BTreeMap<String, Vec<String>>,
}

struct CompiledExpression {
    program: ModuleProgram,
    places: ExpressionPlaces,
    parameters: Vec<String>,
    reads: Vec<DataRead>,
    library: Arc<FunctionLibrary>,
}

impl WorkspaceExpressions {
    /// `workspace` has the files of the workspace, by their paths from its top.
    pub fn new(workspace: Arc<dyn ModuleFiles>) -> WorkspaceExpressions {
        WorkspaceExpressions { workspace, library: OnceLock::new(), compiled: Mutex::default() }
    }

    fn read_library(&self) -> Result<Arc<FunctionLibrary>> {
        let mut files = self.workspace.walk(LIBRARY_FOLDER)?;
        files.retain(|path| path.ends_with(".star") && !path.contains("/."));

        let mut names: BTreeMap<String, Vec<String>> = BTreeMap::new();
        for path in &files {
            let program = compile_file(TAG, &self.workspace, None, &Arc::default(), path, &DATA_LANGUAGE)?;
            for name in program.frozen.names() {
                names.entry(name.as_str().to_owned()).or_default().push(path.clone());
            }
        }
        Ok(Arc::new(FunctionLibrary { files: files.into(), names }))
    }

    fn compile_text(&self, text: &str, tag: Place, is_data_name: &dyn Fn(&str) -> bool) -> Result<CompiledExpression> {
        let bare_places = ExpressionPlaces::new(text, 1);
        let library = self.library.get_or_init(|| self.read_library()).clone();
        let library = library.map_err(|problems| bare_places.explain(problems, tag))?;
        let names = read_names::list_free_names(text).map_err(|problems| bare_places.explain(problems, tag))?;

        let (reads, other_reads): (Vec<_>, Vec<_>) =
            names.reads.into_iter().partition(|read| read.keys.first().is_some_and(|name| is_data_name(name)));
        let parameters: BTreeSet<String> = reads.iter().filter_map(|read| read.keys.first().cloned()).collect();

        let mut other_names = names.called;
        other_names.extend(other_reads.iter().filter_map(|read| read.keys.first().cloned()));
        let mut head = String::new();
        for name in other_names.difference(&parameters) {
            match library.names.get(name).map(Vec::as_slice) {
                Some([file]) => head += &format!("load({file:?}, {name:?})\n"),
                Some([first, second, ..]) => {
                    let problem = Problem::new(format!("both `{first}` and `{second}` define `{name}`"));
                    return Err(problem.at(tag).help("rename one of them").into());
                }
                _ => {}
            }
        }

        let parameters = Vec::from_iter(parameters);
        head += &format!("def {FUNCTION}({}):\n    return (\n", parameters.join(", "));
        let places = ExpressionPlaces::new(text, head.lines().count());
        let source = format!("{head}{text}\n)\n").into_bytes().into();
        let files: Arc<dyn ModuleFiles> = Arc::new(ExpressionFiles { workspace: self.workspace.clone(), source });
        let program = compile_file(TAG, &files, None, &Arc::default(), TAG, &DATA_LANGUAGE);
        let program = program.map_err(|problems| places.explain(problems, tag))?;
        Ok(CompiledExpression { program, places, parameters, reads, library })
    }
}

impl ExpressionCompiler for WorkspaceExpressions {
    fn compile(&self, text: &str, tag: Place, is_data_name: &dyn Fn(&str) -> bool) -> Result<Arc<dyn Expression>> {
        if let Some(known) = self.compiled.lock().get(text) {
            return Ok(known.clone());
        }
        let compiled = Arc::new(self.compile_text(text, tag, is_data_name)?);
        self.compiled.lock().insert(text.to_owned(), compiled.clone());
        Ok(compiled)
    }
}

impl std::fmt::Debug for WorkspaceExpressions {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_set().entries(self.compiled.lock().keys()).finish()
    }
}

impl Expression for CompiledExpression {
    fn reads(&self) -> &[DataRead] {
        &self.reads
    }

    fn library_files(&self) -> Arc<[String]> {
        self.library.files.clone()
    }

    fn evaluate(&self, inputs: &YamlMap, tag: Place) -> Result<ComputedValue> {
        let run = |trial| {
            let result = catch_panic(TAG, || self.run(inputs, tag, trial)).unwrap_or_else(|panic| Err(panic.into()));
            result.map_err(|problems| self.places.explain(problems, tag))
        };
        let computed = run(SecretTrial::First)?;

        // A text that contains a secret has a placeholder there. If another placeholder gives another result, the code has measured it.
        let has_secrets = inputs.values().any(|entry| entry.value.has_secret());
        if has_secrets && !is_same_result(&computed, &run(SecretTrial::Second)?) {
            return Err(self.places.explain(secret_value::refuse_computing().into(), tag));
        }
        Ok(computed)
    }
}

impl CompiledExpression {
    fn run(&self, inputs: &YamlMap, tag: Place, trial: SecretTrial) -> Result<ComputedValue> {
        let sources: &StarlarkSources = &self.program.sources;
        let function = self.program.frozen.get(FUNCTION).map_err(|error| Problem::new(error.to_string()))?;

        Module::with_temp_heap(|module| {
            let heap = module.heap();
            let mut converter = DataConverter::new(trial, tag, &self.places, sources.has_text("0o"));
            let given = self.parameters.iter().filter_map(|name| inputs.get(name.as_str()));
            let arguments: Vec<_> = given.map(|entry| converter.write_input(&entry.value, "", heap)).collect();

            let mut evaluator = Evaluator::new(&module);
            set_limits(&mut evaluator);
            evaluator.extra = Some(sources);
            let result = evaluator.eval_function(heap.access_owned_frozen_value(&function), &arguments, &[]);
            let result = result.map_err(|error| from_starlark_error(TAG, sources, &error))?;
            converter.read_result(result).map_err(Problems::from)
        })
    }
}

fn is_same_result(first: &ComputedValue, second: &ComputedValue) -> bool {
    match (&first.value, &second.value) {
        (Some(first), Some(second)) => is_same_value(first, second),
        (first, second) => first.is_none() && second.is_none(),
    }
}

/// The files of the workspace, and the file that suil has made from one expression.
struct ExpressionFiles {
    workspace: Arc<dyn ModuleFiles>,
    source: Arc<[u8]>,
}

impl ModuleFiles for ExpressionFiles {
    fn read(&self, path: &str) -> Result<Option<Arc<[u8]>>, Problem> {
        if path == TAG { Ok(Some(self.source.clone())) } else { self.workspace.read(path) }
    }

    fn walk(&self, folder: &str) -> Result<Vec<String>, Problem> {
        self.workspace.walk(folder)
    }

    fn display_path(&self, path: &str) -> PathBuf {
        if path == TAG { PathBuf::from(TAG) } else { self.workspace.display_path(path) }
    }

    fn real_path(&self, path: &str) -> Option<PathBuf> {
        self.workspace.real_path(path)
    }
}

//! Compiles the files of a module, each once, and follows `load()`.

use super::builtin::StarlarkBuiltin;
use super::guarded_source::{OPERATORS, add_size_guards};
use super::limit::{catch_panic, set_limits};
use super::starlark_error::{StarlarkSources, from_starlark_error, name_code, to_starlark_error};
use super::{deploy, pure_functions, quote_functions, resource_value, size_guard, sized_range, starlark_json, tree};
use crate::edition_line;
use crate::module::schema::schema_functions;
use starlark::environment::{FrozenModule, Globals, GlobalsBuilder, LibraryExtension, Module};
use starlark::eval::{Evaluator, FileLoader};
use starlark::syntax::{AstModule, Dialect};
use std::cell::RefCell;
use std::collections::BTreeMap;
use std::path::Path;
use std::sync::{Arc, LazyLock};
use suil_base::core::source_text::{decode_source_text, normalize_source_text};
use suil_base::core::{Problem, Problems};
use suil_base::template::{LoadScope, ModuleFiles, ModuleFinder, check_relative_path};

const UPGRADE_HELP: &str = "if this module worked with an earlier suil, see the upgrade steps in suil's CHANGELOG.md";

/// Compiled code. It is shared by all nodes and threads.
pub struct ModuleProgram {
    pub frozen: FrozenModule,
    pub sources: Arc<StarlarkSources>,
}

impl ModuleProgram {
    /// True if the module has this function, and it accepts `count` arguments and these named ones.
    pub fn accepts_arguments(&self, function: &str, count: usize, names: &[&str]) -> bool {
        let Ok(Some(code)) = self.frozen.get_option(function) else { return false };
        Module::with_temp_heap(|module| {
            let parameters = module.heap().access_owned_frozen_value(&code).parameters_spec();
            parameters.is_some_and(|parameters| parameters.can_fill_with_args(count, names))
        })
    }
}

/// What differs between the code of modules and the code in the data.
pub(super) struct StarlarkLanguage {
    pub globals: Globals,
    /// The operators that become calls of functions, in addition to [`OPERATORS`].
    pub further_operators: &'static [(&'static str, &'static str)],
    /// The methods whose owner is checked by the global function `__suil_readable`.
    pub reading_methods: &'static [&'static str],
}

/// The global names that all code has.
pub(super) fn build_base_globals() -> GlobalsBuilder {
    let mut builder = GlobalsBuilder::extended_by(&[
        LibraryExtension::StructType,
        LibraryExtension::SetType,
        LibraryExtension::Map,
        LibraryExtension::Filter,
        LibraryExtension::Partial,
    ]);
    quote_functions::add_quote_functions(&mut builder);
    starlark_json::add_json_functions(&mut builder);
    size_guard::add_size_guard_functions(&mut builder);
    sized_range::add_range_functions(&mut builder);
    builder
}

static MODULE_LANGUAGE: LazyLock<StarlarkLanguage> = LazyLock::new(|| {
    let mut builder = build_base_globals();
    for kind in crate::resource::KINDS {
        builder.set(kind, StarlarkBuiltin { name: kind, body: resource_value::declare_resource });
    }
    builder.set("tree", StarlarkBuiltin { name: "tree", body: tree::declare_tree });
    builder.set(
        "source_release",
        StarlarkBuiltin { name: "source_release", body: super::source_release::declare_source_release },
    );
    builder.set(
        "resources_of_data",
        StarlarkBuiltin { name: "resources_of_data", body: super::data_resources::declare_data_resources },
    );
    schema_functions::add_schema_functions(&mut builder);
    pure_functions::add_pure_functions(&mut builder);
    super::ansible_functions::add_ansible_functions(&mut builder);
    super::todo_calls::add_todo_function(&mut builder);
    deploy::add_deploy_functions(&mut builder);
    super::fact_functions::add_fact_functions(&mut builder);
    StarlarkLanguage { globals: builder.build(), further_operators: &[], reading_methods: &[] }
});

pub(super) fn build_dialect() -> Dialect {
    Dialect {
        enable_keyword_only_arguments: true,
        enable_positional_only_arguments: true,
        enable_top_level_stmt: true,
        enable_f_strings: true,
        ..Dialect::Standard
    }
}

/// The interpreter parses nested code by recursion, and a thread's default stack is too small for the depth that
/// [`super::depth`] allows. Only the used part takes memory.
const STACK: usize = 256 << 20;

/// Compiles `path` of the module `name` and all files that it loads.
pub fn compile_program(
    name: &str,
    files: &Arc<dyn ModuleFiles>,
    others: Option<&ModuleFinder>,
    sources: &Arc<StarlarkSources>,
    path: &str,
) -> Result<ModuleProgram, Problems> {
    compile_file(name, files, others, sources, path, &MODULE_LANGUAGE)
}

pub(super) fn compile_file(
    name: &str,
    files: &Arc<dyn ModuleFiles>,
    others: Option<&ModuleFinder>,
    sources: &Arc<StarlarkSources>,
    path: &str,
    language: &StarlarkLanguage,
) -> Result<ModuleProgram, Problems> {
    let load = || {
        let loader = StarlarkLoader {
            name,
            language,
            others,
            sources,
            done: RefCell::default(),
            open: RefCell::default(),
            here: RefCell::new(vec![Arc::clone(files)]),
        };
        loader.load_file(files, path)
    };
    Ok(ModuleProgram { frozen: run_on_large_stack(name, load)?, sources: Arc::clone(sources) })
}

/// Runs work that parses code of the module `name`.
pub(super) fn run_on_large_stack<T: Send>(
    name: &str,
    work: impl FnOnce() -> Result<T, Problems> + Send,
) -> Result<T, Problems> {
    let failed = || Problem::new(format!("{}: cannot start a thread to compile it", name_code(name)));
    std::thread::scope(|scope| {
        let thread = std::thread::Builder::new().stack_size(STACK).spawn_scoped(scope, || catch_panic(name, work)?);
        thread.map_err(|_| Problems::from(failed()))?.join().map_err(|_| Problems::from(failed()))?
    })
}

struct StarlarkLoader<'a> {
    name: &'a str,
    language: &'a StarlarkLanguage,
    others: Option<&'a ModuleFinder>,
    sources: &'a Arc<StarlarkSources>,
    done: RefCell<BTreeMap<String, FrozenModule>>,
    /// The files that are being loaded, outermost first, to detect cycles.
    open: RefCell<Vec<String>>,
    /// The modules of these files.
    here: RefCell<Vec<Arc<dyn ModuleFiles>>>,
}

impl StarlarkLoader<'_> {
    fn load_file(&self, files: &Arc<dyn ModuleFiles>, path: &str) -> Result<FrozenModule, Problems> {
        let shown = files.display_path(path).display().to_string();
        let Some(bytes) = files.read(path)? else {
            return Err(Problem::new(format!("{}: file `{shown}` does not exist", name_code(self.name)))
                .expected("expected a file of this module, `@stock//lib/<file>.star` or `@modules//…`")
                .into());
        };
        let decoded = decode_source_text(Path::new(&shown), &bytes)?;
        let text = &*normalize_source_text(&decoded);
        let file = self.sources.add(&shown, text);
        super::depth::check_nesting(self.name, &shown, text, self.sources)?;
        let failed = |error: starlark::Error| self.explain_error(&error);
        let dialect = build_dialect();
        let written = AstModule::parse(&shown, text.to_owned(), &dialect).map_err(failed)?;
        self.sources.add_todos(&shown, super::todo_calls::find_todo_calls(&written, file));
        let (guarded, added) = add_size_guards(&written, text, self.language.reading_methods);
        self.sources.add_columns(&shown, added);
        let mut ast = AstModule::parse(&shown, guarded, &dialect).map_err(failed)?;
        let operators = OPERATORS.iter().chain(self.language.further_operators);
        ast.replace_binary_operators(&operators.map(|(from, to)| ((*from).to_owned(), (*to).to_owned())).collect());
        self.open.borrow_mut().push(shown.clone());
        self.here.borrow_mut().push(Arc::clone(files));
        let result = Module::with_temp_heap(|module| {
            {
                let mut eval = Evaluator::new(&module);
                set_limits(&mut eval);
                eval.extra = Some(&**self.sources);
                eval.set_loader(self);
                eval.eval_module(ast, &self.language.globals).map_err(failed)?;
            }
            module
                .freeze()
                .map_err(|e| Problems::from(Problem::new(format!("{}: `{shown}`: {e:?}", name_code(self.name)))))
        });
        self.here.borrow_mut().pop();
        self.open.borrow_mut().pop();
        result
    }

    fn explain_error(&self, error: &starlark::Error) -> Problems {
        let problems = from_starlark_error(self.name, self.sources, error);
        let is_removed_function = matches!(error.kind(), starlark::ErrorKind::Scope(_))
            && error.span().is_some_and(|span| span.source_span().contains(edition_line::KEY));

        if is_removed_function {
            problems.into_iter().map(|problem| problem.help(UPGRADE_HELP)).collect()
        } else {
            problems
        }
    }

    fn resolve_load(&self, key: &str) -> Result<(Arc<dyn ModuleFiles>, String), Problem> {
        let wrong = |text: String| {
            Problem::new(format!("{}: {text}", name_code(self.name)))
                .expected("expected a file of this module (`lib.star`), `@stock//lib/<file>.star` or `@modules//…`")
        };
        if let Some((scope, rest)) = LoadScope::split(key) {
            let (module, path) = rest.split_once('/').ok_or_else(|| wrong(format!("`{key}` does not name a file")))?;
            check_relative_path(path).ok_or_else(|| wrong(format!("`{key}` is outside its module")))?;
            let kind = if scope == LoadScope::Stock { "stock module" } else { "module" };
            let files = self.others.and_then(|find| find(scope, module));
            let files = files.ok_or_else(|| wrong(format!("{kind} `{module}` does not exist")))?;
            if scope == LoadScope::Stock && files.read(path)?.is_none() {
                return Err(wrong(format!("`{key}` does not exist")).help(UPGRADE_HELP));
            }
            return Ok((files, path.to_owned()));
        }
        let files = self.here.borrow().last().cloned().ok_or_else(|| wrong("nothing is being loaded".to_owned()))?;
        let path = key.strip_prefix("//").or_else(|| key.strip_prefix(':')).unwrap_or(key);
        check_relative_path(path).ok_or_else(|| wrong(format!("`{key}` is outside the module")))?;
        // A name without a folder is a file beside main.star; a path with folders is relative to the module's folder.
        let path = if path.contains('/') { path.to_owned() } else { format!("code/{path}") };
        Ok((files, path))
    }
}

impl FileLoader for StarlarkLoader<'_> {
    fn load(&self, key: &str) -> starlark::Result<FrozenModule> {
        let (files, path) = self.resolve_load(key).map_err(to_starlark_error)?;
        let shown = files.display_path(&path).display().to_string();
        if let Some(done) = self.done.borrow().get(&shown) {
            return Ok(done.clone());
        }
        if self.open.borrow().contains(&shown) {
            let chain = self.open.borrow().join("` loads `");
            let text = format!("{}: its files load each other: `{chain}` loads `{shown}`", name_code(self.name));
            return Err(to_starlark_error(Problem::new(text)));
        }
        let frozen = self.load_file(&files, &path).map_err(to_starlark_error)?;
        self.done.borrow_mut().insert(shown, frozen.clone());
        Ok(frozen)
    }
}

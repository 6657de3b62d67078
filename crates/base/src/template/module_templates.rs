//! Jinja templates of a module, resolved inside `templates/` only.

use super::render_context::{RenderContext, RenderState};
use super::source_map::{TemplateSpan, find_place};
use super::template_engine::{TemplateEngine, TemplateFile, TemplateFolder};
use super::{
    ModuleFiles, TemplateWhitespace, ansible, template_error, template_header, to_template_value, unknown_names,
};
use crate::core::problem::ProblemKind;
use crate::core::{FileId, PlainValue, Problem, Problems, nearest::find_nearest};
use minijinja::OutputSpanKind;
use parking_lot::Mutex;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

/// The settings of suil's own dialect.
const SPACE: TemplateWhitespace =
    TemplateWhitespace { trim_blocks: true, lstrip_blocks: true, keep_trailing_newline: true };

/// Up to this many printed nulls of one rendering are located. Each takes another rendering.
const LOCATED_NULLS: usize = 32;

/// The rules by which a template is rendered.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Default)]
pub enum TemplateDialect {
    #[default]
    Suil,
    /// The result is that of Ansible's `template`.
    Ansible,
}

impl TemplateDialect {
    pub fn parse(name: &str) -> Option<TemplateDialect> {
        match name {
            "suil" => Some(TemplateDialect::Suil),
            "ansible" => Some(TemplateDialect::Ansible),
            _ => None,
        }
    }
}

/// A template, and what it is rendered with.
pub struct RenderRequest<'a> {
    /// The path below `templates/`.
    pub name: &'a str,
    /// Its keys are the names of the template, and `config` has all of them.
    pub vars: &'a PlainValue,
    pub dialect: TemplateDialect,
    /// The keys in `vars`, at any depth, whose null means that a field is not set.
    pub unset: BTreeSet<String>,
}

/// The result of a template.
pub struct RenderedText {
    pub text: String,
    pub warnings: Problems,
    /// The names that it has looked up, also in vain.
    pub read_variables: BTreeSet<String>,
}

/// A dialect, and the template whose header sets the syntax.
type EngineKey = (TemplateDialect, Option<String>);

/// The templates of one module, each compiled once.
pub struct ModuleTemplates {
    module: String,
    folder: Arc<TemplateFolder>,
    space: TemplateWhitespace,
    engines: Mutex<BTreeMap<EngineKey, Arc<TemplateEngine>>>,
}

impl ModuleTemplates {
    pub fn new(module: &str, files: Arc<dyn ModuleFiles>) -> ModuleTemplates {
        ModuleTemplates::with_whitespace(module, files, SPACE)
    }

    pub fn with_whitespace(module: &str, files: Arc<dyn ModuleFiles>, space: TemplateWhitespace) -> ModuleTemplates {
        let folder = Arc::new(TemplateFolder::new(files));
        ModuleTemplates { module: module.to_owned(), folder, space, engines: Mutex::default() }
    }

    /// Compiles every template.
    pub fn check(&self) -> Problems {
        let compile = |name: &String| {
            let request =
                RenderRequest { name, vars: &PlainValue::Null, dialect: <_>::default(), unset: <_>::default() };
            let (engine, _) = self.open(&request)?;
            engine.environment.get_template(name).map(|_| ()).map_err(|error| self.explain(&engine, &error, &request))
        };
        self.list_names()
            .map_or_else(Problems::from, |names| names.iter().filter_map(|name| compile(name).err()).collect())
    }

    /// True if the text of a template contains `word`.
    pub fn mentions(&self, word: &str) -> bool {
        let names = self.list_names().unwrap_or_default();
        names.iter().filter_map(|name| self.folder.read(name).ok()?).any(|one| one.file.text().contains(word))
    }

    /// The variables that a template reads in Ansible's dialect. Included templates are not searched.
    ///
    /// # Errors
    /// It does not compile.
    pub fn list_variables(&self, name: &str) -> Result<BTreeSet<String>, Problem> {
        let (vars, dialect) = (&PlainValue::Null, TemplateDialect::Ansible);
        let request = RenderRequest { name, vars, dialect, unset: BTreeSet::new() };
        let (engine, _) = self.open(&request)?;
        let template =
            engine.environment.get_template(name).map_err(|error| self.explain(&engine, &error, &request))?;
        let is_function = |name: &str| engine.environment.globals().any(|(function, _)| function == name);
        Ok(template.undeclared_variables(false).into_iter().filter(|name| !is_function(name)).collect())
    }

    /// True if one of the templates reads this variable in Ansible's dialect.
    pub fn reads_variable(&self, variable: &str) -> bool {
        let reads = |name: &String| self.list_variables(name).is_ok_and(|names| names.contains(variable));
        self.mentions(variable) && self.list_names().unwrap_or_default().iter().any(reads)
    }

    /// Renders `name` in suil's dialect, with every null as a value.
    pub fn render(&self, name: &str, vars: &PlainValue) -> Result<String, Problem> {
        let request = RenderRequest { name, vars, dialect: TemplateDialect::Suil, unset: BTreeSet::new() };
        self.render_request(&request).map(|rendered| rendered.text)
    }

    /// # Errors
    /// The place in the template and the message; never a value of a variable.
    pub fn render_request(&self, request: &RenderRequest) -> Result<RenderedText, Problem> {
        let (engine, source) = self.open(request)?;
        let state = Arc::new(RenderState::new(request));
        let mut text = run(&engine, request, &state).map_err(|error| self.explain(&engine, &error, request))?;
        let mut warnings = self.find_printed_fields(&engine, request, &state);
        // Ansible prints nothing for them. The word `None` is a value that nobody has written.
        if let Some(first) = warnings.first().filter(|_| request.dialect == TemplateDialect::Suil) {
            return Err(first.clone().kind(ProblemKind::Failed));
        }
        for warning in state.take_warnings() {
            let file = engine.find_loaded(&warning.template).map(|template| template.written);
            let what = self.describe(&warning.template) + &warning.what;
            let place = file.and_then(|file| find_place(file, &file.text(), warning.bytes));
            warnings.push(Problem { place, ..Problem::warning(what).help(warning.help) });
        }
        if request.dialect == TemplateDialect::Ansible {
            text = ansible::finish_text(text, &source.bytes, engine.environment.syntax(), &state);
            let differing = ansible::warn_of_differing_facts(source.file, request.vars).into_iter();
            warnings.extend(differing.map(|one| Problem { what: self.describe(request.name) + &one.what, ..one }));
        }
        Ok(RenderedText { text, warnings, read_variables: state.take_read_variables() })
    }

    /// The origins of the parts of `text`, which is the result of `request`; empty if they cannot be determined.
    pub fn find_spans(&self, request: &RenderRequest, text: &str) -> Vec<TemplateSpan> {
        let Ok((engine, _)) = self.open(request) else { return Vec::new() };
        let context = RenderContext::build(request, &Arc::new(RenderState::new(request)));
        let template = engine.environment.get_template(request.name);
        let rendered = template.and_then(|template| template.render_with_spans(context));
        let spans = rendered.ok().filter(|(again, _)| text.starts_with(again)).map(|(_, spans)| spans);
        let convert = |span: minijinja::OutputSpan| {
            let (template, source) = (engine.find_loaded(span.name())?, span.source_range());
            let written = |byte| template.rewritten.find_written_byte(byte);
            Some(TemplateSpan {
                range: span.output_range(),
                file: template.written,
                source: written(source.start)..written(source.end),
                literal: span.kind() == OutputSpanKind::Raw,
            })
        };
        spans.into_iter().flatten().filter_map(convert).collect()
    }

    fn open(&self, request: &RenderRequest) -> Result<(Arc<TemplateEngine>, Arc<TemplateFile>), Problem> {
        let RenderRequest { name, dialect, .. } = *request;
        let template = self.folder.read(name)?.ok_or_else(|| self.missing_template_problem(name))?;
        let first: Option<FileId> = template_header::find_header(&template.file.text()).map(|_| template.file);
        let key = (dialect, first.map(|_| name.to_owned()));
        let mut engines = self.engines.lock();
        if let Some(engine) = engines.get(&key) {
            return Ok((Arc::clone(engine), template));
        }
        let space = if dialect == TemplateDialect::Ansible { ansible::SPACE } else { self.space };
        let engine = TemplateEngine::new(&self.folder, dialect, space, first)
            .map_err(|problem| Problem { what: self.describe(name) + &problem.what, ..problem })?;
        Ok((Arc::clone(engines.entry(key).or_insert(Arc::new(engine))), template))
    }

    /// The warnings for printed fields that are not set. Only an error of the engine has a place, so each printed null
    /// is made an error in turn.
    fn find_printed_fields(&self, engine: &TemplateEngine, request: &RenderRequest, state: &RenderState) -> Problems {
        let mut warnings = Problems::new();
        let count = if request.unset.is_empty() { 0 } else { state.count_nulls().min(LOCATED_NULLS) };
        for number in 0..count {
            let Err(error) = run(engine, request, &Arc::new(RenderState::failing_at(request, number))) else {
                continue;
            };
            let found = engine.to_problem(&error, |name| self.describe(name), &minijinja::Value::UNDEFINED);
            let Some((place, line)) = found.place.and_then(|place| Some((place, place.source_line()?))) else {
                continue;
            };
            let shown: String = line.chars().skip(place.column as usize - 1).take(place.width as usize).collect();
            if !state.is_unset_expression(&shown) {
                continue;
            }
            let printed = if request.dialect == TemplateDialect::Ansible { ", and prints nothing" } else { "" };
            let name = template_error::find_template_name(&error).unwrap_or(request.name);
            let what = format!("{}`{shown}` is not set{printed}", self.describe(name));
            let help = format!("set it in the data, or give a default: `{{{{ {shown} | default(…) }}}}`");
            let warning = Problem::warning(what).at(place).help(help);
            if !warnings.contains(&warning) {
                warnings.push(warning);
            }
        }
        warnings
    }

    fn list_names(&self) -> Result<Vec<String>, Problem> {
        let paths = self.folder.files.walk("templates")?;
        Ok(paths.iter().filter_map(|path| path.strip_prefix("templates/")).map(str::to_owned).collect())
    }

    fn missing_template_problem(&self, name: &str) -> Problem {
        let shown = self.folder.files.display_path(&format!("templates/{name}"));
        let problem = Problem::new(format!("module `{}`: template `{}` does not exist", self.module, shown.display()))
            .expected("expected a file inside `templates/`");
        let name = name.trim_start_matches("templates/");
        match find_nearest(name, self.list_names().unwrap_or_default().iter().map(String::as_str)) {
            Some(near) => problem.help(format!("did you mean `{near}`?")),
            None => problem,
        }
    }

    /// The start of a message about a template.
    fn describe(&self, name: &str) -> String {
        format!("module `{}`: template `{name}`: ", self.module)
    }

    fn explain(&self, engine: &TemplateEngine, error: &minijinja::Error, request: &RenderRequest) -> Problem {
        if let Some(problem) = template_error::find_wrapped_problem(error) {
            return problem;
        }
        let problem = engine.to_problem(error, |name| self.describe(name), &to_template_value(request.vars));
        unknown_names::add_help(problem, error, request)
    }
}

fn run(engine: &TemplateEngine, request: &RenderRequest, state: &Arc<RenderState>) -> Result<String, minijinja::Error> {
    let mut output = LimitedOutput::default();
    engine
        .environment
        .get_template(request.name)?
        .render_captured_to(RenderContext::build(request, state), &mut output)?;
    Ok(String::from_utf8_lossy(&output.0).into_owned())
}

/// The largest result of a template, in bytes.
const LARGEST_OUTPUT: usize = 64 << 20;

#[derive(Default)]
struct LimitedOutput(Vec<u8>);

impl std::io::Write for LimitedOutput {
    fn write(&mut self, bytes: &[u8]) -> std::io::Result<usize> {
        if self.0.len() + bytes.len() > LARGEST_OUTPUT {
            return Err(std::io::ErrorKind::FileTooLarge.into());
        }
        self.0.write(bytes)
    }

    fn flush(&mut self) -> std::io::Result<()> {
        Ok(())
    }
}

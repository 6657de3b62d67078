//! The engine for the templates of a module in one dialect and syntax. It loads and rewrites their texts.

use super::function_names::FunctionNames;
use super::module_templates::TemplateDialect;
use super::render_context::RenderState;
use super::rewritten_template::{RewrittenTemplate, TemplateEdit};
use super::template_error::{self, wrap_problem};
use super::{ModuleFiles, TemplateWhitespace, check_relative_path};
use super::{ansible, build_environment, missing_values, print_value, template_header};
use crate::core::source_text::{decode_source_text, normalize_source_text};
use crate::core::{FileId, Place, Problem};
use minijinja::syntax::SyntaxConfig;
use minijinja::value::Value;
use minijinja::{Environment, State};
use parking_lot::Mutex;
use std::collections::BTreeMap;
use std::sync::Arc;

/// The file of a template.
pub struct TemplateFile {
    /// With LF line ends, and without a byte order mark.
    pub file: FileId,
    /// As it is on the disk.
    pub bytes: Arc<[u8]>,
}

/// The files in `templates/` of a module, each read once.
pub struct TemplateFolder {
    pub files: Arc<dyn ModuleFiles>,
    known: Mutex<BTreeMap<String, Arc<TemplateFile>>>,
}

impl TemplateFolder {
    pub fn new(files: Arc<dyn ModuleFiles>) -> TemplateFolder {
        TemplateFolder { files, known: Mutex::default() }
    }

    /// Returns `None` if the template does not exist or is outside the folder.
    pub fn read(&self, name: &str) -> Result<Option<Arc<TemplateFile>>, Problem> {
        let mut known = self.known.lock();
        if known.contains_key(name) || check_relative_path(name).is_none() {
            return Ok(known.get(name).cloned());
        }
        let path = format!("templates/{name}");
        let Some(bytes) = self.files.read(&path)? else { return Ok(None) };
        let shown = self.files.display_path(&path);
        let text = normalize_source_text(&decode_source_text(&shown, &bytes)?).into_owned();
        let template = Arc::new(TemplateFile { file: FileId::new(shown, text), bytes });
        known.insert(name.to_owned(), Arc::clone(&template));
        Ok(Some(template))
    }
}

/// A template that the engine has loaded.
pub struct LoadedTemplate {
    /// The text of the author.
    pub written: FileId,
    /// The text that the engine reads.
    read: FileId,
    pub rewritten: RewrittenTemplate<'static>,
}

/// Compiles each template once.
pub struct TemplateEngine {
    pub environment: Environment<'static>,
    loaded: Arc<Mutex<BTreeMap<String, Arc<LoadedTemplate>>>>,
}

impl TemplateEngine {
    /// `first` is a template with a header, which then sets the syntax of those that it includes, too.
    pub fn new(
        folder: &Arc<TemplateFolder>,
        dialect: TemplateDialect,
        space: TemplateWhitespace,
        first: Option<FileId>,
    ) -> Result<TemplateEngine, Problem> {
        let mut environment = build_environment(space);
        if let Some(file) = first {
            environment.set_syntax(template_header::read_header(file, environment.syntax())?);
        }
        missing_values::add_functions(&mut environment);
        environment.add_filter("bool", convert_to_bool);
        if dialect == TemplateDialect::Ansible {
            ansible::add_functions(&mut environment, &folder.files);
        }
        environment.set_formatter(move |out, state, value| {
            let is_ansible = dialect == TemplateDialect::Ansible;
            if !is_ansible && !value.is_none() {
                return print_value(out, state, value);
            }
            let value = &ansible::replace_tuples(value, 0);
            RenderState::find(state).map_or(Ok(()), |render| render.count_printed(value))?;
            if is_ansible && value.is_none() { Ok(()) } else { print_value(out, state, value) }
        });
        let functions = FunctionNames::hide(&mut environment);
        let loaded = Arc::new(Mutex::new(BTreeMap::new()));
        let (folder, known, syntax) = (Arc::clone(folder), Arc::clone(&loaded), environment.syntax().clone());
        environment.set_loader(move |name| {
            let Some(template) = folder.read(name).map_err(wrap_problem)? else { return Ok(None) };
            let template = rewrite_template(template.file, dialect, &syntax, &functions, first == Some(template.file));
            let text = template.rewritten.text.to_string();
            known.lock().insert(name.to_owned(), Arc::new(template));
            Ok(Some(text))
        });
        Ok(TemplateEngine { environment, loaded })
    }

    pub fn find_loaded(&self, name: &str) -> Option<Arc<LoadedTemplate>> {
        self.loaded.lock().get(name).cloned()
    }

    /// Converts an error of the engine to a problem with places in the author's texts.
    pub fn to_problem(&self, error: &minijinja::Error, before: impl Fn(&str) -> String, vars: &Value) -> Problem {
        let mut problem = template_error::to_problem(error, before, &|name| Some(self.find_loaded(name)?.read), vars);
        let notes = problem.notes.iter_mut().map(|note| &mut note.place);
        for place in notes.chain([&mut problem.place]).flatten() {
            *place = self.find_written_place(*place);
        }
        problem
    }

    fn find_written_place(&self, place: Place) -> Place {
        let loaded = self.loaded.lock();
        match loaded.values().find(|template| template.read == place.file && template.read != template.written) {
            Some(one) => one.rewritten.find_written_place(place, one.written, &one.written.text()),
            None => place,
        }
    }
}

/// The filter `bool`, which is Ansible's in both dialects.
fn convert_to_bool(state: &State, value: Value) -> Result<bool, minijinja::Error> {
    // The engine's own filter refuses an undefined value.
    minijinja::filters::bool(state, &value)?;
    Ok(ansible::to_bool(&value))
}

fn rewrite_template(
    file: FileId,
    dialect: TemplateDialect,
    syntax: &SyntaxConfig,
    functions: &FunctionNames,
    is_first: bool,
) -> LoadedTemplate {
    let text = file.text();
    let header = template_header::find_header(&text).filter(|_| is_first).map_or(0, str::len);
    // The header may contain delimiters. Blanks in its place keep the positions.
    let body = " ".repeat(header) + text.get(header..).unwrap_or_default();
    let mut edits = missing_values::collect_edits(&body, syntax);
    edits.extend(functions.collect_edits(&body, syntax));
    if dialect == TemplateDialect::Ansible {
        edits.extend(ansible::collect_edits(&body, syntax));
    }
    // Other edits come after the first delimiter.
    edits.extend((header > 0).then(|| TemplateEdit { at: 0, away: header, words: String::new() }));
    let rewritten = RewrittenTemplate::with_edits(&text, edits).into_owned();
    let read = if rewritten.text == *text { file } else { FileId::new(file.path(), &*rewritten.text) };
    LoadedTemplate { written: file, read, rewritten }
}

//! The templates of a layer: Jinja2 3.1.6 with `StrictUndefined`, without a loader, a program or an object of the host.
//!
//! Input: a text and the variables. Output: the rendered text, or a problem with the template's line. It never reads a
//! file or starts a process: the [`JinjaResolver`] answers the template's lookups.

mod deepformat;
mod hcl_literal;
mod jinja_value;
mod json_functions;
mod template_functions;
#[cfg(test)]
mod tests;
mod unknown_value;

pub use jinja_value::JinjaVariables;
pub use json_functions::decode_json;

use super::rewritten_template::RewrittenTemplate;
use super::{jinja_tags, rewrite_functions};
use crate::core::{FileId, JsonValue, Place, Problem};
use crate::template::{TemplateWhitespace, build_environment, template_error};
use indexmap::IndexMap;
use minijinja::value::{Object, ObjectRepr, Value as Jin};
use minijinja::{Environment, ErrorKind};
use parking_lot::Mutex;
use std::borrow::Cow;
use std::collections::BTreeMap;
use std::sync::Arc;

/// The layer that a template refers to. Fields that are `None` were not given: then stack and environment are those of
/// the layer that asks, and there is no sub-environment or instance. At least one of the four is given.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Default)]
pub struct LayerReference {
    pub stack: Option<String>,
    pub environment: Option<String>,
    pub subenvironment: Option<String>,
    pub instance: Option<String>,
}

/// The arguments of `lookup("nginx.port", role = "web")`: the keys of `!LOOKUP`, `field` first.
#[derive(Clone, PartialEq, Debug, Default)]
pub struct NodeLookup {
    pub field: String,
    /// The other keys as the template gives them: `nodes`, `role`, `ip`, `format`, `self`, `from`, `required`. An
    /// unknown one, or a value that does not fit, is for the host to refuse.
    pub keys: IndexMap<String, JsonValue>,
}

/// The answer to a lookup.
#[derive(Clone, PartialEq, Debug)]
pub enum JinjaAnswer {
    Value(JsonValue),
    /// The name does not exist. The text says where it was searched for: `layer stacks/ferry/layers/harbor has no
    /// variable absent`. The template continues with an undefined value, which `default` can replace.
    Absent(String),
    /// The value exists and is not known yet. Its attributes, items and methods are unknown as well.
    Unknown,
}

/// Answers the lookups of templates. An `Err` stops the template; its text is one line in lower case without a full
/// stop.
pub trait JinjaResolver: Send + Sync {
    /// The text of a file, CRLF as LF.
    fn file(&self, path: &str) -> Result<String, String>;

    /// A variable in the plain files of another layer.
    fn variable(&self, name: &str, target: &LayerReference) -> Result<JinjaAnswer, String>;

    /// An output of another layer.
    fn output(&self, name: &str, target: &LayerReference) -> Result<JinjaAnswer, String>;

    /// The attributes of a resource of another layer.
    fn resource(&self, address: &str, target: &LayerReference) -> Result<JinjaAnswer, String>;

    /// A list of values of the host data.
    fn lookup(&self, asked: &NodeLookup) -> Result<JinjaAnswer, String>;
}

/// White space around blocks stays, except one newline at the end.
const SPACE: TemplateWhitespace =
    TemplateWhitespace { trim_blocks: false, lstrip_blocks: false, keep_trailing_newline: false };

/// The lookups without a result, by template, for the message about the undefined value.
type UndefinedNames = Arc<Mutex<BTreeMap<String, Vec<(String, String)>>>>;

/// The engine of one layer. Several threads may render with it.
pub struct JinjaEngine {
    environment: Environment<'static>,
    undefined: UndefinedNames,
}

impl JinjaEngine {
    pub fn new(resolver: Arc<dyn JinjaResolver>) -> JinjaEngine {
        let mut environment = build_environment(SPACE);
        let undefined = UndefinedNames::default();
        environment.set_loader(|_| {
            let words = "`include`, `import` and `extends` are not available in layers: each template is independent";
            Err::<Option<String>, _>(minijinja::Error::new(ErrorKind::InvalidOperation, words))
        });
        // It would print every variable.
        environment.remove_global("debug");
        environment.add_global("self", Jin::from_object(SelfObject));
        template_functions::add_functions(&mut environment, &resolver, &undefined);
        rewrite_functions::add_rewrite_functions(&mut environment);
        JinjaEngine { environment, undefined }
    }

    /// Renders the text of `file` with `var`.
    ///
    /// # Errors
    /// The place in the template and the message; never the value of a variable, except in the text of `throw`.
    pub fn render(&self, file: FileId, var: &JinjaVariables) -> Result<String, Problem> {
        let text = file.text();
        let text = match text.contains('\r') {
            true => Cow::Owned(text.replace("\r\n", "\n").replace('\r', "\n")),
            false => Cow::Borrowed(&*text),
        };
        let dialect = RewrittenTemplate::new(&text);
        let name = file.path().display().to_string();
        let context = var.context();
        let found = self
            .environment
            .template_from_named_str(&name, &dialect.text)
            .and_then(|template| template.render(context.clone()));
        let missed = self.undefined.lock().remove(&name).unwrap_or_default();
        found.map_err(|error| {
            // The text that the engine read replaces the file, so that the message has a place in it.
            let read = FileId::new(file.path(), &*dialect.text);
            let mut problem = template_error::to_problem(&error, |_| String::new(), &|_| Some(read), &context);
            let unclosed =
                template_error::is_unexpected_end(&error).then(|| jinja_tags::find_unclosed_block(&dialect.text));
            if let Some((word, at)) = unclosed.flatten() {
                let before = dialect.text.get(..at).unwrap_or_default();
                let line = before.matches('\n').count() as u32 + 1;
                let column = before.chars().rev().take_while(|c| *c != '\n').count() as u32 + 1;
                problem = Problem::new(format!("`{{% {word} %}}` on line {line} is not closed"));
                problem = problem.at(Place { file, line, column, width: 2 });
            }
            problem.place = problem.place.map(|place| dialect.find_written_place(place, file, &text));
            template_functions::explain_problem(problem, &error, &missed, &context)
        })
    }
}

/// The object `self`. It exists but has no value; the engine itself answers `self.block()`.
#[derive(Debug)]
struct SelfObject;

impl Object for SelfObject {
    fn repr(self: &Arc<Self>) -> ObjectRepr {
        ObjectRepr::Plain
    }
}

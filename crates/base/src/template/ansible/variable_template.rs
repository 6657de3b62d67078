//! Evaluates the text of a variable as Ansible does: a single expression keeps its type.

use crate::core::{PlainValue, Problem};
use crate::template::render_context::{RenderContext, RenderState};
use crate::template::template_engine::{TemplateEngine, TemplateFolder};
use crate::template::{ModuleFiles, RenderRequest, TemplateDialect};
use minijinja::value::{Object, Value};
use parking_lot::Mutex;
use std::collections::BTreeSet;
use std::path::PathBuf;
use std::sync::Arc;

/// The compiled text of a variable.
pub struct VariableTemplate {
    engine: TemplateEngine,
    /// True if the template prints the JSON of its only expression.
    is_single: bool,
    /// The number of line ends after the text.
    line_ends: usize,
}

pub struct VariableEvaluation {
    /// `None` after an error, or if Ansible may have another value.
    pub value: Option<PlainValue>,
    /// The names that were read and not given.
    pub missing: BTreeSet<String>,
}

impl VariableTemplate {
    /// Returns `None` for a text that Ansible reads by other rules than a template.
    pub fn new(text: &str) -> Option<VariableTemplate> {
        let inside =
            text.strip_suffix('\n').unwrap_or(text).strip_prefix("{{").and_then(|rest| rest.strip_suffix("}}"));
        let single = inside.filter(|inside| !inside.contains("{{")).map(|inside| {
            let inside = inside.strip_prefix('-').unwrap_or(inside);
            // In the expression of a variable, a backslash is no escape.
            format!("{{{{ ({}) | to_json }}}}", inside.strip_suffix('-').unwrap_or(inside).replace('\\', r"\\"))
        });
        let escapes: &[&str] = if single.is_some() { &[r"\'", "\\\""] } else { &[r"\"] };
        if escapes.iter().any(|escape| text.contains(escape)) || text.contains('\r') || text.starts_with("#jinja2:") {
            return None;
        }
        let source = OnlyTemplate(single.as_deref().unwrap_or(text).as_bytes().into());
        let folder = Arc::new(TemplateFolder::new(Arc::new(source)));
        let engine = TemplateEngine::new(&folder, TemplateDialect::Ansible, super::SPACE, None).ok()?;
        Some(VariableTemplate { engine, is_single: single.is_some(), line_ends: super::count_line_ends(text) })
    }

    /// `vars` is a mapping. Not even Ansible's own variables are added to it.
    pub fn evaluate(&self, vars: &PlainValue) -> VariableEvaluation {
        let request =
            RenderRequest { name: OnlyTemplate::NAME, vars, dialect: TemplateDialect::Ansible, unset: BTreeSet::new() };
        let (state, environment) = (Arc::new(RenderState::new(&request)), &self.engine.environment);
        let context = Arc::new(RecordingContext {
            inner: RenderContext::build(&request, &state),
            state: Arc::clone(&state),
            missing: Mutex::default(),
        });
        let rendered = environment
            .get_template(OnlyTemplate::NAME)
            .and_then(|template| template.render(Value::from_dyn_object(context.clone())));
        let value = rendered.ok().filter(|_| state.take_warnings().is_empty()).and_then(|text| match self.is_single {
            true => PlainValue::from_json(&text).ok().filter(|value| !has_rounded_number(value)),
            false => (!state.is_no_string(&text)).then(|| text.into()),
        });
        let value = value.map(|value| match value {
            PlainValue::Str(text) => {
                let lacking = self.line_ends.saturating_sub(super::count_line_ends(&text));
                PlainValue::Str(text + &"\n".repeat(lacking))
            }
            other => other,
        });
        let mut missing = std::mem::take(&mut *context.missing.lock());
        missing.retain(|name| environment.globals().all(|(function, _)| function != name));
        VariableEvaluation { value, missing }
    }
}

/// True if a whole number may have become a fraction, because it has more than 64 bits.
fn has_rounded_number(value: &PlainValue) -> bool {
    match value {
        PlainValue::Float(number) => number.abs() > 9e18,
        PlainValue::List(items) => items.iter().any(has_rounded_number),
        PlainValue::Map(map) => map.values().any(has_rounded_number),
        _ => false,
    }
}

/// The given variables. It records which others were read.
#[derive(Debug)]
struct RecordingContext {
    inner: Value,
    state: Arc<RenderState>,
    missing: Mutex<BTreeSet<String>>,
}

impl Object for RecordingContext {
    fn get_value(self: &Arc<Self>, key: &Value) -> Option<Value> {
        let name = key.as_str()?;
        // Names with this prefix belong to the engine.
        if self.state.given.contains(name) || name.starts_with("__") {
            let found = self.inner.get_attr(name).ok().filter(|value| !value.is_undefined());
            if found.is_some() {
                return found;
            }
        }
        self.missing.lock().insert(name.to_owned());
        None
    }
}

/// A folder with one template, so that lookups and includes find nothing.
pub struct OnlyTemplate(pub Arc<[u8]>);

impl OnlyTemplate {
    pub const NAME: &str = "variable";
}

impl ModuleFiles for OnlyTemplate {
    fn read(&self, path: &str) -> Result<Option<Arc<[u8]>>, Problem> {
        Ok((path.strip_prefix("templates/") == Some(OnlyTemplate::NAME)).then(|| Arc::clone(&self.0)))
    }

    fn walk(&self, _: &str) -> Result<Vec<String>, Problem> {
        Ok(Vec::new())
    }

    fn display_path(&self, path: &str) -> PathBuf {
        path.into()
    }

    fn real_path(&self, _: &str) -> Option<PathBuf> {
        None
    }
}

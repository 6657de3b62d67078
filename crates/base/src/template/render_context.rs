//! The variables of one rendering of a module's template, and what suil records during it.

use super::module_templates::{RenderRequest, TemplateDialect};
use super::{ansible, python_text, to_template_value};
use crate::core::PlainValue;
use indexmap::IndexMap;
use minijinja::value::{Enumerator, Object, Value};
use minijinja::{Error, ErrorKind, State};
use parking_lot::{Mutex, MutexGuard};
use std::collections::BTreeSet;
use std::ops::Range;
use std::sync::Arc;

/// The name under which filters find the [`RenderState`].
const STATE: &str = "__render";

/// A warning about bytes of a template.
#[derive(PartialEq)]
pub struct TemplateWarning {
    pub template: String,
    pub bytes: Range<usize>,
    pub what: String,
    pub help: &'static str,
}

#[derive(Default)]
struct RenderRecord {
    nulls: usize,
    /// The number of other printed values. Only Ansible's dialect counts them.
    values: usize,
    /// The first of them, if it is not a string.
    first: Option<String>,
    warnings: Vec<TemplateWarning>,
    read_variables: BTreeSet<String>,
}

/// The settings and the record of one rendering.
pub struct RenderState {
    pub dialect: TemplateDialect,
    pub unset: BTreeSet<String>,
    /// The names that the module passes.
    pub given: BTreeSet<String>,
    /// False if the node's facts are missing because it was never probed.
    pub is_probed: bool,
    /// The number of the printed null that is an error.
    failing_null: Option<usize>,
    record: Mutex<RenderRecord>,
}

impl std::fmt::Debug for RenderState {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("RenderState")
    }
}

impl Object for RenderState {}

impl RenderState {
    pub fn new(request: &RenderRequest) -> RenderState {
        RenderState {
            dialect: request.dialect,
            unset: request.unset.clone(),
            given: request.vars.as_map().into_iter().flatten().map(|(name, _)| name.clone()).collect(),
            is_probed: request.vars.get_path(&["suil", "family"]) != Some(&PlainValue::Null),
            failing_null: None,
            record: Mutex::default(),
        }
    }

    /// The state of a rendering that fails at the printed null with this number.
    pub fn failing_at(request: &RenderRequest, number: usize) -> RenderState {
        RenderState { failing_null: Some(number), ..RenderState::new(request) }
    }

    pub fn find(state: &State) -> Option<Arc<RenderState>> {
        state.lookup(STATE)?.downcast_object()
    }

    fn lock(&self) -> MutexGuard<'_, RenderRecord> {
        self.record.lock()
    }

    pub fn count_printed(&self, value: &Value) -> Result<(), Error> {
        let mut record = self.lock();
        if value.is_none() {
            if self.failing_null == Some(record.nulls) {
                return Err(Error::from(ErrorKind::InvalidOperation));
            }
            record.nulls += 1;
            return Ok(());
        }
        if record.values == 0 && value.as_str().is_none() {
            record.first = python_text::to_str(value).ok();
        }
        record.values += 1;
        Ok(())
    }

    pub fn count_nulls(&self) -> usize {
        self.lock().nulls
    }

    /// True if the template has printed nothing, or `text` is one value that is not a string.
    pub fn is_no_string(&self, text: &str) -> bool {
        let record = self.lock();
        record.values == 0 && text.is_empty() || record.values == 1 && record.first.as_deref() == Some(text)
    }

    /// True if the null of this expression is an unset field. In Ansible's dialect, nulls are printed on purpose, too.
    pub fn is_unset_expression(&self, expression: &str) -> bool {
        let mut words = expression.split(|c: char| !c.is_alphanumeric() && c != '_');
        if !self.is_probed && words.clone().any(|word| word == "suil") {
            return false;
        }
        match self.dialect {
            TemplateDialect::Suil => !["none", "None"].contains(&expression),
            TemplateDialect::Ansible => words.any(|word| self.unset.contains(word)),
        }
    }

    /// Records a warning about these bytes of the current template, as its author wrote it.
    pub fn warn(&self, state: &State, bytes: Range<usize>, what: String, help: &'static str) {
        let warning = TemplateWarning { template: state.name().to_owned(), bytes, what, help };
        let mut record = self.lock();
        if !record.warnings.contains(&warning) {
            record.warnings.push(warning);
        }
    }

    pub fn take_read_variables(&self) -> BTreeSet<String> {
        std::mem::take(&mut self.lock().read_variables)
    }

    pub fn take_warnings(&self) -> Vec<TemplateWarning> {
        std::mem::take(&mut self.lock().warnings)
    }
}

/// The names that a template finds.
#[derive(Debug)]
pub struct RenderContext {
    vars: Value,
    template: String,
    state: Arc<RenderState>,
}

impl RenderContext {
    pub fn build(request: &RenderRequest, state: &Arc<RenderState>) -> Value {
        let vars = match request.dialect {
            TemplateDialect::Suil => to_template_value(request.vars),
            TemplateDialect::Ansible => hide_unset_fields(request.vars, &request.unset),
        };
        Value::from_object(RenderContext { vars, template: request.name.to_owned(), state: Arc::clone(state) })
    }
}

impl Object for RenderContext {
    fn get_value(self: &Arc<Self>, key: &Value) -> Option<Value> {
        self.get_value_by_str(key.as_str()?)
    }

    fn get_value_by_str(self: &Arc<Self>, name: &str) -> Option<Value> {
        if name == STATE {
            return Some(Value::from_dyn_object(Arc::clone(&self.state)));
        }

        self.state.lock().read_variables.insert(name.to_owned());
        match self.vars.get_attr(name).ok().filter(|value| !value.is_undefined()) {
            Some(value) if !value.is_none() => Some(value),
            None if name == "config" => Some(self.vars.clone()),
            given if self.state.dialect == TemplateDialect::Suil => given,
            given => ansible::find_variable(name, &self.vars, &self.template).or(given),
        }
    }

    fn enumerate(self: &Arc<Self>) -> Enumerator {
        Enumerator::Values(self.state.given.iter().map(Value::from).collect())
    }
}

/// A mapping without its unset fields, as it would be in Ansible. Only `mapping.field` still finds them, as null.
#[derive(Debug)]
struct SparseMapping {
    set: IndexMap<String, Value>,
    unset: Vec<String>,
}

impl Object for SparseMapping {
    fn get_value(self: &Arc<Self>, key: &Value) -> Option<Value> {
        self.set.get(key.as_str()?).cloned()
    }

    fn get_value_by_str(self: &Arc<Self>, key: &str) -> Option<Value> {
        self.set.get(key).cloned().or_else(|| self.unset.iter().any(|name| name == key).then(|| Value::from(())))
    }

    fn enumerate(self: &Arc<Self>) -> Enumerator {
        Enumerator::Values(self.set.keys().map(Value::from).collect())
    }
}

fn hide_unset_fields(plain: &PlainValue, unset: &BTreeSet<String>) -> Value {
    match plain {
        PlainValue::List(items) => items.iter().map(|item| hide_unset_fields(item, unset)).collect::<Vec<_>>().into(),
        PlainValue::Map(map) => {
            let (hidden, set): (Vec<_>, Vec<_>) =
                map.iter().partition(|(key, item)| item.is_null() && unset.contains(*key));
            let set = set.into_iter().map(|(key, item)| (key.clone(), hide_unset_fields(item, unset)));
            if hidden.is_empty() {
                return Value::from_pairs(set);
            }
            Value::from_object(SparseMapping {
                set: set.collect(),
                unset: hidden.into_iter().map(|(key, _)| key.clone()).collect(),
            })
        }
        scalar => to_template_value(scalar),
    }
}

//! Answers the lookups of templates.

use super::remote_state::{LayerChain, StateReadError, StateValue, error_lines};
use super::stack_layer::{LayerName, has_layer};
use super::{NodeLookupResult, RenderContext, StackLayer};
use parking_lot::{Mutex, MutexGuard};
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use suil_base::core::{CollectMap, JsonValue, Problem, digest};
use suil_base::template::layer_template::{JinjaAnswer, JinjaResolver, LayerReference, NodeLookup};

/// The answer to a template if states must not be read.
pub const NOT_READ: &str = "states of other layers are not read here";

/// Answers the lookups of one layer's templates.
pub struct LayerResolver {
    pub context: Arc<RenderContext>,
    pub layer: StackLayer,
    /// The layers that are being rendered because another one needs them; this one is the last.
    pub chain: LayerChain,
    pub notes: Arc<ResolverNotes>,
}

/// Notes about the lookups of a layer's templates, besides the answers.
#[derive(Default)]
pub struct ResolverNotes {
    template: Mutex<TemplateNotes>,
    reads: Mutex<Vec<StateRead>>,
    /// Outputs that count as absent, by stack and name.
    removed: BTreeSet<(String, String)>,
    accepts_absent: bool,
}

/// A value that a template looked for in the state of another layer.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct StateRead {
    /// The key of that layer's stack.
    pub stack: String,
    /// The name of an output, or the address of a resource.
    pub name: String,
    pub is_output: bool,
    pub is_absent: bool,
    /// `None` for a secret or an absent value.
    pub digest: Option<String>,
}

impl StateRead {
    pub fn list_digests(reads: &[StateRead]) -> BTreeMap<String, String> {
        reads.iter().filter_map(|read| Some((read.label(), read.digest.clone()?))).collect_map()
    }

    /// True if an earlier render, which has recorded these digests, has read another value.
    pub fn differs_from(&self, digests: &BTreeMap<String, String>) -> bool {
        digests.get(&self.label()).is_some_and(|earlier| Some(earlier) != self.digest.as_ref())
    }

    pub fn label(&self) -> String {
        format!("{}: {}", self.stack, self.name)
    }
}

/// The same for one template.
#[derive(Default)]
pub struct TemplateNotes {
    /// True if an answer contained a secret.
    pub secret: bool,
    /// Notes for the problem of the template.
    pub notes: Vec<String>,
    /// Layers that read each other. This concerns the layer, not one template.
    cycle: Option<Vec<String>>,
}

impl ResolverNotes {
    /// The notes for a render as if states lacked these outputs, given by stack and name.
    pub fn without_outputs(removed: BTreeSet<(String, String)>) -> ResolverNotes {
        ResolverNotes { removed, ..ResolverNotes::default() }
    }

    /// The notes for a render in which a value that a state lacks is an empty text.
    pub fn accepting_absent_values() -> ResolverNotes {
        ResolverNotes { accepts_absent: true, ..ResolverNotes::default() }
    }

    /// The notes since the last call.
    pub fn take(&self) -> TemplateNotes {
        let mut told = self.lock();
        let cycle = told.cycle.clone();
        std::mem::replace(&mut *told, TemplateNotes { cycle, ..TemplateNotes::default() })
    }

    /// The labels of layers that read each other, if one of the templates was involved.
    pub fn cycle(&self) -> Option<Vec<String>> {
        self.lock().cycle.clone()
    }

    /// The values that all templates looked for in states.
    pub fn list_state_reads(&self) -> Vec<StateRead> {
        self.reads.lock().clone()
    }

    fn lock(&self) -> MutexGuard<'_, TemplateNotes> {
        self.template.lock()
    }
}

impl LayerResolver {
    /// The layer that a template refers to.
    pub(super) fn resolve_layer(&self, target: &LayerReference) -> Result<StackLayer, String> {
        let given = |part: &Option<String>| part.clone().filter(|part| !part.is_empty());
        let name = LayerName {
            environment: given(&target.environment).unwrap_or_else(|| self.layer.name.environment.clone()),
            subenvironment: given(&target.subenvironment),
            instance: given(&target.instance),
        };
        let layer = self.layer.other_layer(given(&target.stack).as_deref(), name, &self.context);
        layer.map_err(|problem| problem.what)
    }

    /// An output or a resource in the state of the layer that a template refers to.
    fn find_in_state(&self, target: &LayerReference, name: &str, is_output: bool) -> Result<JinjaAnswer, String> {
        let other = self.resolve_layer(target)?;
        if !self.context.reads {
            return Err(NOT_READ.to_owned());
        }
        // A layer that was removed from the working tree may still have a state.
        let here = |context: &&Arc<RenderContext>| {
            has_layer(context, &other.path) || !self.context.sources.is_folder(&other.path)
        };
        let context = self.context.present.as_ref().filter(here).unwrap_or(&self.context);
        let found = self.context.states.get(context, &other, &self.chain);
        let found = found.and_then(|state| match is_output {
            true if self.notes.removed.contains(&(other.key(), name.to_owned())) => {
                Ok(StateValue::Absent(format!("the plan of layer `{}` removes the output `{name}`", other.label())))
            }
            true => state.output(name),
            false => state.resource(name),
        });
        let is_absent = matches!(found, Ok(StateValue::Absent(_)));
        let digest = match &found {
            Ok(StateValue::Value { value, secrets }) if secrets.is_empty() => Some(digest_value(value)),
            _ => None,
        };
        let read = StateRead { stack: other.key(), name: name.to_owned(), is_output, is_absent, digest };
        self.notes.reads.lock().push(read);
        match found {
            Ok(StateValue::Value { value, secrets }) => Ok(self.answer(value, &secrets)),
            Ok(StateValue::Absent(_)) if self.notes.accepts_absent => Ok(JinjaAnswer::Value("".into())),
            Ok(StateValue::Absent(words)) => Ok(JinjaAnswer::Absent(words)),
            Err(StateReadError::Cycle(labels)) => {
                self.notes.lock().cycle = Some(labels.clone());
                Err(format!("layers read each other: `{}`", labels.join("` -> `")))
            }
            Err(StateReadError::Message(what, notes)) => {
                self.notes.lock().notes.extend(notes);
                Err(what)
            }
        }
    }

    /// The first line of the problems. The others are added to the problem of the template.
    fn note_problems(&self, problems: &[Problem]) -> String {
        let mut lines = problems.iter().flat_map(error_lines::from_problem);
        let what = lines.next().unwrap_or_default();
        self.notes.lock().notes.extend(lines);
        what
    }

    fn answer(&self, value: JsonValue, secrets: &[JsonValue]) -> JinjaAnswer {
        if !secrets.is_empty() {
            self.context.secrets.mask_values(secrets);
            self.notes.lock().secret = true;
        }
        JinjaAnswer::Value(value)
    }
}

impl JinjaResolver for LayerResolver {
    fn file(&self, path: &str) -> Result<String, String> {
        self.context.read_file(&self.layer, path)
    }

    fn variable(&self, name: &str, target: &LayerReference) -> Result<JinjaAnswer, String> {
        let other = self.resolve_layer(target)?;
        let (variables, opened) =
            self.context.plain_variables(&other).map_err(|problems| self.note_problems(&problems))?;
        self.notes.lock().secret |= opened;
        Ok(match variables.0.get(name) {
            Some(variable) => JinjaAnswer::Value(variable.value.clone()),
            None => JinjaAnswer::Absent(format!("layer `{}` has no variable `{name}`", other.label())),
        })
    }

    fn output(&self, name: &str, target: &LayerReference) -> Result<JinjaAnswer, String> {
        self.find_in_state(target, name, true)
    }

    fn resource(&self, address: &str, target: &LayerReference) -> Result<JinjaAnswer, String> {
        self.find_in_state(target, address, false)
    }

    fn lookup(&self, asked: &NodeLookup) -> Result<JinjaAnswer, String> {
        let Some(hosts) = &self.context.hosts else {
            self.notes.lock().notes.push("host data is in `data/` of the root, or of a folder above it".to_owned());
            return Err("no host data exists".to_owned());
        };
        match hosts.lookup(asked, self.context.needs_all_nodes) {
            Ok(NodeLookupResult { value, secrets }) => Ok(self.answer(value, &secrets)),
            Err(problems) => Err(self.note_problems(&problems)),
        }
    }
}

fn digest_value(value: &JsonValue) -> String {
    let text = match value {
        JsonValue::Null => String::new(),
        JsonValue::Bool(flag) => flag.to_string(),
        JsonValue::Number(number) => number.to_string(),
        JsonValue::Str(text) => format!("\"{text}"),
        JsonValue::List(items) => items.iter().map(digest_value).collect(),
        JsonValue::Map(members) => {
            members.iter().flat_map(|(key, member)| [key.clone(), digest_value(member)]).collect()
        }
    };
    digest::sha256(text.as_bytes())
}

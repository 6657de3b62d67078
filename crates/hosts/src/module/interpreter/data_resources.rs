//! `resources_of_data()`: declares each entry of the data as if code had called its kind at that place.

use super::arguments::StarlarkArguments;
use super::builtin::StarlarkCallContext;
use super::call::{ModuleContext, flatten_resources};
use super::evaluation_trace::StarlarkFrame;
use super::resource_value::{ResourceValue, declare_resource};
use super::template_variables::TemplateVariables;
use super::tree::declare_tree;
use super::value_conversion::to_starlark;
use crate::module::resource_data::{PIN, VARS_KEY, list_attributes, split_key};
use crate::resource::yaml_wording::spell_for_yaml;
use crate::resource::{AUTOMATIC_SEPARATOR, AttributeType, Resource, ResourceId};
use starlark::values::list::AllocList;
use starlark::values::{Heap, Value};
use std::collections::HashMap;
use std::sync::Arc;
use suil_base::core::{PlainValue, Problem, ProblemSubject, Problems};
use suil_base::data::YamlEntry;

struct DataEntry<'a> {
    key: &'a str,
    kind: &'a str,
    /// With `name`.
    attributes: PlainValue,
    written: Option<&'a YamlEntry>,
    resources: Vec<Arc<dyn Resource>>,
}

/// The ids of the resources that a reference in the data means.
type ReferenceTargets = HashMap<String, Vec<ResourceId>>;

pub fn declare_data_resources<'v>(
    args: StarlarkArguments<'v>,
    call: StarlarkCallContext<'v, '_>,
) -> Result<Value<'v>, Problems> {
    args.reject_unused()?;
    let context = call.context.ok_or_else(|| args.problem("a resource cannot be declared while the file loads"))?;

    let data = context.config().plain.as_map().into_iter().flatten().filter(|(key, _)| key.contains(' '));
    let mut entries: Vec<DataEntry<'_>> =
        data.map(|(key, attributes)| DataEntry::read(key, attributes, context)).collect();
    let mut problems: Problems =
        entries.iter_mut().filter_map(|entry| entry.declare(context, call.heap).err()).flatten().collect();
    if !problems.is_empty() {
        problems.iter_mut().for_each(spell_for_yaml);
        return Err(problems);
    }

    // Only the resources themselves know their ids, so an entry that names them in another way is declared again.
    let targets = list_targets(&entries);
    for entry in &mut entries {
        if entry.resolve_references(&targets) {
            entry.declare(context, call.heap)?;
        }
    }
    context.made.take();

    let resources = entries.into_iter().flat_map(|entry| entry.resources);
    Ok(call.heap.alloc(AllocList(resources.map(|resource| ResourceValue { resource }))))
}

/// A key means the resources of its entry. `file PATH` also means all edits of that file.
fn list_targets(entries: &[DataEntry<'_>]) -> ReferenceTargets {
    let mut targets = ReferenceTargets::new();
    for entry in entries {
        for id in entry.resources.iter().map(|resource| resource.id()) {
            let file = id.find_edited_file().map(|path| format!("file {path}"));
            for reference in file.into_iter().chain([entry.key.to_owned(), id.to_string()]) {
                let ids = targets.entry(reference).or_default();
                ids.extend((ids.last() != Some(&id)).then(|| id.clone()));
            }
        }
    }
    targets
}

impl<'a> DataEntry<'a> {
    fn read(key: &'a str, given: &PlainValue, context: &'a ModuleContext) -> DataEntry<'a> {
        let (kind, mut name) = split_key(key);
        let mut attributes = given.clone();

        let in_id = Vec::from_iter(list_attributes(kind).into_iter().filter(|attribute| attribute.is_in_id));
        if let Some((first, (whole, part))) = in_id.first().zip(name.split_once(": ")) {
            name = whole;

            let is_absent = given.get("ensure").and_then(PlainValue::as_str) == Some("absent");
            let is_given = |name: &str| given.get(name).is_some();
            let removes_by_match = is_absent && in_id.iter().any(|attribute| is_given(attribute.name));
            if !is_given(first.name) && !removes_by_match {
                attributes.set(first.name, part);
            }
        }
        if given.get("name").is_none() {
            attributes.set("name", name);
        }

        if kind == "setting" && given.get("separator").is_none() {
            attributes.set("separator", AUTOMATIC_SEPARATOR);
        }

        if given.get("template").is_some() {
            let sources = [context.config().plain.get(VARS_KEY), given.get(VARS_KEY)];
            let pairs = sources.into_iter().flatten().filter_map(PlainValue::as_map).flatten();
            let mut vars: PlainValue = pairs.map(|(name, value)| (name.clone(), value.clone())).collect();
            vars.set(VARS_KEY, vars.clone());
            attributes.set(VARS_KEY, vars);
        }

        let written = context.config().data.as_ref().and_then(|data| data.map()?.get(key));
        DataEntry { key, kind, attributes, written, resources: Vec::new() }
    }

    fn declare(&mut self, context: &ModuleContext, heap: Heap<'_>) -> Result<(), Problems> {
        let place = self.written.map(|entry| entry.key);
        self.check_pin()?;

        let attributes = self.attributes.as_map().into_iter().flatten().filter(|(key, _)| *key != PIN.name);
        let has_template = self.attributes.get("template").is_some();
        let convert = |key: &str, value: &PlainValue| {
            if has_template && key == VARS_KEY {
                heap.alloc(TemplateVariables { values: value.clone() })
            } else {
                to_starlark(value, heap)
            }
        };
        let named = attributes.map(|(key, value)| (key.clone(), convert(key, value)));
        let args = StarlarkArguments::new(self.kind.to_owned(), Vec::new(), named.collect(), place);

        let calls = vec![StarlarkFrame { function: self.kind.to_owned(), place }];
        let call = StarlarkCallContext { heap, context: Some(context), calls };
        let declared = if self.kind == "tree" { declare_tree(args, call) } else { declare_resource(args, call) }?;

        if let Some(wrong) = context.wrong.take().into_iter().next() {
            return Err(self.point_at_attribute(wrong.problem).into());
        }
        self.resources.clear();
        flatten_resources(declared, 1, &mut self.resources).map_err(|found| Problem::new(found).into())
    }

    fn check_pin(&self) -> Result<(), Problem> {
        let is_pinned = self.attributes.get(PIN.name).and_then(PlainValue::as_bool) == Some(true);
        if !is_pinned || self.attributes.get("version").is_some() {
            return Ok(());
        }

        let problem = Problem::new(format!("`{}` has `pin`, but no `version`", self.key))
            .about_attribute(PIN.name)
            .help("add the version to keep, such as `version: 1.2*`");
        Err(self.point_at_attribute(problem))
    }

    fn point_at_attribute(&self, problem: Problem) -> Problem {
        let place = problem.subjects.iter().find_map(|subject| match subject {
            ProblemSubject::Attribute(name) => Some(self.written?.value.get(name)?.place),
            _ => None,
        });
        Problem { place: place.or(problem.place), ..problem }
    }

    /// Returns true if an attribute has changed.
    fn resolve_references(&mut self, targets: &ReferenceTargets) -> bool {
        // The edits of one file may all need that file, but not each other.
        let own_file =
            self.resources.first().and_then(|resource| Some(format!("file {}", resource.id().find_edited_file()?)));
        let resolve = |reference: &PlainValue| {
            let text = reference.as_str().filter(|text| Some(*text) != own_file.as_deref());
            match text.and_then(|text| targets.get(text)) {
                Some(ids) => ids.iter().map(|id| id.as_str().into()).collect(),
                None => vec![reference.clone()],
            }
        };

        let mut has_changed = false;
        for attribute in list_attributes(self.kind).iter().filter(|attribute| attribute.kind == AttributeType::Ids) {
            let Some(given) = self.attributes.get(attribute.name) else { continue };
            let references = given.as_list().unwrap_or(std::slice::from_ref(given));
            let ids: Vec<PlainValue> = references.iter().flat_map(resolve).collect();

            has_changed |= ids != references;
            self.attributes.set(attribute.name, ids);
        }
        has_changed
    }
}

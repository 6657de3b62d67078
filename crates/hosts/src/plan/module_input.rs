//! The desired state of one module on one node.

use crate::resource::{
    Resource, ResourceChange,
    node_memory::{PendingTrigger, RememberedTrigger},
};
use std::collections::BTreeMap;
use std::sync::Arc;

/// The input of [`super::operation_order::plan_node`] for one module.
#[derive(Clone, Debug, Default)]
pub struct ModuleInput {
    pub module: String,
    /// In the order of the module's list.
    pub resources: Vec<Arc<dyn Resource>>,
    /// Resources that an earlier module declares with the same state. They are compared there, but their triggers here
    /// count as well.
    pub triggering: Vec<Arc<dyn Resource>>,
    /// The operations that the module's `deploy()` queued.
    pub queued: Vec<ResourceChange>,
    /// Triggers that an earlier run recorded as pending: the id of the resource, and the reason.
    pub owed: BTreeMap<String, PendingTrigger>,
    /// The triggers that the data does not name: those of removed resources, and the implied ones.
    pub remembered: Vec<RememberedTrigger>,
    /// True if every resource is written again, even if nothing differs.
    pub force: bool,
}

impl ModuleInput {
    pub fn is_prune(&self) -> bool {
        self.module == super::leftovers::PRUNE_MODULE
    }
}

/// A resource, or the end of a module, where the operations of its `deploy()` are.
#[derive(Clone, Copy)]
pub(super) struct OrderEntry<'a> {
    pub module: usize,
    pub resource: Option<&'a Arc<dyn Resource>>,
}

pub(super) fn list_entries(inputs: &[ModuleInput]) -> Vec<OrderEntry<'_>> {
    let mut entries = Vec::new();
    for (module, input) in inputs.iter().enumerate() {
        let resources = input.resources.iter().map(Some).chain([None]);
        entries.extend(resources.map(|resource| OrderEntry { module, resource }));
    }
    entries
}

/// Builds the inputs for a new order of the entries. A module that others interrupt becomes several inputs.
pub(super) fn split_inputs(inputs: &[ModuleInput], entries: &[OrderEntry<'_>]) -> Vec<ModuleInput> {
    let build_input = |part: &[OrderEntry<'_>]| {
        let last = part.last()?;
        let resources = part.iter().filter_map(|entry| entry.resource.cloned()).collect();

        let mut input = ModuleInput { resources, ..inputs.get(last.module)?.clone() };
        if last.resource.is_some() {
            input.queued.clear();
            input.triggering.clear();
        }
        Some(input)
    };
    entries.chunk_by(|a, b| a.module == b.module).filter_map(build_input).collect()
}

/// Builds modules of resources that are written `KIND NAME ATTRIBUTES`, and the facts of a node that has none of them.
#[cfg(test)]
pub(super) fn build_new_node(modules: &[&[&str]]) -> (Vec<ModuleInput>, crate::resource::Facts) {
    use crate::resource::{Facts, add_absent_facts, build_resource};

    let build = |text: &&str| {
        let words: Vec<&str> = text.splitn(3, ' ').collect();
        let attributes = suil_base::core::PlainValue::from_yaml(words.get(2).unwrap_or(&"{}")).expect("yaml");
        build_resource(words[0], words[1], &attributes, None, None).expect("built")
    };
    let to_input = |(number, own): (usize, &&[&str])| ModuleInput {
        module: format!("m{number}"),
        resources: own.iter().map(build).collect(),
        ..Default::default()
    };
    let inputs: Vec<ModuleInput> = modules.iter().enumerate().map(to_input).collect();

    let mut facts = Facts { family: "debian".to_owned(), ..Facts::default() };
    add_absent_facts(&mut facts, &Vec::from_iter(inputs.iter().flat_map(|input| input.resources.clone())));
    (inputs, facts)
}

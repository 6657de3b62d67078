//! Computes fixed values for a whole group, so that a node which joins it later gets what Ansible would compute.

use super::ansible_inventory::{ALL, AnsibleVariable, AnsibleVariables};
use super::value_converter::{ConvertedVariable, ExpressionScope, ValueConverter};
use super::workspace_layers::{LayerPlan, WorkspaceLayers, is_data, merge_plans};
use std::rc::Rc;

/// Returns the fixed values of a host that is only in this group: the layer's own variables, and the inherited variables
/// whose inputs the layer changes.
pub fn list_group_results(
    layers: &WorkspaceLayers,
    plan: &LayerPlan,
    group: &str,
    scope: &ExpressionScope,
) -> Vec<(AnsibleVariable, Rc<ConvertedVariable>)> {
    let Some(own) = plan.groups.get(group).filter(|own| !own.is_empty()) else { return Vec::new() };
    let position = layers.plans.iter().position(|other| other.pattern == plan.pattern).unwrap_or_default();
    let groups = if group == ALL { Vec::new() } else { layers.inventory.list_with_parents(group) };

    let mut inherited = merge_plans(layers.plans.get(..position).unwrap_or_default(), &groups);
    let parents = plan.select(&groups).into_iter().filter(|(name, _)| *name != group);
    parents.for_each(|(_, variables)| inherited.extend(variables));
    let mut merged = inherited.clone();
    merged.extend(own);

    let [mut before, mut after] = [&inherited, &merged].map(|variables| ValueConverter::new(scope, None, variables));
    let mut results = Vec::new();
    for variable in merged.iter().filter(|variable| is_data(&variable.name) && !variable.merges) {
        let converted = after.convert(variable);
        if converted.notes.fixed.is_empty() || converted.is_lost() {
            continue;
        }

        // A copy in this layer must not override what another group says.
        let is_changed =
            has_one_definition(layers, &variable.name) && before.convert(variable).value != converted.value;
        if own.get(&variable.name).is_some() || is_changed {
            results.push((variable.clone(), converted));
        }
    }
    results
}

fn has_one_definition(layers: &WorkspaceLayers, name: &str) -> bool {
    let all = layers.plans.iter().flat_map(|plan| plan.groups.values());
    all.filter(|variables: &&AnsibleVariables| variables.get(name).is_some()).count() == 1
}

//! Warns where suil and Ansible would disagree about a node after its data has changed.

use super::host_variables::VariableLayers;
use super::list_children;
use crate::catalogue::{NodeEntry, Workspace};
use crate::library::{FOR_ANSIBLE_KEY, VARS_KEY};
use std::collections::{BTreeMap, HashSet};
use suil_base::core::{PlainValue, Problem, Problems};
use suil_base::data::{YamlKind, YamlValue};
use suil_base::template::VariableTemplate;

/// The compiled expressions, by their text.
type CompiledExpressions = BTreeMap<String, Option<VariableTemplate>>;

/// suil's roles have no parents, so a node must name each one.
pub fn warn_of_missing_parents(workspace: &Workspace, entries: &[NodeEntry]) -> Problems {
    // Without an import, no role has children, and the files of unselected roles need not be read.
    if !workspace.tree().is_file(super::INVENTORY_SCRIPT_FILE) {
        return Problems::new();
    }

    let mut warnings = Problems::new();
    for parent in workspace.role_names().into_iter().flatten() {
        // A broken file is reported for the nodes that read it.
        let children = list_children(workspace, parent).unwrap_or_default();

        for entry in entries.iter().filter(|entry| !entry.roles.contains(parent)) {
            let Some(child) = children.iter().find(|child| entry.roles.contains(child)) else { continue };
            let what = format!("node `{}` has the role `{child}`, but not its parent group `{parent}`", entry.name);
            let help = format!("write `{parent}` before `{child}` in its `roles`, or it gets nothing from that group");
            warnings.push(Problem::warning(what).at(entry.place).help(help));
        }
    }
    warnings
}

/// The import writes the result of an expression into `vars`, and the expression into `for_ansible`. Only Ansible follows its inputs.
pub fn warn_of_stale_results(workspace: &Workspace, entries: &[NodeEntry]) -> Problems {
    let (mut warnings, mut expressions) = (Problems::new(), CompiledExpressions::new());
    for entry in entries {
        let Some(kept) = entry.merged_slice(FOR_ANSIBLE_KEY) else { continue };
        let (Some(variables), Ok(layers)) = (entry.slice(VARS_KEY), VariableLayers::of_node(workspace, entry)) else {
            continue;
        };

        for (name, kept) in kept.map().into_iter().flatten() {
            let Some(own) = variables.get(name).filter(|_| !layers.is_overridden(name, &kept.value)) else { continue };
            for (expression, result) in pair_texts(&kept.value, own) {
                let computed = compute(expression, entry, &variables, &mut expressions);
                let differs = |computed: &PlainValue| to_known_value(result).is_some_and(|own| own != *computed);
                warnings.extend(computed.filter(differs).map(|computed| {
                    let what = format!("Ansible computes another value of `{name}` for node `{}`", entry.name);
                    Problem::warning(what)
                        .at(result.place)
                        .note_at(format!("it gets `{:.80}` from the expression at", computed.to_json_line()), expression.place)
                        .help("this value is fixed: correct it for the node, or delete the expression if Ansible should get it too")
                }));
            }
        }
    }

    let mut places = HashSet::new();
    warnings.retain(|warning| places.insert(warning.place));
    warnings
}

/// Each text in `kept`, with the value at the same position in `own`.
fn pair_texts<'a>(kept: &'a YamlValue, own: &'a YamlValue) -> Vec<(&'a YamlValue, &'a YamlValue)> {
    match (&kept.kind, own.list()) {
        (YamlKind::Scalar(_), _) => vec![(kept, own)],
        (YamlKind::Map(map), _) => {
            let pairs = map.iter().filter_map(|(key, entry)| Some(pair_texts(&entry.value, own.get(key)?)));
            pairs.flatten().collect()
        }
        (YamlKind::List(items), Some(own_items)) if items.len() == own_items.len() => {
            items.iter().zip(own_items).flat_map(|(item, own)| pair_texts(item, own)).collect()
        }
        _ => Vec::new(),
    }
}

/// `None` if the text is no expression, or needs more than the plain variables of the node.
fn compute(
    expression: &YamlValue,
    entry: &NodeEntry,
    variables: &YamlValue,
    expressions: &mut CompiledExpressions,
) -> Option<PlainValue> {
    let text = expression.as_str().filter(|text| text.contains("{{") || text.contains("{%"))?;
    let template = expressions.entry(text.to_owned()).or_insert_with(|| VariableTemplate::new(text)).as_ref()?;

    let words = text.split(|c: char| !c.is_alphanumeric() && c != '_');
    let mut known: PlainValue = words.filter_map(|word| Some((word, to_known_value(variables.get(word)?)?))).collect();
    known.set("inventory_hostname", &*entry.name);

    let result = template.evaluate(&known);
    result.value.filter(|value| result.missing.is_empty() && !value.is_null())
}

/// `None` if it has a secret, or needs facts.
fn to_known_value(value: &YamlValue) -> Option<PlainValue> {
    let is_unknown = value.any(&|kind| matches!(kind, YamlKind::Secret(_) | YamlKind::Lookup(_)));
    (!is_unknown).then(|| value.to_plain_value(&mut |_, _| PlainValue::Null))
}

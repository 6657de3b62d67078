//! A Terraform layer: the only resource that is not on the node. Applying its saved plan removes the difference.

use crate::resource::shared::{AttributeDiff, OperationAction, OperationVerb, ResourceChange, ResourceDiff};
use suil_base::core::PlainValue;

/// A layer whose saved plan is applied on the control machine.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct SavedLayerPlan {
    /// `<stack>/<layer>`.
    pub name: String,
    /// The digest of the actions in the saved plan. No other plan may be applied instead.
    pub plan: String,
}

/// Terraform's actions on a resource or output: the word in the facts, the word in a title, and both sides of a diff.
const ACTIONS: [(&str, &str, Option<&str>, Option<&str>); 10] = [
    ("add", "to add", None, Some("added")),
    ("change", "to change", Some("changed"), Some("changed")),
    ("replace", "to replace", Some("there"), Some("replaced")),
    ("destroy", "to destroy", Some("there"), None),
    ("import", "to import", None, Some("imported")),
    ("move", "to move", Some("moved"), Some("moved")),
    ("forget", "to forget", Some("known"), None),
    ("invoke", "to invoke", None, Some("invoked")),
    ("defer", "deferred", None, Some("deferred")),
    ("other", "to change otherwise", Some("there"), Some("changed otherwise")),
];

/// The change that applies the saved plan of the layer `name`, according to its facts; `None` if they contain no valid
/// plan.
///
/// `plan` is `{folder, plan, changes: [{address, action, because}], outputs: [{output, action}]}`.
pub fn build_layer_change(name: &str, plan: &PlainValue) -> Option<ResourceChange> {
    let text = |of: &PlainValue, key: &str| of.get(key).and_then(PlainValue::as_str).map(str::to_owned);
    let digest = text(plan, "plan")?;
    let mut diff = ResourceDiff::default();
    let mut counts = [0_usize; ACTIONS.len()];
    for row in plan.get_list("changes") {
        let (address, action) = (text(row, "address")?, text(row, "action")?);
        let at = ACTIONS.iter().position(|(word, ..)| *word == action)?;
        if let Some(count) = counts.get_mut(at) {
            *count += 1;
        }
        diff.attributes.push(build_attribute_diff(address, at, text(row, "because")));
    }
    for row in plan.get_list("outputs") {
        let (output, action) = (text(row, "output")?, text(row, "action")?);
        let at = ACTIONS.iter().position(|(word, ..)| *word == action)?;
        diff.attributes.push(build_attribute_diff(format!("output {output}"), at, None));
    }
    let counted = ACTIONS.iter().zip(counts).filter(|(_, count)| *count > 0);
    let mut parts: Vec<String> = counted.map(|((_, words, ..), count)| format!("{count} {words}")).collect();
    if parts.is_empty() {
        parts.push("outputs to change".to_owned());
    }
    let only = |words: &[&str]| {
        let all = || ACTIONS.iter().zip(counts).filter(|(_, count)| *count > 0);
        all().next().is_some() && all().all(|((word, ..), _)| words.contains(word))
    };
    let verb = match () {
        () if only(&["add", "import"]) => OperationVerb::Create,
        () if only(&["destroy", "forget"]) => OperationVerb::Remove,
        () => OperationVerb::Change,
    };
    let folder = text(plan, "folder").unwrap_or_default();
    let script = format!("# on the control machine: terraform -chdir={folder} apply, of the saved plan {digest}\n");
    let action = OperationAction {
        layer: Some(SavedLayerPlan { name: name.to_owned(), plan: digest }),
        ..OperationAction::script(script)
    };
    Some(ResourceChange {
        verb,
        title: format!("apply {name}: {}", parts.join(", ")),
        diff,
        action,
        undo: crate::resource::shared::Undo::never("suil keeps no journal of Terraform's changes"),
        ..ResourceChange::default()
    })
}

fn build_attribute_diff(name: String, at: usize, because: Option<String>) -> AttributeDiff {
    let sides = ACTIONS.get(at).map_or((None, None), |(_, _, before, after)| (*before, *after));
    let said = |side: Option<&str>| side.map(str::to_owned);
    let (before, after) = (said(sides.0), said(sides.1));
    let more = |word: String| because.as_ref().map_or(word.clone(), |why| format!("{word}: {why}"));
    match (before, after) {
        // Both sides have the same word, so it is shown once, with the details.
        (Some(a), Some(b)) if a == b => AttributeDiff { name, before: Some(more(a.clone())), after: Some(more(a)) },
        (before, after) => AttributeDiff { name, before, after: after.map(more) },
    }
}

#[cfg(test)]
mod tests {
    use super::build_layer_change;
    use crate::resource::shared::OperationVerb;
    use suil_base::core::PlainValue;

    fn of(yaml: &str) -> Option<(String, OperationVerb, Vec<String>)> {
        let change = build_layer_change("kiln/harbor", &PlainValue::from_yaml(yaml).expect("yaml"))?;
        let side = |side: Option<String>| side.unwrap_or_default();
        let rows = change.diff.attributes.into_iter().map(|a| [a.name, side(a.before), side(a.after)].join("|"));
        Some((change.title, change.verb, rows.collect()))
    }

    #[test]
    fn a_plan_is_told_by_its_counts_and_its_addresses() {
        let (title, verb, rows) = of("plan: abc\nchanges: [{address: a.b, action: add}, {address: a.c, action: add}, \
             {address: a.d, action: replace, because: input}, {address: a.e, action: change, because: input}]\n\
             outputs: [{output: o, action: change}]")
        .expect("a change");
        assert_eq!(title, "apply kiln/harbor: 2 to add, 1 to change, 1 to replace");
        assert_eq!(verb, OperationVerb::Change);
        assert_eq!(
            rows,
            [
                "a.b||added",
                "a.c||added",
                "a.d|there|replaced: input",
                "a.e|changed: input|changed: input",
                "output o|changed|changed"
            ]
        );
    }

    #[test]
    fn the_verb_is_that_of_all_actions() {
        let verb = |actions: &str| of(&format!("plan: x\nchanges: [{actions}]")).map(|(title, verb, _)| (title, verb));
        let title = |words: &str| format!("apply kiln/harbor: {words}");
        assert_eq!(verb("{address: a, action: add}"), Some((title("1 to add"), OperationVerb::Create)));
        assert_eq!(verb("{address: a, action: destroy}"), Some((title("1 to destroy"), OperationVerb::Remove)));
        assert_eq!(verb(""), Some((title("outputs to change"), OperationVerb::Change)));
        assert_eq!(of("clean: true"), None);
    }
}

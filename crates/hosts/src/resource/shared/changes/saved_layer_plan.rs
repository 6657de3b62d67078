//! A Terraform layer, which is one deployment of a folder of Terraform code. It is the only resource that is not on the node:
//! the control machine, where suil runs, applies its saved plan.

use crate::resource::shared::{AttributeDiff, OperationAction, OperationVerb, ResourceChange, ResourceDiff, Undo};
use suil_base::core::PlainValue;

/// A layer whose saved plan is applied on the control machine.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct SavedLayerPlan {
    /// `<stack>/<layer>`.
    pub name: String,
    /// The digest of the actions in the saved plan. No other plan may be applied instead.
    pub plan: String,
}

/// What Terraform does with a resource or an output.
struct LayerAction {
    /// Its name in the facts.
    name: &'static str,
    /// The words after a count in a title.
    title: &'static str,
    /// The two sides of its diff.
    before: Option<&'static str>,
    after: Option<&'static str>,
}

const ACTIONS: &[LayerAction] = &[
    LayerAction { name: "add", title: "to add", before: None, after: Some("added") },
    LayerAction { name: "change", title: "to change", before: Some("changed"), after: Some("changed") },
    LayerAction { name: "replace", title: "to replace", before: Some("there"), after: Some("replaced") },
    LayerAction { name: "destroy", title: "to destroy", before: Some("there"), after: None },
    LayerAction { name: "import", title: "to import", before: None, after: Some("imported") },
    LayerAction { name: "move", title: "to move", before: Some("moved"), after: Some("moved") },
    LayerAction { name: "forget", title: "to forget", before: Some("known"), after: None },
    LayerAction { name: "invoke", title: "to invoke", before: None, after: Some("invoked") },
    LayerAction { name: "defer", title: "deferred", before: None, after: Some("deferred") },
    LayerAction {
        name: "other",
        title: "to change otherwise",
        before: Some("there"),
        after: Some("changed otherwise"),
    },
];

/// The change that applies the saved plan of the layer `name`, according to its facts; `None` if they contain no valid
/// plan.
///
/// `plan` is `{folder, plan, changes: [{address, action, because}], outputs: [{output, action}]}`.
pub fn build_layer_change(name: &str, plan: &PlainValue) -> Option<ResourceChange> {
    let digest = read_text(plan, "plan")?;

    let (mut attributes, mut actions) = (Vec::new(), Vec::new());
    for row in plan.get_list("changes") {
        let action = LayerAction::find(row)?;
        attributes.push(action.to_diff(read_text(row, "address")?, read_text(row, "because")));
        actions.push(action.name);
    }
    for row in plan.get_list("outputs") {
        attributes.push(LayerAction::find(row)?.to_diff(&format!("output {}", read_text(row, "output")?), None));
    }

    let counts = ACTIONS.iter().filter_map(|action| {
        let count = actions.iter().filter(|name| **name == action.name).count();
        (count > 0).then(|| format!("{count} {}", action.title))
    });
    let summary = if actions.is_empty() { "outputs to change".to_owned() } else { Vec::from_iter(counts).join(", ") };

    let has_only = |names: [&str; 2]| !actions.is_empty() && actions.iter().all(|name| names.contains(name));
    let only_creates = has_only(["add", "import"]);
    let only_removes = has_only(["destroy", "forget"]);
    let verb = match (only_creates, only_removes) {
        (true, _) => OperationVerb::Create,
        (_, true) => OperationVerb::Remove,
        _ => OperationVerb::Change,
    };

    let folder = read_text(plan, "folder").unwrap_or_default();
    let script = format!("# on the control machine: terraform -chdir={folder} apply, of the saved plan {digest}\n");
    let layer = Some(SavedLayerPlan { name: name.to_owned(), plan: digest.to_owned() });
    Some(ResourceChange {
        verb,
        title: format!("apply {name}: {summary}"),
        diff: ResourceDiff { attributes, text: None },
        action: OperationAction { layer, ..OperationAction::script(script) },
        undo: Undo::never("suil keeps no journal of Terraform's changes"),
        ..ResourceChange::default()
    })
}

fn read_text<'a>(map: &'a PlainValue, key: &str) -> Option<&'a str> {
    map.get(key)?.as_str()
}

impl LayerAction {
    fn find(row: &PlainValue) -> Option<&'static LayerAction> {
        ACTIONS.iter().find(|action| read_text(row, "action") == Some(action.name))
    }

    fn to_diff(&self, address: &str, reason: Option<&str>) -> AttributeDiff {
        let after = self.after.map(|word| reason.map_or(word.to_owned(), |reason| format!("{word}: {reason}")));
        // Equal sides are shown only once, so both get the reason.
        let before = if self.before == self.after { after.as_deref() } else { self.before };
        AttributeDiff::new(address, before, after.as_deref())
    }
}

#[cfg(test)]
mod tests {
    use super::build_layer_change;
    use crate::resource::shared::OperationVerb;
    use suil_base::core::PlainValue;

    fn describe_change(yaml: &str) -> Option<(String, OperationVerb, Vec<String>)> {
        let change = build_layer_change("kiln/harbor", &PlainValue::from_yaml(yaml).expect("yaml"))?;
        let side = |side: Option<String>| side.unwrap_or_default();
        let rows = change.diff.attributes.into_iter().map(|a| [a.name, side(a.before), side(a.after)].join("|"));
        Some((change.title, change.verb, rows.collect()))
    }

    #[test]
    fn a_plan_is_told_by_its_counts_and_its_addresses() {
        let (title, verb, rows) = describe_change(
            "plan: abc\nchanges: [{address: a.b, action: add}, {address: a.c, action: add}, \
             {address: a.d, action: replace, because: input}, {address: a.e, action: change, because: input}]\n\
             outputs: [{output: o, action: change}]",
        )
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
        let verb = |actions: &str| {
            describe_change(&format!("plan: x\nchanges: [{actions}]")).map(|(title, verb, _)| (title, verb))
        };
        let title = |words: &str| format!("apply kiln/harbor: {words}");
        assert_eq!(verb("{address: a, action: add}"), Some((title("1 to add"), OperationVerb::Create)));
        assert_eq!(verb("{address: a, action: destroy}"), Some((title("1 to destroy"), OperationVerb::Remove)));
        assert_eq!(verb(""), Some((title("outputs to change"), OperationVerb::Change)));
        assert_eq!(describe_change("clean: true"), None);
    }
}

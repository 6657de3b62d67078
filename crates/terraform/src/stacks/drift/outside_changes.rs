//! Finds in a plan what was changed outside Terraform and would be changed back.
//!
//! Providers report many differences that no user made, such as `tags` from null to `{}`. A plan leaves those alone.

use crate::driver::ResourceAction;
use crate::layer::StateRead;
use crate::stacks::init::InitRequirements;
use crate::stacks::plan_json::{REMOTE_STATE, get_list, get_text, list_data_sources, list_stored_reads};
use crate::stacks::{PlanSummary, SecretRedactor, TerraformPlan, TerraformSession};
use crate::store::{StackPhase, Store};
use serde_json::Value;
use std::collections::{BTreeSet, HashMap};
use suil_base::core::{CollectMap, Problem};

/// The keys and indexes that lead to an attribute.
type AttributePath = Vec<String>;

/// The resources that no longer exist and would be created, and those with attributes that would be set again.
pub fn find_undone_changes(plan: &Value) -> PlanSummary {
    let planned = get_list(plan, "resource_changes").iter().filter(|resource| resource.get("deposed").is_none());
    let planned: HashMap<&str, &Value> =
        planned.filter_map(|one| Some((get_text(one, "address"), one.get("change")?))).collect();
    let mut drift = PlanSummary::default();
    for resource in get_list(plan, "resource_drift").iter().filter(|resource| get_text(resource, "mode") != "data") {
        let address = get_text(resource, "address");
        let (Some(outside), Some(back)) = (resource.get("change"), planned.get(address)) else { continue };
        match (ResourceAction::read(outside), ResourceAction::read(back)) {
            (ResourceAction::Delete, ResourceAction::Create) => drift.addresses.destroys.push(address.to_owned()),
            (_, ResourceAction::Update | ResourceAction::Replace) => {
                let undone = list_changed_paths(back);
                let is_undone =
                    |path: &AttributePath| undone.iter().any(|own| own.starts_with(path) || path.starts_with(own));
                let names = list_changed_paths(outside).into_iter().filter(is_undone).map(|path| path.join("."));
                add_change(&mut drift, address, names.collect());
            }
            _ => {}
        }
    }
    drift
}

/// Adds the outputs of other stacks that the code reads, and that differ from those of the last apply. `state` is that of
/// the stack itself.
pub fn add_changed_inputs(drift: &mut PlanSummary, planned: &TerraformPlan, state: &Value, needs: &InitRequirements) {
    let stored = list_stored_reads(state);
    let before = drift.addresses.changes.len();
    for now in list_data_sources(&planned.shown, REMOTE_STATE) {
        let old = stored.iter().find(|(address, _)| *address == now.address).map(|(_, values)| values);
        let [Some(old), Some(new)] = [old, Some(now.values)].map(|values| values?.get("outputs")?.as_object()) else {
            continue;
        };
        let is_read =
            |name: &str| needs.reads.iter().any(|(_, block, read)| block == now.name && (read == name || read == "*"));
        let names: BTreeSet<&String> = old.keys().chain(new.keys()).collect();
        let changed = names.into_iter().filter(|name| is_read(name) && new.get(*name) != old.get(*name));
        add_change(drift, &now.address, changed.map(|name| format!("outputs.{name}")).collect());
    }
    if drift.addresses.changes.len() > before {
        drift.outputs.clone_from(&planned.summary.outputs);
    }
}

/// Adds the stacks whose outputs the templates of a layer read, and that were changed after its last apply. Its state has no
/// copy of those outputs, so only the store can tell. Returns a problem if it cannot.
pub fn add_changed_sources(
    drift: &mut PlanSummary,
    session: &TerraformSession<'_>,
    store: &dyn Store,
    planned: &TerraformPlan,
    reads: &[StateRead],
) -> Result<Option<Problem>, Problem> {
    let (repo, stack) = (&session.environment.repo, session.stack);
    let edges = session.graph.edges.iter().filter(|edge| edge.is_of_template() && edge.from.key == stack.key());
    let sources: BTreeSet<&str> = edges.map(|edge| edge.to.key.as_str()).collect();
    let Some(first) = sources.first() else { return Ok(None) };

    let doubt = |source: &str, reason: &str| {
        let what = format!("{}: its plan has changes, which may come from new outputs of `{source}`", stack.title);
        Problem::new(what).note(format!("{reason}, so suil cannot tell")).help(format!("see `{}`", stack.plan_command))
    };
    let Some(applied) = store.last_outcome(repo, stack.key(), StackPhase::Apply)? else {
        return Ok(Some(doubt(first, "the store knows no apply of it")));
    };

    // A colleague may have applied the source with another store.
    for source in sources {
        let has_new_value = reads.iter().any(|read| read.stack == source && read.differs_from(&applied.details.reads));
        if has_new_value || store.has_changed_since(repo, source, applied.started)? {
            add_change(drift, source, vec!["outputs".to_owned()]);
        }
    }

    let secret = reads
        .iter()
        .find(|read| read.digest.is_none() && !read.is_absent)
        .filter(|_| session.environment.redactor.sets_new_secret(&planned.shown));
    Ok(secret.map(|read| doubt(&read.stack, "the store keeps nothing about sensitive outputs")))
}

/// Redacts secrets in the keys of resources and of maps, and sorts the lists.
pub fn redact_names(mut drift: PlanSummary, redactor: &SecretRedactor) -> PlanSummary {
    let redact = |names: &[String]| {
        let mut names: Vec<String> = names.iter().map(|name| redactor.redact_text(name)).collect();
        names.sort();
        names
    };
    let all = &mut drift.addresses;
    (all.changes, all.destroys) = (redact(&all.changes), redact(&all.destroys));
    all.attributes =
        all.attributes.iter().map(|(address, names)| (redactor.redact_text(address), redact(names))).collect_map();
    drift
}

fn add_change(drift: &mut PlanSummary, address: &str, attributes: Vec<String>) {
    if !attributes.is_empty() {
        drift.addresses.changes.push(address.to_owned());
        drift.addresses.attributes.insert(address.to_owned(), attributes);
    }
}

/// The attributes that a change sets to another known value. Nothing inside a sensitive value is named.
fn list_changed_paths(change: &Value) -> Vec<AttributePath> {
    let sides = ["before", "after", "after_unknown", "before_sensitive", "after_sensitive"];
    let mut open = vec![(AttributePath::new(), sides.map(|side| change.get(side).unwrap_or(&Value::Null)))];
    let mut paths = Vec::new();
    while let Some((path, sides)) = open.pop() {
        let [before, after, unknown, was_secret, is_secret] = sides;
        if before == after || *unknown == true || is_empty(before) && is_empty(after) {
            continue;
        }
        let keys: BTreeSet<String> = match (before, after) {
            _ if *was_secret == true || *is_secret == true => BTreeSet::new(),
            (Value::Array(old), Value::Array(new)) if old.len() == new.len() => {
                (0..old.len()).map(|at| at.to_string()).collect()
            }
            (Value::Object(_) | Value::Null, Value::Object(_) | Value::Null) => {
                [before, after].into_iter().filter_map(Value::as_object).flat_map(|map| map.keys().cloned()).collect()
            }
            _ => BTreeSet::new(),
        };
        paths.extend(keys.is_empty().then(|| path.clone()));
        open.extend(keys.into_iter().map(|key| {
            let inner = sides
                .map(|side| side.get(&key).or_else(|| side.get(key.parse::<usize>().ok()?)).unwrap_or(&Value::Null));
            ([path.clone(), vec![key]].concat(), inner)
        }));
    }
    paths.sort();
    paths
}

fn is_empty(value: &Value) -> bool {
    value.is_null()
        || value.as_array().is_some_and(Vec::is_empty)
        || value.as_object().is_some_and(|map| map.is_empty())
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    fn change(address: &str, action: &str, before: Value, after: Value) -> Value {
        let change = json!({"actions": [action], "before": before, "after": after, "after_unknown": {"version": true}});
        json!({"address": address, "mode": "managed", "change": change})
    }

    #[test]
    fn drift_is_what_changed_outside_and_would_be_changed_back() {
        let plan = json!({
            "resource_drift": [
                change("role.new", "update", json!({"tags": null, "policies": []}), json!({"tags": {}, "policies": ["p"]})),
                change("role.edited_code", "update", json!({"tags": null, "n": 1}), json!({"tags": {}, "n": 2})),
                change("parameter.by_hand", "update", json!({"value": "a", "tags": {"x": "1"}, "n": 1}), json!({"value": "b", "tags": null, "n": 2})),
                change("disk.grown", "update", json!({"disk": [{"iops": 1, "size": 1}]}), json!({"disk": [{"iops": 2, "size": 1}]})),
                change("queue.lost", "delete", json!({}), json!(null)),
                change("queue.lost_and_removed", "delete", json!({}), json!(null)),
            ],
            "resource_changes": [
                change("role.new", "no-op", json!({}), json!({})),
                change("role.edited_code", "update", json!({"tags": {}, "version": 2}), json!({"tags": {"a": "b"}})),
                change("parameter.by_hand", "update", json!({"value": "b", "tags": null, "n": 2}), json!({"value": "a", "tags": {"x": "1"}, "n": 2})),
                change("disk.grown", "update", json!({"disk": [{"iops": 2, "size": 1}]}), json!({"disk": [{"iops": 2, "size": 5}]})),
                change("queue.lost", "create", json!(null), json!({})),
                change("queue.new_in_code", "create", json!(null), json!({})),
            ],
        });
        let found = find_undone_changes(&plan).addresses;
        assert_eq!(
            (found.changes, found.destroys),
            (vec!["parameter.by_hand".to_owned()], vec!["queue.lost".to_owned()])
        );
        assert_eq!(found.attributes["parameter.by_hand"], ["tags.x", "value"]);
    }
}

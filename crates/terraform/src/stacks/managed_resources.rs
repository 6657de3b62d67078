//! Checks whether another stack of the tree manages the resources of a removed stack.
//!
//! After `terraform init -migrate-state`, the old place still has a copy of the state, and after an import two states
//! contain the same resource. Destroying the resources in the old state would destroy those of the other stack.

use super::init::{InitRequirements, list_code_files};
use super::plan_json::{get_list, get_text};
use super::rules::{TaskOrder, TaskResult};
use super::schedule::run_tasks;
use super::stack_run::{PhaseResult, StackRun};
use super::state_identity::PossibleHeirs;
use super::{TerraformSession, TerraformStack};
use crate::graph::Stack;
use crate::store::{StackPhase, StackRunMode, StackState};
use parking_lot::Mutex;
use serde_json::Value;
use std::collections::{BTreeMap, BTreeSet};
use suil_base::core::{OrderBy, Problem, clock, problem::ProblemKind};

/// The largest number of resources and of stacks in a message.
const NAMES: usize = 5;

/// The resources that a state manages.
pub(super) struct ManagedResources {
    /// Copies of a state have the same lineage.
    lineage: String,
    resources: Vec<ManagedResource>,
}

struct ManagedResource {
    kind: String,
    /// Its address without the index of the instance.
    address: String,
    attributes: Value,
}

/// A stack of the tree whose state cannot be read.
struct UnreadState {
    stack: Stack,
    problem: Problem,
    /// The keys of the removed stacks that it may continue.
    former_keys: BTreeSet<String>,
}

/// The states of the stacks in the tree.
#[derive(Default)]
struct TreeStates {
    read: BTreeMap<String, ManagedResources>,
    unread: Vec<UnreadState>,
    /// For the key of a removed stack, the stacks without a state that may be the same one with a new name.
    heirs: BTreeMap<String, PossibleHeirs>,
}

impl StackRun<'_> {
    /// Skips removed stacks whose resources also belong to a stack of the tree.
    pub(super) fn skip_stacks_managed_elsewhere(&self) -> Result<(), Problem> {
        let is_due = |at: &usize| {
            self.run.mode == StackRunMode::Destroy
                && self.set.units.get(*at).is_some_and(|stack| stack.removed_source.is_some())
                && self.status(*at).state() == StackState::Planned
                && self.status(*at).summary.is_some_and(|summary| !summary.is_empty())
        };
        let mut removed = BTreeMap::new();
        for at in (0..self.set.len()).filter(is_due) {
            let state = self.with_session(at, |session| session.read_state());
            match state.and_then(|state| state).map(|state| ManagedResources::read(&state)) {
                Ok(state) => drop(removed.insert(at, state)),
                Err(failure) => self.fail(at, StackPhase::Plan, clock::now(), failure),
            }
        }
        let kinds: BTreeSet<&str> = removed.values().flat_map(ManagedResources::list_kinds).collect();
        if kinds.is_empty() {
            return Ok(());
        }
        let TreeStates { read, unread, heirs } = self.read_states_of_tree(&kinds);
        for (at, state) in removed {
            let key = self.set.key(at);
            let manager = read.iter().find_map(|(user, other)| {
                let same = state.find_same(other);
                let reason = format!("`{user}` manages the same resources");
                (!same.is_empty()).then(|| (reason, managed_elsewhere_problem(key, user, &same, state.resources.len())))
            });
            // An heir whose state cannot be read is refused below.
            let has_unread_heir = unread.iter().any(|unread| unread.former_keys.contains(key));
            let heir = heirs.get(key).filter(|_| !self.environment.named_for_destroy && !has_unread_heir);
            let renamed = heir
                .and_then(|heirs| Some((format!("may now be {}", heirs.describe()?), renamed_problem(key, heirs)?)));
            if let Some((reason, problem)) = manager.or(renamed) {
                self.plan_files(at).discard(clock::now())?;
                self.update_status(at, |status| {
                    status.problems.push(problem);
                    (status.summary, status.kept_because) = (None, Some(reason));
                });
                self.record_phase(at, StackPhase::Plan, StackState::Skipped, PhaseResult::since(clock::now()));
                continue;
            }
            let Some(removed) = self.set.units.get(at) else { continue };
            let (other, own): (Vec<&UnreadState>, Vec<&UnreadState>) = unread.iter().partition(|unread| {
                is_other_environment(&unread.stack, &removed.stack) && !unread.former_keys.contains(key)
            });
            if !own.is_empty() {
                let problem = unread_states_problem(removed.key(), &own).kind(ProblemKind::Refused);
                self.plan_files(at).discard(clock::now())?;
                self.fail(at, StackPhase::Plan, clock::now(), problem.into());
            } else if !other.is_empty() {
                let problem = unread_states_problem(removed.key(), &other).kind(ProblemKind::Warning);
                self.update_status(at, |status| status.problems.push(problem));
            }
        }
        Ok(())
    }

    /// The states of the tree's stacks that may have resources with these types, and the unreadable ones.
    fn read_states_of_tree(&self, kinds: &BTreeSet<&str>) -> TreeStates {
        let is_removed = |key: &str| self.set.units.iter().any(|stack| stack.key() == key);
        let mut tree = self.graph.clone();
        tree.stacks.retain(|stack| !is_removed(&stack.key));
        let stacks = tree.stacks.iter().filter(|stack| !stack.external);
        let stacks: Vec<_> =
            stacks.map(|stack| (stack, TerraformStack::for_reading(self.environment, self.graph, stack))).collect();
        let found = Mutex::new(TreeStates::default());
        let work = |at: usize| {
            let Some((node, stack)) = stacks.get(at) else { return TaskResult::Done };
            let mut former = Vec::new();
            let state = match stack {
                Ok(stack) if !may_manage(stack, kinds) => return TaskResult::Done,
                Ok(stack) => {
                    let (environment, graph) = (self.environment, self.graph);
                    let session = TerraformSession { environment, graph, stack, logs: &self.logs, watch: &() };
                    let state = session.read_state().map_err(|failure| *failure.problem);
                    if state.as_ref().ok().is_none_or(Vec::is_empty) {
                        former = TerraformSession { graph: &tree, ..session }.list_places_in_git();
                    }
                    state
                }
                Err(problem) => Err(problem.clone()),
            };
            let mut found = found.lock();
            former.iter().for_each(|former| found.heirs.entry(former.key.clone()).or_default().add(former, &node.key));
            match state {
                Ok(state) => drop(found.read.insert(node.key.clone(), ManagedResources::read(&state))),
                Err(problem) => {
                    let former_keys = former.into_iter().map(|one| one.key).collect();
                    found.unread.push(UnreadState { stack: (*node).clone(), problem, former_keys });
                }
            }
            TaskResult::Done
        };
        let stop = || self.environment.cancellation.is_requested();
        let order = TaskOrder::new(vec![Vec::new(); stacks.len()]);
        run_tasks(&order, &BTreeSet::new(), self.concurrency, &stop, &work, &|_, _| {});
        let mut found = found.into_inner();
        found.unread.order_by(|a, b| a.stack.key.cmp(&b.stack.key));
        found
    }
}

/// True if two stacks belong to different environments: a user of one may have no access to the other.
fn is_other_environment(one: &Stack, other: &Stack) -> bool {
    !one.unmapped && !other.unmapped && one.environment != other.environment
}

/// True if the code of a stack contains one of these types, or is not completely available.
pub(super) fn may_manage(stack: &TerraformStack, kinds: &BTreeSet<&str>) -> bool {
    if stack.layer.is_some() || InitRequirements::read(stack).is_ok_and(|needs| needs.far) {
        return true;
    }
    let folders = stack.parts.iter().filter(|part| part.is_dir());
    let mut files = folders.flat_map(|folder| list_code_files(folder).unwrap_or_default());
    files.any(|file| {
        let text = std::fs::read_to_string(file).unwrap_or_default();
        kinds.iter().any(|kind| text.contains(kind))
    })
}

impl ManagedResources {
    pub(super) fn is_empty(&self) -> bool {
        self.resources.is_empty()
    }

    pub(super) fn read(state: &[u8]) -> ManagedResources {
        let state: Value = serde_json::from_slice(state).unwrap_or_default();
        let text = |value: &Value, name: &str| value.get(name).and_then(Value::as_str).unwrap_or_default().to_owned();
        let list = |value: &Value, name: &str| value.get(name).and_then(Value::as_array).cloned().unwrap_or_default();
        let mut resources = Vec::new();
        for resource in list(&state, "resources").iter().filter(|resource| text(resource, "mode") == "managed") {
            let (kind, module) = (text(resource, "type"), text(resource, "module"));
            let address = format!("{kind}.{}", text(resource, "name"));
            let address = if module.is_empty() { address } else { format!("{module}.{address}") };
            resources.extend(list(resource, "instances").iter().map(|instance| ManagedResource {
                kind: kind.clone(),
                address: address.clone(),
                attributes: instance.get("attributes").cloned().unwrap_or_default(),
            }));
        }
        ManagedResources { lineage: text(&state, "lineage"), resources }
    }

    /// The address of each instance, without its index.
    pub(super) fn list_addresses(&self) -> Vec<&str> {
        self.resources.iter().map(|resource| resource.address.as_str()).collect()
    }

    pub(super) fn list_kinds(&self) -> BTreeSet<&str> {
        self.resources.iter().map(|resource| resource.kind.as_str()).collect()
    }

    /// True if `other` continues this state. Two environments may also have a few equal resources, such as a local file.
    pub(super) fn was_copied_to(&self, other: &ManagedResources) -> bool {
        let same = self.find_same(other);
        let is_unique =
            |resource: &ManagedResource| same.contains(resource.address.as_str()) && is_unique_id(resource.id());
        let is_most = same.len() * 2 > BTreeSet::from_iter(self.list_addresses()).len();
        !same.is_empty() && (self.lineage == other.lineage || is_most || self.resources.iter().any(is_unique))
    }

    /// True if a plan creates some of these resources, and gives each of them the values that it has here.
    pub(super) fn has_values_of(&self, plan: &Value) -> bool {
        let compare = |planned: &Value| {
            let address = ["module_address", "type", "name"].map(|name| get_text(planned, name)).join(".");
            let after = planned.pointer("/change/after")?;

            let mut instances =
                self.resources.iter().filter(|one| one.address == address.trim_start_matches('.')).peekable();
            instances.peek()?;
            Some(instances.any(|instance| has_planned_values(&instance.attributes, after)))
        };

        let results: Vec<bool> = get_list(plan, "resource_changes").iter().filter_map(compare).collect();
        !results.is_empty() && !results.contains(&false)
    }

    /// The addresses of the resources that `other` manages as well.
    pub(super) fn find_same(&self, other: &ManagedResources) -> BTreeSet<&str> {
        let is_copy = !self.lineage.is_empty() && self.lineage == other.lineage;
        let mut known: BTreeMap<(&str, &str), Vec<&ManagedResource>> = BTreeMap::new();
        for resource in &other.resources {
            known.entry((&resource.kind, resource.id())).or_default().push(resource);
        }
        let same = self.resources.iter().filter(|own| {
            let others = known.get(&(own.kind.as_str(), own.id())).into_iter().flatten();
            others.into_iter().any(|other| own.is_same(other, is_copy))
        });
        same.map(|resource| resource.address.as_str()).collect()
    }
}

impl ManagedResource {
    fn id(&self) -> &str {
        self.attributes.get("id").and_then(Value::as_str).unwrap_or_default()
    }

    /// True if a resource with the same type and `id` is the same one. Some ids are only names, which also exist in
    /// other accounts or clusters.
    fn is_same(&self, other: &ManagedResource, is_copy: bool) -> bool {
        let arn = |of: &ManagedResource| of.attributes.get("arn").and_then(Value::as_str).map(str::to_owned);
        let is_one_thing = match (arn(self), arn(other)) {
            (Some(own), Some(other)) => own == other,
            _ => is_unique_id(self.id()),
        };
        let is_equal = self.attributes == other.attributes;
        match self.id() {
            "" => is_equal && self.attributes.as_object().is_some_and(|all| !all.is_empty()),
            _ => is_copy || is_one_thing || is_equal,
        }
    }
}

/// True if `stored` has every value that a plan knows.
fn has_planned_values(stored: &Value, planned: &Value) -> bool {
    // A state writes an attribute of any type as an object with its value and its type.
    let wrapped = stored.get("value").filter(|_| stored.get("type").is_some());
    wrapped.is_some_and(|inner| has_planned_values(inner, planned))
        || match planned {
            Value::Null => true,
            Value::Object(members) => members
                .iter()
                .all(|(name, member)| has_planned_values(stored.get(name).unwrap_or(&Value::Null), member)),
            Value::Array(items) => items
                .iter()
                .all(|item| stored.as_array().into_iter().flatten().any(|one| has_planned_values(one, item))),
            scalar => stored == scalar,
        }
}

/// True for an `id` that is unique in the world: a UUID, `vpc-0a1b2c3d`, an ARN, a path in a cloud.
fn is_unique_id(id: &str) -> bool {
    let is_path = ["arn:", "/subscriptions/", "projects/"].iter().any(|start| id.starts_with(start));
    let is_hex = |part: &str| {
        part.len() >= 8 && part.bytes().all(|c| c.is_ascii_hexdigit()) && part.bytes().any(|c| c.is_ascii_digit())
    };
    is_path || (id.contains('-') && id.split('-').any(is_hex))
}

fn managed_elsewhere_problem(key: &str, user: &str, same: &BTreeSet<&str>, count: usize) -> Problem {
    let problem = Problem::warning(format!("stack `{key}` is not destroyed: `{user}` manages the same resources"));
    let problem = problem.note(format!("in both states: {}", list_names(same.iter().copied())));
    match same.len() == count {
        true => problem.help("if the state was moved there, you need not do anything"),
        false => problem.help("remove these from the state of one of the two stacks, then try again"),
    }
}

fn renamed_problem(key: &str, heirs: &PossibleHeirs) -> Option<Problem> {
    let what = format!(
        "stack `{key}` is not destroyed: it may have been renamed to {}, which has no state",
        heirs.describe()?
    );
    let heir = heirs.paired.as_deref().unwrap_or("NEW_KEY");
    Some(Problem::warning(what).help(format!(
        "move the state with `suil infra move-state {heir} --from {key}`, or destroy it with `--removed --stacks {key}`"
    )))
}

fn unread_states_problem(key: &str, unread: &[&UnreadState]) -> Problem {
    let what = format!("stack `{key}`: suil cannot check whether another stack manages the same resources");
    let names = list_names(unread.iter().map(|unread| unread.stack.key.as_str()));
    let problem = Problem::new(what).note(format!("the state cannot be read for {names}"));
    let problem = unread.iter().take(1).fold(problem, |problem, unread| problem.note(unread.problem.what.clone()));
    problem.help("`suil infra drift --all` shows all these problems")
}

pub(super) fn list_names<'a>(names: impl ExactSizeIterator<Item = &'a str>) -> String {
    let more = names.len().saturating_sub(NAMES);
    let shown: Vec<String> = names.take(NAMES).map(|name| format!("`{name}`")).collect();
    let shown = shown.join(", ");
    if more == 0 { shown } else { format!("{shown} and {more} more") }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn state(lineage: &str, kind: &str, attributes: &str) -> ManagedResources {
        let text = format!(
            r#"{{"lineage": "{lineage}", "resources": [{{"mode": "managed", "type": "{kind}", "name": "it",
                "instances": [{{"attributes": {attributes}}}]}}]}}"#
        );
        ManagedResources::read(text.as_bytes())
    }

    #[test]
    fn a_resource_in_two_states_is_known_and_a_name_in_two_accounts_is_not() {
        for (lineages, kind, one, other, want) in [
            (["a", "b"], "aws_vpc", r#"{"id": "vpc-0a1b2c3d", "tags": 1}"#, r#"{"id": "vpc-0a1b2c3d"}"#, true),
            (["a", "b"], "aws_vpc", r#"{"id": "vpc-0a1b2c3d"}"#, r#"{"id": "vpc-0a1b2c3e"}"#, false),
            (["a", "b"], "aws_iam_role", r#"{"id": "app", "arn": "x:1"}"#, r#"{"id": "app", "arn": "x:2"}"#, false),
            (
                ["a", "b"],
                "aws_iam_role",
                r#"{"id": "app", "arn": "x:1"}"#,
                r#"{"id": "app", "arn": "x:1", "t": 1}"#,
                true,
            ),
            (["a", "b"], "helm_release", r#"{"id": "ingress", "m": 1}"#, r#"{"id": "ingress", "m": 2}"#, false),
            (["a", "a"], "helm_release", r#"{"id": "ingress", "m": 1}"#, r#"{"id": "ingress", "m": 2}"#, true),
            (["a", "b"], "x_y", r#"{"name": "n"}"#, r#"{"name": "n"}"#, true),
            (["a", "a"], "x_y", r#"{"name": "n"}"#, r#"{"name": "m"}"#, false),
        ] {
            let (own, other) = (state(lineages[0], kind, one), state(lineages[1], kind, other));
            assert_eq!(!own.find_same(&other).is_empty(), want, "{kind} {one}");
        }
        assert!(
            state("a", "aws_vpc", r#"{"id": "vpc-0a1b2c3d"}"#)
                .find_same(&state("b", "aws_eip", r#"{"id": "vpc-0a1b2c3d"}"#))
                .is_empty()
        );
    }
}

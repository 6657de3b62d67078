//! Pairs the stacks that have left a tree with the stacks that are new in it, one to one, by their names.
//!
//! git's renames cannot do this: the folders of several environments often have equal files, and git pairs those arbitrarily.

use super::{Graph, Stack, stack_key};
use std::collections::{BTreeMap, BTreeSet};
use suil_base::core::OrderBy;

pub(super) fn has_stack(graph: &Graph, key: &str) -> bool {
    graph.stacks.binary_search_by(|stack| stack.key.as_str().cmp(key)).is_ok()
}

/// True if `added` may be the new name of `removed`. A new instance of an old folder can only continue a stack of that folder.
pub(super) fn may_continue(old: &Graph, removed: &Stack, added: &Stack) -> bool {
    removed.path == added.path || !old.stacks.iter().any(|stack| stack.path == added.path)
}

/// Returns the new key for each old key. A stack is left out if its name fits several others.
pub(super) fn pair_renamed_stacks<'a>(old: &'a Graph, new: &'a Graph) -> BTreeMap<&'a str, &'a str> {
    let (removed, added) = (list_unmatched(old, new), list_unmatched(new, old));

    let mut heirs = BTreeMap::new();
    for stack in &removed {
        let successors: Vec<&Stack> = added.iter().copied().filter(|one| may_continue(old, stack, one)).collect();
        let Some(heir) = find_closest(stack, &successors) else { continue };

        let predecessors: Vec<&Stack> = removed.iter().copied().filter(|one| may_continue(old, one, heir)).collect();
        let is_mutual = find_closest(heir, &predecessors).is_some_and(|closest| closest.key == stack.key);
        if is_mutual && !may_change_environment(stack, heir) {
            heirs.insert(stack.key.as_str(), heir.key.as_str());
        }
    }
    heirs
}

/// The stacks of `graph` for which `other` has neither the key nor the state.
fn list_unmatched<'a>(graph: &'a Graph, other: &Graph) -> Vec<&'a Stack> {
    let states: BTreeSet<&String> = other.stacks.iter().filter_map(|stack| stack.state.as_ref()).collect();
    let is_matched = |stack: &Stack| {
        has_stack(other, &stack.key) || stack.state.as_ref().is_some_and(|state| states.contains(state))
    };
    graph.stacks.iter().filter(|stack| !stack.external && !is_matched(stack)).collect()
}

fn list_words(name: &str) -> BTreeSet<&str> {
    name.split(|c: char| !c.is_alphanumeric()).filter(|word| !word.is_empty()).collect()
}

/// The candidate whose key has every word that any other candidate shares with `stack`, and one more. Counting words would
/// let a long name outweigh an environment.
fn find_closest<'a>(stack: &Stack, candidates: &[&'a Stack]) -> Option<&'a Stack> {
    let words = list_words(&stack.key);
    let mut shared: Vec<_> =
        candidates.iter().map(|candidate| (&words & &list_words(&candidate.key), *candidate)).collect();
    shared.order_by_key(|(words, _)| words.len());

    let (most, closest) = shared.pop()?;
    shared.iter().all(|(words, _)| words.is_subset(&most) && *words != most).then_some(closest)
}

/// True if a word of the instance or of the parent folders was replaced by another word, as in `dev/app` and `prod/app`.
fn may_change_environment(removed: &Stack, added: &Stack) -> bool {
    let has_own_word = |stack: &Stack, other: &Stack| {
        let surroundings = &list_words(stack_key::parent_folder(&stack.path)) | &list_words(&stack.instance);
        !surroundings.is_subset(&list_words(&other.key))
    };
    has_own_word(removed, added) && has_own_word(added, removed)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn build_graph(keys: &str) -> Graph {
        let stacks = BTreeSet::from_iter(keys.split(' ')).into_iter().map(|key| {
            let (path, instance) = stack_key::split_key(key);
            Stack { key: key.to_owned(), path: path.to_owned(), instance: instance.to_owned(), ..Stack::default() }
        });
        Graph { stacks: stacks.collect(), ..Graph::default() }
    }

    #[test]
    fn stacks_are_paired_only_if_their_names_leave_no_doubt() {
        for (old, new, pairs) in [
            ("app", "shop", "app>shop"),
            ("dev/app prod/app", "dev/shop prod/shop", "dev/app>dev/shop prod/app>prod/shop"),
            ("web:dev web:prod", "shop:dev shop:prod", "web:dev>shop:dev web:prod>shop:prod"),
            ("dev/app prod/app", "app:dev app:prod", "dev/app>app:dev prod/app>app:prod"),
            ("a:dev a:prod", "a:dev-eu a:prod-eu", "a:dev>a:dev-eu a:prod>a:prod-eu"),
            ("dev/app qa/app", "dev/shop prod/shop", "dev/app>dev/shop"),
            ("a:dev a:prod", "a:development a:production", ""),
            ("dev/app", "prod/app", ""),
            ("app", "app:dev app:prod", ""),
            ("dev/web-app prod/site", "dev/shop prod/web-app", ""),
        ] {
            let graphs = [old, new].map(build_graph);
            let found =
                pair_renamed_stacks(&graphs[0], &graphs[1]).into_iter().map(|(old, new)| format!("{old}>{new}"));
            assert_eq!(Vec::from_iter(found).join(" "), pairs, "{old} to {new}");
        }
    }
}

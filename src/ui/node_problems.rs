//! Combines problems of several nodes: each cause is shown once, with its nodes.

use super::node_names::wrap_nodes;
use super::own_names::{NodeAddresses, OwnNames, SharedText};
use suil_base::core::{Advice, Problem, Problems};

/// The width of a list of nodes in a note.
const WIDTH: usize = 72;

/// A problem that several nodes have, as the first of them has it.
struct SharedProblem<'a> {
    problem: &'a Problem,
    texts: Vec<SharedText>,
    nodes: Vec<&'a str>,
}

/// Returns each problem once, with a note that names the nodes if there are several. Problems that differ only in the
/// node's own name, address or file are the same. `was_applied` is true if `--failed` selects these nodes now.
pub fn combine_problems<'a>(
    found: impl IntoIterator<Item = (&'a str, &'a Problem)>,
    addresses: &NodeAddresses,
    was_applied: bool,
) -> Problems {
    let mut groups: Vec<SharedProblem<'a>> = Vec::new();
    for (node, problem) in found {
        let texts = list_texts(problem, &OwnNames::new(node, addresses));
        let is_same = |known: &&mut SharedProblem<'_>| {
            known.problem.kind == problem.kind
                && known.texts.len() == texts.len()
                && known.texts.iter().zip(&texts).all(|(known, text)| known.accepts(text))
        };
        match groups.iter_mut().find(is_same) {
            Some(known) if known.nodes.contains(&node) => {}
            Some(known) => {
                known.texts.iter_mut().zip(&texts).for_each(|(known, text)| known.merge(text));
                known.nodes.push(node);
            }
            None => groups.push(SharedProblem { problem, texts, nodes: vec![node] }),
        }
    }
    groups.iter().map(|group| group.to_problem(was_applied)).collect()
}

/// The texts that are compared between problems. In a file of the node itself, the line does not matter.
fn list_texts(problem: &Problem, names: &OwnNames<'_>) -> Vec<SharedText> {
    let optional = |text: &Option<String>| SharedText::new(text.clone().unwrap_or_default(), names);
    let mut texts = vec![SharedText::new(problem.what.clone(), names)];
    texts.extend([&problem.expected, &problem.help].map(optional));
    let places = std::iter::once(problem.place).chain(problem.notes.iter().map(|note| note.place));
    texts.extend(
        places.flatten().map(|place| SharedText::with_part(place.to_string(), &place.path().to_string_lossy(), names)),
    );
    texts.extend(problem.notes.iter().map(|note| SharedText::new(note.text.clone(), names)));
    texts
}

impl SharedProblem<'_> {
    fn to_problem(&self, was_applied: bool) -> Problem {
        let mut problem = self.problem.clone();
        let Some((_, others)) = self.nodes.split_first().filter(|(_, others)| !others.is_empty()) else {
            return problem;
        };
        let (lead, nodes) = match self.texts.iter().all(SharedText::is_same) {
            true => ("on", self.nodes.as_slice()),
            false => ("likewise on", others),
        };
        let names_all = |text: &SharedText| nodes.iter().all(|node| text.as_str().contains(node));
        if !self.texts.iter().any(names_all) {
            problem = problem.note(format!("{lead} {}", wrap_nodes(nodes, WIDTH).join("\n")));
        }
        if was_applied {
            problem.change_advice(Advice::select_unfinished_nodes);
        }
        problem
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn combine(found: &[(&str, Problem)]) -> Problems {
        combine_problems(found.iter().map(|(node, problem)| (*node, problem)), &NodeAddresses::new(), true)
    }

    #[test]
    fn one_cause_is_shown_once_with_its_nodes() {
        let masked = |node: &str, unit: &str| {
            Problem::new(format!("node `{node}`: {unit} is masked")).advise(Advice::for_node(node).repeat_after("run "))
        };
        let all: Vec<(&str, Problem)> = ["n1", "n2", "n3", "n4"]
            .iter()
            .flat_map(|node| ["a.timer", "b.timer"].map(|unit| (*node, masked(node, unit))))
            .collect();
        let shown = combine(&all);
        assert_eq!(shown.len(), 2, "{shown:?}");
        assert_eq!(shown[1].what, "node `n1`: b.timer is masked");
        assert_eq!(shown[1].notes[0].text, "likewise on n[2-4] (3 nodes)");
        assert_eq!(shown[1].help.as_deref(), Some("run `suil apply --failed`"));
    }

    #[test]
    fn other_causes_stay_apart_and_one_node_needs_no_list() {
        let full = |node: &str, said: &str| Problem::new(format!("{node}: write failed")).note(said.to_owned());
        let found = [("a", full("a", "disk full")), ("b", full("b", "read only")), ("a", full("a", "disk full"))];
        assert_eq!(combine(&found), [found[0].1.clone(), found[1].1.clone()]);
        let listed = || Problem::new("stopped").note("not reached: a, b");
        assert_eq!(combine(&[("a", listed()), ("b", listed())]), [listed()]);
        let stopped = || Problem::new("stopped");
        assert_eq!(combine(&[("a", stopped()), ("b", stopped())]), [stopped().note("on a, b (2 nodes)")]);
    }
}

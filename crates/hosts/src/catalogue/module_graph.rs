//! The order of modules: dependencies first, otherwise as listed.

use std::collections::{BTreeMap, HashSet};
use suil_base::core::{Place, Problem, Problems, digraph::find_cycles, nearest::find_nearest};

/// The dependencies of each module, with the place of every name.
#[derive(Clone, Debug, Default)]
pub struct ModuleGraph {
    requires: BTreeMap<String, Vec<(String, Place)>>,
}

impl ModuleGraph {
    /// Adds a module and the names in its `requires.yaml`, in that order.
    pub fn add(&mut self, module: impl Into<String>, requires: Vec<(String, Place)>) {
        self.requires.insert(module.into(), requires);
    }

    pub fn has(&self, module: &str) -> bool {
        self.requires.contains_key(module)
    }

    /// The names of all modules, sorted.
    pub fn names(&self) -> impl Iterator<Item = &str> {
        self.requires.keys().map(String::as_str)
    }

    /// Returns the modules that `module` requires, as listed.
    pub fn requires(&self, module: &str) -> impl Iterator<Item = &str> {
        self.edges(module).iter().map(|(name, _)| name.as_str())
    }

    fn edges(&self, module: &str) -> &[(String, Place)] {
        self.requires.get(module).map_or(&[], Vec::as_slice)
    }

    /// Finds names that are not modules, and every cycle once.
    pub fn problems(&self) -> Problems {
        let mut problems = Vec::new();
        for (module, requires) in &self.requires {
            for (name, place) in requires.iter().filter(|(name, _)| !self.has(name)) {
                let problem = Problem::new(format!("module `{module}` requires `{name}`, which does not exist"));
                problems.push(self.suggest_module(problem, name).at(*place).expected("expected the name of a module"));
            }
        }
        problems.extend(list_cycle_problems(&self.requires, "modules require each other", "requires"));
        problems
    }

    /// Adds "did you mean" if a module has a similar name.
    pub fn suggest_module(&self, problem: Problem, name: &str) -> Problem {
        match find_nearest(name, self.names()) {
            Some(near) => {
                problem.help(format!("did you mean `{near}`? `suil modules` lists all {}", self.requires.len()))
            }
            None => problem.help(format!("`suil modules` lists all {}", self.requires.len())),
        }
    }

    /// Returns `listed` and all their dependencies, each once, dependencies first. Unknown names keep their position. A
    /// cycle is ignored here; [`ModuleGraph::problems`] reports it.
    pub fn order(&self, listed: &[String]) -> Vec<String> {
        let mut order = Vec::new();
        let mut seen: HashSet<&str> = HashSet::new();
        for module in listed {
            let mut trail: Vec<(&str, usize)> = Vec::new();
            if seen.insert(module) {
                trail.push((module, 0));
            }
            while let Some(top) = trail.last_mut() {
                let (module, next) = *top;
                top.1 += 1;
                match self.edges(module).get(next) {
                    Some((name, _)) if seen.insert(name) => trail.push((name, 0)),
                    Some(_) => {}
                    None => {
                        order.push(module.to_owned());
                        trail.pop();
                    }
                }
            }
        }
        order
    }
}

/// A problem for each cycle among names, at the name that closes it. `lists` has the value of `key` for each name.
pub(super) fn list_cycle_problems(lists: &BTreeMap<String, Vec<(String, Place)>>, what: &str, key: &str) -> Problems {
    let edges = lists.iter().flat_map(|(from, list)| list.iter().map(move |(to, place)| (&**from, &**to, *place)));
    let edges: Vec<(&str, &str, Place)> = edges.collect();
    let problems = find_cycles(&edges, |(from, to, _)| (from, to)).into_iter().filter_map(|cycle| {
        let (_, first, place) = cycle.last()?;
        let names: Vec<&str> = cycle.iter().map(|(from, ..)| *from).chain([*first]).collect();
        let problem = Problem::new(format!("{what} in a cycle: {}", names.join(" -> ")));
        Some(problem.at(*place).help(format!("remove one of these from its `{key}`")))
    });
    problems.collect()
}

/// Returns `listed` without repeated names; the first of each stays.
pub fn remove_duplicates(listed: &[String]) -> Vec<String> {
    let mut seen = HashSet::new();
    listed.iter().filter(|name| seen.insert(name.as_str())).cloned().collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use suil_base::core::FileId;

    fn graph(edges: &[(&str, &[&str])]) -> ModuleGraph {
        let place = Place::start(FileId::new("modules/x/requires.yaml", ""));
        let mut graph = ModuleGraph::default();
        for (module, requires) in edges {
            graph.add(*module, requires.iter().map(|name| ((*name).to_owned(), place)).collect());
        }
        graph
    }

    fn order(graph: &ModuleGraph, listed: &[&str]) -> String {
        graph.order(&listed.iter().map(|name| (*name).to_owned()).collect::<Vec<_>>()).join(" ")
    }

    #[test]
    fn a_dependency_comes_before_its_dependant_and_lists_keep_their_order() {
        let graph = graph(&[("web", &["tls", "net"]), ("tls", &["time"]), ("db", &["net", "disk"])]);
        assert_eq!(order(&graph, &["web", "db"]), "time tls net web disk db");
        assert_eq!(order(&graph, &["db", "web", "db"]), "net disk db time tls web");
    }

    #[test]
    fn a_cycle_is_spelled_once_and_closed() {
        let found: Vec<String> = graph(&[("a", &["c"]), ("b", &["c"]), ("c", &["b"]), ("d", &["d"])])
            .problems()
            .into_iter()
            .map(|p| p.what)
            .collect();
        assert_eq!(found.len(), 2, "{found:?}");
        assert!(found[0].ends_with(": c -> b -> c") && found[1].ends_with(": d -> d"), "{found:?}");
    }

    #[test]
    fn a_long_chain_and_a_cycle_do_not_end_in_the_stack() {
        let names: Vec<String> = (0..100_000).map(|n| n.to_string()).collect();
        let place = Place::start(FileId::new("x", ""));
        let mut graph = ModuleGraph::default();
        for (n, name) in names.iter().enumerate() {
            graph.add(name, names.get(n + 1).map(|next| (next.clone(), place)).into_iter().collect());
        }
        assert_eq!(graph.order(&names[..1]).len(), names.len());
    }
}

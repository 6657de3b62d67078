//! Finds the user's commands that write to a file whose whole content suil manages. The two would undo each other.

use super::{DesiredState, NodePlan};
use crate::module::is_stock_place;
use crate::resource::{PathClaim, Resource};
use std::sync::Arc;
use suil_base::core::PlainValue;

/// A resource and the name of its module.
type ModuleResource<'a> = (&'a str, &'a Arc<dyn Resource>);

pub struct CommandWrite<'a> {
    pub command: ModuleResource<'a>,
    pub file: ModuleResource<'a>,
}

impl DesiredState {
    /// The pairs of which the plan changes at least one side.
    pub fn list_command_writes(&self, plan: &NodePlan) -> Vec<CommandWrite<'_>> {
        if plan.operations.is_empty() {
            return Vec::new();
        }
        let all = self.parts.iter().flat_map(|part| part.resources.iter().map(|one| (part.name.as_str(), one)));

        let mut writes = Vec::new();
        for command in all.clone().filter(|(_, resource)| !resource.place().is_some_and(is_stock_place)) {
            let Some(code) = command.1.declaration().attributes.get("run").map(join_words) else { continue };

            for path in list_written_paths(&code) {
                let owns_path = |(_, file): &ModuleResource| file.claim() == Some((path, PathClaim::Whole));
                let file = all.clone().find(owns_path);
                let changed = file.filter(|(_, file)| plan.changes(&file.id()) || plan.changes(&command.1.id()));
                writes.extend(changed.map(|file| CommandWrite { command, file }));
            }
        }
        writes
    }
}

fn join_words(run: &PlainValue) -> String {
    let words = run.as_list().unwrap_or(std::slice::from_ref(run));
    Vec::from_iter(words.iter().filter_map(PlainValue::as_str)).join(" ")
}

/// The targets of redirections, `tee` and `sed -i`.
fn list_written_paths(code: &str) -> Vec<&str> {
    let mut paths = Vec::new();
    for line in code.lines() {
        let redirected = line.split('>').skip(1).filter_map(|rest| rest.split_whitespace().next());
        paths.extend(redirected);

        // The script of sed may contain any separator, so its command reaches to the next one that is set apart.
        for command in line.split(" && ").flat_map(|part| part.split(" | ")).flat_map(|part| part.split("; ")) {
            let words = Vec::from_iter(command.split_whitespace());
            let edits_in_place = words.contains(&"sed") && words.iter().any(|word| word.starts_with("-i"));
            paths.extend(words.last().filter(|_| edits_in_place || words.contains(&"tee")));
        }
    }

    let mut paths = Vec::from_iter(paths.into_iter().map(|path| path.trim_matches(['"', '\'', ';'])));
    paths.retain(|path| path.starts_with('/'));
    paths.dedup();
    paths
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_written_paths_are_listed() {
        for (code, paths) in [
            ("echo a >> /a", "/a"),
            ("cat /b >'/a'; cat /c", "/a"),
            ("echo a | tee -a /a", "/a"),
            ("sed -i 's|a|b|' /a && cat /b", "/a"),
            ("sed s/a/b/ /a\npostmap /b 2>&1", ""),
        ] {
            assert_eq!(list_written_paths(code).join(" "), paths, "{code}");
        }
    }
}

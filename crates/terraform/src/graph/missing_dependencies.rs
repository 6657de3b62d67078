//! Finds the entries of `depends_on` that name no stack. Such a stack could run before the one that was meant.

use super::edges::format_arrow;
use super::{EdgeKind, Graph, GraphWarning, Stack, WarningCode};
use suil_base::core::nearest::find_nearest;

/// Returns the warnings of the graph about these entries of a stack, each with its advice.
pub fn list_missing_dependencies(graph: &Graph, stack: &Stack) -> Vec<GraphWarning> {
    let warnings =
        Vec::from_iter(graph.warnings.iter().filter(|warning| warning.code == WarningCode::UnknownDependency));
    if warnings.is_empty() {
        return Vec::new();
    }

    let own_stacks = || graph.stacks.iter().filter(|other| !other.external);
    let mut missing = Vec::new();
    for edge in graph.edges.iter().filter(|edge| edge.kind == EdgeKind::DependsOn && edge.from.key == stack.key) {
        let subject = format_arrow(&stack.key, &edge.to.key);
        let Some(warning) = warnings.iter().find(|warning| warning.subject == subject) else { continue };

        // With `{{ .Instance }}`, one entry serves all instances, and the other folder need not have each of them.
        if own_stacks().any(|other| edge.to.key == format!("{}:{}", other.path, stack.instance)) {
            continue;
        }
        let help =
            match find_nearest(&edge.to.key, own_stacks().map(|other| &*other.key).filter(|key| *key != stack.key)) {
                Some(near) => format!("did you mean `{near}`? If not, delete the entry"),
                None => "delete the entry; `suil infra graph` lists the stacks".to_owned(),
            };
        missing.push(GraphWarning::clone(warning).help(help));
    }
    missing
}

//! Formats graphs of stacks: as text, as JSON, and as drawings.

mod affected_table;
mod dot;
mod explanation_view;
mod graph_text;
mod mermaid;

pub use affected_table::render_affected;
pub use dot::render_dot;
pub use explanation_view::render_explanation;
pub use graph_text::render_graph;
pub use mermaid::render_mermaid;

use std::collections::{HashMap, HashSet};
use std::path::Path;
use suil_base::core::plural::format_count;
use suil_base::core::{PlainValue, Problem, Problems};
use suil_terraform::graph::{GraphWarning, TreePlace, WarningCode};

/// The largest number of warnings of one kind that are shown separately.
const MANY: usize = 8;

/// Converts warnings to problems. Many similar ones are counted, and each help is shown once. `root` is the folder
/// of their files.
pub fn to_problems(warnings: &[GraphWarning], root: &Path) -> Problems {
    let mut told: HashMap<WarningCode, usize> = HashMap::new();
    let mut helps = HashSet::new();
    let mut problems = Problems::new();
    for warning in warnings {
        let count = told.entry(warning.code).or_default();
        *count += 1;
        if *count > MANY {
            continue;
        }
        let mut problem = Problem::warning(&warning.message);
        if let Some(at) = &warning.at {
            problem = problem.at(at.to_place(root));
        }
        if let Some(help) = warning.help.as_ref().filter(|help| helps.insert(*help)) {
            problem = problem.help(help);
        }
        problems.push(problem);
    }
    let mut rest: Vec<(String, usize)> = told
        .into_iter()
        .filter(|(_, count)| *count > MANY)
        .map(|(code, count)| (PlainValue::from_serialize(&code).as_str().unwrap_or_default().to_owned(), count - MANY))
        .collect();
    rest.sort();
    problems.extend(rest.into_iter().map(|(code, count)| {
        Problem::warning(format!("{} of `{code}`", format_count(count, "more warning")))
            .help("`--output json` lists all")
    }));
    problems
}

/// A place in a few words; blank if it is missing.
fn format_place(at: Option<&TreePlace>) -> String {
    at.map(|at| format!("{}:{}", at.file, at.line)).unwrap_or_default()
}

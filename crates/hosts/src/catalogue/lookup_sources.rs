//! Names the node whose value a lookup has brought into a failed config.

use super::{LookupResult, Workspace};
use suil_base::core::Problems;
use suil_base::data::{YamlKind, YamlValue};

/// The number of nodes that one problem names.
const NAMED: usize = 5;

/// Adds the nodes with a value of several lines to each problem at a lookup. Facts have no place of their own.
pub fn add_lookup_sources(workspace: &Workspace, lookups: &[LookupResult], problems: &mut Problems) {
    let has_lines = |value: &YamlValue| {
        value.any(&|kind| matches!(kind, YamlKind::Scalar(scalar) if scalar.text.trim_end().contains(['\n', '\r'])))
    };
    for problem in problems {
        let Some(lookup) = lookups.iter().find(|lookup| Some(lookup.place()) == problem.place) else { continue };
        for node in lookup.find_nodes(workspace, has_lines).iter().take(NAMED) {
            *problem = problem.clone().note(format!("the value from node `{node}` has several lines"));
        }
    }
}

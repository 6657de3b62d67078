//! Compares the results of lookups with those of the last run.

use super::run_history::RunHistory;
use super::run_recorder::VERSION;
use crate::catalogue::{LookupResult, Workspace};
use indexmap::IndexMap;
use std::collections::BTreeMap;
use std::fs;
use std::path::Path;
use suil_base::core::{CollectMap, Mask, PlainValue, Problem, Problems, file};

/// The number of earlier runs that are searched for the last result of a lookup. Each record has the lookups of its own
/// nodes, and those of the record before that it did not have itself.
const RUNS: usize = 64;
pub const LOOKUPS_FILE: &str = "lookups.yaml";

/// Writes `lookups.yaml` to the record of a run: for each lookup, the nodes that it found. Only for runs that change
/// nodes: after a dry run, the apply must give the same warnings. Results of the last record for other lookups are
/// copied, so that older records can be removed.
pub fn write_lookups(folder: &Path, workspace: &Workspace, reads: &[LookupResult], mask: &Mask) -> Result<(), Problem> {
    let before = read_past_lookups(workspace).next().unwrap_or_default();
    let mut found: BTreeMap<String, PlainValue> = before.collect_map();
    for read in reads {
        found.insert(read.key(), read.nodes(workspace).into_iter().map(PlainValue::from).collect());
    }
    if found.is_empty() {
        return Ok(());
    }
    let document =
        PlainValue::from_iter([("version", PlainValue::Int(VERSION)), ("lookups", found.into_iter().collect())]);
    file::write(&folder.join(LOOKUPS_FILE), mask.apply(&document.to_yaml()).as_bytes(), 0o600)
}

/// The lookup results of earlier runs, newest first. Unreadable records are skipped, since no run depends on them.
fn read_past_lookups(workspace: &Workspace) -> impl Iterator<Item = IndexMap<String, PlainValue>> {
    let runs = RunHistory::open(workspace.root()).unwrap_or_default();
    let files: Vec<_> =
        runs.all().iter().map(|run| run.path().join(LOOKUPS_FILE)).filter(|file| file.exists()).collect();
    files.into_iter().take(RUNS).filter_map(|file| {
        let document = PlainValue::from_yaml(&fs::read_to_string(file).ok()?).ok()?;
        match (document.get("version"), document.get("lookups"), &document) {
            (Some(PlainValue::Int(_)), Some(PlainValue::Map(found)), _) => Some(found.clone()),
            // Older records contain only the mapping.
            (_, _, PlainValue::Map(found)) => Some(found.clone()),
            _ => None,
        }
    })
}

/// Calls `visit` with each lookup that an earlier run had, and with the nodes that it found in the last such run.
pub fn visit_last_results(
    workspace: &Workspace,
    reads: &[LookupResult],
    mut visit: impl FnMut(&LookupResult, &[&str]),
) {
    let mut open: BTreeMap<String, Vec<&LookupResult>> = BTreeMap::new();
    reads.iter().for_each(|read| open.entry(read.key()).or_default().push(read));

    for found in read_past_lookups(workspace) {
        for (key, nodes) in &found {
            let before: Vec<&str> = nodes.as_list().unwrap_or_default().iter().filter_map(PlainValue::as_str).collect();
            open.remove(key).into_iter().flatten().for_each(|read| visit(read, &before));
        }
        if open.is_empty() {
            break;
        }
    }
}

/// Warns of every lookup that finds fewer nodes than in the last run that had it.
pub fn warn_of_shrunken_lookups(workspace: &Workspace, reads: &[LookupResult]) -> Problems {
    let mut warnings = Problems::new();
    visit_last_results(workspace, reads, |read, before| warnings.extend(read.warn_if_fewer(workspace, before)));
    warnings
}

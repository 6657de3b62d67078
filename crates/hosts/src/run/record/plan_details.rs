//! `details.json` in a run's record: the masked diffs and notes that the plan showed below its operations.

use super::run_recorder::VERSION;
use crate::plan::{NodePlan, Operation, Plan};
use indexmap::IndexSet;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::sync::Arc;

pub(super) const DETAILS_FILE: &str = "details.json";

/// The largest number of bytes in all texts of a record. Further operations have only the digests of their contents.
const LARGEST_SIZE: usize = 4 << 20;

/// One line below an operation, without secrets.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub struct DetailLine {
    pub kind: DetailKind,
    pub text: String,
}

#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum DetailKind {
    Hunk,
    Unchanged,
    Removed,
    Added,
    Remark,
    /// Any line that is no part of a diff.
    #[serde(other)]
    Note,
}

pub type DetailLines = Arc<[DetailLine]>;

/// Puts the parts of a plan into the words that the user sees.
pub trait PlanDescriber {
    fn describe_operation(&self, operation: &Operation) -> Vec<DetailLine>;

    /// The health checks that follow the operations of the node.
    fn describe_checks(&self, node: &NodePlan) -> Vec<DetailLine>;
}

/// Equal texts are stored once, and nodes refer to them by their position.
#[derive(Debug, Serialize, Deserialize)]
pub struct PlanDetails {
    pub(super) version: i64,
    texts: IndexSet<DetailLines>,
    nodes: BTreeMap<String, NodeDetails>,
    #[serde(skip)]
    size: usize,
}

#[derive(Debug, Default, Serialize, Deserialize)]
struct NodeDetails {
    /// In the order of the plan; `None` past the limit of size.
    operations: Vec<Option<usize>>,
    checks: Option<usize>,
}

impl Default for PlanDetails {
    fn default() -> PlanDetails {
        PlanDetails { version: VERSION, texts: IndexSet::new(), nodes: BTreeMap::new(), size: 0 }
    }
}

impl PlanDetails {
    pub fn describe(plan: &Plan, describer: &dyn PlanDescriber) -> PlanDetails {
        let mut details = PlanDetails::default();
        for node in plan.nodes.iter().filter(|node| node.has_work()) {
            let checks = details.add_text(describer.describe_checks(node).into());
            let texts = node.operations.iter().map(|operation| describer.describe_operation(operation));
            let operations = texts.map(|lines| details.add_text(lines.into())).collect();
            details.nodes.insert(node.node.clone(), NodeDetails { operations, checks });
        }
        details
    }

    pub fn is_empty(&self) -> bool {
        self.nodes.is_empty()
    }

    /// The lines of the operation at this `position` in the plan of the node, from 0.
    pub fn find_operation(&self, node: &str, position: usize) -> Option<DetailLines> {
        self.find_text(*self.nodes.get(node)?.operations.get(position)?)
    }

    pub fn find_checks(&self, node: &str) -> Option<DetailLines> {
        self.find_text(self.nodes.get(node)?.checks)
    }

    /// Adds the details that a node has in a further round, behind its `earlier` operations.
    pub(super) fn add_round(&mut self, node: &str, earlier: usize, round: &PlanDetails) {
        let Some(added) = round.nodes.get(node) else { return };
        let mut copy_text = |number: Option<usize>| self.add_text(round.find_text(number)?);
        let checks = copy_text(added.checks);
        let operations = Vec::from_iter(added.operations.iter().map(|number| copy_text(*number)));

        let joined = self.nodes.entry(node.to_owned()).or_default();
        joined.operations.resize(earlier, None);
        joined.operations.extend(operations);
        joined.checks = checks;
    }

    fn find_text(&self, number: Option<usize>) -> Option<DetailLines> {
        self.texts.get_index(number?).cloned()
    }

    fn add_text(&mut self, lines: DetailLines) -> Option<usize> {
        if let Some(known) = self.texts.get_index_of(&lines) {
            return Some(known);
        }

        let size = self.size + lines.iter().map(|line| line.text.len() + LINE_OVERHEAD).sum::<usize>();
        if size > LARGEST_SIZE {
            return None;
        }
        self.size = size;
        Some(self.texts.insert_full(lines).0)
    }
}

/// The bytes of JSON around the text of a line.
const LINE_OVERHEAD: usize = r#"{"kind":"unchanged","text":""},"#.len();

#[cfg(test)]
mod tests {
    use super::*;

    fn build_text(text: String) -> DetailLines {
        [DetailLine { kind: DetailKind::Added, text }].into()
    }

    #[test]
    fn equal_texts_are_stored_once_and_no_text_is_stored_past_the_limit() {
        let mut details = PlanDetails::default();
        let large = |letter: &str| build_text(letter.repeat(LARGEST_SIZE / 3));

        let numbers = ["a", "b", "a", "c", "b"].map(|letter| details.add_text(large(letter)));
        assert_eq!(numbers, [Some(0), Some(1), Some(0), None, Some(1)]);
        assert_eq!(details.add_text(build_text("small".to_owned())), Some(2));
    }
}

//! Passes on what modules and their resources say about a node.

use crate::plan::review::evidence::PlanPurpose;
use crate::plan::review::{Concern, evidence::ReviewInput};
use crate::rules::Rule;

/// The todos that a node reaches depend on its facts. A dry run only has their warning.
pub(super) fn check_todos(input: &ReviewInput<'_>) -> Vec<Concern> {
    if !matches!(input.purpose, PlanPurpose::Apply | PlanPurpose::ApplyShard) {
        return Vec::new();
    }
    input.desired.refuse_todos().into_iter().map(|problem| Concern::new(Rule::UnfinishedDraft, problem)).collect()
}

pub(super) fn check_resources(input: &ReviewInput<'_>) -> Vec<Concern> {
    let warnings = input.desired.parts.iter().flat_map(|part| part.list_warnings(input.facts));
    warnings.map(|warning| Concern::new(Rule::ModuleWarning, input.name_node(warning))).collect()
}

pub(super) fn check_code(input: &ReviewInput<'_>) -> Vec<Concern> {
    let warnings = input.desired.parts.iter().flat_map(|part| part.config.list_warnings());
    warnings.map(|warning| Concern::new(Rule::ModuleWarning, warning)).collect()
}

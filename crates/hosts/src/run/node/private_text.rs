//! Finds the private text that a run replaces or restores, or that its services read, because a program may print it.

use super::NodeRun;
use super::journal::read_runs::read_journal;
use crate::plan::{FileContent, FoundFile, NodePlan, Operation, OperationVerb, OutputFilter};
use suil_base::core::{Mask, Problem, secret_names::may_name_a_secret, shell};

/// The limits for the files without a diff whose old text is read.
const MOST_FILES: usize = 100;
const LARGEST_FILE: u64 = 64 * 1024;

/// The limit for a file that a service reads. Its comments stay on the node.
const LARGEST_SETTINGS: u64 = 256 * 1024;

pub(super) fn build_filter(plan: &NodePlan, mask: &Mask) -> OutputFilter {
    let mut filter = OutputFilter::default();
    let diffs = plan.operations.iter().filter_map(|operation| operation.change.diff.text.as_ref());
    for diff in diffs.filter(|diff| !diff.before.is_empty()) {
        filter.add_diff(diff, mask);
    }

    // The plan shows both names, and the account and folders of a service usually have one of them.
    for operation in &plan.operations {
        let Some(service) = &operation.change.service else { continue };
        filter.add_public_text(service.unit.trim_end_matches(".service"));
        filter.add_public_text(&operation.module);
    }

    if plan.undo.as_ref().is_some_and(|undo| undo.restores_private_text) {
        filter.withhold_all();
    }
    filter
}

/// The path of a file that is replaced without a diff, and its new text.
fn find_unseen_file(operation: &Operation) -> Option<(&str, &str)> {
    let change = &operation.change;
    if change.diff.text.is_some() || change.verb != OperationVerb::Change || operation.is_of_tree {
        return None;
    }

    let file = change
        .replaces
        .iter()
        .find(|file| matches!(file.found, FoundFile::Size(1..=LARGEST_FILE) | FoundFile::Unwanted))?;
    let FileContent::Bytes(bytes) = &change.action.uploads.first()?.content else { return None };
    Some((&file.path, str::from_utf8(bytes).ok()?))
}

impl NodeRun<'_> {
    /// The old process of a service still has the old text, and a rollback brings it back.
    pub(super) async fn read_private_text(&mut self) -> Result<(), Problem> {
        let files: Vec<(&str, &str)> =
            self.plan.operations.iter().filter_map(find_unseen_file).take(MOST_FILES).collect();
        let services = self.plan.operations.iter().filter_map(|operation| operation.change.service.as_ref());
        let units: Vec<&str> =
            services.filter(|service| !service.is_new).map(|service| service.unit.as_str()).collect();
        if files.is_empty() && units.is_empty() {
            return Ok(());
        }

        let mut script =
            format!("print_old_texts {LARGEST_FILE} {}\n", shell::join(files.iter().map(|(path, _)| *path)));
        if !units.is_empty() {
            script += &format!("print_private_settings {LARGEST_SETTINGS} {}\n", shell::join(units));
        }
        let output = read_journal(&mut self.planned_node.session, &script).await?;

        let mut texts = output.split('\0');
        for ((_, new_text), old_text) in files.iter().zip(&mut texts) {
            self.output_filter.add_replaced_text(old_text, new_text);
        }

        // Most values in a configuration file are ordinary words, without which a log would be unreadable.
        let environment = texts.next().unwrap_or_default().lines();
        let credentials = texts.next().unwrap_or_default().lines().filter(|line| may_name_a_secret(line));
        environment.chain(credentials).for_each(|line| self.output_filter.add_setting(line));
        Ok(())
    }
}

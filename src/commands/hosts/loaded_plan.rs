//! Reads a saved plan, and checks that it is still valid.

use super::plan_args::PlanArgs;
use super::{apply_nodes::ApplyOptions, host_run::HostRun};
use crate::commands::secrets::digest_key;
use crate::commands::{CliContext, CliResult, SelectionArgs};
use crate::ui::{self, ExitKind};
use std::collections::BTreeSet;
use std::path::Path;
use suil_base::core::{Mask, PlainValue, Problem, Problems, file, problem::ProblemKind, secret_digest::DigestForm};
use suil_hosts::catalogue::{self, Workspace};
use suil_hosts::plan::saved_plan::{PlanDigestKey, PlanOrigin, PlanSelection, SavedPlan, changed_inputs};
use suil_hosts::run::{
    PlannedRun, PreparedNode,
    saved_nodes::{self, SavedConnections},
};

/// A saved plan that is being applied.
pub struct LoadedPlan {
    path: String,
    saved: SavedPlan,
    /// The digest of the file.
    sha256: String,
    /// The form of the digests of secrets in the plan.
    digests: DigestForm,
}

/// Reads a plan, and checks that its selection still gives the same nodes.
///
/// # Errors
/// The file cannot be read or is not a plan, or nodes were added or removed since.
pub fn open_plan(path: &Path, context: &CliContext) -> Result<LoadedPlan, Problems> {
    let text = file::read_text_or_pipe(path).map_err(|e| Problem::io("read", path, &e))?;
    let path = path.display().to_string();
    let (saved, sha256) = SavedPlan::read(&path, &text)?;
    let mut applied = LoadedPlan { path, saved, sha256, digests: DigestForm::Hidden };
    if applied.is_empty() {
        return Ok(applied);
    }
    let workspace = context.open_workspace()?;
    applied.digests = match &applied.saved.digest_key {
        PlanDigestKey::None => DigestForm::Hidden,
        PlanDigestKey::Plain => DigestForm::Plain,
        PlanDigestKey::Sealed(marker) => {
            let keys = context.settings(workspace.root())?.keys()?;
            DigestForm::WithKey(digest_key::open_plan_key(marker, keys.as_ref(), &applied.path)?)
        }
    };
    let selected = select_nodes(&workspace, &applied.saved.chosen);
    let exists = |node: &str| workspace.node_names().any(|name| name == node);
    applied.explain_stale(changed_inputs::check_nodes(&applied.saved, &selected, &exists))?;
    Ok(applied)
}

/// Returns the nodes of a plan's selection today. Each role and each node is searched for separately, so that a missing
/// one does not hide the others.
fn select_nodes(workspace: &Workspace, chosen: &PlanSelection) -> BTreeSet<String> {
    let alone = |names: &[String]| -> Vec<Vec<String>> {
        if names.is_empty() { vec![Vec::new()] } else { names.iter().map(|name| vec![name.clone()]).collect() }
    };
    let nodes = alone(&chosen.nodes);
    let pairs =
        alone(&chosen.roles).into_iter().flat_map(|roles| nodes.iter().map(move |n| (roles.clone(), n.clone())));
    let selections = pairs.map(|(roles, nodes)| catalogue::NodeSelection { roles, nodes });
    selections.filter_map(|selection| catalogue::select_node_names(workspace, &selection).ok()).flatten().collect()
}

impl LoadedPlan {
    /// True if the plan has no node.
    pub fn is_empty(&self) -> bool {
        self.saved.nodes.is_empty() && self.saved.left_out.is_empty()
    }

    /// Prints that there is nothing to apply.
    ///
    /// # Errors
    /// The output cannot be written.
    pub fn print_nothing_to_apply(&self, context: &CliContext) -> CliResult {
        let nodes = ("nodes", PlainValue::List(Vec::new()));
        let value = || PlainValue::from_iter([("version", PlainValue::Int(1)), nodes, ("plan", self.to_plain_value())]);
        ui::print_result(context.output, || "Nothing to apply.\n".to_owned(), value)?;
        Ok(ExitKind::Done)
    }

    /// Replaces the selection, `force` and `prune` by those of the plan.
    pub fn complete_options(&self, options: ApplyOptions) -> ApplyOptions {
        let nodes = self.saved.nodes.iter().map(|node| node.name.clone()).collect();
        let selection = SelectionArgs { nodes, ..SelectionArgs::default() };
        let (force, prune) = (self.saved.chosen.force, self.saved.chosen.prune);
        ApplyOptions { planning: PlanArgs { selection, force, prune, ..options.planning }, ..options }
    }

    /// The selected modules of the plan. Empty means all modules of each node.
    pub fn modules(&self) -> &[String] {
        &self.saved.chosen.modules
    }

    /// JSON form of the plan's metadata, for the record and the results.
    pub fn to_plain_value(&self) -> PlainValue {
        PlainValue::from_iter([
            ("sha256", PlainValue::from(&self.sha256)),
            ("made", PlainValue::from(&self.saved.made.at)),
            ("by", PlainValue::from(&self.saved.made.by)),
        ])
    }

    /// Returns a warning for each selected node that could not be planned.
    pub fn left_out(&self) -> Problems {
        let left_out = self.saved.left_out.iter();
        left_out
            .map(|(node, why)| {
                Problem::warning(format!("node `{node}` could not be planned and is not in this plan")).note(why)
            })
            .collect()
    }

    /// Compares the inputs that are known without a connection.
    ///
    /// # Errors
    /// The plan is stale.
    pub fn check_before(
        &self,
        host_run: &HostRun,
        prepared: &[PreparedNode],
        connections: &SavedConnections,
    ) -> Result<(), Problems> {
        let names = self.saved.modules.keys().map(String::as_str);
        let code = host_run.context().read_module_code(names)?;
        let expected = saved_nodes::build_expected_nodes(prepared, connections, &self.mask(host_run));
        let entries = &host_run.catalogue.entries;
        let places =
            |node: &str, module: &str, path: &[String]| saved_nodes::find_value_place(entries, node, module, path);
        self.explain_stale(changed_inputs::check_before_connecting(&self.saved, &expected, &code, &places))
    }

    /// Compares the facts of the nodes and the current plan.
    ///
    /// # Errors
    /// The plan is stale.
    pub fn check_after(
        &self,
        host_run: &HostRun,
        planned_run: &PlannedRun,
        connections: &SavedConnections,
    ) -> Result<(), Problems> {
        let found = planned_run.to_saved_nodes(connections, &host_run.options, &self.mask(host_run));
        let places = |node: &str, module: &str, path: &[String]| {
            saved_nodes::find_value_place(planned_run.entries(), node, module, path)
        };
        self.explain_stale(changed_inputs::check_after_reading(&self.saved, &found, &places))
    }

    /// The mask of the run, with digests in the form of the plan.
    fn mask(&self, host_run: &HostRun) -> Mask {
        host_run.mask().with_digests(self.digests.clone())
    }

    fn explain_stale(&self, checked: Result<(), Problems>) -> Result<(), Problems> {
        let Err(moved) = checked else { return Ok(()) };
        let PlanOrigin { at, by } = &self.saved.made;
        let end = Problem::new(format!("the plan in `{}` is stale, and nothing was changed", self.path))
            .kind(ProblemKind::Refused)
            .note(format!("it was made at {at} by {by}"))
            .help("check what changed, then make a new plan with `suil plan --out FILE`");
        Err(moved.into_iter().chain([end]).collect())
    }
}

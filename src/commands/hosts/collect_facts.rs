//! Prints the facts of nodes.

use super::host_run::HostRun;
use super::plan_args::PlanArgs;
use crate::commands::{CliContext, CliResult, SelectionArgs};
use crate::ui::{
    self, ExitKind, hidden_characters::write_yaml, node_problems::combine_problems, own_names::NodeAddresses,
};
use suil_base::core::{PlainValue, Problems};

/// Prints the facts of the selected nodes as `NODE: {suil: {…}, MODULE: {…}}`. Exits 1 if a node was not reached.
pub fn collect_facts(selection: &SelectionArgs, parallel: u16, context: &CliContext) -> CliResult {
    let args = PlanArgs { selection: selection.clone(), parallel, only_reads_facts: true, ..PlanArgs::default() };
    let host_run = HostRun::new(context, &args)?;
    let mask = host_run.mask();
    host_run
        .run_then_shutdown(|host_run| print_facts(context, host_run))
        .or_else(|problems| Ok(ui::print_problems(&problems, &mask)))
}

fn print_facts(context: &CliContext, host_run: &mut HostRun) -> CliResult {
    ui::print_warnings(&host_run.catalogue.warnings, &host_run.mask());
    let prepared = host_run.prepare()?;
    let targets = prepared.iter().map(|prepared| &prepared.target);
    let addresses: NodeAddresses = targets.map(|target| (target.node.clone(), target.host.clone())).collect();
    let mut planned_run = host_run.plan_nodes(prepared, "reading facts")?;
    host_run.plan_deferred(&mut planned_run, |_, _, _| Ok(()))?;
    let facts = host_run.mask().apply_to_plain_value(&planned_run.facts().collect());
    ui::print_result(context.output, || write_yaml(&facts), || PlainValue::from_iter([("facts", facts.clone())]))?;
    let warnings: Problems = planned_run.plan.nodes.iter().flat_map(|node| node.warnings.clone()).collect();
    ui::print_warnings(&warnings, &host_run.mask());
    let outcomes = host_run.close_sessions(planned_run);
    let by_node =
        || outcomes.iter().flat_map(|(node, end)| end.problems().into_iter().map(|found| (node.as_str(), found)));
    let problems: Problems = by_node().map(|(_, problem)| problem.clone()).collect();
    if problems.is_empty() {
        return Ok(ExitKind::Done);
    }
    let combined = combine_problems(by_node(), &addresses, false);
    Ok(ui::problem_view::print_combined_problems(&combined, &problems, &host_run.mask()))
}

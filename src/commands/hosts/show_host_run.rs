//! One recorded run over hosts.

use super::{
    list_host_runs::{build_node_filter, open_runs},
    report_file::{self, ReportFile},
};
use crate::commands::CliResult;
use crate::project::CliContext;
use crate::ui::{self, ExitKind, Paint};
use suil_base::core::{Problem, clock};

/// Prints a run, and writes `reports` of it. With patterns in `nodes`, only takes the nodes that match.
pub fn show_host_run(run: &str, nodes: &[String], reports: &[ReportFile], context: &CliContext) -> CliResult {
    report_file::check(reports)?;
    let runs = open_runs(context)?;
    let run = runs.find(run)?;
    let mut story = run.report()?;
    if !nodes.is_empty() {
        story.retain_nodes(build_node_filter(nodes));
        if story.nodes.is_empty() {
            let what = format!("run `{}` had no node `{}`", run.id, nodes.join("`, `"));
            return Err(Problem::new(what).help(format!("`suil runs show {}` lists its nodes", run.id)).into());
        }
    }
    report_file::write(reports, &story)?;
    let text = || ui::host_runs::render_run(&story, &runs.list_undos(run), clock::now() - run.started(), Paint::ON);
    ui::print_result(context.output, text, || story.to_plain_value(run))?;
    Ok(ExitKind::Done)
}

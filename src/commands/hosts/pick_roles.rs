//! `suil` without a command: lets the user select roles from a list.

use super::apply_nodes::{ApplyOptions, apply_nodes};
use super::plan_args::PlanArgs;
use crate::commands::CliResult;
use crate::project::{CliContext, SelectionArgs};
use crate::ui::{
    self, ExitKind,
    multi_select::{SelectItem, select_items},
};
use suil_base::core::Problem;
use suil_base::core::plural::format_count;
use suil_hosts::catalogue::RoleRow;

const INSTEAD: &str = "name them: `suil apply --role ROLE`";

/// Shows a list of roles, then applies the nodes of the selected ones.
pub fn pick_roles(context: &CliContext) -> CliResult {
    ui::prompt::require_terminal("Roles", INSTEAD)?;
    let workspace = context.open_workspace()?;
    let roles = workspace.roles()?;
    let item = |row: &RoleRow| SelectItem {
        name: row.name.clone(),
        detail: format!("{}: {}", format_count(row.nodes.len(), "node"), row.nodes.join(", ")),
    };
    let items: Vec<SelectItem> = roles.iter().map(item).collect();
    if items.is_empty() {
        return Err(Problem::new("the workspace has no role")
            .help("`suil init DIR` creates a workspace with an example role")
            .into());
    }
    let Some(picked) = select_items("Roles", &items, INSTEAD)? else { return Ok(ExitKind::Done) };
    let picked: Vec<String> = picked.into_iter().filter_map(|i| roles.get(i)).map(|row| row.name.clone()).collect();
    let selection = SelectionArgs { roles: picked, ..SelectionArgs::default() };
    let planning = PlanArgs { selection, parallel: 32, ..PlanArgs::default() };
    apply_nodes(ApplyOptions { planning, ..ApplyOptions::default() }, context)
}

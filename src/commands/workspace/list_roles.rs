//! The list of roles.

use crate::commands::CliResult;
use crate::project::CliContext;
use crate::ui::{self, ExitKind, Paint, TextTable};
use suil_base::core::plural::format_count;
use suil_base::core::{Mask, PlainValue, Problems};

/// List the roles, their nodes and modules
#[derive(clap::Args, Debug)]
pub struct ListRolesOptions {}

/// Prints the roles with their nodes and modules.
pub fn list_roles(context: &CliContext) -> CliResult {
    let workspace = context.open_workspace()?;
    let rows = workspace.roles()?;
    ui::print_warnings(&workspace.warnings(), &Mask::new());
    let text = || {
        let mut table = TextTable::new(["ROLE", "NODES", "MODULES"]);
        for row in &rows {
            table.row([row.name.clone(), format_count(row.nodes.len(), "node"), row.modules.join(", ")]);
        }
        table.render(ui::terminal_width(), Paint::ON)
    };
    let names = |list: &[String]| list.iter().map(PlainValue::from).collect::<PlainValue>();
    let value = || {
        let rows = rows
            .iter()
            .map(|row| {
                PlainValue::from_iter([
                    ("name", PlainValue::from(&row.name)),
                    ("nodes", names(&row.nodes)),
                    ("modules", names(&row.modules)),
                    ("after", names(&row.after)),
                ])
            })
            .collect();
        PlainValue::from_iter([("roles", rows)])
    };
    ui::print_result(context.output, text, value).map_err(Problems::from)?;
    Ok(ExitKind::Done)
}

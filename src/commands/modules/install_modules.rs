//! `suil install` and `suil update`.

use crate::commands::CliResult;
use crate::project::CliContext;
use crate::ui::{self, ExitKind, Paint, TextTable};
use suil_base::core::{PlainValue, Problem};
use suil_hosts::install::{self, LockPolicy, ModuleChange};
use suil_hosts::library::LockedModule;

/// Installs all modules of other repositories.
pub fn install_modules(policy: &LockPolicy, context: &CliContext) -> CliResult {
    let root = context.find_workspace_root()?;
    context.settings(&root)?;

    let changes = install::install_modules(&root, policy)?;
    print_changes(&changes, context)?;
    Ok(ExitKind::Done)
}

fn print_changes(rows: &[ModuleChange], context: &CliContext) -> Result<(), Problem> {
    let text = || {
        if rows.is_empty() {
            return "`modules.yaml` names no module of another repository\n".to_owned();
        }
        let version = |module: &Option<LockedModule>| {
            let module = module.as_ref();
            module.map(|module| format!("{} ({})", module.source.version, module.short_id())).unwrap_or_default()
        };
        let mut table = TextTable::new(["MODULE", "STATE", "BEFORE", "NOW"]);
        for row in rows {
            let now = if row.state == "copied" { format!("modules/{}", row.name) } else { version(&row.after) };
            table.row([row.name.clone(), row.state.to_owned(), version(&row.before), now]);
        }
        table.render(ui::terminal_width(), Paint::ON)
    };
    let value = || {
        let id = |module: &Option<LockedModule>| {
            let module = module.as_ref();
            PlainValue::from(module.map(|module| module.commit.clone().unwrap_or(format!("sha256:{}", module.sha256))))
        };
        let row = |row: &ModuleChange| {
            PlainValue::from_iter([
                ("name", PlainValue::from(&row.name)),
                ("state", PlainValue::from(row.state)),
                ("repo", PlainValue::from(&row.source.repo)),
                ("version", PlainValue::from(&row.source.version)),
                ("before", id(&row.before)),
                ("after", id(&row.after)),
            ])
        };
        PlainValue::from_iter([("modules", rows.iter().map(row).collect::<PlainValue>())])
    };
    ui::print_result(context.output, text, value)
}

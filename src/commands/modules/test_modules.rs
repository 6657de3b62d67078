//! The tests of modules, without a node.

use crate::commands::CliResult;
use crate::project::CliContext;
use crate::project::workspace::loaded_workspace::unknown_module_problem;
use crate::ui::{self, ExitKind, Paint, TextTable};
use std::path::Path;
use suil_base::core::plural::format_count;
use suil_base::core::{Mask, PlainValue, Problem, Problems, problem};
use suil_hosts::library::{ModuleDir, ModuleOrigin};
use suil_hosts::module::Module;
use suil_hosts::module_test::{ModuleTestCase, run_case};

/// The result of one test.
struct ModuleTestResult {
    module: String,
    test: String,
    problems: Problems,
}

/// Runs the tests of the module `only`, or of all modules of the workspace. `all` adds the stock modules.
pub fn test_modules(only: Option<&str>, all: bool, context: &CliContext) -> CliResult {
    let loaded = context.load_workspace()?;
    if let Some(name) = only.filter(|name| loaded.modules.get(name).is_none()) {
        return Err(unknown_module_problem(name, &loaded.modules).into());
    }
    let mut done = Vec::new();
    let mut warnings = Problems::new();
    for dir in loaded.workspace.library().iter() {
        let Some(module) = loaded.modules.get(&dir.name) else { continue };
        let asked = match only {
            Some(name) => name == dir.name,
            None => all || dir.origin != ModuleOrigin::Stock,
        };
        if asked {
            done.extend(run_module_tests(dir, module, &mut warnings)?);
        }
    }
    if done.is_empty() {
        let problem = match only {
            Some(name) => Problem::new(format!("module `{name}` has no test")),
            None => Problem::new("no module has a test"),
        };
        return Err(problem.help("`suil test --help` shows an example of a test").into());
    }
    let failed = done.iter().filter(|done| !done.problems.is_empty()).count();
    let text = || {
        let mut table = TextTable::new(["MODULE", "TEST", "OUTCOME"]);
        for done in &done {
            let outcome = if done.problems.is_empty() { "ok" } else { "failed" };
            table.row([&*done.module, &*done.test, outcome]);
        }
        format!(
            "{}{}, {failed} failed\n",
            table.render(ui::terminal_width(), Paint::ON),
            format_count(done.len(), "test")
        )
    };
    let value = || {
        let tests = done
            .iter()
            .map(|done| {
                PlainValue::from_iter([
                    ("module", PlainValue::from(&done.module)),
                    ("test", PlainValue::from(&done.test)),
                    ("ok", PlainValue::from(done.problems.is_empty())),
                    ("problems", done.problems.iter().map(|p| PlainValue::from(&p.what)).collect()),
                ])
            })
            .collect();
        PlainValue::from_iter([("tests", tests)])
    };
    ui::print_result(context.output, text, value).map_err(Problems::from)?;
    problem::sort(&mut warnings);
    let problems: Problems = done.iter().flat_map(|done| done.problems.iter().cloned()).chain(warnings).collect();
    ui::print_warnings(&problems, &Mask::new());
    Ok(if failed == 0 { ExitKind::Done } else { ExitKind::Failed })
}

/// Runs the tests of one module, sorted by name.
fn run_module_tests(
    dir: &ModuleDir,
    module: &Module,
    warnings: &mut Problems,
) -> Result<Vec<ModuleTestResult>, Problem> {
    let mut done = Vec::new();
    for file in dir.list("tests")?.iter().filter(|name| name.ends_with(".yaml")) {
        let path = format!("tests/{file}");
        let test = Path::new(file).file_stem().map(|s| s.to_string_lossy().into_owned()).unwrap_or_default();
        let bytes = dir.read(&path)?.unwrap_or_default();
        let problems = match ModuleTestCase::read(&dir.name, &test, &dir.display_path(&path), &bytes) {
            Ok(case) => run_case(module, &case, warnings),
            Err(problems) => problems,
        };
        done.push(ModuleTestResult { module: dir.name.clone(), test, problems });
    }
    Ok(done)
}

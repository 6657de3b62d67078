//! The dependencies of modules, from `requires.yaml`.

use super::module_graph::ModuleGraph;
use crate::library::{ModuleDir, ModuleLibrary, ModuleOrigin, STAYS_WITH_ANSIBLE};
use suil_base::core::{Place, Problem, Problems, Result};

/// Reads the dependencies of all modules.
///
/// # Errors
/// All broken `requires.yaml`, unknown modules and cycles.
pub fn read_module_graph(library: &ModuleLibrary) -> Result<ModuleGraph> {
    let mut graph = ModuleGraph::default();
    let mut problems = Problems::new();
    for module in library.iter() {
        match read_requirements(module) {
            Ok(requires) => graph.add(&module.name, requires),
            Err(more) => {
                graph.add(&module.name, Vec::new());
                problems.extend(more);
            }
        }
    }
    for name in library.absent_names() {
        graph.add(name, Vec::new());
    }
    problems.extend(graph.problems());
    if problems.is_empty() { Ok(graph) } else { Err(problems) }
}

const FILE: &str = "requires.yaml";

/// True if runs skip the module unless they name it.
pub fn stays_with_ansible(module: &ModuleDir) -> Result<bool> {
    let Some(bytes) = module.read(FILE)?.filter(|_| module.origin != ModuleOrigin::Stock) else { return Ok(false) };
    let file = suil_base::data::load_data_file(&module.display_path(FILE), &bytes)?;
    let Some(entry) = file.as_ref().and_then(|file| file.get(STAYS_WITH_ANSIBLE)) else { return Ok(false) };

    let flag = entry.value.resolve_tags()?.and_then(|value| value.scalar()?.to_plain_value().as_bool());
    let what = format!("`{STAYS_WITH_ANSIBLE}` of module `{}` is not a boolean", module.name);
    flag.ok_or_else(|| Problem::new(what).at(entry.value.place).expected("expected `yes` or `no`").into())
}

/// The modules that `requires.yaml` of a module names, each with its place.
pub fn read_requirements(module: &ModuleDir) -> Result<Vec<(String, Place)>> {
    const EXPECTED: &str = "expected a list of module names, as in `requires: [base]`";
    let Some(bytes) = module.read(FILE)? else { return Ok(Vec::new()) };
    let Some(file) = suil_base::data::load_data_file(&module.display_path(FILE), &bytes)? else {
        return Ok(Vec::new());
    };
    if !file.is_map() {
        let what = format!("`requires.yaml` of module `{}` is not a mapping", module.name);
        return Err(Problem::new(what).at(file.place).expected(EXPECTED).into());
    }
    stays_with_ansible(module)?;

    let Some(list) = file.get("requires") else { return Ok(Vec::new()) };
    let Some(list) = list.value.resolve_tags()? else { return Ok(Vec::new()) };
    let Some(items) = list.list() else {
        let what = format!("`requires` of module `{}` is {}", module.name, list.type_name());
        return Err(Problem::new(what).at(list.place).expected(EXPECTED).into());
    };
    let mut problems = Problems::new();
    let mut requires = Vec::new();
    for item in items {
        match item.as_str() {
            Some(name) => requires.push((name.to_owned(), item.place)),
            None => {
                let what = format!("`requires` of module `{}` contains {}", module.name, item.type_name());
                problems.push(Problem::new(what).at(item.place).expected("expected the name of a module"));
            }
        }
    }
    if problems.is_empty() { Ok(requires) } else { Err(problems) }
}

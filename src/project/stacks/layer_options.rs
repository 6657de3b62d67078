//! Reads the settings of a layered tree from the environment.

use crate::project::settings;
use std::path::{Path, PathBuf};
use suil_base::core::{Problem, Problems, file};
use suil_terraform::layer::{
    TreeOptions,
    settings_reader::{self, SettingsReader},
};

/// Reads the variables `STACKS_*`.
pub fn read(outside: bool) -> Result<TreeOptions, Problems> {
    let default = TreeOptions::default();
    let folder = |name: &str, default: PathBuf| settings::read_variable(name).map_or(default, PathBuf::from);
    let options = TreeOptions {
        environments: folder("STACKS_ENVIRONMENTS_DIR", default.environments),
        stacks: folder("STACKS_STACKS_DIR", default.stacks),
        base: folder("STACKS_BASE_DIR", default.base),
        layers: folder("STACKS_LAYERS_DIR", default.layers),
        output: folder("STACKS_OUTPUT_DIR", default.output),
        terraform: settings::read_variable("STACKS_TERRAFORM_PATH").unwrap_or(default.terraform),
        outside,
    };
    options.check()?;
    Ok(options)
}

/// The options with the program that the tree at `root` requires: `tool` in its `stackorder.yaml`, unless
/// `STACKS_TERRAFORM_PATH` is set.
///
/// # Errors
/// The file cannot be read, or the value is neither `terraform` nor `tofu`.
pub fn choose_tool(options: TreeOptions, root: &Path) -> Result<TreeOptions, Problems> {
    if settings::read_variable("STACKS_TERRAFORM_PATH").is_some() {
        return Ok(options);
    }
    let name = Path::new("stackorder.yaml");
    let bytes = match file::read(&root.join(name)) {
        Err(e) if e.kind() == std::io::ErrorKind::NotFound => return Ok(options),
        bytes => bytes.map_err(|e| Problem::io("read", name, &e))?,
    };
    let Some(tree) = settings_reader::load_mapping(name, &bytes)? else { return Ok(options) };
    let mut problems = Problems::new();
    // The rest of the file is read with the graph.
    let tool =
        SettingsReader::new_partial(&tree, "stackorder.yaml", &mut problems).choice("tool", &["terraform", "tofu"]);
    match (tool, problems.pop()) {
        (_, Some(problem)) => Err(problem.help("to use another program, set STACKS_TERRAFORM_PATH").into()),
        (Some(tool), None) => Ok(TreeOptions { terraform: tool, ..options }),
        (None, None) => Ok(options),
    }
}

/// The current folder. If a render has replaced the output folder in which the shell is, that folder no longer exists;
/// then the shell's own name for it is used.
pub fn find_current_folder() -> Result<PathBuf, Problems> {
    match std::env::current_dir() {
        Ok(here) => Ok(here),
        Err(e) => match settings::read_variable("PWD").map(PathBuf::from).filter(|path| path.is_dir()) {
            Some(here) => Ok(here),
            None => Err(Problem::io("find", "the current folder".as_ref(), &e).into()),
        },
    }
}

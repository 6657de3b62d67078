//! Reads the settings for Terraform of one layer from the configuration, without a scan of the tree.

use super::config::{self, ConfigText, RootConfig, StackConfig, check_workspace_name};
use super::go_template::{self, GoTemplateFields};
use super::terraform_settings::ConfigLevels;
use super::{Stack, stack_key};
use crate::layer::{LayerSettings, StackLayer};
use std::io::ErrorKind;
use std::path::Path;
use suil_base::core::{Problem, Problems, Result, file};

/// The settings for each start of Terraform. `outer` are settings of the backend from outside the tree.
pub fn read_layer_settings(layer: &StackLayer, outer: &[String]) -> Result<LayerSettings> {
    let stack = read_layer_stack(layer)?;
    let inputs = stack.to_command_inputs(&layer.root, &layer.output, outer)?;
    Ok(LayerSettings { workspace: stack.choose_workspace(&inputs), inputs })
}

/// The stack of a layer, with the settings in `stackorder.yaml`, and in `.stackorder.yaml` of the stack and of the layer. It
/// has nothing that only a scan finds, such as the place of its state.
pub fn read_layer_stack(layer: &StackLayer) -> Result<Stack> {
    let read = |path: &Path| match file::read(path) {
        Err(e) if e.kind() == ErrorKind::NotFound => Ok(None),
        Err(e) => Err(Problem::io("read", path, &e)),
        Ok(bytes) => Ok(Some(bytes)),
    };
    let read_stack = |folder: &Path| {
        let path = folder.join(config::STACK_FILE);
        let shown = layer.display_path(&path);
        read(&path)?.map_or_else(|| Ok(StackConfig::default()), |bytes| StackConfig::read(Path::new(&shown), &bytes))
    };
    let root = match read(&layer.root.join(config::ROOT_FILE))? {
        Some(bytes) => RootConfig::read(Path::new(config::ROOT_FILE), &bytes, config::ConfigPurpose::Run)?,
        None => RootConfig::default(),
    };
    let (own, over) = (read_stack(&layer.stack)?, read_stack(&layer.path)?);
    let (path, instance, key) = (layer.display_path(&layer.stack), layer.layer_name(), layer.key());
    let fields = GoTemplateFields { path: &path, name: stack_key::file_name(&path), instance: &instance, key: &key };
    let mut problems = Problems::new();
    let mut render = |setting: &str, text: &ConfigText| {
        let failed = |words| Problem::new(format!("`{setting}` of stack `{key}` cannot be rendered: {words}"));
        go_template::render(&text.text, &fields).map_err(|words| problems.push(failed(words))).ok()
    };
    let levels = ConfigLevels { root: &root, stack: &own, instance: &over, instance_file: None };
    let workspace = levels.workspace().and_then(|text| render("workspace", text)).unwrap_or_default();
    let config = levels.merge(render).to_inputs();
    if let Some(expected) = check_workspace_name(&workspace) {
        let problem = Problem::new(format!("`workspace` of `{key}` has the invalid value `{workspace}`"));
        problems.push(problem.expected(expected));
    }
    let stack = Stack { key, path, instance, workspace, config, layer: Some(layer.label()), ..Stack::default() };
    if problems.is_empty() { Ok(stack) } else { Err(problems) }
}

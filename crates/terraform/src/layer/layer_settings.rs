//! The settings for Terraform in the configuration of a layer, for commands that use its state.

use super::StackLayer;
use crate::driver::{CommandInputs, WorkingFolder, WorkspaceChoice};
use crate::hcl::{self, BackendBlock, HclLiteral};
use std::fs;
use std::path::Path;
use std::sync::Arc;
use suil_base::core::{FileId, Result};

/// The settings of one layer.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct LayerSettings {
    /// The name of the workspace; empty for the default one.
    pub workspace: String,
    pub inputs: CommandInputs,
}

type FindSettings = dyn Fn(&StackLayer) -> Result<LayerSettings> + Send + Sync;

/// Returns the settings of layers, from the configuration or the user.
#[derive(Clone)]
pub struct LayerSettingsReader(Arc<FindSettings>);

impl Default for LayerSettingsReader {
    /// No layer has settings.
    fn default() -> LayerSettingsReader {
        LayerSettingsReader::new(|_| Ok(LayerSettings::default()))
    }
}

impl LayerSettingsReader {
    /// `find` returns the settings of a layer.
    pub fn new(find: impl Fn(&StackLayer) -> Result<LayerSettings> + Send + Sync + 'static) -> LayerSettingsReader {
        LayerSettingsReader(Arc::new(find))
    }

    /// The settings of a layer.
    pub fn read(&self, layer: &StackLayer) -> Result<LayerSettings> {
        (self.0)(layer)
    }

    /// The folder of a rendered layer, with its data, workspace and settings.
    pub fn working_folder(&self, layer: &StackLayer) -> Result<WorkingFolder> {
        self.working_folder_with(layer, &layer.output, &list_code(&layer.output))
    }

    /// The same for `folder`, which contains a copy of the layer's backend. `code` are the names and texts of files.
    pub fn working_folder_with(
        &self,
        layer: &StackLayer,
        folder: &Path,
        code: &[(String, String)],
    ) -> Result<WorkingFolder> {
        let LayerSettings { workspace, mut inputs } = self.read(layer)?;
        for (name, text) in code.iter().filter(|_| !inputs.variables.is_empty()) {
            let read = if name.ends_with(".json") { hcl::read_init_inputs_json } else { hcl::read_init_inputs };
            let found = read(FileId::new(name, text.as_str()));
            inputs.needs_variables |= found.needs_variables;
            inputs.has_ephemeral |= !found.ephemeral_variables.is_empty();
        }
        // Other backends do not restrict the names of workspaces.
        let code = code.iter().filter(|(_, text)| text.contains("cloud") || text.contains("remote"));
        let backend =
            code.flat_map(|(name, text)| hcl::read_references(Path::new(name), text.as_str().into()).backends).next();
        let setting = |name: &str| match backend.as_ref()?.settings.get(name)? {
            HclLiteral::Text(text) => Some(text.as_str()),
            HclLiteral::Template(_) | HclLiteral::Computed => None,
        };
        let kind = backend.as_ref().map(|backend: &BackendBlock| backend.kind.as_str());
        let workspace = WorkspaceChoice::for_backend(&workspace, kind, setting);
        Ok(WorkingFolder { inputs, ..WorkingFolder::new(folder).with_workspace(workspace) })
    }
}

/// The code files of a folder, with their texts.
fn list_code(folder: &Path) -> Vec<(String, String)> {
    let entries = fs::read_dir(folder).into_iter().flatten().flatten();
    let mut code: Vec<(String, String)> = entries
        .filter_map(|entry| {
            let name = entry.file_name().into_string().ok()?;
            let text = hcl::is_code(&name).then(|| fs::read_to_string(entry.path()).ok()).flatten()?;
            Some((name, text))
        })
        .collect();
    code.sort();
    code
}

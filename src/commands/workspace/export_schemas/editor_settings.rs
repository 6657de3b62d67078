//! Editor settings for the schemas and the YAML tags. All editors use yaml-language-server.

use super::FOLDER;
use super::file_schemas::WorkspaceFileKind;
use suil_base::core::PlainValue;
use suil_base::core::hidden_characters::write_json;
use suil_base::data::editor_schema::list_custom_tags;
use suil_hosts::catalogue::Workspace;

/// An editor.
#[derive(Clone, Copy, PartialEq, Eq, Debug, clap::ValueEnum)]
pub enum EditorKind {
    /// VS Code with the YAML extension: for .vscode/settings.json
    Vscode,
    /// Neovim with yaml-language-server: for init.lua
    Neovim,
    /// Helix with yaml-language-server: for .helix/languages.toml
    Helix,
}

/// Returns the path of each schema, with the globs of its files.
fn list_schemas(workspace: &Workspace) -> Vec<(String, Vec<String>)> {
    WorkspaceFileKind::ALL
        .into_iter()
        .map(|file| (format!("{FOLDER}/{}.json", file.name()), file.globs(workspace)))
        .collect()
}

/// The settings as JSON.
pub fn build_settings(workspace: &Workspace) -> PlainValue {
    let list = |all: &[String]| all.iter().map(PlainValue::from).collect::<PlainValue>();
    let schemas = list_schemas(workspace).into_iter().map(|(path, globs)| (path, list(&globs))).collect::<PlainValue>();
    PlainValue::from_iter([("yaml.customTags", list(&list_custom_tags())), ("yaml.schemas", schemas)])
}

impl EditorKind {
    /// The settings as the editor reads them.
    pub fn text(self, workspace: &Workspace) -> String {
        let quoted = |all: &[String]| all.iter().map(|one| format!("\"{one}\"")).collect::<Vec<_>>().join(", ");
        let schemas = list_schemas(workspace);
        match self {
            EditorKind::Vscode => write_json(&build_settings(workspace)) + "\n",
            EditorKind::Neovim => {
                let lines =
                    schemas.iter().map(|(path, globs)| format!("        [\"{path}\"] = {{ {} }},\n", quoted(globs)));
                format!(
                    "vim.lsp.config(\"yamlls\", {{\n  settings = {{\n    yaml = {{\n      customTags = {{ {} }},\n      schemas = {{\n{}      \
                     }},\n    }},\n  }},\n}})\nvim.lsp.enable(\"yamlls\")\n",
                    quoted(&list_custom_tags()),
                    lines.collect::<String>()
                )
            }
            EditorKind::Helix => {
                let lines = schemas.iter().map(|(path, globs)| format!("\"{path}\" = [{}]\n", quoted(globs)));
                format!(
                    "[language-server.yaml-language-server.config.yaml]\ncustomTags = [{}]\n\n\
                     [language-server.yaml-language-server.config.yaml.schemas]\n{}",
                    quoted(&list_custom_tags()),
                    lines.collect::<String>()
                )
            }
        }
    }
}

//! JSON Schemas of the files of a workspace, and the editor settings that use them.

mod editor_files;
mod editor_settings;
mod file_schemas;

pub use editor_files::{refresh_schemas, set_up_editor};
pub use editor_settings::EditorKind;
pub use file_schemas::WorkspaceFileKind;

use crate::commands::CliResult;
use crate::project::CliContext;
use crate::project::workspace::loaded_workspace::unknown_module_problem;
use crate::ui::{self, ExitKind, OutputFormat};
use suil_base::core::{PlainValue, Problem, Problems};

/// The folder for written schemas, relative to the workspace.
const FOLDER: &str = ".suil/schema";

/// Print JSON Schemas and editor settings for the data files
///
/// With the schemas, your editor completes, explains and checks the data files.
#[derive(clap::Args, Debug)]
#[command(after_help = "\
Write the schemas to .suil/schema/, where `suil validate` keeps them up to date:
  suil schema --write
Make the editor use them, and know the tags:
  suil schema --editor vscode > .vscode/settings.json")]
pub struct SchemaExportOptions {
    /// Print the schema of this module's config, with defaults, instead
    #[arg(value_name = "MODULE", conflicts_with_all = ["file", "editor", "write"])]
    pub module: Option<String>,
    /// The kind of file to print the schema of
    #[arg(long = "for", value_name = "FILES", value_enum, default_value_t)]
    pub file: WorkspaceFileKind,
    /// Print the settings of this editor
    #[arg(long, value_name = "EDITOR", value_enum, conflicts_with_all = ["file", "write"])]
    pub editor: Option<EditorKind>,
    /// Write the schemas of all files into .suil/schema/
    #[arg(long, conflicts_with = "file")]
    pub write: bool,
}

/// Prints or writes schemas, or prints the settings of an editor.
pub fn export_schemas(options: &SchemaExportOptions, context: &CliContext) -> CliResult {
    let loaded = context.load_workspace()?;
    if let Some(editor) = options.editor {
        match (editor, context.output) {
            (EditorKind::Vscode, output) => {
                ui::print_document(output, &editor_settings::build_settings(&loaded.workspace))?
            }
            (editor, OutputFormat::Text) => ui::print_stdout(&editor.text(&loaded.workspace))?,
            (_, output) => ui::print_document(output, &editor_settings::build_settings(&loaded.workspace))?,
        }
        return Ok(ExitKind::Done);
    }
    if options.write {
        let written = editor_files::write_schemas(&loaded)?;
        let text = || written.iter().map(|path| format!("{path}\n")).collect();
        let value = || PlainValue::from_iter([("files", written.iter().map(PlainValue::from).collect::<PlainValue>())]);
        ui::print_result(context.output, text, value)?;
        return Ok(ExitKind::Done);
    }
    let schema = match &options.module {
        Some(name) => {
            let module = loaded.modules.get(name).ok_or_else(|| unknown_module_problem(name, &loaded.modules))?;
            module.json_schema()?.map(file_schemas::add_title(&format!("the config of module {name}"))).ok_or_else(
                || Problem::new(format!("module `{name}` has no schema")).help("declare one in its code/config.star"),
            )?
        }
        None => options.file.schema(&loaded)?,
    };
    ui::print_document(context.output, &schema).map_err(Problems::from)?;
    Ok(ExitKind::Done)
}

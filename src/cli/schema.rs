//! `suil schema`.

use crate::commands::{
    CliContext, CliResult,
    export_schemas::{self, EditorKind, SchemaExportOptions, WorkspaceFileKind},
};

/// Print the JSON Schema of the data files, or the editor settings that use it
///
/// Editors complete, explain and check data files with it.
#[derive(clap::Args, Debug)]
#[command(after_help = "\
Write the schemas to .suil/schema/, and again after a module changed:
  suil schema --write
Make the editor use them, and know the tags:
  suil schema --editor vscode > .vscode/settings.json")]
pub struct Args {
    /// Print the schema of this module's config, with defaults, instead
    #[arg(value_name = "MODULE", conflicts_with_all = ["file", "editor", "write"])]
    module: Option<String>,
    /// The kind of file to print the schema of
    #[arg(long = "for", value_name = "FILES", value_enum, default_value_t)]
    file: WorkspaceFileKind,
    /// Print the settings of this editor
    #[arg(long, value_name = "EDITOR", value_enum, conflicts_with_all = ["file", "write"])]
    editor: Option<EditorKind>,
    /// Write the schemas of all files into .suil/schema/
    #[arg(long, conflicts_with = "file")]
    write: bool,
}

pub fn run(args: Args, context: &CliContext) -> CliResult {
    let Args { module, file, editor, write } = args;
    export_schemas::export_schemas(&SchemaExportOptions { module, file, editor, write }, context)
}

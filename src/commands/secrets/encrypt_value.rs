//! The encryption of one value for the data files.

use super::random_password::generate_password;
use crate::commands::CliResult;
use crate::commands::read_stdin::read_stdin;
use crate::project::workspace::recipient_lists::{RecipientLists, has_several_lists};
use crate::project::{CliContext, Settings};
use crate::ui::{self, ExitKind};
use std::path::{Path, PathBuf};
use suil_base::core::{Mask, PlainValue, Problem, Problems};
use suil_base::data::secret::{self, Recipients};
use suil_hosts::catalogue::Workspace;
use zeroize::Zeroizing;

/// Encrypt a value for the data files
///
/// Without a value, asks for it and does not show it.
#[derive(clap::Args, Debug)]
#[command(after_help = "\
A value given as an argument is visible in the process list while suil runs, and stays in the history of your \
shell. Prefer the prompt, or --from-stdin, which takes every byte as it is, including a final newline:
  printf %s \"$password\" | suil encrypt --from-stdin")]
pub struct EncryptValueOptions {
    /// The value
    #[arg(value_name = "VALUE", conflicts_with = "from_stdin")]
    value: Option<String>,
    /// Read the value from stdin, byte for byte
    #[arg(long)]
    from_stdin: bool,
    /// Encrypt a new random password of 32 letters and digits, without showing it
    #[arg(long, conflicts_with_all = ["value", "from_stdin"])]
    generate: bool,
    /// Encrypt for the recipients of this data file; needed if environments have their own recipients
    #[arg(long, value_name = "FILE")]
    file: Option<PathBuf>,
}

/// Prints the value encrypted. Without a value, generates it, reads it from stdin, or asks for it.
pub fn encrypt_value(options: EncryptValueOptions, context: &CliContext) -> CliResult {
    let (settings, workspace) = read_settings_and_workspace(context)?;
    let recipients = choose_recipients(&settings, workspace.as_ref(), options.file.as_deref())?;
    if let Ok(Some(keys)) = settings.keys()
        && !keys.recipients().names().iter().any(|own| recipients.names().contains(own))
    {
        let warning = Problem::warning("your own key is not a recipient, so you cannot decrypt this value");
        ui::print_warnings(&[warning.help("add your public key to `recipients` in data/common.yaml")], &Mask::new());
    }

    let plaintext = match options.value {
        Some(value) => Zeroizing::new(value.into_bytes()),
        None if options.generate => generate_password()?,
        None if options.from_stdin => read_stdin()?,
        None => {
            let instead = "pipe the value in with `--from-stdin`";
            Zeroizing::new(ui::prompt::read_secret("Value", instead)?.as_bytes().to_vec())
        }
    };
    let marker = secret::encrypt(&plaintext, &recipients)?.marker();

    // Editors underline a pasted secret without quotes. A script may add its own quotes.
    let quote = if ui::terminal_width().is_some() { "\"" } else { "" };
    ui::print_result(
        context.output,
        || format!("{quote}{marker}{quote}\n"),
        || PlainValue::from_iter([("value", PlainValue::from(&marker))]),
    )
    .map_err(Problems::from)?;
    Ok(ExitKind::Done)
}

fn choose_recipients(
    settings: &Settings,
    workspace: Option<&Workspace>,
    file: Option<&Path>,
) -> Result<Recipients, Problem> {
    let Some(workspace) = workspace.filter(|workspace| has_several_lists(workspace)) else {
        return settings.recipients(workspace);
    };
    let Some(file) = file else {
        return Err(Problem::usage("the recipients depend on the file that gets this secret")
            .help("name that file with `--file FILE`, or write the secret with `suil edit FILE`"));
    };

    // A misspelt path would count as a shared file.
    let path = locate_in_workspace(workspace, file)?;
    workspace.root().join(&path).metadata().map_err(|error| Problem::io("find", file, &error))?;
    Ok(RecipientLists::read(settings, workspace)?.of_file(workspace, &path, "")?.clone())
}

/// The path from the workspace of a file, which the user has named from the current folder or from the workspace.
pub(super) fn locate_in_workspace(workspace: &Workspace, file: &Path) -> Result<PathBuf, Problem> {
    let from_root = workspace.root().join(file);
    let path = if !file.exists() && from_root.exists() { &from_root } else { file };

    let folder = path.parent().filter(|folder| !folder.as_os_str().is_empty()).unwrap_or(Path::new("."));
    let real = folder.canonicalize().map_err(|error| Problem::io("find the folder of", file, &error))?;
    let real = real.join(path.file_name().unwrap_or_default());

    // The folder may be a symlink that leads out of the workspace.
    let root = workspace.root().canonicalize().map_err(|error| Problem::io("find", workspace.root(), &error))?;
    Ok(real.strip_prefix(root).unwrap_or(file).to_owned())
}

/// Reads the settings, and opens the workspace if there is one. Values can be encrypted outside of a workspace too.
pub fn read_settings_and_workspace(context: &CliContext) -> Result<(Settings, Option<Workspace>), Problems> {
    match (context.find_workspace_root(), &context.workspace) {
        (Ok(root), _) => Ok((context.settings(&root)?, Some(Workspace::open(&root)?))),
        (Err(problems), Some(_)) => Err(problems),
        (Err(_), None) => Ok((Settings::from_environment(), None)),
    }
}

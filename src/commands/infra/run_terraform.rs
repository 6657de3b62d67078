//! Runs Terraform in the output folder of a layer.

use super::render_current_layer::{CurrentLayer, render_current_layer};
use super::render_layers::{TerraformInitPolicy, init_layer, user_folder};
use crate::commands::{CliContext, CliResult};
use crate::ui::{self, ExitKind};
use std::ffi::OsString;
use suil_base::core::{Problems, problem::ProblemKind};
use suil_terraform::driver::{find_command, to_exit_code};
use suil_terraform::layer::{LayerSettingsReader, RenderedLayer};

/// Renders the layer of the current folder and replaces this process with Terraform.
pub fn run_terraform(
    arguments: &[OsString],
    init: TerraformInitPolicy,
    allow_outside: bool,
    context: &CliContext,
) -> CliResult {
    let CurrentLayer { rendered, tool, settings, mask } = match render_current_layer(allow_outside, true, context)? {
        Ok(here) => here,
        Err(exit) => return Ok(exit),
    };
    let RenderedLayer { layer, refused, .. } = rendered;
    if init.requires_init(&layer) && (init == TerraformInitPolicy::Always || needs_init(arguments)) {
        let at = user_folder(&settings, &layer, "init")?;
        let (exit, problems) = init_layer(&tool, &layer, refused, || tool.run_to_stderr(&at, &["init"]));
        if exit != ExitKind::Done {
            // Terraform has printed its own error. Its exit code is kept.
            let failed = ui::print_problems(&problems, &mask);
            return Ok(if exit == ExitKind::Failed { failed } else { exit });
        }
    } else {
        let refused: Problems = refused.into_iter().map(|problem| problem.kind(ProblemKind::Warning)).collect();
        ui::print_warnings(&refused, &mask);
    }
    let at = match find_command(arguments).0 {
        "" | "version" | "fmt" => user_folder(&LayerSettingsReader::default(), &layer, "")?,
        command => user_folder(&settings, &layer, command)?,
    };
    let status = tool.exec(&at, arguments)?;
    Ok(if status.success() { ExitKind::Done } else { ExitKind::Other(to_exit_code(status)) })
}

/// Returns false for `init` itself and for commands that work in a folder without `terraform init`.
fn needs_init(arguments: &[OsString]) -> bool {
    let is_help = |word: &OsString| ["-help", "--help", "-h", "-version", "--version", "-v"].iter().any(|w| word == w);
    !["", "init", "version", "fmt"].contains(&find_command(arguments).0) && !arguments.iter().any(is_help)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn words(line: &str) -> Vec<OsString> {
        line.split(' ').map(OsString::from).collect()
    }

    #[test]
    fn only_what_works_in_a_folder_that_was_initialised_initialises_it() {
        for (line, due) in [
            ("plan -out=x", true),
            ("-no-color plan", true),
            ("init -upgrade", false),
            ("plan -help", false),
            ("-version", false),
            ("version -json", false),
            ("fmt", false),
        ] {
            assert_eq!(needs_init(&words(line)), due, "{line}");
        }
        assert!(!needs_init(&[]));
    }
}

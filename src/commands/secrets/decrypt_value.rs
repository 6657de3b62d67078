//! The decryption of one value of the data files.

use super::encrypt_value::read_settings_and_workspace;
use crate::commands::CliResult;
use crate::commands::read_stdin::read_stdin;
use crate::project::CliContext;
use crate::ui::{self, ExitKind, OutputFormat};
use suil_base::core::{Problem, Problems};
use suil_base::data::{
    Ciphertext,
    secret::{self, DecryptFailure},
};

/// Decrypt a value of the data files
#[derive(clap::Args, Debug)]
#[command(after_help = "On a terminal a newline is added; a pipe gets exactly the bytes that were encrypted.")]
pub struct DecryptValueOptions {
    /// The value: !ENC[…]
    #[arg(value_name = "VALUE", required_unless_present = "from_stdin", conflicts_with = "from_stdin")]
    value: Option<String>,
    /// Read the value from stdin
    #[arg(long)]
    from_stdin: bool,
}

/// Prints the plaintext of `value`, or of the value on stdin if it is `None`.
pub fn decrypt_value(options: DecryptValueOptions, context: &CliContext) -> CliResult {
    let (settings, _) = read_settings_and_workspace(context)?;
    let marker = match options.value {
        Some(value) => value,
        None => String::from_utf8_lossy(&read_stdin()?).into_owned(),
    };
    let cipher = Ciphertext::parse(&marker).map_err(|found| {
        Problem::usage("this is not an encrypted value").expected(format!("expected `!ENC[<base64>]`, found {found}"))
    })?;
    let keys = settings.keys()?.ok_or_else(|| secret::explain_missing_key("the value"))?;
    let plaintext = secret::decrypt(&cipher, &keys).map_err(|failure| match failure {
        DecryptFailure::NoMatchingKey => Problem::new("the value is encrypted for another key")
            .expected(format!("expected one of the identities from `{}` to decrypt it", keys.origin()))
            .note(format!("tried the identities of {}", keys.recipients().names().join(", "))),
        DecryptFailure::Damaged => Problem::new("the value is a damaged ciphertext")
            .expected("expected a complete age file in base64: it is truncated or was changed"),
    })?;
    if context.output != OutputFormat::Text {
        ui::output::print_plaintext(context.output, plaintext.as_bytes())?;
        return Ok(ExitKind::Done);
    }
    ui::print_stdout_bytes(plaintext.as_bytes()).map_err(Problems::from)?;
    if ui::terminal_width().is_some() && !plaintext.as_bytes().ends_with(b"\n") {
        ui::print_stdout("\n").map_err(Problems::from)?;
    }
    Ok(ExitKind::Done)
}

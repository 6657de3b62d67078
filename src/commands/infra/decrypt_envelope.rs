//! Decrypts a value from the variables of layers.

use super::encrypt_envelope::parse_stdin_text;
use crate::commands::CliResult;
use crate::commands::read_stdin::read_stdin;
use crate::project::CliContext;
use crate::project::stacks::envelope_keys;
use crate::ui::{self, ExitKind, OutputFormat};
use suil_base::core::Problems;
use suil_terraform::layer::envelope::{is_age_marker, is_envelope};
use zeroize::Zeroizing;

/// Decrypt a string of the variable files of stacks
///
/// Without a string, reads stdin. Text that is not an encrypted value is printed unchanged, and no key is needed for
/// it.
#[derive(clap::Args, Debug)]
#[command(after_help = "\
On a terminal a newline is added; a pipe gets exactly the bytes that were encrypted. age markers, !ENC[…], are \
decrypted with SUIL_AGE_KEY. The default of --private-key-path is STACKS_PRIVATE_KEY_PATH.")]
pub struct DecryptEnvelopeOptions {
    /// Try these private keys in turn, comma separated
    #[arg(long, value_name = "FILES")]
    private_key_path: Option<String>,
    /// The string: ENC[…]
    #[arg(value_name = "STRING")]
    string: Option<String>,
}

/// Prints the decrypted value of `string`, or of stdin if it is `None`.
pub fn decrypt_envelope(options: DecryptEnvelopeOptions, context: &CliContext) -> CliResult {
    let string = match options.string {
        Some(string) => Zeroizing::new(string),
        None => parse_stdin_text(read_stdin()?)?,
    };
    // A newline after an envelope comes from the shell.
    let envelope = string.trim();
    let plain = match is_envelope(envelope) || is_age_marker(envelope) {
        true => {
            let keys = envelope_keys::read_private_keys(context, options.private_key_path.as_deref())?;
            keys.open(envelope).map_err(|refusal| refusal.problem("the string"))?
        }
        false => string,
    };
    if context.output != OutputFormat::Text {
        ui::output::print_plaintext(context.output, plain.as_bytes())?;
        return Ok(ExitKind::Done);
    }
    ui::print_stdout_bytes(plain.as_bytes()).map_err(Problems::from)?;
    if ui::terminal_width().is_some() && !plain.ends_with('\n') {
        ui::print_stdout("\n").map_err(Problems::from)?;
    }
    Ok(ExitKind::Done)
}

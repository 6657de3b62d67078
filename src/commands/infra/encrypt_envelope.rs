//! Encrypts a string for the variables of layers.

use crate::commands::CliResult;
use crate::commands::read_stdin::read_stdin;
use crate::project::CliContext;
use crate::project::stacks::envelope_keys;
use crate::ui::{self, ExitKind};
use std::io::IsTerminal;
use suil_base::core::{PlainValue, Problem, Problems};
use suil_terraform::layer::envelope::seal_envelope;
use zeroize::Zeroizing;

/// Encrypt a string for the variable files of stacks
///
/// Without a string, reads stdin; on a terminal, asks for the string and does not show it.
#[derive(clap::Args, Debug)]
#[command(after_help = "\
A string given as an argument is visible in the process list while suil runs, and stays in the history of your \
shell. Prefer the prompt, or stdin, which is read byte for byte, including a final newline:
  printf %s \"$password\" | suil infra encrypt --public-key-path public.pem
The default of --public-key-path is STACKS_PUBLIC_KEY_PATH.")]
pub struct EncryptEnvelopeOptions {
    /// Encrypt for this public key
    #[arg(long, value_name = "FILE")]
    public_key_path: Option<String>,
    /// Read the string from stdin, even on a terminal
    #[arg(long)]
    from_stdin: bool,
    /// The string; it may be empty
    #[arg(value_name = "STRING", conflicts_with = "from_stdin")]
    string: Option<String>,
}

/// Encrypts `string` and prints the envelope. Without a string, suil reads stdin, or asks if that is a terminal and
/// `from_stdin` is not set.
pub fn encrypt_envelope(options: EncryptEnvelopeOptions, context: &CliContext) -> CliResult {
    let public = envelope_keys::read_public_key(options.public_key_path.as_deref())?;
    let text = match options.string {
        Some(string) => Zeroizing::new(string),
        None if options.from_stdin || !std::io::stdin().is_terminal() => parse_stdin_text(read_stdin()?)?,
        None => ui::prompt::read_secret("String", "pipe it in with `--from-stdin`")?,
    };
    let envelope = seal_envelope(&public, &text)?;
    ui::print_result(
        context.output,
        || format!("{envelope}\n"),
        || PlainValue::from_iter([("value", PlainValue::from(&envelope))]),
    )
    .map_err(Problems::from)?;
    Ok(ExitKind::Done)
}

/// Returns the text from stdin. Empty input is refused, because it usually means that a pipe failed.
pub fn parse_stdin_text(bytes: Zeroizing<Vec<u8>>) -> Result<Zeroizing<String>, Problem> {
    if bytes.is_empty() {
        return Err(Problem::new("stdin is empty").help("for an empty string, give `''` as the argument"));
    }
    let text = std::str::from_utf8(&bytes);
    let text = text.map_err(|_| Problem::new("stdin is not UTF-8").help("encode it, for example as base64"))?;
    Ok(Zeroizing::new(text.to_owned()))
}

//! `suil infra rekey`.

use crate::commands::{
    CliContext, CliResult,
    infra::rekey_layers::{self, RekeyLayersOptions},
};
use std::path::PathBuf;

/// Encrypt all secrets of layers again, for a new public key
#[derive(clap::Args, Debug)]
#[command(after_help = "\
If one secret cannot be decrypted, nothing is written. Only encrypted values change; every other byte stays as it \
is. The private keys are those of --private-key-path, else of STACKS_PRIVATE_KEY_PATH; the public key is that of \
--public-key-path, else of STACKS_PUBLIC_KEY_PATH. Output folders, hidden folders and links are skipped. The old private \
key still decrypts old copies of the files: change the secrets themselves.")]
pub struct Args {
    /// Rekey the *.tfvars and *.tfvars.jinja below this folder, the root of the tree
    #[arg(value_name = "DIR", default_value = ".")]
    folder: PathBuf,
    /// Encrypt for this public key
    #[arg(long, value_name = "FILE")]
    public_key_path: Option<String>,
    /// Decrypt with these private keys, comma separated
    #[arg(long, value_name = "FILES")]
    private_key_path: Option<String>,
    /// Only show what would be written
    #[arg(long)]
    dry_run: bool,
    /// Continue even if none of your private keys matches the public key
    #[arg(long)]
    force: bool,
}

pub fn run(args: Args, context: &CliContext) -> CliResult {
    let Args { folder, public_key_path, private_key_path, dry_run, force } = args;
    let options = RekeyLayersOptions { folder, public_key_path, private_key_path, dry_run, force };
    rekey_layers::rekey_layers(&options, context)
}

//! Generates a pair of RSA keys for the secrets of layers.

use crate::commands::CliResult;
use crate::project::CliContext;
use crate::project::stacks::envelope_keys;
use crate::ui::{self, ExitKind};
use std::path::{Path, PathBuf};
use suil_base::core::{Mask, PlainValue, Problem, Problems, file, problem::ProblemKind};
use suil_base::git::GitRepository;
use suil_terraform::layer::envelope::{SIZES, generate_key_pair};
use zeroize::Zeroizing;

/// Create a pair of RSA keys for the secrets of stacks
///
/// Encrypting needs only the public key, decrypting needs the private one. Existing files are not overwritten.
#[derive(clap::Args, Debug)]
#[command(after_help = "\
Everyone who plans these stacks needs the private key: keep it out of the repository. The public key is not secret.
With --passphrase, suil reads SUIL_KEY_PASSPHRASE, or asks for a passphrase.")]
pub struct GenerateKeyFilesOptions {
    /// Write the private key here, mode 0600
    #[arg(long, value_name = "FILE", default_value = "private.pem", visible_alias = "private")]
    private_key_path: PathBuf,
    /// Write the public key here
    #[arg(long, value_name = "FILE", default_value = "public.pem", visible_alias = "public")]
    public_key_path: PathBuf,
    /// The size of the keys, in bits
    #[arg(long, value_name = "BITS", default_value = "3072", value_parser = clap::builder::PossibleValuesParser::new(SIZE_NAMES))]
    bits: String,
    /// Encrypt the private key with a passphrase
    #[arg(long)]
    passphrase: bool,
}

/// [`SIZES`] as words of the command line.
const SIZE_NAMES: [&str; SIZES.len()] = ["2048", "3072", "4096", "8192"];

/// Writes a new private key and its public key. Existing files are not overwritten. With `passphrase`, the private
/// key is encrypted with a passphrase.
pub fn generate_key_files(options: &GenerateKeyFilesOptions, context: &CliContext) -> CliResult {
    let (private, public) = (options.private_key_path.as_path(), options.public_key_path.as_path());
    let bits: u32 = options.bits.parse().unwrap_or_default();
    if private == public {
        return Err(Problem::usage("the private and the public key need different files").into());
    }
    let taken: Problems =
        [private, public].into_iter().filter(|path| path.symlink_metadata().is_ok()).map(file_exists_problem).collect();
    if !taken.is_empty() {
        return Err(taken);
    }
    let passphrase = if options.passphrase { Some(ask_passphrase(context)?) } else { None };
    let pair = generate_key_pair(bits, passphrase.as_deref().map(String::as_str))?;
    create_key_file(private, pair.private.as_bytes(), 0o600)?;
    create_key_file(public, pair.public.as_bytes(), 0o644).inspect_err(|_| {
        // A private key without its public key is useless, and would block the next attempt.
        let _ = std::fs::remove_file(private);
    })?;
    let text = || {
        let under = if options.passphrase { ", with a passphrase" } else { "" };
        format!(
            "private key: {}, {bits} bits{under}\npublic key:  {}\nfingerprint: {}\n",
            private.display(),
            public.display(),
            pair.fingerprint
        )
    };
    let value = || {
        PlainValue::from_iter([
            ("private_key", PlainValue::from(private.display().to_string())),
            ("public_key", PlainValue::from(public.display().to_string())),
            ("bits", PlainValue::Int(i64::from(bits))),
            ("passphrase", PlainValue::from(options.passphrase)),
            ("fingerprint", PlainValue::from(&pair.fingerprint)),
        ])
    };
    ui::print_result(context.output, text, value).map_err(Problems::from)?;

    ui::print_warnings(keep_out_of_git(private).err().as_slice(), &Mask::new());
    Ok(ExitKind::Done)
}

/// Adds a private key to the `.gitignore` beside it, if git would take the key.
fn keep_out_of_git(private: &Path) -> Result<(), Problem> {
    let folder = private.parent().filter(|folder| *folder != Path::new("")).unwrap_or(Path::new("."));
    let (Ok(git), Some(name)) = (GitRepository::find(folder), private.file_name().and_then(|name| name.to_str()))
    else {
        return Ok(());
    };
    let warn = |problem: Problem| problem.kind(ProblemKind::Warning).help("keep the private key out of git");
    if !git.ignored(&[name].into()).map_err(warn)?.is_empty() {
        return Ok(());
    }

    let path = folder.join(".gitignore");
    let old = match file::read(&path) {
        Err(error) if error.kind() == std::io::ErrorKind::NotFound => Vec::new(),
        read => read.map_err(|error| warn(Problem::io("read", &path, &error)))?,
    };
    let separator = if old.is_empty() || old.ends_with(b"\n") { "" } else { "\n" };
    let pattern: String =
        name.chars().flat_map(|c| "*?[\\ ".contains(c).then_some('\\').into_iter().chain([c])).collect();

    file::write(&path, &[old, format!("{separator}/{pattern}\n").into_bytes()].concat(), 0o644).map_err(warn)?;
    ui::print_stderr(&format!("added {name} to {}\n", path.strip_prefix(".").unwrap_or(&path).display()));
    Ok(())
}

fn ask_passphrase(context: &CliContext) -> Result<Zeroizing<String>, Problems> {
    if let Some(passphrase) = envelope_keys::read_settings(context)?.key_passphrase {
        return Ok(passphrase);
    }
    let instead = "set SUIL_KEY_PASSPHRASE";
    let first = ui::prompt::read_secret("Passphrase", instead)?;
    if first.is_empty() {
        return Err(Problem::new("the passphrase is empty").help("without `--passphrase` the key has none").into());
    }
    match *ui::prompt::read_secret("Passphrase again", instead)? == *first {
        true => Ok(first),
        false => Err(Problem::new("the two passphrases differ").note("nothing was written").into()),
    }
}

fn create_key_file(path: &Path, bytes: &[u8], mode: u32) -> Result<(), Problem> {
    file::create_new(path, bytes, mode).map_err(|error| match error.kind() {
        std::io::ErrorKind::AlreadyExists => file_exists_problem(path),
        _ => Problem::io("write", path, &error),
    })
}

fn file_exists_problem(path: &Path) -> Problem {
    Problem::new(format!("`{}` already exists", path.display()))
        .kind(ProblemKind::Refused)
        .note("only the same key decrypts what was encrypted for it, so suil overwrites no key")
        .help("name another file, or move this one")
}

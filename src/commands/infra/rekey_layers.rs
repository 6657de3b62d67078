//! Encrypts all secrets of layers again, for another public key.

use crate::commands::CliResult;
use crate::commands::secret_update::begin_secret_update;
use crate::project::CliContext;
use crate::project::settings::read_variable;
use crate::project::stacks::envelope_keys;
use crate::ui::{self, ExitKind};
use std::fs;
use std::path::{Path, PathBuf};
use suil_base::core::plural::format_count;
use suil_base::core::{
    OrderBy, PlainValue, Problem, Problems,
    atomic_update::FileUpdate,
    file,
    problem::{self, ProblemKind},
};
use suil_base::data::yaml::is_variable_file;
use suil_terraform::layer::envelope::{EnvelopeFile, EnvelopeKeys, RsaPublicKey};

/// Encrypt the secrets of stacks again, for a new public key
#[derive(clap::Args, Debug)]
#[command(after_help = "\
If any secret cannot be decrypted, nothing is written. Only the encrypted values in the files change. Output \
folders, hidden folders and links are skipped. The keys default to STACKS_PRIVATE_KEY_PATH and \
STACKS_PUBLIC_KEY_PATH.

The old private key can still decrypt old copies of the files, so change the secrets themselves too.")]
pub struct RekeyLayersOptions {
    /// Rekey the variable files below this folder, the root of the tree
    #[arg(value_name = "DIR", default_value = ".")]
    pub folder: PathBuf,
    /// Encrypt for this public key
    #[arg(long, value_name = "FILE")]
    pub public_key_path: Option<String>,
    /// Decrypt with these private keys, comma separated
    #[arg(long, value_name = "FILES")]
    pub private_key_path: Option<String>,
    /// Only show what would be written
    #[arg(long)]
    pub dry_run: bool,
    /// Continue even if none of your private keys matches the public key
    #[arg(long)]
    pub force: bool,
}

/// A file and its decrypted secrets.
struct RekeyedLayerFile {
    shown: PathBuf,
    path: PathBuf,
    bytes: Vec<u8>,
    opened: EnvelopeFile,
}

/// Encrypts all secrets of a tree again and prints the files. If a secret cannot be decrypted, nothing is written.
pub fn rekey_layers(options: &RekeyLayersOptions, context: &CliContext) -> CliResult {
    let public = envelope_keys::read_public_key(options.public_key_path.as_deref())?;
    let keys = envelope_keys::read_private_keys(context, options.private_key_path.as_deref())?;
    if !options.folder.is_dir() {
        return Err(Problem::usage(format!("`{}` is not a folder", options.folder.display())).into());
    }
    // An interrupted update is finished or undone before any file is read.
    let swap = if options.dry_run { None } else { Some(begin_secret_update(&options.folder)?) };
    if !options.force {
        check_own_private_key(&keys, &public)?;
    }
    let files = open_variable_files(&options.folder, &keys)?;
    if let Some(swap) = swap {
        swap.write(&encrypt_variable_files(&files, &public)?)?;
    }
    print_variable_files(options.dry_run, &files, &public, context)?;
    Ok(ExitKind::Done)
}

/// Checks that a private key fits the public key. Otherwise the user could not decrypt the secrets any more.
fn check_own_private_key(keys: &EnvelopeKeys, public: &RsaPublicKey) -> Result<(), Problem> {
    match keys.has_key_for(public)? {
        true => Ok(()),
        false => Err(Problem::new("you would lock yourself out: none of your private keys matches the public key")
            .kind(ProblemKind::Refused)
            .note(format!("the public key is {}", public.fingerprint()))
            .help("list the new private key after the old one, too, or continue with `--force`")),
    }
}

/// Decrypts every envelope of the tree.
fn open_variable_files(folder: &Path, keys: &EnvelopeKeys) -> Result<Vec<RekeyedLayerFile>, Problems> {
    let mut paths = Vec::new();
    let mut problems = Problems::new();
    find_variable_files(folder, &read_output_folder_name(), &mut paths, &mut problems);
    let mut files = Vec::new();
    for path in paths {
        let shown = path.strip_prefix(".").unwrap_or(&path).to_path_buf();
        let text = match file::read_text(&path) {
            Ok(text) => text,
            Err(error) => {
                problems.push(Problem::io("read", &shown, &error));
                continue;
            }
        };
        if !text.contains("ENC[") {
            continue;
        }
        let bytes = text.clone().into_bytes();
        match EnvelopeFile::read(&shown, text, keys) {
            Ok(opened) if opened.count() > 0 => files.push(RekeyedLayerFile { shown, path, bytes, opened }),
            Ok(_) => {}
            Err(more) => problems.extend(more),
        }
    }
    problem::sort(&mut problems);
    if problems.is_empty() { Ok(files) } else { Err(problems) }
}

/// Returns the name of output folders.
fn read_output_folder_name() -> String {
    let set = read_variable("STACKS_OUTPUT_DIR");
    let name = set.as_deref().and_then(|set| Path::new(set).file_name()?.to_str());
    name.unwrap_or("stacks.out").to_owned()
}

/// Finds the variable files and their templates below `folder`, sorted by name.
fn find_variable_files(folder: &Path, output: &str, paths: &mut Vec<PathBuf>, problems: &mut Problems) {
    let entries = fs::read_dir(folder).and_then(|entries| entries.collect::<Result<Vec<_>, _>>());
    let mut entries = match entries {
        Ok(entries) => entries,
        Err(error) => {
            problems.push(Problem::io("read folder", folder, &error));
            return;
        }
    };
    entries.order_by_key(fs::DirEntry::file_name);
    for entry in entries {
        let (name, Ok(kind)) = (entry.file_name(), entry.file_type()) else { continue };
        let name = name.to_string_lossy();
        if kind.is_dir() && !name.starts_with('.') && name != output {
            find_variable_files(&entry.path(), output, paths, problems);
        } else if kind.is_file() && is_variable_file(&name) {
            paths.push(entry.path());
        }
    }
}

fn encrypt_variable_files(files: &[RekeyedLayerFile], public: &RsaPublicKey) -> Result<Vec<FileUpdate>, Problem> {
    let change = |file: &RekeyedLayerFile| {
        Ok(FileUpdate {
            shown: file.shown.clone(),
            path: file.path.clone(),
            old: file.bytes.clone(),
            new: file.opened.seal(&file.shown, public)?.into_bytes(),
        })
    };
    files.iter().map(change).collect()
}

fn print_variable_files(
    dry_run: bool,
    files: &[RekeyedLayerFile],
    public: &RsaPublicKey,
    context: &CliContext,
) -> Result<(), Problem> {
    let all: usize = files.iter().map(|file| file.opened.count()).sum();
    let text = || {
        let line = |file: &RekeyedLayerFile| {
            format!("{}: {}\n", file.shown.display(), format_count(file.opened.count(), "secret"))
        };
        let did = if dry_run { "would be encrypted again" } else { "encrypted again" };
        let (secrets, of) = (format_count(all, "secret"), format_count(files.len(), "file"));
        let whom = public.fingerprint();
        files.iter().map(line).collect::<String>() + &format!("{secrets} in {of} {did} for {whom}\n")
    };
    let value = || {
        let file = |file: &RekeyedLayerFile| {
            let path = PlainValue::from(file.shown.display().to_string());
            PlainValue::from_iter([("file", path), ("secrets", PlainValue::Int(file.opened.count() as i64))])
        };
        PlainValue::from_iter([
            ("dry_run", PlainValue::from(dry_run)),
            ("fingerprint", PlainValue::from(public.fingerprint())),
            ("files", files.iter().map(file).collect()),
            ("secrets", PlainValue::Int(all as i64)),
        ])
    };
    ui::print_result(context.output, text, value)
}

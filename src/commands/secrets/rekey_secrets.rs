//! Encrypts all secrets again, for the current recipients.

use crate::commands::CliResult;
use crate::commands::secret_update::begin_secret_update;
use crate::project::workspace::digest_key;
use crate::project::{CliContext, Settings};
use crate::ui::{self, ExitKind};
use std::os::unix::fs::MetadataExt;
use std::path::Path;
use suil_base::core::plural::format_count;
use suil_base::core::{
    Mask, PlainValue, Problem, Problems,
    atomic_update::FileUpdate,
    problem::{self, ProblemKind},
};
use suil_base::data::{
    secret::{self, Recipients, SecretKeys},
    secret_files::DecryptedFile,
};
use suil_hosts::catalogue::{DataFile, Workspace};

/// A data file and its decrypted secrets.
struct RekeyedDataFile {
    source: DataFile,
    bytes: Vec<u8>,
    opened: DecryptedFile,
}

/// Encrypts every secret of the data files for the current recipients. If `dry_run` is set, only prints what would be
/// written. Unless `force` is set, one of the user's keys must be a recipient, and no file may be outside of the
/// workspace.
pub fn rekey_secrets(dry_run: bool, force: bool, context: &CliContext) -> CliResult {
    let root = context.find_workspace_root()?;
    let settings = context.settings(&root)?;
    // An interrupted rekey or edit is completed or undone before anything is read.
    let swap = if dry_run { None } else { Some(begin_secret_update(&root)?) };
    let workspace = Workspace::open(&root)?;
    let recipients = settings.recipients(Some(&workspace))?;
    let keys = require_keys(&settings)?;
    if !force {
        check_own_key(&keys, &recipients)?;
    }
    let files = open_files(&workspace, &keys)?;
    if !force {
        check_inside_workspace(&root, &files)?;
    }
    if let Some(swap) = swap {
        ui::print_warnings(&check_hard_links(&files), &Mask::new());
        swap.write(&encrypt_files(&files, &keys, &recipients)?)?;
    }
    print_files(dry_run, &files, &recipients, context)?;
    Ok(ExitKind::Done)
}

fn require_keys(settings: &Settings) -> Result<SecretKeys, Problem> {
    settings.keys()?.ok_or_else(|| secret::explain_missing_key("the secrets"))
}

/// Checks that one of the user's keys is a recipient, because otherwise they could not open the secrets any more.
fn check_own_key(keys: &SecretKeys, recipients: &Recipients) -> Result<(), Problem> {
    let (mine, all) = (keys.recipients().names(), recipients.names());
    if mine.iter().any(|name| all.contains(name)) {
        return Ok(());
    }
    Err(Problem::new("you would lock yourself out: none of your keys is among the recipients")
        .kind(ProblemKind::Refused)
        .note(format!("your keys belong to {}", mine.join(", ")))
        .help("add one of them to `recipients` in data/common.yaml, or continue with `--force`"))
}

/// Decrypts every secret of every data file.
fn open_files(workspace: &Workspace, keys: &SecretKeys) -> Result<Vec<RekeyedDataFile>, Problems> {
    let mut files = Vec::new();
    let mut problems = Problems::new();
    for (source, bytes) in workspace.secret_sources(&mut problems)? {
        match DecryptedFile::read(&source.shown, &bytes, keys) {
            Ok(opened) if opened.count() > 0 => files.push(RekeyedDataFile { source, bytes, opened }),
            Ok(_) => {}
            Err(more) => problems.extend(more),
        }
    }
    problem::sort(&mut problems);
    if problems.is_empty() { Ok(files) } else { Err(problems) }
}

/// Checks that no symlink leads to a file outside of the workspace, whose other readers may have other recipients.
fn check_inside_workspace(root: &Path, files: &[RekeyedDataFile]) -> Result<(), Problems> {
    let root = root.canonicalize().map_err(|e| Problem::io("find", root, &e))?;
    let outside = files.iter().filter(|file| !file.source.path.starts_with(&root));
    let problem = |file: &RekeyedDataFile| {
        Problem::new(format!("`{}` is outside the workspace", file.source.shown.display()))
            .kind(ProblemKind::Refused)
            .note(format!("a symbolic link points to {}", file.source.path.display()))
            .help("rekey it in its own workspace, or continue with `--force`")
    };
    let problems: Problems = outside.map(problem).collect();
    if problems.is_empty() { Ok(()) } else { Err(problems) }
}

/// Returns a warning for each file with several hard links, because the other names keep the old content.
fn check_hard_links(files: &[RekeyedDataFile]) -> Problems {
    let linked = |file: &&RekeyedDataFile| file.source.path.metadata().is_ok_and(|found| found.nlink() > 1);
    let warning = |file: &RekeyedDataFile| {
        Problem::warning(format!("`{}` has another hard link, which keeps the old secrets", format_path(file)))
            .note("suil writes a new file, and the other hard links still point to the old one")
    };
    files.iter().filter(linked).map(warning).collect()
}

fn format_path(file: &RekeyedDataFile) -> String {
    file.source.shown.display().to_string()
}

fn encrypt_files(
    files: &[RekeyedDataFile],
    keys: &SecretKeys,
    recipients: &Recipients,
) -> Result<Vec<FileUpdate>, Problem> {
    let change = |file: &RekeyedDataFile| {
        Ok(FileUpdate {
            shown: file.source.shown.clone(),
            path: file.source.path.clone(),
            old: file.bytes.clone(),
            new: match file.source.shown == Path::new(&digest_key::shown_path()) {
                true => digest_key::rekey(&file.bytes, keys, recipients)?,
                false => file.opened.encrypt_for(&file.source.shown, recipients)?,
            },
        })
    };
    files.iter().map(change).collect()
}

fn print_files(
    dry_run: bool,
    files: &[RekeyedDataFile],
    recipients: &Recipients,
    context: &CliContext,
) -> Result<(), Problem> {
    let names = recipients.names();
    let all: usize = files.iter().map(|file| file.opened.count()).sum();
    let text = || {
        let line = |file: &RekeyedDataFile| {
            format!("{}: {}\n", format_path(file), format_count(file.opened.count(), "secret"))
        };
        let did = if dry_run { "would be encrypted again" } else { "encrypted again" };
        let (secrets, of, whom) =
            (format_count(all, "secret"), format_count(files.len(), "file"), format_count(names.len(), "recipient"));
        files.iter().map(line).collect::<String>() + &format!("{secrets} in {of} {did} for {whom}\n")
    };
    let value = || {
        let file = |file: &RekeyedDataFile| {
            PlainValue::from_iter([
                ("file", PlainValue::from(format_path(file))),
                ("secrets", PlainValue::Int(file.opened.count() as i64)),
            ])
        };
        PlainValue::from_iter([
            ("dry_run", PlainValue::from(dry_run)),
            ("recipients", names.iter().map(PlainValue::from).collect()),
            ("files", files.iter().map(file).collect()),
            ("secrets", PlainValue::Int(all as i64)),
        ])
    };
    ui::print_result(context.output, text, value)
}

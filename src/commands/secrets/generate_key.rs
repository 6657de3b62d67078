//! The user's age key, and its entries in a workspace.

mod recipient_list;

use super::encrypt_value::read_settings_and_workspace;
use crate::commands::CliResult;
use crate::commands::secret_update::begin_secret_update;
use crate::project::CliContext;
use crate::project::settings::{find_default_key_file, read_variable};
use crate::ui::{self, ExitKind};
use std::os::unix::fs::MetadataExt;
use std::path::Path;
use suil_base::core::{Mask, PlainValue, Problem, Problems, atomic_update::FileUpdate, file, shell};
use suil_base::data::secret::SecretKeys;

const COMMON: &str = "data/common.yaml";
const DOTENV: &str = ".env";

/// Create your key for secrets, and add it to the recipients
///
/// The age key goes to the file that SUIL_AGE_KEY_FILE names, or else to ~/.config/suil/age.key. If you have a key, it
/// is used instead. A private key is never overwritten or printed.
///
/// In a workspace, the public key is added to `recipients` in data/common.yaml, and .env gets the path of the key file.
#[derive(clap::Args, Debug)]
pub struct GenerateKeyOptions {
    /// Write this name beside your key in `recipients`
    #[arg(long, value_name = "NAME", value_parser = clap::builder::NonEmptyStringValueParser::new())]
    name: Option<String>,
}

/// Creates the user's key unless it exists. In a workspace, makes it a recipient and names its file in `.env`.
pub fn generate_key(options: &GenerateKeyOptions, context: &CliContext) -> CliResult {
    let (mut settings, workspace) = read_settings_and_workspace(context)?;
    let listed = workspace.as_ref().map(|workspace| settings.list_recipients(workspace)).transpose()?;
    let listed = listed.unwrap_or_default();
    let is_set = settings.age_key.is_some() || settings.age_key_file.is_some();
    if !is_set {
        settings.age_key_file = Some(find_default_key_file()?);
    }
    let key_file = settings.age_key_file.as_deref().filter(|_| settings.age_key.is_none());
    let is_created = key_file.map_or(Ok(false), create_key_file)?;
    let own = settings.keys()?.map(|keys| keys.recipients().names()).unwrap_or_default();
    let recipient = own.iter().find(|key| listed.contains(key)).or(own.first());
    let recipient = recipient.ok_or_else(|| Problem::new("no key is set"))?;
    ui::print_warnings(key_file.and_then(check_key_mode).as_slice(), &Mask::new());

    let origin = key_file.map_or("SUIL_AGE_KEY".to_owned(), shorten_home);
    let mut lines = vec![match is_created {
        true => format!("created your key in {origin}; keep a copy in a safe place"),
        false => format!("found your key in {origin}"),
    }];
    lines.push(format!("public key: {recipient}"));
    let mut changed = Vec::new();
    let mut next = "run `suil keygen` in a workspace to use the key there";
    if let Some(workspace) = &workspace {
        next = "suil encrypt";
        if workspace.recipients().is_some() && listed.contains(recipient) {
            lines.push(format!("it is among the `recipients` in {COMMON} already"));
        } else {
            // A new list hides SUIL_AGE_RECIPIENT, whose keys must stay recipients.
            let kept = listed.iter().filter(|key| workspace.recipients().is_none() && *key != recipient);
            let items: Vec<_> =
                kept.map(|key| (key.as_str(), None)).chain([(recipient.as_str(), options.name.as_deref())]).collect();
            add_recipients(workspace.root(), &items)?;
            lines.push(format!("added it to `recipients` in {COMMON}"));
            changed.push(COMMON);
        }
        if !listed.is_empty() && !listed.contains(recipient) {
            next = "commit data/common.yaml, and ask another recipient to run `suil rekey`";
        }
        if !is_set {
            add_to_dotenv(workspace.root(), &origin)?;
            lines.push(format!("added SUIL_AGE_KEY_FILE to {DOTENV}"));
            changed.push(DOTENV);
        }
    }
    let value = || {
        PlainValue::from_iter([
            ("recipient", PlainValue::from(recipient)),
            ("key_file", PlainValue::from(key_file.map(|path| path.display().to_string()))),
            ("created", PlainValue::from(is_created)),
            ("changed", changed.iter().map(|path| PlainValue::from(*path)).collect()),
        ])
    };
    ui::print_result(context.output, || format!("{}\nnext: {next}\n", lines.join("\n")), value)?;
    Ok(ExitKind::Done)
}

/// Returns false if the file exists.
fn create_key_file(path: &Path) -> Result<bool, Problem> {
    if path.symlink_metadata().is_ok() {
        return Ok(false);
    }
    path.parent().map_or(Ok(()), file::create_private_folder)?;
    match file::create_new(path, SecretKeys::generate_file_text().as_bytes(), 0o600) {
        Ok(()) => Ok(true),
        Err(error) if error.kind() == std::io::ErrorKind::AlreadyExists => Ok(false),
        Err(error) => Err(Problem::io("write", path, &error)),
    }
}

fn shorten_home(path: &Path) -> String {
    let below = read_variable("HOME").and_then(|home| path.strip_prefix(home).ok());
    below.map_or_else(|| path.display().to_string(), |below| format!("~/{}", below.display()))
}

/// Adds public keys, some with a name, to `data/common.yaml`.
fn add_recipients(root: &Path, items: &[(&str, Option<&str>)]) -> Result<(), Problems> {
    let update = begin_secret_update(root)?;
    let failed = |error| Problem::io("read", Path::new(COMMON), &error);
    let path = root.join(COMMON).canonicalize().map_err(failed)?;
    let old = file::read_text(&path).map_err(failed)?;
    let new = items.iter().try_fold(old.clone(), |text, (key, name)| {
        recipient_list::add_recipient(&text, key, *name).ok_or_else(|| {
            Problem::new(format!("cannot add to `recipients` without other changes to {COMMON}"))
                .help("write `recipients` as a list, with one item on each line, then run `suil keygen` again")
        })
    })?;
    update.write(&[FileUpdate { shown: COMMON.into(), path, old: old.into_bytes(), new: new.into_bytes() }])
}

fn add_to_dotenv(root: &Path, key_file: &str) -> Result<(), Problem> {
    let below_home = key_file.trim_start_matches("~/");
    let quote = if shell::quote(below_home) == below_home { "" } else { "\"" };
    file::append_lines(&root.join(DOTENV), &[&format!("SUIL_AGE_KEY_FILE={quote}{key_file}{quote}")], 0o600)
}

/// A warning if other users may read the key file.
fn check_key_mode(path: &Path) -> Option<Problem> {
    let is_open = path.metadata().is_ok_and(|file| file.is_file() && file.mode() & 0o077 != 0);
    let what = format!("other users may read your key in {}", shorten_home(path));
    is_open.then(|| Problem::warning(what).help(format!("chmod 600 {}", shell::quote(&path.to_string_lossy()))))
}

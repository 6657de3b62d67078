//! Reads the settings: from the environment, then from `.env` in the workspace. Only this module reads the environment.

use crate::ui::ColourChoice;
use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use suil_base::core::source_text::strip_byte_order_mark;
use suil_base::core::{FileId, Place, Problem, Problems, nearest::find_nearest, own_variables::SETTINGS};
use suil_base::data::secret::SecretKeys;
use suil_base::git::GitEnvironment;
use suil_terraform::store::StoreServer;
use zeroize::Zeroizing;

/// The settings in the environment and in `.env`. An empty value counts as not set, but one in the environment still
/// hides that in `.env`.
#[derive(Default)]
pub struct Settings {
    /// age identities, one per line.
    pub age_key: Option<Zeroizing<String>>,
    /// A file with age identities. A relative path in `.env` starts at the workspace.
    pub age_key_file: Option<PathBuf>,
    /// Recipients, separated by commas.
    pub age_recipient: Option<String>,
    /// The passphrase for private keys of envelopes.
    pub key_passphrase: Option<Zeroizing<String>>,
    pub sudo_password: Option<Zeroizing<String>>,
    /// The database server for the store of `infra`.
    pub store: Option<StoreServer>,
    /// The token for `suil serve`.
    pub token: Option<Zeroizing<String>>,
    /// The groups whose secrets `suil inventory` reveals, separated by commas.
    pub reveal_groups: Option<String>,
    pub colour: ColourChoice,
}

impl std::fmt::Debug for Settings {
    /// Never prints keys or passwords.
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("Settings")
    }
}

impl Settings {
    /// Reads the settings for the workspace at `root`.
    ///
    /// # Errors
    /// `.env` exists and cannot be read, or has a line that is not an assignment.
    pub fn read(root: &Path) -> Result<Settings, Problems> {
        let dotenv = read_dotenv(root)?;
        let mut settings = Settings::from_dotenv(&dotenv, root);

        // An empty value asks for no key at all.
        let is_given = |name: &str| dotenv.contains_key(name) || read_secret_variable(name).is_some();
        if settings.age_key.is_none() && !is_given("SUIL_AGE_KEY_FILE") {
            settings.age_key_file = settings.find_listed_default_key(root);
        }
        Ok(settings)
    }

    /// The key of `suil keygen`, if this workspace lists it. In another workspace, every secret would be an error with it.
    fn find_listed_default_key(&self, root: &Path) -> Option<PathBuf> {
        let path = find_default_key_file().ok()?;
        let text = Zeroizing::new(std::fs::read_to_string(&path).ok()?);
        let public_keys = SecretKeys::parse(strip_byte_order_mark(&text), "").ok()?.recipients().names();

        let common = std::fs::read_to_string(root.join("data/common.yaml")).ok()?;
        let lists = [Some(&common), self.age_recipient.as_ref()];
        lists.into_iter().flatten().any(|list| public_keys.iter().any(|key| list.contains(key))).then_some(path)
    }

    /// Reads only the settings in the environment.
    pub fn from_environment() -> Settings {
        Settings::from_dotenv(&BTreeMap::new(), Path::new("."))
    }

    fn from_dotenv(file: &BTreeMap<String, Zeroizing<String>>, root: &Path) -> Settings {
        let get = |name: &str| read_secret_variable(name).or_else(|| file.get(name).cloned()).filter(|v| !v.is_empty());
        let key_file = match read_secret_variable("SUIL_AGE_KEY_FILE") {
            Some(path) => Some(path).filter(|p| !p.is_empty()).map(|p| expand_home(&p)),
            None => file.get("SUIL_AGE_KEY_FILE").filter(|p| !p.is_empty()).map(|p| root.join(expand_home(p))),
        };
        Settings {
            age_key: get("SUIL_AGE_KEY"),
            age_key_file: key_file,
            age_recipient: get("SUIL_AGE_RECIPIENT").map(|v| v.to_string()),
            key_passphrase: get("SUIL_KEY_PASSPHRASE"),
            sudo_password: get("SUIL_SUDO_PASSWORD"),
            store: get("SUIL_STORE").map(|url| {
                let server = StoreServer::with_environment(&url, read_secret_variable);
                if read_secret_variable("SUIL_STORE").is_some() { server } else { server.from_tree() }
            }),
            token: get("SUIL_TOKEN"),
            reveal_groups: get("SUIL_REVEAL_GROUPS").map(|groups| groups.to_string()),
            colour: choose_colour(get("SUIL_LOG_COLOR").as_deref().map(String::as_str), get("NO_COLOR").is_some()),
        }
    }
}

/// The colour setting in the environment, for output before the workspace is opened.
pub fn read_colour() -> ColourChoice {
    let set = |name| read_secret_variable(name).filter(|v| !v.is_empty());
    choose_colour(set("SUIL_LOG_COLOR").as_deref().map(String::as_str), set("NO_COLOR").is_some())
}

/// `SUIL_LOG_COLOR` concerns only suil, so it has priority over `NO_COLOR`, which concerns all programs.
fn choose_colour(suil: Option<&str>, no_color: bool) -> ColourChoice {
    match suil.map(str::to_ascii_lowercase).as_deref() {
        Some("1" | "true" | "yes" | "on" | "always") => ColourChoice::Always,
        Some("0" | "false" | "no" | "off" | "never") => ColourChoice::Never,
        _ if no_color => ColourChoice::Never,
        _ => ColourChoice::Auto,
    }
}

#[allow(clippy::disallowed_methods)]
fn read_secret_variable(name: &str) -> Option<Zeroizing<String>> {
    std::env::var_os(name).map(|value| Zeroizing::new(value.to_string_lossy().into_owned()))
}

/// The folders of this machine that are in memory, the user's own first.
pub fn find_memory_folders() -> Vec<PathBuf> {
    let runtime = read_variable("XDG_RUNTIME_DIR").map(PathBuf::from);
    let all = runtime.into_iter().chain([PathBuf::from("/dev/shm")]);
    all.filter(|folder| folder.is_absolute() && folder.is_dir()).collect()
}

/// A variable that suil only passes on, such as the socket of the ssh agent.
pub fn read_variable(name: &str) -> Option<String> {
    read_secret_variable(name).map(|value| value.to_string()).filter(|value| !value.is_empty())
}

/// The text that all shards of one attempt share.
pub fn read_attempt() -> Option<String> {
    let of_github = || Some(format!("{}.{}", read_variable("GITHUB_RUN_ID")?, read_variable("GITHUB_RUN_ATTEMPT")?));
    read_variable("SUIL_ATTEMPT").or_else(of_github).or_else(|| read_variable("CI_PIPELINE_ID"))
}

/// The environment variables of git.
pub fn read_git_environment() -> GitEnvironment {
    let of_git = |(name, value): (String, Zeroizing<String>)| {
        name.starts_with("GIT_").then(|| format!("{name}={}", value.as_str()))
    };
    let mut variables: Vec<String> = read_environment().into_iter().filter_map(of_git).collect();
    variables.sort();
    let path = |name: &str| read_variable(name).map(PathBuf::from);
    GitEnvironment { home: path("HOME"), settings: path("XDG_CONFIG_HOME"), variables }
}

/// The whole environment. Secrets are recognised by the names of the variables.
#[allow(clippy::disallowed_methods)]
pub fn read_environment() -> Vec<(String, Zeroizing<String>)> {
    let text = |value: std::ffi::OsString| value.to_string_lossy().into_owned();
    std::env::vars_os().map(|(name, value)| (text(name), Zeroizing::new(text(value)))).collect()
}

/// `~/x` is in the home folder, as in a shell.
pub fn expand_home(path: &str) -> PathBuf {
    match (path.strip_prefix("~/"), read_secret_variable("HOME")) {
        (Some(rest), Some(home)) => Path::new(home.as_str()).join(rest),
        _ => PathBuf::from(path),
    }
}

/// The assignments of `.env`. Names that are not suil's are ignored.
fn read_dotenv(root: &Path) -> Result<BTreeMap<String, Zeroizing<String>>, Problems> {
    let path = root.join(".env");
    let bytes = match std::fs::read(&path) {
        Ok(bytes) => Zeroizing::new(bytes),
        Err(e) if e.kind() == std::io::ErrorKind::NotFound => return Ok(BTreeMap::new()),
        Err(e) => return Err(Problem::io("read", Path::new(".env"), &e).into()),
    };
    // UTF-16 without a byte-order mark may be valid UTF-8, but it is full of NUL.
    let Some(text) = std::str::from_utf8(&bytes).ok().filter(|text| !text.contains('\0')) else {
        return Err(Problem::new("`.env` is not UTF-8").help("save the file as UTF-8").into());
    };
    let text = strip_byte_order_mark(text);
    let names = SETTINGS.map(|(name, _)| name);
    let mut found = BTreeMap::new();
    let mut problems = Problems::new();
    for (i, line) in text.lines().enumerate() {
        let line = line.trim();
        let assignment = line.strip_prefix("export ").unwrap_or(line);
        if assignment.is_empty() || assignment.starts_with('#') {
            continue;
        }
        // The text may contain a key, so messages show only the place, not the line.
        let place = Place { file: FileId::new(".env", ""), line: i as u32 + 1, column: 1, width: 0 };
        let Some((name, value)) = assignment.split_once('=') else {
            problems
                .push(Problem::new("a line of `.env` is not an assignment").at(place).expected("expected NAME=value"));
            continue;
        };
        let name = name.trim();
        match names.contains(&name) {
            true => {
                found.insert(name.to_owned(), Zeroizing::new(unquote(value.trim())));
            }
            false if name.starts_with("SUIL_") => {
                let problem = Problem::new(format!("unknown setting `{name}`")).at(place);
                let all = names.map(|n| format!("`{n}`")).join(", ");
                let help = find_nearest(name, names).map_or(String::new(), |n| format!("did you mean `{n}`? "));
                problems.push(problem.help(format!("{help}the settings are {all}")));
            }
            false => {}
        }
    }
    if problems.is_empty() { Ok(found) } else { Err(problems) }
}

/// Removes quotes, or a comment after a space.
fn unquote(value: &str) -> String {
    for quote in ['"', '\''] {
        if let Some((inside, _)) = value.strip_prefix(quote).and_then(|rest| rest.split_once(quote)) {
            return inside.to_owned();
        }
    }
    value.split_once(" #").map_or(value, |(value, _)| value.trim_end()).to_owned()
}

/// A file outside of the workspace, so that it is not committed with it.
pub fn find_default_key_file() -> Result<PathBuf, Problem> {
    find_user_folder().map(|folder| folder.join("age.key")).ok_or_else(|| {
        Problem::new("cannot choose a file for the key: HOME is not set").help("name one with SUIL_AGE_KEY_FILE")
    })
}

/// The folder for the user's own files, usually `~/.config/suil`.
pub fn find_user_folder() -> Option<PathBuf> {
    let folders = read_variable("XDG_CONFIG_HOME").map(PathBuf::from).into_iter();
    folders.chain([expand_home("~/.config")]).find(|folder| folder.is_absolute()).map(|folder| folder.join("suil"))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn env(text: &str) -> Result<BTreeMap<String, Zeroizing<String>>, Problems> {
        let root = tempfile::tempdir().expect("folder");
        std::fs::write(root.path().join(".env"), text).expect("file");
        read_dotenv(root.path())
    }

    #[test]
    fn quotes_exports_and_comments_are_read_as_a_shell_would() {
        let text = "# key\nexport SUIL_AGE_KEY='AGE-SECRET-KEY-1 # x'\nSUIL_AGE_RECIPIENT=age1a,age1b # two\nOTHER=1\n\nNO_COLOR=\"\"\n";
        let found = env(text).expect("read");
        assert_eq!(found["SUIL_AGE_KEY"].as_str(), "AGE-SECRET-KEY-1 # x");
        assert_eq!(found["SUIL_AGE_RECIPIENT"].as_str(), "age1a,age1b");
        assert_eq!(found["NO_COLOR"].as_str(), "");
        assert!(!found.contains_key("OTHER"));
    }

    #[test]
    fn a_byte_order_mark_hides_nothing_and_utf_16_is_refused() {
        for first in ["SUIL_AGE_KEY=x", "# key\r\nSUIL_AGE_KEY=x"] {
            assert_eq!(env(&format!("\u{feff}{first}\r\n")).expect("read")["SUIL_AGE_KEY"].as_str(), "x");
        }
        let root = tempfile::tempdir().expect("folder");
        std::fs::write(root.path().join(".env"), b"\xff\xfeN\0=\x001\0").expect("file");
        let problems = read_dotenv(root.path()).expect_err("UTF-16");
        assert_eq!(problems[0].help.as_deref(), Some("save the file as UTF-8"));
    }

    #[test]
    fn every_bad_line_is_named_and_none_is_shown() {
        let problems = env("AGE-SECRET-KEY-1XYZ\nSUIL_AGE_KYE=secret\n").expect_err("two problems");
        assert_eq!(problems.len(), 2);
        assert!(problems[1].help.as_deref().is_some_and(|h| h.starts_with("did you mean `SUIL_AGE_KEY`?")));
        let shown =
            crate::ui::problem_view::render_all(&problems, &suil_base::core::Mask::new(), crate::ui::Paint::OFF);
        assert!(!shown.contains("XYZ") && !shown.contains("secret"), "{shown}");
    }

    #[test]
    fn suils_own_colour_setting_is_stronger_than_no_color() {
        assert_eq!(choose_colour(Some("always"), true), ColourChoice::Always);
        assert_eq!(choose_colour(Some("0"), false), ColourChoice::Never);
        assert_eq!(choose_colour(None, true), ColourChoice::Never);
        assert_eq!(choose_colour(Some("auto"), false), ColourChoice::Auto);
    }
}

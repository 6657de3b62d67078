//! The shell code that runs on a node.

use super::collector_files::{CHANGE_LIBRARY, LIBRARY};
use super::script_pieces::{PackedScript, ScriptPieces};
use super::shell_library::{AddedCode, LibraryHalf, LibrarySelection, ShellLibrary};
use crate::built_in_files::read_collector_file;
use crate::node::PrivilegeEscalation;
use std::io::Read;
use std::sync::LazyLock;
use suil_base::core::shell;

static LOGIN: LazyLock<&str> = LazyLock::new(|| read_collector_file("login.sh"));
static SESSION: LazyLock<&str> = LazyLock::new(|| read_collector_file("session.sh"));
/// Reads a line with a size and exactly that number of bytes, and runs them. `sh -s` cannot do this: dash reads its
/// program in blocks, and so takes some of the following bytes. The first dd refuses an unknown flag before it reads
/// anything.
pub(crate) const READER: &str = r#"read -r n && { p=$(dd bs="$n" count=1 iflag=fullblock 2>/dev/null) || p=$(dd bs=1 count="$n" 2>/dev/null); } && eval "$p""#;

/// The only text that a login shell reads. sh, bash, zsh, fish, csh and tcsh read it in the same way. It is [`READER`]
/// in plain quotes.
pub(crate) const START_COMMAND: &str = r#"exec /bin/sh -c 'read -r n && { p=$(dd bs="$n" count=1 iflag=fullblock 2>/dev/null) || p=$(dd bs=1 count="$n" 2>/dev/null); } && eval "$p"'"#;

/// The same for a shell that reads its commands from the channel: prints `@@SHELL` when the reader has taken over the
/// channel.
pub(crate) const WAITING_START_COMMAND: &str = r#"exec /bin/sh -c 'echo @@SHELL; read -r n && { p=$(dd bs="$n" count=1 iflag=fullblock 2>/dev/null) || p=$(dd bs=1 count="$n" 2>/dev/null); } && eval "$p"'"#;

/// The same for a node where sudo is expected to need no password. It prints `@@SHELL`, and the reader runs as root at
/// once, without [`LOGIN`], which takes a few milliseconds. If sudo refuses, the login starts again.
pub(crate) const ROOT_START_COMMAND: &str = r#"echo @@SHELL; exec sudo -n /bin/sh -c 'read -r n && { p=$(dd bs="$n" count=1 iflag=fullblock 2>/dev/null) || p=$(dd bs=1 count="$n" 2>/dev/null); } && eval "$p"' suil "$SHELL" "$LOGNAME" "$SSH_CONNECTION""#;

/// Random words that only this session knows. They mark its answers.
pub(crate) struct SessionNonces {
    pub answer: String,
    /// Passed to sudo as an argument, which other users can see, so it is not the word that marks answers.
    pub prompt: String,
    pub name: String,
}

impl SessionNonces {
    pub fn new() -> std::io::Result<SessionNonces> {
        let hex = hex::encode(read_random_bytes::<40>()?);
        let part = |from: usize, to: usize| hex.get(from..to).unwrap_or_default().to_owned();
        Ok(SessionNonces { answer: part(0, 32), prompt: part(32, 64), name: part(64, 80) })
    }
}

pub(crate) fn read_random_bytes<const N: usize>() -> std::io::Result<[u8; N]> {
    let mut bytes = [0; N];
    std::fs::File::open("/dev/urandom")?.read_exact(&mut bytes)?;
    Ok(bytes)
}

/// How the session becomes root.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum EscalationMode {
    No,
    /// Without a prompt; the session program is sent in the same step.
    Quiet,
    /// With a prompt; the session program is sent afterwards.
    Ask,
}

/// The code that becomes root.
pub(crate) fn build_login_program(
    nonces: &SessionNonces,
    escalation: PrivilegeEscalation,
    mode: EscalationMode,
) -> Vec<u8> {
    let tool = if escalation == PrivilegeEscalation::Doas { "doas" } else { "sudo" };
    let mode = match mode {
        EscalationMode::No => "no",
        EscalationMode::Quiet => "quiet",
        EscalationMode::Ask => "ask",
    };
    let (nonce, prompt) = (&nonces.answer, &nonces.prompt);
    let settings = format!("suil_nonce={nonce} suil_prompt={prompt} suil_raise={mode} suil_sudo={tool}\n");
    prefix_with_size(&[&settings, LOGIN.trim_end()])
}

static PROGRAM: LazyLock<ShellLibrary> = LazyLock::new(|| {
    let reading = LIBRARY.iter().map(|text| (LibraryHalf::Reading, *text));
    let changing = CHANGE_LIBRARY.iter().map(|text| (LibraryHalf::Changing, *text));
    ShellLibrary::new(reading.chain(changing).chain([(LibraryHalf::Reading, *SESSION)]))
});

/// The code that a node has got.
#[derive(Clone, Default)]
pub(crate) struct SentCode {
    pub functions: LibrarySelection,
    pub pieces: ScriptPieces,
}

/// The session program, and the code that it has. `early` is the code of a first job, which saves a round trip.
pub(crate) fn build_session_program(nonces: &SessionNonces, early: Option<&str>) -> (Vec<u8>, SentCode) {
    let mut sent = SentCode::default();
    let PackedScript { definitions, word } = sent.pieces.pack(early.unwrap_or_default());
    let AddedCode { text, functions } =
        PROGRAM.select(&mut sent.functions, &[&definitions, &word], LibraryHalf::Reading);

    let names = format!("suil_nonce={} suil_name={}\n", nonces.answer, nonces.name);
    let lists = format!("\nsuil_changes='' suil_functions='{}'\n", functions.join(" "));
    (prefix_with_size(&[&names, &definitions, "suil_early=", &word, &lists, text.trim_end()]), sent)
}

/// The functions that `scripts` need and the session does not have yet. `suil_changes` keeps their text for a program that
/// outlives the session, and `suil_functions` their names for [`FUNCTION_RESET`].
pub(crate) fn build_missing_functions(selection: &mut LibrarySelection, scripts: &[&str]) -> Option<String> {
    let AddedCode { text, functions } = match scripts.iter().any(|script| script.contains(STORED_SCRIPTS)) {
        true => PROGRAM.select_all(selection),
        false => PROGRAM.select(selection, scripts, LibraryHalf::Changing),
    };
    let head = || {
        format!(
            "suil_changes=\"$suil_changes\n$suil_text\" suil_functions=\"$suil_functions {}\"\n",
            functions.join(" ")
        )
    };
    (!text.is_empty()).then(|| head() + &text)
}

/// The function that runs a script of the journal. If another session has stored the script, it may call any function.
pub(crate) const STORED_SCRIPTS: &str = "journal_run_script";

/// A program has over 100 KB, so its parts are copied only once.
fn prefix_with_size(parts: &[&str]) -> Vec<u8> {
    let size = format!("{}\n", parts.iter().map(|part| part.len()).sum::<usize>() + 1);
    [&[size.as_str()], parts, &["\n"]].concat().concat().into_bytes()
}

/// The functions for a download by the control machine.
pub(crate) fn build_download_library() -> String {
    ["common/base.sh", "fetch/fetch.sh"].map(read_collector_file).map(strip_comments).concat()
}

/// Removes lines that contain only a comment.
pub(crate) fn strip_comments(text: &str) -> String {
    let mut out = String::with_capacity(text.len());
    for line in text.lines().filter(|line| !matches!(line.as_bytes().trim_ascii_start(), [] | [b'#', b' ', ..])) {
        out.push_str(line);
        out.push('\n');
    }
    out
}

/// Removes the functions and arguments of the session, so that a user's script sees none of them; also the function
/// `systemctl` that `services/openrc.sh` may have defined. The script begins on the last line of this text, so that the
/// shell's line numbers are right.
pub(crate) const FUNCTION_RESET: &str = "unset -f systemctl $suil_functions; set --; ";

/// The name of the function that begins on this line.
pub(crate) fn read_function_name(line: &'static str) -> Option<&'static str> {
    line.strip_suffix("() {").or_else(|| line.strip_suffix("() (")).filter(|name| !name.contains(' '))
}

/// A request: `VERB SIZE TOKEN` and the text. The last line is a comment with the token. If it is missing, the
/// connection was cut, and nothing of the text runs.
pub(crate) fn format_request(verb: &str, token: &str, text: &str) -> Vec<u8> {
    let text = format!("{}\n#{token}", text.trim_end_matches('\n'));

    // The `read` of some shells changes other bytes.
    let is_plain = |byte: u8| matches!(byte, b' '..=b'~' | b'\t' | b'\n');
    if text.len() <= SHORT_REQUEST && text.bytes().all(is_plain) {
        return format!("{verb} - {token}\n{text}\n").into_bytes();
    }
    format!("{verb} {} {token}\n{text}", text.len()).into_bytes()
}

/// A shell reads a pipe byte by byte. Up to this size, that is cheaper than starting `dd`.
const SHORT_REQUEST: usize = 2560;

/// Logs a script for `-vv`, without the nonce of the answers and [`FUNCTION_RESET`].
pub(crate) fn log_script(node: &str, nonces: &SessionNonces, script: &str) {
    let shorten = || script.replace(&nonces.answer, "NONCE").replace(FUNCTION_RESET, "");
    tracing::trace!(text = %shorten(), "{node}: script");
}

/// Quotes a text so that the session reads it as one word.
pub(crate) fn quote_word(text: &str) -> String {
    shell::quote(text)
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::collections::BTreeSet;

    #[test]
    fn the_login_shell_sees_nothing_that_a_shell_could_take_differently() {
        assert_eq!(START_COMMAND, format!("exec /bin/sh -c '{READER}'"));
        assert_eq!(WAITING_START_COMMAND, format!("exec /bin/sh -c 'echo @@SHELL; {READER}'"));
        // fish and csh read these differently from sh, even in single quotes.
        assert!(!READER.contains(['\\', '\'', '!', '\n']));
        assert!(LOGIN.contains(&format!("suil_reader='{READER}'")));
    }

    /// If there is nothing to change, only the first part is sent.
    #[test]
    fn what_reads_a_node_needs_nothing_of_what_changes_it() {
        let names: BTreeSet<&str> =
            CHANGE_LIBRARY.iter().flat_map(|part| part.lines()).filter_map(read_function_name).collect();
        assert!(names.len() > 50 && !names.iter().any(|name| name.starts_with("facts_")), "{names:?}");
        let text: String = LIBRARY.iter().map(|part| strip_comments(part)).collect();
        let words = text.split(|c: char| !c.is_ascii_alphanumeric() && c != '_');
        assert_eq!(words.filter(|word| names.contains(word)).collect::<BTreeSet<&str>>(), BTreeSet::new());
    }

    /// These are sent by `send_job_of_steps`, `load_guard`, `open_journal`, `prepare_marker` and with `outlive`. A further one would be missing.
    #[test]
    fn the_session_program_names_only_functions_for_changes_that_are_sent_in_time() {
        let names: BTreeSet<&str> =
            CHANGE_LIBRARY.iter().flat_map(|part| part.lines()).filter_map(read_function_name).collect();
        let text = strip_comments(&SESSION);
        let words = text.split(|c: char| !c.is_ascii_alphanumeric() && c != '_');
        let named = Vec::from_iter(words.filter(|word| names.contains(word)).collect::<BTreeSet<&str>>()).join(" ");
        assert_eq!(
            named,
            "do_work finish_unit_reload journal_close journal_mark suil_end_watches suil_finish_services \
             suil_has_open_services suil_run_steps suil_undo"
        );
    }

    /// A function that is taken for a part of the one before it would be missing on a node.
    #[test]
    fn each_function_can_be_sent_by_itself() {
        let lines = LIBRARY.iter().chain(&*CHANGE_LIBRARY).chain([&*SESSION]).flat_map(|part| part.lines());
        let names: Vec<&str> = lines
            .filter_map(|line| line.split_once("()").map(|(name, _)| name))
            .filter(|name| !name.is_empty() && name.chars().all(|c| c.is_ascii_alphanumeric() || c == '_'))
            .collect();
        let mut selection = LibrarySelection::default();
        let mut sent = BTreeSet::new();
        for name in &names {
            sent.extend(PROGRAM.select(&mut selection, &[name], LibraryHalf::Changing).functions);
        }
        assert_eq!(Vec::from_iter(names.into_iter().filter(|name| !sent.contains(name))), [""; 0]);
    }

    /// In `$1_lists`, the selection would not see the end of a name.
    #[test]
    fn a_computed_name_of_a_function_has_its_variable_in_braces() {
        let is_hidden = |part: &[u8]| matches!(part, [b'"', b'$', b'0'..=b'9', b'_']);
        let lines = LIBRARY.iter().chain(&*CHANGE_LIBRARY).flat_map(|part| part.lines());
        assert_eq!(Vec::from_iter(lines.filter(|line| line.as_bytes().windows(4).any(is_hidden))), [""; 0]);
    }

    #[test]
    fn a_command_gets_little_code_and_a_stored_script_all_of_it() {
        let (program, SentCode { functions: mut selection, .. }) =
            build_session_program(&SessionNonces::new().expect("nonces"), None);
        assert!(program.len() + LOGIN.len() < 30_000, "{}", program.len());
        assert_eq!(build_missing_functions(&mut selection, &[FUNCTION_RESET, "uname"]), None);
        let packages = build_missing_functions(&mut selection, &["package_updates"]).expect("functions");
        assert!(
            ["do_work", "apt_upgrade", "managed_keep_packages"]
                .iter()
                .all(|name| packages.contains(&format!("\n{name}() ")))
        );
        assert!(!packages.contains("\nkeep_for_undo() "));
        build_missing_functions(&mut selection, &["journal_run_script 1-0"]);
        assert_eq!(PROGRAM.select_all(&mut selection), AddedCode::default());
    }

    #[test]
    fn two_sessions_share_no_word() {
        let (a, b) = (SessionNonces::new().expect("nonces"), SessionNonces::new().expect("nonces"));
        assert!(a.answer != b.answer && a.answer != a.prompt && a.answer.len() == 32 && a.name.len() == 16);
    }
}

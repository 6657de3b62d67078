//! The shell code that runs on a node.

use super::collector_files::{CHANGE_LIBRARY, LIBRARY, read_collector_file};
use super::shell_library::{LibrarySelection, ShellLibrary};
use crate::node::PrivilegeEscalation;
use std::io::Read;
use std::sync::LazyLock;
use suil_base::core::{digest, shell};

const LOGIN: &str = include_str!("../../../collector/login.sh");
const SESSION: &str = include_str!("../../../collector/session.sh");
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
        let hex = digest::to_hex(&read_random_bytes::<40>()?);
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
    prefix_with_size(&format!("suil_nonce={nonce} suil_prompt={prompt} suil_raise={mode} suil_sudo={tool}\n{LOGIN}"))
}

static PROGRAM: LazyLock<ShellLibrary> = LazyLock::new(|| {
    let texts: Vec<&'static str> = LIBRARY.iter().copied().chain([SESSION]).collect();
    ShellLibrary::new(&texts)
});

/// The session program, and which functions it has. `early` is the code of a first job, which saves a round trip.
pub(crate) fn build_session_program(nonces: &SessionNonces, early: Option<&str>) -> (Vec<u8>, LibrarySelection) {
    let early = early.unwrap_or_default();
    let selection = PROGRAM.select(early);
    let early = format!("'{}'", early.replace('\'', r"'\''"));
    let head = format!("suil_nonce={} suil_name={}\nsuil_early={early}\n", nonces.answer, nonces.name);
    (prefix_with_size(&(head + &PROGRAM.text(&selection, true))), selection)
}

/// The functions that a session does not have yet. `suil_program` keeps all of them for a program that outlives the
/// session.
pub(crate) fn build_missing_functions(selection: &LibrarySelection) -> String {
    format!("suil_program=\"$suil_text\n$suil_program\"\n{}", PROGRAM.text(selection, false))
}

fn prefix_with_size(text: &str) -> Vec<u8> {
    let text = text.trim_end();
    format!("{}\n{text}\n", text.len() + 1).into_bytes()
}

/// The functions for changing a node. `suil_changes` keeps the text for a program that outlives the session.
pub(crate) fn build_change_library() -> &'static str {
    static TEXT: LazyLock<String> = LazyLock::new(|| {
        let parts: String = CHANGE_LIBRARY.iter().map(|part| strip_comments(part)).collect();
        format!("suil_changes=$suil_text\n{parts}")
    });
    &TEXT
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
pub(crate) fn build_function_reset() -> String {
    let texts = LIBRARY.iter().chain(&*CHANGE_LIBRARY).copied().chain([SESSION]);
    let names: Vec<&str> = texts.flat_map(str::lines).filter_map(read_function_name).collect();
    format!("unset -f systemctl {}; set --; ", names.join(" "))
}

/// The name of the function that begins on this line.
pub(crate) fn read_function_name(line: &'static str) -> Option<&'static str> {
    line.strip_suffix("() {").or_else(|| line.strip_suffix("() (")).filter(|name| !name.contains(' '))
}

/// A request: `VERB SIZE TOKEN` and the text. The last line is a comment with the token. If it is missing, the
/// connection was cut, and nothing of the text runs.
pub(crate) fn format_request(verb: &str, token: &str, text: &str) -> Vec<u8> {
    let text = format!("{}\n#{token}", text.trim_end_matches('\n'));
    format!("{verb} {} {token}\n{text}", text.len()).into_bytes()
}

/// Logs a script for `-vv`, without the nonce of the answers and the long list of [`build_function_reset`].
pub(crate) fn log_script(node: &str, nonces: &SessionNonces, script: &str) {
    let shorten = || script.replace(&nonces.answer, "NONCE").replace(&build_function_reset(), "");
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

    #[test]
    fn two_sessions_share_no_word() {
        let (a, b) = (SessionNonces::new().expect("nonces"), SessionNonces::new().expect("nonces"));
        assert!(a.answer != b.answer && a.answer != a.prompt && a.answer.len() == 32 && a.name.len() == 16);
    }
}

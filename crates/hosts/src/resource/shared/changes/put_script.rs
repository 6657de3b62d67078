//! The scripts that replace a file with an upload. The upload is already *staged*: it is a temporary file on the node.

use suil_base::core::shell;

/// The script that replaces `target` with the staged upload `$1`. `access` is `OWNER GROUP MODE`, quoted for sh. The command
/// `validate` checks the upload, and the shell code `before` runs between that check and the replacement.
pub fn build_put_script(target: &str, access: &str, validate: Option<&str>, before: Option<&str>) -> String {
    let validation = validate.map(|command| build_validation_script(target, command)).unwrap_or_default();
    let (staging, before) = (build_staging_script(), before.unwrap_or_default());
    format!("{staging}{validation}{before}put_file \"$1\" {} {access}\n", shell::quote(target))
}

/// The first lines of a script with a staged upload. They make sure that the upload is removed, however the script
/// ends.
pub fn build_staging_script() -> String {
    // In bash, a trap that runs within a function sees the arguments of that function, so the path is stored first.
    "staged=$1\ntrap 'rm -f -- \"$staged\"' EXIT\ntrap 'exit 1' HUP INT TERM\n".to_owned()
}

/// Runs `command` on the staged upload, and ends the script if the command fails.
pub fn build_validation_script(target: &str, command: &str) -> String {
    // `%s` is the file. It gets quotes here, so the user's quotes are removed first.
    let filled_command = command.replace("'%s'", "%s").replace("\"%s\"", "%s").replace("%s", "\"$1\"");
    let message = format!("{target} is left as it was: `{command}` refused the new content");
    // A subshell instead of `sh -c`: the command may contain a secret, and all users can read the arguments of
    // processes.
    format!("(\nset +eu\n{filled_command}\n) >&2 || fail {}\n", shell::quote(&message))
}

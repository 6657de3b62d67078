//! Converts scripts to the commands of format version 1, whose plans contain digests of them. Functions of the node
//! library have replaced some of these commands since. The operations are the same, so plans that were saved before
//! stay valid.

use crate::plan::{ActionCode, Operation, OperationAction};
use std::borrow::Cow;

/// The script of an action in format version 1.
pub fn format_1_action(action: &OperationAction) -> String {
    match &action.code {
        ActionCode::Packages(transaction) => transaction.to_format_1_script(),
        _ => format_1_script(&action.to_script()).into_owned(),
    }
}

/// The note about what is known only when the operation runs. It has the wording of format version 1, whose plans
/// contain digests of it.
pub fn format_1_note(operation: &Operation) -> Option<String> {
    let note = operation.change.judged_then.as_ref()?;
    match &operation.change.service {
        Some(service) if service.is_new => Some(format!("the unit {} comes with this plan", service.unit)),
        _ if operation.resources.iter().any(|id| id.kind() == "mount") => None,
        _ => Some(note.as_str().to_owned()),
    }
}

fn format_1_script(script: &str) -> Cow<'_, str> {
    if let Some(account) = script.strip_suffix(" keep_home=yes\n").filter(|script| script.starts_with("user_set ")) {
        return Cow::Owned(format!("{account}\n"));
    }
    if let Some((now, saved)) = script.split_once('\n').filter(|(now, _)| now.starts_with("sysctl_now ")) {
        return Cow::Owned(format!("{saved}{now}\n"));
    }
    if let Some(rest) = script.strip_prefix("give_folder ") {
        return Cow::Owned(format!("chown -hR -- {rest}"));
    }
    if let Some((written, _)) = script.rsplit_once("\nload_new_unit ") {
        return Cow::Owned(format!("{written}\nsystemctl daemon-reload\n"));
    }
    if let Some(script) = format_1_mount(script) {
        return Cow::Owned(script);
    }
    if !["at_path ", "end_of_links "].iter().any(|word| script.contains(word)) {
        return Cow::Borrowed(script);
    }
    let lines: String =
        script.split_inclusive('\n').map(|line| format_1_removal(line).unwrap_or(line.into())).collect();
    Cow::Owned(format_1_target(&lines).unwrap_or(lines))
}

/// `at_path PATH rm -f` was `rm -f -- PATH`.
fn format_1_removal(line: &str) -> Option<Cow<'_, str>> {
    let words = line.strip_prefix("at_path ")?.strip_suffix('\n')?;
    let removed = |command: &&str| Some(format!("{command} -- {}\n", words.strip_suffix(*command)?.strip_suffix(' ')?));
    ["rm -f", "rm -rf", "rmdir"].iter().find_map(removed).map(Cow::Owned)
}

/// `mount_set PATH …` was `mount_save PATH …` and `mount_now PATH`.
fn format_1_mount(script: &str) -> Option<String> {
    let (before, words) = script.split_once("mount_set ").filter(|_| script.starts_with("mount_"))?;
    // The second word is the path again, in which spaces are escaped.
    let end = if words.starts_with('\'') { words.find("' '/")? + 1 } else { words.find(' ')? };
    Some(format!("{before}mount_save {words}mount_now {}\n", words.get(..end)?))
}

/// `readlink` followed symlinks, and the rewritten file had its staged name.
fn format_1_target(script: &str) -> Option<String> {
    let (before, rest) = script.split_once("target=$(end_of_links ")?;
    let (path, rest) = rest.split_once(") || exit 1\n")?;
    if let Some(access) = rest.strip_prefix("put_file \"$1\" \"$target\" ") {
        return Some(format!("{before}put_file \"$1\" \"$(readlink -f -- {path} || printf %s {path})\" {access}"));
    }
    let rest = rest
        .replace("go_beside \"$target\"\nopen_entry\nstage_file \"$entry.suil-$$\"\n", "")
        .replace("\"$entry_at\"", "\"$target\"")
        .replace(" >&9\ncd /\n", " >\"$1\"\n");
    Some(format!("{before}target=$(readlink -f -- {path})\n{rest}"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_script_is_told_as_the_first_format_has_it() {
        for (now, then) in [
            ("at_path '/a b' rm -f\n", "rm -f -- '/a b'\n"),
            ("at_path /a rm -rf\n", "rm -rf -- /a\n"),
            ("give_folder app /a\ncheck_out /a\n", "chown -hR -- app /a\ncheck_out /a\n"),
            ("at_path /a rmdir\n", "rmdir -- /a\n"),
            ("systemctl stop a\nat_path /a rm -f\nb\n", "systemctl stop a\nrm -f -- /a\nb\n"),
            (
                "trap x EXIT\ntarget=$(end_of_links /a) || exit 1\nput_file \"$1\" \"$target\" - - -\n",
                "trap x EXIT\nput_file \"$1\" \"$(readlink -f -- /a || printf %s /a)\" - - -\n",
            ),
            (
                "[ -f /a ] || fail no\ntarget=$(end_of_links /a) || exit 1\nset -- \"$target.suil-$$\"\nstaged=$1\n\
                 go_beside \"$target\"\nopen_entry\nstage_file \"$entry.suil-$$\"\n\
                 with_line \"$entry_at\" a '' '' end >&9\ncd /\nput_file \"$1\" \"$target\" - - -\n",
                "[ -f /a ] || fail no\ntarget=$(readlink -f -- /a)\nset -- \"$target.suil-$$\"\nstaged=$1\n\
                 with_line \"$target\" a '' '' end >\"$1\"\nput_file \"$1\" \"$target\" - - -\n",
            ),
            ("user_set app home=/srv/app keep_home=yes\n", "user_set app home=/srv/app\n"),
            // The running kernel was changed after the file.
            (
                "sysctl_now /proc/sys/vm/x 1\nsysctl_save /f vm.x 1\n",
                "sysctl_save /f vm.x 1\nsysctl_now /proc/sys/vm/x 1\n",
            ),
            ("sysctl_now /proc/sys/vm/x 1\n", "sysctl_now /proc/sys/vm/x 1\n"),
            ("mount_set '/a b' '/a\\040b' 'x y'\n", "mount_save '/a b' '/a\\040b' 'x y'\nmount_now '/a b'\n"),
            ("mount_line=x\nmount_set /a /a y\n", "mount_line=x\nmount_save /a /a y\nmount_now /a\n"),
            ("systemctl restart app\n", "systemctl restart app\n"),
        ] {
            assert_eq!(format_1_script(now), then);
        }
    }
}

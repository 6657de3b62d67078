//! Hints for options that users know from Ansible and other tools.

/// The foreign names, the option that a command needs for the hint to be true, and the hint.
const HINTS: [(&[&str], &str, &str); 11] = [
    (&["--check", "-C", "--noop"], "dry-run", "`--dry-run` shows what would change, and changes nothing"),
    (&["--check", "-C", "--noop", "--dry-run"], "out", "leave it out: a plan changes nothing"),
    (&["--diff", "-D"], "prune", "leave it out: the plan always has the diffs"),
    (&["-y", "--yes", "--auto-approve"], "confirm", "`--confirm` goes on without asking"),
    (&["--limit", "-l"], "node", "select nodes with `--node NODE` or `--role ROLE`"),
    (&["--tags", "-t"], "module", "select modules with `--module MODULE`"),
    (&["--extra-vars", "-e"], "node", "all values come from data/: set it in the file of the node or its role"),
    (&["--inventory", "-i"], "node", "nodes are files in data/; `suil init --from-ansible` converts an inventory"),
    (&["-u"], "user", "`--user USER` logs in as another user"),
    (&["--become", "-b"], "user", "leave it out: suil uses sudo unless `deployment` has `sudo: no`"),
    (&["--ask-pass", "-k", "--ask-become-pass", "-K"], "user", "leave it out: suil asks for the passwords it needs"),
];

/// Returns what to do instead of giving `option` to `command`.
pub fn find_hint(option: &str, command: &clap::Command) -> Option<&'static str> {
    let has_option = |name: &str| command.get_arguments().any(|own| own.get_long() == Some(name));
    HINTS.iter().find(|(names, needed, _)| names.contains(&option) && has_option(needed)).map(|(.., hint)| *hint)
}

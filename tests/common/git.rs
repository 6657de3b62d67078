//! Runs git without the settings of this machine.

use crate::common::processes::CommandOutput;
use std::path::Path;
use std::process::Command;

const SETTINGS: [&str; 5] = [
    "user.name=t",
    "user.email=t@example.com",
    "init.defaultBranch=main",
    // Submodules come from folders of the test.
    "protocol.file.allow=always",
    // Some sandboxes belong to another user.
    "safe.directory=*",
];

/// Builds a git command that runs in `folder`. It has no `HOME`, so it reads only the repository's own configuration.
pub fn build_git_command(folder: &Path, args: &[&str]) -> Command {
    let mut command = Command::new("git");
    command.env_clear().env("PATH", std::env::var_os("PATH").unwrap_or_default()).env("GIT_CONFIG_NOSYSTEM", "1");
    command.args(SETTINGS.iter().flat_map(|setting| ["-c", setting])).args(args).current_dir(folder);
    command
}

/// Runs a git command that must succeed, and returns its output.
#[track_caller]
pub fn git(folder: &Path, args: &[&str]) -> String {
    let output = CommandOutput::from(build_git_command(folder, args).output().expect("git starts"));
    assert_eq!(output.status, 0, "git {args:?}: {}{}", output.stderr, output.stdout);
    output.stdout
}

//! Tests that root removes no data of other users, and runs none of their programs. Each test is a script in `stories/`,
//! which runs suil in a mount namespace of its own.

use std::path::Path;
use std::process::Command;

/// `tools` are `system` or `busybox`.
fn play_story(name: &str, tools: &[&str]) {
    for tools in tools {
        let folder = tempfile::tempdir().expect("a folder");
        let output = Command::new("unshare")
            .args(["-m", "sh", "play.sh", env!("CARGO_BIN_EXE_suil"), name, tools])
            .arg(folder.path())
            .current_dir(Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/runs/local_runs/stories"))
            .env_clear()
            .env("PATH", "/usr/sbin:/usr/bin:/sbin:/bin:/usr/local/bin")
            .output()
            .expect("unshare runs");
        assert!(output.status.success(), "with {tools}: {}", String::from_utf8_lossy(&output.stderr));
    }
}

const ALL_TOOLS: &[&str] = &["system", "busybox"];

#[test]
#[ignore = "needs root"]
fn a_folder_with_a_mount_point_is_not_removed() {
    play_story("mounts", ALL_TOOLS);
}

#[test]
#[ignore = "needs root"]
fn the_originals_of_files_of_others_are_kept_once() {
    play_story("originals", ALL_TOOLS);
}

#[test]
#[ignore = "needs root"]
fn files_in_a_folder_that_is_filled_or_replaced_are_right_after_one_run() {
    play_story("filled", ALL_TOOLS);
}

#[test]
#[ignore = "needs root"]
fn a_node_that_lacks_something_gets_a_message_that_names_it() {
    play_story("lacks", &["system"]);
}

#[test]
#[ignore = "needs root"]
fn recursive_access_leaves_out_mounts() {
    play_story("recursive", ALL_TOOLS);
}

#[test]
#[ignore = "needs root"]
fn an_archive_changes_its_owner_in_place_and_names_what_it_removes() {
    play_story("archive", ALL_TOOLS);
}

#[test]
#[ignore = "needs root"]
fn only_unchanged_releases_of_suil_are_removed() {
    play_story("releases", ALL_TOOLS);
}

#[test]
#[ignore = "needs root"]
fn prune_leaves_files_that_others_wrote_to() {
    play_story("prune", &["system"]);
}

#[test]
#[ignore = "needs root"]
fn the_repair_of_a_python_environment_keeps_other_files() {
    play_story("python-repair", &["system"]);
}

#[test]
#[ignore = "needs root"]
fn root_runs_no_python_that_a_user_can_change() {
    play_story("python-of-a-user", ALL_TOOLS);
}

#[test]
#[ignore = "needs root"]
fn root_runs_no_git_with_settings_of_a_user() {
    play_story("git-of-a-user", ALL_TOOLS);
}

#[test]
#[ignore = "needs root"]
fn checkouts_environments_and_marks_are_not_behind_symlinks_of_users() {
    play_story("symlinks", &["system"]);
}

#[test]
#[ignore = "needs root"]
fn a_token_in_the_address_of_a_repository_is_neither_stored_nor_shown() {
    play_story("git-token", &["system"]);
}

//! Tests what root does below folders of other users that contain their symlinks. Needs root, which acts as two users.

use super::posix_shells::{Shell, shells};
use std::fs;
use std::os::unix::fs::{MetadataExt, PermissionsExt, lchown, symlink};
use std::path::PathBuf;
use suil_base::core::digest::sha256;
use suil_hosts::resource::path::{ContentDetail, PathState, request_path};

const KIM: u32 = 65534;

/// `root/` with a file and a folder that belong to root, and `home/`, which belongs to Kim.
struct Node {
    folder: tempfile::TempDir,
}

impl Node {
    fn new() -> Node {
        let node = Node { folder: tempfile::tempdir().expect("a folder") };
        fs::set_permissions(node.folder.path(), fs::Permissions::from_mode(0o755)).expect("a mode");
        for folder in ["root", "root/etc", "home", "home/own"] {
            fs::create_dir(node.at(folder)).expect("a folder");
        }
        fs::write(node.at("root/shadow"), "hash\n").expect("a file");
        fs::set_permissions(node.at("root/shadow"), fs::Permissions::from_mode(0o600)).expect("a mode");
        for path in ["home", "home/own"] {
            lchown(node.at(path), Some(KIM), Some(KIM)).expect("given");
        }
        node
    }

    fn at(&self, path: &str) -> PathBuf {
        self.folder.path().canonicalize().expect("a folder").join(path)
    }

    /// Creates a symlink that belongs to Kim.
    fn link(&self, target: &str, path: &str) {
        symlink(target, self.at(path)).expect("a link");
        lchown(self.at(path), Some(KIM), Some(KIM)).expect("given");
    }

    /// Runs the script of an operation; `$R` is the folder of the test.
    fn run(&self, shell: &Shell, script: &str) -> (bool, String) {
        let head = format!("set -eu\nR='{}'\ncd /\n", self.at("").display().to_string().trim_end_matches('/'));
        let output = shell.run(&format!("{head}{script}\n"), &[]);
        (output.status.success(), String::from_utf8_lossy(&output.stderr).into_owned())
    }

    /// Checks that root's files and folders are unchanged.
    #[track_caller]
    fn is_whole(&self, what: &str) {
        let shadow = fs::metadata(self.at("root/shadow")).expect("the file of root");
        assert_eq!((shadow.uid(), shadow.mode() & 0o7777), (0, 0o600), "{what}");
        assert_eq!(fs::read_to_string(self.at("root/shadow")).expect("text"), "hash\n", "{what}");
        let folder = fs::metadata(self.at("root/etc")).expect("the folder of root");
        assert_eq!((folder.uid(), folder.mode() & 0o7777), (0, 0o755), "{what}");
        assert_eq!(fs::read_dir(self.at("root")).expect("a folder").count(), 2, "{what}");
        assert_eq!(fs::read_dir(self.at("root/etc")).expect("a folder").count(), 0, "{what}");
    }
}

/// Tries each change that an operation can make to a path, with a symlink of Kim's at the path or above it.
#[test]
#[ignore = "needs root"]
fn no_operation_follows_a_symlink_out_of_a_folder_of_somebody_else() {
    let node = Node::new();
    node.link("../root/shadow", "home/file");
    node.link("../root/etc", "home/folder");
    node.link("../root/none", "home/dangling");
    let stage = "(umask 077; echo new >\"$R/home/staged\")";
    for shell in shells() {
        for script in [
            format!("{stage}; put_file \"$R/home/staged\" \"$R/home/folder/x\" nobody nogroup 0644"),
            format!("{stage}; put_file \"$R/home/staged\" \"$R/home/folder\" nobody nogroup 0644"),
            "set_access \"$R/home/file\" nobody nogroup 0644".to_owned(),
            "set_access \"$R/home/folder\" nobody nogroup 0777".to_owned(),
            "make_directory \"$R/home/folder\" nobody nogroup 0777".to_owned(),
            "make_directory \"$R/home/folder/a/b\" nobody nogroup 0777".to_owned(),
            "put_link x \"$R/home/folder/x\"".to_owned(),
            "mkdir \"$R/root/etc/x\"; trap 'rmdir \"$R/root/etc/x\"' EXIT; remove_folder \"$R/home/folder/x\""
                .to_owned(),
            "end_of_links \"$R/home/file\"".to_owned(),
            "end_of_links \"$R/home/dangling\"".to_owned(),
            "end_of_links \"$R/home/folder/x\"".to_owned(),
            format!("unchanged \"$R/home/file\" {}", sha256(b"hash\n")),
            "go_beside \"$R/home/folder/x\" && stage_file \"$entry\"".to_owned(),
        ] {
            let (done, said) = node.run(&shell, &script);
            let _ = fs::remove_file(node.at("home/staged"));
            assert!(!done, "{} {script}", shell.name);
            assert!(
                said.contains("is not followed: the user nobody can change it")
                    || said.contains("symlink")
                    || said.contains("is not a regular file")
                    || said.contains("is a directory"),
                "{} {script}: {said}",
                shell.name
            );
            node.is_whole(&format!("{} {script}", shell.name));
        }
    }
}

#[test]
#[ignore = "needs root"]
fn symlinks_to_what_is_theirs_and_those_of_root_are_followed() {
    let node = Node::new();
    node.link("own", "home/conf");
    symlink("etc", node.at("root/led")).expect("a link");
    for shell in shells() {
        for (path, real) in [("home/conf/x", "home/own/x"), ("root/led/x", "root/etc/x")] {
            let script = format!(
                "make_directory \"$R/{path}\" nobody nogroup 0750; cd \"$R\"; end_of_links \"$R/{path}\"; \
                 at_path \"$R/{path}\" rmdir"
            );
            let head = format!("set -eu\nR='{}'\n", node.at("x").parent().expect("a folder").display());
            let output = shell.run(&format!("{head}{script}\n"), &[]);
            assert_eq!(String::from_utf8_lossy(&output.stderr), "", "{}", shell.name);
            assert_eq!(String::from_utf8_lossy(&output.stdout), node.at(real).display().to_string(), "{}", shell.name);
            assert!(!node.at(real).exists());
        }
    }
}

/// The owner of a folder replaces the staged file between two steps of root.
#[test]
#[ignore = "needs root"]
fn an_exchanged_name_leads_root_nowhere() {
    let node = Node::new();
    let swap = "swap() { rm -f \"$1\"; ln -s \"$R/root/shadow\" \"$1\"; chown -h nobody \"$1\"; }\n";
    for shell in shells() {
        // The replacement happens after the file is created and before it gets its owner.
        let script = format!(
            "{swap}go_beside \"$R/home/.staged\"; stage_file \"$entry\"; echo new >&9; cd /\n\
             own_ids() {{ own_uid=0 own_gid=0; swap \"$R/home/.staged\"; }}\n\
             put_file \"$R/home/.staged\" \"$R/home/app.conf\" nobody nogroup 0640"
        );
        node.run(&shell, &script);
        node.is_whole(shell.name);
        // The path now leads to their symlink, which the next plan refuses.
        fs::remove_file(node.at("home/app.conf")).expect("a link");
        // The replacement happens before `put_file` begins, which must not take the other file for the staged one.
        let script = format!(
            "{swap}go_beside \"$R/home/.staged\"; stage_file \"$entry\"; echo new >&9; cd /; swap \"$R/home/.staged\"\n\
             put_file \"$R/home/.staged\" \"$R/home/app.conf\" nobody nogroup 0640"
        );
        let (done, said) = node.run(&shell, &script);
        assert!(!done && said.contains("was replaced by another file"), "{}: {said}", shell.name);
        node.is_whole(shell.name);
        // The key of a user, whose line is written below the home.
        let script = format!(
            "{swap}home_of() {{ home=$R/home uid={KIM} gid={KIM}; }}\n\
             rm -rf \"$R/home/.ssh\"; mkdir \"$R/home/.ssh\"; echo old >\"$R/home/.ssh/authorized_keys\"; chown -R nobody \"$R/home/.ssh\"\n\
             keep_attributes() {{ swap ./authorized_keys.suil-$$; }}\n\
             authorize nobody BBBB 'ssh-ed25519 BBBB new'"
        );
        node.run(&shell, &script);
        node.is_whole(shell.name);
        for name in [".staged", "app.conf"] {
            let _ = fs::remove_file(node.at("home").join(name));
        }
    }
}

/// A plan neither reads nor compares the target of such a symlink.
#[test]
#[ignore = "needs root"]
fn a_plan_shows_nothing_behind_such_a_symlink() {
    let node = Node::new();
    node.link("../root/shadow", "home/file");
    node.link("../root", "home/folder");
    node.link("own/mine", "home/mine");
    fs::write(node.at("home/own/mine"), "mine\n").expect("a file");
    lchown(node.at("home/own/mine"), Some(KIM), Some(KIM)).expect("given");
    symlink("etc", node.at("root/led")).expect("a link");
    fs::write(node.at("root/etc/x"), "x\n").expect("a file");
    let asked = |path: &str| request_path(&node.at(path).display().to_string(), ContentDetail::Content);
    let requests = ["home/file", "home/folder/shadow", "home/mine", "root/led/x", "root/led/none"].map(asked);
    for shell in shells() {
        let facts = shell.ask(&requests);
        let file = facts.read::<PathState>(&requests[0]).expect("known");
        assert_eq!((file.sha256, file.content), (None, None), "{}", shell.name);
        let why = file.stray.expect("a reason");
        assert!(
            why.contains("home/file is not followed: the user nobody can change it")
                && why.ends_with("belongs to another user"),
            "{why}"
        );
        let below = facts.read::<PathState>(&requests[1]).expect_err("unknown");
        assert!(below.contains("home/folder is not followed: the user nobody can change it"), "{} {below}", shell.name);
        let mine = facts.read::<PathState>(&requests[2]).expect("known");
        assert_eq!((mine.content.as_deref(), mine.stray), (Some(&b"mine\n"[..]), None), "{}", shell.name);
        for (request, real, content) in
            [(&requests[3], "root/etc/x", Some(&b"x\n"[..])), (&requests[4], "root/etc/none", None)]
        {
            let found = facts.read::<PathState>(request).expect("known");
            assert_eq!(found.real, Some(node.at(real).display().to_string()), "{}", shell.name);
            assert_eq!(found.content.as_deref(), content, "{}", shell.name);
        }
    }
}

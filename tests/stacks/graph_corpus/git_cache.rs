//! Tests the cache of git's answers: suil must never use it if git would now answer differently.

use crate::common::{clock::let_time_pass, git::build_git_command, sandbox::Sandbox};
use std::collections::BTreeSet;
use std::fs;
use std::os::unix::fs::symlink;
use std::path::Path;
use std::process::Output;
use std::time::Duration;
use suil_base::core::PlainValue;

/// Folders in which new files are ignored.
const SKIPPED: [&str; 3] = [".terraform", "node_modules", ".suil"];

fn command(sandbox: &Sandbox, folder: &str, args: &[&str]) -> Output {
    let mut git = build_git_command(&sandbox.path().join(folder), args);
    // The answers are compared with suil's, so git must read the same settings.
    git.env("HOME", sandbox.path().parent().expect("a sandbox").join("home")).env_remove("GIT_CONFIG_NOSYSTEM");
    git.output().expect("git")
}

fn git_in(sandbox: &Sandbox, folder: &str, args: &[&str]) -> String {
    let done = command(sandbox, folder, args);
    assert!(done.status.success(), "{args:?}: {done:?}");
    String::from_utf8(done.stdout).expect("UTF-8")
}

/// Returns git's own answer, for `folder`.
fn truth(sandbox: &Sandbox, folder: &str, base: &str) -> BTreeSet<String> {
    let differ =
        git_in(sandbox, folder, &["diff", "--name-only", "-z", "--no-renames", "--relative", "--merge-base", base]);
    let new = git_in(sandbox, folder, &["ls-files", "--others", "--exclude-standard", "-z"]);
    let is_skipped = |path: &&str| path.split('/').rev().skip(1).any(|name| SKIPPED.contains(&name));
    let new = new.split('\0').filter(|path| !path.ends_with('/') && !is_skipped(path));
    differ.split('\0').chain(new).filter(|path| !path.is_empty()).map(str::to_owned).collect()
}

/// Returns suil's answer.
fn told(sandbox: &Sandbox, folder: &str, args: &[&str]) -> BTreeSet<String> {
    let left = sandbox.run_in(folder, &[], &[&["infra", "affected", "--output", "json"], args].concat());
    let answer = PlainValue::from_json(&left.stdout).unwrap_or_else(|e| panic!("{e}: {left:?}"));
    let changed = answer.get("changed").and_then(PlainValue::as_list).unwrap_or_else(|| panic!("{left:?}"));
    changed.iter().filter_map(PlainValue::as_str).map(str::to_owned).collect()
}

fn settle() {
    let_time_pass(Duration::from_millis(70));
}

fn tree() -> Sandbox {
    let sandbox = Sandbox::new();
    sandbox.write(".gitignore", "*.log\n.suil/\n/ignored/\n");
    for stack in ["a", "b", "c"] {
        sandbox.write(
            &format!("stacks/{stack}/main.tf"),
            &format!("terraform {{\n  backend \"gcs\" {{\n    bucket = \"b\"\n    prefix = \"{stack}\"\n  }}\n}}\n"),
        );
        sandbox.write(&format!("stacks/{stack}/deep/er/notes.txt"), "1\n");
    }
    git_in(&sandbox, "", &["init", "-q"]);
    git_in(&sandbox, "", &["add", "--all"]);
    git_in(&sandbox, "", &["commit", "-q", "-m", "x"]);
    git_in(&sandbox, "", &["checkout", "-q", "-b", "work"]);
    sandbox
}

fn kept(sandbox: &Sandbox) -> Option<Vec<u8>> {
    fs::read(sandbox.path().join(".suil/changes")).ok()
}

#[test]
fn an_unchanged_tree_is_answered_from_what_git_said_and_a_change_by_asking_about_it() {
    let sandbox = tree();
    settle();
    assert_eq!(told(&sandbox, "", &[]), BTreeSet::new());
    settle();
    // The folder of the cache itself is new in the tree.
    told(&sandbox, "", &[]);
    let first = kept(&sandbox).expect("kept");
    assert_eq!(told(&sandbox, "", &[]), BTreeSet::new());
    assert!(kept(&sandbox).is_some_and(|now| now == first), "nobody was asked again");
    sandbox.write("stacks/a/new file.txt", "");
    assert_eq!(told(&sandbox, "", &[]), BTreeSet::from(["stacks/a/new file.txt".to_owned()]));
    assert!(kept(&sandbox).is_some_and(|now| now != first));
    // Without git, suil can still report what did not change.
    settle();
    told(&sandbox, "", &[]);
    let bare = sandbox.run_in("", &[("PATH", "/nowhere")], &["infra", "affected", "--output", "json"]);
    assert_eq!(bare.status, 2, "{bare:?}");
    sandbox.write("stacks/b/other.txt", "");
    let bare = sandbox.run_in("", &[("PATH", "/nowhere")], &["infra", "affected"]);
    assert_eq!((bare.status, bare.stderr.contains("the program `git` is not installed")), (1, true), "{bare:?}");
}

/// Random-looking numbers that are the same in every run.
struct Chance(u64);

impl Chance {
    fn below(&mut self, count: u64) -> u64 {
        self.0 = self.0.wrapping_mul(6364136223846793005).wrapping_add(1442695040888963407);
        (self.0 >> 33) % count
    }

    fn of<'a>(&mut self, all: &[&'a str]) -> &'a str {
        all[self.below(all.len() as u64) as usize]
    }
}

/// Makes one change to the tree, of a kind that people and programs make.
fn disturb(sandbox: &Sandbox, chance: &mut Chance, step: usize) -> String {
    let root = sandbox.path();
    let folder = chance.of(&["stacks/a", "stacks/b", "stacks/b/deep", "stacks/c/deep/er", "other", "ignored", ""]);
    let name = chance.of(&["main.tf", "notes.txt", "x.log", "y.tfvars", "link", "sp ace", "ü.txt"]);
    let path = if folder.is_empty() { name.to_owned() } else { format!("{folder}/{name}") };
    let full = root.join(&path);
    let gone = |path: &Path| match path.symlink_metadata() {
        Ok(meta) if meta.is_dir() => fs::remove_dir_all(path),
        Ok(_) => fs::remove_file(path),
        Err(_) => Ok(()),
    };
    // If a folder is needed, remove whatever is in its place.
    let folders = |path: &Path| {
        let above: Vec<&Path> = path.ancestors().skip(1).take_while(|folder| *folder != root).collect();
        for folder in above.into_iter().rev().filter(|folder| !folder.is_dir()) {
            gone(folder).expect("gone");
            fs::create_dir(folder).expect("a folder");
        }
    };
    let what = chance.below(17);
    match what {
        0..4 => {
            folders(&full);
            if full.is_dir() || full.is_symlink() {
                gone(&full).expect("gone");
            }
            fs::write(&full, format!("# {}\n", chance.below(3))).expect("written");
        }
        4 => gone(&full).expect("gone"),
        5 => gone(&root.join(chance.of(&["stacks/a", "stacks/c", "other", "stacks/b/deep"]))).expect("gone"),
        6 => {
            folders(&full);
            gone(&full).expect("gone");
            symlink(chance.of(&["main.tf", "deep", "../a", "nowhere"]), &full).expect("a link");
        }
        7 => {
            // A file becomes a folder.
            folders(&full);
            gone(&full).expect("gone");
            fs::create_dir(&full).expect("a folder");
            fs::write(full.join("inner.txt"), "x").expect("written");
        }
        8 => drop(git_in(sandbox, "", &["add", "--all"])),
        9 => {
            git_in(sandbox, "", &["add", "--all"]);
            git_in(sandbox, "", &["commit", "-q", "--allow-empty", "-m", "more"]);
        }
        // git refuses paths beyond a link that replaced a folder.
        10 => drop(command(sandbox, "", &["stash", "-q", "--include-untracked"])),
        11 => {
            git_in(sandbox, "", &["checkout", "-q", "-f", "main"]);
            git_in(sandbox, "", &["commit", "-q", "--allow-empty", "-m", &format!("on main {step}")]);
            git_in(sandbox, "", &["checkout", "-q", "-f", "work"]);
        }
        12 => sandbox.write(".gitignore", chance.of(&["*.log\n.suil/\n", "*.txt\n.suil/\n", ".suil/\n/other/\n"])),
        13 => {
            // Remove the file from the index and leave it on the disk.
            if let Some(path) = git_in(sandbox, "", &["ls-files", "-z"]).split('\0').nth(chance.below(4) as usize)
                && !path.is_empty()
            {
                git_in(sandbox, "", &["rm", "-q", "--cached", "--", path]);
            }
        }
        14 => {
            let (from, to) = (root.join("stacks/b"), root.join("other/b"));
            if from.is_dir() && !from.is_symlink() && to.symlink_metadata().is_err() {
                folders(&to);
                fs::rename(&from, &to).expect("moved");
                // The old files are still visible through the link.
                symlink("../other/b", &from).expect("a link");
            }
        }
        15 => {
            let exclude = chance.of(&["", "sp*\n"]);
            fs::write(root.join(".git/info/exclude"), exclude).expect("written");
        }
        _ => {
            if full.is_file() {
                // The content stays the same, and the mode changes.
                let bytes = fs::read(&full).expect("read");
                fs::write(&full, bytes).expect("written");
            }
        }
    }
    format!("{step}: {what} {path}")
}

#[test]
fn whatever_happens_to_a_tree_the_answer_is_the_one_that_git_gives() {
    for seed in 1..=6 {
        let sandbox = tree();
        // A stack may be moved there, and `affected` refuses a changed folder that is neither a stack nor excluded.
        sandbox.write("stackorder.yaml", "version: 1\nstacks: {backends: all, exclude: ['other/**', 'ignored/**']}\n");
        git_in(&sandbox, "", &["add", "--all"]);
        git_in(&sandbox, "", &["commit", "-q", "-m", "x"]);
        git_in(&sandbox, "", &["branch", "-q", "-f", "main", "HEAD"]);

        let mut chance = Chance(seed);
        let mut log = Vec::new();
        for step in 0..60 {
            log.push(disturb(&sandbox, &mut chance, step));
            if chance.below(4) == 0 {
                settle();
            }
            let (want, have) = (truth(&sandbox, "", "main"), told(&sandbox, "", &[]));
            assert_eq!(have, want, "seed {seed}: {log:#?}");
        }
    }
}

#[test]
fn another_base_another_branch_and_other_settings_of_git_are_asked_anew() {
    let sandbox = tree();
    sandbox.write("stacks/a/x.tf", "");
    git_in(&sandbox, "", &["add", "--all"]);
    git_in(&sandbox, "", &["commit", "-q", "-m", "x"]);
    sandbox.write("stacks/b/y.tf", "");
    sandbox.write("stacks/c/z.txt", "");
    settle();
    for base in ["main", "HEAD", "HEAD~1", "main", "HEAD"] {
        assert_eq!(told(&sandbox, "", &["--base", base]), truth(&sandbox, "", base), "{base}");
    }
    assert_eq!(told(&sandbox, "", &[]), truth(&sandbox, "", "main"));
    git_in(&sandbox, "", &["branch", "-q", "-f", "main", "HEAD"]);
    assert_eq!(told(&sandbox, "", &[]), truth(&sandbox, "", "HEAD"));
    settle();
    told(&sandbox, "", &[]);
    // A file that belongs to the user; git uses it as soon as it exists.
    let home = sandbox.path().parent().expect("a sandbox").join("home");
    fs::create_dir_all(home.join(".config/git")).expect("a folder");
    fs::write(home.join(".config/git/ignore"), "*.txt\n").expect("written");
    assert_eq!(told(&sandbox, "", &[]), BTreeSet::from(["stacks/b/y.tf".to_owned()]));
    settle();
    told(&sandbox, "", &[]);
    fs::write(home.join("mine"), "*.tf\n").expect("written");
    fs::write(home.join(".gitconfig"), "[core]\n\texcludesFile = ~/mine\n").expect("written");
    assert_eq!(told(&sandbox, "", &[]), BTreeSet::from(["stacks/c/z.txt".to_owned()]));
    settle();
    told(&sandbox, "", &[]);
    fs::write(home.join("mine"), "").expect("written");
    assert_eq!(told(&sandbox, "", &[]), truth(&sandbox, "", "main"));
}

#[test]
fn a_tree_below_the_top_goes_by_what_is_above_it() {
    let sandbox = tree();
    settle();
    assert_eq!(told(&sandbox, "stacks", &["--repo-root", "."]), BTreeSet::new());
    sandbox.write("stacks/a/x.tmp", "");
    assert_eq!(told(&sandbox, "stacks", &["--repo-root", "."]), BTreeSet::from(["a/x.tmp".to_owned()]));
    settle();
    told(&sandbox, "stacks", &["--repo-root", "."]);
    sandbox.write(".gitignore", "*.tmp\n.suil/\n");
    assert_eq!(told(&sandbox, "stacks", &["--repo-root", "."]), BTreeSet::new());
    settle();
    told(&sandbox, "stacks", &["--repo-root", "."]);
    // The folder becomes a separate repository.
    git_in(&sandbox, "stacks", &["init", "-q"]);
    let left = sandbox.run_in("stacks", &[], &["infra", "affected", "--repo-root", ".", "--output", "json"]);
    assert!(left.stdout.contains("\"a/main.tf\""), "{left:?}");
}

#[test]
fn what_no_listing_shows_is_never_kept() {
    let other = tree();
    let sandbox = tree();
    git_in(&sandbox, "", &["submodule", "--quiet", "add", &other.path().display().to_string(), "sub"]);
    git_in(&sandbox, "", &["commit", "-q", "-m", "sub"]);
    git_in(&sandbox, "", &["branch", "-q", "-f", "main", "HEAD"]);
    settle();
    assert_eq!(told(&sandbox, "", &[]), BTreeSet::new());
    assert!(kept(&sandbox).is_none());
    sandbox.write("sub/stacks/a/main.tf", "# other\n");
    assert_eq!(told(&sandbox, "", &[]), BTreeSet::from(["sub".to_owned()]));

    let sandbox = tree();
    sandbox.write("stacks/a/.terraform/lock", "1\n");
    git_in(&sandbox, "", &["add", "--all", "--force"]);
    git_in(&sandbox, "", &["commit", "-q", "-m", "x"]);
    git_in(&sandbox, "", &["branch", "-q", "-f", "main", "HEAD"]);
    settle();
    assert_eq!(told(&sandbox, "", &[]), BTreeSet::new());
    sandbox.write("stacks/a/.terraform/lock", "2\n");
    assert_eq!(told(&sandbox, "", &[]), BTreeSet::from(["stacks/a/.terraform/lock".to_owned()]));
}

#[test]
fn a_working_tree_of_its_own_and_a_repository_without_commits_are_told_rightly() {
    let sandbox = tree();
    git_in(&sandbox, "", &["worktree", "add", "-q", "-b", "third", "third"]);
    settle();
    assert_eq!(told(&sandbox, "third", &[]), BTreeSet::new());
    sandbox.write("third/stacks/a/x.tf", "");
    assert_eq!(told(&sandbox, "third", &[]), BTreeSet::from(["stacks/a/x.tf".to_owned()]));
    git_in(&sandbox, "third", &["add", "--all"]);
    settle();
    told(&sandbox, "third", &[]);
    git_in(&sandbox, "third", &["commit", "-q", "-m", "x"]);
    git_in(&sandbox, "", &["branch", "-q", "-f", "main", "third"]);
    assert_eq!(told(&sandbox, "third", &[]), BTreeSet::new());

    let sandbox = Sandbox::new();
    git_in(&sandbox, "", &["init", "-q"]);
    sandbox.write("stacks/a/main.tf", "terraform {\n  backend \"gcs\" {\n    bucket = \"b\"\n  }\n}\n");
    sandbox.write(".gitignore", ".suil/\n");
    settle();
    let all = BTreeSet::from([".gitignore".to_owned(), "stacks/a/main.tf".to_owned()]);
    assert_eq!(told(&sandbox, "", &[]), all);
    assert_eq!(told(&sandbox, "", &[]), all);
    git_in(&sandbox, "", &["add", "--all"]);
    assert_eq!(told(&sandbox, "", &[]), all);
    settle();
    told(&sandbox, "", &[]);
    sandbox.write("stacks/a/main.tf", "terraform {\n  backend \"gcs\" {\n    bucket = \"c\"\n  }\n}\n");
    assert_eq!(told(&sandbox, "", &[]), all);
}

#[test]
fn nothing_that_the_environment_tells_git_is_written_down() {
    let sandbox = tree();
    git_in(&sandbox, "", &["remote", "add", "origin", "https://me:s3cr3t-canary@example.com/o/r.git"]);
    settle();
    let header = [
        ("GIT_CONFIG_COUNT", "1"),
        ("GIT_CONFIG_KEY_0", "http.extraHeader"),
        ("GIT_CONFIG_VALUE_0", "Authorization: s3cr3t-canary"),
    ];
    let left = sandbox.run_in("", &header, &["infra", "affected", "--output", "json"]);
    assert_eq!(left.status, 0, "{left:?}");
    assert!(kept(&sandbox).is_some());
    for entry in fs::read_dir(sandbox.path().join(".suil")).expect("a folder") {
        let path = entry.expect("an entry").path();
        let bytes = fs::read(&path).expect("read");
        assert!(!bytes.windows(6).any(|window| window == b"s3cr3t"), "{}", path.display());
    }
    // Other variables may change git's answers.
    let other =
        [("GIT_CONFIG_COUNT", "1"), ("GIT_CONFIG_KEY_0", "core.excludesFile"), ("GIT_CONFIG_VALUE_0", "/nowhere")];
    let before = kept(&sandbox);
    sandbox.run_in("", &other, &["infra", "affected"]);
    assert!(kept(&sandbox) != before);
}

//! Tests the revisions that `suil diff` accepts, and that it leaves the repository unchanged.

use crate::common::git_sandbox::GitSandbox;
use serde_json::json;
use std::collections::BTreeMap;
use std::fs;
use std::os::unix::fs::MetadataExt;
use std::path::Path;

const SITE: &str = "modules: [page]\npage:\n  title: Site\n";

/// Adds every file below a folder, with its content and the time of its last change.
fn all(folder: &Path, found: &mut BTreeMap<String, (Vec<u8>, i64, i64)>) {
    for entry in fs::read_dir(folder).expect("a folder") {
        let path = entry.expect("an entry").path();
        match path.is_dir() {
            true => all(&path, found),
            false => {
                let meta = fs::metadata(&path).expect("a file");
                let content = fs::read(&path).expect("a file");
                found.insert(path.display().to_string(), (content, meta.mtime(), meta.mtime_nsec()));
            }
        }
    }
}

#[test]
fn nothing_in_the_repository_is_touched() {
    let sandbox = GitSandbox::new();
    sandbox.write("data/roles/web.yaml", SITE);
    sandbox.git(&["add", "--all"]);
    sandbox.write("data/roles/db.yaml", SITE);
    sandbox.write("data/nodes/new.yaml", "role: web\n");
    // Git would write the index again for this file, if suil allowed it.
    let stale = fs::File::options().append(true).open(sandbox.path().join("data/common.yaml")).expect("a file");
    stale.set_modified(std::time::SystemTime::UNIX_EPOCH).expect("a time");
    let look = || {
        let mut found = BTreeMap::new();
        all(&sandbox.repository(), &mut found);
        found
    };
    let before = look();
    let ran = sandbox.diff(&["HEAD"]);
    sandbox.suil(&["config", "--affected", "HEAD"]).expect(0);
    assert_eq!(look(), before);
    // The working tree includes staged, unstaged and untracked changes.
    assert_eq!(ran.nodes(), ["db-1", "db-2", "new", "web-1", "web-2"]);
    assert_eq!(
        sandbox.git(&["status", "--porcelain=v1"]),
        " M data/roles/db.yaml\nM  data/roles/web.yaml\n?? data/nodes/new.yaml\n"
    );
}

#[test]
fn a_revision_goes_by_every_name_that_git_knows() {
    let sandbox = GitSandbox::new();
    sandbox.git(&["tag", "--annotate", "--message", "first", "v1"]);
    sandbox.write("data/roles/web.yaml", SITE);
    sandbox.commit("two");
    sandbox.git(&["branch", "side"]);
    let first = sandbox.git(&["rev-parse", "v1^{commit}"]).trim().to_owned();
    for name in ["HEAD~1", "v1", "main^", "side~1", &first, &first[..10], ":/one"] {
        let ran = sandbox.diff(&[name]);
        assert_eq!(ran.nodes(), ["web-1", "web-2"], "{name}");
        assert_eq!(ran.json()["from"], json!({"revision": name, "commit": first}), "{name}");
        assert_eq!(ran.json()["to"], json!({"revision": null, "commit": null}));
    }
    sandbox.write("data/roles/web.yaml", "modules: [page]\npage:\n  title: Third\n");
    let two = sandbox.diff(&["v1", "side"]);
    assert_eq!(
        two.json()["nodes"][0]["values"][0]["after"],
        json!({"value": "Site", "file": "side:data/roles/web.yaml", "line": 3, "column": 10})
    );
    assert_eq!(sandbox.diff(&["v1..side"]).json()["nodes"], two.json()["nodes"]);
    assert_eq!(sandbox.suil(&["diff", "v1..side", "--detailed-exitcode"]).status, 2);
    assert_eq!(sandbox.suil(&["diff", "side..side", "--detailed-exitcode"]).status, 0);
}

#[test]
fn three_dots_compare_with_where_a_branch_began() {
    let sandbox = GitSandbox::new();
    sandbox.git(&["switch", "--quiet", "--create", "topic"]);
    sandbox.write("data/roles/web.yaml", SITE);
    sandbox.commit("mine");
    sandbox.git(&["switch", "--quiet", "main"]);
    sandbox.write("data/roles/db.yaml", SITE);
    sandbox.commit("theirs");
    sandbox.git(&["switch", "--quiet", "topic"]);
    assert_eq!(sandbox.diff(&["main"]).nodes().len(), 4);
    assert_eq!(sandbox.diff(&["main..."]).nodes(), ["web-1", "web-2"]);
    assert_eq!(sandbox.diff(&["main...topic"]).nodes(), ["web-1", "web-2"]);
    let config = sandbox.suil(&["config", "--affected", "main...", "--output", "json"]).expect(0);
    assert_eq!(config.nodes(), ["web-1", "web-2"]);
}

#[test]
fn what_is_no_revision_is_told_clearly() {
    let sandbox = GitSandbox::new();
    sandbox.git(&["tag", "release"]);
    for (args, words) in [
        (&["releese"][..], "git cannot find the commit `releese`\nhelp: did you mean `release`?"),
        (&["HEAD~7"], "git cannot find the commit `HEAD~7`\nhelp: `git log --oneline` lists commits"),
        (&["--", "--all"], "git cannot find the commit `--all`"),
        (&["--", "-x"], "git cannot find the commit `-x`"),
        (&["HEAD:data"], "git cannot find the commit `HEAD:data`"),
        (&[""], "git cannot find the commit ``"),
    ] {
        let ran = sandbox.suil(&[&["diff"], args].concat()).expect(1);
        assert!(ran.stderr.contains(words), "{}", ran.stderr);
        assert_eq!(ran.stdout, "");
    }
}

#[test]
fn a_folder_that_is_in_no_repository_says_so() {
    let sandbox = GitSandbox::new();
    fs::remove_dir_all(sandbox.repository().join(".git")).expect("a folder");
    let ran = sandbox.suil(&["diff", "HEAD"]).expect(1);
    assert_eq!(
        ran.stderr,
        "suil: the workspace is not in a git repository, so it has no revisions\nhelp: `git init` creates a repository\n"
    );
}

#[test]
fn a_broken_revision_is_told_with_its_name() {
    let sandbox = GitSandbox::new();
    sandbox.write("data/roles/web.yaml", "modules: [page]\npage: !replcae {title: Web}\n");
    sandbox.write("data/nodes/db-1.yaml", "role: dbb\n");
    sandbox.commit("broken");
    sandbox.write("data/roles/web.yaml", SITE);
    sandbox.write("data/nodes/db-1.yaml", "role: db\n");
    sandbox.commit("mended");
    let ran = sandbox.suil(&["diff", "HEAD~1"]).expect(1);
    assert!(ran.stderr.contains("--> HEAD~1:data/roles/web.yaml:2:7"), "{}", ran.stderr);
    assert!(ran.stderr.contains("--> HEAD~1:data/nodes/db-1.yaml:1:7"), "{}", ran.stderr);
    assert_eq!(ran.stdout, "");
    // Nodes without mistakes in both revisions can still be compared.
    assert_eq!(sandbox.diff(&["HEAD~1", "--node", "db-2"]).nodes(), [""; 0]);
    assert_eq!(sandbox.diff(&["HEAD~2"]).nodes(), ["web-1", "web-2"]);
    sandbox.write("data/roles/web.yaml", "modules: [page\n");
    let now = sandbox.suil(&["diff", "HEAD~2"]).expect(1);
    assert!(now.stderr.contains("--> data/roles/web.yaml:"), "{}", now.stderr);
}

#[test]
fn a_workspace_may_be_a_folder_of_the_repository_and_younger_than_it() {
    let sandbox = GitSandbox::below("hosts/site a");
    sandbox.write("data/roles/web.yaml", SITE);
    assert_eq!(sandbox.diff(&["HEAD"]).nodes(), ["web-1", "web-2"]);
    assert_eq!(sandbox.diff(&["HEAD"]).json()["nodes"][0]["values"][0]["before"]["file"], "HEAD:data/roles/web.yaml");
    let from = sandbox
        .suil_in(&sandbox.repository(), &["--workspace", "hosts/site a", "diff", "HEAD", "--output", "json"])
        .expect(0);
    assert_eq!(from.nodes(), ["web-1", "web-2"]);
    sandbox.commit("two");
    sandbox.git(&["switch", "--quiet", "--orphan", "empty"]);
    sandbox.git(&["commit", "--quiet", "--allow-empty", "--message", "empty"]);
    sandbox.git(&["switch", "--quiet", "main"]);
    let younger = sandbox.suil(&["diff", "empty"]).expect(1);
    assert!(younger.stderr.contains("`empty` has no folder `hosts/site a`"), "{}", younger.stderr);
    assert!(younger.stderr.contains("the workspace is younger than this revision"), "{}", younger.stderr);
}

#[test]
fn links_are_followed_in_a_revision_as_on_the_disk() {
    let sandbox = GitSandbox::new();
    fs::rename(sandbox.path().join("modules/page"), sandbox.path().join("modules/sheet")).expect("a folder");
    std::os::unix::fs::symlink("sheet", sandbox.path().join("modules/page")).expect("a link");
    fs::rename(sandbox.path().join("data/roles/web.yaml"), sandbox.path().join("shared.yaml")).expect("a file");
    std::os::unix::fs::symlink("../../shared.yaml", sandbox.path().join("data/roles/web.yaml")).expect("a link");
    assert_eq!(sandbox.diff(&["HEAD"]).json()["nodes"], json!([]));
    sandbox.commit("linked");
    assert_eq!(sandbox.diff(&["HEAD"]).json()["nodes"], json!([]));
    sandbox.write("shared.yaml", SITE);
    assert_eq!(sandbox.diff(&["HEAD"]).nodes(), ["web-1", "web-2"]);
}

/// suil reads every kind of store that `git` reads: worktrees, packed and shared stores, sha256.
#[test]
fn every_kind_of_store_is_read() {
    let sandbox = GitSandbox::new();
    sandbox.write("data/roles/web.yaml", SITE);
    sandbox.commit("two");
    sandbox.git(&["gc", "--quiet"]);
    assert_eq!(sandbox.diff(&["HEAD~1"]).nodes(), ["web-1", "web-2"]);
    sandbox.git(&["worktree", "add", "--quiet", "../tree", "HEAD"]);
    sandbox.git(&["clone", "--quiet", "--shared", ".", "../shared"]);
    sandbox.git(&[
        "clone",
        "--quiet",
        "--depth=1",
        &format!("file://{}", sandbox.repository().display()),
        "../shallow",
    ]);
    let beside = sandbox.repository().parent().expect("a folder").to_owned();
    for folder in ["tree", "shared"] {
        let ran = sandbox.suil_in(&beside.join(folder), &["diff", "HEAD~1", "--output", "json"]).expect(0);
        assert_eq!(ran.nodes(), ["web-1", "web-2"], "{folder}");
    }
    let shallow = sandbox.suil_in(&beside.join("shallow"), &["diff", "HEAD~1"]).expect(1);
    assert!(shallow.stderr.contains("shallow clone") && shallow.stderr.contains("--unshallow"), "{}", shallow.stderr);
}

#[test]
fn a_repository_with_long_ids_is_read() {
    let sandbox = GitSandbox::new();
    fs::remove_dir_all(sandbox.repository().join(".git")).expect("a folder");
    sandbox.git(&["init", "--quiet", "--object-format=sha256"]);
    sandbox.commit("one");
    sandbox.write("data/roles/web.yaml", SITE);
    assert_eq!(sandbox.diff(&["HEAD"]).nodes(), ["web-1", "web-2"]);
    assert_eq!(sandbox.diff(&["HEAD"]).json()["from"]["commit"].as_str().map(str::len), Some(64));
}

/// suil reads the files of a submodule from its own repository, at the commit that belongs to the revision.
#[test]
fn a_submodule_is_read_where_it_is_here() {
    let sandbox = GitSandbox::new();
    let page = sandbox.path().join("modules/page");
    let apart = sandbox.repository().parent().expect("a folder").join("page");
    fs::rename(&page, &apart).expect("a folder");
    let commit = |message| {
        sandbox.git(&["-C", "../page", "add", "--all"]);
        sandbox.git(&["-C", "../page", "commit", "--quiet", "--allow-empty", "--message", message]);
    };
    sandbox.git(&["init", "--quiet", "../page"]);
    commit("one");
    sandbox.git(&["rm", "--quiet", "-r", "--cached", "modules/page"]);
    sandbox.git(&["-c", "protocol.file.allow=always", "submodule", "--quiet", "add", "../page", "modules/page"]);
    sandbox.commit("two");
    assert_eq!(sandbox.diff(&["HEAD"]).json()["nodes"], json!([]));
    fs::write(apart.join("templates/page.j2"), "another page\n").expect("a file");
    commit("two");
    sandbox.git(&["-C", "modules/page", "-c", "protocol.file.allow=always", "pull", "--quiet"]);
    let ran = sandbox.diff(&["HEAD"]);
    assert_eq!(ran.nodes().len(), 4);
    assert_eq!(ran.json()["nodes"][0]["code"][0]["files"], json!(["templates/page.j2"]));
    sandbox.git(&["clone", "--quiet", ".", "../bare of it"]);
    let bare = sandbox.repository().parent().expect("a folder").join("bare of it");
    let ran = sandbox.suil_in(&bare, &["diff", "HEAD"]).expect(1);
    let words = "cannot read `HEAD:modules/page/requires.yaml`: it is in a submodule whose commit is missing";
    assert!(ran.stderr.contains(words), "{}", ran.stderr);
}

/// git runs hooks with the repository in their environment, as a path relative to its own folder.
#[test]
fn a_hook_does_not_lead_astray() {
    let mut sandbox = GitSandbox::below("hosts");
    sandbox.write("data/roles/web.yaml", SITE);
    sandbox.variables.push(("GIT_DIR".to_owned(), ".git".to_owned()));
    sandbox.variables.push(("GIT_INDEX_FILE".to_owned(), ".git/index".to_owned()));
    assert_eq!(sandbox.diff(&["HEAD"]).nodes(), ["web-1", "web-2"]);
}

/// If a filter stores a file with other bytes, the file still counts as unchanged, whatever the index says about it.
#[test]
fn a_file_that_a_filter_changes_is_the_same() {
    let sandbox = GitSandbox::new();
    sandbox.write(".gitattributes", "modules/page/templates/* text eol=crlf\n");
    let template = "modules/page/templates/page.j2";
    let text = fs::read_to_string(sandbox.path().join(template)).expect("a file");
    sandbox.write(template, &text.replace('\n', "\r\n"));
    sandbox.commit("two");
    assert!(!sandbox.git(&["cat-file", "-p", &format!("HEAD:{template}")]).contains('\r'), "the filter is at work");
    assert_eq!(sandbox.diff(&["HEAD"]).json()["nodes"], json!([]));
    // The index says that git should ignore changes of this file, but suil reports them.
    sandbox.git(&["update-index", "--assume-unchanged", "data/roles/web.yaml"]);
    sandbox.write("data/roles/web.yaml", SITE);
    assert_eq!(sandbox.git(&["status", "--porcelain"]), "");
    assert_eq!(sandbox.diff(&["HEAD"]).nodes(), ["web-1", "web-2"]);
}

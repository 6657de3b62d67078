//! Tests `suil infra diff`: its output, its exit codes, and that it changes nothing.

use super::git_layers::{LAYER, commit, key, stand_in, tree};
use crate::common::git::git;
use crate::common::sandbox::Sandbox;
use serde_json::Value;
use std::collections::BTreeMap;
use std::fs;
use std::os::unix::fs::{MetadataExt, PermissionsExt, symlink};
use std::path::Path;

fn diff(sandbox: &Sandbox, args: &[&str]) -> (i32, Value) {
    let left = sandbox.run(&[&["infra", "diff", "--output", "json"], args].concat());
    (left.status, serde_json::from_str(&left.stdout).unwrap_or_else(|e| panic!("{e}: {}{}", left.stdout, left.stderr)))
}

/// Returns the layers that differ, how they differ, and in which files.
fn changes(told: &Value) -> Vec<String> {
    let text = |value: &Value| value.as_str().expect("a text").to_owned();
    let layers = told["layers"].as_array().expect("layers").iter().filter(|layer| layer["change"] != "same");
    layers
        .map(|layer| {
            let files: Vec<String> =
                layer["files"].as_array().expect("files").iter().map(|file| text(&file["file"])).collect();
            format!("{} {}: {}", text(&layer["change"]), text(&layer["layer"]), files.join(" "))
        })
        .collect()
}

#[test]
fn nothing_differs_ends_0_and_something_1_with_the_lines() {
    let sandbox = tree();
    sandbox.run(&["infra", "diff", "--all"]).is(0, "diff: 2 layers as in HEAD\n", "");
    sandbox.write(&format!("{LAYER}/l.tfvars"), "size = 3\n");
    let want = "\
--- a/stacks/kiln/layers/harbor/stacks.out/zzz.auto.tfvars.json
+++ b/stacks/kiln/layers/harbor/stacks.out/zzz.auto.tfvars.json
@@ -1,6 +1,6 @@
 {
   \"town\": \"harbor\",
-  \"size\": 1,
+  \"size\": 3,
   \"stacks_path\": \"stacks/kiln/layer/harbor\",
   \"stacks_root\": \"../../../../..\",
   \"stacks_stack\": \"kiln\",

stacks/kiln/layers/harbor: changed, 1 file
diff: 1 layer changed, 1 as in HEAD
";
    sandbox.run(&["infra", "diff", "--all"]).is(1, want, "");
    sandbox.run_in(LAYER, &[], &["infra", "diff"]).is(1, &want.replace(", 1 as in HEAD", ""), "");
    sandbox.run_in("stacks", &[], &["infra", "diff", "*/layers/*blue"]).is(0, "diff: 1 layer as in HEAD\n", "");
}

#[test]
fn a_layer_of_one_side_is_added_or_removed() {
    let sandbox = tree();
    fs::remove_dir_all(sandbox.path().join(LAYER)).expect("a layer");
    sandbox.write("stacks/kiln/layers/harbor_red/l.tfvars", "");
    let (status, told) = diff(&sandbox, &["--all"]);
    let files = "base_main.tf stacks.tf.json zzz.auto.tfvars.json";
    assert_eq!(status, 1);
    assert_eq!(
        changes(&told),
        [format!("removed {LAYER}: {files}"), format!("added stacks/kiln/layers/harbor_red: {files}")]
    );
    // A removed layer can still be named.
    assert_eq!(changes(&diff(&sandbox, &[LAYER]).1), [format!("removed {LAYER}: {files}")]);
    let left = sandbox.run(&["infra", "diff", "--all"]);
    assert!(left.stdout.contains("--- /dev/null\n+++ b/stacks/kiln/layers/harbor_red/"), "{}", left.stdout);
    assert!(!left.stdout.contains("--- a/stacks/kiln/layers/harbor/"), "{}", left.stdout);
    assert!(left.stdout.ends_with("diff: 1 layer added, 1 removed, 1 as in HEAD\n"), "{}", left.stdout);
}

#[test]
fn a_layer_of_which_git_left_the_output_folder_is_removed_and_no_pattern_finds_it() {
    let sandbox = tree();
    let render = |words: &[&str]| sandbox.run(&[&["infra", "render", "--init", "never"], words].concat()).stdout;
    let (harbor, blue) = ("stacks/kiln/layers/harbor: rendered", "stacks/kiln/layers/harbor_blue: rendered");
    assert!(render(&["--all"]).contains(harbor));
    git(&sandbox.path(), &["rm", "-q", "-r", LAYER]);
    assert!(sandbox.path().join(LAYER).join("stacks.out/base_main.tf").is_file());
    // The answer is the same before and after the commit.
    for revision in ["HEAD", "HEAD~1"] {
        let told = changes(&diff(&sandbox, &["--all", "--ref", revision]).1);
        assert_eq!(told, [format!("removed {LAYER}: base_main.tf stacks.tf.json zzz.auto.tfvars.json")]);
        for words in [["--all"], ["stacks/*/layers/*"]] {
            let told = render(&words);
            assert!(told.contains(blue) && !told.contains(harbor), "{told}");
        }
        commit(&sandbox);
    }
    // A new layer without files is still rendered, and so is a removed layer that is given by name.
    fs::create_dir_all(sandbox.path().join("stacks/kiln/layers/harbor_new/stacks.out")).expect("a layer");
    assert!(render(&["--all"]).contains("stacks/kiln/layers/harbor_new: rendered"));
    assert!(render(&[LAYER]).contains(harbor));
}

#[test]
fn a_side_that_cannot_be_rendered_ends_2() {
    let sandbox = tree();
    sandbox.write("stacks/kiln/base/main.tf", "{{ var.absent }}\n");
    commit(&sandbox);
    sandbox.write("stacks/kiln/base/main.tf", "{{ var.town }}\n");
    let left = sandbox.run(&["infra", "diff", LAYER]);
    assert_eq!((left.status, left.stdout.as_str()), (2, "diff: 1 layer failed\n"), "{}", left.stderr);
    assert!(left.stderr.contains("--> HEAD:stacks/kiln/base/main.tf:1:4\n"), "{}", left.stderr);
    assert_eq!(sandbox.run(&["infra", "diff", LAYER, "--ref", "HEAD~1"]).status, 1);
    sandbox.write("stacks/kiln/base/main.tf", "{{ var.gone }}\n");
    let left = sandbox.run(&["infra", "diff", LAYER, "--ref", "HEAD~1"]);
    assert_eq!(left.status, 2);
    assert!(left.stderr.contains("--> stacks/kiln/base/main.tf:1:4\n"), "{}", left.stderr);
    for (args, words) in [
        (["--all", "--ref=none"], "git cannot find the commit `none`"),
        (["--all", "--ref=-x"], "git cannot find the commit `-x`"),
        (["stacks/kiln/layers/harbour", "--ref=HEAD"], "did you mean `stacks/kiln/layers/harbor`?"),
    ] {
        let left = sandbox.run(&[&["infra", "diff"], &args[..]].concat());
        assert_eq!((left.status, left.stdout.as_str()), (2, ""), "{args:?}");
        assert!(left.stderr.contains(words), "{args:?}: {}", left.stderr);
    }
    fs::remove_dir_all(sandbox.path().join(".git")).expect("a repository");
    let left = sandbox.run(&["infra", "diff", "--all"]);
    assert!(left.status == 2 && left.stderr.contains("is not in a git repository"), "{}", left.stderr);
}

/// Adds every file below a folder, with its content and the time of its last change.
fn all(folder: &Path, found: &mut BTreeMap<String, (Vec<u8>, i64, i64)>) {
    for entry in fs::read_dir(folder).expect("a folder") {
        let path = entry.expect("an entry").path();
        if path.is_dir() {
            all(&path, found);
        } else {
            let meta = fs::metadata(&path).expect("a file");
            let content = fs::read(&path).expect("a file");
            found.insert(path.display().to_string(), (content, meta.mtime(), meta.mtime_nsec()));
        }
    }
}

#[test]
fn the_tree_the_index_and_a_stash_stay_as_they_are() {
    let sandbox = tree();
    sandbox.write("environments/harbor/env.tfvars", "town = \"stashed\"\n");
    git(&sandbox.path(), &["stash"]);
    sandbox.write("environments/harbor/env.tfvars", "town = \"staged\"\n");
    git(&sandbox.path(), &["add", "--all"]);
    sandbox.write("environments/harbor/env.tfvars", "town = \"here\"\n");
    sandbox.write(&format!("{LAYER}/untracked.tfvars"), "more = 1\n");
    sandbox.run(&["infra", "render", "--all", "--init", "never"]);
    let look = || {
        let mut found = BTreeMap::new();
        all(&sandbox.path(), &mut found);
        found
    };
    let before = look();
    let left = sandbox.run(&["infra", "diff", "--all"]);
    assert_eq!(look(), before);
    assert_eq!(left.status, 1);
    for words in ["-  \"town\": \"harbor\",\n+  \"town\": \"here\",", "+  \"more\": 1,"] {
        assert!(left.stdout.contains(words), "{words}: {}", left.stdout);
    }
    assert!(!left.stdout.contains("staged") && !left.stdout.contains("stashed"), "{}", left.stdout);
}

#[test]
fn base_is_compared_with_its_modes_its_links_and_what_is_no_text() {
    let sandbox = tree();
    let base = sandbox.path().join("stacks/kiln/base");
    sandbox.write("stacks/kiln/base/run.sh", "#!/bin/sh\n");
    sandbox.write("shared/m/main.tf", "# one\n");
    fs::write(base.join("blob"), [0, 159]).expect("a file");
    symlink("../../../shared/m", base.join("m")).expect("a link");
    commit(&sandbox);
    assert_eq!(diff(&sandbox, &["--all"]).0, 0);
    fs::set_permissions(base.join("run.sh"), fs::Permissions::from_mode(0o755)).expect("a mode");
    fs::write(base.join("blob"), [0, 160]).expect("a file");
    sandbox.write("shared/m/main.tf", "# two\n");
    let (status, told) = diff(&sandbox, &[LAYER]);
    assert_eq!((status, changes(&told)), (1, vec![format!("changed {LAYER}: blob m/main.tf run.sh")]));
    let files = &told["layers"][0]["files"];
    assert_eq!((files[0]["binary"].as_bool(), files[0]["diff"].is_null()), (Some(true), true));
    assert_eq!(files[2]["executable"], serde_json::json!({"before": false, "after": true}));
    let left = sandbox.run(&["infra", "diff", LAYER]);
    let want = "Binary files a/stacks/kiln/layers/harbor/stacks.out/blob and b/stacks/kiln/layers/harbor/stacks.out/blob \
                differ\n";
    assert!(left.stdout.starts_with(want) && left.stdout.contains("-# one\n+# two\n"), "{}", left.stdout);
    assert!(left.stdout.contains("stacks.out/run.sh is now executable\n"), "{}", left.stdout);
    // Links that form an endless loop.
    fs::remove_file(base.join("m")).expect("a link");
    fs::create_dir(base.join("loop")).expect("a folder");
    symlink("..", base.join("loop/up")).expect("a link");
    commit(&sandbox);
    let left = sandbox.run(&["infra", "diff", LAYER]);
    assert_eq!(left.status, 2);
    for words in ["`HEAD:stacks/kiln/base/loop/up", "`stacks/kiln/base/loop/up"] {
        assert!(left.stderr.contains(words), "{words}: {}", left.stderr);
    }
}

#[test]
fn a_tree_may_be_a_folder_of_a_repository_with_submodules_and_worktrees() {
    let sandbox = Sandbox::new();
    let top = sandbox.path();
    sandbox.write("live/environments/harbor/env.tfvars", "town = \"harbor\"\n");
    sandbox.write(&format!("live/{LAYER}/l.tfvars"), "size = 1\n");
    sandbox.write("module/main.tf", "# module\n");
    sandbox.write("live/file.txt", "old");
    sandbox.write("live/stacks/kiln/base/main.tf", "x = \"{{ file(\"../../../../file.txt\") }}\"\n");
    git(&top.join("module"), &["init", "--quiet"]);
    git(&top.join("module"), &["add", "--all"]);
    git(&top.join("module"), &["commit", "--quiet", "--message", "one"]);
    git(&top.join("live"), &["init", "--quiet", ".."]);
    let add =
        ["-c", "protocol.file.allow=always", "submodule", "--quiet", "add", "./module", "live/stacks/kiln/base/m"];
    git(&top, &["config", "remote.origin.url", &top.display().to_string()]);
    git(&top, &add);
    git(&top, &["add", "live"]);
    git(&top, &["commit", "--quiet", "--message", "one"]);
    sandbox.write("live/file.txt", "new");
    sandbox.write("live/stacks/kiln/base/m/main.tf", "# module, changed\n");
    git(&top, &["worktree", "add", "--quiet", "beside", "HEAD"]);
    let left = sandbox.run_in(&format!("live/{LAYER}"), &[], &["infra", "diff"]);
    assert_eq!(left.status, 1, "{}", left.stderr);
    for words in ["-x = \"old\"\n", "+x = \"new\"\n", "-# module\n+# module, changed\n"] {
        assert!(left.stdout.contains(words), "{words}: {}", left.stdout);
    }
    let there = format!("beside/live/{LAYER}");
    sandbox.write("beside/live/stacks/kiln/base/main.tf", "# beside\n");
    let left = sandbox.run_in(&there, &[], &["infra", "diff"]);
    assert_eq!(left.status, 2, "the worktree has no submodule: {}", left.stderr);
    assert!(left.stderr.contains("`git submodule update` fetches it"), "{}", left.stderr);
}

#[test]
fn secrets_show_as_digests_and_closed_ones_are_compared_as_they_are() {
    let sealed: Value = {
        let path = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/conformance/stacks/enc_vectors.json");
        serde_json::from_str(&fs::read_to_string(path).expect("vectors")).expect("JSON")
    };
    let vectors = sealed.as_array().expect("vectors");
    let of = |at: usize| {
        let vector = &vectors[at];
        let text = |name: &str| vector[name].as_str().expect(name).to_owned();
        (text("envelope"), text("plaintext"))
    };
    let ((one, first), (two, second)) = (of(1), of(7));
    let sandbox = tree();
    sandbox.write(&format!("{LAYER}/s.tfvars"), &format!("password = \"{one}\"\n"));
    sandbox.write("stacks/kiln/base/main.tf", "x = \"{{ var.password }}\"\n");
    commit(&sandbox);
    sandbox.write(&format!("{LAYER}/s.tfvars"), &format!("password = \"{two}\"\n"));
    let keys = key("corpus.pem");
    let left = sandbox.run_in("", &[("STACKS_PRIVATE_KEY_PATH", &keys)], &["infra", "diff", LAYER]);
    assert_eq!(left.status, 1, "{}", left.stderr);
    assert!(!left.stdout.contains(&first) && !left.stdout.contains(&second[..6]), "{}", left.stdout);
    assert!(left.stdout.contains("-x = \"‹secret ") && left.stdout.contains("+x = \"‹secret "), "{}", left.stdout);
    let line = format!("{LAYER}: changed, 2 files; secrets differ in base_main.tf, zzz.auto.tfvars.json\n");
    assert!(left.stdout.contains(&line), "{}", left.stdout);
    // Without a key.
    let left = sandbox.run(&["infra", "diff", LAYER]);
    assert_eq!(left.status, 1, "{}", left.stderr);
    for whose in ["of `HEAD`", "of the working tree"] {
        assert!(left.stderr.contains(&format!("a secret {whose} cannot be decrypted")), "{}", left.stderr);
    }
    assert!(!left.stdout.contains("ENC[") && left.stdout.contains("-x = \"‹secret "), "{}", left.stdout);
    commit(&sandbox);
    assert_eq!(sandbox.run(&["infra", "diff", LAYER]).status, 0);
}

#[test]
fn outputs_of_other_layers_are_read_once_for_both_sides() {
    let sandbox = tree();
    let (program, log) = stand_in(&sandbox);
    sandbox.write("stacks/ferry/base/main.tf", "terraform {\n  backend \"local\" {}\n}\n");
    sandbox.write("stacks/ferry/layers/harbor/l.tfvars", "");
    sandbox.write("stacks/kiln/base/main.tf", "x = \"{{ output('word', stack='ferry') }}\"\n");
    commit(&sandbox);
    let diff =
        || sandbox.run_in("", &[("STACKS_TERRAFORM_PATH", &program)], &["infra", "diff", "stacks/kiln/layers/*"]);
    diff().is(0, "diff: 2 layers as in HEAD\n", "");
    assert_eq!(fs::read_to_string(&log).expect("a log"), "init\noutput\n");
    sandbox.write("stacks/kiln/base/main.tf", "y = \"{{ output('word', stack='ferry') }}\"\n");
    let left = diff();
    assert!(
        left.status == 1 && left.stdout.contains("-x = \"clay\"\n+y = \"clay\"\n"),
        "{}{}",
        left.stdout,
        left.stderr
    );
    // A layer that only the old revision has.
    fs::remove_dir_all(sandbox.path().join("stacks/ferry")).expect("a stack");
    sandbox.write("stacks/kiln/base/main.tf", "y = 1\n");
    let left = diff();
    assert!(left.status == 1 && left.stdout.contains("-x = \"clay\"\n+y = 1\n"), "{}{}", left.stdout, left.stderr);
}

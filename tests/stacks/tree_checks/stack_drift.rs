//! Tests `suil infra drift`, with Terraform itself and with a script in its place.

use crate::common::{files::write_program, git::git, sandbox::Sandbox};
use serde_json::Value;
use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;

/// Returns the path of the real Terraform.
fn terraform() -> PathBuf {
    let path = std::env::var_os("PATH").unwrap_or_default();
    let found = std::env::split_paths(&path).map(|folder| folder.join("terraform")).find(|file| file.is_file());
    found.expect("terraform, which these tests need")
}

fn told(sandbox: &Sandbox, args: &[&str]) -> (i32, Value) {
    let left = sandbox.run(&[&["infra", "drift", "--output", "json"], args].concat());
    (left.status, serde_json::from_str(&left.stdout).unwrap_or_else(|e| panic!("{e}: {}", left.stderr)))
}

/// Returns the state of each stack, and whether it is new and was checked in this run.
fn words(told: &Value) -> Vec<String> {
    let stacks = told["stacks"].as_array().expect("stacks").iter();
    let word = |stack: &Value| format!("{} {} {}", stack["state"], stack["new"], stack["looked"]).replace('"', "");
    stacks.map(word).collect()
}

/// `.config/nextest.toml` limits how many tests in modules of this name run at once.
mod with_terraform {
    use super::*;

    /// `b` copies an output of `a`, so when `a` changes, `b` is out of date.
    #[test]
    #[ignore = "needs Terraform"]
    fn what_another_stack_changed_is_drift_and_nothing_is_written() {
        let program = terraform().display().to_string();
        let sandbox = Sandbox::with(&[
        (
            "stacks/a/main.tf",
            "terraform {\n  backend \"local\" {\n    path = \"a.tfstate\"\n  }\n}\nvariable \"size\" { default = 1 }\n\
             resource \"terraform_data\" \"pot\" { input = var.size }\noutput \"size\" { value = terraform_data.pot.output }\n",
        ),
        (
            "stacks/b/main.tf",
            "terraform {\n  backend \"local\" {\n    path = \"b.tfstate\"\n  }\n}\ndata \"terraform_remote_state\" \"a\" {\n  \
             backend = \"local\"\n  config = { path = \"../a/a.tfstate\" }\n}\n\
             output \"size\" { value = data.terraform_remote_state.a.outputs.size }\n",
        ),
    ])
    .set("STACKS_TERRAFORM_PATH", &program);
        let apply = |stack: &str, more: &[&str]| {
            for args in [&["init", "-input=false"][..], &[&["apply", "-auto-approve", "-input=false"], more].concat()] {
                let folder = sandbox.path().join("stacks").join(stack);
                let mut command = Command::new(&program);
                command.current_dir(&folder).args(args).env_clear().env("HOME", &folder).env("CHECKPOINT_DISABLE", "1");
                let output = command.output().expect("terraform");
                assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
            }
        };
        apply("a", &[]);
        apply("b", &[]);
        let (status, first) = told(&sandbox, &["--all"]);
        assert_eq!((status, words(&first)), (0, vec!["clean none true".to_owned(); 2]));
        apply("a", &["-var=size=2"]);
        let states = || {
            ["a/a.tfstate", "b/b.tfstate"]
                .map(|path| fs::read(sandbox.path().join("stacks").join(path)).expect("a state"))
        };
        let before = states();
        let (status, second) = told(&sandbox, &["--all"]);
        assert_eq!(
            (status, words(&second)),
            (2, vec!["clean none true".to_owned(), "drifted drifted true".to_owned()])
        );
        assert_eq!(second["stacks"][1]["summary"]["output_changes"], 1);
        assert_eq!(states(), before);
        // The result is remembered, and the drift is not new any more.
        let (status, third) = told(&sandbox, &["--all", "--max-age", "1h"]);
        assert_eq!((status, words(&third)), (2, vec!["clean none false".to_owned(), "drifted none false".to_owned()]));
        apply("b", &[]);
        let left = sandbox.run(&["infra", "drift", "stacks/b"]);
        assert_eq!((left.status, left.stderr.as_str()), (0, ""));
        assert!(left.stdout.contains("clean  now    now     no longer drifted\n"), "{}", left.stdout);
        assert!(left.stdout.ends_with("\ndrift: 1 stack clean\n"), "{}", left.stdout);
        let logs = sandbox.path().join(".suil/infra/logs");
        assert!(fs::read_dir(logs).map_or(0, Iterator::count) == 0, "nothing is left of what was looked at");
    }
}

/// Creates a tree of two stacks and a script in place of Terraform. `b` has drifted as the file `moved` says, and fails
/// if there is a file `broken`.
fn scripted() -> Sandbox {
    let sandbox = Sandbox::with(&[
        ("stacks/a/main.tf", "terraform {\n  backend \"local\" {}\n}\n"),
        ("stacks/b/main.tf", "terraform {\n  backend \"local\" {}\n}\n"),
    ]);
    for folder in ["stacks/a", "stacks/b"] {
        sandbox.write(&format!("{folder}/terraform.tfstate"), "{\"serial\": 2}");
    }
    let program = sandbox.path().join("../terraform");
    let script = "#!/bin/sh\n\
        here=$(dirname \"$0\")/work\nfolder=${1#-chdir=}\necho \"${folder##*/} $*\" >>\"$here/../log\"\n\
        case \"$2 ${folder##*/}\" in\n\
        plan*) for word in \"$@\"; do case $word in -out=*) echo plan >\"${word#-out=}\" ;; esac; done ;;\n\
        esac\n\
        case \"$2 ${folder##*/}\" in\n\
        'plan b') [ ! -e \"$here/broken\" ] || { echo 'Error: broken, password = \"canary-word\"' >&2; exit 1; }\n\
        [ ! -e \"$here/moved\" ] || exit 2 ;;\n\
        state*) echo '{\"serial\": 2}' ;;\n\
        'show a') echo '{\"format_version\": \"1.2\"}' ;;\n\
        show*) outside=$(cat \"$here/moved\" 2>/dev/null); back=$(echo \"$outside\" | sed s/delete/create/)\n\
        printf '{\"format_version\": \"1.2\", \"resource_drift\": [%s], \"resource_changes\": [%s]}' \"$outside\" \"$back\" ;;\n\
        esac\n";
    write_program(&program, script);
    let program = program.display().to_string();
    sandbox.set("STACKS_TERRAFORM_PATH", &program)
}

fn moved(address: &str, action: &str) -> String {
    let change = serde_json::json!({"actions": [action], "before": {"size": 1}, "after": {"size": 2}});
    serde_json::json!({"address": address, "mode": "managed", "change": change}).to_string()
}

#[test]
fn what_is_new_since_the_last_look_is_told() {
    let sandbox = scripted();
    assert_eq!(told(&sandbox, &["--all"]).0, 0);
    sandbox.write("moved", &moved("aws_queue.q", "update"));
    let want = "\
STACK     STATE    SINCE  LOOKED  NEW
stacks/a  clean    now    now
stacks/b  drifted  now    now     drifted

stacks/b
  ~ aws_queue.q: size

drift: 1 stack drifted, 1 clean; 1 new
";
    sandbox.run(&["infra", "drift", "--all"]).is(2, want, "");
    let quiet = want.replace("now     drifted", "now").replace("; 1 new", "");
    sandbox.run(&["infra", "drift", "--all"]).is(2, &quiet, "");
    sandbox.write("moved", &[moved("aws_queue.q", "update"), moved("aws_bucket.b", "delete")].join(", "));
    let (status, other) = told(&sandbox, &["stacks/b"]);
    assert_eq!((status, words(&other)), (2, vec!["drifted other true".to_owned()]));
    assert_eq!(other["stacks"][0]["addresses"]["destroys"], serde_json::json!(["aws_bucket.b"]));
    sandbox.write("broken", "");
    let left = sandbox.run(&["infra", "drift", "--all", "--max-age", "1d"]);
    assert_eq!(left.status, 2, "what is young is not looked at again: {}", left.stderr);
    let left = sandbox.run(&["infra", "drift", "--all"]);
    assert_eq!(left.status, 1);
    assert!(left.stderr.contains("stack `stacks/b`: `terraform plan` failed\nnote: Error: broken"), "{}", left.stderr);
    assert!(!(left.stdout.clone() + &left.stderr).contains("canary-word"), "{}", left.stderr);
    assert!(left.stdout.ends_with("drift: 1 stack failed, 1 clean\n"), "{}", left.stdout);
    // suil never remembers a failure as a result.
    fs::remove_file(sandbox.path().join("broken")).expect("a file");
    fs::remove_file(sandbox.path().join("moved")).expect("a file");
    let (status, last) = told(&sandbox, &["--all", "--max-age", "1d"]);
    assert_eq!((status, words(&last)), (0, vec!["clean none false".to_owned(), "clean none true".to_owned()]));
}

#[test]
fn it_only_looks_without_a_lock() {
    let sandbox = scripted();
    told(&sandbox, &["--all"]);
    let log = fs::read_to_string(sandbox.path().join("../log")).expect("a log");
    let plans: Vec<&str> = log.lines().filter(|line| line.contains(" plan ")).collect();
    assert_eq!(plans.len(), 2, "{log}");
    for plan in plans {
        assert!(plan.contains(" -lock=false "), "{plan}");
    }
    assert!(!log.contains(" apply"), "{log}");
    let left = sandbox.run(&["infra", "drift"]);
    assert_eq!(left.status, 64, "{}", left.stderr);
    let left = sandbox.run(&["infra", "drift", "stacks/c"]);
    assert!(left.status == 64 && left.stderr.contains("did you mean `stacks/a`?"), "{}", left.stderr);
    let left = sandbox.run(&["infra", "drift", "--all", "--max-age", "soon"]);
    assert!(left.status == 64 && left.stderr.contains("`24h`"), "{}", left.stderr);
}
/// A layer is a stack, and suil renders it before the check.
#[test]
fn a_layer_is_rendered_and_looked_at() {
    let sandbox = scripted();
    sandbox.write("environments/harbor/env.tfvars", "town = \"harbor\"\n");
    sandbox.write("stacks/kiln/base/main.tf", "terraform {\n  backend \"local\" {}\n}\n# {{ var.town }}\n");
    sandbox.write("stacks/kiln/layers/harbor/l.tfvars", "");
    git(&sandbox.path(), &["init", "--quiet"]);
    assert_eq!(words(&told(&sandbox, &["stacks/kiln:harbor"]).1), ["no_state failed true"]);
    sandbox.write("stacks/kiln/layers/harbor/stacks.out/terraform.tfstate", "{\"serial\": 2}");
    let (status, found) = told(&sandbox, &["stacks/kiln:harbor"]);
    assert_eq!((status, words(&found)), (0, vec!["clean none true".to_owned()]));
    let code = sandbox.path().join("stacks/kiln/layers/harbor/stacks.out/base_main.tf");
    assert!(fs::read_to_string(Path::new(&code)).expect("a file").contains("# harbor"));
}

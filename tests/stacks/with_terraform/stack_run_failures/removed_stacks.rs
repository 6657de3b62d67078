//! Tests stacks and layers that were removed from the tree.

use super::{PATH, code, count, states};
use crate::common::{files::write_program, git::git, processes::wait_until, sandbox::Sandbox};
use std::fs;
use std::process::{Command, Stdio};
use suil_base::core::PlainValue;

/// Returns a resource that runs this command when it is destroyed.
fn destroyed(command: &str) -> String {
    format!("  provisioner \"local-exec\" {{\n    when    = destroy\n    command = \"{command}\"\n  }}\n")
}

/// Creates layers of `kiln`, a layer of `ferry` whose template asks for an output of `kiln`, and a stack without layers
/// that reads the state of `ferry`. Each writes into `log` when it is destroyed; `ferry` waits until the file `hold` is
/// removed, and says so in `waits`.
fn mixed() -> Sandbox {
    let sandbox = Sandbox::new().set("PATH", PATH);
    let (ferry, kiln, top) = (
        destroyed("cd ../../../../..; while [ -e hold ]; do echo ferry >> waits; sleep 0.1; done; echo ferry >> log"),
        destroyed("echo kiln >> ../../../../../log"),
        destroyed("echo top >> ../../log"),
    );
    for (path, text) in [
        ("log", ""),
        ("waits", ""),
        ("stackorder.yaml", "version: 1\nstacks: {backends: all}\n"),
        (".gitignore", ".suil/\nstacks.out/\nstate/\n.terraform/\n*.tfstate*\n/log\n/hold\n/waits\n"),
        ("environments/harbor/env.tfvars", "zone = \"east\"\n"),
        ("environments/quay/env.tfvars", "zone = \"west\"\n"),
        (
            "stacks/backend.tf",
            "terraform {\n  backend \"local\" {\n    path = \"{{ var.stacks_root }}/state/{{ var.stacks_stack }}-{{ var.stacks_layer }}\
             {{ '' if '/layers/' in var.stacks_path else '.other' }}\"\n  }\n}\n",
        ),
        ("stacks.yaml", "stacks_path: real\n"),
        ("modules/m/main.tf", "resource \"terraform_data\" \"m\" {}\n"),
        (
            "stacks/kiln/base/main.tf",
            &format!(
                "module \"m\" {{\n  source = \"../../../../../modules/m\"\n}}\noutput \"word\" {{\n  value = \"clay\"\n}}\n\
                 resource \"terraform_data\" \"it\" {{\n  input = var.zone\n{kiln}}}\n"
            ),
        ),
        ("stacks/kiln/layers/harbor/l.tfvars", ""),
        ("stacks/kiln/layers/quay/l.tfvars", ""),
        (
            "stacks/ferry/base/main.tf",
            &format!(
                "resource \"terraform_data\" \"it\" {{\n  input = \"{{{{ output('word', stack='kiln') }}}}\"\n{ferry}}}\n\
                 output \"id\" {{\n  value = terraform_data.it.id\n}}\n"
            ),
        ),
        ("stacks/ferry/layers/harbor/l.tfvars", ""),
        (
            "stacks/top/main.tf",
            &format!(
                "terraform {{\n  backend \"local\" {{}}\n}}\n\
                 data \"terraform_remote_state\" \"ferry\" {{\n  backend = \"local\"\n  config = {{\n    path = \"../../state/ferry-harbor\"\n  }}\n}}\n\
                 resource \"terraform_data\" \"it\" {{\n  input = data.terraform_remote_state.ferry.outputs.id\n{top}}}\n"
            ),
        ),
    ] {
        sandbox.write(path, text);
    }
    committed(&sandbox, &["init", "-q"]);
    let left = sandbox.run(&["infra", "apply", "--all", "--fresh", "--confirm", "--output", "json"]);
    assert_eq!((left.status, count(&states(&left.stdout), "applied")), (0, 4), "{}{}", left.stdout, left.stderr);
    sandbox
}

/// Changes the tree with git, and commits.
fn committed(sandbox: &Sandbox, arguments: &[&str]) {
    git(&sandbox.path(), arguments);
    git(&sandbox.path(), &["add", "."]);
    git(&sandbox.path(), &["commit", "-q", "-m", "next"]);
}

fn log(sandbox: &Sandbox) -> String {
    fs::read_to_string(sandbox.path().join("log")).expect("a log").replace('\n', " ")
}

/// Returns the number of resources in a state.
fn resources(sandbox: &Sandbox, state: &str) -> usize {
    let text = fs::read_to_string(sandbox.path().join(state)).expect("a state");
    let state = PlainValue::from_json(&text).expect("JSON");
    state.get("resources").and_then(PlainValue::as_list).map_or(0, <[PlainValue]>::len)
}

/// Returns the number of private copies of the tree.
fn pictures(sandbox: &Sandbox) -> usize {
    fs::read_dir(sandbox.path().join(".suil/infra/removed")).map_or(0, Iterator::count)
}

/// Returns the keys of a list in an answer.
fn keys<'a>(answer: &'a PlainValue, list: &str) -> Vec<&'a str> {
    let items = answer.get(list).and_then(PlainValue::as_list).unwrap_or_default();
    items.iter().filter_map(|item| item.get("key")?.as_str()).collect()
}

#[test]
#[ignore = "needs Terraform"]
fn removed_layers_and_a_removed_stack_are_destroyed_those_first_that_nobody_needs() {
    let sandbox = mixed();
    // Each stack is removed in its own commit, and their shared files before the last of them.
    committed(&sandbox, &["rm", "-q", "-r", "stacks/ferry", "stacks/top"]);
    committed(&sandbox, &["rm", "-q", "-r", "modules", "environments/harbor", "stacks.yaml"]);
    committed(&sandbox, &["rm", "-q", "-r", "stacks/kiln/layers/harbor"]);
    // Git does not remove files that it does not track.
    assert!(sandbox.path().join("stacks/kiln/layers/harbor/stacks.out/base_main.tf").is_file());
    let answer = sandbox.run(&["infra", "affected", "--base", "HEAD~3", "--output", "json"]);
    let answer = PlainValue::from_json(&answer.stdout).expect("JSON");
    assert_eq!(keys(&answer, "removed"), ["stacks/top", "stacks/ferry:harbor", "stacks/kiln:harbor"]);
    let ferry = &answer.get("removed").and_then(PlainValue::as_list).expect("a list")[1];
    assert_eq!(ferry.get("state").and_then(PlainValue::as_str), Some("local://state/ferry-harbor"));
    let file = ferry.get("at").and_then(|at| at.get("file")).and_then(PlainValue::as_str).unwrap_or_default();
    assert!(file.ends_with(":stacks/backend.tf"), "{file}");

    let left = sandbox.run(&["infra", "destroy", "--removed", "--confirm"]);
    let want = "\
WAVE  STACK                STATE
0     stacks/top           planned  1 to destroy
1     stacks/ferry:harbor  planned  1 to destroy, 1 output
2     stacks/kiln:harbor   planned  2 to destroy, 1 output

WAVE  STACK                STATE
0     stacks/top           applied  1 destroyed
1     stacks/ferry:harbor  applied  1 destroyed, 1 output
2     stacks/kiln:harbor   applied  2 destroyed, 1 output
";
    left.without_progress().is(0, want, "");
    assert_eq!(log(&sandbox), "top ferry kiln ");
    let all = ["stacks/top/terraform.tfstate", "state/ferry-harbor", "state/kiln-harbor", "state/kiln-quay"];
    assert_eq!(all.map(|state| resources(&sandbox, state)), [0, 0, 0, 2]);
    assert_eq!(resources(&sandbox, "stacks/top/terraform.tfstate.backup"), 2, "the backup is beside the state");
    assert_eq!(pictures(&sandbox), 0);
    sandbox.run(&["infra", "locks"]).is(0, "no locks\n", "");
    let runs = sandbox.run(&["infra", "runs", "--output", "json"]).stdout;
    let runs = PlainValue::from_json(&runs).expect("JSON");
    let newest = &runs.get("runs").and_then(PlainValue::as_list).expect("runs")[0];
    let word = |key: &str| newest.get(key).and_then(PlainValue::as_str).unwrap_or_default().to_owned();
    assert_eq!((word("mode"), word("state")), ("destroy".to_owned(), "applied".to_owned()));
    sandbox.run(&["infra", "destroy", "--removed", "--confirm"]).is(0, "no stacks affected\n", "");
}

#[test]
#[ignore = "needs Terraform"]
fn a_removed_layer_is_not_destroyed_where_its_state_its_key_or_who_needs_it_is_in_the_way() {
    let sandbox = Sandbox::new().set("PATH", PATH);
    assert_eq!(sandbox.run(&["infra", "genkey", "--bits", "2048"]).status, 0);
    let sealed = sandbox.run(&["infra", "encrypt", "--public-key-path", "public.pem", "kanarienvogel"]).stdout;
    let private = sandbox.path().join("private.pem").display().to_string();
    let key = [("STACKS_PRIVATE_KEY_PATH", private.as_str())];
    for (path, text) in [
        ("stackorder.yaml", "version: 1\nstacks: {backends: all}\n"),
        (".gitignore", ".suil/\nstacks.out/\nstate/\n*.pem\n"),
        ("environments/harbor/env.tfvars", ""),
        ("stacks/kiln/base/main.tf", "resource \"terraform_data\" \"it\" {\n  input = var.token\n}\n"),
        ("stacks/kiln/layers/harbor/l.tfvars", &format!("token = \"{}\"\n", sealed.trim())),
        ("stacks/kiln/layers/harbor_spare/l.tfvars", "token = \"none\"\n"),
        ("stacks/kiln/layers/harbor_new/l.tfvars", "token = \"none\"\n"),
        ("stacks/quay/main.tf", &code("quay", &[], "true")),
        ("stacks/quay/.stackorder.yaml", "depends_on: ['stacks/kiln:harbor']\n"),
    ] {
        sandbox.write(path, text);
    }
    committed(&sandbox, &["init", "-q"]);
    let all = "stacks/kiln:harbor,stacks/kiln:harbor_spare,stacks/quay";
    let left = sandbox.run_in("", &key, &["infra", "apply", "--stacks", all, "--fresh", "--confirm"]);
    assert_eq!(left.status, 0, "{}{}", left.stdout, left.stderr);
    committed(&sandbox, &["rm", "-q", "-r", "stacks/kiln/layers"]);
    let destroy = |variables: &[(&str, &str)], more: &[&str]| {
        let left = sandbox.run_in("", variables, &[&["infra", "destroy", "--removed", "--confirm"], more].concat());
        assert!(!(left.stdout.clone() + &left.stderr).contains("kanarienvogel"), "{left:?}");
        assert_eq!(pictures(&sandbox), 0);
        left
    };
    let want = "\
suil: stack `stacks/quay` depends on removed stack `stacks/kiln:harbor`
note: at stacks/quay/.stackorder.yaml:1:14
help: remove this dependency from its code first, or restore the removed stack
";
    destroy(&key, &[]).is(3, "", want);

    // As a removed stack, it still needs the other one, and both are destroyed together.
    committed(&sandbox, &["rm", "-q", "-r", "stacks/quay"]);
    let want = "\
suil: stack `stacks/quay` depends on a stack to destroy
help: they were removed from the tree, too: `--stacks stacks/kiln:harbor,stacks/quay`
";
    destroy(&key, &["--stacks", "stacks/kiln:harbor"]).is(3, "", want);

    // A missing state does not count as empty, and a layer that needs a key is not planned without it.
    let spare = sandbox.path().join("stacks/kiln/layers/harbor_spare/stacks.out/terraform.tfstate");
    fs::rename(&spare, sandbox.path().join("state/aside")).expect("moved");
    let left = destroy(&[], &[]);
    let want = "\
WAVE  STACK                     STATE
0     stacks/kiln:harbor_new    skipped  no state
0     stacks/kiln:harbor_spare  failed   it has no state, so nothing can be destroyed
0     stacks/quay               planned  1 to destroy, 1 output
1     stacks/kiln:harbor        failed   cannot decrypt the secret `token`: no key is set
";
    assert_eq!((left.status, left.stdout.as_str()), (1, want), "{}", left.stderr);
    let place = "stacks/kiln/layers/harbor_spare/stacks.out/terraform.tfstate";
    for told in [
        "suil: stack `stacks/kiln:harbor_spare`: it has no state, so nothing can be destroyed\n",
        &format!("note: suil looked for it in local://{place}\n"),
        "note: according to the store, it was applied\n",
        "help: restore the state, or select only the other stacks with `--stacks`\n",
        "suil: warning: stack `stacks/kiln:harbor_new`: it has no state, so nothing can be destroyed\n",
        "note: according to the store, it was never applied\n",
        "suil: cannot decrypt the secret `token`: no key is set\n",
        ":stacks/kiln/layers/harbor/l.tfvars:1:1\n",
    ] {
        assert!(left.stderr.contains(told), "{told}\n{}", left.stderr);
    }
    let harbor = "stacks/kiln/layers/harbor/stacks.out/terraform.tfstate";
    assert_eq!(
        (resources(&sandbox, harbor), resources(&sandbox, "state/quay.tfstate")),
        (1, 1),
        "nothing was destroyed"
    );

    fs::rename(sandbox.path().join("state/aside"), &spare).expect("moved back");
    let hook = "\
#!/bin/bash
find .suil/infra/removed -path '*/.terraform*' -prune -o ! -type l -perm /077 -print >>state/seen
find .suil/infra/removed -path \"*/${SUIL_STACK##*:}/*\" -name zzz.auto.tfvars.json -printf '%m\\n' >>state/seen
";
    write_program(&sandbox.path().join("infra/hooks/post-plan.sh"), hook);
    let left = destroy(&key, &["--text", "--output", "json"]);
    let found = states(&left.stdout);
    assert_eq!((left.status, count(&found, "applied"), count(&found, "skipped")), (0, 3, 1), "{left:?}");
    assert_eq!([harbor, place, "state/quay.tfstate"].map(|state| resources(&sandbox, state)), [0, 0, 0]);
    let seen = fs::read_to_string(sandbox.path().join("state/seen")).expect("a file");
    assert_eq!(seen, "600\n600\n", "what is rendered is for the owner's eyes");
}

#[test]
#[ignore = "needs Terraform"]
fn what_a_killed_destroy_left_is_removed_by_a_later_run_and_never_while_terraform_works_there() {
    let sandbox = mixed();
    // Terraform works in `ferry` until this file is removed.
    sandbox.write("hold", "");
    committed(&sandbox, &["rm", "-q", "-r", "stacks/ferry", "stacks/top", "stacks/kiln/layers/harbor"]);
    let mut child = Command::new(env!("CARGO_BIN_EXE_suil"))
        .args(["infra", "destroy", "--removed", "--confirm"])
        .current_dir(sandbox.path())
        .env_clear()
        .env("PATH", PATH)
        .env("HOME", sandbox.path())
        .stdin(Stdio::null())
        .stdout(Stdio::null())
        .stderr(Stdio::null())
        .spawn()
        .expect("suil starts");
    wait_until("Terraform destroys `ferry`", || {
        fs::metadata(sandbox.path().join("waits")).is_ok_and(|file| file.len() > 0)
    });
    assert_eq!(log(&sandbox), "top ");
    child.kill().expect("killed");
    child.wait().expect("ended");
    let runs = PlainValue::from_json(&sandbox.run(&["infra", "runs", "--output", "json"]).stdout).expect("JSON");
    let newest = &runs.get("runs").and_then(PlainValue::as_list).expect("runs")[0];
    let run = newest.get("id").and_then(PlainValue::as_str).expect("an id").to_owned();
    let plan = ["infra", "plan", "--stacks", "stacks/kiln:quay"];
    assert_eq!(sandbox.run(&plan).status, 0);
    assert_eq!(pictures(&sandbox), 1, "Terraform works there");
    fs::remove_file(sandbox.path().join("hold")).expect("removed");
    let left = sandbox.run(&["infra", "resume", &run, "--output", "json"]);
    assert_eq!((left.status, count(&states(&left.stdout), "applied")), (0, 3), "{}{}", left.stdout, left.stderr);
    assert_eq!(log(&sandbox), "top ferry kiln ", "each once");
    assert_eq!(["state/ferry-harbor", "state/kiln-harbor"].map(|state| resources(&sandbox, state)), [0, 0]);
    sandbox.run(&["infra", "locks"]).is(0, "no locks\n", "");
    assert_eq!(sandbox.run(&plan).status, 0);
    assert_eq!(pictures(&sandbox), 0);
}

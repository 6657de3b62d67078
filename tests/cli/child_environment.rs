//! The programs that suil starts must not find suil's keys, passwords and tokens in their environment.

use crate::common::{
    files::write_program,
    git::git,
    node_sandbox::{NODE, NodeSandbox},
    processes::CommandOutput,
    test_key::KEY_FILE,
};
use suil_base::core::own_variables::{Inheritance, SETTINGS, private_variables};

/// Creates a program that writes its environment into the file `$HOME/NAME` and then runs `rest`.
fn observer(sandbox: &NodeSandbox, name: &str, rest: &str) {
    let script = format!("#!/bin/sh\nenv >>\"$HOME/{name}\"\n{rest}\n");
    write_program(&sandbox.path().join("bin").join(name), &script);
}

/// Creates a workspace with a local node and a node reached over ssh, hooks, a stack and a layer, in a git repository.
/// Every private setting has a value.
fn create_observed_workspace() -> NodeSandbox {
    let mut sandbox = NodeSandbox::new(&["demo"]);
    let bin = sandbox.path().join("bin").display().to_string();
    let real = "PATH=/usr/local/bin:/usr/bin:/bin exec git \"$@\"";
    observer(&sandbox, "git", real);
    observer(&sandbox, "ssh", "exit 255");
    observer(&sandbox, "editor", "");
    observer(&sandbox, "batch-hook", "");
    observer(&sandbox, "terraform", include_str!("../common/stand-in.sh"));
    observer(&sandbox, "layer-terraform", "");
    sandbox.module(
        "demo",
        "",
        "def resources(config):\n    return [command(\"look\", run = \"env >~/operation; touch @/done\", creates = \"@/done\")]\n",
    );
    sandbox.write("data/roles/demo.yaml", "modules: [demo]\nbefore_batch: [bin/batch-hook]\n");
    sandbox.write("data/nodes/far.example.com.yaml", "role: far\ndeployment: {transport: openssh, ssh_persist: no}\n");
    sandbox.write("data/roles/far.yaml", "modules: [demo]\n");
    sandbox.write("infra/stackorder.yaml", "version: 1\nstacks: {backends: all}\n");
    sandbox.write("infra/stacks/a/main.tf", "terraform {\n  backend \"local\" {}\n}\n");
    write_program(&sandbox.path().join("infra/infra/hooks/pre-plan.sh"), "#!/bin/sh\nenv >\"$HOME/stack-hook\"\n");
    sandbox.write("layers/environments/harbor/env.tfvars", "town = \"harbor\"\n");
    sandbox.write("layers/stacks/kiln/base/main.tf", "");
    sandbox.write("layers/stacks/kiln/layers/harbor/x.tfvars", "");
    for words in [&["init", "--quiet"][..], &["add", "."], &["commit", "--quiet", "--message=one"]] {
        git(&sandbox.path(), words);
    }
    let key = std::fs::read_to_string(KEY_FILE).expect("the demo key");
    sandbox.write("key", &key);
    for name in private_variables() {
        let value = match name {
            "SUIL_AGE_KEY" => key.trim(),
            "SUIL_AGE_KEY_FILE" | "STACKS_PRIVATE_KEY_PATH" => "key",
            _ => "canary",
        };
        sandbox.set(name, value);
    }
    sandbox.set("PATH", &format!("{bin}:/usr/bin:/bin"));
    sandbox.set("SUIL_LOG_COLOR", "no");
    sandbox
}

/// Returns the environment that the program `name` had, and checks that it contains no private variable.
#[track_caller]
fn environment_of(sandbox: &NodeSandbox, name: &str) -> String {
    let path = sandbox.path().join("../home").join(name);
    let text = std::fs::read_to_string(path).unwrap_or_else(|e| panic!("`{name}` was not started: {e}"));
    for variable in private_variables() {
        assert!(!text.lines().any(|line| line.starts_with(&format!("{variable}="))), "`{name}` has {variable}");
    }
    assert!(!text.contains("canary") && !text.contains("AGE-SECRET-KEY"), "{name}: {text}");
    text
}

#[test]
fn no_child_process_has_a_private_setting() {
    let mut sandbox = create_observed_workspace();
    sandbox.apply(&["--confirm"]).expect(0);
    environment_of(&sandbox, "operation");
    let hook = environment_of(&sandbox, "batch-hook");
    assert!(hook.contains(&format!("SUIL_NODES={NODE}\n")) && hook.contains("SUIL_LOG_COLOR=no\n"), "{hook}");

    sandbox.suil(&["diff", "HEAD"]).expect(0);
    environment_of(&sandbox, "git");

    sandbox.suil(&["plan", "--node", "far.example.com"]).expect(1);
    environment_of(&sandbox, "ssh");
    std::fs::remove_file(sandbox.path().join("../home/ssh")).expect("removed");
    sandbox.suil(&["ssh", "far.example.com"]).expect(255);
    environment_of(&sandbox, "ssh");

    sandbox.set("EDITOR", "editor");
    sandbox.write("data/roles/far.yaml", "modules: [demo]\n# !ENC[]\n");
    sandbox.suil(&["edit", "data/roles/far.yaml"]);
    environment_of(&sandbox, "editor");

    let mut layer = sandbox.command(&["infra", "terraform", "version"]);
    layer.current_dir(sandbox.path().join("layers/stacks/kiln/layers/harbor"));
    layer.env("STACKS_TERRAFORM_PATH", sandbox.path().join("bin/layer-terraform"));
    CommandOutput::from(layer.output().expect("suil")).expect(0);
    environment_of(&sandbox, "layer-terraform");

    sandbox.set("SUIL_STORE", "");
    sandbox.suil(&["infra", "plan", "--repo-root", "infra", "--all"]).expect(0);
    environment_of(&sandbox, "terraform");
    let hook = environment_of(&sandbox, "stack-hook");
    assert!(hook.contains("SUIL_STACK=stacks/a\n") && hook.contains("SUIL_RUN_ID="), "{hook}");
}

/// A new setting is private unless its name is in this list.
#[test]
fn settings_that_children_inherit_are_no_secrets() {
    let inherited = SETTINGS.into_iter().filter(|(_, inheritance)| *inheritance == Inheritance::Inherited);
    let names: Vec<&str> = inherited.map(|(name, _)| name).collect();
    assert_eq!(names, ["SUIL_AGE_RECIPIENT", "SUIL_REVEAL_GROUPS", "SUIL_LOG_COLOR", "NO_COLOR"]);
}

/// suil's own connections do not forward the SSH agent. An interactive session forwards it if the user's configuration
/// says so, on its own connection that ends with the session.
#[test]
fn the_ssh_agent_is_forwarded_for_the_person_alone() {
    let sandbox = create_observed_workspace();
    sandbox.write("data/nodes/far.example.com.yaml", "role: far\ndeployment: {transport: openssh, ssh_persist: 60s}\n");
    observer(
        &sandbox,
        "ssh",
        "case $1 in -[GV]) echo 'forwardagent yes'; exit;; esac\necho \"$*\" >>\"$HOME/words\"\nexit 255",
    );
    sandbox.suil(&["plan", "--node", "far.example.com"]).expect(1);
    let words = std::fs::read_to_string(sandbox.path().join("../home/words")).expect("calls of ssh");
    assert!(words.lines().all(|line| line.contains("-o ForwardAgent=no ")), "{words}");
    let session = sandbox.suil(&["ssh", "far.example.com", "--print"]).expect(0).stdout;
    assert!(!session.contains("ForwardAgent") && session.contains("ControlPath=none"), "{session}");
    observer(&sandbox, "ssh", "echo 'forwardagent no'");
    let session = sandbox.suil(&["ssh", "far.example.com", "--print"]).expect(0).stdout;
    assert!(session.contains("ControlMaster=auto"), "{session}");
}

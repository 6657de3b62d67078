//! Tests that Terraform uses the folder, the data and the workspace that suil names, whatever is exported or selected.

use crate::common::{layer_sandbox::LayerSandbox, processes::CommandOutput, sandbox::Sandbox};
use std::process::{Command, Stdio};

const PATH: &str = "/usr/local/sbin:/usr/local/bin:/usr/bin:/bin";
const APPLY: [&str; 5] = ["infra", "apply", "--all", "--fresh", "--confirm"];

/// Creates a stack with the local backend and one resource, and its configuration.
fn stack(config: &str) -> Sandbox {
    let sandbox = Sandbox::new().set("PATH", PATH);
    sandbox.write("stacks/app/main.tf", &code("backend \"local\" {}"));
    sandbox.write("stacks/app/.stackorder.yaml", config);
    sandbox
}

fn code(backend: &str) -> String {
    format!("terraform {{\n  {backend}\n}}\nresource \"terraform_data\" \"it\" {{\n  input = terraform.workspace\n}}\n")
}

#[track_caller]
fn well(left: &CommandOutput) {
    assert_eq!(left.status, 0, "{}{}", left.stdout, left.stderr);
}

/// Runs Terraform by hand in the folder of the stack.
#[track_caller]
fn by_hand(sandbox: &Sandbox, arguments: &[&str]) -> String {
    let mut command = Command::new("terraform");
    command.args(arguments).current_dir(sandbox.path().join("stacks/app")).env_clear().env("PATH", PATH);
    let output = command.env("CHECKPOINT_DISABLE", "1").stdin(Stdio::null()).output().expect("terraform runs");
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
    String::from_utf8_lossy(&output.stdout).into_owned()
}

/// Returns the states below the folder of the stack that contain a resource.
fn states(sandbox: &Sandbox) -> Vec<String> {
    let folder = sandbox.path().join("stacks/app");
    let all = ["terraform.tfstate", "terraform.tfstate.d/prod/terraform.tfstate"]
        .into_iter()
        .chain(["terraform.tfstate.d/dev/terraform.tfstate", "terraform.tfstate.d/staging/terraform.tfstate"]);
    let holds = |path: &&str| std::fs::read_to_string(folder.join(path)).is_ok_and(|text| text.contains("\"it\""));
    all.filter(holds).map(str::to_owned).collect()
}

#[test]
#[ignore = "needs Terraform"]
fn a_stack_is_applied_in_its_own_workspace_whatever_is_exported() {
    let sandbox = stack("workspace: prod\n");
    well(&sandbox.run_in("", &[("TF_WORKSPACE", "dev")], &APPLY));
    assert_eq!(states(&sandbox), ["terraform.tfstate.d/prod/terraform.tfstate"]);
    well(&sandbox.run_in("", &[("TF_WORKSPACE", "prod")], &["infra", "plan", "--all"]));
    well(&sandbox.run_in("", &[("TF_WORKSPACE", "dev")], &["infra", "drift", "--all"]));
    well(&sandbox.run_in("", &[("TF_WORKSPACE", "dev")], &["infra", "destroy", "--all", "--confirm"]));
    assert!(states(&sandbox).is_empty());
}

#[test]
#[ignore = "needs Terraform"]
fn a_stack_without_a_workspace_is_in_the_default_one_whatever_was_selected_by_hand() {
    for config in ["", "workspace: default\n"] {
        let sandbox = stack(config);
        by_hand(&sandbox, &["init"]);
        by_hand(&sandbox, &["workspace", "new", "staging"]);
        well(&sandbox.run_in("", &[("TF_WORKSPACE", "dev")], &APPLY));
        assert_eq!(states(&sandbox), ["terraform.tfstate"], "{config}");
        assert_eq!(by_hand(&sandbox, &["workspace", "show"]), "staging\n", "the selection stays the user's");
    }
}

#[test]
#[ignore = "needs Terraform"]
fn a_selected_workspace_that_is_gone_is_in_nobodys_way() {
    let sandbox = stack("");
    by_hand(&sandbox, &["init"]);
    by_hand(&sandbox, &["workspace", "new", "staging"]);
    std::fs::write(sandbox.path().join("stacks/app/.terraform/environment"), "gone").expect("written");
    well(&sandbox.run(&APPLY));
    assert_eq!(states(&sandbox), ["terraform.tfstate"]);
}

#[test]
#[ignore = "needs Terraform"]
fn a_missing_workspace_is_made_beside_others() {
    let sandbox = stack("workspace: prod\n");
    by_hand(&sandbox, &["init"]);
    by_hand(&sandbox, &["workspace", "new", "dev"]);
    by_hand(&sandbox, &["workspace", "new", "staging"]);
    std::fs::remove_dir_all(sandbox.path().join("stacks/app/.terraform")).expect("removed");
    well(&sandbox.run(&APPLY));
    assert_eq!(states(&sandbox), ["terraform.tfstate.d/prod/terraform.tfstate"]);
}

#[test]
#[ignore = "needs Terraform"]
fn stacks_keep_their_states_apart_with_one_data_folder_for_all() {
    let sandbox = Sandbox::new().set("PATH", PATH);
    for name in ["a", "b"] {
        sandbox.write(
            &format!("stacks/{name}/main.tf"),
            &code("backend \"local\" {}").replace("\"it\"", &format!("\"{name}\"")),
        );
        sandbox.write(&format!("stacks/{name}/.stackorder.yaml"), &format!("backend_config: [path={name}.tfstate]\n"));
    }
    let data = sandbox.path().join("data").display().to_string();
    for _ in 0..2 {
        let run = [&APPLY[..], &["--parallel", "1"]].concat();
        well(&sandbox.run_in("", &[("TF_DATA_DIR", &data)], &run));
    }
    for name in ["a", "b"] {
        let state = std::fs::read_to_string(sandbox.path().join(format!("stacks/{name}/{name}.tfstate")));
        assert!(state.expect("a state").contains(&format!("\"name\": \"{name}\"")));
    }
    assert!(!sandbox.path().join("data").exists());
}

const KILN: &str = "stacks/kiln/layers/harbor";
const FERRY: &str = "stacks/ferry/layers/harbor";

/// Creates two layers. That of `ferry` reads the output `word` of that of `kiln`, which is in the workspace `prod`.
fn layers() -> LayerSandbox {
    let backend = "terraform {\n  backend \"local\" {}\n}\n";
    LayerSandbox::new(&[
        ("stacks/backend.tf", backend),
        (
            "stacks/kiln/base/main.tf",
            "resource \"terraform_data\" \"pot\" {}\noutput \"word\" {\n  value = terraform.workspace\n}\n",
        ),
        ("stacks/kiln/layers/harbor/.stackorder.yaml", "workspace: prod\n"),
        ("stacks/ferry/base/main.tf", "output \"read\" {\n  value = \"{{ output('word', stack='kiln') }}\"\n}\n"),
        ("stacks/ferry/layers/harbor/.keep", ""),
    ])
}

#[test]
#[ignore = "needs Terraform"]
fn a_layers_state_is_read_in_its_own_workspace() {
    let sandbox = layers();
    let apply = ["apply", "--all", "--fresh", "--confirm"];
    let mut command = sandbox.command("", &apply);
    let ran = CommandOutput::from(command.env("TF_WORKSPACE", "dev").stdin(Stdio::null()).output().expect("suil"));
    well(&ran);
    assert!(sandbox.read(&format!("{FERRY}/stacks.out/terraform.tfstate")).contains("\"prod\""));
    // Surgery also changes the state of the workspace.
    let mut command = sandbox.command(KILN, &["surgery", "list"]);
    let ran = CommandOutput::from(command.env("TF_WORKSPACE", "dev").stdin(Stdio::null()).output().expect("suil"));
    assert!(ran.stdout.contains("terraform_data.pot"), "{}{}", ran.stdout, ran.stderr);
}

#[test]
#[ignore = "needs Terraform"]
fn a_user_chooses_the_workspace_of_their_own_commands() {
    let sandbox = layers();
    sandbox.write("stacks/kiln/layers/harbor/.stackorder.yaml", "");
    let show = |variables: &[(&str, &str)], layer: &str, words: &[&str]| {
        let mut command = sandbox.command(layer, &[&["terraform"], words].concat());
        let output = command.envs(variables.iter().copied()).stdin(Stdio::null()).output().expect("suil");
        CommandOutput::from(output).expect(0).stdout
    };
    let dev = [("TF_WORKSPACE", "dev")];
    assert_eq!(show(&dev, KILN, &["workspace", "show"]), "dev\n");
    show(&dev, KILN, &["apply", "-auto-approve"]);
    assert!(show(&dev, FERRY, &["plan", "-no-color"]).contains("\"dev\""), "what others have in `dev` is read there");
    show(&[], KILN, &["workspace", "select", "-or-create", "trial"]);
    assert_eq!(show(&[], KILN, &["workspace", "show"]), "trial\n");
}

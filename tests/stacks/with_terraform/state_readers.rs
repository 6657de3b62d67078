//! Tests trees whose stacks read the states of others, from their first apply.

use crate::common::sandbox::Sandbox;

const PATH: &str = "/usr/local/sbin:/usr/local/bin:/usr/bin:/bin";

/// Applies all stacks. Returns the lines about them, without the blanks of the table.
fn apply_all(sandbox: &Sandbox) -> Vec<String> {
    let left = sandbox.run(&["infra", "apply", "--all", "--fresh", "--confirm"]);
    assert_eq!(left.status, 0, "{}{}", left.stdout, left.stderr);
    let lines = left.stdout.lines().filter(|line| line.contains("  applied"));
    lines.map(|line| line.split_whitespace().take(3).collect::<Vec<_>>().join(" ")).collect()
}

#[test]
#[ignore = "needs Terraform"]
fn instances_that_read_the_state_of_their_own_workspace_are_applied_after_it() {
    let backend = "terraform {\n  backend \"local\" {}\n}\nvariable \"town\" {\n  type = string\n}\n";
    let bread = r#"
data "terraform_remote_state" "yeast" {
  backend   = "local"
  workspace = terraform.workspace
  config = {
    path          = "../yeast/terraform.tfstate"
    workspace_dir = "../yeast/terraform.tfstate.d"
  }
}
output "grams" {
  value = data.terraform_remote_state.yeast.outputs.grams
}
"#;
    let yeast = |grams: u32| format!("{backend}output \"grams\" {{\n  value = {grams}\n}}\n");
    let tree = "version: 1\nstacks:\n  backends: all\n  instances:\n    from_var_files: 'env/*.tfvars'\n";
    let sandbox = Sandbox::with(&[
        ("stackorder.yaml", tree),
        ("stacks/yeast/main.tf", &yeast(7)),
        ("stacks/bread/main.tf", &format!("{backend}{bread}")),
    ]);
    for stack in ["yeast", "bread"] {
        sandbox.write(&format!("stacks/{stack}/.stackorder.yaml"), "workspace: '{{ .Instance }}'\n");
        for town in ["dev", "prod"] {
            sandbox.write(&format!("stacks/{stack}/env/{town}.tfvars"), &format!("town = \"{town}\"\n"));
        }
    }
    let sandbox = sandbox.set("PATH", PATH);
    let want = [
        "0 stacks/yeast:dev applied",
        "0 stacks/yeast:prod applied",
        "1 stacks/bread:dev applied",
        "1 stacks/bread:prod applied",
    ];
    assert_eq!(apply_all(&sandbox), want);
    sandbox.write("stacks/yeast/main.tf", &yeast(8));
    assert_eq!(apply_all(&sandbox), want);
}

#[test]
#[ignore = "needs Terraform"]
fn a_stack_whose_modules_read_a_state_is_planned_before_that_is_there() {
    let backend = "terraform {\n  backend \"local\" {}\n}\n";
    let lookup = r#"
variable "stack" {}
data "terraform_remote_state" "it" {
  backend = "local"
  config = {
    path = "../${var.stack}/terraform.tfstate"
  }
}
output "depth" {
  value = data.terraform_remote_state.it.outputs.depth
}
"#;
    let outer = "module \"inner\" {\n  source = \"../lookup\"\n  stack = \"well\"\n}\noutput \"depth\" {\n  value = module.inner.depth\n}\n";
    let garden = "module \"outer\" {\n  source = \"../../modules/outer\"\n}\nresource \"terraform_data\" \"hose\" {\n  input = module.outer.depth\n}\n";
    let sandbox = Sandbox::with(&[
        ("stackorder.yaml", "version: 1\nstacks: {backends: all}\n"),
        ("modules/lookup/main.tf", lookup),
        ("modules/outer/main.tf", outer),
        ("stacks/garden/main.tf", &format!("{backend}{garden}")),
        ("stacks/well/main.tf", &format!("{backend}output \"depth\" {{\n  value = 12\n}}\n")),
    ])
    .set("PATH", PATH);
    let left = sandbox.run(&["infra", "plan", "--all", "--text"]);
    assert_eq!(left.status, 0, "{}{}", left.stdout, left.stderr);
    assert!(left.stdout.contains("provisional  1 to add; waits for stacks/well\n"), "{}", left.stdout);
    assert!(left.stdout.contains("Plan: 1 to add, 0 to change") && !left.stdout.contains("suil_"), "{}", left.stdout);
    assert_eq!(apply_all(&sandbox), ["0 stacks/well applied", "1 stacks/garden applied"]);
    let left = sandbox.run(&["infra", "destroy", "--stacks", "stacks/well", "--confirm"]);
    assert_eq!(left.status, 3, "{}{}", left.stdout, left.stderr);
}

#[test]
#[ignore = "needs Terraform"]
fn a_module_of_a_layer_may_read_a_state_that_is_not_there_yet() {
    let pot = "data \"terraform_remote_state\" \"kiln\" {\n  backend = \"local\"\n  config = {\n    path = \"../../../../../state/kiln\"\n  }\n}\noutput \"word\" {\n  value = data.terraform_remote_state.kiln.outputs.word\n}\n";
    let ferry = "module \"pot\" {\n  source = \"./modules/pot\"\n}\nresource \"terraform_data\" \"it\" {\n  input = module.pot.word\n}\n";
    let backend = "terraform {\n  backend \"local\" {\n    path = \"../../../../../state/{{ var.name }}\"\n  }\n}\nvariable \"name\" {}\n";
    let sandbox = Sandbox::with(&[
        ("environments/harbor/env.tfvars", ""),
        ("stacks/backend.tf", backend),
        ("stacks/kiln/base/main.tf", "output \"word\" {\n  value = \"clay\"\n}\n"),
        ("stacks/kiln/layers/harbor/l.tfvars", "name = \"kiln\"\n"),
        ("stacks/ferry/base/main.tf", ferry),
        ("stacks/ferry/base/modules/pot/main.tf", pot),
        ("stacks/ferry/layers/harbor/l.tfvars", "name = \"ferry\"\n"),
    ])
    .set("PATH", PATH);
    assert_eq!(apply_all(&sandbox), ["0 stacks/kiln:harbor applied", "1 stacks/ferry:harbor applied"]);
}

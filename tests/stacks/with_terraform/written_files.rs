//! Tests stacks whose plan or apply writes files among their code.

use crate::common::terraform_tree::{TerraformTree, assert_says, local_state};

/// In place of a function in a cloud, `upload` reads the archive during the apply.
const ARCHIVE: &str = r#"
data "archive_file" "f" {
  type        = "zip"
  output_path = "${path.module}/f.zip"
  source {
    filename = "main.py"
    content  = "${file("${path.module}/src/main.py")}${terraform.workspace}"
  }
}
resource "terraform_data" "upload" {
  triggers_replace = data.archive_file.f.output_sha256
  provisioner "local-exec" { command = "sha256sum f.zip | grep ${data.archive_file.f.output_sha256}" }
}
resource "local_file" "out" {
  filename = "${path.module}/out/${terraform.workspace}.ini"
  content  = data.archive_file.f.output_md5
}
"#;

#[test]
#[ignore = "needs Terraform and providers"]
fn each_instance_applies_its_own_archive_and_an_edit_is_still_refused() {
    let tree = TerraformTree::new();
    tree.stack("a", ARCHIVE);
    tree.write("stacks/a/.stackorder.yaml", "instances: {dev: {workspace: dev}, prod: {workspace: prod}}\n");
    for source in ["one", "two"] {
        tree.write("stacks/a/src/main.py", source);
        tree.apply_all();
    }
    tree.shell("TF_WORKSPACE=dev TF_DATA_DIR=.terraform/suil/dev terraform -chdir=stacks/a plan -detailed-exitcode")
        .expect(0);

    tree.write("stacks/a/src/main.py", "three");
    tree.infra("plan --all").expect(0);
    for path in ["stacks/a/src/main.py", "stacks/a/main.tf"] {
        let before = tree.read(path);
        tree.write(path, &format!("{before}\n# edited\n"));
        assert_says(&tree.infra("apply --all --confirm").expect(3), &[&format!("`{path}` has changed")]);
        tree.write(path, &before);
    }
    // As in another checkout, which has only the plan files.
    tree.shell("rm -r stacks/a/f.zip stacks/a/.terraform .suil/infra/written").expect(0);
    tree.infra("apply --all --confirm").expect(0);
}

#[test]
#[ignore = "needs Terraform"]
fn a_file_of_a_failed_apply_does_not_prevent_its_resume() {
    let tree = TerraformTree::new();
    let script = "test -e kubeconfig || { touch kubeconfig; false; }";
    tree.stack(
        "a",
        &format!(
            "resource \"terraform_data\" \"it\" {{\n  provisioner \"local-exec\" {{ command = \"{script}\" }}\n}}\n"
        ),
    );
    tree.infra("apply --all --fresh --confirm").expect(1);
    tree.infra("resume").expect(0);
    tree.assert_settled(&["stacks/a"]);
}

#[test]
#[ignore = "needs Terraform and providers"]
fn a_render_keeps_what_terraform_wrote_and_the_lock_file_that_init_completed() {
    let tree = TerraformTree::new();
    let layer = "stacks/a/layers/prod";
    tree.write("environments/prod/env.tfvars", "");
    tree.write(&format!("{layer}/layer.tfvars"), "");
    tree.write("stacks/a/base/main.tf", &format!("terraform {{\n  backend \"local\" {{}}\n}}\n{ARCHIVE}"));
    tree.write("stacks/a/base/src/main.py", "one");
    // A lock file from another platform has only the hash of the package.
    let lock = r#"printf 'provider "registry.terraform.io/hashicorp/local" {\n  version = "2.9.0"\n  hashes = ["zh:%s"]\n}\n' \
        $(cat "$PROVIDER_MIRROR"/registry.terraform.io/hashicorp/local/*.zip | sha256sum | cut -c-64)"#;
    tree.shell(&format!("{lock} >stacks/a/base/.terraform.lock.hcl")).expect(0);
    tree.apply_all();
    assert_says(&tree.infra("plan --all --detailed-exitcode").expect(0), &["no changes"]);
    tree.infra("drift --all").expect(0);
    tree.0.run_in(layer, &[], &["infra", "terraform", "plan", "-detailed-exitcode"]).expect(0);
}

#[test]
#[ignore = "needs Terraform"]
fn an_edit_of_a_layer_is_refused_though_it_is_planned_again() {
    let tree = TerraformTree::new();
    tree.layer("a", "output \"v\" { value = \"one\" }\n");
    let reader = "resource \"terraform_data\" \"it\" { input = \"${data.terraform_remote_state.a.outputs.v}-seen\" }\n";
    tree.layer("web", &(local_state("a") + reader));
    tree.apply_all();
    tree.edit("stacks/a/base/main.tf", "\"one\"", "\"two\"");
    tree.infra("plan --all").expect(0);
    for path in ["stacks/web/base/main.tf", "stacks/web/layers/prod/layer.tfvars", "environments/prod/env.tfvars"] {
        let before = tree.read(path);
        tree.write(path, &format!("{before}\n# edited\n"));
        assert_says(&tree.infra("apply --all --confirm").expect(3), &[&format!("`{path}` has changed")]);
        tree.write(path, &before);
    }
    tree.infra("apply --all --confirm").expect(0);
    assert!(tree.read("states/web.tfstate").contains("two-seen"));
}

#[test]
#[ignore = "needs Terraform and providers"]
fn stacks_that_write_one_archive_outside_their_folders_each_apply_their_own() {
    let tree = TerraformTree::new();
    for name in ["a", "b"] {
        let code = ARCHIVE.replace("${path.module}/f.zip", "../../f.zip");
        // On purpose: if both stacks wrongly ran at once, the other one would replace the archive in the meantime.
        tree.stack(name, &code.replace("sha256sum f.zip", "sleep 1; sha256sum ../../f.zip"));
        tree.write(&format!("stacks/{name}/src/main.py"), name);
    }
    tree.apply_all();
}

#[test]
#[ignore = "needs Terraform"]
fn a_draft_that_is_saved_during_a_plan_is_never_put_back() {
    let mut tree = TerraformTree::new();
    let run = "provisioner \"local-exec\" { command = \"cp script ../../ran\" }";
    tree.stack("a", &format!("resource \"terraform_data\" \"it\" {{\n  {run}\n}}\n"));
    tree.write("stacks/a/script", "reviewed");
    let (root, program) = (tree.0.path().display().to_string(), tree.0.path().join("../terraform"));
    let edit = format!("[ \"$2\" != plan ] || ! rm {root}/editing || echo draft >{root}/stacks/a/script");
    crate::common::files::write_program(&program, &format!("#!/bin/sh\n{edit}\nexec terraform \"$@\"\n"));
    tree.0 = tree.0.set("SUIL_TERRAFORM_BIN", &program.display().to_string());
    tree.write("editing", "");
    tree.infra("plan --all").expect(0);
    assert_eq!(tree.read("stacks/a/script"), "draft\n");
    tree.write("stacks/a/script", "reviewed");
    tree.infra("apply --all --confirm").expect(0);
    assert_eq!([tree.read("ran"), tree.read("stacks/a/script")], ["reviewed", "reviewed"]);
}

#[test]
#[ignore = "needs Terraform and providers"]
fn variables_that_a_dependency_generates_are_no_edit() {
    let tree = TerraformTree::new();
    let file = "filename = \"../b/net.auto.tfvars\"\n  content  = \"v = \\\"made\\\"\"";
    tree.stack("a", &format!("resource \"local_file\" \"it\" {{\n  {file}\n}}\n"));
    tree.stack("b", "variable \"v\" { default = \"\" }\nresource \"terraform_data\" \"it\" { input = var.v }\n");
    tree.write("stacks/b/.stackorder.yaml", "depends_on: [stacks/a]\n");
    tree.apply_all();
    tree.assert_settled(&["stacks/a", "stacks/b"]);
}

#[test]
#[ignore = "needs Terraform"]
fn a_new_plan_takes_no_edit_of_settings_or_of_a_shared_module() {
    let tree = TerraformTree::new();
    let module = "module \"m\" { source = \"../../m\" }\n";
    let edit = "provisioner \"local-exec\" { command = \"echo edited >../../m/size\" }";
    tree.write("m/size", "seen");
    tree.write("m/main.tf", "output \"size\" { value = file(\"${path.module}/size\") }\n");
    tree.stack(
        "a",
        &format!("{module}resource \"terraform_data\" \"it\" {{\n  {edit}\n}}\noutput \"v\" {{ value = 1 }}\n"),
    );
    let input = "input = [data.terraform_remote_state.a.outputs.v, module.m.size, var.v]";
    tree.stack(
        "b",
        &format!("{module}{}variable \"v\" {{}}\nresource \"terraform_data\" \"it\" {{ {input} }}\n", local_state("a")),
    );
    let settings = tree.read("stackorder.yaml") + "env: {TF_VAR_v: seen}\n";
    tree.write("stackorder.yaml", &settings);
    tree.infra("plan --all").expect(0);
    tree.edit("stackorder.yaml", "seen", "edited");
    assert_says(&tree.infra("apply --all --confirm").expect(3), &["its `env`"]);
    tree.write("stackorder.yaml", &settings);
    assert_says(&tree.infra("apply --all --confirm"), &["`m/size` has changed"]);
    assert_eq!(tree.shell("grep -rl edited states || true").stdout, "");
}

#[test]
#[ignore = "needs Terraform"]
fn the_report_of_a_hook_is_no_edit() {
    let tree = TerraformTree::new();
    tree.stack("a", "resource \"terraform_data\" \"it\" {}\n");
    tree.write("infra/hooks/post-plan.sh", "cp \"$SUIL_PLAN_JSON\" \"$SUIL_STACK_PATH/report\"\n");
    tree.shell("chmod +x infra/hooks/*").expect(0);
    tree.apply_all();
}

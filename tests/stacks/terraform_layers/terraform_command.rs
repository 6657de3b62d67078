//! Tests that `suil infra terraform` passes arguments, streams, exit codes and signals through.

use crate::common::{
    layer_sandbox::{LayerSandbox, file_has_line},
    processes::wait_until,
    signals::send_signal,
};
use rustix::process::{Pid, Signal, kill_process_group};
use std::os::unix::process::ExitStatusExt;

const LAYER: &str = "stacks/kiln/layers/harbor";

fn create_kiln_stack() -> LayerSandbox {
    LayerSandbox::new(&[("stacks/kiln/base/main.tf", "# {{ var.town }}\n")])
}

#[test]
fn arguments_streams_and_the_exit_code_are_those_of_the_program() {
    let mut sandbox = create_kiln_stack();
    sandbox.set("SUIL_AGE_KEY", "AGE-SECRET-KEY-X");
    sandbox.set("TF_VAR_x", "kept");
    sandbox.stand_in(
        "bin/stand-in",
        r#"for word; do printf '<%s>' "$word"; done; echo " $TF_VAR_x$SUIL_AGE_KEY"; echo told >&2; cat; exit 7"#,
    );
    let words = ["terraform", "plan", "--init", "never", "-out=a b", "", "--", "--help", "*", "--init=x", "--"];
    let ran = sandbox.suil(LAYER, &words);
    let chdir = format!("<-chdir={}>", sandbox.path(LAYER).join("stacks.out").display());
    assert_eq!(ran.stdout, format!("{chdir}<plan><-out=a b><><--help><*><--init=x><--> kept\n"));
    assert_eq!((ran.status, ran.stderr.as_str()), (7, "told\n"));
    assert_eq!(sandbox.read(&format!("{LAYER}/stacks.out/base_main.tf")), "# harbor");
}

#[test]
fn init_runs_before_where_it_is_due_and_says_nothing_on_stdout() {
    let mut sandbox = create_kiln_stack();
    sandbox.stand_in(
        "bin/stand-in",
        r#"shift; echo "ran $*"; if [ "$1" = init ]; then d="$(dirname "$0")/../stacks/kiln/layers/harbor/stacks.out/.terraform"; mkdir -p "$d"; : > "$d/terraform.tfstate"; fi"#,
    );
    let ran = sandbox.suil(LAYER, &["terraform", "init", "-upgrade"]).expect(0);
    assert_eq!((ran.stdout.as_str(), ran.stderr.as_str()), ("ran init -upgrade\n", ""));
    std::fs::remove_dir_all(sandbox.path(LAYER).join("stacks.out")).expect("a folder");
    let ran = sandbox.suil(LAYER, &["terraform", "output"]).expect(0);
    assert_eq!((ran.stdout.as_str(), ran.stderr.as_str()), ("ran output\n", "ran init\n"));
    let ran = sandbox.suil(LAYER, &["terraform", "output"]).expect(0);
    assert_eq!((ran.stdout.as_str(), ran.stderr.as_str()), ("ran output\n", ""));
    let ran = sandbox.suil(LAYER, &["terraform", "--init=always", "output"]).expect(0);
    assert_eq!((ran.stdout.as_str(), ran.stderr.as_str()), ("ran output\n", "ran init\n"));
}

#[test]
fn an_init_that_fails_hands_on_its_exit_code_and_ends_it() {
    let mut sandbox = create_kiln_stack();
    sandbox.stand_in("bin/stand-in", r#"shift; echo "ran $*"; [ "$1" != init ] || exit 9"#);
    let ran = sandbox.suil(LAYER, &["terraform", "plan"]);
    assert_eq!((ran.status, ran.stdout.as_str()), (9, ""));
    assert!(ran.stderr.starts_with("ran init\n") && ran.stderr.contains("init` failed in"), "{}", ran.stderr);
}

#[test]
fn a_layer_that_does_not_render_runs_nothing() {
    let mut sandbox = create_kiln_stack();
    sandbox.write("stacks/kiln/base/main.tf", "{{ var.gone }}\n");
    sandbox.stand_in("bin/stand-in", "echo ran");
    let ran = sandbox.suil(LAYER, &["terraform", "plan"]);
    assert_eq!(ran.stdout, "");
    assert!(ran.expect(1).stderr.contains("stacks/kiln/base/main.tf:1:4"));
}

#[test]
fn preinit_renders_and_says_nothing() {
    let mut sandbox = create_kiln_stack();
    sandbox.stand_in("bin/stand-in", "echo ran");
    let ran = sandbox.suil(LAYER, &["preinit"]).expect(0);
    assert_eq!((ran.stdout.as_str(), ran.stderr.as_str()), ("", ""));
    assert_eq!(sandbox.read(&format!("{LAYER}/stacks.out/base_main.tf")), "# harbor");
}

#[test]
fn a_program_that_is_not_there_is_named_with_what_helps() {
    let mut sandbox = create_kiln_stack();
    sandbox.set("STACKS_TERRAFORM_PATH", "terrafrom");
    let told = sandbox.suil(LAYER, &["terraform", "version"]).expect(1).stderr;
    assert!(told.starts_with("suil: the program `terrafrom` is not installed\nhelp: "), "{told}");
}

/// The workspace may come from another person, so its data cannot name a program.
#[test]
fn the_data_of_a_node_asks_for_terraform_or_opentofu_alone() {
    let sandbox = crate::common::sandbox::Sandbox::with(&[
        ("data/common.yaml", "hierarchy: [\"roles/{role}.yaml\", \"nodes/{node}.yaml\"]\n"),
        ("data/nodes/a.yaml", "role: cloud\n"),
        ("data/roles/cloud.yaml", "modules: [infra]\ninfra: {layers: [], tool: tofu}\n"),
    ]);
    sandbox.run(&["validate"]).expect(0);
    for tool in ["./tool", "/bin/sh", "sh"] {
        sandbox.write("data/roles/cloud.yaml", &format!("modules: [infra]\ninfra: {{layers: [], tool: {tool}}}\n"));
        let told = sandbox.run(&["validate"]).expect(1).stderr;
        assert!(told.contains("data/roles/cloud.yaml:2:27") && told.contains("expected one of `terraform`"), "{told}");
        assert!(told.contains("help: ") && told.contains("STACKS_TERRAFORM_PATH"), "{told}");
    }
}

#[test]
fn a_tree_may_ask_for_opentofu() {
    let mut sandbox = create_kiln_stack();
    sandbox.program("bin/tofu", r#"shift; echo "tofu $*""#);
    let path = format!("{}:{}", sandbox.path("bin").display(), std::env::var("PATH").expect("PATH"));
    sandbox.set("PATH", &path);
    sandbox.write("stackorder.yaml", "version: 1\ntool: tofu\n");
    assert_eq!(sandbox.suil(LAYER, &["terraform", "version"]).expect(0).stdout, "tofu version\n");
    sandbox.write("stackorder.yaml", "version: 1\ntool: pulumi\n");
    let told = sandbox.suil(LAYER, &["terraform", "version"]).expect(1).stderr;
    assert!(told.contains("stackorder.yaml:2:7") && told.contains("expected `terraform` or `tofu`"), "{told}");
    sandbox.stand_in("bin/other", r#"shift; echo "other $*""#);
    assert_eq!(sandbox.suil(LAYER, &["terraform", "version"]).expect(0).stdout, "other version\n");
}

#[test]
fn signals_reach_the_program_and_its_end_is_suils() {
    for (sent, code) in [(Signal::TERM, 42), (Signal::INT, 43)] {
        let mut sandbox = create_kiln_stack();
        sandbox.stand_in(
            "bin/stand-in",
            "trap 'echo term; exit 42' TERM; trap 'echo int; exit 43' INT; echo ready; while :; do sleep 0.05; done",
        );
        let mut child = sandbox.start(LAYER, &["terraform", "--init=never", "apply"]);
        wait_until("the program is ready", || file_has_line(&sandbox.path("stdout"), "ready"));
        send_signal(&child, sent);
        assert_eq!(child.wait().expect("an end").code(), Some(code));
    }
    let mut sandbox = create_kiln_stack();
    sandbox.stand_in("bin/stand-in", "echo ready; exec sleep 60");
    let mut child = sandbox.start(LAYER, &["terraform", "--init=never", "apply"]);
    wait_until("the program is ready", || file_has_line(&sandbox.path("stdout"), "ready"));
    send_signal(&child, Signal::TERM);
    assert_eq!(child.wait().expect("an end").signal(), Some(Signal::TERM.as_raw()));
}

/// After an interrupt, suil waits for Terraform to end, and reports it once.
#[test]
fn an_init_that_is_interrupted_is_waited_for_and_ends_the_run() {
    let mut sandbox = create_kiln_stack();
    sandbox.stand_in(
        "bin/stand-in",
        // On purpose: the program ends slowly, so that a suil that does not wait would end first.
        r#"trap 'echo term >> "$0.log"; sleep 0.3; echo ended >> "$0.log"; exit 1' TERM; echo ready >> "$0.log"; while :; do sleep 0.05; done"#,
    );
    let log = sandbox.path("bin/stand-in.log");
    let mut child = sandbox.start(LAYER, &["terraform", "apply"]);
    wait_until("init is ready", || file_has_line(&log, "ready"));
    send_signal(&child, Signal::TERM);
    assert_eq!(child.wait().expect("an end").code(), Some(130));
    assert_eq!(sandbox.read("bin/stand-in.log"), "ready\nterm\nended\n");
    assert!(sandbox.read("stderr").contains("was interrupted"), "{}", sandbox.read("stderr"));
}

/// `.config/nextest.toml` limits how many tests in modules of this name run at once.
mod with_terraform {
    use super::*;

    /// After Ctrl-C in the middle of an apply, Terraform must end normally and write its state.
    #[test]
    #[ignore = "needs Terraform"]
    fn terraform_itself_ends_in_order_after_ctrl_c() {
        let sandbox = create_kiln_stack();
        sandbox.write(
            "stacks/kiln/base/main.tf",
            r#"
resource "terraform_data" "first" {
  input = "made"
}
resource "terraform_data" "slow" {
  input = terraform_data.first.output
  provisioner "local-exec" {
    command = "touch ready; sleep 60"
  }
}
"#,
        );
        let out = sandbox.path(LAYER).join("stacks.out");
        let mut child = sandbox.start(LAYER, &["terraform", "apply", "-auto-approve", "-no-color"]);
        wait_until("the apply runs", || out.join("ready").exists());
        kill_process_group(Pid::from_child(&child), Signal::INT).expect("a group");
        assert_eq!(child.wait().expect("an end").code(), Some(1));
        let told = sandbox.read("stdout") + &sandbox.read("stderr");
        assert!(told.contains("Interrupt received") && !told.contains("Two interrupts"), "{told}");
        assert!(file_has_line(&out.join("terraform.tfstate"), "\"made\""), "{told}");
    }
}

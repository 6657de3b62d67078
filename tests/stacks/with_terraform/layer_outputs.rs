//! Tests a small layer from its first plan to its drift, and the outputs that other layers read.

use crate::common::layer_sandbox::LayerSandbox;
use std::collections::BTreeMap;

const KILN: &str = "stacks/kiln/layers/harbor";
const FERRY: &str = "stacks/ferry/layers/harbor";

const BACKEND: &str = r#"
terraform {
  backend "local" {
    path = "{{ var.stacks_root }}/state/{{ var.stacks_stack }}-{{ var.stacks_layer }}.tfstate"
  }
}
"#;

const POT: &str = r#"
terraform {
  required_version = ">= 1.0"
}
resource "terraform_data" "pot" {
  input = { town = var.town, size = var.size }
}
resource "terraform_data" "vault" {
  count = 2
  input = sensitive("sunk-canary-${count.index}")
}
output "word" {
  value = "clay"
}
output "size" {
  value = terraform_data.pot.output.size
}
output "key" {
  value     = { pem = "canary-of-the-kiln", port = 5432 }
  sensitive = true
}
"#;

fn create_linked_layers(ferry: &str) -> LayerSandbox {
    LayerSandbox::new(&[
        ("stacks/backend.tf", BACKEND),
        ("stacks/kiln/base/main.tf", POT),
        ("stacks/kiln/layers/harbor/l.tfvars", "size = 3\n"),
        ("stacks/ferry/base/main.tf", ferry),
        ("stacks/ferry/layers/harbor/.keep", ""),
    ])
}

#[test]
#[ignore = "needs Terraform"]
fn a_layer_is_planned_applied_read_and_found_drifted() {
    let sandbox = create_linked_layers("");
    let plan = ["terraform", "plan", "-detailed-exitcode", "-no-color"];
    let ran = sandbox.suil(KILN, &plan);
    assert_eq!(ran.status, 2, "{}{}", ran.stdout, ran.stderr);
    assert!(ran.stdout.contains("Plan: 3 to add") && ran.stderr.contains("initialized"), "{}", ran.stdout);
    sandbox.suil(KILN, &["terraform", "apply", "-auto-approve"]).expect(0);
    assert!(sandbox.path("state/kiln-harbor.tfstate").is_file());
    let ran = sandbox.suil(KILN, &["terraform", "output", "-raw", "size"]).expect(0);
    assert_eq!((ran.stdout.as_str(), ran.stderr.as_str()), ("3", ""));
    assert_eq!(sandbox.suil(KILN, &plan).status, 0);
    sandbox.write("stacks/kiln/layers/harbor/l.tfvars", "size = 4\n");
    let ran = sandbox.suil(KILN, &plan);
    assert_eq!(ran.status, 2);
    assert!(ran.stdout.contains("~ size = 3 -> 4"), "{}", ran.stdout);
}

#[test]
#[ignore = "needs Terraform"]
fn outputs_and_resources_of_another_layer_are_values() {
    let sandbox = create_linked_layers(
        r#"
# {{ output("word", stack="kiln") }} {{ output("size", stack="kiln") + 1 }}
# {{ resource("terraform_data.pot", stack="kiln").input | tojson }}
# {{ output("none", stack="kiln") | default("instead") }}
"#,
    );
    sandbox.suil(KILN, &["terraform", "apply", "-auto-approve"]).expect(0);
    let ran = sandbox.suil(FERRY, &["render", "--init=never"]).expect(0);
    assert_eq!((ran.stdout.as_str(), ran.stderr.as_str()), (&*format!("{FERRY}: rendered, 4 files\n"), ""));
    let out = format!("{FERRY}/stacks.out");
    let text = sandbox.read(&format!("{out}/base_main.tf"));
    assert_eq!(text, "\n# clay 4\n# {\"size\": 3, \"town\": \"harbor\"}\n# instead");
    assert_eq!(sandbox.mode(&format!("{out}/base_main.tf")), 0o644);
    assert_eq!(sandbox.files(".suil"), [".suil/.gitignore", ".suil/states"], "nothing is left of what was read");
    assert_eq!(sandbox.mode(".suil"), 0o700);
    let names: Vec<String> = sandbox.files(&out).into_iter().filter(|name| !name.ends_with(".json")).collect();
    assert_eq!(names, [".gitignore", "base_main.tf", "common_backend.tf"].map(|name| format!("{out}/{name}")));
}

#[test]
#[ignore = "needs Terraform"]
fn what_terraform_calls_sensitive_is_for_the_owners_eyes() {
    let sandbox = create_linked_layers("# {{ output(\"key\", stack=\"kiln\").pem }}\n");
    sandbox.write(
        "stacks/ferry/v.tfvars.jinja",
        "kept = \"{{ resource('terraform_data.vault[1]', stack='kiln').input }}\"\n",
    );
    sandbox.write("stacks/ferry/base/open.tf", "# {{ output(\"word\", stack=\"kiln\") }}\n");
    sandbox.suil(KILN, &["terraform", "apply", "-auto-approve"]).expect(0);
    sandbox.suil(FERRY, &["render", "--init=never"]).expect(0);
    let out = format!("{FERRY}/stacks.out");
    assert_eq!(sandbox.read(&format!("{out}/base_main.tf")), "# canary-of-the-kiln");
    for name in sandbox.files(&out).iter().filter(|name| sandbox.read(name).contains("canary")) {
        assert_eq!(sandbox.mode(name), 0o600, "{name}");
    }
    // One of the variables is secret, so code that may contain it is private, too.
    assert_eq!(sandbox.mode(&format!("{out}/base_open.tf")), 0o600);
    sandbox.write("stacks/ferry/v.tfvars.jinja", "kept = {{ output('key', stack='kiln') | tojson }}\n");
    sandbox.write("stacks/ferry/base/open.tf", "{{ throw(var.kept.pem) }}\n");
    let told = sandbox.suil(FERRY, &["render", "--init=never"]).expect(1).stderr;
    assert!(told.contains("‹secret ") && !told.contains("canary"), "{told}");
}

/// If the code names no path for a state, the state is in the output folder of its layer. Readers in any folder must
/// find it there.
#[test]
#[ignore = "needs Terraform"]
fn local_paths_start_at_the_output_folder_of_the_layer_that_is_read() {
    for (backend, state) in [
        ("terraform {\n  backend \"local\" {}\n}\n", "stacks.out/terraform.tfstate"),
        ("terraform {\n  backend \"local\" {\n    path = \"../own.tfstate\"\n  }\n}\n", "own.tfstate"),
    ] {
        let sandbox = create_linked_layers("# {{ output(\"word\", stack=\"kiln\") }}\n");
        sandbox.write("stacks/backend.tf", backend);
        sandbox.suil(KILN, &["terraform", "apply", "-auto-approve"]).expect(0);
        assert!(sandbox.path(KILN).join(state).is_file(), "{state}");
        sandbox.suil(FERRY, &["render", "--init=never"]).expect(0);
        assert_eq!(sandbox.read(&format!("{FERRY}/stacks.out/base_main.tf")), "# clay");
    }
    let sandbox = create_linked_layers("# {{ output(\"word\", stack=\"kiln\") }}\n");
    sandbox.write("stacks/backend.tf", "");
    sandbox.write(
        "stacks/kiln/base/backend.tf.json",
        r#"{"terraform": [{"backend": {"local": {"path": "own.tfstate"}}}]}"#,
    );
    sandbox.suil(KILN, &["terraform", "apply", "-auto-approve"]).expect(0);
    sandbox.suil(FERRY, &["render", "--init=never"]).expect(0);
    assert_eq!(sandbox.read(&format!("{FERRY}/stacks.out/base_main.tf")), "# clay");
}

/// Runs Terraform, and writes a line into a log for each start.
const LOGGED: &str = r#"echo "$2" >> "$0.log"; exec terraform "$@""#;

#[test]
#[ignore = "needs Terraform"]
fn many_layers_that_read_one_initialise_it_once() {
    let mut sandbox = create_linked_layers(
        "# {{ output(\"word\", stack=\"kiln\") }} {{ resource(\"terraform_data.pot\", stack=\"kiln\").id | length }}\n",
    );
    sandbox.suil(KILN, &["terraform", "apply", "-auto-approve"]).expect(0);
    for number in 0..4 {
        sandbox.write(&format!("stacks/ferry/layers/harbor_{number}/.keep"), "");
    }
    sandbox.stand_in("bin/logged", LOGGED);
    sandbox.suil("stacks", &["render", "--all", "--init=never"]).expect(0);
    let mut count: BTreeMap<String, usize> = BTreeMap::new();
    for line in sandbox.read("bin/logged.log").lines() {
        *count.entry(line.to_owned()).or_default() += 1;
    }
    assert_eq!(count, BTreeMap::from([("init", 1), ("output", 1), ("show", 1)].map(|(k, n)| (k.to_owned(), n))));
    assert_eq!(sandbox.read("stacks/ferry/layers/harbor_3/stacks.out/base_main.tf"), "# clay 36");
}

#[test]
#[ignore = "needs Terraform"]
fn layers_that_read_each_other_are_named_in_a_chain_and_none_waits_for_ever() {
    let ring = [("a", "b"), ("b", "c"), ("c", "a")];
    let files: Vec<(String, String)> = ring
        .iter()
        .flat_map(|(own, next)| {
            let code = format!("# {{{{ output(\"x\", stack=\"{next}\") }}}}\n");
            [(format!("stacks/{own}/base/main.tf"), code), (format!("stacks/{own}/layers/harbor/.keep"), String::new())]
        })
        .collect();
    let sandbox =
        LayerSandbox::new(&files.iter().map(|(path, text)| (path.as_str(), text.as_str())).collect::<Vec<_>>());
    let told = sandbox.suil("stacks", &["render", "--all", "--init=never"]).expect(1).stderr;
    let chain = ["a", "b", "c", "a"].map(|name| format!("`stacks/{name}/layers/harbor`")).join(" -> ");
    assert_eq!(told.matches(&format!("layers read each other: {chain}\n")).count(), 3, "{told}");
    for (own, _) in ring {
        assert!(told.contains(&format!("stacks/{own}/base/main.tf:1:6")), "{told}");
    }
}

#[test]
#[ignore = "needs Terraform"]
fn an_error_says_which_layer_which_line_and_what_terraform_said() {
    let mut sandbox = create_linked_layers("\n# {{ output(\"word\", stack=\"kiln\") }}\n");
    sandbox.write("stacks/kiln/base/odd.tf", "terraform {\n  backend \"odd\" {}\n}\n");
    let told = sandbox.suil(FERRY, &["render", "--init=never"]).expect(1).stderr;
    assert!(told.contains("layer `stacks/kiln/layers/harbor` has 2 backends"), "{told}");
    assert!(told.contains("one is at stacks/kiln/base/odd.tf:2:3"), "{told}");
    sandbox.write("stacks/backend.tf", "");
    let told = sandbox.suil(FERRY, &["render", "--init=never"]).expect(1).stderr;
    assert!(told.contains("`terraform init` fails for the state of layer `stacks/kiln/layers/harbor`"), "{told}");
    assert!(told.contains("--> stacks/ferry/base/main.tf:2:6"), "{told}");
    assert!(told.contains("note: Error: Unsupported backend type\n"), "{told}");
    sandbox.write("stacks/kiln/base/odd.tf", "{{ var.gone }}\n");
    let told = sandbox.suil(FERRY, &["render", "--init=never"]).expect(1).stderr;
    assert!(told.contains("cannot render layer") && told.contains("stacks/kiln/base/odd.tf:1:4: `var.gone`"), "{told}");
    sandbox.write("stacks/kiln/base/odd.tf", BACKEND);
    sandbox.stand_in("bin/mute", "exit 3");
    let told = sandbox.suil(FERRY, &["render", "--init=never"]).expect(1).stderr;
    assert!(told.contains("mute init` fails for the state of layer"), "{told}");
    sandbox.write("stacks/kiln/base/main.tf", POT);
    sandbox.stand_in("bin/odd", "case $2 in output) echo '{';; esac");
    let told = sandbox.suil(FERRY, &["render", "--init=never"]).expect(1).stderr;
    assert!(told.contains("is not JSON"), "{told}");
}

#[test]
#[ignore = "needs Terraform"]
fn a_layer_that_was_never_applied_has_no_outputs() {
    let sandbox = create_linked_layers("# {{ output(\"word\", stack=\"kiln\") | default(\"later\") }}\n");
    sandbox.suil(FERRY, &["render", "--init=never"]).expect(0);
    assert_eq!(sandbox.read(&format!("{FERRY}/stacks.out/base_main.tf")), "# later");
    sandbox.write("stacks/ferry/base/main.tf", "# {{ output(\"word\", stack=\"kiln\") }}\n");
    let told = sandbox.suil(FERRY, &["render", "--init=never"]).expect(1).stderr;
    assert!(told.contains("note: the state of layer `stacks/kiln/layers/harbor` has no outputs"), "{told}");
}

/// A state whose provider cannot be downloaded.
const FOREIGN: &str = r#"{"version": 4, "terraform_version": "1.5.0", "serial": 1, "lineage": "one",
  "outputs": {"word": {"value": "clay", "type": "string"}},
  "resources": [{"mode": "managed", "type": "odd_pot", "name": "a", "provider": "provider[\"registry.invalid/odd/odd\"]",
    "instances": [{"schema_version": 0, "attributes": {"id": "1"}}]}]}"#;

#[test]
#[ignore = "needs Terraform"]
fn outputs_are_read_without_the_providers_that_made_the_state() {
    let sandbox = create_linked_layers("# {{ output(\"word\", stack=\"kiln\") }}\n");
    sandbox.write("state/kiln-harbor.tfstate", FOREIGN);
    sandbox.suil(FERRY, &["render", "--init=never"]).expect(0);
    assert_eq!(sandbox.read(&format!("{FERRY}/stacks.out/base_main.tf")), "# clay");
    sandbox.write("stacks/ferry/base/main.tf", "# {{ resource(\"odd_pot.a\", stack=\"kiln\").id }}\n");
    let told = sandbox.suil(FERRY, &["render", "--init=never"]).expect(1).stderr;
    assert!(
        told.contains("`terraform init` fails for the state of layer") && told.contains("registry.invalid"),
        "{told}"
    );
}

/// A killed run leaves files behind. The next run removes them, but not those of runs that are still active.
#[test]
#[ignore = "needs Terraform"]
fn what_a_killed_run_left_is_removed_by_the_next() {
    use rustix::fs::{FlockOperation, flock};
    let sandbox = create_linked_layers("# {{ output(\"word\", stack=\"kiln\") | default(\"\") }}\n");
    sandbox.write(".suil/states/dead/main.tf", "x");
    sandbox.write(".suil/states/alive/main.tf", "x");
    let alive = std::fs::File::open(sandbox.path(".suil/states/alive")).expect("a folder");
    flock(&alive, FlockOperation::LockExclusive).expect("a lock");
    sandbox.suil(FERRY, &["render", "--init=never"]).expect(0);
    assert_eq!(sandbox.files(".suil/states"), [".suil/states/alive", ".suil/states/alive/main.tf"]);
}

/// The user may set Terraform's data folder for the layer that is rendered. The backend of another layer must not be
/// written there.
#[test]
#[ignore = "needs Terraform"]
fn the_data_folder_of_the_caller_is_left_alone() {
    let mut sandbox = create_linked_layers("# {{ output(\"word\", stack=\"kiln\") }}\n");
    sandbox.suil(KILN, &["terraform", "apply", "-auto-approve"]).expect(0);
    let data = sandbox.path("data-of-the-caller").display().to_string();
    sandbox.set("TF_DATA_DIR", &data);
    sandbox.suil(FERRY, &["render", "--init=never"]).expect(0);
    assert!(!sandbox.path("data-of-the-caller").exists());
}

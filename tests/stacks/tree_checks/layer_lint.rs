//! Tests the findings and exit codes of `suil infra lint`.

use super::git_layers::{LAYER, key, stand_in, tree};
use crate::common::files::read_repository_file;
use crate::common::sandbox::Sandbox;
use serde_json::Value;
use std::fs;
use std::os::unix::fs::PermissionsExt;
use suil_terraform::layer::lint::LintRule;

fn findings(sandbox: &Sandbox, args: &[&str]) -> Vec<Value> {
    let left = sandbox.run(&[&["infra", "lint", "--output", "json"], args].concat());
    let told: Value = serde_json::from_str(&left.stdout).unwrap_or_else(|e| panic!("{e}: {}", left.stderr));
    let found = told["findings"].as_array().expect("a list").clone();
    assert_eq!((left.status, left.stderr.as_str()), (i32::from(!found.is_empty()), ""));
    found
}

/// Returns a finding as `rule file:line:column`.
fn head(found: &Value) -> String {
    let text = |name: &str| found[name].as_str().expect("a text").to_owned();
    match found["line"].as_i64() {
        Some(line) => format!("{} {}:{line}:{}", text("rule"), text("file"), found["column"]),
        None => format!("{} {}", text("rule"), text("file")),
    }
}

#[test]
fn a_tree_that_both_read_alike_has_no_finding() {
    let sandbox = tree();
    sandbox.run(&["infra", "lint", "--all"]).is(0, "lint: nothing found in 2 layers\n", "");
    sandbox.run_in(LAYER, &[], &["infra", "lint"]).is(0, "lint: nothing found in 1 layer\n", "");
}

#[test]
fn a_value_that_the_original_read_otherwise_is_told_with_both() {
    let sandbox = tree();
    sandbox.write(&format!("{LAYER}/p.tfvars"), "path = \"c:\\\\temp\"\nmany = { n = [1e3], m = 1 + 2 }\n");
    sandbox.write("stacks/kiln/t.tfvars.jinja", "# {{ var.town }}\ncafe = \"caf\\u00e9\"\n");
    let want = "\
stacks/kiln/layers/harbor/p.tfvars:1:8: read-otherwise
  `path`: cisco-open/stacks read `\\\\t`, `\\\\n` or `\\\\r` as a tab or line break,
  and kept the backslash
    here      \"c:\\\\temp\"
    original  \"c:\\\\\\temp\"
stacks/kiln/layers/harbor/p.tfvars:2:15: read-otherwise
  `many`: cisco-open/stacks read a number with `e` as text, or as another key
    here      1000
    original  \"${1e3}\"
stacks/kiln/layers/harbor/p.tfvars:2:25: read-otherwise
  `many`: cisco-open/stacks read an expression as text
    here      3
stacks/kiln/t.tfvars.jinja:2:8: read-otherwise
  `cafe`: cisco-open/stacks did not replace `\\u` and `\\U` (a line of the
  rendered template)
    here      \"caf\\u00e9\"
    original  \"caf\\\\u00e9\"

lint: 4 findings in 2 files, of 1 layer
";
    sandbox.run(&["infra", "lint", LAYER]).is(1, want, "");
    assert_eq!(findings(&sandbox, &["--all"]).len(), 4, "a file of two layers is told once");
}

/// Creates a tree that breaks every rule.
fn odd() -> Sandbox {
    let sandbox = tree();
    sandbox.write("environments/meadow/env.tfvars", "town = \"meadow\"\nkeys = [{ pw = \"ENC[a;b;c;d]\" }]\n");
    sandbox.write("environments/harbor/other.tfvars", "never = 1\n");
    sandbox.write("stacks/all.tfvars", "ports = [1, 2]\nempty = { list = [1] }\ntags = { a = 1 }\n");
    let layer = "ports = [2]\nempty = { list = [] }\ntags_override = { size_override = 2 }\nitems = 1\ncount = 1\nx = <<E1\n\ny\nE1\n";
    sandbox.write(&format!("{LAYER}/odd.tfvars"), layer);
    sandbox.write("stacks/kiln/layers/nowhere/l.tfvars", "");
    sandbox.write(
        "stacks/kiln/base/main.tf",
        "# {{ var.stacks_path }}\n# {{ var.stacks_environments | length }}\nx = \"ENC[a;b]\"\n",
    );
    sandbox.write("stacks/kiln/base/v.tf.json", "{\"variable\": {\"size\": {}, \"unset\": {}}}\n");
    sandbox.write("stacks/kiln/base/w.auto.tfvars.json", "{\n  \"wide\": 1\n}\n");
    sandbox.write("stacks/kiln/base/w.auto.tfvars", "deep = [\"ENC[a;b;c;d]\"]\n");
    sandbox.write("stacks/kiln/base/run.sh", "");
    let script = sandbox.path().join("stacks/kiln/base/run.sh");
    fs::set_permissions(script, fs::Permissions::from_mode(0o755)).expect("a mode");
    sandbox
}

#[test]
fn every_rule_finds_what_it_is_for() {
    let sandbox = odd();
    let found: Vec<String> = findings(&sandbox, &["--all"]).iter().map(head).collect();
    let want = [
        "unread-file environments/harbor/other.tfvars",
        "shared-secret environments/meadow/env.tfvars:2:1",
        "stacks-path stacks/kiln/base/main.tf:1:10",
        "environment-order stacks/kiln/base/main.tf:2:10",
        "envelope-in-code stacks/kiln/base/main.tf:3:5",
        "lost-mode stacks/kiln/base/run.sh",
        "declared-in-json stacks/kiln/base/v.tf.json:1:15",
        "envelope-in-code stacks/kiln/base/w.auto.tfvars:1:9",
        "set-in-json stacks/kiln/base/w.auto.tfvars.json:2:3",
        "list-adds-up stacks/kiln/layers/harbor/odd.tfvars:1:1",
        "list-adds-up stacks/kiln/layers/harbor/odd.tfvars:2:1",
        "nested-override stacks/kiln/layers/harbor/odd.tfvars:3:1",
        "override-suffix stacks/kiln/layers/harbor/odd.tfvars:3:1",
        "method-name stacks/kiln/layers/harbor/odd.tfvars:4:1",
        "reserved-name stacks/kiln/layers/harbor/odd.tfvars:5:1",
        "read-otherwise stacks/kiln/layers/harbor/odd.tfvars:6:5",
        "layer-name stacks/kiln/layers/nowhere",
    ];
    // `stacks_path` differs between the layers, so both are reported.
    let mut told = found.clone();
    told.dedup();
    assert_eq!(told, want, "{found:#?}");
    for rule in LintRule::ALL {
        assert!(found.iter().any(|found| found.starts_with(rule.word())), "{}", rule.word());
    }
    let manual = read_repository_file("docs/migrate/cisco-stacks.md");
    for rule in LintRule::ALL {
        assert!(
            manual.contains(&format!("| `{}` |", rule.word())),
            "{} is not in docs/migrate/cisco-stacks.md",
            rule.word()
        );
    }
}

#[test]
fn what_cannot_be_looked_at_ends_2_and_the_rest_is_told() {
    let sandbox = tree();
    sandbox.write(&format!("{LAYER}/p.tfvars"), "n = 1e3\n");
    sandbox.write("stacks/kiln/layers/harbor_blue/p.tfvars", "n = [\n");
    let left = sandbox.run(&["infra", "lint", "--all"]);
    assert_eq!(left.status, 2);
    assert!(left.stdout.contains("harbor/p.tfvars:1:5: read-otherwise"), "{}", left.stdout);
    assert!(left.stderr.contains("--> stacks/kiln/layers/harbor_blue/p.tfvars:2:1\n"), "{}", left.stderr);
    let left = sandbox.run(&["infra", "lint", "none"]);
    assert_eq!((left.status, left.stdout.as_str()), (2, ""));
}

#[test]
fn no_secret_is_told_and_no_key_is_needed() {
    let path = std::path::Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/conformance/stacks/enc_vectors.json");
    let vectors: Value = serde_json::from_str(&fs::read_to_string(path).expect("vectors")).expect("JSON");
    let (envelope, plain) =
        (vectors[1]["envelope"].as_str().expect("text"), vectors[1]["plaintext"].as_str().expect("text"));
    let sandbox = tree();
    sandbox.write(&format!("{LAYER}/s.tfvars"), &format!("password = \"{envelope}\"\n"));
    sandbox.write("stacks/kiln/t.tfvars.jinja", "deep = \"c:\\\\temp\\\\{{ var.password }}\"\n");
    for keys in [String::new(), key("corpus.pem")] {
        let left = sandbox.run_in("", &[("STACKS_PRIVATE_KEY_PATH", &keys)], &["infra", "lint", LAYER]);
        assert_eq!((left.status, left.stderr.as_str()), (1, ""), "{}", left.stdout);
        assert!(left.stdout.contains("t.tfvars.jinja:1:8: read-otherwise"), "{}", left.stdout);
        assert!(!left.stdout.contains(plain) && left.stdout.contains("‹secret "), "{}", left.stdout);
    }
}

#[test]
fn no_program_starts_for_what_a_template_asks() {
    let sandbox = tree();
    let (program, log) = stand_in(&sandbox);
    sandbox.write(
        "stacks/kiln/t.tfvars.jinja",
        "# \"ENC[\nword = \"{{ output('word', stack='kiln', instance='blue') }}\"\n",
    );
    sandbox.write(&format!("{LAYER}/p.tfvars"), "n = 1e3\n");
    let left = sandbox.run_in("", &[("STACKS_TERRAFORM_PATH", &program)], &["infra", "lint", LAYER]);
    assert_eq!(left.status, 1);
    assert!(left.stdout.ends_with("\nlint: 1 finding in 1 file, of 1 layer\n"), "{}", left.stdout);
    let warning = format!("suil: warning: the rendered templates of `{LAYER}` are not checked\n");
    assert!(left.stderr.starts_with(&warning), "{}", left.stderr);
    assert!(!log.exists());
}

//! Tests that a change of a file outside a stack's folder affects the stack if its code reads the file.

use super::affected_by_modules::{ask_about, committed, reasons};
use super::changed_files::{ask, commit, state, words};
use crate::common::git::git;
use suil_base::core::PlainValue;

const GATE: &str = "stacks/gate: watch_path";

#[test]
fn a_file_that_code_reads_from_elsewhere_touches_its_stack() {
    let sandbox = committed(&[("stacks/gate/main.tf", ""), ("stacks/other/main.tf", &state("other"))]);
    for (code, path) in [
        ("x = file(\"../../lists/a.json\")", "lists/a.json"),
        ("x = file(\"${path.module}/../../lists/a.json\")", "lists/a.json"),
        ("x = file(\"${path.root}/../../lists/a.json\")", "lists/a.json"),
        ("x = file(\"${path.cwd}/../../lists/a.json\")", "lists/a.json"),
        ("x = file(\"${path.cwd}/lists/a.json\")", "lists/a.json"),
        ("x = yamldecode(file(\"../../lists/a.yaml\"))[\"x\"]", "lists/a.yaml"),
        ("x = { for a in jsondecode(file(\"../../lists/a.json\")) : a => [upper(a)] }", "lists/a.json"),
        ("x = filebase64sha256(\"../../lists/a.zip\")", "lists/a.zip"),
        ("x = fileexists(\"../../lists/a\") ? 1 : 2", "lists/a"),
        ("x = templatefile(\"../../forms/a.tftpl\", { a = 1 })", "forms/a.tftpl"),
        ("x = \"<${templatefile(\"../../forms/a.tftpl\", {})}>\"", "forms/a.tftpl"),
        ("x = fileset(\"${path.module}/../../lists\", \"badges/*.json\")", "lists/badges/new.json"),
        ("x = fileset(path.module, \"../../lists/*.json\")", "lists/new.json"),
        ("x = file(\"../../lists/${var.x}.json\")", "lists/deep/b.json"),
        ("x = file(join(\"/\", [path.module, \"..\", \"..\", \"lists\", \"a.json\"]))", "lists/a.json"),
        ("x = file(format(\"%s/../../lists/%s.json\", path.module, var.x))", "lists/b.json"),
        ("x = file(abspath(\"../../lists/a.json\"))", "lists/a.json"),
        ("x = file(var.x ? \"../../lists/a.json\" : \"../../lists/b.json\")", "lists/b.json"),
        ("lists = \"${path.module}/../../lists\"\n  x = file(\"${local.lists}/a.json\")", "lists/a.json"),
        ("p = { lists = \"../../lists\" }\n  x = file(\"${local.p.lists}/a.json\")", "lists/a.json"),
    ] {
        sandbox.write("stacks/gate/main.tf", &format!("{}locals {{\n  {code}\n}}\n", state("gate")));
        assert_eq!(ask_about(&sandbox, path), GATE, "{code}");
        assert_eq!(ask_about(&sandbox, "lists/z.txt"), "", "{code}");
    }
    for (code, path) in [
        ("filename = \"../../dist/app.zip\"", "dist/app.zip"),
        ("program = [\"python3\", \"${path.module}/../../scripts/x.py\"]", "scripts/x.py"),
        ("command = \"cd ${path.module}/../../scripts && ./run.sh\"", "scripts/run.sh"),
        ("command = <<EOT\n    python3 ../../scripts/x.py --a=1\n    EOT", "scripts/x.py"),
        ("source = local.zip", "dist/app.zip"),
    ] {
        let locals = "locals {\n  zip = abspath(\"${path.module}/../../dist/app.zip\")\n}\n";
        let code = format!("{}{locals}resource \"x_y\" \"a\" {{\n  {code}\n}}\n", state("gate"));
        sandbox.write("stacks/gate/main.tf", &code);
        assert_eq!(ask_about(&sandbox, path), GATE, "{code}");
        assert_eq!(ask_about(&sandbox, "lists/z.txt"), "", "{code}");
    }
    let archive = "data \"archive_file\" \"a\" {\n  type = \"zip\"\n  source_dir = \"${path.module}/../../app\"\n}\n";
    sandbox.write("stacks/gate/main.tf", &(state("gate") + archive));
    assert_eq!(ask_about(&sandbox, "app/src/main.py"), GATE);
    let json = r#"{"terraform": {"backend": {"s3": {"bucket": "b", "key": "gate"}}},
        "locals": {"x": "${yamldecode(file(\"${path.module}/../../lists/a.yaml\"))}"},
        "data": {"archive_file": {"a": {"source_file": "../../app/x.py"}}}}"#;
    std::fs::remove_file(sandbox.path().join("stacks/gate/main.tf")).expect("removed");
    sandbox.write("stacks/gate/main.tf.json", json);
    assert_eq!((ask_about(&sandbox, "lists/a.yaml"), ask_about(&sandbox, "app/x.py")), (GATE.into(), GATE.into()));
    assert_eq!(ask_about(&sandbox, "lists/b.yaml"), "");
}

#[test]
fn a_file_that_is_read_by_going_through_a_list_or_a_map_touches_its_stack() {
    let sandbox = committed(&[("stacks/gate/main.tf", "")]);
    let list = "files = [\"../../lists/a.json\"]";
    let map = "files = { a = \"../../lists/a.json\" }";
    let by_resource = "resource \"x_y\" \"a\" {\n  for_each = toset(local.files)\n  text = file(each.value)\n}\n";
    for (locals, code) in [
        (list, "output \"x\" {\n  value = [for f in local.files : file(f)]\n}\n"),
        (map, "output \"x\" {\n  value = { for k, f in local.files : k => file(f) }\n}\n"),
        (map, "output \"x\" {\n  value = file(local.files[var.x])\n}\n"),
        (list, "output \"x\" {\n  value = file(local.files[0])\n}\n"),
        (list, by_resource),
        ("files = concat([\"../../lists/a.json\"], [])", by_resource),
        ("files = [{ name = \"a\", path = \"${path.module}/../../lists/a.json\" }]", ""),
        ("x = [for f in [\"../../lists/a.json\"] : file(f)]", ""),
    ] {
        sandbox.write("stacks/gate/main.tf", &format!("{}locals {{\n  {locals}\n}}\n{code}", state("gate")));
        assert_eq!(ask_about(&sandbox, "lists/a.json"), GATE, "{locals} {code}");
        assert_eq!(ask_about(&sandbox, "lists/b.json"), "", "{locals} {code}");
    }
    // A path in a value that no code uses is only text.
    sandbox.write("stacks/gate/main.tf", &format!("{}locals {{\n  {map}\n}}\n", state("gate")));
    assert_eq!(ask_about(&sandbox, "lists/a.json"), "");
}

#[test]
fn what_a_module_reads_touches_its_users() {
    let module =
        "module \"it\" {\n  source = \"../../modules/outer\"\n  rules = \"${path.module}/../../rules/gate.json\"\n}\n";
    let sandbox = committed(&[
        ("stacks/gate/main.tf", &(state("gate") + module)),
        ("modules/outer/main.tf", "module \"it\" {\n  source = \"../inner\"\n}\nvariable \"rules\" {}\n"),
        (
            "modules/inner/main.tf",
            "locals {\n  a = file(\"${path.module}/../../lists/a\")\n  b = file(\"b.txt\")\n  c = file(\"../../c.txt\")\n}\n",
        ),
        ("modules/outer/rules.tf", "locals {\n  x = file(var.rules)\n}\n"),
    ]);
    assert_eq!(ask_about(&sandbox, "lists/a"), GATE);
    assert_eq!(ask_about(&sandbox, "c.txt"), GATE, "a plain path is seen from the stack");
    assert_eq!(ask_about(&sandbox, "rules/gate.json"), GATE, "an argument");
    assert_eq!(ask_about(&sandbox, "stacks/gate/b.txt"), "stacks/gate: changed");
    assert_eq!(ask_about(&sandbox, "modules/inner/x.txt"), "stacks/gate: module");
    assert_eq!(ask_about(&sandbox, "rules/other.json"), "");
}

#[test]
fn watch_names_what_suil_does_not_see() {
    let sandbox = committed(&[
        ("stackorder.yaml", "version: 1\nwatch: [common/**]\n"),
        ("stacks/gate/main.tf", &state("gate")),
        ("stacks/gate/.stackorder.yaml", "watch: [lists/**, 'forms/{{ .Name }}.*', docs]\n"),
        ("stacks/yard/main.tf", &(state("yard") + "variable \"x\" {}\nlocals {\n  x = file(var.x)\n}\n")),
        ("stacks/yard/.stackorder.yaml", "instances:\n  eu: {watch: [eu.txt], backend_config: ['key=eu']}\n  us: {}\n"),
        ("lists/a", ""),
    ]);
    for (path, want) in [
        ("lists/deep/a", GATE),
        ("forms/gate.txt", GATE),
        ("forms/yard.txt", ""),
        ("docs/x/y", GATE),
        ("eu.txt", "stacks/yard:eu: watch_path"),
        ("common/x", "stacks/gate: watch_path; stacks/yard:eu: watch_path; stacks/yard:us: watch_path"),
    ] {
        assert_eq!(ask_about(&sandbox, path), want, "{path}");
    }
    // suil cannot know which file a variable names. It says so if a changed path may be that file.
    sandbox.write("notes/x.txt", "");
    let left = sandbox.run(&["infra", "affected"]);
    assert!(left.stderr.contains("`stacks/yard` reads a file whose name is in a variable"), "{left:?}");
    assert!(!left.stderr.contains("is not part of a stack or module"), "{left:?}");
    sandbox.write("notes/x.tf", "");
    let left = sandbox.run(&["infra", "affected"]);
    assert!(left.stderr.contains("`notes/x.tf` is not part of a stack or module"), "{left:?}");
    sandbox.write("stacks/gate/.stackorder.yaml", "watch: ['lists/[', ../../x]\n");
    let left = sandbox.run(&["infra", "affected"]);
    assert!(left.status == 1 && left.stderr.contains("stacks/gate/.stackorder.yaml:1:9"), "{left:?}");
}

#[test]
fn both_ends_of_a_move_are_read_from_what_git_lists() {
    let sandbox = committed(&[
        ("stacks/hive/main.tf", &state("hive")),
        ("stacks/hive/bees.tf", "resource \"terraform_data\" \"bees\" {}\n"),
        ("stacks/meadow/main.tf", &state("meadow")),
    ]);
    git(&sandbox.path(), &["mv", "stacks/hive/bees.tf", "stacks/meadow/bees.tf"]);
    commit(&sandbox);
    for words in [&["--no-renames", "--name-only"][..], &["-M", "--name-status"], &["-M", "--name-status", "-z"]] {
        let listed = git(&sandbox.path(), &[&["diff"], words, &["HEAD~1"]].concat());
        assert_eq!(ask_about(&sandbox, &listed), "stacks/hive: changed; stacks/meadow: changed", "{words:?}");
    }
}

#[test]
fn a_matrix_has_no_more_jobs_than_github_makes() {
    let names: Vec<String> = (0..257).map(|number| format!("i{number}")).collect();
    let config = format!("instances: [{}]\nbackend_config: ['key={{{{ .Instance }}}}']\n", names.join(", "));
    let sandbox = committed(&[("stacks/a/main.tf", &state("a")), ("stacks/a/.stackorder.yaml", &config)]);
    sandbox.write(".suil/changed", "stacks/a/main.tf");
    let args = ["infra", "affected", "--changed-from", ".suil/changed", "--matrix"];
    let left = sandbox.run(&args);
    assert_eq!((left.status, left.stdout.as_str()), (1, ""), "{left:?}");
    assert!(left.stderr.contains("257 stacks are affected, but GitHub runs at most 256 jobs"), "{left:?}");
    let few = [&args[..], &["--stacks", "stacks/a:i1"]].concat();
    let left = sandbox.run(&few);
    assert!(left.status == 2 && left.stdout.starts_with("matrix={"), "{left:?}");
    let (keys, answer) = ask(&sandbox, "", &["--changed-from", ".suil/changed"]);
    assert_eq!(keys.split(' ').count(), 257);
    assert!(answer.get("matrix").and_then(|matrix| matrix.get("include")).and_then(PlainValue::as_list).is_some());
    assert!(!reasons(&answer).is_empty() && words(&answer, "changed") == "stacks/a/main.tf");
}

#[test]
fn a_readme_counts_for_the_code_that_reads_it_alone() {
    let code = |text: &str| format!("{}locals {{\n  x = {text}\n}}\n", state("gate"));
    let sandbox = committed(&[
        ("stacks/gate/main.tf", &code("file(\"${path.module}/policy.md\")")),
        ("stacks/yard/main.tf", &(state("yard") + "locals {\n  x = file(\"../gate/rules.md\")\n}\n")),
    ]);
    assert_eq!(ask_about(&sandbox, "stacks/gate/policy.md"), GATE);
    assert_eq!(ask_about(&sandbox, "stacks/gate/README.md"), "");
    assert_eq!(ask_about(&sandbox, "stacks/gate/rules.md"), "stacks/yard: watch_path");
    sandbox.write(
        "stacks/gate/main.tf",
        &code("[for f in fileset(\"../../docs\", \"*.md\") : file(\"../../docs/${f}\")]"),
    );
    assert_eq!(ask_about(&sandbox, "docs/new.md"), GATE);
    // suil ignores the files that the configuration ignores.
    sandbox.write("stackorder.yaml", "version: 1\nstacks: {ignore: ['**/*.md']}\n");
    assert_eq!(ask_about(&sandbox, "docs/new.md"), "");
}

#[test]
fn a_change_of_the_root_configuration_touches_the_stacks_that_it_sets_up_otherwise() {
    let sandbox = committed(&[
        ("stackorder.yaml", "version: 1\n"),
        ("stacks/gate/main.tf", &state("gate")),
        ("stacks/yard/main.tf", &state("yard")),
        ("other/shed/main.tf", &state("shed")),
        ("common.tfvars", ""),
    ]);
    let both = "stacks/gate: watch_path; stacks/yard: watch_path";
    for (config, want) in [
        ("version: 1\napply: {max_parallel: 2}\n", ""),
        ("version: 1\nvar_files: [../../common.tfvars]\n", both),
        ("version: 1\nenv: {TF_VAR_x: '1'}\n", both),
        ("version: 1\nstacks: {discover: ['stacks/**', 'other/**']}\n", "other/shed: watch_path"),
    ] {
        sandbox.write("stackorder.yaml", config);
        assert_eq!(reasons(&ask(&sandbox, "", &[]).1), want, "{config}");
        assert!(!sandbox.run(&["infra", "affected"]).stderr.contains("is not part of a stack"), "{config}");
    }
}

#[test]
fn files_of_variables_above_the_stacks_make_instances_of_each() {
    let sandbox = committed(&[
        (
            "stackorder.yaml",
            "version: 1\nstacks:\n  instances:\n    from_var_files: ../../environments/*/*.tfvars\n\
             backend_config: ['key={{ .Name }}/{{ .Instance }}']\n",
        ),
        ("stacks/gate/main.tf", &state("gate")),
        ("stacks/yard/main.tf", &state("yard")),
        ("environments/dev/dev.tfvars", ""),
        ("environments/prod/prod.tfvars", ""),
    ]);
    assert_eq!(
        ask_about(&sandbox, "environments/dev/dev.tfvars"),
        "stacks/gate:dev: watch_path; stacks/yard:dev: watch_path"
    );
    let graph = sandbox.run(&["infra", "graph", "--output", "json"]);
    assert!(graph.stdout.contains("../../environments/prod/prod.tfvars"), "{graph:?}");
}

//! Tests the cases about stack graphs.

use super::expected_answer::{folder, text, wanted, words};
use crate::common::{processes::CommandOutput, sandbox::Sandbox};
use suil_base::core::PlainValue;

const DEEPEST: &str = "G01-deepest-stack-and-ignores";
const WAVES: &str = "G03-waves-cycles-instances";

/// Creates a tree from the input of a case.
fn tree(case: &str) -> Sandbox {
    assert!(folder(case).is_dir());
    Sandbox::copy(&format!("tests/cases/open/{case}/input"))
}

/// Returns what a change of these paths affects.
fn ask(sandbox: &Sandbox, changed: &[&str], more: &[&str]) -> (CommandOutput, PlainValue) {
    sandbox.write("changed", &changed.join("\n"));
    let args = ["infra", "affected", "--output", "json", "--changed-from", "changed"];
    let left = sandbox.run(&[&args[..], more].concat());
    let answer = PlainValue::from_json(&left.stdout).unwrap_or_else(|e| panic!("{e}: {left:?}"));
    (left, answer)
}

fn list<'a>(value: &'a PlainValue, key: &str) -> &'a [PlainValue] {
    value.get(key).and_then(PlainValue::as_list).unwrap_or_else(|| panic!("no {key}"))
}

#[test]
fn g01_a_path_belongs_to_the_deepest_stack_and_what_is_ignored_to_none() {
    let sandbox = tree(DEEPEST);
    // Writes the settings of `settings.yaml` as suil's own configuration.
    sandbox.write("stackorder.yaml", "version: 1\n");
    sandbox.write("stacks/prod/vpc/.stackorder.yaml", "var_files: [../../../shared/eu.tfvars]\n");
    for row in list(&wanted(DEEPEST), "rows") {
        let changed: Vec<&str> = words(row, "changed").collect();
        let (left, answer) = ask(&sandbox, &changed, &[]);
        let touched = list(&answer, "affected").iter().map(|one| {
            let key = one.get("key").and_then(PlainValue::as_str).expect("a key");
            (key, one.get("reasons").cloned().unwrap_or_default())
        });
        let touched: PlainValue = touched.collect();
        let want = row.get("affected").expect("an outcome");
        let empty = want.as_map().is_some_and(|map| map.is_empty());
        assert_eq!(
            (&touched, left.status),
            (if empty { &touched } else { want }, if empty { 0 } else { 2 }),
            "{changed:?}"
        );
        assert_eq!(touched.as_map().is_none_or(|map| map.is_empty()), empty, "{changed:?}");
    }
    sandbox.write("stackorder.yaml", "version: 1\nstacks: {ignore_lockfile: true}\n");
    assert_eq!(ask(&sandbox, &["stacks/prod/vpc/.terraform.lock.hcl"], &[]).0.status, 0);
    sandbox.write("stacks/prod/vpc/.stackorder.yaml", "var_files: [../../../../up.tfvars, none.tfvars]\n");
    let told = sandbox.run(&["infra", "validate"]).stderr;
    assert!(told.contains("is outside the tree") && told.contains("stacks/prod/vpc/none.tfvars"), "{told}");
}

#[test]
fn g03_waves_are_in_order_and_the_same_every_time() {
    let sandbox = tree(WAVES);
    let config = |propagate: bool| {
        let discover = "version: 1\nstacks: {discover: ['stacks/**', 'infra/**']}\n";
        sandbox.write("stackorder.yaml", &format!("{discover}propagate: {{dependents: {propagate}}}\n"));
    };
    for row in list(&wanted(WAVES), "rows") {
        config(row.get("propagate") == Some(&PlainValue::Bool(true)));
        let changed: Vec<&str> = words(row, "changed").collect();
        let (first, answer) = ask(&sandbox, &changed, &[]);
        assert_eq!(answer.get("waves"), row.get("waves"), "{changed:?}");
        let (_, again) = ask(&sandbox, &changed, &[]);
        assert_eq!(again.get("affected"), answer.get("affected"));
        assert_eq!(first.status, 2);
    }
    // The stack between the two is not selected. The corpus loses the order then, but suil keeps it.
    let (_, answer) =
        ask(&sandbox, &["stacks/vpc/main.tf", "stacks/apps/main.tf"], &["--stacks", "stacks/vpc,stacks/apps"]);
    assert_eq!(
        answer.get("waves").map(PlainValue::to_json_line).as_deref(),
        Some(r#"[["stacks/vpc"],["stacks/apps"]]"#)
    );
    config(false);
    let (_, answer) = ask(&sandbox, &["stacks/vpc/main.tf", "stacks/apps/main.tf"], &[]);
    let loose = answer.get("loose").map(PlainValue::to_json_line);
    assert_eq!(loose.as_deref(), Some(r#"[{"from":"stacks/apps","to":"stacks/vpc"}]"#));
    let reasons = sandbox.run(&["infra", "graph"]).stdout;
    assert!(reasons.contains("depends_on acme/other//stacks/zone") && reasons.contains("(external)"), "{reasons}");
    assert!(!reasons.contains("ghost"), "{reasons}");
    config(true);
    sandbox.write("stacks/apps/.stackorder.yaml", "ignore_inferred: [stacks/eks]\n");
    let (_, answer) = ask(&sandbox, &["stacks/vpc/main.tf"], &[]);
    assert_eq!(
        answer.get("waves").map(PlainValue::to_json_line).as_deref(),
        Some(r#"[["stacks/vpc"],["stacks/dns","stacks/eks"]]"#)
    );
}

#[test]
fn g03_cycles_and_strangers_are_spelled() {
    let want = wanted(WAVES);
    for (file, command, change) in [("bad/cycle.yaml", "affected", "stacks/a/x"), ("bad/unknown.yaml", "graph", "")] {
        let sandbox = tree(WAVES);
        let needs = PlainValue::from_yaml(&text(WAVES, &format!("input/{file}"))).expect("YAML");
        for (stack, needs) in needs.as_map().expect("stacks") {
            let name = stack.trim_start_matches("stacks/");
            let code = format!(
                "terraform {{\n  backend \"s3\" {{\n    bucket = \"tfstate\"\n    key = \"{name}\"\n  }}\n}}\n"
            );
            sandbox.write(&format!("{stack}/main.tf"), &code);
            sandbox.write(&format!("{stack}/.stackorder.yaml"), &format!("depends_on: {}\n", needs.to_json_line()));
        }
        sandbox.write("changed", change);
        let args: &[&str] = match command {
            "affected" => &["infra", "affected", "--changed-from", "changed"],
            _ => &["infra", "graph"],
        };
        let left = sandbox.run(args);
        let errors = want.get("errors").expect("errors");
        for word in words(errors, file) {
            assert!(left.stderr.contains(word), "{file}: {left:?}");
        }
        assert_eq!(left.status, if command == "affected" { 1 } else { 0 });
        assert!(left.stderr.contains("stacks/a/.stackorder.yaml:1:"), "{left:?}");
    }
}

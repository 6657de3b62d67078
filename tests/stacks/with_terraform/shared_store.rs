//! Tests two trees of one repository that share a store on PostgreSQL.

use crate::common::{git::git, postgres_server, processes::CommandOutput, sandbox::Sandbox};
use suil_base::core::PlainValue;

const PATH: &str = "/usr/local/sbin:/usr/local/bin:/usr/bin:/bin";

fn code(name: &str, more: &str) -> String {
    format!(
        "terraform {{\n  backend \"local\" {{\n    path = \"../../states/oven.tfstate\"\n  }}\n}}\n\
         resource \"terraform_data\" \"oven\" {{\n  input = \"{name}\"\n{more}}}\n"
    )
}

/// Returns the number of runs that `suil infra runs` lists.
fn count_runs(left: &CommandOutput) -> usize {
    let answer = PlainValue::from_json(&left.stdout).unwrap_or_else(|e| panic!("{e}: {left:?}"));
    answer.get("runs").and_then(PlainValue::as_list).map_or(0, <[PlainValue]>::len)
}

#[test]
#[ignore = "needs Terraform"]
fn two_trees_of_a_repository_keep_their_runs_locks_and_drift_apart() {
    let server = postgres_server::shared_server();
    let sandbox = Sandbox::with(&[
        (".gitignore", "*.tfstate*\n.terraform*\n.suil/\n"),
        ("bakery/stackorder.yaml", "version: 1\nstacks: {backends: all}\n"),
        ("bakery/stacks/oven/main.tf", &code("bakery", "")),
        ("dairy/stackorder.yaml", "version: 1\nstacks: {backends: all}\n"),
        ("dairy/stacks/oven/main.tf", &code("dairy", "")),
    ]);
    let sandbox = sandbox.set("PATH", PATH).set("SUIL_STORE", &server.url(&server.database()));
    git(&sandbox.path(), &["init", "-q"]);
    git(&sandbox.path(), &["remote", "add", "origin", "https://git.example.com/acme/food.git"]);
    git(&sandbox.path(), &["add", "."]);
    git(&sandbox.path(), &["commit", "-q", "-m", "two trees"]);
    let run = |folder: &str, args: &[&str]| sandbox.run_in(folder, &[], args);
    let apply = ["infra", "apply", "--all", "--fresh", "--confirm"];
    for folder in ["bakery", "dairy"] {
        let left = run(folder, &apply);
        assert_eq!(left.status, 0, "{left:?}");
    }
    assert_eq!(run("dairy", &["infra", "drift", "--all"]).status, 0);
    let left = run("bakery", &["infra", "drift", "--all", "--max-age", "1h"]);
    assert!(left.status == 0 && !left.stdout.contains("checked earlier"), "{left:?}");

    // A failed run in one tree must not appear in the other.
    let fails = "  provisioner \"local-exec\" {\n    command = \"false\"\n  }\n  triggers_replace = 1\n";
    sandbox.write("bakery/stacks/oven/main.tf", &code("bakery", fails));
    assert_eq!(run("bakery", &apply).status, 1);
    let runs = ["infra", "runs", "--output", "json"];
    assert_eq!((count_runs(&run("bakery", &runs)), count_runs(&run("dairy", &runs))), (2, 1));
    let left = run("dairy", &["infra", "resume"]);
    assert!(left.status == 3 && left.stderr.contains("no run can be resumed"), "{left:?}");
    let left = run("bakery", &["infra", "runs", "show", "--output", "json"]);
    assert!(left.stdout.contains("\"repo\": \"acme/food\""), "{left:?}");
}

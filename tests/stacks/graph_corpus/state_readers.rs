//! Tests blocks that read states: in modules, in workspaces, and of HCP Terraform.

use super::state_places::{backend, codes, reader, reads, scan};
use suil_terraform::graph::WarningCode;

const WELL: &str = "bucket = \"orchard-states\"\nkey = \"well.tfstate\"";
const GARDEN: &str = "bucket = \"orchard-states\"\nkey = \"garden.tfstate\"";

fn module(source: &str, arguments: &str) -> String {
    format!("module \"lookup\" {{\n  source = \"{source}\"\n{arguments}\n}}\n")
}

#[test]
fn a_state_that_a_module_reads_makes_an_edge_with_the_place_in_the_module() {
    let graph = scan(&[
        ("modules/lookup/main.tf", &reader("well", "s3", WELL)),
        ("modules/outer/main.tf", &module("../lookup", "")),
        ("stacks/garden/main.tf", &(backend("s3", GARDEN) + &module("../../modules/lookup", ""))),
        (
            "stacks/yard/main.tf",
            &(backend("s3", "bucket = \"b\"\nkey = \"yard\"") + &module("../../modules/outer", "")),
        ),
        ("stacks/well/main.tf", &backend("s3", WELL)),
    ]);
    assert_eq!(reads(&graph), ["stacks/garden stacks/well", "stacks/yard stacks/well"]);
    let at =
        graph.edges.iter().filter(|edge| edge.to.key == "stacks/well").map(|edge| edge.at.clone().expect("a place"));
    assert!(at.map(|at| at.to_string()).all(|at| at == "modules/lookup/main.tf:1:1"));
    assert_eq!(codes(&graph), []);
}

#[test]
fn the_variables_of_a_module_are_what_each_stack_gives() {
    let lookup = reader("it", "s3", "bucket = var.store.bucket\nkey = \"${var.name}.tfstate\"")
        + "variable \"name\" {\n  default = \"well\"\n}\nvariable \"store\" {\n  default = { bucket = \"orchard-states\" }\n}\n";
    let outer = module("../lookup", "name = \"${var.word}\"") + "variable \"word\" {}\n";
    let stack = |key: &str, call: &str| backend("s3", &format!("bucket = \"b\"\nkey = \"{key}\"")) + call;
    let graph = scan(&[
        ("modules/lookup/main.tf", &lookup),
        ("modules/outer/main.tf", &outer),
        ("stacks/a/main.tf", &stack("a", &module("../../modules/lookup", ""))),
        ("stacks/b/main.tf", &stack("b", &module("../../modules/lookup", "name = \"garden\""))),
        ("stacks/c/main.tf", &stack("c", &module("../../modules/outer", "word = \"garden\""))),
        ("stacks/d/main.tf", &stack("d", &module("../../modules/outer", "word = var.word"))),
        (
            "stacks/e/main.tf.json",
            r#"{"terraform": {"backend": {"s3": {"bucket": "b", "key": "e"}}},
            "module": {"x": {"source": "../../modules/lookup", "name": "garden"}}}"#,
        ),
        ("stacks/garden/main.tf", &backend("s3", GARDEN)),
        ("stacks/well/main.tf", &backend("s3", WELL)),
    ]);
    let want = ["stacks/a stacks/well", "stacks/b stacks/garden", "stacks/c stacks/garden", "stacks/e stacks/garden"];
    assert_eq!(reads(&graph), want);
    assert_eq!(codes(&graph), [WarningCode::RemoteStateDynamic]);
    let warning = &graph.warnings[0];
    assert_eq!(warning.subject, "modules/lookup: it");
    let want = "`modules/lookup` reads the state `it`, but `key` is not a literal value; suil adds no dependency for it for stacks/d";
    assert_eq!(warning.message, want);
}

#[test]
fn a_module_that_two_stacks_share_and_that_reads_both_is_no_cycle() {
    let store = |key: &str| format!("bucket = \"b\"\nkey = \"{key}\"");
    let stack = |key: &str| backend("s3", &store(key)) + &module("../../modules/context", "");
    let graph = scan(&[
        ("modules/context/main.tf", &(reader("a", "s3", &store("a")) + &reader("b", "s3", &store("b")))),
        ("stacks/a/main.tf", &stack("a")),
        ("stacks/b/main.tf", &stack("b")),
        ("stacks/c/main.tf", &stack("c")),
    ]);
    assert_eq!(reads(&graph), ["stacks/c stacks/a", "stacks/c stacks/b"]);
    let subjects: Vec<&str> = graph.warnings.iter().map(|warning| warning.subject.as_str()).collect();
    assert_eq!(subjects, ["stacks/a -> stacks/b", "stacks/b -> stacks/a"]);
    assert_eq!(codes(&graph), [WarningCode::InferredSuppressed; 2]);
}

#[test]
fn a_path_may_begin_at_the_module() {
    let local = "terraform {\n  backend \"local\" {}\n}\n";
    let read = |path: &str| reader("well", "local", &format!("path = \"{path}/stacks/well/terraform.tfstate\""));
    let graph = scan(&[
        ("modules/lookup/main.tf", &read("${path.module}/../..")),
        ("stacks/a/main.tf", &format!("{local}{}", module("../../modules/lookup", ""))),
        ("stacks/b/main.tf", &format!("{local}{}", read("${path.module}/../.."))),
        ("stacks/c/main.tf", &format!("{local}{}", read("${path.root}/../.."))),
        ("stacks/well/main.tf", local),
    ]);
    assert_eq!(reads(&graph), ["stacks/a stacks/well", "stacks/b stacks/well", "stacks/c stacks/well"]);
    assert_eq!(codes(&graph), []);
}

#[test]
fn one_module_twice_reads_two_states() {
    let lookup = reader("it", "s3", "bucket = \"orchard-states\"\nkey = var.key");
    let call = |name: &str| {
        format!("module \"{name}\" {{\n  source = \"../../modules/lookup\"\n  key = \"{name}.tfstate\"\n}}\n")
    };
    let graph = scan(&[
        ("modules/lookup/main.tf", &lookup),
        ("stacks/a/main.tf", &(backend("s3", "bucket = \"b\"\nkey = \"a\"") + &call("well") + &call("garden"))),
        ("stacks/garden/main.tf", &backend("s3", GARDEN)),
        ("stacks/well/main.tf", &backend("s3", WELL)),
    ]);
    assert_eq!(
        (reads(&graph), codes(&graph)),
        (vec!["stacks/a stacks/garden".to_owned(), "stacks/a stacks/well".to_owned()], vec![])
    );
}

#[test]
fn modules_that_call_each_other_with_ever_new_values_end() {
    let next = |other: &str| {
        let call = |name: &str| {
            format!("module \"{name}\" {{\n  source = \"../{other}\"\n  word = \"${{var.word}}{name}\"\n}}\n")
        };
        call("x") + &call("y") + &reader("it", "s3", "bucket = \"b\"\nkey = var.word")
    };
    let graph = scan(&[
        ("modules/one/main.tf", &next("two")),
        ("modules/two/main.tf", &next("one")),
        (
            "stacks/a/main.tf",
            &(backend("s3", "bucket = \"b\"\nkey = \"a\"") + &module("../../modules/one", "word = \"\"")),
        ),
        ("stacks/yx/main.tf", &backend("s3", "bucket = \"b\"\nkey = \"yx\"")),
    ]);
    assert_eq!(reads(&graph), ["stacks/a stacks/yx"]);
    assert!(codes(&graph).contains(&WarningCode::RemoteStateDynamic));
}

/// Scans the stacks `yeast` and `bread`, each in the workspaces `dev` and `prod`.
fn bakery(bread: &str) -> suil_terraform::graph::Graph {
    let yeast = "terraform {\n  backend \"local\" {}\n}\n";
    let workspace = "workspace: '{{ .Instance }}'\n";
    scan(&[
        ("stackorder.yaml", "version: 1\nstacks:\n  backends: all\n  instances:\n    from_var_files: 'env/*.tfvars'\n"),
        ("stacks/yeast/main.tf", yeast),
        ("stacks/yeast/.stackorder.yaml", workspace),
        ("stacks/yeast/env/dev.tfvars", ""),
        ("stacks/yeast/env/prod.tfvars", ""),
        ("stacks/bread/main.tf", &format!("{yeast}{bread}")),
        ("stacks/bread/.stackorder.yaml", workspace),
        ("stacks/bread/env/dev.tfvars", ""),
        ("stacks/bread/env/prod.tfvars", ""),
    ])
}

#[test]
fn a_stack_reads_the_state_of_its_own_workspace() {
    let want = ["stacks/bread:dev stacks/yeast:dev", "stacks/bread:prod stacks/yeast:prod"];
    for settings in [
        "workspace = terraform.workspace\n  config = {\n    path = \"../yeast/terraform.tfstate\"\n    workspace_dir = \"../yeast/terraform.tfstate.d\"\n  }",
        "workspace = \"${terraform.workspace}\"\n  config = {\n    workspace_dir = \"../yeast/terraform.tfstate.d\"\n  }",
        "config = {\n    path = \"../yeast/terraform.tfstate.d/${terraform.workspace}/terraform.tfstate\"\n  }",
    ] {
        let graph =
            bakery(&format!("data \"terraform_remote_state\" \"yeast\" {{\n  backend = \"local\"\n  {settings}\n}}\n"));
        assert_eq!((reads(&graph), codes(&graph)), (want.map(str::to_owned).to_vec(), vec![]), "{settings}");
    }
}

#[test]
fn stacks_without_a_workspace_are_in_the_same_one() {
    let code = |key: &str| backend("s3", &format!("bucket = \"b\"\nkey = \"{key}\""));
    let read = |key: &str| {
        format!(
            "data \"terraform_remote_state\" \"r\" {{\n  backend = \"s3\"\n  workspace = terraform.workspace\n  config = {{\n    bucket = \"b\"\n    key = \"{key}\"\n  }}\n}}\n"
        )
    };
    let graph = scan(&[
        ("stacks/a/main.tf", &code("a")),
        ("stacks/b/main.tf", &(code("b") + &read("a"))),
        ("stacks/c/main.tf", &(code("c") + &read("elsewhere"))),
        ("stacks/d/main.tf", &(code("d") + &reader("r", "s3", "bucket = \"b\"\nkey = \"env:/eu/a\""))),
    ]);
    assert_eq!(reads(&graph), ["stacks/b stacks/a", "stacks/d stacks/a"]);
    assert_eq!(codes(&graph), [WarningCode::RemoteStateDynamic]);
    assert!(graph.warnings[0].message.contains("the stack has no `workspace`"), "{:?}", graph.warnings);
}

fn cloud(name: &str, host: &str) -> String {
    format!(
        "terraform {{\n  cloud {{\n    {host}\n    organization = \"valley\"\n    workspaces {{\n      name = \"{name}\"\n    }}\n  }}\n}}\n"
    )
}

#[test]
fn outputs_of_hcp_terraform_are_read_from_a_state() {
    let outputs = |settings: &str| format!("data \"tfe_outputs\" \"mill\" {{\n{settings}\n}}\n");
    let provider = |settings: &str| format!("provider \"tfe\" {{\n{settings}\n}}\n");
    let own = "hostname = \"tfe.example.com\"";
    let graph = scan(&[
        ("stacks/mill/main.tf", &cloud("mill", "")),
        ("stacks/forge/main.tf", &cloud("mill", own)),
        ("stacks/a/main.tf", &(cloud("a", "") + &outputs("organization = \"valley\"\nworkspace = \"mill\""))),
        (
            "stacks/b/main.tf",
            &(cloud("b", "") + &outputs("workspace = \"mill\"") + &provider("organization = \"valley\"")),
        ),
        (
            "stacks/c/main.tf",
            &(cloud("c", "")
                + &outputs("provider = tfe.own\norganization = \"valley\"\nworkspace = \"mill\"")
                + &provider(&format!("alias = \"own\"\n{own}"))),
        ),
        (
            "stacks/d/main.tf",
            &(cloud("d", "") + &outputs("organization = \"valley\"\nworkspace = \"mill-${var.env}\"")),
        ),
        (
            "stacks/e/main.tf.json",
            r#"{"terraform": {"cloud": {"organization": "valley", "workspaces": {"name": "e"}}},
            "data": {"tfe_outputs": {"mill": {"organization": "valley", "workspace": "mill"}}}}"#,
        ),
    ]);
    let want = ["stacks/a stacks/mill", "stacks/b stacks/mill", "stacks/c stacks/forge", "stacks/e stacks/mill"];
    assert_eq!(reads(&graph), want);
    assert_eq!(codes(&graph), [WarningCode::RemoteStateDynamic]);
    assert_eq!(graph.warnings[0].subject, "stacks/d: mill");
}

//! Tests layers in the graph, and which layers they read, without Terraform.

use crate::common::{clock::let_time_pass, files::write_file};
use std::path::Path;
use suil_terraform::graph::{self, AffectedQuery, EdgeKind, Graph, WarningCode};

const BACKEND: &str = "terraform {\n  backend \"s3\" {\n    bucket = \"state-{{ var.region }}\"\n    key    = \"{{ var.stacks_path }}\"\n  }\n}\n";

const KILN: &str = "module \"pot\" {\n  source = \"./modules/pot\"\n}\nmodule \"rope\" {\n  source = \"../../../../../modules/rope\"\n}\n";

const FERRY: &str = r#"locals {
  id   = "{{ output("id", stack="kiln").deep[0].deeper | upper }}"
  list = "{% for x in resource("a.b", stack="kiln", environment="quay", subenvironment="east", instance="blue") %}{{ x.id }}{% endfor %}"
  size = "{{ variable("size", stack="kiln") }}"
  text = "{{ file("../../words.txt") }}"
  host = "{{ lookup("nginx.port", role="web") | first }}"
}
"#;

/// Creates two stacks. `ferry` reads from both layers of `kiln`.
fn tree() -> tempfile::TempDir {
    let sandbox = tempfile::tempdir().expect("a sandbox");
    for (path, text) in [
        ("environments/harbor/env.tfvars", "region = \"eu\"\n"),
        ("environments/quay/env.tfvars", "region = \"us\"\n"),
        ("environments/quay/east/e.tfvars", "zone = \"e1\"\n"),
        ("stacks/common.tfvars", "owner = \"ops\"\n"),
        ("stacks/backend.tf", BACKEND),
        ("stacks/kiln/base/main.tf", KILN),
        ("stacks/kiln/base/modules/pot/main.tf", "locals {}\n"),
        ("stacks/kiln/layers/harbor/x.tfvars", "size = 3\n"),
        ("stacks/kiln/layers/quay@east_blue/x.tfvars", "size = 4\n"),
        ("stacks/ferry/base/main.tf", FERRY),
        ("stacks/ferry/words.txt", "words"),
        ("stacks/ferry/layers/harbor/x.tfvars", ""),
        ("modules/rope/main.tf", "locals {}\n"),
        // The output of a render is not a stack.
        ("stacks/kiln/layers/harbor/stacks.out/main.tf", "terraform {\n  backend \"s3\" {}\n}\n"),
    ] {
        write_file(sandbox.path(), path, text);
    }
    sandbox
}

fn scan(root: &Path) -> Graph {
    graph::scan(root, "o/r").expect("a graph")
}

/// Returns the affected stacks with their reasons.
fn touched(graph: &Graph, path: &str) -> Vec<String> {
    let query = AffectedQuery { changed: vec![path.to_owned()], requested: Vec::new() };
    let all = graph::find_affected(graph, &query).affected;
    let reasons = |one: &graph::AffectedStack| one.reasons.iter().map(|r| r.word()).collect::<Vec<_>>().join("+");
    all.iter().map(|one| format!("{} {}", one.key, reasons(one))).collect()
}

#[test]
fn every_layer_is_a_stack_with_its_own_state_and_its_edges() {
    let sandbox = tree();
    let graph = scan(sandbox.path());
    assert_eq!(graph.warnings, []);
    let stacks: Vec<_> =
        graph.stacks.iter().map(|s| (s.key.as_str(), s.state.as_deref(), s.environment.as_str())).collect();
    assert_eq!(
        stacks,
        [
            ("stacks/ferry:harbor", Some("s3://state-eu/stacks/ferry/layer/harbor"), "harbor"),
            ("stacks/kiln:harbor", Some("s3://state-eu/stacks/kiln/layer/harbor"), "harbor"),
            ("stacks/kiln:quay@east_blue", Some("s3://state-us/stacks/kiln/layer/quay@east_blue"), "quay"),
        ]
    );
    let reads = graph.edges.iter().filter(|edge| edge.kind == EdgeKind::ReadsState);
    let reads: Vec<_> =
        reads.map(|e| (e.to.key.as_str(), e.inferred, e.at.as_ref().map(ToString::to_string))).collect();
    let at = |line: u32, column: u32| Some(format!("stacks/ferry/base/main.tf:{line}:{column}"));
    assert_eq!(reads, [("stacks/kiln:harbor", true, at(2, 14)), ("stacks/kiln:quay@east_blue", true, at(3, 23))]);
    let modules: Vec<&str> = graph.modules.iter().map(|module| module.key.as_str()).collect();
    assert_eq!(modules, ["o/r//modules/rope", "o/r//stacks/kiln/base/modules/pot"]);
}

#[test]
fn a_layer_is_touched_by_what_it_reads_and_by_nothing_else() {
    let sandbox = tree();
    let graph = scan(sandbox.path());
    let all = |kiln: &str, ferry: &str| vec![kiln.to_owned(), ferry.to_owned()];
    for (path, want) in [
        (
            "stacks/kiln/layers/quay@east_blue/new.tfvars",
            all("stacks/kiln:quay@east_blue changed", "stacks/ferry:harbor reads_state"),
        ),
        (
            "environments/quay/east/new.tfvars",
            all("stacks/kiln:quay@east_blue watch_path", "stacks/ferry:harbor reads_state"),
        ),
        (
            "stacks/kiln/layers/harbor/x.tfvars",
            all("stacks/kiln:harbor changed", "stacks/ferry:harbor watch_path+reads_state"),
        ),
        ("stacks/ferry/words.txt", vec!["stacks/ferry:harbor changed".to_owned()]),
        // A file of a removed layer affects no other layer.
        ("stacks/kiln/layers/gone/x.tfvars", vec![]),
        ("environments/other/env.tfvars", vec![]),
    ] {
        assert_eq!(touched(&graph, path), want, "{path}");
    }
    assert_eq!(touched(&graph, "stacks/new.tfvars").len(), 3);
    assert_eq!(touched(&graph, "stacks/kiln/base/modules/pot/new.tf").len(), 3);
}

#[test]
fn a_layer_that_does_not_render_is_a_warning_and_keeps_the_edges_that_were_written() {
    let sandbox = tree();
    write_file(sandbox.path(), "stacks/kiln/base/broken.tf", "x = {{ var.absent }}\n");
    write_file(
        sandbox.path(),
        "stacks/ferry/layers/harbor/.stackorder.yaml",
        "depends_on: [stacks/kiln]\nenvironment: dock\n",
    );
    let graph = scan(sandbox.path());
    let codes: Vec<_> = graph.warnings.iter().map(|w| (w.code, w.subject.as_str())).collect();
    assert_eq!(
        codes,
        [
            (WarningCode::LayerUnrendered, "stacks/kiln:harbor"),
            (WarningCode::LayerUnrendered, "stacks/kiln:quay@east_blue")
        ]
    );
    assert!(graph.warnings[0].at.as_ref().is_some_and(|at| at.file == "stacks/kiln/base/broken.tf"));
    let ferry = graph.stacks.iter().find(|stack| stack.key == "stacks/ferry:harbor").expect("ferry");
    assert_eq!((ferry.environment.as_str(), ferry.layer.as_deref()), ("dock", Some("stacks/ferry/layers/harbor")));
    let edges: Vec<_> = graph.edges.iter().map(|edge| (edge.kind, edge.to.key.as_str())).collect();
    assert!(edges.contains(&(EdgeKind::DependsOn, "stacks/kiln:harbor")), "{edges:?}");
}

#[test]
fn an_environment_that_all_may_read_touches_all() {
    let sandbox = tree();
    write_file(sandbox.path(), "stacks/ferry/base/all.tf", "# {{ var.stacks_environments | length }}\n");
    let graph = scan(sandbox.path());
    let found = touched(&graph, "environments/quay/env.tfvars");
    assert_eq!(found, ["stacks/kiln:quay@east_blue watch_path", "stacks/ferry:harbor watch_path+reads_state"]);
}

#[test]
fn what_is_wrong_in_the_settings_of_the_tree_is_told_once_and_ends_the_scan() {
    let sandbox = tree();
    write_file(sandbox.path(), "stacks.yaml", "marker: true\n");
    let problems = graph::scan(sandbox.path(), "o/r").expect_err("a problem");
    let place = problems[0].place.map(|place| place.to_string());
    assert_eq!((problems.len(), place.as_deref()), (1, Some("stacks.yaml:1:1")), "{problems:?}");
    assert!(problems[0].expected.is_some());
    std::fs::remove_file(sandbox.path().join("stacks.yaml")).expect("removed");
    write_file(sandbox.path(), "stacks/ferry/.stackorder.yaml", "instances: [a]\n");
    let problems = graph::scan(sandbox.path(), "o/r").expect_err("a problem");
    let place = problems[0].place.map(|place| place.to_string());
    assert_eq!((problems.len(), place.as_deref()), (1, Some("stacks/ferry/.stackorder.yaml:1:13")), "{problems:?}");
}

/// Compares every field of the questions to the host data, from a scan and from its cache.
#[test]
fn what_a_layer_asks_of_hosts_is_known_with_its_line() {
    let sandbox = tree();
    let more = "# {{ lookup('disk.serial', nodes='db-*', **{'from': 'facts'}) | join }}\n";
    write_file(sandbox.path(), "stacks/ferry/base/more.tf", more);
    let asked = |graph: &Graph| {
        let stack = graph.stacks.iter().find(|stack| stack.key == "stacks/ferry:harbor").expect("ferry");
        let read = |read: &graph::HostRead| {
            let at = read.at.as_ref().map(ToString::to_string).unwrap_or_default();
            format!("{} {} {:?} {} {at}", read.field, read.nodes, read.role, read.facts)
        };
        stack.host_reads.iter().map(read).collect::<Vec<String>>()
    };
    let want = [
        r#"nginx.port * Some("web") false stacks/ferry/base/main.tf:6:14"#,
        "disk.serial db-* None true stacks/ferry/base/more.tf:1:6",
    ];
    assert_eq!(asked(&scan(sandbox.path())), want);
    let options = suil_terraform::layer::TreeOptions::default();
    let open = || {
        let begun = graph::ScanStart::now(sandbox.path());
        graph::scan_listing(
            sandbox.path(),
            "o/r",
            &options,
            &graph::list_files(sandbox.path(), &options, false).expect("a list"),
            begun,
        )
    };
    // suil reads a file again if it changed very recently.
    let_time_pass(std::time::Duration::from_millis(60));
    open().expect("a graph");
    let again = open().expect("a graph");
    assert!(again.cached);
    assert_eq!(asked(&again.graph), want);
}

/// Terraform allows variables in blocks that read states, and OpenTofu also in backends. The values are those of all
/// levels, not the defaults in code.
#[test]
fn variables_of_a_layer_determine_its_state_and_those_that_it_reads() {
    let variables = "variable \"site\" {\n  default = { bucket = \"none\" }\n}\n";
    let backend = "terraform {\n  backend \"s3\" {\n    bucket = var.site.bucket\n    key    = \"${var.region}/${var.stacks_stack}${var.end}\"\n  }\n}\n";
    let reads = "data \"terraform_remote_state\" \"kiln\" {\n  backend = \"s3\"\n  config  = { bucket = var.site.bucket, key = \"${var.region}/kiln\" }\n}\n";
    let sandbox = tempfile::tempdir().expect("a sandbox");
    for (path, text) in [
        ("environments/harbor/env.tfvars", "region = \"eu\"\n"),
        ("environments/quay/env.tfvars", "region = \"us\"\n"),
        ("stacks/common.tfvars", "site = { bucket = \"b\" }\n"),
        ("stacks/backend.tf", &(variables.to_owned() + backend)),
        ("stacks/kiln/base/main.tf", ""),
        // Terraform reads this file in the output folder by itself.
        ("stacks/kiln/base/own.auto.tfvars", "end = \"\"\nregion = \"no\"\n"),
        ("stacks/kiln/layers/harbor/x.tfvars", ""),
        ("stacks/kiln/layers/quay/x.tfvars", ""),
        ("stacks/ferry/base/main.tf", reads),
        ("stacks/ferry/base/more.tfvars", "end = \"-it\"\n"),
        ("stacks/ferry/.stackorder.yaml", "var_files: [more.tfvars]\n"),
        ("stacks/ferry/layers/harbor/x.tfvars", ""),
        ("stacks/ferry/layers/quay/x.tfvars", "end = \"-no\"\n"),
    ] {
        write_file(sandbox.path(), path, text);
    }
    let graph = scan(sandbox.path());
    assert_eq!(graph.warnings, []);
    let states: Vec<_> = graph.stacks.iter().filter_map(|stack| stack.state.as_deref()).collect();
    assert_eq!(states, ["s3://b/eu/ferry-it", "s3://b/us/ferry-it", "s3://b/eu/kiln", "s3://b/us/kiln"]);
    let edges: Vec<_> = graph.edges.iter().map(|edge| (edge.from.key.as_str(), edge.to.key.as_str())).collect();
    assert_eq!(edges, [("stacks/ferry:harbor", "stacks/kiln:harbor"), ("stacks/ferry:quay", "stacks/kiln:quay")]);
    // A value that is known only to the layer's user leaves the state unknown.
    write_file(sandbox.path(), "stacks/kiln/base/own.auto.tfvars", "");
    let graph = scan(sandbox.path());
    let codes: Vec<_> = graph.warnings.iter().map(|warning| (warning.code, warning.subject.as_str())).collect();
    let unknown = |key| (WarningCode::BackendDynamic, key);
    assert_eq!(codes, [unknown("stacks/kiln:harbor"), unknown("stacks/kiln:quay")]);
}

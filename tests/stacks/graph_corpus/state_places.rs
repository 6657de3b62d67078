//! Tests which stacks share a state, and which state a block reads.

use crate::common::files::write_file;
use suil_terraform::graph::{self, Edge, EdgeKind, Graph, WarningCode};

/// Returns the graph of a tree with these files.
pub fn scan(files: &[(&str, &str)]) -> Graph {
    let sandbox = tempfile::tempdir().expect("a sandbox");
    files.iter().for_each(|(path, text)| write_file(sandbox.path(), path, text));
    graph::scan(sandbox.path(), "o/r").expect("a graph")
}

/// Returns the edges between stacks that the code shows.
pub fn reads(graph: &Graph) -> Vec<String> {
    let edges = graph.edges.iter().filter(|edge| edge.kind == EdgeKind::ReadsState);
    edges.map(|Edge { from, to, .. }| format!("{} {}", from.key, to.key)).collect()
}

pub fn codes(graph: &Graph) -> Vec<WarningCode> {
    graph.warnings.iter().map(|warning| warning.code).collect()
}

/// Returns a backend with these settings.
pub fn backend(kind: &str, settings: &str) -> String {
    format!("terraform {{\n  backend \"{kind}\" {{\n{settings}\n  }}\n}}\n")
}

/// Returns a block that reads a state.
pub fn reader(name: &str, kind: &str, config: &str) -> String {
    format!(
        "data \"terraform_remote_state\" \"{name}\" {{\n  backend = \"{kind}\"\n  config = {{\n{config}\n  }}\n}}\n"
    )
}

const BENCH: &str = "bucket = \"orchard-states\"\nkey = \"bench.tfstate\"";

#[test]
fn http_states_are_one_only_if_their_whole_addresses_are_equal() {
    let address = |state: &str| format!("address = \"http://localhost:6061/?repository=orchard&state={state}.json\"");
    let graph = scan(&[
        ("stacks/oak/main.tf", &backend("http", &address("oak"))),
        ("stacks/elm/main.tf", &backend("http", &address("elm"))),
        ("stacks/bench/main.tf", &(backend("s3", BENCH) + &reader("oak", "http", &address("oak")))),
    ]);
    assert_eq!((reads(&graph), codes(&graph)), (vec!["stacks/bench stacks/oak".to_owned()], vec![]));
    let oak = graph.stacks.iter().find(|stack| stack.key == "stacks/oak").expect("a stack");
    let place = "http://localhost:6061/?repository=orchard&state=oak.json";
    assert_eq!(oak.state.as_deref(), Some(place));
    assert_eq!(oak.backend.as_ref().expect("a backend").settings["address"], place);
}

#[test]
fn a_token_in_an_address_is_in_no_output() {
    let address = |token: &str| format!("address = \"https://states/v1?token={token}\"");
    let graph = scan(&[
        ("stacks/oak/main.tf", &backend("http", &address("hidden-1"))),
        ("stacks/elm/main.tf", &backend("http", &address("hidden-2"))),
        ("stacks/bench/main.tf", &(backend("s3", BENCH) + &reader("oak", "http", &address("hidden-1")))),
    ]);
    assert_eq!((reads(&graph), codes(&graph)), (vec!["stacks/bench stacks/oak".to_owned()], vec![]));
    assert!(!serde_json::to_string(&graph).expect("JSON").contains("hidden"));
}

#[test]
fn the_same_name_in_another_store_is_another_state() {
    let s3 = |site: &str| {
        format!(
            "bucket = \"states\"\nkey = \"base.tfstate\"\nendpoints = {{\n  s3 = \"https://store.{site}.example.com\"\n}}"
        )
    };
    let pods = |site: &str| format!("secret_suffix = \"pods\"\nconfig_context = \"{site}\"");
    let tables = |table: &str| format!("conn_str = \"postgres://db/states\"\ntable_name = \"{table}\"");
    let graph = scan(&[
        ("stacks/north/main.tf", &(backend("s3", &s3("north")) + &reader("s", "kubernetes", &pods("south")))),
        ("stacks/south/main.tf", &(backend("s3", &s3("south")) + &reader("n", "s3", &s3("north")))),
        ("stacks/pods-north/main.tf", &(backend("kubernetes", &pods("north")) + &reader("t", "pg", &tables("b")))),
        ("stacks/pods-south/main.tf", &backend("kubernetes", &pods("south"))),
        ("stacks/table-a/main.tf", &backend("pg", &tables("a"))),
        ("stacks/table-b/main.tf", &backend("pg", &tables("b"))),
    ]);
    let want = ["stacks/north stacks/pods-south", "stacks/pods-north stacks/table-b", "stacks/south stacks/north"];
    assert_eq!((reads(&graph), codes(&graph)), (want.map(str::to_owned).to_vec(), vec![]));
}

#[test]
fn settings_that_terraform_is_started_with_name_the_store_too() {
    let code = backend("s3", "bucket = \"states\"\nkey = \"base.tfstate\"");
    let graph = scan(&[
        ("stacks/north/main.tf", &code),
        ("stacks/north/.stackorder.yaml", "backend_config: ['endpoints={s3=\"https://north.example.com\"}']\n"),
        ("stacks/south/main.tf", &code),
        ("stacks/south/.stackorder.yaml", "backend_config: [south.tfbackend]\n"),
        ("south.tfbackend", "endpoints = {\n  s3 = \"https://south.example.com\"\n}\n"),
        ("stacks/aws/main.tf", &code),
    ]);
    let states: Vec<&str> = graph.stacks.iter().filter_map(|stack| stack.state.as_deref()).collect();
    let of = |site: &str| format!("s3://states/base.tfstate?endpoint={site}.example.com");
    assert_eq!(states, ["s3://states/base.tfstate", &of("north"), &of("south")]);
    assert_eq!(codes(&graph), []);
}

#[test]
fn a_store_that_the_reader_does_not_name_is_found_by_the_state() {
    let of = |more: &str| format!("secret_suffix = \"pods\"\n{more}");
    let one = ("stacks/one/main.tf", backend("kubernetes", &of("config_context = \"north\"")));
    let other = ("stacks/other/main.tf", backend("kubernetes", &of("config_context = \"south\"")));
    let reader = ("stacks/reader/main.tf", backend("s3", BENCH) + &reader("pods", "kubernetes", &of("")));
    let graph = scan(&[(one.0, &one.1), (reader.0, &reader.1)]);
    assert_eq!((reads(&graph), codes(&graph)), (vec!["stacks/reader stacks/one".to_owned()], vec![]));
    let graph = scan(&[(one.0, &one.1), (other.0, &other.1), (reader.0, &reader.1)]);
    assert_eq!((reads(&graph), codes(&graph)), (vec![], vec![WarningCode::RemoteStateDynamic]));
    assert!(
        graph.warnings[0].message.contains("it may be the state of stacks/one, stacks/other"),
        "{:?}",
        graph.warnings
    );
}

#[test]
fn a_state_in_oci_is_found_and_a_backend_that_suil_does_not_know_is_named() {
    let of = |key: &str| format!("bucket = \"b\"\nnamespace = \"n\"\nkey = \"{key}\"");
    let graph = scan(&[
        ("stacks/a/main.tf", &backend("oci", &of("a"))),
        ("stacks/b/main.tf", &(backend("oci", &of("b")) + &reader("a", "oci", &of("a")))),
        ("stacks/c/main.tf", &(backend("oci", &of("c")) + &reader("a", "swift", "container = \"x\""))),
    ]);
    assert_eq!(
        (reads(&graph), codes(&graph)),
        (vec!["stacks/b stacks/a".to_owned()], vec![WarningCode::RemoteStateDynamic])
    );
    assert!(graph.warnings[0].message.contains("does not know the backend `swift`"), "{:?}", graph.warnings);
}

#[test]
fn stacks_with_a_prefix_of_their_own_share_nothing_and_are_read_by_it() {
    let of = |prefix: &str| {
        format!("bucket = \"harbour-states\"\nkey = \"terraform.tfstate\"\nworkspace_key_prefix = \"members/{prefix}\"")
    };
    let written = |key: &str| format!("bucket = \"harbour-states\"\nkey = \"{key}\"");
    let graph = scan(&[
        ("stacks/port/main.tf", &backend("s3", &of("port"))),
        (
            "stacks/ship/main.tf",
            &(backend("s3", &of("ship")) + &reader("port", "s3", &written("members/port/live/terraform.tfstate"))),
        ),
        ("stacks/plain/main.tf", &backend("s3", &written("plain.tfstate"))),
        (
            "stacks/crew/main.tf",
            &(backend("s3", &of("crew")) + &reader("plain", "s3", &written("env:/live/plain.tfstate"))),
        ),
        ("stacks/dock/main.tf", &(backend("s3", &of("dock")) + &reader("port", "s3", &of("port")))),
        (
            "stacks/fog/main.tf",
            &(backend("s3", &of("fog")) + &reader("none", "s3", &written("members/a/b/terraform.tfstate"))),
        ),
    ]);
    let want = ["stacks/crew stacks/plain", "stacks/dock stacks/port", "stacks/ship stacks/port"];
    assert_eq!((reads(&graph), codes(&graph)), (want.map(str::to_owned).to_vec(), vec![]));
    let port = graph.stacks.iter().find(|stack| stack.key == "stacks/port").expect("a stack");
    assert_eq!(port.state.as_deref(), Some("s3://harbour-states/terraform.tfstate?workspace_key_prefix=members/port"));
}

#[test]
fn a_reader_that_leaves_the_prefix_out_means_the_only_stack_with_the_key() {
    let written = "bucket = \"b\"\nkey = \"k\"";
    let prefixed = |prefix: &str| backend("s3", &format!("{written}\nworkspace_key_prefix = \"{prefix}\""));
    let reads_it = backend("s3", BENCH) + &reader("a", "s3", written);
    let graph = scan(&[("stacks/a/main.tf", &prefixed("a")), ("stacks/r/main.tf", &reads_it)]);
    assert_eq!((reads(&graph), codes(&graph)), (vec!["stacks/r stacks/a".to_owned()], vec![]));
    let graph = scan(&[
        ("stacks/a/main.tf", &prefixed("a")),
        ("stacks/b/main.tf", &prefixed("b")),
        ("stacks/r/main.tf", &reads_it),
    ]);
    assert_eq!((reads(&graph), codes(&graph)), (vec![], vec![WarningCode::RemoteStateDynamic]));
    let graph = scan(&[
        ("stacks/a/main.tf", &prefixed("a")),
        ("stacks/b/main.tf", &backend("s3", written)),
        ("stacks/r/main.tf", &reads_it),
    ]);
    assert_eq!((reads(&graph), codes(&graph)), (vec!["stacks/r stacks/b".to_owned()], vec![]));
}

#[test]
fn a_long_list_is_cut_in_the_message_and_whole_in_the_subject() {
    let code = backend("s3", BENCH);
    let paths: Vec<String> = (10..40).map(|number| format!("stacks/s{number}/main.tf")).collect();
    let files: Vec<(&str, &str)> = paths.iter().map(|path| (path.as_str(), code.as_str())).collect();
    let graph = scan(&files);
    assert_eq!(codes(&graph), [WarningCode::SharedStateObject]);
    let warning = &graph.warnings[0];
    let want = "stacks stacks/s10, stacks/s11, stacks/s12, stacks/s13, stacks/s14 and 25 others share the state object s3://orchard-states/bench.tfstate";
    assert_eq!(warning.message, want);
    assert_eq!(warning.subject.split(", ").count(), 30);
}

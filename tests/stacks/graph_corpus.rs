//! Runs the corpus of stack graphs: each case is scanned and queried through the library, and the whole answer is
//! compared.

mod affected_by_files;
mod affected_by_modules;
mod changed_files;
mod git_cache;
mod help_texts;
mod layer_edges;
mod lost_backends;
mod state_cycles;
mod state_places;
mod state_readers;
mod state_values;
mod tree_scan;

use crate::common::files::copy_folder;
use std::collections::BTreeSet;
use std::fs;
use std::path::{Path, PathBuf};
use suil_base::core::{OrderBy, PlainValue};
use suil_terraform::graph::{self, AffectedQuery, AffectedSet, EdgeKind, Graph, GraphWarning, WarningCode};

fn corpus() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/conformance/infra-graph")
}

struct Case {
    name: String,
    input: PlainValue,
    expected: PlainValue,
    sandbox: tempfile::TempDir,
}

impl Case {
    fn repo(&self) -> &str {
        self.input.get("repo").and_then(PlainValue::as_str).expect("a repository")
    }

    /// True if warnings with this code are not compared.
    fn is_lenient(&self) -> bool {
        self.input.get("strict_environment").and_then(PlainValue::as_bool) != Some(true)
    }

    fn scan(&self) -> Result<Graph, Vec<suil_base::core::Problem>> {
        graph::scan(self.sandbox.path(), self.repo())
    }

    fn queries(&self) -> &[PlainValue] {
        list(self.input.get("queries"))
    }
}

fn cases() -> Vec<Case> {
    let mut found = Vec::new();
    for entry in fs::read_dir(corpus()).expect("the corpus") {
        let path = entry.expect("an entry").path();
        if !path.is_dir() {
            continue;
        }
        let read = |name: &str| {
            let text = fs::read_to_string(path.join(name)).expect("a file of the case");
            PlainValue::from_yaml(&text).expect("YAML")
        };
        let sandbox = tempfile::tempdir().expect("a sandbox");
        copy_folder(&path.join("repo"), sandbox.path());
        let name = path.file_name().expect("a name").to_string_lossy().into_owned();
        found.push(Case { name, input: read("case.yaml"), expected: read("expected.yaml"), sandbox });
    }
    found.order_by(|a, b| a.name.cmp(&b.name));
    found
}

fn list(value: Option<&PlainValue>) -> &[PlainValue] {
    value.and_then(PlainValue::as_list).unwrap_or(&[])
}

fn strings(value: Option<&PlainValue>) -> Vec<String> {
    list(value).iter().map(|item| item.as_str().expect("a text").to_owned()).collect()
}

/// Returns the code and the subject of each warning, sorted.
fn told(warnings: &[GraphWarning], lenient: bool) -> BTreeSet<(String, String)> {
    let kept = warnings.iter().filter(|w| !(lenient && w.code == WarningCode::UnmappedEnvironment));
    kept.map(|w| (json(&w.code).as_str().expect("a code").to_owned(), w.subject.clone())).collect()
}

fn wanted(value: Option<&PlainValue>, lenient: bool) -> BTreeSet<(String, String)> {
    let text = |item: &PlainValue, key: &str| item.get(key).and_then(PlainValue::as_str).expect("a text").to_owned();
    let all = list(value).iter().map(|item| (text(item, "code"), text(item, "subject")));
    all.filter(|(code, _)| !(lenient && code == "unmapped_environment")).collect()
}

fn json(value: &impl serde::Serialize) -> PlainValue {
    PlainValue::from_json(&serde_json::to_string(value).expect("JSON")).expect("JSON")
}

/// Returns the graph in the shape of `expected.yaml`.
fn shaped(graph: &Graph) -> PlainValue {
    let stacks = graph.stacks.iter().map(|stack| {
        let mut out = PlainValue::from_iter([("key", PlainValue::from(stack.key.as_str()))]);
        if stack.external {
            out.set("external", true);
            return out;
        }
        out.set("environment", stack.environment.as_str());
        out.set("state", stack.state.clone());
        if !stack.workspace.is_empty() {
            out.set("workspace", stack.workspace.as_str());
        }
        if !stack.watch_paths.is_empty() {
            out.set("watch", stack.watch_paths.iter().map(|p| PlainValue::from(p.as_str())).collect::<PlainValue>());
        }
        out
    });
    let mut out = PlainValue::from_iter([("stacks", stacks.collect::<PlainValue>())]);
    let modules: Vec<PlainValue> = graph
        .modules
        .iter()
        .map(|module| {
            let mut out =
                PlainValue::from_iter([("key", PlainValue::from(module.key.as_str())), ("kind", json(&module.kind))]);
            if !module.pin.is_empty() {
                out.set("ref", module.pin.as_str());
            }
            out
        })
        .collect();
    if !modules.is_empty() {
        out.set("modules", modules);
    }
    for need in [EdgeKind::DependsOn, EdgeKind::UsesModule, EdgeKind::ReadsState] {
        let edges = graph.edges.iter().filter(|edge| edge.kind == need);
        let mut words: Vec<String> = edges.map(|edge| format!("{} -> {}", edge.from.key, edge.to.key)).collect();
        words.sort();
        if !words.is_empty() {
            out.set(need.name(), words.iter().map(|word| PlainValue::from(word.as_str())).collect::<PlainValue>());
        }
    }
    out
}

/// Returns the same value with sorted keys and without warnings.
fn sorted(value: &PlainValue) -> PlainValue {
    match value {
        PlainValue::Map(map) => {
            let mut pairs: Vec<(String, PlainValue)> = map
                .iter()
                .filter(|(key, _)| *key != "warnings")
                .map(|(key, item)| (key.clone(), sorted(item)))
                .collect();
            pairs.order_by(|a, b| a.0.cmp(&b.0));
            pairs.into_iter().collect()
        }
        PlainValue::List(items) => items.iter().map(sorted).collect(),
        other => other.clone(),
    }
}

fn answer(case: &Case, graph: &Graph, query: &PlainValue) -> AffectedSet {
    let query = AffectedQuery { changed: strings(query.get("changed")), requested: strings(query.get("requested")) };
    let affected = graph::find_affected(graph, &query);
    assert_eq!(affected, graph::find_affected(graph, &query), "{}: the same question gives the same answer", case.name);
    affected
}

/// Returns the answer in the shape of `expected.yaml`.
fn answered(affected: &AffectedSet, locks: Option<&PlainValue>) -> PlainValue {
    let texts = |items: &[String]| items.iter().map(|item| PlainValue::from(item.as_str())).collect::<PlainValue>();
    let touched = affected.affected.iter().map(|one| {
        let mut out = PlainValue::from_iter([
            ("key", PlainValue::from(one.key.as_str())),
            ("wave", PlainValue::from(one.wave)),
            ("reasons", one.reasons.iter().map(|r| PlainValue::from(r.word())).collect()),
        ]);
        if !one.via.is_empty() {
            out.set("via", texts(&one.via));
        }
        if let Some(holder) = locks.and_then(|locks| locks.get(&one.key)) {
            out.set("locked_by", holder.clone());
        }
        out
    });
    let mut out = PlainValue::from_iter([
        ("affected", touched.collect::<PlainValue>()),
        ("waves", affected.waves.iter().map(|wave| texts(wave)).collect()),
    ]);
    if !affected.cycles.is_empty() {
        out.set("cycles", affected.cycles.iter().map(|cycle| texts(cycle)).collect::<PlainValue>());
        let words: Vec<String> = affected.cycles.iter().map(|cycle| graph::format_cycle(cycle)).collect();
        let error = [
            ("code", PlainValue::from("dependency_cycle")),
            ("message", PlainValue::from(format!("cycle: {}", words.join("; ")))),
            ("exit", PlainValue::Int(1)),
        ];
        out.set("error", PlainValue::from_iter(error));
    }
    out
}

#[test]
fn every_graph_and_every_answer_is_that_of_the_corpus() {
    let cases = cases();
    assert_eq!(cases.len(), 30);
    let wrong: Vec<String> = cases.iter().flat_map(differences).collect();
    assert!(wrong.is_empty(), "{} differ\n{}", wrong.len(), wrong.join("\n"));
}

#[test]
fn a_planted_fault_is_seen() {
    let plant = |name: &str, file: &str, text: &str| {
        let case = cases().into_iter().find(|case| case.name == name).expect("the case");
        fs::write(case.sandbox.path().join(file), text).expect("written");
        differences(&case).len()
    };
    assert!(plant("005-chain", "stacks/run/apps/.stackorder.yaml", "") >= 4);
    assert!(plant("034-cycle", "stacks/c/.stackorder.yaml", "") >= 3);
    assert!(
        plant("009-module-direct", "stacks/us/dns/new.tf", "module \"v\" {\n  source = \"../../../modules/vpc\"\n}\n")
            >= 2
    );
}

/// Returns the differences between a case's answer and the corpus.
fn differences(case: &Case) -> Vec<String> {
    let mut wrong = Vec::new();
    let graph = match case.scan() {
        Ok(graph) => graph,
        Err(problems) => return vec![format!("{}: no graph: {problems:?}", case.name)],
    };
    let mut compare = |what: String, found: String, want: String| {
        if found != want {
            wrong.push(format!("{}: {what}\n  found {found}\n  want  {want}", case.name));
        }
    };
    let expected = case.expected.get("graph").expect("a graph");
    compare("graph".into(), sorted(&shaped(&graph)).to_json_line(), sorted(expected).to_json_line());
    let lenient = case.is_lenient();
    let want = wanted(expected.get("warnings"), lenient);
    compare("graph warnings".into(), format!("{:?}", told(&graph.warnings, lenient)), format!("{want:?}"));
    let checked = graph::check(&graph);
    let validate = case.expected.get("validate");
    let want = |key: &str| format!("{:?}", wanted(validate.and_then(|v| v.get(key)), lenient));
    compare("validate errors".into(), format!("{:?}", told(&checked.errors, lenient)), want("errors"));
    compare("validate warnings".into(), format!("{:?}", told(&checked.warnings, lenient)), want("warnings"));
    for query in case.queries() {
        let name = query.get("name").and_then(PlainValue::as_str).expect("a name");
        let affected = answer(case, &graph, query);
        let want = case.expected.get_path(&["queries", name]).expect("an answer");
        let found = answered(&affected, query.get("locks"));
        compare(name.to_owned(), sorted(&found).to_json_line(), sorted(want).to_json_line());
        let want = wanted(want.get("warnings"), lenient);
        compare(format!("{name} warnings"), format!("{:?}", told(&affected.warnings, lenient)), format!("{want:?}"));
    }
    for (key, want) in case.expected.get("artifacts").and_then(PlainValue::as_map).into_iter().flatten() {
        let sha = case.input.get_path(&["artifacts", "sha"]).and_then(PlainValue::as_str).filter(|sha| *sha != "local");
        compare(
            key.clone(),
            graph::stack_key::format_artifact_name(key, sha),
            want.as_str().unwrap_or_default().to_owned(),
        );
    }
    wrong
}

#[test]
fn every_mistake_of_a_configuration_is_named() {
    let mut count = 0;
    for case in cases() {
        for config in list(case.input.get("configs")) {
            count += 1;
            let text = |key: &str| config.get(key).and_then(PlainValue::as_str).expect("a text");
            fs::write(case.sandbox.path().join("stackorder.yaml"), text("text")).expect("written");
            let want = case.expected.get_path(&["configs", text("name")]).expect("an outcome");
            match (case.scan(), want.get("error")) {
                (Ok(graph), None) => {
                    let keys: Vec<String> = graph.stacks.iter().map(|stack| stack.key.clone()).collect();
                    assert_eq!(keys, strings(want.get("stacks")), "{}", text("name"));
                }
                (Err(problems), Some(error)) => {
                    let words = problems.iter().map(|p| p.what.as_str()).collect::<Vec<_>>().join("\n");
                    for mention in strings(error.get("mentions")) {
                        assert!(words.contains(&mention), "{}: no `{mention}` in\n{words}", text("name"));
                    }
                }
                (result, _) => panic!("{}: {result:?}", text("name")),
            }
        }
    }
    assert_eq!(count, 10);
}

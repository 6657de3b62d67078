//! Checks the stock modules and the example workspace as far as possible without a node.

use crate::common::files::{read_repository_file, write_file};
use std::path::Path;
use std::sync::Arc;
use suil_base::core::PlainValue;
use suil_base::template::{LoadScope, ModuleFiles};
use suil_hosts::catalogue::{Catalogue, NodeSelection, Workspace};
use suil_hosts::library::{open_shared_code, stock_modules};
use suil_hosts::module::Module;

const EXAMPLE: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/data-example");

#[test]
fn every_stock_module_compiles_and_documents_each_field() {
    let mut names = Vec::new();
    let mut wrong = Vec::new();
    for folder in stock_modules() {
        let name = folder.name.clone();
        let module = Module::load(&name, Arc::new(folder), Some(Arc::new(find_stock_module)));
        match module.compile().and_then(|()| module.json_schema()) {
            Err(problems) => wrong.push(suil::ui::problem_view::render_all(
                &problems,
                &suil_base::core::Mask::new(),
                suil::ui::Paint::OFF,
            )),
            Ok(Some(schema)) => undocumented(&schema, &name, &mut wrong),
            Ok(None) => assert_eq!(name, "base", "only the meta module has no schema"),
        }
        names.push(name);
    }
    assert!(names.len() >= 9, "{names:?}");
    assert!(wrong.is_empty(), "{}", wrong.join("\n"));
}

#[test]
fn every_stock_module_but_the_meta_module_passes_tests_on_both_families() {
    for folder in stock_modules().filter(|folder| folder.name != "base") {
        let tests = folder.list("tests").expect("a folder");
        let on = |family: &str| {
            tests.iter().any(|test| {
                let bytes = folder.read(&format!("tests/{test}")).expect("readable").expect("there");
                let text = String::from_utf8_lossy(&bytes).into_owned();
                text.contains(&format!("family: {family}")) || (family == "debian" && !text.contains("family:"))
            })
        };
        assert!(on("debian") && on("redhat"), "`{}` has no test for one of the families", folder.name);
    }
    let output = std::process::Command::new(env!("CARGO_BIN_EXE_suil"))
        .args(["test", "--all", "--workspace", EXAMPLE])
        .output()
        .expect("suil runs");
    let said = String::from_utf8_lossy(&output.stdout).into_owned() + &String::from_utf8_lossy(&output.stderr);
    assert!(output.status.success(), "{said}");
    assert!(output.stderr.is_empty(), "no module has a warning: {}", String::from_utf8_lossy(&output.stderr));
    assert!(said.contains("accounts") && said.contains("status"), "stock and local modules are tested: {said}");
}

/// Shell code in a template would escape shellcheck, which `.ci/run` calls for each file with this first line.
#[test]
fn stock_code_has_short_lines_and_scripts_that_shellcheck_reads() {
    let mut wrong = Vec::new();
    for folder in stock_modules().chain([open_shared_code()]) {
        for path in
            folder.walk("").expect("its files").iter().filter(|path| path.ends_with(".star") || path.ends_with(".sh"))
        {
            let text = String::from_utf8_lossy(&folder.read(path).expect("readable").expect("there")).into_owned();
            let long = text.lines().enumerate().filter(|(_, line)| line.chars().count() > 120);
            wrong.extend(long.map(|(at, _)| format!("{}:{}: more than 120 characters", folder.path(path), at + 1)));
            if path.ends_with(".sh") && !text.starts_with("# shellcheck shell=sh") && !text.starts_with("#!") {
                wrong.push(format!("{}: it does not name its shell", folder.path(path)));
            }
        }
    }
    assert!(wrong.is_empty(), "{}", wrong.join("\n"));
}

#[test]
fn a_module_of_the_workspace_loads_shared_code() {
    let sandbox = crate::common::sandbox::Sandbox::copy("data-example");
    let loads = [
        ("accounts", "service_account"),
        ("shell", "assign"),
        ("systems", "for_system"),
        ("addresses", "keep_addresses"),
    ];
    let load = |(file, name)| format!("load('@stock//lib/{file}.star', '{name}')\n");
    let code =
        "def resources(config):\n    print(assign(a = 'b c'))\n    return [keep_addresses('own', 'own', '/a', [])]\n";
    sandbox.write("modules/own/code/main.star", &(loads.map(load).concat() + code));
    sandbox.write("modules/own/tests/a.yaml", "resources: [in_force addresses of own before suil]\n");
    let warnings = sandbox.run(&["test", "own"]).expect(0).stderr;
    assert!(warnings.contains("module `own` prints: a='b c'") && warnings.contains("main.star:6:5"), "{warnings}");
}

fn undocumented(schema: &PlainValue, path: &str, wrong: &mut Vec<String>) {
    for (key, value) in schema.get("properties").and_then(PlainValue::as_map).into_iter().flatten() {
        let path = format!("{path}.{key}");
        if value.get("description").is_none() {
            wrong.push(format!("`{path}` has no doc"));
        }
        undocumented(value, &path, wrong);
        if let Some(items) = value.get("items") {
            undocumented(items, &path, wrong);
        }
    }
}

#[test]
fn the_example_uses_every_tag_and_builds_a_catalogue_of_five_nodes_in_three_roles() {
    let mut text = String::new();
    read(&Path::new(EXAMPLE).join("data"), &mut text);
    for tag in ["!replace", "!append", "!merge", "!delete", "!LOOKUP", "!ENC["] {
        assert!(text.contains(tag), "data-example/data never uses {tag}");
    }
    let workspace = Workspace::open(Path::new(EXAMPLE)).expect("a workspace");
    let catalogue = Catalogue::build(&workspace, &NodeSelection::default()).expect("a catalogue");
    let mut roles: Vec<&str> = catalogue.entries.iter().map(|entry| entry.roles.first().unwrap_or_default()).collect();
    roles.sort_unstable();
    roles.dedup();
    assert_eq!(roles, ["db", "demo", "web"]);
    assert_eq!(catalogue.entries.len(), 5);
}

fn read(folder: &Path, into: &mut String) {
    for entry in std::fs::read_dir(folder).expect("a folder") {
        let path = entry.expect("an entry").path();
        match path.is_dir() {
            true => read(&path, into),
            false => into.push_str(&std::fs::read_to_string(&path).expect("a file")),
        }
    }
}

/// The columns of the manual's table, each with the nodes of a module test.
const SYSTEMS: [&[&str]; 9] = [
    &["release: 12", "release: 13"],
    &["id: ubuntu, release: 24", "id: ubuntu, release: 26"],
    &["family: redhat, release: 9", "family: redhat, release: 10"],
    &["id: ubuntu, release: 22", "family: redhat, id: fedora, release: 43"],
    &["family: redhat, release: 8"],
    &["family: redhat, id: amzn, release: 2023"],
    &["family: suse, release: 15"],
    &["family: alpine, release: 3"],
    &["family: arch, release: rolling"],
];

#[test]
fn modules_refuse_exactly_the_systems_that_the_manual_names() {
    let room = tempfile::tempdir().expect("a folder");
    let write = |path: &str, text: &str| write_file(room.path(), path, text);
    write("data/common.yaml", "hierarchy: [\"roles/{role}.yaml\", \"nodes/{node}.yaml\"]\n");
    crate::common::files::copy_from_repository("modules", &room.path().join("modules"));
    let page = read_repository_file("docs/reference/systems.md");
    let table = page.lines().filter(|line| line.contains(" | run | "));
    let mut count = 0;
    for cells in table.map(|line| line.split(" | ").collect::<Vec<_>>()) {
        for module in cells[0].split('`').skip(1).step_by(2) {
            count += 1;
            for (column, nodes) in SYSTEMS.iter().enumerate() {
                let fails = if cells[column + 1].starts_with("refused") { "fails: expected\n" } else { "" };
                for (at, node) in nodes.iter().enumerate() {
                    let config = match module {
                        "metrics" => format!("{{version: {{release: '1.8', sha256: {}}}}}", "a".repeat(64)),
                        "php" if !node.contains("family") => "{version: '8.2'}".to_owned(),
                        _ => "{}".to_owned(),
                    };
                    let case = format!("node: {{{node}}}\nconfig: {config}\nfacts: [file /etc/login.defs]\n{fails}");
                    write(&format!("modules/{module}/tests/system-{column}-{at}.yaml"), &case);
                }
            }
        }
    }
    // `base` and `infra` do nothing on a node by themselves.
    assert_eq!(count + 2, stock_modules().count());
    let mut suil = std::process::Command::new(env!("CARGO_BIN_EXE_suil"));
    let output = suil.arg("test").current_dir(room.path()).output().expect("suil runs");
    crate::common::processes::CommandOutput::from(output).expect(0);
}

pub fn find_stock_module(_: LoadScope, name: &str) -> Option<Arc<dyn ModuleFiles>> {
    Some(Arc::new(stock_modules().chain([open_shared_code()]).find(|folder| folder.name == name)?))
}

#[test]
fn postgresql_warns_only_of_rules_that_no_new_rule_covers() {
    let old = tempfile::NamedTempFile::new().expect("a file");
    let rules = ["app app", "app report", "app anna", "shop ben", "replication ben"];
    std::fs::write(old.path(), rules.map(|rule| format!("host {rule} ::1/128 md5\n")).concat()).expect("a file");
    let mut script = std::process::Command::new("sh");
    script.arg(concat!(env!("CARGO_MANIFEST_DIR"), "/modules/postgresql/scripts/read-old-rules.sh"));
    script.env("path", old.path()).env("rules", "host app app,report ::1/128 md5\nhost all ben ::1/128 md5\n");
    let lost = "the rule `host app anna ::1/128 md5`\nthe rule `host replication ben ::1/128 md5`\n";
    crate::common::processes::CommandOutput::from(script.output().expect("sh runs")).is(0, lost, "");
}

#[test]
fn postgresql_knows_wider_networks_and_other_methods_for_passwords() {
    let old = tempfile::NamedTempFile::new().expect("a file");
    let covered =
        ["10.1.2.0/24 md5", "10.1.0.7/32 password", "2001:db8:0:1::/64 md5", "2001:DB8::1/128 md5", "::1/128 md5"];
    let lost = ["10.2.0.0/24 md5", "10.0.0.0/8 md5", "10.1.2.0/24 trust", "2001:db9::/64 md5", "::2/128 md5"];
    let write = |rules: &[&str], form: &str| rules.iter().map(|rule| form.replace('@', rule)).collect::<String>();
    std::fs::write(old.path(), write(&[covered, lost].concat(), "hostssl app app @\n")).expect("a file");
    let mut script = std::process::Command::new("sh");
    script.arg(concat!(env!("CARGO_MANIFEST_DIR"), "/modules/postgresql/scripts/read-old-rules.sh"));
    let rules = write(&["10.1.0.0/16", "2001:db8::/32", "::1/128"], "host app app @ scram-sha-256\n");
    let output = script.env("path", old.path()).env("rules", rules).output().expect("sh runs");
    crate::common::processes::CommandOutput::from(output).is(0, &write(&lost, "the rule `hostssl app app @`\n"), "");
}

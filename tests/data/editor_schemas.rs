//! The JSON Schemas for editors must accept correct files and refuse mistakes.
//!
//! The validator knows only the part of JSON Schema that suil prints; an unknown keyword fails the test.

mod editor_view;
mod json_schema;

use crate::common::sandbox::Sandbox;
use editor_view::seen;
use json_schema::faults;
use std::fs;
use std::path::{Path, PathBuf};
use suil_base::core::PlainValue;

const FILES: [&str; 4] = ["data", "common", "modules", "requires"];

#[track_caller]
fn schema(sandbox: &Sandbox, args: &[&str]) -> PlainValue {
    let left = sandbox.run(&[&["schema"], args].concat());
    assert_eq!((left.status, left.stderr.as_str()), (0, ""), "{args:?}");
    PlainValue::from_json(&left.stdout).expect("JSON")
}

/// Returns the mistakes that an editor finds in `text`.
fn wrong(schema: &PlainValue, text: &str) -> Vec<String> {
    faults(schema, &seen(text))
}

fn yaml_files(folder: &Path, found: &mut Vec<PathBuf>) {
    for entry in fs::read_dir(folder).expect("a folder") {
        let path = entry.expect("an entry").path();
        if path.is_dir() {
            yaml_files(&path, found);
        } else if path.extension().is_some_and(|end| end == "yaml") {
            found.push(path);
        }
    }
}

#[test]
fn every_file_of_the_example_is_accepted() {
    let sandbox = Sandbox::copy("data-example");
    let (data, common) = (schema(&sandbox, &[]), schema(&sandbox, &["--for", "common"]));
    let mut files = Vec::new();
    yaml_files(&sandbox.path().join("data"), &mut files);
    assert!(files.len() > 12, "{files:?}");
    // suil writes this file itself, so there is no schema for it.
    files.retain(|path| !path.ends_with("data/digest-key.yaml"));
    for path in files {
        let schema = if path.ends_with("data/common.yaml") { &common } else { &data };
        let text = fs::read_to_string(&path).expect("a file");
        assert_eq!(wrong(schema, &text), [""; 0], "{}", path.display());
    }
    let requires = schema(&sandbox, &["--for", "requires"]);
    assert_eq!(wrong(&requires, "requires: [nginx, motd]\n"), [""; 0]);
    assert_eq!(wrong(&requires, "requires: [ngnix]\n").len(), 1);
}

#[test]
fn what_suil_init_writes_is_accepted() {
    let sandbox = Sandbox::new();
    assert_eq!(sandbox.run(&["init", "."]).status, 0);
    for (file, path) in
        [("common", "data/common.yaml"), ("data", "data/roles/example.yaml"), ("data", "data/nodes/here.yaml")]
    {
        let text = fs::read_to_string(sandbox.path().join(path)).expect("a file");
        assert_eq!(wrong(&schema(&sandbox, &["--for", file]), &text), [""; 0], "{path}");
    }
}

#[test]
fn init_keeps_the_settings_of_a_user() {
    let sandbox = Sandbox::with(&[(".vscode/settings.json", "// mine\n{}\n")]);
    let output = sandbox.run(&["init", "."]).expect(0);

    assert!(output.stderr.contains("suil schema --editor vscode") && !output.stdout.contains(".vscode"), "{output:?}");
    assert_eq!(fs::read_to_string(sandbox.path().join(".vscode/settings.json")).expect("a file"), "// mine\n{}\n");
}

#[test]
fn validate_updates_the_schemas_only_if_an_editor_uses_them() {
    let sandbox = Sandbox::new();
    sandbox.run(&["init", "."]).expect(0);
    let remove = |folder: &str| fs::remove_dir_all(sandbox.path().join(folder)).expect("a folder");
    let validate = || {
        sandbox.run(&["validate"]).expect(0);
        fs::read_to_string(sandbox.path().join(".suil/schema/data.json")).ok()
    };

    sandbox.write("modules/kelp/code/main.star", "def resources(config):\n    return []\n");
    assert!(validate().expect("a schema").contains("\"kelp\""));

    remove(".suil");
    assert!(validate().is_some(), "a fresh clone has only the settings");

    remove(".suil");
    sandbox.write("elsewhere/mine", "");
    std::os::unix::fs::symlink("elsewhere", sandbox.path().join(".suil")).expect("a link");
    assert!(validate().is_none());

    remove(".suil");
    remove(".vscode");
    assert!(validate().is_none());
}

#[test]
fn stock_data_is_accepted() {
    let data = schema(&Sandbox::copy("data-example"), &[]);
    let mut files = Vec::new();
    let modules = Path::new(env!("CARGO_MANIFEST_DIR")).join("modules");
    for entry in fs::read_dir(modules).expect("modules") {
        let folder = entry.expect("an entry").path().join("data");
        if folder.is_dir() {
            yaml_files(&folder, &mut files);
        }
    }
    assert!(files.len() > 5, "{files:?}");
    for path in files {
        assert_eq!(wrong(&data, &fs::read_to_string(&path).expect("a file")), [""; 0], "{}", path.display());
    }
}

/// Tests every form that a tag, a lookup and a secret may have.
#[test]
fn tags_lookups_and_secrets_may_stand_where_a_value_stands() {
    let data = schema(&Sandbox::copy("data-example"), &[]);
    for line in [
        "modules: !append [time]",
        "modules: !delete [time]",
        "deployment: {ssh_port: !replace 2222, ssh_options: [Compression=yes], ssh_persist: no, sudo: doas}",
        "deployment: {ssh_options: {Compression: yes}, exec: [docker, exec], ssh_key: !ENC[YWdl], transport: !delete }",
        "nginx: !delete",
        "nginx: !replace {workers: 4}",
        "nginx: {connections: !replace 2048, max_body: 1.10, user: !delete }",
        "nginx: {sites: !delete [www.example.com]}",
        "nginx: {sites: !merge [{name: a, key: !ENC[YWdl]}, {name: b, key: '!ENC[YWdl]'}]}",
        "packages: {install: [vim, !LOOKUP {field: a.b}]}",
        "packages: {install: !LOOKUP {field: a.b, from: facts, required: no, ip: v4, self: exclude}}",
        "packages: {versions: !delete [vim], names: !delete , remove: !replace []}",
        "ssh: {root_login: no, password_login: !replace yes, port: [22]}",
        "status: {token: !ENC[YWdl]}",
    ] {
        assert_eq!(wrong(&data, &format!("{line}\n")), [""; 0], "{line}");
    }
}

#[test]
fn a_slip_is_found_at_its_key() {
    let sandbox = Sandbox::copy("data-example");
    let data = schema(&sandbox, &[]);
    for (line, at) in [
        ("ngnix: {}", "ngnix"),
        ("modules: [ngnix]", "modules"),
        ("deployment: {ssh_prot: 1}", "deployment.ssh_prot"),
        ("deployment: {transport: opensh}", "deployment.transport"),
        ("deployment: {ssh_port: 70000}", "deployment.ssh_port"),
        ("nginx: {wrokers: 4}", "nginx.wrokers"),
        ("nginx: {connections: 3}", "nginx.connections"),
        ("nginx: {connections: many}", "nginx.connections"),
        ("nginx: [{}]", "nginx.0"),
        ("nginx: {sites: [{name: a, rooot: /x}]}", "nginx.sites"),
        ("packages: {install: vim}", "packages.install"),
        ("packages: {install: !LOOKUP {nodes: x}}", "packages.install"),
        ("ssh: {root_login: maybe}", "ssh.root_login"),
        ("ssh: {password_login: maybe}", "ssh.password_login"),
        ("status: {token: in the open}", "status.token"),
        ("resources: {package a: {ensure: installed}}", "resources.package a.ensure"),
        ("resources: {package a: {allow: [all]}}", "resources.package a.allow.0"),
        ("hierarchy: []", "hierarchy"),
    ] {
        // suil itself refuses this when it loads the file, so no schema is needed.
        let text = line.replace("!LOOKUP {nodes: x}", "{nodes: x}");
        assert_eq!(wrong(&data, &format!("{text}\n")), [at], "{line}");
    }
    let common = schema(&sandbox, &["--for", "common"]);
    assert_eq!(wrong(&common, "hierarchy: [a]\ndeploymnet: {}\n"), ["deploymnet"]);
    assert_eq!(wrong(&common, "recipients: age1\n"), [""; 0], "the hierarchy has a default");
    assert_eq!(wrong(&common, "hierarchy: [a]\nruns: {kepe: 3}\nbefore_batch: {rnu: x}\n").len(), 2);
    let sound =
        "hierarchy: [a]\nruns: {keep: all, days: 30}\nbefore_batch: {run: [a, 1], timeout: 20m}\nafter_batch: no\n";
    assert_eq!(wrong(&common, sound), [""; 0]);
    assert_eq!(wrong(&common, "hierarchy: [a]\nrecipients: [age1, {name: anna, key: age1}]\n"), [""; 0]);
    assert!(!wrong(&common, "hierarchy: [a]\nrecipients: [{name: anna}]\n").is_empty(), "it has no key");
    let modules = schema(&sandbox, &["--for", "modules"]);
    let sound = "repos:\n  - {repo: local, modules: [a]}\n  - {repo: 'https://x', modules: {a: '1', b: {version: 2, sha256: c}}}\n";
    assert_eq!(wrong(&modules, sound), [""; 0]);
    assert_eq!(wrong(&modules, "repos: [{rpeo: x, modules: [a]}]\n"), ["repos.0.repo", "repos.0.rpeo"]);
}

/// Compares the schemas with the list of keys in suil's own messages.
#[test]
fn every_key_that_suil_reads_is_in_a_schema() {
    for (path, key, file) in [
        ("data/common.yaml", "nothing: x\n", "common"),
        ("modules.yaml", "nothing: x\nrepos: []\n", "modules"),
        ("modules.yaml", "repos: [{nothing: x}]\n", "modules"),
        ("data/nodes/web-01.example.com.yaml", "deployment: {nothing: x}\n", "data"),
    ] {
        let sandbox = Sandbox::copy("data-example");
        let text = fs::read_to_string(sandbox.path().join(path)).unwrap_or_default();
        sandbox.write(path, &format!("{text}{key}"));
        let told = sandbox.run(&["validate"]).stderr;
        let schema = schema(&Sandbox::copy("data-example"), &["--for", file]).to_json();
        let line =
            told.lines().find(|line| line.contains("expected one of `")).unwrap_or_else(|| panic!("{path}: {told}"));
        let known: Vec<&str> = line.split('`').skip(1).step_by(2).collect();
        assert!(!known.is_empty(), "{told}");
        for known in known {
            assert!(schema.contains(&format!("\"{known}\": {{")), "{path}: {known}");
        }
    }
}

/// Tests the texts that a user sees while typing.
#[test]
fn schemas_carry_words_and_defaults_and_close_every_mapping() {
    let sandbox = Sandbox::copy("data-example");
    for file in FILES {
        let schema = schema(&sandbox, &["--for", file]);
        assert_eq!(
            schema.get("$schema").and_then(PlainValue::as_str),
            Some("https://json-schema.org/draft/2020-12/schema")
        );
        assert!(schema.get("title").and_then(PlainValue::as_str).is_some_and(|title| title.contains("suil")), "{file}");
        assert_eq!(schema.get("additionalProperties"), Some(&PlainValue::from(false)), "{file}");
    }
    let data = schema(&sandbox, &[]);
    let at = |path: &[&str]| data.get_path(path).cloned().unwrap_or_else(|| panic!("{path:?}"));
    let workers = ["properties", "nginx", "properties", "workers"];
    assert_eq!(at(&[&workers[..], &["default"]].concat()), PlainValue::from("auto"));
    assert!(
        at(&[&workers[..], &["description"]].concat()).as_str().is_some_and(|doc| doc.contains("worker processes"))
    );
    let nginx = schema(&sandbox, &["nginx"]);
    assert_eq!(nginx.get("additionalProperties"), Some(&PlainValue::from(false)));
    assert_eq!(nginx.get_path(&["properties", "workers", "default"]), Some(&PlainValue::from("auto")));
    open(&data, &mut Vec::new());
}

/// Fails at a mapping with known keys that also accepts unknown ones.
fn open(schema: &PlainValue, path: &mut Vec<String>) {
    if schema.get("properties").is_some() && schema.get("type").is_some() {
        assert_eq!(schema.get("additionalProperties"), Some(&PlainValue::from(false)), "{path:?}");
    }
    let members = schema.as_map().into_iter().flatten().map(|(key, value)| (key.clone(), value));
    let items = schema.as_list().into_iter().flatten().enumerate().map(|(n, value)| (n.to_string(), value));
    for (key, value) in members.chain(items) {
        path.push(key);
        open(value, path);
        path.pop();
    }
}

#[test]
fn every_editor_is_told_of_every_tag_and_every_schema() {
    let sandbox = Sandbox::copy("data-example");
    let unknown = sandbox.run(&["schema", "--editor", "vscode"]);
    let settings = PlainValue::from_json(&unknown.stdout).expect("JSON");
    let tags = settings.get("yaml.customTags").and_then(PlainValue::as_list).expect("tags").to_vec();
    // Compares the schemas with the list of tags in suil's own messages.
    sandbox.write("data/nodes/web-01.example.com.yaml", "role: web\nmotd: !replcae x\n");
    let told = sandbox.run(&["validate"]).stderr;
    let known: Vec<&str> = told.split('`').filter(|word| word.starts_with('!') && *word != "!replcae").collect();
    assert!(known.len() >= 6, "{told}");
    for tag in known {
        let tag = tag.trim_end_matches("[…]");
        assert!(tags.iter().any(|t| t.as_str().is_some_and(|t| t.starts_with(&format!("{tag} ")))), "{tag}");
    }
    let sandbox = Sandbox::copy("data-example");
    let written = sandbox.run(&["schema", "--write"]);
    let paths: Vec<&str> = written.stdout.lines().collect();
    let named: Vec<&str> = settings
        .get("yaml.schemas")
        .and_then(PlainValue::as_map)
        .expect("schemas")
        .keys()
        .map(|k| k.as_str())
        .collect();
    assert_eq!(paths, named);
    for (path, file) in paths.iter().zip(FILES) {
        let text = fs::read_to_string(sandbox.path().join(path)).expect("a schema");
        assert_eq!(PlainValue::from_json(&text).expect("JSON"), schema(&sandbox, &["--for", file]));
    }
    for editor in ["neovim", "helix"] {
        let text = sandbox.run(&["schema", "--editor", editor]).stdout;
        for words in paths.iter().copied().chain(["!merge mapping", "!ENC sequence", "data/nodes/*.yaml"]) {
            assert!(text.contains(&format!("\"{words}\"")), "{editor}: {words}: {text}");
        }
    }
}

#[test]
fn the_check_itself_finds_faults() {
    let schema = PlainValue::from_json(
        r##"{"type": "object", "properties": {"a": {"type": ["integer", "string"], "minimum": 2, "pattern": "^x"},
        "b": {"$ref": "#/$defs/c"}}, "additionalProperties": false, "required": ["a"], "$defs": {"c": {"enum": [1]}}}"##,
    )
    .expect("JSON");
    assert_eq!(wrong(&schema, "a: 2\nb: 1\n"), [""; 0]);
    assert_eq!(wrong(&schema, "a: xy\n"), [""; 0]);
    assert_eq!(wrong(&schema, "b: 1\n"), ["a"]);
    assert_eq!(wrong(&schema, "a: 1\nb: 2\nc: 3\n"), ["a", "b", "c"]);
    assert_eq!(wrong(&schema, "a: no\n"), ["a"], "an editor reads YAML 1.2: it is a text");
}

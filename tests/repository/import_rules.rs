//! Checks which modules may import which inside a crate. The compiler checks the imports between crates.

use std::collections::BTreeSet;
use std::fs;
use std::path::{Path, PathBuf};

/// A top-level module, and the modules that it may import.
type Room = (&'static str, &'static [&'static str]);

const RESOURCE: &str = "crates/hosts/src/resource";

/// The source folder of each crate with its top-level modules. A module comes after those that it imports.
const CRATES: &[(&str, &[Room])] = &[
    (
        "crates/base/src",
        &[("core", &[]), ("git", &["core"]), ("http", &["core"]), ("data", &["core"]), ("template", &["core"])],
    ),
    (
        "crates/hosts/src",
        &[
            ("edition_line", &[]),
            ("rules", &[]),
            ("built_in_files", &[]),
            ("library", &["built_in_files"]),
            ("catalogue", &["edition_line", "rules", "library"]),
            ("install", &["library", "catalogue"]),
            ("resource", &["rules"]),
            ("module", &["edition_line", "resource"]),
            ("node", &["built_in_files", "resource"]),
            ("plan", &["rules", "library", "catalogue", "resource", "module"]),
            ("module_test", &["edition_line", "catalogue", "resource", "module", "plan"]),
            ("run", &["rules", "built_in_files", "catalogue", "node", "plan"]),
        ],
    ),
    (
        RESOURCE,
        &[
            ("shared", &[]),
            ("storage", &["shared"]),
            ("commands", &["shared"]),
            ("databases", &["shared"]),
            ("machine", &["shared"]),
            ("files", &["shared", "storage"]),
            ("fetch", &["shared", "storage", "commands", "files"]),
            ("links", &["shared", "fetch"]),
            ("services", &["shared", "files", "fetch"]),
            ("accounts", &["shared", "storage", "files", "services"]),
            ("packages", &["shared", "files", "fetch", "services"]),
            ("selinux", &["shared", "packages"]),
            (
                "kinds",
                &[
                    "shared",
                    "storage",
                    "commands",
                    "databases",
                    "machine",
                    "files",
                    "accounts",
                    "fetch",
                    "links",
                    "services",
                    "packages",
                    "selinux",
                ],
            ),
            ("absent_facts", &["shared", "packages"]),
            ("compare", &["shared", "packages", "files", "machine", "accounts"]),
            ("merge_declarations", &["shared"]),
            ("removal", &["shared", "kinds"]),
            ("used_resources", &["shared", "databases", "files", "accounts", "fetch", "services", "packages"]),
            ("yaml_wording", &["kinds"]),
            ("tests", &["shared", "files", "compare"]),
        ],
    ),
    (
        "crates/hosts/src/run",
        &[
            ("apply_flags", &[]),
            ("node_outcome", &[]),
            ("observer", &["node_outcome"]),
            ("rounds", &["node_outcome"]),
            ("record", &["node_outcome", "observer"]),
            ("for_each_node", &["observer"]),
            ("layer_runner", &["observer", "rounds"]),
            ("read", &["node_outcome", "observer", "record", "for_each_node", "layer_runner"]),
            ("history", &["record", "for_each_node", "read"]),
            ("node", &["node_outcome", "observer", "record", "for_each_node", "layer_runner", "read", "history"]),
            ("planning", &["node_outcome", "observer", "rounds", "record", "layer_runner", "read", "history", "node"]),
            ("witnesses", &["node"]),
            ("status_reader", &["read", "history", "node"]),
            ("apply", &["node_outcome", "observer", "node", "planning", "witnesses"]),
            ("command", &["node_outcome", "observer", "for_each_node", "read", "history", "node", "planning"]),
            (
                "driver",
                &[
                    "rounds",
                    "record",
                    "for_each_node",
                    "layer_runner",
                    "read",
                    "history",
                    "planning",
                    "command",
                    "status_reader",
                ],
            ),
        ],
    ),
    (
        "crates/import/src",
        &[
            ("layer_text", &[]),
            ("untaken", &[]),
            ("adopt", &["layer_text", "untaken"]),
            ("ansible", &["layer_text", "untaken"]),
        ],
    ),
    (
        "crates/terraform/src",
        &[
            ("hcl", &[]),
            ("driver", &[]),
            ("store", &[]),
            ("layer", &["hcl", "driver"]),
            ("graph", &["hcl", "driver", "store", "layer"]),
            ("stacks", &["hcl", "driver", "store", "layer", "graph"]),
            ("surgery", &["driver", "layer"]),
            ("versions", &["layer", "graph"]),
        ],
    ),
    (
        "src",
        &[
            ("ui", &[]),
            ("project", &["ui"]),
            ("commands", &["project", "ui"]),
            ("job", &["commands", "project", "ui"]),
            ("serve", &["commands", "project", "ui"]),
            ("cli", &["commands", "project", "job", "serve", "ui"]),
            ("embedded_folders", &[]),
        ],
    ),
    (
        "src/commands",
        &[
            ("confirm_apply", &[]),
            ("editor", &[]),
            ("ignored_patterns", &[]),
            ("pager", &[]),
            ("private_folder", &[]),
            ("read_stdin", &[]),
            ("secret_update", &[]),
            ("hosts", &["confirm_apply", "pager"]),
            (
                "infra",
                &[
                    "confirm_apply",
                    "editor",
                    "ignored_patterns",
                    "pager",
                    "private_folder",
                    "read_stdin",
                    "secret_update",
                ],
            ),
            ("modules", &[]),
            ("secrets", &["editor", "private_folder", "read_stdin", "secret_update"]),
            ("workspace", &["ignored_patterns"]),
        ],
    ),
    (
        "crates/github/src",
        &[
            ("http", &[]),
            ("api", &[]),
            ("job", &[]),
            ("store", &["api", "job"]),
            ("pull", &["api", "store"]),
            ("work", &["api", "job", "store", "pull"]),
            ("actions", &["api", "job", "store", "pull", "work"]),
            ("server", &["http", "api", "job", "store", "pull", "work"]),
        ],
    ),
];

fn root() -> &'static Path {
    Path::new(env!("CARGO_MANIFEST_DIR"))
}

/// Returns every Rust file below `folder`.
fn files(folder: &Path) -> Vec<PathBuf> {
    let mut found = Vec::new();
    for entry in fs::read_dir(folder).expect("a folder") {
        let path = entry.expect("an entry").path();
        match path.is_dir() {
            true => found.extend(files(&path)),
            false if path.extension().is_some_and(|e| e == "rs") => found.push(path),
            false => {}
        }
    }
    found.sort();
    found
}

/// Returns the top-level modules that a source text names: `crate::data::…`, and `crate::{data::…, ui}`.
fn imports(text: &str) -> BTreeSet<String> {
    let code: String =
        text.lines().map(|line| line.split("//").next().unwrap_or_default()).collect::<Vec<_>>().join("\n");
    let word = |text: &str| text.chars().take_while(|c| c.is_alphanumeric() || *c == '_').collect::<String>();
    let mut found = BTreeSet::new();
    for rest in code.split("crate::").skip(1) {
        let Some(group) = rest.strip_prefix('{') else {
            found.insert(word(rest));
            continue;
        };
        let mut depth = 0;
        let end = group.find(|c| {
            depth += match c {
                '{' => 1,
                '}' => -1,
                _ => 0,
            };
            depth < 0
        });
        let mut depth = 0;
        let parts = group[..end.expect("a closed brace")].split(|c| {
            depth += match c {
                '{' => 1,
                '}' => -1,
                _ => 0,
            };
            c == ',' && depth == 0
        });
        found.extend(parts.map(|part| word(part.trim())).filter(|w| !w.is_empty()));
    }
    found
}

#[test]
fn no_room_imports_what_the_table_forbids() {
    let mut wrong = Vec::new();
    for (source, rooms) in CRATES {
        let known = |name: &str| rooms.iter().any(|(room, _)| *room == name);
        for (room, allowed) in *rooms {
            for file in files(&root().join(source)).iter().filter(|file| room_of(file, source) == *room) {
                let text = fs::read_to_string(file).expect("a source file");
                let text = if *source == RESOURCE { remove_unit_tests(&text).to_owned() } else { text };
                // Paths within a folder of a crate are read as if that folder were the crate.
                let text = match source.split_once("src/") {
                    Some((_, folder)) => {
                        text.replace("crate::", "outer::").replace(&format!("outer::{folder}::"), "crate::")
                    }
                    None => text,
                };
                let forbidden = |name: &&String| *name != room && known(name) && !allowed.contains(&name.as_str());
                for name in imports(&text).iter().filter(forbidden) {
                    wrong.push(format!("{} imports {name}, but {room} may import only {allowed:?}", file.display()));
                }
            }
        }
    }
    assert!(wrong.is_empty(), "{}", wrong.join("\n"));
}

/// The unit tests at the end of a file may plan with resources of any kind.
fn remove_unit_tests(text: &str) -> &str {
    text.split_once("#[cfg(test)]\nmod tests {").map_or(text, |(code, _)| code)
}

#[test]
fn the_table_has_no_circle() {
    for (source, rooms) in CRATES {
        for (position, (room, allowed)) in rooms.iter().enumerate() {
            for name in *allowed {
                let is_earlier = rooms[..position].iter().any(|(earlier, _)| earlier == name);
                assert!(is_earlier, "{room} of {source} may import {name}, which does not come before it");
            }
        }
    }
}

/// Returns the imports of a file in `resource/` that name no room, so that the table cannot judge them. The file is `depth` modules below
/// its room.
fn list_hidden_imports(text: &str, depth: usize) -> Vec<String> {
    let (_, rooms) = CRATES.iter().find(|(source, _)| *source == RESOURCE).expect("a table");
    let text = remove_unit_tests(text).replace('*', "glob");

    let within = text.replace("crate::", "outer::").replace("outer::resource::", "crate::");
    let mut hidden = Vec::from_iter(imports(&within));
    hidden.retain(|name| rooms.iter().all(|(room, _)| room != name));

    if imports(&text.replace("crate::resource::", "")).contains("resource") {
        hidden.push("resource".to_owned());
    }
    if text.contains(&"super::".repeat(depth + 1)) {
        hidden.push("super".to_owned());
    }
    hidden
}

#[test]
fn the_rooms_of_resource_import_each_other_by_name() {
    let folder = root().join(RESOURCE);
    let mut wrong = Vec::new();
    for file in files(&folder).iter().filter(|file| room_of(file, RESOURCE) != "mod") {
        let below = file.strip_prefix(&folder).expect("a file of the folder");
        let depth = below.components().count() - 1 - usize::from(below.ends_with("mod.rs"));
        for name in list_hidden_imports(&fs::read_to_string(file).expect("a source file"), depth) {
            wrong.push(format!("{} imports `{name}`; write `crate::resource::ROOM::…`", file.display()));
        }
    }
    assert!(wrong.is_empty(), "{}", wrong.join("\n"));
}

#[test]
fn a_planted_import_without_a_room_is_seen() {
    for (text, hidden) in [
        ("use crate::resource::shared::*; use super::file;", ""),
        ("use crate::resource::*;", "glob"),
        ("use crate::resource::{files::file, is_mount};", "is_mount"),
        ("use crate::{impl_declared, resource::files};", "resource"),
        ("use super::super::files;", "super"),
    ] {
        assert_eq!(list_hidden_imports(text, 1).join(" "), hidden, "{text}");
    }
}

#[test]
fn every_room_is_in_the_table() {
    for (source, rooms) in CRATES {
        for file in files(&root().join(source)) {
            let name = room_of(&file, source);
            let known =
                ["droch-shuil", "lib", "main", "mod"].contains(&&*name) || rooms.iter().any(|(room, _)| *room == name);
            assert!(known, "{} belongs to no room of {source}", file.display());
        }
    }
}

/// Returns the name of the first folder or file below a crate's `src`.
fn room_of(file: &Path, source: &str) -> String {
    let below = file.strip_prefix(root().join(source)).expect("a file of the crate");
    let first = below.components().next().expect("a name").as_os_str().to_string_lossy();
    first.trim_end_matches(".rs").to_owned()
}

#[test]
fn a_planted_fault_is_seen() {
    let text = "use crate::core::{Place, Problem};\nuse crate::{data::{Map, Value}, ui};\n// crate::cli is only named\nfn f() { crate::run::x() }";
    assert_eq!(imports(text), ["core", "data", "run", "ui"].map(str::to_owned).into());
}

#[test]
fn only_the_store_of_github_names_its_tables() {
    let sources = ["src", "crates/github/src"].into_iter().flat_map(|folder| files(&root().join(folder)));
    let outside = sources.filter(|file| !file.starts_with(root().join("crates/github/src/store")));
    let found: Vec<PathBuf> =
        outside.filter(|file| fs::read_to_string(file).expect("a file").contains("suil.server_")).collect();
    assert_eq!(found, Vec::<PathBuf>::new());
}

/// The engine knows kinds only by the rules that they declare.
#[test]
fn plans_and_runs_compare_no_kind_with_a_text() {
    let mut found = Vec::new();
    for path in ["plan", "run"].iter().flat_map(|folder| files(&root().join("crates/hosts/src").join(folder))) {
        let name = path.file_name().expect("a name").to_string_lossy();
        // The first format of saved plans is a fixed text.
        if name.ends_with("test.rs")
            || path.parent().is_some_and(|folder| folder.ends_with("tests"))
            || name == "tests.rs"
        {
            continue;
        }
        let text = fs::read_to_string(&path).expect("a file");
        for line in text.split("#[cfg(test)]").next().unwrap_or_default().lines() {
            let names = |kind: &&str| {
                let forms = [
                    format!("== \"{kind}\""),
                    format!("!= \"{kind}\""),
                    format!("\"{kind}\" =>"),
                    format!("\"{kind} \""),
                ];
                forms.iter().any(|form| line.contains(form))
            };
            let matches_kind = line.contains("match ") && line.contains(".kind() {") && !line.contains("error");
            if matches_kind || suil_hosts::resource::KINDS.iter().any(names) {
                found.push(format!("{name}: {line}"));
            }
        }
    }
    assert_eq!(found, Vec::<String>::new());
}

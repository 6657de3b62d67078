//! The JSON and YAML output of every command, compared with `json-keys.md`, and every exit code.
//!
//! These fail: a key that occurs and is not listed there, a listed key that never occurs, a command without a section
//! there, and a command that is never run here. `BLESS=1 .ci/long only cli::json_keys` adds the rows of new keys to
//! the list. It removes none: users rely on every key.

mod command_examples;
mod comparison_examples;
mod exit_codes;
mod stack_run_examples;

use crate::common::key_tables::{self, KeyPath, KeyTables, key_paths};
use clap::{Command, CommandFactory};
use command_examples::{CommandExample, run_examples};
use std::collections::{BTreeMap, BTreeSet};
use suil_base::core::PlainValue;

/// Returns every command that can run without a subcommand: `apply`, `runs`, `runs show`, …
fn commands(command: &Command, above: &str) -> Vec<String> {
    let below = command.get_subcommands().filter(|below| below.get_name() != "help");
    below
        .flat_map(|below| {
            let name = format!("{above} {}", below.get_name()).trim().to_owned();
            let alone = (!below.is_subcommand_required_set()).then(|| name.clone());
            alone.into_iter().chain(commands(below, &name)).collect::<Vec<_>>()
        })
        .collect()
}

mod with_terraform {
    use super::*;

    /// One test makes both checks, because the examples take minutes and, as root, lock this machine.
    #[test]
    #[ignore = "needs Terraform"]
    fn the_results_of_all_commands_are_documented() {
        let examples = run_examples();
        what_occurs_is_documented_and_what_is_documented_occurs(&examples);
        every_command_has_a_documented_shape_and_is_run_here(&examples);
    }

    fn every_command_has_a_documented_shape_and_is_run_here(examples: &[CommandExample]) {
        let tables = KeyTables::read();
        let mut cli = suil::cli::Cli::command();
        cli.build();
        let all = commands(&cli, "");
        assert!(all.len() > 15, "{all:?}");
        assert_eq!(tables.repeated(), [""; 0], "each section, and each key in it, is listed once");
        let documented = tables.commands();
        let run: BTreeSet<String> = examples.iter().map(|example| example.command(&all)).collect();
        let mut wrong = Vec::new();
        for command in &all {
            match (tables.shapeless.contains(command), documented.contains(command), run.contains(command)) {
                (true, false, _) | (false, true, true) => {}
                (true, true, _) => {
                    wrong.push(format!("`suil {command}` has keys, and is listed as a command without a result"))
                }
                (false, false, _) => wrong.push(format!("`suil {command}` has no section in json-keys.md")),
                (false, true, false) => wrong.push(format!("`suil {command}` is never run here")),
            }
        }
        for command in tables.shapeless.iter().chain(&documented).filter(|command| !all.contains(command)) {
            wrong.push(format!("json-keys.md has a section of `suil {command}`, which is not a command"));
        }
        assert!(wrong.is_empty(), "{}", wrong.join("\n"));
    }

    fn what_occurs_is_documented_and_what_is_documented_occurs(examples: &[CommandExample]) {
        let mut found: BTreeMap<&str, BTreeSet<KeyPath>> = BTreeMap::new();
        let mut wrong = Vec::new();
        for example in examples {
            if let [json, yaml] = example.values.as_slice()
                && example.same
                && json != yaml
            {
                wrong.push(format!(
                    "{}: JSON and YAML differ\n{}\n{}",
                    example.title(),
                    json.to_json(),
                    yaml.to_json()
                ));
            }
            for value in &example.values {
                if example.result {
                    let keys: Vec<&str> = value.as_map().into_iter().flatten().map(|(key, _)| key.as_str()).collect();
                    if value.get("version") != Some(&PlainValue::Int(1)) || keys.first() != Some(&"version") {
                        wrong.push(format!("{}: no `version: 1` stands first", example.title()));
                    }
                    if value.get("problems").and_then(PlainValue::as_list).is_none() {
                        wrong.push(format!("{}: no list of `problems`", example.title()));
                    }
                }
                found.entry(example.section.as_str()).or_default().extend(key_paths(value));
            }
        }
        if std::env::var_os("BLESS").is_some() {
            let text = std::fs::read_to_string(key_tables::RECORDED).expect(key_tables::RECORDED);
            std::fs::write(key_tables::RECORDED, add_new_keys(text, &found)).expect(key_tables::RECORDED);
        }
        let tables = KeyTables::read();
        let mut common = BTreeSet::new();
        for (section, found) in &found {
            common.extend(found.iter().cloned());
            let Some(shape) = tables.shape(section) else {
                let keys: Vec<String> = found.iter().map(ToString::to_string).collect();
                wrong.push(format!("json-keys.md has no section {section}, of {}", keys.join(", ")));
                continue;
            };
            for path in found {
                if !shape.iter().chain(&tables.common).any(|key| key.covers(path)) {
                    wrong.push(format!("{section}: `{path}` occurs and is not in json-keys.md"));
                }
            }
            for key in shape.iter().filter(|key| !found.iter().any(|path| key.is(path))) {
                wrong.push(format!("{section}: `{key}` is in json-keys.md and never occurs"));
            }
        }
        for key in tables.common.iter().filter(|key| !common.iter().any(|path| key.is(path))) {
            wrong.push(format!("`{key}` of every result never occurs"));
        }
        for section in tables.sections().filter(|section| !found.contains_key(section)) {
            wrong.push(format!("json-keys.md: section {section} is of nothing that is run here"));
        }
        wrong.dedup();
        assert!(wrong.is_empty(), "{} faults\n{}", wrong.len(), wrong.join("\n"));
    }
}

/// Returns the text of `json-keys.md` with a row for each key of `found` that it does not have.
fn add_new_keys(mut text: String, found: &BTreeMap<&str, BTreeSet<KeyPath>>) -> String {
    for (section, found) in found {
        let tables = KeyTables::parse(&text);
        let keys = || tables.shape(section).unwrap_or_default().iter().chain(&tables.common);
        let new: Vec<&KeyPath> = found.iter().filter(|path| !keys().any(|key| key.covers(path))).collect();
        for path in new.iter().filter(|path| !new.iter().any(|other| path.is_above(other))) {
            text = key_tables::add_row(&text, section, path);
        }
    }
    text
}

#[test]
fn a_planted_fault_is_seen() {
    let tables = KeyTables::parse(
        "# x\n\n## Every result\n\n| key | value |\n| --- | --- |\n| `version` | 1 |\n\n## `suil a`, `suil b --c`\n\n\
         | key | value |\n| --- | --- |\n| `list[].name` | x |\n| `by.NODE.open.*` | y |\n\n\
         ## Without a result\n\n- `suil d`: z\n",
    );
    assert_eq!(tables.commands(), ["a", "b"].map(str::to_owned).into());
    assert_eq!(tables.shapeless, ["d"].map(str::to_owned).into());
    let shape = tables.shape("`suil a`, `suil b --c`").expect("a shape");
    let value =
        PlainValue::from_json(r#"{"list": [{"name": 1, "nmae": 2}], "by": {"n.x": {"open": {"a": {"b": 1}}}}}"#);
    let found = key_paths(&value.expect("JSON"));
    let left: Vec<String> =
        found.iter().filter(|path| !shape.iter().any(|key| key.covers(path))).map(ToString::to_string).collect();
    assert_eq!(left, ["list[].nmae"]);
    assert!(shape.iter().all(|key| found.iter().any(|path| key.is(path))));
    let twice = "## `suil a`\n\n| `b` | |\n| `b` | |\n\n## `suil a`\n";
    assert_eq!(KeyTables::parse(&format!("\n{twice}")).repeated(), ["`suil a`: `b`", "`suil a`"]);
    let none = key_paths(&PlainValue::from_json(r#"{"list": []}"#).expect("JSON"));
    assert_eq!(shape.iter().filter(|key| none.iter().any(|path| key.is(path))).count(), 0);
}

#[test]
fn new_keys_are_added_beside_their_neighbours_and_none_is_removed() {
    let before = "# x\n\n## Every result\n\n| key | meaning |\n| --- | --- |\n| `version` | 1 |\n\n\
                  ## `suil a`\n\n| key | meaning |\n| --- | --- |\n| `list[].name` | x |\n| `gone` | y |\n\n## `suil b`\n";
    let value = |text| key_paths(&PlainValue::from_json(text).expect("JSON"));
    let found = BTreeMap::from([
        ("`suil a`", value(r#"{"version": 1, "list": [{"name": 1, "size": {"x": 1}}], "more": []}"#)),
        ("`suil c`", value(r#"{"c": 1}"#)),
    ]);
    let after = add_new_keys(before.to_owned(), &found);
    let wanted = before
        .replace("| `list[].name` | x |\n", "| `list[].name` | x |\n| `list[].size.x` | |\n")
        .replace("| `gone` | y |\n", "| `gone` | y |\n| `more` | |\n");
    assert_eq!(after, wanted + "\n## `suil c`\n\n| key | meaning |\n| --- | --- |\n| `c` | |\n");
    assert_eq!(add_new_keys(after.clone(), &found), after);
}

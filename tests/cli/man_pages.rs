//! Tests the manual pages that `suil man` writes.

use crate::common::{key_tables::KeyTables, sandbox::Sandbox};
use clap::{Command, CommandFactory};
use std::fs;

/// Returns the names of all pages: `suil`, `suil-apply`, …
fn names(command: &Command, above: &str) -> Vec<String> {
    let name = if above.is_empty() { "suil".to_owned() } else { format!("{above}-{}", command.get_name()) };
    let below = command.get_subcommands().filter(|below| !below.is_hide_set());
    let below: Vec<String> = below.flat_map(|below| names(below, &name)).collect();
    std::iter::once(name).chain(below).collect()
}

#[test]
fn every_command_has_a_page_with_all_sections() {
    let sandbox = Sandbox::new();
    let left = sandbox.run(&["man", "pages"]);
    assert_eq!((left.status, left.stderr.as_str()), (0, ""));
    let names = names(&suil::cli::Cli::command(), "");
    assert!(names.len() > 12, "{names:?}");
    assert_eq!(left.stdout.lines().count(), names.len());
    for name in &names {
        let page = fs::read_to_string(sandbox.path().join(format!("pages/{name}.1"))).expect(name);
        let title = format!(".TH \"{}\" 1 \"\" \"suil {}\" \"suil\"\n", name.to_uppercase(), env!("CARGO_PKG_VERSION"));
        assert!(page.starts_with(&title), "{page}");
        for section in
            ["NAME", "SYNOPSIS", "DESCRIPTION", "OPTIONS", "\"EXIT STATUS\"", "FILES", "ENVIRONMENT", "\"SEE ALSO\""]
        {
            assert_eq!(page.matches(&format!(".SH {section}\n")).count(), 1, "{section} of {name}");
        }
        let synopsis = page.lines().skip_while(|line| *line != ".SH SYNOPSIS").nth(1).expect("a synopsis");
        assert!(
            synopsis.replace("\\-", " ").starts_with(&format!("\\fB{}\\fR", name.replace('-', " "))),
            "{name}: {synopsis}"
        );
        assert!(!page.contains("Exit codes"), "they stand in a section of their own");
    }
}

#[test]
fn without_a_folder_the_page_of_suil_is_printed() {
    let sandbox = Sandbox::new();
    let page = sandbox.run(&["man"]);
    sandbox.run(&["man", "pages"]);
    page.is(0, &fs::read_to_string(sandbox.path().join("pages/suil.1")).expect("a page"), "");
    assert!(page.stdout.contains("\n.SH SUBCOMMANDS\n"), "{}", page.stdout);
}

#[test]
fn help_and_manual_list_the_same_exit_codes() {
    let sandbox = Sandbox::new();
    let help = sandbox.run(&["--help"]).stdout;
    let page = sandbox.run(&["man"]).stdout;
    for code in [0, 1, 2, 3, 64, 130] {
        let line = help.lines().find_map(|line| line.strip_prefix(&format!("  {code:>3}  "))).expect("an exit code");
        assert!(page.contains(&format!("\\fB{code}\\fR\n{line}\n")), "{code}: {page}");
    }
}

#[test]
fn each_key_of_a_result_is_on_the_page_of_its_command() {
    let sandbox = Sandbox::new();
    sandbox.run(&["man", "pages"]);
    let names = names(&suil::cli::Cli::command(), "");
    let read = |name: &String| fs::read_to_string(sandbox.path().join(format!("pages/{name}.1"))).expect(name);
    let pages: Vec<(String, String)> = names.iter().map(|name| (name.replace('-', " "), read(name))).collect();
    let tables = KeyTables::read();
    for title in tables.sections() {
        let heading = title.replace('`', "");
        let quote = if heading.contains(' ') { "\"" } else { "" };
        let heading = format!("\n.SS {quote}{heading}{quote}\n");
        let sections = pages.iter().filter_map(|(name, page)| Some((name, page.split_once(&heading)?.1)));
        let sections: Vec<(&String, &str)> = sections.collect();
        let commands = title.split(", ").map(|name| name.trim_matches('`'));
        let commands: Vec<&str> = commands.filter(|name| name.starts_with("suil ")).collect();
        assert_eq!(sections.len(), commands.len().max(1), "{title} is on these pages: {sections:?}");
        for (name, section) in sections {
            assert!(
                commands.is_empty()
                    || commands.iter().any(|command| command.replace('-', " ").starts_with(name.as_str())),
                "{title}"
            );
            let section = section.split("\n.S").next().unwrap_or_default();
            for key in tables.shape(title).expect("a section") {
                assert!(section.contains(&format!("\\fB{key}\\fR\n")), "{name}: no `{key}` in {section}");
            }
        }
    }
    // A hidden command has no page.
    for (name, page) in &pages {
        let shapeless = name.strip_prefix("suil ").is_some_and(|name| tables.shapeless.contains(name));
        assert_eq!(page.contains("\n.SH \"JSON KEYS\"\nNone: "), shapeless, "{name}: {page}");
    }
    assert!(pages[0].1.contains("\\fBproblems[].what\\fR\n"), "{}", pages[0].1);
}

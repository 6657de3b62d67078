//! The section JSON KEYS of a manual page: the keys of the command's result, with their meanings.

use clap_mangen::roff::{Inline, Roff, bold, roman};

/// The keys of every command and file. The tests hold the program against them, so they are in a file of the tests.
const KEYS: &str = include_str!("../../../docs/reference/json-keys.md");

/// The command whose page has the keys of a file, by the first folder of the file.
const FILE_PAGES: [(&str, &str); 2] = [(".runs/", "suil runs"), ("facts/", "suil facts")];

/// Adds the section to the page of `command`, such as `suil infra plan`. A command that only groups others has none.
pub fn add_section(roff: &mut Roff, command: &str) {
    let mut intro = Some(match command {
        "suil" => {
            "The keys of every result with `--output json` and `--output yaml`. The page of a command has its own."
        }
        _ => "The result with `--output json` and `--output yaml`. `suil(1)` has the keys of every result.",
    });
    for (title, body) in KEYS.split("\n## ").skip(1).filter_map(|section| section.split_once('\n')) {
        if title == "Without a result" {
            let reason = body.lines().find_map(|line| line.strip_prefix(&format!("- `{command}`: ")));
            if let Some(reason) = reason {
                roff.control("SH", ["JSON KEYS"]);
                roff.text(format_meaning(&format!("None: {reason}.")));
            }
        } else if is_about(title, command) {
            if let Some(intro) = intro.take() {
                roff.control("SH", ["JSON KEYS"]);
                roff.text(format_meaning(intro));
            }
            roff.control("SS", [title.replace('`', "").as_str()]);
            add_keys(roff, body);
        }
    }
}

/// True if the page of `command` has the section `title`: "`suil plan`, `suil apply --dry-run`".
fn is_about(title: &str, command: &str) -> bool {
    let mut names = title.split(", ").map(|name| name.trim_matches('`'));
    names.any(|name| match name.strip_prefix(command) {
        // Options and arguments may follow, but not the name of a subcommand.
        Some(rest) => rest.trim_start().chars().next().is_none_or(|c| !c.is_ascii_lowercase()),
        None if name == "Every result" => command == "suil",
        None => FILE_PAGES.iter().any(|(folder, page)| *page == command && name.starts_with(folder)),
    })
}

fn add_keys(roff: &mut Roff, table: &str) {
    // No blank lines between the keys.
    roff.control("PD", ["0"]);
    for row in table.lines().filter_map(|line| line.strip_prefix("| `")) {
        if let Some((key, meaning)) = row.split_once("` |") {
            roff.control("TP", []);
            roff.text([bold(key)]);
            let meaning = meaning.trim_end_matches('|').trim();
            if !meaning.is_empty() {
                roff.text(format_meaning(meaning));
            }
        }
    }
    roff.control("PD", []);
}

/// Makes the parts between backticks bold.
fn format_meaning(text: &str) -> Vec<Inline> {
    let parts = text.split('`').enumerate();
    parts.map(|(n, part)| if n % 2 == 0 { roman(part) } else { bold(part) }).collect()
}

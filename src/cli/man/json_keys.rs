//! The section JSON KEYS of a manual page: the keys of the command's result, with their meanings.

use clap_mangen::roff::{Inline, Roff, bold, roman};
use std::sync::LazyLock;

/// The keys of every command and file. The tests hold the program against them.
static KEYS: LazyLock<String> =
    LazyLock::new(|| expand_key_tables(include_str!("../../../docs/reference/json-keys.md")));

/// The command whose page has the keys of a file, by the first folder of the file.
const FILE_PAGES: [(&str, &str); 2] = [(".runs/", "suil runs"), ("facts/", "suil facts")];

/// Replaces each row such as "`stack` | the keys of `stacks[]` in `suil infra graph`" by those rows, except for the keys
/// that its own table explains.
pub fn expand_key_tables(tables: &str) -> String {
    let sections = tables.split_inclusive("\n## ");
    let lines = sections.flat_map(|section| section.split_inclusive('\n').map(move |line| (section, line)));
    lines.map(|(section, line)| expand_reference(tables, section, line).unwrap_or_else(|| line.to_owned())).collect()
}

fn expand_reference(tables: &str, section: &str, row: &str) -> Option<String> {
    let (start, reference) = row.strip_suffix(" |\n")?.split_once("` | the keys of `")?;
    let (parent, title) = reference.split_once("` in ")?;
    let source = tables.split("\n## ").find(|source| source.starts_with(title))?;
    let prefix = format!("| `{parent}.");
    let rows = source.lines().filter_map(|line| line.strip_prefix(&prefix)?.split_once('`'));
    let rows = rows.filter(|(key, _)| !section.contains(&format!("\n{start}.{key}`")));
    Some(rows.map(|(key, meaning)| format!("{start}.{key}`{meaning}\n")).collect())
}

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

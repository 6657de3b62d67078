//! The tables of `docs/reference/json-keys.md` and `docs/reference/api.md` as data: the keys of each section.

use std::collections::BTreeSet;
use std::fmt;
use suil_base::core::PlainValue;

/// The list of every key that suil prints for programs.
pub const RECORDED: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/docs/reference/json-keys.md");

/// The way to a value: keys, and `[]` for the items of a list.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub struct KeyPath(Vec<String>);

/// A documented way: a step in capitals is any key, and `*` at the end is whatever lies below.
#[derive(Clone, Debug)]
pub struct DocumentedKey(Vec<String>);

pub struct KeyTables {
    /// The keys of every result.
    pub common: Vec<DocumentedKey>,
    /// Commands that have no result for programs.
    pub shapeless: BTreeSet<String>,
    sections: Vec<Section>,
}

struct Section {
    title: String,
    keys: Vec<DocumentedKey>,
}

impl fmt::Display for KeyPath {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0.join(".").replace(".[]", "[]"))
    }
}

impl KeyPath {
    /// True if `other` is below this way.
    pub fn is_above(&self, other: &KeyPath) -> bool {
        other.0.len() > self.0.len() && other.0.starts_with(&self.0)
    }
}

impl fmt::Display for DocumentedKey {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        KeyPath(self.0.clone()).fmt(f)
    }
}

impl DocumentedKey {
    fn parse(text: &str) -> DocumentedKey {
        DocumentedKey(text.replace("[]", ".[]").split('.').map(str::to_owned).collect())
    }

    /// True if `path` is this way, or a part of it.
    pub fn covers(&self, path: &KeyPath) -> bool {
        let open = self.0.last().is_some_and(|step| step == "*");
        let steps = path.0.iter().enumerate();
        steps.into_iter().all(|(n, step)| match self.0.get(n) {
            Some(_) if open && n + 1 >= self.0.len() => true,
            Some(wanted) => fits(wanted, step),
            None => open,
        })
    }

    /// True if `path` is the whole of this way.
    pub fn is(&self, path: &KeyPath) -> bool {
        let steps = self.0.iter().filter(|step| *step != "*").count();
        self.covers(path) && (path.0.len() == steps || path.0.len() > steps && steps < self.0.len())
    }
}

fn fits(wanted: &str, step: &str) -> bool {
    let any = wanted.chars().all(|c| c.is_ascii_uppercase()) && step != "[]";
    any || wanted == step
}

/// Every way that a value has.
pub fn key_paths(value: &PlainValue) -> BTreeSet<KeyPath> {
    fn walk(value: &PlainValue, above: &mut Vec<String>, found: &mut BTreeSet<KeyPath>) {
        let mut step = |name: &str, value: &PlainValue| {
            above.push(name.to_owned());
            found.insert(KeyPath(above.clone()));
            walk(value, above, found);
            above.pop();
        };
        match value {
            PlainValue::Map(map) => map.iter().for_each(|(key, value)| step(key, value)),
            PlainValue::List(list) => list.iter().for_each(|value| step("[]", value)),
            _ => {}
        }
    }
    let mut found = BTreeSet::new();
    walk(value, &mut Vec::new(), &mut found);
    found
}

impl KeyTables {
    /// Reads the keys of every command and file of a run.
    pub fn read() -> KeyTables {
        KeyTables::parse(&std::fs::read_to_string(RECORDED).expect(RECORDED))
    }

    pub fn parse(text: &str) -> KeyTables {
        let mut tables = KeyTables { common: Vec::new(), shapeless: BTreeSet::new(), sections: Vec::new() };
        for part in suil::cli::expand_key_tables(text).split("\n## ").skip(1) {
            let (title, body) = part.split_once('\n').unwrap_or((part, ""));
            // A row can have several keys: "| `a`, `b` | both |".
            let rows = body.lines().filter_map(|line| key(line, "| `", "` |"));
            let keys: Vec<DocumentedKey> = rows.flat_map(|keys| keys.split("`, `")).map(DocumentedKey::parse).collect();
            match title {
                "Every result" => tables.common = keys,
                "Without a result" => {
                    let named = body.lines().filter_map(|line| key(line, "- `suil ", "`"));
                    tables.shapeless.extend(named.map(str::to_owned));
                }
                title if title.starts_with('`') => {
                    tables.sections.push(Section { title: title.to_owned(), keys });
                }
                _ => {}
            }
        }
        tables
    }

    pub fn shape(&self, title: &str) -> Option<&[DocumentedKey]> {
        self.sections.iter().find(|section| section.title == title).map(|section| section.keys.as_slice())
    }

    pub fn sections(&self) -> impl Iterator<Item = &str> {
        self.sections.iter().map(|section| section.title.as_str())
    }

    /// Sections and keys that are listed twice.
    pub fn repeated(&self) -> Vec<String> {
        let mut seen = BTreeSet::new();
        let all = self.sections.iter().flat_map(|section| {
            let keys = section.keys.iter().map(|key| format!("{}: `{key}`", section.title));
            std::iter::once(section.title.clone()).chain(keys)
        });
        all.filter(|name| !seen.insert(name.clone())).collect()
    }

    /// The commands that sections are about; one of a file is about none.
    pub fn commands(&self) -> BTreeSet<String> {
        let named = self.sections().flat_map(|title| title.split("`, `"));
        let named = named.filter_map(|name| name.trim_matches('`').strip_prefix("suil "));
        let word = |word: &&str| !word.starts_with('-') && word.chars().any(|c| c.is_ascii_lowercase());
        named.map(|name| name.split(' ').take_while(word).collect::<Vec<_>>().join(" ")).collect()
    }
}

fn key<'a>(line: &'a str, before: &str, after: &str) -> Option<&'a str> {
    line.strip_prefix(before)?.split_once(after).map(|(key, _)| key)
}

/// Returns the text of the tables with a row for `path`, below the row of the section that has most steps in common.
pub fn add_row(text: &str, section: &str, path: &KeyPath) -> String {
    let mut lines: Vec<String> = text.lines().map(str::to_owned).collect();
    let heading = format!("## {section}");
    let start = lines.iter().position(|line| *line == heading).unwrap_or_else(|| {
        lines.extend([String::new(), heading, String::new()]);
        lines.extend(["| key | meaning |", "| --- | --- |"].map(str::to_owned));
        lines.len() - 4
    });
    let rows = lines.iter().enumerate().skip(start + 1).take_while(|(_, line)| !line.starts_with("## "));
    let shared = |line: &str| match key(line, "| `", "` |").map(DocumentedKey::parse) {
        Some(row) => 1 + row.0.iter().zip(&path.0).take_while(|(wanted, step)| fits(wanted, step)).count(),
        None => usize::from(line.starts_with("| ---")),
    };
    let (behind, _) = rows.max_by_key(|(_, line)| shared(line)).expect("a table");
    lines.insert(behind + 1, format!("| `{path}` | |"));
    lines.join("\n") + "\n"
}

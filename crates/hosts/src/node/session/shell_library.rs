//! Selects the shell functions that a text needs, so that a node neither receives nor parses the others.

use super::session_program::{read_function_name, strip_comments};
use std::collections::{BTreeMap, HashMap, HashSet};
use std::sync::OnceLock;

/// For each byte, whether a name can have it. Each session searches its whole first script, so this is a table.
static IS_IN_NAME: [bool; 256] = {
    let (mut table, mut byte) = ([false; 256], 0_u8);
    while byte.is_ascii() {
        table[byte as usize] = byte.is_ascii_alphanumeric() || byte == b'_';
        byte += 1;
    }
    table
};

/// Shell code as a list of functions, with the code between them.
pub(crate) struct ShellLibrary {
    parts: Vec<LibraryPart>,
    /// The functions by name.
    functions: HashMap<&'static [u8], usize>,
    /// For each first byte, a bit for each length of a name. This rejects most words without hashing them.
    name_shapes: [u64; 256],
}

/// The two halves of a library. Code for reading never brings code for changing with it, even if it names some.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub(crate) enum LibraryHalf {
    Reading,
    Changing,
}

struct LibraryPart {
    /// `None` for code between functions.
    name: Option<&'static str>,
    half: LibraryHalf,
    source: &'static str,
    /// Its text without comments, and the functions that it may call. Most parts are never selected, and need neither.
    compiled: OnceLock<(String, Vec<usize>)>,
}

/// The parts of a library that a node has.
#[derive(Clone, Debug, Default)]
pub(crate) struct LibrarySelection(Vec<bool>);

/// The code that a selection has gained.
#[derive(Default, PartialEq, Eq, Debug)]
pub(crate) struct AddedCode {
    pub text: String,
    pub functions: Vec<&'static str>,
}

impl ShellLibrary {
    /// Splits texts in which a function begins with a line `name() {` and ends with a line `}`, both without a margin, and
    /// has an empty line after it. It may also have round brackets, and redirections at its end.
    pub fn new(texts: impl IntoIterator<Item = (LibraryHalf, &'static str)>) -> ShellLibrary {
        let mut library = ShellLibrary { parts: Vec::new(), functions: HashMap::new(), name_shapes: [0; 256] };
        for (half, text) in texts {
            let (mut name, mut start, mut at, mut has_ended) = (None, 0, 0, false);
            for whole in text.split_inclusive('\n') {
                let line = whole.trim_end_matches('\n');
                let next = if name.is_none() { read_function_name(line) } else { None };
                // An awk program may have a line `}`, too, but no empty line after it.
                if next.is_some() || name.is_some() && has_ended && line.is_empty() {
                    library.add_part(name, half, text.get(start..at).unwrap_or_default());
                    (name, start) = (next, at);
                }
                has_ended = matches!(line.as_bytes(), [b'}' | b')'] | [b'}' | b')', b' ', ..]);
                at += whole.len();
            }
            library.add_part(name, half, text.get(start..).unwrap_or_default());
        }
        library
    }

    fn add_part(&mut self, name: Option<&'static str>, half: LibraryHalf, source: &'static str) {
        if let Some(name @ [first, ..]) = name.map(str::as_bytes) {
            self.name_shapes[usize::from(*first)] |= 1 << (name.len() % 64);
        }
        self.functions.extend(name.map(|name| (name.as_bytes(), self.parts.len())));
        self.parts.push(LibraryPart { name, half, source, compiled: OnceLock::new() });
    }

    fn compile<'a>(&self, part: &'a LibraryPart) -> &'a (String, Vec<usize>) {
        part.compiled.get_or_init(|| {
            let text = strip_comments(part.source);
            let calls = self.find_calls(&text, part.half);
            (text, calls)
        })
    }

    /// The functions whose names are in `text`. A part of a name beside a variable, as in `facts_package_$tool` or
    /// `${tool}_change`, names all functions that begin or end with it.
    fn find_calls(&self, text: &str, half: LibraryHalf) -> Vec<usize> {
        let (mut found, mut fragments) = (Vec::new(), HashSet::new());
        for word in text.as_bytes().split(|byte| !IS_IN_NAME[usize::from(*byte)]) {
            match word {
                [b'a'..=b'z', .., b'_'] | [b'_', b'a'..=b'z', ..] => drop(fragments.insert(word)),
                [first, ..] if self.name_shapes[usize::from(*first)] & 1 << (word.len() % 64) != 0 => {
                    found.extend(self.functions.get(word));
                }
                _ => {}
            }
        }
        for fragment in fragments {
            // Comparing one byte first is quicker than calling memcmp for each name.
            let is_named = |name: &[u8]| match fragment {
                [b'_', ..] => name.last() == fragment.last() && name.ends_with(fragment),
                _ => name.first() == fragment.first() && name.starts_with(fragment),
            };
            found.extend(self.functions.iter().filter(|(name, _)| is_named(name)).map(|(_, at)| *at));
        }
        found.retain(|at| self.parts.get(*at).is_some_and(|part| part.half <= half));
        found
    }

    /// Adds the functions that `texts` need to a selection, as far as they belong to `half` or to the one for reading.
    pub fn select(&self, selection: &mut LibrarySelection, texts: &[&str], half: LibraryHalf) -> AddedCode {
        self.select_parts(selection, texts.iter().flat_map(|text| self.find_calls(text, half)).collect())
    }

    pub fn select_all(&self, selection: &mut LibrarySelection) -> AddedCode {
        self.select_parts(selection, (0..self.parts.len()).collect())
    }

    /// The code between the functions of a half comes with its first function, and for reading always.
    fn select_parts(&self, selection: &mut LibrarySelection, mut waiting: Vec<usize>) -> AddedCode {
        selection.0.resize(self.parts.len(), false);
        let half = waiting.iter().filter_map(|at| self.parts.get(*at)).map(|part| part.half).max();
        let is_needed = |part: &LibraryPart| part.name.is_none() && part.half <= half.unwrap_or(LibraryHalf::Reading);
        waiting.extend(self.parts.iter().enumerate().filter(|(_, part)| is_needed(part)).map(|(at, _)| at));
        let mut added = BTreeMap::new();
        while let Some(at) = waiting.pop() {
            if let (Some(known), Some(part)) = (selection.0.get_mut(at), self.parts.get(at))
                && !std::mem::replace(known, true)
            {
                waiting.extend(&self.compile(part).1);
                added.insert(at, part);
            }
        }
        AddedCode {
            text: Vec::from_iter(added.values().map(|part| self.compile(part).0.as_str())).concat(),
            functions: added.values().filter_map(|part| part.name).collect(),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::LibraryHalf::{Changing, Reading};
    use super::*;

    #[test]
    fn a_selection_has_what_its_functions_call() {
        let text = "x=1\n# a\na() {\n\tawk '{\n}\n{'\n\tb_\"$x\"\n}\n\nb_1() (\n\tc\n)\n\nc() {\n\t:\n}\n\nd() {\n\t:\n}\n\ntrap d EXIT\n";
        let library = ShellLibrary::new([(Reading, text)]);
        let mut selection = LibrarySelection::default();
        let mut select = |text| library.select(&mut selection, &[text], Reading).text;
        assert_eq!(select(""), "x=1\nd() {\n\t:\n}\ntrap d EXIT\n");
        assert_eq!(select("c"), "c() {\n\t:\n}\n");
        assert_eq!(select("a 1"), "a() {\n\tawk '{\n}\n{'\n\tb_\"$x\"\n}\nb_1() (\n\tc\n)\n");
        assert_eq!(library.select_all(&mut selection), AddedCode::default());
    }

    #[test]
    fn code_for_changing_is_selected_only_for_a_change() {
        let reading = "leave() {\n\tundo\n}\n\ntrap leave EXIT\n";
        let changing = "y=1\nundo() {\n\t:\n}\n\nchange() {\n\t\"${tool}_add\"\n}\n\napt_add() {\n\t:\n}\n";
        let library = ShellLibrary::new([(Reading, reading), (Changing, changing)]);
        let mut selection = LibrarySelection::default();
        assert_eq!(library.select(&mut selection, &["change"], Reading).functions, ["leave"]);
        assert_eq!(library.select(&mut selection, &["leave"], Changing), AddedCode::default());
        let added = library.select(&mut selection, &["change"], Changing);
        assert!(added.text.starts_with("y=1\n"));
        assert_eq!(added.functions, ["change", "apt_add"]);
        assert_eq!(library.select_all(&mut selection).text, "undo() {\n\t:\n}\n");
    }
}

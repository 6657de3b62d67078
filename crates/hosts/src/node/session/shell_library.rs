//! Selects the shell functions that a text needs, since a node's shell spends milliseconds on all of them.

use super::session_program::{read_function_name, strip_comments};
use std::collections::BTreeMap;
use std::sync::OnceLock;

/// Shell code as a list of functions, with the code between them.
pub(crate) struct ShellLibrary {
    parts: Vec<LibraryPart>,
    /// The functions by name.
    functions: BTreeMap<&'static [u8], usize>,
}

struct LibraryPart {
    is_function: bool,
    text: String,
    /// The functions that it may call. They are searched when the part is first selected, since most parts never are.
    calls: OnceLock<Vec<usize>>,
}

/// The parts of a library that a node has.
#[derive(Clone, Debug, Default)]
pub(crate) struct LibrarySelection(Vec<bool>);

impl ShellLibrary {
    /// Splits texts in which a function begins with a line `name() {` and ends with a line `}`, both without a margin, and
    /// has an empty line after it.
    pub fn new(texts: &[&'static str]) -> ShellLibrary {
        let mut library = ShellLibrary { parts: Vec::new(), functions: BTreeMap::new() };
        for text in texts {
            let mut between = String::new();
            let mut lines = text.lines();
            while let Some(line) = lines.next() {
                let Some(name) = read_function_name(line) else {
                    between.push_str(line);
                    between.push('\n');
                    continue;
                };
                library.add_part(false, &std::mem::take(&mut between));
                let mut function = format!("{line}\n");
                // An awk program may have such a line, too, but no empty line after it.
                let mut ended = false;
                for line in lines.by_ref() {
                    if ended && line.is_empty() {
                        break;
                    }
                    function.push_str(line);
                    function.push('\n');
                    ended = line == "}" || line == ")";
                }
                library.functions.insert(name.as_bytes(), library.parts.len());
                library.add_part(true, &function);
            }
            library.add_part(false, &between);
        }
        library
    }

    fn add_part(&mut self, is_function: bool, text: &str) {
        self.parts.push(LibraryPart { is_function, text: strip_comments(text), calls: OnceLock::new() });
    }

    /// The functions whose names are in `text`. A word such as `facts_package_` before a variable names all functions
    /// that begin with it.
    fn find_calls(&self, text: &str) -> Vec<usize> {
        let words = text.as_bytes().split(|byte| !matches!(byte, b'a'..=b'z' | b'A'..=b'Z' | b'0'..=b'9' | b'_'));
        let mut found = Vec::new();
        for word in words.filter(|word| !word.is_empty()) {
            if let Some(at) = self.functions.get(word) {
                found.push(*at);
            } else if let [_, .., b'_'] = word {
                let named = self.functions.range(word..).take_while(|(name, _)| name.starts_with(word));
                found.extend(named.map(|(_, at)| *at));
            }
        }
        found
    }

    /// Selects the code between the functions, and all functions that it or `text` needs.
    pub fn select(&self, text: &str) -> LibrarySelection {
        let mut selected = vec![false; self.parts.len()];
        let mut waiting = self.find_calls(text);
        waiting.extend(self.parts.iter().enumerate().filter(|(_, part)| !part.is_function).map(|(at, _)| at));
        while let Some(at) = waiting.pop() {
            if let (Some(known), Some(part)) = (selected.get_mut(at), self.parts.get(at))
                && !std::mem::replace(known, true)
            {
                waiting.extend(part.calls.get_or_init(|| self.find_calls(&part.text)));
            }
        }
        LibrarySelection(selected)
    }

    /// The code of a selection, or of everything else.
    pub fn text(&self, selection: &LibrarySelection, selected: bool) -> String {
        let parts = self.parts.iter().zip(&selection.0).filter(|(_, known)| **known == selected);
        parts.map(|(part, _)| part.text.as_str()).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_selection_has_what_its_functions_call() {
        let text = "x=1\n# a\na() {\n\tawk '{\n}\n{'\n\tb_\"$x\"\n}\n\nb_1() (\n\tc\n)\n\nc() {\n\t:\n}\n\nd() {\n\t:\n}\n\ntrap d EXIT\n";
        let library = ShellLibrary::new(&[text]);
        assert_eq!(library.text(&library.select(""), true), "x=1\nd() {\n\t:\n}\ntrap d EXIT\n");
        let all = library.select("a 1");
        assert_eq!(
            (library.text(&all, true).len(), library.text(&all, false)),
            (text.len() - "# a\n\n\n\n\n".len(), String::new())
        );
        assert_eq!(
            library.text(&library.select("c"), false),
            "a() {\n\tawk '{\n}\n{'\n\tb_\"$x\"\n}\nb_1() (\n\tc\n)\n"
        );
    }
}

//! Characters that look like a space, a quote or nothing, but are something else to YAML. They come from web pages,
//! wikis and chats, and editors do not show them.

use crate::core::hidden_characters::get_invisible_name;
use crate::core::{Place, Problem};

/// True for characters that no language needs inside a word.
fn is_stray(c: char) -> bool {
    matches!(c, '\u{200b}' | '\u{2060}' | '\u{ad}' | '\u{feff}')
}

/// Finds the first character of an unquoted text that is there by mistake, counted from 0. In prose such characters may
/// be between words, as in French before a colon.
fn find_misleading(text: &str) -> Option<(usize, char)> {
    if text.is_ascii() {
        return None;
    }
    let chars: Vec<char> = text.chars().collect();
    let is_word = !chars.iter().any(char::is_ascii_whitespace);
    let misleads = |at: usize, c: char| {
        let before = at.checked_sub(1).and_then(|before| chars.get(before));
        let is_edge = at == 0 || at + 1 == chars.len();
        let is_after_key = before == Some(&':') && !chars.iter().take(at).any(char::is_ascii_whitespace);
        let is_after_dash = at == 1 && matches!(before, Some('-' | '?'));
        let is_before_comment = chars.get(at + 1) == Some(&'#') && chars.get(at + 2).is_none_or(|next| *next == ' ');
        is_edge || is_after_key || is_after_dash || is_before_comment || is_word && is_stray(c)
    };
    let invisible = chars.iter().enumerate().find(|(at, c)| get_invisible_name(**c).is_some() && misleads(*at, **c));
    let quoted = || {
        let (first, last) = (chars.first()?, chars.last()?);
        let both = is_word && chars.len() > 1 && [first, last].iter().all(|c| matches!(c, '\u{2018}'..='\u{201f}'));
        both.then_some((0, first))
    };
    invisible.or_else(quoted).map(|(at, c)| (at, *c))
}

/// The problem of an unquoted text that has such a character where it changes the meaning.
pub fn check_plain_text(text: &str, place: Place) -> Option<Problem> {
    let (at, c) = find_misleading(text)?;
    let code = u32::from(c);
    let place = find_character(place, at, c);
    let Some(name) = get_invisible_name(c) else {
        return Some(
            Problem::new(format!("unexpected typographic quote (U+{code:04X})"))
                .at(place)
                .expected("expected `\"` or `'`: YAML reads this character as part of the text"),
        );
    };
    Some(
        Problem::new(format!("unexpected {name} (U+{code:04X})"))
            .at(place)
            .expected("expected a normal space, or nothing")
            .help("type the line again; put the text in double quotes if it needs this character"),
    )
}

/// The place of a character of a text that begins at `place`, and may continue on further lines.
fn find_character(place: Place, at: usize, c: char) -> Place {
    if place.width > 0 {
        return Place { column: place.column + at as u32, width: 1, ..place };
    }
    let source = place.file.text();
    let lines = (place.line..).zip(source.lines().skip(place.line.saturating_sub(1) as usize));
    let mut found = lines.filter_map(|(line, text)| {
        let skipped = if line == place.line { place.column.saturating_sub(1) as usize } else { 0 };
        let column = text.chars().skip(skipped).position(|other| other == c)? + skipped + 1;
        Some(Place { line, column: column as u32, width: 1, ..place })
    });
    found.next().unwrap_or(place)
}

#[cfg(test)]
mod tests {
    use super::super::load_data_file;
    use std::path::Path;

    fn read(text: &str) -> Result<(), String> {
        let show = |problem: &crate::core::Problem| {
            let at = problem.place.map(|at| format!("{}:{}", at.line, at.column)).unwrap_or_default();
            format!("{at} {}", problem.what)
        };
        load_data_file(Path::new("data/x.yaml"), text.as_bytes())
            .map(drop)
            .map_err(|problems| problems.iter().map(show).collect::<Vec<_>>().join("\n"))
    }

    #[test]
    fn an_invisible_character_that_changes_the_meaning_is_named_where_it_stands() {
        let space = "unexpected no-break space (U+00A0)";
        for (text, place, what) in [
            ("role:\u{a0}web\n", "1:6", space),
            ("a:\n  -\u{a0}anna\n", "2:4", space),
            ("role: web\u{a0} \n", "1:10", space),
            ("a:\n  - anna\u{a0}\n  - bert\n", "2:9", space),
            ("a: [anna\u{a0}, bert]\n", "1:9", space),
            ("a:\n  c: 1\n\u{a0}\u{a0}b: 1\n", "3:1", space),
            ("role: web\u{a0}# the web\n", "1:10", space),
            ("a: one\n  two\u{202f}\n", "2:6", "unexpected narrow no-break space (U+202F)"),
            ("a: an\u{200b}na\n", "1:6", "unexpected zero-width space (U+200B)"),
            ("a: an\u{ad}na\n", "1:6", "unexpected soft hyphen (U+00AD)"),
            ("a: \u{201c}1.10\u{201d}\n", "1:4", "unexpected typographic quote (U+201C)"),
        ] {
            assert_eq!(read(text), Err(format!("{place} {what}")), "{text:?}");
        }
    }

    #[test]
    fn prose_and_quoted_text_keep_them() {
        for text in [
            "a: Bonjour\u{a0}!\n",
            "a: Note\u{a0}; ok\n",
            "a: \"anna\u{a0}\"\n",
            "a: |\n  end\u{a0}\n",
            "a: a soft\u{ad}ened word\n",
            "a: \u{201c}Be brave\u{201d} she said\n",
            "a: l\u{2019}eau\n",
            "a: 👩\u{200d}💻\n",
            "# a\u{a0}\na: 1 # b\u{a0}\n",
        ] {
            assert_eq!(read(text), Ok(()), "{text:?}");
        }
    }
}

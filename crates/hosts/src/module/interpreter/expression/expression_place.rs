//! Moves the places of problems from the file that suil makes of an expression to the YAML file that has the expression.

use super::TAG;
use super::secret_value::hide_placeholders;
use std::path::Path;
use suil_base::core::{Place, Problems};

pub struct ExpressionPlaces {
    text: String,
    /// The number of lines that suil has put before the expression.
    added_lines: usize,
}

impl ExpressionPlaces {
    pub fn new(text: &str, added_lines: usize) -> ExpressionPlaces {
        ExpressionPlaces { text: text.to_owned(), added_lines }
    }

    /// Rewrites problems of the interpreter for the author of the expression at `tag`.
    pub fn explain(&self, mut problems: Problems, tag: Place) -> Problems {
        for problem in &mut problems {
            problem.what = hide_placeholders(&problem.what);
            problem.place = Some(problem.place.map_or(tag, |place| self.locate(place, tag)));
            for note in &mut problem.notes {
                note.place = note.place.map(|place| self.locate(place, tag));
            }
        }
        problems
    }

    /// A place in `lib/` stays as it is.
    pub fn locate(&self, place: Place, tag: Place) -> Place {
        if place.path() == Path::new(TAG) { self.find_in_yaml(place, tag).unwrap_or(tag) } else { place }
    }

    /// YAML may indent, fold and escape a text, but it keeps the other characters in their order.
    fn find_in_yaml(&self, place: Place, tag: Place) -> Option<Place> {
        let wanted = ((place.line as usize).checked_sub(self.added_lines)?, place.column as usize);
        let yaml = tag.file.text();
        let after_tag = (tag.line as usize, tag.column as usize + TAG.len());
        let mut written = list_characters(&yaml).skip_while(|(position, _)| *position < after_tag);

        for (position, character) in list_characters(&self.text).filter(|(_, character)| !character.is_whitespace()) {
            let ((line, column), _) = written.find(|(_, other)| *other == character)?;
            if position >= wanted {
                return Some(Place { file: tag.file, line: line as u32, column: column as u32, width: place.width });
            }
        }
        None
    }
}

/// Each character with its line and column, both from 1.
fn list_characters(text: &str) -> impl Iterator<Item = ((usize, usize), char)> {
    let lines = text.lines().zip(1..);
    lines.flat_map(|(text, line)| text.chars().zip(1..).map(move |(character, column)| ((line, column), character)))
}

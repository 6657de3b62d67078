//! Finds the line of the user's data that a refusal of a stock module is about.

use super::is_stock_place;
use suil_base::core::{Place, Problem};
use suil_base::data::{YamlKind, YamlValue};

/// A key or a value that the user wrote.
struct WrittenWord<'a> {
    text: &'a str,
    place: Place,
}

/// Returns the place of the first key or value that `problem` names.
pub fn find_refused_value(data: &YamlValue, problem: &Problem) -> Option<Place> {
    let written = list_own_words(data);
    let message = problem.what.split_once("`: ").map_or(problem.what.as_str(), |(_, rest)| rest);
    // `root_login: no` and `settings.port` name a key.
    let quoted = message.split('`').skip(1).step_by(2).flat_map(|text| {
        let path = text.split_once(": ").map_or(text, |(path, _)| path);
        [text, path, path.rsplit_once('.').map_or(path, |(_, key)| key)]
    });
    // Addresses and numbers need no quotes, but a plain word may equal a value by chance.
    let bare = message.split([' ', ',']).filter(|word| word.contains(|c: char| c.is_ascii_digit()));
    let named = quoted.chain(bare).find_map(|text| written.iter().find(|word| word.text == text));
    // A note may name the option of a program, such as `AllowGroups` for `allow_groups`.
    let words = problem.notes.iter().flat_map(|note| note.text.split([' ', ',', '`']));
    let mut options = words.filter(|word| word.starts_with(char::is_uppercase) || word.parse::<u16>().is_ok());
    let find_option =
        |option: &str| written.iter().find(|word| word.text.replace('_', "").eq_ignore_ascii_case(option));
    named.or_else(|| options.find_map(find_option)).map(|word| word.place)
}

pub fn find_first_key(data: &YamlValue) -> Option<Place> {
    list_own_words(data).first().map(|word| word.place)
}

/// The keys and values that are not defaults of a stock module.
fn list_own_words(data: &YamlValue) -> Vec<WrittenWord<'_>> {
    let mut written = Vec::new();
    list_written_words(data, &mut written);
    written.retain(|word| !is_stock_place(word.place));
    written
}

fn list_written_words<'a>(value: &'a YamlValue, words: &mut Vec<WrittenWord<'a>>) {
    match &value.kind {
        YamlKind::List(items) => items.iter().for_each(|item| list_written_words(item, words)),
        YamlKind::Map(map) => {
            for (key, entry) in map.iter() {
                words.push(WrittenWord { text: key, place: entry.key });
                list_written_words(&entry.value, words);
            }
        }
        YamlKind::Scalar(scalar) => words.push(WrittenWord { text: &scalar.text, place: value.place }),
        _ => {}
    }
}

//! Finds the line of the user's data that a refusal of a stock module is about.

use super::is_stock_place;
use suil_base::core::Place;
use suil_base::data::{YamlKind, YamlValue};

/// A key or a value that the user wrote.
struct WrittenWord<'a> {
    text: &'a str,
    place: Place,
}

/// Returns the place of the first key or value that `message` names. If it names none, returns the place of the
/// first key in the data.
pub fn find_refused_value(data: &YamlValue, message: &str) -> Option<Place> {
    let mut written = Vec::new();
    list_written_words(data, &mut written);
    written.retain(|word| !is_stock_place(word.place));
    let message = message.split_once("`: ").map_or(message, |(_, rest)| rest);
    // `root_login: no` and `settings.port` name a key.
    let quoted = message.split('`').skip(1).step_by(2).flat_map(|text| {
        let path = text.split_once(": ").map_or(text, |(path, _)| path);
        [text, path, path.rsplit_once('.').map_or(path, |(_, key)| key)]
    });
    // Addresses and numbers need no quotes, but a plain word may equal a value by chance.
    let bare = message.split([' ', ',']).filter(|word| word.contains(|c: char| c.is_ascii_digit()));
    let named = quoted.chain(bare).find_map(|text| written.iter().find(|word| word.text == text));
    named.or(written.first()).map(|word| word.place)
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

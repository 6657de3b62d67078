//! Finds the line of the user's data that a refusal of a stock module is about.

use super::is_stock_place;
use suil_base::core::{Place, ProblemSubject};
use suil_base::data::{YamlKind, YamlValue};

/// A key or a value that the user wrote.
struct WrittenWord<'a> {
    text: &'a str,
    place: Place,
}

/// Returns the place of the first of `subjects` that the user wrote.
pub fn find_refused_value(data: &YamlValue, subjects: &[ProblemSubject]) -> Option<Place> {
    let written = list_own_words(data);
    let find_word = |text: &str| written.iter().find(|word| word.text == text);

    let find_subject = |subject: &ProblemSubject| match subject {
        ProblemSubject::Name(text) => {
            let path = text.split_once(": ").map_or(text.as_str(), |(path, _)| path);
            let key = path.rsplit_once('.').map_or(path, |(_, key)| key);
            [text, path, key].into_iter().find_map(find_word)
        }
        ProblemSubject::Setting(name) => {
            written.iter().find(|word| word.text.replace('_', "").eq_ignore_ascii_case(name))
        }
        other => find_word(other.text()?),
    };
    subjects.iter().find_map(find_subject).map(|word| word.place)
}

/// The value that has a word which a program quotes in its complaint, unless several values have that word.
pub fn find_quoted_value(data: &YamlValue, output: &str) -> Option<Place> {
    let written = list_own_words(data);
    let quoted = ['"', '\'']
        .into_iter()
        .flat_map(|quote| output.lines().flat_map(move |line| line.split(quote).skip(1).step_by(2)));

    for word in quoted.filter(|word| word.contains(char::is_alphanumeric)) {
        let has_word =
            |value: &&WrittenWord<'_>| value.text.split([' ', '\t', '\n', ';', '=']).any(|part| part == word);
        if let [value] = Vec::from_iter(written.iter().filter(has_word)).as_slice() {
            return Some(value.place);
        }
    }
    None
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

#[cfg(test)]
mod tests {
    use super::*;
    use suil_base::data::load_data_file;

    #[test]
    fn each_type_of_subject_finds_its_line() {
        let text = b"ssh:\n  count: 1\n  allow_groups: staff\n  listen: 10.0.0.2\n";
        let file = load_data_file("a.yaml".as_ref(), text).expect("valid").expect("a layer");
        let data = file.get("ssh").and_then(|entry| entry.value.plain().cloned()).expect("data");
        let find_line = |subjects: Vec<_>| find_refused_value(&data, &subjects).map(|place| place.line);

        assert_eq!(find_line(ProblemSubject::read_foreign_message("`ssh.listen: x` is wrong")), Some(4));
        assert_eq!(find_line(ProblemSubject::read_foreign_message("staff cannot use 10.0.0.2")), Some(4));
        assert_eq!(find_line(ProblemSubject::read_foreign_message("cannot use 10.0.0.1")), None);
        assert_eq!(find_line(ProblemSubject::read_program_output("not listed in AllowGroups")), Some(3));
    }

    #[test]
    fn a_quoted_word_finds_the_only_text_that_has_it() {
        let text = b"nginx:\n  - extra: gzip on;\n  - extra: gzip on; expirs 1h;\n";
        let file = load_data_file("a.yaml".as_ref(), text).expect("valid").expect("a layer");
        let data = file.get("nginx").and_then(|entry| entry.value.plain().cloned()).expect("data");
        let find_line = |output| find_quoted_value(&data, output).map(|place| place.line);

        assert_eq!(find_line(r#"unknown directive "expirs" in /etc/nginx/a.conf:7"#), Some(3));
        assert_eq!(find_line(r#""gzip" directive is duplicate"#), None);
        assert_eq!(find_line(r#"unexpected ";" after expirs"#), None);
    }
}

//! Keeps the manual short, and the guides rich in examples. `--nocapture` prints the figures.

use super::list_pages;
use crate::common::files::read_repository_file;
use regex::Regex;
use std::path::Path;

const MAX_WORDS: usize = 48_000;
const MAX_WORDS_PER_EXAMPLE: usize = 120;

#[test]
#[allow(clippy::print_stdout, reason = "shows the figures")]
fn the_manual_is_short_and_its_guides_have_examples() {
    let unseen = Regex::new(r"(?s)<!-- generated: .*?<!-- end -->|<!--.*?-->").expect("a pattern");
    let example = Regex::new(r"(?ms)^ *```.*?^ *```").expect("a pattern");
    let (mut words, mut guide_words, mut guide_examples) = (0, 0, 0);
    for page in list_pages(Path::new("docs")) {
        let text = unseen.replace_all(&read_repository_file(&page), "").into_owned();
        let prose = example.replace_all(&text, "");
        let count = prose.split_whitespace().filter(|word| word.contains(char::is_alphanumeric)).count();
        words += count;
        if !page.starts_with("docs/reference") {
            guide_words += count;
            guide_examples += example.find_iter(&text).count();
        }
    }
    println!("{words} words; the guides have {guide_words} words and {guide_examples} examples");
    assert!(words <= MAX_WORDS, "the manual has {words} words: leave out rare cases");
    assert!(guide_words <= guide_examples * MAX_WORDS_PER_EXAMPLE, "the guides need more examples");
}

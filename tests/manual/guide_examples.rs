//! Keeps the guides rich in examples.

use super::list_pages;
use crate::common::files::read_repository_file;
use regex::Regex;
use std::path::Path;

const MAX_WORDS_PER_EXAMPLE: usize = 120;

#[test]
fn the_guides_have_examples() {
    let unseen = Regex::new(r"(?s)<!-- generated: .*?<!-- end -->|<!--.*?-->").expect("a pattern");
    let example = Regex::new(r"(?ms)^ *```.*?^ *```").expect("a pattern");

    let (mut words, mut examples) = (0, 0);
    for page in list_pages(Path::new("docs")).into_iter().filter(|page| !page.starts_with("docs/reference")) {
        let text = unseen.replace_all(&read_repository_file(&page), "").into_owned();
        let prose = example.replace_all(&text, "");
        words += prose.split_whitespace().filter(|word| word.contains(char::is_alphanumeric)).count();
        examples += example.find_iter(&text).count();
    }

    assert!(words <= examples * MAX_WORDS_PER_EXAMPLE, "the guides have {words} words, but only {examples} examples");
}

//! Remembers the searches for secrets in long texts. All nodes of a role may have the same secrets, and a file that lists them all.

use parking_lot::Mutex;
use sha2::{Digest, Sha256};
use std::collections::BTreeMap;

const SHORTEST_TEXT: usize = 16 << 10;
const MOST_WORDS: usize = 1000;
const MOST_RESULTS: usize = 1000;

/// Returns the result of `search`, which must depend only on `text` and `words`. Only their digest is kept.
pub(super) fn search_once<'a>(
    text: &[u8],
    words: impl Iterator<Item = &'a String>,
    search: impl FnOnce() -> bool,
) -> bool {
    static RESULTS: Mutex<BTreeMap<[u8; 32], bool>> = Mutex::new(BTreeMap::new());
    if text.len() < SHORTEST_TEXT || words.size_hint().0 > MOST_WORDS {
        return search();
    }

    let mut hasher = Sha256::new();
    for word in words {
        hasher.update(word.len().to_le_bytes());
        hasher.update(word);
    }
    let key: [u8; 32] = hasher.chain_update(text).chain_update(text.len().to_le_bytes()).finalize().into();

    let lock = || RESULTS.lock();
    let known = lock().get(&key).copied();
    let is_found = known.unwrap_or_else(search);

    let mut results = lock();
    if results.len() >= MOST_RESULTS {
        results.clear();
    }
    results.insert(key, is_found);
    is_found
}

#[cfg(test)]
mod tests {
    use crate::core::Mask;

    #[test]
    fn another_secret_or_another_text_is_searched_again() {
        let [first, second] = ["first-word", "other-word"].map(|word| "line\n".repeat(5000) + word);
        let mask = Mask::new();

        mask.add("other-word");
        assert_eq!([&first, &second, &first].map(|text| mask.is_in(text.as_bytes())), [false, true, false]);
        mask.add("first-word");
        assert!(mask.is_in(first.as_bytes()));
    }
}

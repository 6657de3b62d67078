//! Searches many texts for many words. Most texts contain none of them.

use super::OrderBy;
use super::unwrapped_text::UnwrappedText;
use std::collections::HashMap;
use std::ops::Range;

/// Shorter words are not searched for across line ends: they would match by chance.
const SHORTEST_WRAPPED: usize = 8;

/// Finds many words in a text in one pass. It stores only the first bytes of each word, so that memory has no second
/// copy of a secret. The caller keeps the words in a list that only grows.
#[derive(Default)]
pub struct SubstringSet {
    /// Words of three bytes.
    short: PrefixIndex<3>,
    long: PrefixIndex<4>,
}

/// A word in a text, and its position.
struct FoundWord {
    range: Range<usize>,
    /// The word's index in the list.
    word: usize,
}

impl SubstringSet {
    /// Appends `word` to `words`, unless it is there already or has fewer than three bytes. `of` returns the text of an
    /// item.
    pub fn insert<T>(&mut self, words: &mut Vec<T>, word: T, of: impl Fn(&T) -> &str) {
        let text = of(&word).as_bytes();
        if text.len() < 3 || self.position(of(&word), words, &of).is_some() {
            return;
        }
        match text.len() {
            3 => self.short.insert(text, words.len()),
            _ => self.long.insert(text, words.len()),
        }
        words.push(word);
    }

    /// The index of the word that equals `text`.
    pub fn position<T>(&self, text: &str, words: &[T], of: impl Fn(&T) -> &str) -> Option<usize> {
        let bytes = text.as_bytes();
        let numbers = if bytes.len() == 3 { self.short.candidates(bytes) } else { self.long.candidates(bytes) };
        numbers.iter().copied().find(|number| words.get(*number).is_some_and(|word| of(word) == text))
    }

    /// True if `text` contains one of the words, also across a line end.
    pub fn matches_any<T>(&self, text: &str, words: &[T], of: impl Fn(&T) -> &str) -> bool {
        !self.find(text, words, &of).is_empty()
    }

    /// Returns `text` with every word replaced by `cover`, or `None` if it contains none. Overlapping words are
    /// replaced together; the longest of them decides by what.
    pub fn replace<'a, T>(
        &self,
        text: &str,
        words: &'a [T],
        of: impl Fn(&T) -> &str,
        cover: impl Fn(&'a T) -> &'a str,
    ) -> Option<String> {
        let found = self.find(text, words, &of);
        let mut out = String::with_capacity(text.len());
        let mut end = 0;
        for FoundWord { range, word } in &found {
            out.push_str(text.get(end..range.start)?);
            out.push_str(words.get(*word).map(&cover)?);
            end = range.end;
        }
        out.push_str(text.get(end..)?);
        (!found.is_empty()).then_some(out)
    }

    /// The places of the words in `text`, in order and without overlaps.
    pub fn find_ranges<T>(&self, text: &str, words: &[T], of: impl Fn(&T) -> &str) -> Vec<Range<usize>> {
        self.find(text, words, &of).into_iter().map(|found| found.range).collect()
    }

    /// The words in `text`, in order. Overlapping ones become one, with the index of the longest.
    fn find<T>(&self, text: &str, words: &[T], of: &impl Fn(&T) -> &str) -> Vec<FoundWord> {
        if words.is_empty() {
            return Vec::new();
        }
        let mut found = Vec::new();
        self.short.find(text, words, of, &mut found);
        self.long.find(text, words, of, &mut found);
        if let Some(unwrapped) = UnwrappedText::new(text) {
            let mut wrapped = Vec::new();
            self.long.find(unwrapped.text(), words, of, &mut wrapped);
            let long = wrapped.into_iter().filter(|found| found.range.len() >= SHORTEST_WRAPPED);
            found.extend(long.filter_map(|found| {
                Some(FoundWord { range: unwrapped.find_original(&found.range)?, word: found.word })
            }));
        }
        if found.len() > 1 {
            found.order_by_key(|found| (found.range.start, std::cmp::Reverse(found.range.end)));
        }
        let mut joined: Vec<FoundWord> = Vec::new();
        let mut longest = 0;
        for next in found {
            match joined.last_mut().filter(|last| next.range.start < last.range.end) {
                Some(last) => {
                    if next.range.len() > longest {
                        (longest, last.word) = (next.range.len(), next.word);
                    }
                    last.range.end = last.range.end.max(next.range.end);
                }
                None => {
                    longest = next.range.len();
                    joined.push(next);
                }
            }
        }
        joined
    }
}

/// Words, indexed by their first `HEAD` bytes (at most four).
#[derive(Default)]
struct PrefixIndex<const HEAD: usize> {
    /// One bit for each hash of a head, of which few are set: nearly every place of a text is done with after one look.
    bits: Vec<u64>,
    /// The number of bits by which a hash is shifted to get an index into the bit set.
    shift: u32,
    /// The indexes of the words that begin with the same bytes.
    numbers: HashMap<u32, Vec<usize>>,
}

impl<const HEAD: usize> PrefixIndex<HEAD> {
    /// The smallest and the largest number of bits for each head. More would not fit into the processor's cache.
    const FEWEST: usize = 1 << 16;
    const PER_HEAD: usize = 64;
    const MOST: usize = 1 << 20;

    fn insert(&mut self, word: &[u8], number: usize) {
        let Some(head) = read_head::<HEAD>(word) else { return };
        self.numbers.entry(head).or_default().push(number);
        let wanted = (self.numbers.len() * Self::PER_HEAD).next_power_of_two().clamp(Self::FEWEST, Self::MOST);
        if self.bits.len() * 64 < wanted {
            self.bits = vec![0; wanted / 64];
            self.shift = 32 - wanted.trailing_zeros();
            let heads: Vec<u32> = self.numbers.keys().copied().collect();
            heads.into_iter().for_each(|head| self.mark(head));
        } else {
            self.mark(head);
        }
    }

    fn mark(&mut self, head: u32) {
        let bit = hash_head(head) >> self.shift;
        if let Some(bits) = self.bits.get_mut((bit / 64) as usize) {
            *bits |= 1 << (bit % 64);
        }
    }

    /// The indexes of the words that begin as `text` does.
    fn candidates(&self, text: &[u8]) -> &[usize] {
        let numbers = read_head::<HEAD>(text).and_then(|head| self.numbers.get(&head));
        numbers.map(Vec::as_slice).unwrap_or_default()
    }

    /// Adds the longest word that begins at each position of `text`.
    fn find<T>(&self, text: &str, words: &[T], of: &impl Fn(&T) -> &str, found: &mut Vec<FoundWord>) {
        let bytes = text.as_bytes();
        if self.numbers.is_empty() {
            return;
        }
        let (bits, shift) = (self.bits.as_slice(), self.shift);
        let is_marked = |window: &[u8]| {
            let Some(head) = read_head::<HEAD>(window) else { return false };
            let bit = hash_head(head) >> shift;
            bits.get((bit / 64) as usize).is_some_and(|bits| bits >> (bit % 64) & 1 == 1)
        };
        let mut windows = bytes.windows(HEAD);
        let mut next = 0;
        while let Some(step) = windows.position(is_marked) {
            let start = next + step;
            next = start + 1;
            let rest = bytes.get(start..).unwrap_or_default();
            let begun = self.candidates(rest).iter().filter_map(|number| Some((*number, of(words.get(*number)?))));
            let longest =
                begun.filter(|(_, word)| rest.starts_with(word.as_bytes())).max_by_key(|(_, word)| word.len());
            if let Some((word, text)) = longest {
                found.push(FoundWord { range: start..start + text.len(), word });
            }
        }
    }
}

/// The first `HEAD` bytes as a number.
fn read_head<const HEAD: usize>(text: &[u8]) -> Option<u32> {
    Some(text.first_chunk::<HEAD>()?.iter().fold(0_u32, |head, byte| head << 8 | u32::from(*byte)))
}

fn hash_head(head: u32) -> u32 {
    head.wrapping_mul(0x9e37_79b1)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn build(words: impl IntoIterator<Item = String>) -> (SubstringSet, Vec<String>) {
        let (mut set, mut list) = (SubstringSet::default(), Vec::new());
        words.into_iter().for_each(|word| set.insert(&mut list, word, String::as_str));
        (set, list)
    }

    fn cover(words: &[&str], text: &str) -> String {
        let (set, list) = build(words.iter().map(|word| (*word).to_owned()));
        set.replace(text, &list, String::as_str, |word| if word.len() > 5 { "LONG" } else { "*" })
            .unwrap_or_else(|| text.to_owned())
    }

    #[test]
    fn a_text_holds_a_word_where_it_does() {
        let words = (0..5000).map(|n| format!("word-{n:04}x")).chain(["é\u{1f980}", "abc", "ab"].map(str::to_owned));
        let (set, list) = build(words);
        assert_eq!(list.len(), 5002, "two bytes are no word");
        let holds = |text: &str| set.matches_any(text, &list, String::as_str);
        for text in ["behind word-4999x", "word-0000x before", "one é\u{1f980} more", "xabcx", "abc"] {
            assert!(holds(text), "{text}");
        }
        for text in ["", "wo", "word-5000x", "word-29", "word-2999", "ab c"] {
            assert!(!holds(text), "{text}");
        }
        let position = |text: &str| set.position(text, &list, String::as_str);
        assert_eq!(["word-0001x", "abc", "ab", "word-0001"].map(position), [Some(1), Some(5001), None, None]);
    }

    #[test]
    fn of_words_that_overlap_nothing_is_left() {
        for (text, want) in [
            ("no", "no"),
            ("a secret b secret", "a LONG b LONG"),
            ("secrete, cretes", "LONG, *s"),
            ("a secretail b", "a LONG b"),
            ("secsecret", "secLONG"),
        ] {
            assert_eq!(cover(&["secret", "crete", "etail"], text), want, "{text}");
        }
    }

    #[test]
    fn a_word_is_found_across_the_ends_of_lines() {
        let word = "Q0FOQVJZLVplYnJh";
        for text in [
            "Q0FOQV\nJZLVplYnJh",
            "Q0F\r\nOQVJ\r\nZLVplYnJh",
            "Q0FOQV\n    JZLVpl\n    YnJh",
            r"Q0FOQV\nJZLVplYnJh",
            r"Q0FOQV\\r\\nJZLVplYnJh",
            "Q0FOQV\n      + JZLVplYnJh",
        ] {
            assert_eq!(cover(&[word], &format!("a\nb {text}c\nd")), "a\nb LONGc\nd", "{text}");
        }
        assert_eq!(cover(&["short"], "sho\nrt"), "sho\nrt");
    }
}

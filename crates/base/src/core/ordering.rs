//! Sorting that is compiled once. The standard library's stable sort is 6 KB of machine code, and is compiled again for each
//! closure that it gets. Each `collect` into a `BTreeMap` has such a closure, too.

use std::cmp::Ordering;
use std::collections::BTreeMap;

/// Replaces `sort_by` and `sort_by_key`. Equal items keep their order.
pub trait OrderBy<T> {
    fn order_by(&mut self, compare: impl FnMut(&T, &T) -> Ordering);

    fn order_by_key<K: Ord>(&mut self, mut key: impl FnMut(&T) -> K) {
        self.order_by(|left, right| key(left).cmp(&key(right)));
    }
}

impl<T> OrderBy<T> for [T] {
    fn order_by(&mut self, mut compare: impl FnMut(&T, &T) -> Ordering) {
        if self.len() > 1 {
            for (left, right) in list_swaps(self.len(), &mut |left, right| compare(&self[left], &self[right])) {
                self.swap(left, right);
            }
        }
    }
}

/// The swaps that sort `count` items, which `compare` knows by their indexes.
#[expect(clippy::disallowed_methods, reason = "this is the only copy")]
fn list_swaps(count: usize, compare: &mut dyn FnMut(usize, usize) -> Ordering) -> Vec<(usize, usize)> {
    let mut sources = Vec::from_iter(0..count);
    sources.sort_by(|left, right| compare(*left, *right));

    // Each cycle is followed once. A place that has its item becomes its own source.
    let mut swaps = Vec::new();
    for start in 0..count {
        let mut place = start;
        loop {
            let source = std::mem::replace(&mut sources[place], place);
            if source == start {
                break;
            }
            swaps.push((place, source));
            place = source;
        }
    }
    swaps
}

/// Replaces `collect` for a `BTreeMap`. Of equal keys, the last value stays.
pub trait CollectMap<K: Ord, V>: IntoIterator<Item = (K, V)> + Sized {
    fn collect_map(self) -> BTreeMap<K, V> {
        let mut map = BTreeMap::new();
        for (key, value) in self {
            map.insert(key, value);
        }
        map
    }
}

impl<K: Ord, V, I: IntoIterator<Item = (K, V)>> CollectMap<K, V> for I {}

#[cfg(test)]
mod tests {
    use super::*;

    proptest::proptest! {
        #[test]
        #[expect(clippy::disallowed_methods, reason = "it is the judge")]
        fn the_results_are_those_of_the_standard_library(mut pairs in proptest::collection::vec((0..9u8, 0..99u8), 0..70)) {
            assert_eq!(pairs.clone().collect_map(), BTreeMap::from_iter(pairs.clone()));

            let mut expected = pairs.clone();
            expected.sort_by_key(|(key, _)| *key);
            pairs.order_by_key(|(key, _)| *key);
            assert_eq!(pairs, expected);
        }
    }
}

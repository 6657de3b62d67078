//! Compares two values and returns the differences, with both places.

use similar::DiffOp;
use std::sync::Arc;
use suil_base::core::differences::diff_items;
use suil_base::data::{Ciphertext, Vault, YamlKind, YamlMap, YamlValue};

/// One difference.
#[derive(Clone, Debug)]
pub struct ValueDifference {
    /// The path of keys to the value, with the indexes of list items.
    pub path: Vec<String>,
    pub what: DifferenceKind,
    pub before: Option<YamlValue>,
    pub after: Option<YamlValue>,
}

/// How a value differs.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum DifferenceKind {
    Added,
    Removed,
    Changed,
    /// The same keys in another order.
    Reordered,
    /// A secret with another ciphertext that no key decrypts: it may have changed, or was only encrypted again.
    Sealed,
}

/// Compares two trees.
pub struct ValueComparison<'a> {
    vault: &'a Vault,
    path: Vec<String>,
    found: Vec<ValueDifference>,
}

impl ValueComparison<'_> {
    pub fn new(vault: &Vault) -> ValueComparison<'_> {
        ValueComparison { vault, path: Vec::new(), found: Vec::new() }
    }

    pub fn into_differences(self) -> Vec<ValueDifference> {
        self.found
    }

    /// Compares the values of `key`.
    pub fn compare(&mut self, key: &str, before: Option<&YamlValue>, after: Option<&YamlValue>) {
        self.path.push(key.to_owned());
        match (before, after) {
            (None, None) => {}
            (Some(before), Some(after)) => self.compare_values(before, after),
            (None, Some(_)) => self.add(DifferenceKind::Added, before, after),
            (Some(_), None) => self.add(DifferenceKind::Removed, before, after),
        }
        self.path.pop();
    }

    fn add(&mut self, what: DifferenceKind, before: Option<&YamlValue>, after: Option<&YamlValue>) {
        let path = self.path.clone();
        self.found.push(ValueDifference { path, what, before: before.cloned(), after: after.cloned() });
    }

    fn compare_values(&mut self, before: &YamlValue, after: &YamlValue) {
        if is_written_alike(before, after) {
            return;
        }
        match (&before.kind, &after.kind) {
            (YamlKind::Map(old), YamlKind::Map(new)) => {
                let known = self.found.len();
                self.compare_maps(old, new);
                let moved = !old
                    .keys()
                    .filter(|key| new.contains_key(*key))
                    .eq(new.keys().filter(|key| old.contains_key(*key)));
                if self.found.len() == known && moved {
                    self.add(DifferenceKind::Reordered, Some(before), Some(after));
                }
            }
            (YamlKind::List(old), YamlKind::List(new)) => self.compare_lists(old, new),
            (YamlKind::Secret(old), YamlKind::Secret(new)) => match self.same_secret(old, new, before, after) {
                Some(true) => {}
                Some(false) => self.add(DifferenceKind::Changed, Some(before), Some(after)),
                None => self.add(DifferenceKind::Sealed, Some(before), Some(after)),
            },
            _ => self.add(DifferenceKind::Changed, Some(before), Some(after)),
        }
    }

    fn compare_maps(&mut self, old: &YamlMap, new: &YamlMap) {
        for (key, slot) in new {
            self.compare(key, old.get(key).map(|slot| &slot.value), Some(&slot.value));
        }
        for (key, slot) in old.iter().filter(|(key, _)| !new.contains_key(*key)) {
            self.compare(key, Some(&slot.value), None);
        }
    }

    /// Items with unique names are matched by name, others by their neighbours.
    fn compare_lists(&mut self, old: &[YamlValue], new: &[YamlValue]) {
        // Usually most of a long list is unchanged: for example, a lookup finds one more node.
        let alike = |(a, b): &(&YamlValue, &YamlValue)| is_written_alike(a, b);
        let head = old.iter().zip(new).take_while(alike).count();
        let rest = |list: &[YamlValue]| list.get(head..).unwrap_or_default().to_vec();
        let (mut old, mut new) = (rest(old), rest(new));
        let tail = old.iter().rev().zip(new.iter().rev()).take_while(alike).count();
        old.truncate(old.len() - tail);
        new.truncate(new.len() - tail);
        let (named, before, after): (bool, Vec<_>, Vec<_>) = match (read_unique_names(&old), read_unique_names(&new)) {
            (Some(old), Some(new)) => (true, old, new),
            _ => (false, old.iter().map(format_item).collect(), new.iter().map(format_item).collect()),
        };
        for op in diff_items(&before, &after) {
            let (_, from, to) = op.as_tag_tuple();
            let shared = match op {
                DiffOp::Equal { len, .. } => len,
                _ if named => 0,
                _ => from.len().min(to.len()),
            };
            let pairs = from.clone().zip(to.clone()).take(shared);
            for (i, j) in pairs {
                self.compare(&(head + j).to_string(), old.get(i), new.get(j));
            }
            for i in from.skip(shared) {
                self.compare(&(head + i).to_string(), old.get(i), None);
            }
            for j in to.skip(shared) {
                self.compare(&(head + j).to_string(), None, new.get(j));
            }
        }
    }

    /// True if two secrets are equal; `None` if one of them cannot be decrypted.
    fn same_secret(
        &self,
        old: &Arc<Ciphertext>,
        new: &Arc<Ciphertext>,
        before: &YamlValue,
        after: &YamlValue,
    ) -> Option<bool> {
        if old.stored.is_some() || new.stored.is_some() {
            return Some(old == new);
        }
        let key = self.path.join(".");
        let open = |cipher: &Ciphertext, value: &YamlValue| self.vault.reveal(cipher, &key, value.place).ok();
        Some(open(old, before)?.as_bytes() == open(new, after)?.as_bytes())
    }
}

/// True if both are written the same way, so a schema interprets them the same way.
pub fn is_written_alike(a: &YamlValue, b: &YamlValue) -> bool {
    match (&a.kind, &b.kind) {
        (YamlKind::Scalar(a), YamlKind::Scalar(b)) => a.resolved == b.resolved && a.text == b.text,
        (YamlKind::List(a), YamlKind::List(b)) => {
            Arc::ptr_eq(a, b) || a.len() == b.len() && a.iter().zip(b.iter()).all(|(a, b)| is_written_alike(a, b))
        }
        (YamlKind::Map(a), YamlKind::Map(b)) => {
            let keys = || a.keys().eq(b.keys());
            let values = || a.values().zip(b.values()).all(|(a, b)| is_written_alike(&a.value, &b.value));
            Arc::ptr_eq(a, b) || keys() && values()
        }
        (YamlKind::Secret(a), YamlKind::Secret(b)) => a == b,
        (YamlKind::Lookup(a), YamlKind::Lookup(b)) => a == b,
        _ => false,
    }
}

/// The names of the items, if each has a unique one.
fn read_unique_names(list: &[YamlValue]) -> Option<Vec<String>> {
    let names: Vec<String> =
        list.iter().map(|item| item.get("name")?.as_str().map(str::to_owned)).collect::<Option<_>>()?;
    let mut sorted: Vec<&String> = names.iter().collect();
    sorted.sort_unstable();
    sorted.windows(2).all(|pair| pair.first() != pair.last()).then_some(names)
}

/// The text by which an item is matched with others: all of its data.
fn format_item(item: &YamlValue) -> String {
    item.to_plain_value(&mut |cipher, _| cipher.marker().into()).to_json_line()
}

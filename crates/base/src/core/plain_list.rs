//! The items of a list in a [`PlainValue`].

use super::PlainValue;
use std::ops::{Deref, DerefMut};
use std::sync::Arc;

/// Behaves like a `Vec`. A lookup over all nodes is in the config of each node, so such a list can be shared.
#[derive(Clone)]
pub enum PlainList {
    Owned(Vec<PlainValue>),
    /// Never contains a secret, because its memory is not overwritten. A change makes a copy.
    Shared(Arc<Vec<PlainValue>>),
}

impl PlainList {
    pub fn is_shared(&self) -> bool {
        matches!(self, PlainList::Shared(_))
    }

    pub fn into_vec(self) -> Vec<PlainValue> {
        match self {
            PlainList::Owned(items) => items,
            PlainList::Shared(items) => Arc::unwrap_or_clone(items),
        }
    }
}

impl Deref for PlainList {
    type Target = Vec<PlainValue>;

    fn deref(&self) -> &Vec<PlainValue> {
        match self {
            PlainList::Owned(items) => items,
            PlainList::Shared(items) => items,
        }
    }
}

impl DerefMut for PlainList {
    fn deref_mut(&mut self) -> &mut Vec<PlainValue> {
        match self {
            PlainList::Owned(items) => items,
            PlainList::Shared(items) => {
                *self = PlainList::Owned(items.to_vec());
                self.deref_mut()
            }
        }
    }
}

impl PartialEq for PlainList {
    fn eq(&self, other: &PlainList) -> bool {
        std::ptr::eq(&**self, &**other) || **self == **other
    }
}

impl std::fmt::Debug for PlainList {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        (**self).fmt(f)
    }
}

impl FromIterator<PlainValue> for PlainList {
    fn from_iter<I: IntoIterator<Item = PlainValue>>(items: I) -> PlainList {
        PlainList::Owned(items.into_iter().collect())
    }
}

impl IntoIterator for PlainList {
    type Item = PlainValue;
    type IntoIter = std::vec::IntoIter<PlainValue>;

    fn into_iter(self) -> Self::IntoIter {
        self.into_vec().into_iter()
    }
}

impl<'a> IntoIterator for &'a PlainList {
    type Item = &'a PlainValue;
    type IntoIter = std::slice::Iter<'a, PlainValue>;

    fn into_iter(self) -> Self::IntoIter {
        self.iter()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_change_to_a_shared_list_reaches_no_other_owner() {
        let shared = PlainList::Shared(Arc::new(vec!["a".into()]));
        let mut changed = shared.clone();
        changed.push("b".into());

        assert_eq!(shared, PlainList::Owned(vec!["a".into()]));
        assert!(changed.len() == 2 && !changed.is_shared());
    }
}

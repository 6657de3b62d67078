//! Remembers the long lists that have passed one rule of a schema, so that a lookup over all nodes is checked only once.

use parking_lot::Mutex;
use std::sync::{Arc, Weak};
use suil_base::core::{PlainList, PlainValue};
use suil_base::data::YamlValue;

/// A shorter list is checked again.
pub const SHORTEST_SHARED_LIST: usize = 32;
const MOST_LISTS: usize = 16;

#[derive(Debug)]
struct CheckedList {
    /// While this exists, no other list can get the address, and `Arc::make_mut` moves the list before it changes.
    source: Weak<Vec<YamlValue>>,
    items: PlainList,
}

#[derive(Debug, Default)]
pub struct CheckedLists(Mutex<Vec<CheckedList>>);

impl CheckedLists {
    pub fn find(&self, source: &Arc<Vec<YamlValue>>) -> Option<PlainList> {
        let lists = self.0.lock();
        lists.iter().find(|list| list.source.as_ptr() == Arc::as_ptr(source)).map(|list| list.items.clone())
    }

    /// `items` must contain no secret.
    pub fn share(&self, source: &Arc<Vec<YamlValue>>, items: Vec<PlainValue>) -> PlainList {
        let items = PlainList::Shared(Arc::new(items));

        let mut lists = self.0.lock();
        lists.retain(|list| list.source.strong_count() > 0);
        lists.insert(0, CheckedList { source: Arc::downgrade(source), items: items.clone() });
        lists.truncate(MOST_LISTS);
        items
    }
}

/// The copy of a rule may become another rule, so it begins empty.
impl Clone for CheckedLists {
    fn clone(&self) -> CheckedLists {
        CheckedLists::default()
    }
}

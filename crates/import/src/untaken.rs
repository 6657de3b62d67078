//! The list of what was not taken over, and where it is.

use suil_base::core::PlainValue;

#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub struct UntakenItem {
    pub file: String,
    /// 0 if the whole file is meant.
    pub line: usize,
    pub name: String,
    pub why: String,
    /// True if the item is a secret, or reads one.
    pub is_secret: bool,
}

#[derive(Clone, Default, Debug)]
pub struct UntakenItems(Vec<UntakenItem>);

impl UntakenItem {
    pub fn new(file: &str, line: usize, name: &str, why: &str) -> UntakenItem {
        UntakenItem { file: file.to_owned(), line, name: name.to_owned(), why: why.to_owned(), is_secret: false }
    }

    /// `group_vars/all.yml:3`
    pub fn place(&self) -> String {
        if self.line == 0 { self.file.clone() } else { format!("{}:{}", self.file, self.line) }
    }

    pub fn to_plain_value(&self) -> PlainValue {
        PlainValue::from_iter([
            ("file", PlainValue::from(&self.file)),
            ("line", PlainValue::from(Some(self.line).filter(|line| *line > 0))),
            ("name", PlainValue::from(&self.name)),
            ("why", PlainValue::from(&self.why)),
        ])
    }
}

impl UntakenItems {
    pub fn add(&mut self, file: &str, line: usize, name: &str, why: &str) {
        self.push(UntakenItem::new(file, line, name, why));
    }

    /// Adds a whole file that is encrypted.
    pub fn add_secret(&mut self, file: &str, name: &str, why: &str) {
        self.push(UntakenItem { is_secret: true, ..UntakenItem::new(file, 0, name, why) });
    }

    pub fn push(&mut self, item: UntakenItem) {
        self.0.push(item);
    }

    pub fn count(&self) -> usize {
        self.0.len()
    }

    pub fn has_whole_file(&self) -> bool {
        self.0.iter().any(|item| item.line == 0 || item.file.rsplit('/').next() == Some(&item.name))
    }

    /// The items by place, each once.
    pub fn into_sorted(mut self) -> Vec<UntakenItem> {
        self.0.sort();
        self.0.dedup();
        self.0
    }
}

//! The pending triggers of a node: triggers that were requested and have not run yet. The node itself stores them, in a
//! file that exists only while there are any, so that every control machine finds them.
//!
//! One line each: module, id of the resource, reason, separated by tabs. `owe` in `collector/common/base.sh` writes them.

use super::{FactRequest, Facts};
use std::collections::BTreeMap;
use suil_base::core::shell;

/// For each module, the resources with pending triggers, and the reasons.
pub type TriggersByModule = BTreeMap<String, BTreeMap<String, String>>;

/// Why `later` must run after `first`. Both are titles of operations.
pub fn explain_trigger(first: &str, later: &str) -> String {
    format!("`{first}` was begun and `{later}` was not performed after it")
}

/// True if only a reload is needed, according to a text of [`explain_trigger`].
pub fn asks_for_reload(why: &str) -> bool {
    why.contains("` was begun and `reload ")
}

/// The request for all pending triggers of a node.
pub fn request_triggers() -> FactRequest {
    FactRequest::new("owed", ["-"])
}

/// The pending triggers that the node reports; `None` if it cannot store them.
///
/// # Errors
/// They are unknown; the message is the node's.
pub fn read_triggers(facts: &Facts) -> Result<Option<TriggersByModule>, String> {
    let fields = facts.known_fields(&request_triggers())?;
    match fields.text("state").as_deref() {
        Some("nowhere") => return Ok(None),
        Some("nothing") => return Ok(Some(TriggersByModule::new())),
        _ => {}
    }
    let mut debts = TriggersByModule::new();
    for line in fields.text("owed").unwrap_or_default().lines() {
        let mut words = line.splitn(3, '\t').map(unescape_word);
        let (Some(module), Some(id), Some(why)) = (words.next(), words.next(), words.next()) else {
            return Err(format!("the list of pending triggers contains an invalid line: `{line}`"));
        };
        debts.entry(module).or_default().insert(id, why);
    }
    Ok(Some(debts))
}

/// A change of the pending triggers, which the node records together with an operation.
#[derive(Clone, PartialEq, Eq, Default, Debug)]
pub struct TriggerListUpdate {
    lines: String,
}

impl TriggerListUpdate {
    /// Adds a pending trigger: the module, the id of the resource, and the reason.
    pub fn add(&mut self, module: &str, id: &str, why: &str) {
        self.lines.push_str(&format!("{}\t{}\t{}\n", escape_word(module), escape_word(id), escape_word(why)));
    }

    /// Removes a trigger that has run.
    pub fn complete(&mut self, module: &str, id: &str) {
        self.lines.push_str(&format!("{}\t{}\t\n", escape_word(module), escape_word(id)));
    }

    pub fn is_empty(&self) -> bool {
        self.lines.is_empty()
    }

    /// The script for the node; empty if nothing changes.
    pub fn script(&self) -> String {
        match self.is_empty() {
            true => String::new(),
            false => format!("owe {}\n", shell::quote(&self.lines)),
        }
    }
}

/// Escapes a word so that it contains no tab and no line end.
pub fn escape_word(word: &str) -> String {
    word.replace('\\', r"\\").replace('\t', r"\t").replace('\n', r"\n").replace('\r', r"\r")
}

pub fn unescape_word(word: &str) -> String {
    let mut out = String::with_capacity(word.len());
    let mut chars = word.chars();
    while let Some(c) = chars.next() {
        match (c, if c == '\\' { chars.next() } else { None }) {
            ('\\', Some('t')) => out.push('\t'),
            ('\\', Some('n')) => out.push('\n'),
            ('\\', Some('r')) => out.push('\r'),
            ('\\', Some(other)) => out.push(other),
            _ => out.push(c),
        }
    }
    out
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::resource::{FactAnswer, FactFields};

    #[test]
    fn names_with_tabs_and_line_ends_come_back_as_they_were() {
        let id = "file /a\tb\nc\\t\r";
        let mut change = TriggerListUpdate::default();
        change.add("web", id, "why\nnot");
        assert!(change.script().starts_with("owe 'web\tfile /a\\tb\\nc\\\\t\\r\twhy\\nnot\n'"), "{}", change.script());
        let mut facts = Facts::default();
        let fields = FactFields::from_pairs([("state", "something"), ("owed", change.lines.as_str())]);
        facts.insert(request_triggers(), FactAnswer::Known(fields));
        let debts = read_triggers(&facts).expect("known").expect("a place");
        assert_eq!(debts["web"][id], "why\nnot");
    }

    #[test]
    fn what_cannot_be_read_is_not_taken_for_nothing() {
        assert!(read_triggers(&Facts::default()).is_err());
        let mut facts = Facts::default();
        facts.insert(
            request_triggers(),
            FactAnswer::Known(FactFields::from_pairs([("state", "something"), ("owed", "half a line\n")])),
        );
        assert!(read_triggers(&facts).is_err());
        facts.insert(request_triggers(), FactAnswer::Known(FactFields::from_pairs([("state", "nowhere")])));
        assert_eq!(read_triggers(&facts), Ok(None));
    }
}

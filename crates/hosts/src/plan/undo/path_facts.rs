//! The state of one path in a report of the journal, and the differences between two states.

use std::collections::{BTreeMap, BTreeSet};
use suil_base::core::CollectMap;

/// Longer texts are not shown as a diff.
const SHOWN: u64 = 64 * 1024;

const LABEL: &str = "security.selinux";

#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub(super) struct PathFacts {
    pub kind: PathKind,
    /// `UID:GID:MODE`
    pub access: String,
    /// The digest of a file or the target of a symlink. A large file has its size and time.
    pub content: String,
    pub size: u64,
    /// The number of paths in a folder.
    pub entries: usize,
    /// `None` if they are not known.
    pub attributes: Option<PathAttributes>,
}

#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub(super) enum PathKind {
    #[default]
    Missing,
    File,
    Folder,
    Link,
    Other,
}

/// The extended attributes of a path, with their values in hex.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub(super) struct PathAttributes(BTreeMap<String, String>);

impl PathAttributes {
    pub fn parse(list: &str) -> PathAttributes {
        let pairs = list.split(' ').filter_map(|word| word.split_once('='));
        PathAttributes(pairs.map(|(name, value)| (name.to_owned(), value.to_owned())).collect_map())
    }

    pub fn forget_label(&mut self) {
        self.0.remove(LABEL);
    }

    /// A path without a label was seen while SELinux was off, so any label agrees with it.
    fn list_differences(&self, other: &PathAttributes) -> BTreeSet<&'static str> {
        let differs = |name: &&String| match (self.0.get(*name), other.0.get(*name)) {
            // Only some tools end a label with a NUL.
            (Some(one), Some(other)) if *name == LABEL => one.trim_end_matches("00") != other.trim_end_matches("00"),
            (one, other) => *name != LABEL && one != other,
        };
        let describe = |name: &String| match name.as_str() {
            "system.posix_acl_access" => "ACL",
            "system.posix_acl_default" => "default ACL",
            "security.capability" => "capabilities",
            LABEL => "SELinux label",
            _ => "extended attributes",
        };
        self.0.keys().chain(other.0.keys()).filter(differs).map(describe).collect()
    }
}

impl PathFacts {
    /// Compares only what `self` knows.
    pub fn is_met_by(&self, other: &PathFacts) -> bool {
        self.kind == other.kind
            && !self.has_other_content(other)
            && (self.access.is_empty() || self.access == other.access)
            && self.list_other_attributes(other).is_empty()
    }

    pub fn has_other_content(&self, other: &PathFacts) -> bool {
        !self.content.is_empty() && self.content != other.content
    }

    pub fn list_other_attributes(&self, other: &PathFacts) -> BTreeSet<&'static str> {
        let both = self.attributes.as_ref().zip(other.attributes.as_ref());
        both.map(|(one, other)| one.list_differences(other)).unwrap_or_default()
    }

    /// The parts of the access that differ, each with its own value and the other one.
    pub fn list_other_access(&self, other: &PathFacts) -> Vec<(&'static str, String, String)> {
        let values = self.access.split_terminator(':').zip(other.access.split_terminator(':'));
        let differing = ["uid", "gid", "mode"].into_iter().zip(values).filter(|(_, (one, other))| one != other);

        let format = |name, value: &str| if name == "mode" { format!("0{value:0>3}") } else { value.to_owned() };
        differing.map(|(name, (one, other))| (name, format(name, one), format(name, other))).collect()
    }

    pub fn forget_access(&mut self) {
        self.access.clear();
        self.attributes = None;
    }

    pub fn is_public_text(&self) -> bool {
        self.kind == PathKind::File && self.size <= SHOWN && self.access.ends_with(['4', '5', '6', '7'])
    }

    /// For a change that someone has made after the run.
    pub fn describe_change_to(&self, now: &PathFacts) -> String {
        let change = match (self.kind, now.kind) {
            (PathKind::Missing, _) => "was created",
            (_, PathKind::Missing) => "was removed",
            _ if self.kind != now.kind => "was replaced",
            _ if self.has_other_content(now) => "was edited",
            _ if self.list_other_attributes(now).is_empty() => "has a different owner or mode",
            _ => return self.describe_difference(now),
        };
        change.to_owned()
    }

    /// For a path that should be as `self`.
    pub fn describe_difference(&self, now: &PathFacts) -> String {
        match (self.kind, now.kind) {
            (PathKind::Missing, _) => return "still exists".to_owned(),
            (_, PathKind::Missing) => return "is missing".to_owned(),
            _ if self.kind != now.kind => return "is another kind of file".to_owned(),
            _ => {}
        }

        let mut parts = Vec::from_iter(self.has_other_content(now).then(|| "content".to_owned()));
        parts.extend(
            self.list_other_access(now)
                .into_iter()
                .map(|(name, wanted, found)| format!("{name} ({found}, not {wanted})")),
        );
        parts.extend(self.list_other_attributes(now).into_iter().map(str::to_owned));
        format!("differs in its {}", parts.join(", "))
    }
}

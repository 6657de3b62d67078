//! The state of a path, from the fields of an answer.

use super::format_mode;
use crate::resource::files::file_access::is_access_path;
use crate::resource::{FactFields, FactRequest, Facts};

#[derive(Clone, PartialEq, Eq, Debug)]
pub enum PathType {
    Missing,
    File,
    Directory,
    Link,
    /// A socket, a device, …, which suil never changes.
    Other(String),
}

impl PathType {
    fn from_word(word: &str) -> PathType {
        match word {
            "missing" => PathType::Missing,
            "file" => PathType::File,
            "directory" => PathType::Directory,
            "link" => PathType::Link,
            other => PathType::Other(other.to_owned()),
        }
    }

    /// The type in messages, such as `a directory`.
    pub fn noun(&self) -> String {
        match self {
            PathType::Missing => "nothing".to_owned(),
            PathType::File => "a file".to_owned(),
            PathType::Directory => "a directory".to_owned(),
            PathType::Link => "a symlink".to_owned(),
            PathType::Other(word) => format!("a {word}"),
        }
    }
}

/// The owner, group and mode of one inode.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct PathAccess {
    pub mode: Option<u32>,
    pub uid: Option<String>,
    pub gid: Option<String>,
    pub owner: Option<String>,
    pub group: Option<String>,
}

impl PathAccess {
    /// The name and number of the owner or the group; for the mode, its text twice.
    pub fn part(&self, name: &str) -> (Option<String>, Option<String>) {
        match name {
            "owner" => (self.owner.clone(), self.uid.clone()),
            "group" => (self.group.clone(), self.gid.clone()),
            _ => (self.mode.map(format_mode), self.mode.map(format_mode)),
        }
    }
}

/// The state of a path.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct PathState {
    pub kind: PathType,
    pub access: PathAccess,
    /// The target of a symlink, as written in the link.
    pub target: Option<String>,
    /// The resolved path; `None` if the path contains no symlink.
    pub real: Option<String>,
    /// Why suil does not follow the symlink at the path: another user can change it and does not own its target.
    pub stray: Option<String>,
    /// The type and access of the target of a symlink.
    pub to: Option<(PathType, PathAccess)>,
    pub sha256: Option<String>,
    pub content: Option<Vec<u8>>,
    pub size: u64,
    /// The number of other names of a file.
    pub other_links: u64,
    /// The time of the last change, in seconds since 1970.
    pub changed_at: Option<i64>,
    /// The user and the group of the session.
    pub me: (String, String),
}

impl PathState {
    /// Reads the answer to [`super::request_path`].
    ///
    /// # Errors
    /// The state is unknown; the message is the node's.
    pub fn read(facts: &Facts, request: &FactRequest) -> Result<PathState, String> {
        let fields = facts.known_fields(request)?;
        let kind = fields.text("type").ok_or("the answer has no type")?;
        let to = fields.text("to_type").map(|kind| (PathType::from_word(&kind), read_access(fields, "to_")));
        let size = fields.text(if to.is_some() { "to_size" } else { "size" });
        let changed_at = fields.text(if to.is_some() { "to_mtime" } else { "mtime" });
        let me = |name| fields.text(name).unwrap_or_else(|| "0".to_owned());
        Ok(PathState {
            kind: PathType::from_word(&kind),
            access: read_access(fields, ""),
            target: fields.text("target"),
            real: fields.text("real").filter(|real| !real.is_empty()),
            stray: fields.text("stray"),
            to,
            sha256: fields.text("sha256"),
            content: fields.bytes("content").map(<[u8]>::to_vec),
            size: size.and_then(|size| size.parse().ok()).unwrap_or(0),
            other_links: fields.text("other_links").and_then(|count| count.parse().ok()).unwrap_or(0),
            changed_at: changed_at.and_then(|time| time.parse().ok()),
            me: (me("me_uid"), me("me_gid")),
        })
    }

    /// The addition to `path` in a title: ` through the symlink to /run/app`.
    pub fn format_through(&self, path: &str) -> String {
        match &self.real {
            Some(real) if real != path => format!(" through the symlink to {real}"),
            _ => String::new(),
        }
    }

    /// The line of a plan about the other names of a file that is replaced.
    pub fn describe_hard_links(&self) -> Vec<(&'static str, String)> {
        let text = format!("{} cut off, with the old content", self.other_links);
        (self.other_links > 0).then_some(("hard links", text)).into_iter().collect()
    }

    /// True if a change of `path`, or of its target, may cut suil's own access.
    pub fn is_access_path(&self, path: &str) -> bool {
        is_access_path(path) || self.real.as_deref().is_some_and(is_access_path)
    }

    /// The type and access after following all symlinks.
    pub fn follow_links(&self) -> (&PathType, &PathAccess) {
        match (&self.kind, &self.to) {
            (PathType::Link, Some((kind, access))) => (kind, access),
            _ => (&self.kind, &self.access),
        }
    }
}

fn read_access(fields: &FactFields, prefix: &str) -> PathAccess {
    let text = |name: &str| fields.text(&format!("{prefix}{name}"));
    PathAccess {
        mode: text("mode").and_then(|mode| u32::from_str_radix(&mode, 8).ok()),
        uid: text("uid"),
        gid: text("gid"),
        owner: text("owner"),
        group: text("group"),
    }
}

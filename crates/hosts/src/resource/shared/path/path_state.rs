//! The state of a path, which is the type of the fact `path`.

use super::format_mode;
use crate::resource::shared::FileContent;
use crate::resource::shared::access_paths::is_access_path;

#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub enum PathType {
    #[default]
    Missing,
    File,
    Directory,
    Link,
    /// A socket, a device, …, which suil never changes.
    Other(String),
}

impl PathType {
    /// Reads the bits of the type in a mode of `stat`.
    pub(super) fn from_raw_mode(mode: u32) -> Option<PathType> {
        Some(PathType::from_word(match mode & 0o170_000 {
            0o100_000 => "file",
            0o040_000 => "directory",
            0o120_000 => "link",
            0o010_000 => "fifo",
            0o020_000 => "character device",
            0o060_000 => "block device",
            0o140_000 => "socket",
            _ => return None,
        }))
    }

    pub(super) fn from_word(word: &str) -> PathType {
        match word {
            "missing" => PathType::Missing,
            "file" => PathType::File,
            "directory" => PathType::Directory,
            "link" => PathType::Link,
            other => PathType::Other(other.to_owned()),
        }
    }

    pub(super) fn word(&self) -> &str {
        match self {
            PathType::Missing => "missing",
            PathType::File => "file",
            PathType::Directory => "directory",
            PathType::Link => "link",
            PathType::Other(word) => word,
        }
    }

    /// The type in messages, such as `a directory`.
    pub fn noun(&self) -> String {
        match self {
            PathType::Missing => "nothing".to_owned(),
            PathType::Link => "a symlink".to_owned(),
            other => format!("a {}", other.word()),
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
    /// `name` is `owner`, `group` or `mode`. Returns the two ways in which the data may write that value: as a name, and as a
    /// number. For the mode, both are the same.
    pub fn part(&self, name: &str) -> (Option<String>, Option<String>) {
        match name {
            "owner" => (self.owner.clone(), self.uid.clone()),
            "group" => (self.group.clone(), self.gid.clone()),
            _ => (self.mode.map(format_mode), self.mode.map(format_mode)),
        }
    }
}

/// The state of a path.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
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
    /// The number of further hard links to a file.
    pub other_links: u64,
    /// The time of the last change, in seconds since 1970.
    pub changed_at: Option<i64>,
    /// The uid and the gid with which suil's session runs on the node.
    pub me: (String, String),
    /// Only in a *simulation*, the expected state after earlier changes of a plan: true for the `creates` of a command, which may
    /// be a file or a folder.
    pub is_type_guessed: bool,
    /// Only in a simulation: the fingerprints of the OpenPGP keys in a file that is not downloaded yet.
    pub fingerprints: Option<String>,
}

impl PathState {
    /// The addition to `path` in a title: ` through the symlink to /run/app`.
    pub fn format_through(&self, path: &str) -> String {
        match &self.real {
            Some(real) if real != path => format!(" through the symlink to {real}"),
            _ => String::new(),
        }
    }

    /// The remark in a plan that replacing the file separates it from its other hard links.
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

    /// True if the path does not exist, with symlinks followed.
    pub fn is_missing(&self) -> bool {
        *self.follow_links().0 == PathType::Missing
    }

    pub fn simulate_removal(&mut self) {
        *self = PathState { me: self.me.clone(), ..PathState::default() };
    }

    /// Sets the type after following all symlinks, and returns the access there.
    pub fn simulate_type(&mut self, kind: PathType) -> &mut PathAccess {
        if self.kind != PathType::Link {
            self.kind = kind;
            return &mut self.access;
        }

        let (target_kind, target_access) = self.to.get_or_insert_default();
        *target_kind = kind;
        target_access
    }

    /// Sets size, digest and, if it can be shown, the content.
    pub fn simulate_content(&mut self, content: &FileContent) {
        self.size = content.size();
        self.sha256 = Some(content.sha256());
        self.other_links = 0;
        self.content = match content {
            FileContent::Bytes(bytes) => Some(bytes.to_vec()),
            FileContent::File { .. } | FileContent::Download(_) => None,
        };
    }
}

//! The fields of an answer about a path: how they come from the node's raw answer, and how they hold a [`PathState`].

use super::{PathAccess, PathState, PathType, format_mode, parse_mode};
use crate::resource::shared::{FactAnswer, FactFields, FactRequest, Facts, FieldReader, Fields};

/// The names of the fields that describe the path itself, and the target of its symlink.
const OWN_FIELDS: InodeFields = ["type", "mode", "uid", "gid", "owner", "group", "size", "mtime"];
const TARGET_FIELDS: InodeFields =
    ["to_type", "to_mode", "to_uid", "to_gid", "to_owner", "to_group", "to_size", "to_mtime"];

type InodeFields = [&'static str; 8];

const CONTENT: &str = "content";

/// The digest from an answer about a path. Unlike a [`PathState`], it is read without a copy of the content.
#[derive(Fields)]
pub struct PathDigest {
    pub sha256: Option<String>,
    #[field(name = "type")]
    kind: String,
}

impl PathDigest {
    /// The digest of the content; `None` if the path has none, or if the answer is unknown.
    pub fn find(facts: &Facts, request: &FactRequest) -> Option<String> {
        facts.read::<PathDigest>(request).ok()?.sha256
    }

    /// True if nothing is at the path, not even a broken symlink.
    pub fn is_missing(&self) -> bool {
        self.kind == PathType::Missing.word()
    }
}

/// What `stat` says about a path, or about the target of a symlink.
#[derive(Default)]
pub(super) struct Inode {
    kind: PathType,
    access: PathAccess,
    size: u64,
    changed_at: Option<i64>,
    other_links: u64,
}

/// Converts the raw answer of the shell function `facts_path` to the fields of a [`PathState`]. `stat` describes the path
/// itself, and `to_stat` the target of a symlink.
pub fn parse_path_answer(raw: FactFields) -> FactAnswer {
    let mut fields = FactFields::default();
    for (name, value) in raw.0 {
        match name.as_str() {
            // The symlink is broken, so its target is missing.
            "to_stat" if value.is_empty() => Inode::default().write(&mut fields, TARGET_FIELDS),
            "stat" | "to_stat" => {
                let line = String::from_utf8_lossy(&value);
                let Some(inode) = Inode::parse(&line) else {
                    return FactAnswer::Unknown(format!("stat printed a line that suil cannot read: {line}"));
                };
                inode.write(&mut fields, if name == "stat" { OWN_FIELDS } else { TARGET_FIELDS });
            }
            // These two are not the owner of the path, but the user and the group of suil's session.
            "uid" => fields.write("me_uid", &value),
            "gid" => fields.write("me_gid", &value),
            // `stat` tells the type more exactly.
            "type" if value != b"missing" => {}
            "sha256" if value.is_empty() => {}
            _ => fields.0.extend([(name, value)]),
        }
    }

    if !fields.0.contains_key("type") {
        return FactAnswer::Unknown("the node did not report what is at the path".to_owned());
    }
    FactAnswer::Known(fields)
}

impl Inode {
    /// Reads a line such as `81a4:0:0:1234:1796016608.1:root:root`. It begins with the raw mode in hexadecimal, and the number of
    /// links follows the time.
    pub(super) fn parse(line: &str) -> Option<Inode> {
        let parts: Vec<&str> = line.splitn(7, ':').collect();
        let &[raw_mode, uid, gid, size, time_and_links, owner, group] = parts.as_slice() else { return None };
        let (time, links) = time_and_links.split_once('.').unwrap_or((time_and_links, "1"));
        let raw_mode = u32::from_str_radix(raw_mode, 16).ok()?;
        let kind = PathType::from_raw_mode(raw_mode)?;

        let read_number = |text: &str| text.parse::<u64>().is_ok().then(|| text.to_owned());
        // stat prints `UNKNOWN` for a number without a name.
        let read_name = |text: &str| (text != "UNKNOWN").then(|| text.to_owned());
        let access = PathAccess {
            mode: Some(raw_mode & 0o7777),
            uid: Some(read_number(uid)?),
            gid: Some(read_number(gid)?),
            owner: read_name(owner),
            group: read_name(group),
        };

        let other_links = if kind == PathType::File { links.parse().unwrap_or(1u64).saturating_sub(1) } else { 0 };
        Some(Inode { kind, access, size: size.parse().ok()?, changed_at: Some(time.parse().ok()?), other_links })
    }

    /// `None` if the answer does not describe it.
    fn read(reader: &mut FieldReader<'_>, names: InodeFields) -> Option<Inode> {
        let [kind, mode, uid, gid, owner, group, size, time] = names.map(|name| reader.read::<Option<String>>(name));
        Some(Inode {
            kind: PathType::from_word(&kind?),
            access: PathAccess { mode: mode.as_deref().and_then(parse_mode), uid, gid, owner, group },
            size: size.and_then(|size| size.parse().ok()).unwrap_or(0),
            changed_at: time.and_then(|time| time.parse().ok()),
            other_links: reader.read::<Option<u64>>("other_links").unwrap_or(0),
        })
    }

    fn write(self, fields: &mut FactFields, names: InodeFields) {
        let PathAccess { mode, uid, gid, owner, group } = self.access;
        let size = (self.kind != PathType::Missing).then(|| self.size.to_string());
        let time = self.changed_at.map(|time| time.to_string());
        let values = [Some(self.kind.word().to_owned()), mode.map(format_mode), uid, gid, owner, group, size, time];

        for (name, value) in names.into_iter().zip(values) {
            fields.write(name, &value);
        }
        fields.write("other_links", &(self.other_links > 0).then_some(self.other_links));
    }
}

impl PathState {
    /// The state as far as `stat` shows it.
    pub(super) fn from_inodes(own: Inode, target: Option<Inode>) -> PathState {
        let &Inode { size, changed_at, other_links, .. } = target.as_ref().unwrap_or(&own);
        let to = target.map(|target| (target.kind, target.access));
        PathState { kind: own.kind, access: own.access, to, size, changed_at, other_links, ..PathState::default() }
    }

    /// Changes the state that `fields` hold. The content may be large, so it is moved instead of copied.
    pub(super) fn change_fields(fields: &mut FactFields, change: impl FnOnce(&mut PathState)) {
        let content = fields.0.remove(CONTENT);
        let mut state = PathState { content, ..PathState::from_fields(fields) };
        change(&mut state);

        let content = state.content.take();
        *fields = state.to_fields();
        fields.0.extend(content.map(|content| (CONTENT.to_owned(), content)));
    }
}

impl Fields for PathState {
    fn read(reader: &mut FieldReader<'_>) -> PathState {
        let own = Inode::read(reader, OWN_FIELDS).unwrap_or_default();
        let target = Inode::read(reader, TARGET_FIELDS);
        let me = ["me_uid", "me_gid"].map(|name| reader.read::<Option<String>>(name).unwrap_or_else(|| "0".to_owned()));

        PathState {
            target: reader.read("target"),
            real: reader.read::<Option<String>>("real").filter(|real| !real.is_empty()),
            stray: reader.read("stray"),
            sha256: reader.read("sha256"),
            content: reader.read(CONTENT),
            me: me.into(),
            is_type_guessed: reader.read::<Option<bool>>("type_is_guessed") == Some(true),
            fingerprints: reader.read("fingerprints"),
            ..PathState::from_inodes(own, target)
        }
    }

    fn write(&self, fields: &mut FactFields) {
        let &PathState { size, changed_at, other_links, .. } = self;
        let to_inode = |kind, access| Inode { kind, access, size, changed_at, other_links };
        to_inode(self.kind.clone(), self.access.clone()).write(fields, OWN_FIELDS);
        if let Some((kind, access)) = self.to.clone() {
            to_inode(kind, access).write(fields, TARGET_FIELDS);
        }

        fields.write("target", &self.target);
        fields.write("real", &self.real);
        fields.write("stray", &self.stray);
        fields.write("sha256", &self.sha256);
        fields.write(CONTENT, &self.content);
        fields.write("me_uid", &self.me.0);
        fields.write("me_gid", &self.me.1);
        fields.write("type_is_guessed", &self.is_type_guessed.then_some(true));
        fields.write("fingerprints", &self.fingerprints);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_raw_line_becomes_fields_and_a_name_that_is_none_is_left_out() {
        let raw = FactFields::from_pairs([
            ("type", "file"),
            ("stat", "89ed:7:8:12:-5:UNKNOWN:EXAMPLE\\domain users"),
            ("uid", "0"),
        ]);
        let FactAnswer::Known(fields) = parse_path_answer(raw) else { panic!("unknown") };
        let want = [
            ("type", "file"),
            ("mode", "04755"),
            ("uid", "7"),
            ("gid", "8"),
            ("size", "12"),
            ("mtime", "-5"),
            ("group", "EXAMPLE\\domain users"),
            ("me_uid", "0"),
        ];
        assert_eq!(fields, FactFields::from_pairs(want));
    }

    /// Lines of another tool or for another file never count as the answer.
    #[test]
    fn a_line_that_is_no_stat_line_is_unknown() {
        for line in ["", "drwxr-xr-x 3 root root 4096 Nov 30 02:44 .", "81a4:0:0:x:5:root:root", "f1a4:0:0:1:5:a:b"] {
            let answer = parse_path_answer(FactFields::from_pairs([("type", "file"), ("stat", line)]));
            assert!(matches!(answer, FactAnswer::Unknown(_)), "{line}");
        }
    }
}

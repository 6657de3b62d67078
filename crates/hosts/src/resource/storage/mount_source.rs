//! Reads and writes lines of /etc/fstab, and compares such a line with what is mounted now.

use crate::resource::shared::{Choice, Fields, non_empty, path};

/// What a node says about a mount point.
#[derive(Clone, Default, Fields)]
pub struct MountFact {
    /// The current mount, written like a line of /etc/fstab; empty if nothing is mounted.
    pub now: String,
    /// The part of the filesystem that is mounted.
    pub root: String,
    /// Whether the wanted device or folder is mounted; `None` for another kind of source.
    pub same: Option<bool>,
    /// The line that /etc/fstab has for the mount point; empty if it has none.
    pub saved: String,
    /// The first few files in the folder, which a new mount would hide.
    pub hides: String,
    /// True if the SSH keys of the login user are below the mount point.
    pub login: bool,
    /// Why the kernel refuses the saved line.
    pub refused: String,
}

impl MountFact {
    pub fn is_mounted(&self) -> bool {
        !self.now.is_empty()
    }

    /// For a diff: `/dev/sda1`, or `/dev/sda1[/srv/old]` for a part of it.
    pub fn describe_source(&self) -> String {
        let source = unescape_fstab(FstabEntry::parse(&self.now).source);
        match self.root.as_str() {
            "" | "/" => source,
            root => format!("{source}[{}]", unescape_fstab(root)),
        }
    }
}

/// How the node checks whether a source is the one that is mounted.
#[derive(Clone, Copy, PartialEq, Eq, Choice)]
pub enum SourceKind {
    Bind,
    Device,
    /// The node cannot check this source, for example an NFS export.
    #[choice(word = "-")]
    Other,
}

/// The fields of a line of /etc/fstab or /proc/mounts, still escaped.
#[derive(Clone, Copy, Default)]
pub struct FstabEntry<'a> {
    pub source: &'a str,
    pub kind: &'a str,
    pub options: &'a str,
}

impl<'a> FstabEntry<'a> {
    pub fn parse(line: &'a str) -> FstabEntry<'a> {
        let field = |index| line.split_whitespace().nth(index).unwrap_or_default();
        FstabEntry { source: field(0), kind: field(2), options: field(3) }
    }

    pub fn has_option(&self, name: &str) -> bool {
        self.options.split(',').any(|option| option == name)
    }

    /// True if the machine still boots when this mount fails.
    pub fn is_optional(&self) -> bool {
        ["nofail", "noauto", "_netdev", "x-systemd.automount"].iter().any(|option| self.has_option(option))
    }

    /// The paths that the mount needs: the folders of an overlay, or else the source.
    pub fn list_source_paths(&self) -> Vec<String> {
        let options = self.options.split(',').filter_map(|option| option.split_once('='));
        let layers = options.filter(|(name, _)| ["lowerdir", "lowerdir+", "upperdir", "workdir"].contains(name));
        let paths = layers.flat_map(|(_, folders)| folders.split(':')).chain([self.source]);
        paths.filter(|path| path.starts_with('/')).map(unescape_fstab).collect()
    }

    pub fn is_bind(&self) -> bool {
        self.has_option("bind") || self.has_option("rbind")
    }

    /// True for an overlay with `folder` as a layer. Mounted on that folder, it still shows the folder's files.
    pub fn is_overlay_of(&self, folder: &str) -> bool {
        self.kind == "overlay" && self.options.split([',', '=', ':']).any(|word| word == folder)
    }

    /// Returns the kind of the source and its path on the node, such as `/dev/disk/by-uuid/12` for `UUID=12`.
    pub fn locate_source(&self) -> (SourceKind, String) {
        let source = unescape_fstab(self.source);
        let is_image = source.starts_with('/') && self.has_option("loop");
        match source.split_once('=') {
            _ if self.is_bind() => (SourceKind::Bind, source),
            Some((tag @ ("UUID" | "LABEL" | "PARTUUID" | "PARTLABEL"), value)) => {
                let name = String::from_iter(value.trim_matches('"').chars().map(encode_for_udev));
                (SourceKind::Device, format!("/dev/disk/by-{}/{name}", tag.to_lowercase()))
            }
            _ if source.starts_with("/dev/") || is_image => (SourceKind::Device, source),
            _ => (SourceKind::Other, String::new()),
        }
    }

    /// True if the mounted source is not the one in this line.
    pub fn differs_from_mounted(&self, fact: &MountFact) -> bool {
        let now = FstabEntry::parse(&fact.now);
        // If systemd mounts the path on demand, it uses the new line of /etc/fstab.
        if now.source.is_empty() || now.kind == "autofs" {
            return false;
        }
        if let Some(is_same) = fact.same {
            return !is_same || self.is_other_subvolume(fact);
        }

        let is_network = |kind: &str| kind.starts_with("nfs") || ["cifs", "smb3"].contains(&kind);
        if is_network(self.kind) {
            return !is_network(now.kind) || self.source.trim_end_matches('/') != now.source.trim_end_matches('/');
        }
        if ["tmpfs", "ramfs"].contains(&self.kind) {
            return now.kind != self.kind;
        }
        // For other filesystems, the kernel may spell the same source differently. The source is therefore taken as
        // changed only if the saved line of /etc/fstab has another source, too.
        let saved = non_empty(&fact.saved).map(FstabEntry::parse);
        self.source != now.source && saved.is_some_and(|saved| saved.source != self.source)
    }

    /// A remount does not change the subvolume of btrfs.
    fn is_other_subvolume(&self, fact: &MountFact) -> bool {
        let wanted = self.options.rsplit(',').find_map(|option| option.strip_prefix("subvol="));
        let differs = wanted.is_some_and(|wanted| wanted.trim_matches('/') != fact.root.trim_matches('/'));
        self.kind == "btrfs" && !fact.root.is_empty() && differs
    }

    /// Options of this line that the mount lacks. Only options that the kernel reports for every mount are compared.
    pub fn missing_options(&self, fact: &MountFact) -> Vec<&'static str> {
        let now = FstabEntry::parse(&fact.now);
        if now.source.is_empty() || now.kind == "autofs" || now.kind.starts_with("fuse") {
            return Vec::new();
        }

        // A later option overrides an earlier one: `exec` and `defaults` cancel `noexec`, and `rw` cancels `ro`.
        let is_wanted = |flag: &str| {
            let opposite = flag.strip_prefix("no").unwrap_or("rw");
            self.options.split(',').rfind(|option| [flag, opposite, "defaults"].contains(option)) == Some(flag)
        };
        let flags = ["ro", "noexec", "nosuid", "nodev", "noatime", "nodiratime"];
        flags.into_iter().filter(|flag| is_wanted(flag) && !now.has_option(flag)).collect()
    }
}

/// True for a name such as /dev/sdb, which the kernel may give to another disk at the next boot.
pub fn is_unstable_name(device: &str) -> bool {
    let name = device.strip_prefix("/dev/").filter(|name| !name.contains('/')).unwrap_or_default();
    ["sd", "vd", "xvd", "hd", "nvme", "mmcblk", "dm-", "loop"].iter().any(|start| name.starts_with(start))
}

/// The advice for a device for which [`is_unstable_name`] is true.
pub const USE_STABLE_NAME: &str = "disks can change their names at boot: name the disk as in /dev/disk/by-id";

/// Escapes a word as in /etc/fstab and /proc/mounts.
pub fn escape_fstab(word: &str) -> String {
    word.replace('\\', "\\134").replace(' ', "\\040").replace('\t', "\\011").replace('\n', "\\012")
}

/// Returns the line with single spaces, and with the two numbers at its end, which /etc/fstab may omit.
pub fn normalize_fstab(line: &str) -> String {
    let mut fields: Vec<&str> = line.split_whitespace().collect();
    if fields.len() >= 4 {
        fields.resize(fields.len().max(6), "0");
    }
    fields.join(" ")
}

/// True if a line of /etc/fstab names `folder`, or a path in it.
pub fn names_path(line: &str, folder: &str) -> bool {
    line.split([' ', ',', '=']).any(|word| path::is_below(&unescape_fstab(word), folder))
}

/// Reverses [`escape_fstab`].
pub fn unescape_fstab(word: &str) -> String {
    let mut parts = word.split('\\');
    let mut text = parts.next().unwrap_or_default().to_owned();
    for part in parts {
        let (digits, after_digits) = part.split_at_checked(3).unwrap_or_default();
        match u8::from_str_radix(digits, 8) {
            Ok(code) if code.is_ascii() => text += &format!("{}{after_digits}", char::from(code)),
            _ => text += &format!("\\{part}"),
        }
    }
    text
}

/// Spells a character of a label as udev does in /dev/disk, for example `\x20` for a space.
fn encode_for_udev(c: char) -> String {
    let is_plain = c.is_ascii_alphanumeric() || "#+-.:=@_".contains(c) || !c.is_ascii();
    if is_plain { c.to_string() } else { format!("\\x{:02x}", u32::from(c)) }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn read<const N: usize>(fields: [(&str, &str); N]) -> MountFact {
        MountFact::from_fields(&crate::resource::shared::FactFields::from_pairs(fields))
    }

    #[test]
    fn each_spelling_of_a_source_is_compared_in_its_way() {
        for (line, how, path) in [
            ("/srv/new /p none bind 0 0", "bind", "/srv/new"),
            ("/srv/a\\040b /p none ro,rbind 0 0", "bind", "/srv/a b"),
            ("UUID=1-2 /p ext4 defaults 0 0", "device", "/dev/disk/by-uuid/1-2"),
            ("LABEL=my\\040disk/1 /p ext4 defaults 0 0", "device", "/dev/disk/by-label/my\\x20disk\\x2f1"),
            ("LABEL=\"data\" /p ext4 defaults 0 0", "device", "/dev/disk/by-label/data"),
            ("PARTUUID=7 /p ext4 defaults 0 0", "device", "/dev/disk/by-partuuid/7"),
            ("/dev/vg/data /p xfs defaults 0 0", "device", "/dev/vg/data"),
            ("/srv/disk.img /p ext4 loop 0 0", "device", "/srv/disk.img"),
            ("/srv/a /p fuse.bindfs defaults 0 0", "-", ""),
            ("nas:/vol /p nfs ro 0 0", "-", ""),
        ] {
            let (kind, source) = FstabEntry::parse(line).locate_source();
            assert_eq!((kind.word(), source.as_str()), (how, path), "{line}");
        }
    }

    /// Each line: the desired line of fstab, the current mount, the result of the node's comparison, the earlier line.
    #[test]
    fn another_source_is_seen_and_one_that_nobody_can_compare_is_left_alone() {
        for (line, now, same, saved, differs) in [
            ("/new /p none bind", "/dev/sda1 /p ext4 rw", "no", "/new /p none bind", true),
            ("/new /p none bind", "/dev/sda1 /p ext4 rw", "yes", "/old /p none bind", false),
            ("nas:/b /p nfs ro", "nas:/a /p nfs4 ro", "", "nas:/b /p nfs ro", true),
            ("nas:/b/ /p nfs ro", "nas:/b /p nfs4 ro", "", "nas:/b /p nfs ro", false),
            ("//nas/b /p cifs ro", "/dev/sda1 /p ext4 rw", "", "", true),
            ("tmpfs /p tmpfs size=1m", "none /p tmpfs rw", "", "none /p tmpfs", false),
            ("tmpfs /p tmpfs size=1m", "/dev/sda1 /p ext4 rw", "", "", true),
            ("a@h:/x /p fuse.sshfs rw", "a@h:/y /p fuse.sshfs rw", "", "a@h:/x /p fuse.sshfs rw", false),
            ("a@h:/x /p fuse.sshfs rw", "a@h:/y /p fuse.sshfs rw", "", "a@h:/y /p fuse.sshfs rw", true),
            ("nas:/b /p nfs x-systemd.automount", "systemd-1 /p autofs rw", "", "nas:/a /p nfs ro", false),
            ("nas:/b /p nfs ro", "", "", "nas:/a /p nfs ro", false),
        ] {
            let fact = read([("now", now), ("same", same), ("saved", saved)]);
            assert_eq!(FstabEntry::parse(line).differs_from_mounted(&fact), differs, "{line}, {now}");
        }
    }

    #[test]
    fn a_subvolume_is_a_part_of_the_source() {
        let fact = |root| read([("now", "/dev/sda1 /p btrfs rw"), ("same", "yes"), ("root", root)]);
        let line = FstabEntry::parse("/dev/sda1 /p btrfs noatime,subvol=@home 0 0");
        assert!(line.differs_from_mounted(&fact("/@")));
        assert!(!line.differs_from_mounted(&fact("/@home")));
    }

    #[test]
    fn only_options_that_the_line_names_last_are_missed() {
        for (options, now, missing) in [
            ("noexec,nosuid", "rw,nosuid,relatime", ["noexec"].as_slice()),
            ("noexec,exec,ro,defaults", "rw", &[]),
            ("defaults,ro", "ro,relatime", &[]),
            ("size=2m,noatime", "rw,relatime", &["noatime"]),
        ] {
            let now = format!("tmpfs /p tmpfs {now}");
            let line = format!("tmpfs /p tmpfs {options} 0 0");
            let fact = read([("now", now.as_str())]);
            assert_eq!(FstabEntry::parse(&line).missing_options(&fact), missing, "{options}");
        }
    }

    #[test]
    fn a_word_of_fstab_is_read_as_it_was_written() {
        for word in ["/a b", "/tab\there", "/back\\slash", "/plain", "/a\\9"] {
            assert_eq!(unescape_fstab(&escape_fstab(word)), word);
        }
        assert_eq!(unescape_fstab("/odd\\x"), "/odd\\x");
    }
}

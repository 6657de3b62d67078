//! Compares the source in a line of /etc/fstab with the current mount.

use crate::resource::shared::{Fields, non_empty};

/// What a node says about a mount point.
#[derive(Clone, Default, Fields)]
pub struct MountFact {
    /// The words of the current mount, as in /etc/fstab; empty if nothing is mounted.
    pub now: String,
    /// The part of the filesystem that is mounted.
    pub root: String,
    /// Whether the wanted device or folder is mounted; `None` for another kind of source.
    pub same: Option<bool>,
    /// Its line of /etc/fstab.
    pub saved: String,
    /// The first names that a new mount would hide.
    pub hides: String,
    /// True if the keys of the login user are below it.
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
        let source = unescape_fstab(MountWords::parse(&self.now).source);
        match self.root.as_str() {
            "" | "/" => source,
            root => format!("{source}[{}]", unescape_fstab(root)),
        }
    }
}

/// The words of a line of /etc/fstab, or the same words for a current mount.
#[derive(Clone, Copy, Default)]
pub struct MountWords<'a> {
    pub source: &'a str,
    pub kind: &'a str,
    pub options: &'a str,
}

impl<'a> MountWords<'a> {
    pub fn parse(line: &'a str) -> MountWords<'a> {
        let mut words = line.split_whitespace();
        let source = words.next().unwrap_or_default();
        let mut rest = words.skip(1);
        MountWords { source, kind: rest.next().unwrap_or_default(), options: rest.next().unwrap_or_default() }
    }

    pub fn has_option(&self, name: &str) -> bool {
        self.options.split(',').any(|option| option == name)
    }

    /// True if the machine also starts if this line fails.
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

    /// How the node compares the source with the current mount, and the path of the source.
    pub fn comparison(&self) -> (&'static str, String) {
        if self.has_option("bind") || self.has_option("rbind") {
            return ("bind", unescape_fstab(self.source));
        }
        let source = unescape_fstab(self.source);
        let tag = source.split_once('=').and_then(|(tag, value)| {
            let folder = match tag {
                "UUID" => "by-uuid",
                "LABEL" => "by-label",
                "PARTUUID" => "by-partuuid",
                "PARTLABEL" => "by-partlabel",
                _ => return None,
            };
            Some(format!("/dev/disk/{folder}/{}", encode_device_name(value.trim_matches('"'))))
        });
        match tag {
            Some(device) => ("device", device),
            None if source.starts_with("/dev/") || (source.starts_with('/') && self.has_option("loop")) => {
                ("device", source)
            }
            None => ("-", String::new()),
        }
    }

    /// True if the mounted source is not the one in this line.
    pub fn differs_from_mounted(&self, fact: &MountFact) -> bool {
        let now = MountWords::parse(&fact.now);
        // If systemd mounts the path on demand, it uses the new line of /etc/fstab.
        if now.source.is_empty() || now.kind == "autofs" {
            return false;
        }
        if let Some(is_same) = fact.same {
            return !is_same || self.is_other_subvolume(fact);
        }

        let is_shared = |kind: &str| kind.starts_with("nfs") || ["cifs", "smb3"].contains(&kind);
        if is_shared(self.kind) {
            return !is_shared(now.kind) || self.source.trim_end_matches('/') != now.source.trim_end_matches('/');
        }
        if ["tmpfs", "ramfs"].contains(&self.kind) {
            return now.kind != self.kind;
        }
        // For other file systems, the kernel may show the same source in another way. So it counts as different only if
        // the earlier line of /etc/fstab had another one, too.
        let saved = non_empty(&fact.saved).map(MountWords::parse);
        self.source != now.source && saved.is_some_and(|saved| saved.source != self.source)
    }

    /// A remount does not change the subvolume of btrfs.
    fn is_other_subvolume(&self, fact: &MountFact) -> bool {
        let wanted = self.options.split(',').filter_map(|option| option.strip_prefix("subvol=")).next_back();
        match (wanted, non_empty(&fact.root)) {
            (Some(wanted), Some(root)) if self.kind == "btrfs" => wanted.trim_matches('/') != root.trim_matches('/'),
            _ => false,
        }
    }

    /// Options of this line that the mount lacks. Only options that the kernel reports for every mount are compared.
    pub fn missing_options(&self, fact: &MountFact) -> Vec<&'static str> {
        const FLAGS: &[(&str, &str)] = &[
            ("ro", "rw"),
            ("noexec", "exec"),
            ("nosuid", "suid"),
            ("nodev", "dev"),
            ("noatime", "atime"),
            ("nodiratime", "diratime"),
        ];
        let now = MountWords::parse(&fact.now);
        if now.source.is_empty() || now.kind == "autofs" || now.kind.starts_with("fuse") {
            return Vec::new();
        }
        let is_wanted = |(set, clear): &&(&str, &str)| {
            let last =
                self.options.split(',').rfind(|option| option == set || option == clear || *option == "defaults");
            last == Some(*set)
        };
        let missing = FLAGS.iter().filter(is_wanted).filter(|(set, _)| !now.has_option(set));
        missing.map(|(set, _)| *set).collect()
    }
}

/// True for a name such as /dev/sdb, which the kernel may give to another disk at the next boot.
pub fn is_unstable_name(device: &str) -> bool {
    let name = device.strip_prefix("/dev/").filter(|name| !name.contains('/')).unwrap_or_default();
    ["sd", "vd", "xvd", "hd", "nvme", "mmcblk", "dm-", "loop"].iter().any(|start| name.starts_with(start))
}

/// The help for a name that has passed to another disk.
pub const USE_STABLE_NAME: &str = "disks can change their names at boot: name the disk as in /dev/disk/by-id";

/// Escapes a word as in /etc/fstab and /proc/mounts.
pub fn escape_fstab(word: &str) -> String {
    word.chars()
        .map(|c| match c {
            ' ' => "\\040".to_owned(),
            '\t' => "\\011".to_owned(),
            '\n' => "\\012".to_owned(),
            '\\' => "\\134".to_owned(),
            c => c.to_string(),
        })
        .collect()
}

/// True if a line of /etc/fstab names `folder`, or a path in it.
pub fn names_path(line: &str, folder: &str) -> bool {
    line.split([' ', ',', '=']).any(|word| crate::resource::shared::path::is_below(&unescape_fstab(word), folder))
}

/// Reverses [`escape_fstab`].
pub fn unescape_fstab(word: &str) -> String {
    let mut parts = word.split('\\');
    let mut out = parts.next().unwrap_or_default().to_owned();
    for part in parts {
        let code = part.get(..3).and_then(|digits| u8::from_str_radix(digits, 8).ok()).filter(u8::is_ascii);
        match code {
            Some(code) => {
                out.push(char::from(code));
                out.push_str(part.get(3..).unwrap_or_default());
            }
            None => {
                out.push('\\');
                out.push_str(part);
            }
        }
    }
    out
}

/// The label in the name of the device file that udev creates.
fn encode_device_name(name: &str) -> String {
    name.chars()
        .map(|c| match c {
            c if c.is_ascii_alphanumeric() || "#+-.:=@_".contains(c) || !c.is_ascii() => c.to_string(),
            c => format!("\\x{:02x}", u32::from(c)),
        })
        .collect()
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
            assert_eq!(MountWords::parse(line).comparison(), (how, path.to_owned()), "{line}");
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
            assert_eq!(MountWords::parse(line).differs_from_mounted(&fact), differs, "{line}, {now}");
        }
    }

    #[test]
    fn a_subvolume_is_a_part_of_the_source() {
        let fact = |root| read([("now", "/dev/sda1 /p btrfs rw"), ("same", "yes"), ("root", root)]);
        let line = MountWords::parse("/dev/sda1 /p btrfs noatime,subvol=@home 0 0");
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
            assert_eq!(MountWords::parse(&line).missing_options(&fact), missing, "{options}");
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

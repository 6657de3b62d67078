//! The desired owner, group and mode of a path.

use super::path::{self, ContentDetail, PathState, format_mode};
use crate::resource::attributes::ResourceAttributes;
use crate::resource::{AttributeDiff, FactFields, Facts, Mode, Ownership, ResourceChange};
use std::borrow::Cow;
use suil_base::core::{PlainValue, Problem, shell};

/// The wanted owner, group and mode.
///
/// With `whole`, all three are always set. Otherwise only the given ones are changed, and the defaults are for paths that suil
/// creates.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct DesiredAccess {
    /// Default: the user of the session, which is root except on a transport without sudo.
    pub owner: Option<String>,
    pub group: Option<String>,
    pub mode: Option<u32>,
    pub default_mode: u32,
    pub whole: bool,
}

/// One of the three, with its desired value.
struct AccessPart<'a> {
    name: &'static str,
    number: &'static str,
    wanted: Cow<'a, str>,
    /// False if it is not changed.
    managed: bool,
}

impl DesiredAccess {
    /// Reads `owner`, `group` and `mode`.
    ///
    /// # Errors
    /// One of the values is invalid.
    pub fn read(from: &ResourceAttributes<'_>, default_mode: u32, whole: bool) -> Result<DesiredAccess, Problem> {
        Ok(DesiredAccess {
            owner: from.account("owner")?,
            group: from.account("group")?,
            mode: from.mode("mode")?,
            default_mode,
            whole,
        })
    }

    pub fn new(ownership: Ownership, mode: Option<Mode>, default_mode: u32, whole: bool) -> DesiredAccess {
        let Ownership { owner, group } = ownership;
        DesiredAccess { owner, group, mode: mode.map(|mode| mode.0), default_mode, whole }
    }

    /// The access of a file in a place where the system allows no other.
    pub fn root(mode: u32) -> DesiredAccess {
        let root = || Some("root".to_owned());
        DesiredAccess { owner: root(), group: root(), mode: Some(mode), default_mode: mode, whole: true }
    }

    /// The access that leaves the other values of an existing file alone; `None` if all three values are managed.
    /// A given mode says who can read a secret only together with the owner and the group, so these two keep their defaults.
    pub fn limit_to_given(&self, has_secret: bool) -> Option<DesiredAccess> {
        let is_settled = self.mode.is_some() && (has_secret || self.owner.is_some() && self.group.is_some());
        (self.whole && !is_settled).then(|| DesiredAccess { whole: false, ..self.clone() })
    }

    /// For an existing file with a secret and without `mode`: the access that lets its new group read it.
    pub fn admit_new_group(&self, found: &PathState) -> Option<DesiredAccess> {
        let there = found.follow_links().1;
        let is_closed = self.default_mode == 0o640 && self.mode.is_none() && there.mode == Some(0o600);

        let has_new_group = || self.differs(found, there).iter().any(|attribute| attribute.name == "group");
        (is_closed && has_new_group()).then(|| DesiredAccess { mode: Some(0o640), ..self.clone() })
    }

    /// True if a new file has a secret, and the data does not say who reads it.
    pub fn lacks_reader(&self) -> bool {
        self.default_mode == 0o600 && self.owner.is_none() && self.mode.is_none() && !self.whole
    }

    /// The given ones as `OWNER GROUP MODE`, with `-` for the others.
    pub fn format_given(&self) -> String {
        let mode = self.mode.map(format_mode);
        shell::join([&self.owner, &self.group, &mode].map(|word| word.as_deref().unwrap_or("-")))
    }

    fn parts<'a>(&'a self, me: (&'a str, &'a str)) -> [AccessPart<'a>; 3] {
        let part = |name, number, given: &'a Option<String>, me: &'a str| AccessPart {
            name,
            number,
            wanted: Cow::Borrowed(given.as_deref().unwrap_or_else(|| to_account_name(me))),
            managed: self.whole || given.is_some(),
        };
        let mode = format_mode(self.mode.unwrap_or(self.default_mode));
        let managed = self.whole || self.mode.is_some();
        [
            part("owner", "uid", &self.owner, me.0),
            part("group", "gid", &self.group, me.1),
            AccessPart { name: "mode", number: "mode", wanted: Cow::Owned(mode), managed },
        ]
    }

    fn parts_for<'a>(&'a self, found: &'a PathState) -> [AccessPart<'a>; 3] {
        self.parts((&found.me.0, &found.me.1))
    }

    /// The differences from `there`, the access of an existing path.
    pub fn differs(&self, found: &PathState, there: &path::PathAccess) -> Vec<AttributeDiff> {
        let differs = |part: AccessPart<'_>| {
            let (name, number) = there.part(part.name);
            let same =
                name.as_deref() == Some(&part.wanted) || number.as_deref() == Some(to_account_number(&part.wanted));
            (part.managed && !same).then(|| AttributeDiff {
                name: part.name.to_owned(),
                before: name.or(number),
                after: Some(part.wanted.into_owned()),
            })
        };
        self.parts_for(found).into_iter().filter_map(differs).collect()
    }

    /// All three as attributes of a new path.
    pub fn new_attributes(&self, found: &PathState) -> Vec<AttributeDiff> {
        let attribute = |part: AccessPart<'_>| AttributeDiff {
            name: part.name.to_owned(),
            before: None,
            after: Some(part.wanted.into_owned()),
        };
        self.parts_for(found).map(attribute).to_vec()
    }

    /// The given ones as attributes.
    pub fn given(&self) -> Vec<AttributeDiff> {
        let parts = self.parts(("0", "0")).into_iter().filter(|part| part.managed);
        let attribute = |part: AccessPart<'_>| AttributeDiff {
            name: part.name.to_owned(),
            before: None,
            after: Some(part.wanted.into_owned()),
        };
        parts.map(attribute).collect()
    }

    /// `OWNER GROUP MODE`, as arguments of functions in `common/base.sh`. `there` is the access of an existing path.
    pub fn script_arguments(&self, found: &PathState, there: Option<&path::PathAccess>) -> String {
        let word = |part: AccessPart<'_>| match there.map(|there| there.part(part.name)) {
            Some((_, Some(number))) if !part.managed => number,
            _ => part.wanted.into_owned(),
        };
        let words = self.parts_for(found).map(word);
        shell::join(words.iter().map(String::as_str))
    }

    /// Writes the expected result into the fields of a path. `made` is true if the path did not exist before.
    pub fn simulate(&self, fields: &mut FactFields, prefix: &str, made: bool) {
        let me = |name| fields.text(name).unwrap_or_else(|| "0".to_owned());
        let me = (me("me_uid"), me("me_gid"));
        for part in self.parts((&me.0, &me.1)).into_iter().filter(|part| part.managed || made) {
            fields.set(&format!("{prefix}{}", part.number), to_account_number(&part.wanted));
            fields.set(&format!("{prefix}{}", part.name), part.wanted.as_bytes());
        }
    }

    /// The managed values as data.
    pub fn wanted(&self, into: &mut PlainValue) {
        for part in self.parts(("0", "0")).into_iter().filter(|part| part.managed) {
            into.set(part.name, part.wanted.into_owned());
        }
    }
}

/// Gives a new file with a secret to the owner of its folder, who most likely reads it. An earlier operation may create that folder, or
/// bring a file that keeps its owner, so only the node can tell.
pub fn give_to_folder_owner(change: &mut ResourceChange, path: &str, found: &PathState, facts: &Facts) {
    let request = path::request_path(path::parent_folder(path), ContentDetail::Nothing);
    let Ok(folder) = PathState::read(facts, &request) else { return };
    let owner = match folder.follow_links().1.part("owner") {
        (_, Some(number)) if number == found.me.0 => return,
        _ if found.me.0 != "0" => return,
        (name, number) => name.or(number).unwrap_or_else(|| "the owner of its folder".to_owned()),
    };

    let path = shell::quote(path);
    change.action.surround(
        &format!("was_missing=$([ -e {path} ] || echo yes)\n"),
        &format!("[ -z \"$was_missing\" ] || give_to_folder_owner {path}\n"),
    );
    change.diff.attributes.retain(|attribute| attribute.name != "owner");
    change.diff.attributes.insert(0, AttributeDiff { name: "owner".to_owned(), before: None, after: Some(owner) });
}

/// The line that tells the functions of `common/base.sh` the mode of a new file; empty for the usual mode.
pub fn format_new_mode(mode: u32) -> String {
    if mode == 0o644 { String::new() } else { format!("new_file_mode={}\n", format_mode(mode)) }
}

/// `root` for 0 on every system: no other number has a fixed name.
fn to_account_name(number: &str) -> &str {
    if number == "0" { "root" } else { number }
}

fn to_account_number(name: &str) -> &str {
    if name == "root" { "0" } else { name }
}

/// True for paths whose change may cut suil's own access: those of sshd, sudo, accounts, PAM, the firewall, the
/// network.
pub fn is_access_path(path: &str) -> bool {
    is_home_path(path)
        || FILES.contains(&path)
        || ROOTS.iter().any(|root| path::is_below(path, root))
        || BEGINNINGS.iter().any(|beginning| path.starts_with(beginning))
}

/// True for a folder if a change of its content may cut suil's own access.
pub fn contains_access_path(folder: &str) -> bool {
    is_access_path(folder) || ROOTS.iter().any(|root| path::is_below(root, folder))
}

/// True for the rules that the service `nftables` loads, and for the drop-in of the module `firewall`. Without the rules it
/// fails at the next boot, and without the drop-in its stop removes the tables of all software.
pub fn is_firewall_file(path: &str) -> bool {
    ["/etc/nftables.conf", "/etc/sysconfig/nftables.conf", "/etc/systemd/system/nftables.service.d/suil.conf"]
        .contains(&path)
}

/// Folders that count together with their whole content.
const ROOTS: &[&str] = &[
    "/etc/ssh",
    "/etc/dropbear",
    "/etc/sudoers.d",
    "/etc/doas.d",
    "/etc/pam.d",
    "/etc/security",
    "/etc/sssd",
    "/etc/polkit-1",
    "/etc/nftables.d",
    "/etc/nftables",
    "/etc/iptables",
    "/etc/ufw",
    "/etc/firewalld",
    "/etc/ferm",
    "/etc/shorewall",
    "/etc/fail2ban",
    "/etc/network",
    "/etc/netplan",
    "/etc/systemd/network",
    "/etc/NetworkManager",
    "/etc/sysconfig/network",
    "/etc/sysconfig/network-scripts",
    "/etc/wireguard",
    "/etc/wicked",
];

const FILES: &[&str] = &[
    "/etc/sudoers",
    "/etc/sudo.conf",
    "/etc/doas.conf",
    "/etc/passwd",
    "/etc/shadow",
    "/etc/group",
    "/etc/gshadow",
    "/etc/shells",
    "/etc/login.defs",
    "/etc/nologin",
    "/run/nologin",
    "/etc/nsswitch.conf",
    "/etc/pam.conf",
    "/etc/krb5.conf",
    "/etc/nftables.conf",
    "/etc/sysconfig/nftables.conf",
    "/etc/sysconfig/iptables",
    "/etc/sysconfig/ip6tables",
    "/etc/default/ufw",
    "/etc/hosts.allow",
    "/etc/hosts.deny",
    "/etc/dhcpcd.conf",
    "/etc/ld.so.preload",
    "/etc/default/ssh",
    "/etc/sysconfig/sshd",
];

/// Unit files, and their folders.
const BEGINNINGS: &[&str] = &[
    "/etc/systemd/system/ssh",
    "/etc/systemd/system/dropbear",
    "/etc/systemd/system/systemd-networkd",
    "/etc/systemd/system/networking",
    "/etc/systemd/system/NetworkManager",
    "/etc/systemd/system/nftables",
    "/etc/systemd/system/iptables",
    "/etc/systemd/system/firewalld",
    "/etc/systemd/system/ufw",
];

/// A home folder, which sshd refuses if others can write to it, and the keys in it.
fn is_home_path(path: &str) -> bool {
    let home =
        path == "/root" || path == "/home" || path.strip_prefix("/home/").is_some_and(|rest| !rest.contains('/'));
    home || path.ends_with("/.ssh") || path.ends_with("/authorized_keys") || path.ends_with("/authorized_keys2")
}

/// Units whose start, stop or restart may cut suil's own access, without their suffix.
pub const UNITS: &[&str] = &[
    "ssh",
    "sshd",
    "dropbear",
    "sssd",
    "nslcd",
    "systemd-networkd",
    "systemd-resolved",
    "systemd-logind",
    "systemd-user-sessions",
    "NetworkManager",
    "networking",
    "network",
    "wicked",
    "dhcpcd",
    "wpa_supplicant",
    "firewalld",
    "nftables",
    "iptables",
    "ip6tables",
    "netfilter-persistent",
    "ufw",
    "ferm",
    "shorewall",
    "fail2ban",
    "dbus",
];

/// Packages whose change may cut suil's own access.
pub const PACKAGES: &[&str] = &[
    "openssh",
    "openssh-server",
    "dropbear",
    "sudo",
    "doas",
    "opendoas",
    "sssd",
    "libpam-sss",
    "iptables",
    "iptables-persistent",
    "netfilter-persistent",
    "nftables",
    "ufw",
    "firewalld",
    "fail2ban",
    "ifupdown",
    "netplan.io",
    "network-manager",
    "NetworkManager",
    "systemd",
];

/// Groups whose members can become root, through sudo, doas or PAM.
pub const GROUPS: &[&str] = &["sudo", "wheel", "admin", "root"];

/// True for sysctl keys that decide which packets are accepted and where they are sent.
pub fn is_access_sysctl(key: &str) -> bool {
    ["net.ipv4.conf.", "net.ipv6.conf.", "net.ipv4.route.", "net.netfilter.", "net.ipv4.tcp_syncookies"]
        .iter()
        .any(|beginning| key.starts_with(beginning))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn what_could_shut_suil_out_is_known_by_its_path() {
        for path in [
            "/etc/ssh/sshd_config.d/50-x.conf",
            "/etc/sudoers.d/deploy",
            "/etc/sudoers",
            "/etc/pam.d/sshd",
            "/etc/nsswitch.conf",
            "/etc/nftables.conf",
            "/etc/firewalld/zones/public.xml",
            "/etc/network/interfaces.d/eth0",
            "/etc/netplan/50-x.yaml",
            "/etc/systemd/network/10-x.network",
            "/etc/systemd/system/ssh.service.d/x.conf",
            "/etc/hosts.deny",
            "/home/deploy",
            "/home/deploy/.ssh/authorized_keys",
            "/root",
        ] {
            assert!(is_access_path(path), "{path}");
        }
        for path in ["/etc/motd", "/etc/sshx", "/home/deploy/app/conf", "/etc/networks", "/srv/home/x"] {
            assert!(!is_access_path(path), "{path}");
        }
        assert!(is_access_sysctl("net.ipv4.conf.all.rp_filter") && !is_access_sysctl("net.ipv4.ip_forward"));
    }
}

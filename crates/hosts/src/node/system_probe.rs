//! The probe: what the first answer of a session says about the node.

use super::node_description::{NodeDescription, is_plain_name};
use super::os_release::{SystemRelease, find_family, find_release, list_families, parse_assignments};
use super::session::unfinished_work::FinishedWork;
use suil_base::core::{PlainValue, Problem};

/// The operating system of a node.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct SystemProbe {
    /// `debian`, `redhat`, `suse`, `alpine` or `arch`.
    pub family: String,
    pub release: SystemRelease,
    /// `ID` of the os-release.
    pub id: String,
    /// `PRETTY_NAME`, or the `ID`.
    pub pretty: String,
    /// The login shell of the login user.
    pub shell: String,
    /// As `uname -m` prints it; empty if the node does not say.
    pub architecture: String,
    /// The processors that are switched on; 0 if the node does not say.
    pub cpus: i64,
    /// In MiB; 0 if the node does not say.
    pub memory: i64,
    pub is_container: bool,
    /// The login user, if ssh chose it.
    pub ssh_user: Option<String>,
    /// The port at which the session arrived, if it is not that of the data.
    pub ssh_port: Option<u16>,
    /// Such as `bookworm`.
    pub codename: Option<String>,
    /// Such as `12.5` or `24.04`.
    pub version: Option<String>,
    pub description: NodeDescription,
    /// True if the session acts as root.
    pub root: bool,
    /// Why the release is `rolling`, if the system is not known to be one without releases.
    pub warning: Option<String>,
}

impl SystemProbe {
    /// The value of `facts` in `facts/<node>/suil.yaml`.
    pub fn to_plain_value(&self) -> PlainValue {
        let mut facts = PlainValue::from_iter([
            ("family", PlainValue::from(&self.family)),
            ("release", PlainValue::from(self.release)),
            ("id", PlainValue::from(&self.id)),
            ("pretty", PlainValue::from(&self.pretty)),
            ("shell", PlainValue::from(&self.shell)),
            ("architecture", PlainValue::from(&self.architecture)),
            ("cpus", PlainValue::from(self.cpus)),
            ("memory", PlainValue::from(self.memory)),
            ("container", PlainValue::from(self.is_container)),
        ]);
        if let Some(user) = &self.ssh_user {
            facts.set("ssh_user", user);
        }
        if let Some(port) = self.ssh_port {
            facts.set("ssh_port", i64::from(port));
        }
        // From here on the facts differ from node to node, and the catalogue parses them only on demand.
        facts.set("codename", self.codename.as_deref());
        facts.set("version", self.version.as_deref());
        self.description.add_facts(&mut facts);
        facts
    }
}

/// The first answer of a session, not yet interpreted.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub(crate) struct SessionGreeting {
    /// The user id of the session.
    pub acts_as: String,
    pub shell: String,
    /// The name of the login user.
    pub user: String,
    /// The port of the SSH server at which the session arrived.
    pub port: Option<u16>,
    /// Identifies the machine until its next boot.
    pub machine: Option<String>,
    /// As `uname -m` prints it.
    pub architecture: String,
    /// The processors that are switched on, such as `0-3,5`.
    pub cpus: String,
    /// In KiB.
    pub memory: String,
    pub is_container: bool,
    pub description: NodeDescription,
    /// Earlier sessions that restored the saved access: whether they restored all of it, and their names.
    pub taken: Vec<(bool, String)>,
    /// The holder of the node's lock, in the format of [`super::session::node_lock::format_lock_holder`].
    pub changed_by: Option<String>,
    /// A package transaction of an earlier session that is still running.
    pub unfinished: Option<String>,
    /// Transactions of earlier sessions that have ended since.
    pub finished: Vec<FinishedWork>,
    /// The path and content of the os-release.
    pub release: Option<(String, Vec<u8>)>,
}

impl SessionGreeting {
    pub fn parse(bytes: &[u8]) -> SessionGreeting {
        let mut greeting = SessionGreeting::default();
        let mut rest = bytes;
        while let Some(end) = rest.iter().position(|b| *b == b'\n') {
            let line = String::from_utf8_lossy(rest.get(..end).unwrap_or_default()).into_owned();
            rest = rest.get(end + 1..).unwrap_or_default();
            if FinishedWork::add_line(&mut greeting.finished, &line) {
                continue;
            }
            match line.split_once(' ') {
                Some(("unfinished", title)) => greeting.unfinished = Some(title.to_owned()),
                Some(("acts-as", value)) => greeting.acts_as = value.to_owned(),
                Some(("shell", value)) => greeting.shell = value.to_owned(),
                Some(("user", value)) => greeting.user = value.to_owned(),
                Some(("architecture", value)) => greeting.architecture = value.to_owned(),
                Some(("connection", value)) => greeting.port = parse_server_port(value),
                Some(("machine", value)) => greeting.machine = Some(value.to_owned()),
                Some(("cpus", value)) => greeting.cpus = value.to_owned(),
                Some(("memory", value)) => greeting.memory = value.to_owned(),
                Some(("container", _)) => {
                    greeting.is_container = true;
                    greeting.description.0.push(line);
                }
                Some(("taken", value)) => {
                    let (word, name) = value.split_once(' ').unwrap_or((value, ""));
                    greeting.taken.push((word == "back", name.to_owned()));
                }
                Some(("changed-by", who)) => greeting.changed_by = Some(who.to_owned()),
                Some(("os-release", path)) => {
                    greeting.release = Some((path.to_owned(), rest.to_vec()));
                    break;
                }
                _ => greeting.description.0.push(line),
            }
        }
        greeting
    }

    /// Interprets the os-release.
    ///
    /// # Errors
    /// The file is missing or empty, or names a system of no known family.
    pub fn probe(&self, node: &str) -> Result<SystemProbe, Problem> {
        let Some((path, content)) = &self.release else {
            return Err(Problem::new(format!(
                "node `{node}`: neither `/etc/os-release` nor `/usr/lib/os-release` exists"
            ))
            .expected("expected one that names the system"));
        };
        let fields = parse_assignments(content);
        let field = |name: &str| fields.get(name).map_or("", String::as_str);
        let id = field("ID");
        if id.is_empty() {
            let first = content.get(..content.len().min(24)).unwrap_or_default().escape_ascii();
            let found = if content.is_empty() { "an empty file".to_owned() } else { format!("`{first}`") };
            return Err(Problem::new(format!("node `{node}`: `{path}` does not name a system"))
                .expected(format!("expected a line `ID=…`, found {found}")));
        }
        let Some(family) = find_family(id, field("ID_LIKE")) else {
            let what = format!("node `{node}`: suil does not know the family of the system `{id}`");
            return Err(Problem::new(what)
                .expected(format!("expected one of {}, by `ID` or `ID_LIKE` in `{path}`", list_families())));
        };
        let release = find_release(family, &fields);
        let codename = field("VERSION_CODENAME");
        let warning =
            (release == SystemRelease::Rolling && family != "arch" && id != "opensuse-tumbleweed").then(|| {
                let name = [field("PRETTY_NAME"), codename, id].into_iter().find(|name| !name.is_empty());
                format!("no VERSION_ID ({})", name.unwrap_or_default())
            });
        let pretty = if field("PRETTY_NAME").is_empty() { id } else { field("PRETTY_NAME") };
        Ok(SystemProbe {
            family: family.to_owned(),
            release,
            id: id.to_owned(),
            pretty: pretty.to_owned(),
            shell: self.shell.clone(),
            architecture: if is_plain_word(&self.architecture) { self.architecture.clone() } else { String::new() },
            cpus: count_cpus(&self.cpus),
            memory: round_memory(self.memory.parse().unwrap_or(0)),
            is_container: self.is_container,
            ssh_user: None,
            ssh_port: None,
            // A relative of Ubuntu or Debian uses the repositories of its base.
            codename: [field("UBUNTU_CODENAME"), field("DEBIAN_CODENAME"), codename]
                .into_iter()
                .find(|name| is_plain_name(name))
                .map(str::to_owned),
            version: self.description.find_version(id, field("VERSION_ID")).map(str::to_owned),
            description: self.description.clone(),
            root: self.acts_as == "0",
            warning,
        })
    }
}

/// Reads `SSH_CONNECTION`: address and port of the client, then of the server. Without TCP, sshd writes `UNKNOWN`.
fn parse_server_port(connection: &str) -> Option<u16> {
    let mut server = connection.split(' ').skip(2);
    server.next().filter(|address| *address != "UNKNOWN")?;
    server.next()?.parse().ok()
}

/// True for the name of an architecture. Module code may use it in paths and addresses.
fn is_plain_word(text: &str) -> bool {
    (1..=32).contains(&text.len()) && text.chars().all(|c| c.is_ascii_alphanumeric() || matches!(c, '_' | '-'))
}

/// Counts the numbers in a list such as `0-3,5`.
fn count_cpus(list: &str) -> i64 {
    let count = |range: &str| {
        let (first, last) = range.split_once('-').unwrap_or((range, range));
        let (first, last): (i64, i64) = (first.trim().parse().ok()?, last.trim().parse().ok()?);
        (0..=last).contains(&first).then(|| (last - first).saturating_add(1))
    };
    list.split(',').filter_map(count).fold(0, i64::saturating_add)
}

/// Rounds KiB up to a multiple of 64 MiB. The kernel leaves out what it needs at boot, which changes a little with each
/// kernel, and must not change what is computed from it.
fn round_memory(kib: i64) -> i64 {
    kib.clamp(0, i64::MAX - 65_536).saturating_add(65_535) / 65_536 * 64
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::path::Path;

    #[test]
    fn the_hardware_is_read_from_what_the_node_says() {
        assert!(is_plain_word("x86_64") && !is_plain_word("../x") && !is_plain_word(""));
        let lists = [("0", 1), ("0-3", 4), ("0-3,5,8-9", 7), ("", 0), ("all", 0), ("5-2", 0)];
        assert_eq!(lists.map(|(list, _)| count_cpus(list)), lists.map(|(_, count)| count));
        // Two kernels of a machine with 2 GiB, and a container with exactly 512 MiB.
        let sizes =
            [(2_014_488, 1984), (2_014_360, 1984), (524_288, 512), (0, 0), (-1, 0), (i64::MAX, 9_007_199_254_740_928)];
        assert_eq!(sizes.map(|(kib, _)| round_memory(kib)), sizes.map(|(_, mib)| mib));
    }

    fn probe(file: &str) -> Result<SystemProbe, Problem> {
        let path = Path::new("../../tests/cases/open/O01-os-release/input/os-release").join(file);
        let content = std::fs::read(path).expect("the case");
        let greeting =
            SessionGreeting { release: Some(("/etc/os-release".into(), content)), ..SessionGreeting::default() };
        greeting.probe("node")
    }

    /// The case expects an error for Alpine and Arch, but suil supports both families. It also expects the own number of a
    /// relative, for which modules have no values.
    #[test]
    fn os_release_files_give_family_and_release() {
        for (file, want_family, want_release) in [
            ("ubuntu-24.04", "debian", "24"),
            ("debian-12", "debian", "12"),
            ("debian-testing", "debian", "rolling"),
            ("rocky-9", "redhat", "9"),
            ("rhel-10-single-quotes", "redhat", "10"),
            ("centos-stream-10", "redhat", "10"),
            ("fedora-43", "redhat", "43"),
            ("amazon-2023", "redhat", "2023"),
            ("derivative-like", "debian", "24"),
            ("odd-spelling", "debian", "12"),
            ("arch", "arch", "rolling"),
            ("alpine-3.22", "alpine", "3"),
        ] {
            let probe = probe(file).expect(file);
            assert_eq!(
                (probe.family.as_str(), probe.release.to_string().as_str()),
                (want_family, want_release),
                "{file}"
            );
        }
        let testing = probe("debian-testing").expect("debian-testing");
        assert_eq!(testing.warning.as_deref(), Some("no VERSION_ID (Debian GNU/Linux forky/sid)"));
    }

    #[test]
    fn a_system_that_is_not_known_is_named_with_what_is() {
        let problem = probe("derivative-no-like").expect_err("no family");
        assert!(problem.what.contains("`acme`") && problem.expected.is_some_and(|text| text.contains("`suse`")));
        let noise = probe("binary-noise").expect_err("noise").expected.unwrap_or_default();
        assert!(noise.contains(r"\x00\x01ID"), "{noise}");
        assert!(probe("empty").expect_err("empty").expected.unwrap_or_default().contains("an empty file"));
        let none = SessionGreeting::default().probe("node").expect_err("none");
        assert!(none.what.contains("/etc/os-release") && none.what.contains("/usr/lib/os-release"));
    }
}

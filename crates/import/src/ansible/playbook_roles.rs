//! The plays of the playbooks: their login user, their roles, and the stock modules that do the same.

use super::ansible_inventory::AnsibleVariable;
use super::ansible_value::AnsibleValue;
use super::ansible_yaml::parse_yaml;
use super::expression::is_template;
use super::inventory_reader::list_folder;
use super::roles::{list_parameters, read_imported_playbook};
use crate::untaken::UntakenItems;
use std::path::{Path, PathBuf};
use suil_base::core::{PlainValue, file};

/// For work that no stock module does, so that a later word in the table does not match the role.
const NO_MODULE: &str = "";

/// Words in the names of Ansible roles, and the stock module that does their work. The first match counts.
const MODULES: [(&str, &str); 40] = [
    ("nginx", "nginx"),
    ("apache", NO_MODULE),
    ("httpd", NO_MODULE),
    ("docker", "docker"),
    ("podman", "containers"),
    ("container", "containers"),
    ("postgres", "postgresql"),
    ("mariadb", "mariadb"),
    ("mysql", "mariadb"),
    ("php", "php"),
    ("composer", "php"),
    ("redis", "valkey"),
    ("valkey", "valkey"),
    ("certbot", "certificates"),
    ("letsencrypt", "certificates"),
    ("acme", "certificates"),
    ("fail2ban", "fail2ban"),
    ("ufw", "firewall"),
    ("firewall", "firewall"),
    ("nftables", "firewall"),
    ("iptables", "firewall"),
    ("os_hardening", "hardening"),
    ("hardening", "hardening"),
    ("security", "hardening"),
    ("node_exporter", "metrics"),
    ("unattended", "updates"),
    ("auto_update", "updates"),
    ("netplan", "network"),
    ("network", "network"),
    ("nfs", "storage"),
    ("filesystem", "storage"),
    ("swap", "storage"),
    ("chrony", "time"),
    ("ntp", "time"),
    ("timezone", "time"),
    ("sshd", "ssh"),
    ("ssh", "ssh"),
    ("sysctl", "sysctl"),
    ("motd", "motd"),
    ("user", "accounts"),
];

/// A role that a play gives to hosts.
pub struct PlaybookRole {
    pub file: String,
    pub line: usize,
    /// As the play names them: `web`, `all:!db`.
    pub hosts: String,
    pub role: String,
    /// The stock module for the same work.
    pub module: Option<&'static str>,
}

impl PlaybookRole {
    pub fn to_plain_value(&self) -> PlainValue {
        PlainValue::from_iter([
            ("file", PlainValue::from(&self.file)),
            ("line", PlainValue::from(self.line)),
            ("hosts", PlainValue::from(&self.hosts)),
            ("role", PlainValue::from(&self.role)),
            ("module", PlainValue::from(self.module)),
        ])
    }
}

pub struct AnsiblePlay {
    pub file: String,
    pub value: AnsibleValue,
}

impl AnsiblePlay {
    pub fn place(&self) -> String {
        format!("{}:{}", self.file, self.value.line)
    }

    pub fn find_folder(&self, root: &Path) -> PathBuf {
        root.join(&self.file).parent().unwrap_or(root).to_owned()
    }

    /// The parts of its `hosts`: `web:!db` has `web` and `!db`.
    pub fn list_patterns(&self) -> Vec<String> {
        let written =
            self.value.get("hosts").map_or(&[][..], AnsibleValue::as_items).iter().filter_map(AnsibleValue::to_text);
        let joined = written.collect::<Vec<_>>().join(",");
        joined.split([',', ':']).map(str::trim).filter(|part| !part.is_empty()).map(str::to_owned).collect()
    }
}

/// The plays and imported playbooks of a file. Other files are no playbooks, so their mistakes do not matter here.
pub fn read_plays(path: &Path) -> Vec<AnsibleValue> {
    let is_yaml = path.extension().is_some_and(|end| end == "yml" || end == "yaml") && path.is_file();
    let root = is_yaml.then(|| parse_yaml(&file::read_text(path).ok()?).ok()?).flatten();
    root.iter()
        .filter_map(AnsibleValue::list)
        .flatten()
        .filter(|play| play.get("hosts").is_some() || read_imported_playbook(play).is_some())
        .cloned()
        .collect()
}

/// Reads the playbooks in a folder, and in and below its folder `playbooks`.
pub fn find_plays(root: &Path) -> Vec<AnsiblePlay> {
    let (mut plays, mut level) = (Vec::new(), vec![root.to_owned()]);
    for _ in 0..5 {
        let paths: Vec<_> = level.iter().flat_map(|folder| list_folder(folder).unwrap_or_default()).collect();
        for path in &paths {
            let file = path.strip_prefix(root).unwrap_or(path).display().to_string();
            plays.extend(
                read_plays(path)
                    .into_iter()
                    .filter(|entry| entry.get("hosts").is_some())
                    .map(|value| AnsiblePlay { file: file.clone(), value }),
            );
        }
        let has_plays = |path: &Path| path.starts_with(root.join("playbooks")) && !path.ends_with("roles");
        level = paths.into_iter().filter(|path| path.is_dir() && has_plays(path)).collect();
    }
    plays
}

/// The `remote_user` that all plays share. If they differ, those that are not the `configured` user are listed.
pub fn find_login_user(
    plays: &[AnsiblePlay],
    configured: Option<&str>,
    untaken: &mut UntakenItems,
) -> Option<AnsibleVariable> {
    let is_remote = |play: &&AnsiblePlay| {
        !matches!(play.value.get("hosts").and_then(AnsibleValue::text), Some("localhost" | "127.0.0.1"))
    };
    let users: Vec<_> = plays.iter().filter(is_remote).map(|play| (play, play.value.get("remote_user"))).collect();
    let (play, user) = users.iter().find_map(|(play, user)| Some((play, (*user)?)))?;
    let shared = user.text().filter(|name| !is_template(name));
    if shared.is_some() && users.iter().all(|(_, user)| user.map_or(configured, AnsibleValue::text) == shared) {
        return Some(AnsibleVariable::new("ansible_user", user.clone(), &play.file.as_str().into()));
    }
    for (play, user) in users {
        if let Some(user) = user.filter(|user| user.text() != configured) {
            let why = "the plays have no common login user: set `ssh_user` under `deployment`";
            untaken.add(&play.file, user.line, "remote_user", why);
        }
    }
    None
}

/// Lists the variables of the plays and the parameters of their roles, which only the drafts of roles take over.
pub fn report_play_variables(plays: &[AnsiblePlay], untaken: &mut UntakenItems) {
    for AnsiblePlay { file, value: play } in plays {
        for (key, value) in ["vars", "vars_files"].into_iter().filter_map(|key| Some((key, play.get(key)?))) {
            untaken.add(file, value.line, key, "variables of a play: they override those of the inventory");
        }
        for (name, value) in
            play.get("roles").and_then(AnsibleValue::list).unwrap_or_default().iter().flat_map(list_parameters)
        {
            untaken.add(
                file,
                value.line,
                name,
                "a parameter of a role, which overrides the inventory: `--roles` takes it over",
            );
        }
    }
}

/// The roles of the plays.
pub fn find_playbook_roles(plays: &[AnsiblePlay], untaken: &mut UntakenItems) -> Vec<PlaybookRole> {
    let mut found = Vec::new();
    plays.iter().for_each(|play| read_play(&play.value, &play.file, &mut found, untaken));
    found
}

fn read_play(play: &AnsibleValue, file: &str, found: &mut Vec<PlaybookRole>, untaken: &mut UntakenItems) {
    if let Some(port) = play.get("port") {
        untaken.add(file, port.line, "port", "the port of a play: set `ssh_port` under `deployment`");
    }
    let hosts = play.get("hosts").map(|hosts| match hosts.list() {
        Some(items) => items.iter().filter_map(AnsibleValue::to_text).collect::<Vec<_>>().join(", "),
        None => hosts.to_text().unwrap_or_default(),
    });
    for role in play.get("roles").and_then(AnsibleValue::list).unwrap_or_default() {
        let name = role.get("role").or_else(|| role.get("name")).unwrap_or(role);
        let Some(name) = name.text() else { continue };
        found.push(PlaybookRole {
            file: file.to_owned(),
            line: role.line,
            hosts: hosts.clone().unwrap_or_default(),
            role: name.to_owned(),
            module: find_module(name),
        });
    }
}

pub fn find_module(role: &str) -> Option<&'static str> {
    let name = role.to_lowercase().replace('-', "_");
    let (_, module) = MODULES.iter().find(|(word, _)| name.contains(word))?;
    (*module != NO_MODULE).then_some(module)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_known_role_has_a_stock_module() {
        assert_eq!(find_module("geerlingguy.nginx"), Some("nginx"));
        assert_eq!(find_module("geerlingguy.ntp"), Some("time"));
        assert_eq!(find_module("our.own-thing"), None);
        assert_eq!(find_module("geerlingguy.apache"), None);

        for (_, module) in MODULES {
            assert!(std::path::Path::new("../../modules").join(module).is_dir(), "{module}");
        }
    }
}

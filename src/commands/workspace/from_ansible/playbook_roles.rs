//! The roles that playbooks give to groups, and the stock modules that do the same.

use super::ansible_value::AnsibleValue;
use super::ansible_yaml::parse_yaml;
use super::inventory_reader::list_folder;
use crate::commands::workspace::untaken::UntakenItems;
use std::path::Path;
use suil_base::core::{PlainValue, file};
use suil_hosts::library;

/// Words in the names of Ansible roles, and the stock module that does their work. The first match counts.
const MODULES: [(&str, &str); 40] = [
    ("nginx", "nginx"),
    ("apache", "apache"),
    ("httpd", "apache"),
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

/// Reads the playbooks in a folder and in its folder `playbooks`. Their own variables are not taken over.
pub fn find_playbook_roles(folder: &Path, untaken: &mut UntakenItems) -> Vec<PlaybookRole> {
    let mut found = Vec::new();
    for folder in [folder.to_owned(), folder.join("playbooks")] {
        for path in list_folder(&folder).unwrap_or_default() {
            let is_yaml = path.extension().is_some_and(|end| end == "yml" || end == "yaml");
            let Some(text) = file::read_text(&path).ok().filter(|_| is_yaml && path.is_file()) else { continue };
            // Other files are no playbooks, so their mistakes do not matter here.
            let Ok(Some(root)) = parse_yaml(&text) else { continue };
            let shown = path.strip_prefix(&folder).unwrap_or(&path).display().to_string();
            let shown = if folder.ends_with("playbooks") { format!("playbooks/{shown}") } else { shown };
            for play in root.list().unwrap_or_default().iter().filter(|play| play.get("hosts").is_some()) {
                read_play(play, &shown, &mut found, untaken);
            }
        }
    }
    found
}

fn read_play(play: &AnsibleValue, file: &str, found: &mut Vec<PlaybookRole>, untaken: &mut UntakenItems) {
    for key in ["vars", "vars_files"] {
        if let Some(value) = play.get(key) {
            untaken.add(file, value.line, key, "variables of a play: they override those of the inventory");
        }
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

fn find_module(role: &str) -> Option<&'static str> {
    let name = role.to_lowercase().replace('-', "_");
    let (_, module) = MODULES.iter().find(|(word, _)| name.contains(word))?;
    library::stock_modules().any(|stock| stock.name == *module).then_some(module)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_known_role_has_a_stock_module() {
        assert_eq!(find_module("geerlingguy.nginx"), Some("nginx"));
        assert_eq!(find_module("geerlingguy.ntp"), Some("time"));
        assert_eq!(find_module("our.own-thing"), None);
    }
}

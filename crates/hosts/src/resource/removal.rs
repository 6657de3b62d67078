//! Builds the resource that removes another one, from only its kind and name.

use super::{Resource, ResourceId, build_resource, key_removal, swap, sysctl};
use std::sync::Arc;
use suil_base::core::PlainValue;

/// Separates a key of sysctl from its file in an entry of the list, if the file is not the usual one.
const IN_FILE: &str = " in ";

/// Separates the user of a grant from the database.
const ON: &str = " on ";

/// Returns the id of a resource in the node's list. `None` for a setting that every node has, a command, a line that is
/// identified by its text, or a folder, a filesystem or a volume in which programs may keep data.
pub fn find_managed_id(resource: &dyn Resource) -> Option<ResourceId> {
    const NOT_LISTED: &[&str] = &[
        "command",
        "hostname",
        "timezone",
        "locale",
        "line",
        "block",
        "setting",
        "replace",
        "wait",
        "reboot",
        "archive",
        "checkout",
        "old_releases",
        "filesystem",
        "volume",
    ];
    if NOT_LISTED.contains(&resource.kind()) {
        return None;
    }
    let wanted = resource.wanted();
    let text = |key: &str| wanted.get(key).and_then(PlainValue::as_str).unwrap_or_default();
    match resource.kind() {
        // Data is never removed.
        "database" => return None,
        // All grants of a user in a database are one entry: its removal revokes all rights there.
        "grant" => {
            let database = text("on").split('.').next().unwrap_or_default();
            return Some(ResourceId::new("grant", &format!("{}{ON}{database}", text("to"))));
        }
        _ => {}
    }
    let file = wanted.get("file").and_then(PlainValue::as_str).filter(|_| resource.kind() == "sysctl");
    Some(match file.filter(|file| *file != sysctl::FILE) {
        Some(file) => ResourceId::new("sysctl", &format!("{}{IN_FILE}{file}", resource.name())),
        None => resource.id(),
    })
}

/// True for a resource that should exist, not be absent or off.
pub fn is_wanted(resource: &dyn Resource) -> bool {
    let wanted = resource.wanted();
    let is = |key: &str, value: bool| wanted.get(key).and_then(PlainValue::as_bool) == Some(value);
    match resource.kind() {
        "service" => is("running", true) || is("enabled", true),
        // They consist of files.
        "timer" | "repository" => !resource.texts().is_empty(),
        _ => !matches!(wanted.get("ensure").and_then(PlainValue::as_str), Some("absent" | "purged")),
    }
}

/// Returns the resource that removes the one named `id`. The content of folders, the home of a user and the data of a
/// package are kept.
pub fn build_removal(id: &ResourceId) -> Option<Arc<dyn Resource>> {
    let (kind, name) = id.0.split_once(' ')?;
    let mut attributes = match kind {
        "authorized_key" => return key_removal::build_key_removal(name),
        "service" => {
            PlainValue::from_iter([("running", PlainValue::Bool(false)), ("enabled", PlainValue::Bool(false))])
        }
        _ => PlainValue::from_iter([("ensure", PlainValue::from("absent"))]),
    };
    let mut name = name;
    if ["database_user", "grant"].contains(&kind) {
        // Only users of MariaDB have a host.
        attributes.set("server", if name.contains('@') { "mariadb" } else { "postgresql" });
    }
    if let Some((user, host)) = name.rsplit_once('@').filter(|_| kind == "database_user") {
        attributes.set("host", host);
        name = user;
    }
    if let Some((to, on)) = name.split_once(ON).filter(|_| kind == "grant") {
        attributes.set("to", to);
        attributes.set("on", on);
    }
    let name = match (kind, name.split_once(IN_FILE), name.strip_prefix(swap::NAME_START)) {
        ("sysctl", Some((key, file)), _) => {
            attributes.set("file", file);
            key
        }
        ("mount", _, Some(source)) => {
            attributes.set("type", "swap");
            attributes.set("source", source);
            "none"
        }
        _ => name,
    };
    build_resource(kind, name, &attributes, None, None).ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_kind_that_the_list_names_can_be_removed_by_its_entry() {
        let key = format!("key: ssh-ed25519 {} anna@desk", "AAAA".repeat(12));
        let declared = [
            ("file", "/etc/a b", "content: x"),
            ("download", "/srv/tool", "{url: 'https://example.com/tool', trusted: true}"),
            ("directory", "/srv/a", "{}"),
            ("link", "/srv/l", "target: /srv/a"),
            ("package", "curl", "{}"),
            ("repository", "extra", "{uris: ['http://repo.example.com'], suites: [stable], trusted: true}"),
            ("service", "app", "running: true"),
            ("unit", "app.service", "content: x"),
            ("timer", "sweep", "{command: 'true', every: 1h}"),
            ("user", "anna", "{}"),
            ("group", "devs", "{}"),
            ("authorized_key", "anna", &key),
            ("sudoer", "anna", "rule: anna ALL=(ALL) ALL"),
            ("sysctl", "net.ipv4.ip_forward", "value: 1"),
            ("sysctl", "net.ipv4.ip_forward", "{value: 1, file: /etc/sysctl.d/a.conf}"),
            ("kernel_module", "loop", "{}"),
            ("mount", "/srv/a b", "{source: tmpfs, type: tmpfs}"),
            ("mount", "none", "{source: /swap file, type: swap}"),
            ("container", "web", "image: x.example/web"),
            ("swap", "/swapfile", "size: 2G"),
            ("database_user", "shop", "server: postgresql"),
            ("database_user", "shop", "{server: mariadb, host: 10.%, password: x}"),
            ("grant", "report@localhost on shop", "{server: mariadb, on: shop, to: report, rights: read}"),
            ("grant", "report on shop", "{server: postgresql, on: shop, to: report, rights: read}"),
            ("cron", "report", "{schedule: '5 3 * * *', command: 'true'}"),
        ];
        for (kind, name, attributes) in declared {
            let attributes = PlainValue::from_yaml(attributes).expect("yaml");
            let resource = build_resource(kind, name, &attributes, None, None).expect("a resource");
            let id = find_managed_id(&*resource).expect("an entry");
            let removal = build_removal(&id).unwrap_or_else(|| panic!("{id} cannot be removed"));
            assert_eq!((removal.kind(), removal.name()), (resource.kind(), resource.name()), "{id}");
            assert!(!is_wanted(&*removal), "{id}");
        }
    }
}

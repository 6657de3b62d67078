//! Each node keeps a list of the resources that suil manages on it. This file gives the entry of a resource in that list, and
//! builds the resource that removes an entry once the data no longer declares it.

use crate::resource::kinds::TABLE;
use crate::resource::shared::*;

/// Returns the entry of a resource in the node's list; `None` if its kind is not listed.
pub fn find_managed_id(resource: &dyn Resource) -> Option<ResourceId> {
    find_kind(resource.kind())?.removal.map(|_| resource.list_entry())
}

/// The path or account that the node looks for right before it creates a resource. If it is there, an earlier operation has
/// brought the resource, and the list records it as found instead of created.
///
/// An account is written as `DATABASE:NAME`, with the databases of `getent`.
pub fn find_trace(resource: &dyn Resource) -> Option<String> {
    match find_kind(resource.kind())?.removal?.turn {
        RemovalTurn::Users => Some(format!("passwd:{}", resource.name())),
        RemovalTurn::Groups => Some(format!("group:{}", resource.name())),
        _ => resource.claim().map(|(path, _)| path.to_owned()),
    }
}

/// The entry of a resource with the normal form of its name, which all spellings share: `service nginx` for
/// `service nginx.service`. An entry may go on after the name, as in `sysctl KEY in FILE`.
pub fn to_normal_entry(resource: &dyn Resource) -> ResourceId {
    let entry = resource.list_entry();
    match entry.name().strip_prefix(resource.name()) {
        Some(rest) => ResourceId::new(entry.kind(), &format!("{}{rest}", resource.normal_name())),
        None => entry,
    }
}

/// The resource that removes an entry of the list, and the rule of the entry's kind.
#[derive(Clone)]
pub struct Removal {
    pub resource: Arc<dyn Resource>,
    pub rule: RemovalRule,
    /// The key by which removals are sorted: first the stage of the prune (its *turn*, such as services before packages), then
    /// the position of the kind in the table of kinds.
    pub rank: (RemovalTurn, usize),
}

/// Returns `None` for an entry that is no resource, such as a group membership, and for what is never removed.
pub fn build_removal(id: &ResourceId) -> Option<Removal> {
    let (position, kind) = TABLE.iter().enumerate().find(|(_, kind)| kind.name == id.kind())?;
    let rule = kind.removal?;

    // Files are normally removed after users. But the removal of a user renames this file, which would then stay behind.
    let is_key_file = rule.turn == RemovalTurn::Files && id.name().ends_with("/.ssh/authorized_keys");
    let turn = if is_key_file { RemovalTurn::Logins } else { rule.turn };
    Some(Removal { resource: (rule.build)(id).ok()?, rule, rank: (turn, position) })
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
            ("acl", "/srv/a: b", "{group: devs, rights: rx, default: true}"),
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
            ("selinux_boolean", "httpd_can_network_connect", "{}"),
            ("selinux_port", "5353", "{type: dns_port_t, protocol: udp}"),
            ("selinux_label", "/srv/a b", "type: httpd_sys_content_t"),
            ("mount", "/srv/a b", "{source: tmpfs, type: tmpfs}"),
            ("mount", "none", "{source: /swap file, type: swap}"),
            ("container", "web", "image: x.example/web"),
            ("swap", "/swapfile", "size: 2G"),
            ("database_user", "shop", "server: postgresql"),
            ("database_user", "shop", "{server: mariadb, host: 10.%, password: x}"),
            ("grant", "report@localhost on shop", "{server: mariadb, on: shop, to: report, rights: read}"),
            ("grant", "report on shop", "{server: postgresql, on: shop, to: report, rights: read}"),
            ("python_environment", "/opt/a/venv", "{}"),
            ("cron", "report", "{schedule: '5 3 * * *', command: 'true'}"),
            ("cron", "ben-a-of-b", "{schedule: '@daily', command: 'true', user: ben, ansible_name: 'A: of b'}"),
            ("cron", "jobs-a", "{schedule: '@daily', command: 'true', ansible_name: A, ansible_file: jobs}"),
        ];
        for kind in TABLE {
            let has_example = declared.iter().any(|(name, ..)| *name == kind.name);
            assert_eq!(kind.removal.is_some(), has_example, "{}", kind.name);
        }
        for (kind, name, attributes) in declared {
            let attributes = PlainValue::from_yaml(attributes).expect("yaml");
            let resource = build_resource(kind, name, &attributes, None, None).expect("a resource");
            let id = find_managed_id(&*resource).expect("an entry");
            let removal = build_removal(&id).unwrap_or_else(|| panic!("{id} cannot be removed")).resource;
            assert_eq!(removal.name(), resource.name(), "{id}");
            assert!(resource.is_wanted() && !removal.is_wanted(), "{id}");
        }
    }
}

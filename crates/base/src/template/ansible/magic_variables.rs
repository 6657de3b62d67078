//! The variables that Ansible adds by itself, made from `config.suil`.

use crate::core::{FileId, PlainValue, Problem};
use crate::template::source_map::find_place;
use minijinja::value::{Object, ObjectRepr, Value};
use std::net::IpAddr;
use std::sync::LazyLock;

/// The value of `omit`. It is only equal to itself.
#[derive(Debug)]
pub struct Omit;

impl Object for Omit {
    fn repr(self: &std::sync::Arc<Self>) -> ObjectRepr {
        ObjectRepr::Plain
    }
}

/// The keys of `ansible_facts`.
pub const FACTS: &str = "all_ipv4_addresses all_ipv6_addresses architecture default_ipv4 default_ipv6 distribution \
    distribution_major_version distribution_release distribution_version domain fqdn hostname machine memtotal_mb \
    os_family processor_nproc processor_vcpus system virtualization_role virtualization_type";

/// Pairs of suil's word and Ansible's.
type Words = &'static [(&'static str, &'static str)];

const FAMILIES: Words =
    &[("debian", "Debian"), ("redhat", "RedHat"), ("suse", "Suse"), ("alpine", "Alpine"), ("arch", "Archlinux")];

const DISTRIBUTIONS: Words = &[
    ("almalinux", "AlmaLinux"),
    ("alpine", "Alpine"),
    ("amzn", "Amazon"),
    ("arch", "Archlinux"),
    ("centos", "CentOS"),
    ("debian", "Debian"),
    ("fedora", "Fedora"),
    ("linuxmint", "Linux Mint"),
    ("ol", "OracleLinux"),
    ("opensuse-leap", "openSUSE Leap"),
    ("opensuse-tumbleweed", "openSUSE Tumbleweed"),
    ("rhel", "RedHat"),
    ("rocky", "Rocky"),
    ("sles", "SLES"),
    ("ubuntu", "Ubuntu"),
];

/// By the words of `systemd-detect-virt`.
const VIRTUALIZATIONS: Words = &[
    ("amazon", "kvm"),
    ("container-other", "container"),
    ("docker", "docker"),
    ("google", "kvm"),
    ("kvm", "kvm"),
    ("lxc", "lxc"),
    ("microsoft", "VirtualPC"),
    ("openvz", "openvz"),
    ("oracle", "virtualbox"),
    ("podman", "podman"),
    ("qemu", "kvm"),
    ("systemd-nspawn", "container"),
    ("vmware", "VMware"),
    ("xen", "xen"),
];

/// The value of a name that the module does not pass; `None` if Ansible has no such name, or suil does not know it.
pub fn find_variable(name: &str, vars: &Value, template: &str) -> Option<Value> {
    static OMIT: LazyLock<Value> = LazyLock::new(|| Value::from_object(Omit));
    let header = vars.get_attr("suil").unwrap_or_default();
    match name {
        "ansible_managed" => Some("Ansible managed".into()),
        "omit" => Some(OMIT.clone()),
        "vars" => Some(vars.clone()),
        "template_path" => Some(template.into()),
        "inventory_hostname" => read_key(&header, "node"),
        "inventory_hostname_short" => {
            let node = read_key(&header, "node")?.to_string();
            Some(if node.parse::<IpAddr>().is_ok() { &node } else { node.split('.').next()? }.into())
        }
        "group_names" => {
            let roles = read_key(&header, "roles").or_else(|| Some(vec![read_key(&header, "role")?].into()))?;
            let mut roles: Vec<Value> = roles.try_iter().ok()?.filter(Value::is_true).collect();
            roles.sort();
            Some(if roles.is_empty() { vec![Value::from("ungrouped")] } else { roles }.into())
        }
        "ansible_facts" => {
            Some(Value::from_pairs(FACTS.split(' ').filter_map(|fact| Some((fact, find_fact(fact, &header)?)))))
        }
        _ => find_fact(name.strip_prefix("ansible_")?, &header),
    }
}

fn read_key(header: &Value, key: &str) -> Option<Value> {
    header.get_attr(key).ok().filter(|value| !value.is_undefined() && !value.is_none())
}

/// A fact under Ansible's name, from the keys of `config.suil`; `None` if they are missing.
fn find_fact(fact: &str, header: &Value) -> Option<Value> {
    let get = |key: &str| read_key(header, key);
    let text = |key: &str| get(key).map(|value| value.to_string());
    let translate = |key: &str, words: Words| {
        let word = text(key)?;
        words.iter().find(|(own, _)| *own == word).map(|(_, word)| Value::from(*word))
    };
    let first_label = |text: String| text.split('.').next().map(Value::from);
    match fact {
        "hostname" => first_label(text("hostname")?),
        "fqdn" => get("fqdn"),
        "domain" => Some(text("fqdn")?.split_once('.').map_or("", |(_, domain)| domain).into()),
        "default_ipv4" | "default_ipv6" => {
            let address = get(if fact == "default_ipv4" { "address" } else { "address6" });
            (address.is_some() || get("addresses").is_some())
                .then(|| Value::from_pairs(address.map(|address| ("address", address))))
        }
        "all_ipv4_addresses" | "all_ipv6_addresses" => {
            let is_wanted = |address: &Value| address.to_string().contains(':') == (fact == "all_ipv6_addresses");
            Some(get("addresses")?.try_iter().ok()?.filter(is_wanted).collect::<Vec<_>>().into())
        }
        "os_family" => translate("family", FAMILIES),
        "distribution" if get("id").is_none() => translate("family", FAMILIES),
        "distribution" => translate("id", DISTRIBUTIONS),
        "distribution_release" => get("codename"),
        "distribution_version" => text("version").map(Value::from),
        "distribution_major_version" => first_label(text("version").or_else(|| text("release"))?),
        "architecture" | "machine" => get("architecture"),
        "processor_vcpus" | "processor_nproc" => get("cpus"),
        "memtotal_mb" => get("memory"),
        "system" => Some("Linux".into()),
        "virtualization_type" => translate("virtualization", VIRTUALIZATIONS),
        "virtualization_role" => translate("virtualization", VIRTUALIZATIONS).map(|_| "guest".into()),
        _ => None,
    }
}

/// The remedy if a name that Ansible sets by itself is missing; `None` for other names.
pub fn explain_missing_name(name: &str) -> Option<&'static str> {
    match name {
        "hostvars" | "groups" | "play_hosts" => {
            Some("read the values of other nodes with `!LOOKUP`, and pass them to the template under this name")
        }
        "role_path" | "playbook_dir" | "group_names" => Some("pass it to the template"),
        _ if ["ansible_", "inventory_"].iter().any(|start| name.starts_with(start)) => {
            Some("suil has only some of Ansible's facts, once it has read the node: pass other values to the template")
        }
        _ => None,
    }
}

/// The warnings for a template that uses facts for which Ansible may have another value.
pub fn warn_of_differing_facts(file: FileId, vars: &PlainValue) -> Vec<Problem> {
    let has_ipv6 = vars.get_path(&["suil", "address6"]).is_some_and(|address| !address.is_null());
    let differences = [
        Some(("memtotal_mb", "is rounded up to a multiple of 64", "memory")),
        Some(("all_ipv6_addresses", "has no link-local and no temporary address", "addresses")),
        has_ipv6.then_some((
            "default_ipv6",
            "has an address even if the node has no default route for IPv6",
            "address6",
        )),
    ];
    let (text, is_given) = (file.text(), |name: &str| vars.get(name).is_some());
    let warn = |(fact, difference, own): (&str, &str, &str)| {
        let at = text.find(fact).filter(|_| !is_given(&format!("ansible_{fact}")) && !is_given("ansible_facts"))?;
        let warning = Problem::warning(format!("`{fact}` {difference}, unlike in Ansible"));
        Some(
            warning
                .at(find_place(file, &text, at..at + fact.len())?)
                .help(format!("write `suil.{own}` to accept that")),
        )
    };
    differences.into_iter().flatten().filter_map(warn).collect()
}

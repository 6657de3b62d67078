//! The names, addresses and virtualisation of a node, from the lines of `suil_describe_node`.
//!
//! These facts end up in files of other nodes, so each is a plain word or an address, whatever the node has printed.

use std::net::IpAddr;
use suil_base::core::PlainValue;

/// The lines that a node has printed about itself.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct NodeDescription(pub Vec<String>);

/// A line of `ip -o addr`.
struct LinkAddress<'a> {
    link: &'a str,
    address: IpAddr,
}

impl NodeDescription {
    /// Sets the facts from `hostname` to `virtualization`.
    pub fn add_facts(&self, facts: &mut PlainValue) {
        let name = self.find("hostname").filter(|name| is_plain_name(name));
        facts.set("hostname", name.and_then(|name| name.split('.').next()));
        facts.set("fqdn", name.map(|name| self.find_full_name(name)));
        let addresses: Vec<LinkAddress<'_>> = self.0.iter().filter_map(|line| parse_address(line)).collect();
        for (key, is_v6) in [("address", false), ("address6", true)] {
            let own = || addresses.iter().filter(|one| one.address.is_ipv6() == is_v6);
            let main = own().find(|one| Some(one.link) == self.find_default_link()).or_else(|| own().next());
            facts.set(key, main.map(|one| one.address.to_string()));
        }
        facts.set(
            "addresses",
            addresses.iter().map(|one| PlainValue::from(one.address.to_string())).collect::<PlainValue>(),
        );
        facts.set("virtualization", self.find_virtualization());
    }

    /// The full version. Debian's os-release has only the major number.
    pub fn find_version<'a>(&'a self, id: &str, version_id: &'a str) -> Option<&'a str> {
        let full =
            self.find("debian_version").filter(|full| id == "debian" && full.split('.').next() == Some(version_id));
        Some(full.unwrap_or(version_id)).filter(|version| is_plain_name(version))
    }

    fn list<'a>(&'a self, key: &'a str) -> impl Iterator<Item = &'a str> {
        self.0.iter().filter_map(move |line| line.strip_prefix(key)?.strip_prefix(' '))
    }

    fn find(&self, key: &'static str) -> Option<&str> {
        self.list(key).next()
    }

    /// The name itself if it has a domain, else the name that `/etc/hosts` gives it.
    fn find_full_name<'a>(&'a self, name: &'a str) -> &'a str {
        let lines = self.list("hosts").filter_map(|line| line.split('#').next());
        let mut names = lines.flat_map(|line| line.split_whitespace().skip(1));
        let has_domain = |full: &&str| full.strip_prefix(name).is_some_and(|domain| domain.starts_with('.'));
        names.find(has_domain).filter(|full| !name.contains('.') && is_plain_name(full)).unwrap_or(name)
    }

    fn find_default_link(&self) -> Option<&str> {
        let words: Vec<&str> = self.find("route")?.split_whitespace().collect();
        match words.as_slice() {
            [link, "00000000", ..] => Some(link),
            _ => None,
        }
    }

    /// The name that `systemd-detect-virt` would print.
    fn find_virtualization(&self) -> &str {
        let text = |key| self.find(key).unwrap_or_default();
        let (vendor, product) = (text("sys_vendor"), text("product_name"));
        match self.list("container").find(|name| is_plain_name(name) && *name != "yes") {
            Some(name) => name,
            None if self.find(".containerenv").is_some() => "podman",
            None if self.find(".dockerenv").is_some() => "docker",
            None if self.find("container").is_some() => "container-other",
            None if vendor == "Amazon EC2" && !product.contains(".metal") => "amazon",
            None if product == "Google Compute Engine" => "google",
            None if product == "VirtualBox" => "oracle",
            None if vendor.starts_with("VMware") => "vmware",
            None if vendor == "Microsoft Corporation" && product == "Virtual Machine" => "microsoft",
            None if text("type") == "xen" => "xen",
            None if product.starts_with("KVM") || text("available_clocksource").contains("kvm-clock") => "kvm",
            None if vendor == "QEMU" => "qemu",
            None => "none",
        }
    }
}

/// Leaves out addresses that change by themselves, or do not work.
fn parse_address(line: &str) -> Option<LinkAddress<'_>> {
    let words: Vec<&str> = line.split_whitespace().collect();
    let [number, link, "inet" | "inet6", address, flags @ ..] = words.as_slice() else { return None };
    let is_lasting = !flags.iter().any(|flag| ["temporary", "deprecated", "dadfailed"].contains(flag));
    let address = address.split('/').next()?.parse().ok()?;
    (number.ends_with(':') && is_lasting).then_some(LinkAddress { link, address })
}

pub(super) fn is_plain_name(text: &str) -> bool {
    (1..=253).contains(&text.len()) && text.chars().all(|c| c.is_ascii_alphanumeric() || "._-".contains(c))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn read(text: &str, key: &str) -> String {
        let mut facts = PlainValue::map();
        NodeDescription(text.lines().map(str::to_owned).collect()).add_facts(&mut facts);
        facts.get(key).expect("a fact").to_json_line().replace(['"', ' '], "")
    }

    #[test]
    fn the_address_is_that_of_the_link_with_the_default_route() {
        let text = "route eth1\t00000000\t0100000A\t0003
2: eth0    inet 192.0.2.5/24 scope global eth0\\       valid_lft forever
3: eth1    inet 10.0.0.5 peer 10.0.0.1/32 scope global eth1\\       valid_lft forever
3: eth1    inet6 2001:db8::abc/64 scope global temporary dynamic \\       valid_lft 5sec
3: eth1    inet6 2001:db8::5/64 scope global \\       valid_lft forever";
        assert_eq!([read(text, "address"), read(text, "address6")], ["10.0.0.5", "2001:db8::5"]);
        assert_eq!(read(text, "addresses"), "[192.0.2.5,10.0.0.5,2001:db8::5]");
        assert_eq!(read(&text.replace("00000000", "0000000A"), "address"), "192.0.2.5");
    }

    #[test]
    fn names_are_plain_words_or_unknown() {
        for (text, key, wanted) in [
            (
                "hostname web\nhosts 10.0.0.9 web2.example.org\nhosts 127.0.1.1\tweb.example.com web",
                "fqdn",
                "web.example.com",
            ),
            ("hostname web\nhosts # 10.0.0.9 web.example.org", "fqdn", "web"),
            ("hostname web.example.com", "hostname", "web"),
            ("hostname a;b", "fqdn", "null"),
            ("container yes\ncontainer systemd-nspawn", "virtualization", "systemd-nspawn"),
            ("container yes\n.dockerenv ", "virtualization", "docker"),
            ("sys_vendor QEMU\navailable_clocksource kvm-clock tsc", "virtualization", "kvm"),
            ("sys_vendor Amazon EC2\nproduct_name m5.metal", "virtualization", "none"),
        ] {
            assert_eq!(read(text, key), wanted, "{text}");
        }
    }
}

load("@stock//packages/code/script.star", "assign")
load("application.star", "apply_settings")
load("ifupdown.star", "ifupdown")
load("links.star", "find_master_kind", "is_v6", "list_links", "sort_lower_first")

BACKENDS = {"alpine": "ifupdown", "arch": "networkd", "debian": "ifupdown", "redhat": "networkmanager", "suse": "networkmanager"}

def resources(config):
    names = hosts(config)
    if not config.interfaces:
        return names
    backend = config.backend
    if backend == "auto":
        if config.suil.family not in BACKENDS:
            fail("network: the usual backend of family `%s` is not known, expected `backend` in the data" % config.suil.family)
        backend = "netplan" if config.suil.id == "ubuntu" else BACKENDS[config.suil.family]
    make = {"ifupdown": ifupdown, "netplan": netplan, "networkd": networkd, "networkmanager": network_manager}[backend]
    return names + make(config, list_links(config))

def hosts(config):
    by_address = {}
    for name, address in config.hosts.items():
        by_address.setdefault(address, []).append(name)
    content = "".join(["%s %s\n" % (address, " ".join(names)) for address, names in by_address.items()])
    names = block("/etc/hosts", marker = "suil network", content = content, ensure = "present" if config.hosts else "absent")
    if not config.hosts:
        return [names]
    return [names, in_force(
        "/etc/hosts for the next boot",
        read = "grep -Hn \"^#.*configured 'manage_etc_hosts'\" /etc/hosts || true",
        warning = "cloud-init writes /etc/hosts at each boot, without the names of the data",
        help = "give cloud-init `manage_etc_hosts: localhost`, and remove that comment",
    ), in_force(
        "names in /etc/hosts",
        read = assign(wanted = content) + render("read-hosts.sh"),
        help = "remove the name from that line",
    )]

def networkd(config, links):
    files = []
    for link in links.values():
        vlans = [name for name, item in config.interfaces.items() if item.vlan and item.vlan.link == link["name"]]
        contents = {".netdev": render("netdev.j2", link)} if link["kind"] != "ethernet" else {}
        contents[".network"] = render("network.j2", link, search = config.search, master_kind = find_master_kind(links, link), vlans = vlans)
        for ending, content in contents.items():
            # The first file that matches wins, and those of cloud-init and netplan begin with 10, as those of suil 0.1 did.
            path = "/etc/systemd/network/%s-suil-" + link["name"] + ending
            files += [file(path % "05", content = content), file(path % "10", ensure = "absent")]
    library = render("networkd.sh")
    return files + [service("systemd-networkd", enabled = True, running = True)] + apply_settings(config, links, "networkd", files, library + "apply_networkd", library + "undo_networkd")

def netplan(config, links):
    conf = file("/etc/netplan/90-suil.yaml", content = render("netplan.j2", links = links, search = config.search), mode = "0600")
    library = render("networkd.sh")
    return [package("netplan.io"), conf] + apply_settings(config, links, "netplan", [conf], library + "apply_netplan", library + "undo_netplan")

def network_manager(config, links):
    files = [
        file(
            "/etc/NetworkManager/system-connections/suil-%s.nmconnection" % link["name"],
            content = render("nmconnection.j2", link, search = config.search, master_kind = find_master_kind(links, link), versions = [split_version(link, False), split_version(link, True)]),
            mode = "0600",
        )
        for link in links.values()
    ]

    # A master starts before its members, and a VLAN after its link.
    ordered = sorted(sort_lower_first(links), key = lambda link: link["depth"] if link["vlan"] else -link["depth"])
    library = assign(order = " ".join([link["name"] for link in ordered])) + render("network-manager.sh")
    names = {"alpine": "networkmanager", "arch": "networkmanager", "debian": "network-manager"}
    return [package(names.get(config.suil.family, "NetworkManager"))] + files + [
        service("NetworkManager", enabled = True, running = True),
    ] + apply_settings(config, links, "networkmanager", files, library + "apply_network_manager", library + "undo_network_manager")

# The settings of a link for IPv4 or IPv6, as NetworkManager separates them.
def split_version(link, v6):
    of = lambda items: [item for item in items if is_v6(item) == v6]
    addresses = of(link["addresses"])
    without = "link-local" if v6 else "disabled"
    return {
        "name": "ipv6" if v6 else "ipv4",
        "method": "auto" if link["dhcp"] else "manual" if addresses else without,
        "addresses": addresses,
        "gateway": link["gateway"] if link["gateway"] and is_v6(link["gateway"]) == v6 else None,
        "routes": [route for route in link["routes"] if is_v6(route.to) == v6],
        "dns": of(link["dns"]),
    }

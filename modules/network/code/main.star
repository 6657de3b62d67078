BACKENDS = {"alpine": "ifupdown", "arch": "networkd", "debian": "ifupdown", "redhat": "networkmanager", "suse": "networkmanager"}

def resources(config):
    names = block("/etc/hosts", marker = "suil network", content = hosts(config), ensure = "present" if config.hosts else "absent")
    if not config.interfaces:
        return [names]
    backend = config.backend
    if backend == "auto":
        if config.suil.family not in BACKENDS:
            fail("network: the usual backend of family `%s` is not known, expected `backend` in the data" % config.suil.family)
        backend = "netplan" if config.suil.id == "ubuntu" else BACKENDS[config.suil.family]
    make = {"ifupdown": ifupdown, "netplan": netplan, "networkd": networkd, "networkmanager": network_manager}[backend]
    return [names] + make(config, all_links(config))

def hosts(config):
    by_address = {}
    for name, address in config.hosts.items():
        by_address.setdefault(address, []).append(name)
    return "".join(["%s %s\n" % (address, " ".join(names)) for address, names in by_address.items()])

# Every interface that needs settings: those of the data, and members of bonds and bridges, which have none of their own.
def all_links(config):
    links = {}
    for name, item in config.interfaces.items():
        kinds = [kind for kind in ("vlan", "bond", "bridge") if item[kind]]
        if len(kinds) > 1:
            fail("network: `%s` is both a %s and a %s, expected one of them" % (name, kinds[0], kinds[1]))
        links[name] = item | {
            "name": name,
            "kind": kinds[0] if kinds else "ethernet",
            "dhcp": item.dhcp if item.dhcp != None else not item.addresses,
            "master": None,
        }
    for name, item in config.interfaces.items():
        for master in [item.bond, item.bridge]:
            for member in master.interfaces if master else []:
                member_of(links, member, name)
    for name, item in config.interfaces.items():
        if item.vlan and item.vlan.link not in links:
            fail("network: VLAN `%s` is on `%s`, which is not in `interfaces`: add it, with `dhcp: no` if it has no address of its own" % (name, item.vlan.link))
    return links

def member_of(links, member, master):
    if member == master:
        fail("network: `%s` is a member of itself" % master)
    if member in links and (links[member]["addresses"] or links[member]["master"]):
        fail("network: `%s` is a member of `%s`, but has %s, too" % (
            member,
            master,
            "an address" if links[member]["addresses"] else "the master `%s`" % links[member]["master"],
        ))
    plain = {"name": member, "kind": "ethernet", "addresses": [], "gateway": None, "routes": [], "dns": [], "mtu": None, "vlan": None, "bond": None, "bridge": None}
    links[member] = links.get(member, plain) | {"master": master, "dhcp": False}

def is_v6(address):
    return ":" in address

def masters_first(links):
    return sorted(links.values(), key = lambda link: (link["kind"] not in ("bond", "bridge"), link["name"]))

# The names in the order in which links can come up.
def lower_first(links):
    return sorted(links, key = lambda name: ["ethernet", "bond", "vlan", "bridge"].index(links[name]["kind"]))

# `undo` runs after suil has restored the files and removed new bonds, bridges and VLANs.
def apply_settings(run, undo, files):
    return command("application of the network settings", run = run, undo = undo, triggered_by = files, guards_access = True)

def wait_for_networkd(links):
    return render("wait_for_networkd.sh.j2", names = list(links))

def networkd(config, links):
    files = []
    for link in links.values():
        path = "/etc/systemd/network/10-suil-%s" % link["name"]
        if link["kind"] != "ethernet":
            files.append(file(path + ".netdev", content = render("netdev.j2", link)))
        vlans = [name for name, item in config.interfaces.items() if item.vlan and item.vlan.link == link["name"]]
        files.append(file(path + ".network", content = render("network.j2", link, search = config.search, master_kind = master_kind(links, link), vlans = vlans)))
    run = "networkctl reload\n" + "".join(["networkctl reconfigure %s\n" % name for name in links])
    undo = "networkctl reload || exit\n" + "".join(["[ ! -e /sys/class/net/%s ] || networkctl reconfigure %s || exit\n" % (name, name) for name in links])
    wait = wait_for_networkd(links)
    return files + [service("systemd-networkd", enabled = True, running = True), apply_settings(run + wait, undo + wait, files)]

def master_kind(links, link):
    return links[link["master"]]["kind"] if link["master"] else None

def netplan(config, links):
    conf = file("/etc/netplan/90-suil.yaml", content = render("netplan.j2", links = links, search = config.search), mode = "0600")
    run = "netplan generate && netplan apply || exit\n" + wait_for_networkd(links)
    return [package("netplan.io"), conf, apply_settings(run, run, [conf])]

def ifupdown(config, links):
    needs = ["ifupdown"] if config.suil.family == "debian" else []
    if config.search or [link for link in links.values() if link["dns"]]:
        needs.append("openresolv" if config.suil.family == "alpine" else "resolvconf")
    own = [link for link in masters_first(links) if not link["master"]]
    content = render("interfaces.j2", links = [stanzas(link) for link in own], search = config.search)
    conf = file("/etc/network/interfaces.d/suil", content = content)
    include = line(
        "/etc/network/interfaces",
        line = "source /etc/network/interfaces.d/*",
        match = "^source(-directory)?\\s+/etc/network/interfaces\\.d",
        at = "start",
    )
    run = "".join(["ifdown --force %s || true\nifup %s\n" % (link["name"], link["name"]) for link in own])
    return [package(name) for name in needs] + [
        directory("/etc/network/interfaces.d"),
        conf,
        include,
        service("networking", enabled = True),
        apply_settings(run, render("undo_ifupdown.sh.j2", content = content, own = own, names = lower_first(links)), [conf]),
    ]

# ifupdown has a stanza for each address. Commands belong to the first one.
def stanzas(link):
    name = link["name"]
    heads = [("inet", "dhcp", None)] if link["dhcp"] else []
    heads += [("inet6" if is_v6(address) else "inet", "static", address) for address in link["addresses"]]
    heads = heads or [("inet", "manual", None)]
    before = []
    if link["vlan"]:
        before = ["ip link add link %s name %s type vlan id %d || true" % (link["vlan"].link, name, link["vlan"].id)]
    elif link["bond"]:
        before = ["ip link add %s type bond mode %s || true" % (name, link["bond"].mode)]
    elif link["bridge"]:
        before = ["ip link add %s type bridge || true" % name]
    for member in members(link):
        # A member of a bond must be down when it joins.
        before += ["ip link set %s down" % member, "ip link set %s master %s" % (member, name), "ip link set %s up" % member]
    after = ["ip link set %s mtu %d" % (name, link["mtu"])] if link["mtu"] else []
    after += ["ip route replace %s via %s" % (route.to, route.via) for route in link["routes"]]
    gateway_family = "inet6" if link["gateway"] and is_v6(link["gateway"]) else "inet"
    return {
        "name": name,
        "heads": heads,
        "gateway": link["gateway"],
        # The first stanza of its family has the gateway.
        "gateway_at": ([at for at, head in enumerate(heads) if head[0] == gateway_family] + [None])[0],
        "dns": link["dns"],
        "before": before,
        "after": after,
        "made": link["kind"] != "ethernet",
    }

def members(link):
    master = link["bond"] or link["bridge"]
    return master.interfaces if master else []

def network_manager(config, links):
    files = [
        file(
            "/etc/NetworkManager/system-connections/suil-%s.nmconnection" % link["name"],
            content = render("nmconnection.j2", link, search = config.search, master_kind = master_kind(links, link), versions = [version(link, False), version(link, True)]),
            mode = "0600",
        )
        for link in links.values()
    ]
    undo = render("undo_network_manager.sh.j2", names = [link["name"] for link in masters_first(links)])
    run = 'nmcli -g DEVICE,STATE,UUID connection show --active >"$suil_folder/kept-connections"\nnmcli connection reload\n'
    run += "".join(["nmcli connection up suil-%s\n" % link["name"] for link in masters_first(links)])
    names = {"alpine": "networkmanager", "arch": "networkmanager", "debian": "network-manager"}
    return [package(names.get(config.suil.family, "NetworkManager"))] + files + [service("NetworkManager", enabled = True, running = True), apply_settings(run, undo, files)]

# The settings of a link for IPv4 or IPv6, as NetworkManager separates them.
def version(link, v6):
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

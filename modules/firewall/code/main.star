load("@stock//packages/code/script.star", "assign")

PATHS = {
    "arch": "/etc/nftables.conf",
    "debian": "/etc/nftables.conf",
    "redhat": "/etc/sysconfig/nftables.conf",
    "suse": "/etc/nftables.conf",
}

UFW_RUNS = "ufw status 2>/dev/null | grep -q '^Status: active'"
UFW_STARTS_AT_BOOT = "grep -qsiE '^ENABLED=.?yes' /etc/ufw/ufw.conf && command -v ufw >/dev/null"

# If the rules of ufw are not loaded, only its setting for the boot changes: an undo must not load them.
STOP_UFW = """\
if %s; then
    echo 'ufw --force enable' >"$undo_folder/start"
    ufw disable
else
    keep_for_undo /etc/ufw/ufw.conf
    sed -i 's/^ENABLED=.*/ENABLED=no/' /etc/ufw/ufw.conf
fi""" % UFW_RUNS
STOP_FIREWALLD = "keep_for_undo firewalld.service\nsystemctl disable --now firewalld"

# Another firewall of the distribution. Both at once would drop what one of them allows. It is switched off last, so that
# a run that fails never leaves the node without a firewall.
OTHERS = {
    "ufw": {"only_if": UFW_STARTS_AT_BOOT + " || " + UFW_RUNS, "run": STOP_UFW, "undo": '[ ! -f "$undo_folder/start" ] || . "$undo_folder/start"'},
    "firewalld": {"only_if": "systemctl is-active --quiet firewalld || systemctl is-enabled --quiet firewalld", "run": STOP_FIREWALLD, "undo": "true"},
}

# The rules in force are compared with those that the file makes in a network of its own. A service that does not run
# loads the file when it starts.
IN_FORCE = """\
systemctl is-active --quiet nftables || exit 0
now=$(nft -s list table inet suil) || exit 1
wanted=$(unshare -n sh -c 'nft -f %s && nft -s list table inet suil') || exit 0
[ "$now" = "$wanted" ]"""

def resources(config):
    family = config.suil.family
    if family not in PATHS:
        fail("firewall: not supported on family `%s`, expected one of %s" % (family, ", ".join(sorted(PATHS))))
    path = PATHS[family]
    conf = file(path, content = render("nftables.conf.j2", config, **chains(config)), validate = "nft -c -f %s")
    if family == "suse":
        own_unit = unit("nftables.service", content = render("nftables.service.j2", config, path = path))
    else:
        own_unit = unit("nftables.service.d/suil.conf", content = render("drop_in.conf.j2", config, path = path))
    server = service("nftables", enabled = True, running = True, reload_on = [conf])
    lost = command("load of the firewall's rules", run = "nft -f " + path, unless = IN_FORCE % path, guards_access = True, undo = "true")
    others = [command("stop of " + name, guards_access = True, **scripts) for name, scripts in OTHERS.items()]
    versions = distinct([family_of(item["from"]) for item in config.forwarding] + [family_of(item.to) for item in config.redirect])
    routing = [sysctl("net.ipv4.ip_forward" if version == "ip" else "net.ipv6.conf.all.forwarding", value = "1") for version in versions]
    return [package("nftables"), closing(config), own_unit, conf, server, lost] + others + routing + rules_of_others(config, path, conf, others) + [ending_advertisements() if "ip6" in versions else None]

def rules_of_others(config, path, conf, stops):
    allowed = ["%s,%s,%s" % (item.protocol, item.port, item["from"]) for item in config.allow if ":" not in item["from"]]
    library = assign(path = path, forward = config.forward, allowed = " ".join(allowed)) + "has_ufw() { %s; }\n" % UFW_STARTS_AT_BOOT + render("read-chains.sh")
    return [
        in_force(
            "the rules of the earlier firewall",
            read = library + "list_ending_rules",
            blocks = [conf] + stops,
            help = "suil replaces that firewall, so they would end at the next boot. Put them into `forwarding` or `redirect`, or load them with a unit of their own. Then remove them from their file",
        ),
        in_force(
            "the limits of the earlier firewall",
            read = library + "list_ending_limits",
            warning = "these limits of the earlier firewall end",
            help = "put those that you need into `allow` with `from`, into `extra`, or set `forward: drop`",
        ),
        in_force(
            "the open ports of the firewall",
            read = library + "list_dropping_tables",
            needs = stops,
            help = "allow the port there, too, or remove that chain with `nft flush chain …` and `nft delete chain …`, and the file that loads it. Those of the earlier %s end at the next boot" % path,
        ) if allowed else None,
    ]

# With `accept_ra` at 1, the kernel listens to routers only while it is no router itself.
def ending_advertisements():
    return in_force(
        "IPv6 routes from advertisements",
        read = """ip -6 route show default proto ra | sed -n 's/.* dev \\([^ ]*\\).*/\\1/p' | while read -r link; do
    ! grep -qx 1 "/proc/sys/net/ipv6/conf/$link/accept_ra" || echo "$link gets it from a router's advertisements"
done""",
        warning = "the node loses its default route for IPv6 when it forwards IPv6",
        help = "first set `net.ipv6.conf.LINK.accept_ra` to 2 with the module `sysctl`",
    )

# The bridges of Docker and Podman.
BRIDGES = ["docker0", "br-*", "podman*", "cni-podman*"]

def chains(config):
    # Without it, suil would shut itself out.
    own = "tcp dport %d accept" % config.suil.ssh_port
    return {
        "rules": distinct([own] + ["%s%s dport %s accept" % (source(item), item.protocol, ports(item)) for item in config.allow]),
        # The address and the port of a container have replaced those of the node by then.
        "published": distinct([source(item) + original_port(item) + " return" for item in list(config.allow) + list(config.redirect)]),
        "bridges": BRIDGES,
        "forwarded": distinct([networks(item) + " accept" for item in config.forwarding] + ["ct status dnat %s%s accept" % (source(item), original_port(item)) for item in config.redirect]),
        "masqueraded": distinct([networks(item) + " masquerade" for item in config.forwarding if item.masquerade]),
        "redirected": distinct([redirected(item) for item in config.redirect]),
    }

def family_of(address):
    return "ip6" if ":" in address else "ip"

def source(item):
    return "" if item["from"] == "any" else "%s saddr %s " % (family_of(item["from"]), item["from"])

def ports(item):
    ends = [int(port) for port in str(item.port).split("-")]
    if ends[0] > ends[-1] or ends[-1] > 65535 or not ends[0]:
        fail("firewall: `%s` in `allow` is no port, expected a number from 1 to 65535, or a range of two" % item.port)
    return item.port

def original_port(item):
    return "meta l4proto %s ct original proto-dst %s" % (item.protocol, ports(item))

# Without `to`, packets within the network are not meant: a bridge may show them to the firewall.
def networks(item):
    version = family_of(item["from"])
    return "%s%s daddr %s" % (source(item), version, item.to or "!= " + item["from"])

def redirected(item):
    version = family_of(item.to)
    target = "%s:%d" % ("[%s]" % item.to if version == "ip6" else item.to, item.to_port or item.port)
    return "fib daddr type local %s%s dport %d dnat %s to %s" % (source(item), item.protocol, item.port, version, target)

def closing(config):
    if config.incoming != "drop":
        return None
    open = ["tcp:%d" % config.suil.ssh_port] + ["%s:%s" % (item.protocol, item.port) for item in config.allow]
    return in_force(
        "ports that the firewall closes",
        read = assign(allowed = " ".join(open)) + render("closing-ports.sh"),
        warning = "the firewall closes ports on which programs listen",
        help = "list those that others need in `firewall.allow`",
    )

# Two modules may open the same port.
def distinct(items):
    return {item: True for item in items}.keys()

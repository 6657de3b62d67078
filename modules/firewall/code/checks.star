load("@stock//lib/fail2ban.star", "check_ufw_jails")
load("others.star", "HAS_FIREWALLD", "UFW_STARTS_AT_BOOT")
load("rules.star", "list_admissions")

def check_data(config, families):
    if config.suil.family not in families:
        fail("firewall: not supported on family `%s`, expected one of %s" % (config.suil.family, ", ".join(families)))
    for item in config.allow:
        ends = [int(port) for port in item.port.split("-")]
        if ends[0] > ends[-1] or ends[-1] > 65535 or not ends[0]:
            fail("firewall: `%s` in `allow` is not a valid port, " % item.port +
                 "expected a number from 1 to 65535, or a range such as 8000-8100")

def check_closing_ports(config):
    return in_force(
        "ports that the firewall closes",
        read = read_closing_ports(config),
        warning = "the firewall will block ports that programs are listening on",
        help = "add the ports that clients need to `firewall.allow`",
    ) if config.incoming == "drop" else None

# Open connections outlive a new rule, so no check would notice the cut until the client connects again.
def check_connected_peers(config):
    may_admit_more = any([word in (config.extra or "") for word in ["tcp", "th dport", "saddr", "iif"]])
    rules = ["%s,%s" % (port, source) for protocol, port, source in list_admissions(config) if protocol == "tcp"]
    return in_force(
        "clients that the firewall cuts off",
        read = script("read-cut-peers.sh", allowed = rules),
        warning = "the firewall no longer admits hosts that are connected now, so their next connection will fail",
        help = "if they still need this node, add them to `from` in `firewall.allow`",
    ) if config.incoming == "drop" and not may_admit_more else None

def read_closing_ports(config):
    allowed = ["tcp:%d" % config.suil.ssh_port] + ["%s:%s" % (item.protocol, item.port) for item in config.allow]
    return script("closing-ports.sh", allowed = allowed)

KEEP_PORTS = "add these ports to `firewall.allow`. Give a limited port its `from`, or it will be open to everyone. "

# Returns a script that prints only the ports that the old firewall allows.
def filter_opened_ports(config, name):
    return script(name, has_own_networks = any([word in (config.extra or "") for word in ["saddr", "iif"]]))

# A port that was opened on purpose has clients, and no health check on the node sees that they are locked out.
def check_ports_of_ufw(config, blocks):
    parts = (UFW_STARTS_AT_BOOT, read_closing_ports(config), filter_opened_ports(config, "keep-ufw-ports.sh"))
    return in_force(
        "the ports that ufw has opened",
        read = "{ %s; } || exit 0\n(\n%s\n) | (\n%s\n)" % parts,
        blocks = blocks,
        help = KEEP_PORTS + "To close them, remove their rules with `ufw delete`",
    ) if config.incoming == "drop" else None

def check_ports_of_firewalld(config, blocks):
    parts = (read_closing_ports(config), filter_opened_ports(config, "keep-firewalld-ports.sh"))
    return in_force(
        "the ports that firewalld has opened",
        read = "command -v firewall-cmd >/dev/null || exit 0\n(\n%s\n) | (\n%s\n)" % parts,
        blocks = blocks,
        help = KEEP_PORTS + "To close them, remove their rules with `firewall-cmd`",
    ) if config.incoming == "drop" else None

def build_library(config, path):
    has_ufw = "has_ufw() { %s; }\n" % UFW_STARTS_AT_BOOT
    return script(path = path, forward = config.forward) + has_ufw + script("read-chains.sh")

# The access guard tests only the login of this client, and nothing would notice a port that has become open.
def check_changed_access(config, path, blocks):
    admitted = [",".join(rule) for rule in list_admissions(config)]
    library = "".join([
        build_library(config, path),
        "filter_ufw_ports() (\n%s\n)\n" % script("keep-ufw-ports.sh", has_own_networks = False),
        "filter_firewalld_ports() (\n%s\n)\n" % script("keep-firewalld-ports.sh", has_own_networks = False),
        script("compare-access.sh", admitted = admitted, incoming = config.incoming, ssh_port = config.suil.ssh_port),
    ])
    return [
        in_force(
            "the new firewall would admit more than the present one",
            read = library + "list_wider_access",
            blocks = blocks,
            consent = "nftables",
            help = "to keep a restriction, use `from` in `allow`, add a rule to `extra`, or set `forward: drop`",
        ),
        in_force(
            "the firewall would close the SSH port to all hosts that `from` does not list",
            read = library + "print_open_ssh_port",
            blocks = blocks[:1],
            consent = "nftables",
            help = "check that `from` has the addresses of your colleagues and of CI",
        ) if config.limits_ssh and config.incoming == "drop" else None,
    ]

def check_other_rules(config, path, conf, stops):
    items = [item for item in config.allow if ":" not in item["from"]]
    allowed = ["%s,%s,%s" % (item.protocol, item.port, item["from"]) for item in items]
    library = script(allowed = allowed) + build_library(config, path)
    return [
        in_force(
            "the rules of the earlier firewall",
            read = library + "list_ending_rules",
            blocks = [conf] + stops,
            help = "suil replaces the existing firewall, so these rules would be lost at the next boot. Move them to " +
                   "`forwarding` or `redirect`, or load them with a separate systemd unit. Then remove them from the " +
                   "old file",
        ),
        check_ufw_jails("the jails of fail2ban that need ufw", UFW_STARTS_AT_BOOT, blocks = [conf] + stops),
        check_ufw_jails("the jails of fail2ban that need firewalld", HAS_FIREWALLD, [conf] + stops, "firewalld"),
        check_ports_of_ufw(config, blocks = [conf] + stops),
        check_ports_of_firewalld(config, blocks = [conf] + stops),
        in_force(
            "the open ports of the firewall",
            read = library + "list_dropping_tables",
            needs = stops,
            help = "allow the port in that chain too, or remove the chain (`nft flush chain …`, `nft delete chain …`)" +
                   " and the file that loads it. Rules from the old %s disappear at the next boot" % path,
        ) if allowed else None,
    ]

def check_advertisements():
    return in_force(
        "IPv6 routes from advertisements",
        read = script("read-advertisements.sh"),
        warning = "the node will lose its default IPv6 route when IPv6 forwarding is enabled",
        help = "first set `net.ipv6.conf.LINK.accept_ra` to 2 with the module `sysctl`",
    )

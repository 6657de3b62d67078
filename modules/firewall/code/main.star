PATHS = {
    "arch": "/etc/nftables.conf",
    "debian": "/etc/nftables.conf",
    "redhat": "/etc/sysconfig/nftables.conf",
    "suse": "/etc/nftables.conf",
}

# The commands that bring firewalld back are kept in the private folder of the session.
STOP_FIREWALLD = """\
{
    ! systemctl is-enabled --quiet firewalld || echo 'systemctl enable firewalld || exit'
    ! systemctl is-active --quiet firewalld || echo 'systemctl start firewalld'
} >"$suil_folder/kept-firewalld"
systemctl disable --now firewalld"""

# Another firewall of the distribution. Both at once would drop what one of them allows. It is switched off last, so that
# a run that fails never leaves the node without a firewall.
OTHERS = {
    "ufw": {"only_if": "ufw status 2>/dev/null | grep -q '^Status: active'", "run": "ufw disable", "undo": "ufw --force enable"},
    "firewalld": {
        "only_if": "systemctl is-active --quiet firewalld || systemctl is-enabled --quiet firewalld",
        "run": STOP_FIREWALLD,
        "undo": '[ ! -f "$suil_folder/kept-firewalld" ] || . "$suil_folder/kept-firewalld"',
    },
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
    conf = file(path, content = render("nftables.conf.j2", config, rules = rules(config)), validate = "nft -c -f %s")
    if family == "suse":
        own_unit = unit("nftables.service", content = render("nftables.service.j2", config, path = path))
    else:
        own_unit = unit("nftables.service.d/suil.conf", content = render("drop_in.conf.j2", config, path = path))
    server = service("nftables", enabled = True, running = True, reload_on = [conf])
    lost = command("load of the firewall's rules", run = "nft -f " + path, unless = IN_FORCE % path, guards_access = True)
    others = [command("stop of " + name, guards_access = True, **scripts) for name, scripts in OTHERS.items()]
    return [package("nftables"), own_unit, conf, server, lost] + others

def rules(config):
    # Without it, suil would shut itself out.
    own = "tcp dport %d accept" % config.suil.ssh_port
    return distinct([own] + [allowed(item) for item in config.allow])

def allowed(item):
    source = item["from"]
    ports = [int(port) for port in item.port.split("-")]
    if ports[0] > ports[-1] or ports[-1] > 65535 or not ports[0]:
        fail("firewall: `%s` in `allow` is no port, expected a number from 1 to 65535, or a range of two" % item.port)
    start = "" if source == "any" else "%s saddr %s " % ("ip6" if ":" in source else "ip", source)
    return start + "%s dport %s accept" % (item.protocol, item.port)

# Two modules may open the same port.
def distinct(items):
    return {item: True for item in items}.keys()

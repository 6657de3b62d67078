load("@stock//lib/lists.star", "distinct")

# The bridges of Docker and Podman.
BRIDGES = ["docker0", "br-*", "podman*", "cni-podman*"]

# True if the data says who may reach the SSH port. A range that merely contains the port does not.
def limits_ssh(config):
    rules = [item for item in config.allow if item.protocol == "tcp" and item.port == str(config.suil.ssh_port)]
    return bool(rules) and not [item for item in rules if item["from"] == "any" or "any" in item["from"]]

# The protocol, the port and the source of each rule. Without the first one, suil would shut itself out.
def list_admissions(config):
    ssh = [] if config.limits_ssh else [("tcp", str(config.suil.ssh_port), "any")]
    return distinct(ssh + [(item.protocol, item.port, item["from"]) for item in config.allow])

# The variables of nftables.conf.j2. Two modules may open the same port.
def list_chains(config):
    admissions = list_admissions(config)
    rules = ["%s%s dport %s accept" % (match_source({"from": source}), kind, port) for kind, port, source in admissions]
    forwarded = [match_networks(item) + " accept" for item in config.forwarding]
    forwarded += ["ct status dnat %s accept" % match_original_port(item) for item in config.redirect]
    published = [match_original_port(item) + " return" for item in list(config.allow) + list(config.redirect)]
    masqueraded = [match_networks(item) + " masquerade" for item in config.forwarding if item.masquerade]
    return {
        "rules": rules,
        "published": distinct(published),
        "bridges": BRIDGES,
        "forwarded": distinct(forwarded),
        "masqueraded": distinct(masqueraded),
        "redirected": distinct([format_redirect(item) for item in config.redirect]),
    }

def list_routed_versions(config):
    addresses = [item["from"] for item in config.forwarding] + [item.to for item in config.redirect]
    return distinct([find_version(address) for address in addresses])

def find_version(address):
    return "ip6" if ":" in address else "ip"

def match_source(item):
    return "" if item["from"] == "any" else "%s saddr %s " % (find_version(item["from"]), item["from"])

# The address and the port of a container or another host have replaced the node's address and port by then.
def match_original_port(item):
    return "%smeta l4proto %s ct original proto-dst %s" % (match_source(item), item.protocol, item.port)

# Without `to`, packets within the network are not meant: a bridge may show them to the firewall.
def match_networks(item):
    return "%s%s daddr %s" % (match_source(item), find_version(item["from"]), item.to or "!= " + item["from"])

def format_redirect(item):
    version = find_version(item.to)
    target = "%s:%d" % ("[%s]" % item.to if version == "ip6" else item.to, item.to_port or item.port)
    match = "fib daddr type local %s%s dport %d" % (match_source(item), item.protocol, item.port)
    return "%s dnat %s to %s" % (match, version, target)

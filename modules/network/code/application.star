# The command that makes a backend apply its files, and the readings of the result.

load("@stock//packages/code/script.star", "assign")
load("links.star", "match_stanzas")

TAKEOVER = "/etc/network/suil-takeover"

# A mapping needs a program that prints the new name. The first line makes the file itself that program, so the two never part.
TAKEOVER_HEAD = """#!/usr/bin/printf suil-%.0s%s\\n
# Written by suil: the interfaces that it takes over from other stanzas. Only interfaces.d/suil reads this file.
"""

# `run` and `undo` can use the functions of `read-links.sh` and `apply-links.sh`. `undo` runs after suil has restored the
# files and removed new bonds, bridges and VLANs.
def apply_settings(config, links, backend, files, run, undo):
    values = {TAKEOVER: "up to date"} if backend == "ifupdown" else {}
    for link in links.values():
        values.update({link["name"] + " " + name: value for name, value in list_values(config, link, backend).items() if value})
    table = assign(values = "\n".join(["%s\t%s\t" % pair for pair in values.items()]))
    reader = build_stanza_reader(links, backend) + render("read-other-files.sh") + render("read-links.sh")
    library = reader + render("apply-links.sh")
    guard = {"guards_access": True, "undo": table + library + undo}
    application = command("application of the network settings", run = table + library + run, triggered_by = files, **guard)
    return [
        application,
        in_force(
            "the network settings",
            read = reader + "read_links",
            values = values,
            repair = library + run,
            needs = files + [application],
            help = "for name servers with networkd or netplan, install `systemd-resolved`" if backend in ("networkd", "netplan") and has_resolver_settings(config, links) else None,
            **guard
        ),
        in_force(
            "the network settings for the next boot",
            read = table + reader + "list_other_settings",
            help = "remove these settings, or put the same values into the data. If cloud-init writes the file, also give it `network: {config: disabled}`",
        ),
        in_force(
            "the state of the links",
            read = table + reader + "list_link_warnings",
            warning = "a link is not as the data expects",
            needs = files + [application],
        ),
    ]

def build_stanza_reader(links, backend):
    stanzas = [match_stanzas(link) for link in links.values() if match_stanzas(link)]
    reader = assign(backend = backend, names = " ".join(links), stanzas = "|".join(stanzas), takeover = TAKEOVER) + render("read-stanzas.sh")
    return reader + (assign(takeover_head = TAKEOVER_HEAD) + render("ifupdown-files.sh") if backend == "ifupdown" else "")

def has_resolver_settings(config, links):
    return config.search or any([link["dns"] for link in links.values()])

# The values that the kernel and the resolver must show for a link.
def list_values(config, link, backend):
    kind = link["kind"]
    has_address = link["dhcp"] or link["addresses"]
    values = {
        "link": "up",
        "kind": "vlan %d on %s" % (link["vlan"].id, link["vlan"].link) if link["vlan"] else "bond " + link["bond"].mode if link["bond"] else kind if link["bridge"] else None,
        "link monitoring": "on" if link["bond"] else None,
        "master": link["master"],
        "MTU": str(link["mtu"]) if link["mtu"] else None,
        "profile": "that of suil" if backend in ("networkd", "networkmanager") else None,
        "DHCP": None if link["dhcp"] else "off",
        "addresses": " ".join(link["addresses"]),
        "gateway": link["gateway"] if has_address else None,
        "name servers": " ".join(link["dns"]) if has_address else None,
        "search domains": " ".join(config.search) if has_address else None,
    }
    return values | {"route to " + route.to: route.via for route in link["routes"] if has_address or backend == "ifupdown"}

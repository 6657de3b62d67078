load("@stock//lib/lists.star", "split_by_source")
load("checks.star", "check_advertisements", "check_closing_ports", "check_connected_peers", "check_data")
load("checks.star", "check_changed_access", "check_other_rules")
load("others.star", "stop_other_firewalls")
load("rules.star", "limits_ssh", "list_chains", "list_routed_versions")

PATHS = {
    "arch": "/etc/nftables.conf",
    "debian": "/etc/nftables.conf",
    "redhat": "/etc/sysconfig/nftables.conf",
    "suse": "/etc/nftables.conf",
}

FORWARDING = {"ip": "net.ipv4.ip_forward", "ip6": "net.ipv6.conf.all.forwarding"}

def resources(config):
    config = mapping(config, limits_ssh = limits_ssh(config))
    config = mapping(config, **{key: split_by_source(config[key]) for key in ["allow", "forwarding", "redirect"]})
    check_data(config, sorted(PATHS))
    path = PATHS[config.suil.family]
    conf = file(path, content = render("nftables.conf.j2", config, **list_chains(config)), validate = "nft -c -f %s")
    stops = stop_other_firewalls()
    versions = list_routed_versions(config)
    return [
        package("nftables"),
        check_closing_ports(config),
        check_connected_peers(config),
        write_unit(config, path),
        conf,
        service("nftables", enabled = True, running = True, reload_on = [conf]),
        load_rules(path),
        stops,
        [sysctl(FORWARDING[version], value = "1") for version in versions],
        check_other_rules(config, path, conf, stops),
        check_changed_access(config, path, [conf] + stops),
        check_advertisements() if "ip6" in versions else None,
    ]

def write_unit(config, path):
    if config.suil.family == "suse":
        return unit("nftables.service", content = render("nftables.service.j2", config, path = path))

    # A template that reads `suil` depends on the node's name too, so no two nodes could share this evaluation.
    text = render("drop_in.conf.j2", config, path = path, family = config.suil.family)
    return unit("nftables.service.d/suil.conf", content = text)

# A service that does not run loads the file when it starts.
def load_rules(path):
    unless = "systemctl is-active --quiet nftables || exit 0\n" + script("has-same-rules.sh", path = path)
    run = "nft -f " + path
    return command("load of the firewall's rules", run = run, unless = unless, guards_access = True, undo = "true")

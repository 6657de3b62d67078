load("@stock//lib/systems.star", "base_system", "is_release")
load("checks.star", "check_data", "check_replaced_chrony", "check_replaced_settings", "warn_of_container")

# The file of chrony, its service, and the pool of the distribution.
CHRONY = {
    "debian": ("/etc/chrony/chrony.conf", "chrony", "2.debian.pool.ntp.org"),
    "redhat": ("/etc/chrony.conf", "chronyd", "2.rocky.pool.ntp.org"),
    "suse": ("/etc/chrony.conf", "chronyd", "2.opensuse.pool.ntp.org"),
    "alpine": ("/etc/chrony/chrony.conf", "chronyd", "pool.ntp.org"),
    "arch": ("/etc/chrony.conf", "chronyd", "2.arch.pool.ntp.org"),
}
TIMESYNCD = "/etc/systemd/timesyncd.conf.d/suil.conf"
CLIENTS = ["chrony", "ntp", "ntpsec", "openntpd", "systemd-timesyncd"]

def resources(config):
    chosen = None if config.client == "any" else config.client
    client = chosen or find_usual_client(config)
    check_data(config, client, list(CHRONY))

    # A container has the clock of its host, and systemd does not start timesyncd there.
    if client == "none" or config.suil.container and config.client != "chrony":
        return [set_zone(config), warn_of_container() if config.servers and client != "none" else None]
    use = {"chrony": use_chrony, "timesyncd": use_timesyncd}[client] if chosen or config.servers else use_any_client
    return [set_zone(config), use(config)]

def set_zone(config):
    if config.zone == None:
        return []

    # Alpine comes without time zones.
    zones = package("tzdata") if config.suil.family == "alpine" else None
    return [zones, timezone(config.zone)]

# Ubuntu has chrony from 25.10 on.
def find_usual_client(config):
    has_chrony = base_system(config) == "ubuntu" and type(config.suil.release) == "int" and config.suil.release >= 26
    return "timesyncd" if config.suil.family in ("debian", "arch") and not has_chrony else "chrony"

# The node keeps its client and its sources, which may be those of its cloud.
def use_any_client(config):
    family = config.suil.family
    name = "chrony" if find_usual_client(config) == "chrony" else "systemd-timesyncd"
    daemon = CHRONY[family][1] if name == "chrony" else name
    packages = [] if family == "arch" else [package(name, instead = [other for other in CLIENTS if other != name])]
    find = script("find-client.sh", units = "", daemon = daemon, is_alpine = family == "alpine")
    run = find + script("start-client.sh")
    start = command("start of a time client", run = run, unless = find + "exit 1", undo = "true", needs = packages)
    return [packages, start, remove_earlier_servers(family)]

def use_chrony(config):
    family = config.suil.family
    path, daemon, _ = CHRONY[family]
    packages = [package("chrony"), remove_client("systemd-timesyncd", family)]
    if not config.servers:
        return [packages, service(daemon, enabled = True, running = True), remove_earlier_servers(family)]

    # The folder for settings that suil does not manage. The folder of openSUSE has the distribution's pools, so suil
    # does not use it. Only Debian's package makes the folder. Unlike `include`, `confdir` accepts a missing one.
    parts = "/etc/chrony/conf.d" if family == "debian" else "/etc/chrony.conf.d"

    # From 25.04 on, Ubuntu has its pools in sources.d, with `prefer` (Ubuntu Server documentation, "Synchronize time
    # using Chrony").
    other_sources = family == "debian" and not is_release(config, "ubuntu 25", "ubuntu 26")
    conf = file(path, content = render("chrony.conf.j2", config, folder = family in ("debian", "alpine"),
                                       parts = parts, other_sources = other_sources))
    server = service(daemon, enabled = True, running = True, restart_on = [conf])
    return [packages, conf, server, check_replaced_settings(path, parts, conf)]

def use_timesyncd(config):
    family = config.suil.family

    # On Arch, it is a part of systemd.
    packages = [] if family == "arch" else [package("systemd-timesyncd"), remove_client("chrony", family)]
    conf = file(TIMESYNCD, content = render("timesyncd.conf.j2", config))
    server = service("systemd-timesyncd", enabled = True, running = True, restart_on = [conf])
    check = check_replaced_chrony(packages) if family == "debian" else None
    return [packages, directory("/etc/systemd/timesyncd.conf.d"), conf, server, check]

# Debian allows only one of them to be installed. Naming the other keeps apt from choosing packages to remove.
def remove_client(name, family):
    return package(name, ensure = "absent") if family == "debian" else None

# Removes the servers that have left the data from the files that suil wrote.
def remove_earlier_servers(family):
    path, daemon, pool = CHRONY[family]
    find = script("has-servers.sh", timesyncd = TIMESYNCD, path = path)
    chrony = {"daemon": daemon, "pool": pool, "is_alpine": family == "alpine"}
    return command(
        "removal of the earlier time servers",
        run = find + script("remove-servers.sh", is_undo = False, **chrony),
        only_if = find + 'has_servers "$path" || has_servers "$timesyncd"',
        undo = find + script("remove-servers.sh", is_undo = True, **chrony),
    )

CHRONY = {
    "debian": ("/etc/chrony/chrony.conf", "chrony"),
    "redhat": ("/etc/chrony.conf", "chronyd"),
    "suse": ("/etc/chrony.conf", "chronyd"),
    "alpine": ("/etc/chrony/chrony.conf", "chronyd"),
    "arch": ("/etc/chrony.conf", "chronyd"),
}

POOL = {
    "debian": "2.debian.pool.ntp.org",
    "redhat": "2.rocky.pool.ntp.org",
    "suse": "2.opensuse.pool.ntp.org",
    "alpine": "pool.ntp.org",
    "arch": "2.arch.pool.ntp.org",
}

def resources(config):
    family = config.suil.family
    client = config.client or ("timesyncd" if family in ("debian", "arch") else "chrony")
    if client == "timesyncd" and family == "alpine":
        fail("time: Alpine has no timesyncd: set `client` to chrony or none")

    # A container has the clock of its host, and systemd does not start timesyncd there.
    if config.suil.container and config.client != "chrony":
        client = "none"
    keeper = {"none": nothing, "chrony": chrony, "timesyncd": timesyncd}[client]

    # Alpine comes without time zones.
    zones = [package("tzdata")] if family == "alpine" else []
    return zones + [timezone(config.zone)] + keeper(config)

def nothing(config):
    return []

def chrony(config):
    family = config.suil.family
    if family not in CHRONY:
        fail("time: this module does not support family `%s`, expected one of %s" % (family, ", ".join(CHRONY)))
    path, daemon = CHRONY[family]
    conf = file(path, content = render("chrony.conf.j2", config, pool = POOL[family], folder = family in ("debian", "alpine"), debian = family == "debian"))
    keeper = service(daemon, enabled = True, running = True, restart_on = [conf])
    return [package("chrony"), without("systemd-timesyncd", family), conf, keeper]

def timesyncd(config):
    conf = file("/etc/systemd/timesyncd.conf.d/suil.conf", content = render("timesyncd.conf.j2", config))
    keeper = service("systemd-timesyncd", enabled = True, running = True, restart_on = [conf])

    # On Arch, it is a part of systemd.
    packages = [] if config.suil.family == "arch" else [package("systemd-timesyncd"), without("chrony", config.suil.family)]
    return packages + [directory("/etc/systemd/timesyncd.conf.d"), conf, keeper]

# Debian allows only one of them to be installed. Naming the other keeps apt from choosing packages to remove.
def without(other, family):
    return package(other, ensure = "absent") if family == "debian" else None

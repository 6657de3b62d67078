# The first releases that have Valkey.
VALKEY_FROM = {"debian": 13, "redhat": 10, "ubuntu": 24}

OWN = ["127.0.0.1", "-127.0.0.1", "::1", "-::1"]

# Settings with a field of their own.
FIELDS = ["bind", "port", "requirepass", "maxmemory", "maxmemory-policy"]

def resources(config):
    family, release = config.suil.family, config.suil.release
    if family not in ["debian", "redhat"]:
        fail("valkey: the family `%s` is not supported, expected debian or redhat" % family)
    has_valkey = type(release) != "int" or release >= VALKEY_FROM["ubuntu" if config.suil.id == "ubuntu" else family]
    server = config.server
    if server == "auto":
        server = "valkey" if has_valkey else "redis"
    elif server == "valkey" and not has_valkey:
        fail("valkey: release %s has no package for Valkey, expected `server: redis`" % release)
    elif server == "redis" and family == "redhat" and has_valkey:
        fail("valkey: release %s has no package for Redis, expected `server: valkey`" % release)
    if not config.password and [address for address in config.listen if address not in OWN]:
        fail("valkey: it listens on %s without a `password`, so everyone there could read and change all data" % ", ".join(config.listen))

    # The package and its service have the same name.
    name = server + "-server" if family == "debian" else server
    folder = "/etc/" + server
    text = "\n".join(["# Written by suil."] + ["%s %s" % pair for pair in settings(config)])
    own = file(
        folder + "/suil.conf",
        content = text + "\n",
        owner = "root",
        group = server,
        mode = "0640",
        diff = False if config.password else None,
    )

    # The server rewrites its own file, and may add settings at its end. So it reads the file of suil after that one.
    start = "/usr/bin/%s-server %s/%s.conf --include %s/suil.conf --supervised systemd --daemonize no" % (server, folder, server, folder)
    drop_in = unit(name + ".service.d/suil.conf", content = "[Service]\nExecStart=\nExecStart=%s\n" % start)
    installed = package(name)
    script = "# the server would find its keys\n" + render("keep-data.sh", config)
    keep = command(
        "save the keys of %s for its new settings" % name,
        run = script + "$step",
        unless = script + '[ -z "$step" ]',
        environment = {"SERVER": server, "UNIT": name, "SETTINGS": text},
        needs = [installed],
    )
    return [installed, keep, own, drop_in, service(name, enabled = True, running = True, restart_on = [own, drop_in])]

def settings(config):
    all = [("bind", " ".join(config.listen)), ("port", str(config.port))]
    if config.password:
        all.append(("requirepass", quoted(config.password)))
    if config.memory:
        all.append(("maxmemory", config.memory))
    all.append(("maxmemory-policy", config.eviction))
    for key in sorted(config.settings.keys()):
        if key in FIELDS:
            fail("valkey: `settings.%s` has a field of its own, expected it there" % key)
        all.append((key, config.settings[key]))
    for key, value in all:
        if "\n" in value:
            fail("valkey: the value of `%s` has more than one line" % key)
    return all

def quoted(text):
    return '"%s"' % text.replace("\\", "\\\\").replace('"', '\\"')

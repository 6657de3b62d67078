load("@stock//accounts/code/service_account.star", "list_unwritable_paths")
load("@stock//packages/code/selinux.star", "UNCLAIMED", "clean_path")
load("@stock//packages/code/systems.star", "for_system", "is_release")
load("@stock//packages/code/script.star", "assign")
load("@stock//services/code/addresses.star", "keep_addresses", "wait_for_addresses")

# The first releases that have Valkey. The Redis of EL 8 has its files in other places.
VALKEY_FROM = {"debian": 13, "ubuntu": 24, "el 9": 10, "el 10": 10, "fedora": 41}

OWN = ["127.0.0.1", "-127.0.0.1", "::1", "-::1"]

# Settings with a field of their own.
FIELDS = ["bind", "port", "requirepass", "maxmemory", "maxmemory-policy"]

def resources(config):
    family, release = config.suil.family, config.suil.release
    if family not in ["debian", "redhat"]:
        fail("valkey: the family `%s` is not supported, expected debian or redhat" % family)
    first = for_system(config, "valkey", VALKEY_FROM)
    has_valkey = type(release) != "int" or release >= first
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
    installed = package(name)
    script = "# the server would find its keys\n" + render("keep-data.sh", config)
    keep = command(
        "save the keys of %s for its new settings" % name,
        run = script + "$step",
        unless = script + '[ -z "$step" ]',
        environment = {"SERVER": server, "UNIT": name, "SETTINGS": text},
        needs = [installed],
        final = "the earlier settings would load older keys",
    )
    path = folder + "/suil.conf"
    own = file(path, content = text + "\n", owner = "root", group = server, mode = "0640", needs = [keep])

    # The server rewrites its own file, and may add settings at its end. So it reads the file of suil after that one.
    start = "/usr/bin/%s-server %s/%s.conf --include %s/suil.conf --supervised systemd --daemonize no" % (server, folder, server, folder)
    data = find_data_folder(config)
    drop_in = unit(name + ".service.d/suil.conf", content = "[Service]\nExecStart=\nExecStart=%s\n" % start + (OPEN_FOLDER % (quote.unit("-" + data), quote.unit(data)) if data else ""), needs = [keep])
    main = "%s/%s.conf" % (folder, server)
    changing = [own, drop_in] + ([without_old_password(config, main, keep)] if config.password else [])
    unwritable = list_unwritable_paths(server, [data + "/."]) if data else None
    running = service(name, enabled = True, running = True, restart_on = changing, check = "! (%s) | grep ." % unwritable if data else None)
    rules = [selinux_port(str(config.port), type = "redis_port_t")] if config.port != 6379 else []
    rules += [selinux_label(data, type = "redis_var_lib_t", over = UNCLAIMED)] if data else []
    return [installed] + rules + [keep] + changing + [wait_for_addresses(name, config.listen), running] + readings(config, server, main, changing + [running]) + [
        other_server(config, server, [installed, running]),
        keep_addresses("valkey", name, path, [own]),
        lost_changes(config, main, path, own),
        in_force("folder for the keys of " + server, read = unwritable, help = "give the folder to that user", needs = [running]) if data else None,
    ]

# The service of Debian may write only to the folders of its package. In another folder, the server starts, but never saves.
OPEN_FOLDER = "ReadWritePaths=%s\n[Unit]\nRequiresMountsFor=%s\n"

def find_data_folder(config):
    folder = config.settings.get("dir", "").strip("\"'")
    return clean_path(folder) if folder.startswith("/") else None

# The file of suil wins against the server's own one, also with a default. `CONFIG REWRITE` copies its settings to the other.
def lost_changes(config, main, path, own):
    defaults = [("port", "port", str(config.port)), ("eviction", "maxmemory-policy", config.eviction)]
    variables = {
        "main": main,
        "own": path,
        "defaults": " ".join(["%s=%s" % (key, value) for field, key, value in defaults if not is_given(field)]),
        "keys": " ".join(FIELDS + list(config.settings.keys())),
    }
    return in_force(
        "settings in " + main,
        read = assign(**variables) + render("read-main-file.sh"),
        blocks = [own],
        help = "put the value that you want into the data, or remove that line",
    )

# An upgrade of the system keeps Redis. Valkey would neither get its port nor find its keys.
def other_server(config, server, blocks):
    other = "redis" if server == "valkey" else "valkey"
    return in_force(
        "port of " + server,
        read = assign(other = other + ("-server" if config.suil.family == "debian" else ""), port = str(config.port)) + render("read-port.sh"),
        blocks = blocks,
        help = "set `server: %s` to keep it and its keys, or stop it first" % other,
    )

# CONFIG REWRITE writes the password of that time into a line that wins against `requirepass`.
def without_old_password(config, main, keep):
    find = "line='^user default on .* +@all$'\nsum=$(printf %s \"$PASSWORD\" | sha256sum)\n"
    return command(
        "remove the earlier password from " + main,
        run = find + 'keep_for_undo %s\nsed -i "/$line/{/ ~\\* /d}" %s' % (main, main),
        undo = "true",
        only_if = find + 'grep -s "$line" %s | grep -F " ~* " | grep -qv "#${sum%%%% *}"' % main,
        environment = {"PASSWORD": config.password},
        needs = [keep],
    )

def readings(config, server, main, needs):
    values = {"bind": format_bind(config), "maxmemory-policy": config.eviction}
    values |= {"maxmemory": str(in_bytes(config.memory))} if config.memory else {}

    # The server shows other values in other forms, and its service sets two itself.
    is_plain = lambda value: value in ["yes", "no", "0"] or (value.isdigit() and value[0] != "0")
    values |= {key: value for key, value in config.settings.items() if is_plain(value) and key not in ["daemonize", "supervised"]}
    values |= {"save": " ".join(config.settings["save"].strip("\"'").split())} if "save" in config.settings else {}
    hosts = [host for host in config.listen if not host.startswith("-")] + ["127.0.0.1"]
    variables = {
        "client": server + "-cli",
        "main": main,
        "host": {"*": "127.0.0.1", "::*": "::1"}.get(hosts[0], hosts[0]),
        "port": str(config.port),
        "password": quote.redis(config.password or ""),
    }
    unset = ([] if config.memory else ["maxmemory"]) + ([] if config.password else ["requirepass"])
    return [
        in_force(
            "settings of " + server,
            read = assign(**variables) + render("read-settings.sh"),
            values = values | ({"password": "that of the data"} if config.password else {}),
            help = "remove the other setting and restart the service, or change the data",
            needs = needs,
        ),
        in_force(
            "settings that %s has saved" % server,
            read = SAVED % (" ".join(unset), main),
            warning = "`CONFIG REWRITE` has saved settings that the data does not have",
            help = "put them into the data, or remove these lines and restart the service",
            needs = needs,
        ) if unset else None,
    ]

SAVED = """awk -v names=' %s ' '/^# Generated by CONFIG REWRITE/ { is_saved = 1 }
is_saved && NF > 1 && index(names, " " $1 " ") && $2 !~ /^(0|"")$/ { print "`" $1 "` in " FILENAME ":" FNR }' %s"""

def in_bytes(size):
    digits = size.rstrip("kmgbKMGB")
    unit = size[len(digits):].lower()
    return int(digits) * {"": 1, "k": 1000, "m": 1000000, "g": 1000000000, "kb": 1 << 10, "mb": 1 << 20, "gb": 1 << 30}[unit]

REDIS_6_0 = ["debian 11", "ubuntu 22"]

# Redis 6.0 does not start with `-` before an address, and skips each missing address by itself (redis, `listenToPort` in src/server.c).
def format_bind(config):
    if not is_release(config, *REDIS_6_0):
        return " ".join(config.listen)
    addresses = [address.removeprefix("-") for address in config.listen]
    return " ".join([{"*": "0.0.0.0", "::*": "::"}.get(address, address) for address in addresses])

# Redis 6 ignores a line of `save` with several rules, and then never saves (redis, src/config.c).
def split_rules(config):
    words = config.settings["save"].strip("\"' ").split()
    if is_release(config, "el 9", *REDIS_6_0):
        return [" ".join(words[at:at + 2]) for at in range(0, len(words), 2)]
    return [config.settings["save"]] if words else []

def settings(config):
    all = [("bind", format_bind(config)), ("port", str(config.port))]
    if config.password:
        all.append(("requirepass", quote.redis(config.password)))
    if config.memory:
        all.append(("maxmemory", config.memory))
    all.append(("maxmemory-policy", config.eviction))
    for key in sorted(config.settings.keys()):
        if key in FIELDS:
            fail("valkey: `settings.%s` has a field of its own, expected it there" % key)

        # The lines of `save` in all files add up, until an empty one.
        all += [(key, '""')] if key == "save" else []
        all += [(key, rule) for rule in split_rules(config)] if key == "save" else [(key, config.settings[key])]
    for key, value in all:
        if "\n" in value or "\r" in value:
            fail("valkey: the value of `%s` has more than one line" % key)
    return all

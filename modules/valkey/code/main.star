load("@stock//lib/accounts.star", "list_unwritable_paths")
load("@stock//lib/addresses.star", "list_given_ports", "wait_for_addresses")
load("@stock//lib/selinux.star", "UNCLAIMED", "clean_path")
load("@stock//lib/systems.star", "for_system")
load("checks.star", "check_data", "check_earlier_server", "check_folder", "check_login", "check_settings")
load("settings.star", "list_settings")

# The first releases that have Valkey. The Redis of EL 8 has its files in other places.
VALKEY_FROM = {"debian": 13, "ubuntu": 24, "el 9": 10, "el 10": 10, "fedora": 41}

def resources(config):
    server = choose_server(config)
    check_data(config)

    # The package and its service have the same name.
    name = server + "-server" if config.suil.family == "debian" else server
    main, path = "/etc/%s/%s.conf" % (server, server), "/etc/%s/suil.conf" % server
    text = "\n".join(["# Written by suil."] + ["%s %s" % pair for pair in list_settings(config)])
    installed = package(name)
    library = "# check that a restart keeps all keys\n" + script("keep-data.sh")
    keep = command(
        "save the keys of %s for its new settings" % name,
        run = library + "$step",
        unless = library + '[ -z "$step" ]',
        environment = {"SERVER": server, "UNIT": name, "SETTINGS": text},
        needs = [installed],
        final = "the earlier settings would load older keys",
    )
    own = file(path, content = text + "\n", owner = "root", group = server, mode = "0640", needs = [keep])
    data = find_data_folder(config)
    drop_in = unit(name + ".service.d/suil.conf", content = format_drop_in(server, main, path, data), needs = [keep])
    changing = [own, drop_in] + ([remove_old_password(config, main, keep)] if config.password else [])
    unwritable = list_unwritable_paths(server, [data + "/."]) if data else None
    running = service(
        name,
        enabled = True,
        running = True,
        restart_on = changing,
        check = "! (%s) | grep ." % unwritable if data else None,
        given_settings = ["ports"] if is_given("port") else list_given_ports(),
    )
    return [
        installed,
        selinux_port(str(config.port), type = "redis_port_t") if config.port != 6379 else None,
        selinux_label(data, type = "redis_var_lib_t", over = UNCLAIMED) if data else None,
        keep,
        changing,
        # If an undo must leave the addresses, it leaves this file too.
        wait_for_addresses(name, config.listen, needs = [keep]),
        running,
        check_settings(config, server, main, changing + [running]),
        check_earlier_server(config, server, name, own, [installed, running]),
        check_folder(server, unwritable, running) if data else None,
        check_login(config, server, running),
    ]

def choose_server(config):
    family, release = config.suil.family, config.suil.release
    if family not in ["debian", "redhat"]:
        fail("valkey: the family `%s` is not supported, expected debian or redhat" % family)
    first = for_system(config, "valkey", VALKEY_FROM)
    has_valkey = type(release) != "int" or release >= first
    if config.server == "valkey" and not has_valkey:
        fail("valkey: release %s has no package for Valkey, expected `server: redis`" % release)
    if config.server == "redis" and family == "redhat" and has_valkey:
        fail("valkey: release %s has no package for Redis, expected `server: valkey`" % release)
    return config.server if config.server != "auto" else "valkey" if has_valkey else "redis"

def find_data_folder(config):
    folder = config.settings.get("dir", "").strip("\"'")
    return clean_path(folder) if folder.startswith("/") else None

# The server rewrites its own file, and may add settings at its end. So it reads the file of suil after that one.
def format_drop_in(server, main, path, data):
    start = "/usr/bin/%s-server %s --include %s --supervised systemd --daemonize no" % (server, main, path)
    text = "[Service]\nExecStart=\nExecStart=%s\n" % start

    # The service of Debian may write only to the folders of its package. Elsewhere, the server starts but never saves.
    folder = "ReadWritePaths=%s\n[Unit]\nRequiresMountsFor=%s\n"
    return text + (folder % (quote.unit("-" + data), quote.unit(data)) if data else "")

# CONFIG REWRITE writes the password of that time into a line that wins against `requirepass`.
def remove_old_password(config, main, keep):
    find = "line='^user default on .* +@all$'\nsum=$(printf %s \"$PASSWORD\" | sha256sum)\n"
    return command(
        "remove the earlier password from " + main,
        run = find + 'keep_for_undo %s\nsed -i "/$line/{/ ~\\* /d}" %s' % (main, main),
        undo = "true",
        only_if = find + 'grep -s "$line" %s | grep -F " ~* " | grep -qv "#${sum%%%% *}"' % main,
        environment = {"PASSWORD": config.password},
        needs = [keep],
    )

load("@stock//lib/addresses.star", "keep_addresses", "list_given_ports", "wait_for_addresses")
load("@stock//lib/lists.star", "split_by_source")
load("checks.star", "check_cluster", "check_data", "check_logins", "check_paths", "check_server", "describe_rules")
load("checks.star", "list_tls_files")
load("content.star", "list_content")
load("layout.star", "AT_START", "find_layout")
load("replica.star", "check_promotion", "check_replica_data", "check_streaming", "clone_primary")
load("replica.star", "find_settings_path", "format_connection", "write_password")

# A rule for the socket or for localhost, without options, which may contain a password. awk reads this pattern, too.
LOCAL_RULE = (
    "^_*(local_+WORD_+WORD|host[a-z]*_+WORD_+WORD_+" +
    "(localhost|samehost|::1/128|127[.0-9]+(/(8|16|24|32)|_+255[.0-9]+)))_+[a-z0-9-]+(_+map=WORD)?_*$"
).replace("_", "[ \t]").replace("WORD", "[^ \t#]+")

def resources(config):
    config = mapping(config, access = split_by_source(config.access))
    check_data(config)
    check_replica_data(config)
    at = find_layout(config)
    settings = size_memory(config) | config.settings | {"listen_addresses": ",".join(config.listen)}
    start_path = at.folder + "/conf.d/suil-start.conf"
    at_start = write_settings(at, start_path, {k: v for k, v in settings.items() if k in AT_START})
    reloaded = {k: v for k, v in settings.items() if k not in AT_START}
    others = write_settings(at, at.folder + "/conf.d/suil.conf", reloaded)
    kept = LOCAL_RULE if keeps_local_rules(config) else None
    rules = render("pg_hba.conf.j2", config, keeps_local_rules = bool(kept))
    owner = {"owner": "postgres", "group": "postgres", "mode": "0640"}
    access = file(at.folder + "/pg_hba.conf", content = rules, keep_lines = kept, **owner)
    primary = config.replica_of
    replica_files = write_replica_files(primary, at) if primary else []
    files = [at_start, others, access] + replica_files
    content = [] if primary else list_content(config)

    # Another module or a program on the node renews the files for TLS.
    tls = ["file " + (path if path.startswith("/") else at.data + "/" + path) for path in list_tls_files(config)]
    port = settings.get("port", "5432")
    server = service(
        at.unit,
        running = True,
        enabled = None if "@" in at.unit else True,
        restart_on = [at_start],
        reload_on = [others, access] + replica_files + tls,
        check = check_paths(config, at),
        settings = describe_rules(at, rules),
        public_settings = True,
        given_settings = ["ports"] if "port" in settings else list_given_ports(),
        settings_help = "add the rules that you need to `postgresql.access`",
    )
    has_own_port = port.isdigit() and int(port) not in [0, 5432]
    return [
        at.installation,
        selinux_port(port, type = "postgresql_port_t") if has_own_port else None,
        keep_addresses("postgresql", at.unit, start_path, files),
        check_cluster(config, at, port, files + [server]),
        files,
        wait_for_addresses(at.unit, config.listen),
        clone_primary(primary, at) if primary else check_promotion(at, content),
        server,
        check_server(config, at, settings, [at_start, others, server]),
        choose_cluster(at) if config.suil.family == "debian" else None,
        content,
        check_logins(config, at, rules, kept, access, server),
        check_streaming(primary, at, replica_files + [server]) if primary else None,
    ]

def write_replica_files(primary, at):
    settings = {"primary_conninfo": format_connection(primary, at)}
    return [write_password(primary, at), write_settings(at, find_settings_path(at), settings)]

def choose_cluster(at):
    library = script("choose-cluster.sh", folder = at.folder)
    return command(
        "choice of the cluster in " + at.folder,
        run = library + "move_mark",
        creates = at.folder + "/chosen-by-suil",
        only_if = library + "has_other_cluster",
        undo = "true",
    )

# The rules for localhost stay, unless the data has rules for localhost itself.
def keeps_local_rules(config):
    return not any([rule["from"].startswith(("127.", "::1/")) for rule in config.access])

def size_memory(config):
    if not config.memory or not config.suil.memory:
        return {}
    size = config.suil.memory * config.memory // 100
    return {"shared_buffers": "%dMB" % max(size // 2, 1), "effective_cache_size": "%dMB" % max(size, 1)}

def write_settings(at, path, settings):
    lines = ["%s = %s\n" % (key, quote.postgresql(settings[key])) for key in sorted(settings)]

    # root may run the server only if `-C` comes first.
    check = "%s/postgres -C port -D %s -c config_file=%%s" % (at.programs, at.folder)
    return file(path, content = "# Written by suil.\n" + "".join(lines), validate = check)

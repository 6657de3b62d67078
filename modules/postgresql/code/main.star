load("@stock//accounts/code/service_account.star", "list_unwritable_paths")
load("@stock//packages/code/script.star", "assign")
load("@stock//packages/code/systems.star", "base_system", "for_system")
load("@stock//services/code/addresses.star", "keep_addresses", "wait_for_addresses")

# The version of PostgreSQL in each release of Debian and Ubuntu.
PACKAGED = {"debian 11": 13, "debian 12": 15, "debian 13": 17, "ubuntu 20": 12, "ubuntu 22": 14, "ubuntu 24": 16, "ubuntu 25": 17, "ubuntu 26": 18}

# Settings that the server reads only when it starts.
AT_START = """
    archive_mode autovacuum_freeze_max_age autovacuum_max_workers autovacuum_multixact_freeze_max_age autovacuum_worker_slots
    bonjour bonjour_name cluster_name commit_timestamp_buffers config_file data_directory data_sync_retry
    dynamic_shared_memory_type event_source external_pid_file hba_file hot_standby huge_page_size huge_pages ident_file
    ignore_invalid_pages io_max_combine_limit io_max_concurrency io_method jit_provider listen_addresses logging_collector
    max_active_replication_origins max_connections max_files_per_process max_locks_per_transaction
    max_logical_replication_workers max_notify_queue_pages max_pred_locks_per_transaction max_prepared_transactions
    max_replication_slots max_wal_senders max_worker_processes min_dynamic_shared_memory multixact_member_buffers
    multixact_offset_buffers notify_buffers old_snapshot_threshold port recovery_target recovery_target_action
    recovery_target_inclusive recovery_target_lsn recovery_target_name recovery_target_time recovery_target_timeline
    recovery_target_xid reserved_connections serializable_buffers shared_buffers shared_memory_type shared_preload_libraries
    subtransaction_buffers superuser_reserved_connections track_activity_query_size track_commit_timestamp
    transaction_buffers unix_socket_directories unix_socket_group unix_socket_permissions wal_buffers wal_decode_buffer_size
    wal_level wal_log_hints
    cron.database_name cron.host cron.max_running_jobs cron.use_background_workers pg_prewarm.autoprewarm
    pg_stat_statements.max
""".split()

def resources(config):
    check_names(config)
    system = {"debian": debian, "redhat": redhat}.get(config.suil.family)
    if not system:
        fail("postgresql: the family `%s` is not supported, expected debian or redhat" % config.suil.family)
    before, folder, programs, unit = system(config)

    find_data = assign(programs = programs[0], folder = folder) + render("find-data.sh")

    listen = ",".join(config.listen)
    if config.settings.get("listen_addresses", listen).replace(" ", "") != listen:
        fail("postgresql: `settings.listen_addresses` has a field of its own, expected the addresses in `listen`")
    settings = sized(config) | dict(config.settings.items()) | {"listen_addresses": listen}

    # root may run the server only if `-C` comes first.
    check = "%s/postgres -C port -D %s -c config_file=%%s" % (programs[0], folder)
    at_start = conf(folder + "/conf.d/suil-start.conf", {k: v for k, v in settings.items() if k in AT_START}, check)
    others = conf(folder + "/conf.d/suil.conf", {k: v for k, v in settings.items() if k not in AT_START}, check)
    rules = render("pg_hba.conf.j2", config)
    access = file(
        folder + "/pg_hba.conf",
        content = rules,
        owner = "postgres",
        group = "postgres",
        mode = "0640",
    )

    # Another module or a program on the node renews the files of TLS. After a reload, the server only logs one that it cannot use.
    tls = list_tls_files(config)
    faults = find_data + render("check-tls.sh.j2", files = tls) if tls else ""

    # So it does for a folder for its logs, without which it does not start again.
    logs = settings.get("log_directory", "").rstrip("/")
    faults = (list_unwritable_paths("postgres", [logs]) if logs.startswith("/") else "") + faults
    usable = "! (\n%s) | grep ." % faults if faults else None
    reloading = [others, access] + ["file " + (path if path.startswith("/") else programs[1] + "/" + path) for path in tls]
    server = service(unit, running = True, enabled = None if "@" in unit else True, restart_on = [at_start], reload_on = reloading, check = usable)
    in_use = in_force(
        "settings of PostgreSQL",
        read = find_data + ask("settings.sql", rows = [[in_sql(key), in_sql(settings[key])] for key in settings]),
        values = settings,
        repair = "systemctl reload %s\nsleep 1" % unit,
        undo = "true",
        help = "change the data, or remove the other setting and restart PostgreSQL. `ALTER SYSTEM RESET NAME` removes it from postgresql.auto.conf",
        needs = [at_start, others, server],
    )
    logins = ending_logins(folder + "/pg_hba.conf", rules, server)
    port = settings.get("port", "5432")
    before += [selinux_port(port, type = "postgresql_port_t")] if port.isdigit() and int(port) not in [0, 5432] else []
    files = [at_start, others, access]
    checks = [keep_addresses("postgresql", unit, folder + "/conf.d/suil-start.conf", files), other_version(config, folder, port, files + [server])]
    return before + checks + files + [wait_for_addresses(unit, config.listen), server, in_use, open_addresses(config, find_data, [at_start, server])] + content(config) + [logins, refused_logins(config, find_data, access), rights_of_roles(config, find_data, server)]

# An upgrade of the system keeps the cluster of the earlier version, with the data and the port. The new one is empty.
def other_version(config, folder, port, blocks):
    return in_force(
        "cluster of PostgreSQL",
        read = assign(folder = folder, port = port, is_chosen = "yes" if config.version else "no") + render("read-other-version.sh"),
        blocks = blocks,
        help = "set `postgresql.version` to that of this cluster, or move its data with `pg_upgradecluster`. To run both, set `settings.port`",
    ) if config.suil.family == "debian" else None

# suil does not take a user out of a role, which may also have rights in other databases.
def rights_of_roles(config, find_data, server):
    limits = [g for g in list_kept_grants(config) if g.absent or g.rights == "read"]
    return in_force(
        "rights of the users of PostgreSQL",
        read = find_data + ask("rights-of-roles.sql", databases = {g.database: [other for other in limits if other.database == g.database] for g in limits}),
        help = "run `REVOKE ROLE FROM USER`, or take the rights from the role. With `rights: connect`, a user keeps those of its roles",
        needs = [server] + ["grant %s on %s" % (g.to, place(g)) for g in limits],
    ) if limits else None

def list_kept_grants(config):
    gone = [u.name for u in config.users if u.absent]
    dropped = [d.name for d in config.databases if d.absent]
    return [g for g in config.grants if g.to not in gone and g.database not in dropped]

# An administrator may have closed an account on purpose, and suil knows no password outside the data. So it changes neither,
# and fails. If the plan would close a login that works, it fails before that.
def refused_logins(config, find_data, access):
    users = [u for u in config.users if not u.absent and "nologin" not in u.options]
    databases = [d for d in config.databases if not d.absent]
    if not users and not config.access and not databases:
        return None
    query = ask(
        "refused-logins.sql",
        users = ",".join([u.name for u in users]),
        closed = ",".join([u.name for u in config.users if u not in users]),
        renewed = ",".join([u.name for u in config.users if u.password or u not in users]),
        rules = [(name, database, rule.md5) for rule in config.access for name in rule.user.split(",") for database in rule.database.split(",")],
        databases = databases,
        grants = config.grants,
    )
    return in_force(
        "logins of the users of PostgreSQL",
        read = find_data + '[ -f "$data/postmaster.pid" ] || exit 0\n' + query,
        blocks = [access] + ["grant " + CLOSING + d.name for d in databases],
        help = "change the account on the server, or the data",
    )

# The title of the grant that takes the right to connect from everyone.
CLOSING = "others do not use "

def ask(query, **values):
    return render("ask.sh.j2", query = render(query + ".j2", values))

# The server only logs an address that it cannot open.
def open_addresses(config, find_data, needs):
    addresses = [address for address in config.listen if address.replace(".", "").isdigit()]
    return in_force(
        "addresses of PostgreSQL",
        read = find_data + render("read-addresses.sh.j2", addresses = addresses),
        help = "correct this, and then restart PostgreSQL",
        needs = needs,
    ) if addresses else None

def list_tls_files(config):
    has_tls = config.settings.get("ssl", "on").lower() not in ["off", "false", "no", "0"]
    return [config.settings[key] for key in ["ssl_cert_file", "ssl_key_file", "ssl_ca_file"] if has_tls and config.settings.get(key)]

# The escapes of the server's files are those of its strings with `E`.
def in_sql(text):
    return "E" + quote.postgresql(text)

# The plan does not show the old lines of pg_hba.conf, which may contain a password of LDAP after the first five fields.
def ending_logins(path, rules, server):
    return in_force(
        "logins to PostgreSQL",
        read = assign(path = path, rules = rules) + render("read-old-rules.sh"),
        warning = "`access` no longer allows some logins to PostgreSQL",
        needs = [server],
    )

# The settings that depend on the memory of the node.
def sized(config):
    if not config.memory or not config.suil.memory:
        return {}
    size = config.suil.memory * config.memory // 100
    return {"shared_buffers": "%dMB" % max(size // 2, 1), "effective_cache_size": "%dMB" % max(size, 1)}

def debian(config):
    version = config.version or for_system(config, "postgresql", PACKAGED, "`postgresql.version`")
    packaged = PACKAGED.get("%s %s" % (base_system(config), config.suil.release))
    name = "postgresql" if version == packaged else "postgresql-%d" % version
    folder = "/etc/postgresql/%d/main" % version
    programs = ("/usr/lib/postgresql/%d/bin" % version, "/var/lib/postgresql/%d/main" % version)
    return [package(name), service("postgresql", enabled = True)], folder, programs, "postgresql@%d-main" % version

# Follows the documentation of RHEL.
def redhat(config):
    # EL 8 has version 10, and the packages of Amazon Linux have other names.
    for_system(config, "postgresql", {"el 9": True, "el 10": True, "fedora": True})
    if config.version:
        fail("postgresql: `version` is for Debian and Ubuntu; choose a version of RHEL by its repository or module stream")
    folder = "/var/lib/pgsql/data"
    main = folder + "/postgresql.conf"
    made = command("create the PostgreSQL server's files", run = "postgresql-setup --initdb", creates = main)
    parts = directory(folder + "/conf.d", owner = "postgres", group = "postgres", mode = "0700")
    include = line(main, line = "include_dir = 'conf.d'", match = "^include_dir\\b", needs = [made])
    return [package("postgresql-server", "postgresql-contrib"), made, parts, include], folder, ("/usr/bin", folder), "postgresql"

def conf(path, settings, check):
    lines = ["%s = %s\n" % (key, quote.postgresql(settings[key])) for key in sorted(settings)]
    for key in settings:
        if "\\" in settings[key]:
            warn("`settings.%s` has a backslash, which is no longer an escape" % key, help = "write each character as the server should get it")
        if "\n" in settings[key]:
            fail("postgresql: the setting `%s` has more than one line" % key)
    return file(path, content = "# Written by suil.\n" + "".join(lines), validate = check)

# Users come before the databases that they own. Rights to add tables come before rights on tables that are added later.
def content(config):
    gone = [u.name for u in config.users if u.absent]
    users = [
        database_user(u.name, server = "postgresql", password = u.password, options = u.options if is_given("users", at, "options") else None)
        for at, u in enumerate(config.users)
        if not u.absent
    ]
    databases = []
    for d in config.databases:
        if d.absent:
            databases.append(database(d.name, server = "postgresql", ensure = "absent", purge = d.purge or None))
            continue
        databases += [
            database(d.name, server = "postgresql", owner = d.owner, encoding = d.encoding, collation = d.collation, extensions = d.extensions),
            grant(
                CLOSING + d.name,
                server = "postgresql",
                on = d.name,
                to = "public",
                rights = ["connect", "create"],
                ensure = "absent",
            ),
        ]
    # The owner may also use the tables that others add, such as those of a restored backup.
    own = [d for d in config.databases if d.owner and not d.absent and (d.owner, d.name) not in [(g.to, g.database) for g in config.grants]]
    owners = [grant("%s on %s" % (d.owner, d.name), server = "postgresql", on = d.name, to = d.owner, rights = "all") for d in own]
    kept = list_kept_grants(config)
    rights = owners + [give(g) for g in kept if g.rights == "all"] + [give(g) for g in kept if g.rights != "all"]
    return users + databases + rights + [database_user(name, server = "postgresql", ensure = "absent") for name in gone]

def give(g):
    on = place(g)
    title = "%s on %s" % (g.to, on)
    if g.absent:
        return grant(title, server = "postgresql", on = on, to = g.to, ensure = "absent")
    return grant(title, server = "postgresql", on = on, to = g.to, rights = g.rights)

def place(g):
    if g.table:
        return "%s.%s.%s" % (g.database, g.schema or "public", g.table)
    return "%s.%s" % (g.database, g.schema) if g.schema else g.database

# A grant is exact, so another one for a part of the same database would contradict it.
def check_names(config):
    places = {}
    for g in config.grants:
        here = place(g)
        known = places.setdefault(g.to, [])
        for other in known:
            if (here + ".").startswith(other + ".") or (other + ".").startswith(here + "."):
                fail("postgresql: `%s` has two grants, on `%s` and on `%s`, expected one for each part" % (g.to, other, here))
        known.append(here)

load("@stock//accounts/code/service_account.star", "list_unwritable_paths")
load("@stock//packages/code/script.star", "assign")
load("@stock//packages/code/systems.star", "for_system")
load("@stock//services/code/addresses.star", "keep_addresses", "wait_for_addresses")

FILES = {
    "debian": "/etc/mysql/mariadb.conf.d/60-suil.cnf",
    "redhat": "/etc/my.cnf.d/suil.cnf",
}

# mariadbd reads a file and prints its help. It must not open the tables of the running server.
CHECK = "$(command -v mariadbd || echo /usr/libexec/mariadbd) --defaults-file=%s --user=mysql --datadir=/usr/share/mysql --verbose --help >/dev/null"

# The installation of some distributions leaves users without a name, and a database for everyone.
NAMELESS = "mariadb -N -B -e \"SELECT CONCAT('DROP USER ', QUOTE(User), '@', QUOTE(Host), ';') FROM mysql.global_priv WHERE User = ''\""

TEST = "mariadb -N -B -e \"SELECT SCHEMA_NAME FROM information_schema.SCHEMATA WHERE SCHEMA_NAME = 'test' AND NOT EXISTS (SELECT * FROM information_schema.TABLES WHERE TABLE_SCHEMA = 'test')\""

def resources(config):
    path = FILES.get(config.suil.family)
    if not path:
        fail("mariadb: the family `%s` is not supported, expected debian or redhat" % config.suil.family)

    # EL 8 has version 10.3, whose programs have other names, as the packages of Amazon Linux have.
    for_system(config, "mariadb", {"debian": True, "ubuntu": True, "el 9": True, "el 10": True, "fedora": True})
    given = sized(config) | dict(config.settings.items())
    check_socket_login(given)
    settings = {key: for_server(key, given[key]) for key in sorted(given)}
    text = render("suil.cnf.j2", config, lines = [line_of(*pair) for pair in settings.items()])
    conf = file(path, content = text, validate = CHECK)
    server = service("mariadb", enabled = True, running = True, restart_on = [conf])
    cleanup = [clean("remove users without a name", "%s | mariadb" % NAMELESS, NAMELESS, server)]
    if "test" not in [d.name for d in config.databases]:
        cleanup.append(clean("remove the empty database test", "mariadb -e 'DROP DATABASE test'", TEST, server))
    bound = settings.get("bind-address", settings.get("bind_address"))
    listen = {} if bound != None else {"bind-address": config.listen}
    in_use = in_force(
        "settings of MariaDB",
        read = assign(own = path) + render("read-settings.sh"),
        values = listen | {key: value for key, value in settings.items() if "\n" not in value},
        help = "remove the other setting and restart MariaDB, or change the data",
        needs = [conf, server],
    )
    port = settings.get("port", "3306")
    ports = [selinux_port(port, type = "mysqld_port_t")] if port.isdigit() and int(port) not in [0, 3306] else []
    checks = [keep_addresses("mariadb", "mariadb", path, [conf]) if listen else None, names_with_capitals(settings, conf), check_include(path, text, conf)]
    order = wait_for_addresses("mariadb", (config.listen if listen else bound).split(","))
    return [package("mariadb-server")] + ports + checks + [conf, order, server, in_use] + cleanup + content(config) + [logins(config, server), wider_rights(config, server), unwritable_logs(settings, server)]

# A `my.cnf` that was written by hand may not include the folder of suil's file.
def check_include(path, text, conf):
    return in_force(
        "files that MariaDB reads",
        read = assign(own = path, text = text.rstrip("\n")) + render("read-includes.sh"),
        blocks = [conf],
        help = "add this line at its end: `!includedir %s/`. The other files in that folder then apply, too" % path.rpartition("/")[0],
    )

# The server starts without such a log, and still reports it as on.
def unwritable_logs(settings, server):
    paths = [path for key, path in settings.items() if key.replace("-", "_") in ["log_error", "slow_query_log_file", "log_slow_query_file", "general_log_file"] and path.startswith("/")]
    return in_force(
        "logs of MariaDB",
        read = list_unwritable_paths("mysql", paths),
        help = "make its folder, give it to that user, and restart MariaDB",
        needs = [server],
    ) if paths else None

LIST_CAPITALS = """mariadb_client 2>/dev/null <<'END' || :
SELECT CONCAT(name, ' has capitals') FROM (
    SELECT SCHEMA_NAME AS name FROM information_schema.SCHEMATA
    UNION SELECT CONCAT(TABLE_SCHEMA, '.', TABLE_NAME) FROM information_schema.TABLES WHERE TABLE_SCHEMA <> 'information_schema'
) AS names WHERE @@lower_case_table_names = 0 AND BINARY name <> LOWER(name);
END"""

# With this setting, the server looks for files in lower case, and no longer finds the others.
def names_with_capitals(settings, conf):
    is_lower = [key for key in settings if key.replace("-", "_") == "lower_case_table_names" and settings[key] not in ["0", "OFF"]]
    return in_force(
        "names in lower case in MariaDB",
        read = LIST_CAPITALS,
        blocks = [conf],
        help = "with `lower_case_table_names`, nobody could read them. Rename them first, or dump and load them",
    ) if is_lower else None

# Such rights also cover other databases, so suil leaves them, and fails.
def wider_rights(config, server):
    own = [u.name for u in config.users if u.server_rights != None]
    limits = [
        {"name": g.to, "host": host, "database": g.database, "absent": g.absent, "has_server_rights": g.to in own}
        for g, host in list_grants(config)
        if not g.table and (g.absent or g.rights == "read")
    ]
    return in_force(
        "rights of the users of MariaDB",
        read = render("read-wider-rights.sh.j2", limits = limits),
        help = "revoke these rights or the role, or change `mariadb.grants`",
        needs = [server] + ["grant %s@%s on %s" % (g["name"], g["host"], g["database"]) for g in limits],
    ) if limits else None

# Each grant with each host of its user.
def list_grants(config):
    dropped = [d.name for d in config.databases if d.absent]
    pairs = []
    for g in [g for g in config.grants if g.database not in dropped]:
        known = [u for u in config.users if u.name == g.to]
        pairs += [(g, host) for host in ([u.host for u in known if not u.absent] if known else ["localhost"])]
    return pairs

# An administrator may have locked an account on purpose, or need another root. So suil changes neither, and fails.
def logins(config, server):
    accounts = [u.name + "@" + u.host for u in config.users if not u.absent]
    roots = ["localhost"] + [u.host for u in config.users if u.name == "root"]
    return in_force(
        "logins to MariaDB",
        read = render("read-logins.sh.j2", accounts = accounts, roots = roots),
        help = "change the account on the server, or `mariadb.users`. To keep another root, list it there with its `host` and `password`; `ALTER USER … ACCOUNT LOCK` closes it, and its views and triggers keep working",
        needs = [server] + ["database_user " + account for account in accounts],
    )

# Settings that have the values YES and NO. The server reads `yes` as OFF in all others.
WITH_YES = ["secure_timestamp", "slave_run_triggers_for_rbr"]

# The text that the server should read. The data may have it in quotes, as a file of the server would.
def for_server(key, value):
    if len(value) > 1 and value[0] == value[-1] and value[0] in "'\"":
        return value[1:-1]
    return value if key.replace("-", "_") in WITH_YES else {"yes": "ON", "no": "OFF"}.get(value.lower(), value)

def line_of(key, value):
    is_switch = not value and key.replace("_", "-").startswith(("skip-", "disable-", "enable-"))
    return key if is_switch else "%s = %s" % (key, quote.mariadb(value))

def check_socket_login(settings):
    for key, value in settings.items():
        name = key.replace("_", "-")
        if name.endswith("unix-socket") and ("skip-" in name or "disable-" in name or value.lower() in ["off", "0", "false", "no"]):
            fail("mariadb: `settings.%s` turns off the login by socket, which suil itself uses" % key)

# The settings that depend on the memory of the node.
def sized(config):
    if not config.memory or not config.suil.memory:
        return {}
    return {"innodb_buffer_pool_size": "%dM" % max(config.suil.memory * config.memory // 100, 5)}

# Runs a command if the query finds anything. 69: the query has no answer.
def clean(title, run, query, server):
    return command(title, run = run, only_if = "found=$(%s) || exit 69; [ -n \"$found\" ]" % query, needs = [server], final = "MariaDB keeps no copy")

def content(config):
    users = config.users
    here = [login(u) for u in users if not u.absent]
    if "root" not in [u.name for u in users]:
        here = [database_user("root", server = "mariadb", options = ["unix_socket"])] + here
    gone = [database_user(u.name, server = "mariadb", host = u.host, ensure = "absent") for u in users if u.absent]

    databases = [
        database(d.name, server = "mariadb", ensure = "absent", purge = d.purge or None) if d.absent else database(d.name, server = "mariadb", encoding = d.encoding, collation = d.collation)
        for d in config.databases
    ]

    rights = [give(g, g.to + "@" + host) for g, host in list_grants(config)]
    return here + databases + rights + [server_rights(u) for u in users if u.server_rights != None and not u.absent] + gone

# As the server lists them.
SERVER_RIGHTS = {
    "backup": ["BINLOG MONITOR", "EVENT", "LOCK TABLES", "PROCESS", "RELOAD", "SELECT", "SHOW VIEW", "TRIGGER"],
    "monitoring": ["BINLOG MONITOR", "PROCESS", "SLAVE MONITOR"],
    "replication": ["REPLICATION SLAVE"],
}

def server_rights(u):
    if u.name in ["root", "mysql"]:
        fail("mariadb: `%s` has `server_rights`, but suil and the server need all rights of that user, expected another user" % u.name)
    wanted = sorted({right: True for word in u.server_rights for right in SERVER_RIGHTS[word]})
    account = "'%s'@'%s'" % (u.name, u.host)
    find = "# the user has exactly these\nfound=$(mariadb_client <<'END'\n%s\nEND\n) || exit 69\n" % (LIST_RIGHTS % account.replace("'", "'" * 2))
    statements = ["REVOKE %s ON *.* FROM %s;" % (rights, account) for rights in ["ALL PRIVILEGES", "GRANT OPTION"]] + (["GRANT %s ON *.* TO %s;" % (", ".join(wanted), account)] if wanted else [])
    return command(
        "rights of %s@%s on the whole server: exactly %s" % (u.name, u.host, ", ".join(u.server_rights) or "none"),
        run = "mariadb_client <<'END'\n%s\nEND" % "\n".join(statements),
        unless = find + '[ "$found" = %s ]' % quote.shell(",".join(wanted or ["USAGE"])),
        needs = ["database_user %s@%s" % (u.name, u.host)],
    )

LIST_RIGHTS = "SELECT GROUP_CONCAT(PRIVILEGE_TYPE, IF(IS_GRANTABLE = 'YES', '+', '') ORDER BY PRIVILEGE_TYPE) FROM information_schema.USER_PRIVILEGES WHERE GRANTEE = '%s';"

def login(u):
    if not u.password and not u.socket:
        fail("mariadb: the user `%s` has neither `password` nor `socket`, expected one of them" % u.name)
    options = (["unix_socket"] if u.socket else []) + (["tls"] if u.tls else [])
    return database_user(u.name, server = "mariadb", host = u.host, password = u.password, options = options)

def give(g, to):
    on = "%s.%s" % (g.database, g.table) if g.table else g.database
    title = "%s on %s" % (to, on)
    if g.absent:
        return grant(title, server = "mariadb", on = on, to = to, ensure = "absent")
    return grant(title, server = "mariadb", on = on, to = to, rights = g.rights)

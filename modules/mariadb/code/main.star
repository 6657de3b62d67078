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
    settings = sized(config) | dict(config.settings.items())
    check_socket_login(settings)
    conf = file(path, content = render("suil.cnf.j2", config, settings = settings, keys = sorted(settings.keys())), validate = CHECK)
    server = service("mariadb", enabled = True, running = True, restart_on = [conf])
    cleanup = [clean("remove users without a name", "%s | mariadb" % NAMELESS, NAMELESS, server)]
    if "test" not in [d.name for d in config.databases]:
        cleanup.append(clean("remove the empty database test", "mariadb -e 'DROP DATABASE test'", TEST, server))
    return [package("mariadb-server"), conf, server] + cleanup + content(config)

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
    return command(title, run = run, only_if = "found=$(%s) || exit 69; [ -n \"$found\" ]" % query, needs = [server])

def content(config):
    users = config.users
    here = [login(u) for u in users if not u.absent]
    if "root" not in [u.name for u in users]:
        here = [database_user("root", server = "mariadb", options = ["unix_socket"])] + here
    gone = [database_user(u.name, server = "mariadb", host = u.host, ensure = "absent") for u in users if u.absent]

    databases = [
        database(d.name, server = "mariadb", ensure = "absent", purge = d.purge or None) if d.absent else database(d.name, server = "mariadb", encoding = d.encoding)
        for d in config.databases
    ]

    dropped = [d.name for d in config.databases if d.absent]
    rights = []
    for g in [g for g in config.grants if g.database not in dropped]:
        known = [u for u in users if u.name == g.to]
        for host in [u.host for u in known if not u.absent] if known else ["localhost"]:
            rights.append(give(g, g.to + "@" + host))
    return here + databases + rights + gone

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

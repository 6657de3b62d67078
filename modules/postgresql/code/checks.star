load("@stock//lib/accounts.star", "list_unwritable_paths")
load("content.star", "CLOSING", "list_kept_grants", "name_target")

def check_data(config):
    listen = ",".join(config.listen)
    if config.settings.get("listen_addresses", listen).replace(" ", "") != listen:
        fail("postgresql: `settings.listen_addresses` cannot be set directly, expected the addresses in `listen`")
    for key, value in config.settings.items():
        if "\\" in value:
            help = "write the value literally, without escapes"
            warn("`settings.%s` has a backslash, which is no longer an escape" % key, help = help)
        if "\n" in value:
            fail("postgresql: the setting `%s` has more than one line" % key)

    # A grant is exact, so another grant for a part of the same database would contradict it.
    targets = {}
    for g in config.grants:
        here = name_target(g)
        for other in targets.setdefault(g.to, []):
            if (here + ".").startswith(other + ".") or (other + ".").startswith(here + "."):
                both = (g.to, other, here)
                fail("postgresql: `%s` has overlapping grants on `%s` and on `%s`, expected only one" % both)
        targets[g.to].append(here)

def on_server(at, *names, **variables):
    return script("server.sh", programs = at.programs, folder = at.folder, *names, **variables)

def ask(name, **values):
    return "ask " + quote.shell(render(name + ".sql.j2", values))

def list_tls_files(config):
    has_tls = config.settings.get("ssl", "on").lower() not in ["off", "false", "no", "0"]
    keys = ["ssl_cert_file", "ssl_key_file", "ssl_ca_file"]
    return [config.settings[key] for key in keys if has_tls and config.settings.get(key)]

# After a reload, the server only logs a file for TLS or a folder for logs that it cannot use. It would not start again.
def check_paths(config, at):
    logs, tls = config.settings.get("log_directory", "").rstrip("/"), list_tls_files(config)
    faults = list_unwritable_paths("postgres", [logs]) if logs.startswith("/") else ""
    faults += on_server(at, "check-tls.sh", files = "\n".join(tls)) if tls else ""
    return "! (\n%s) | grep ." % faults if faults else None

# The settings for a takeover: the rules of pg_hba.conf that the new rules do not cover.
def describe_rules(at, rules):
    listing = script("read-old-rules.sh", path = at.folder + "/pg_hba.conf", rules = rules, kept = "")
    return "(\n%s) | sed 's/^the rule .//; s/.$/\tallowed/'" % listing

# An upgrade of the system keeps the cluster of the earlier version, with the data and the port. The new one is empty.
def check_cluster(config, at, port, blocks):
    return in_force(
        "cluster of PostgreSQL",
        read = script("read-other-version.sh", folder = at.folder, port = port, is_chosen = bool(config.version)),
        blocks = blocks,
        help = "set `postgresql.version` to this cluster's version, or move its data with `pg_upgradecluster`. " +
               "To run both, set `settings.port`",
    ) if config.suil.family == "debian" else None

# The settings of single databases and users are not compared.
def check_server(config, at, settings, needs):
    # The escapes of the server's files are the same as in its strings with `E`.
    rows = [["E" + quote.postgresql(text) for text in pair] for pair in settings.items()]
    addresses = [address for address in config.listen if address.replace(".", "").isdigit()]
    return [
        in_force(
            "settings of PostgreSQL",
            read = on_server(at) + ask("settings", rows = rows),
            values = settings,
            repair = "systemctl reload %s\nsleep 1" % at.unit,
            undo = "true",
            help = "change the data, or remove the conflicting setting and restart PostgreSQL. " +
                   "`ALTER SYSTEM RESET NAME` removes it from postgresql.auto.conf",
            needs = needs,
        ),
        # The server only logs an address that it cannot open.
        in_force(
            "addresses of PostgreSQL",
            read = on_server(at, "read-addresses.sh", addresses = addresses),
            help = "correct this, and then restart PostgreSQL",
            needs = [needs[0], needs[-1]],
        ) if addresses else None,
    ]

def check_logins(config, at, rules, kept, access, server):
    # The plan hides the old lines of pg_hba.conf, which may contain a password. A takeover lists the first removals.
    path = at.folder + "/pg_hba.conf"
    is_own = "grep -qsx '# Written by suil.' %s || ! systemctl is-active -q %s || exit 0\n" % (path, at.unit)
    removed = in_force(
        "logins to PostgreSQL",
        read = is_own + script("read-old-rules.sh", path = path, rules = rules, kept = kept),
        warning = "`access` no longer allows some logins to PostgreSQL",
        needs = [server],
    )
    login = health_check("postgresql", run = on_server(at) + "ask 'SELECT 1;'", needs = [server], automatic = True)

    # The accounts of a replica are checked on its primary.
    if config.replica_of:
        return [removed, login]
    return [removed, check_accounts(config, at, access), check_roles(config, at, server), login]

# An administrator may have closed an account on purpose, and suil knows no password outside the data. So it changes
# neither, and fails. If the plan would close a login that works, it fails before that.
def check_accounts(config, at, access):
    users = [u for u in config.users if not u.absent and "nologin" not in u.options]
    databases = [d for d in config.databases if not d.absent]
    split = lambda rule: [(name, part, rule.md5) for name in rule.user.split(",") for part in rule.database.split(",")]
    query = ask(
        "refused-logins",
        users = ",".join([u.name for u in users]),
        closed = ",".join([u.name for u in config.users if u not in users]),
        renewed = ",".join([u.name for u in config.users if u.password or u not in users]),
        rules = [row for rule in config.access for row in split(rule)],
        databases = databases,
        grants = config.grants,
    )
    return in_force(
        "logins of the users of PostgreSQL",
        read = on_server(at) + '[ -f "$data/postmaster.pid" ] || exit 0\n' + query,
        blocks = [access] + ["grant " + CLOSING + d.name for d in databases],
        help = "fix the account on the server, or change the data",
    ) if users or config.access or databases else None

# suil does not take a user out of a role, which may also have rights in other databases.
def check_roles(config, at, server):
    limits = [g for g in list_kept_grants(config) if g.absent or g.rights == "read"]
    databases = {g.database: [other for other in limits if other.database == g.database] for g in limits}
    return in_force(
        "rights of the users of PostgreSQL",
        read = on_server(at) + ask("rights-of-roles", databases = databases),
        help = "run `REVOKE ROLE FROM USER`, or revoke the rights from the role. " +
               "With `rights: connect`, a user keeps the rights of its roles",
        needs = [server] + ["grant %s on %s" % (g.to, name_target(g)) for g in limits],
    ) if limits else None

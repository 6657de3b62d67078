# A replica is a copy of another server, the primary, from which it streams all changes.

load("checks.star", "on_server")

def check_replica_data(config):
    if not config.replica_of:
        return
    if config.version and config.version < 13:
        fail("postgresql: `replica_of` does not work with version %d, expected 13 or later" % config.version)
    if "primary_conninfo" in config.settings.keys():
        fail("postgresql: `settings.primary_conninfo` cannot be set directly, expected the primary in `replica_of`")
    if config.settings.get("hot_standby", "on").lower() in ["off", "false", "no", "0"]:
        fail("postgresql: suil cannot check a replica without `hot_standby`, expected `on`")
    if any([char in config.replica_of.password for char in ["\n", "\r", "\000"]]):
        fail("postgresql: `replica_of.password` has a line break or NUL, expected one line of text")

# A prune knows a replica by the name of this file, and removes no users or grants from it.
def find_settings_path(at):
    return at.folder + "/conf.d/suil-replica.conf"

# The password has a file of its own, because plans, logs and `SHOW` print the settings.
def format_connection(primary, at):
    parts = (primary.address, primary.port, primary.user, at.password_file)
    return "host=%s port=%d user=%s passfile=%s" % parts

def write_password(primary, at):
    password = primary.password.replace("\\", "\\\\").replace(":", "\\:")
    content = "*:*:*:%s:%s\n" % (primary.user, password)
    return file(at.password_file, content = content, owner = "postgres", group = "postgres", mode = "0600",
                diff = False)

def on_replica(primary, at, *names):
    connection = format_connection(primary, at)
    return on_server(at, "replica.sh", unit = at.unit, address = primary.address, primary_port = primary.port,
                     connection = connection, settings_file = find_settings_path(at), *names)

# The guard has no `needs`, or each change of a running replica would show the clone in its plan. The steps are
# in a variable, because a plan prints all of `run`.
def clone_primary(primary, at):
    library = on_replica(primary, at, "clone.sh")
    clone = command(
        "clone the primary",
        run = '# Replaces the empty cluster with a copy of %s, and keeps its folder.\neval "$steps"' % primary.address,
        environment = {"steps": library + "clone_primary"},
        unless = on_replica(primary, at) + "is_replica",
        timeout = "24h",
    )
    obstacles = in_force(
        "PostgreSQL can become a replica",
        read = library + "is_replica || list_obstacles",
        blocks = [clone],
        help = "if this server is the primary, delete `replica_of` from its data. To give up its data and clone " +
               "%s, run `systemctl stop %s` on the node and rename its data folder" % (primary.address, at.unit),
    )
    return [obstacles, clone]

# The health check accepts any primary, so that it passes before a change of the address, and suil undoes a wrong one.
# `in_force` asks for the right primary, also in a run that has nothing to do.
def check_streaming(primary, at, needs):
    library = on_replica(primary, at)
    return [
        health_check("postgresql.replica", run = library + "read_sender | grep -q .", needs = needs, automatic = True),
        in_force(
            "replication of PostgreSQL",
            read = library + "! is_replica || list_faults",
            help = "the primary must run with this user and password, and with a rule in `access` for the database " +
                   "`replication`. Apply it first",
            needs = needs,
        ),
    ]

# Without `replica_of`, a prune would end the streaming, and the server would refuse its users and databases.
def check_promotion(at, content):
    settings_path = find_settings_path(at)
    return in_force(
        "PostgreSQL is no longer a replica",
        read = "[ -f %s ] || exit 0\n" % settings_path + on_server(at, "replica.sh") +
               "! is_replica || echo 'the data has no `replica_of`, but the server is still a replica'",
        blocks = ["file " + settings_path, "file " + at.password_file] + content,
        help = "suil never promotes a server. Put `replica_of` back, or stop the primary and run " +
               "`runuser -u postgres -- psql -c 'SELECT pg_promote()'` on this node",
    )

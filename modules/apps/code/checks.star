load("health.star", "asks_own_port", "format_address_search", "format_health_url")
load("release.star", "ARCHIVES", "find_ssh_server")
load("units.star", "add_exec", "name_process")

# dash or bash, which starts the program, changes or drops these variables.
SHELL_VARIABLES = """_ IFS LINENO OLDPWD OPTERR OPTIND PPID PS1 PS2 PS4 PWD RANDOM SRANDOM SHELLOPTS SHLVL HISTCMD
COMP_WORDBREAKS EPOCHREALTIME EPOCHSECONDS BASH BASHOPTS BASHPID BASH_ARGV0 BASH_COMMAND BASH_EXECUTION_STRING
BASH_SUBSHELL BASH_VERSINFO BASH_VERSION""".split()

def check_data(config):
    if config.suil.family == "alpine":
        fail("apps: Alpine is not supported, expected a system with systemd")

    seen = {}
    for item in config["items"]:
        for name in [item.name] + [name_process(item, process) for process in item.workers + item.jobs]:
            if name in seen:
                fail("apps: two programs have the name `%s`" % name)
            seen[name] = True
        check_variables(item)
        check_release(item)
        check_start(item)

def check_release(item):
    if len([origin for origin in [item.url, item.repo, item.source] if origin]) != 1:
        fail("apps: `%s` needs exactly one of `url`, `repo` and `source`" % item.name)
    if item.source and item.sha256:
        fail("apps: `%s` has a `source` and a `sha256`, expected no checksum for a file of the workspace" % item.name)
    if item.source and item.strip and not item.source.endswith(ARCHIVES):
        fail("apps: `%s` has `strip`, expected an archive in `source`" % item.name)
    if item.url and not item.sha256:
        fail("apps: `%s` has a `url` and no `sha256`" % item.name)
    if (item.key or item.host_key) and not find_ssh_server(item.repo or ""):
        fail("apps: `%s` has a key for SSH, expected a `repo` such as `git@example.com:team/app.git`" % item.name)
    if (item.migration_paths or item.backward_compatible) and not item.migrate:
        fail("apps: `%s` describes its migrations, but has no `migrate`" % item.name)
    for path in item.shared:
        if [other for other in item.shared if path.startswith(other + "/")] or ".." in path.split("/"):
            fail("apps: `%s` shares `%s`, expected separate folders inside the release" % (item.name, path))

def check_start(item):
    if (item.health or "").startswith("/") and not item.ports and not item.socket:
        fail("apps: `health` of `%s` is a path, expected `ports` or a full URL" % item.name)
    if item.start_timeout and not item.health and (item.socket or not item.ports):
        fail("apps: `%s` has a `start_timeout`, expected `health` to wait for" % item.name)
    if item.socket and "exec " not in add_exec(item.run):
        fail("apps: `%s` has a `socket`, expected `exec` before the server's program in `run`" % item.name)

def check_variables(item):
    for name in list(item.environment) + list(item.secrets):
        if name in SHELL_VARIABLES:
            fail("apps: `%s` sets `%s`, which the shell replaces; " % (item.name, name) +
                 "expected `env %s=… COMMAND` in `run`" % name)
    for name in item.secrets:
        if name in list(item.environment):
            fail("apps: `%s` has `%s` in `environment` and in `secrets`, expected one of the two" % (item.name, name))

def list_checks(config, item, services):
    drop_ins = [check_drop_ins(item, process) for process in services.processes]
    return [drop_ins, check_ports(item, services.main), check_health(config, item, services.main)]

# A drop-in that suil does not manage overrides the unit. A drop-in that only adds settings may stay.
def check_drop_ins(item, process):
    settings = ["ExecStart=", "User=" + (item.user or item.name), "WorkingDirectory=/opt/%s/current" % item.name]
    settings += ["MemoryMax=" + process.memory.upper()] if process.memory else []
    return in_force(
        "settings of %s.service" % process.name,
        read = script("read-drop-ins.sh", unit = process.name + ".service", settings = settings,
                      plain = list(item.environment), secret = list(item.secrets)),
        blocks = [process.unit],
        help = "remove these lines, and run `systemctl daemon-reload`",
    )

# Another process with the port answers in place of the program, also to `health`. The run may still end that process.
def check_ports(item, server):
    return in_force(
        "ports of " + item.name,
        read = script("read-ports.sh", unit = item.name + ".service", ports = item.ports),
        help = "stop that process, or give the program another port",
        needs = [server],
    ) if item.ports else None

# The unit asks only at a start, but a change to something else, such as the database, can break the application too.
def check_health(config, item, server):
    url = format_health_url(config, item) if item.health else ""
    if not url.startswith(("http://", "https://")) or '"' in url or url.split() != [url]:
        return None
    if not asks_own_port(item):
        return health_check("apps." + item.name, url = url, needs = [server], automatic = True)

    listing = 'address=$(%s)\nprintf "%%s %%s\\n" %s "${address%%:}"' % (format_address_search(item), quote.shell(url))
    return health_check("apps." + item.name, urls = listing, needs = [server], automatic = True)

load("@stock//accounts/code/service_account.star", "service_account")
load("@stock//packages/code/script.star", "assign")

ARCHIVES = (".tar", ".tar.gz", ".tgz", ".tar.xz", ".txz", ".tar.bz2", ".tbz2", ".tar.zst", ".zip")

# dash or bash, which starts the program, changes or drops these variables.
OF_THE_SHELL = """_ IFS LINENO OLDPWD OPTERR OPTIND PPID PS1 PS2 PS4 PWD RANDOM SRANDOM SHELLOPTS SHLVL HISTCMD COMP_WORDBREAKS
EPOCHREALTIME EPOCHSECONDS BASH BASHOPTS BASHPID BASH_ARGV0 BASH_COMMAND BASH_EXECUTION_STRING BASH_SUBSHELL BASH_VERSINFO BASH_VERSION""".split()

def resources(config):
    if config.suil.family == "alpine":
        fail("apps: Alpine is not supported, expected a system with systemd")
    made = []
    names = {}
    for item in config["items"]:
        if item.name in names:
            fail("apps: two programs have the name `%s`" % item.name)
        names[item.name] = True
        made += program(item)
    needed = {}
    if [item for item in config["items"] if item.repo]:
        needed["git"] = True
    if [item for item in config["items"] if item.url or item.health]:
        needed["curl"] = True
    for item in config["items"]:
        needed |= {name: True for name in unpackers((item.url or "").split("?")[0], config.suil.family)}
    return [package(name) for name in needed] + made

# The packages that unpack a release. Debian always has tar.
def unpackers(url, family):
    if url.endswith(".zip"):
        return ["unzip"]
    xz = "xz-utils" if family == "debian" else "xz"
    tools = [name for ends, name in [((".xz", ".txz"), xz), ((".bz2", ".tbz2"), "bzip2"), (".zst", "zstd")] if url.endswith(ends)]
    return ([] if family == "debian" else ["tar"]) + tools if url.endswith(ARCHIVES) else []

# A single program takes the place of the shell, so that systemd sees it. `exec` would cut any other line short.
def for_shell(run):
    outside = "".join(run.replace('"', "'").split("'")[::2]).replace(">&", ">")
    first = (run.split() or [""])[0]
    is_single = not [c for c in ";&|".elems() if c in outside] and "=" not in first and not first.startswith(("(", "{")) and first != "exec"
    return "exec " + run if is_single else run

def program(item):
    check_variables(item)
    folder = "/opt/" + item.name
    runs_as = item.user or item.name
    account = service_account(runs_as)
    release, content = release_of(item, folder)
    current = link(folder + "/current", target = release, needs = content)
    settings = []
    if item.secrets:
        lines = ["%s=%s" % (name, quote.environment(text, what = "the secret `%s` of `%s`" % (name, item.name))) for name, text in item.secrets.items()]
        settings.append(directory("/etc/suil-apps", mode = "0700"))
        settings.append(file(secrets_path(item), content = "\n".join(lines) + "\n", mode = "0600"))
    own = unit(item.name + ".service", content = render(
        "app.service.j2",
        item,
        runs_as = runs_as,
        command = quote.unit_command(for_shell(item.run)),
        variables = [quote.unit("%s=%s" % (name, item.environment[name])) for name in item.environment],
        secrets_path = secrets_path(item) if item.secrets else None,
        low_port = bool([port for port in item.ports if port < 1024]),
        health = quote.unit(health_url(item)) if item.health else None,
        has_brackets = bool([c for c in "[]{}".elems() if c in (item.health or "")]),
    ))
    server = service(item.name, enabled = True, running = True, restart_on = content + [current, own] + settings)
    old = old_releases(folder, current = release, repo = item.repo, needs = [current])
    return [account, directory(folder)] + content + [current] + settings + [own, server, old, drop_ins(item, runs_as, own), taken_ports(item, server)]

# Another process with the port answers in place of the program, also to `health`. The run may still end that process.
def taken_ports(item, server):
    return in_force(
        "ports of " + item.name,
        read = assign(unit = item.name + ".service", ports = " ".join([str(port) for port in item.ports])) + render("read-ports.sh"),
        help = "stop that process, or give the program another port",
        needs = [server],
    ) if item.ports else None

# A drop-in of others wins against the unit. One that only adds settings may stay.
def drop_ins(item, runs_as, own):
    settings = ["ExecStart=", "User=" + runs_as, "WorkingDirectory=/opt/%s/current" % item.name] + (["MemoryMax=" + item.memory.upper()] if item.memory else [])
    return in_force(
        "settings of %s.service" % item.name,
        read = assign(unit = item.name + ".service", settings = " ".join(settings), plain = " ".join(list(item.environment)), secret = " ".join(list(item.secrets))) + render("read-drop-ins.sh"),
        blocks = [own],
        help = "remove these lines, and run `systemctl daemon-reload`",
    )

# The name of the folder of a release, and the resources in it.
def release_of(item, folder):
    if bool(item.url) == bool(item.repo):
        fail("apps: `%s` needs either `url` or `repo`" % item.name)
    if item.repo:
        release = item.revision.replace("/", "-")
        return release, [checkout(folder + "/" + release, repo = item.repo, revision = item.revision)]
    if not item.sha256:
        fail("apps: `%s` has a `url` and no `sha256`" % item.name)
    release = item.sha256[:12].lower()
    path = folder + "/" + release
    if item.url.split("?")[0].endswith(ARCHIVES):
        return release, [archive(path, url = item.url, sha256 = item.sha256, strip = item.strip)]
    return release, [directory(path), download(path + "/" + item.name, url = item.url, sha256 = item.sha256, mode = "0755")]

def check_variables(item):
    for name in list(item.environment) + list(item.secrets):
        if name in OF_THE_SHELL:
            fail("apps: `%s` sets `%s`, which the shell replaces; expected `env %s=… COMMAND` in `run`" % (item.name, name, name))
    for name in item.secrets:
        if name in list(item.environment):
            fail("apps: `%s` has `%s` in `environment` and in `secrets`, expected one of the two" % (item.name, name))

def secrets_path(item):
    return "/etc/suil-apps/%s.env" % item.name

def health_url(item):
    url = item.health

    # In an address, these codes mean the same as the characters, which sh would replace.
    for char, code in {"$": "%24", "\\": "%5C", "`": "%60"}.items():
        url = url.replace(char, code)
    if not url.startswith("/"):
        return url
    if not item.ports:
        fail("apps: `health` of `%s` is a path, expected `ports` or a whole address" % item.name)
    return "http://127.0.0.1:%d%s" % (item.ports[0], url)

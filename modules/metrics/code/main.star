load("@stock//accounts/code/service_account.star", "list_closed_paths", "service_account")
load("@stock//packages/code/script.star", "assign")
load("@stock//services/code/addresses.star", "keep_addresses", "wait_for_addresses")

URL = "https://github.com/prometheus/node_exporter/releases/download/v%s/node_exporter-%s.linux-%s.tar.gz"
PACKAGE_SETTINGS = "/etc/default/prometheus-node-exporter"
OWN_UNIT = "/etc/systemd/system/node_exporter.service"

def resources(config):
    folder = [directory(config.textfiles)] if config.textfiles else []
    if config.version:
        return folder + from_release(config, config.version)
    if config.suil.family != "debian":
        fail("metrics: this system has no package of node_exporter, expected `metrics.version` with a release and its digest")
    name = "prometheus-node-exporter"

    # systemd reads the variable, and then splits it into words by the same rules.
    line = quote.environment(join_words(arguments(config), quote.environment))
    settings = file(PACKAGE_SETTINGS, content = "# Written by suil.\nARGS=%s\n" % line)
    checks = [keep_addresses("metrics", name, PACKAGE_SETTINGS, [settings]), keep_arguments(config, [PACKAGE_SETTINGS], settings)]
    return folder + [package(name)] + checks + [settings] + exporter(config, name, "prometheus", [settings])

# A drop-in of the unit may replace the arguments. One that only adds some may stay.
def exporter(config, name, account, files):
    server = service(name, enabled = True, running = True, restart_on = files)
    return [wait_for_addresses(name, [config.listen.rpartition(":")[0]]), server, in_force(
        "arguments of node_exporter",
        read = assign(unit = name) + render("read-arguments.sh"),
        values = {argument: "given" for argument in arguments(config)},
        repair = "systemctl daemon-reload\nsystemctl restart " + name,
        undo = "true",
        help = "remove the arguments from the drop-in, or put them into the data",
        needs = files + [server],
    ), in_force(
        "text files of node_exporter",
        read = list_closed_paths(account, [("-r", config.textfiles + "/.")], "the user %s cannot read %%s" % account),
        help = "let that user read the folder, for example with `setfacl`",
    ) if config.textfiles else None]

def arguments(config):
    made = ["--web.listen-address=" + config.listen]
    made += ["--collector." + name for name in distinct(config.collectors)]
    made += ["--no-collector." + name for name in distinct(config.without)]
    if config.textfiles:
        made.append("--collector.textfile.directory=" + config.textfiles)
    return made + distinct(config.arguments)

# The first run replaces the arguments in `files`. One of them may ask for a password.
def keep_arguments(config, files, replaced):
    return in_force(
        "arguments of node_exporter before suil",
        read = assign(files = " ".join(files), kept = " ".join([word.partition("=")[0] for word in arguments(config)])) + render("read-earlier-arguments.sh"),
        blocks = [replaced],
        help = "put them into `metrics.arguments`, `collectors` or `textfiles`. To end them, remove them from the file",
    )

# A word stays without quotes if the writer has nothing to escape in it.
def join_words(words, write):
    return " ".join([word if write(word)[1:-1] == word and " " not in word and "'" not in word else write(word) for word in words])

# Lists of several layers concatenate, and a collector that is given twice is an error.
def distinct(names):
    return {name: True for name in names}.keys()

def from_release(config, version):
    if config.suil.family == "alpine":
        fail("metrics: Alpine is not supported, expected a system with systemd")
    url = version.url or URL % (version.release, version.release, version.architecture)
    account = service_account("node_exporter")
    program = archive("/opt/node_exporter", url = url, sha256 = version.sha256, strip = 1)

    # The exporter of the package would keep the port. systemd stops it for a conflict, so it runs again after a rollback.
    replaced = "prometheus-node-exporter.service" if config.suil.family == "debian" and config.listen.endswith(":9100") else None
    own = unit("node_exporter.service", content = render("node_exporter.service.j2", config, replaced = replaced, arguments = join_words(arguments(config), quote.unit_command)))
    other = service("prometheus-node-exporter", enabled = False, running = False, needs = ["service node_exporter"]) if replaced else None
    tools = [] if config.suil.family == "debian" else [package("tar")]
    earlier = ["node_exporter"] + (["prometheus-node-exporter"] if replaced else [])
    checks = [keep_addresses("metrics", name, OWN_UNIT, [own]) for name in earlier]
    checks.append(keep_arguments(config, [OWN_UNIT] + ([PACKAGE_SETTINGS] if replaced else []), own))
    return tools + checks + [account, program, own] + exporter(config, "node_exporter", "node_exporter", [program, own]) + [other]

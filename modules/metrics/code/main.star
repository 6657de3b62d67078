load("@stock//lib/accounts.star", "service_account")
load("@stock//lib/addresses.star", "keep_addresses", "wait_for_addresses")
load("@stock//lib/lists.star", "distinct")
load("checks.star", "check_arguments", "check_data", "check_earlier_arguments", "check_textfiles")

URL = "https://github.com/prometheus/node_exporter/releases/download/v%s/node_exporter-%s.linux-%s.tar.gz"
PACKAGE = "prometheus-node-exporter"
PACKAGE_SETTINGS = "/etc/default/prometheus-node-exporter"
OWN_UNIT = "/etc/systemd/system/node_exporter.service"

def resources(config):
    check_data(config)
    install = install_release if config.version else install_package
    return [directory(config.textfiles) if config.textfiles else None, install(config, list_arguments(config))]

def install_package(config, arguments):
    # systemd reads the variable, and then splits it into words by the same rules.
    line = quote.environment(join_words(arguments, quote.environment))
    settings = file(PACKAGE_SETTINGS, content = "# Written by suil.\nARGS=%s\n" % line)
    return [
        # It recommends scripts for further metrics, which bring their own timers and tools such as ipmitool.
        package(PACKAGE, recommends = False),
        keep_addresses("metrics", PACKAGE, PACKAGE_SETTINGS, [settings]),
        check_earlier_arguments(arguments, [PACKAGE_SETTINGS], settings),
        settings,
        run_exporter(config, arguments, PACKAGE, "prometheus", [settings]),
    ]

def install_release(config, arguments):
    version, is_debian = config.version, config.suil.family == "debian"
    url = version.url or URL % (version.release, version.release, version.architecture)
    program = archive("/opt/node_exporter", url = url, sha256 = version.sha256, strip = 1)

    # The package's exporter would keep the port. systemd stops it for a conflict, so it runs again after a rollback.
    replaced = PACKAGE + ".service" if is_debian and config.listen.endswith(":9100") else None
    words = join_words(arguments, quote.unit_command)
    content = render("node_exporter.service.j2", config, replaced = replaced, arguments = words)
    own = unit("node_exporter.service", content = content)
    return [
        None if is_debian else package("tar"),
        keep_addresses("metrics", "node_exporter", OWN_UNIT, [own]),
        keep_addresses("metrics", PACKAGE, OWN_UNIT, [own]) if replaced else None,
        check_earlier_arguments(arguments, [OWN_UNIT] + ([PACKAGE_SETTINGS] if replaced else []), own),
        service_account("node_exporter"),
        program,
        own,
        run_exporter(config, arguments, "node_exporter", "node_exporter", [program, own]),
        service(PACKAGE, enabled = False, running = False, needs = ["service node_exporter"]) if replaced else None,
    ]

def run_exporter(config, arguments, name, account, files):
    server = service(name, enabled = True, running = True, restart_on = files)
    checks = [check_arguments(arguments, name, files + [server]), check_textfiles(config, account)]
    return [wait_for_addresses(name, [config.listen.rpartition(":")[0]]), server, checks]

# A collector that is given twice is an error.
def list_arguments(config):
    made = ["--web.listen-address=" + config.listen]
    made += ["--collector." + name for name in distinct(config.collectors)]
    made += ["--no-collector." + name for name in distinct(config.without)]
    made += ["--collector.textfile.directory=" + config.textfiles] if config.textfiles else []
    return made + distinct(config.arguments)

# A word stays without quotes if the writer has nothing to escape in it.
def join_words(words, write):
    is_plain = lambda word: write(word)[1:-1] == word and " " not in word and "'" not in word
    return " ".join([word if is_plain(word) else write(word) for word in words])

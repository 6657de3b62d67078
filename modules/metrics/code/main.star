URL = "https://github.com/prometheus/node_exporter/releases/download/v%s/node_exporter-%s.linux-%s.tar.gz"

def resources(config):
    folder = [directory(config.textfiles)] if config.textfiles else []
    if config.version:
        return folder + from_release(config, config.version)
    if config.suil.family != "debian":
        fail("metrics: this system has no package of node_exporter, expected `metrics.version` with a release and its digest")
    name = "prometheus-node-exporter"
    settings = file("/etc/default/" + name, content = '# Written by suil.\nARGS="%s"\n' % " ".join(arguments(config)))
    return folder + [package(name), settings, service(name, enabled = True, running = True, restart_on = [settings])]

def arguments(config):
    made = ["--web.listen-address=" + config.listen]
    made += ["--collector." + name for name in distinct(config.collectors)]
    made += ["--no-collector." + name for name in distinct(config.without)]
    if config.textfiles:
        made.append("--collector.textfile.directory=" + config.textfiles)

    # systemd and sh would split the argument, or replace a part of it.
    for argument in made:
        if [c for c in argument.elems() if c <= " " or c in "\"'`$\\"]:
            fail("metrics: %r cannot be passed on, expected no spaces, quotes, backslashes or `$`" % argument)
    return made

# Lists of several layers concatenate, and a collector that is given twice is an error.
def distinct(names):
    return {name: True for name in names}.keys()

def from_release(config, version):
    if config.suil.family == "alpine":
        fail("metrics: Alpine is not supported, expected a system with systemd")
    url = version.url or URL % (version.release, version.release, version.architecture)
    account = user("node_exporter", system = True, shell = "/usr/sbin/nologin", create_home = False)
    program = archive("/opt/node_exporter", url = url, sha256 = version.sha256, strip = 1)
    own = unit("node_exporter.service", content = render("node_exporter.service.j2", config, arguments = " ".join(arguments(config)).replace("%", "%%")))
    return [account, program, own, service("node_exporter", enabled = True, running = True, restart_on = [program, own])]

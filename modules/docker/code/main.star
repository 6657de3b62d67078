load("@stock//packages/code/apt_sources.star", "other_keys")
load("@stock//packages/code/script.star", "assign")
load("@stock//packages/code/systems.star", "base_system", "for_system")

# The packages of Docker's own repository. Those of distributions exclude them.
OWN = ["docker-ce", "docker-ce-cli", "containerd.io", "docker-buildx-plugin"]
OWN_COMPOSE = "docker-compose-plugin"

# The suites of Docker's repository for the releases of Debian and Ubuntu.
SUITES = {
    "11": "debian bullseye",
    "12": "debian bookworm",
    "13": "debian trixie",
    "22": "ubuntu jammy",
    "24": "ubuntu noble",
    "25": "ubuntu questing",
    "26": "ubuntu resolute",
}

# The packages of the distributions, and those of Compose.
DISTRIBUTION = {
    "debian": (["docker.io"], "docker-compose"),
    "suse": (["docker", "containerd", "runc"], "docker-compose"),
    "alpine": (["docker"], "docker-cli-compose"),
}

# Packages of the distributions that exclude Docker's.
EXCLUDED = {
    "debian": ["docker.io", "docker-compose", "docker-compose-v2", "docker-doc", "podman-docker", "containerd", "runc"],
    "redhat": ["docker", "docker-client", "docker-common", "docker-engine", "podman-docker", "runc"],
}

def resources(config):
    family = config.suil.family
    if family not in ["debian", "redhat", "suse", "alpine"]:
        fail("docker: `%s` is not supported, expected Debian, Ubuntu, RHEL, openSUSE or Alpine" % family)
    own = config.source == "docker" and family in EXCLUDED

    # Docker reads its settings when its package starts it for the first time: later, its network could be in the way.
    settings = [directory("/etc/docker"), daemon_json(config.daemon)] if config.daemon else []
    packages = docker_packages(config) if own else distribution_packages(config)
    check = CHECK % "/etc/docker/daemon.json" if config.daemon else None
    server = service("docker", enabled = True, running = True, restart_on = settings[1:], check = check)
    containerd = [] if family == "alpine" else [service("containerd", enabled = True, running = True)]
    return [repo(config)] + settings + packages + data_disk(config) + containerd + [server] + [access(name) for name in distinct(config.users)] + pruning(config) + [data_folder(config, settings[1:])]

FIND_FOLDER = r"""
found=$(sed -n 's/.*"data-root"[[:space:]]*:[[:space:]]*"\([^"]*\)".*/\1/p' /etc/docker/daemon.json 2>/dev/null)
found=${found:-/var/lib/docker}
[ "${found%/}" != "${wanted%/}" ] || exit 0
"""

LIST_LOST_DATA = """
[ ! -d "$wanted/containers" ] || exit 0
for path in "$found"/containers/* "$found"/volumes/*/; do
    [ ! -e "$path" ] || { echo "Docker has its containers and volumes in $found, and would start without them in $wanted"; break; }
done
"""

# Without `daemon`, the file stays as it is, and the drop-in does not know its folder.
def data_folder(config, settings):
    start = assign(wanted = find_data_root(config)) + FIND_FOLDER
    if settings:
        help = "keep `data-root` in `docker.daemon`, or stop Docker and copy the folder first"
        return in_force("folder of Docker's data", read = start + LIST_LOST_DATA, blocks = settings, help = help)
    return in_force(
        "folder of Docker's data",
        read = start + 'echo "/etc/docker/daemon.json has the data-root $found"',
        warning = "Docker may start before the disk with its data is mounted",
        help = "put the settings of that file into `docker.daemon`",
    ) if config.suil.family != "alpine" else None

def find_data_root(config):
    return str(config.daemon.get("data-root", "/var/lib/docker"))

# Older versions cannot check a file. Before the first installation there is nothing that could.
CHECK = "! dockerd --help 2>/dev/null | grep -q -e --validate || dockerd --validate --config-file=%s"

def daemon_json(settings):
    return file(
        "/etc/docker/daemon.json",
        content = json.encode(settings, pretty = True) + "\n",
        compare = "json",
        validate = CHECK,
    )

# Without it, Docker would start with new, empty volumes if the disk of its data is late or missing.
def data_disk(config):
    if config.suil.family == "alpine":
        return []
    folder = quote.unit(find_data_root(config))
    return [unit("docker.service.d/suil.conf", content = "# Written by suil.\n[Unit]\nRequiresMountsFor=%s\n" % folder)]

def repo(config):
    family = config.suil.family
    if family not in EXCLUDED:
        return None
    if config.source != "docker":
        return repository("docker", ensure = "absent")
    if family == "redhat":
        return repository(
            "docker",
            description = "Docker",
            uris = ["https://download.docker.com/linux/%s/$releasever/$basearch/stable" % for_system(config, "docker", {"el": "rhel", "fedora": "fedora"})],
            key = render("docker-rpm.asc", config),
        )
    release = str(config.suil.release).split(".")[0]
    if release not in SUITES:
        fail("docker: Docker's repository for release %s is not known here, expected `docker.source: distribution`" % release)
    system, suite = SUITES[release].split(" ")
    uris = ["https://download.docker.com/linux/" + system]
    return [
        repository("docker", uris = uris, suites = [suite], components = ["stable"], key = render("docker-deb.asc", config)),
        other_keys("docker", uris, [suite]),
    ]

# All of them are one transaction: if a download fails, the old Docker stays.
def docker_packages(config):
    wanted = OWN + ([OWN_COMPOSE] if config.compose else [])

    # Docker needs modules of iptables, which the cloud images of EL 10 lack.
    if base_system(config) == "el" and config.suil.release == 10 and not config.suil.container:
        wanted.append("kernel-modules-extra")
    return [package(name, ensure = "absent") for name in EXCLUDED[config.suil.family]] + [package(name) for name in wanted]

def distribution_packages(config):
    family = config.suil.family
    if family not in DISTRIBUTION:
        fail("docker: RHEL has no packages of Docker, expected `docker.source: docker`")
    names, compose = DISTRIBUTION[family]
    names = list(names)
    if family == "debian" and str(config.suil.release) == "13":
        # The program `docker` is a package of its own there.
        names.append("docker-cli")
    if family == "debian" and str(config.suil.release).split(".")[0] in ["22", "24", "25", "26"]:
        compose = "docker-compose-v2"
    gone = [package(name, ensure = "absent") for name in OWN + [OWN_COMPOSE]] if family == "debian" else []
    return gone + [package(name) for name in names] + ([package(compose)] if config.compose else [])

def access(name):
    return command(
        "add %s to the group docker" % name,
        run = ["usermod", "-aG", "docker", name],
        unless = "id -nG %s | tr ' ' '\\n' | grep -qx docker" % name,
        undo = "gpasswd -d %s docker" % name,
    )

def pruning(config):
    if config.suil.family == "alpine":
        if config.prune != "never":
            fail("docker: `prune` needs systemd, expected `never` on Alpine")
        return []
    if config.prune == "never":
        return [timer("docker-prune", ensure = "absent")]
    return [timer(
        "docker-prune",
        description = "Remove images that no container uses",
        on_calendar = config.prune,
        command = "docker image prune --all --force && docker builder prune --force",
        persistent = True,
    )]

# Lists of several layers concatenate, and two layers may well want the same user.
def distinct(names):
    return {name: True for name in names}.keys()

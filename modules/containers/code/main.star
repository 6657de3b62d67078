load("@stock//packages/code/selinux.star", "UNCLAIMED", "clean_path")
load("@stock//packages/code/systems.star", "is_release")

SYSTEMS = ["debian", "redhat", "suse"]

def resources(config):
    refuse_mistakes(config)
    wanted = [item for item in config["items"] if not item.absent]
    gone = [container(item.name, ensure = "absent", engine = config.engine) for item in config["items"] if item.absent]
    packages = podman(config) if config.engine == "podman" else []
    folders = distinct([folder for item in wanted for folder in folders_of(item)])
    return (
        gone +
        [logins(config)] +
        packages +
        [network(name, config.engine) for name in distinct(config.networks)] +
        [command("create " + path, run = "keep_for_undo {0}\nmkdir -p {0}".format(quote.shell(path)), creates = path, undo = "true") for path in folders] +
        volume_labels(folders) +
        [item_container(item, config) for item in wanted] +
        ([service("podman-auto-update.timer", enabled = True, running = True)] if config["update"] else [])
    )

def refuse_mistakes(config):
    if config.suil.family not in SYSTEMS:
        fail("containers: `%s` is not supported, expected Debian, Ubuntu, RHEL or openSUSE" % config.suil.family)
    if config.engine == "docker" and config["update"]:
        fail("containers: Docker cannot update containers, expected `engine: podman` or no `update`")

    # It has no aardvark-dns, and its plugins for CNI are older than the files that Podman writes (Ubuntu's bug 2024394).
    if config.engine == "podman" and config.networks and is_release(config, "ubuntu 22"):
        fail("containers: Podman of Ubuntu 22.04 cannot use the networks that it creates, expected `engine: docker` or no `networks`")
    seen = {}
    for item in config["items"]:
        if item.name in seen:
            fail("containers: two items have the name `%s`, expected another name" % item.name)
        seen[item.name] = True
        if not item.image and not item.absent:
            fail("containers: `%s` has no `image`" % item.name)
        for name in item.networks:
            if name not in config.networks and name not in ["host", "none", "bridge", "podman"]:
                fail("containers: `%s` uses the network `%s`, which is not in `containers.networks`" % (item.name, name))
    for registry in config.registries:
        if bool(registry.user) != bool(registry.password):
            fail("containers: registry `%s` has only one of `user` and `password`, expected both" % registry.address)
        if registry.insecure and config.engine == "docker":
            fail("containers: write `insecure-registries` into `docker.daemon`; `insecure` is for podman")

def podman(config):
    # With aardvark-dns, containers find each other by name. Debian's package of Podman does not require it.
    names = ["podman"] + (["aardvark-dns"] if config.networks and config.suil.family == "debian" else [])
    insecure = [registry.address for registry in config.registries if registry.insecure]
    path = "/etc/containers/registries.conf.d/suil.conf"
    if not insecure:
        return [file(path, ensure = "absent")] + [package(name) for name in names]
    lines = ['[[registry]]\nlocation = "%s"\ninsecure = true\n' % address for address in insecure]
    return [package(name) for name in names] + [file(path, content = "# Written by suil.\n" + "\n".join(lines))]

# The kind `container` reads this file when it fetches an image.
def logins(config):
    for registry in config.registries:
        if len((registry.password or "").strip().splitlines()) > 1:
            fail("containers: the password for `%s` has several lines, expected one" % registry.address)
    lines = ["%s %s %s\n" % (registry.address, registry.user, registry.password) for registry in config.registries if registry.user]
    if not lines:
        return file("/etc/containers/registry-logins", ensure = "absent")
    return file("/etc/containers/registry-logins", content = "".join(lines), mode = "0600", diff = False)

def network(name, engine):
    return command(
        "create the network " + name,
        run = [engine, "network", "create", name],
        unless = "%s network inspect %s" % (engine, name),
        # A network that other containers have joined stays.
        undo = "%s network rm %s || :" % (engine, name),
    )

# The folders of the node that are created if they are missing. In other places, and with a dot in the name, a path may be
# that of a file.
def folders_of(item):
    sources = [volume.split(":")[0] for volume in item.volumes]
    roots = ("/srv/", "/opt/", "/var/lib/")
    return [path for path in sources if path.startswith(roots) and "." not in path.split("/")[-1]]

# With SELinux, containers may use only folders of this type. A folder has one type, so the root of a site keeps that of nginx.
def volume_labels(folders):
    roots = [clean_path(site["root"]) for site in (module_config("nginx") or {}).get("sites", []) if site.get("root")]
    paths = distinct([clean_path(path) for path in folders])
    return [selinux_label(path, type = "container_file_t", over = UNCLAIMED) for path in paths if path and path not in roots]

def item_container(item, config):
    labels = {name: item.labels[name] for name in item.labels}
    if config["update"] and item.pull != "never":
        labels["io.containers.autoupdate"] = "registry"
    return container(
        item.name,
        engine = config.engine,
        image = item.image,
        ports = item.ports,
        volumes = item.volumes,
        environment = item.environment,
        secrets = item.secrets,
        networks = item.networks,
        command = item.command,
        user = item.user,
        memory = item.memory,
        labels = labels,
        restart = item.restart,
        pull = item.pull,
    )

# Lists of several layers concatenate, and two layers may well want the same network.
def distinct(names):
    return {name: True for name in names}.keys()

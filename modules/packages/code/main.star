load("@stock//lib/lists.star", "distinct")
load("@stock//lib/systems.star", "base_system")
load("checks.star", "check_candidates", "check_repository")
load("names.star", "find_name")

PINS = "/etc/apt/preferences.d/suil"
PLUGIN = "python3-dnf-plugin-versionlock"

# The plugin versionlock of dnf reads the first file. Nodes without the plugin do not have it. dnf5 reads the second
# one, and keeps no comments there, so the entries of suil have a field for it.
DNF_FILES = "old=/etc/dnf/plugins/versionlock.list new=/etc/dnf/versionlock.toml\n"

DNF5_ENTRY = """
[[packages]]
name = "%s"
comment = "suil"
[[packages.conditions]]
key = "evr"
comparator = "="
value = "%s\""""

def resources(config):
    is_debian = config.suil.family == "debian"
    versions = {find_name(config, name): config.versions[name] for name in config.versions}
    earlier = list(config.versions) + ([PLUGIN] if needs_plugin(config) else [])
    return [
        [add_repository(repo) for repo in config.repositories],
        # These keep the versions between two runs, and come first because they would also block a new version. On
        # Alpine, apk itself keeps a version that it was asked for. On openSUSE and Arch, the next run restores it.
        pin_versions(versions) if is_debian else None,
        lock_versions(config, versions) if config.suil.family == "redhat" else None,
        [package(name, version = versions[name]) for name in versions],
        [install_package(config, name) for name in distinct(config.install) if name not in earlier],
        [package(find_name(config, name), ensure = "absent") for name in distinct(config.remove)],
        [check_repository(repo) for repo in config.repositories if is_debian],
        check_candidates(versions, PINS) if versions and is_debian else None,
    ]

def add_repository(repo):
    if repo.absent:
        return repository(repo.name, ensure = "absent")
    return repository(repo.name, uris = repo.uris, suites = repo.suites, components = repo.components,
                      key = repo.key, fingerprint = repo.fingerprint, key_name = repo.key_name)

def install_package(config, name):
    own = find_name(config, name)
    return package(own, instead = ["curl"] if (name, own) == ("curl", "curl-minimal") else None)

def pin_versions(versions):
    pins = ["Package: %s\nPin: version %s\nPin-Priority: 1000\n" % pair for pair in versions.items()]
    return file(PINS, content = "\n".join(pins)) if pins else file(PINS, ensure = "absent")

# Fedora has dnf5, which needs no plugin.
def needs_plugin(config):
    return bool(config.versions) and base_system(config) in ["el", "amzn"]

def lock_versions(config, versions):
    plugins = [package(PLUGIN)] if needs_plugin(config) else []
    return [plugins, write_locks(versions, plugins)]

def write_locks(versions, needs):
    lines = ["# BEGIN suil"] + ["%s-%s" % pair for pair in versions.items()] + ["# END suil"] if versions else []
    exact = [(name, version) for name, version in versions.items() if "*" not in version]
    library = DNF_FILES + script("list-locks.sh", lines = "\n".join(lines))
    entries = "\n".join([DNF5_ENTRY % pair for pair in exact])
    shown = "\n".join(['name = "%s"\nvalue = "%s"' % pair for pair in exact])
    return command(
        "hold versions in dnf",
        run = library + script("write-locks.sh", entries = entries),
        only_if = library + script("has-other-locks.sh", shown = shown),
        undo = "true",
        needs = needs,
    )

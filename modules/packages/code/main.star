load("@stock//packages/code/apt_sources.star", "other_entries", "other_keys")

# Package names for every release of a family. `names` in the data takes precedence.
FAMILY = {
    # Two packages provide `netcat`, so apt installs neither.
    "debian": {"netcat": "netcat-openbsd"},
    "redhat": {
        "bind9-dnsutils": "bind-utils",
        "dnsutils": "bind-utils",
        "netcat": "nmap-ncat",
        "netcat-openbsd": "nmap-ncat",
        "openssh-client": "openssh-clients",
        "procps": "procps-ng",
        "vim": "vim-enhanced",
        "xz-utils": "xz",
    },
    "suse": {
        "bind9-dnsutils": "bind-utils",
        "dnsutils": "bind-utils",
        "netcat": "netcat-openbsd",
        "openssh-client": "openssh-clients",
        "xz-utils": "xz",
    },
    "alpine": {
        "bind9-dnsutils": "bind-tools",
        "dnsutils": "bind-tools",
        "netcat": "netcat-openbsd",
        "procps": "procps-ng",
        "xz-utils": "xz",
    },
    "arch": {
        "bind9-dnsutils": "bind",
        "dnsutils": "bind",
        "netcat": "openbsd-netcat",
        "netcat-openbsd": "openbsd-netcat",
        "openssh-client": "openssh",
        "openssh-server": "openssh",
        "procps": "procps-ng",
        "xz-utils": "xz",
    },
}

def resources(config):
    family = FAMILY.get(config.suil.family, {})

    def named(name):
        return config.names.get(name, family.get(name, name))

    versions = {named(name): config.versions[name] for name in config.versions}
    wanted = held(config.suil.family, versions) + [package(name, version = versions[name]) for name in versions]
    wanted += [package(named(name), instead = ["curl"] if (name, named(name)) == ("curl", "curl-minimal") else None) for name in distinct(config.install) if name not in config.versions]
    wanted += [package(named(name), ensure = "absent") for name in distinct(config.remove)]
    readings = [read_others(repo) for repo in config.repositories] if config.suil.family == "debian" else []
    readings += [read_candidates(versions)] if versions and config.suil.family == "debian" else []
    return [source(repo) for repo in config.repositories] + wanted + readings

# A pin of others may win. The next upgrade would then change the version.
def read_candidates(versions):
    return in_force(
        "versions that apt keeps",
        read = render("read-candidates.sh"),
        values = versions,
        help = "remove the other pin, or change the data",
        needs = ["file /etc/apt/preferences.d/suil"] + ["package " + name for name in versions],
    )

def read_others(repo):
    if repo.absent:
        return other_entries(repo.name, repo.uris)
    return other_keys(repo.name, repo.uris, repo.suites) if repo.key and repo.suites else None

# Keeps the versions between two runs. This comes before the packages, because it would also block a new version. On Alpine,
# apk itself keeps a version that it was asked for. On openSUSE and Arch, the next run restores the version.
def held(family, versions):
    if family == "debian":
        pins = ["Package: %s\nPin: version %s\nPin-Priority: 1000\n" % (name, versions[name]) for name in versions]
        if not pins:
            return [file("/etc/apt/preferences.d/suil", ensure = "absent")]
        return [file("/etc/apt/preferences.d/suil", content = "\n".join(pins))]
    if family == "redhat":
        lines = marked(["%s-%s" % (name, versions[name]) for name in versions])
        exact = [name for name in versions if "*" not in versions[name]]
        shown = "\n".join(['name = "%s"\nvalue = "%s"' % (name, versions[name]) for name in exact])
        entries = "\n".join([DNF5 % (name, versions[name]) for name in exact])
        script = lambda text: text.replace("LINES", lines).replace("SHOWN", shown).replace("ENTRIES", entries)
        return [command("hold versions in dnf", run = script(BLOCKS + LOCK), only_if = script(BLOCKS + UNLOCKED), undo = "true")]
    return []

# The plugin versionlock of dnf reads the first file. Nodes without the plugin do not have it. dnf5 reads the second one, and
# keeps no comments there, so the entries of suil have a field for it.
BLOCKS = """old=/etc/dnf/plugins/versionlock.list new=/etc/dnf/versionlock.toml
blocks() {
    [ ! -f "$new" ] || awk -v own="$1" '
        function finish() { if ((index(text, "comment = \\"suil\\"") > 0) == own) printf "%s", text; text = "" }
        /^\\[\\[packages\\]\\]/ { finish() }
        { text = text $0 "\\n" }
        END { finish() }' "$new"
}
"""

UNLOCKED = """{ [ -f "$old" ] && [ "$(sed -n '/^# BEGIN suil$/,/^# END suil$/p' "$old")" != 'LINES' ]; } ||
{ command -v dnf5 >/dev/null && [ "$(blocks 1 | grep '^name = \\|^value = ')" != 'SHOWN' ]; }"""

LOCK = """keep_for_undo "$old" "$new"
if [ -f "$old" ]; then
    others=$(sed '/^# BEGIN suil$/,/^# END suil$/d' "$old") && printf '%s\\n' "$others" 'LINES' >"$old"
fi
if command -v dnf5 >/dev/null; then
    others=$(blocks 0)
    printf '%s\\n' "${others:-version = \\"1.0\\"}" 'ENTRIES' >"$new"
fi"""

DNF5 = """
[[packages]]
name = "%s"
comment = "suil"
[[packages.conditions]]
key = "evr"
comparator = "="
value = "%s\""""

def marked(lines):
    return "\n".join(["# BEGIN suil"] + lines + ["# END suil"]) if lines else ""

def source(repo):
    if repo.absent:
        return repository(repo.name, ensure = "absent")
    return repository(
        repo.name,
        uris = repo.uris,
        suites = repo.suites,
        components = repo.components,
        key = repo.key,
        fingerprint = repo.fingerprint,
        key_name = repo.key_name,
    )

# Lists of several layers concatenate, and two layers may well want the same package.
def distinct(names):
    return {name: True for name in names}.keys()

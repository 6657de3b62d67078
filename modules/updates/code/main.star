load("@stock//packages/code/script.star", "assign")
load("@stock//packages/code/systems.star", "base_system", "for_system")

# The packages of a relative have the origins of its base.
CODE_NAMES = {"debian 11": "bullseye", "debian 12": "bookworm", "debian 13": "trixie", "ubuntu 20": "focal", "ubuntu 22": "jammy", "ubuntu 24": "noble", "ubuntu 26": "resolute"}

NAME_CHARS = "abcdefghijklmnopqrstuvwxyz0123456789.+-"

OWN_SETTINGS = "/etc/apt/apt.conf.d/52suil-unattended-upgrades"

# Ubuntu's package knows its origins by another list. Its fixes may need a new package of the release itself.
def origins(config):
    is_base = config.suil.id in ("debian", "ubuntu")
    name = "${distro_codename}" if is_base else for_system(config, "updates", CODE_NAMES)
    if base_system(config) == "debian":
        pattern = "origin=Debian,codename=%s"
        security = [pattern % name + "-security,label=Debian-Security"]
        return "Origins-Pattern", security, [pattern % name + "-updates"] + ([] if is_base else [pattern % name])
    id = "${distro_id}" if is_base else "Ubuntu"
    forms = ["%s:%s", "%s:%s-security", "%sESMApps:%s-apps-security", "%sESM:%s-infra-security"]
    return "Allowed-Origins", [form % (id, name) for form in forms], ["%s:%s-updates" % (id, name)]

# A drop-in adds its time to that of the package, unless an empty one comes first.
TIMER = """\
# Written by suil.
[Timer]
OnCalendar=
OnCalendar=*-*-* %s
RandomizedDelaySec=0
"""

# systemd makes up for a time of today that is earlier than now. The stamp tells it that today is done.
STOP_TIMER = """\
keep_for_undo {0}.timer
systemctl stop {0}.timer
mkdir -p /var/lib/systemd/timers
touch /var/lib/systemd/timers/stamp-{0}.timer"""

def resources(config):
    family = config.suil.family
    if family not in FAMILIES:
        fail("updates: not supported on family `%s`, expected one of %s" % (family, ", ".join(FAMILIES)))
    return FAMILIES[family](config)

def debian(config):
    periodic = file("/etc/apt/apt.conf.d/20auto-upgrades", content = render("20auto-upgrades.j2", config))
    if not config.enabled:
        return [periodic, in_apt({"APT::Periodic::Unattended-Upgrade": "0"}, [periodic])]
    key, security, others = origins(config)

    # The list of a relative's own package has the wrong names.
    added = others + ([] if config.suil.id in ("debian", "ubuntu") else security)
    patterns = [as_pattern(name) for name in config.exclude]
    conf = file(
        OWN_SETTINGS,
        content = render("52suil-unattended-upgrades.j2", config, patterns = patterns, key = key, security = security, added = added),
        validate = "apt-config -c %s dump",
    )
    lists = service("apt-daily.timer", masked = False, enabled = True, running = True)
    values = {
        "APT::Periodic::Enable": "1",
        "APT::Periodic::Update-Package-Lists": "1",
        "APT::Periodic::Unattended-Upgrade": "1",
        "Unattended-Upgrade::Automatic-Reboot": "false" if config.reboot == "no" else "true",
    }
    values |= {} if config.reboot == "no" else {"Unattended-Upgrade::Automatic-Reboot-Time": config.reboot}
    checks = [in_apt(values, [periodic, conf]), check_patterns(patterns, conf), keep_restarts(conf)]
    return [package("unattended-upgrades"), periodic, conf, lists] + at_time("apt-daily-upgrade", config.at) + checks

# A plus sign in a name, as in `g++` and `dvd+rw-tools`, would repeat the letter before it.
def as_pattern(name):
    letters = name.removeprefix("^").removesuffix("$").replace(".*", "")
    is_plain = ".+" not in letters and letters.strip(NAME_CHARS) == ""
    return name.replace("+", "\\+") if is_plain else name

# With one pattern that Python refuses, unattended-upgrades installs nothing. If the run brings Python, it is asked afterwards.
def check_patterns(exclude, conf):
    patterns = [quote.shell(text) for text in exclude if [char for char in "*+?()[{\\".elems() if char in text]]
    return in_force(
        "patterns in `updates.exclude`",
        read = "set -- %s\n%s" % (" ".join(patterns), render("read-patterns.sh")),
        blocks = [conf],
        help = "write `.*` for any text, and `\\+` for a plus sign",
    ) if patterns else None

FIND_RESTARTS = """[ ! -e "$own" ] || exit 0
apt-config shell on Unattended-Upgrade::Automatic-Reboot/b | sed -n "s/^on='true'$/the default would end the restarts after updates/p"
"""

# The file of suil wins, also with a default.
def keep_restarts(conf):
    return in_force(
        "restarts after updates before suil",
        read = assign(own = OWN_SETTINGS) + FIND_RESTARTS,
        blocks = [conf],
        help = "set `updates.reboot` to a time of day, or to `no`",
    ) if not is_given("reboot") else None

def in_apt(values, needs):
    return in_force(
        "settings of apt",
        read = render("read-apt.sh"),
        values = values,
        help = "remove the other setting, or change the data",
        needs = needs,
    )

def redhat(config):
    # The repositories of Amazon Linux are fixed to the release of its image.
    for_system(config, "updates", {"el": True, "fedora": True})
    if not config.enabled:
        return [service("dnf-automatic.timer", enabled = False, running = False)]
    conf = file("/etc/dnf/automatic.conf", content = render("automatic.conf.j2", config, exclude = [as_glob(name) for name in config.exclude]))
    if config.reboot == "no":
        tools = []
        restart = unit("dnf-automatic.service.d/suil.conf", ensure = "absent")
    else:
        tools = [package("yum-utils")]
        restart = unit("dnf-automatic.service.d/suil.conf", content = render("restart.conf.j2", config))
    return [package("dnf-automatic")] + tools + [conf, restart] + at_time("dnf-automatic", config.at)

def suse(config):
    if config.exclude:
        fail("updates: `exclude` does not work on family `suse`: lock the packages there with `zypper addlock`")
    return [timer(
        "suil-updates",
        command = render("zypper.sh.j2", config),
        description = "Installation of updates",
        on_calendar = "*-*-* " + time(config.at),
        persistent = True,
        ensure = "present" if config.enabled else "absent",
    )]

FAMILIES = {"debian": debian, "redhat": redhat, "suse": suse}

def time(at):
    return at if len(at) == 5 else "0" + at

# Makes a timer of a package run at this time alone.
def at_time(name, at):
    drop_in = "%s.timer.d/suil.conf" % name
    content = TIMER % time(at)
    stop = command(
        "systemctl stop %s.timer to reschedule it" % name,
        run = STOP_TIMER.format(name),
        undo = "true",
        unless = "grep -qxF 'OnCalendar=*-*-* %s' /etc/systemd/system/%s" % (time(at), drop_in),
    )
    conf = unit(drop_in, content = content)
    return [stop, conf, service(name + ".timer", masked = False, enabled = True, running = True, restart_on = [conf])]

# apt takes a regular expression for the beginning of a name, dnf a pattern for the whole.
def as_glob(name):
    plain = name.removeprefix("^").removesuffix("$").replace(".*", "*").replace("\\.", ".").replace("\\+", "+")
    for char in "()[]{}|?\\^$".elems():
        if char in plain:
            fail("updates: `exclude` has `%s`, expected the beginning of a name on this system" % name)
    return plain if name.endswith("$") else plain.removesuffix("*") + "*"

load("@stock//packages/code/systems.star", "base_system", "is_release")

# The values of the kernel, by rule. The numbers are those of the CIS benchmark for Debian 12, version 1.1.0.
KERNEL = {
    "aslr": {"kernel.randomize_va_space": "2"},
    "ptrace": {"kernel.yama.ptrace_scope": "1"},
    "core-dumps": {"fs.suid_dumpable": "0"},
    "redirects": {
        "net.ipv4.conf.all.accept_redirects": "0",
        "net.ipv4.conf.all.secure_redirects": "0",
        "net.ipv4.conf.all.send_redirects": "0",
        "net.ipv4.conf.default.accept_redirects": "0",
        "net.ipv4.conf.default.secure_redirects": "0",
        "net.ipv4.conf.default.send_redirects": "0",
    },
    "redirects-ipv6": {
        "net.ipv6.conf.all.accept_redirects": "0",
        "net.ipv6.conf.default.accept_redirects": "0",
    },
    "icmp": {
        "net.ipv4.icmp_echo_ignore_broadcasts": "1",
        "net.ipv4.icmp_ignore_bogus_error_responses": "1",
    },
    "source-routes": {
        "net.ipv4.conf.all.accept_source_route": "0",
        "net.ipv4.conf.default.accept_source_route": "0",
    },
    "martians": {
        "net.ipv4.conf.all.log_martians": "1",
        "net.ipv4.conf.default.log_martians": "1",
    },
    "syn-cookies": {"net.ipv4.tcp_syncookies": "1"},
    "forwarding": {"net.ipv4.ip_forward": "0"},
    "reverse-path": {
        "net.ipv4.conf.all.rp_filter": "1",
        "net.ipv4.conf.default.rp_filter": "1",
    },
}

# Each rule with its numbers.
BASE = {
    "filesystems": "1.1.1",
    "aslr": "1.5.1",
    "ptrace": "1.5.2",
    "core-dumps": "1.5.3",
    "old-clients": "2.2",
    "redirects": "3.3.2, 3.3.5, 3.3.6",
    "redirects-ipv6": "3.3.5",
    "icmp": "3.3.3, 3.3.4",
    "source-routes": "3.3.8",
    "martians": "3.3.9",
    "syn-cookies": "3.3.10",
    "password-age": "5.4.1.1",
    "umask": "5.4.3.3",
    "account-files": "7.1.1 to 7.1.8",
    "empty-passwords": "7.2.2",
    "root-accounts": "5.4.2.1",
}

STRICT = {
    "protocols": "3.2",
    "forwarding": "3.3.1",
    "reverse-path": "3.3.7",
    "cron-files": "2.4.1.2 to 2.4.1.7",
}

PROTOCOLS = ["dccp", "rds", "sctp", "tipc"]

OLD_CLIENTS = {
    "debian": ["nis", "rsh-client", "talk", "telnet", "inetutils-telnet"],
    "redhat": ["rsh", "talk", "telnet", "ypbind"],
    "suse": ["rsh", "talk", "telnet", "ypbind"],
    "arch": ["inetutils"],
    "alpine": [],
}

# The owner's group and the mode of the password hashes, as each system delivers them.
HASHES = {
    "debian": ("shadow", "0640"),
    "redhat": ("root", "0000"),
    "suse": ("shadow", "0640"),
    "arch": ("root", "0600"),
    "alpine": ("shadow", "0640"),
}

AUDIT_RULES = """\
# Written by suil.
-w /etc/passwd -p wa -k accounts
-w /etc/group -p wa -k accounts
-w /etc/shadow -p wa -k accounts
-w /etc/gshadow -p wa -k accounts
-w /etc/sudoers -p wa -k sudo
-w /etc/sudoers.d -p wa -k sudo
-w /etc/localtime -p wa -k clock
"""

def rules(config):
    known = BASE | STRICT
    for name in config.skip:
        if name not in known:
            fail("hardening: `%s` in `skip` is no rule, expected one of %s" % (name, ", ".join(sorted(known))))
    active = known if config.level == "strict" else BASE
    return [name for name in active if name not in config.skip]

# The kernel modules that a rule blocks.
def blocked(config, name):
    return {"filesystems": config.filesystems, "protocols": PROTOCOLS}.get(name, [])

def resources(config):
    if config.suil.family not in HASHES:
        fail("hardening: family `%s` is not supported, expected one of %s" % (config.suil.family, ", ".join(sorted(HASHES))))
    active = rules(config)
    parameters = {key: value for name in active for key, value in KERNEL.get(name, {}).items()}
    made = [sysctl(key, value = value) for key, value in parameters.items()]
    made += interfaces(config, active)
    made += modules([module for name in active for module in blocked(config, name)])
    parts = {
        "core-dumps": core_dumps,
        "old-clients": old_clients,
        "umask": umask,
        "password-age": password_age,
        "account-files": account_files,
        "cron-files": cron_files,
    }
    for name, part in parts.items():
        if name in active:
            made += part(config)
    return made + (audit(config) if config.audit else [])

# suil sets `all` and `default` by their own keys.
OTHER_KEYS = """grep -HnsE '^[[:blank:]]*-?(%s)[[:blank:]]*=[[:blank:]]*[^0[:blank:]]' /etc/sysctl.d/*.conf /run/sysctl.d/*.conf | grep -vE 'conf[./](all|default)[./]' || :"""

# The kernel accepts and sends redirects if the value of the interface allows it, whatever `all` is.
def interfaces(config, active):
    keys = [key.replace(".all.", ".*.") for name in ["redirects", "redirects-ipv6"] if name in active for key in KERNEL[name] if ".all." in key]
    path = "/etc/sysctl.d/90-suil-interfaces.conf"

    # Only systemd reads patterns.
    if not keys or config.suil.family == "alpine":
        return []
    paths = " ".join(["/proc/sys/" + key.replace(".", "/") for key in keys])
    return [
        file(path, content = "# Written by suil.\n" + "".join(["-%s = 0\n" % key for key in keys])),
        command(
            "refusal of redirects on each interface",
            run = 'grep -Hsvx 0 %s | tee "$undo_folder/values" | while IFS=: read -r path _; do echo 0 >"$path"; done' % paths,
            undo = 'while IFS=: read -r path value; do [ ! -e "$path" ] || echo "$value" >"$path"; done <"$undo_folder/values"',
            only_if = "grep -qsvx 0 " + paths,
        ),
        in_force(
            "redirects of single interfaces",
            read = OTHER_KEYS % "|".join([key.replace(".", "[./]").replace("*", "[^ =]+") for key in keys]),
            help = "remove these lines, or skip the rule. At a boot, the key of an interface wins against suil's pattern",
        ),
    ]

def modules(names):
    path = "/etc/modprobe.d/suil-hardening.conf"
    if not names:
        return [file(path, ensure = "absent")]
    lines = ["install %s /bin/false\nblacklist %s\n" % (name, name) for name in names]
    return [directory("/etc/modprobe.d"), file(path, content = "# Written by suil.\n" + "".join(lines))]

# apport sets the value to 2 at each boot, after the files of sysctl (apport, `start_apport` in data/apport).
AFTER_APPORT = """\
# Written by suil.
[Service]
ExecStartPost=/bin/sh -c 'echo 0 >/proc/sys/fs/suid_dumpable'
"""

def core_dumps(config):
    # Alpine comes without PAM.
    if config.suil.family == "alpine":
        return []
    return [
        directory("/etc/security/limits.d"),
        file("/etc/security/limits.d/90-suil-hardening.conf", content = "# Written by suil.\n* hard core 0\n"),
        unit("apport.service.d/suil.conf", content = AFTER_APPORT) if base_system(config) == "ubuntu" else None,
    ]

def old_clients(config):
    names = OLD_CLIENTS[config.suil.family]
    return [package(name, ensure = "absent") for name in names]

def login_setting(config, key, value):
    # openSUSE reads its own file from /usr/etc, and lets files in this folder override it.
    if config.suil.family == "suse":
        folder = directory("/etc/login.defs.d")
        return [folder, setting("/etc/login.defs.d/70-suil.defs", key = key, value = value, separator = " ", create = True)]
    return [setting("/etc/login.defs", key = key, value = value, separator = " ", create = config.suil.family == "alpine")]

def umask(config):
    path = "/etc/profile.d/suil-umask.sh"
    made = login_setting(config, "UMASK", config.umask) + [file(path, content = "# Written by suil.\numask %s\n" % config.umask)]
    return made + ([] if is_given("umask") else [in_force(
        "umask before suil",
        read = "[ -e %s ] || grep -HnsE '^[[:blank:]]*UMASK[[:blank:]]+0?0[13-7][0-7]$' /etc/login.defs || :" % path,
        blocks = made,
        help = "the default 027 would allow more. Set `hardening.umask` to the value that you want",
    )])

# A cron job of root fails if root's password has expired, and a login of suil, too.
def password_age(config):
    days = config.password_days
    if not days:
        return []
    ages = "days=%d login=%s\n%s" % (days, quote.shell(config.suil.ssh_user), render("password-ages.sh"))
    tool = [package("shadow")] if config.suil.family == "alpine" else []
    change = command(
        "chage for existing users",
        run = ages + "limit_ages",
        undo = 'while IFS=: read -r name days; do chage -M "${days:--1}" -- "$name"; done <"$undo_folder/ages"',
        only_if = ages + "list_users | grep -q .",
        needs = tool,
        guards_access = True,
    )
    expiring = in_force(
        "passwords that expire",
        read = ages + "list_users | sed -n 's/ expired$//p'",
        warning = "`password_days` expires the passwords of these users at once, which also stops their commands over ssh",
    )
    return tool + [expiring, change] + login_setting(config, "PASS_MAX_DAYS", str(days))

def account_files(config):
    group, mode = HASHES[config.suil.family]
    names = ["/etc/shadow"] + (["/etc/gshadow"] if config.suil.family != "alpine" else [])
    files = [file(path, owner = "root", group = "root", mode = "0644") for path in ["/etc/passwd", "/etc/group"]]
    files += [file(path, owner = "root", group = group, mode = mode) for path in names]
    open_copies = "find /etc -maxdepth 1 '(' -name 'passwd-' -o -name 'group-' ')' -perm -020 -o -maxdepth 1 -name '*shadow-' -perm -004"
    return files + [command(
        "chmod of the copies of account files",
        run = "chmod go-w /etc/passwd- /etc/group- || true\nchmod o= /etc/shadow- /etc/gshadow- || true",
        only_if = "%s 2>/dev/null | grep -q ." % open_copies,
    )]

def cron_files(config):
    folders = ["/etc/cron.hourly", "/etc/cron.daily", "/etc/cron.weekly", "/etc/cron.monthly", "/etc/cron.d"]
    if config.suil.family == "alpine":
        return [directory("/etc/crontabs", owner = "root", mode = "0700")]
    tabs = [file("/etc/crontab", owner = "root", group = "root", mode = "0600")]
    return tabs + [directory(path, owner = "root", group = "root", mode = "0700") for path in folders]

def audit(config):
    server = package("auditd" if config.suil.family == "debian" else "audit")

    # audit 4 has augenrules in a package of its own (audit-userspace, audit.spec), which the images of AlmaLinux 10.1 lack.
    packages = [server] + ([package("audit-rules")] if is_release(config, "el 10") else [])
    folder = directory("/etc/audit/rules.d", needs = packages)
    own = file("/etc/audit/rules.d/50-suil.rules", content = AUDIT_RULES, mode = "0640")
    daemon = service("auditd", enabled = True, running = True)
    return packages + [folder, own, daemon, command("augenrules", run = "augenrules --load", undo = "augenrules --load", triggered_by = [own], needs = [daemon])]

# Each problem begins with the name of its rule, and ends with the numbers of the benchmark.
def check(config, facts):
    problems = []
    for name in rules(config):
        found = []
        for key, value in KERNEL.get(name, {}).items():
            now = facts.kernel.get(key, value)
            if now != value:
                found.append("%s is %s, expected %s" % (key, now, value))
        found += ["%s is loaded until the next boot" % module for module in blocked(config, name) if module in facts.loaded]
        if name == "empty-passwords":
            found += ["%s has an empty password" % user for user in facts.empty_passwords]
        elif name == "root-accounts":
            found += ["%s has the number 0, as root" % user for user in facts.root_accounts]
        problems += ["%s: %s (%s)" % (name, words, BASE.get(name) or STRICT[name]) for words in found]
    return problems

load("@stock//packages/code/script.star", "assign")
load("@stock//services/code/addresses.star", "wait_for_addresses")

CONF = "/etc/ssh/sshd_config"
DROP_IN = "/etc/ssh/sshd_config.d/00-suil.conf"

# Options with their own field. suil checks those, so that it does not lock itself out.
FIELDS = {
    "allowgroups": "allow_groups",
    "allowusers": "allow_users",
    "passwordauthentication": "password_login",
    "permitrootlogin": "root_login",
    "port": "port",
}

# For these options sshd uses every line of every file, not only the first.
ADDED_UP = [
    "AcceptEnv",
    "AllowGroups",
    "AllowUsers",
    "DenyGroups",
    "DenyUsers",
    "HostCertificate",
    "HostKey",
    "ListenAddress",
    "Port",
]

MARKER = "suil ssh"

# The service starts again with its socket: one that runs would keep the socket from starting.
RESTART_SOCKET = """\
systemctl daemon-reload
systemctl stop ssh.service
systemctl reset-failed ssh.service ssh.socket || true
systemctl restart ssh.socket
systemctl start ssh.service"""

# If systemd listens for sshd, a reload kills sshd.
RELOAD_ON_DEBIAN = "if systemctl is-active -q ssh.socket; then systemctl restart ssh; else systemctl reload ssh; fi"

# Succeeds if the node has no file of suil yet, and sshd would have the same settings with it. The new lines come first, as
# they will in sshd_config.
SAME = """\
[ ! -e %s ] && now=$(sshd -T | sort -u) && [ -n "$now" ] && new=$({
    cat <<'END_OF_SUIL'
%sEND_OF_SUIL
    cat %s
} | sshd -T -f /dev/stdin | sort -u) && [ "$now" = "$new" ]"""

def resources(config):
    family = config.suil.family
    server = package("openssh-server" if family in ("debian", "redhat") else "openssh")
    unit = "ssh" if family == "debian" else "sshd"
    pairs = options(config)
    names = [name.lower() for name, _ in pairs]

    # A second definition of a subsystem is an error, so the other one goes first. A list of users goes last: without
    # any, everybody may log in.
    systems = [pair for pair in pairs if pair[0].lower() == "subsystem" and pair[1]]
    if config.drop_in:
        named = ["Subsystem " + value.split()[0] for _, value in systems]
        before = without_others(config, named, server)
        own = drop_in(text(pairs) + match_blocks(config), before, family)
    else:
        own = [subsystem(value) for _, value in systems]
        own += top_block([pair for pair in pairs if pair not in systems], match_blocks(config))
    after = without_others(config, [name for name in ADDED_UP if name.lower() in names], server)
    if config.drop_in:
        after += without_earlier(config, names, server)
    files = own + after
    socket = [listening(config, pairs, after)] if family == "debian" and config.drop_in else []
    ports = [selinux_port(str(port), type = "ssh_port_t") for port in {port: True for port in config.port} if port != 22]

    # sshd still follows a file of others after it is gone.
    others = ["file /etc/ssh/sshd_config.d/*"] if config.drop_in else []
    running = service(unit, enabled = True, running = True, reload_on = ports + files + others)
    hosts = [value.rpartition(":")[0] if value.count(":") == 1 or "]:" in value else value for name, value in pairs if name.lower() == "listenaddress"]
    order = wait_for_addresses(unit, hosts) if family != "alpine" else None
    return [server] + ports + files + socket + [order, running] + open_ports(config, names, ports + files + socket + [running]) + [exceptions(config, pairs), closed_logins(config, files), closed_root(config, files)]

FIND_CLOSED_ROOT = """[ ! -e "$own" ] && ! grep -qs "^# BEGIN $marker" "$conf" || exit 0
sshd -T 2>/dev/null | sed -nE 's/^permitrootlogin (no|forced-commands-only)$/the default would let root log in with a key, but sshd has PermitRootLogin \\1/p'"""

# The file of suil wins, also with a default.
def closed_root(config, blocks):
    return in_force(
        "login of root before suil",
        read = assign(own = DROP_IN, marker = MARKER, conf = CONF) + FIND_CLOSED_ROOT,
        blocks = blocks,
        help = "set `ssh.root_login` to the value that you want",
    ) if not is_given("root_login") else None

# A `Match` block of others wins against the data. People may depend on it for their login, so suil leaves it and fails.
def exceptions(config, pairs):
    rows = [("-", name, value) for name, value in pairs if name.lower() != "subsystem"]
    rows += [(condition, name, "") for condition, options in config.match.items() for name in options]
    rows += [("all", name, "") for name, _ in list_repeated(pairs)] if config.match and not config.drop_in else []
    tidy = lambda text: " ".join(text.replace('"', "").split())
    wanted = "\n".join(["\t".join([tidy(condition), name.lower(), tidy(value)]) for condition, name, value in rows])
    return in_force(
        "exceptions in the files of sshd",
        read = define_list_lines(config) + assign(wanted = wanted) + render("read-exceptions.sh"),
        help = "remove these lines, and reload sshd. To keep an exception, put its condition and option into `ssh.match`",
    )

# A user must pass all lists, also those of another name than that in the data.
def closed_logins(config, needs):
    users = [user.rsplit("@", 1)[0] for user in config.allow_users]
    return in_force(
        "logins that the data allows",
        read = define_list_lines(config) + assign(users = " ".join(users), groups = " ".join(config.allow_groups)) + render("read-lists.sh"),
        help = "change that line and reload sshd, or change the groups of the user",
        needs = needs,
    ) if users or config.allow_groups else None

def define_list_lines(config):
    return assign(own = DROP_IN, marker = "" if config.drop_in else MARKER) + render("list-lines.sh")

# An address of `ListenAddress` may have a port of its own, which takes the place of the others.
def open_ports(config, names, needs):
    if not config.port or "listenaddress" in names:
        return []
    return [in_force(
        "ports of sshd",
        read = assign(ports = " ".join([str(port) for port in config.port])) + render("read-ports.sh"),
        help = "the log of sshd has the reason. Remove it and restart sshd, or change `ssh.port`",
        needs = needs,
    )]

# sshd uses the first value that it reads, and the Include line is at the top. So suil's file overrides everything below
# it, and options that it does not name keep their values.
def drop_in(content, before, family):
    rules = file(
        DROP_IN,
        content = "# Written by suil.\n" + content,
        mode = "0600",
        validate = "sshd -t -f %s",
        unchanged_if = SAME % (DROP_IN, content, CONF),
    )
    if family == "suse":
        # The file may be missing. Then sshd reads its own in /usr/etc, which has the line.
        include = command(
            "Include line of sshd_config",
            run = "keep_for_undo %s\nsed -i '1i Include /etc/ssh/sshd_config.d/*.conf' %s" % (CONF, CONF),
            only_if = "[ -f %s ] && ! grep -q '^Include  */etc/ssh/sshd_config\\.d/' %s" % (CONF, CONF),
            guards_access = True,
            undo = "systemctl reload sshd",
        )
    else:
        include = line(
            CONF,
            line = "Include /etc/ssh/sshd_config.d/*.conf",
            match = "^Include\\s+/etc/ssh/sshd_config\\.d/\\*\\.conf\\s*$",
            at = "start",
            validate = "sshd -t -f %s",
        )
    folder = directory("/etc/ssh/sshd_config.d")

    # A planned edit fails if a command has changed the file since the plan.
    return [folder, include] + before + [rules] if before else [folder, rules, include]

# Replaces the line where it is. It is never in a Match block.
def subsystem(value):
    return line(
        CONF,
        line = "Subsystem " + value,
        match = "^\\s*Subsystem\\s+%s\\s" % value.split()[0],
        at = "start",
        validate = "sshd -t -f %s",
    )

# A line at the start of the file takes precedence, too, and cannot be in a Match block.
def top_block(pairs, matches):
    # The lines after `Match all` apply to all users again. At a login they would win against those before the first `Match`.
    content = text(pairs) + (matches + "Match all\n" + text(list_repeated(pairs)) if matches else "")
    return [block(CONF, marker = MARKER, content = content, at = "start", validate = "sshd -t -f %s")]

def list_repeated(pairs):
    return [pair for pair in pairs if pair[0].lower() not in [name.lower() for name in ADDED_UP + ["Subsystem"]]]

def text(pairs):
    return "".join(["%s %s\n" % pair for pair in pairs])

# sshd takes the first value of all other options. Lines above the Include, and files that sort before suil's own, would win.
def without_earlier(config, names, server):
    added_up = [name.lower() for name in ADDED_UP] + ["subsystem"]
    first = [name for name in names if name not in added_up]
    return without_others(config, first, server, earlier = True)

# Removes the lines of these options from all other files, or with `earlier` from those that sshd reads before suil's own.
def without_others(config, names, server, earlier = False):
    if not names:
        return []
    ports = [str(port) for port in config.port] if "Port" in names and "ListenAddress" not in names else []
    script = lambda test: render(
        "other_lines.sh.j2",
        config,
        names = [name.lower() for name in names],
        ports = ports,
        list_lines = define_list_lines(config),
        own_file = DROP_IN,
        earlier = earlier,
        test = test,
    )
    return [command(
        "removal of earlier values from other files of sshd" if earlier else "removal of %s from other files of sshd" % ", ".join(names),
        run = script(False),
        unless = script(True),
        needs = [server],
        guards_access = True,
        undo = {"alpine": "rc-service sshd reload", "debian": RELOAD_ON_DEBIAN}.get(config.suil.family, "systemctl reload sshd"),
    )]

# For nodes on which systemd listens in place of sshd, as on Ubuntu.
def listening(config, pairs, needs):
    listen = [pair for pair in pairs if pair[0].lower() in ("port", "listenaddress", "addressfamily")]
    script = lambda test: render(
        "socket.sh.j2",
        config,
        own_file = DROP_IN,
        listen = text(listen).strip(),
        restart = RESTART_SOCKET,
        test = test,
    )
    return command(
        "restart of ssh.socket with the ports of sshd",
        run = script(False),
        only_if = script(True),
        needs = needs,
        guards_access = True,
        undo = RESTART_SOCKET,
    )

def options(config):
    for name, value in config.options.items():
        if name.lower() in FIELDS:
            fail("ssh: `%s` is in `options`, expected it in the field `%s`" % (name, FIELDS[name.lower()]))
        check_option("options", name, value)
    pairs = [("Port", str(port)) for port in config.port]
    pairs.append(("PermitRootLogin", root_login(config)))
    pairs.append(("PasswordAuthentication", "yes" if config.password_login else "no"))
    pairs += keyboard(config.options, config.password_login)
    if config.allow_users:
        pairs.append(("AllowUsers", " ".join(with_own(config.allow_users, config.suil.ssh_user))))
    if config.allow_groups:
        pairs.append(("AllowGroups", " ".join(config.allow_groups)))
    return pairs + [(name, config.options[name].strip()) for name in sorted(config.options)]

def check_option(field, name, value):
    if name.lower().split()[:1] == ["match"]:
        fail("ssh: `%s` is in `%s`, expected it in the field `match`, as `match: {Group sftponly: {X11Forwarding: no}}`" % (name, field))
    if len((name + " " + value.strip()).splitlines()) > 1:
        fail("ssh: `%s` in `%s` has several lines, expected one" % (name, field))

# Options for some users only. They come after all others, because a Match block ends only at the next one.
def match_blocks(config):
    out = ""
    for condition, options in config.match.items():
        check_option("match", condition, "")
        out += "Match %s\n" % condition
        for name in sorted(options):
            check_option("match", name, options[name])
            out += "    %s %s\n" % (name, options[name].strip())
        for name, value in keyboard(options, True)[:1]:
            out += "    %s %s\n" % (name, value)
    return out

# sshd asks for a second factor in the same way as for a password, and PAM accepts the password there, too. The second name
# is that of OpenSSH before 8.7.
def keyboard(options, password_login):
    names = ("KbdInteractiveAuthentication", "ChallengeResponseAuthentication")
    given = [name.lower() for name in options]
    if [name for name in names if name.lower() in given]:
        return []
    for name, value in options.items():
        if name.lower() == "authenticationmethods" and "keyboard-interactive" in value:
            # Debian's sshd_config forbids it.
            return [(name, "yes") for name in names]
    return [] if password_login else [(name, "no") for name in names]

# suil always keeps its own login user in the list. A bare name would cancel the limit of `NAME@ADDRESS`.
def with_own(users, own):
    if not own:
        fail("ssh: `allow_users` could shut suil out: name the user it logs in as in `deployment.ssh_user`")
    return users if own in [user.rsplit("@", 1)[0] for user in users] + list(users) else users + [own]

def root_login(config):
    if config.suil.ssh_user == "root" and config.root_login in ("no", "forced-commands-only"):
        fail("ssh: `root_login: %s` would shut suil out, which logs in as root: set `deployment.ssh_user` first, then run once with `--user root`" % config.root_login)
    return config.root_login

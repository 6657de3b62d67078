load("@stock//packages/code/script.star", "assign")
load("@stock//packages/code/systems.star", "is_release")

# Jails name their ports, such as `ssh`. Without /etc/services of netbase, nftables refuses the rule: a ban has no effect.
FAMILIES = {"debian": ["netbase", "python3-systemd"], "redhat": [], "suse": []}

def resources(config):
    family = config.suil.family
    if family not in FAMILIES:
        fail("fail2ban: not supported on family `%s`, expected one of %s" % (family, ", ".join(sorted(FAMILIES))))
    for name, options in config.jails.items():
        for text in [name] + options.keys() + options.values():
            if len(text.strip().splitlines()) > 1:
                fail("fail2ban: jail `%s` has a value of several lines, expected one" % name)

    # Bans go through nftables. Where that is missing, fail2ban reports bans that have no effect.
    # On RHEL, the package `fail2ban` brings firewalld, which closes all other ports at the next boot.
    packages = [package(name) for name in ["nftables", "fail2ban-server" if family == "redhat" else "fail2ban"] + FAMILIES[family]]

    # On Ubuntu 24.04, jail.d/defaults-debian.conf makes all jails read the journal, also those of programs that log to files.
    resets_backend = is_release(config, "ubuntu 24")

    # Postfix of Debian 12 and Ubuntu logs under the unit of its instance, which the filter does not name (fail2ban#3692).
    postfix_jails = ["postfix", "postfix-rbl", "postfix-sasl"] if family == "debian" else []
    content = render("suil.local.j2", config, ports = other_ssh_ports(config), resets_backend = resets_backend, postfix_jails = postfix_jails)
    conf = file("/etc/fail2ban/jail.d/suil.local", content = content)
    usual = {"maxretry": str(config.retries), "findtime": config.within, "bantime": config.ban, "enabled": "true", "backend": "auto for a log file"}
    usual |= {"ignoreip": " ".join(["127.0.0.1/8", "::1"] + list(config.ignore))} if config.ignore else {}
    return packages + [
        conf,
        # A reload does not change the rules of a jail. The bans are restored from the database of fail2ban.
        service("fail2ban", enabled = True, running = True, restart_on = [conf], check = "fail2ban-client -t"),
        in_force(
            "jails of fail2ban",
            read = render("read-jails.sh"),
            values = {"%s.%s" % (name, key): value.strip() for name, options in config.jails.items() for key, value in (usual | options).items()},
            repair = "fail2ban-client -t\nsystemctl restart fail2ban\ntimeout 30 sh -c 'until fail2ban-client ping; do sleep 1; done'\nsleep 1",
            undo = "true",
            help = "remove the other setting, or give the jail that option in the data",
            needs = [conf, "service fail2ban"],
        ) if config.jails else None,
        in_force(
            "addresses that fail2ban ignores",
            read = "kept=%s\n%s" % (quote.shell(usual["ignoreip"]), render("other-ignored.sh")),
            warning = "`fail2ban.ignore` replaces a list with further addresses, which can then be banned",
            help = "add them to `ignore`, or remove that line",
        ) if config.ignore else None,
    ] + other_defaults(config, conf)

# The defaults of the data count for all jails, and a shorter `bantime` ends bans at once.
def other_defaults(config, conf):
    wanted = "maxretry=%d findtime=%s bantime=%s banaction=nftables-multiport banaction_allports=nftables-allports" % (config.retries, config.within, config.ban)
    read = lambda own: assign(jails = " ".join(config.jails), own = own, wanted = wanted) + render("other-defaults.sh")
    return [
        in_force(
            "jails of fail2ban that the data does not name",
            read = read("0"),
            blocks = [conf],
            help = "copy these lines into the jail, or list the jail in `fail2ban.jails`",
        ),
        in_force(
            "earlier defaults of fail2ban",
            read = read("1"),
            warning = "the data replaces defaults of fail2ban; a shorter `bantime` ends older bans",
            help = "to keep them, set `retries`, `within` and `ban`, or the option in the jail",
        ),
    ]

def other_ssh_ports(config):
    ports = [config.suil.ssh_port] + list((module_config("ssh") or {}).get("port", []))
    return {port: True for port in ports if port != 22}.keys()

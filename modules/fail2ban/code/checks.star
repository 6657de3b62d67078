def check_data(config, families):
    if config.suil.family not in families:
        fail("fail2ban: not supported on family `%s`, expected one of %s" % (config.suil.family, ", ".join(families)))
    for name, options in config.jails.items():
        for text in [name] + options.keys() + options.values():
            if len(text.strip().splitlines()) > 1:
                fail("fail2ban: jail `%s` has a multi-line value, expected a single line" % name)

def check_jails(config, conf):
    usual = {"maxretry": str(config.retries), "findtime": config.within, "bantime": config.ban, "enabled": "true"}
    usual["backend"] = "auto for a log file"
    usual |= {"ignoreip": " ".join(["127.0.0.1/8", "::1"] + list(config.ignore))} if config.ignore else {}
    jails = {name: usual | options for name, options in config.jails.items()}
    return [
        in_force(
            "jails of fail2ban",
            read = script("read-jails.sh"),
            values = {"%s.%s" % (name, key): value.strip() for name in jails for key, value in jails[name].items()},
            repair = script("restart.sh"),
            undo = "true",
            help = "remove the conflicting setting, or set that option for the jail in `fail2ban.jails`",
            needs = [conf, "service fail2ban"],
        ) if jails else None,
        in_force(
            "addresses that fail2ban ignores",
            read = script("other-ignored.sh", kept = usual["ignoreip"]),
            warning = "these addresses are not in `fail2ban.ignore`, so fail2ban will be able to ban them",
            help = "add them to `ignore`, or remove that line",
        ) if config.ignore else None,
    ]

# The defaults of the data apply to all jails, and a shorter `bantime` ends bans at once.
def check_earlier_defaults(config, conf):
    wanted = "maxretry=%d findtime=%s bantime=%s " % (config.retries, config.within, config.ban)
    wanted += "banaction=nftables-multiport banaction_allports=nftables-allports"
    given = ["%s.%s" % (jail, option) for jail, options in config.jails.items() for option in options]
    jails = list(config.jails)
    read = lambda own: script("other-defaults.sh", jails = jails, given = given, own = own, wanted = wanted)
    return [
        in_force(
            "jails of fail2ban that the data does not name",
            read = read(0),
            blocks = [conf],
            help = "copy these lines into the jail, or list the jail in `fail2ban.jails`",
        ),
        in_force(
            "earlier defaults of fail2ban",
            read = read(1),
            warning = "suil overrides your existing fail2ban defaults; a shorter `bantime` also lifts older bans",
            help = "to keep them, set `retries`, `within` and `ban`, or the option in the jail",
        ),
    ]

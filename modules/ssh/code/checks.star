load("options.star", "DROP_IN", "MARKER", "list_single_options", "read_lines")

PASSWORDS = ["passwordauthentication", "kbdinteractiveauthentication", "challengeresponseauthentication"]

# sshd prints these options under newer names.
RENAMED = {
    "challengeresponseauthentication": "kbdinteractiveauthentication",
    "hostbasedacceptedkeytypes": "hostbasedacceptedalgorithms",
    "pubkeyacceptedkeytypes": "pubkeyacceptedalgorithms",
}

# The attributes of the service for a takeover. `names` has all options that suil writes, also with a default.
def describe_settings(config, names):
    is_decided = is_given("password_login", by_user = True)
    defaults = [] if is_decided else list(PASSWORDS)

    # Without passwords, `yes` and the default mean the same for root. `check_root` covers the other values.
    if not is_given("root_login") and (config.password_login or not is_decided):
        defaults.append("permitrootlogin")
    given = [name for name in names if name not in defaults] + [name.lower() for name in config.options]
    given += [RENAMED[name] for name in given if name in RENAMED]
    if [name for name in given if name in ["port", "listenaddress", "addressfamily"]]:
        given += ["port", "listenaddress", "ports"]
    return {
        "settings": script("list-settings.sh"),
        "public_settings": True,
        "given_settings": given,
        "settings_help": "set `ssh.password_login` to the value that you want, and `ssh.root_login` for root",
    }

def list_checks(config, pairs, files, needs):
    return [check_ports(config, pairs, needs), check_exceptions(config, pairs), check_lists(config, files),
            check_root(files)]

# An address of `ListenAddress` may have a port of its own, which takes the place of the others.
def check_ports(config, pairs, needs):
    return in_force(
        "ports of sshd",
        read = script("read-ports.sh", ports = config.port),
        help = "sshd's log shows the cause. Fix it and restart sshd, or change `ssh.port`",
        needs = needs,
    ) if config.port and "listenaddress" not in [name.lower() for name, _ in pairs] else None

# A `Match` block in another file wins against the data. People may depend on it, so suil leaves it and fails.
def check_exceptions(config, pairs):
    rows = [("-", name, value) for name, value in pairs if name.lower() != "subsystem"]
    rows += [(condition, name, "") for condition, options in config.match.items() for name in options]
    rows += [("all", name, "") for name, _ in list_single_options(pairs)] if config.match and not config.drop_in else []
    tidy = lambda text: " ".join(text.replace('"', "").split())
    wanted = "\n".join(["\t".join([tidy(condition), name.lower(), tidy(value)]) for condition, name, value in rows])
    return in_force(
        "exceptions in the files of sshd",
        read = read_lines(config, "read-exceptions.sh", wanted = wanted),
        help = "remove these lines, and reload sshd. " +
               "To keep an exception, put its condition and option into `ssh.match`",
    )

# A user must pass all lists, also lists of another name than the data has.
def check_lists(config, needs):
    users = [user.rsplit("@", 1)[0] for user in config.allow_users]
    return in_force(
        "logins that the data allows",
        read = read_lines(config, "read-lists.sh", users = users, groups = config.allow_groups),
        help = "change that line and reload sshd, or change the groups of the user",
        needs = needs,
    ) if users or config.allow_groups else None

# The default must not open the login of root. This also applies if sshd only starts on demand, which is no takeover.
def check_root(files):
    return in_force(
        "login of root before suil",
        read = script("read-closed-root.sh", own = DROP_IN, marker = MARKER),
        blocks = files,
        help = "set `ssh.root_login` to the value that you want",
    ) if not is_given("root_login") else None

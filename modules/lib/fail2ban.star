load("@stock//lib/editions.star", "check_rule")

# fail2ban reports a ban through ufw as a success, also while ufw is off. `condition` is a shell command.
def check_ufw_jails(name, condition, blocks = []):
    read = "{ %s; } || exit 0\n" % condition
    read += script("@stock//lib/scripts/list-ufw-jails.sh", planned = format_actions())
    warning = "these jails of fail2ban ban nobody while ufw is off"
    help = "set `banaction` of the jail to `nftables-multiport`, in that file or in `fail2ban.jails`"
    if blocks:
        return check_rule("UfwJails", name, read = read, blocks = blocks, warning = warning, help = help)
    return in_force(name, read = read, warning = warning, help = help)

# The lines of the module `fail2ban` that decide about the actions.
def format_actions():
    config = module_config("fail2ban")
    if not config or "jails" not in config:
        return ""

    lines = ["[DEFAULT]", "banaction = nftables-multiport", "[sshd]", "enabled = false"]
    for name, options in config["jails"].items():
        lines += ["[%s]" % name, "enabled = true"]
        lines += ["%s = %s" % (key, options[key]) for key in ["enabled", "action", "banaction"] if key in options]
    return "\n".join(lines)

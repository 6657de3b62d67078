# fail2ban lists an address as banned, also while the firewall of its action is off. `condition` is a shell command.
def check_ufw_jails(name, condition, blocks = [], firewall = "ufw"):
    read = "{ %s; } || exit 0\n" % condition
    read += script("@stock//lib/scripts/list-ufw-jails.sh", planned = format_actions(), firewall = firewall)
    help = "set `banaction` of the jail to `nftables-multiport`, in that file or in `fail2ban.jails`"
    if blocks:
        return in_force(name, read = read, blocks = blocks, help = help)

    warning = "these jails of fail2ban ban nobody while %s is off" % firewall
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

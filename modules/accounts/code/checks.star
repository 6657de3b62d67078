load("sudo.star", "name_sudo_file")

# suil takes away only the rights that it gave. Rules and groups in the data are meant, whatever they allow.
def check_other_admins(config, groups):
    users = [u for at, u in enumerate(config.users) if is_given("users", at, "admin") and u.name != "root"]
    users = [u for u in users if not u.admin and not u.absent and not u.sudo]
    users = [u for u in users if not [name for name in groups if name in u.groups or name == u.group]]
    if not users:
        return None

    words = ["%s:%s" % (u.name, ",".join(u.groups + ([u.group] if u.group else []))) for u in users]
    return in_force(
        "users who are no administrators",
        read = script("read-admins.sh", users = words),
        help = "remove the sudo rule, take the user out of the group (set `group` if it is the primary one), " +
               "or set `admin: yes`",
        needs = [need for u in users for need in ["user " + u.name, "sudoer " + name_sudo_file(u)]],
    )

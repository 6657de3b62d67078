load("@stock//packages/code/script.star", "assign")
load("@stock//packages/code/selinux.star", "clean_path")

def resources(config):
    usual = "sudo" if config.suil.family == "debian" else "wheel"
    admins = config.admin_group or usual
    here = [group(g.name, gid = g.gid) for g in config.groups if not g.absent]
    gone = [group(g.name, ensure = "absent") for g in config.groups if g.absent]
    if [u for u in config.users if (u.admin or u.sudo) and not u.absent]:
        here = [package("sudo")] + here
    if [u for u in config.users if u.admin and not u.absent]:
        # openSUSE has this group only after a package has brought it.
        if config.suil.family == "suse" and admins not in [g.name for g in config.groups]:
            here.append(group(admins, system = True))
    for at, u in enumerate(config.users):
        given = [field for field in ["admin", "shell"] if is_given("users", at, field)]
        here += leave(u) if u.absent else join(u, given, admins, usual, config.suil.family)
    return here + gone + [other_admins(config, [admins, usual])]

# suil takes away only the rights that it gave. Rules and groups in the data are meant, whatever they allow.
def other_admins(config, groups):
    users = [u for at, u in enumerate(config.users) if is_given("users", at, "admin") and not u.admin and not u.absent and not u.sudo]
    users = [u for u in users if u.name != "root" and not [name for name in groups if name in u.groups or name == u.group]]
    return in_force(
        "users who are no administrators",
        read = assign(users = " ".join([u.name for u in users]), groups = " ".join(groups)) + render("read-admins.sh"),
        help = "remove the rule or the membership, or set `admin: yes`",
        needs = [kind + name for u in users for kind, name in [("user ", u.name), ("sudoer ", rules_of(u))]],
    ) if users else None

# The defaults of the fields that are not `given` leave an existing user as it is.
def join(u, given, admins, usual, family):
    groups = u.groups + ([admins] if u.admin and admins not in u.groups else [])

    # The node's list may not know who added the user to these groups. Then the file of sudo rules shows that `admin` did.
    left = [] if u.admin or "admin" not in given else [name for name in ([admins] if admins == usual else [admins, usual]) if name not in groups and name != u.group]
    account = user(
        u.name,
        uid = u.uid,
        group = u.group,
        groups = groups,
        not_groups = left,
        not_groups_if = "/etc/sudoers.d/" + rules_of(u) if left else None,
        comment = u.comment,
        home = u.home,
        shell = u.shell if "shell" in given else None,
        initial_shell = None if "shell" in given else u.shell,
        password = u.password,
        expires = u.expires,
        password_days = u.password_days,
        create_ssh_key = u.create_ssh_key,
    )
    keys = [authorized_key(u.name, key = key) for key in u.ssh_keys]
    rule = "%s ALL=(ALL:ALL) %sALL" % (u.name, "" if u.admin_password else "NOPASSWD: ")
    rules = [rule] if u.admin else []
    if u.admin and family == "suse" and u.admin_password:
        # By default, sudo asks for the password of root there.
        rules.append("Defaults:%s !targetpw" % u.name)
    rules += u.sudo
    rights = sudoer(rules_of(u), rule = rules) if rules else sudoer(rules_of(u), ensure = "absent", only_managed = "admin" not in given or None)
    return key_label(u) + [account] + keys + [rights]

# With SELinux, sshd reads keys only in the usual homes. The rule comes first, so that a moved home works at once.
def key_label(u):
    home = clean_path(u.home) if u.home and u.ssh_keys else None
    if not home or home == "/root" or home.rpartition("/")[0] == "/home":
        return []
    return [selinux_label(home + "/.ssh", type = "ssh_home_t")]

def leave(u):
    return [sudoer(rules_of(u), ensure = "absent"), user(u.name, ensure = "absent")]

# sudo ignores files with a dot in their names.
def rules_of(u):
    return u.name.replace(".", "_")

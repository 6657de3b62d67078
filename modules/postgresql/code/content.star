# The users, databases and grants.

# The title of the grant that takes the right to connect from everyone.
CLOSING = "others do not use "

SERVER = {"server": "postgresql"}

# Users come before the databases that they own. Rights to add tables come before rights on tables that are added later.
def list_content(config):
    users = [
        database_user(u.name, password = u.password, options = u.options if is_given("users", at, "options") else None,
                      **SERVER)
        for at, u in enumerate(config.users)
        if not u.absent
    ]

    # The owner may also use the tables that others add, such as the tables of a restored backup.
    granted = [(g.to, g.database) for g in config.grants]
    own = [d for d in config.databases if d.owner and not d.absent and (d.owner, d.name) not in granted]
    rights = [grant("%s on %s" % (d.owner, d.name), on = d.name, to = d.owner, rights = "all", **SERVER) for d in own]
    rights += [give(g) for g in sorted(list_kept_grants(config), key = lambda g: g.rights != "all")]
    gone = [database_user(u.name, ensure = "absent", **SERVER) for u in config.users if u.absent]
    return users + [part for d in config.databases for part in make_database(d)] + rights + gone

def make_database(d):
    if d.absent:
        return [database(d.name, ensure = "absent", purge = d.purge or None, **SERVER)]
    fields = {"owner": d.owner, "encoding": d.encoding, "collation": d.collation, "extensions": d.extensions}
    return [
        database(d.name, **(SERVER | fields)),
        grant(CLOSING + d.name, on = d.name, to = "public", rights = ["connect", "create"], ensure = "absent",
              **SERVER),
    ]

def list_kept_grants(config):
    gone = [u.name for u in config.users if u.absent]
    dropped = [d.name for d in config.databases if d.absent]
    return [g for g in config.grants if g.to not in gone and g.database not in dropped]

def give(g):
    state = {"ensure": "absent"} if g.absent else {"rights": g.rights}
    return grant("%s on %s" % (g.to, name_target(g)), on = name_target(g), to = g.to, **(SERVER | state))

def name_target(g):
    if g.table:
        return "%s.%s.%s" % (g.database, g.schema or "public", g.table)
    return "%s.%s" % (g.database, g.schema) if g.schema else g.database

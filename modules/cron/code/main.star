# The folders with the crontabs of users.
FOLDERS = {
    "alpine": "/etc/crontabs",
    "arch": "/var/spool/cron",
    "debian": "/var/spool/cron/crontabs",
    "redhat": "/var/spool/cron",
    "suse": "/var/spool/cron/tabs",
}

def resources(config):
    daemon = package("cron") if config.suil.family == "debian" else None

    # The images of Amazon Linux have no cron.
    if config.suil.id == "amzn":
        daemon = [package("cronie"), service("crond", enabled = True, running = True)]
    for name in config.files:
        if config.jobs.get(name):
            fail("cron: `%s` is in `jobs` and in `files`, and both write /etc/cron.d/%s" % (name, name))
    jobs = [job(name, config.jobs[name]) for name in config.jobs]
    files = [cron(name, content = "".join([text + "\n" for text in config.files[name]])) for name in config.files]
    tables = []
    for user in config.crontabs:
        tables += table(user, config.crontabs[user], FOLDERS[config.suil.family])
    return [daemon] + jobs + files + tables + [stopped_daemon(daemon) if jobs + files + tables else None]

# It may be off on purpose, and its start would also run the jobs of others. So suil does not start it.
def stopped_daemon(daemon):
    return in_force(
        "daemon of cron",
        read = render("read-daemon.sh"),
        help = "list it as `enabled` in `services.units`, or run `systemctl enable --now` for it",
        needs = daemon if type(daemon) == "list" else [daemon] if daemon else [],
    )

def job(name, item):
    settings = ["%s=%s" % (key, item.environment[key]) for key in item.environment]
    return cron(name, schedule = item.schedule, command = item.command, user = item.user, environment = settings)

# cron ignores the file if others can write it. Its lines are in the order of the data if suil creates it.
def table(user, lines, folder):
    path = "%s/%s" % (folder, user)
    return [file(path, owner = user, mode = "0600")] + [line(path, line = text) for text in lines]

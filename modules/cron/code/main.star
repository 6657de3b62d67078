load("@stock//packages/code/script.star", "assign")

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
    return [daemon] + jobs + files + tables + old_lines(config) + [stopped_daemon(daemon) if tables and not jobs + files else None]

# The lines that the data had in the last run, each after its user and a tab.
EARLIER_LINES = "/var/lib/suil-crontabs"

# A line is not in the node's list. Without this, a job that moves to another time would run at both. And a new
# line is the last one, although a variable counts only for the jobs after it.
def old_lines(config):
    lines = "".join(["%s\t%s\n" % (user, text) for user in config.crontabs for text in config.crontabs[user] if text.strip()])
    library = assign(earlier = EARLIER_LINES, wanted = lines, folder = FOLDERS[config.suil.family]) + render("arrange-lines.sh")
    return [
        in_force("crontabs without old or misplaced lines", read = library + "for_users list_changes", repair = library + "for_users make_changes", undo = "true"),
        file(EARLIER_LINES, content = lines, mode = "0600", diff = False) if lines else file(EARLIER_LINES, ensure = "absent"),
    ]

# The kind `cron` asks this itself, but a crontab is only a file.
def stopped_daemon(daemon):
    if [name for name in (module_config("services") or {}).get("units", {}) if name.removesuffix(".service") in ["cron", "crond", "cronie"]]:
        return None
    return in_force(
        "daemon of cron",
        read = "cron_find_fault",
        help = "list it in `services.units`: as `enabled`, or as `disabled` if no job should run",
        needs = daemon if type(daemon) == "list" else [daemon] if daemon else [],
    )

def job(name, item):
    settings = ["%s=%s" % (key, item.environment[key]) for key in item.environment]
    return cron(name, schedule = item.schedule, command = item.command, user = item.user, environment = settings)

# cron ignores the file if others can write it. Its lines are in the order of the data if suil creates it.
def table(user, lines, folder):
    path = "%s/%s" % (folder, user)
    return [file(path, owner = user, mode = "0600")] + [line(path, line = text) for text in lines]

# The units of an application: its service and socket, its workers, and its scheduled jobs.

load("access.star", "is_private")
load("health.star", "build_start_test")

def find_secrets_path(item):
    return "/etc/suil-apps/%s.env" % item.name if item.secrets else None

def write_secrets(item):
    if not item.secrets:
        return []
    quote_secret = lambda name, text: quote.environment(text, what = "the secret `%s` of `%s`" % (name, item.name))
    lines = ["%s=%s\n" % (name, quote_secret(name, text)) for name, text in item.secrets.items()]
    secrets = file(find_secrets_path(item), content = "".join(lines), mode = "0600")
    return [directory("/etc/suil-apps", mode = "0700"), secrets]

def name_process(item, process):
    return "%s-%s" % (item.name, process.name)

# The main service comes first, so that a release that does not start leaves the workers alone. `processes` has the unit
# of each service.
def run_services(config, item, triggers):
    socket = listen_on_socket(item) if item.socket else []
    main = run_service(item, item.name, item, triggers + socket[:1], start_test = build_start_test(config, item))
    workers = [run_service(item, name_process(item, worker), worker, triggers) for worker in item.workers]

    processes = [main] + workers
    resources = socket + [process.resources for process in processes]
    return struct(resources = resources, main = main.service, processes = processes)

def run_service(item, name, process, triggers, start_test = None):
    is_worker = name != item.name
    command = add_worker_exec(process.run) if is_worker else add_exec(process.run)
    own = unit(name + ".service", content = render_unit(
        "app.service.j2",
        item,
        unit_name = name,
        command = quote.unit_command(choose_home(item) + command),
        start_test = start_test,
        is_worker = is_worker,
        has_socket = bool(item.socket) and not is_worker,
        process = process,
        low_port = not is_worker and any([port < 1024 for port in item.ports]),
    ))

    # A removed drop-in stays in force until a restart. If its folder goes too, nothing else would show that.
    drop_ins = keep_drop_in_folder(name)
    watched = ["file /etc/systemd/system/%s.service.d/*" % name]
    server = service(name, enabled = True, running = True, restart_on = triggers + [own] + drop_ins + watched)
    resources = [own, drop_ins, server]
    return struct(resources = resources, name = name, memory = process.memory, unit = own, service = server)

# The scripts of Debian's packages remove every empty folder below /etc/systemd/system.
def keep_drop_in_folder(name):
    note = "# Written by suil, to notice if this folder is removed. Add your own settings in another file.\n"
    return [directory("/etc/systemd/system/%s.service.d" % name), unit(name + ".service.d/suil.conf", content = note)]

# The service starts the socket, because it may still have the port itself.
def listen_on_socket(item):
    own = unit(item.name + ".socket", content = render("app.socket.j2", item))
    return [own, service(item.name + ".socket", enabled = True, restart_on = [own])]

def run_jobs(config, item, needs):
    return [run_job(config, item, job, needs) for job in item.jobs]

def run_job(config, item, job, needs):
    name = name_process(item, job)
    settings_name = name + ".service.d/app.conf"
    first_node = config.suil.get("job_nodes", {}).get("%s/%s" % (item.name, job.name), config.suil.node)
    if (job.node or first_node) not in ["all", config.suil.node]:
        # It may have run here until now, and must not wait for a prune.
        return [timer(name, ensure = "absent"), unit(settings_name, ensure = "absent")]

    start_test = build_start_test(config, item, is_own_service = False)
    settings = unit(settings_name, content = render_unit("job.conf.j2", item, start_test = start_test))
    return [directory("/etc/systemd/system/%s.service.d" % name), settings, timer(
        name,
        command = choose_home(item) + job.run,
        user = item.user or item.name,
        on_calendar = job.on_calendar,
        every = job.every,
        needs = needs + [settings],
    )]

def render_unit(template, item, **values):
    return render(
        template,
        item,
        runs_as = item.user or item.name,
        variables = [quote.unit("%s=%s" % pair) for pair in item.environment.items()],
        secrets_path = find_secrets_path(item),
        has_own_user = not item.user,
        is_private = is_private(item),
        **values
    )

# The sandbox closes a home below /home. Programs then misbehave: PostgreSQL's library connects without TLS.
# Only the node knows the home of an existing user.
def choose_home(item):
    if not item.user or "HOME" in list(item.environment):
        return ""
    return '[ -x "$HOME" ] || HOME=/var/lib/%s; ' % item.name

# A single program takes the place of the shell, so that systemd sees it. `exec` would cut any other line short.
def add_exec(run):
    outside = "".join(run.replace('"', "'").split("'")[::2]).replace(">&", ">")
    first = (run.split() or [""])[0]
    is_program = "=" not in first and not first.startswith(("(", "{")) and first != "exec"
    return "exec " + run if is_program and not [char for char in ";&|".elems() if char in outside] else run

# The same for a line that may begin with variables, such as `QUEUE=mail rake work`.
def add_worker_exec(run):
    words = run.split(" ")
    is_variable = lambda word: "=" in word and not [char for char in "\"'`(\\;&|".elems() if char in word]
    count = min([at for at, word in enumerate(words) if not is_variable(word)] + [len(words) - 1])
    return " ".join(words[:count] + [add_exec(" ".join(words[count:]))])

"""The jobs that histories are made from. Each has options, and turns a choice of them into entries of `resources`.

All names of a job contain its tag, so that several jobs can share a node. The first value of an option is its default.
"""

import hashlib
import io
import tarfile
from collections.abc import Callable
from dataclasses import dataclass
from types import SimpleNamespace

Resources = dict[str, dict[str, object]]

FILES_PORT = 7999
# It answers with its settings, and reads them again at SIGHUP.
SERVER = """import os, signal, socket, sys
def load(*_):
    global answer
    answer = " ".join(open(sys.argv[2]).read().split()).encode()
load()
signal.signal(signal.SIGHUP, load)
listener = socket.create_server(("127.0.0.1", int(sys.argv[1])))
socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM).sendto(b"READY=1", os.environ["NOTIFY_SOCKET"])
while True:
    with listener.accept()[0] as client:
        client.recv(999)
        client.sendall(b"HTTP/1.0 200 OK\\r\\n\\r\\n" + answer)
"""
KEYS = [
    "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIAEBAQEBAQEBAQEBAQEBAQEBAQEBAQEBAQEBAQEBAQEB one@example.com",
    "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIAICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgIC two@example.com",
]
RUNNING = {"running": True, "enabled": True}
STATES = {"on": RUNNING, "bare": {}, "off": {"running": False, "enabled": False}}
YES_NO = ("yes", "no")
NO_YES = ("no", "yes")
ONE_TWO = ("one", "two")


@dataclass(frozen=True)
class Job:
    name: str
    declare: Callable[[SimpleNamespace], Resources]
    """Gets the options, `tag`, a free `port`, and `name`, which a rename changes."""
    options: dict[str, tuple[str, ...]]
    setup: str = ""
    """A script for both nodes, before suil. `TAG` and `PORT` are replaced."""
    data: tuple[str, ...] = ()
    """Patterns for the observations that are data once the last version no longer has `NAME`, or the job."""
    is_exclusive: bool = False
    """True if it uses something that a node has only once, so that two such histories would disturb each other."""
    can_leave: bool = True
    """False for settings that always have some value. To drop one is to drop an attribute."""
    weight: int = 4


JOBS: dict[str, Job] = {}


def job(options: dict[str, tuple[str, ...]], **traits: object) -> Callable[[Callable], None]:
    def register(declare: Callable[[SimpleNamespace], Resources]) -> None:
        JOBS[declare.__name__] = Job(declare.__name__, declare, options, **traits)

    return register


def when(is_wanted: bool, resources: Resources) -> Resources:
    return resources if is_wanted else {}


def format_unit(service: str, target: str = "multi-user", description: str = "a") -> dict[str, object]:
    return {
        "content": f"[Unit]\nDescription={description}\n[Service]\n{service}\n[Install]\nWantedBy={target}.target\n"
    }


def build_archive(version: str) -> bytes:
    packed = io.BytesIO()
    with tarfile.open(fileobj=packed, mode="w", format=tarfile.USTAR_FORMAT) as archive:
        for name in ("top/version", f"top/only-in-{version}"):
            entry = tarfile.TarInfo(name)
            entry.size = len(version)
            archive.addfile(entry, io.BytesIO(version.encode()))
    return packed.getvalue()


def digest(content: bytes) -> str:
    return hashlib.sha256(content).hexdigest()


@job(
    {
        "text": ONE_TWO,
        "greeting": ONE_TWO,
        "offset": ("0", "1"),
        "description": ONE_TWO,
        "target": ("multi-user", "graphical", "basic"),
        "limit": ("none", "500", "600"),
        "user": ("root", "own"),
        "state": ("on", "bare", "off"),
        "trigger": ("reloads", "restart_on", "reload_on"),
    },
    weight=12,
)
def server(o: SimpleNamespace) -> Resources:
    """A program of the user, with its account, folder, settings, unit and drop-in."""
    settings = f"/etc/{o.name}/settings"
    lines = ["Type=notify", f"Environment=GREETING={o.greeting}", f"User={o.name if o.user == 'own' else 'root'}"]
    lines.append(f"ExecStart=/usr/bin/python3 -S /opt/server.py {o.port + int(o.offset)} {settings}")
    lines += ["ExecReload=/bin/kill -HUP $MAINPID"] * (o.trigger != "restart_on")
    triggers = {} if o.trigger == "reloads" else {o.trigger: [f"file {settings}"]}
    drop_in = {f"unit {o.name}.service.d/limit.conf": {"content": f"[Service]\nLimitNOFILE={o.limit}\n"}}
    return (
        when(o.user == "own", {f"user {o.name}": {"system": True}})
        | {f"directory /etc/{o.name}": {}, f"file {settings}": {"content": o.text}}
        | {f"unit {o.name}.service": format_unit("\n".join(lines), o.target, o.description)}
        | when(o.limit != "none", drop_in)
        | {f"service {o.name}": (STATES[o.state] or when(bool(triggers), RUNNING)) | triggers}
    )


@job(
    {
        "instances": ("a+b", "a", "b+c", ""),
        "seconds": ("9000000", "9000001"),
        "target": ("multi-user", "graphical"),
        "greeting": ONE_TWO,
    },
    weight=6,
)
def workers(o: SimpleNamespace) -> Resources:
    """Instances of a template unit, with an environment file."""
    variables = f"/etc/{o.name}.env"
    template = format_unit(f"EnvironmentFile={variables}\nExecStart=/bin/sleep {o.seconds}", o.target)
    instance = RUNNING | {"restart_on": [f"file {variables}"]}
    services = {f"service {o.name}@{name}": instance for name in o.instances.split("+") if name}
    return {
        f"file {variables}": {"content": f"GREETING={o.greeting}\n"},
        f"unit {o.name}@.service": template,
    } | services


@job(
    {
        "every": ("1h", "2h", "none"),
        "calendar": ("none", "*-02-29", "*-12-31"),
        "boot": ("none", "1s", "5d"),
        "persistent": NO_YES,
        "enabled": YES_NO,
        "user": ("root", "nobody"),
        "text": ONE_TWO,
    },
    weight=8,
)
def timer(o: SimpleNamespace) -> Resources:
    times = {"every": o.every, "on_calendar": o.calendar, "on_boot": o.boot}
    schedule = {key: time for key, time in times.items() if time != "none"} or {"on_calendar": "*-02-29"}
    flags = {"persistent": o.persistent == "yes", "enabled": o.enabled == "yes"}
    return {f"timer {o.name}": {"command": f"echo {o.text}", "user": o.user} | schedule | flags}


@job(
    {"size": ("2", "3", "none"), "color": ("none", "red"), "limit": ("none", "500"), "trigger": ("file", "edit")},
    setup=r"""printf '[main]\ncolor = blue\n' >/etc/TAG.ini
printf '%s\n' [Service] Type=notify 'ExecStart=/usr/bin/python3 -S /opt/server.py PORT /etc/TAG.ini' \
    [Install] WantedBy=multi-user.target >/etc/systemd/system/TAG.service
systemctl enable -q --no-reload --now TAG""",
    weight=6,
)
def older_server(o: SimpleNamespace) -> Resources:
    """Settings and a drop-in for a service that ran before suil."""
    path = f"/etc/{o.tag}.ini"
    values = {"size": o.size, "color": o.color}
    edits = {f"setting {path}: [main] {key}": {"value": value} for key, value in values.items() if value != "none"}
    drop_in = {f"unit {o.tag}.service.d/{o.name}.conf": {"content": f"[Service]\nLimitNOFILE={o.limit}\n"}}
    triggers = {"restart_on": list(edits)[:1] if o.trigger == "edit" else [f"file {path}"]}
    return (
        edits | when(o.limit != "none", drop_in) | {f"service {o.tag}": {"running": True} | when(bool(edits), triggers)}
    )


@job(
    {"state": ("on", "bare"), "was": ("stopped", "running")},
    setup=r"""for unit in TAG-stopped TAG-running; do
    printf '%s\n' [Service] 'ExecStart=/bin/sleep 9000000' [Install] WantedBy=multi-user.target \
        >/etc/systemd/system/$unit.service
done
systemctl start TAG-running""",
    weight=2,
)
def disabled_service(o: SimpleNamespace) -> Resources:
    """A unit from before suil that did not start at boot."""
    return {f"service {o.tag}-{o.was}": STATES[o.state]}


@job(
    {"who": ("a", "b"), "groups": ("adm", "adm+mail", "sudo", "none"), "by": ("user", "group")},
    setup="useradd -m TAG-a -G news; useradd -m TAG-b; groupadd TAG-team",
)
def memberships(o: SimpleNamespace) -> Resources:
    """Groups for users from before suil."""
    if o.by == "group":
        return {f"group {o.tag}-team": {"members": [f"{o.tag}-{o.who}"]}}
    return {f"user {o.tag}-{o.who}": when(o.groups != "none", {"groups": o.groups.split("+")})}


@job(
    {
        "shell": ("/bin/sh", "/bin/bash"),
        "comment": ONE_TWO,
        "groups": ("team", "adm", "none"),
        "keys": ("0", "1", "0+1"),
        "sudo": ("none", "/bin/true", "/bin/false"),
    },
    data=("file /home/NAME*",),
)
def person(o: SimpleNamespace) -> Resources:
    groups = {"team": [f"{o.name}-team"], "adm": ["adm"]}.get(o.groups)
    account = {"shell": o.shell, "comment": o.comment} | when(bool(groups), {"groups": groups})
    return (
        when(o.groups == "team", {f"group {o.name}-team": {}})
        | {f"user {o.name}": account}
        | {f"authorized_key {o.name}": {"key": [KEYS[int(number)] for number in o.keys.split("+")]}}
        | when(o.sudo != "none", {f"sudoer {o.name}": {"rule": f"{o.name} ALL=(ALL) {o.sudo}"}})
    )


@job(
    {
        "text": ONE_TWO,
        "mode": ("0644", "0600"),
        "owner": ("root", "mail"),
        "second": ("file", "link", "none"),
        "acl": ("none", "rx", "rwx"),
        "tree": ("none", "one", "two"),
        "only": NO_YES,
    },
    weight=6,
)
def folder(o: SimpleNamespace) -> Resources:
    path = f"/srv/{o.name}"
    content = {f"file {path}/a": {"content": o.text, "mode": o.mode, "owner": o.owner}}
    content |= when(o.second == "file", {f"file {path}/b": {"content": o.text}})
    content |= when(o.second == "link", {f"link {path}/c": {"target": f"/{o.text}"}})
    return (
        {f"directory {path}": {"owner": o.owner} | when(o.only == "yes", {"only": list(content)})}
        | content
        | {f"directory {path}-shared": {}}
        | when(o.acl != "none", {f"acl {path}-shared": {"user": "news", "rights": o.acl}})
        | when(o.tree != "none", {f"tree {path}-tree": {"source": o.tree}})
    )


@job(
    {
        "line": ("one", "two", "none"),
        "matched": ("none", "one", "two"),
        "block": ("none", "one", "two"),
        "setting": ("none", "one", "two"),
        "replace": ("none", "one", "two"),
    },
    setup="for kind in line matched block setting replace; do printf 'first = 0\\nlast = 0\\n' >/etc/TAG.$kind; done",
    weight=6,
)
def edits(o: SimpleNamespace) -> Resources:
    start = f"/etc/{o.tag}"
    return (
        when(o.line != "none", {f"line {start}.line": {"line": f"allow {o.name} {o.line}"}})
        | when(o.matched != "none", {f"line {start}.matched": {"match": "^first", "line": f"first = {o.matched}"}})
        | when(o.block != "none", {f"block {start}.block": {"marker": o.name, "content": o.block}})
        | when(o.setting != "none", {f"setting {start}.setting": {"key": "last", "value": o.setting}})
        | when(o.replace != "none", {f"replace {start}.replace": {"match": "last = 0", "text": f"last = {o.replace}"}})
    )


@job(
    {"users": ("dana+emil", "dana", "fern")}, setup="echo '# limits' >/etc/security/TAG.conf", can_leave=False, weight=1
)
def login_line(o: SimpleNamespace) -> Resources:
    """A line in a file that decides about logins. A prune leaves such a line, as it does those of sshd."""
    return {f"line /etc/security/{o.tag}.conf": {"line": f"AllowUsers {o.users.replace('+', ' ')}"}}


@job({"version": ONE_TWO, "checksum": YES_NO, "mode": ("0644", "0755")})
def download(o: SimpleNamespace) -> Resources:
    proof = {"sha256": digest(o.version.encode())} if o.checksum == "yes" else {"trusted": True}
    return {f"download /opt/{o.name}": {"url": f"http://127.0.0.1:{FILES_PORT}/{o.version}", "mode": o.mode} | proof}


@job({"version": ONE_TWO, "strip": ("0", "1"), "owner": ("root", "mail")}, data=("file /opt/NAME*",), weight=2)
def archive(o: SimpleNamespace) -> Resources:
    source = {"url": f"http://127.0.0.1:{FILES_PORT}/{o.version}.tar", "sha256": digest(build_archive(o.version))}
    return {f"archive /opt/{o.name}": source | {"strip": int(o.strip), "owner": o.owner}}


@job(
    {"version": ONE_TWO, "greeting": ONE_TWO, "cleans": YES_NO},
    # Earlier releases are data, and so is the note beside each of them.
    data=("file /opt/NAME-app*", "file /opt/*-app/*-????????*"),
    weight=2,
)
def deployment(o: SimpleNamespace) -> Resources:
    """A service that runs from the current release."""
    path = f"/opt/{o.name}-app"
    lines = ["Type=notify", f"Environment=GREETING={o.greeting}", f"WorkingDirectory={path}/current"]
    lines.append(f"ExecStart=/usr/bin/python3 -S /opt/server.py {o.port} built")
    release = {"source": f"/opt/{o.name}-code", "version": o.version, "build": "cp version built"}
    return (
        {f"tree /opt/{o.name}-code": {"source": o.version}, f"directory {path}": {}, f"release {path}": release}
        | {f"link {path}/current": {"release": path}, f"unit {o.name}.service": format_unit("\n".join(lines))}
        | {f"service {o.name}": RUNNING | {"restart_on": [f"link {path}/current"]}}
        | when(o.cleans == "yes", {f"old_releases {path}": {}})
    )


@job({"schedule": ("@yearly", "0+3+29+2+*"), "user": ("root", "nobody"), "text": ONE_TWO}, weight=2)
def cron(o: SimpleNamespace) -> Resources:
    return {f"cron {o.name}": {"schedule": o.schedule.replace("+", " "), "user": o.user, "command": f"echo {o.text}"}}


@job({"text": ONE_TWO, "checks": NO_YES}, data=("file /srv/NAME*",), weight=2)
def command(o: SimpleNamespace) -> Resources:
    """A command that makes data from a file, and the kinds that only look at the result."""
    source, result = f"/etc/{o.name}", f"/srv/{o.name}"
    checks = {
        f"wait for {o.name}": {"path": result, "needs": [f"command copy {o.name}"]},
        f"health_check {o.name}": {"path": source},
    }
    checks[f"in_force {o.name}"] = {"read": f"printf 'text\\t%s\\n' \"$(cat {result})\"", "values": {"text": o.text}}
    copy = {"run": f"cat {source} | cat >{result}", "triggered_by": [f"file {source}"]}
    return {f"file {source}": {"content": o.text}, f"command copy {o.name}": copy} | when(o.checks == "yes", checks)


@job({"options": ("size=1m", "size=2m", "size=2m,noexec")}, data=("file /mnt/NAME*",), weight=2)
def mount(o: SimpleNamespace) -> Resources:
    return {f"mount /mnt/{o.name}": {"source": "tmpfs", "type": "tmpfs", "options": o.options}}


@job(
    {"text": ONE_TWO, "wiki": YES_NO, "only": NO_YES, "trigger": ("none", "files", "folder")},
    setup="systemctl enable -q --now nginx",
    is_exclusive=True,
)
def sites(o: SimpleNamespace) -> Resources:
    """Sites for an nginx from before suil."""
    folder = "/etc/nginx/conf.d"
    names = [o.name] + [f"{o.name}-wiki"] * (o.wiki == "yes")
    files = {
        f"file {folder}/{name}.conf": {"content": f"server {{ listen {o.port + number}; return 200 {name}-{o.text}; }}"}
        for number, name in enumerate(names)
    }
    causes = {"files": list(files), "folder": [f"file {folder}/*"]}.get(o.trigger)
    return (
        files
        | when(o.only == "yes", {f"directory {folder}": {"only": list(files)}})
        | {"service nginx": {"running": True} | when(bool(causes), {"reload_on": causes})}
    )


@job(
    {"memory": ("32", "48", "none"), "state": ("on", "off")},
    data=("file /etc/*memcached*", "user memcache", "group memcache"),
    is_exclusive=True,
    weight=2,
)
def packaged_server(o: SimpleNamespace) -> Resources:
    edit = {"line /etc/memcached.conf": {"match": "^-m ", "line": f"-m {o.memory}"}}
    service = STATES[o.state] | when(o.memory != "none", {"restart_on": ["file /etc/memcached.conf"]})
    return {"package memcached": {}} | when(o.memory != "none", edit) | {"service memcached": service}


@job(
    {"version": ("1.0", "1.1"), "app": YES_NO, "service": ("none", "on", "off"), "repository": NO_YES},
    data=("file /etc/fleet-*.conf",),
    is_exclusive=True,
    weight=2,
)
def packages(o: SimpleNamespace) -> Resources:
    repository = {f"repository {o.name}": {"uris": "file:/srv/fleet-repo/.", "suites": "./", "trusted": True}}
    return (
        when(o.repository == "yes", repository)
        | {"package fleet-tool": {"version": o.version}}
        | when(o.app == "yes", {"package fleet-app": {}})
        | when(o.service != "none", {"package fleet-svc": {}, "service fleet-svc": STATES.get(o.service, {})})
    )


@job(
    {"zone": ("UTC", "Europe/Berlin"), "locale": ("C.UTF-8", "POSIX"), "program": ("id", "env"), "ttl": ("70", "71")},
    setup="[ -d /usr/share/zoneinfo ] || apt-get -qq install tzdata",
    is_exclusive=True,
    can_leave=False,
    weight=1,
)
def machine(o: SimpleNamespace) -> Resources:
    return {
        f"hostname {o.name}": {},
        f"timezone {o.zone}": {},
        f"locale {o.locale}": {},
        f"alternative {o.tag}": {"path": f"/usr/bin/{o.program}", "link": f"/opt/{o.tag}"},
        "sysctl net.ipv4.ip_default_ttl": {"value": o.ttl},
    }


@job(
    {"revision": ONE_TWO, "library": ("1", "2")},
    setup=r"""apt-get -qq install --no-install-recommends git python3-venv
git init -q /var/tmp/repo && cd /var/tmp/repo
for tag in one two; do
    echo $tag >version && git add . && git -c user.name=a -c user.email=a@example.com commit -qm $tag && git tag $tag
done
for version in 1 2; do
    mkdir -p /var/tmp/wheel/web-$version.dist-info && cd /var/tmp/wheel && touch web-$version.dist-info/RECORD
    printf 'Metadata-Version: 2.1\nName: web\nVersion: %s\n' $version >web-$version.dist-info/METADATA
    printf 'Wheel-Version: 1.0\nRoot-Is-Purelib: true\nTag: py3-none-any\n' >web-$version.dist-info/WHEEL
    python3 -m zipfile -c /var/tmp/web-$version-py3-none-any.whl web-$version.dist-info
done
printf '[global]\nno-index = yes\nfind-links = /var/tmp\n' >/etc/pip.conf""",
    data=("file /srv/NAME*",),
    is_exclusive=True,
    weight=1,
)
def application(o: SimpleNamespace) -> Resources:
    path = f"/srv/{o.name}"
    return {
        f"checkout {path}-code": {"repo": "file:///var/tmp/repo", "revision": o.revision},
        f"python_environment {path}-python": {"packages": [f"web=={o.library}"]},
    }


@job(
    {"rights": ("read", "write", "none"), "owner": ("a", "b")},
    setup="apt-get -qq install --no-install-recommends postgresql",
    data=("database NAME", "role NAME*", "rights NAME*"),
    is_exclusive=True,
    weight=1,
)
def database(o: SimpleNamespace) -> Resources:
    on_server = {"server": "postgresql"}
    grant = {f"grant {o.name}c on {o.name}": on_server | {"on": o.name, "to": f"{o.name}c", "rights": o.rights}}
    users = {f"database_user {o.name}{letter}": on_server for letter in "abc"}
    return users | {f"database {o.name}": on_server | {"owner": f"{o.name}{o.owner}"}} | when(o.rights != "none", grant)

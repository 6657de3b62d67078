"""Five services for suil, other tools and a shell: each has a user, two folders, six files, a symlink and a unit."""

import json
from dataclasses import dataclass
from pathlib import Path

from fleet_node import APPS, EACH, KEY, FleetNode, write_file

UNIT = "[Service]\nUser=%s\nExecStart=/bin/sleep infinity\n[Install]\nWantedBy=multi-user.target\n"
PACKAGES = ["pyinfra==3.10.0", "bundlewrap==5.2.0", "ansible-core==2.19.15"]


@dataclass(frozen=True)
class ServiceCase:
    name: str
    text: str
    """The content of the first file of each service."""
    script: str


FIRST = ServiceCase("first apply", "one", f"""{EACH} useradd -M $a; mkdir /etc/$a; install -d -o $a /srv/$a
echo one >/etc/$a/0; for n in 1 2 3 4 5; do echo same >/etc/$a/$n; done; ln -s /etc/$a /srv/$a/etc
printf '{UNIT}' $a >/etc/systemd/system/$a.service; done; systemctl enable --now {" ".join(APPS)}""")
RESTARTS = ServiceCase("five files, five restarts", "two", f"{EACH} echo two >/etc/$a/0; systemctl restart $a; done")


def format_constants(text: str) -> str:
    return f"APPS = {APPS!r}\nUNIT = {UNIT!r}\nTEXT = {text!r}\n"


def prepare_script(_program: Path, _folder: Path, node: FleetNode, case: ServiceCase) -> list[str]:
    return node.ssh(case.script)


def prepare_suil(program: Path, folder: Path, node: FleetNode, case: ServiceCase, probe: str = "") -> list[str]:
    node.write_workspace(folder, {"modules": ["speed"]})
    write_file(folder / "modules/speed/code/config.star", "Config = schema()\n")
    write_file(folder / "modules/speed/code/main.star", format_constants(case.text) + f"PROBE = {probe!r}" + r"""
def resources(config):
    all = []
    for a in APPS:
        files = [file("/etc/%s/%d" % (a, n), content = (TEXT if n == 0 else "same") + "\n") for n in range(6)]
        all += [user(a, create_home = False), directory("/etc/" + a), directory("/srv/" + a, owner = a)] + files
        all += [link("/srv/%s/etc" % a, target = "/etc/" + a), unit(a + ".service", content = UNIT % a)]
        ready = {"ready": {"run": PROBE % a}} if PROBE else {}
        all.append(service(a, running = True, enabled = True, restart_on = files, **ready))
    return all
""")
    return [str(program), "apply", "--node", "n", "--confirm"]


def prepare_ready_suil(program: Path, folder: Path, node: FleetNode, case: ServiceCase) -> list[str]:
    return prepare_suil(program, folder, node, case, probe="pgrep -u %s -x sleep")


def prepare_pyinfra(program: Path, folder: Path, node: FleetNode, case: ServiceCase) -> list[str]:
    login = {"ssh_port": node.port, "ssh_user": "root", "ssh_key": str(KEY)}
    login["ssh_known_hosts_file"] = str(node.known_hosts)
    write_file(folder / "inventory.py", f"hosts = [({node.address!r}, {login})]\n")
    write_file(folder / "deploy.py", format_constants(case.text) + r"""
from io import StringIO
from pyinfra.operations import files, server, systemd
for a in APPS:
    server.user(user=a, create_home=False, ensure_home=False)
    files.directory(path="/etc/" + a)
    files.directory(path="/srv/" + a, user=a)
    put = [files.put(src=StringIO((TEXT if n == 0 else "same") + "\n"), dest=f"/etc/{a}/{n}") for n in range(6)]
    files.link(path=f"/srv/{a}/etc", target="/etc/" + a)
    unit = files.put(src=StringIO(UNIT % a), dest=f"/etc/systemd/system/{a}.service")
    systemd.daemon_reload(_if=unit.did_change)
    systemd.service(service=a, running=True, enabled=True)
    systemd.service(service=a, restarted=True, _if=[put[0].did_change, unit.did_not_change])
""")
    return [str(program), "-y", "inventory.py", "deploy.py"]


def format_shared_connection(folder: Path, node: FleetNode) -> str:
    """One connection for all commands of a run. It ends a second later, before the next run of the same tool."""
    options = ["-o", "ControlMaster=auto", "-o", "ControlPersist=1", "-o", f"ControlPath={folder}/socket"]
    return " ".join(node.ssh_options() + options)


def prepare_bundlewrap(program: Path, folder: Path, node: FleetNode, case: ServiceCase) -> list[str]:
    settings = {"hostname": node.address, "bundles": ["speed"], "os": "debian", "os_version": (12,)}
    write_file(folder / "nodes.py", f"nodes = {{'n': {settings}}}\n")
    write_file(folder / "groups.py", "groups = {}\n")
    write_file(folder / "bundles/speed/items.py", format_constants(case.text) + r"""
actions = {"reload": {"command": "systemctl daemon-reload", "triggered": True}}
for a in APPS:
    users[a] = {"home": "/nonexistent"}
    directories["/etc/" + a] = {}
    directories["/srv/" + a] = {"owner": a}
    for n in range(6):
        content = (TEXT if n == 0 else "same") + "\n"
        files[f"/etc/{a}/{n}"] = {"content": content, "triggers": [f"svc_systemd:{a}:restart"]}
    symlinks[f"/srv/{a}/etc"] = {"target": "/etc/" + a}
    files[f"/etc/systemd/system/{a}.service"] = {"content": UNIT % a, "triggers": ["action:reload"]}
    svc_systemd[a] = {"needs": [f"user:{a}", f"file:/etc/systemd/system/{a}.service"], "after": ["action:reload"]}
""")
    ssh = format_shared_connection(folder, node)
    return ["env", f"BW_SSH_ARGS={ssh}", f"BW_SCP_ARGS={ssh}", str(program), "apply", "n"]


def prepare_ansible(program: Path, folder: Path, node: FleetNode, case: ServiceCase) -> list[str]:
    ssh = format_shared_connection(folder, node)
    settings = f"[defaults]\ninventory = hosts\n[ssh_connection]\npipelining = True\nssh_args = {ssh}\n"
    write_file(folder / "ansible.cfg", settings)
    write_file(folder / "hosts", f"{node.address} ansible_python_interpreter=/usr/bin/python3\n")
    tasks: list[object] = []
    for app in APPS:
        tasks += [
            {"user": {"name": app, "create_home": False}},
            {"file": {"path": f"/etc/{app}", "state": "directory"}},
            {"file": {"path": f"/srv/{app}", "state": "directory", "owner": app}},
            *({"copy": {"dest": f"/etc/{app}/{n}", "content": f"{'same' if n else case.text}\n"}, "register": f"f{n}"}
              for n in range(6)),
            {"file": {"path": f"/srv/{app}/etc", "src": f"/etc/{app}", "state": "link"}},
            {"copy": {"dest": f"/etc/systemd/system/{app}.service", "content": UNIT % app}, "register": "unit"},
            {"systemd_service": {"name": app, "enabled": True, "daemon_reload": "{{ unit.changed }}",
                                 "state": "{{ 'restarted' if f0.changed else 'started' }}"}},
        ]
    write_file(folder / "site.yaml", json.dumps([{"hosts": "all", "gather_facts": False, "tasks": tasks}]))
    return ["env", "ANSIBLE_HOME=home", str(program), "site.yaml"]

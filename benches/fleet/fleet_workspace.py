"""A workspace with many nodes of one role. Its module `app` has a secret, and a file with the addresses of all nodes."""

import json
import subprocess
import sys
from pathlib import Path

FIRST = "web-00000"
KEY = "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIAABAgMEBQYHCAkKCwwNDg8QERITFBUWFxgZGhscHR4f"
SCHEMA = """Config = schema(
    address = t.ip(), level = t.string(), token = t.secret(), peers = t.list(t.string()), parts = t.int(default = 0),
)
"""
CODE = """def resources(config):
    parts = [file("/etc/app/%d/%d.conf" % (n % 4, n), content = "option = %d\\n" % n * 40) for n in range(config.parts)]
    return [directory("/etc/app")] + [directory("/etc/app/%d" % n) for n in range(4)] + parts + [
        file("/etc/app/main.conf", content = "workers = 4\\nlevel = %s\\n" % config.level),
        file("/etc/app/token", content = config.token, mode = "0600"),
        file("/etc/app/peers", content = "\\n".join(config.peers) + "\\n"),
    ]
"""
APP = """app:
  level: {level}
  token: {token}
  peers: !LOOKUP {{field: app.address, format: "{{value}} {{node}}"}}
"""


def write(path: Path, text: str) -> None:
    path.parent.mkdir(parents=True, exist_ok=True)
    path.write_text(text)


def format_users(count: int) -> str:
    return json.dumps([{"name": f"user{number}", "ssh_keys": [KEY]} for number in range(count)])


class FleetWorkspace:
    """`role` is the data of the other modules. `parts` is the number of further files of `app`."""

    def __init__(self, suil: Path, folder: Path, size: int, role: str, parts: int) -> None:
        self.suil, self.root, self.role, self.parts = suil, folder / "workspace", role, parts
        self.names = [f"web-{number:05}" for number in range(size)]
        self.environment = {"PATH": "/usr/sbin:/usr/bin:/sbin:/bin", "HOME": str(folder)}
        write(self.root / "data/common.yaml", "hierarchy: ['roles/{role}.yaml', 'nodes/{node}.yaml']\n")
        write(self.root / "modules/app/code/config.star", SCHEMA)
        write(self.root / "modules/app/code/main.star", CODE)
        self.run("keygen")
        self.token = self.run("encrypt", "--from-stdin", text="a token of the simulation").strip()
        self.set_level("info")

    def run(self, *arguments: str, text: str = "") -> str:
        ended = subprocess.run([self.suil, *arguments], cwd=self.root, env=self.environment, input=text,
                               text=True, capture_output=True, check=False)
        if ended.returncode != 0:
            sys.exit(f"suil {arguments[0]} failed:\n{ended.stdout[-2000:]}{ended.stderr[-2000:]}")
        return ended.stdout

    def set_level(self, level: str) -> None:
        app = APP.format(token=self.token, level=level) + f"  parts: {self.parts}\n"
        write(self.root / "data/roles/web.yaml", self.role + app)

    def write_node(self, number: int, login: list[str]) -> None:
        node = {"role": "web", "app": {"address": f"10.0.{number // 250}.{number % 250 + 1}"},
                "deployment": {"transport": "exec", "exec": login, "ssh_user": "root"}}
        write(self.root / f"data/nodes/{self.names[number]}.yaml", json.dumps(node))

    def copy_facts(self) -> None:
        """Gives all nodes the facts of the first one. With stored facts, a node is read in one round trip, as in daily use."""
        facts = {file.name: file.read_text() for file in (self.root / "facts" / FIRST).iterdir()}
        for name in self.names[1:]:
            for file, text in facts.items():
                write(self.root / "facts" / name / file, text.replace(FIRST, name))

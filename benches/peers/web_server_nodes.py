"""The web server: a node for each tool, all with the same resources."""

import json
import re
import shlex
from hashlib import sha256
from pathlib import Path
from typing import Any

from bundlewrap_tool import INSTALL_FILE, BundleWrap, Items
from lent_nodes import KEY, SAME_KEY_EXCHANGE, LentNodes
from peer_tool import Case
from timed_run import Timing, time_command

from commands import run_command, write_file

NODE = "node1"
USERS = [f"user{number}" for number in range(10)]


class SuilNode:
    """Configures a fresh node with suil's stock modules."""

    def __init__(self, folder: Path, nodes: LentNodes, suil: Path, has_defaults: bool = False) -> None:
        self.folder, self.nodes, self.suil = folder, nodes, suil
        write_file(folder / "data/common.yaml", "hierarchy: ['roles/{role}.yaml', 'nodes/{node}.yaml']\n")

        options = [f"IdentityFile={KEY}", f"UserKnownHostsFile={nodes.known_hosts}"]
        if not has_defaults:
            options.append(SAME_KEY_EXCHANGE)

        key = KEY.with_suffix(".pub").read_text().strip()
        self.source = folder / f"data/nodes/{NODE}.yaml"
        node = {
            "deployment": {"ssh_host": nodes.members[0].address, "ssh_user": nodes.user, "ssh_options": options},
            "modules": ["base", "firewall", "nginx", "files"],
            "ssh": {"password_login": False},
            "firewall": {"allow": [{"port": 80}]},
            "accounts": {"users": [{"name": user, "ssh_keys": [key]} for user in USERS]},
            "nginx": {"sites": [{"name": f"site{n}.example.com", "root": f"/srv/site{n}-round0"} for n in range(5)]},
            "files": {"files": {f"/etc/bench{n}.conf": {"content": f"file{n}-round0\n"} for n in range(50)}},
        }
        write_file(self.source, json.dumps(node))
        run_command(suil, "apply", "--node", NODE, "--confirm", folder=folder)

    def build_ssh_command(self, script: str) -> list[str | Path]:
        return ["ssh", "-F", self.nodes.ssh_config, NODE, script]

    def ask(self, script: str) -> str:
        return run_command(*self.build_ssh_command(script))

    def build_command(self, is_plan: bool) -> list[str | Path]:
        words = ["plan", "--detailed-exitcode"] if is_plan else ["apply", "--confirm"]
        return [self.suil, *words, "--node", NODE]

    def measure(self, case: str, number: int) -> Timing:
        subject = {"plain file": "file0", "nginx site": "site0"}.get(case)
        if subject:
            changed = re.sub(rf"{subject}-round\d+", f"{subject}-round{number}", self.source.read_text())
            write_file(self.source, changed)

        timing, _ = time_command(self.build_command(is_plan=subject is None), self.folder, self.nodes)

        if subject:
            self.ask(f"grep -rq {subject}-round{number} /etc/bench0.conf /etc/nginx")
        return timing

    def list_names(self, kind: str, test: str) -> list[str]:
        """The resources of this kind that pass the test on the node."""
        resources = run_command(self.suil, "explain", "--resource", NODE, folder=self.folder)
        names = " ".join(re.findall(rf"(?m)^{kind} (\S+)", resources))
        return self.ask(f"for name in {names}; do if {test} $name >/dev/null 2>&1; then echo $name; fi; done").split()

    def read_files(self) -> dict[str, dict[str, str]]:
        files = {}
        for path in self.list_names("file", "test -f") + [f"/home/{user}/.ssh/authorized_keys" for user in USERS]:
            fields = self.ask(f"stat --printf '%U %G %a ' {path}; cat {path}").split(" ", 3)
            files[path] = dict(zip(["owner", "group", "mode", "content"], fields, strict=True))
        return files


class ScriptNode(SuilNode):
    """One shell script over ssh compares the same resources, and writes the files that differ."""

    def __init__(self, folder: Path, nodes: LentNodes, suil: Path) -> None:
        super().__init__(folder, nodes, suil)
        self.source = folder / "files.json"
        write_file(self.source, json.dumps(self.read_files()))
        self.packages = self.list_names("package", "dpkg -s")
        self.services = self.list_names("service", "systemctl is-active")

    def build_command(self, is_plan: bool) -> list[str | Path]:
        files = json.loads(self.source.read_text())
        sums = "".join(f"{sha256(file['content'].encode()).hexdigest()}  {path}\n" for path, file in files.items())
        access = "\n".join(f"{file['owner']} {file['group']} {file['mode']}" for file in files.values())
        lines = [
            "set -e",
            f"dpkg-query -W {' '.join(self.packages)}",
            f"getent passwd {' '.join(USERS)}",
            f"systemctl is-active {' '.join(self.services)}",
            f"test \"$(stat -c '%U %G %a' {' '.join(files)})\" = '{access}'",
            f"differing=$(printf %s '{sums}' | sha256sum --check --quiet | cut -d : -f 1)",
        ]

        if is_plan:
            lines.append('test -z "$differing"')
        else:
            lines.append("for path in $differing; do case $path in")
            lines += [f"{path}) printf %s {shlex.quote(file['content'])} >{path} ;;" for path, file in files.items()]
            lines += ["esac; done", "case $differing in */etc/nginx/*) nginx -t && systemctl reload nginx ;; esac"]
        return self.build_ssh_command("\n".join(lines))


class BundleWrapNode(SuilNode):
    """Gives BundleWrap the resources that suil has put on the node."""

    def __init__(self, folder: Path, nodes: LentNodes, suil: Path, bundlewrap: BundleWrap) -> None:
        super().__init__(folder, nodes, suil)
        self.bundlewrap, self.source = bundlewrap, folder / "bundles/web/items.py"
        nodes.run_script(INSTALL_FILE)

        files: dict[str, dict[str, Any]] = {}
        for path, file in self.read_files().items():
            triggers = ["svc_systemd:nginx:reload"] if path.startswith("/etc/nginx/") else []
            files[path] = {**file, "mode": f"0{file['mode']}", "triggers": triggers}

        items: Items = {
            "files": files,
            "pkg_apt": {name: {} for name in self.list_names("package", "dpkg -s")},
            "users": {name: {} for name in USERS},
            "svc_systemd": {name: {} for name in self.list_names("service", "systemctl is-active")},
        }
        bundlewrap.write_items(folder, items, nodes)
        time_command(self.build_command(is_plan=False), folder, nodes)

    def build_command(self, is_plan: bool) -> list[str | Path]:
        return self.bundlewrap.build_command(self.folder, self.nodes, Case.DRY if is_plan else Case.CHANGE)

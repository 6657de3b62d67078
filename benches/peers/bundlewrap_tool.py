"""BundleWrap, with one shared connection to each node. It applies independent items of a node at the same time."""

import re
from collections import defaultdict
from pathlib import Path
from typing import Any

from lent_nodes import LentNodes
from peer_role import NODE_NAME, Role
from peer_tool import Case, Tool

from commands import write_file, write_lines

# BundleWrap asks the program `file` whether it may show a difference.
INSTALL_FILE = "apt-get -q -y install file"

Items = dict[str, dict[str, dict[str, Any]]]
"""The attributes of each item, by its type and its name."""


class BundleWrap(Tool):
    name = "BundleWrap"

    def __init__(self, programs: Path) -> None:
        self.program = programs / "bw"

    def write_project(self, folder: Path, role: Role, nodes: LentNodes, case: Case) -> None:
        self.write_items(folder, list_items(role), nodes)

    def write_items(self, folder: Path, items: Items, nodes: LentNodes) -> None:
        sharing = f"ControlMaster auto\nControlPersist 60\nControlPath {folder}/%h\n"
        write_file(folder / "ssh_config", nodes.ssh_config.read_text() + sharing)

        node = {"bundles": ["web"], "os": "debian", "os_version": (12,)}
        write_file(folder / "nodes.py", f"nodes = {dict.fromkeys(nodes.names, node)}\n")
        write_file(folder / "groups.py", "groups = {}\n")

        lines = [f"{item_type} = {named_items}" for item_type, named_items in items.items()]
        lines.append(f"for file in files.values(): file['content'] = file['content'].replace({NODE_NAME!r}, node.name)")
        write_lines(folder / "bundles/web/items.py", lines)

    def build_command(self, folder: Path, nodes: LentNodes, case: Case) -> list[str | Path]:
        environment = ["env", "BW_SSH_ARGS=-F ssh_config", "BW_SCP_ARGS=-F ssh_config"]
        verb = "verify" if case == Case.DRY else "apply"
        return [*environment, self.program, verb, "-p", str(len(nodes.names)), *nodes.names]

    def reports_no_change(self, output: str, node_count: int) -> bool:
        applied = re.findall(r"completed after .*\(\d+ OK, 0 fixed, \d+ skipped, 0 failed\)", output)
        verified = re.findall(r"node\d+ .*│ +0 │ +0 │ +100.0% ", output)
        return node_count in (len(applied), len(verified))


def list_items(role: Role) -> Items:
    items: Items = defaultdict(dict)

    # `pkg_apt` calls apt once for each package.
    if len(role.packages) == 1:
        items["pkg_apt"][role.packages[0]] = {}
        after_packages = []
    else:
        items["actions"]["packages"] = {"command": role.install_command, "unless": role.install_test}
        after_packages = ["action:packages"]

    # The scripts of packages add users too, and only one program at a time can lock /etc/passwd.
    for user in role.users:
        items["users"][user.name] = {"home": user.home, "shell": user.shell, "after": after_packages}
        if user.has_home:
            items["directories"][user.home] = {"owner": user.name, "group": user.name}

    items["directories"] |= {path: {"mode": "0755"} for path in role.directories}
    for file in role.files:
        restarts = [f"svc_systemd:{each.name}:restart" for each in role.services if each.restart_on == file.path]
        attributes = {"content": file.content, "mode": file.mode, "triggers": restarts, "after": after_packages}
        items["files"][file.path] = attributes
    items["symlinks"] |= {link.path: {"target": link.target} for link in role.links}
    items["actions"] |= {line.text: {"command": line.command, "unless": line.test} for line in role.lines}
    for number, command in enumerate(role.commands):
        attributes = {"command": command.run, "unless": f"test -e {command.creates}", "after": ["directory:"]}
        items["actions"][f"step{number}"] = attributes

    after_units = []
    for file in role.list_unit_files():
        items["files"][file.path] = {"content": file.content, "mode": file.mode, "triggers": ["action:daemon-reload"]}
        items["actions"]["daemon-reload"] = {"command": "systemctl daemon-reload", "triggered": True}
        after_units = ["action:daemon-reload", "file:", "user:"]
    for service in role.list_services_and_timers():
        items["svc_systemd"][service.name] = {"after": after_packages + after_units}
    return items

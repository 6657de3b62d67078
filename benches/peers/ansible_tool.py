"""Ansible, with pipelining and the strategy `free`. It gathers no facts, because the roles need none."""

import json
import re
from pathlib import Path
from typing import Any

from lent_nodes import LentNodes
from peer_role import File, Role
from peer_tool import Case, Tool

from commands import write_file, write_lines

Task = dict[str, Any]


class Ansible(Tool):
    name = "Ansible"

    def __init__(self, programs: Path) -> None:
        self.program = programs / "ansible-playbook"

    def write_project(self, folder: Path, role: Role, nodes: LentNodes, case: Case) -> None:
        defaults = ["[defaults]", "inventory = hosts", f"forks = {len(nodes.names)}", "strategy = free"]
        ssh_arguments = f"-F {nodes.ssh_config} -C -o ControlMaster=auto -o ControlPersist=60s"
        connection = ["[ssh_connection]", "pipelining = True", f"ssh_args = {ssh_arguments}"]
        write_lines(folder / "ansible.cfg", defaults + connection)
        write_lines(folder / "hosts", [*nodes.names, "[all:vars]", "ansible_python_interpreter=/usr/bin/python3"])

        play = {"hosts": "all", "gather_facts": False, "become": True}
        steps = {"tasks": list_tasks(role), "handlers": list_handlers(role)}
        write_file(folder / "site.yaml", json.dumps([play | steps], indent=2))

    def build_command(self, folder: Path, nodes: LentNodes, case: Case) -> list[str | Path]:
        return ["env", "ANSIBLE_HOME=home", self.program, "site.yaml", *(["--check"] if case == Case.DRY else [])]

    def reports_no_change(self, output: str, node_count: int) -> bool:
        return len(re.findall(r": ok=\d+ +changed=0 +unreachable=0 +failed=0 ", output)) == node_count


def list_tasks(role: Role) -> list[Task]:
    tasks: list[Task] = [{"apt": {"name": role.packages}}]
    for user in role.users:
        tasks.append(
            {"user": {"name": user.name, "home": user.home, "shell": user.shell, "create_home": user.has_home}}
        )

    tasks += [{"file": {"path": path, "state": "directory"}} for path in role.directories]
    for file in role.files:
        restarts = [f"restart {service.name}" for service in role.services if service.restart_on == file.path]
        tasks.append(build_copy_task(file, restarts))
    tasks += [{"file": {"path": link.path, "src": link.target, "state": "link"}} for link in role.links]
    tasks += [{"lineinfile": {"path": line.path, "line": line.text, "create": True}} for line in role.lines]
    tasks += [{"command": {"cmd": command.run, "creates": command.creates}} for command in role.commands]

    # The handlers come first, so that no service is started and then restarted.
    tasks += [build_copy_task(file, ["reload systemd"]) for file in role.list_unit_files()]
    tasks.append({"meta": "flush_handlers"})
    for service in role.list_services_and_timers():
        tasks.append({"systemd_service": {"name": service.name, "state": "started", "enabled": True}})
    return tasks


def build_copy_task(file: File, handlers: list[str]) -> Task:
    content = file.content_with("{{ inventory_hostname }}")
    return {"copy": {"dest": file.path, "content": content, "mode": file.mode}, "notify": handlers}


def list_handlers(role: Role) -> list[Task]:
    handlers: list[Task] = [{"name": "reload systemd", "systemd_service": {"daemon_reload": True}}]
    for name in [service.name for service in role.services if service.restart_on]:
        handlers.append({"name": f"restart {name}", "systemd_service": {"name": name, "state": "restarted"}})
    return handlers

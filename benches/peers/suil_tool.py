"""suil, with the role under `resources`."""

import json
from pathlib import Path
from typing import Any

from lent_nodes import KEY, SAME_KEY_EXCHANGE, LentNodes
from peer_role import NODE_NAME, Role, Service
from peer_tool import Case, Tool

from commands import write_file, write_lines

SUIL, SUIL_WITH_DEFAULTS = "suil", "suil, defaults"


class Suil(Tool):
    """Has the key exchange of the peers, and changes all nodes at once. With `has_defaults`, it does neither."""

    def __init__(self, program: Path, has_defaults: bool = False) -> None:
        self.program, self.has_defaults = program, has_defaults
        self.name = SUIL_WITH_DEFAULTS if has_defaults else SUIL

    def write_project(self, folder: Path, role: Role, nodes: LentNodes, case: Case) -> None:
        ssh_options = [f"UserKnownHostsFile={nodes.known_hosts}"]
        deployment = {"ssh_user": nodes.user, "ssh_key": str(KEY), "ssh_options": ssh_options}
        common: dict[str, Any] = {"hierarchy": ["roles/{role}.yaml", "nodes/{node}.yaml"], "deployment": deployment}
        if case == Case.KEPT:
            deployment["ssh_persist"] = "60s"
        if not self.has_defaults:
            ssh_options.append(SAME_KEY_EXCHANGE)
            common["batch"] = False
        write_lines(folder / "data/common.yaml", [f"{key}: {json.dumps(value)}" for key, value in common.items()])

        for node in nodes.members:
            write_file(
                folder / f"data/nodes/{node.name}.yaml", f"role: web\ndeployment: {{ssh_host: {node.address}}}\n"
            )

        resources = [f"  {key}: {json.dumps(value)}" for key, value in self.list_resources(role).items()]
        write_lines(folder / "data/roles/web.yaml", ["modules: [resources]", "resources:", *resources])
        for file in role.files:
            if NODE_NAME in file.content:
                write_file(folder / f"templates{file.path}.j2", file.content_with("{{ suil.node }}"))

    def list_resources(self, role: Role) -> dict[str, dict[str, Any]]:
        resources: dict[str, dict[str, Any]] = {f"package {name}": {} for name in role.packages}
        for user in role.users:
            resources[f"user {user.name}"] = {"home": user.home, "shell": user.shell, "create_home": user.has_home}

        resources |= {f"directory {path}": {} for path in role.directories}
        for file in role.files:
            source = {"template": f"{file.path[1:]}.j2"} if NODE_NAME in file.content else {"content": file.content}
            resources[f"file {file.path}"] = source | {"mode": file.mode}
        resources |= {f"link {link.path}": {"target": link.target} for link in role.links}
        resources |= {f"line {line.path}": {"line": line.text, "create": True} for line in role.lines}
        for number, command in enumerate(role.commands):
            resources[f"command step{number}"] = {"run": command.run, "creates": command.creates}

        resources |= {f"unit {unit.name}": {"content": unit.content} for unit in role.units}
        for timer in role.timers:
            schedule = {"command": timer.command, "user": timer.user, "on_calendar": timer.on_calendar}
            resources[f"timer {timer.name}"] = schedule
        return resources | {f"service {service.name}": self.describe_service(service) for service in role.services}

    def describe_service(self, service: Service) -> dict[str, Any]:
        attributes: dict[str, Any] = {"running": True, "enabled": True}
        if service.restart_on:
            attributes["restart_on"] = [f"file {service.restart_on}"]
        return attributes

    def build_command(self, folder: Path, nodes: LentNodes, case: Case) -> list[str | Path]:
        return [self.program, "apply", "--role", "web", "--dry-run" if case == Case.DRY else "--confirm"]

    def reports_no_change(self, output: str, node_count: int) -> bool:
        return f"plan: nothing to do on {node_count} node" in output

"""pyinfra. With `--yes`, it skips its preview of the changes."""

import re
from pathlib import Path

from lent_nodes import KEY, LentNodes
from peer_role import NODE_NAME, Role
from peer_tool import Case, Tool

from commands import write_file, write_lines

IMPORTS = """from io import StringIO

from pyinfra import host
from pyinfra.facts.files import File
from pyinfra.operations import apt, files, server, systemd
from pyinfra.operations.util import any_changed
"""


class Pyinfra(Tool):
    name = "pyinfra"
    can_keep_connections = False

    def __init__(self, programs: Path) -> None:
        self.program = programs / "pyinfra"

    def write_project(self, folder: Path, role: Role, nodes: LentNodes, case: Case) -> None:
        hosts = [(node.name, {"ssh_hostname": node.address}) for node in nodes.members]
        login = {"ssh_user": nodes.user, "ssh_key": str(KEY), "ssh_known_hosts_file": str(nodes.known_hosts)}
        write_file(folder / "inventory.py", f"hosts = {(hosts, login)}\n")
        write_lines(folder / "deploy.py", [IMPORTS, *list_operations(role)])

    def build_command(self, folder: Path, nodes: LentNodes, case: Case) -> list[str | Path]:
        mode = ["--dry", "--json"] if case == Case.DRY else ["--yes"]
        return [self.program, "--sudo", "--parallel", str(len(nodes.names)), *mode, "inventory.py", "deploy.py"]

    def reports_no_change(self, output: str, node_count: int) -> bool:
        if '"plan"' in output:
            return output.count('"hosts_with_change": []') == output.count('"hosts_with_change"') > 0
        return re.search(r"Grand total +(\d+) +- +- +\1 ", output) is not None


def list_operations(role: Role) -> list[str]:
    operations = [f"apt.packages({list(role.packages)})"]
    for user in role.users:
        home = f"home={user.home!r}, create_home={user.has_home}, ensure_home=False"
        operations.append(f"server.user({user.name!r}, shell={user.shell!r}, {home})")

    operations += [f"files.directory({path!r})" for path in role.directories]
    operations.append("written = {}")
    for file in [*role.files, *role.list_unit_files()]:
        content = f"StringIO({file.content!r}.replace({NODE_NAME!r}, host.name))"
        operations.append(f"written[{file.path!r}] = files.put({content}, {file.path!r}, mode={file.mode[1:]!r})")
    operations += [f"files.link({link.path!r}, target={link.target!r})" for link in role.links]
    operations += [f"files.line({line.path!r}, '^{line.text}$')" for line in role.lines]
    for command in role.commands:
        operations.append(f"if not host.get_fact(File, path={command.creates!r}): server.shell({command.run!r})")

    if unit_files := [f"written[{file.path!r}]" for file in role.list_unit_files()]:
        operations.append(f"systemd.daemon_reload(_if=any_changed({', '.join(unit_files)}))")
    for service in role.list_services_and_timers():
        if service.restart_on:
            has_changed = f"written[{service.restart_on!r}].did_change"
            operations.append(f"server.shell('systemctl restart {service.name}', _if={has_changed})")
        operations.append(f"systemd.service({service.name!r}, running=True, enabled=True)")
    return operations

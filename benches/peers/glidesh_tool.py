"""glidesh, in its mode `async`. Where it has no module for a resource, it gets a `shell` task with a `check`."""

import json
import re
from pathlib import Path

from lent_nodes import KEY, LentNodes
from peer_role import File, Role, User
from peer_tool import Case, Tool

from commands import write_file, write_lines


class Glidesh(Tool):
    name = "glidesh"
    can_keep_connections = False

    def __init__(self, program: Path) -> None:
        self.program = program

    def write_project(self, folder: Path, role: Role, nodes: LentNodes, case: Case) -> None:
        hosts = [f'host "{node.name}" "{node.address}" user="{nodes.user}"' for node in nodes.members]
        write_lines(folder / "inventory.kdl", ['group "web" run-as="root" {', *hosts, "}"])
        write_file(folder / "home/.ssh/known_hosts", nodes.known_hosts.read_text())

        write_lines(folder / "plan.kdl", ['plan "web" {', 'mode "async"', *list_steps(role), "}"])
        for file in [*role.files, *role.list_unit_files()]:
            write_file(folder / f"files{file.path}", file.content_with("${@host.name}"))

    def build_command(self, folder: Path, nodes: LentNodes, case: Case) -> list[str | Path]:
        # glidesh reads host keys only from the home, and writes its logs there.
        program: list[str | Path] = ["env", f"HOME={folder}/home", self.program]
        selection = ["--inventory", "inventory.kdl", "--plan", "plan.kdl", "--target", "web"]
        options = ["--key", str(KEY), "--no-agent", "--no-tui", "--concurrency", str(len(nodes.names))]
        return [*program, "run", *selection, *options, *(["--dry-run"] if case == Case.DRY else [])]

    def reports_no_change(self, output: str, node_count: int) -> bool:
        return re.search(rf"{node_count} ok, 0 failed, 0 (changed|would change)", output) is not None


def list_steps(role: Role) -> list[str]:
    # The module `package` updates the lists and calls apt once for each package.
    if len(role.packages) == 1:
        steps = [format_step("packages", [f'package "{role.packages[0]}"'])]
    else:
        steps = [format_step("packages", [format_shell_task(role.install_command, role.install_test)])]

    steps.append(format_step("users", [format_user_task(user) for user in role.users]))
    directories = [format_shell_task(f"mkdir -p {path}", f"test -d {path}") for path in role.directories]
    steps.append(format_step("directories", directories))
    steps += [format_step(file.path, [format_file_task(file)]) for file in role.files]

    for link in role.links:
        test = f'test "$(readlink {link.path})" = {link.target}'
        steps.append(format_step(link.path, [format_shell_task(f"ln -sfn {link.target} {link.path}", test)]))
    steps += [format_step(line.text, [format_shell_task(line.command, line.test)]) for line in role.lines]
    for command in role.commands:
        steps.append(format_step(command.run, [format_shell_task(command.run, f"test -e {command.creates}")]))

    if unit_files := role.list_unit_files():
        steps.append(format_step("units", [format_file_task(file) for file in unit_files]))
        # A subscribed task runs in spite of its check.
        steps.append(format_step("reload", [format_shell_task("systemctl daemon-reload", "true")], "units"))
    for service in role.list_services_and_timers():
        task = f'systemd "{service.name}" state="started" enabled=#true'
        steps.append(format_step(f"service {service.name}", [task], service.restart_on))
    return steps


def format_step(name: str, tasks: list[str], subscribe: str | None = None) -> str:
    subscription = f' subscribe="{subscribe}"' if subscribe else ""
    return "\n".join([f'step "{name}"{subscription} {{', *tasks, "}"])


def format_shell_task(command: str, check: str) -> str:
    return f"shell {json.dumps(command)} check={json.dumps(check)}"


def format_file_task(file: File) -> str:
    return f'file "{file.path}" src="files{file.path}" template=#true mode="{file.mode}"'


def format_user_task(user: User) -> str:
    # The module `user` always creates the home.
    if user.has_home:
        return f'user "{user.name}" shell="{user.shell}"'
    return format_shell_task(f"useradd -M -d {user.home} -s {user.shell} {user.name}", f"id {user.name}")

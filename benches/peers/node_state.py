"""Checks that the nodes have the state that a role describes."""

import sys
import time
from collections.abc import Iterator
from dataclasses import dataclass

from lent_nodes import LentNodes
from peer_role import NODE_NAME, Role

SEPARATOR = "--- end of answer ---"

# Only suil waits for the services that it starts.
SECONDS_TO_START = 10


@dataclass(frozen=True)
class Probe:
    command: str
    expected: str


def list_probes(role: Role) -> Iterator[Probe]:
    for package in role.packages:
        yield Probe(f"dpkg-query -W -f '${{db:Status-Status}}' {package}", "installed")
    for user in role.users:
        yield Probe(f"getent passwd {user.name} | cut -d : -f 6,7", f"{user.home}:{user.shell}")
        yield Probe(f"test -e {user.home} && stat -c %U {user.home}", user.name if user.has_home else "")

    for path in role.directories:
        yield Probe(f"stat -c '%F %a %U' {path}", "directory 755 root")
    for file in [*role.files, *(unit.file for unit in role.units)]:
        yield Probe(f"stat -c '%04a %U' {file.path}; cat {file.path}", f"{file.mode} root\n{file.content}")
    for link in role.links:
        yield Probe(f"readlink {link.path}", link.target)
    for line in role.lines:
        yield Probe(f"grep -xF {line.text} {line.path}", line.text)
    for command in role.commands:
        yield Probe(f"ls {command.creates}", command.creates)

    # suil writes the units of a timer in its own way, so this asks systemd what they mean.
    for timer in role.timers:
        yield Probe(f"systemctl show -P User {timer.name}.service", timer.user)
        yield Probe(f"systemctl show -P ExecStart {timer.name}.service | grep -cF '{timer.command}'", "1")
        yield Probe(f"systemctl show -P TimersCalendar {timer.name}.timer | grep -cF '{timer.on_calendar}'", "1")
    for service in role.list_services_and_timers():
        yield Probe(f"systemctl is-active {service.name}; systemctl is-enabled {service.name}", "active\nenabled")


def find_differences(nodes: LentNodes, probes: list[Probe]) -> list[str]:
    script = "".join(f"({probe.command}) </dev/null 2>&1 || true; echo '{SEPARATOR}'\n" for probe in probes)

    differences = []
    for name, output in nodes.run_script(script).items():
        for probe, answer in zip(probes, output.split(SEPARATOR)[:-1], strict=True):
            expected = probe.expected.replace(NODE_NAME, name).strip()
            if answer.strip() != expected:
                differences.append(f"{name}: `{probe.command}` prints {answer.strip()!r}, and not {expected!r}")
    return differences


def check_state(nodes: LentNodes, probes: list[Probe], tool_name: str) -> None:
    deadline = time.monotonic() + SECONDS_TO_START
    while differences := find_differences(nodes, probes):
        if time.monotonic() > deadline:
            sys.exit("\n".join([*differences, f"peers: {tool_name} has left the nodes in the wrong state"]))
        time.sleep(0.5)

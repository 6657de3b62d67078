"""Reads the packages, services, ports and files of a Debian node with its own tools, and compares two such readings."""

import re
from dataclasses import dataclass

from fleet_node import FleetNode

READERS = [
    "dpkg-query -W -f '${db:Status-Status} ${Package} ${Version}\\n' | grep -vE '^(config-files|not-installed)'",
    "awk '/^Package:/ { name = $2 } /^Auto-Installed: 1/ { print name }' /var/lib/apt/extended_states",
    "systemctl list-units --plain --no-legend --type service,socket,timer --state running,listening,waiting",
    "ss -Hlntu",
    "find /etc -type f -exec md5sum {} + -o -type l -printf '%l  %p\\n'",
    "find /etc -type f -printf '%U:%G:%m  %p\\n'",
    "find /usr /opt ! -type d",
    "find /var/lib /var/spool /var/www /srv -mindepth 1 -maxdepth 1 -type d",
    "cut -d : -f 1 /etc/passwd",
]
# Logins and systemd itself start and stop these units.
PASSING_UNITS = re.compile(r"user@|systemd-|ssh@|anacron\.service")
# The kernel chooses ports from here on.
FIRST_EPHEMERAL_PORT = 32768


@dataclass(frozen=True)
class Snapshot:
    packages: dict[str, str]
    """The state and version of each package, and whether it is marked as automatic."""
    units: set[str]
    ports: set[str]
    settings: dict[str, str]
    """The digest, owner and mode of each file in /etc, and the target of each symlink."""
    programs: set[str]
    """The paths in /usr and /opt."""
    data_folders: set[str]
    accounts: set[str]


def read_ports(lines: list[str]) -> set[str]:
    ports = {(words[0], int(words[4].rpartition(":")[2])) for words in map(str.split, lines)}
    return {f"{port}/{protocol}" for protocol, port in ports if port < FIRST_EPHEMERAL_PORT}


def take_snapshot(node: FleetNode) -> Snapshot:
    answers = node.run("; echo ====; ".join(READERS)).split("====\n")
    installed, automatic, units, ports, digests, owners, programs, folders, accounts = map(str.splitlines, answers)

    packages = {}
    for state, name, version in map(str.split, installed):
        packages[name] = f"{state} {version} {'automatic' if name in automatic else 'manual'}"

    settings: dict[str, str] = {}
    for line in digests + owners:
        value, _, path = line.partition("  ")
        settings[path] = settings.get(path, "") + value

    names = {line.split()[0] for line in units if not PASSING_UNITS.match(line)}
    return Snapshot(packages, names, read_ports(ports), settings, set(programs), set(folders), set(accounts))


def list_differences(one: dict[str, str], other: dict[str, str]) -> set[str]:
    return {name for name in one.keys() | other.keys() if one.get(name) != other.get(name)}

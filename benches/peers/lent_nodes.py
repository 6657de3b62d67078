"""Fresh Debian 12 nodes from `tests/fleet/fleet lend`."""

import contextlib
import os
import statistics
import subprocess
import sys
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass
from pathlib import Path

from commands import write_file

FLEET = Path(__file__).resolve().parents[2] / "tests/fleet/fleet"
KEY = Path(os.environ.get("FLEET_DIR", "/var/tmp/fleet")) / "key"

# The clients in pyinfra and glidesh choose curve25519 by themselves. OpenSSH prefers a slower, quantum-safe exchange.
SAME_KEY_EXCHANGE = "KexAlgorithms=curve25519-sha256"

# The tools differ in whether they install recommended packages, unless the node's own setting says no.
PREPARE = """
systemctl is-system-running --wait || true
echo 'APT::Install-Recommends "false";' >/etc/apt/apt.conf.d/99recommends
"""


@dataclass(frozen=True)
class LentNode:
    name: str
    address: str
    host_key: str
    name_in_fleet: str

    def read_processor_seconds(self) -> float:
        """The fleet gives each node a control group, which counts the time of all its processes."""
        hierarchy = next(path for path in map(Path, ["/sys/fs/cgroup/unified", "/sys/fs/cgroup"]) if path.exists())
        group = f"{os.environ.get('FLEET_BRIDGE', 'fleet0')}-{self.name_in_fleet}"
        usage = dict(line.split() for line in (hierarchy / group / "cpu.stat").read_text().splitlines())
        return int(usage["usage_usec"]) / 1e6


class LentNodes:
    """The nodes, and the files with which ssh logs in to them."""

    def __init__(self, members: list[LentNode], folder: Path, user: str) -> None:
        self.members, self.user = members, user
        self.names = [node.name for node in members]

        self.known_hosts = folder / "known_hosts"
        write_file(self.known_hosts, "".join(f"{node.address} {node.host_key}\n" for node in members))

        self.ssh_config = folder / "ssh_config"
        hosts = [f"Host {node.name}\nHostName {node.address}" for node in members]
        options = [f"User={user}", f"IdentityFile={KEY}", f"UserKnownHostsFile={self.known_hosts}", SAME_KEY_EXCHANGE]
        write_file(self.ssh_config, "\n".join([*hosts, "Host *", *options, ""]))

    def run_script(self, script: str) -> dict[str, str]:
        """Runs a shell script as root on all nodes at once, and returns the output of each. It must succeed."""

        def run_on_node(name: str) -> str:
            command = ["ssh", "-F", str(self.ssh_config), name, "sudo sh -e"]
            ended = subprocess.run(command, input=script, capture_output=True, text=True, check=False)
            if ended.returncode != 0:
                sys.exit(f"peers: this script failed on {name}:\n{script}\n{ended.stdout[-2000:]}{ended.stderr}")
            return ended.stdout

        with ThreadPoolExecutor(len(self.names)) as pool:
            return dict(zip(self.names, pool.map(run_on_node, self.names), strict=True))

    def read_processor_seconds(self) -> float:
        """Returns the time of an average node since its start."""
        return statistics.mean(node.read_processor_seconds() for node in self.members)


@contextlib.contextmanager
def borrow_nodes(count: int, folder: Path, user: str = "deploy") -> Iterator[LentNodes]:
    """Starts `node1`, `node2` and so on, and waits until they have booted."""
    names = [f"node{number}" for number in range(1, count + 1)]
    environment, pipe = os.environ | {"FLEET_SYNC": "yes"}, subprocess.PIPE

    with contextlib.ExitStack() as stack:
        lenders = {}
        for name in names:
            lender = subprocess.Popen([FLEET, "lend", "debian", name], env=environment, stdin=pipe, stdout=pipe)
            lenders[name] = stack.enter_context(lender)

        members = []
        for name, lender in lenders.items():
            answer = lender.stdout.readline().decode().strip() if lender.stdout else ""
            if not answer:
                sys.exit("peers: the fleet could not lend a node")
            name_in_fleet, address, host_key = answer.split(maxsplit=2)
            members.append(LentNode(name, address, host_key, name_in_fleet))

        nodes = LentNodes(members, folder, user)
        nodes.run_script(PREPARE)
        yield nodes

"""A borrowed node whose processor time can be read, and which runs the scripts of cases."""

import contextlib
import os
import subprocess
from collections.abc import Iterator
from dataclasses import dataclass, replace
from pathlib import Path

from fleet_node import KEY, QUICK_EXCHANGE, ROOT, FleetNode, borrow_node

FUNCTIONS = [ROOT / "tests/resources/kind_contract/functions.sh", Path(__file__).with_name("functions.sh")]


class CaseError(Exception):
    """A case has not done its work, so its figures would mean nothing."""


@dataclass(frozen=True)
class MeasuredNode:
    for_suil: FleetNode
    for_scripts: FleetNode
    """Keeps one connection open. Otherwise systemd would start and stop root's user manager during the steps."""
    usage_file: Path

    def read_processor_seconds(self) -> float:
        """Counts all processes of the node, so also the work that suil leaves to systemd or to a database."""
        usage = dict(line.split() for line in self.usage_file.read_text().splitlines())
        return int(usage["usage_usec"]) / 1e6

    def run_script(self, script: str, numbers: range) -> str:
        lines = [path.read_text() for path in FUNCTIONS]
        lines += [f"numbers='{' '.join(map(str, numbers))}'", "mkdir -p /srv/g && cd /srv/g", script]
        command = self.for_scripts.ssh("\n".join(lines))

        ended = subprocess.run(command, check=False, stdin=subprocess.DEVNULL, capture_output=True, text=True)
        if ended.returncode != 0:
            raise CaseError(f"this script ended with {ended.returncode}:\n{script}\n{ended.stderr[-2000:]}")
        return ended.stdout


def find_usage_file(node: FleetNode) -> Path:
    """`tests/fleet/fleet` gives each node a control group, which is named after the fleet's bridge and the node."""
    bridge = os.environ.get("FLEET_BRIDGE", "fleet0")
    for address_file in KEY.parent.glob("nodes/*/ip"):
        # Other programs may return their nodes to the fleet meanwhile.
        with contextlib.suppress(FileNotFoundError):
            if address_file.read_text().strip() != node.address:
                continue
            for hierarchy in ["/sys/fs/cgroup", "/sys/fs/cgroup/unified"]:
                usage_file = Path(hierarchy) / f"{bridge}-{address_file.parent.name}/cpu.stat"
                if usage_file.exists():
                    return usage_file
    raise SystemExit(f"cannot read the processor time of the node {node.address}: it has no cgroup of version 2")


@contextlib.contextmanager
def borrow_measured_node(folder: Path) -> Iterator[MeasuredNode]:
    with borrow_node(folder, syncs_disk=False) as node:
        # The cheaper the login, the less it hides of the growth.
        for_suil = replace(node, more_options=(QUICK_EXCHANGE,))
        sharing = ("ControlMaster=auto", "ControlPersist=10m", f"ControlPath={folder}/socket")
        for_scripts = replace(node, more_options=for_suil.more_options + sharing)

        try:
            yield MeasuredNode(for_suil, for_scripts, find_usage_file(node))
        finally:
            close = ["ssh", *for_scripts.ssh_options(), "-O", "exit", node.address]
            subprocess.run(close, check=False, capture_output=True)

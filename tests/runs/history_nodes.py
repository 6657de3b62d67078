"""Lets one node live through several histories, gives a new node only their last data, and compares the two."""

import base64
import fnmatch
import json
import re
import shlex
import subprocess
import tempfile
import time
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack
from dataclasses import dataclass, field, replace
from pathlib import Path

from fleet_node import QUICK_EXCHANGE, FleetNode, borrow_node, write_file
from history_jobs import FILES_PORT, ONE_TWO, SERVER, build_archive
from history_steps import History, PlacedHistory

# The exemptions are fixed:
# - data, which each job names in `data`; logs, and suil's own records, because the observer does not read /var
# - what others made, because both nodes get the same setup
# - an attribute that the data has dropped, such as `mode`: no job drops one
# - the settings of sshd, the firewall and the network: no job deletes one
OBSERVER = Path(__file__).with_name("node_observer.py").read_text()
SETTLING_SECONDS = 8
BOOT_SECONDS = 120
# On purpose: a real server needs more than a second to boot, and timers notice that.
SLOW_START = "ExecStart=/bin/sleep 2"
COMMON_SETUP = rf"""set -e
export DEBIAN_FRONTEND=noninteractive
printf %s {shlex.quote(SERVER)} >/opt/server.py
printf '%s\n' [Unit] DefaultDependencies=no Before=sysinit.target [Service] Type=oneshot '{SLOW_START}' \
    [Install] WantedBy=sysinit.target >/etc/systemd/system/slow-boot.service
printf '%s\n' [Service] 'ExecStart=/usr/bin/python3 -m http.server -b 127.0.0.1 -d /var/tmp {FILES_PORT}' \
    [Install] WantedBy=multi-user.target >/etc/systemd/system/files.service
systemctl enable -q --no-reload slow-boot files
systemctl start files
"""


class FailedApplyError(Exception):
    """Has what suil has printed."""


@dataclass
class Outcome:
    differences: list[str] = field(default_factory=list)
    is_announced: bool = False
    """True if a plan has said that something of this history stays."""


@dataclass(frozen=True)
class ComparedNode:
    suil: Path
    folder: Path
    node: FleetNode

    def run(self, script: str, stdin: str = "") -> str:
        ended = subprocess.run(self.node.ssh(script), check=False, input=stdin, capture_output=True, text=True)
        if ended.returncode != 0:
            raise RuntimeError(f"{script[-200:]}: {ended.stderr}")
        return ended.stdout

    def set_up(self, placed: list[PlacedHistory]) -> None:
        script = COMMON_SETUP
        for version in ONE_TWO:
            packed = base64.b64encode(build_archive(version)).decode()
            script += f"printf {version} >/var/tmp/{version}; echo {packed} | base64 -d >/var/tmp/{version}.tar\n"
            write_file(self.folder / f"files/{version}/version", version)
            write_file(self.folder / f"files/{version}/{version}/only-here", version)

        script += "\n".join(f"({one.build_setup() or ':'}\n)" for one in placed)
        self.run('sh -c "$(cat)"', f"{script}\nsystemctl daemon-reload")

    def apply(self, placed: list[PlacedHistory], step: int) -> str:
        resources = {name: attributes for one in placed for name, attributes in one.declare(step).items()}
        self.node.write_workspace(self.folder, {"modules": ["resources"], "resources": resources})
        write_file(self.folder / "data/common.yaml", "prune: yes\ndeployment: {service_watch_time: 1s}\n")

        command = [str(self.suil), "apply", "--confirm", "--node", "n"]
        ended = subprocess.run(command, check=False, cwd=self.folder, input="", capture_output=True, text=True)
        if ended.returncode != 0:
            raise FailedApplyError(ended.stderr or ended.stdout)
        return ended.stdout

    def reboot(self) -> None:
        read_boot = "systemctl is-system-running --wait >/dev/null; cat /proc/sys/kernel/random/boot_id"
        earlier_boot = self.run(read_boot)
        self.node.run("systemctl reboot")

        deadline = time.monotonic() + BOOT_SECONDS
        while self.node.run(read_boot) in ("", earlier_boot):
            if time.monotonic() > deadline:
                raise RuntimeError("the node has not returned")
            time.sleep(0.5)  # On purpose: the interval of this polling loop.

    def observe(self) -> dict[str, object]:
        return json.loads(self.run("python3 -", OBSERVER))


def list_differences(nodes: list[ComparedNode], placed: list[PlacedHistory]) -> list[str]:
    """Polls until the nodes are equal, since a reload or a job may still be under way."""
    exempt = [pattern for one in placed for pattern in one.list_data_patterns()]
    deadline = time.monotonic() + SETTLING_SECONDS
    while True:
        with ThreadPoolExecutor() as pool:
            old, new = pool.map(ComparedNode.observe, nodes)
        names = [name for name in sorted(old.keys() | new.keys()) if old.get(name) != new.get(name)]
        names = [name for name in names if not any(fnmatch.fnmatch(name, pattern) for pattern in exempt)]

        if not names or time.monotonic() > deadline:
            return [f"{name}: {old.get(name)!r}, but {new.get(name)!r} on a new node" for name in names]


def find_causes(text: str, placed: list[PlacedHistory]) -> list[PlacedHistory]:
    """Returns the histories that a difference or an error names, or else all that could have caused it."""
    named = [one for one in placed if one.tag in text or re.match(rf"port {one.port // 10}\d:", text)]
    return named or [one for one in placed if one.history.job.is_exclusive] or placed


def compare_nodes(suil: Path, placed: list[PlacedHistory], planted_fault: str = "") -> dict[History, Outcome]:
    last_step = max(len(one.history.steps) for one in placed) - 1

    with ExitStack() as stack, ThreadPoolExecutor() as pool:
        nodes = []
        for _ in range(2):
            folder = Path(stack.enter_context(tempfile.TemporaryDirectory(prefix="history-")))
            node = stack.enter_context(borrow_node(folder, syncs_disk=False))
            nodes.append(ComparedNode(suil, folder, replace(node, more_options=(QUICK_EXCHANGE,))))
        list(pool.map(lambda node: node.set_up(placed), nodes))

        old, new = nodes
        first_apply = pool.submit(new.apply, placed, last_step)
        plans = "".join(old.apply(placed, step) for step in range(last_step + 1))
        first_apply.result()
        old.run(planted_fault or "true")

        differences = list_differences(nodes, placed)
        list(pool.map(ComparedNode.reboot, nodes))
        later = [difference for difference in list_differences(nodes, placed) if difference not in differences]

    outcomes = {one.history: Outcome() for one in placed}
    for difference in differences + [f"{text} (after a reboot)" for text in later]:
        for one in find_causes(difference, placed):
            outcomes[one.history].differences.append(difference)
    for one in placed:
        outcomes[one.history].is_announced = bool(re.search(rf"{one.tag}.* · stays: ", plans))
    return outcomes


def try_histories(suil: Path, histories: list[History]) -> dict[History, Outcome]:
    """A failed apply spoils the node for all of its histories. They begin again without the one that it names."""
    placed = [PlacedHistory(history, number) for number, history in enumerate(histories)]
    if not placed:
        return {}
    try:
        return compare_nodes(suil, placed)
    except FailedApplyError as error:
        message = str(error)

    errors = "\n".join(re.findall(r"^suil: (?!warning).*", message, re.MULTILINE))
    if len(placed) == 1:
        return {histories[0]: Outcome([f"an apply has failed: {message}"])}

    suspects = [one.history for one in find_causes(errors, placed)]
    if len(suspects) == len(placed):
        half = len(placed) // 2
        return try_histories(suil, histories[:half]) | try_histories(suil, histories[half:])

    outcomes = try_histories(suil, [history for history in histories if history not in suspects])
    for history in suspects:
        outcomes |= try_histories(suil, [history])
    return outcomes

"""Times one run of a tool."""

import ctypes
import os
import resource
import signal
import subprocess
import sys
import time
from dataclasses import dataclass
from pathlib import Path

from lent_nodes import LentNodes
from peer_tool import Case, Tool

from commands import run_command

PR_SET_CHILD_SUBREAPER = 36  # from linux/prctl.h


@dataclass(frozen=True)
class Timing:
    seconds: float
    own_processor_seconds: float
    """The tool with its ssh."""
    node_processor_seconds: float
    """An average node."""


def time_command(command: list[str | Path], folder: Path, nodes: LentNodes) -> tuple[Timing, str]:
    """Returns the timing and the output. No connection remains open afterwards."""
    adopt_connections()
    node_seconds_before = nodes.read_processor_seconds()
    own_seconds_before = read_own_processor_seconds()

    begun = time.monotonic()
    try:
        output = run_command(*command, folder=folder)
        seconds = time.monotonic() - begun
    finally:
        end_connections()

    own_seconds = read_own_processor_seconds() - own_seconds_before
    return Timing(seconds, own_seconds, nodes.read_processor_seconds() - node_seconds_before), output


def time_tool(tool: Tool, case: Case, folder: Path, nodes: LentNodes) -> Timing:
    """Runs the project in `folder`. The tool must report a change exactly if the case has one."""
    command = tool.build_command(folder, nodes, case)
    if case == Case.KEPT:
        adopt_connections()
        run_command(*command, folder=folder)
    timing, output = time_command(command, folder, nodes)

    is_idle = case not in (Case.FIRST, Case.CHANGE)
    if tool.reports_no_change(output, len(nodes.names)) != is_idle:
        sys.exit(f"{output}\npeers: {tool.name} reports {'a' if is_idle else 'no'} change in the case `{case}`")
    print(f"{tool.name}, {case}: {timing.seconds:.2f} s", file=sys.stderr)
    return timing


def adopt_connections() -> None:
    """Makes the ssh processes that a tool leaves in the background children of this process."""
    ctypes.CDLL(None).prctl(PR_SET_CHILD_SUBREAPER, 1, 0, 0, 0)


def end_connections() -> None:
    children = subprocess.run(["pgrep", "-P", str(os.getpid()), "-x", "ssh"], stdout=subprocess.PIPE, check=False)
    for pid in map(int, children.stdout.split()):
        os.kill(pid, signal.SIGTERM)
        os.waitpid(pid, 0)


def read_own_processor_seconds() -> float:
    """Returns the time of all child processes that have ended."""
    used = resource.getrusage(resource.RUSAGE_CHILDREN)
    return used.ru_utime + used.ru_stime

"""Runs commands that must succeed, and compares what they leave. `benches/changes` uses this too."""

import os
import subprocess
import time
from dataclasses import dataclass
from pathlib import Path


@dataclass(frozen=True)
class TimedRun:
    seconds: float
    processor_seconds: float
    megabytes: float
    output: str


def time_command(command: list[str], folder: Path) -> TimedRun:
    """Runs a command that must succeed. Its output goes to a file: a connection may keep a pipe open."""
    log = folder / "log"
    with log.open("w") as output:
        began = time.perf_counter()
        child = subprocess.Popen(command, cwd=folder, stdin=subprocess.DEVNULL, stdout=output, stderr=output)
        _, status, used = os.wait4(child.pid, 0)
        seconds = time.perf_counter() - began
    child.returncode = os.waitstatus_to_exitcode(status)
    if child.returncode != 0:
        raise SystemExit(f"{log.read_text()[-3000:]}\n{command[0]} ended with {child.returncode}")
    return TimedRun(seconds, used.ru_utime + used.ru_stime, used.ru_maxrss / 1024, log.read_text())


def expect(what: str, found: object, wanted: object) -> None:
    if found != wanted:
        raise SystemExit(f"{what}: found {found!r}, expected {wanted!r}")

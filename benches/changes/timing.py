"""Times commands, and prints medians of rounds."""

import os
import statistics
import subprocess
import time
from collections import defaultdict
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
        raise SystemExit(f"{log.read_text()[-3000:]}\nchanges: {command[0]} ended with {child.returncode}")
    return TimedRun(seconds, used.ru_utime + used.ru_stime, used.ru_maxrss / 1024, log.read_text())


def expect(what: str, found: object, wanted: object) -> None:
    if found != wanted:
        raise SystemExit(f"changes: {what}: found {found!r}, expected {wanted!r}")


class Results:
    """The seconds of each case and program, one value for each round."""

    def __init__(self) -> None:
        self.times: dict[str, dict[str, list[float]]] = defaultdict(lambda: defaultdict(list))

    def add(self, case: str, program: str, run: TimedRun) -> None:
        self.times[case][program].append(run.seconds)

    def print(self, watch: float = 0) -> None:
        """Prints the time of suil in times of each other program, or the reverse for a slower one.

        `watch` seconds of suil do not count against a program that is faster: it watches no service.
        """
        for case, programs in self.times.items():
            print(case)
            for program, times in programs.items():
                pairs = list(zip(programs["suil"], times, strict=True))
                ratio = statistics.median(own / other for own, other in pairs)
                rest = statistics.median((own - watch) / other for own, other in pairs)
                words = f"suil takes {rest:.2f} x" + (f" plus {watch:g} s" if watch else "")
                words = "" if program == "suil" else words if ratio > 1 else f"{1 / ratio:.1f} x suil"
                spread = f"({min(times):.2f} to {max(times):.2f})"
                print(f"  {program:<12}{statistics.median(times):7.2f} s {spread:<20}{words}")

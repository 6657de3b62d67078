"""Measures suil's own process on a large fleet, and prints one line of JSON for each run. Needs root on Debian.

`plan` finds nothing to do, and `apply` changes one line on every node. The role has three modules with about 110 resources,
or with --replay 12 modules. It has a secret, and a file with the addresses of all nodes. The work of the nodes is not counted.

Exits with 1 if SUIL misses its target for memory: 250 MiB for up to 1,000 nodes, and 1 GiB for up to 10,000.
It also fails if a witness is read more often than once at the start and once for each batch.
"""

import argparse
import json
import math
import os
import resource
import subprocess
import sys
import tempfile
import time
from collections.abc import Iterator
from pathlib import Path

from fleet_workspace import FleetWorkspace
from replayed_fleet import ReplayedFleet
from simulated_fleet import SimulatedFleet

PLAN = ["plan", "--role", "web", "--detailed-exitcode"]
BATCH = 50
REPLAYS = 4
# The MiB that suil may use for up to this number of nodes.
MEMORY_TARGETS = {1_000: 250, 10_000: 1024}


def measure(fleet: FleetWorkspace, program: Path, open_files: int | None, *arguments: str) -> float:
    """Prints the figures of one run, and returns its peak memory in MiB. Exits if the run fails."""

    def limit_files() -> None:
        if open_files:
            resource.setrlimit(resource.RLIMIT_NOFILE, (open_files, open_files))

    output, descriptors, peak = fleet.root.with_name("output"), 0, 0
    with output.open("w") as file:
        suil = subprocess.Popen([program, *arguments], cwd=fleet.root, env=fleet.environment, stdout=file, stderr=file,
                                stdin=subprocess.DEVNULL, preexec_fn=limit_files)  # noqa: PLW1509 - no threads here
    process = Path(f"/proc/{suil.pid}")
    # Until the ended process is collected, its own time can be read without the time of its children.
    while os.waitid(os.P_PID, suil.pid, os.WEXITED | os.WNOHANG | os.WNOWAIT) is None:
        descriptors = max(descriptors, len(os.listdir(process / "fd")))
        status = (process / "status").read_text().partition("VmHWM:")[2].split()
        peak = int(status[0]) if status else peak
        time.sleep(0.05)
    ticks = sum(map(int, (process / "stat").read_text().rpartition(")")[2].split()[11:13]))
    if suil.wait() != 0:
        sys.exit(f"{program} {arguments[0]} exited with {suil.returncode}:\n{output.read_text()[-2000:]}")
    record = sum(file.stat().st_size for file in (fleet.root / ".runs/latest/").rglob("*") if file.is_file())
    print(json.dumps({"program": program.name, "run": arguments[0], "nodes": len(fleet.names),
                      "cpu_seconds": ticks / os.sysconf("SC_CLK_TCK"), "peak_mib": round(peak / 1024),
                      "descriptors": descriptors, "record_kib": round(record / 1024)}), flush=True)
    return peak / 1024


def count_witness_readings(fleet: SimulatedFleet) -> None:
    """Exits unless a witness is read once before the run and once after each batch."""
    readings_file, size = fleet.add_witness(), len(fleet.workspace.names)
    fleet.workspace.set_level("witnessed")
    fleet.workspace.run("apply", "--role", "web", "--confirm", "--batch", str(BATCH), "--parallel", str(BATCH))

    readings, batches = len(readings_file.read_text()), math.ceil(size / BATCH)
    print(json.dumps({"run": "witness", "nodes": size, "batches": batches, "readings": readings}), flush=True)
    if readings != batches + 1:
        sys.exit(f"missed target: {readings} readings of a witness, wanted {batches + 1}")


def measure_shells(programs: list[tuple[Path, int | None]], folder: Path, size: int) -> Iterator[tuple[Path, float]]:
    fleet = SimulatedFleet(programs[0][0], folder, size)
    try:
        fleet.apply_first_node()
        fleet.start_shells()
        for program, open_files in programs:
            yield program, measure(fleet.workspace, program, open_files, *PLAN)
        for number, (program, open_files) in enumerate(programs):
            fleet.workspace.set_level(f"level{number}")
            yield program, measure(fleet.workspace, program, open_files, "apply", "--role", "web", "--confirm")
            if fleet.count_nodes_with(f"level{number}") != size:
                sys.exit(f"{program} has not changed every node")
        count_witness_readings(fleet)
    finally:
        fleet.stop()


def measure_replays(programs: list[tuple[Path, int | None]], folder: Path, size: int) -> Iterator[tuple[Path, float]]:
    workspaces = []
    for number, (program, _) in enumerate(programs):
        # Stock modules differ between releases, so each program configures a node of its own.
        fleet = ReplayedFleet(program, folder / str(number), size)
        try:
            fleet.apply_first_node()
            fleet.start_replays()
        finally:
            fleet.stop()
        workspaces.append(fleet.workspace)

    # The first plan replaces the copied facts, as it would in a new clone. The later ones are those of daily use.
    for _ in range(REPLAYS):
        for (program, open_files), workspace in zip(programs, workspaces, strict=True):
            yield program, measure(workspace, program, open_files, *PLAN)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("suil", type=Path, metavar="SUIL")
    parser.add_argument("nodes", type=int, metavar="NODES")
    parser.add_argument("--replay", action="store_true", help="replay the answer of a real node, and plan four times")
    parser.add_argument("--open-files", type=int, metavar="N", help="the limit of open files for SUIL")
    parser.add_argument("--against", type=Path, metavar="PROGRAM", help="also measure this suil")
    options = parser.parse_args()
    programs = [(options.suil.resolve(), options.open_files)]
    programs += [(options.against.resolve(), None)] if options.against else []
    with tempfile.TemporaryDirectory() as folder:
        peaks = list((measure_replays if options.replay else measure_shells)(programs, Path(folder), options.nodes))

    peak = max(peak for program, peak in peaks if program == programs[0][0])
    target = next((mib for nodes, mib in MEMORY_TARGETS.items() if options.nodes <= nodes), None)
    if target is not None and peak > target:
        sys.exit(f"missed target: {peak:.0f} MiB for {options.nodes} nodes, wanted at most {target}")


if __name__ == "__main__":
    main()

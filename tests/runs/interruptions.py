"""Kills suil or cuts its link at seeded moments of a run, and checks the node and the next run.

Each service copies its configuration to /run when it starts, and so does a triggered command. No file may be half
written. After the next run, each copy must be that of the new file, and a third run must have nothing to do.

Needs root on Debian, and Python 3.11 or later. It borrows new nodes from `tests/fleet/fleet`.
"""

import argparse
import json
import os
import random
import signal
import subprocess
import tempfile
import time
from collections import Counter
from concurrent.futures import ThreadPoolExecutor
from dataclasses import replace
from pathlib import Path

from checked_commands import expect, time_command
from fleet_node import APPS, EACH, QUICK_EXCHANGE, RESET, ROOT, FleetNode, Link, borrow_node, write_file

LINES = 2000
MODULE = r"""
UNIT = '''[Service]
ExecStart=/bin/sh -c 'cat /etc/{0}/0 >/run/{0}.read; exec sleep infinity'
[Install]
WantedBy=multi-user.target
'''
def resources(config):
    all = []
    for a in APPS:
        files = [file("/etc/%s/%d" % (a, n), content = TEXT * (LINES if n < 5 else 10 * LINES)) for n in range(6)]
        all += [user(a, create_home = False), directory("/etc/" + a)] + files
        all.append(unit(a + ".service", content = UNIT.format(a)))
        all.append(service(a, running = True, enabled = True, restart_on = files, watch_time = 1))
    return all + [command("note", run = "cat /etc/speed0/1 >/run/note.read", triggered_by = ["file /etc/speed0/1"])]
"""
# For each file: its name, and how often each of its lines occurs.
FILES = 'for f in /etc/speed?/?; do [ ! -e "$f" ] || echo "$f" $(uniq -c <"$f"); done'
COPIES = f"{EACH} systemctl is-active $a; systemctl is-enabled $a; uniq /run/$a.read; done; uniq /run/note.read"
REMAINS = "find /etc /run -name '*suil-*' -o -name suil.lock; cat /var/lib/suil/owed"
# On purpose: this loop polls, but gives up so that a lock that stays is reported.
SESSION_ENDS = "for n in $(seq 100); do [ -e /run/suil.lock ] || break; sleep 0.1; done"


def write_version(folder: Path, number: int) -> str:
    text = f"version-{number}"
    write_file(folder / "modules/speed/code/main.star", f"APPS = {APPS}\nLINES = {LINES}\nTEXT = '{text}\\n'\n{MODULE}")
    return text


def read_files(node: FleetNode) -> dict[str, str]:
    """Returns the line of each file. Fails if a file is not whole."""
    found = {}
    for path, *words in map(str.split, node.run(f"{SESSION_ENDS}; {FILES}").splitlines()):
        expect(f"the lines of {path}", words[:-1], [str(10 * LINES if path.endswith("5") else LINES)])
        found[path] = words[-1]
    return found


def check_record(suil: str, folder: Path, files: dict[str, str], text: str) -> str:
    """Fails if the record is wrong about a file. Returns the outcome of the node."""
    command = [suil, "runs", "show", "--output", "json"]
    shown = subprocess.run(command, check=False, cwd=folder, capture_output=True, text=True)
    [node] = json.loads(shown.stdout)["nodes"]
    for operation in node["operations"]:
        kind, _, path = operation["resource"].partition(" ")
        if kind == "file" and operation["status"] != "in doubt":
            expect(f"{path}, which is {operation['status']}", files.get(path) == text, operation["status"] == "done")
    return str(node["outcome"])


def start_run(command: list[str], folder: Path) -> subprocess.Popen[bytes]:
    """Starts a run, and returns when it begins to apply its plan."""
    subprocess.run(["rm", "-rf", ".runs"], cwd=folder, check=True)
    quiet, events = subprocess.DEVNULL, folder / ".runs/latest/events.jsonl"
    run = subprocess.Popen(command, cwd=folder, stdin=quiet, stdout=quiet, stderr=quiet)
    while not (events.exists() and '"applying"' in events.read_text()):
        expect("the exit code before the first operation", run.poll(), None)
        time.sleep(0.01)  # On purpose: this loop polls.
    return run


def check_moments(suil: Path, seeds: range, folder: Path) -> Counter[str]:
    """Tries the seeds on a node of their own, and counts the outcomes."""
    apply, outcomes = [str(suil), "apply", "--node", "n", "--confirm"], Counter[str]()
    write_file(folder / "modules/speed/code/config.star", "Config = schema()\n")
    with borrow_node(folder, syncs_disk=False) as lent_node:
        node = replace(lent_node, more_options=(QUICK_EXCHANGE,))
        link = Link(node, 0.02)
        link.node.write_workspace(folder, {"modules": ["speed"]})
        seconds = {}
        for is_first in (True, False):
            write_version(folder, -1 - is_first)
            run, began = start_run(apply, folder), time.monotonic()
            expect("the exit code", run.wait(), 0)
            seconds[is_first] = time.monotonic() - began
        for seed in seeds:
            chance = random.Random(seed)
            is_first, how = chance.random() < 0.4, chance.choice(["kill", "cut"])
            moment = chance.uniform(0, 0.9) * seconds[is_first]
            work = "a first apply" if is_first else "restarts"
            print(f"seed {seed}: {how} after {moment:.2f} s of {work}", flush=True)
            node.run(f"{RESET}; rm -f /run/*.read" if is_first else "true")
            text = write_version(folder, seed)
            with start_run(apply, folder) as run:
                time.sleep(moment)  # On purpose: the seed chooses the moment.
                if how == "cut":
                    link.cut()
                elif run.poll() is None:
                    os.kill(run.pid, signal.SIGKILL)
            outcomes[f"{how}: {check_record(apply[0], folder, read_files(node), text)}"] += 1
            # Only the node may know what is pending.
            subprocess.run(["rm", "-rf", "facts"], cwd=folder, check=True)
            time_command(apply, folder)
            expect("the files", list(read_files(node).values()), [text] * 30)
            expect("what the programs have read", node.run(COPIES).split(), ["active", "enabled", text] * 5 + [text])
            expect("a third run is idle", "nothing to do" in time_command(apply, folder).output, True)
            expect("remains of suil", node.run(REMAINS), "")
    return outcomes


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    target = Path(os.environ.get("CARGO_TARGET_DIR", ROOT / "target"))
    parser.add_argument("--suil", type=lambda text: Path(text).absolute(), default=target / "debug/suil")
    parser.add_argument("--rounds", type=int, default=5, help="the number of moments")
    parser.add_argument("--seed", type=int, default=1, help="the seed of the first moment")
    parser.add_argument("--jobs", type=int, default=3, help="the number of nodes")
    args = parser.parse_args()

    seeds = range(args.seed, args.seed + args.rounds)
    with tempfile.TemporaryDirectory(prefix="interruptions-") as folder, ThreadPoolExecutor(args.jobs) as pool:
        shares = pool.map(
            lambda job: check_moments(args.suil, seeds[job :: args.jobs], Path(folder, str(job))),
            range(min(args.jobs, args.rounds)),
        )
        outcomes = sum(shares, Counter[str]())

    counts = ", ".join(f"{count} {name}" for name, count in sorted(outcomes.items()))
    print(f"interrupt: {args.rounds} moments passed: {counts}")


if __name__ == "__main__":
    main()

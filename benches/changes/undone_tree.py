"""Measures the undo of a folder of 1,000 files beside its apply, for new files and for changed ones."""

import argparse
from pathlib import Path

from checked_commands import expect, time_command
from fleet_node import borrow_node, write_file
from large_tree import DIGEST, MODULE
from timing import Results


def measure(args: argparse.Namespace, folder: Path) -> list[str]:
    write_file(folder / "modules/site/code/config.star", "Config = schema()\n")
    write_file(folder / "modules/site/code/main.star", MODULE)
    results = Results()

    with borrow_node(folder) as node:
        node.write_workspace(folder, {"modules": ["site"]})
        for _ in range(args.rounds):
            states = []
            for case in ["new files", "changed files"]:
                for number in range(1000):
                    page = folder / f"modules/site/files/site/part-{number // 100}/page-{number}.txt"
                    write_file(page, f"{case} {number}\n")
                states.append((case, node.run(f"cd /srv && {DIGEST}")))
                results.add(case, "apply", time_command([str(args.suil), "apply", "--node", "n", "--confirm"], folder))

            for case, state in reversed(states):
                results.add(case, "suil", time_command([str(args.suil), "undo", "--node", "n", "--confirm"], folder))
                expect("the files", node.run(f"cd /srv && {DIGEST}"), state)

    results.print()
    return results.check_ratio("apply", 2)

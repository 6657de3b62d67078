"""Measures runs that change a node, as ratios against other programs in the same rounds.

    cargo build --release
    python3 benches/changes services     five services with 60 resources: beside one shell script, and other tools
    python3 benches/changes modules      five stock modules: beside one `apt-get install`
    python3 benches/changes readings     stock modules with nothing to do: beside the same without `in_force`
    python3 benches/changes tree         a folder of 10,000 files: beside tar and rsync
    python3 benches/changes undo         the undo of a folder of 1,000 files: beside its apply
    python3 benches/changes work         no times: the processes that runs start on the node, and the bytes sent

A part prints all its figures, and then exits with 1 if suil has missed a target:

    services     3 times the script, plus the watch of 15 s
    modules      1.5 times apt-get
    readings     1.3 times the run without them
    undo         2 times the apply

Needs root on Debian, and Python 3.11 or later. Each part borrows new nodes from `tests/fleet/fleet`. suil and the other
programs use the system's ssh with its default key exchange; pyinfra has a client of its own.
"""

import argparse
import os
import sys
import tempfile
from pathlib import Path

# The code that borrows a node and runs commands is shared with the tests.
sys.path.append(str(Path(__file__).resolve().parents[2] / "tests/runs"))

import large_tree
import node_work
import services
import stock_modules
import undone_tree
from fleet_node import ROOT

PARTS = {
    "services": services.measure,
    "modules": stock_modules.measure,
    "readings": stock_modules.measure_readings,
    "tree": large_tree.measure,
    "undo": undone_tree.measure,
    "work": node_work.measure,
}


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("part", choices=PARTS)
    target = Path(os.environ.get("CARGO_TARGET_DIR", ROOT / "target"))
    parser.add_argument("--suil", type=lambda text: Path(text).absolute(), default=target / "release/suil")
    parser.add_argument("--rounds", type=int, default=5)
    parser.add_argument("--tools", type=lambda text: Path(text).absolute(), help="for `services`: "
                        "a folder for pyinfra, BundleWrap and Ansible, which are then installed there and measured")
    parser.add_argument("--against", type=lambda text: Path(text).absolute(), help="for `services`, `tree`: another suil")
    parser.add_argument("--without", nargs="+", default=[], help="for `services`: the tools to leave out")
    args = parser.parse_args()
    with tempfile.TemporaryDirectory(prefix="changes-") as folder:
        missed = PARTS[args.part](args, Path(folder))
    if missed:
        sys.exit("\n".join(f"missed target: {target}" for target in missed))


main()

"""Measures suil beside BundleWrap, the fastest peer, and beside one shell script. Needs root on Debian, and PyPI.

The role has `base`, `firewall`, nginx with 5 sites, 10 users and 50 files. Each tool has its own Debian 12 node, and
the rounds are interleaved. All manage the same files, users, keys, packages and services.

Exits with 1 if BundleWrap's time over suil's is below 5 for the idle plan, 4 for a file or 3 for a site.
`small-role` has more peers.
"""

import argparse
import statistics
import sys
import tempfile
from pathlib import Path

from peer_nodes import BundleWrapNode, ScriptNode, SuilNode, run

TARGETS = {"idle plan": 5, "plain file": 4, "nginx site": 3}


def measure_case(nodes: dict[str, SuilNode], case: str, rounds: int) -> float:
    """Prints the median of each tool, and of its time over suil's. Returns that ratio for BundleWrap."""
    times = [{tool: node.measure(case, number + 1) for tool, node in nodes.items()} for number in range(rounds)]
    ratios = {tool: statistics.median(seconds[tool] / seconds["suil"] for seconds in times) for tool in nodes}

    print(case)
    for tool, ratio in ratios.items():
        target = f" (target {TARGETS[case]})" if tool == "BundleWrap" else ""
        median = statistics.median(seconds[tool] for seconds in times)
        print(f"  {tool:<12}{median:6.2f} s{ratio:7.2f} x suil{target}", flush=True)
    return ratios["BundleWrap"]


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("suil", type=lambda text: Path(text).resolve(), metavar="SUIL", help="a release build")
    parser.add_argument("--against", type=lambda text: Path(text).resolve(), nargs="+", default=[], help="other builds")
    parser.add_argument("--rounds", type=int, default=5)
    options = parser.parse_args()

    with tempfile.TemporaryDirectory() as name:
        folder = Path(name)
        run("python3", "-m", "venv", folder / "tools")
        run(folder / "tools/bin/pip", "install", "bundlewrap==5.2.0")

        nodes = {
            "suil": SuilNode(folder / "a", options.suil),
            "one script": ScriptNode(folder / "b", options.suil),
            "BundleWrap": BundleWrapNode(folder / "c", options.suil, folder / "tools/bin/bw"),
        }
        for number, other in enumerate(options.against, 1):
            nodes[f"other {number}"] = SuilNode(folder / f"other{number}", other)
        missed = [case for case, target in TARGETS.items() if measure_case(nodes, case, options.rounds) < target]
    sys.exit(bool(missed))


if __name__ == "__main__":
    main()

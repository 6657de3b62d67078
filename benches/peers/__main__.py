"""Measures suil beside BundleWrap and beside one shell script, on a web server.

The role has `base`, `firewall`, nginx with 5 sites, 10 users and 50 files. Each tool has its own Debian 12 node, and
the rounds are interleaved. All manage the same files, users, keys, packages and services, and use the same key
exchange. The row "suil, defaults" has suil's own key exchange.

Exits with 1 if BundleWrap's time divided by suil's is below 5 for the idle plan, 4 for a file or 3 for a site.
Needs root on Debian, and PyPI. `small-role` and `realistic-role` have more peers.
"""

import argparse
import contextlib
import sys
import tempfile
from pathlib import Path

from bundlewrap_tool import BundleWrap
from lent_nodes import LentNodes, borrow_nodes
from peer_report import Timings, judge_case, print_case, print_heading
from suil_tool import SUIL, SUIL_WITH_DEFAULTS
from tool_choice import build_parser, install_peers, parse_program
from web_server_nodes import BundleWrapNode, ScriptNode, SuilNode

TARGETS = {"idle plan": 5, "plain file": 4, "nginx site": 3}


def set_up_nodes(options: argparse.Namespace, stack: contextlib.ExitStack) -> dict[str, SuilNode]:
    """Returns the node of each tool. The nodes and their folders last until `stack` is closed."""

    def make_folder() -> Path:
        return Path(stack.enter_context(tempfile.TemporaryDirectory(prefix="peers-")))

    def borrow_node() -> tuple[Path, LentNodes]:
        return make_folder(), stack.enter_context(borrow_nodes(1, make_folder(), user="root"))

    bundlewrap = BundleWrap(install_peers(["bundlewrap"], options.tools or make_folder()))

    nodes = {SUIL: SuilNode(*borrow_node(), options.suil)}
    if not options.no_defaults:
        nodes[SUIL_WITH_DEFAULTS] = SuilNode(*borrow_node(), options.suil, has_defaults=True)
    nodes["one script"] = ScriptNode(*borrow_node(), options.suil)
    nodes[BundleWrap.name] = BundleWrapNode(*borrow_node(), options.suil, bundlewrap)
    for number, other in enumerate(options.against, 1):
        nodes[f"other {number}"] = SuilNode(*borrow_node(), other)
    return nodes


def measure_case(nodes: dict[str, SuilNode], case: str, rounds: int) -> Timings:
    timings: Timings = {tool: [] for tool in nodes}
    for number in range(1, rounds + 1):
        for tool, node in nodes.items():
            timings[tool].append(node.measure(case, number))
    return timings


def main() -> None:
    parser = build_parser(__doc__, rounds=5)
    parser.add_argument("suil", type=parse_program, metavar="SUIL", help="a release build")
    parser.add_argument("--against", type=parse_program, nargs="+", default=[], help="other builds")
    options = parser.parse_args()

    verdicts = []
    with contextlib.ExitStack() as stack:
        nodes = set_up_nodes(options, stack)
        print_heading(1, options.rounds)
        for case, target in TARGETS.items():
            timings = measure_case(nodes, case, options.rounds)
            print_case(case, timings)
            verdicts.append(judge_case(timings, [BundleWrap.name], target))
    sys.exit(not all(verdicts))


if __name__ == "__main__":
    main()

"""Checks that no kind of resource, and no list of a stock module, costs more than its size explains.

    cargo build --release
    python3 benches/growth                              everything, with 50 and with 500 resources; takes hours
    python3 benches/growth link nginx --sizes 20 200    one kind, and all lists of one module
    python3 benches/growth --list                       the cases, and the reasons for what has none

Each case goes through a plan, the first apply, an idle plan, an undo and a prune. The table has the figures of both
sizes and their ratio: the processor time of suil with its ssh, the processor time of the whole node, and the bytes
that the step adds to the journal and to the other copies in /var/lib/suil.

Exits with 1 if ten times the resources cost more than twelve times as much, if a step has not done its work, or if a
kind or a list has neither a case nor a reason. Small sizes only show that a case works, because the login then costs
more than the resources.

Needs root on Debian, and Python 3.11 or later. It borrows one node at a time from `tests/fleet/fleet`.
"""

import argparse
import os
import sys
import tempfile
from pathlib import Path

# The code that borrows a node and runs commands is shared with the tests.
sys.path.append(str(Path(__file__).resolve().parents[2] / "tests/runs"))

from case import Case
from completeness import find_gaps, is_within, list_subjects
from fleet_node import ROOT
from growth_report import print_heading, report_growth
from kind_cases import EXCLUDED_KINDS, KIND_CASES
from list_cases import EXCLUDED_LISTS, LIST_CASES
from measured_node import CaseError, MeasuredNode, borrow_measured_node
from trial import LARGEST_SIZE, Trial

CASES = {case.name: case for case in KIND_CASES + LIST_CASES}
EXCLUDED = EXCLUDED_KINDS | EXCLUDED_LISTS


def parse_arguments() -> argparse.Namespace:
    target = Path(os.environ.get("CARGO_TARGET_DIR", ROOT / "target"))
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("names", nargs="*", metavar="NAME", help="a kind, a list or a module; default: all")
    parser.add_argument("--suil", type=lambda text: Path(text).absolute(), default=target / "release/suil")
    parser.add_argument("--sizes", nargs=2, type=int, default=[50, 500], metavar=("SMALL", "LARGE"))
    parser.add_argument("--list", action="store_true", help="measure nothing")
    arguments = parser.parse_args()

    if not 0 < arguments.sizes[0] < arguments.sizes[1] <= LARGEST_SIZE:
        parser.error(f"the sizes must rise, and be between 1 and {LARGEST_SIZE}")
    for name in arguments.names:
        if not select_cases([name]):
            parser.error(f"`{name}` has no case: {EXCLUDED.get(name, 'see --list')}")
    return arguments


def select_cases(names: list[str]) -> list[Case]:
    """A name that a kind and a module share, such as `cron`, means the kind."""
    selected: dict[str, Case] = {}
    for name in names:
        matches = [name] if name in CASES else [other for other in CASES if is_within(other, name)]
        selected |= {match: CASES[match] for match in matches}
    return list((selected if names else CASES).values())


def measure_case(suil: Path, node: MeasuredNode, case: Case, sizes: list[int], folder: Path) -> list[str]:
    small, large = (Trial(suil, node, case, size, folder / f"{case.name}-{size}").measure_steps() for size in sizes)
    return [f"missed target: {case.name}, {miss}" for miss in report_growth(small, large, sizes[1] / sizes[0])]


def measure_cases(suil: Path, cases: list[Case], sizes: list[int], folder: Path) -> list[str]:
    """Returns the missed targets and the failures. A case that fails does not stop the others."""
    cases_by_node: dict[str, list[Case]] = {}
    for case in cases:
        cases_by_node.setdefault(case.shared_node or case.name, []).append(case)

    problems = []
    for waiting_cases in cases_by_node.values():
        while waiting_cases:
            # After a failure, the state of the node is unknown, so the other cases get a new node.
            try:
                with borrow_measured_node(folder) as node:
                    while waiting_cases:
                        case = waiting_cases.pop(0)
                        print(case.name, flush=True)
                        problems += measure_case(suil, node, case, sizes, folder)
            except CaseError as error:
                print(error, flush=True)
                problems.append(f"failed: {case.name}, {str(error).splitlines()[0]}")
    return problems


def main() -> None:
    arguments = parse_arguments()
    with tempfile.TemporaryDirectory(prefix="growth-") as name:
        folder = Path(name)
        problems = find_gaps(list_subjects(arguments.suil, folder / "empty"), CASES, EXCLUDED)

        if arguments.list:
            for subject, reason in sorted((dict.fromkeys(CASES, "measured") | EXCLUDED).items()):
                print(f"{subject:<40}{reason}")
        elif not problems:
            print_heading()
            problems = measure_cases(arguments.suil, select_cases(arguments.names), arguments.sizes, folder)

    if problems:
        sys.exit("\n".join(problems))


main()

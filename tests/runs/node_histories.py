"""Shows that a node which has lived through a history of data behaves like a new node with the last data.

Each seed gives one history. `node_observer.py` compares both nodes at once, and again after a reboot. With `--shrink`,
a wrong history is reduced to a line for `history_cases.txt`.

Needs root on Debian, and Python 3.11 or later. It borrows its nodes from `tests/fleet/fleet`.
"""

import argparse
import os
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from fleet_node import ROOT
from history_nodes import Outcome, compare_nodes, try_histories
from history_steps import History, PlacedHistory, generate_history, parse_history

HISTORIES_PER_NODE = 20
# A history may end with a difference that its plan has announced, but only one in a hundred.
HISTORIES_PER_EXCEPTION = 100
# The start of the difference that each must cause: the service is not told, the user stays, the timer has no time left.
PLANTED_HISTORIES = ["server | add", "memberships | add | delete", "timer | every=none"]
PLANTED_DIFFERENCES = ["port 8000", "membership of job01x-a in adm", "next time of job02xa.timer"]
PLANTED_FAULTS = r"""set -e
printf old >/etc/job00xa/settings; systemctl restart job00xa; printf one >/etc/job00xa/settings
usermod -aG adm job01x-a
mkdir /run/systemd/system/job02xa.timer.d
printf '[Timer]\nOnCalendar=\nOnCalendar=2001-01-01\n' >/run/systemd/system/job02xa.timer.d/past.conf
systemctl daemon-reload; systemctl restart job02xa.timer"""


def share_nodes(histories: list[History]) -> list[list[History]]:
    """Spreads the histories evenly over pairs of nodes. A pair has at most one history of each exclusive job."""
    groups: list[list[History]] = [[] for _ in range(-(-len(histories) // HISTORIES_PER_NODE))]
    for history in sorted(dict.fromkeys(histories), key=lambda history: not history.job.is_exclusive):
        free = [
            group for group in groups if not history.job.is_exclusive or all(history.job != one.job for one in group)
        ]
        if free:
            min(free, key=len).append(history)
        else:
            groups.append([history])
    return groups


def try_all(histories: list[History], args: argparse.Namespace) -> dict[History, Outcome]:
    with ThreadPoolExecutor(args.jobs) as pool:
        results = pool.map(lambda group: try_histories(args.suil, group), share_nodes(histories))
        return {history: outcome for outcomes in results for history, outcome in outcomes.items()}


def shrink(history: History, args: argparse.Namespace) -> History:
    while True:
        wrong = [
            smaller for smaller, outcome in try_all(list(history.list_smaller()), args).items() if outcome.differences
        ]
        if not wrong:
            return history
        history = min(wrong, key=lambda smaller: len(str(smaller)))


def check_planted_faults(suil: Path) -> bool:
    placed = [PlacedHistory(parse_history(text), number) for number, text in enumerate(PLANTED_HISTORIES)]
    outcomes = compare_nodes(suil, placed, PLANTED_FAULTS).values()

    found = [
        any(text.startswith(start) for text in one.differences)
        for one, start in zip(outcomes, PLANTED_DIFFERENCES, strict=True)
    ]
    print(f"node histories: {sum(found)} of {len(found)} planted faults were found")
    return all(found)


def choose_histories(args: argparse.Namespace) -> list[History]:
    histories = [parse_history(text) for text in args.histories]
    if args.cases:
        lines = Path(__file__).with_name("history_cases.txt").read_text().splitlines()
        histories += [parse_history(line) for line in lines if line and not line.startswith("#")][: args.cases]

    # Different seeds may give the same history, and that one counts once.
    generated: dict[History, None] = {}
    seed = args.seed
    while len(generated) < args.count:
        generated[generate_history(seed)] = None
        seed += 1
    return histories + list(generated)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    target = Path(os.environ.get("CARGO_TARGET_DIR", ROOT / "target"))
    parser.add_argument("histories", nargs="*", help="histories in the form of `history_cases.txt`")
    parser.add_argument("--suil", type=lambda text: Path(text).absolute(), default=target / "debug/suil")
    parser.add_argument("--seed", type=int, default=1, help="the first seed")
    parser.add_argument("--count", type=int, default=0, help="the number of generated histories")
    parser.add_argument("--cases", type=int, default=0, help="the number of lines of `history_cases.txt`")
    parser.add_argument("--jobs", type=int, default=2, help="the pairs of nodes at a time")
    parser.add_argument("--shrink", action="store_true", help="reduce each wrong history")
    parser.add_argument("--planted", action="store_true", help="only show that the comparison finds planted faults")
    args = parser.parse_args()
    if args.planted:
        raise SystemExit(0 if check_planted_faults(args.suil) else 1)

    outcomes = try_all(choose_histories(args), args)
    different = {history: outcome for history, outcome in outcomes.items() if outcome.differences}
    for history, outcome in different.items():
        verdict = "announced" if outcome.is_announced else "WRONG"
        print("\n    ".join([f"{verdict}: {history}", *outcome.differences]), flush=True)
        if args.shrink:
            print(f"    shrunk: {shrink(history, args)}", flush=True)

    announced = sum(outcome.is_announced for outcome in different.values())
    equal = len(outcomes) - len(different)
    print(f"node histories: {equal} of {len(outcomes)} end equal, {announced} differ as announced")
    is_passed = outcomes and announced == len(different) <= len(outcomes) // HISTORIES_PER_EXCEPTION
    raise SystemExit(0 if is_passed else 1)


if __name__ == "__main__":
    main()

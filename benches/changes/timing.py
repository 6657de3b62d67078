"""Prints medians of rounds, and compares them with their targets."""

import statistics
from collections import defaultdict

from checked_commands import TimedRun


def check_target(what: str, value: float, limit: float) -> list[str]:
    """Returns a message if the value is above its limit."""
    return [f"{what}: {round(value, 3):g}, wanted at most {limit:g}"] if value > limit else []


class Results:
    """The seconds of each case and program, one value for each round."""

    def __init__(self) -> None:
        self.times: dict[str, dict[str, list[float]]] = defaultdict(lambda: defaultdict(list))

    def add(self, case: str, program: str, run: TimedRun) -> None:
        self.times[case][program].append(run.seconds)

    def check_ratio(self, other: str, limit: float, watch: float = 0) -> list[str]:
        """Returns the cases in which suil, without `watch` seconds, takes over `limit` times as long as `other`."""
        missed = []
        for case, programs in self.times.items():
            if "suil" in programs and other in programs:
                pairs = zip(programs["suil"], programs[other], strict=True)
                ratio = statistics.median((own - watch) / seconds for own, seconds in pairs)
                missed += check_target(f"{case}, suil against {other}", ratio, limit)
        return missed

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

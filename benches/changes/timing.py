"""Prints medians of rounds."""

import statistics
from collections import defaultdict

from checked_commands import TimedRun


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

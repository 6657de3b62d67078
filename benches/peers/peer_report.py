"""Prints the times of a case, and compares suil with the fastest peer."""

import math
import os
from statistics import median

from suil_tool import SUIL, SUIL_WITH_DEFAULTS
from timed_run import Timing

Timings = dict[str, list[Timing]]
"""For each tool, its timing in each round."""


def print_heading(node_count: int, rounds: int) -> None:
    print(f"{node_count} node(s) and the tools share {os.cpu_count()} cores; medians of {rounds} round(s)\n")
    print(f"{'':<18}{'time':>8}  {'least to most':<17}{'over suil':>9}{'processor':>12}{'on a node':>12}")


def print_case(case: str, timings: Timings) -> None:
    print(f"\n{case}")
    for tool, rounds in timings.items():
        seconds = [timing.seconds for timing in rounds]
        spread = f"{min(seconds):.2f} to {max(seconds):.2f}"
        ratio = compute_ratio(rounds, timings[SUIL])
        own = median(timing.own_processor_seconds for timing in rounds)
        node = median(timing.node_processor_seconds for timing in rounds)
        print(f"  {tool:<16}{median(seconds):6.2f} s  {spread:<17}{ratio:7.2f} x{own:10.2f} s{node:10.2f} s")


def judge_case(timings: Timings, peers: list[str], target: float | None, without_seconds: float = 0) -> bool:
    """Prints the fastest peer's time divided by suil's, and returns whether that ratio reaches the target."""
    measured_peers = [peer for peer in peers if peer in timings]
    if not measured_peers:
        return target is None

    fastest = min(measured_peers, key=lambda peer: median(timing.seconds for timing in timings[peer]))
    ratio = compute_ratio(timings[fastest], timings[SUIL], without_seconds)
    holds = target is None or ratio >= target

    verdict = f"  fastest peer: {fastest}, {ratio:.2f} x suil"
    if SUIL_WITH_DEFAULTS in timings:
        verdict += f" ({compute_ratio(timings[fastest], timings[SUIL_WITH_DEFAULTS], without_seconds):.2f} x defaults)"
    if target is not None:
        verdict += f"; target {target}: {'holds' if holds else 'MISSED'}"
    print(verdict, flush=True)
    return holds


def compute_ratio(other_rounds: list[Timing], suil_rounds: list[Timing], without_seconds: float = 0) -> float:
    """Compares only runs of the same round, because the speed of the machine drifts."""
    ratios = []
    for other, suil in zip(other_rounds, suil_rounds, strict=True):
        if suil.seconds > without_seconds:
            ratios.append(max(other.seconds - without_seconds, 0) / (suil.seconds - without_seconds))
        else:
            # Nothing is left of suil's time, so only the order of the two tools is known.
            ratios.append(math.inf if other.seconds > max(suil.seconds, without_seconds) else 0)
    return median(ratios)

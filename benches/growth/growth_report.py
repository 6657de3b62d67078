"""Prints the costs of a case at both sizes, and finds those that grow too fast."""

from trial import StepCost

# Ten times the resources may cost twelve times as much.
ALLOWANCE = 1.2


def list_figures(cost: StepCost) -> dict[str, float]:
    return {"suil, s": cost.own_seconds, "node, s": cost.node_seconds, "journal, kB": cost.journal_bytes / 1000}


def print_heading() -> None:
    titles = "".join(f"{title:>26}" for title in list_figures(StepCost(0, 0, 0, 0)))
    print(f"{'':12}{'operations':>12}{titles}")


def report_growth(small: dict[str, StepCost], large: dict[str, StepCost], size_ratio: float) -> list[str]:
    """Prints a line for each step, and returns the figures that miss the target."""
    limit, missed = ALLOWANCE * size_ratio, []
    for step in small:
        line = f"  {step:<10}{small[step].operations:6}{large[step].operations:6}"
        large_figures = list_figures(large[step])

        for title, small_figure in list_figures(small[step]).items():
            if small_figure == large_figures[title] == 0:
                continue
            ratio = large_figures[title] / small_figure if small_figure else float("inf")
            line += f"{small_figure:9.2f}{large_figures[title]:9.2f}{ratio:6.1f}x{'!' if ratio > limit else ' '}"
            if ratio > limit:
                missed.append(f"{step}, {title.split(',')[0]}: {ratio:.1f} times as much, wanted at most {limit:g}")

        print(line.rstrip(), flush=True)
    return missed

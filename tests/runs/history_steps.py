"""A history: the versions that the data of one job goes through.

Its text is `JOB | STEP | STEP…`. A step is `add`, `delete`, or changes such as `text=two name=b`. The job begins with
its defaults, and keeps its options while it is deleted.
"""

import random
from collections.abc import Iterator
from dataclasses import dataclass
from types import SimpleNamespace

from history_jobs import JOBS, Job, Resources

MOST_STEPS = 5
NAMES = ("a", "b")


@dataclass(frozen=True)
class History:
    job: Job
    steps: tuple[str, ...]

    def __str__(self) -> str:
        return " | ".join([self.job.name, *self.steps])

    def __hash__(self) -> int:
        return hash(str(self))

    def list_choices(self) -> list[dict[str, str] | None]:
        """Returns the options after each step, or `None` while the job is deleted."""
        choice = {"name": NAMES[0]} | {option: values[0] for option, values in self.job.options.items()}
        choices: list[dict[str, str] | None] = []
        for step in self.steps:
            choice = choice | dict(word.split("=", 1) for word in step.split() if "=" in word)
            choices.append(None if step == "delete" else choice)
        return choices

    def list_smaller(self) -> Iterator["History"]:
        """Yields the histories that lack one step, or one change of a step."""
        for at, step in enumerate(self.steps):
            before, after = self.steps[:at], self.steps[at + 1 :]
            if len(self.steps) > 1:
                yield History(self.job, before + after)

            for word in step.split():
                if "=" in word:
                    rest = " ".join(other for other in step.split() if other != word)
                    yield History(self.job, (*before, rest or "add", *after))


@dataclass(frozen=True)
class PlacedHistory:
    """A history with its own names and ports on a node."""

    history: History
    number: int

    @property
    def tag(self) -> str:
        return f"job{self.number:02}x"

    @property
    def port(self) -> int:
        return 8000 + 10 * self.number

    def declare(self, step: int) -> Resources:
        """Returns the data after this step. A shorter history stays at its last version."""
        choices = self.history.list_choices()
        choice = choices[min(step, len(choices) - 1)]
        if choice is None:
            return {}
        own = {"tag": self.tag, "port": self.port, "name": self.tag + choice["name"]}
        return self.history.job.declare(SimpleNamespace(**choice | own))

    def build_setup(self) -> str:
        return self.history.job.setup.replace("TAG", self.tag).replace("PORT", str(self.port))

    def list_data_patterns(self) -> list[str]:
        """Returns patterns for the data that the earlier versions may have left."""
        last = self.history.list_choices()[-1]
        former_names = [self.tag + name for name in NAMES if not last or name != last["name"]]
        return [pattern.replace("NAME", name) for pattern in self.history.job.data for name in former_names]


def parse_history(text: str) -> History:
    name, *steps = (part.strip() for part in text.split("|"))
    return History(JOBS[name], tuple(steps))


def generate_history(seed: int) -> History:
    chance = random.Random(seed)
    [job] = chance.choices(list(JOBS.values()), [job.weight for job in JOBS.values()])
    choice = {"name": NAMES[0]} | {option: chance.choice(values) for option, values in job.options.items()}
    steps = [
        " ".join(f"{key}={choice[key]}" for key, values in job.options.items() if choice[key] != values[0]) or "add"
    ]

    for _ in range(chance.randint(1, MOST_STEPS - 1)):
        [action] = chance.choices(["change", "rename", "delete"], [7, 1, 2 * job.can_leave])
        if steps[-1] == "delete":
            steps.append("add")
        elif action == "delete":
            steps.append("delete")
        else:
            options = {"name": NAMES} if action == "rename" else job.options
            keys = chance.sample(sorted(options), min(len(options), chance.choice([1, 1, 2])))
            choice |= {key: chance.choice([value for value in options[key] if value != choice[key]]) for key in keys}
            steps.append(" ".join(f"{key}={choice[key]}" for key in keys))
    return History(job, tuple(steps))

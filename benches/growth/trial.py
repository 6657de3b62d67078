"""Takes one case at one size through all steps, and checks that each step has done its work."""

import json
import re
from dataclasses import dataclass
from pathlib import Path

from case import Case
from checked_commands import time_command
from fleet_node import write_file
from measured_node import CaseError, MeasuredNode

FIRST_NUMBER = 3001
LARGEST_SIZE = 5000
WORKSPACE_FILES = {"files/app": "#!/bin/sh\nexec sleep infinity\n", "files/pages/a": "a\n", "files/pages/b/c": "c\n"}

APPLY = ["apply", "--confirm", "--take-back"]
# The journal, and the other copies of files. The list of managed resources shrinks in a prune, and would hide them.
MEASURE_JOURNAL = "find /var/lib/suil -mindepth 2 -type f -printf '%s\\n' 2>/dev/null || :"


@dataclass(frozen=True)
class StepCost:
    operations: int
    own_seconds: float
    """The processor time of suil and its ssh."""
    node_seconds: float
    journal_bytes: int


class Trial:
    def __init__(self, suil: Path, node: MeasuredNode, case: Case, size: int, workspace: Path) -> None:
        self.suil, self.node, self.case, self.workspace = suil, node, case, workspace
        self.numbers = range(FIRST_NUMBER, FIRST_NUMBER + size)
        self.costs: dict[str, StepCost] = {}

    def measure_steps(self) -> dict[str, StepCost]:
        self.prepare_node()

        self.write_data(self.numbers)
        planned = self.measure_step("plan", ["plan"])
        if planned == 0:
            raise CaseError("the first plan is empty")

        applied = self.measure_step("apply", APPLY)
        if applied < planned:
            raise CaseError(f"the apply has performed {applied} of {planned} operations")
        self.check_things("after the apply", len(self.numbers))

        if self.measure_step("idle plan", ["plan"]) != 0:
            raise CaseError("the plan after the apply is not empty")

        self.measure_removal("undo", ["undo", "--confirm"])

        self.run_suil(APPLY)
        self.check_things("before the prune", len(self.numbers))
        self.write_data(range(0))
        self.measure_removal("prune", [*APPLY, "--prune"])
        return self.costs

    def prepare_node(self) -> None:
        """Applies the module with an empty list, so that no step pays for the installation of a server."""
        for path, text in WORKSPACE_FILES.items():
            write_file(self.workspace / path, text)
        self.node.run_script(f"set -e\nfind . -mindepth 1 -delete\n{self.case.before}", self.numbers)

        self.write_data(range(0))
        self.run_suil([*APPLY, "--prune"])
        self.node.run_script("rm -rf /var/lib/suil/undo", self.numbers)
        self.check_things("before the plan", 0)

    def write_data(self, numbers: range) -> None:
        self.node.for_suil.write_workspace(self.workspace, self.case.build_data(numbers))

        # Only this setting takes back the edits of files.
        with (self.workspace / "data/common.yaml").open("a") as settings:
            settings.write("prune: yes\n")

    def measure_removal(self, step: str, arguments: list[str]) -> None:
        operations = self.measure_step(step, arguments)

        if step in self.case.stays:
            self.check_things(f"after the {step}", len(self.numbers))
        elif operations == 0:
            raise CaseError(f"the {step} has performed no operation")
        else:
            self.check_things(f"after the {step}", 0)

    def measure_step(self, step: str, arguments: list[str]) -> int:
        """Stores the cost of the step, and returns the number of its operations."""
        bytes_before = self.read_journal_bytes()
        seconds_before = self.node.read_processor_seconds()
        operations, own_seconds = self.run_suil(arguments)
        node_seconds = self.node.read_processor_seconds() - seconds_before
        if node_seconds == 0:
            raise CaseError(f"the {step} has cost the node no time, so {self.node.usage_file} is not its control group")
        added_bytes = max(0, self.read_journal_bytes() - bytes_before)

        self.costs[step] = StepCost(operations, own_seconds, node_seconds, added_bytes)
        return operations

    def run_suil(self, arguments: list[str]) -> tuple[int, float]:
        """Returns the number of operations that suil has planned or performed, and its processor time."""
        try:
            run = time_command([str(self.suil), *arguments, "--node", "n", "--output", "json"], self.workspace)
        except SystemExit as failure:
            raise CaseError(f"`suil {' '.join(arguments)}` has failed:\n{failure}") from None

        # Progress and warnings are in the same text as the result.
        result, _ = json.JSONDecoder().raw_decode(run.output[f"\n{run.output}".index("\n{") :])
        operations = result["nodes"][0]["operations"]
        return operations if isinstance(operations, int) else len(operations), run.processor_seconds

    def read_journal_bytes(self) -> int:
        return sum(map(int, self.node.run_script(MEASURE_JOURNAL, self.numbers).split()))

    def check_things(self, moment: str, wanted: int) -> None:
        # A reader such as grep fails if it finds nothing.
        output = self.node.run_script(f"{self.case.reader} || :", self.numbers)
        found = len({int(word) for word in re.findall(r"\d+", output)}.intersection(self.numbers))
        if found != wanted:
            raise CaseError(f"{moment}, `{self.case.reader}` finds {found} things, and not {wanted}")

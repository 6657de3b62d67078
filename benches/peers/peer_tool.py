"""What the benchmarks need from a tool."""

from abc import ABC, abstractmethod
from enum import StrEnum
from pathlib import Path

from lent_nodes import LentNodes
from peer_role import Role


class Case(StrEnum):
    FIRST = "first apply"
    IDLE = "nothing to do"
    KEPT = "nothing to do, connections kept"
    DRY = "dry run, nothing to do"
    CHANGE = "one file changed"


class Tool(ABC):
    name: str
    can_keep_connections = True

    @abstractmethod
    def write_project(self, folder: Path, role: Role, nodes: LentNodes, case: Case) -> None:
        """Writes the role and the inventory in the tool's own language."""

    @abstractmethod
    def build_command(self, folder: Path, nodes: LentNodes, case: Case) -> list[str | Path]:
        """Returns the command to run in the project's folder."""

    @abstractmethod
    def reports_no_change(self, output: str, node_count: int) -> bool: ...

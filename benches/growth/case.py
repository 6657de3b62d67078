"""What the benchmark needs to know to multiply one kind of resource, or one list of a stock module."""

from collections.abc import Callable, Mapping
from dataclasses import dataclass, field

Data = dict[str, object]


@dataclass(frozen=True)
class Case:
    """Each thing has a number of four digits, which is a part of its name, its port or its address.

    Scripts run in the folder `/srv/g`, with the numbers in `$numbers`, and with the functions of `functions.sh`.
    """

    name: str
    """A kind, or a list as in `nginx.sites`."""
    build_config: Callable[[range], Data]
    """Returns the module's config. The config for no numbers is applied before the first step, and by the prune."""
    reader: str
    """A script that does not use suil. Its output has the number of each thing that is in force on the node."""
    before: str = ""
    """A script that prepares the node, and removes what an earlier size has left outside `/srv/g`."""
    stays: Mapping[str, str] = field(default_factory=dict)
    """The reason why the things stay after `undo` or after `prune`."""
    shared_node: str = ""
    """Cases with the same word use one node, so that a server is installed only once."""

    @property
    def module(self) -> str:
        return self.name.split(".")[0] if "." in self.name else "resources"

    def build_data(self, numbers: range) -> Data:
        return {"modules": [self.module], self.module: self.build_config(numbers)}


def stays_always(reason: str) -> dict[str, str]:
    return {"undo": reason, "prune": reason}


def make_public_key(number: int) -> str:
    """Returns a well-formed key for which nobody has the private key."""
    return f"ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIAABAgMEBQYHCAkKCwwNDg8QERITFBUWFxgZGhsc{number} grown{number}"

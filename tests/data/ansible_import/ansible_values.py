"""The variables of an inventory's hosts, and their values, as Ansible has them."""

import json
import re
from pathlib import Path
from typing import Any

from ansible.inventory.manager import InventoryManager  # type: ignore[import-untyped]
from ansible.parsing.dataloader import DataLoader  # type: ignore[import-untyped]
from ansible.plugins import loader  # type: ignore[import-untyped]
from ansible.template import Templar, is_trusted_as_template  # type: ignore[import-untyped]
from ansible.vars.hostvars import HostVars  # type: ignore[import-untyped]
from ansible.vars.manager import VariableManager  # type: ignore[import-untyped]

Variables = dict[str, Any]

MAGIC = ("inventory_", "group_names", "groups", "hostvars", "playbook_dir", "omit")

loader.init_plugin_loader()
find_lookup = loader.lookup_loader.get


def find_harmless_lookup(name: str, *args: Any, **named: Any) -> Any:
    """Refuses lookups that run commands, write files or use the network."""
    if name.removeprefix("ansible.builtin.") not in ("file", "vars"):
        raise LookupError(f"the lookup '{name}' reads outside the repository")
    return find_lookup(name, *args, **named)


loader.lookup_loader.get = find_harmless_lookup


class LoaderWithoutVaults(DataLoader):  # type: ignore[misc]
    def load_from_file(self, file_name: str, *args: Any, **named: Any) -> Any:
        is_vault = Path(file_name).read_bytes().startswith(b"$ANSIBLE_VAULT")
        return {} if is_vault else super().load_from_file(file_name, *args, **named)


class NoValueError(Exception):
    """Ansible has no value for an expression."""


def is_expression(value: Any) -> bool:
    return isinstance(value, str) and is_trusted_as_template(value) and re.search(r"\{[{%#]", value) is not None


class AnsibleHosts:
    def __init__(self, playbooks: Path, inventory: Path) -> None:
        self.loader = LoaderWithoutVaults()
        self.loader.set_basedir(str(playbooks))
        found = InventoryManager(self.loader, sources=[str(inventory)])
        manager = VariableManager(self.loader, found)
        HostVars(inventory=found, variable_manager=manager, loader=self.loader)
        self.hosts: dict[str, Variables] = {name: manager.get_vars(host=host) for name, host in found.hosts.items()}
        self.defaults: Variables = {}
        for path in sorted(playbooks.glob("roles/**/defaults/**/*.y*ml")):
            self.defaults |= self.loader.load_from_file(str(path), trusted_as_template=True) or {}

    def list_variables(self, host: str) -> Variables:
        return {name: value for name, value in self.hosts[host].items() if not name.startswith(MAGIC)}

    def evaluate(self, host: str, value: Any) -> Any:
        """Returns the value as JSON has it. The defaults of all roles are below the host's variables."""
        try:
            result = Templar(loader=self.loader, variables=self.defaults | self.hosts[host]).template(value)
            return json.loads(json.dumps(result, default=str))
        except Exception as error:
            raise NoValueError(str(error).rsplit(": ", 1)[-1]) from error

"""Renders as Ansible's action `template` does, in this process."""

from pathlib import Path
from typing import Any

from ansible.parsing.dataloader import DataLoader  # type: ignore[import-untyped]
from ansible.plugins import loader  # type: ignore[import-untyped]
from ansible.template import Templar, trust_as_template  # type: ignore[import-untyped]

Variables = dict[str, Any]

NODE = "web.example.com"
ROLE = "web"
# Ansible gets these. suil must make them itself.
MAGIC: Variables = {
    "ansible_managed": "Ansible managed",
    "inventory_hostname": NODE,
    "inventory_hostname_short": "web",
    "group_names": [ROLE],
}

loader.init_plugin_loader()
LOADER = DataLoader()
find_lookup = loader.lookup_loader.get


def find_harmless_lookup(name: str, *args: Any, **named: Any) -> Any:
    """Refuses lookups that run commands, write files or use the network."""
    if name.removeprefix("ansible.builtin.") not in ("file", "vars"):
        raise LookupError(name)
    return find_lookup(name, *args, **named)


loader.lookup_loader.get = find_harmless_lookup


def render(role: Path, name: str, variables: Variables) -> str:
    """Returns the content that Ansible writes for `templates/NAME` of a role."""
    path = role / "templates" / name
    search = [str(folder) for folder in (role / "templates", role, path.parent)]
    known = {**MAGIC, "template_path": name, "ansible_search_path": [str(role)], "vars": variables, **variables}
    templar = Templar(loader=LOADER).copy_with_new_env(searchpath=search, available_variables=known)
    text = trust_as_template(LOADER.get_text_file_contents(str(path)))
    result = templar.template(text, escape_backslashes=False, overrides={"trim_blocks": True, "lstrip_blocks": False})
    return "" if result is None else str(result)


def read_variables(path: Path) -> Variables:
    """Returns the variables of a file; none for a vault."""
    try:
        found = LOADER.load_from_file(str(path), trusted_as_template=True)
    except Exception:  # noqa: BLE001
        return {}
    return dict(found) if isinstance(found, dict) else {}


def resolve(name: str, variables: Variables) -> Any:
    """Returns the value of a variable with its expressions replaced, or raises Ansible's error."""
    return Templar(loader=LOADER, variables={**variables, **MAGIC}).template(variables[name])

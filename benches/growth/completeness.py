"""Asks suil for its kinds and for the lists of its stock modules, so that the benchmark cannot forget one."""

import json
import subprocess
from collections.abc import Collection
from pathlib import Path
from typing import Any

from fleet_node import write_file


def describe_modules(suil: Path, workspace: Path, *names: str) -> Any:
    command = [str(suil), "modules", *names, "--output", "json"]
    return json.loads(subprocess.run(command, cwd=workspace, check=True, stdout=subprocess.PIPE).stdout)


def list_subjects(suil: Path, workspace: Path) -> list[str]:
    """Returns the names of all kinds, and of all lists and mappings as in `nginx.sites[].aliases`."""
    write_file(workspace / "data/common.yaml", 'hierarchy: ["roles/{role}.yaml", "nodes/{node}.yaml"]\n')
    subjects = []
    for module in describe_modules(suil, workspace)["modules"]:
        fields = describe_modules(suil, workspace, module["name"])["fields"] or []
        if module["name"] == "resources":
            subjects += [field["path"].split()[0] for field in fields]
        else:
            subjects += [f"{module['name']}.{field['path']}" for field in fields if is_collection(field, fields)]
    return subjects


def is_collection(field: dict[str, Any], fields: list[dict[str, Any]]) -> bool:
    """A mapping with fixed keys, such as `php.composer`, cannot grow."""
    children = [other["path"] for other in fields if other["path"].startswith(f"{field['path']}.")]
    has_fixed_keys = any(not child.startswith(f"{field['path']}.*") for child in children)
    return ("list" in field["type"] or "mapping" in field["type"]) and not has_fixed_keys


def is_within(subject: str, outer: str) -> bool:
    return subject == outer or subject.startswith((f"{outer}.", f"{outer}["))


def find_gaps(subjects: list[str], multiplied: Collection[str], excluded: Collection[str]) -> list[str]:
    gaps = []
    for subject in subjects:
        is_excluded = any(is_within(subject, outer) for outer in excluded)
        if subject not in multiplied and not is_excluded:
            table = "list_cases.py" if "." in subject else "kind_cases.py"
            gaps.append(f"`{subject}` is not measured; add a case or a reason to benches/growth/{table}")
        if subject in multiplied and is_excluded:
            gaps.append(f"`{subject}` has a case, and is also excluded")

    for name in [*multiplied, *excluded]:
        if not any(is_within(subject, name) for subject in subjects):
            gaps.append(f"suil has no kind or list `{name}`; remove it from benches/growth")
    return gaps

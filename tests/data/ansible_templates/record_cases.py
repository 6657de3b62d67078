"""Writes Ansible's result into each case of the dialect's tests."""

import json
from pathlib import Path
from typing import Any

import ansible_renderer
from ansible import release  # type: ignore[import-untyped]

CASES = Path(__file__).resolve().parents[3] / "tests/templates/ansible.json"


def remove_unset(value: Any) -> Any:
    """The key `unset` is a field without a value in suil, and does not exist for Ansible."""
    if isinstance(value, dict):
        return {key: remove_unset(item) for key, item in value.items() if key != "unset"}
    return [remove_unset(item) for item in value] if isinstance(value, list) else value


def record(role: Path) -> None:
    cases = json.loads(CASES.read_text())
    for path, text in cases["files"].items():
        (role / path).parent.mkdir(parents=True, exist_ok=True)
        (role / path).write_bytes(text.encode())
    lines = []
    for case in cases["cases"]:
        (role / "templates/t.j2").write_bytes(case["template"].encode())
        case.pop("want", None)
        try:
            want = ansible_renderer.render(role, "t.j2", remove_unset(cases["variables"]))
        except Exception as error:  # noqa: BLE001
            print(f"Ansible fails: {case['template']!r}: {str(error)[:100]}")
        else:
            # The result may be random if suil has a message.
            if "refused" not in case and "warning" not in case:
                case["want"] = want
        lines.append(f"    {json.dumps(case)}")
    head = {"engine": f"ansible-core {release.__version__}", "files": cases["files"], "variables": cases["variables"]}
    members = "".join(f'  "{key}": {json.dumps(value)},\n' for key, value in head.items())
    CASES.write_text("{\n" + members + '  "cases": [\n' + ",\n".join(lines) + "\n  ]\n}\n")

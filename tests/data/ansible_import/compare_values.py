"""Imports inventories, and compares each value of each host with Ansible's."""

import json
import subprocess
from collections import Counter
from pathlib import Path
from typing import Any

from ansible_values import AnsibleHosts, NoValueError, is_expression

# A value has the last of the outcomes that it has on its hosts.
NO_VALUE, EQUAL, FIXED, LISTED, UNCHECKED, SILENT, WRONG = OUTCOMES = [
    "listed, and Ansible has no value",
    "equal",
    "equal as a fixed value",
    "listed",
    "imported, but Ansible has no value",
    "missing and not listed",
    "different",
]
SETTINGS = {"host": "ssh_host", "port": "ssh_port", "user": "ssh_user", "private_key_file": "ssh_key"}
MISSING = object()


def run_suil(suil: Path, *args: str | Path) -> Any:
    return json.loads(subprocess.run([suil, *args, "--output", "json"], stdout=subprocess.PIPE, check=True).stdout)


class ImportComparison:
    def __init__(self, ansible: AnsibleHosts, report: Any) -> None:
        self.ansible = ansible
        self.listed = {item["name"] for item in report["not_taken"]}
        self.fixed = {item["name"] for item in report.get("fixed", [])}
        # By kind, path and written value: the outcome, and a remark.
        self.outcomes: dict[tuple[str, str, str], tuple[int, str]] = {}

    def compare_host(self, host: str, config: Any) -> None:
        variables = self.ansible.list_variables(host)
        for name, written in variables.items():
            word = name.removeprefix("ansible_").removeprefix("ssh_")
            if not name.startswith("ansible_"):
                self.compare_value(host, name, written, config["vars"].get(name, MISSING))
            elif word in SETTINGS and (name == f"ansible_ssh_{word}" or f"ansible_ssh_{word}" not in variables):
                self.compare_value(host, name, written, config["deployment"].get(SETTINGS[word], MISSING))

    def compare_value(self, host: str, path: str, written: Any, got: Any) -> None:
        if isinstance(written, dict) and written and isinstance(got, dict):
            entries = {json.dumps(key).strip('"') if not isinstance(key, str) else key: v for key, v in written.items()}
            for key in entries.keys() | got.keys():
                self.compare_value(host, f"{path}.{key}", entries.get(key), got.get(key, MISSING))
        elif isinstance(written, list) and written and isinstance(got, list) and len(got) <= len(written):
            rest = iter(got)
            for index, item in enumerate(written):
                is_left_out = len(got) < len(written) and f"{path}[{index}]" in self.listed
                self.compare_value(host, f"{path}[{index}]", item, MISSING if is_left_out else next(rest, MISSING))
        else:
            outcome, remark = self.judge(host, path, written, got)
            key = ("expressions" if is_expression(written) else "plain values", path, repr(written))
            self.outcomes[key] = max(self.outcomes.get(key, (0, "")), (OUTCOMES.index(outcome), remark))

    def judge(self, host: str, path: str, written: Any, got: Any) -> tuple[str, str]:
        is_missing = got is MISSING or got is None
        try:
            want = self.ansible.evaluate(host, written)
        except NoValueError as error:
            return NO_VALUE if is_missing and path in self.listed else UNCHECKED, str(error)
        if is_missing and path in self.listed:
            return LISTED, ""
        if json.dumps(want, sort_keys=True) == json.dumps(None if is_missing else got, sort_keys=True):
            return FIXED if path in self.fixed else EQUAL, ""
        return (SILENT, host) if is_missing else (WRONG, f"{host}: {got!r}, not {want!r}")


def compare(suil: Path, sources: list[tuple[Path, Path]], folder: Path) -> int:
    """Prints the outcomes. Returns 1 if something differs without a message."""
    counts: dict[str, Counter[str]] = {kind: Counter() for kind in ("hosts", "plain values", "expressions")}
    for number, (playbooks, inventory) in enumerate(sources):
        workspace, ansible = folder / f"workspace-{number}", AnsibleHosts(playbooks, inventory)
        comparison = ImportComparison(ansible, run_suil(suil, "init", "--from-ansible", inventory, workspace))
        run_suil(suil, "validate", "--workspace", workspace)
        nodes = run_suil(suil, "config", "--workspace", workspace, "--node", "*")["nodes"]
        configs = {node["name"]: {"deployment": node["deployment"], "vars": {}, **node["config"]} for node in nodes}
        for host in ansible.hosts:
            counts["hosts"][EQUAL if host in configs else SILENT] += 1
            if host in configs:
                comparison.compare_host(host, configs[host])
        for (kind, path, written), (outcome, remark) in sorted(comparison.outcomes.items()):
            counts[kind][OUTCOMES[outcome]] += 1
            if OUTCOMES[outcome] != EQUAL:
                print(f"{OUTCOMES[outcome]}: {playbooks.name} {path} = {written[:80]}  {remark}")
    for kind, count in counts.items():
        print(f"{count.total()} {kind}: " + ", ".join(f"{one} {count[one]}" for one in OUTCOMES if count[one]))
    return 1 if any(count[SILENT] or count[WRONG] for count in counts.values()) else 0

"""Renders the templates of roles with Ansible, and checks suil's results with one `suil test`."""

import json
import shutil
import subprocess
from collections import Counter
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import ansible_renderer
import jinja2
from ansible_renderer import MAGIC, NODE, ROLE, Variables
from invented_values import UsageFinder

MAIN = """\
def resources(config):
    return file("/out", content = render(config.template, json.decode(config.variables), dialect = "ansible"))
"""
EQUAL, MESSAGE, SILENT, SKIPPED = OUTCOMES = ["equal", "with a message", "another text", "Ansible fails"]


def list_templates(folder: Path) -> Iterator[tuple[Path, str]]:
    """Yields the role and the name of each file with Jinja in a folder `templates`."""
    for templates in sorted(folder.rglob("templates")):
        for path in sorted(path for path in templates.rglob("*") if path.is_file()):
            if b"{{" in path.read_bytes() or b"{%" in path.read_bytes():
                yield templates.parent, str(path.relative_to(templates))


def read_files(folder: Path, *patterns: str) -> Variables:
    paths = sorted(path for pattern in patterns for path in folder.glob(pattern) if path.is_file())
    return {key: value for path in paths for key, value in ansible_renderer.read_variables(path).items()}


def choose_variables(role: Path, name: str, known: Variables) -> list[Variables]:
    """Returns the variables of a template: once without those that it has defaults for, and once with them."""
    finder = UsageFinder()
    try:
        finder.visit(jinja2.Environment().parse((role / "templates" / name).read_text()))
    except (jinja2.TemplateSyntaxError, UnicodeError):
        return []
    values = {"role_path": str(role)} if "role_path" in finder.root.keys else {}
    for key in MAGIC:
        finder.root.keys.pop(key, None)
    for key in finder.root.keys.keys() & known.keys():
        try:
            values[key] = json.loads(json.dumps(ansible_renderer.resolve(key, known)))
        except Exception:  # noqa: BLE001, S112
            continue
    least, most = (finder.root.complete(values, with_optional) for with_optional in (False, True))
    return [least] if least == most else [least, most]


def write_module(module: Path, role: Path, name: str, known: Variables) -> bool:
    """Writes a test for each of Ansible's results. Returns false if it has none."""
    tests = []
    for variables in choose_variables(role, name, known):
        try:
            want = ansible_renderer.render(role, name, variables)
        except Exception:  # noqa: BLE001, S112
            continue
        # Data cannot contain null. In a module, such a variable is an optional field without a value.
        config = {"template": name, "variables": json.dumps(variables)}
        resources = [{"file /out": {"content": want}}]
        tests.append({"node": {"name": NODE, "role": ROLE}, "config": config, "resources": resources})
    if not tests:
        return False
    for source in (path for folder in ("templates", "files") for path in (role / folder).rglob("*") if path.is_file()):
        (module / source.relative_to(role)).parent.mkdir(parents=True, exist_ok=True)
        shutil.copyfile(source, module / source.relative_to(role))
    files = {f"tests/{at}.yaml": json.dumps(test, ensure_ascii=False) for at, test in enumerate(tests)}
    for path, text in {"code/main.star": MAIN, **files}.items():
        (module / path).parent.mkdir(exist_ok=True)
        (module / path).write_text(text)
    return True


def judge(module: str, report: Any) -> tuple[str, str]:
    """Returns the outcome for a module, and suil's message."""
    failures = [what for test in report["tests"] if test["module"] == module for what in test["problems"]]
    if not failures:
        return EQUAL, ""
    start = f"module `{module}`: template "
    messages = [problem["what"] for problem in report["problems"] if problem["what"].startswith(start)]
    return (MESSAGE, messages[0].split(": ", 2)[-1]) if messages else (SILENT, failures[0])


def compare(suil: Path, folders: list[Path], workspace: Path) -> int:
    """Prints the outcomes. Returns 1 if a text differs without a message."""
    (workspace / "data").mkdir(parents=True)
    (workspace / "data/common.yaml").write_text('hierarchy: ["roles/{role}.yaml", "nodes/{node}.yaml"]\n')
    templates: list[tuple[Path, Path, str | None]] = []
    for folder in folders:
        shared = read_files(folder, "**/group_vars/*", "**/group_vars/*/*")
        for role, name in list_templates(folder):
            known = read_files(role, "defaults/*") | shared | read_files(role, "vars/*")
            module = f"t{len(templates)}"
            is_rendered = write_module(workspace / "modules" / module, role, name, known)
            templates.append((folder, role / "templates" / name, module if is_rendered else None))
    done = subprocess.run([suil, "test", "--output", "json"], cwd=workspace, capture_output=True, check=False)
    report = json.loads(done.stdout)
    counts: dict[str, Counter[str]] = {}
    for folder, path, tested in templates:
        outcome, message = judge(tested, report) if tested else (SKIPPED, "")
        counts.setdefault(folder.name, Counter())[outcome] += 1
        if outcome != EQUAL:
            print(f"{outcome}: {path.relative_to(folder.parent)} {message}")
    total = counts["all"] = sum(counts.values(), Counter())
    for title, count in counts.items():
        print(f"{title}: " + ", ".join(f"{outcome} {count[outcome]}" for outcome in OUTCOMES))
    print(f"{total[EQUAL] / max(total.total() - total[SKIPPED], 1):.1%} of Ansible's results are equal")
    return 1 if total[SILENT] else 0

"""Times five stock modules on a new node: their first apply, and their readings of the values in force."""

import argparse
import json
import shutil
from pathlib import Path

from checked_commands import expect, time_command
from fleet_node import ROOT, borrow_node
from timing import Results

DATA: dict[str, object] = {
    "modules": ["base", "firewall", "nginx", "php", "postgresql"],
    "ssh": {"allow_users": ["root"], "password_login": False},
    "firewall": {"allow": [{"port": 80}]},
    "nginx": {"sites": [{"name": "www.example.com", "root": "/srv/www", "php": "shop"}]},
    "php": {"pools": [{"name": "shop"}]},
    "postgresql": {"databases": [{"name": "shop"}]},
}
INSTALLED = "dpkg-query -W -f '${db:Status-Status} ${Package}\\n' | sed -n 's/^installed //p' | sort"
INSTALL = "apt-get -q update && DEBIAN_FRONTEND=noninteractive apt-get -q install -y"


def measure(args: argparse.Namespace, folder: Path) -> list[str]:
    """The first round does not count: it fills the package cache of the fleet."""
    results = Results()
    for number in range(args.rounds + 1):
        own = folder / str(number)
        with borrow_node(own) as node:
            node.write_workspace(own, DATA)
            before = node.run(INSTALLED).split()
            applied = time_command([str(args.suil), "apply", "--node", "n", "--confirm"], own)
            after = node.run(INSTALLED).split()
        with borrow_node(own) as node:
            new = sorted(set(after) - set(before))
            installed = time_command(node.ssh(f"{INSTALL} --no-install-recommends {' '.join(new)}"), own)
            expect("the packages of apt-get", node.run(INSTALLED).split(), after)
        if number > 0:
            results.add(f"first apply, {len(new)} packages", "suil", applied)
            results.add(f"first apply, {len(new)} packages", "apt-get", installed)
    results.print()
    print("\nthe slowest operations of the last round")
    events = map(json.loads, (own / ".runs/latest/events.jsonl").read_text().splitlines())
    ended = sorted((event["seconds"], event["title"]) for event in events if event["event"] == "ended")
    for seconds, title in ended[:-13:-1]:
        print(f"  {seconds:6.2f} s  {title}")
    return results.check_ratio("apt-get", 1.5)


def measure_readings(args: argparse.Namespace, folder: Path) -> list[str]:
    """Both workspaces have a copy of the stock modules. In the second one, `in_force` declares nothing."""
    results, apply = Results(), [str(args.suil), "apply", "--node", "n", "--confirm"]
    workspaces = {"suil": folder / "with", "no readings": folder / "without"}
    with borrow_node(folder) as node:
        for workspace in workspaces.values():
            node.write_workspace(workspace, DATA)
            shutil.copytree(ROOT / "modules", workspace / "modules")
        for code in (folder / "without/modules").rglob("*.star"):
            text = code.read_text().replace("@stock//", "@modules//")
            stub = "\ndef in_force(*_words, **_attributes):\n    return None\n"
            code.write_text(text + stub if "in_force(" in text else text)
        for workspace in workspaces.values():
            time_command(apply, workspace)
        for _ in range(args.rounds):
            for name, workspace in workspaces.items():
                run = time_command(apply, workspace)
                expect(f"an empty plan, {name}", "nothing to do" in run.output, True)
                results.add("nothing to do", name, run)
    results.print()
    return results.check_ratio("no readings", 1.3)

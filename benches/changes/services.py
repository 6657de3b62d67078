"""Times the first apply of five services, and five restarts, on a near and on a far node."""

import argparse
import subprocess
from collections.abc import Callable
from pathlib import Path

import five_services as five
from checked_commands import expect, time_command
from fleet_node import APPS, EACH, RESET, FleetNode, Link, borrow_node
from timing import Results

STATE = f"{EACH} systemctl is-active $a; systemctl is-enabled $a; cat /srv/$a/etc/0; done"
STARTS = f"systemctl show --value -p InvocationID {' '.join(APPS)}"
# The seconds for which suil watches a service whose unit is in the data, unless it has `ready`.
WATCH = 15
# BundleWrap asks the program `file` whether it may show a difference.
PREPARE = "apt-get -q update && apt-get -q install -y --no-install-recommends file"


def measure(args: argparse.Namespace, folder: Path) -> list[str]:
    programs: dict[str, tuple[Callable[[Path, Path, FleetNode, five.ServiceCase], list[str]], Path]] = {
        "script": (five.prepare_script, Path()),
        "suil": (five.prepare_suil, args.suil),
        "suil, ready": (five.prepare_ready_suil, args.suil),
    }
    if args.against:
        programs["other suil"] = (five.prepare_suil, args.against)
    if args.tools:
        subprocess.run(["python3", "-m", "venv", args.tools], check=True)
        install = [args.tools / "bin/pip", "install", "--quiet", "--disable-pip-version-check"]
        subprocess.run([*install, *five.PACKAGES], check=True)
        programs["pyinfra"] = (five.prepare_pyinfra, args.tools / "bin/pyinfra")
        programs["BundleWrap"] = (five.prepare_bundlewrap, args.tools / "bin/bw")
        programs["Ansible"] = (five.prepare_ansible, args.tools / "bin/ansible-playbook")
    programs = {name: program for name, program in programs.items() if name not in args.without}
    results = Results()
    with borrow_node(folder) as near:
        if args.tools:
            near.run(PREPARE)
        for distance, node in {"0 ms": near, "80 ms": Link(near, 0.08).node}.items():
            for _ in range(args.rounds):
                for name, (prepare, program) in programs.items():
                    own = folder / name.replace(", ", "-")
                    own.mkdir(exist_ok=True)
                    near.run(RESET)
                    for case in (five.FIRST, five.RESTARTS):
                        earlier = near.run(f"sleep 1; {STARTS}").split()
                        run = time_command(prepare(program, own, node, case), own)
                        results.add(f"{case.name}, {distance}", name, run)
                        expect(f"{name}, {case.name}", near.run(STATE).split(), ["active", "enabled", case.text] * 5)
                        old = set(earlier) & set(near.run(STARTS).split())
                        expect(f"{name}, {case.name}: services that did not restart", old, set())
    results.print(watch=0 if args.against else WATCH)
    return results.check_ratio("script", 3, watch=WATCH)

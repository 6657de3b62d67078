"""Takes each service of `packaged_services.txt` through its life on a new node, without any flag of consent.

The steps are: install, replace the main configuration file, move the port, undo, apply again, delete it from the data,
prune, and undo the prune. After each step the next plan must be empty. The node's own tools judge the result.

Needs root on Debian, and Python 3.11 or later. It borrows its nodes from `tests/fleet/fleet`.
"""

import argparse
import json
import os
import re
import shlex
import subprocess
import tempfile
import time
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass, replace
from pathlib import Path

from fleet_node import QUICK_EXCHANGE, ROOT, FleetNode, borrow_node
from node_snapshot import Snapshot, list_differences, read_ports, take_snapshot

NEW_PORT = 18123
COMMENT = "# This line is from the data.\n"
OWN_FILE = "/etc/life-of-a-package.conf"
# A removed package may rename a file to disable it.
# Debian's tools keep these up to date for all packages together. Accounts stay, because they own the data.
SHARED_FILES = re.compile(
    r"/etc/(ld\.so\.cache|(passwd|group|g?shadow|sub[ug]id)-?|mailcap|inetd\.conf|(alternatives|rc.\.d|sgml|xml)/.*)$"
    r"|.*(\.pyc|\.ucf-dist|\.disabled|\.cache|/\.uuid)$|/usr/share/(info/dir|mime/)"
)
DATABASE_FILES = re.compile(r"(/PG_VERSION|/pg_control|/ibdata1|\.(ibd|mdb|rdb|sqlite3?))$")
# These lives are harmless but not exact, because of the package's own script. They count as wrong, and only another
# result fails the sweep.
INEXACT_LIVES = {
    # A second installation makes the key read-only.
    "munge": ["undo the prune: files differ: /etc/munge/munge.key"],
    # Only a purge deletes this note about the format of its database.
    "sasl2-bin": ["prune: files differ: /usr/lib/sasl2/berkeley_db.active"],
}


@dataclass(frozen=True)
class Service:
    package: str
    unit: str
    main_file: str
    old_port_text: str = ""
    new_port_text: str = ""


class EndedLifeError(Exception):
    """A step has failed, so the later steps mean nothing."""


def find_announced_deletions(output: str) -> str:
    return " ".join(re.findall(r"script may delete .*", output))


class Life:
    def __init__(self, service: Service, suil: Path, folder: Path, node: FleetNode) -> None:
        self.service, self.suil, self.folder, self.node = service, suil, folder, node
        self.step = "install"
        self.faults: list[str] = []
        self.transcript = ""

    def expect_none(self, what: str, things: set[str]) -> None:
        if things:
            self.faults.append(f"{self.step}: {what}: {' '.join(sorted(things)[:8])}")

    def run_suil(self, *words: str) -> str:
        command = [str(self.suil), *words, "--node", "n"]
        ended = subprocess.run(command, check=False, cwd=self.folder, input="", capture_output=True, text=True)
        self.transcript += f"$ suil {' '.join(words)}  # {self.step}\n{ended.stdout}{ended.stderr}"

        if ended.returncode != 0:
            reasons = re.findall(r"^suil: .*", ended.stderr, re.MULTILINE) or [f"exit code {ended.returncode}"]
            raise EndedLifeError(f"{self.step}: `suil {words[0]}`: {reasons[0]}")
        return ended.stdout

    def declare(self, files: dict[str, str]) -> None:
        contents = {f"file {path}": {"content": text} for path, text in files.items()}
        service = {f"service {self.service.unit}": {"running": True, "restart_on": list(contents)}}
        resources = {f"package {self.service.package}": {}} | contents | service
        self.node.write_workspace(self.folder, {"modules": ["resources"], "resources": resources})

    def perform(self, step: str, *words: str) -> str:
        self.step = step
        output = self.run_suil(*words, "--confirm")

        [plan] = json.loads(self.run_suil("plan", "--prune", "--output", "json"))["nodes"]
        self.expect_none("the next plan has", {operation["title"] for operation in plan["operations"]})
        return output

    def expect_configuration(self, path: str, text: str) -> None:
        """Compares the file, and waits until the new port is open exactly if the text names it."""
        self.expect_none("wrong content", {path} if self.node.run(f"cat {path}") != text else set())
        if not self.service.new_port_text:
            return

        negation = "" if str(NEW_PORT) in text else "!"
        # On purpose: this loop polls.
        wait = f"for n in $(seq 100); do {negation} ss -Hlntu | grep -q :{NEW_PORT} && break; sleep 0.2; done"
        ports = read_ports(self.node.run(f"{wait}; ss -Hlntu").splitlines())
        if any(port.startswith(f"{NEW_PORT}/") for port in ports) != (str(NEW_PORT) in text):
            self.expect_none("wrong ports", ports)

    def configure(self) -> dict[str, str]:
        """Changes the main file, undoes the last change and repeats it. Returns the files of the data."""
        path = self.node.run(f"ls {self.service.main_file}").strip()
        original = self.node.run(f"cat {path}")
        if not path or self.service.old_port_text not in original:
            raise EndedLifeError("the table does not fit the package")

        comment = COMMENT.replace("#", ";") if original.startswith(";") else COMMENT
        versions = [{}, {path: f"{original}\n{comment}", OWN_FILE: COMMENT}]
        if self.service.old_port_text:
            moved = versions[1][path].replace(self.service.old_port_text, self.service.new_port_text)
            versions.append(versions[1] | {path: moved})

        steps = list(zip(["configure", "move the port"], versions[1:], strict=False))
        for step, files in [*steps, ("undo", versions[-2]), ("apply again", versions[-1])]:
            self.declare(files)
            self.perform(step, "undo" if step == "undo" else "apply")
            self.expect_configuration(path, files.get(path, original))
        return versions[-1]

    def judge_kept_packages(self, output: str) -> None:
        kept = set(re.findall(r"package (\S+) +· stays: the package tool would keep it", output))
        orphans = set(re.findall(r"^Remv (\S+)", self.node.run("apt-get -s autoremove"), re.MULTILINE))
        self.expect_none("apt would remove", kept & orphans)

    def judge_prune(self, first: Snapshot, installed: Snapshot, output: str) -> None:
        last = take_snapshot(self.node)
        staying = set(re.findall(r"^ +package (\S+) +· stays", output, re.MULTILINE))
        removed = installed.packages.keys() - last.packages.keys()

        self.expect_none("earlier packages are gone", first.packages.keys() - last.packages.keys())
        self.expect_none("packages stay unannounced", last.packages.keys() - first.packages.keys() - staying)
        self.expect_none(
            "packages are gone unannounced", removed - set(re.split(r"[\s,]+", output)) | removed & staying
        )
        self.expect_none("the package stays", {self.service.package} - removed)
        deleted_accounts = re.findall(r"the account ([\w.-]+)", find_announced_deletions(output))
        self.expect_none("accounts are gone", installed.accounts - last.accounts - set(deleted_accounts))
        self.judge_kept_packages(output)
        self.expect_none("units differ", first.units ^ last.units)
        self.expect_none("ports differ", first.ports ^ last.ports)

        # Without a purge, the settings of a package stay as it has installed them.
        settings = list_differences(first.settings, last.settings) & list_differences(installed.settings, last.settings)
        # Its scripts may mask its units, and take the right to execute from its init script.
        settings = {path for path in settings if last.settings.get(path) != "/dev/null" and "/init.d/" not in path}
        kept_programs = self.node.run(f"dpkg-query -L {' '.join(staying)}").splitlines() if staying else []
        kept_programs = [line.removeprefix("package diverts others to: ") for line in kept_programs]
        # Their scripts register alternatives, such as /usr/bin/mail.
        alternatives = self.node.run("find /usr -lname '/etc/alternatives/*' ! -xtype l").splitlines()
        kept_programs += [path for path in alternatives if staying and path not in first.programs]
        programs = (first.programs ^ last.programs) - {*kept_programs, *(f"/usr{path}" for path in kept_programs)}
        self.expect_none("files differ", {path for path in settings | programs if not SHARED_FILES.match(path)})

    def judge_undo(self, before: Snapshot) -> None:
        after = take_snapshot(self.node)
        settings = list_differences(before.settings, after.settings)

        self.expect_none("packages differ", list_differences(before.packages, after.packages))
        self.expect_none("units differ", before.units ^ after.units)
        self.expect_none("ports differ", before.ports ^ after.ports)
        self.expect_none("files differ", {path for path in settings if not SHARED_FILES.match(path)})

    def live(self) -> None:
        first = take_snapshot(self.node)
        self.declare({})
        self.perform("install", "apply")
        installed = take_snapshot(self.node)

        files = self.configure()
        configured = take_snapshot(self.node)
        data_folders = configured.data_folders - first.data_folders
        data_files = {f"{folder}/.data-of-the-user" for folder in data_folders}
        self.node.run(f"touch {shlex.join(data_files)}")
        data_files.update(filter(DATABASE_FILES.search, self.node.run("find /var/lib -type f").splitlines()))

        self.node.write_workspace(self.folder, {"modules": []})
        output = self.perform("prune", "apply", "--prune", "--full")
        self.judge_prune(first, installed, output)

        announced = find_announced_deletions(output)
        data_files = {path for path in data_files if str(Path(path).parent) not in announced}
        self.expect_none("data is lost", data_files - set(self.node.run(f"ls {shlex.join(data_files)}").splitlines()))
        if self.faults:
            return

        self.declare(files)
        self.perform("undo the prune", "undo")
        self.judge_undo(configured)


def try_service(service: Service, args: argparse.Namespace) -> list[str]:
    """Returns the faults of its life."""
    began = time.monotonic()
    with tempfile.TemporaryDirectory(prefix="life-") as name, borrow_node(Path(name), args.kind, False) as node:
        life = Life(service, args.suil, Path(name), replace(node, more_options=(QUICK_EXCHANGE,)))
        try:
            life.live()
        except EndedLifeError as error:
            life.faults.append(str(error))

    if args.logs:
        (args.logs / service.package).write_text(life.transcript)
    elif life.faults:
        print(life.transcript)

    verdict = f"{service.package}: {'WRONG' if life.faults else 'right'} ({time.monotonic() - began:.0f} s)"
    print("\n    ".join([verdict, *life.faults]), flush=True)
    return life.faults


def choose_services(args: argparse.Namespace) -> list[Service]:
    lines = Path(__file__).with_name("packaged_services.txt").read_text().splitlines()
    services = [Service(*line.split(" | ")) for line in lines if not line.startswith("#")]
    if args.packages:
        by_package = {service.package: service for service in services}
        return [by_package[package] for package in args.packages]

    number, count = map(int, args.part.split("/"))
    return services[: args.first][number - 1 :: count]


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    target = Path(os.environ.get("CARGO_TARGET_DIR", ROOT / "target"))
    parser.add_argument("packages", nargs="*", help="only these packages of the table")
    parser.add_argument("--suil", type=lambda text: Path(text).absolute(), default=target / "debug/suil")
    parser.add_argument("--kind", default="debian", help="the kind of node")
    parser.add_argument("--first", type=int, help="only this many lines of the table")
    parser.add_argument("--part", default="1/1", help="one of several equal parts, such as 2/4")
    parser.add_argument("--jobs", type=int, default=3, help="the number of lives at a time")
    parser.add_argument("--logs", type=Path, help="a folder for the output of suil in each life")
    args = parser.parse_args()

    services = choose_services(args)
    with ThreadPoolExecutor(args.jobs) as pool:
        faults = list(pool.map(lambda service: try_service(service, args), services))

    print(f"package lives: {faults.count([])} of {len(faults)} are right")
    expected_faults = [INEXACT_LIVES.get(service.package, []) for service in services]
    raise SystemExit(0 if services and faults == expected_faults else 1)


if __name__ == "__main__":
    main()

"""Changes one value of an estate's data at a time, applies it without a flag, and lets a visitor judge the result.

Exit code 0 must mean that the estate works. After a failure it must work again, or suil must say that it is broken. A
harmless change must pass: if a failed change works with the `--accept` that suil offers, the failure was a false alarm.

Needs root on Debian, and Python 3.11 or later. It borrows its nodes from `tests/fleet/fleet`.
"""

import argparse
import contextlib
import functools
import json
import os
import queue
import random
import re
import shlex
import subprocess
import tempfile
import time
from collections import Counter
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Any

from data_slips import Change, list_slips
from estates import ESTATES, PROGRAMS, Estate, VisitError, Visitor
from fleet_node import KEY, QUICK_EXCHANGE, ROOT, borrow_node, write_file

RECIPIENT = "age1t2k99x76e30vpcas8he2mc7ezaplyc400ap32l83zjthzwp469fsfyqpv2"
COMMON = f"""prune: yes
recipients: [{RECIPIENT}]
hierarchy: ["roles/{{role}}.yaml", "nodes/{{node}}.yaml"]
"""
ENVIRONMENT = os.environ | {"SUIL_AGE_KEY_FILE": str(ROOT / "data-example/demo-key.txt")}
RIGHT_VERDICTS = ("works", "stopped", "said broken")


def read_known_results() -> dict[str, str]:
    lines = Path(__file__).with_name("estate_results.txt").read_text().splitlines()
    return dict(line.rsplit(" | ", 1) for line in lines if line and not line.startswith("#"))


class RunningEstate:
    def __init__(self, estate: Estate, suil: Path, cleanup: contextlib.ExitStack) -> None:
        self.estate, self.suil = estate, suil
        self.folder = Path(cleanup.enter_context(tempfile.TemporaryDirectory(prefix="estate-")))
        self.transcript = ""
        self.encrypt = functools.cache(lambda text: self.run_suil("encrypt", "--from-stdin", text=text).stdout.strip())

        self.nodes = {
            role: cleanup.enter_context(borrow_node(self.folder / role, syncs_disk=False)) for role in estate.roles
        }
        self.visitor = Visitor(next(iter(self.nodes.values())).address, self.folder / "certificate.pem")

    def set_up(self) -> None:
        write_file(self.folder / "data/common.yaml", COMMON)
        for role, node in self.nodes.items():
            options = [
                f"UserKnownHostsFile={node.known_hosts}",
                QUICK_EXCHANGE,
            ]
            deployment = {
                "ssh_host": node.address,
                "ssh_user": "root",
                "ssh_key": str(KEY),
                "ssh_options": options,
            }
            write_file(
                self.folder / f"data/nodes/{role}.yaml",
                json.dumps({"role": role, "deployment": deployment}),
            )

        names = "-subj /CN=shop.example.com -addext subjectAltName=DNS:shop.example.com"
        request = f"openssl req -x509 -newkey rsa:2048 -nodes {names} -out certificate.pem -keyout key.pem"
        subprocess.run(request.split(), check=True, cwd=self.folder, capture_output=True)

        if self.estate.serves_releases:
            server = "systemd-run -q python3 -m http.server -b 127.0.0.1 -d /root/releases 8099"
            script = f"mkdir /root/releases && cat >/root/releases/shop.py && {server}"
            command = self.nodes[self.estate.serves_releases].ssh(script)
            subprocess.run(command, check=True, input=(PROGRAMS / "shop.py").read_bytes())

        if fault := self.restore():
            raise SystemExit(f"{self.transcript}the estate cannot be set up: {fault}")

    def fill_in(self, text: str) -> str:
        if text.startswith("program:"):
            name = text.removeprefix("program:")
            return (PROGRAMS / name if (PROGRAMS / name).exists() else self.folder / name).read_text()
        return re.sub(r"<(\w+)>", lambda found: self.nodes[found[1]].address, text)

    def format_yaml(self, value: Any, indent: str = "\n") -> str:
        inner = indent + "  "
        if isinstance(value, dict) and value:
            return "".join(f"{indent}{json.dumps(key)}: {self.format_yaml(item, inner)}" for key, item in value.items())
        if isinstance(value, list) and value:
            return "".join(f"{indent}- {self.format_yaml(item, inner)}" for item in value)
        if isinstance(value, str) and value.startswith("secret:"):
            return self.encrypt(self.fill_in(value.removeprefix("secret:")))
        return json.dumps(self.fill_in(value) if isinstance(value, str) else value)

    def run_suil(self, *words: str, text: str = "") -> subprocess.CompletedProcess[str]:
        command = [str(self.suil), *words]
        ended = subprocess.run(
            command,
            check=False,
            cwd=self.folder,
            env=ENVIRONMENT,
            input=text,
            capture_output=True,
            text=True,
        )
        self.transcript += f"$ suil {shlex.join(words)}\n{ended.stdout}{ended.stderr}"
        return ended

    def apply(self, roles: dict[str, Any], *flags: str) -> subprocess.CompletedProcess[str]:
        for role, data in roles.items():
            write_file(self.folder / f"data/roles/{role}.yaml", self.format_yaml(data) + "\n")
        return self.run_suil("apply", "--node", "*", "--confirm", *flags)

    def find_fault(self, roles: dict[str, Any]) -> str:
        try:
            self.estate.visit(self.visitor, roles)
        except VisitError as error:
            self.transcript += f"visitor: {error}\n"
            return str(error)
        return ""

    def restore(self) -> str:
        """Applies the first data, and returns what still does not work."""
        ended = self.apply(self.estate.roles)
        if ended.returncode != 0:
            return "".join(re.findall(r"^suil: .*", ended.stderr, re.MULTILINE)[:1]) or "suil fails"
        return self.find_fault(self.estate.roles)

    def judge(self, change: Change, is_known_harm: bool) -> tuple[str, str]:
        """Returns the verdict, and the visitor's complaint."""
        roles = change.apply_to(self.estate.roles)
        ended = self.apply(roles)
        if ended.returncode == 0:
            fault = self.find_fault(roles)
            return "false done" if fault else "works", fault
        if change.is_harmless:
            return "false alarm", ""

        # The nodes that the run has not reached may have either data.
        if (fault := self.find_fault(self.estate.roles)) and self.find_fault(roles):
            return (
                "said broken" if "; broken" in ended.stdout else "silently broken",
                fault,
            )

        if is_known_harm:
            return "stopped", ""

        offered = re.search(r"`(--accept [^`]*)`", ended.stderr)
        if offered and self.apply(roles, *shlex.split(offered[1])).returncode == 0 and not self.find_fault(roles):
            return "false alarm", ""
        return "stopped", ""


def work_off(name: str, changes: "queue.SimpleQueue[Change]", args: argparse.Namespace) -> dict[str, str]:
    """Tries changes on one copy of an estate, which is replaced if it cannot be restored. Returns the verdicts."""
    verdicts = {}
    while not changes.empty():
        with contextlib.ExitStack() as cleanup, contextlib.suppress(queue.Empty):
            estate = RunningEstate(ESTATES[name], args.suil, cleanup)
            estate.set_up()

            lasting_fault = ""
            while not lasting_fault:
                change, began, estate.transcript = (
                    changes.get_nowait(),
                    time.monotonic(),
                    "",
                )
                verdict, fault = estate.judge(change, args.known_harm)
                lasting_fault = estate.restore()
                if lasting_fault and verdict in RIGHT_VERDICTS:
                    verdict, fault = "no way back", lasting_fault

                label = f"{name}: {change.name}"
                verdicts[label] = verdict
                if args.logs:
                    write_file(args.logs / re.sub(r"\W+", "-", label), estate.transcript)
                elif verdict not in (*RIGHT_VERDICTS, read_known_results().get(label)):
                    print(estate.transcript)
                print(
                    f"{label} | {verdict} ({time.monotonic() - began:.0f} s) {fault}",
                    flush=True,
                )
    return verdicts


def choose_changes(name: str, args: argparse.Namespace) -> list[Change]:
    estate = ESTATES[name]
    slips = list(list_slips(estate.roles, list(estate.roles)))
    if args.names:
        named = [
            change for change in estate.harmless_changes + slips if any(text in change.name for text in args.names)
        ]
        return named

    number, count = map(int, args.part.split("/"))
    chosen = random.Random(args.seed).sample(slips, min(args.slips, len(slips)))
    return (estate.harmless_changes + chosen)[number - 1 :: count]


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    target = Path(os.environ.get("CARGO_TARGET_DIR", ROOT / "target"))
    parser.add_argument("estate", choices=ESTATES)
    parser.add_argument(
        "names",
        nargs="*",
        help="only the changes with one of these texts in their names",
    )
    parser.add_argument("--suil", type=lambda text: Path(text).absolute(), default=target / "debug/suil")
    parser.add_argument("--seed", type=int, default=1)
    parser.add_argument(
        "--slips",
        type=int,
        default=40,
        help="the number of slips, beside the harmless changes",
    )
    parser.add_argument("--part", default="1/1", help="one of several equal parts, such as 2/4")
    parser.add_argument("--jobs", type=int, default=3, help="the number of copies of the estate")
    parser.add_argument("--logs", type=Path, help="a folder for the output of suil in each change")
    parser.add_argument("--known-harm", action="store_true", help="the slips are harmful, so do not try `--accept`")
    parser.add_argument("--list", action="store_true", help="only print the names of the changes")
    args = parser.parse_args()

    changes: queue.SimpleQueue[Change] = queue.SimpleQueue()
    for change in choose_changes(args.estate, args):
        if args.list:
            print(change.name)
        else:
            changes.put(change)

    with ThreadPoolExecutor(args.jobs) as pool:
        copies = pool.map(
            lambda _: work_off(args.estate, changes, args),
            range(min(args.jobs, changes.qsize())),
        )
        verdicts = {label: verdict for copy in copies for label, verdict in copy.items()}
    if args.list:
        return

    print(f"changes of {args.estate}: {dict(Counter(verdicts.values()))}")
    wrong = {label: verdict for label, verdict in verdicts.items() if verdict not in RIGHT_VERDICTS}
    known = {label: verdict for label, verdict in read_known_results().items() if label in verdicts}
    raise SystemExit(0 if verdicts and wrong == known else 1)


if __name__ == "__main__":
    main()

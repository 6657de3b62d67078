"""Follows a recipe of the manual as a reader would, one section at a time.

The fences mean the same as in `tests/manual/readme_commands.rs`. Each `!ENC[…]` becomes another secret, and each person
of the page gets a key of their own.
"""

import os
import re
import subprocess
from pathlib import Path

from fleet_node import KEY, FleetNode, write_file

FENCE = re.compile(r"^```(\w+) ?(\S*)\n(.*?)^```", re.MULTILINE | re.DOTALL)
PROBLEM = re.compile(r"^suil: ", re.MULTILINE)
ERROR = re.compile(r"^suil: (?!warning: )", re.MULTILINE)
PERSON = re.compile(r"(name: (\w+),.*)ssh-ed25519 AAAA…")


def matches_output(shown: str, output: str) -> bool:
    pattern = ""
    for line in shown.splitlines():
        pattern += r"(.*\n)*" if line == "..." else re.escape(line).replace("…", ".*") + r" *\n"

    hides_problem = bool(PROBLEM.search(output)) and not PROBLEM.search(shown)
    return not hides_problem and re.fullmatch(pattern, output) is not None


class RecipeReader:
    def __init__(self, page: Path, folder: Path, suil: Path, nodes: dict[str, FleetNode]) -> None:
        sections = [text.split("\n", 1) for text in page.read_text().split("\n## ")[1:]]
        self.sections = dict(sections)
        self.folder, self.workspace = folder, folder / "servers"
        self.install_programs(suil, nodes)

    def install_programs(self, suil: Path, nodes: dict[str, FleetNode]) -> None:
        """Gives the reader `suil`, and an `ssh` that reaches only these nodes."""
        config = ""
        for name, node in nodes.items():
            config += f"Host {name} {node.address}\nHostName {node.address}\nProxyCommand none\n"
            config += f"UserKnownHostsFile {node.known_hosts}\n"
        config += f"Host *\nProxyCommand false\nIdentityFile {KEY}\nKexAlgorithms curve25519-sha256\n"
        write_file(self.folder / "ssh_config", config)

        for name, command in {"ssh": f"/usr/bin/ssh -F {self.folder}/ssh_config", "suil": suil.resolve()}.items():
            write_file(self.folder / "bin" / name, f'#!/bin/sh\nexec {command} "$@"\n')
            (self.folder / "bin" / name).chmod(0o755)

    def start_workspace(self) -> None:
        self.workspace.mkdir()
        self.ask("suil init . --host root@web-01 && rm data/roles/server.yaml && suil keygen")

    def type_command(self, command: str) -> subprocess.CompletedProcess[str]:
        """Runs a command in the workspace, with both output channels in one."""
        environment = {
            "PATH": f"{self.folder}/bin:{os.environ['PATH']}",
            "HOME": str(self.folder),
            "COLUMNS": "120",
            "LC_ALL": "C.UTF-8",
        }
        # The output goes to a file, because a connection may keep a pipe open.
        log = self.folder / "output"
        with log.open("w") as output:
            options = {"stdin": subprocess.DEVNULL, "stdout": output, "stderr": output}
            status = subprocess.call(command, shell=True, cwd=self.workspace, env=environment, **options)

        lines = log.read_text().splitlines(keepends=True)
        text = "".join(line for line in lines if not line.startswith("still working: "))
        return subprocess.CompletedProcess(command, status, text)

    def ask(self, command: str) -> str:
        """Returns the output of a command that must succeed."""
        ended = self.type_command(command)
        if ended.returncode != 0:
            raise SystemExit(f"{ended.stdout}`{command}` ended with {ended.returncode}")
        return ended.stdout.strip()

    def create_secret(self) -> str:
        return self.ask("suil encrypt --generate 2>/dev/null")

    def create_key(self, person: str) -> str:
        """Returns the public key. The private key is the file with the person's name, beside the workspace."""
        return self.ask(f"ssh-keygen -q -t ed25519 -N '' -C {person} -f ../{person} && cat ../{person}.pub")

    def follow(self, heading: str) -> None:
        for language, path, text in FENCE.findall(self.sections[heading]):
            if language == "console":
                self.check_commands(text)
            else:
                text = re.sub(r"!ENC\[…\]", lambda _: self.create_secret(), text)
                text = PERSON.sub(lambda found: found[1] + self.create_key(found[2]), text)
                write_file(self.workspace / path, text)

    def check_commands(self, fence: str) -> None:
        for example in re.split(r"^\$ ", fence, flags=re.MULTILINE)[1:]:
            command, shown = example.split("\n", 1)
            ended = self.type_command(command)
            print(f"$ {command}", *ended.stdout.splitlines()[-6:], sep="\n", flush=True)

            must_fail = bool(ERROR.search(shown))
            if not matches_output(shown, ended.stdout) or (ended.returncode != 0) != must_fail:
                raise SystemExit(f"{ended.stdout}`{command}` ended with {ended.returncode}; the page shows:\n{shown}")

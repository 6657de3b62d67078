"""A node for each tool, all with the same resources."""

import json
import os
import re
import shlex
import subprocess
import sys
import tempfile
import time
from hashlib import sha256
from pathlib import Path

FLEET = Path(__file__).resolve().parents[2] / "tests/fleet/fleet"
FLEET_DIR = Path(os.environ.get("FLEET_DIR", "/var/tmp/fleet"))
USERS = [f"user{number}" for number in range(10)]


def run(*command: str | Path, folder: Path | None = None) -> str:
    # A connection in the background would keep a pipe open.
    with tempfile.TemporaryFile("w+") as log:
        ended = subprocess.run(command, cwd=folder, stdin=subprocess.DEVNULL, stdout=log, stderr=log, check=False)
        log.seek(0)
        if ended.returncode != 0:
            sys.exit(f"{command} failed:\n{log.read()[-3000:]}")
        return log.read()


def write(path: Path, text: str) -> None:
    path.parent.mkdir(parents=True, exist_ok=True)
    path.write_text(text)


class SuilNode:
    """Borrows a node until this process ends, and configures it."""

    def __init__(self, folder: Path, suil: Path) -> None:
        self.folder, self.suil = folder, suil
        pipe = subprocess.PIPE
        lend = ["env", "FLEET_SYNC=1", str(FLEET), "lend", "debian", "web"]
        self.lender = subprocess.Popen(lend, stdin=pipe, stdout=pipe, text=True)
        _, address, host_key = (self.lender.stdout.readline() if self.lender.stdout else "").split(maxsplit=2)

        options = [f"IdentityFile={FLEET_DIR}/key", f"UserKnownHostsFile={folder}/known_hosts"]
        write(folder / "known_hosts", f"{address} {host_key}")
        write(folder / "ssh_config", "\n".join([f"HostName {address}", "User root", *options, ""]))
        write(folder / "data/common.yaml", "hierarchy: ['roles/{role}.yaml', 'nodes/{node}.yaml']\n")

        key = (FLEET_DIR / "key.pub").read_text().strip()
        self.source = folder / "data/nodes/web.yaml"
        node = {
            "deployment": {"ssh_host": address, "ssh_user": "root", "ssh_options": options},
            "modules": ["base", "firewall", "nginx", "files"],
            "ssh": {"password_login": False},
            "firewall": {"allow": [{"port": 80}]},
            "accounts": {"users": [{"name": user, "ssh_keys": [key]} for user in USERS]},
            "nginx": {"sites": [{"name": f"site{n}.example.com", "root": f"/srv/site{n}-round0"} for n in range(5)]},
            "files": {"files": {f"/etc/bench{n}.conf": {"content": f"file{n}-round0\n"} for n in range(50)}},
        }
        write(self.source, json.dumps(node))
        run(suil, "apply", "--node", "web", "--confirm", folder=folder)

    def ask(self, script: str) -> str:
        return run("ssh", "-F", self.folder / "ssh_config", "web", script)

    def run_tool(self, is_plan: bool) -> None:
        words = ["plan", "--detailed-exitcode"] if is_plan else ["apply", "--confirm"]
        run(self.suil, *words, "--node", "web", folder=self.folder)

    def measure(self, case: str, number: int) -> float:
        subject = {"plain file": "file0", "nginx site": "site0"}.get(case)
        if subject:
            write(self.source, re.sub(rf"{subject}-round\d+", f"{subject}-round{number}", self.source.read_text()))

        begun = time.monotonic()
        self.run_tool(subject is None)
        seconds = time.monotonic() - begun

        if subject:
            self.ask(f"grep -rq {subject}-round{number} /etc/bench0.conf /etc/nginx")
        return seconds

    def list_names(self, kind: str, test: str) -> list[str]:
        """The resources of this kind that pass the test on the node."""
        resources = run(self.suil, "explain", "--resource", "web", folder=self.folder)
        names = " ".join(re.findall(rf"(?m)^{kind} (\S+)", resources))
        return self.ask(f"for name in {names}; do if {test} $name >/dev/null 2>&1; then echo $name; fi; done").split()

    def read_files(self) -> dict[str, dict[str, str]]:
        files = {}
        for path in self.list_names("file", "test -f") + [f"/home/{user}/.ssh/authorized_keys" for user in USERS]:
            fields = self.ask(f"stat --printf '%U %G %a ' {path}; cat {path}").split(" ", 3)
            files[path] = dict(zip(["owner", "group", "mode", "content"], fields, strict=True))
        return files


class ScriptNode(SuilNode):
    """One shell script over ssh compares the same resources, and writes the files that differ."""

    def __init__(self, folder: Path, suil: Path) -> None:
        super().__init__(folder, suil)
        self.source = folder / "files.json"
        write(self.source, json.dumps(self.read_files()))
        self.packages = self.list_names("package", "dpkg -s")
        self.services = self.list_names("service", "systemctl is-active")

    def run_tool(self, is_plan: bool) -> None:
        files = json.loads(self.source.read_text())
        sums = "".join(f"{sha256(file['content'].encode()).hexdigest()}  {path}\n" for path, file in files.items())
        access = "\n".join(f"{file['owner']} {file['group']} {file['mode']}" for file in files.values())
        lines = [
            "set -e",
            f"dpkg-query -W {' '.join(self.packages)}",
            f"getent passwd {' '.join(USERS)}",
            f"systemctl is-active {' '.join(self.services)}",
            f"test \"$(stat -c '%U %G %a' {' '.join(files)})\" = '{access}'",
            f"differing=$(printf %s '{sums}' | sha256sum --check --quiet | cut -d : -f 1)",
        ]

        if is_plan:
            lines.append('test -z "$differing"')
        else:
            lines.append("for path in $differing; do case $path in")
            lines += [f"{path}) printf %s {shlex.quote(file['content'])} >{path} ;;" for path, file in files.items()]
            lines += ["esac; done", "case $differing in */etc/nginx/*) nginx -t && systemctl reload nginx ;; esac"]
        self.ask("\n".join(lines))


class BundleWrapNode(SuilNode):
    """Gives BundleWrap the resources that suil has put on the node."""

    def __init__(self, folder: Path, suil: Path, program: Path) -> None:
        super().__init__(folder, suil)
        self.program, self.source = program, folder / "bundles/web/items.py"
        self.ask("apt-get -qy install file")

        files = {}
        for path, file in self.read_files().items():
            triggers = ["svc_systemd:nginx:reload"] if path.startswith("/etc/nginx/") else []
            files[path] = {**file, "mode": f"0{file['mode']}", "triggers": triggers}

        names = {
            "pkg_apt": self.list_names("package", "dpkg -s"),
            "users": USERS,
            "svc_systemd": self.list_names("service", "systemctl is-active"),
        }
        items = [f"{kind} = {{name: {{}} for name in {own}}}\n" for kind, own in names.items()]
        write(self.source, f"files = {files}\n" + "".join(items))
        write(folder / "nodes.py", 'nodes = {"web": {"bundles": ["web"], "os": "debian", "os_version": (12,)}}\n')
        write(folder / "groups.py", "groups = {}\n")
        self.run_tool(False)

    def run_tool(self, is_plan: bool) -> None:
        ssh = "-F ssh_config -o ControlMaster=auto -o ControlPersist=60 -o ControlPath=socket"
        verb = "verify" if is_plan else "apply"
        run("env", f"BW_SSH_ARGS={ssh}", f"BW_SCP_ARGS={ssh}", self.program, verb, "web", folder=self.folder)
        run("ssh", *ssh.split(), "-O", "exit", "web", folder=self.folder)

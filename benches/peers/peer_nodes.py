"""Measures suil beside BundleWrap, the fastest peer, with a realistic role. Needs root on Debian, and PyPI.

The role has `base`, `firewall`, nginx with 5 sites, 10 users and 50 files. Each tool has its own Debian 12 node, and
the rounds are interleaved. BundleWrap manages the same files, users, keys, packages and services.

Exits with 1 if BundleWrap's time over suil's is below 3, or below 2 for a site. `small-role` has more peers.
"""

import argparse
import json
import os
import re
import statistics
import subprocess
import sys
import tempfile
import time
from pathlib import Path

FLEET = Path(__file__).resolve().parents[2] / "tests/fleet/fleet"
FLEET_DIR = Path(os.environ.get("FLEET_DIR", "/var/tmp/fleet"))
TARGETS = {"idle plan": 3, "plain file": 3, "nginx site": 2}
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
        write(folder / "data/common.yaml", "edition: 3\nhierarchy: ['roles/{role}.yaml', 'nodes/{node}.yaml']\n")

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


class BundleWrapNode(SuilNode):
    """Gives BundleWrap the resources that suil has put on the node."""

    def __init__(self, folder: Path, suil: Path, program: Path) -> None:
        super().__init__(folder, suil)
        self.program, self.source = program, folder / "bundles/web/items.py"
        self.ask("apt-get -qy install file")
        resources = run(suil, "explain", "--resource", "web", folder=folder)

        def list_names(kind: str, test: str) -> list[str]:
            names = " ".join(re.findall(rf"(?m)^{kind} (\S+)", resources))
            return self.ask(
                f"for name in {names}; do if {test} $name >/dev/null 2>&1; then echo $name; fi; done"
            ).split()

        files = {}
        for path in list_names("file", "test -f") + [f"/home/{user}/.ssh/authorized_keys" for user in USERS]:
            owner, group, mode, content = self.ask(f"stat --printf '%U %G 0%a ' {path}; cat {path}").split(" ", 3)
            triggers = ["svc_systemd:nginx:reload"] if path.startswith("/etc/nginx/") else []
            files[path] = {"owner": owner, "group": group, "mode": mode, "content": content, "triggers": triggers}

        names = {
            "pkg_apt": list_names("package", "dpkg -s"),
            "users": USERS,
            "svc_systemd": list_names("service", "systemctl is-active"),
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


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("suil", type=lambda text: Path(text).resolve(), metavar="SUIL", help="a release build")
    parser.add_argument("--rounds", type=int, default=5)
    options = parser.parse_args()

    has_missed = False
    with tempfile.TemporaryDirectory() as name:
        folder = Path(name)
        run("python3", "-m", "venv", folder / "tools")
        run(folder / "tools/bin/pip", "install", "bundlewrap==5.2.0")
        nodes = (
            SuilNode(folder / "a", options.suil),
            BundleWrapNode(folder / "b", options.suil, folder / "tools/bin/bw"),
        )

        for case, target in TARGETS.items():
            rounds = [[node.measure(case, number + 1) for node in nodes] for number in range(options.rounds)]
            suil, peer = map(statistics.median, zip(*rounds, strict=True))
            ratio = statistics.median(other / own for own, other in rounds)
            print(f"{case}: suil {suil:.2f} s, BundleWrap {peer:.2f} s: {ratio:.1f} x (target {target})", flush=True)
            has_missed |= ratio < target
    sys.exit(has_missed)


if __name__ == "__main__":
    main()

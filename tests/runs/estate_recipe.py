"""Follows `docs/recipes/estate.md` on four nodes, and lets psql, curl, ssh and systemctl judge each step.

Needs root on Debian, and Python 3.11 or later. It borrows its nodes from `tests/fleet/fleet`.
"""

import argparse
import contextlib
import json
import re
import shlex
import subprocess
import tempfile
import threading
import time
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from checked_commands import expect
from fleet_node import ROOT, FleetNode, borrow_node
from recipe_page import RecipeReader

PAGE = ROOT / "docs/recipes/estate.md"
NODES = ["db-01", "db-02", "web-01", "web-02"]
APPS = ["shop", "wiki"]
MONITOR = "db-02"
MOST_LINES = 120


def wait_for(what: str, read: Callable[[], object], wanted: object) -> None:
    deadline = time.monotonic() + 90
    while (found := read()) != wanted and time.monotonic() < deadline:
        # On purpose: this loop polls.
        time.sleep(1)
    expect(what, found, wanted)


class Estate:
    def __init__(self, folder: Path, suil: Path, nodes: dict[str, FleetNode]) -> None:
        self.reader = RecipeReader(PAGE, folder, suil, nodes)
        self.nodes = nodes
        self.common_role = self.reader.workspace / "data/roles/common.yaml"
        self.primary, self.replica = "db-01", "db-02"
        self.web_nodes = ["web-01"]

    def list_nodes(self) -> list[str]:
        return ["db-01", "db-02", *self.web_nodes]

    def run_on(self, node: str, script: str) -> str:
        return self.nodes[node].run(f"exec 2>&1; cd /; {script}").strip()

    def query(self, node: str, database: str, sql: str) -> str:
        return self.run_on(node, f"runuser -u postgres -- psql -At {database} -c {shlex.quote(sql)}")

    def visit(self, node: str, app: str) -> str:
        """Returns the page, or curl's error."""
        command = ["curl", "-fsS", "--noproxy", "*", "-m", "30", "-H", f"Host: {app}.example.com"]
        ended = subprocess.run([*command, self.nodes[node].address], check=False, capture_output=True, text=True)
        return (ended.stdout + ended.stderr).strip()

    def log_in(self, person: str, node: str, script: str) -> str:
        """Returns the output of the script, or `refused`."""
        options = f"-F none -o BatchMode=yes -o IdentitiesOnly=yes -o UserKnownHostsFile={self.nodes[node].known_hosts}"
        login = f"-i ../{person} {person}@{self.nodes[node].address}"
        output = self.reader.type_command(f"/usr/bin/ssh {options} {login} {shlex.quote(script)}").stdout
        return "refused" if "Permission denied (publickey" in output else output.strip()

    def accepts_password(self, password: str) -> bool:
        """Logs in to the primary as `shop`, from a web node."""
        login = f"host={self.nodes[self.primary].address} user=shop password={password}"
        error = self.run_on("web-01", "python3 -c " + shlex.quote(f"import psycopg2; psycopg2.connect({login!r})"))
        if error and "password authentication failed" not in error:
            raise SystemExit(error)
        return not error

    def list_targets(self) -> dict[str, str]:
        """Returns the health of each exporter, as Prometheus sees it."""
        answer = json.loads(self.run_on(MONITOR, "curl -sS http://127.0.0.1:9090/api/v1/targets"))
        return {target["labels"]["instance"]: target["health"] for target in answer["data"]["activeTargets"]}


def check_databases(estate: Estate) -> None:
    expect("the primary is in recovery", estate.query(estate.primary, "postgres", "SELECT pg_is_in_recovery()"), "f")

    senders = "SELECT client_addr, state FROM pg_stat_replication"
    wanted = f"{estate.nodes[estate.replica].address}|streaming"
    wait_for("the replication", lambda: estate.query(estate.primary, "postgres", senders), wanted)


def check_application(estate: Estate, node: str, app: str) -> None:
    """A visit must write a row to the application's own database, and that row must reach the replica."""
    page = estate.visit(node, app)
    found = re.fullmatch(rf"{app}: visit (\d+)", page)
    if not found:
        raise SystemExit(f"{app} on {node} answers {page!r}")

    row = f"SELECT number FROM visits WHERE number = {found[1]}"
    wait_for(f"the visit of {app} on the replica", lambda: estate.query(estate.replica, app, row), found[1])


def check_staff(estate: Estate, node: str) -> None:
    expect(f"anna's sudo on {node}", estate.log_in("anna", node, "sudo -n whoami"), "root")

    is_web_node = node in estate.web_nodes
    ben = estate.log_in("ben", node, "sudo -n whoami 2>/dev/null || whoami")
    expect(f"ben on {node}", ben, "ben" if is_web_node else "refused")

    if not is_web_node:
        expect(f"anna's psql on {node}", estate.log_in("anna", node, "psql -At shop -c 'SELECT user'"), "anna")


def check_backups(estate: Estate, node: str) -> None:
    """Runs the node's jobs, and reads what has arrived."""
    is_web_node = node in estate.web_nodes
    for app in APPS:
        job = f"{app}-files" if is_web_node else f"{app}-dump"
        stored = f"/home/archive/{node}.{job}.*.gz"
        estate.run_on(MONITOR, f"rm -f {stored}")

        started = estate.run_on(node, f"systemctl is-active backup-{job}.timer && systemctl start backup-{job}")
        expect(f"the job {job} on {node}", started, "active")

        read = f"tar -tzf {stored} | grep -cx {app}/" if is_web_node else f"zgrep -c '^COPY public.visits' {stored}"
        expect(f"the backup {job} of {node}", estate.run_on(MONITOR, read), "1")


def check_closed_ports(estate: Estate) -> None:
    """The machine of this test is neither a web node nor the monitor, so its connections must time out."""
    for node, port in [(estate.primary, 5432), (MONITOR, 9090), ("web-01", 9100)]:
        request = f"curl -s --noproxy '*' -m 2 {estate.nodes[node].address}:{port}"
        expect(f"curl's exit code for port {port} of {node}", estate.reader.type_command(request).returncode, 28)


def check_estate(estate: Estate) -> None:
    check_databases(estate)
    for node in estate.web_nodes:
        for app in APPS:
            check_application(estate, node, app)

    for node in estate.list_nodes():
        check_staff(estate, node)
        check_backups(estate, node)
        expect(f"the failed units of {node}", estate.run_on(node, "systemctl --failed --no-legend"), "")

    targets = {f"{estate.nodes[node].address}:9100": "up" for node in estate.list_nodes()}
    wait_for("the targets of Prometheus", estate.list_targets, targets)
    check_closed_ports(estate)

    estate.reader.ask("suil plan --node '*' --detailed-exitcode")


def write_data(estate: Estate) -> None:
    estate.reader.start_workspace()
    for heading in ["What all nodes share", "The databases", "The applications", "Prometheus and the backups"]:
        estate.reader.follow(heading)


def apply_once(estate: Estate) -> None:
    estate.reader.follow("The first apply")
    check_estate(estate)


def add_node(estate: Estate) -> None:
    estate.reader.follow("Add a node")
    estate.web_nodes.append("web-02")
    check_estate(estate)


def count_lines(estate: Estate) -> None:
    workspace = estate.reader.workspace
    files = [*workspace.glob("data/**/*.yaml"), *workspace.glob("lib/*"), *workspace.glob("templates/*")]
    count = sum(len(path.read_text().splitlines()) for path in files)

    print(f"{count} lines of data")
    expect(f"{count} lines are at most {MOST_LINES}", count <= MOST_LINES, True)
    expect("the workspace's own modules", list(workspace.glob("modules/*")), [])


def rotate_password(estate: Estate) -> None:
    role = estate.common_role.read_text()
    [old_secret] = re.findall(r"name: shop.*(!ENC\[.*?\])", role)
    new_secret = estate.reader.create_secret()
    old_password, new_password = (estate.reader.ask(f"suil decrypt '{secret}'") for secret in (old_secret, new_secret))
    expect("the old password works beforehand", estate.accepts_password(old_password), True)

    read_wiki = "systemctl show --property InvocationID wiki"
    wiki_before = [estate.run_on(node, read_wiki) for node in estate.web_nodes]
    estate.common_role.write_text(role.replace(old_secret, new_secret))
    estate.reader.follow("Rotate a password")

    expect("the old password works", estate.accepts_password(old_password), False)
    expect("the new password works", estate.accepts_password(new_password), True)
    expect("the processes of the wiki", [estate.run_on(node, read_wiki) for node in estate.web_nodes], wiki_before)
    check_estate(estate)


def fail_over(estate: Estate) -> None:
    last_visit = estate.query(estate.primary, "shop", "SELECT max(number) FROM visits")
    earlier_rows = f"SELECT count(*) FROM visits WHERE number <= {int(last_visit)}"
    count = estate.query(estate.primary, "shop", earlier_rows)

    estate.reader.follow("Fail over")
    estate.primary, estate.replica = estate.replica, estate.primary

    expect("the rows from before the failover", estate.query(estate.primary, "shop", earlier_rows), count)
    for node in estate.web_nodes:
        for app in APPS:
            expect(f"{app} on {node} without a replica", estate.visit(node, app).split(": visit")[0], app)


def replace_replica(estate: Estate) -> None:
    estate.reader.follow("Replace the replica")
    check_estate(estate)


def list_outages(estate: Estate, node: str, has_ended: threading.Event) -> list[str]:
    """Visits the shop until the event, and returns each answer that was not its page."""
    pages = []
    while not has_ended.wait(0.2):
        pages.append(estate.visit(node, "shop"))
    return [page for page in pages if not page.startswith("shop: visit")]


def deploy_bad_release(estate: Estate) -> None:
    # The same run changes the role that all nodes share, which must not use up the first batch of the web nodes.
    colleague = f"    - {{name: cleo, team: ops, key: {estate.reader.create_key('cleo')}}}\n"
    estate.common_role.write_text(estate.common_role.read_text().replace("  staff:\n", "  staff:\n" + colleague))
    program = estate.reader.workspace / "files/shop/app.py"
    good_release = program.read_text()

    has_ended = threading.Event()
    with ThreadPoolExecutor() as visitors:
        first, second = (visitors.submit(list_outages, estate, node, has_ended) for node in estate.web_nodes)
        try:
            estate.reader.follow("A bad release")
        finally:
            has_ended.set()

    expect("the visitor has seen the bad release on web-01", bool(first.result()), True)
    expect("the failed requests on web-02", second.result(), [])
    check_application(estate, "web-01", "shop")

    program.write_text(good_release)
    estate.reader.ask("suil apply --node '*' --confirm")
    for node in estate.list_nodes():
        expect(f"cleo's sudo on {node}", estate.log_in("cleo", node, "sudo -n whoami"), "root")
    check_estate(estate)


STEPS = [
    write_data,
    apply_once,
    add_node,
    count_lines,
    rotate_password,
    fail_over,
    replace_replica,
    rotate_password,
    deploy_bad_release,
]


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--suil", type=Path, required=True, help="the program to test")
    suil = parser.parse_args().suil

    with contextlib.ExitStack() as cleanup:
        folder = Path(cleanup.enter_context(tempfile.TemporaryDirectory(prefix="estate-")))
        nodes = {name: cleanup.enter_context(borrow_node(folder / name, syncs_disk=False)) for name in NODES}
        estate = Estate(folder, suil, nodes)
        for step in STEPS:
            print(f"== {step.__name__}", flush=True)
            step(estate)


if __name__ == "__main__":
    main()

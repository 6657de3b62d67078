"""Measures `suil validate` of nodes that use `!CODE`, beside the same nodes with the values written out.

    cargo build --release
    python3 benches/expressions

It compares processor times, and exits with 1 if `!CODE` takes more than 1.3 times as long. It needs no nodes.
"""

import argparse
import json
import os
import resource
import statistics
import subprocess
import sys
import tempfile
from pathlib import Path

LIMIT = 1.3
STAFF = [{"name": f"person{number}", "team": "ops" if number % 4 == 0 else "dev"} for number in range(20)]
FOLDERS = ["mail", "photos", "wiki"]

LIBRARY = """
def backup_job(name):
    return timer("backup-" + name, on_calendar = "daily", command = "tar -cf /srv/%s.tar /srv/%s" % (name, name))
"""

# The first two expressions are equal on all nodes. The last one differs on each node, so it is never shared.
COMPUTED_ROLE = """
accounts:
  users: !CODE '[{"name": one.name, "admin": one.team == "ops"} for one in vars.staff]'
resources:
  backups: !CODE '[backup_job(name) for name in vars.folders]'
  file /etc/workers: {content: !CODE '"workers=%d" % (vars.number * 2)'}
"""


def format_written_role() -> str:
    users = [{"name": one["name"], "admin": one["team"] == "ops"} for one in STAFF]
    jobs = {
        f"timer backup-{name}": {
            "name": f"backup-{name}",
            "on_calendar": "daily",
            "command": f"tar -cf /srv/{name}.tar /srv/{name}",
        }
        for name in FOLDERS
    }
    return f"accounts: {json.dumps({'users': users})}\nresources: {json.dumps(jobs)}\n"


def write_workspace(folder: Path, nodes: int, is_computed: bool) -> None:
    role = COMPUTED_ROLE if is_computed else format_written_role()
    variables = json.dumps({"staff": STAFF, "folders": FOLDERS})
    files = {
        "data/common.yaml": "prune: yes\n",
        "data/roles/web.yaml": f"modules: [accounts, resources]\nvars: {variables}\n{role}",
        "lib/jobs.star": LIBRARY,
    }
    for number in range(nodes):
        text = f"role: web\nvars: {{number: {number}}}\n"
        if not is_computed:
            text += f"resources:\n  file /etc/workers: {{content: workers={number * 2}}}\n"
        files[f"data/nodes/web-{number}.yaml"] = text

    for path, text in files.items():
        (folder / path).parent.mkdir(parents=True, exist_ok=True)
        (folder / path).write_text(text)


def run_suil(suil: Path, folder: Path, *arguments: str) -> str:
    return subprocess.run([suil, *arguments], cwd=folder, check=True, stdout=subprocess.PIPE, text=True).stdout


def read_time_of_children() -> float:
    usage = resource.getrusage(resource.RUSAGE_CHILDREN)
    return usage.ru_utime + usage.ru_stime


def measure_validate(suil: Path, folder: Path) -> float:
    before = read_time_of_children()
    run_suil(suil, folder, "validate")
    return read_time_of_children() - before


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    target = Path(os.environ.get("CARGO_TARGET_DIR", Path(__file__).resolve().parents[2] / "target"))
    parser.add_argument("--suil", type=lambda text: Path(text).absolute(), default=target / "release/suil")
    parser.add_argument("--nodes", type=int, default=1000)
    parser.add_argument("--rounds", type=int, default=9)
    args = parser.parse_args()

    with tempfile.TemporaryDirectory(prefix="expressions-") as room:
        folders = [Path(room, "computed"), Path(room, "written")]
        for folder, is_computed in zip(folders, [True, False], strict=True):
            write_workspace(folder, args.nodes, is_computed)

        command = ["config", "--node", "*", "--output", "json"]
        configs = [json.loads(run_suil(args.suil, folder, *command)) for folder in folders]
        if configs[0] != configs[1]:
            sys.exit("the two workspaces have different values")

        rounds = [[measure_validate(args.suil, folder) for folder in folders] for _ in range(args.rounds)]

    computed, written = (statistics.median(times) for times in zip(*rounds, strict=True))
    ratio = statistics.median(first / second for first, second in rounds)
    print(f"{args.nodes} nodes: {computed:.2f} s with !CODE, {written:.2f} s written out, {ratio:.2f} x")
    if ratio > LIMIT:
        sys.exit(f"missed target: wanted at most {LIMIT}")


main()

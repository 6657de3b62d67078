"""A workspace with many nodes and runs, copied from two real runs of one node."""

import datetime
import json
import os
import re
import shutil
import subprocess
from pathlib import Path

SAMPLE = "sample.example.com"
SMALL_RUN = 20
FAIL_EVERY = 100

MODULE = """
def resources(config):
    text = "".join(["setting_%d = %d\\n" % (number, config.workers) for number in range(20)])
    files = [file("%s/%d.conf" % (config.folder, number), content = text) for number in range(5)]
    migrate = "echo migrating; test %d -lt 9" % config.workers
    return files + [command("migrate", run = migrate, triggered_by = ["file %s/4.conf" % config.folder])]
"""


def name_node(number: int) -> str:
    return f"web-{number:04}.example.com"


def write_file(path: Path, text: str) -> None:
    path.parent.mkdir(parents=True, exist_ok=True)
    path.write_text(text)


def apply_sample(suil: Path, root: Path, workers: int) -> Path:
    """Returns the record. With nine workers, the last operation fails."""
    disk = root / "disk"
    disk.mkdir(exist_ok=True)
    write_file(root / "data/roles/web.yaml", f"modules: [shop]\nshop: {{folder: {disk}, workers: {workers}}}\n")

    # The lock and the journal of the node are in these folders.
    environment = {"PATH": os.environ["PATH"], "HOME": str(disk), "XDG_RUNTIME_DIR": str(disk)}
    user = None
    if os.getuid() == 0:
        user = "nobody"
        subprocess.run(["chown", "-R", user, root], check=True)
    command = [str(suil), "apply", "--node", SAMPLE, "--confirm"]
    result = subprocess.run(command, cwd=root, env=environment, user=user, capture_output=True, text=True, check=False)
    if result.returncode != (workers == 9):
        raise RuntimeError(result.stderr)
    return (root / ".runs/latest").resolve()


class SampleRecord:
    """The parts of a record that belong to its one node."""

    def __init__(self, record: Path, first_text: int) -> None:
        self.plan = json.dumps(json.loads((record / "plan.json").read_text())["nodes"][0], indent=2)
        self.head, self.outcome = (record / "summary.yaml").read_text().split("\nnodes:\n")
        self.about = (record / "run.yaml").read_text()

        events = (record / "events.jsonl").read_text().splitlines(keepends=True)
        self.first_events = "".join(events[:2])
        self.node_events = "".join(line for line in events if '"node":' in line)

        details = json.loads((record / "details.json").read_text())
        own = details["nodes"][SAMPLE]
        self.texts = details["texts"]
        operations = [first_text + number for number in own["operations"]]
        self.details = {"operations": operations, "checks": first_text + own["checks"]}


def write_record(folder: Path, numbers: range, done: SampleRecord, failed: SampleRecord) -> None:
    samples = {name_node(number): failed if number % FAIL_EVERY == 0 else done for number in numbers}
    failures = list(samples.values()).count(failed)

    head = re.sub(r"failed: \d+", f"failed: {failures}", (failed if failures else done).head)
    head = re.sub(r"done: \d+", f"done: {len(samples) - failures}", head)
    outcomes = "".join(sample.outcome.replace(SAMPLE, node) for node, sample in samples.items())
    write_file(folder / "summary.yaml", f"{head}\nnodes:\n{outcomes}")

    plans = ",".join(sample.plan.replace(SAMPLE, node) for node, sample in samples.items())
    write_file(folder / "plan.json", f'{{"version": 1, "nodes": [{plans}]}}')
    events = "".join(sample.node_events.replace(SAMPLE, node) for node, sample in samples.items())
    write_file(folder / "events.jsonl", done.first_events + events)
    write_file(folder / "run.yaml", done.about)

    nodes = {node: sample.details for node, sample in samples.items()}
    write_file(folder / "details.json", json.dumps({"version": 1, "texts": done.texts + failed.texts, "nodes": nodes}))


def create_workspace(suil: Path, root: Path, nodes: int, runs: int, whole_every: int) -> list[str]:
    """Returns the ids of the runs that have all nodes."""
    write_file(root / "data/common.yaml", "deployment: {transport: local, sudo: false}\n")
    write_file(root / f"data/nodes/{SAMPLE}.yaml", "role: web\n")
    write_file(root / "modules/shop/code/config.star", "Config = schema(folder = t.string(), workers = t.int())\n")
    write_file(root / "modules/shop/code/main.star", MODULE)

    # The user nobody may not be able to reach the build.
    program = Path(shutil.copy(suil, root))
    done = SampleRecord(apply_sample(program, root, 2), 0)
    failed = SampleRecord(apply_sample(program, root, 9), len(done.texts))
    shutil.rmtree(root / ".runs")

    for number in range(nodes):
        write_file(root / f"data/nodes/{name_node(number)}.yaml", "role: web\n")
        shutil.copytree(root / "facts" / SAMPLE, root / "facts" / name_node(number))
    (root / f"data/nodes/{SAMPLE}.yaml").unlink()

    whole_runs: list[str] = []
    now = datetime.datetime.now(datetime.UTC)
    for number in range(runs):
        folder = root / ".runs" / (now - datetime.timedelta(minutes=number)).strftime("%Y-%m-%dT%H-%M-%SZ")
        if number % whole_every:
            first = number * SMALL_RUN % max(1, nodes - SMALL_RUN)
            write_record(folder, range(first, min(nodes, first + SMALL_RUN)), done, failed)
            continue

        if whole_runs:
            shutil.copytree(root / ".runs" / whole_runs[0], folder, copy_function=os.link)
        else:
            write_record(folder, range(nodes), done, failed)
        whole_runs.append(folder.name)
    return whole_runs

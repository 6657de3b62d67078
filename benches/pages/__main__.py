"""Measures how soon each page of `suil serve` shows its content in Chromium, with many nodes and runs.

    cargo build --release
    python3 benches/pages

One node is really applied, on this machine and in a temporary folder. Its facts and records are copied for the others.
Each page is loaded anew, after the server's caches have expired. Exits with 1 if a median is above one second.

Needs chromium and chromedriver.
"""

import argparse
import json
import os
import secrets
import statistics
import subprocess
import sys
import tempfile
import time
from pathlib import Path

from browser import Browser, open_browser
from large_workspace import create_workspace, name_node

LIMIT = 1.0
# In seconds. The server uses what it has read for less than this.
CACHE_LIFE = 3.5


def parse_arguments() -> argparse.Namespace:
    target = Path(os.environ.get("CARGO_TARGET_DIR", Path(__file__).resolve().parents[2] / "target"))
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--suil", type=lambda text: Path(text).absolute(), default=target / "release/suil")
    parser.add_argument("--nodes", type=int, default=2000)
    parser.add_argument("--runs", type=int, default=1000)
    parser.add_argument("--whole-every", type=int, default=10, help="one in so many runs has all nodes, the others 20")
    parser.add_argument("--rounds", type=int, default=5)
    return parser.parse_args()


def list_pages(whole_runs: list[str], node: str) -> dict[str, list[tuple[str, str]]]:
    """Returns the addresses of each page, with the selector of its content. No run is opened twice in a row."""
    return {
        "overview": [("", ".attention li")],
        "nodes": [("nodes", "tbody tr")],
        "failed nodes": [("nodes?state=failed", "tbody tr")],
        "a node": [(f"nodes/{node}", ".module")],
        "a value with its layers": [(f"nodes/{node}?key=shop.workers", ".layers li")],
        "runs": [("node-runs", "tbody tr")],
        "a run of all nodes": [(f"node-runs/{run}", ".cause") for run in whole_runs],
        "one node in such a run": [(f"node-runs/{run}?node={node}", ".group") for run in reversed(whole_runs)],
    }


def measure_page(browser: Browser, address: str, views: list[tuple[str, str]], rounds: int) -> list[float]:
    times = []
    for number in range(rounds):
        view, content = views[number % len(views)]
        browser.open("about:blank")
        time.sleep(CACHE_LIFE)

        browser.open(f"{address}#/{view}")
        times.append(browser.wait_for_element(content))
    return times


def main() -> None:
    arguments, token = parse_arguments(), secrets.token_hex()
    with tempfile.TemporaryDirectory(prefix="pages-") as folder, open_browser() as browser:
        root = Path(folder)
        whole_runs = create_workspace(arguments.suil, root, arguments.nodes, arguments.runs, arguments.whole_every)

        command = [arguments.suil, "serve", "--listen", "127.0.0.1:0", "--output", "json"]
        begun = time.monotonic()
        server = subprocess.Popen(command, cwd=root, env=os.environ | {"SUIL_TOKEN": token}, stdout=subprocess.PIPE)
        try:
            assert server.stdout
            address = json.loads(server.stdout.readline())["url"]
            browser.sign_in(address, token)
            browser.wait_for_element(".attention li")
            print(f"{'from the start of the server':<32}{time.monotonic() - begun:6.2f} s")

            slow = []
            for name, views in list_pages(whole_runs, name_node(arguments.nodes - 1)).items():
                times = measure_page(browser, address, views, arguments.rounds)
                print(f"{name:<32}{statistics.median(times):6.2f} s, at most {max(times):.2f} s", flush=True)
                slow += [name] if statistics.median(times) > LIMIT else []
        finally:
            server.terminate()
            server.wait()

    if slow:
        sys.exit(f"missed target: {', '.join(slow)}")


main()

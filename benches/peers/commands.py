"""Runs programs and writes files on this machine."""

import subprocess
import sys
import tempfile
from pathlib import Path


def run_command(*command: str | Path, folder: Path | None = None) -> str:
    """Returns all output of a command, which must succeed."""
    # A connection in the background would keep a pipe open.
    with tempfile.TemporaryFile("w+") as log:
        ended = subprocess.run(command, cwd=folder, stdin=subprocess.DEVNULL, stdout=log, stderr=log, check=False)
        log.seek(0)
        if ended.returncode != 0:
            sys.exit(f"{log.read()[-5000:]}\npeers: `{' '.join(map(str, command))}` ended with {ended.returncode}")
        return log.read()


def write_file(path: Path, text: str) -> None:
    path.parent.mkdir(parents=True, exist_ok=True)
    path.write_text(text)


def write_lines(path: Path, lines: list[str]) -> None:
    write_file(path, "\n".join([*lines, ""]))

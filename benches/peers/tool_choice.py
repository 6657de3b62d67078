"""The options that choose the tools, and the installation of the peers from PyPI."""

import argparse
import os
import sys
from collections.abc import Callable
from pathlib import Path

from ansible_tool import Ansible
from bundlewrap_tool import BundleWrap
from glidesh_tool import Glidesh
from lent_nodes import FLEET
from peer_tool import Tool
from pyinfra_tool import Pyinfra
from suil_tool import Suil

from commands import run_command

PEERS: dict[str, Callable[[Path], Tool]] = {"pyinfra": Pyinfra, "bundlewrap": BundleWrap, "ansible": Ansible}
REQUIREMENTS = {
    "pyinfra": ["pyinfra==3.10.0"],
    "bundlewrap": ["bundlewrap==5.2.0"],
    "ansible": ["ansible-core==2.22.1; python_version>='3.13'", "ansible-core==2.19.15; python_version<'3.13'"],
}


def parse_path(text: str) -> Path:
    return Path(text).absolute()


def parse_program(text: str) -> Path:
    if not (os.path.isfile(text) and os.access(text, os.X_OK)):
        raise argparse.ArgumentTypeError(f"`{text}` is not a program")
    return parse_path(text)


def parse_count(text: str) -> int:
    if not text.isdecimal() or int(text) < 1:
        raise argparse.ArgumentTypeError(f"`{text}` is not a positive number")
    return int(text)


def build_parser(description: str | None, rounds: int) -> argparse.ArgumentParser:
    """Returns a parser with the options that all benchmarks have."""
    parser = argparse.ArgumentParser(description=description, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--rounds", type=parse_count, default=rounds)
    parser.add_argument(
        "--tools", type=parse_path, metavar="FOLDER", help="keeps the peers from PyPI for the next time"
    )
    parser.add_argument("--no-defaults", action="store_true", help="leave out the row of suil with its defaults")
    return parser


def add_tool_options(parser: argparse.ArgumentParser) -> None:
    release_build = str(FLEET.parents[2] / "target/release/suil")
    parser.add_argument("--suil", type=parse_program, default=release_build, metavar="PROGRAM")
    parser.add_argument("--glidesh", type=parse_program, metavar="PROGRAM", help="also measure this build of glidesh")
    parser.add_argument("--peers", nargs="*", choices=PEERS, default=list(PEERS), help="the peers from PyPI to measure")


def install_peers(names: list[str], environment: Path) -> Path:
    """Returns the folder of their programs."""
    programs = environment / "bin"
    if not programs.exists():
        run_command(sys.executable, "-m", "venv", environment)

    requirements = [requirement for name in names for requirement in REQUIREMENTS[name]]
    run_command(programs / "pip", "install", *requirements)

    installed = run_command(programs / "pip", "freeze").split()
    print(*(version for version in installed if version.startswith(tuple(names))), sep=", ")
    return programs


def choose_tools(options: argparse.Namespace, folder: Path) -> list[Tool]:
    """Installs the chosen tools, and prints their versions."""
    if not options.peers and not options.glidesh:
        sys.exit("peers: there is nothing to compare suil with; name a peer after `--peers`, or pass `--glidesh`")

    print(run_command(options.suil, "--version"), end="")
    tools: list[Tool] = [Suil(options.suil)]
    if not options.no_defaults:
        tools.append(Suil(options.suil, has_defaults=True))

    if options.glidesh:
        print(run_command(options.glidesh, "--version"), end="")
        tools.append(Glidesh(options.glidesh))
    if options.peers:
        programs = install_peers(options.peers, options.tools or folder / "tools")
        tools += [PEERS[name](programs) for name in options.peers]
    return tools

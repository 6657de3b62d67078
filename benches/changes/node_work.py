"""Counts the processes that a run starts on a node, and the bytes that suil sends."""

import argparse
from pathlib import Path

import five_services as five
from checked_commands import expect, time_command
from fleet_node import KEY, RESET, FleetNode, Link, borrow_node

MODULES = ["accounts", "cron", "files", "firewall", "fail2ban", "metrics", "motd", "nginx", "packages", "ssh", "sysctl",
           "updates"]


def build_role(line: str) -> dict[str, object]:
    key = KEY.with_suffix(".pub").read_text().strip()
    return {
        "modules": MODULES,
        "accounts": {"users": [{"name": f"user{number}", "ssh_keys": [key]} for number in range(8)]},
        "files": {"files": {"/etc/bench.conf": {"content": f"{line}\n"}}},
        "ssh": {"password_login": False},
        "firewall": {"allow": [{"port": 80}]},
        "nginx": {"sites": [{"name": "www.example.com", "root": "/srv/www"}]},
    }


def read_last_pid(node: FleetNode) -> int:
    return int(node.run("read -r line </proc/loadavg; echo $line").split()[-1])


def count(name: str, command: list[str], folder: Path, link: Link) -> str:
    """The count includes subshells and what systemd starts, but not the login that reads it."""
    first, before, sent = read_last_pid(link.far), read_last_pid(link.far), link.sent
    output = time_command(command, folder).output
    processes = read_last_pid(link.far) - before - (before - first)
    print(f"{name:<36}{processes:5} processes{(link.sent - sent) / 1000:7.0f} KB sent")
    return output


def measure(args: argparse.Namespace, folder: Path) -> list[str]:
    apply = [str(args.suil), "apply", "--node", "n", "--confirm"]
    with borrow_node(folder) as near:
        link, own = Link(near, 0), folder / "services"
        count("ssh true", link.node.ssh("true"), folder, link)
        count("five services, first apply", five.prepare_suil(args.suil, own, link.node, five.FIRST), own, link)
        count(five.RESTARTS.name, five.prepare_suil(args.suil, own, link.node, five.RESTARTS), own, link)
        case = five.ServiceCase("the same with `ready`", "three", "")
        count(case.name, five.prepare_ready_suil(args.suil, own, link.node, case), own, link)
        count("suil run -- uname", [str(args.suil), "run", "--node", "n", "--", "uname"], own, link)
        near.run(RESET)
        link.node.write_workspace(folder, build_role("one"))
        time_command(apply, folder)
        output = count(f"{len(MODULES)} stock modules, nothing to do", apply, folder, link)
        expect("an empty plan", "nothing to do" in output, True)
        link.node.write_workspace(folder, build_role("two"))
        count(f"{len(MODULES)} stock modules, one line", apply, folder, link)
    return []

"""A borrowed node of the fleet, and a link to it that can be slow or be cut."""

import asyncio
import contextlib
import json
import os
import socket
import subprocess
import threading
from collections.abc import Iterator
from dataclasses import dataclass, replace
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
KEY = Path(os.environ.get("FLEET_DIR", "/var/tmp/fleet")) / "key"
# ssh's default costs several times as much.
QUICK_EXCHANGE = "KexAlgorithms=curve25519-sha256"

# The five services that `interruptions.py` and `benches/changes` set up, and the script that removes them.
APPS = [f"speed{number}" for number in range(5)]
EACH = f"for a in {' '.join(APPS)}; do"
RESET = f"""{EACH} systemctl disable --now $a; userdel $a; rm -rf /etc/$a /srv/$a /etc/systemd/system/$a.service; done
rm -rf /var/lib/suil /var/lib/bundlewrap; systemctl daemon-reload; sync"""


@dataclass(frozen=True)
class FleetNode:
    address: str
    port: int
    known_hosts: Path
    more_options: tuple[str, ...] = ()

    def ssh_options(self) -> list[str]:
        options = [f"Port={self.port}", "User=root", f"IdentityFile={KEY}", f"UserKnownHostsFile={self.known_hosts}"]
        return [word for option in [*options, *self.more_options] for word in ("-o", option)]

    def ssh(self, script: str) -> list[str]:
        """Returns the command that runs a script as root."""
        return ["ssh", *self.ssh_options(), self.address, script]

    def run(self, script: str) -> str:
        command = self.ssh(script)
        return subprocess.run(command, check=False, stdin=subprocess.DEVNULL, capture_output=True, text=True).stdout

    def write_workspace(self, folder: Path, data: dict[str, object]) -> None:
        """Writes the data of a workspace in which this node is `n`."""
        deployment = {
            "ssh_host": self.address,
            "ssh_port": self.port,
            "ssh_user": "root",
            "ssh_key": str(KEY),
            "ssh_options": [f"UserKnownHostsFile={self.known_hosts}", *self.more_options],
        }
        write_file(folder / "data/common.yaml", 'hierarchy: ["roles/{role}.yaml", "nodes/{node}.yaml"]\n')
        write_file(folder / "data/nodes/n.yaml", json.dumps({"deployment": deployment} | data))


def write_file(path: Path, text: str) -> None:
    path.parent.mkdir(parents=True, exist_ok=True)
    path.write_text(text)


@contextlib.contextmanager
def borrow_node(folder: Path, kind: str = "debian", syncs_disk: bool = True) -> Iterator[FleetNode]:
    command = [str(ROOT / "tests/fleet/fleet"), "lend", kind, "bench"]
    environment, pipe = os.environ | {"FLEET_SYNC": "yes" if syncs_disk else ""}, subprocess.PIPE
    with subprocess.Popen(command, env=environment, stdin=pipe, stdout=pipe, text=True) as fleet:
        _, address, key = (fleet.stdout.readline() if fleet.stdout else "").split(maxsplit=2)
        write_file(folder / "known_hosts", f"{address} {key}")
        yield FleetNode(address, 22, folder / "known_hosts")


class Link:
    """A relay on loopback that adds `delay` seconds to each round trip. `node` is the node behind it."""

    def __init__(self, far: FleetNode, delay: float) -> None:
        self.far, self.delay = far, delay
        self.sent = 0
        """The bytes that have gone to the node."""
        self.writers: set[asyncio.StreamWriter] = set()
        self.loop = asyncio.new_event_loop()
        self.loop.set_exception_handler(lambda _loop, _context: None)  # Clients may reset their connections.
        server = self.loop.run_until_complete(asyncio.start_server(self.connect, "127.0.0.1", 0))
        threading.Thread(target=self.loop.run_forever, daemon=True).start()
        self.node = replace(far, address="127.0.0.1", port=server.sockets[0].getsockname()[1])
        key = far.known_hosts.read_text().splitlines()[0].split(maxsplit=1)[1]
        with far.known_hosts.open("a") as known:
            known.write(f"[127.0.0.1]:{self.node.port} {key}\n")

    async def connect(self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        far_reader, far_writer = await asyncio.open_connection(self.far.address, self.far.port)
        for end in (writer, far_writer):
            end.get_extra_info("socket").setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        self.writers |= {writer, far_writer}
        both = self.forward(reader, far_writer, is_sent=True), self.forward(far_reader, writer, is_sent=False)
        await asyncio.gather(*both, return_exceptions=True)
        self.writers -= {writer, far_writer}

    async def forward(self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter, is_sent: bool) -> None:
        try:
            while data := await reader.read(65536):
                self.sent += len(data) if is_sent else 0
                self.loop.call_later(self.delay / 2, writer.write, data)
        finally:
            self.loop.call_later(self.delay / 2, writer.close)

    def cut(self) -> None:
        """Drops all connections with the data that is on its way."""
        for writer in list(self.writers):
            self.loop.call_soon_threadsafe(writer.transport.abort)

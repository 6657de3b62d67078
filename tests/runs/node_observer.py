"""Runs on a node, and prints what it has and does as one JSON object. It knows nothing of suil or of the data."""

import contextlib
import grp
import hashlib
import json
import os
import pwd
import re
import socket
import stat
import subprocess
from collections.abc import Iterator
from pathlib import Path

Observations = Iterator[tuple[str, object]]

FOLDERS = ["/etc", "/opt", "/srv", "/mnt", "/home", "/usr/local"]
# Other observers compare the accounts by name, because their numbers and order depend on when they were made.
ACCOUNT_FILES = re.compile(r"/etc/(passwd|group|g?shadow|sub[ug]id)-?$")
# Two new nodes differ in these too.
IDENTITY_FILES = re.compile(r"/etc/(machine-id|ssh/ssh_host_.*|ssl/.*|\.pwd\.lock|ld\.so\.cache)$")
# Their lines are in the order in which they were added.
TABLES = ["/etc/fstab"]
# Nothing can be said about the inside of these, except by their own tools.
OPAQUE_FOLDERS = [".git", "__pycache__", "fleet-repo", "fleet-offline"]
PASSING_UNITS = re.compile(r"user@|user-runtime-dir@|systemd-|ssh|dbus|getty|console")


def run(script: str) -> str:
    return subprocess.run(script, shell=True, check=False, capture_output=True, text=True, cwd="/").stdout


def name_user(number: int) -> str:
    return next((user.pw_name for user in pwd.getpwall() if user.pw_uid == number), "nobody known")


def name_group(number: int) -> str:
    return next((group.gr_name for group in grp.getgrall() if group.gr_gid == number), "nobody known")


def observe_units() -> Observations:
    properties = "Id,ActiveState,SubState,MainPID,NextElapseUSecRealtime,NextElapseUSecMonotonic,NeedDaemonReload"
    shown = run(f"systemctl show -p {properties} --state active,failed,activating '*.service' '*.timer'")
    for block in shown.split("\n\n"):
        unit = dict(line.split("=", 1) for line in block.splitlines())
        if PASSING_UNITS.match(name := unit["Id"]):
            continue

        yield f"unit {name}", [unit["ActiveState"], unit["NeedDaemonReload"]]
        if name.endswith(".timer"):
            # An interval counts from the last run, which is earlier on an older node.
            has_interval = unit["NextElapseUSecMonotonic"] not in ("0", "infinity")
            yield f"next time of {name}", [unit["NextElapseUSecRealtime"], has_interval]
        elif unit["MainPID"] != "0":
            with contextlib.suppress(OSError):
                yield f"process of {name}", describe_process(Path("/proc", unit["MainPID"]))


def describe_process(folder: Path) -> list[object]:
    status = dict(line.split(":", 1) for line in (folder / "status").read_text().splitlines())
    return [
        (folder / "cmdline").read_text().replace("\0", " "),
        name_user(int(status["Uid"].split()[0])),
        sorted(name_group(int(number)) for number in status["Groups"].split()),
        re.findall(r"GREETING=\w*", (folder / "environ").read_text(errors="replace")),
        re.findall(r"Max open files +(\d+)", (folder / "limits").read_text()),
    ]


def observe_ports() -> Observations:
    for port in {int(line.split()[3].rpartition(":")[2]) for line in run("ss -Hltn").splitlines()}:
        answer = "open"
        if 8000 <= port < 9000:
            with contextlib.suppress(OSError), socket.create_connection(("127.0.0.1", port), 5) as connection:
                connection.sendall(b"GET / HTTP/1.0\r\n\r\n")
                answer = connection.makefile().read().partition("\n\n")[2]
        yield f"port {port}", answer


def observe_accounts() -> Observations:
    for user in pwd.getpwall():
        yield f"user {user.pw_name}", [name_group(user.pw_gid), user.pw_gecos, user.pw_dir, user.pw_shell]
    for group in grp.getgrall():
        yield f"group {group.gr_name}", "exists"
        for member in group.gr_mem:
            yield f"membership of {member} in {group.gr_name}", "exists"


def describe_file(path: Path) -> list[object]:
    status = path.lstat()
    access = [stat.filemode(status.st_mode), name_user(status.st_uid), name_group(status.st_gid)]
    if path.is_symlink():
        return [str(path.readlink())]
    if "system.posix_acl_access" in os.listxattr(path):
        access.append(run(f"getfacl -c {path}"))
    if not path.is_file():
        return access

    content = path.read_bytes()
    if str(path) in TABLES or path.name == "authorized_keys":
        content = b"\n".join(sorted(content.splitlines()))
    return [*access, content.decode(errors="replace") if len(content) < 400 else hashlib.sha256(content).hexdigest()]


def observe_files() -> Observations:
    for folder, folders, files in (entry for root in FOLDERS for entry in os.walk(root)):
        folders[:] = [name for name in folders if name not in OPAQUE_FOLDERS]
        for path in (Path(folder, name) for name in folders + files):
            # systemd itself leaves its empty folders behind.
            is_emptied = path.suffix in (".wants", ".requires") and not any(path.iterdir())
            if not (is_emptied or ACCOUNT_FILES.match(str(path)) or IDENTITY_FILES.match(str(path))):
                yield f"file {path}", describe_file(path)


def observe_lines() -> Observations:
    """Each script prints a name and a value on each line."""
    query = "runuser -u postgres -- psql -AtF ' ' -c"
    for kind, script in {
        "package": "dpkg-query -W -f '${Package} ${db:Status-Status} ${Version}\\n' | grep -vE 'config-files|not-inst'",
        "mount": "findmnt -rno TARGET,SOURCE,OPTIONS | grep ^/mnt/",
        "setting": "sysctl net.ipv4.ip_default_ttl",
        "role": f"{query} 'SELECT rolname, rolcanlogin FROM pg_roles'",
        "database": f"{query} 'SELECT datname, datdba::regrole FROM pg_database'",
        "rights": f"{query} 'SELECT datname, array(SELECT unnest(datacl)::text ORDER BY 1) FROM pg_database'",
    }.items():
        for line in run(script).splitlines():
            name, _, value = line.partition(" ")
            yield f"{kind} {name}", value


if __name__ == "__main__":
    observers = [observe_units, observe_ports, observe_accounts, observe_files, observe_lines]
    print(json.dumps(dict(observation for observe in observers for observation in observe())))

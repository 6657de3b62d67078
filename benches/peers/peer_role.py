"""A role in a form that belongs to no tool. Each tool translates it into its own language."""

from dataclasses import dataclass

NODE_NAME = "@node@"
"""Stands for the name of the node in the content of a file."""


@dataclass(frozen=True)
class User:
    name: str
    shell: str
    has_home: bool = True

    @property
    def home(self) -> str:
        return f"/home/{self.name}" if self.has_home else "/nonexistent"


@dataclass(frozen=True)
class File:
    path: str
    content: str
    mode: str = "0644"

    def content_with(self, node_name: str) -> str:
        return self.content.replace(NODE_NAME, node_name)


@dataclass(frozen=True)
class Link:
    path: str
    target: str


@dataclass(frozen=True)
class Line:
    path: str
    text: str

    @property
    def test(self) -> str:
        return f"grep -qxF {self.text} {self.path}"

    @property
    def command(self) -> str:
        return f"echo {self.text} >>{self.path}"


@dataclass(frozen=True)
class Command:
    run: str
    creates: str


@dataclass(frozen=True)
class Unit:
    name: str
    content: str

    @property
    def file(self) -> File:
        return File(f"/etc/systemd/system/{self.name}", self.content)


@dataclass(frozen=True)
class Timer:
    name: str
    command: str
    user: str
    on_calendar: str

    def list_units(self) -> list[Unit]:
        service = f"[Service]\nType=oneshot\nUser={self.user}\nExecStart={self.command}\n"
        timer = f"[Timer]\nOnCalendar={self.on_calendar}\n\n[Install]\nWantedBy=timers.target\n"
        return [Unit(f"{self.name}.service", service), Unit(f"{self.name}.timer", timer)]


@dataclass(frozen=True)
class Service:
    """Runs and is enabled."""

    name: str
    restart_on: str | None = None
    """The path of its configuration file."""


@dataclass(frozen=True)
class Role:
    """The resources are applied in the order of these fields."""

    packages: tuple[str, ...]
    users: tuple[User, ...] = ()
    directories: tuple[str, ...] = ()
    files: tuple[File, ...] = ()
    links: tuple[Link, ...] = ()
    lines: tuple[Line, ...] = ()
    commands: tuple[Command, ...] = ()
    units: tuple[Unit, ...] = ()
    timers: tuple[Timer, ...] = ()
    services: tuple[Service, ...] = ()

    def list_unit_files(self) -> list[File]:
        """Includes the units of the timers, because only suil has a resource for a timer."""
        timer_units = [unit for timer in self.timers for unit in timer.list_units()]
        return [unit.file for unit in [*self.units, *timer_units]]

    def list_services_and_timers(self) -> list[Service]:
        return [*self.services, *(Service(f"{timer.name}.timer") for timer in self.timers)]

    @property
    def install_command(self) -> str:
        return f"DEBIAN_FRONTEND=noninteractive apt-get -q -y install {' '.join(self.packages)}"

    @property
    def install_test(self) -> str:
        return f"dpkg -s {' '.join(self.packages)} >/dev/null"

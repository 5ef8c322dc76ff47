"""The machines of fleet.sh: runs commands there, and looks at their disks and processes without asking Warren."""

import json
import os
import subprocess
import tempfile
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from judge import Directory, Writer

WORKERS = ("h2", "h3")


class Failure(Exception):
    """A command failed, or the cluster did not come to rest."""


@dataclass
class Container:
    host: str
    task: str
    service: str
    # By key: the marker that it sees.
    view: dict[str, str | None]


def read_marker(directory: Path) -> str | None:
    try:
        return (directory / "marker").read_text().strip() or None
    except FileNotFoundError:
        return None


def parse_mounts(text: str) -> list[tuple[str, str]]:
    """The targets and keys in the variable WRITES or READS."""
    return [(target, key) for target, _, key in (word.partition("=") for word in text.split())]


class Hosts:
    def __init__(self, library: str) -> None:
        self.library = library
        self.fleet = Path(os.environ["FLEET"])

    def machine(self, host: str) -> Path:
        return self.fleet / f"{os.environ['FABRIC']}-{host}"

    def _pid(self, host: str) -> str:
        return (self.machine(host) / "pid").read_text().strip()

    def disk(self, host: str) -> Path:
        return self.machine(host) / "disk"

    def path(self, host: str, path: str) -> Path:
        """A file as that host sees it. The host has to be up."""
        return Path(f"/proc/{self._pid(host)}/root{path}")

    def shell(self, script: str) -> str:
        """Runs the script with the functions of the library, and returns its output."""
        prelude = f'set -e; source "$E2E/lib/use.sh"; use {self.library}; '
        # Not a pipe, which the daemons that it starts would hold open.
        with tempfile.TemporaryFile("w+") as output:
            status = subprocess.call(["bash", "-c", prelude + script], stdout=output, stderr=output)
            output.seek(0)
            if status != 0:
                raise Failure(f"{script}:\n{output.read()}")
            return output.read()

    def command(self, host: str, *arguments: str) -> list[str]:
        return ["nsenter", "--target", self._pid(host), "--all", *arguments]

    def warren(self, *arguments: str, host: str = "h1") -> subprocess.CompletedProcess[str]:
        context = {} if host == "h1" else {"XDG_CONFIG_HOME": f"{self.fleet}/config", "WARREN_CONTEXT": "test"}
        command = self.command(host, os.environ["WARREN"], *arguments)
        return subprocess.run(
            command, env=os.environ | context, stdin=subprocess.DEVNULL, capture_output=True, text=True
        )

    def query(self, *arguments: str) -> Any:
        result = self.warren(*arguments, "-o", "json")
        if result.returncode != 0:
            raise Failure(f"warren {' '.join(arguments)}: {result.stderr}")
        return json.loads(result.stdout)

    def directories(self) -> list[Directory]:
        """All that have a marker, also on a host that is off. Data that moves meanwhile is not missed."""
        while True:
            places = self._places()
            try:
                found = [directory for place in places if (directory := self._read(*place))]
            except FileNotFoundError:
                continue
            if places == self._places():
                return found

    def _places(self) -> list[tuple[str, Path]]:
        return sorted(
            (host, Path(directory))
            for host in WORKERS
            for top in ("srv", "warren/volumes")
            for directory, _, files in os.walk(self.disk(host) / top)
            if "marker" in files
        )

    def _read(self, host: str, path: Path) -> Directory | None:
        marker = read_marker(path)
        if marker is None:
            return None
        # The last line may be incomplete.
        lines = (path / "log").read_text().split("\n")[:-1] if (path / "log").exists() else []
        writers = {line: Writer(*line.split()) for line in set(lines)}
        trashed = any(part.endswith(".trash") for part in path.parts)
        return Directory(host, path, marker, trashed, [writers[line] for line in lines])

    def containers(self, host: str) -> list[Container]:
        """Those that have marked their directories."""
        found = {}
        for process in self.path(host, "/proc").glob("[0-9]*"):
            try:
                if not (process / "root/tmp/writes").exists():
                    continue
                words = (process / "environ").read_text().split("\0")
                env = {name: value for name, _, value in (word.partition("=") for word in words)}
                mounts = parse_mounts(f"{env['WRITES']} {env['READS']}")
                view = {key: read_marker(process / f"root{target}") for target, key in mounts}
                if (process / "root/tmp/writes").exists():
                    found[env["TASK"]] = Container(host, env["TASK"], env["SERVICE"], view)
            except (OSError, KeyError):
                continue  # It has just ended.
        return list(found.values())

#!/usr/bin/env python3
"""Finds the containers of $PROJECT by their processes, so that what they are and hold is not the engine's word.

witnesses.py observe DOCKER...   prints them once they are at rest, or are as $EXPECTED says; then marks their files
witnesses.py signal WHO SIGNAL
witnesses.py run WHO...          succeeds if they all run
"""

import contextlib
import os
import re
import signal
import socket
import subprocess
import sys
import time
from dataclasses import dataclass
from pathlib import Path

PROJECT = os.environ["PROJECT"]
NAMES = ["db", "app", "extra", *(f"{PROJECT}-{name}" for name in ["solo", "front", "once"])]
# The container's own files, a named volume and an anonymous volume.
DIRECTORIES = ["tmp", "named", "anonymous"]
PATIENCE_SECONDS = 25


@dataclass
class Witness:
    pid: int
    variables: dict[str, str]

    @property
    def directories(self) -> list[Path]:
        """A container that sets FILES=ignored does not keep its files, as one of the listed differences."""
        paths = [Path(f"/proc/{self.pid}/root", name) for name in DIRECTORIES]
        return [path for path in paths if path.is_dir() and "FILES" not in self.variables]

    def describe(self) -> str:
        parts = [f"{self.variables['WHO']} V={self.variables.get('V', '')}"]
        for directory in self.directories:
            marks = sorted(int(mark.suffix[1:]) for mark in directory.glob("mark.*"))
            parts.append(f"/{directory.name} marked {marks}")
            if directory.name == "tmp":
                parts.append(f"started {len((directory / 'starts').read_text())}")
        ask = 'for name; do timeout 2 wget -qO- "http://$name" & done; wait'
        command = ["nsenter", "-t", str(self.pid), "-m", "-n", "/bin/sh", "-c", ask, "sh", *NAMES]
        answers = subprocess.run(command, capture_output=True, text=True).stdout.split()
        return ", ".join([*parts, f"reaches {sorted(answers)}"])


def witnesses() -> list[Witness]:
    found = []
    for process in Path("/proc").glob("[0-9]*"):
        with contextlib.suppress(OSError):
            if (process / "comm").read_text() != "witness\n":
                continue
            pairs = [pair.partition("=") for pair in (process / "environ").read_text().split("\0")]
            variables = {name: value for name, _, value in pairs}
            is_first = re.search(r"^NSpid:.*\t1$", (process / "status").read_text(), re.MULTILINE)
            if is_first and variables.get("PROJECT") == PROJECT:
                found.append(Witness(int(process.name), variables))
    return found


def answer(port: int) -> str:
    try:
        with socket.create_connection(("127.0.0.1", port), timeout=1) as connection:
            connection.sendall(b"GET / HTTP/1.0\r\n\r\n")
            return connection.makefile().read().split()[-1]
    except (OSError, IndexError):
        return "nothing"


def sample(docker: list[str]) -> list[str]:
    listing = [*docker, "ps", "--all", f"--filter=name=^{PROJECT}-", "--format={{.Names}} {{.State}} {{.Status}}"]
    listed = subprocess.run(listing, capture_output=True, text=True, check=True).stdout.replace(f"{PROJECT}-", "")
    states = sorted(re.sub(r"^(\S+ \S+) (?:Exited (\S+))?.*", r"\1\2", line) for line in listed.splitlines())
    ports = [answer(int(port)) for port in Path("ports").read_text().split()]
    try:
        described = sorted(witness.describe() for witness in witnesses())
    except OSError:
        described = ["a container is starting or restarting"]
    return [f"listed {states}", f"ports {ports}", *described]


def observe(docker: list[str]) -> None:
    expected = os.environ.get("EXPECTED", "").splitlines()
    deadline = time.monotonic() + PATIENCE_SECONDS
    earlier, lines = [""], sample(docker)
    while time.monotonic() < deadline:
        if lines == (expected or earlier) and "restarting" not in "".join(lines):
            break
        time.sleep(0.7)
        earlier, lines = lines, sample(docker)
    print("\n".join(lines))
    with Path("out/observations").open("a") as count:
        count.write(".")
        number = count.tell()
    for witness in witnesses():
        for directory in witness.directories:
            (directory / f"mark.{number}").touch()


def main() -> None:
    action, *arguments = sys.argv[1:]
    if action == "observe":
        observe(arguments)
    elif action == "signal":
        for witness in witnesses():
            if witness.variables["WHO"] == arguments[0]:
                os.kill(witness.pid, signal.Signals[f"SIG{arguments[1]}"])
    else:
        sys.exit(not set(arguments) <= {witness.variables["WHO"] for witness in witnesses()})


if __name__ == "__main__":
    main()

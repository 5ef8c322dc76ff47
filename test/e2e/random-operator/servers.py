"""The owner's servers and the applications on them: runs commands under traffic, follows advice, and judges."""

import json
import os
import shlex
import signal
import subprocess
import threading
import time
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager
from dataclasses import dataclass
from itertools import product
from typing import Any

from advice import advised_commands
from applications import CALLS, LIBRARY, Service, ask, request
from expectations import Rows, State
from hosts import Hosts
from judge import Violation

# In seconds: for a command, for its result to show, and for the cluster to recover by itself.
COMMAND_TIME = 240
CLAIM_TIME = 15
RECOVERY_TIME = 90
MOST_COMMANDS = 3


@dataclass
class Result:
    status: int
    output: str

    @property
    def error(self) -> str:
        return self.output[self.output.find("error: ") :] if self.status else ""


@dataclass
class Snapshot:
    """The data of some services, as of an unknown moment between two times."""

    began: float
    ended: float
    data: dict[str, dict[str, Rows]]


class Servers:
    def __init__(self) -> None:
        self.hosts = Hosts("owner")
        self.names = ["h1"]
        self.managers = ["h1"]
        self.services: dict[str, Service] = {}
        # The hosts on which the published ports are open.
        self.entrances = ["h1"]
        self.has_clients = True
        self.next_row = 0
        self.lock = threading.Lock()
        # The commands that Warren has advised in this step.
        self.advised = 0
        # Changes when the owner reloads the proxy. None while Docker has a part in the addresses.
        self.reloads: int | None = None
        # The projects that are no longer in /srv/NAME.
        self.directories: dict[str, str] = {}
        self.films = 0

    def directory(self, project: str) -> str:
        return self.directories.get(project, f"/srv/{project}")

    def reload_proxy(self) -> None:
        self.reloads = int(time.monotonic() * 1000)

    def add_film(self) -> None:
        """Requires that the library has all earlier films. The first one makes it too large for a copy."""
        library = self.hosts.path("h1", LIBRARY)
        library.mkdir(exist_ok=True)
        if len(list(library.iterdir())) != self.films:
            raise Violation(f"rule 2: the library no longer has its {self.films} films")
        (library / str(self.films)).write_bytes(b"" if self.films else b"film" * (45 << 20))
        self.films += 1

    def shell(self, script: str) -> str:
        print(f"$ {script}")
        return self.hosts.shell(script)

    def run(self, *arguments: str, project: str = "", program: str = "") -> Result:
        """Runs Warren or another program on h1. A command that does not end is interrupted, and fails the run."""
        print(f"{self.directory(project)}$ {program or 'warren'} {shlex.join(arguments)}")
        environment = ["env", "-C", self.directory(project), f"HOME={self.hosts.machine('h1')}"]
        command = self.hosts.command("h1", *environment, program or os.environ["WARREN"], *arguments)
        streams: dict[str, Any] = {"stdin": subprocess.DEVNULL, "stdout": subprocess.PIPE, "stderr": subprocess.STDOUT}
        with self.traffic(), subprocess.Popen(command, text=True, process_group=0, **streams) as process:
            try:
                output = process.communicate(timeout=COMMAND_TIME)[0]
            except subprocess.TimeoutExpired:
                os.killpg(process.pid, signal.SIGKILL)
                print(process.communicate()[0])
                raise Violation(f"rule 4: the command has not ended after {COMMAND_TIME} s") from None
            print(output + (f"[exit status {process.returncode}]\n" if process.returncode else ""), end="")
        return Result(process.returncode, output)

    def must(self, *arguments: str, project: str = "", program: str = "") -> Result:
        """For a command that has to work, at once or after the advice of its refusal."""
        while (result := self.run(*arguments, project=project, program=program)).status:
            if program or not self.follow(result.error, project):
                raise Violation(f"rule 4: '{' '.join(arguments)}' fails, and names no way out")
        return result

    def follow(self, message: str, project: str = "") -> list[list[str]]:
        """Runs and returns the commands that the message advises."""
        commands = advised_commands(message)
        for command in commands:
            self.advised += 1
            if self.advised > MOST_COMMANDS:
                raise Violation(f"rule 4: {MOST_COMMANDS} advised commands have not helped")
            result = self.run(*command, project=project)
            if result.status and "--yes" in result.error:
                result = self.run(*command, "--yes", project=project)
            if result.status and not self.follow(result.error, project):
                raise Violation(f"rule 4: the advised 'warren {' '.join(command)}' fails")
        return commands

    @contextmanager
    def traffic(self) -> Iterator[None]:
        """Clients write rows meanwhile. A service that has to keep its process also has to answer each of them."""
        done = threading.Event()
        missed: list[str] = []

        def write(service: Service) -> None:
            while self.has_clients and service.state is State.RUNNING and not done.wait(0.7):
                if self.add_row(service) is None and service.keeps_process and not service.may_wait:
                    missed.append(service.name)

        threads = [threading.Thread(target=write, args=[service]) for service in self.services.values()]
        for thread in threads:
            thread.start()
        try:
            yield
        finally:
            done.set()
            for thread in threads:
                thread.join()
        if missed:
            raise Violation(f"rule 5: requests to {', '.join(missed)} failed meanwhile")

    def add_row(self, service: Service) -> list[str] | None:
        """Returns the mounts that have stored the row, or None if the service does not answer."""
        with self.lock:
            self.next_row += 1
            row = self.next_row
        for store in ("image", "volume", "relative", "absolute"):
            service.rows(store).possible.add(row)
        stores = request(self.entrances[0], service.name, f"add={row}", timeout=10 if service.keeps_process else 2)
        for store in stores or []:
            service.rows(store).required.add(row)
        return stores

    @contextmanager
    def snapshot(self, services: list[Service]) -> Iterator[Snapshot]:
        """For a command that copies the data. The copy has all rows from before, and perhaps those from meanwhile."""
        data = {each.name: {store: each.rows(store).copy() for store in each.stores} for each in services}
        snapshot = Snapshot(time.time(), 0, data)
        first_row = self.next_row
        yield snapshot
        snapshot.ended = time.time()
        for stores in data.values():
            for rows in stores.values():
                rows.possible.update(range(first_row + 1, self.next_row + 1))

    def return_to(self, snapshot: Snapshot, since_row: int, stores: set[str] | None = None) -> None:
        """A command has brought that data back. Rows that were sent while it ran may be on either side."""
        for name, data in snapshot.data.items():
            for store in data.keys() & (stores or data.keys()):
                rows = self.services[name].data[store] = data[store].copy()
                rows.possible.update(range(since_row + 1, self.next_row + 1))

    def faults(self) -> list[str]:
        """Asks each service on each host, and through its callers. It accepts the answers if all of them are right."""
        questions = list(product(self.entrances, self.services))
        with ThreadPoolExecutor(len(questions)) as pool:
            answers = dict(zip(questions, pool.map(lambda question: ask(*question), questions), strict=True))
        faults = [
            fault + (f" (asked on {host})" if len(self.entrances) > 1 else "")
            for (host, name), answer in answers.items()
            for fault in self.services[name].faults(answer)
        ]
        for caller, called in CALLS:
            direct = answers[self.entrances[0], called]
            if direct and answers[self.entrances[0], caller]:
                is_pinned = caller == "proxy" and self.reloads is not None
                query = f"pinned={self.reloads}.{called}" if is_pinned else f"call={called}"
                relayed = ask(self.entrances[0], caller, query)
                if not relayed or relayed.process != direct.process:
                    faults.append(f"rule 1: {caller} does not reach {called}")
        for (_, name), answer in answers.items():
            if answer and not faults:
                self.services[name].accept(answer)
        return faults

    def judge(self, seconds: float = CLAIM_TIME) -> None:
        self.await_none(self.faults, seconds)

    def await_none(self, find_faults: Callable[[], list[str]], seconds: float) -> None:
        began = time.monotonic()
        while faults := find_faults():
            waited = time.monotonic() - began
            if waited > seconds * float(os.environ.get("TEST_TIME_FACTOR", 1)):
                raise Violation("\n".join(faults))
            time.sleep(min(0.3 + waited / 4, 3))

    def conditions(self) -> list[Any]:
        result = self.hosts.warren("status", "-o", "json")
        if not result.stdout:
            return [{"kind": "no-answer", "severity": "CRITICAL", "summary": result.stderr}]
        return list(json.loads(result.stdout).get("conditions", []))

    def full_hosts(self) -> list[str]:
        """Those with less than 15 % free, where Warren begins to make room."""
        disks = {host: os.statvfs(self.hosts.path(host, "/srv")) for host in self.names}
        return [host for host, disk in disks.items() if disk.f_bavail < disk.f_blocks * 0.15]

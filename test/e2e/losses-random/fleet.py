"""Operates one play's machines and cluster, through lib/losses-fleet.sh."""

import json
import os
import subprocess
import tempfile
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import IO, Any

from compose import pulled_image
from script import NODE_MEMORY_MIB, Script, zone_of

TIME_FACTOR = int(os.environ.get("TEST_TIME_FACTOR", "1"))
NODE_DOWN_SECONDS = 5


class Failure(Exception):
    """A command has failed, so the play cannot go on."""


class Fleet:
    def __init__(self, script: Script, transcript: IO[str]) -> None:
        self.script, self.cluster = script, script.cluster
        self.transcript = transcript
        self.checkout = Path(os.environ["FLEET"], f"{os.environ['FABRIC']}-h1/disk/srv/shop")

    def attempt(self, *words: str, quietly: bool = False) -> tuple[int, str, str]:
        """Runs a function of the shell library. Returns its status, output and errors."""
        script = 'set -e; source "$E2E/lib/use.sh"; use losses-fleet; MACHINE=$(mktemp -d -p "$MACHINE"); "$@"'
        # Files, because a daemon would hold a pipe open.
        with tempfile.TemporaryFile("w+") as output, tempfile.TemporaryFile("w+") as errors:
            status = subprocess.call(
                ["bash", "-c", script, "bash", *words], stdin=subprocess.DEVNULL, stdout=output, stderr=errors
            )
            output.seek(0)
            errors.seek(0)
            result = status, output.read(), errors.read()
        if status or not quietly:
            print(f"$ {' '.join(words)}\n{result[1]}{result[2]}[{status}]", file=self.transcript, flush=True)
        return result

    def run(self, *words: str, quietly: bool = False) -> str:
        status, output, errors = self.attempt(*words, quietly=quietly)
        if status:
            raise Failure(f"'{' '.join(words)}' exits with {status}:\n{(output + errors)[-1500:]}")
        return output

    def read(self, *arguments: str) -> Any:
        """The JSON output of a command of Warren, which is repeated while there is no leader."""
        deadline = time.monotonic() + 60 * TIME_FACTOR
        while True:
            try:
                return json.loads(self.run("api", *arguments, "-o", "json", quietly=True))
            except Failure:
                if time.monotonic() > deadline:
                    raise
                time.sleep(0.5)

    def create_cluster(self) -> None:
        cluster = self.cluster
        manager = ["--node-down", f"{NODE_DOWN_SECONDS}s"]

        def start(host: str, *arguments: str) -> None:
            node = ["--node-id", host, "--memory", f"{NODE_MEMORY_MIB}MiB", "--label", f"zone={zone_of(host)}"]
            for directory in self.script.loop_directories:
                self.run("make_loop_disk", host, directory)
            self.run("first_start", host, *arguments, *node)

        def token(role: str) -> list[str]:
            return ["--token", self.run("api", "cluster", "join-token", role, "-q", quietly=True).strip()]

        def add_managers() -> None:
            for host in cluster.names[1 : cluster.managers]:
                start(host, "manager", "join", "--leader", "h1:8080", *token("manager"), *manager)

        start("h1", "cluster", "init", *manager, *(["--manager-only"] if cluster.manager_only else []))
        worker = ["worker", "start", "--manager", "h1:8080", *token("worker")]
        with ThreadPoolExecutor() as pool:
            joins = [pool.submit(start, host, *worker) for host in cluster.names[cluster.managers :]]
            joins.append(pool.submit(add_managers))
            self.run("publish_images", os.environ["WEB_IMAGE"])
            for service in self.script.services:
                if service.image == "own":
                    self.run("publish_own_image", os.environ["WEB_IMAGE"], *pulled_image(service))
                if service.data == "shared-long":
                    self.run("make_shared_directory", service.name)
            for future in joins:
                future.result()
        self.await_nodes()

    def switch_on(self, host: str) -> None:
        self.run("switch_on", host, *self.others(host))
        self.run("start_again", host)
        self.await_nodes()

    def switch_on_site(self, hosts: list[str]) -> None:
        """The daemons start together, because a manager waits for its quorum."""
        for count, host in enumerate(hosts):
            self.run("switch_on", host, *hosts[:count])
        with ThreadPoolExecutor(len(hosts)) as pool:
            list(pool.map(lambda host: self.run("start_again", host), hosts))

    def others(self, host: str) -> list[str]:
        return [other for other in self.cluster.names if other != host]

    def await_nodes(self) -> None:
        self.run("eventually", "60", "voters_are", "h1", str(self.cluster.managers), quietly=True)
        for host in self.cluster.workers:
            self.run("eventually", "60", "answers", host, quietly=True)

    def leader(self) -> str:
        return self.run("leader_id", "h1", quietly=True).strip()

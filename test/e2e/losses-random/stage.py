"""The state of one play, and the waits that bring its cluster to rest between the steps."""

import time
from collections.abc import Callable

from clients import Observer, ask, now
from compose import STACK, port_of
from fleet import TIME_FACTOR, Fleet
from judge import Evidence, Fault
from script import Script

# A watch lasts until no container has started for this long, and a wait for images until none has arrived.
QUIET_SECONDS = 5


def wait_until(condition: Callable[[], bool], seconds: float) -> bool:
    deadline = now() + seconds
    while not condition():
        if now() > deadline:
            return False
        time.sleep(0.4)
    return True


def await_start_of_minute() -> None:
    """No scheduled run is due for a while after this."""
    wait_until(lambda: 3 < time.time() % 60 < 36, 60)


class Stage:
    def __init__(self, script: Script, fleet: Fleet) -> None:
        self.script, self.fleet = script, fleet
        self.services = list(script.services)
        self.jobs = [service for service in script.services if service.job]
        self.has_lease = any(service.standby == "auto" for service in script.services)
        self.versions: dict[str, int] = {}
        # The services whose current version exits at once.
        self.broken: set[str] = set()
        self.observer = Observer(script.cluster.names)
        self.began = now()
        # Each with the number of its step.
        self.faults: list[tuple[int, Fault]] = []
        self.step = -1

    def note(self, text: str) -> None:
        line = f"{now() - self.began:5.0f} s  {text}"
        print(line, flush=True)
        print(f"== {line}", file=self.fleet.transcript, flush=True)

    def settle(self) -> None:
        """Waits until Warren has nothing left to do, because a forecast is of a cluster at rest."""
        last, since = None, now()

        def is_at_rest() -> bool:
            nonlocal last, since
            tasks = {
                (task["id"], task["desiredState"].rpartition("_")[2], task["status"]["state"].rpartition("_")[2])
                for task in self.fleet.read("stack", "ps", STACK)
                if task["serviceName"].removeprefix(f"{STACK}_") not in self.broken
            }
            if tasks != last:
                last, since = tasks, now()
            is_changing = any(
                state not in ("RUNNING", "PENDING") if desired == "RUNNING" else state == "RUNNING"
                for _, desired, state in tasks
            )
            is_pending = any(task[1:] == ("RUNNING", "PENDING") for task in tasks)
            return not is_changing and now() - since > (5 if is_pending else 1.5)

        if not wait_until(is_at_rest, 40 * TIME_FACTOR):
            self.note("  the tasks do not come to rest")

    def await_pauses(self) -> None:
        def have_paused() -> bool:
            services = [self.fleet.read("service", "inspect", f"{STACK}_{name}") for name in self.broken]
            return all(service.get("rollout", {}).get("state", "").endswith("PAUSED") for service in services)

        if not wait_until(have_paused, 30 * TIME_FACTOR):
            self.note("  the update has not paused")

    def await_standbys(self) -> None:
        """Those of the services that have run. One may never become ready, as when the only other node is drained."""
        wanted = [s for s in self.services if s.standby != "none" and self.observer.reports[s.name]]

        def are_ready() -> bool:
            statuses = [volume.get("standbyStatus", {}) for volume in self.fleet.read("volume", "list")]
            copied = [status for status in statuses if status.get("state") == "ok"]
            # No wait makes room on a full node.
            automatic = [s for s in copied if s.get("autoReady") or "would not start" in s.get("failoverObstacle", "")]
            return len(copied) >= len(wanted) and len(automatic) >= sum(s.standby == "auto" for s in wanted)

        if wanted and not wait_until(are_ready, 20 * TIME_FACTOR):
            self.note("  a standby is not ready")

    def await_ports(self) -> None:
        """A mesh port opens on a host that has just booted a moment after that host is ready."""

        def are_open() -> bool:
            for service in self.services:
                if not service.job and not service.host_port:
                    port = port_of(service, self.services)
                    if len({bool(ask(host, port, service)) for host in self.script.cluster.workers}) > 1:
                        return False
            return True

        if not wait_until(are_open, 30 * TIME_FACTOR):
            self.note("  a mesh port answers on only some hosts")

    def await_pulls(self) -> None:
        """Until no node has got an image for a while. No forecast shows that a spare copy is still to be pulled."""
        last, since = None, now()

        def are_over() -> bool:
            nonlocal last, since
            counts = [len(self.fleet.read("image", "list", "--node", host)) for host in self.script.cluster.workers]
            if counts != last:
                last, since = counts, now()
            return now() - since > QUIET_SECONDS

        if not wait_until(are_over, 40 * TIME_FACTOR):
            self.note("  the images do not come to rest")

    def await_return(self, evidence: list[Evidence]) -> None:
        """No verdict promises that a service returns with its node, so one that does not is only noted."""
        services = [seen.service for seen in evidence if seen.ran_before and not seen.service.job]

        def missing() -> list[str]:
            hosts = self.script.cluster.workers
            return [s.name for s in services if not any(ask(host, port_of(s, self.services), s) for host in hosts)]

        if not wait_until(lambda: not missing(), 30 * TIME_FACTOR):
            self.note(f"  still down, although the host is back: {' '.join(missing())}")

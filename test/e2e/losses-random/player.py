#!/usr/bin/env python3
"""player.py DIRECTORY: plays DIRECTORY/script.txt on a fleet that has just booted, and writes faults.json there."""

import json
import os
import sys
import time
from collections.abc import Callable
from dataclasses import asdict, replace
from functools import partial
from pathlib import Path

from clients import Clients, Observer, ask, now
from compose import STACK, port_of, write_checkout
from fleet import NODE_DOWN_SECONDS, TIME_FACTOR, Failure, Fleet
from judge import (
    FINAL_SECONDS,
    Effect,
    Evidence,
    Fault,
    condition_faults,
    effect_of,
    faults,
    offline_faults,
    reboot_faults,
    stall_faults,
)
from script import Activate, Cut, Deploy, Drain, Offline, Reboot, Scale, Script, SiteCut, Stall, Step, line_of

# The least time for which clients watch after a cut. By then a service that can start elsewhere has done so.
WATCH_SECONDS = NODE_DOWN_SECONDS + 10 + int(os.environ.get("LOSSES_WATCH", "0"))
# The same if a lease has to expire, which may start a failover or stop a service that has power.
LEASE_WATCH_SECONDS = WATCH_SECONDS + 10
# The watch also lasts until no container has started for this long.
QUIET_SECONDS = 5
# The time that a forecast gets to come true, if it has not when the watch would end.
PATIENCE_SECONDS = 75 * TIME_FACTOR
# After a site's power cut, a database's host gets this long to boot.
BOOT_WAIT_SECONDS = 120
# The longest time until a stall is reported: the next probe, its minute without an answer, and the next check.
STALL_SECONDS = 30 + 60 + 5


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


class Player:
    def __init__(self, script: Script, fleet: Fleet) -> None:
        self.script, self.fleet = script, fleet
        self.services = list(script.services)
        self.jobs = [service for service in script.services if service.job]
        self.has_lease = any(service.standby == "auto" for service in script.services)
        self.versions: dict[str, int] = {}
        self.observer = Observer(script.cluster.names)
        self.began = now()
        # Each with the number of its step.
        self.faults: list[tuple[int, Fault]] = []
        self.step = -1

    def note(self, text: str) -> None:
        line = f"{now() - self.began:5.0f} s  {text}"
        print(line, flush=True)
        print(f"== {line}", file=self.fleet.transcript, flush=True)

    def play(self) -> None:
        self.fleet.create_cluster()
        self.note("the first deploy")
        write_checkout(self.fleet.checkout, self.services, self.versions)
        self.fleet.run("deploy_shop")
        self.settle()
        for number, step in enumerate(self.script.steps):
            self.step = number
            self.note(line_of(step))
            self.take(step)
            self.settle()

    def take(self, step: Step) -> None:
        match step:
            case Reboot(target, off_seconds):
                self.reboot(target, off_seconds)
            case Drain(host):
                self.fleet.run("api", "node", "drain", host, "--deadline", "5s")
            case Activate(host):
                self.fleet.run("api", "node", "activate", host)
            case Deploy(name):
                self.versions[name] = self.versions.get(name, 0) + 1
                self.deploy()
            case Scale(name, replicas):
                self.services = [replace(s, replicas=replicas) if s.name == name else s for s in self.services]
                self.deploy()
            case Cut(target, registry_away):
                self.cut(target, registry_away)
            case SiteCut(target, off_seconds):
                self.cut_site(target, off_seconds)
            case Offline(last_host_first):
                self.take_site_offline(last_host_first)
            case Stall(target):
                self.stall(target)

    def deploy(self) -> None:
        write_checkout(self.fleet.checkout, self.services, self.versions)
        # A drain or a failover may have made the file unacceptable. The cluster then stays as it is.
        status, _, errors = self.fleet.attempt("deploy_shop")
        if status:
            self.note(f"  the deploy is refused: {errors.strip()[-300:]}")

    def settle(self) -> None:
        """Waits until Warren has nothing left to do, because a forecast is of a cluster at rest."""
        last, since = None, now()

        def is_at_rest() -> bool:
            nonlocal last, since
            tasks = {
                (task["id"], task["desiredState"].rpartition("_")[2], task["status"]["state"].rpartition("_")[2])
                for task in self.fleet.read("stack", "ps", STACK)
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

    def await_spare_images(self, host: str) -> None:
        """A copy that is under way would arrive between the forecast and the cut. Most scripts have none by now."""

        def have_arrived() -> bool:
            return all(effect.get("cause") != "image" for effect in self.forecast(host, quietly=True)[0])

        if not wait_until(have_arrived, 10 * TIME_FACTOR):
            self.note("  an image has no spare copy")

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

    def run_jobs(self) -> None:
        """Each job runs once now, so that its data is known, and a long one stays under way."""
        self.observer.held = {job.name for job in self.jobs if job.job == "long"}
        began = now()
        for job in self.jobs:
            self.fleet.attempt("api", "service", "run", "--detach", f"{STACK}_{job.name}")
        if not wait_until(lambda: all(self.observer.has_report(job.name, began) for job in self.jobs), 15):
            for job in self.jobs:
                if not self.observer.has_report(job.name, began):
                    self.observer.reports[job.name].clear()

    def prepare_cut(self, registry_away: bool = False) -> None:
        if self.jobs and not all(self.observer.reports[job.name] for job in self.jobs if job.standby != "none"):
            self.run_jobs()
            self.observer.held = set()
        self.await_standbys()
        self.await_ports()
        if registry_away:
            if self.jobs:
                # A job's pulled image gets its spare copy after the first run.
                self.run_jobs()
                self.observer.held = set()
            self.await_pulls()
            self.fleet.run("registry_away", *self.script.cluster.names)
        if self.jobs:
            # No forecast can know of a run that starts between it and the detection of the loss.
            await_start_of_minute()
            self.run_jobs()

    def host_of(self, target: str) -> str:
        if target in self.script.cluster.names:
            return target
        reports = self.observer.reports[target]
        return reports[-1].host if reports else self.fleet.leader()

    def is_only_manager(self, host: str) -> bool:
        return self.script.cluster.managers == 1 and host == "h1"

    def forecast(self, host: str, quietly: bool = False) -> tuple[list[Effect], int]:
        status, output, errors = self.fleet.attempt("api", "node", "losses", host, "-o", "json", quietly=quietly)
        try:
            (loss,) = (loss for loss in json.loads(output) if loss["nodeId"] == host)
        except ValueError:
            raise Failure(f"there is no forecast for {host}: {errors}") from None
        return loss.get("effects", []), status

    def last_forecast(self, host: str) -> tuple[list[Effect], int]:
        """Read when the clients have seen who answers."""
        began = now()
        self.await_spare_images(host)
        time.sleep(max(began + FINAL_SECONDS - now(), 0))
        return self.forecast(host)

    def cut_power(self, hosts: list[str], clients: Clients) -> float:
        self.fleet.run("cut_links", *hosts, quietly=True)
        cut = now()
        clients.writes = False
        for host in hosts:
            self.fleet.run("fleet_power_off", host)
        self.observer.held = set()
        self.note(f"  no power on {' '.join(hosts)}")
        return cut

    def cut(self, target: str, registry_away: bool) -> None:
        self.prepare_cut(registry_away)
        host = self.host_of(target)
        clients = Clients(self.services, self.script.cluster.workers, self.observer)
        with clients.asking():
            effects, status = self.last_forecast(host)
            cut = self.cut_power([host], clients)
            evidence = self.watch(lambda: clients.evidence(host, cut), cut, partial(faults, effects, status))
        self.report(effects, faults(effects, status, evidence), evidence)
        if registry_away:
            self.fleet.run("registry_back", *self.fleet.others(host))
        self.fleet.switch_on(host)
        self.await_return(evidence)

    def cut_site(self, target: str, off_seconds: int) -> None:
        self.prepare_cut()
        names, host = self.script.cluster.names, self.host_of(target)
        if self.is_only_manager(host):
            # The forecast is about containers that run on without a manager, not about a boot without one.
            host = names[-1]
        clients = Clients(self.services, self.script.cluster.workers, self.observer)
        with clients.asking():
            effects, status = self.last_forecast(host)
            cut = self.cut_power(names, clients)
            clients.is_paused = True
            time.sleep(max(cut + off_seconds - now(), 0))
            if self.jobs:
                await_start_of_minute()
            self.fleet.switch_on_site(self.fleet.others(host))
            self.note(f"  all but {host} have booted")
            time.sleep(BOOT_WAIT_SECONDS if self.has_lease else 0)
            clients.is_paused = False
            evidence = self.watch(lambda: clients.evidence(host, cut, True), now(), partial(faults, effects, status))
        self.report(effects, faults(effects, status, evidence), evidence)
        self.fleet.switch_on(host)
        self.await_return(evidence)

    def stall(self, target: str) -> None:
        self.await_standbys()
        self.await_ports()
        host = self.host_of(target)
        clients = Clients(self.services, self.script.cluster.workers, self.observer)
        with clients.asking():
            effects, _ = self.last_forecast(host)
            began = now()

            def gather() -> list[Evidence]:
                return [seen for seen in clients.evidence(host, began) if not seen.service.job]

            try:
                self.fleet.run("freeze_disk", host)
                self.note(f"  the disk of {host} has stalled")
                evidence = self.watch(gather, now() + STALL_SECONDS, partial(stall_faults, effects))
                found = stall_faults(effects, evidence) + self.judge_status(host)
            finally:
                self.fleet.run("thaw_disks")
        self.report(effects, found, evidence)
        self.fleet.await_nodes()
        self.await_return(evidence)

    def judge_status(self, stalled_host: str) -> list[Fault]:
        if self.is_only_manager(stalled_host):
            # It may be unable to store the report.
            return []
        _, output, errors = self.fleet.attempt("status_on", self.fleet.others(stalled_host)[0])
        try:
            return condition_faults(json.loads(output).get("conditions", []), stalled_host)
        except ValueError:
            return [Fault("", "there is no status during a stall", errors.strip()[-300:])]

    def reboot(self, target: str, off_seconds: int) -> None:
        self.await_standbys()
        host = self.host_of(target)
        clients = Clients(self.services, self.script.cluster.workers, self.observer)
        with clients.asking():
            time.sleep(FINAL_SECONDS)
            began = now()
            self.fleet.run("shut_down", host)
            self.note(f"  {host} has shut down")
            time.sleep(off_seconds)
            self.fleet.switch_on(host)
            self.settle()
            self.await_return(clients.evidence(host, began))
            time.sleep(FINAL_SECONDS)
            wait_until(lambda: not reboot_faults(clients.evidence(host, began)), PATIENCE_SECONDS)
            evidence = clients.evidence(host, began)
        for seen in evidence:
            if seen.service.standby == "auto" and seen.hosts_before == {host}:
                place = "is back" if seen.hosts_of(seen.final) == {host} else "is handed over"
                self.note(f"  {seen.service.name:8} {'reboot':36} seen: {place if seen.final else 'stops'}")
        self.report_faults([], reboot_faults(evidence), evidence)

    def take_site_offline(self, last_host_first: bool) -> None:
        site = self.script.cluster.edge_site
        clients = Clients(self.services, self.script.cluster.workers, self.observer)
        with clients.asking():
            time.sleep(FINAL_SECONDS)
            began = now()
            self.fleet.run("cut_links", *site)
            time.sleep(LEASE_WATCH_SECONDS)
            for host in reversed(site) if last_host_first else site:
                self.fleet.run("fleet_heal", host)
                time.sleep(2)
            self.fleet.await_nodes()
            self.settle()
            self.await_return(clients.evidence("", began))
            time.sleep(FINAL_SECONDS)
            evidence = clients.evidence("", began)
        self.note(f"  {' '.join(site):8} {'offline':36} seen: returns")
        self.report_faults([], offline_faults(evidence), evidence)

    def await_return(self, evidence: list[Evidence]) -> None:
        """No verdict promises that a service returns with its node, so one that does not is only noted."""
        services = [seen.service for seen in evidence if seen.ran_before and not seen.service.job]

        def missing() -> list[str]:
            hosts = self.script.cluster.workers
            return [s.name for s in services if not any(ask(host, port_of(s, self.services), s) for host in hosts)]

        if not wait_until(lambda: not missing(), 30 * TIME_FACTOR):
            self.note(f"  still down, although the host is back: {' '.join(missing())}")

    def watch(
        self, gather: Callable[[], list[Evidence]], since: float, judge: Callable[[list[Evidence]], list[Fault]]
    ) -> list[Evidence]:
        """The forecast can only lengthen the watch: "stops" is never accepted earlier because it was forecast.

        `since` is the time from which Warren can act on the loss.
        """
        earliest = since + (LEASE_WATCH_SECONDS if self.has_lease else WATCH_SECONDS)
        next_minute = now() + 60 - time.time() % 60
        timeout = max((job.job_timeout for job in self.jobs if job.job == "long"), default=0)
        # The timeout of a run on the lost host counts from when that host is marked down.
        jobs_are_due = max(next_minute, since + WATCH_SECONDS + timeout, earliest) + 8
        time.sleep(max(earliest - now(), 0))
        while True:
            evidence = gather()
            starts = [answer.started for seen in evidence if not seen.service.job for answer in seen.answers(seen.cut)]
            awaits_run = any(seen.service.job and seen.ran_before and not seen.final for seen in evidence)
            is_over = now() > max(starts, default=0) + QUIET_SECONDS and not (awaits_run and now() < jobs_are_due)
            if (is_over and not judge(evidence)) or now() > since + PATIENCE_SECONDS + (30 if self.jobs else 0):
                return evidence
            time.sleep(0.5)

    def report(self, effects: list[Effect], found: list[Fault], evidence: list[Evidence]) -> None:
        for seen in evidence:
            effect = effect_of(seen.service, effects) or {}
            verdict = " ".join(effect.get(key, "") for key in ("verdict", "cause", "writesAtStake")).split()
            outcome = seen.outcomes()[0] if seen.ran_before else "did not run before"
            if outcome == "fails-over":
                verdict.append(f"({seen.seconds_lost():.1f}s lost)")
            if outcome == "moves" and seen.has_made_way:
                outcome = "makes way"
            starts = [answer.started - seen.cut for answer in seen.final if answer.started > seen.cut]
            when = f" after {min(starts):.0f} s" if starts and (seen.service.job or outcome != "serves") else ""
            self.note(f"  {seen.service.name:8} forecast: {' '.join(verdict):26} seen: {outcome}{when}")
        self.report_faults(effects, found, evidence)

    def report_faults(self, effects: list[Effect], found: list[Fault], evidence: list[Evidence]) -> None:
        for fault in found:
            self.faults.append((self.step, fault))
            self.note(f"FAULT {fault.service}: {fault.claim} {fault.detail}")
            for seen in evidence:
                if seen.service.name == fault.service:
                    for line in [json.dumps(effect_of(seen.service, effects)), *seen.story()]:
                        print(f"           {line}", flush=True)


def main() -> None:
    directory = Path(sys.argv[1])
    script = Script.parse((directory / "script.txt").read_text())
    with open(directory / "commands.txt", "w") as transcript:
        player = Player(script, Fleet(script, transcript))
        try:
            player.play()
        except Failure as failure:
            player.note(f"FAULT: {failure}")
            player.faults.append((player.step, Fault("", str(failure).partition("\n")[0])))
    (directory / "faults.json").write_text(json.dumps([[step, asdict(fault)] for step, fault in player.faults]))


if __name__ == "__main__":
    main()

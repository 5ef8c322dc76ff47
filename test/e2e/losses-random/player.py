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

from clients import Clients, now
from compose import STACK, write_checkout
from fleet import NODE_DOWN_SECONDS, TIME_FACTOR, Failure, Fleet
from judge import (
    FINAL_SECONDS,
    Effect,
    Evidence,
    Fault,
    condition_faults,
    data_faults,
    drain_faults,
    effect_of,
    faults,
    link_faults,
    offline_faults,
    reboot_faults,
    return_faults,
    stall_faults,
)
from script import (
    Activate,
    Cut,
    Deploy,
    Drain,
    LinkCut,
    Move,
    Offline,
    Reboot,
    Scale,
    Script,
    SiteCut,
    Stall,
    Step,
    line_of,
)
from stage import QUIET_SECONDS, Stage, await_start_of_minute, wait_until

# The least time for which clients watch after a cut. By then a service that can start elsewhere has done so.
WATCH_SECONDS = NODE_DOWN_SECONDS + 10 + int(os.environ.get("LOSSES_WATCH", "0"))
# The same if a lease has to expire, which may start a failover or stop a service that has power.
LEASE_WATCH_SECONDS = WATCH_SECONDS + 10
# The time that a forecast gets to come true, if it has not when the watch would end.
PATIENCE_SECONDS = 75 * TIME_FACTOR
# After a site's power cut, a database's host gets this long to boot.
BOOT_WAIT_SECONDS = 120
# The longest time until a stall is reported: the next probe, its minute without an answer, and the next check.
STALL_SECONDS = 30 + 60 + 5
LINK_CUT_SECONDS = 30


class Player(Stage):
    def play(self) -> None:
        self.fleet.create_cluster()
        self.note("the first deploy")
        write_checkout(self.fleet.checkout, self.services, self.versions, self.broken)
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
            case Drain(host, moves_volumes):
                self.drain(host, moves_volumes)
            case Move(name):
                self.move(name)
            case LinkCut(target):
                self.cut_link(target)
            case Activate(host):
                self.fleet.run("api", "node", "activate", host)
            case Deploy(name, is_broken):
                self.versions[name] = self.versions.get(name, 0) + 1
                self.broken = {name} if is_broken else set()
                self.deploy()
                self.await_pauses()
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
        write_checkout(self.fleet.checkout, self.services, self.versions, self.broken)
        # A drain or a failover may have made the file unacceptable. The cluster then stays as it is.
        status, _, errors = self.fleet.attempt("deploy_shop")
        if status:
            self.note(f"  the deploy is refused: {errors.strip()[-300:]}")

    def await_spare_images(self, host: str) -> None:
        """A copy that is under way would arrive between the forecast and the cut. Most scripts have none by now."""

        def have_arrived() -> bool:
            return all(effect.get("cause") != "image" for effect in self.forecast(host, quietly=True)[0])

        if not wait_until(have_arrived, 10 * TIME_FACTOR):
            self.note("  an image has no spare copy")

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

    def cut_link(self, target: str) -> None:
        self.await_standbys()
        host = self.host_of(target)
        clients = Clients(self.services, self.script.cluster.workers, self.observer)
        with clients.asking():
            time.sleep(FINAL_SECONDS)
            self.fleet.run("cut_links", host)
            began = now()
            time.sleep(LINK_CUT_SECONDS)
            healed = now()
            self.fleet.run("fleet_heal", host)
            self.fleet.await_nodes()
            self.settle()
            self.judge_end("link cut", partial(clients.evidence, host, began), partial(link_faults, healed=healed))

    def move(self, name: str) -> None:
        clients = Clients(self.services, self.script.cluster.workers, self.observer)
        with clients.asking():
            time.sleep(FINAL_SECONDS)
            began = now()
            status, _, _ = self.fleet.attempt("api", "volume", "move", f"{STACK}_{name}")
            event = "refused move" if status else "move"
            self.judge_end(event, partial(clients.evidence, "", began), partial(return_faults, event="a move"))

    def drain(self, host: str, moves_volumes: bool) -> None:
        command = ["api", "node", "drain", host, "--deadline", "5s", *(["--move-volumes"] if moves_volumes else [])]
        clients = Clients(self.services, self.script.cluster.workers, self.observer)
        with clients.asking():
            time.sleep(FINAL_SECONDS)
            began = now()
            status, _, errors = self.fleet.attempt(*command)
            if status == 0:
                self.cut_power([host], clients)
                time.sleep(WATCH_SECONDS)
                self.judge_end("drain", partial(clients.evidence, host, began), drain_faults)
        if status == 0:
            self.fleet.switch_on(host)
            return
        if "nothing was changed" not in errors:
            raise Failure(f"a drain has failed after it began:\n{errors[-1500:]}")
        self.note(f"  {host:8} {'refused drain':36} seen: refused drain")
        # A volume that no node can take makes even a forced drain exit with 1.
        self.fleet.attempt(*command, "--force")

    def judge_end(
        self, event: str, gather: Callable[[], list[Evidence]], judge: Callable[[list[Evidence]], list[Fault]]
    ) -> None:
        """Judges an event that has no forecast, once its services have had the time to come back."""
        time.sleep(FINAL_SECONDS)
        wait_until(lambda: not judge(gather()), PATIENCE_SECONDS)
        evidence = gather()
        self.note(f"  {'':8} {event:36} seen: {event}")
        self.report_faults([], judge(evidence), evidence)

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
        for fault in found + data_faults(evidence):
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

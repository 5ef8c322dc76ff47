"""Compares a forecast with what the application's clients saw. It knows nothing of how Warren places or moves tasks.

| outcome      | a service                                            | a job                                   |
|--------------|------------------------------------------------------|-----------------------------------------|
| serves       | a container from before the cut answers throughout   | a run starts, and has lost no data      |
| moves        | only new containers answer, and it wrote no data     | the same, if the cut has ended a run    |
| fails-over   | the same, and they have rows from the lost host      | a run has rows from the lost host       |
| starts-empty | the same, and they have none of its rows             | a run has none of its rows              |
| stops        | nothing answers at the end                           | no run starts                           |

Clients can also see what no verdict allows: a service that "is interrupted", "restarts" on a host that has power,
"falters" for some requests, or "lacks its files". One restart counts as a move: that of a service that has made way
for a failover.

A service on a shared file system has to keep every row, or it "loses rows". It then "fails over" if it has a standby,
and otherwise "moves".

A site's power cut restarts every container. A service without data then both serves and moves if it answers again.
One with data on a host that has booted serves if it has all its rows, and otherwise "loses rows".

`data_faults` has the rule that holds at every step, whatever the forecast says. The other functions named `..._faults`
have those for a stalled disk, a reboot, an edge site, a lost link, a move and a drain.
"""

from dataclasses import dataclass, field, replace
from typing import Any

from compose import CONFIGURATION, STACK
from script import AT_EDGE_SITE, Service

Effect = dict[str, Any]
# The outcome is what clients see in the last seconds of the watch.
FINAL_SECONDS = 3.0
# A container is interrupted if this many requests in a row through its own host get no answer at all.
INTERRUPTION = 4
# The duration of a copy adds to `writesAtStake`. Clients cannot see it; on a busy machine it is about a second.
COPY_SECONDS = 2.0
# A container that answers no write in these seconds of a stall writes to the stalled disk. No failover is that early.
STALLED_SECONDS = (5.0, 30.0)


@dataclass(frozen=True)
class Answer:
    """What a container says of itself. All times are the kernel's uptime."""

    service: str
    container: str
    started: float
    configuration: str
    rows: tuple[str, ...]

    @staticmethod
    def parse(text: str) -> "Answer | None":
        words = text.split()
        if len(words) < 5 or words[-1] != "end":
            return None
        return Answer(words[0], words[1], float(words[2]), words[3], tuple(words[4:-1]))


@dataclass(frozen=True)
class Sample:
    """A request through a host's port, or a job's report from that host, at the time of its end."""

    time: float
    host: str
    answer: Answer | None


@dataclass
class Evidence:
    """All that was seen of one service around one cut, or around the start of a stall or a reboot."""

    service: Service
    lost_host: str
    cut: float
    end: float
    samples: list[Sample]
    # By container: the address from which it has reported its start.
    hosts: dict[str, str] = field(default_factory=dict)
    is_site_cut: bool = False
    # The hosts to which a service with a reservation has failed over.
    failover_hosts: frozenset[str] = frozenset()

    def answers(self, since: float, until: float = float("inf")) -> list[Answer]:
        return [sample.answer for sample in self.samples if sample.answer and since <= sample.time < until]

    @property
    def ran_before(self) -> bool:
        return bool(self.answers(0, self.cut))

    @property
    def final(self) -> list[Answer]:
        if self.service.job:
            return [answer for answer in self.answers(self.cut) if answer.started > self.cut]
        return self.answers(max(self.cut, self.end - FINAL_SECONDS))

    def hosts_of(self, answers: list[Answer]) -> set[str]:
        return {self.hosts.get(answer.container, "?") for answer in answers}

    @property
    def hosts_before(self) -> set[str]:
        return self.hosts_of(self.answers(self.cut - FINAL_SECONDS, self.cut))

    @property
    def has_made_way(self) -> bool:
        """Whether it has left a host with power for another, and so freed memory that a failover needed there."""
        service, left = self.service, self.hosts_before - {self.lost_host}
        if not service.reserves_mib or not service.replicas or service.data != "none" or service.host_port:
            return False
        return bool(left) and left <= self.failover_hosts and bool(self.hosts_of(self.final) - left)

    @property
    def is_stalled(self) -> bool:
        """Whether it writes to the stalled disk. A path is on another, until a failover has made it a volume."""
        if self.lost_host not in self.hosts_before:
            return False
        if self.service.data == "path" and self.service.standby != "none":
            return not self.answers(self.cut + STALLED_SECONDS[0], self.cut + STALLED_SECONDS[1])
        return self.service.data in ("volume", "cache")

    def acknowledged(self) -> dict[str, float]:
        """The rows that the lost host held at the cut, with the time at which a client first saw each."""
        first_seen: dict[str, float] = {}
        last: dict[str, Answer] = {}
        for sample in self.samples:
            if sample.answer and sample.answer.started < self.cut:
                for row in sample.answer.rows:
                    first_seen.setdefault(row, sample.time)
                # Runs follow each other, so only the last one shows a job's data.
                last["" if self.service.job else sample.answer.container] = sample.answer
        lost = [answer for answer in last.values() if self.hosts.get(answer.container) == self.lost_host]
        return {row: first_seen[row] for answer in lost for row in answer.rows}

    def seconds_lost(self) -> float:
        """The age at the cut of the oldest acknowledged row that is missing now."""
        present = {row for answer in self.final for row in answer.rows}
        return max([self.cut - time for row, time in self.acknowledged().items() if row not in present], default=0.0)

    def outcomes(self) -> tuple[str, ...]:
        """The verdicts that are right. Only a job can have two, and a service after a site's cut."""
        final = self.final
        if not final:
            return ("stops",)
        if self.service.reads_path and any(answer.configuration != CONFIGURATION for answer in final):
            return ("lacks its files",)
        if self.service.job:
            return self._job_outcomes()
        if self._falters():
            return ("falters",)
        if self.is_site_cut:
            return self._site_outcomes()
        if survivors := {answer.container for answer in final if answer.started < self.cut}:
            return ("is interrupted",) if all(map(self._was_interrupted, survivors)) else ("serves",)
        if self.hosts_before - {self.lost_host} and not self.has_made_way:
            return ("restarts",)
        return ("moves",) if self.service.data == "none" else (self._data_outcome(),)

    def _site_outcomes(self) -> tuple[str, ...]:
        if self.service.data == "none":
            return ("serves", "moves")
        last = {answer.container: answer for answer in self.answers(0, self.cut)}
        kept = [answer for answer in last.values() if self.hosts.get(answer.container) != self.lost_host]
        if not kept:
            return (self._data_outcome(),)
        is_whole = all(any(set(old.rows) <= set(new.rows) for new in self.final) for old in kept)
        return ("serves",) if is_whole else ("loses rows",)

    def _data_outcome(self) -> str:
        rows = self.acknowledged()
        if self.service.is_shared:
            if not all(rows.keys() <= set(answer.rows) for answer in self.final):
                return "loses rows"
            return "moves" if self.service.standby == "none" else "fails-over"
        return "fails-over" if all(rows.keys() & answer.rows for answer in self.final) else "starts-empty"

    def _job_outcomes(self) -> tuple[str, ...]:
        last = self.answers(0, self.cut)[-1]
        ran_there = self.hosts.get(last.container) == self.lost_host
        if self.service.data == "none":
            return ("serves", "moves") if ran_there and self.service.job == "long" else ("serves",)
        if ran_there:
            return (self._data_outcome(),)
        return ("serves",) if set(last.rows) <= set(self.final[-1].rows) else ("starts-empty",)

    def _falters(self) -> bool:
        """A mesh port has to answer on every host that has power; a host port only where the service runs."""
        recent = [sample for sample in self.samples if sample.time >= self.end - FINAL_SECONDS]
        failed = [sample for sample in recent if sample.host != self.lost_host and not sample.answer]
        return bool(failed) and not self.service.host_port

    def _was_interrupted(self, container: str) -> bool:
        failures = 0
        for sample in self.samples:
            if sample.time >= self.cut and sample.host == self.hosts.get(container):
                failures = 0 if sample.answer else failures + 1
                if failures >= INTERRUPTION:
                    return True
        return False

    def story(self) -> list[str]:
        """For each host's port, the changes of who answered, in seconds from the cut."""
        lines = []
        for host in sorted({sample.host for sample in self.samples}):
            changes: list[tuple[float, str]] = []
            for sample in (sample for sample in self.samples if sample.host == host):
                who = "nobody"
                if answer := sample.answer:
                    who = f"{answer.container}@{self.hosts.get(answer.container, '?')}"
                if not changes or changes[-1][1] != who:
                    changes.append((sample.time - self.cut, who))
            shown = [f"{time:+.0f}s {who}" for time, who in changes]
            lines.append(f"at {host}: " + ", ".join(shown if len(shown) <= 12 else [*shown[:4], "...", *shown[-7:]]))
        return lines


def with_failovers(evidence: list[Evidence]) -> list[Evidence]:
    """Tells each service's evidence where the others have failed over to."""
    hosts = frozenset(
        host
        for seen in evidence
        if seen.service.standby == "auto" and seen.service.reserves_mib and seen.hosts_before == {seen.lost_host}
        for host in seen.hosts_of(seen.final) - {seen.lost_host}
    )
    return [replace(seen, failover_hosts=hosts) for seen in evidence]


@dataclass(frozen=True)
class Fault:
    service: str
    # The same words for the same fault in another play, so that the shrinker can recognise it.
    claim: str
    detail: str = ""


def effect_of(service: Service, effects: list[Effect]) -> Effect | None:
    wanted = "job" if service.job else "service", f"{STACK}_{service.name}"
    found = [effect for effect in effects if (effect.get("kind"), effect.get("name")) == wanted]
    return found[0] if len(found) == 1 else None


def faults(effects: list[Effect], exit_status: int, evidence: list[Evidence]) -> list[Fault]:
    """A service that did not run before the cut has no verdict to judge."""
    judged = [seen for seen in evidence if seen.ran_before]
    stopped = {seen.service.name for seen in evidence if not seen.final}
    dependencies = {seen.service.name: seen.service.depends_on for seen in judged}
    found = []
    for seen in judged:
        if fault := _fault(effect_of(seen.service, effects), seen, stopped, dependencies):
            found.append(fault)
    stopping = {effect.get("kind") for effect in effects if effect.get("verdict") == "stops"}
    if ("service" in stopping and exit_status != 1) or (not stopping and exit_status != 0):
        found.append(Fault("", f"the forecast exits with {exit_status}"))
    return found


def stall_faults(effects: list[Effect], evidence: list[Evidence]) -> list[Fault]:
    """Data on a stalled disk has the fate that the forecast gives it for the loss of its host. All else goes on.

    Clients write throughout, so a service "stops" while its writes hang. Nothing is promised for a job or for a cache
    on that disk. Nor does a verdict hold that rests on the host's silence, as it still votes and grants leases.
    """
    found = []
    for seen in evidence:
        if not seen.ran_before or seen.service.job:
            continue
        effect, outcome = effect_of(seen.service, effects), seen.outcomes()[0]
        if not seen.is_stalled:
            if outcome != "serves" and not (outcome == "moves" and seen.has_made_way):
                found.append(Fault(seen.service.name, f"it does not write to the stalled disk, but it {outcome}"))
        elif seen.service.data != "cache" and (effect or {}).get("cause") not in ("quorum", "lease"):
            if fault := _verdict_fault(effect, seen):
                found.append(fault)
    return found


def condition_faults(conditions: list[dict[str, Any]], stalled_host: str) -> list[Fault]:
    """`status` has to name the host whose disk was frozen, and no other."""
    stalls = [condition for condition in conditions if condition.get("kind") == "disk-stalled"]
    named = sorted((condition.get("summary", "").split()[1:2], condition.get("severity")) for condition in stalls)
    if named == [([stalled_host], "CONDITION_SEVERITY_CRITICAL")]:
        return []
    return [Fault("", "status has not exactly one critical disk-stalled, for that host", str(named))]


def reboot_faults(evidence: list[Evidence]) -> list[Fault]:
    """No volume, shared path or path with a standby loses a row that a client has seen. With `auto`, it is back."""
    found = []
    for seen in evidence:
        service = seen.service
        is_kept = service.data == "volume" or service.is_shared or service.standby != "none"
        if not seen.ran_before or service.job or not is_kept:
            continue
        written = {row for answer in seen.answers(0, seen.end - FINAL_SECONDS) for row in answer.rows}
        if not seen.final:
            if service.standby == "auto":
                found.append(Fault(service.name, "it is not back after a reboot"))
        elif lost := written - {row for answer in seen.final for row in answer.rows}:
            found.append(Fault(service.name, "a reboot loses acknowledged rows", f"{len(lost)} of {len(written)}"))
    return found


def data_faults(evidence: list[Evidence]) -> list[Fault]:
    """Without an automatic failover, a service's only replica answers with every row that a client has seen."""
    found = []
    for seen in evidence:
        if not _is_only_writer(seen.service):
            continue
        newest = {answer.container: answer for answer in seen.answers(0)}
        for answer in newest.values():
            written = {row for earlier in seen.answers(0, answer.started) for row in earlier.rows}
            if lost := written - set(answer.rows):
                found.append(Fault(seen.service.name, "it answers without its rows", f"{len(lost)} of {len(written)}"))
    return found


def link_faults(evidence: list[Evidence], healed: float) -> list[Fault]:
    """A container that has only lost its link still writes, so no other may start before that link is back."""
    found = return_faults(evidence, "its host's link")
    for seen in evidence:
        if _is_only_writer(seen.service) and seen.hosts_before == {seen.lost_host}:
            others = [answer for answer in seen.answers(seen.cut) if seen.cut < answer.started < healed]
            if seen.hosts_of(others) - {seen.lost_host}:
                found.append(Fault(seen.service.name, "it has two writers"))
    return found


def return_faults(evidence: list[Evidence], event: str) -> list[Fault]:
    """Each service that answered before the event does so after it."""
    stopped = [seen.service for seen in evidence if seen.ran_before and not seen.service.job and not seen.final]
    return [Fault(service.name, f"it is not back after {event}") for service in stopped]


def drain_faults(evidence: list[Evidence]) -> list[Fault]:
    """No replicated service needs a host whose drain was accepted. A lease may need its vote."""
    judged = [seen for seen in evidence if seen.service.replicas and seen.service.standby != "auto"]
    return return_faults(judged, "a drain and a power cut")


def _is_only_writer(service: Service) -> bool:
    return service.data != "none" and service.replicas == 1 and service.standby != "auto" and not service.job


def offline_faults(evidence: list[Evidence]) -> list[Fault]:
    """A service that only the edge site can run keeps its containers, unless it needs a lease."""
    found = []
    for seen in evidence:
        service = seen.service
        if service.constraint != AT_EDGE_SITE or service.job or service.standby == "auto" or not seen.ran_before:
            continue
        if not seen.final:
            found.append(Fault(service.name, "it is not back with its site"))
        elif any(answer.started > seen.cut for answer in seen.final):
            found.append(Fault(service.name, "its site has replaced a container that served"))
    return found


def _verdict_fault(effect: Effect | None, seen: Evidence) -> Fault | None:
    name = seen.service.name
    if effect is None:
        return Fault(name, "it has not exactly one effect")
    verdict, outcomes = effect.get("verdict"), seen.outcomes()
    if verdict not in outcomes:
        return Fault(name, f"the forecast says '{verdict}', but it {outcomes[0]}")
    if bool(effect.get("cause")) != (verdict in ("starts-empty", "stops")):
        return Fault(name, f"'{verdict}' has the cause '{effect.get('cause', '')}'")
    at_stake = float(effect.get("writesAtStake", "0s").removesuffix("s"))
    if verdict == "fails-over" and seen.seconds_lost() > at_stake + COPY_SECONDS:
        return Fault(name, "it loses more writes than were at stake", f"{seen.seconds_lost():.1f} s of them")
    return None


def _fault(effect: Effect | None, seen: Evidence, stopped: set[str], dependencies: dict[str, str]) -> Fault | None:
    """`dependencies` has what each judged service depends on. A service only depends on an earlier one."""
    name, dependency = seen.service.name, seen.service.depends_on
    if (fault := _verdict_fault(effect, seen)) or effect is None:
        return fault
    awaits = []
    while dependency in dependencies:
        awaits += [f"{STACK}_{dependency}"] if dependency in stopped else []
        dependency = dependencies[dependency]
    if not dependency and effect.get("awaits", []) != sorted(awaits):
        return Fault(name, f"it awaits {sorted(awaits)}, but the forecast says {effect.get('awaits', [])}")
    return None

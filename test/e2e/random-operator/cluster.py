"""Waits until the cluster is at rest after a step, and decides which exceptions to rule 1 the step allows."""

import re
import time
from dataclasses import dataclass, field
from typing import Any

from hosts import WORKERS, Failure, Hosts, parse_mounts
from judge import Directory, Judge, Writer, kind, stack_of

TIMEOUT = 40


@dataclass
class Step:
    # All that its commands have printed.
    output: str = ""
    # It gives tasks a reason to change their node.
    moves_tasks: bool = False
    # The keys that it points at another directory, if it says what it leaves behind.
    redirects: set[str] = field(default_factory=set)
    # The services that it has deployed, which must not wait for a host's earlier name any more.
    deployed: set[str] = field(default_factory=set)


def keys_of(spec: Any, slot: int, variables: tuple[str, ...] = ("WRITES", "READS")) -> set[str]:
    env = dict(entry.split("=", 1) for entry in spec["task"]["container"]["env"])
    text = " ".join(env[variable] for variable in variables)
    text = text.replace("{{.Service.Name}}", spec["name"]).replace("{{.Task.Slot}}", str(slot))
    return {key.replace("{{.Node.Hostname}}", host) for _, key in parse_mounts(text) for host in WORKERS}


def slots_of(spec: Any) -> range:
    return range(1) if "global" in spec else range(1, spec["replicated"].get("replicas", 0) + 1)


class Cluster:
    def __init__(self, hosts: Hosts, judge: Judge) -> None:
        self.hosts = hosts
        self.judge = judge
        self.step = Step()
        self.node_ids = {host: host for host in WORKERS}
        # The host that is off or cut off.
        self.lost: str | None = None
        # The earlier names of the hosts.
        self.removed: set[str] = set()
        # The keys whose data was deleted or given up, and which a restored store may still have.
        self.resurrected: set[str] = set()
        # The keys whose directory the operator has removed, and those of them that a deploy has warned of.
        self.erased: set[str] = set()
        self.remade: set[str] = set()
        self.services: list[Any] = []
        self.directories: list[Directory] = []
        self.waiting: set[str] = set()

    def mounted(self, stack: str | None = None) -> set[str]:
        specs = [service["spec"] for service in self.services if stack in (None, stack_of(service["spec"]["name"]))]
        return {key for spec in specs for slot in slots_of(spec) or [1] for key in keys_of(spec, slot)}

    def absent_nodes(self) -> set[str]:
        return self.removed | ({self.node_ids[self.lost]} if self.lost else set())

    def host_of(self, key: str) -> str | None:
        marker = self.judge.current.get(key)
        return self.judge.data[marker].host if marker else None

    def settle(self) -> None:
        """Judges the disks until each task runs or has a reason to wait, and then what the containers see."""
        deadline = time.monotonic() + TIMEOUT
        while True:
            self.services = self.hosts.query("service", "list")
            tasks = [task for task in self.hosts.query("task", "list") if task["desiredState"].endswith("_RUNNING")]
            containers = [each for host in WORKERS if host != self.lost for each in self.hosts.containers(host)]
            self.directories = self.hosts.directories()
            self.judge.check(self.directories, self._is_excused)
            unrest = self._unrest(tasks, {container.task for container in containers})
            if not unrest:
                break
            if time.monotonic() > deadline:
                raise Failure("the cluster does not come to rest:\n" + "\n".join(unrest))
            time.sleep(0.2)
        for container in containers:
            for key, marker in container.view.items():
                self.judge.check_view(container.service, key, marker)
        for keys in (self.resurrected, self.erased, self.remade, self.judge.unassigned):
            keys -= {key for container in containers for key, marker in container.view.items() if marker}

    def _unrest(self, tasks: list[Any], running: set[str]) -> list[str]:
        unrest = [f"task {task} still runs" for task in running - {task["id"] for task in tasks}]
        self.waiting = set()
        for service in self.services:
            unrest += self._unrest_of(service, [task for task in tasks if task["serviceId"] == service["id"]], running)
        if not unrest and not self.waiting:
            operations = self.hosts.query("operation", "list")
            unrest += [f"an operation runs: {each}" for each in operations if each["state"].endswith("_RUNNING")]
        return unrest

    def _unrest_of(self, service: Any, tasks: list[Any], running: set[str]) -> list[str]:
        spec = service["spec"]
        name = spec["name"]
        if service.get("deleting"):
            return [] if self.lost else [f"{name} is being deleted"]
        if "global" in spec:
            tasks = [task for task in tasks if not self.lost or task.get("nodeId") != self.node_ids[self.lost]]
        elif self.lost:
            # A task on the lost node is given up only when its successor runs, and that may have no room.
            followed = {task["slot"] for task in tasks if task.get("nodeId") != self.node_ids[self.lost]}
            tasks = [t for t in tasks if t.get("nodeId") != self.node_ids[self.lost] or t["slot"] not in followed]
        wanted = len(WORKERS) - bool(self.lost) if "global" in spec else len(slots_of(spec))
        unrest = [] if len(tasks) == wanted else [f"{name} has {len(tasks)} tasks, not {wanted}"]
        for task in tasks:
            if task["id"] in running and task["status"]["state"] == "TASK_STATE_RUNNING":
                continue
            if self._may_wait(task, is_only_replica=wanted == 1):
                self.waiting.add(name)
            else:
                unrest.append(f"{name}.{task.get('slot', 0)} on {task.get('nodeId')}: {task['status']}")
        if name not in self.waiting and service.get("rollout", {}).get("state") == "ROLLOUT_STATE_RUNNING":
            unrest.append(f"{name} is rolling")
        return unrest

    def _may_wait(self, task: Any, is_only_replica: bool) -> bool:
        """Only for data that is out of reach, and it has to say where that is."""
        message = task["status"].get("message", "")
        keys = keys_of({"name": task["serviceName"], "task": task["spec"]}, task.get("slot", 0))
        ties = {key for key in keys if is_only_replica or kind(key) != "anonymous"}
        says_gone = re.search("missing|trash|is not in|not on this node|which was removed", message)
        if keys & (self.resurrected | self.erased) and says_gone:
            return True
        if self.lost and task.get("nodeId") == self.node_ids[self.lost]:
            # The task's status is the last that its node reported, so only the table can explain it.
            table = self.hosts.warren("service", "ps", task["serviceName"]).stdout
            return bool(ties) and "is down; it waits, because" in table
        absent = set() if task["serviceName"] in self.step.deployed else self.absent_nodes()
        # An undelete or an adoption has brought one of its volumes back on the other node.
        if {self.host_of(key) for key in keys if kind(key) != "anonymous"} >= set(WORKERS):
            absent |= set(self.node_ids.values())
        if any(re.search(rf"\b{node}\b", message) for node in absent):
            return True
        has_data_there = any(self.host_of(key) == self.lost for key in ties)
        # The other node is not enough for it, or it is tied to another service's data.
        return bool(self.lost and not has_data_there and message and task["status"]["state"] == "TASK_STATE_PENDING")

    def _is_excused(self, writer: Writer, directory: Directory) -> bool:
        key = writer.key
        # A slot whose latest anonymous volume was deleted may get one that an earlier failover left behind.
        if key not in self.judge.current and (key in self.resurrected or kind(key) == "anonymous"):
            return True
        if key in self.step.redirects or key in self.remade:
            return key in self.remade or "left behind" in self.step.output
        if kind(key) not in ("anonymous", "global") or key not in self.judge.current:
            return False
        if kind(key) == "global" and self.removed and re.search(f"{key.split(':')[1]}@.*adopt", self.step.output):
            return True
        task = self.hosts.query("task", "inspect", writer.task)
        keys = keys_of({"name": writer.service, "task": task["spec"]}, int(writer.slot))
        is_tied = any(kind(other) != "anonymous" for other in keys) or "_edge" in writer.service
        has_moved = is_tied and directory.host != self.host_of(key)
        has_reason = self.step.moves_tasks or self.lost or has_moved or kind(key) == "global" and self.removed
        return bool(has_reason and re.search("started with.* is kept in volume", task.get("volumeNote", "")))

"""Random Compose files. Each container learns from its environment which key (judge.py) each of its mounts has."""

import copy
import json
from dataclasses import dataclass, field
from random import Random
from typing import Any

# It ignores SIGTERM, so it writes until it is killed.
PROGRAM = """
read -r process </proc/sys/kernel/random/uuid
for mount in $WRITES; do (set -C; echo "$TASK${mount%%=*}" >"${mount%%=*}/marker") 2>/dev/null; done
while :; do
  for mount in $WRITES; do echo "$process $TASK $SERVICE $SLOT ${mount#*=}" >>"${mount%%=*}/log"; done
  : >/tmp/writes
  sleep 0.2
done
"""
# By role: what it may mount. The replicas of `db` and `web` share their data, and the others have their own.
SHARED = ("rows", "logs", "common", "device", "./data", "./data/inner", "./files", "/one", "/one/inner", "/two", "anon")
SOURCES = {"db": SHARED, "web": SHARED, "parts": ("slot", "anon"), "edge": ("spread", "anon"), "agent": ("global",)}
ROLES = {"a": ("db", "web", "parts"), "b": ("db", "edge", "agent")}


@dataclass
class Service:
    role: str
    generation: int = 0
    replicas: int = 1
    sources: list[str] = field(default_factory=list)
    # Mounted read-only, if another service of the file writes to it.
    reads: str = ""
    has_image_volume: bool = False
    version: int = 0


@dataclass
class Stack:
    name: str
    services: list[Service]
    external: set[str] = field(default_factory=set)

    @staticmethod
    def random(name: str, rng: Random) -> "Stack":
        services = [Service(role, sources=rng.sample(SOURCES[role], 2 if role == "db" else 1)) for role in ROLES[name]]
        return Stack(name, services)

    def edited(self, rng: Random, existing_volumes: set[str]) -> tuple["Stack", str]:
        stack = copy.deepcopy(self)
        service = rng.choice(stack.services)
        edit = rng.choice(["none", "update", "rename", "rename", "mounts", "mounts", "mounts", "reader", "other"])
        if edit == "update":
            service.version += 1
        elif edit == "rename":
            service.generation = (service.generation + rng.randint(1, 2)) % 3
        elif edit == "mounts":
            sources = SOURCES[service.role]
            service.sources = rng.sample(sources, rng.randint(1, min(len(sources), 3)))
        elif edit == "reader":
            service = rng.choice([service for service in stack.services if SOURCES[service.role] == SHARED])
            service.reads = rng.choice([source for source in stack.services[0].sources])
        elif edit == "other":
            service.replicas = rng.randint(1, 2)
            service.has_image_volume = service.role != "agent" and rng.random() < 0.5
            stack.external = {name for name in ("rows", "logs") if rng.random() < 0.3}
        stack.external = {name for name in stack.external if f"{self.name}_{name}" in existing_volumes}
        return stack, f"{edit} of {service.role}"

    def service_name(self, service: Service) -> str:
        return f"{self.name}_{service.role}{service.generation}"

    def summary(self) -> str:
        return "; ".join(
            f"{self.service_name(each)} x{each.replicas} writes {each.sources}, reads '{each.reads}'"
            for each in self.services
        )

    def mount(self, service: Service, source: str) -> tuple[str, str]:
        """The source as the file has it, and its key."""
        if source == "anon":
            return "", "anonymous:{{.Service.Name}}:{{.Task.Slot}}:/anon"
        if source == "spread":
            path = f"/srv/{self.service_name(service)}"
            return path, f"spread:{path}:{{{{.Task.Slot}}}}"
        if source.startswith("."):
            return source, f"relative:{self.name}:{source}"
        if source.startswith("/"):
            return f"/srv/{self.name}{source}", f"path:/srv/{self.name}{source}"
        name = self._volume(source)["name"]
        if source == "global":
            return source, f"global:{name}:{{{{.Node.Hostname}}}}"
        return source, f"{'device' if source == 'device' else 'volume'}:{name}"

    def _volume(self, source: str) -> dict[str, Any]:
        names = {"common": "common", "slot": f"{self.name}_part-{{{{.Task.Slot}}}}"}
        volume: dict[str, Any] = {"name": names.get(source, f"{self.name}_{source}")}
        if source == "device":
            volume["driver_opts"] = {"type": "none", "o": "bind", "device": f"/srv/{self.name}-device"}
        return volume | ({"external": True} if source in self.external else {})

    def text(self) -> str:
        services = {self.service_name(service).split("_")[1]: self._service(service) for service in self.services}
        used = {source for service in self.services for source in service.sources}
        volumes = {name: self._volume(name) for name in sorted(used - {"anon", "spread"}) if name[0] not in "./"}
        return json.dumps({"services": services, "volumes": volumes}, indent=1)

    def _service(self, service: Service) -> dict[str, Any]:
        mounts, writes, reads = [], [], []
        for number, source in enumerate(service.sources):
            text, key = self.mount(service, source)
            target = f"/mount{number}" if text else "/anon"
            mounts.append(f"{text}:{target}" if text else target)
            writes.append(f"{target}={key}")
        if service.has_image_volume:
            writes.append("/www=anonymous:{{.Service.Name}}:{{.Task.Slot}}:/www")
        if service.reads != "anon" and any(service.reads in other.sources for other in self.services):
            text, key = self.mount(service, service.reads)
            mounts.append(f"{text}:/read:ro")
            reads.append(f"/read={key}")
        deploy: dict[str, Any] = {"update_config": {"monitor": "0s"}, "restart_policy": {"delay": "200ms"}}
        deploy |= {"mode": "global"} if service.role == "agent" else {"replicas": service.replicas}
        if service.role == "edge":
            deploy["placement"] = {"max_replicas_per_node": 1}
        return {
            "image": "web:volume" if service.has_image_volume else "web:demo",
            "command": ["sh", "-c", PROGRAM.replace("$", "$$")],
            "environment": {
                "TASK": "{{.Task.ID}}",
                "SERVICE": "{{.Service.Name}}",
                "SLOT": "0" if service.role == "agent" else "{{.Task.Slot}}",
                "WRITES": " ".join(writes),
                "READS": " ".join(reads),
                "VERSION": str(service.version),
            },
            "volumes": mounts,
            # Long enough for a successor that does not wait to be seen beside it.
            "stop_grace_period": "1s" if service.role == "db" else "0s",
            "deploy": deploy,
        }

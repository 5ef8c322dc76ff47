"""What one play consists of, and its text: a line "KIND FIELD=VALUE..." each, without the fields at their defaults."""

from dataclasses import dataclass, fields
from typing import Any

NODE_MEMORY_MIB = 1024
AT_EDGE_SITE = "node.labels.zone==b"


@dataclass(frozen=True)
class Cluster:
    """The first hosts are the managers. Odd hosts have the label zone=a, and even ones zone=b."""

    hosts: int = 2
    managers: int = 1
    # Whether h1 runs no containers.
    manager_only: bool = False

    @property
    def names(self) -> list[str]:
        return [f"h{number}" for number in range(1, self.hosts + 1)]

    @property
    def workers(self) -> list[str]:
        return self.names[1:] if self.manager_only else self.names

    @property
    def edge_site(self) -> list[str]:
        return [host for host in self.names if zone_of(host) == "b"]


def zone_of(host: str) -> str:
    return "a" if int(host[1:]) % 2 else "b"


@dataclass(frozen=True)
class Service:
    name: str
    # 0 stands for one on each node.
    replicas: int = 1
    # pulled (one that services share), own (pulled from a repository of its own), or built.
    image: str = "pulled"
    # Where it writes: none, cache (its image's VOLUME), volume, path (a relative one), absolute, or a path on a file
    # system that all hosts share: shared in the short syntax, shared-long in the long one.
    data: str = "none"
    # none, manual or auto.
    standby: str = "none"
    # In seconds; 0 for Warren's default.
    max_loss: int = 0
    # Whether it mounts a relative path read-only.
    reads_path: bool = False
    reserves_mib: int = 0
    constraint: str = ""
    # All services with a host port ask for the same one. The others have a mesh port each.
    host_port: bool = False
    depends_on: str = ""
    # For a job: short, or long if a run is under way at each cut. Either is scheduled for every minute.
    job: str = ""
    job_timeout: int = 0

    @property
    def is_shared(self) -> bool:
        return self.data in ("shared", "shared-long")


@dataclass(frozen=True)
class Reboot:
    """An orderly one, while clients write."""

    # As that of a Cut.
    target: str
    off_seconds: int = 0


@dataclass(frozen=True)
class Drain:
    """If Warren accepts it, the host loses its power, and boots again. Otherwise the drain is forced."""

    host: str
    moves_volumes: bool = False


@dataclass(frozen=True)
class Activate:
    host: str


@dataclass(frozen=True)
class Deploy:
    """A new version of a service; for a built one, a new image."""

    service: str
    # Whether that version exits at once, so that its update pauses.
    is_broken: bool = False


@dataclass(frozen=True)
class Move:
    """Moves the service's volume to another node, while clients write."""

    service: str


@dataclass(frozen=True)
class Scale:
    service: str
    replicas: int


@dataclass(frozen=True)
class Cut:
    """Reads the forecast, cuts the power, judges, and switches the host on again."""

    # A host, "leader", or a service, which stands for the host on which it last started.
    target: str
    # Whether no host reaches the registry, from before the forecast until the judgement.
    registry_away: bool = False


@dataclass(frozen=True)
class LinkCut:
    """The target keeps its power, but has no link for half a minute."""

    target: str


@dataclass(frozen=True)
class SiteCut:
    """A Cut of all hosts, after which all but the target boot again."""

    target: str
    off_seconds: int = 0


@dataclass(frozen=True)
class Stall:
    """Reads the forecast, freezes a file system of the target, judges, and thaws it."""

    target: str
    # Whether that file system has only the volumes, or all of Warren's data directory.
    volumes_only: bool = False

    @property
    def directory(self) -> str:
        return "/var/lib/warren/volumes" if self.volumes_only else "/var/lib/warren"


@dataclass(frozen=True)
class Offline:
    """The hosts of the edge site, zone b, lose their links together, and get them back two seconds apart."""

    last_host_first: bool = False


Targeted = Reboot | Cut | LinkCut | SiteCut | Stall
Step = Drain | Activate | Deploy | Move | Scale | Offline | Targeted
KINDS = {kind.__name__.lower(): kind for kind in (Cluster, Service, *Step.__args__)}


@dataclass(frozen=True)
class Script:
    cluster: Cluster
    services: tuple[Service, ...]
    steps: tuple[Step, ...]

    @property
    def loop_directories(self) -> set[str]:
        """Where each host mounts a file system that can stall. A play supports one."""
        return {step.directory for step in self.steps if isinstance(step, Stall)}

    def __str__(self) -> str:
        return "\n".join(line_of(item) for item in (self.cluster, *self.services, *self.steps))

    @staticmethod
    def parse(text: str) -> "Script":
        cluster, *items = (parse_line(line) for line in text.splitlines() if line.strip())
        services = tuple(item for item in items if isinstance(item, Service))
        return Script(cluster, services, tuple(item for item in items if not isinstance(item, Service)))


def line_of(item: Cluster | Service | Step) -> str:
    values = [(field.name, getattr(item, field.name), field.default) for field in fields(item)]
    words = [f"{name}={value}" for name, value, default in values if value != default]
    return " ".join([type(item).__name__.lower(), *words])


def parse_line(line: str) -> Any:
    name, *words = line.split()
    types: dict[str, Any] = {field.name: field.type for field in fields(KINDS[name])}
    values = dict(word.split("=", 1) for word in words)
    parsed = {key: text == "True" if types[key] is bool else types[key](text) for key, text in values.items()}
    return KINDS[name](**parsed)

"""Draws a script from a seed.

To extend the menu, add a function to SERVICES, TRAITS or EVENTS. A new field of a service also needs its lines in
compose.py, and a new kind of step its case in player.py. Each addition changes what the seeds draw; one to TRAITS
also changes the gate's short seed.
"""

from collections.abc import Callable
from dataclasses import replace
from random import Random

from script import (
    AT_EDGE_SITE,
    NODE_MEMORY_MIB,
    Activate,
    Cluster,
    Cut,
    Deploy,
    Drain,
    LinkCut,
    Move,
    Offline,
    Reboot,
    Scale,
    Script,
    Service,
    SiteCut,
    Stall,
    Step,
    zone_of,
)

# The probabilities that a script has full nodes, and a registry that is away at its cuts.
FULL_NODES = 0.3
REGISTRY_AWAY = 0.35
# The probability that one of its cuts is a stall or a site's cut, which take minutes.
SLOW_LOSS = 0.3
# A node has room for three small reservations, or for a large and a small one.
SMALL_MIB, LARGE_MIB = 300, 600
# Of a site's cut, about 70 s and the boot count as writes at stake. A long cut lasts longer than this limit.
MAX_LOSS_SECONDS = 100


def web(random: Random) -> Service:
    return Service("web", replicas=random.choice([1, 1, 2, 2, 3, 0]))


def cache(random: Random) -> Service:
    return Service("cache", data="cache", replicas=random.choice([1, 1, 1, 2]))


def database(random: Random) -> Service:
    return Service("db", data="volume", standby=random.choice(["none", "manual", "auto", "auto", "auto"]))


def uploads(random: Random) -> Service:
    data = random.choice(["path", "path", "volume", "absolute"])
    standby = "none" if data == "absolute" else random.choice(["none", "manual", "auto"])
    return Service("files", data=data, standby=standby, replicas=random.choice([1, 1, 2]))


def on_shared_storage(random: Random) -> Service:
    data = random.choice(["shared", "shared-long"])
    return Service("nas", data=data, standby=random.choice(["none", "none", "manual", "auto", "auto"]))


def job(random: Random) -> Service:
    length = random.choice(["short", "long"])
    data, standby = random.choice([("none", "none"), ("none", "none"), ("volume", "none"), ("volume", "auto")])
    return Service("job", job=length, job_timeout=random.choice([0, 20]), data=data, standby=standby)


def built(random: Random, service: Service, script: Script) -> Service:
    return replace(service, image="built")


def reading(random: Random, service: Service, script: Script) -> Service:
    return replace(service, reads_path=True)


def reserving(random: Random, service: Service, script: Script) -> Service:
    return replace(service, reserves_mib=random.choice([SMALL_MIB, LARGE_MIB, LARGE_MIB]))


def constrained(random: Random, service: Service, script: Script) -> Service:
    host = random.choice(script.cluster.workers)
    choices = [f"node.id=={host}", f"node.id!={host}", f"node.labels.zone=={zone_of(host)}"]
    return replace(service, constraint=random.choice(choices))


def on_host_port(random: Random, service: Service, script: Script) -> Service:
    return replace(service, host_port=True)


def dependent(random: Random, service: Service, script: Script) -> Service:
    earlier = [other.name for other in script.services if not other.job]
    return replace(service, depends_on=random.choice(earlier or [""]))


def reboot(random: Random, script: Script) -> list[Step]:
    databases = [service.name for service in script.services if service.standby == "auto" and not service.job]
    targets = random.choice([script.cluster.names, databases, databases]) or script.cluster.names
    return [Reboot(random.choice(targets), off_seconds=random.choice([0, 15]))]


def drain(random: Random, script: Script) -> list[Step]:
    """Ends an earlier drain first, so that at most one node is drained."""
    last = [step for step in script.steps if isinstance(step, Drain | Activate)][-1:]
    if last and isinstance(last[0], Drain):
        return [Activate(last[0].host)]
    step = Drain(random.choice(script.cluster.workers), moves_volumes=random.choice([True, False]))
    return [step] if random.choice([True, False]) else [step, Activate(step.host)]


def link_cut(random: Random, script: Script) -> list[Step]:
    writers = [service.name for service in script.services if service.data != "none" and not service.job]
    return [LinkCut(random.choice(writers or script.cluster.names))]


def move(random: Random, script: Script) -> list[Step]:
    names = [service.name for service in script.services if service.data == "volume" and not service.job]
    return [Move(random.choice(names))] if names else link_cut(random, script)


def paused_update(random: Random, script: Script) -> list[Step]:
    """A node of the service is lost while its update is paused. The next deploy mends it."""
    names = [service.name for service in script.services if service.data == "none" and not service.job]
    if not names:
        return deploy(random, script)
    name = random.choice(names)
    return [Deploy(name, is_broken=True), Cut(name), Deploy(name)]


def deploy(random: Random, script: Script) -> list[Step]:
    return [Deploy(random.choice(script.services).name)]


def scale(random: Random, script: Script) -> list[Step]:
    names = [service.name for service in script.services if service.replicas and service.name.startswith("web")]
    return [Scale(random.choice(names), random.randint(1, 3))] if names else deploy(random, script)


def fill(random: Random, script: Script) -> Step:
    """Scales the ballast until few small reservations are left, or none. By then the larger ones have their places."""
    workers = len(script.cluster.workers)
    reserved = sum((service.replicas or workers) * service.reserves_mib for service in script.services)
    free = NODE_MEMORY_MIB // SMALL_MIB * workers - reserved // SMALL_MIB
    return Scale("ballast", 1 + max(free - random.choice([0, 2, 3, 3, 4]), 0))


def slow_loss(random: Random, target: str) -> Stall | SiteCut:
    if random.random() < 0.5:
        return SiteCut(target, off_seconds=random.choice([0, MAX_LOSS_SECONDS + 5, MAX_LOSS_SECONDS + 5]))
    return Stall(target, volumes_only=random.random() < 0.3)


# With their weights. A job makes each cut last into the next minute, so few scripts have one.
SERVICES: dict[Callable[[Random], Service], int] = {
    web: 6,
    cache: 3,
    database: 4,
    uploads: 3,
    on_shared_storage: 3,
    job: 1,
}
# With the probability that a service has it.
TRAITS: dict[Callable[[Random, Service, Script], Service], float] = {
    built: 0.3,
    reading: 0.2,
    reserving: 0.4,
    constrained: 0.25,
    on_host_port: 0.25,
    dependent: 0.25,
}
EVENTS: list[Callable[[Random, Script], list[Step]]] = [reboot, drain, link_cut, move, paused_update, deploy, scale]


def allowed_hosts(service: Service, cluster: Cluster) -> list[str]:
    def allows(host: str) -> bool:
        if service.constraint.startswith("node.id!="):
            return service.constraint != f"node.id!={host}"
        return service.constraint in ("", f"node.id=={host}", f"node.labels.zone=={zone_of(host)}")

    return [host for host in cluster.workers if allows(host)]


def can_deploy(script: Script) -> bool:
    """Whether Warren accepts the file, and is likely to find room for all of it."""
    cluster = script.cluster
    workers = len(cluster.workers)
    names = {service.name for service in script.services}
    for service in script.services:
        hosts = allowed_hosts(service, cluster)
        is_beside_checkout = service.data == "path" and not cluster.manager_only
        needs_quorum_of_h1 = cluster.managers == 1 and is_beside_checkout
        shares_data = service.replicas > 1 and service.data not in ("none", "cache")
        if (
            len(hosts) < (1 if service.standby == "none" else 2)
            or (service.standby != "none" and service.data not in ("volume", "path") and not service.is_shared)
            or (service.standby == "auto" and needs_quorum_of_h1)
            or (service.host_port and (service.job or shares_data or service.replicas > len(hosts)))
            or (shares_data and service.replicas * service.reserves_mib > NODE_MEMORY_MIB)
            or (service.depends_on and service.depends_on not in names)
        ):
            return False
    counts = [(service, service.replicas or workers) for service in script.services]
    with_paths = [(service, count) for service, count in counts if service.data == "path" and not cluster.manager_only]
    return (
        cluster.managers <= cluster.hosts
        and sum(service.host_port for service, _ in with_paths) <= 1
        and sum(count * service.reserves_mib for service, count in with_paths) <= NODE_MEMORY_MIB
        and sum(count for service, count in counts if service.host_port) <= workers
        and sum(count for service, count in counts if service.reserves_mib > NODE_MEMORY_MIB / 2) <= workers
        and sum(count * service.reserves_mib for service, count in counts) <= 0.9 * NODE_MEMORY_MIB * workers
    )


def with_service(random: Random, script: Script, kind: Callable[[Random], Service]) -> Script:
    """Unchanged if no draw of that kind fits."""
    for _ in range(20):
        service = kind(random)
        service = replace(service, name=f"{service.name}{len(script.services) + 1}")
        for trait, probability in TRAITS.items():
            if random.random() < probability:
                service = trait(random, service, script)
        if can_deploy(larger := replace(script, services=(*script.services, service))):
            return larger
    return script


def draw(seed: int, cuts: int) -> Script:
    random = Random(seed)
    hosts = random.choice([2, 3, 3, 3, 4, 4, 5])
    managers = random.choice([1, 3, 3]) if hosts > 2 else 1
    script = Script(Cluster(hosts, managers, manager_only=hosts > 2 and random.random() < 0.25), (), ())
    is_full, is_registry_away, is_slow = (random.random() < chance for chance in (FULL_NODES, REGISTRY_AWAY, SLOW_LOSS))
    script = replace(script, services=first_services(is_full, is_slow))
    count = random.randint(4, 7) - len(script.services)
    for kind in random.choices(list(SERVICES), list(SERVICES.values()), k=count):
        script = with_service(random, script, kind)
    names = [service.name for service in script.services]
    targets = ["leader", random.choice(script.cluster.names), *random.sample(names, min(len(names), 3))]
    random.shuffle(targets)
    if is_full:
        script = replace(script, steps=(fill(random, script),))
        targets.insert(0, "db1")
    losses: list[Step] = [Cut(targets[number % len(targets)], is_registry_away) for number in range(cuts)]
    if is_slow:
        losses[random.randrange(cuts)] = slow_loss(random, "db1")
    for loss in losses:
        for event in random.choices(EVENTS, k=random.choice([0, 1, 1, 2])):
            script = replace(script, steps=(*script.steps, *event(random, script)))
        script = replace(script, steps=(*script.steps, loss))
    if managers == 1 and len(script.cluster.edge_site) > 1:
        # First, because replicas may spread again three minutes after any later return.
        till = Service("till", replicas=2, data="cache", constraint=AT_EDGE_SITE)
        offline = Offline(last_host_first=random.random() < 0.5)
        script = replace(script, services=(*script.services, till), steps=(offline, *script.steps))
    return replace(script, services=tuple(suited(service, losses) for service in script.services))


def first_services(is_full: bool, is_slow: bool) -> tuple[Service, ...]:
    """A database that a slow loss hits, or that needs room on full nodes, where others may have to make way."""
    database = Service("db1", data="volume", standby="auto")
    if is_full:
        small = (Service(name, reserves_mib=SMALL_MIB) for name in ("single", "ballast"))
        return replace(database, reserves_mib=LARGE_MIB), *small
    return (database,) if is_slow else ()


def suited(service: Service, losses: list[Step]) -> Service:
    """Without these, the image would be on most nodes anyway, and no cut would come near `max_loss`."""
    if service.image == "pulled" and any(isinstance(loss, Cut) and loss.registry_away for loss in losses):
        service = replace(service, image="own")
    if service.standby == "auto" and any(isinstance(loss, SiteCut) and loss.off_seconds for loss in losses):
        service = replace(service, max_loss=MAX_LOSS_SECONDS)
    return service


def draw_short(seed: int) -> Script:
    """One cut, which hits a database with an automatic failover, beside services that need no minute to be judged."""
    random = Random(seed)
    script = Script(Cluster(3, manager_only=True), (Service("db1", data="volume", standby="auto"),), (Cut("db1"),))
    for kind in (web, cache, web, uploads, web):
        script = with_service(random, script, kind)
    return script

"""The profile `data`: an operator on the cluster of data.sh. The judge checks the three rules after each step."""

import io
import re
import shutil
import tarfile
import time
from collections import Counter
from collections.abc import Callable
from itertools import combinations
from random import Random
from typing import Any

from cluster import Cluster, Step, keys_of, slots_of
from compose import ROLES, Stack
from hosts import WORKERS, Failure, Hosts
from judge import Directory, Judge, Violation, kind, stack_of

CHECKOUTS = (("h2", "first"), ("h2", "second"), ("h3", "first"), ("laptop", "first"), ("laptop", "second"))
# Why a change of services may be refused.
CONFLICTS = "could run nowhere|deploy with --prune|is being deleted|the external volume .* does not exist"


class DataOperator:
    """Each action returns false if there is nothing for it to do now."""

    def __init__(self, seed: int) -> None:
        self.rng = Random(seed)
        self.hosts = Hosts("data")
        self.judge = Judge()
        self.cluster = Cluster(self.hosts, self.judge)
        self.files = {name: Stack.random(name, self.rng) for name in ROLES}
        # By stack: the keys that its deployed file marks external, unless a rollback or a restore has replaced that.
        self.external: dict[str, set[str]] = {}
        self.backups: list[tuple[str, dict[str, str]]] = []
        self.number = 0
        self.is_powered_off = False
        for name in ROLES:
            (self.hosts.disk(self.rng.choice(WORKERS)) / f"srv/{name}-device").mkdir()

    def play(self, steps: int) -> Counter[str]:
        # Those that are seldom possible have large weights.
        weights: dict[Callable[[], bool], int] = {
            self.deploy: 30, self.scale: 6, self.roll_back: 6, self.delete_stack: 6, self.delete_volume: 8,
            self.prune: 5, self.undelete: 8, self.renew: 3, self.move: 6, self.import_volume: 6, self.use_local: 12,
            self.erase: 4, self.lose_node: 4, self.return_node: 25, self.release: 25, self.adopt: 20, self.rejoin: 2,
            self.back_up: 4, self.restore: 6,
        }  # fmt: skip
        done: Counter[str] = Counter()
        while self.number < steps:
            action = self.rng.choices(list(weights), list(weights.values()))[0]
            self.cluster.step = Step()
            started = time.monotonic()
            if not action():
                continue
            self.cluster.settle()
            self.judge.deletable.clear()
            self.judge.purgeable.clear()
            self.number += 1
            done[action.__name__] += 1
            waiting = " ".join(sorted(self.cluster.waiting)) or "none"
            print(f"-- step {self.number}, {action.__name__}: {time.monotonic() - started:.1f} s; waiting: {waiting}")
        return done

    def run(self, *arguments: str, host: str = "h1", refusals: str = "") -> bool:
        """Returns false if it was refused with one of these patterns, or because it needs a node that is away."""
        print(f"{host}$ warren {' '.join(arguments)}")
        result = self.hosts.warren(*arguments, host=host)
        print(result.stdout + result.stderr, end="")
        self.cluster.step.output += result.stdout + result.stderr
        absent = self.cluster.absent_nodes()
        patterns = [refusals, *(rf"node {node}\b.*(cannot be reached|is down|was removed)" for node in absent)]
        if result.returncode != 0 and not any(pattern and re.search(pattern, result.stderr) for pattern in patterns):
            raise Failure(f"the command ended with {result.returncode}")
        return result.returncode == 0

    def shell(self, script: str) -> None:
        print(f"$ {script}")
        self.hosts.shell(script)

    def stacks(self) -> list[str]:
        return sorted({stack_of(service["spec"]["name"]) for service in self.cluster.services})

    def pick(self, is_wanted: Callable[[Directory, str], bool]) -> tuple[Directory, str] | None:
        """A directory on a host that is up, with its key."""
        known = [(each, self.judge.data[each.marker].key) for each in self.cluster.directories]
        found = [(each, key) for each, key in known if each.host != self.cluster.lost and is_wanted(each, key)]
        return self.rng.choice(sorted(found, key=lambda pair: pair[1])) if found else None

    def is_current(self, directory: Directory, key: str) -> bool:
        return self.judge.current.get(key) == directory.marker

    def markers(self, is_named: Callable[[str], bool]) -> set[str]:
        return {marker for marker, data in self.judge.data.items() if is_named(data.key) and not data.trashed}

    def trash(self, markers: set[str]) -> list[str]:
        """Allows the step to delete them. Returns the command's options."""
        self.judge.deletable |= markers
        if self.rng.random() < 0.8:
            return []
        self.judge.purgeable |= markers
        return ["--now"]

    def deploy(self) -> bool:
        name = self.rng.choice([name for name in ROLES if name not in self.stacks()] or list(ROLES))
        volumes = {key.split(":")[1] for key in self.judge.current if kind(key) == "volume"}
        stack, edit = self.files[name].edited(self.rng, volumes)
        print(f"edit: {edit}")
        host, checkout = self.rng.choice([each for each in CHECKOUTS if each[0] != self.cluster.lost])
        options = ["--prune"] if self.rng.random() < 0.8 else []
        if not self.deploy_file(stack, host, checkout, *options) and name not in self.stacks():
            # Its data is on two nodes, which few edits would change.
            self.files[name] = Stack.random(name, self.rng)
        return True

    def deploy_file(self, stack: Stack, host: str, checkout: str, *options: str) -> bool:
        path = f"srv/{checkout}-{stack.name}"
        directory = self.hosts.disk(host) / path
        directory.mkdir(exist_ok=True)
        (directory / "compose.yaml").write_text(stack.text())
        if host == "laptop":
            (directory / "files").mkdir(exist_ok=True)
            (directory / "files/code").write_text(str(self.number))
        print(f"file: {stack.summary()}")
        arguments = ("stack", "deploy", "-c", f"/{path}/compose.yaml", stack.name, "--detach", *options)
        if not self.run(*arguments, host=host, refusals=CONFLICTS):
            return False
        self.files[stack.name] = stack
        used = {source for service in stack.services for source in service.sources}
        self.external[stack.name] = {f"volume:{stack.name}_{name}" for name in stack.external & used}
        for one, other in combinations(stack.services, 2):
            for source in set(one.sources) & set(other.sources):
                self.judge.allow_sharing(stack.mount(one, source)[1], *map(stack.service_name, (one, other)))
        if not self.cluster.lost:
            self.cluster.step.deployed |= {stack.service_name(service) for service in stack.services}
        self.judge_change(stack.name)
        return True

    def judge_change(self, stack: str) -> None:
        """Of a deploy or a rollback that was accepted."""
        output = self.cluster.step.output
        if re.search("^warning: .*common.*(shares its data|and so does service .* of stack)", output, re.MULTILINE):
            self.judge.allow_sharing("volume:common", *ROLES)
        if "had data and is missing" in output:
            self.cluster.remade |= self.cluster.erased
        before = self.cluster.mounted(stack)
        self.cluster.settle()
        after = [f"{key}/" for key in self.cluster.mounted()]
        left = [key for key in before if not any(f"{key}/".startswith(k) or k.startswith(f"{key}/") for k in after)]
        # Warren does not keep the data of a device, and only a deploy that waits learns of an image's VOLUME.
        self.judge.check_reported([key for key in left if kind(key) != "device" and "/www" not in key], output)

    def use_local(self) -> bool:
        found = self.pick(lambda each, key: key.endswith("./files") and self.is_current(each, key))
        if not found or self.cluster.lost or found[0].path.name != "files":
            return False
        stack = self.files[found[1].split(":")[1]]
        if not any("./files" in service.sources for service in stack.services):
            return False
        self.cluster.step.redirects.add(found[1])
        self.deploy_file(stack, *self.rng.choice(CHECKOUTS[:3]), "--prune", "--use-local", "./files")
        return True

    def roll_back(self) -> bool:
        if not self.stacks():
            return False
        stack = self.rng.choice(self.stacks())
        refusals = f"{CONFLICTS}|no earlier deploy|would start empty"
        if self.run("stack", "rollback", stack, "--detach", refusals=refusals):
            self.external.pop(stack, None)
            self.judge_change(stack)
        return True

    def replicated(self) -> list[Any]:
        specs = [service["spec"] for service in self.cluster.services if not service.get("deleting")]
        return sorted((spec for spec in specs if "global" not in spec), key=lambda spec: spec["name"])

    def scale(self) -> bool:
        if not self.replicated():
            return False
        spec = self.rng.choice(self.replicated())
        replicas = self.rng.choice([count for count in range(3) if count != len(slots_of(spec))])
        self.run("service", "scale", spec["name"], "--replicas", str(replicas), "--detach", refusals=CONFLICTS)
        return True

    def renew(self) -> bool:
        names = [spec["name"] for spec in self.replicated() if "anonymous" in map(kind, keys_of(spec, 1))]
        if not names or self.cluster.lost or self.cluster.waiting:
            return False
        name = self.rng.choice(names)
        markers = self.markers(lambda key: key.startswith(f"anonymous:{name}:"))
        options = self.trash(markers)
        self.run("service", "update", name, "--renew-anonymous-volumes", "--detach", *options)
        self.judge.current = {key: marker for key, marker in self.judge.current.items() if marker not in markers}
        self.cluster.settle()
        self.await_deletion(markers)
        return True

    def await_deletion(self, markers: set[str]) -> None:
        """The managers delete them in the background."""
        deadline = time.monotonic() + 10
        while markers & self.markers(lambda _: True) and time.monotonic() < deadline:
            self.cluster.settle()

    def delete_stack(self) -> bool:
        if not self.stacks():
            return False
        stack = self.rng.choice(self.stacks())
        options = []
        if self.rng.random() < 0.5:
            others = {key for other in self.stacks() if other != stack for key in self.cluster.mounted(other)}
            own = re.compile(f"(volume|global|anonymous):({stack}_|common)")
            kept = others | self.external.get(stack, set())
            options = ["--volumes", *self.trash(self.markers(lambda key: bool(own.match(key)) and key not in kept))]
        self.run("stack", "delete", stack, *options)
        return True

    def prune(self) -> bool:
        specs = [service["spec"] for service in self.cluster.services]
        needed = {key for spec in specs for slot in (1, 2) for key in keys_of(spec, slot)}
        takes_all = self.rng.random() < 0.5
        kinds = ("anonymous", "volume", "global") if takes_all else ("anonymous",)
        options = self.trash(self.markers(lambda key: kind(key) in kinds and key not in needed))
        self.run("volume", "prune", "--yes", *options, *(["--all"] if takes_all else []))
        return True

    def pick_volume(self) -> tuple[Directory, str] | None:
        return self.pick(lambda each, key: kind(key) == "volume" and self.is_current(each, key))

    def delete_volume(self) -> bool:
        if not (found := self.pick_volume()):
            return False
        directory, key = found
        is_used = key in self.cluster.mounted()
        if is_used and self.rng.random() < 0.8:
            return False
        options = [] if is_used else self.trash({directory.marker})
        # After a restore the cluster may not know it.
        refusals = "in use by|does not exist|in the trash already"
        if self.run("volume", "delete", key.split(":")[1], *options, refusals=refusals):
            self.cluster.settle()
            if key in self.judge.current or options and directory.marker in self.judge.data:
                raise Failure(f"{key} was not deleted")
        return True

    def undelete(self) -> bool:
        found = self.pick(lambda each, key: each.trashed and kind(key) in ("volume", "anonymous"))
        if not found or self.cluster.lost:
            return False
        directory, key = found
        self.judge.deletable |= self.markers(lambda other: other == key)
        self.run("volume", "undelete", directory.path.parent.name.removesuffix(".trash"), "--replace")
        self.judge.expect_copy(key, directory)
        return True

    def move(self) -> bool:
        if self.cluster.lost or not (found := self.pick_volume()):
            return False
        directory, key = found
        target = self.cluster.node_ids[WORKERS[1 - WORKERS.index(directory.host)]]
        refusals = "cannot be moved|nothing was changed|does not exist"
        self.run("volume", "move", key.split(":")[1], "--to", target, refusals=refusals)
        return True

    def import_volume(self) -> bool:
        if not (found := self.pick_volume()):
            return False
        directory, key = found
        marker = f"import-{self.number}"
        archive = str(self.hosts.fleet / "import.tar")
        with tarfile.open(archive, "w") as tar:
            member = tarfile.TarInfo("marker")
            member.size = len(marker)
            tar.addfile(member, io.BytesIO(marker.encode()))
        command = ("volume", "import", key.split(":")[1], archive)
        if self.rng.random() < 0.3:
            if self.run(*command, refusals="nothing was imported"):
                raise Violation(f"rule 2: an import without --replace took the place of {key}")
        elif self.run(*command, "--replace", *self.trash({directory.marker})):
            self.judge.expect(key, marker, directory.host)
        return True

    def erase(self) -> bool:
        """`rm -r` of a path that nothing mounts."""
        mounted = self.cluster.mounted()
        found = self.pick(
            lambda each, key: kind(key) in ("path", "relative")
            and self.is_current(each, key)
            and "volumes" not in each.path.parts
            and not any(other.startswith(key) or key.startswith(other) for other in mounted)
        )
        if not found:
            return False
        print(f"$ rm -r {found[0].path}")
        inside = {each.marker for each in self.cluster.directories if each.path.is_relative_to(found[0].path)}
        self.judge.purgeable |= inside
        self.cluster.erased |= {self.judge.data[marker].key for marker in inside}
        shutil.rmtree(found[0].path)
        return True

    def lose_node(self) -> bool:
        if self.cluster.lost:
            return False
        host = self.rng.choice(WORKERS)
        self.cluster.lost = host
        self.is_powered_off = self.rng.random() < 0.6
        fault = "fleet_power_off" if self.is_powered_off else "fleet_cut"
        self.shell(f"{fault} {host}; eventually 30 node_is {self.cluster.node_ids[host]} DOWN")
        return True

    def return_node(self) -> bool:
        if not (host := self.cluster.lost):
            return False
        repair = f"boot {host}; starts {host} start" if self.is_powered_off else f"fleet_heal {host}"
        self.shell(f"{repair}; eventually 60 node_is {self.cluster.node_ids[host]} READY")
        self.cluster.lost = None
        self.cluster.step.moves_tasks = True
        return True

    def release(self) -> bool:
        keys = [key for key in sorted(self.cluster.mounted()) if kind(key) == "volume"]
        lost = [key for key in keys if self.cluster.lost and self.cluster.host_of(key) == self.cluster.lost]
        deleted = [key for key in keys if key in self.cluster.resurrected and key not in self.judge.current]
        if not lost + deleted:
            return False
        key = self.rng.choice(lost + deleted)
        if self.run("volume", "release", key.split(":")[1], "--yes", refusals="nothing to release|does not exist"):
            self.judge.check_reported([key], self.cluster.step.output)
            self.judge.current.pop(key, None)
        return True

    def adopt(self) -> bool:
        found = self.pick(lambda each, key: kind(key) == "volume" and not (each.trashed or self.is_current(each, key)))
        if not found or self.cluster.lost:
            return False
        directory, key = found
        if self.run("volume", "adopt", directory.path.parent.name, refusals="does not exist"):
            self.judge.expect(key, directory.marker, directory.host)
        return True

    def rejoin(self) -> bool:
        if self.cluster.lost:
            return False
        self.join_again([self.rng.choice(WORKERS)])
        return True

    def join_again(self, hosts: list[str]) -> None:
        """Under new names. The old nodes are removed, and the stacks deployed again."""
        self.cluster.step.moves_tasks = True
        for host in hosts:
            node = f"{host}n{self.number}"
            stop = self.rng.choice([f"ends TERM {host}", f"fleet_power_off {host}; boot {host}"])
            self.shell(f"{stop}; w {host} leave --force; join {host} {node}")
            self.cluster.removed.add(self.cluster.node_ids[host])
            self.cluster.node_ids[host] = node
        for node in self.hosts.query("node", "list"):
            if node["id"][:2] in WORKERS and node["id"] not in self.cluster.node_ids.values():
                self.run("node", "remove", node["id"], "--force")
        self.cluster.settle()
        for name in self.stacks():
            self.deploy_file(self.files[name], *self.rng.choice(CHECKOUTS), "--prune")

    def back_up(self) -> bool:
        path = str(self.hosts.fleet / f"backup-{self.number}")
        self.run("cluster", "backup", path)
        self.backups.append((path, dict(self.cluster.node_ids)))
        return True

    def restore(self) -> bool:
        if not self.backups or self.cluster.lost:
            return False
        path, node_ids = self.rng.choice(self.backups)
        self.shell(f"restore {path} m{self.number}")
        self.cluster.step.moves_tasks = True
        self.external.clear()
        self.judge.unassigned = {key for key in self.judge.keys if kind(key) == "spread"}
        self.cluster.resurrected |= self.judge.keys - set(self.judge.current)
        unknown = [host for host in WORKERS if node_ids[host] != self.cluster.node_ids[host]]
        for host in WORKERS:
            if host not in unknown:
                self.shell(f"eventually 60 answers {node_ids[host]}")
        if unknown:
            self.join_again(unknown)
        return True

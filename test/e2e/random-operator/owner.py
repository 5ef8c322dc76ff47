"""The profile `owner`: chooses everyday steps, each a line of a script, and has the judge look after every one."""

import time
from collections import Counter
from collections.abc import Iterable, Iterator
from random import Random

from applications import BROKEN, MOUNTS, PROJECTS, QUALITIES, Service
from expectations import Release, Settings, State
from hosts import Failure
from judge import Violation
from project_steps import SAVED, Project
from server_steps import ServerSteps
from servers import RECOVERY_TIME, Servers

PRUNES = {
    "images": ("image", "prune"),
    "system": ("docker", "system", "prune", "-af"),
    "volumes": ("docker", "system", "prune", "-af", "--volumes"),
}


class Owner:
    def __init__(self) -> None:
        self.site = Servers()
        self.projects = {name: Project(name, self.site) for name in PROJECTS}
        self.servers = ServerSteps(self.site, list(self.projects.values()))
        self.script: list[str] = []
        self.has_destination = False

    def play(self, seed: int, steps: int) -> Counter[str]:
        return self.take(self.random_script(Random(seed), steps))

    def take(self, lines: Iterable[str]) -> Counter[str]:
        for line in lines:
            self.script.append(line)
            print(f"\n== {line}")
            began = time.monotonic()
            self.site.advised = 0
            try:
                self.perform(line.split())
                if any(service.images for service in self.site.services.values()):
                    self.judge()
            except (Failure, Violation) as error:
                error.add_note("to repeat it, name a file with these lines in OPERATOR_SCRIPT:")
                error.add_note("\n".join(self.script))
                raise
            print(f"-- step {len(self.script)}: {time.monotonic() - began:.1f} s")
        return Counter(line.split()[0] for line in self.script)

    def judge(self) -> None:
        self.site.judge()
        is_full = bool(self.site.full_hosts())
        if self.site.films and not is_full:
            self.site.add_film()
        for service in self.site.services.values():
            service.other_configs = {service.file.config}
            if service.state is State.RUNNING:
                faults = service.faults_of_write(self.site.add_row(service))
                if faults and not is_full and not service.may_wait:
                    raise Violation("\n".join(faults))
        if not is_full and not any(service.may_wait for service in self.site.services.values()):
            self.site.await_none(self.false_alarms, RECOVERY_TIME)

    def false_alarms(self) -> list[str]:
        """All that was asked for runs, so nothing is critical."""
        critical = [each for each in self.site.conditions() if each["severity"].endswith("CRITICAL")]
        return [f"rule 3: status says {each['kind']}: {each['summary']}" for each in critical]

    def perform(self, words: list[str]) -> None:
        site, servers, projects = self.site, self.servers, self.projects
        match words:
            case ["servers", count, "managers", managers, *options]:
                servers.set_up(int(count), int(managers), "docker" in options, "previous-release" in options)
            case ["service", name, *traits]:
                self.add_service(name, traits)
            case ["install"]:
                servers.install()
            case ["upgrade"]:
                servers.upgrade()
            case ["takeover"]:
                servers.takeover()
            case ["undo", side]:
                servers.undo(side)
            case ["edit", name, change, verb, *options]:
                service = site.services[name]
                projects[service.project].edit(service, change, len(self.script))
                self.perform([verb, service.project, *options])
            case ["publish", name, quality, *then]:
                site.services[name].publish(quality, site.hosts)
                if then:
                    self.perform([then[0], site.services[name].project, *then[1:]])
            case ["pull", project, *then]:
                projects[project].pull()
                if then:
                    self.perform([then[0], project, *then[1:]])
            case ["up", project, *options]:
                projects[project].up(*options)
            case ["outdated", project]:
                projects[project].outdated()
            case ["update", project, *options]:
                projects[project].update(*options)
            case ["rollback", project]:
                projects[project].rollback()
            case ["rollback", project, "--with-data"]:
                projects[project].rollback_with_data()
            case ["stop" | "start" | "restart" as verb, project, *names]:
                named = [site.services[name] for name in names or PROJECTS[project]]
                projects[project].control(verb, [each for each in named if each.state is not State.DOWN])
            case ["down", project, *options]:
                projects[project].down(*options)
            case ["move", project]:
                projects[project].move(len(self.script))
            case ["backup", project]:
                self.add_destination()
                projects[project].back_up()
            case ["restore", project]:
                projects[project].restore()
            case ["prune", what]:
                servers.prune(*PRUNES[what])
            case ["crash", host]:
                servers.crash(host)
            case ["reboot", host]:
                servers.reboot(host)
            case ["power-cut", *hosts]:
                servers.power_cut(hosts)
            case ["fill", name]:
                servers.fill(site.services[name])
            case ["make-room"]:
                servers.make_room()
            case ["drain", host, *options]:
                servers.drain(host, *options)
            case ["activate"]:
                servers.activate()
            case _:
                raise Failure(f"there is no step '{' '.join(words)}'")

    def add_service(self, name: str, traits: list[str]) -> None:
        settings = Settings(mounts=frozenset(MOUNTS.keys() & traits))
        project = next(project for project, names in PROJECTS.items() if name in names)
        self.site.services[name] = Service(
            name, Release(0, settings), "image" in traits, project=project, file=settings,
            has_health_check="health-check" in traits,
        )  # fmt: skip

    def add_destination(self) -> None:
        if self.has_destination:
            return
        repository, password = self.site.hosts.fleet / "repository", self.site.hosts.fleet / "password"
        self.site.shell(f"backup_password; quick_repository {repository}")
        options = ("--password-file", str(password), "--schedule", "0 0 29 2 *")
        self.site.must("backup", "add", "local", str(repository), *options)
        self.has_destination = True

    def random_script(self, rng: Random, steps: int) -> Iterator[str]:
        """Each line is chosen when the one before it has been judged."""
        servers = rng.choices(["1 managers 1", "3 managers 1", "3 managers 3"], [6, 2, 1])[0]
        arrivals = [[], ["docker"], ["previous-release"], ["docker", "previous-release"]]
        arrival = rng.choices(arrivals, [3, 4, 2, 1])[0]
        yield " ".join(["servers", servers, *arrival])
        for name in ("proxy", "web", "db", "blog"):
            count = rng.choice([1, 1, 2]) if name in ("db", "blog") else 0
            stores = sorted(set(rng.choices(["image", "image", *MOUNTS], k=count)))
            yield " ".join(["service", name, *stores, *(["health-check"] if rng.random() < 0.2 else [])])
        yield "install"
        if "docker" in arrival:
            yield "takeover"
        if "previous-release" in arrival:
            yield "upgrade"
        has_data_rollback = "--with-data" in self.site.hosts.warren("stack", "rollback", "--help").stdout
        for _ in range(steps):
            choices = [(weight, lines) for weight, lines in self.choices(rng, has_data_rollback) if lines]
            yield rng.choice(rng.choices([lines for _, lines in choices], [weight for weight, _ in choices])[0])

    def choices(self, rng: Random, has_data_rollback: bool) -> list[tuple[int, list[str]]]:
        """The steps that are possible now, in groups with a weight. Those that are seldom possible weigh more."""
        if self.servers.is_on_docker:
            return [(1, ["takeover"])]
        hosts = self.site.names
        services = list(self.site.services.values())
        projects = list(self.projects.values())
        running = [project for project in projects if project.is_all(State.RUNNING)]
        deployed = [project for project in projects if not project.is_all(State.DOWN)]
        serving = [service for project in running for service in project.services]
        stopped = sorted({service.project for service in services if service.state is State.STOPPED})
        stopping = [
            (3, [f"stop {each.name}" for each in running] + [f"stop shop {n}" for n in self.running_parts_of_shop()]),
            (5, [f"down {each.name}" for each in deployed]),
            (3, [f"down {s.project} {s.name}" for s in serving if s.name != "db"]),
            (1, [f"down {each.name} -v" for each in deployed]),
        ]
        faults = [
            (2, [f"crash {host}" for host in hosts]),
            (4 if len(hosts) == 1 else 12, [f"reboot {host}" for host in hosts]),
            (3, sorted({f"power-cut {each}" for each in [*hosts, " ".join(hosts)]})),
        ]
        if self.site.full_hosts() or any(service.may_wait for service in services):
            return [(10, ["make-room"]), *((2 * weight, lines) for weight, lines in stopping), *faults]

        pullable = [each for each in projects if all(s.images[-1].quality != "wrecks" for s in each.services)]
        with_data = [each for each in running if any(service.stores & SAVED for service in each.services)]
        outdated = [each for each in running if any(s.tag != s.release.version for s in each.services)]
        quality = rng.choices(QUALITIES, [4, 3, 1, 2])[0]
        ways = ["update", "update", "update --no-rehearsal"] if has_data_rollback else ["update"]
        drained = self.servers.drained
        # A path and a library are on h1 for certain only if there is no other server.
        local = running if len(hosts) == 1 else []
        settled = [p for p in local if all(s.file == s.release.settings and s.pulled is None for s in p.services)]
        movable = [p for p in settled if not self.servers.switch and any("relative" in s.stores for s in p.services)]
        return [
            *stopping,
            *faults,
            (8, [f"start {name}" for name in stopped]),
            (14, [f"up {each.name}" for each in projects if each not in running]),
            (2, [f"up {each.name}" for each in running]),
            (2, [f"restart {each.name}" for each in running]),
            (5, [f"edit {each.name} variable up" for each in services]),
            (1, [f"edit {each.name} {change} up --rehearse" for each in serving for change in ("variable", BROKEN)]),
            (2, [f"edit {each.name} {BROKEN} up" for each in serving]),
            (3, [f"edit web config {verb}" for verb in ("up", "restart") if self.projects["shop"] in running]),
            (3, [f"edit {s.name} {kind} up" for s in services[1:] for kind in MOUNTS if kind not in s.file.mounts]),
            (6, [f"edit {s.name} library up" for p in local for s in p.services if s.stores and not self.site.films]),
            (6, [f"move {each.name}" for each in movable]),
            (3, [f"publish {each.name} {quality}" for each in services]),
            (12, [f"publish {each.name} {quality} {way}" for each in serving[-3:] for way in ways]),
            (5, [f"publish {s.name} {quality} pull up" for p in pullable for s in p.services if quality != "wrecks"]),
            (2, [f"pull {each.name}" for each in pullable]),
            (3, [f"update {each.name}" for each in outdated]),
            (2, [f"outdated {each.name}" for each in running]),
            (7, [f"rollback {each.name}" for each in running if len(each.deploys) > 1]),
            (9, [f"rollback {each.name} --with-data" for each in running if each.checkpoints]),
            (4, [f"backup {each.name}" for each in with_data]),
            (9, [f"restore {each.name}" for each in projects if each.can_restore()]),
            (4, [f"prune {what}" for what in PRUNES]),
            (4, [f"fill {each.name}" for each in serving]),
            (6, [f"undo {side}" for side in ("warren", "docker") if self.servers.switch and not drained]),
            (8, [f"drain {h}{o}" for h in hosts for o in ("", " --move-volumes") if len(hosts) > 1 and not drained]),
            (20, ["activate"] if drained else []),
        ]

    def running_parts_of_shop(self) -> list[str]:
        return [service.name for service in self.projects["shop"].services if service.state is State.RUNNING]

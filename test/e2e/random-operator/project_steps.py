"""The owner's steps on one project. Each runs commands of the manual, and tells the judge what to expect."""

import re
from dataclasses import dataclass, field, replace
from datetime import datetime
from typing import Any

from advice import advised_commands, advised_deploy
from applications import BROKEN, PROJECTS, Service, ask, write_files
from expectations import Release, State
from hosts import Failure
from judge import Violation
from servers import RECOVERY_TIME, Result, Servers, Snapshot

# What `down -v` deletes, and what a backup saves by default.
VOLUMES = {"volume", "image"}
SAVED = VOLUMES | {"relative"}
# How Warren's messages end the name of each kind of mount.
STORE_NAMES = {"volume": "_{}-rows", "relative": r"_{}-rows-\w+", "absolute": "/rows/{}", "image": r"_{}\.1\S*"}


@dataclass
class Project:
    name: str
    site: Servers
    # By the number of a deploy that worked: what it ran, and the data that was kept for a return to it.
    deploys: dict[int, dict[str, Release]] = field(default_factory=dict)
    checkpoints: dict[int, Snapshot] = field(default_factory=dict)
    # The deploy that runs, and the one to which a rollback has to return. None means that it has to be refused.
    current: int | None = None
    previous: int | None = None
    # The configuration files that the last `up` has sent, and those of each deploy. A restart may read newer ones.
    sent: dict[str, str] = field(default_factory=dict)
    sent_by_deploy: dict[int, dict[str, str]] = field(default_factory=dict)
    # The times at which a backup may have been made. The first is the last one that was reported as saved.
    backups: list[Snapshot] = field(default_factory=list)

    @property
    def services(self) -> list[Service]:
        return [self.site.services[name] for name in PROJECTS[self.name]]

    def is_all(self, state: State) -> bool:
        return all(service.state is state for service in self.services)

    def releases(self) -> dict[str, Release]:
        return {service.name: service.release for service in self.services}

    def history(self) -> list[Any]:
        return list(self.site.hosts.query("stack", "history", self.name))

    def write_files(self) -> None:
        write_files(self.site.hosts.path("h1", self.site.directory(self.name)), self.services)

    def compose(self, *arguments: str) -> Result:
        return self.site.must("compose", *arguments, project=self.name)

    def disturb(self) -> None:
        for service in self.services:
            service.keeps_process = None

    def expect(self, releases: dict[str, Release]) -> None:
        for service in self.services:
            service.release = releases[service.name]
            service.state = State.RUNNING
            service.other_versions = set()
            service.other_configs = {service.file.config}

    def expect_claims(self, result: Result) -> None:
        for service in self.services:
            unchanged = rf"Service unchanged: {service.full_name}$|{self.name}-{service.name}-1 +Running"
            if re.search(unchanged, result.output, re.MULTILINE) and service.state is State.RUNNING:
                service.keeps_process = True

    def expect_rollback(self, target: int, result: Result) -> None:
        self.expect(self.deploys[target])
        # After a `down`, the earlier configuration files are gone.
        sent = self.sent if "keeps today's value" in result.output else self.sent_by_deploy[target]
        for service in self.services:
            self.doubt_pull(service)
            if f"{service.full_name} gets that deploy's copy" in result.output:
                service.other_configs = {sent[service.name]}
            elif "keeps today's value" in result.output:
                service.other_configs.add(sent[service.name])
            elif sent[service.name] != self.sent[service.name]:
                service.other_configs = set()
        self.sent = sent

    def note_files_sent(self) -> None:
        self.sent = {service.name: service.file.config for service in self.services}

    def forget_history(self) -> None:
        self.deploys.clear()
        self.checkpoints.clear()
        self.sent_by_deploy.clear()
        self.current = None
        self.previous = None

    def note_deploy(self, undoes_failure: bool = False) -> None:
        """Judges a deploy that has worked, and remembers it for rollbacks."""
        self.site.judge()
        numbers = [int(deploy["number"]) for deploy in self.history()]
        if numbers[0] != self.current:
            # A second rollback undoes the first, but never returns to a deploy that has failed.
            self.previous = None if undoes_failure else self.current
            self.current = numbers[0]
        self.deploys.setdefault(numbers[0], self.releases())
        self.sent_by_deploy.setdefault(numbers[0], self.sent)
        self.checkpoints = {number: copy for number, copy in self.checkpoints.items() if number in numbers}

    # Files and images

    def edit(self, service: Service, change: str, number: int) -> None:
        if change == "variable":
            service.file = replace(service.file, variable=f"v{number}")
        elif change == "config":
            service.file = replace(service.file, config=f"c{number}")
        elif change == "library":
            self.site.add_film()
            service.file = replace(service.file, has_library=True)
        elif change == BROKEN:
            service.file = replace(service.file, variable=BROKEN)
        else:
            service.file = replace(service.file, mounts=service.file.mounts | {change})
        self.write_files()

    def pull(self) -> None:
        self.compose("pull")
        for service in self.services:
            service.pulled = service.tag
            service.candidates = set()
            service.may_lack_image = False

    def versions_of_next_up(self, service: Service) -> list[int]:
        if service.may_lack_image and service.images[-1].quality == "wrecks":
            # Nothing could protect the rows from a first start of that image, so its maker withdraws it.
            service.publish("good", self.site.hosts)
        first = service.release.version if service.pulled is None else service.pulled
        return [first, *service.candidates, *([service.tag] if service.may_lack_image else [])]

    def up(self, *options: str) -> None:
        versions = {service.name: self.versions_of_next_up(service) for service in self.services}
        outcomes = [[each.can_start(Release(v, each.file)) for v in versions[each.name]] for each in self.services]
        may_fail = not all(map(all, outcomes))
        was_running = self.is_all(State.RUNNING)
        running = [service for service in self.services if service.state is State.RUNNING]
        before = self.releases()
        self.disturb()
        # Without --wait, as in Docker, a new container only has to start.
        command = ("up", "-d", *options, *(["--wait"] if may_fail and not was_running else []))
        with self.site.snapshot(self.services) as snapshot:
            result = self.site.run("compose", *command, project=self.name) if may_fail else self.compose(*command)
        if result.status == 0 and not all(map(any, outcomes)):
            raise Violation(f"rule 3: 'up' of {self.name} exits with 0, although a service cannot start")
        if "--rehearse" in options:
            self.note_copies(snapshot, result)
        if result.status == 0:
            self.expect({each.name: Release(versions[each.name][0], each.file) for each in self.services})
            for service in self.services:
                service.other_versions = set(versions[service.name])
                service.pulled = None
                service.candidates = set()
                service.may_lack_image = False
            self.expect_claims(result)
            self.note_files_sent()
            return self.note_deploy()
        if "--rehearse" in options:
            for service in running:
                service.keeps_process = True
            if was_running:
                self.note_deploy()
            else:
                self.site.judge()
            return self.correct_files()
        self.require_bad_status()
        may_have_migrated = any(
            each.stores and each.images[version].format > each.images[before[each.name].version].format
            for each in self.services
            for version in versions[each.name]
        )
        if not was_running or may_have_migrated:
            return self.repair()
        commands = self.site.follow(result.error, self.name)
        if not commands:
            raise Violation(f"rule 4: 'up' of {self.name} has failed, and names no way back")
        self.expect(before)
        for service in self.services:
            service.pulled = None
            service.other_configs.add(self.sent[service.name])
        self.note_deploy(undoes_failure=True)
        self.correct_files()

    def correct_files(self) -> None:
        for service in self.services:
            if service.file.variable == BROKEN:
                service.file = replace(service.file, variable=service.release.settings.variable)
        self.write_files()

    def repair(self) -> None:
        """The way forward from a fault of the owner's own: correct files, and good images."""
        self.correct_files()
        self.withdraw_bad_images()
        self.pull()
        self.up()

    def withdraw_bad_images(self) -> None:
        for service in self.services:
            if service.images[-1].is_bad:
                service.publish("good", self.site.hosts)

    def require_bad_status(self) -> None:
        def faults() -> list[str]:
            silent = [each.full_name for each in self.services if not ask(self.site.entrances[0], each.name)]
            critical = [each for each in self.site.conditions() if each["severity"].endswith("CRITICAL")]
            # One is enough, since a service that only waits for a failing one has no condition of its own.
            if not silent or any(each.get("subject", {}).get("name") in silent for each in critical):
                return []
            return [f"rule 3: status has no critical condition for {' or '.join(silent)}, which does not answer"]

        self.site.await_none(faults, RECOVERY_TIME)

    # Updates and rollbacks

    def outdated(self) -> None:
        result = self.site.run("stack", "outdated", self.name)
        if result.status:
            raise Violation(f"rule 3: 'stack outdated' of {self.name} exits with {result.status}")
        # Warren may ask whether an image came from its registry. It must not make a wrong claim about it meanwhile.
        advice = " ".join(word for command in advised_commands(result.output) for word in command)
        self.require_image_states(unconfirmed=[each.name for each in self.services if each.image in advice])
        if self.site.follow(result.output):
            self.require_image_states(unconfirmed=[])

    def require_image_states(self, unconfirmed: list[str]) -> None:
        states = {each["service"]: each["state"] for each in self.site.hosts.query("stack", "outdated", self.name)}
        for service in self.services:
            true = "IMAGE_STATE_CURRENT" if service.release.version == service.tag else "IMAGE_STATE_OUTDATED"
            said = states[service.full_name]
            if said != true and not (said == "IMAGE_STATE_UNTRACKED" and service.name in unconfirmed):
                raise Violation(f"rule 3: 'stack outdated' says {said} of {service.name}, not {true}")

    def update(self, *options: str) -> None:
        before = self.releases()
        running = [service for service in self.services if service.state is State.RUNNING]
        wanted = before | {each.name: Release(each.tag, each.release.settings) for each in running}
        is_good = all(service.can_start(wanted[service.name]) for service in running)
        is_rehearsed = "--no-rehearsal" not in options
        if is_good or not is_rehearsed:
            self.disturb()
        with self.site.snapshot(self.services) as snapshot:
            result = (self.site.must if is_good else self.site.run)("stack", "update", self.name, *options)
        self.note_copies(snapshot, result)
        if result.status == 0 and not is_good:
            raise Violation(f"rule 3: the update of {self.name} exits with 0, although a new image cannot start")
        if is_good and wanted != before and any(service.stores for service in running):
            self.require_way_back(result)
        for service in running:
            if "nothing was changed" in result.output:
                service.keeps_process = True
            if is_good:
                service.release = wanted[service.name]
            if service.pulled is not None and is_good:
                service.pulled = None
            elif service.pulled is not None and not is_rehearsed:
                self.doubt_pull(service)
        if not is_good and not is_rehearsed:
            first_row = self.site.next_row
            left = int(self.history()[0]["number"])
            for command in self.site.follow(result.error):
                # That has used one copy up, and has made another of the wrecked data.
                for deploy in (left, *(int(word) for word in command if word.isdigit())):
                    self.checkpoints.pop(deploy, None)
                self.site.return_to(snapshot, first_row)
        self.note_deploy(undoes_failure=not is_good and not is_rehearsed)

    def doubt_pull(self, service: Service) -> None:
        """The manual leaves open whether a pulled image that was never deployed outlasts a rollback."""
        if service.pulled is not None:
            service.candidates.add(service.pulled)
            service.pulled = None

    def note_copies(self, snapshot: Snapshot, result: Result) -> None:
        if self.backups:
            self.backups.append(snapshot)
        if deploy := advised_deploy(result.output):
            self.checkpoints[deploy] = snapshot

    def require_way_back(self, result: Result) -> int:
        """Returns the deploy whose data the command has kept. Without one, seeds would never roll data back."""
        if deploy := advised_deploy(result.output):
            return deploy
        raise Violation(f"rule 4: the output names no rollback to the earlier data of {self.name}")

    def rollback(self) -> None:
        target = self.previous
        if target is None:
            if not self.site.run("stack", "rollback", self.name).status:
                raise Violation(f"rule 3: the rollback of {self.name} exits with 0, but has no deploy to return to")
            return
        before = self.releases()
        self.disturb()
        result = self.site.run("stack", "rollback", self.name)
        releases = self.deploys[target]
        is_too_old = not all(service.can_start(releases[service.name]) for service in self.services)
        if is_too_old != bool(result.status):
            raise Violation(f"rule 3: the rollback of {self.name} exits with {result.status}")
        if is_too_old and not self.site.follow(result.error):
            raise Violation(f"rule 4: the rollback of {self.name} has failed, and names no way out")
        if is_too_old:
            self.expect(before)
            for service in self.services:
                self.doubt_pull(service)
                service.other_configs.add(self.sent[service.name])
        else:
            self.expect_rollback(target, result)
        self.note_deploy(undoes_failure=is_too_old)

    def rollback_with_data(self) -> None:
        if not self.checkpoints:
            raise Failure(f"'rollback {self.name} --with-data' needs an update before it that has kept the data")
        target = max(self.checkpoints, key=lambda deploy: self.checkpoints[deploy].began)
        first_row = self.site.next_row
        self.disturb()
        with self.site.snapshot(self.services) as replaced:
            result = self.site.must("stack", "rollback", self.name, "--to", str(target), "--with-data", "--yes")
        used = self.checkpoints.pop(target)
        for service in self.services:
            copied = used.data[service.name].keys()
            for store in service.stores_of(self.deploys[target][service.name]) - copied:
                if not re.search(rf"{STORE_NAMES[store].format(service.name)} has no copy", result.output):
                    raise Violation(f"rule 3: the rollback does not say that {service.name} keeps its {store} mount")
            # The copy for undoing this rollback holds exactly the data that it replaces.
            before = service.data | replaced.data[service.name]
            replaced.data[service.name] = {store: before[store].copy() for store in copied}
        self.site.return_to(used, first_row)
        self.checkpoints[self.require_way_back(result)] = replaced
        self.expect_rollback(target, result)
        self.note_deploy()

    # Stopping and starting

    def control(self, verb: str, services: list[Service]) -> None:
        for service in services:
            service.keeps_process = service.keeps_process if verb == "start" else None
        result = self.compose(verb, *([service.name for service in services] if services != self.services else []))
        if "read-only files of" in result.output:
            self.note_files_sent()
        for service in services:
            if verb == "restart":
                service.expect_restart(service.file.config)
            service.state = State.STOPPED if verb == "stop" else State.RUNNING
        if verb == "restart":
            self.note_deploy()

    def down(self, *arguments: str) -> None:
        """The arguments are -v, or names of services."""
        services = [service for service in self.services if service.name in arguments] or self.services
        for service in services:
            service.keeps_process = None
        self.compose("down", *arguments)
        for service in services:
            service.state = State.DOWN
            service.is_remembered = "-v" not in arguments
        if "-v" not in arguments:
            return
        self.forget_history()
        self.site.reload_proxy()
        for service in services:
            service.may_lack_image = len(self.site.names) > 1 or bool(self.site.full_hosts())
            service.data = {store: rows for store, rows in service.data.items() if store not in VOLUMES}

    def move(self, number: int) -> None:
        """Copies the project to another directory, starts it there, and deletes the old one."""
        self.down()
        old, new = self.site.directory(self.name), f"/srv/copy{number}/{self.name}"
        self.site.shell(f"on h1 mkdir /srv/copy{number}; on h1 cp -a {old} {new}")
        self.site.directories[self.name] = new
        refusal = self.site.run("compose", "up", "-d", project=self.name)
        choices = [word for choice in re.findall(r"(--use-local) ([^\s;]+)", refusal.error) for word in choice]
        if not choices:
            raise Violation(f"rule 2: 'up' in a copy of {self.name} does not let the owner choose its data")
        self.compose("up", "-d", *choices)
        self.site.shell(f"on h1 rm -r {old}")
        self.expect(self.releases())
        self.note_files_sent()
        self.note_deploy()

    # Backups

    def back_up(self) -> None:
        with self.site.snapshot(self.services) as snapshot:
            self.site.must("backup", "run", "--stack", self.name)
        self.backups = [snapshot]

    def can_restore(self) -> bool:
        """An owner does not give an image the data of a newer one, and has backups of all that it mounts now."""
        return bool(self.backups) and all(
            service.stores & SAVED == backup.data[service.name].keys() & SAVED
            and service.can_start(service.release, backup.data[service.name])
            for backup in self.backups
            for service in self.services
        )

    def restore(self) -> None:
        first_row = self.site.next_row
        self.disturb()
        result = self.site.must("backup", "restore", "--stack", self.name, "--yes")
        times = [datetime.fromisoformat(text).timestamp() for text in re.findall(r"as of (\S+Z)", result.output)]
        found = [each for each in self.backups if times and each.began - 1 <= min(times) and max(times) <= each.ended]
        if not found:
            raise Violation(f"rule 3: the restore of {self.name} has not taken the backup that was saved last")
        self.site.return_to(found[-1], first_row, SAVED)

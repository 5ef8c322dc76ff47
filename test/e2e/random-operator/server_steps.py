"""The owner's steps on whole servers, and what happens to servers by itself."""

import os
import re
import time
from dataclasses import dataclass

from advice import advised_commands
from applications import Service, request
from expectations import Release, State
from hosts import Failure
from judge import Violation
from project_steps import VOLUMES, Project
from servers import RECOVERY_TIME, Servers, Snapshot

# Longer than a node may be silent before it counts as lost.
OUTAGE_SECONDS = 16
# A node reports a low disk at once, and what fills it after its next check and a measurement.
MEASURING_SECONDS = 30


@dataclass
class Switch:
    """What Docker ran and held when it was taken over."""

    releases: dict[str, Release]
    data: Snapshot


class ServerSteps:
    def __init__(self, site: Servers, projects: list[Project]) -> None:
        self.site = site
        self.projects = projects
        self.binary = os.environ["WARREN"]
        self.switch: Switch | None = None
        self.is_on_docker = False
        self.drained: str | None = None
        # The projects that have filled a disk since the owner last made room.
        self.leaking: set[str] = set()

    @property
    def services(self) -> list[Service]:
        return list(self.site.services.values())

    def disturb(self) -> None:
        for project in self.projects:
            project.disturb()

    # Arriving

    def set_up(self, count: int, managers: int, has_docker: bool, is_previous_release: bool) -> None:
        site = self.site
        site.names = [f"h{number + 1}" for number in range(count)]
        site.managers = site.names[:managers]
        if is_previous_release:
            os.environ["WARREN"] = site.shell("previous_binary").splitlines()[-1]
        site.shell("; ".join(f"prepare_server {host}" for host in site.names))
        if has_docker:
            os.environ["PATH"] = f"{site.hosts.machine('h1')}/bin:{os.environ['PATH']}"
            site.shell("install_docker h1")
        site.shell("start_daemon h1 cluster init --node-id h1; daemon_serves h1")
        for host in site.names[1:]:
            role = "manager" if host in site.managers else "worker"
            join = "manager join --leader" if role == "manager" else "worker start --manager"
            token = f'--token "$(api cluster join-token {role} -q)"'
            site.shell(f"start_daemon {host} {join} h1:8080 --node-id {host} {token}; daemon_serves {host}")
        site.shell(f"eventually 60 ready_nodes_are h1 {count}; eventually 60 voters_are h1 {managers}")
        self.is_on_docker = has_docker
        site.entrances = ["h1"] if has_docker else site.names

    def install(self) -> None:
        for project in self.projects:
            for service in project.services:
                service.publish("good", self.site.hosts)
            project.write_files()
        if self.is_on_docker:
            self.docker("network", "create", "edge")
            return self.docker_up()
        self.site.must("docker", "network", "create", "edge")
        self.site.reload_proxy()
        for project in self.projects:
            project.up()

    def upgrade(self) -> None:
        os.environ["WARREN"] = self.binary
        for host in reversed(self.site.names):
            with self.site.traffic():
                self.site.shell(f"ends TERM {host}; start_daemon {host}; daemon_serves {host}")
            self.await_nodes()
        if self.switch:
            self.site.follow(self.site.run("stack", "outdated").output)

    def await_nodes(self) -> None:
        self.site.shell(f"eventually 90 ready_nodes_are h1 {len(self.site.names)}")

    # Docker

    def docker(self, *arguments: str, project: str = "") -> None:
        self.site.must(*arguments, project=project, program="docker")

    def docker_up(self) -> None:
        self.disturb()
        for project in self.projects:
            releases = {each.name: Release(each.release.version, each.file) for each in project.services}
            # A path that was added under Warren may have the data of a newer image.
            if not all(service.can_start(releases[service.name]) for service in project.services):
                project.withdraw_bad_images()
                self.docker("compose", "pull", project=project.name)
                releases = {each.name: Release(each.tag, each.file) for each in project.services}
            self.docker("compose", "up", "-d", project=project.name)
            project.expect(releases)

    def takeover(self) -> None:
        if any(service.file != service.release.settings for service in self.services):
            self.docker_up()
            self.site.judge()
        self.disturb()
        with self.site.snapshot(self.services) as data:
            self.site.must("takeover", "--all")
        self.is_on_docker = False
        self.site.reload_proxy()
        self.site.entrances = self.site.names
        self.switch = Switch({service.name: service.release for service in self.services}, data)
        for project in self.projects:
            project.note_files_sent()
            project.note_deploy()

    def undo(self, preferred_side: str) -> None:
        """Where Warren asks, the owner keeps the preferred side, unless Docker's images could not read its data."""
        if not self.switch:
            raise Failure("'undo' needs a takeover before it")
        releases = dict(self.switch.releases)
        first_row = self.site.next_row
        self.disturb()
        result = self.site.run("takeover", "--undo", "shop")
        is_deleted = "no longer has volume" in result.error
        if not is_deleted:
            self.require_warnings(result.output, releases)
        if "--keep" in result.error:
            is_readable = all(service.can_start(releases[service.name]) for service in self.services)
            side = preferred_side if is_readable and not is_deleted else "docker"
            if "today's images" in result.error and not (is_readable and side == "docker"):
                side = "warren"
                releases = self.recreate_in_docker(result.error)
            self.site.must("takeover", "--undo", "shop", "--keep", side)
            if side == "docker":
                self.site.return_to(self.switch.data, first_row, VOLUMES)
        elif result.status:
            self.site.follow(result.error)
            self.site.must("takeover", "--undo", "shop")
        self.is_on_docker = True
        self.site.reloads = None
        self.site.entrances = ["h1"]
        self.switch = None
        for project in self.projects:
            project.expect(releases)
            project.forget_history()
            project.backups.clear()
        for service in self.services:
            service.pulled = None
            service.candidates = set()
            service.may_lack_image = False
            if "volume" not in service.stores and "volume" in service.file.mounts:
                # Warren has said that Docker's container does not get a volume that was added after the switch.
                service.data.pop("volume", None)

    def require_warnings(self, output: str, releases: dict[str, Release]) -> None:
        """The owner can only choose well if the undo names the data that Docker would not get, or could not read."""
        for service in self.services:
            name = service.full_name
            release = releases[service.name]
            if not service.can_start(release) and not re.search(f"{name} has (run another image|been deleted)", output):
                raise Violation(f"rule 2: the undo does not say that Docker's {service.name} may not read its data")
            has_new_volume = service.state is not State.DOWN and "volume" in service.stores - service.stores_of(release)
            if has_new_volume and f"{name}-rows" not in output:
                raise Violation(f"rule 2: the undo does not say that the volume of {service.name} stays in Warren")

    def recreate_in_docker(self, advice: str) -> dict[str, Release]:
        """Returns what Docker's containers are then."""
        commands = re.findall(r"'(\S*docker[^']*)'", advice.partition("today's images")[2].partition(";")[0])
        for project in self.projects:
            project.withdraw_bad_images()
            for program, *arguments in map(str.split, commands):
                self.site.must(*arguments, project=project.name, program=program)
        return {service.name: Release(service.tag, service.file) for service in self.services}

    # Faults

    def crash(self, host: str) -> None:
        with self.site.traffic():
            self.site.shell(f"ends KILL {host}; start_daemon {host}; daemon_serves {host}")
        self.await_nodes()

    def reboot(self, host: str) -> None:
        self.restart_hosts([host], "shut_down")
        self.site.judge(RECOVERY_TIME)

    def power_cut(self, hosts: list[str]) -> None:
        # Rows that reached a new anonymous volume meanwhile would go when the old one returns.
        self.site.has_clients = False
        self.restart_hosts(hosts, "fleet_power_off")
        # The manual lets a service with only an anonymous volume start elsewhere, and `status` names the way back.
        movable = {each.full_name for each in self.services if each.stores == {"image"} and len(self.site.names) > 1}

        def faults() -> list[str]:
            for condition in self.site.conditions() if movable else []:
                if condition["kind"] == "data-left-behind" and condition["subject"]["name"] in movable:
                    movable.remove(condition["subject"]["name"])
                    self.site.follow(condition["nextStep"])
            return self.site.faults()

        self.site.await_none(faults, RECOVERY_TIME)
        self.site.has_clients = True

    def restart_hosts(self, hosts: list[str], how: str) -> None:
        self.disturb()
        if self.site.full_hosts():
            for service in self.services:
                service.may_wait = True
        others = [host for host in self.site.names if host not in hosts]
        self.site.entrances = others + hosts
        with self.site.traffic():
            self.site.shell("; ".join(f"{how} {host}" for host in hosts))
            if others and not set(hosts) >= set(self.site.managers):
                time.sleep(OUTAGE_SECONDS)
            self.site.shell("; ".join(f"{verb} {host}" for verb in ("power_on", "daemon_serves") for host in hosts))
        self.site.entrances = self.site.names
        self.await_nodes()

    def fill(self, service: Service) -> None:
        request(self.site.entrances[0], service.name, "leak")
        self.leaking.add(service.project)
        self.site.await_none(lambda: [] if self.site.full_hosts() else ["the disk does not fill"], RECOVERY_TIME)
        self.site.await_none(lambda: [] if self.disk_advice() else ["rule 3: status hides a full disk"], RECOVERY_TIME)
        # Warren empties the trash and removes unused images to make room.
        for project in self.projects:
            project.checkpoints.clear()
        self.forget_unused_images()

    def disk_advice(self) -> str:
        conditions = self.site.conditions()
        return next((each["nextStep"] for each in conditions if each["kind"] == "disk-low"), "")

    def lacks_disk_advice(self) -> list[str]:
        advice = self.disk_advice()
        return [] if advised_commands(advice) else [f"rule 4: status names no command for the full disk: {advice}"]

    def make_room(self) -> None:
        for service in self.services:
            if service.project in self.leaking or service.may_wait:
                service.keeps_process = None
        self.leaking.clear()
        while self.site.full_hosts():
            self.site.await_none(self.lacks_disk_advice, MEASURING_SECONDS)
            for command in self.site.follow(self.disk_advice()):
                if command[:2] == ["service", "start"]:
                    self.site.services[command[2].split("_")[1]].state = State.RUNNING
            self.site.await_none(lambda: [f"rule 4: {host} stays full" for host in self.site.full_hosts()], 30)
        for service in self.services:
            service.may_wait = False
        self.site.judge(RECOVERY_TIME)

    # Housekeeping

    def prune(self, *command: str) -> None:
        self.site.must(*command)
        self.forget_unused_images()
        for service in self.services:
            if service.state is State.DOWN and "--volumes" in command:
                service.data.pop("image", None)

    def forget_unused_images(self) -> None:
        for service in self.services:
            service.may_lack_image |= service.state is State.DOWN and not service.is_remembered

    def drain(self, host: str, *options: str) -> None:
        self.disturb()
        self.site.must("node", "drain", host, *options, "--force")
        self.drained = host

    def activate(self) -> None:
        if not self.drained:
            raise Failure("'activate' needs a drain before it")
        self.site.must("node", "activate", self.drained)
        self.drained = None

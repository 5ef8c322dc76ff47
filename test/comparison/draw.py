"""Draws a small project and a sequence of steps from a seed, as a case for compare.py.

It avoids the differences that docs/reference/compose.md lists under "Coming from Compose". Each rule below names its
row. The rules hold for any subset of the steps, so that a failure can be shrunk.
"""

import json
import random
from collections.abc import Callable
from dataclasses import dataclass
from typing import Any

from scenes import Scenes

Service = dict[str, Any]
PORTS = 5
WITNESS = "-e PROJECT --network $PROJECT-net"


@dataclass
class Script:
    services: dict[str, Service]
    steps: list[str]

    def case(self, title: str, first_port: int) -> str:
        """The ports are numbered from `first_port`, so that several scripts can run at once."""
        ports = range(first_port, first_port + PORTS)
        common = {"networks": {"default": {"name": "${PROJECT}-net", "external": True}}, "volumes": {"data": {}}}
        smaller = {key: service for key, service in self.services.items() if key != "extra"}
        files = {
            "compose.yaml": compose_file(self.services, common),
            "smaller.yaml": compose_file(smaller, common),
            ".env": "V=0\n",
            "ports": " ".join(map(str, ports)) + "\n",
        }
        steps = [
            "docker network create $PROJECT-net >&2",
            *(line for step in self.steps for line in (step, "observe")),
            "compose down -v --remove-orphans >&2; docker ps -aqf name=^$PROJECT- | xargs -r ${DOCKER[@]} rm -f >&2;"
            " docker network rm $PROJECT-net >&2; true",
        ]
        text = "".join(f"-- {name} --\n{content}" for name, content in files.items())
        text += "-- session --\n" + "".join(f"$ {step}\n" for step in steps)
        for index, port in enumerate(ports):
            text = text.replace(f"PORT{index}", str(port))
        return f"{title}\n{text}"


def compose_file(services: dict[str, Service], common: Service) -> str:
    lines = [f"  {key}: {json.dumps(service)}" for key, service in services.items()]
    return "\n".join(["services:", *lines, *(f"{key}: {json.dumps(value)}" for key, value in common.items())]) + "\n"


class Drawing:
    def __init__(self, seed: int) -> None:
        self.random = random.Random(seed)
        # "after `down`, an anonymous volume starts empty": a project that has one always removes with -v, and the
        # service that is scaled has none.
        self.has_anonymous_volume = self.chance(0.3)
        # "the containers of `compose run` outlive `down` and `rm`": a script has either such containers or removals.
        self.has_detached_runs = self.chance(0.25)
        # "`create` leaves a changed service stopped": in a script that creates, an edit is applied to every service.
        self.has_create = self.chance(0.3)
        self.foreground_policy = self.one_of("", "", "--rm", "--restart always")
        self.services = {"db": self.service("db", 0), "app": self.service("app", 1)}
        is_checked = self.chance(0.5)
        if is_checked:
            self.services["db"]["healthcheck"] = {"test": "wget -qO- 127.0.0.1", "interval": "1s"}
        # "`service_healthy` fails for a dependency without a health check"
        condition = "service_healthy" if is_checked and self.chance(0.7) else "service_started"
        if self.chance(0.8):
            self.services["app"]["depends_on"] = {"db": {"condition": condition, "restart": self.chance(0.4)}}
        if self.chance(0.3):
            self.services["job"] = {"image": "box:1", "command": "true", "restart": "no"}
            self.services["app"].setdefault("depends_on", {})["job"] = {"condition": "service_completed_successfully"}
        if self.chance(0.5):
            self.services["extra"] = self.service("extra", None)
        # "`start` fails if an awaited dependency was removed"
        is_awaiting = condition == "service_healthy" or "job" in self.services
        self.has_start = self.has_detached_runs or not is_awaiting

    def chance(self, probability: float) -> bool:
        return self.random.random() < probability

    def one_of(self, *choices: str) -> str:
        return self.random.choice(choices)

    def service(self, key: str, port: int | None) -> Service:
        service: Service = {
            "image": "box:1",
            "command": "witness",
            "environment": {"PROJECT": "$PROJECT", "WHO": key, "V": f"${{V_{key}:-0}}"},
            # "without `restart`, a container that fails stays down"
            "restart": self.one_of("no", "no", "always", "unless-stopped", "on-failure"),
        }
        if port is not None and self.chance(0.7):
            service["ports"] = [self.one_of(f"PORT{port}:80", f"127.0.0.1:PORT{port}:80")]
        volumes = ["data:/named"] if key == "db" and self.chance(0.6) else []
        volumes += ["/anonymous"] if self.has_anonymous_volume and key != "extra" else []
        return service | ({"volumes": volumes} if volumes else {})

    def key(self) -> str:
        return self.one_of(*(key for key in self.services if key != "job"))

    def some(self) -> str:
        return self.one_of("", self.key())

    def removal(self) -> str:
        return "-v" if self.has_anonymous_volume else self.one_of("", "-v")

    def up(self) -> str:
        flag = self.one_of("", "", "", "--force-recreate", "--no-deps", "--no-recreate", "--wait", "-V")
        return f"compose up -d {flag} {self.one_of('', '', '--remove-orphans')} {self.some()}"

    def attached_up(self) -> str:
        key = self.one_of("", "app", "db")
        return f"interrupt '{key or 'db app'}' up {key}"

    def control(self) -> str:
        # "after `kill --signal`, a container that exits is not restarted": only SIGKILL is sent this way.
        verbs = ["stop", "restart", "kill"] + ["start", "start"] * self.has_start + ["create"] * self.has_create
        command = f"compose {self.one_of(*verbs)} {self.some()}"
        # "`restart` fails if the project has no container"
        return f'{command} || [ -z "$(compose ps -aq)" ]' if command.split() == ["compose", "restart"] else command

    def remove(self) -> str:
        return f"compose {self.one_of('down', 'rm -f', 'rm -fs')} {self.removal()} {self.some()} >&2"

    def scale(self) -> str:
        # In Warren, `scale` deploys nothing.
        return f"compose up -d extra && compose scale extra={self.random.randrange(4)}"

    def edit(self) -> str:
        if self.chance(0.15) and not self.has_detached_runs:
            return "cp smaller.yaml compose.yaml"
        applied = "" if self.has_create else self.some()
        return f"echo V_{self.key()}={self.random.randrange(1, 100)} >>.env && compose up -d {applied}"

    def exit(self) -> str:
        return f"signal {self.one_of(self.key(), self.key(), 'solo', 'front', 'once')} {self.one_of('USR1', 'TERM')}"

    def one_off(self) -> str:
        if self.has_detached_runs:
            return f"compose run -d --rm --name $PROJECT-once -e WHO=once {self.key()} >&2"
        return f"compose {self.one_of('run --rm', 'run --rm --no-deps', 'exec')} -T -e V {self.key()} sh -c 'echo $V'"

    def container_control(self) -> str:
        # "`docker stop` and the like act on one replica": these services are never scaled.
        name = self.one_of("db-1", "app-1", "solo", "solo", "front")
        verbs = ["stop", "start", "start", "kill", "stop -s USR1"]
        verbs += [] if (name, self.foreground_policy) == ("front", "--rm") else ["restart"]
        verbs += [] if self.has_detached_runs and name.endswith("-1") else [f"rm -f {self.removal()}", "rm -v"]
        verb = self.one_of(*verbs)
        return f"docker {verb} $PROJECT-{name} >&2"

    def container(self) -> str:
        # "a stopped container's ports are free": a container of its own has a port of its own.
        policy = self.one_of("", "--rm", "--restart always", "--restart on-failure")
        verb, image = self.one_of("run -d", "run -d", "create"), self.one_of(*["box:1"] * 5, "127.0.0.1:5000/missing")
        return f"docker {verb} --name $PROJECT-solo {policy} -e WHO=solo {WITNESS} -p PORT2:80 {image} witness >&2"

    def foreground(self) -> str:
        # "a container that ran in the foreground keeps its files when it is started again"
        flags = f"{self.foreground_policy} -e WHO=front -e FILES=ignored {WITNESS}"
        return f"in_terminal front run --name $PROJECT-front {flags} -p PORT3:80 box:1 witness"

    def borrow(self) -> str:
        return f"docker run --rm -p PORT{self.random.randrange(2)}:80 box:1 true"

    def step(self) -> str:
        kinds: dict[Callable[[], str], int] = {
            self.up: 5,
            self.attached_up: 2,
            self.control: 5,
            self.remove: 0 if self.has_detached_runs else 3,
            self.scale: int("extra" in self.services and not self.has_create),
            self.edit: 3,
            self.exit: 4,
            self.one_off: 2,
            self.container_control: 5,
            self.container: 2,
            self.foreground: 1,
            self.borrow: 1,
            **dict.fromkeys(Scenes(self.random).kinds(), 1),
        }
        return " ".join(self.random.choices(list(kinds), list(kinds.values()))[0]().split())


def draw(seed: int, count: int) -> Script:
    drawing = Drawing(seed)
    return Script(drawing.services, ["compose up -d", *(drawing.step() for _ in range(count - 1))])

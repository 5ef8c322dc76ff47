"""Draws steps that bring a project of their own, for what the project of draw.py cannot show.

Each step prints its own findings, and removes what it has made. A comment in quotes names a row of the differences.
"""

import json
import random
import shlex
from collections.abc import Callable
from typing import Any

Service = dict[str, Any]


def box(**keys: Any) -> Service:
    return {"image": "box:1", "restart": "no"} | keys


def scene(services: dict[str, Service], *commands: str) -> str:
    file = json.dumps({"services": services, "volumes": {"data": {}}})
    return "; ".join([f"scene {shlex.quote(file)}", *commands])


class Scenes:
    def __init__(self, source: random.Random) -> None:
        self.random = source

    def kinds(self) -> list[Callable[[], str]]:
        return [
            self.stopped_run,
            self.long_log,
            self.certbot,
            self.failing_dependency,
            self.without_file,
            self.pre_start,
            self.templates,
            self.socket,
            self.abandoned_exec,
            self.slow_check,
            self.script,
            self.scheduler,
            self.crash_loop,
        ]

    def one_of(self, *choices: str) -> str:
        return self.random.choice(choices)

    def stopped_run(self) -> str:
        """The command needs longer to end than its own stop timeout allows."""
        script = f'trap "sleep 3; echo ended >/f; exit {self.one_of("0", "0", "3")}" TERM USR1; echo begun >/f;'
        script += " sleep 600 & wait"
        removal = self.one_of("", "", "--rm")
        name = "${PROJECT}x-run"
        run = self.one_of(
            f"docker run {removal} --name {name} --stop-timeout 1 box:1", f"compose run {removal} --name {name} app"
        )
        end = self.one_of("stop -t 30", "stop -t 30", "stop -t 30 -s USR1", "stop", "kill", "rm -f")
        commands = [
            f"{run} sh -c {shlex.quote(script)} & eventually docker exec {name} cat /f",
            f"docker {end} {name} >&2",
            "wait $!",
            "echo run $?",
        ]
        if not removal and end != "rm -f":
            commands += [
                f"docker inspect -f '{{{{.State.Status}}}} {{{{.State.ExitCode}}}}' {name}",
                f"docker wait {name}",
                f"docker cp {name}:/f - | tar xO",
                f"docker rm {name} >&2",
            ]
        return scene({"app": box(stop_grace_period="1s")}, *commands)

    def long_log(self) -> str:
        """The container waits for its reader. At an exit, Compose's `up` drops lines, and its `logs -f` may not end."""

        def go_on_at(number: int) -> str:
            return f"rm -f numbers; {{ eventually grep -qx {number} numbers; compose exec app touch /go; }}"

        count = self.random.randrange(20000, 60000)
        pause = "until [ -e /go ]; do sleep 0.2; done"
        if self.random.random() < 0.6:
            options = {"max-size": self.one_of("100k", "400k"), "max-file": self.one_of("1", "2")}
            app = box(command=f"sh -c 'seq {count}; {pause}'", logging={"options": options})
            return scene({"app": app}, f"{go_on_at(count)} & counts 1 {count} compose up --no-log-prefix")
        tail = self.random.choice([15000, 9000])
        return scene(
            {"app": box(command=f"sh -c 'seq 15000; {pause}; seq 15001 {count}; sleep 1'")},
            "compose up -d",
            "eventually shows 15000 compose logs --no-log-prefix --tail 1",
            f"{go_on_at(15000)} & counts {15001 - tail} {count} compose logs --no-log-prefix -f --tail {tail}",
        )

    def certbot(self) -> str:
        ports = [self.one_of("PORT4:80", "127.0.0.1:PORT4:80")]
        run = "compose run --rm --service-ports cert echo renewed"
        return scene(
            {"web": box(ports=ports), "cert": box(ports=ports, profiles=["tools"])},
            self.one_of(run, "true"),
            "compose up -d",
            "compose stop web",
            run,
            f"compose {self.one_of('start', 'up -d')}",
            "eventually get 127.0.0.1:PORT4",
        )

    def failing_dependency(self) -> str:
        crash = box(command="sh -c 'sleep 1; exit 1'")
        sick = box(healthcheck={"test": "false", "interval": "1s", "retries": 1})
        # "a dependency that is unhealthy fails `up` at once": an unhealthy one is never required.
        dependency, condition, required = self.random.choice(
            [
                (crash, "service_completed_successfully", False),
                (crash, "service_completed_successfully", True),
                (crash, "service_healthy", False),
                (crash, "service_healthy", True),
                (sick, "service_healthy", False),
            ]
        )
        app = box(depends_on={"other": {"condition": condition, "required": required}})
        command = self.one_of("up -d", "up -d", "up -d app", "run --rm app echo ran")
        return scene({"other": dependency, "app": app}, f"compose {command}", "echo $?", "compose ps -q app | wc -l")

    def without_file(self) -> str:
        counting = "sh -c 'echo >>/starts; exec serve'"
        depends_on = {"db": {"condition": "service_started", "restart": self.random.random() < 0.7}}
        return scene(
            {"db": box(command=counting), "app": box(command=counting, depends_on=depends_on)},
            "compose up -d --wait",
            self.one_of("without_file restart db", "without_file stop; without_file start app", "without_file stop db"),
            "states",
            "sleep 1",
            "compose exec app wc -l /starts",
        )

    def pre_start(self) -> str:
        def step(word: str, **keys: Any) -> Service:
            # The recorded Compose is from before 5.6, and does not give a step its service's user.
            script = f"echo {word} $$V $$(id -u) >>/data/steps; [ $$V != {word} ]"
            return {"command": ["sh", "-c", script], "user": "root"} | keys

        steps = [step("first"), step("second", image="hourly:1", environment={"V": "${V:-0}"})]
        app = box(user="app", environment={"V": "${V:-0}"}, volumes=["data:/data"], pre_start=steps)
        # "`pre_start` runs again when a stopped service starts": the service is never stopped.
        changes = ["up -d", "up -d --force-recreate", "restart", "up -d --scale app=2"]
        choices = [f"compose {change}" for change in changes] + ["export V=1; compose up -d"]
        failure = f"V={self.one_of('first', 'second')} compose up -d; echo $?"
        return scene(
            {"app": app},
            "compose up -d",
            *self.random.sample(choices, 2),
            self.one_of("true", f"compose up -d; {failure}; compose ps -q | wc -l"),
            "docker run --rm -v ${PROJECT}x_data:/data box:1 cat /data/steps",
        )

    def templates(self) -> str:
        listed = ['{{.Label "list"}}', '{{gt .Names "a"}} {{lt .Names "a"}}', '{{.Label "absent"}}.']
        inspected = [
            "{{lt .State.StartedAt .State.FinishedAt}}",
            "{{if .ID}}has an id{{end}}",
            '{{if index .Config.Labels "absent"}}set{{else}}absent{{end}}',
            "{{.HostConfig.RestartPolicy.Name}} {{.HostConfig.Privileged}}",
            '{{index .Config.Labels "com.docker.compose.project.working_dir"}}',
            '{{index .Config.Labels "com.docker.compose.project.config_files"}}',
        ]
        return scene(
            {"app": box(labels={"list": "a,b"}), "job": box(command="sleep 1")},
            "compose up -d",
            "docker wait ${PROJECT}x-job-1",
            *(f"docker ps -f name=${{PROJECT}}x-app --format '{text}'" for text in self.random.sample(listed, 2)),
            *(
                f"docker inspect -f '{text}' ${{PROJECT}}x-job-1 | sed \"s|$PWD|.|\""
                for text in self.random.sample(inspected, 3)
            ),
            "docker network inspect -f '{{len .Containers}} {{len .IPAM.Config}}' ${PROJECT}x_default",
            "docker run --rm $(docker images -q box:1) echo by id",
        )

    def socket(self) -> str:
        services = {
            "viewer": box(volumes=["/var/run/docker.sock:/var/run/docker.sock"]),
            "app": box(environment={"V": "${V:-0}"}),
            "other": box(command="sleep 600", init=True, network_mode=self.one_of("none", "service:viewer")),
        }
        query = (
            '.[] | select(.Labels["com.docker.compose.project"] == $project)'
            ' | [.Labels["com.docker.compose.service"], .State, (.NetworkSettings.Networks | length),'
            ' (.HostConfig.NetworkMode | test("^container:"), . == "none")]'
        )
        return scene(
            services,
            *(f"V={value} compose up -d" for value in range(self.random.randrange(1, 4))),
            "sleep 2",
            "compose exec viewer docker-get '/containers/json?all=true'"
            f" | jq -c --arg project ${{PROJECT}}x '{query}' | sort",
        )

    def abandoned_exec(self) -> str:
        """The command outlives its client."""
        command = "compose exec -T app sh -c 'touch /begun; sleep 2; seq 300000 | cat; echo done >/done'"
        leaving = self.one_of(
            f"{command} | head -1", f"{{ {command} >/dev/null & }}; eventually compose exec app cat /begun; pkill -P $!"
        )
        wait = "for _ in $(seq 15); do compose exec app cat /done && break; sleep 1; done"
        return scene({"app": box()}, "compose up -d", leaving, wait)

    def slow_check(self) -> str:
        """Process 1 reaps nothing, so an orphan that was killed stays as a zombie."""
        check = {"test": "echo >>/checks; sleep 600 | cat", "interval": "1s", "timeout": "1s", "retries": 100}
        app = box(command="sleep 600", healthcheck=check, cpus=self.one_of("0.05", "1"))
        return scene(
            {"app": app},
            "compose up -d",
            "eventually compose exec app sh -c '[ $(wc -l </checks) -ge 3 ]'",
            "compose exec app ps -o ppid,stat | grep -c '^ *1 Z'",
        )

    def script(self) -> str:
        """It runs once, whether it fails or not, and whatever its `deploy` has."""
        command = f"sh -c 'echo step >>/data/steps; sleep 1; exit {self.one_of('0', '1')}'"
        deploy = self.random.choice([{}, {"deploy": {"replicas": 1}}, {"deploy": {"labels": {"a": "b"}}}])
        return scene(
            {"seed": {"image": "box:1", "command": command, "volumes": ["data:/data"]} | deploy},
            "compose up -d",
            "sleep 6",
            "states",
            "docker run --rm -v ${PROJECT}x_data:/data box:1 cat /data/steps",
        )

    def scheduler(self) -> str:
        """The new container never runs beside the old one."""
        command = ["sh", "-c", "trap 'sleep 1; exit' TERM; sleep 600 & wait", "${PROJECT}-tick-${V:-0}"]
        overlaps = "pgrep -f $PROJECT-tick-1 >&2 && pgrep -f $PROJECT-tick-0 >&2"
        return scene(
            {"cron": {"image": "box:1", "command": command, "restart": self.one_of("always", "unless-stopped")}},
            "compose up -d",
            f"V=1 compose up -d & while kill -0 $! 2>&2; do {overlaps} && echo both; sleep 0.2; done | uniq",
            "states",
        )

    def crash_loop(self) -> str:
        """Five delays add up to 3 s, and would to 31 s if they began at a second."""
        app = box(command="sh -c 'date +%s >>/data/starts; exit 1'", restart="always", volumes=["data:/data"])
        starts = "docker run --rm -v ${PROJECT}x_data:/data box:1 cat /data/starts"
        return scene(
            {"app": app},
            "compose up -d",
            f"starts() {{ {starts} | awk 'NR == 1 {{ first = $1 }} NR == 6 {{ print ($1 - first < 25) }}' | grep .; }}",
            "eventually starts",
        )

"""One seed's repository, checkout and applications, on the machines of lib/followed-fleet.sh."""

import contextlib
import http.client
import json
import os
import shutil
import signal
import subprocess
import tempfile
from pathlib import Path
from typing import IO

from judge import Files, View
from plan import BUILT, ON_WORKER, SHARING, STACKS, Push, Tree

TIME_FACTOR = int(os.environ.get("TEST_TIME_FACTOR", "1"))
FLEET = Path(os.environ["FLEET"])
REPOSITORY = "127.0.0.1:5000/app"
COMPOSE_FILE = """name: {name}
services:
  app:
    {image}
    environment: {{TOKEN: "${{TOKEN}}"}}
    volumes: [./app.conf:/app/app.conf:ro, ./pages:/app/pages:ro, ./conf:/app/conf, ./data:/app/data{shared}]
    ports: ["{port}:80"]
    healthcheck:
      test: [CMD, wget, -qO-, 127.0.0.1]
      start_period: 60s
      start_interval: 200ms
      interval: 60s
    stop_grace_period: 0s
    deploy:
      restart_policy: {{condition: any, delay: 100ms}}
      update_config: {{monitor: 0s}}
      placement: {{constraints: [node.id=={host}]}}
"""


class Failure(Exception):
    """A rule is broken, or a command of the test has failed."""


def host_of(stack: str) -> str:
    return "h2" if stack == ON_WORKER else "h1"


def machine(host: str) -> Path:
    return FLEET / f"{os.environ['FABRIC']}-{host}"


def contents(directory: Path) -> dict[Path, str]:
    """The first word of each file below the directory, after any "NAME=" of an env file."""
    found = {}
    for parent, _, names in os.walk(directory):
        for path in (Path(parent, name) for name in names):
            with contextlib.suppress(FileNotFoundError):
                if path.is_file():
                    found[path] = path.read_text(errors="replace").strip().removeprefix("TOKEN=")
    return found


class Command:
    """A function of the shell library, or any other command, that has been started."""

    def __init__(self, transcript: IO[str], *words: str) -> None:
        self.transcript = transcript
        self.words = words
        # Not a pipe, which a daemon or the child of a killed pass would hold open.
        self.file = tempfile.TemporaryFile("a+", errors="replace")
        script = 'set -e; source "$E2E/lib/use.sh"; use followed-fleet; "$@"'
        self.process = subprocess.Popen(
            ["bash", "-c", script, "bash", *words], stdin=subprocess.DEVNULL, stdout=self.file, stderr=self.file
        )
        self.output = ""

    def wait(self, *statuses: int) -> int:
        """Fails unless the exit status is one of these; without any, it accepts all."""
        try:
            status = self.process.wait(240 * TIME_FACTOR)
        except subprocess.TimeoutExpired:
            self.kill(with_children=True)
            status = None
        self.file.seek(0)
        self.output = self.file.read()
        self.file.close()
        line = " ".join(self.words)[:200]
        print(f"$ {line}\n{self.output}[{status}]", file=self.transcript, flush=True)
        if status is None or (statuses and status not in statuses):
            raise Failure(f"'{line}' {'hangs' if status is None else f'exits with {status}'}:\n{self.output[-1500:]}")
        return status

    def warren(self) -> int | None:
        """The first process of Warren below the shells; None before it starts and after it ends."""
        pending = [self.process.pid]
        for pid in pending:
            with contextlib.suppress(OSError):
                if Path(f"/proc/{pid}/comm").read_text() == "warren\n":
                    return pid
            pending += self._children(pid)
        return None

    def kill(self, with_children: bool) -> None:
        first = self.warren()
        victims = [first] if first else []
        if with_children:
            # Each is stopped first, so that it starts no child that the walk would miss.
            for pid in victims:
                self._signal(pid, signal.SIGSTOP)
                victims += self._children(pid)
        for pid in victims:
            self._signal(pid, signal.SIGKILL)
        # nsenter stops itself when its child stops.
        waiting = [self.process.pid] if self.process.poll() is None else []
        for pid in waiting:
            self._signal(pid, signal.SIGCONT)
            waiting += self._children(pid)

    @staticmethod
    def _signal(pid: int, number: int) -> None:
        with contextlib.suppress(ProcessLookupError):
            os.kill(pid, number)

    @staticmethod
    def _children(pid: int) -> list[int]:
        found = []
        with contextlib.suppress(OSError):
            for thread in os.listdir(f"/proc/{pid}/task"):
                with contextlib.suppress(OSError):
                    found += map(int, Path(f"/proc/{pid}/task/{thread}/children").read_text().split())
        return found


class World:
    def __init__(self, number: int, transcript: IO[str]) -> None:
        """`number` keeps the names and ports of this seed apart from those of the others on the fleet."""
        self.number = number
        self.transcript = transcript
        self.checkout = f"/srv/apps{number}"
        self.checkout_on_disk = machine("h1") / f"disk{self.checkout}"
        self.author = FLEET / f"author{number}"
        self.remote = FLEET / f"remotes/apps{number}.git"
        self.worker_volumes = machine("h2") / "disk/warren/volumes"
        # The worker's copies of the writable directories, by their names.
        self.worker_copies: dict[str, Path] = {}

    def name(self, stack: str) -> str:
        return f"{stack}{self.number}"

    def port(self, stack: str) -> int:
        return 8000 + 3 * self.number + STACKS.index(stack)

    def start(self, *words: str) -> Command:
        return Command(self.transcript, *words)

    def as_owner(self, *words: str, directory: str = "") -> Command:
        return self.start("as_owner", f"{self.checkout}/{directory}", *words)

    def clone(self, tree: Tree) -> None:
        self.author.mkdir()
        self._git("init", "--quiet", "--bare", "--initial-branch=main", str(self.remote))
        self._git("init", "--quiet", "--initial-branch=main")
        # Two commits, so that the first step can be a force-push.
        self.push(Push("Add the stacks", tree))
        self.push(Push("Change nothing", tree))
        self.start("as_owner", "/srv", "git", "clone", "--quiet", f"git://127.0.0.1/{self.remote.name}").wait(0)

    def write_env_file(self, stack: str, token: str) -> None:
        path, owner = self.checkout_on_disk / stack / ".env", self.checkout_on_disk.stat()
        path.write_text(f"TOKEN={token}\n")
        os.chown(path, owner.st_uid, owner.st_gid)

    def push(self, push: Push) -> None:
        if push.drops:
            self._git("reset", "--quiet", "--soft", f"HEAD~{push.drops}")
        for directory in (*STACKS, "shared"):
            shutil.rmtree(self.author / directory, ignore_errors=True)
        for path, text in self._files(push.tree).items():
            (self.author / path).parent.mkdir(parents=True, exist_ok=True)
            (self.author / path).write_text(f"{text}\n")
        for stack in STACKS:
            self._release("v0" if stack == BUILT else push.tree[f"{stack}/image"])
        self._git("add", "--all", "--force")
        self._git("commit", "--quiet", "--allow-empty", "--message", push.subject)
        self._git("push", "--quiet", "--force", str(self.remote), "HEAD:main")

    def _files(self, tree: Tree) -> dict[str, str]:
        files = {path: f"TOKEN={word}" if path.endswith("/.env") else word for path, word in tree.items()}
        ignored = [".env", "*.db"]
        for stack in STACKS:
            version = files.pop(f"{stack}/image")
            if stack == BUILT:
                source = "missing" if version == "bad-build" else "version"
                files[f"{stack}/src/Dockerfile"] = f"FROM {REPOSITORY}:v0\nCOPY {source} /version"
                files[f"{stack}/src/version"] = version
            files[f"{stack}/compose.yaml"] = COMPOSE_FILE.format(
                name=self.name(stack),
                image="build: src" if stack == BUILT else f"image: {REPOSITORY}:{version}",
                shared=", ../shared/common.conf:/app/common.conf:ro" if stack in SHARING else "",
                port=self.port(stack),
                host=host_of(stack),
            )
            # As after `git rm -r --cached data`.
            if f"{stack}/data/rows" not in tree:
                ignored.append(f"/{stack}/data")
        return files | {".gitignore": "\n".join(ignored)}

    def _release(self, tag: str) -> None:
        if not (FLEET / f"registry/docker/registry/v2/repositories/app/_manifests/tags/{tag}").exists():
            script = Path(__file__).with_name("application.sh").read_text()
            archive = f"{os.environ['MACHINE']}/web.tar"
            self.start("release", archive, f"app:{tag}", tag, script).wait(0)

    def _git(self, *arguments: str) -> None:
        identity = ["-c", "user.name=test", "-c", "user.email=test@example.com"]
        environment = os.environ | {"GIT_CONFIG_GLOBAL": "/dev/null"}
        subprocess.run(["git", *identity, *arguments], cwd=self.author, env=environment, check=True)

    def request(self, stack: str, path: str) -> list[str] | None:
        """The lines of the application's answer; None if it gives no whole answer."""
        address = (machine(host_of(stack)) / "address").read_text().strip()
        connection = http.client.HTTPConnection(address, self.port(stack), timeout=3 * TIME_FACTOR)
        try:
            connection.request("GET", f"/cgi-bin/{path}")
            lines = connection.getresponse().read().decode().splitlines()
        except (OSError, http.client.HTTPException):
            return None
        finally:
            connection.close()
        return lines[:-1] if lines[-1:] == ["end"] else None

    def view(self, stack: str) -> View | None:
        lines = self.request(stack, "view")
        if lines is None:
            return None
        view = View({}, {})
        for when, path, content in (line.split(" ", 2) for line in lines):
            (view.loaded if when == "loaded" else view.now)[path] = content
        return view

    def find_worker_copies(self, written: Files) -> None:
        """Recognises them by the files that the application has written, whose contents are unique on the fleet."""
        places = {content: path for path, content in contents(self.worker_volumes).items()}
        self.worker_copies = {path.partition("/")[0]: places[content].parent for path, content in written.items()}

    def files_on_disk(self, stack: str) -> Files:
        top = self.checkout_on_disk / stack
        files = {str(path.relative_to(top)): content for path, content in contents(top).items()}
        if stack != ON_WORKER:
            return files
        return {path: content for path, content in files.items() if path == ".env"} | {
            f"{name}/{path.name}": content
            for name, directory in self.worker_copies.items()
            for path, content in contents(directory).items()
        }

    def copies(self, stack: str) -> set[str]:
        """The contents of the files that --deploy has kept. A worker may keep its own in its trash."""
        found = contents(self.checkout_on_disk / ".git/warren-kept")
        return {*found.values(), *(contents(self.worker_volumes).values() if stack == ON_WORKER else ())}

    def waiting_stacks(self) -> list[str]:
        command = self.start("eval", "api stack list -o json 2>/dev/null")
        command.wait(0)
        names = {row["name"] for row in json.loads(command.output) if row["follow"] != "no timer"}
        return [stack for stack in STACKS if self.name(stack) in names]

#!/usr/bin/env python3
"""Runs one case on Docker Compose or Warren and compares its output with the recorded one. See README.md."""

import argparse
import difflib
import os
import re
import subprocess
import sys
from dataclasses import dataclass, field
from pathlib import Path

HERE = Path(__file__).resolve().parent
GUIDE = HERE.parents[1] / "docs/reference/compose.md"
SESSION = "-- session --\n"
# Far below a deploy's own limit, so a deploy that only gives up waiting does not count as one that failed.
STEP_SECONDS = 150
TIMED_OUT = 124


@dataclass
class Step:
    source: list[str]
    docker: list[str] = field(default_factory=list)
    difference: str = ""
    warren: list[str] = field(default_factory=list)

    @property
    def command(self) -> str:
        return "\n".join(line[2:] for line in self.source)

    def lines(self) -> list[str]:
        declared = [f"differs: {self.difference}"] if self.difference else []
        return self.source + self.docker + declared + [f"warren: {line}" for line in self.warren]


def parse(session: str) -> list[Step]:
    steps: list[Step] = []
    for line in session.splitlines():
        if line.startswith("$ "):
            steps.append(Step([line]))
        elif line.startswith("> "):
            steps[-1].source.append(line)
        elif line.startswith("differs: "):
            steps[-1].difference = line.removeprefix("differs: ")
        elif line.startswith("warren: "):
            steps[-1].warren.append(line.removeprefix("warren: "))
        else:
            steps[-1].docker.append(line)
    return steps


def write_files(text: str, project: Path) -> None:
    parts = re.split(r"^-- (\S+) --\n", text, flags=re.MULTILINE)
    for name, content in zip(parts[1::2], parts[2::2], strict=True):
        (project / name).parent.mkdir(parents=True, exist_ok=True)
        (project / name).write_text(content)
    (project / "out").mkdir()
    (project / "out").chmod(0o777)


def run(command: str, side: str, project: Path, expected: str = "") -> list[str]:
    """Returns the command's standard output and exit status as lines. Its standard error goes to ours."""
    print(f"$ {command}", flush=True)
    script = f'source "$0/shared.sh"; source "$0/{side}.sh"; {command}'
    result = subprocess.run(
        ["timeout", str(STEP_SECONDS), "bash", "-o", "pipefail", "-c", script, HERE / "commands"],
        cwd=project,
        env={**os.environ, "PROJECT": project.name, "EXPECTED": expected},
        stdin=subprocess.DEVNULL,
        stdout=subprocess.PIPE,
        text=True,
    )
    if result.returncode == TIMED_OUT:
        sys.exit("error: the step timed out")
    status = [f"[exit {result.returncode}]"] if result.returncode else []
    return [line.rstrip() for line in result.stdout.splitlines()] + status


def problems(step: Step, side: str, output: list[str]) -> list[str]:
    declared = side == "warren" and step.difference
    expected = step.warren if declared else step.docker
    found = list(difflib.unified_diff(expected, output, "expected", side, lineterm=""))
    if declared and step.warren == step.docker:
        found.append("error: this step declares a difference and has none; remove the declaration")
    if declared and f"\n| {step.difference} |" not in GUIDE.read_text():
        found.append(f"error: no row of {GUIDE.name} begins with '{step.difference}'; add it")
    return found


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("mode", choices=["docker", "warren", "record"])
    parser.add_argument("case", type=Path)
    parser.add_argument("project", type=Path, help="if it exists, the case continues after its step 'reboot'")
    parser.add_argument("--stop", action="store_true", help="after a failure, run only the last step")
    args = parser.parse_args()
    side = "docker" if args.mode == "record" else args.mode
    files, session = args.case.read_text().split(SESSION)
    steps = parse(session)
    first = 0
    if args.project.exists():
        first = [step.command for step in steps].index("reboot") + 1
    else:
        write_files(files, args.project)

    failed = False
    for step in steps[first:]:
        if step.command == "reboot":
            break
        if failed and args.stop and step is not steps[-1]:
            continue
        output = run(step.command, side, args.project, "" if args.mode == "record" else "\n".join(step.docker))
        if args.mode == "record":
            step.docker = output
        elif found := problems(step, side, output):
            print("\n".join(found), flush=True)
            failed = True
    else:
        run("down", side, args.project)
    if args.mode == "record":
        args.case.write_text(files + SESSION + "".join(f"{line}\n" for step in steps for line in step.lines()))
    sys.exit(int(failed))


if __name__ == "__main__":
    main()

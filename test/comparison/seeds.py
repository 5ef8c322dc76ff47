#!/usr/bin/env python3
"""Runs drawn cases on Docker and then on Warren, and shrinks those that differ. seeds.sh starts it; see README.md."""

import argparse
import itertools
import re
import subprocess
import sys
from concurrent.futures import ThreadPoolExecutor
from dataclasses import replace
from pathlib import Path

from draw import PORTS, Script, draw

HERE = Path(__file__).resolve().parent
FIRST_PORT = 20000


class Hosts:
    """The two test hosts. Each run gets a project and ports of its own."""

    def __init__(self, scratch: Path) -> None:
        self.scratch = scratch
        self.numbers = itertools.count()

    def compare(self, script: Script, title: str) -> tuple[Path, str] | None:
        """Returns the recorded case and Warren's log if the two sides differ."""
        number = next(self.numbers)
        case = self.scratch / f"s{number}.txt"
        case.write_text(script.case(title, FIRST_PORT + number * PORTS))
        for side, mode in [("docker", "record"), ("warren", "warren")]:
            command = [self.scratch / f"enter-{side}", HERE / "compare.py", "--stop", mode, case]
            project = self.scratch / side / case.stem
            result = subprocess.run([*command, project], stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)
            case.with_suffix(f".{side}.log").write_text(result.stdout)
            if result.returncode and side == "docker":
                sys.exit(f"error: Docker could not run {case}:\n{result.stdout}")
        return (case, result.stdout) if result.returncode else None


def until_difference(log: str) -> str:
    return re.split(r"^\$ compose down -v --remove-orphans >&2;", log, flags=re.MULTILINE)[0]


def shrink(hosts: Hosts, script: Script, title: str, found: tuple[Path, str]) -> tuple[Path, str]:
    """Drops the steps after the difference, and then ever smaller groups of steps, as long as a difference remains."""
    begun = [line for line in until_difference(found[1]).splitlines() if line.startswith("$ ") and line != "$ observe"]
    steps = script.steps[: len(begun) - 1]
    size = len(steps)
    while size := size // 2:
        for start in reversed(range(0, len(steps) - 1, size)):
            fewer = steps[:start] + steps[min(start + size, len(steps) - 1) :]
            if again := hosts.compare(replace(script, steps=fewer), title):
                steps, found = fewer, again
    return found


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("scratch", type=Path)
    parser.add_argument("seeds", type=int, nargs="+")
    parser.add_argument("--steps", type=int, default=15)
    parser.add_argument("--at-once", type=int, default=4)
    parser.add_argument("--no-shrink", action="store_true")
    args = parser.parse_args()
    hosts = Hosts(args.scratch)

    def agrees(seed: int) -> bool:
        script, title = draw(seed, args.steps), f"Seed {seed} of the seeded comparison."
        found = hosts.compare(script, title)
        if not found:
            print(f"  ok    seed {seed}", flush=True)
            return True
        case, log = found if args.no_shrink else shrink(hosts, script, title, found)
        print(f"  FAIL  seed {seed}; test/comparison/run.sh replays {case}\n{until_difference(log)}", flush=True)
        return False

    with ThreadPoolExecutor(args.at_once) as pool:
        results = list(pool.map(agrees, args.seeds))
    print(f"{results.count(True)} passed, {results.count(False)} failed")
    sys.exit(not all(results))


if __name__ == "__main__":
    main()

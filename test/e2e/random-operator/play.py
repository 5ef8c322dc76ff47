#!/usr/bin/env python3
"""Plays an operator on test machines, and judges the result of each step. docs/testing/random-operator.md has more.

play.py data SEED STEPS    moves, deletes and restores data; the judge reads the disks
play.py owner SEED STEPS   lives with a server; the judge asks the applications
play.py replay SCRIPT      repeats the steps that a failure of `owner` has printed
play.py check SCRIPT       only checks the script's words, and needs no machine
"""

import sys
from pathlib import Path

from data_operator import DataOperator
from hosts import Failure
from judge import Violation
from owner import Owner
from script import parse


def read_script(path: str) -> list[str]:
    try:
        return parse(Path(path).read_text())
    except OSError as error:
        raise Failure(f"cannot read the script {path}: {error.strerror}") from None


def main() -> None:
    try:
        match sys.argv[1:]:
            case ["data", seed, steps]:
                done = DataOperator(int(seed)).play(int(steps))
            case ["owner", seed, steps]:
                done = Owner().play(int(seed), int(steps))
            case ["replay", script]:
                done = Owner().take(read_script(script))
            case ["check", script]:
                read_script(script)
                return
            case _:
                sys.exit(__doc__)
    except (Failure, Violation) as error:
        sys.exit("\n".join([f"error: {error}", *getattr(error, "__notes__", [])]))
    print(", ".join(f"{count} {action}" for action, count in done.most_common()))


if __name__ == "__main__":
    main()

#!/usr/bin/env python3
"""play.py [--short] SEED | play.py FILE: plays a script on a fleet of its own, and shrinks it if it fails."""

import json
import os
import shutil
import subprocess
import sys
import tempfile
from pathlib import Path

from judge import Fault
from menu import draw, draw_short
from script import Script
from shrink import shrink

PLAYER = Path(__file__).with_name("player.py")


def play(script: Script, is_replay: bool = False) -> list[tuple[int, Fault]]:
    """Returns the faults with the numbers of their steps. The directory of a play with faults is kept."""
    # The fleet's namespaces and cgroups are named after the end of this name.
    directory = Path(tempfile.mkdtemp(prefix="play-", dir=os.environ["MACHINE"]))
    (directory / "script.txt").write_text(f"{script}\n")
    shell = 'set -e; source "$E2E/lib/use.sh"; use losses-fleet; with_fleet "$@"'
    with open(directory / "replay.txt" if is_replay else os.devnull, "w") as replay_output:
        subprocess.run(
            ["bash", "-c", shell, "bash", str(script.cluster.hosts), sys.executable, PLAYER, directory],
            env=os.environ | {"MACHINE": str(directory), "WEB_IMAGE": f"{os.environ['MACHINE']}/web.tar"},
            stdout=replay_output if is_replay else None,
            check=True,
        )
    found = [(step, Fault(**fault)) for step, fault in json.loads((directory / "faults.json").read_text())]
    if found:
        print(f"The commands and the logs of {'a replay' if is_replay else 'this play'} are in {directory}")
    else:
        shutil.rmtree(directory, ignore_errors=True)
    return found


def main() -> None:
    match sys.argv[1:]:
        case ["--short", seed]:
            script = draw_short(int(seed))
        case [seed] if seed.isdigit():
            script = draw(int(seed), int(os.environ.get("LOSSES_CUTS", "3")))
        case [file]:
            script = Script.parse(Path(file).read_text())
        case _:
            sys.exit(__doc__)
    print(script, end="\n\n")
    found = play(script)
    if not found:
        return
    step, first = found[0]

    def still_fails(candidate: Script) -> bool:
        return any((fault.service, fault.claim) == (first.service, first.claim) for _, fault in play(candidate, True))

    shortest = shrink(script, step, first.service, still_fails, int(os.environ.get("LOSSES_REPLAYS", "6")))
    print(f"\nFAULT {first.service}: {first.claim}\nTo repeat it, name a file with this in LOSSES_SCRIPT:\n")
    sys.exit(str(shortest))


if __name__ == "__main__":
    main()

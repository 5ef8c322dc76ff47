"""Finds the commands that a message of Warren tells its reader to run. Pure."""

import re
import shlex

# A command is in quotes, or runs to the end of its clause.
COMMAND = re.compile(r"'(warren [^']+)'|(?:^|: |&& )(warren .+?)(?= &&|$)")
# Where Warren offers both sides' data, the owner does not give up the data that Docker serves.
UNWANTED = re.compile(r"'warren [^']+ --ignore-docker'")
LOOKING = {"df", "doctor", "events", "history", "info", "inspect", "list", "logs", "peers", "ps", "snapshots", "status"}


def advised_commands(message: str) -> list[list[str]]:
    """Returns the arguments of the commands that change something. Of several alternatives it takes the first."""
    for clause in re.split(r"; |\n", UNWANTED.sub("", message)):
        commands = [shlex.split(quoted or plain)[1:] for quoted, plain in COMMAND.findall(clause.strip())]
        if changing := [each for each in commands if LOOKING.isdisjoint(each[:2]) and "--help" not in each]:
            return changing
    return []


def advised_deploy(message: str) -> int | None:
    """Returns the deploy of the last `stack rollback --with-data` that the message names."""
    numbers = re.findall(r"--to (\d+) --with-data", message)
    return int(numbers[-1]) if numbers else None

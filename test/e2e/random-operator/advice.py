"""Finds the commands that a message of Warren tells its reader to run. Pure."""

import re
import shlex

# A command is in quotes, or runs to the end of its clause.
COMMAND = re.compile(r"'(warren [^']+)'|(?:^|: |&& )(warren .+?)(?= &&|$)")
LOOKING = {"df", "doctor", "events", "history", "info", "inspect", "list", "logs", "peers", "ps", "snapshots", "status"}


def advised_commands(message: str) -> list[list[str]]:
    """Returns the arguments of the commands that change something. Of several alternatives it takes the first."""
    # The owner has not corrected anything, so another try of the same update could not help.
    message = re.sub(r"resume with '[^']+' or", "", message)
    for clause in re.split(r"; |\n", message):
        commands = [shlex.split(quoted or plain)[1:] for quoted, plain in COMMAND.findall(clause.strip())]
        if changing := [each for each in commands if LOOKING.isdisjoint(each[:2]) and "--help" not in each]:
            return changing
    return []

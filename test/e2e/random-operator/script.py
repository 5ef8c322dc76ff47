"""Checks the words of an owner's script, so that a typing mistake is refused and does not pass as a test. Pure."""

import re

from applications import BROKEN, MOUNTS, PORTS, PROJECTS, QUALITIES
from hosts import Failure

SERVICE = f"({'|'.join(PORTS)})"
MOUNT = "|".join(MOUNTS)
SERVERS = r"servers (?P<count>[1-3]) managers (?P<managers>[1-3])( docker| previous-release)*"
# The commands on a project, each with a pattern of its options.
OPTIONS = {
    "up": "( --rehearse)?",
    "update": "( --no-rehearsal)?",
    "rollback": "( --with-data)?",
    "down": "( -v)?",
    **dict.fromkeys(["stop", "start", "restart", "outdated", "backup", "restore"], ""),
}
COMMAND = f"({'|'.join(verb + options for verb, options in OPTIONS.items())})"
COMMANDS = f"(pull|(pull )?{COMMAND})"


def parse(text: str) -> list[str]:
    """Returns the lines of a script, without comments. Raises a Failure that names the first mistake."""
    lines = [" ".join(line.split()) for line in text.splitlines()]
    lines = [line for line in lines if line and not line.startswith("#")]
    servers = re.fullmatch(SERVERS, lines[0]) if lines else None
    if not servers or int(servers["managers"]) > int(servers["count"]):
        raise Failure("a script has to begin with a line such as 'servers 3 managers 1', with at most 3 servers")
    if "install" not in lines:
        raise Failure("the script has no line 'install'")
    install = lines.index("install")
    _require_matches(lines[1:install], [f"service {SERVICE}( (image|{MOUNT}|health-check))*"], "before")
    described = [line.split()[1] for line in lines[1:install]]
    for name in PORTS:
        if described.count(name) != 1:
            raise Failure(f"the script needs exactly one line 'service {name}' before 'install'")
    _require_matches(lines[install + 1 :], _steps(int(servers["count"]), lines[0].split()), "after")
    return lines


def _steps(servers: int, options: list[str]) -> list[str]:
    """The patterns of the steps that such servers allow."""
    host = f"h[1-{servers}]"
    project = f"({'|'.join(PROJECTS)})"
    return [
        *(["takeover", "undo (warren|docker)"] if "docker" in options else []),
        *(["upgrade"] if "previous-release" in options else []),
        f"edit ({SERVICE} (variable|library|{BROKEN}|{MOUNT})|web config) {COMMANDS}",
        f"publish {SERVICE} ({'|'.join(QUALITIES)})( {COMMANDS})?",
        f"pull {project}( {COMMAND})?",
        *(f"{verb} {project}{pattern}" for verb, pattern in OPTIONS.items()),
        *(f"(stop|start|restart|down) {name}( ({'|'.join(services)}))+" for name, services in PROJECTS.items()),
        f"move {project}",
        "prune (images|system|volumes)",
        f"(crash|reboot) {host}|power-cut( {host})+",
        f"fill {SERVICE}|make-room",
        f"drain {host}( --move-volumes)?|activate",
    ]


def _require_matches(lines: list[str], patterns: list[str], place: str) -> None:
    for line in lines:
        if not any(re.fullmatch(pattern, line) for pattern in patterns):
            raise Failure(
                f"'{line}' is not a valid line {place} 'install' on these servers; see docs/testing/random-operator.md"
            )

#!/usr/bin/env python3
"""container-fields.py record SOCKET: prints what a Docker API says of its containers.
container-fields.py compare DOCKER WARREN: compares each field in Warren's record with the same field in Docker's.
"""

import http.client
import json
import re
import socket
import sys
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import Any

# The differences on purpose, which docs/reference/docker-api.md lists.
EXEMPT = re.compile(
    r"""\.Labels\.(com\.docker\.(swarm|stack)\.|io\.warren|warren\.)
    | \.Names\.1$ | \.Hostname$ | \.IPPrefixLen$ | \.Health\.Log$
    # Docker has the counter of only one version of cgroups, and lists a disk only once it was used.
    | \.memory_stats\.stats\.(total_)?inactive_file$ | \.blkio_stats\.""",
    re.VERBOSE,
)


def close(share: float, margin: float) -> Callable[[Any, Any], bool]:
    return lambda ours, theirs: bool(abs(ours - theirs) <= share * theirs + margin)


def same_form(ours: Any, theirs: Any) -> bool:
    def form(value: Any) -> str:
        text = re.sub(r"(Less than a|About a|\d+) (second|minute)s?", "AGE", str(value))
        text = re.sub(r"\b[0-9a-f]{64}$", "ID", text)
        text = re.sub(r"^2\d{3}-\d\d-\d\dT[\d:.]+Z$", "TIME", text)
        return re.sub(r"^\d+\.\d+\.\d+\.\d+$", "ADDRESS", text)

    return form(ours) == form(theirs)


# Values that differ between two runs of one project. The first pattern that matches a field's path judges it.
JUDGES: list[tuple[str, Callable[[Any, Any], bool]]] = [
    (r"\.(Id|id|ImageID|Status|StartedAt|FinishedAt|read|preread|IPAddress)$|inspect\.(Created|Image)$", same_form),
    (r"\.NetworkID$|\.RestartCount$", lambda ours, theirs: bool(ours) == bool(theirs)),
    (r"list\.Created$", close(0, 3600)),
    (r"\.(total_usage|system_cpu_usage|rx_bytes|tx_bytes)$", lambda ours, theirs: type(ours) is type(theirs)),
    (r"\.memory_stats\.usage$", close(0.2, 4 << 20)),
    # While runc starts a health check, its threads count too.
    (r"healthy-1\.stats\.pids_stats\.current$", lambda ours, theirs: bool(ours and theirs)),
    (r"\.pids_stats\.current$", close(0, 2)),
    (r"\.share_of_machine$", close(0.4, 0.02)),
    (r"", lambda ours, theirs: bool(ours == theirs)),
]


def get(path: str, url: str) -> Any:
    connection = http.client.HTTPConnection("docker")
    connection.sock = socket.socket(socket.AF_UNIX)
    connection.sock.connect(path)
    connection.request("GET", url)
    return json.load(connection.getresponse())


def record(path: str) -> dict[str, Any]:
    containers: dict[str, Any] = {}
    for listed in get(path, "/containers/json?all=1"):
        url = f"/containers/{listed['Id'][:12]}"
        containers[listed["Names"][0]] = {"list": listed, "inspect": get(path, f"{url}/json")}
    for container in containers.values():
        if container["list"]["State"] == "running":
            stats = container["stats"] = get(path, f"/containers/{container['list']['Id']}/stats?stream=0")
            now, before = stats["cpu_stats"], stats["precpu_stats"]
            used = now["cpu_usage"]["total_usage"] - before["cpu_usage"]["total_usage"]
            # Beszel's formula, which does not multiply by the number of cores.
            container["share_of_machine"] = used / (now["system_cpu_usage"] - before["system_cpu_usage"])
    return containers


def fields(value: Any, path: str) -> Iterator[tuple[str, Any]]:
    if isinstance(value, dict | list) and value:
        for key, member in value.items() if isinstance(value, dict) else enumerate(value):
            yield from fields(member, f"{path}.{key}")
    else:
        yield path, value if value not in ({}, []) else None


def differences(docker: dict[str, Any], warren: dict[str, Any]) -> Iterator[str]:
    if sorted(docker) != sorted(warren):
        yield f"Docker has {sorted(docker)}, and Warren has {sorted(warren)}"
    theirs = dict(fields(docker, ""))
    for path, ours in fields(warren, ""):
        if EXEMPT.search(path) or (ours is None and theirs.get(path) is None):
            continue
        judge = next(judge for pattern, judge in JUDGES if re.search(pattern, path))
        if path not in theirs or not judge(ours, theirs[path]):
            yield f"{path}: Docker has {theirs.get(path)!r}, and Warren has {ours!r}"


if __name__ == "__main__":
    if sys.argv[1] == "record":
        print(json.dumps(record(sys.argv[2]), indent=1))
    else:
        found = list(differences(*(json.loads(Path(file).read_text()) for file in sys.argv[2:4])))
        sys.exit("\n".join(found) or None)

#!/usr/bin/env python3
"""compose.py WARREN [CASE...]: how the time to read a Compose file grows with its size. It needs no cluster.

Each case is read at its full size, at half and at a twentieth, by `stack config` and by `stack deploy` up to its first
call. A time is the least CPU time of three runs. Linear growth gives ratios of at most 2 and 20; quadratic growth
approaches 4 and 400.
"""

import json
import resource
import subprocess
import sys
import tempfile
from collections.abc import Callable
from pathlib import Path

Files = dict[str, str]


def compose(services: dict[str, object], **sections: object) -> Files:
    # A refused key stops a deploy after it has read and validated everything.
    refused = {"last": {"image": "box", "uts": "host"}}
    return {"compose.yaml": json.dumps({"services": services | refused, **sections}, indent=1)}


def one(**fields: object) -> Files:
    return compose({"a": {"image": "box", **fields}})


def many(count: int, fields: Callable[[int], dict[str, object]], **sections: object) -> Files:
    return compose({f"s{i}": {"image": "box", **fields(i)} for i in range(count)}, **sections)


def services(count: int) -> Files:
    return many(count, lambda i: {"environment": {"A": "b"}, "ports": [f"{10000 + i}:80"], "labels": ["a=b"]})


def dependencies(count: int) -> Files:
    return many(count, lambda i: {"depends_on": [f"s{i - 1}"], "links": [f"s{i // 2}:peer"]} if i else {})


def volumes(count: int) -> Files:
    return many(count, lambda i: {"volumes": [f"v{i}:/data"]}, volumes={f"v{i}": None for i in range(count)})


def extends(count: int) -> Files:
    base = {"base.yaml": many(count, lambda _: {})["compose.yaml"]}
    return base | many(count, lambda i: {"extends": {"file": "base.yaml", "service": f"s{i}"} if i % 2 else "s1"})


def includes(count: int) -> Files:
    parts = {f"{i}.yaml": json.dumps({"services": {f"s{i}": {"image": "box"}}}) for i in range(count)}
    return parts | compose({}, include=list(parts))


def override(count: int) -> Files:
    return services(count) | {"compose.override.yaml": services(count)["compose.yaml"]}


def env_file(count: int) -> Files:
    return one(env_file="a.env") | {"a.env": "V0=a\n" + "".join(f"V{i + 1}=${{V{i}}} # note\n" for i in range(count))}


def interpolation(count: int) -> Files:
    return one(command="$A ${B:-b} $$ " * count) | {".env": "A=a\n"}


# The full size of each case, and its files.
CASES: dict[str, tuple[int, Callable[[int], Files]]] = {
    "services": (2000, services),
    "dependencies": (2000, dependencies),
    "volumes": (2000, volumes),
    "extends": (2000, extends),
    "includes": (1000, includes),
    "override": (2000, override),
    "environment": (10_000, lambda count: one(environment={f"V{i}": "a" for i in range(count)})),
    "labels": (10_000, lambda count: one(labels=[f"l{i}=a" for i in range(count)])),
    "ports": (10_000, lambda count: one(ports=[f"{10000 + i}:80" for i in range(count)])),
    "mounts": (10_000, lambda count: one(volumes=[f"/srv/{i}:/data/{i}" for i in range(count)])),
    "command": (1_000_000, lambda count: one(command=f"sh -c '{'x' * count}'")),
    "interpolation": (20_000, interpolation),
    "env-file": (20_000, env_file),
    "env-value": (1_000_000, lambda count: one() | {".env": 'A="' + "a\\n\\$\\x" * (count // 7) + '"\n'}),
}
# The larger cases exceed the limits of a service, which are checked after it is read.
EXPECTED_ERRORS = ("no counterpart", "exceed the limit", "too many", "too long")


def seconds(warren: str, verb: str, files: Files) -> float:
    times = []
    with tempfile.TemporaryDirectory() as directory:
        for name, text in files.items():
            Path(directory, name).write_text(text)
        for _ in range(3):
            before = resource.getrusage(resource.RUSAGE_CHILDREN)
            run = subprocess.run([warren, "stack", verb, "p"], cwd=directory, capture_output=True, text=True)
            after = resource.getrusage(resource.RUSAGE_CHILDREN)
            if run.returncode != 0 and (verb == "config" or not any(text in run.stderr for text in EXPECTED_ERRORS)):
                sys.exit(f"error: stack {verb} failed: {run.stderr[:500]}")
            times.append(after.ru_utime + after.ru_stime - before.ru_utime - before.ru_stime)
    return min(times)


def main() -> None:
    warren = str(Path(sys.argv[1]).resolve())
    print(f"{'case':14}{'size':>9}  {'command':8}{'ms':>8}{'to 1/2':>8}{'to 1/20':>9}")
    for name in sys.argv[2:] or CASES:
        size, files = CASES[name]
        for verb in ("config", "deploy"):
            full, half, twentieth = (seconds(warren, verb, files(size // divisor)) for divisor in (1, 2, 20))
            print(f"{name:14}{size:9}  {verb:8}{full * 1000:8.0f}{full / half:8.1f}{full / twentieth:9.1f}", flush=True)


if __name__ == "__main__":
    main()

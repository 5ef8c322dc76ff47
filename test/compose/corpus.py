#!/usr/bin/env python3
"""corpus.py WARREN DIRECTORY: compares `stack deploy --dry-run` with Docker Compose's reading of the same files.

DIRECTORY/expected.json maps each file's path to {"env": ..., "config": ...}, where config is the output of
`docker compose -p p config --format json`, and @ROOT@ stands for DIRECTORY. record.py writes it for the forms.
A manager that runs no tasks must answer on the default socket.

The whole plan is compared. Every key that Warren knows or that the files use must be compared, or be listed in keys.py.
A key counts as compared only if altering its value in a record makes the comparison fail. The forms have every key,
so they are run with any DIRECTORY.
"""

import json
import re
import subprocess
import sys
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass
from pathlib import Path
from typing import Any

import expected
import keys
from expected import Json

FORMS = Path(__file__).resolve().parent / "forms"

# The field in which a form is meant to differ.
DIFFERENT = {
    # As in Swarm, the long form creates a missing directory only with create_host_path.
    "bind-options": "mounts",
}
# The kinds of refusal that docs/reference/compose.md lists. None of the forms is refused.
REASONS = ("has no counterpart in Warren", "does not exist; create it")
# The order of the other lists means nothing.
ORDERED = ("args", "command", "dns", "dnsSearch", "entrypoint", "preStart", "postStart", "preStop", "spread")


@dataclass
class Result:
    name: str
    config: Json
    verdict: str
    details: str
    plan: Json | None = None


def dry_run(warren: str, file: str, env: Json, text: str = "") -> subprocess.CompletedProcess[str]:
    command = [warren, "stack", "deploy", "p", "-c", file, "--dry-run", "-o", "json"]
    env = {"HOME": "/home/user", **env}
    return subprocess.run(command, env=env, input=text, capture_output=True, text=True, check=False)


def canonical(value: Any, name: str = "") -> Any:
    """Leaves out defaults and writes numbers as text, since protobuf's JSON does both for some fields."""
    if isinstance(value, dict):
        fields = {key: canonical(item, key) for key, item in value.items()}
        return fields if name == "labels" else {key: item for key, item in fields.items() if item and item != "0s"}
    if isinstance(value, list):
        items = [canonical(item) for item in value]
        return items if name in ORDERED else sorted(items, key=lambda item: json.dumps(item, sort_keys=True))
    return json.dumps(value) if value and not isinstance(value, str) else value


def collapse_local_paths(container: Json, wanted: Json) -> set[str]:
    """Replaces the mounts and configs that each local path became by one mount, and returns their names."""
    targets = {item["target"] for item in wanted["mounts"] + wanted["configs"] if not item.get("local")}
    names = set()
    local = sorted((mount["target"] for mount in wanted["mounts"] if mount.get("local")), reverse=True)
    for path in local:
        for field, kind in (("mounts", "volume"), ("configs", "config")):
            for item in list(container.get(field, [])):
                if item["target"] not in targets and f"{item['target']}/".startswith(f"{path}/"):
                    container[field].remove(item)
                    names.add(f"{kind} {item.get('source', item.get('name'))}")
                    if item["target"] == path:
                        mount = {"target": path, "local": True, "readOnly": kind == "config" or item.get("readOnly")}
                        container.setdefault("mounts", []).append(mount)
                        targets.add(path)
    return names


def planned(output: Json, wanted: Json) -> Json:
    """Returns Warren's plan in the shape of expected.plan, without what the manager chooses."""
    specs = {service["spec"]["name"]: service["spec"] for service in output["services"]}
    local: set[str] = set()
    for name, spec in specs.items():
        task = spec["task"]
        container = task["container"]
        spec["global"] = "global" in spec
        for policy in ("update", "rollback"):
            spec.setdefault(policy, expected.update_policy({}))
        for file in container.get("secrets", []) + container.get("configs", []):
            del file["secretId"], file["version"]
        for port in task.get("ports", []):
            if port.get("assigned"):
                del port["hostPort"]
            # A port that the manager holds is opened on the task's node only.
            elif re.search(f"port {port['hostPort']}/(tcp|udp) of {name} is taken by Warren", output["stderr"]):
                port["mesh"] = True
        devices = [device.split(":") for device in container.get("devices", [])]
        container["devices"] = [
            ":".join(parts if "=" in parts[0] else parts + [parts[0], "rwm"][len(parts) - 1 :]) for parts in devices
        ]
        if name in wanted["services"]:
            local |= collapse_local_paths(container, wanted["services"][name]["task"]["container"])
    created = [change.removesuffix(" is created") for change in output.get("changes", [])]
    return {
        "services": specs,
        "volumes": {
            volume["name"]: {field: volume.get(field) for field in ("driver", "labels", "options")}
            for volume in output.get("volumes", [])
            if f"volume {volume['name']}" in set(created) - local
        },
        "created": [name for name in created if name not in local],
        "external": re.findall(r"the external (\w+ \S+) does not exist", "\n".join(output.get("warnings", []))),
    }


def differences(found: Any, wanted: Any, path: str = "") -> Iterator[tuple[str, str]]:
    if isinstance(found, dict) and isinstance(wanted, dict):
        for key in sorted(found | wanted):
            yield from differences(found.get(key), wanted.get(key), f"{path}.{key}".lstrip("."))
    # Compose prints a dollar sign as two.
    elif found not in (wanted, json.loads(json.dumps(wanted).replace("$$", "$"))):
        yield path, f"{path}: {found} instead of {wanted}"


def compare(name: str, plan: Json, config: Json) -> list[str]:
    found = differences(plan, canonical(expected.plan(config)))
    return [text for path, text in found if path.split(".")[-1] != DIFFERENT.get(Path(name).parent.name)]


def judge(warren: str, root: Path, name: str, case: Json) -> Result:
    config = case["config"]
    run = dry_run(warren, str(root / name), case["env"])
    if run.returncode != 0:
        is_listed = run.returncode == 2 and any(reason in run.stderr for reason in REASONS)
        is_listed &= root != FORMS
        errors = [line for line in run.stderr.splitlines() if not line.startswith(("note", "warning"))]
        return Result(name, config, "refused" if is_listed else "wrong", "\n".join(errors))
    plan = canonical(planned(json.loads(run.stdout) | {"stderr": run.stderr}, expected.plan(config)))
    details = compare(name, plan, config)
    return Result(name, config, "wrong" if details else "equal", "\n".join(details), plan)


def judge_all(warren: str, root: Path) -> list[Result]:
    cases: Json = json.loads((root / "expected.json").read_text())
    with ThreadPoolExecutor(2) as pool:
        results = list(pool.map(lambda name: judge(warren, root, name, cases[name]), cases))
    for result in results:
        if result.verdict != "equal":
            print(f"{result.verdict}: {result.name}\n{result.details}")
    verdicts = [result.verdict for result in results]
    counts = ", ".join(f"{verdicts.count(verdict)} {verdict}" for verdict in ("equal", "refused", "wrong"))
    print(f"{root.name}: {counts}")
    return results


def answer_to(warren: str, key: str) -> str:
    return dry_run(warren, "-", {}, json.dumps(keys.file_with(key))).stderr


def known_keys(warren: str, mapping: str) -> set[str]:
    """Reads a mapping's keys from the error for an unknown one."""
    answer = answer_to(warren, f"{mapping}.{'z' * 20}".lstrip("."))
    if not (match := re.search("known are (.*)", answer)):
        sys.exit(f"error: Warren did not list the keys of '{mapping}': {answer}")
    known = (f"{mapping}.{name}".lstrip(".") for name in match[1].split(", "))
    return {keys.MOUNT_OPTIONS.get(key, key) for key in known}


def key_problems(warren: str, results: list[Result]) -> list[str]:
    with ThreadPoolExecutor(2) as pool:
        known = set().union(*pool.map(lambda mapping: known_keys(warren, mapping), keys.MAPPINGS))
        refused = dict(zip(keys.REFUSED, pool.map(lambda key: answer_to(warren, key), keys.REFUSED), strict=True))
    used: set[str] = set()
    compared: set[str] = set()
    for result in results:
        if result.plan is not None:
            used |= {key for key, _, _ in keys.leaves(result.config)}
            before = compare(result.name, result.plan, result.config)
            compared |= keys.compared(
                result.config, compared, lambda r=result, before=before: compare(r.name, r.plan, r.config) != before
            )
    print(f"{len(compared)} keys are compared")
    problems = [f"not compared: {key}" for key in keys.not_compared(used | (known - keys.REFUSED), compared)]
    return problems + [f"not refused: {key}" for key, answer in refused.items() if REASONS[0] not in answer]


def main() -> int:
    warren = sys.argv[1]
    roots = dict.fromkeys([FORMS, Path(sys.argv[2]).resolve()])
    results = [result for root in roots for result in judge_all(warren, root)]
    problems = key_problems(warren, results)
    for problem in problems:
        print(problem)
    return int(bool(problems) or any(result.verdict == "wrong" for result in results))


if __name__ == "__main__":
    sys.exit(main())

#!/usr/bin/env python3
"""record.py DOCKER_COMPOSE FORM...: records in forms/expected.json how Docker Compose reads these forms.

DOCKER_COMPOSE is the path of the program, which needs no engine for this. The forms were recorded with 5.5.1.
"""

import json
import subprocess
import sys
from pathlib import Path

FORMS = Path(__file__).resolve().parent / "forms"


def main() -> None:
    record = FORMS / "expected.json"
    cases = json.loads(record.read_text())
    for form in sys.argv[2:]:
        name = f"{form}/compose.yaml"
        env = cases.get(name, {}).get("env", {})
        command = [sys.argv[1], "-p", "p", "-f", str(FORMS / name), "config", "--format", "json"]
        output = subprocess.check_output(command, env={"HOME": "/home/user", **env}, text=True)
        cases[name] = {"env": env, "config": json.loads(output.replace(str(FORMS), "@ROOT@"))}
    lines = [f"{json.dumps(name)}:{json.dumps(cases[name], separators=(',', ':'))}" for name in sorted(cases)]
    record.write_text("{\n" + ",\n".join(lines) + "\n}\n")


if __name__ == "__main__":
    main()

#!/usr/bin/env python3
"""lint.py FILE...: finds mistakes in shell files that use the libraries of test/e2e, without running them.

Most scenarios run rarely, so an error that Bash reports only at run time could stay unnoticed for long.
"""

import re
import sys
from collections.abc import Iterator
from functools import cache
from pathlib import Path

E2E = Path("test/e2e")
LIBRARIES = E2E / "lib"
DEFINITION = re.compile(r"(?:^\s*|[{;] |then )([A-Za-z_][\w-]*)\(\) *[{(]")
INCLUSION = re.compile(r'# shellcheck source=(?!/dev/null)(\S+)|^source "\$E2E/(scenarios/\S+)"')
REFERENCE = re.compile(r"\$E2E/([\w./-]+)(?![\w./$*{-])")
DOWNLOAD = re.compile(
    r"apt-get .*download|micromamba create|mmdebstrap|(debian-package|debian-image|released-binary|/program)\.sh"
)


@cache
def statements(file: Path) -> list[tuple[str, str, str]]:
    """What the file loads and defines, in order: the kind, the name and the place of each."""
    found = []
    for number, line in enumerate(file.read_text().splitlines(), 1):
        place = f"{file}:{number}"
        if match := re.fullmatch(r"(use|override) ([\w -]+)", line):
            found += [(match[1], name, place) for name in match[2].split()]
        elif match := INCLUSION.search(line):
            found.append(("source", match[1] or f"{E2E}/{match[2]}", place))
        elif not line.lstrip().startswith("#"):
            found += [("define", name, place) for name in DEFINITION.findall(line)]
    return found


class Shell:
    """Follows a script as lib/use.sh would."""

    def __init__(self) -> None:
        self.libraries: set[str] = set()
        self.definitions: dict[str, str] = {}
        self.protected: set[str] = set()
        self.overrides: dict[str, str] = {}
        self.redefined: set[str] = set()

    def use(self, library: str, place: str) -> Iterator[str]:
        if library not in self.libraries:
            self.libraries.add(library)
            self.protected |= self.definitions.keys()
            yield from self.source(LIBRARIES / f"{library}.sh", place)
            self.protected |= self.definitions.keys()

    def source(self, file: Path, caller: str) -> Iterator[str]:
        if not file.is_file():
            yield f"{caller}: there is no {file}"
            return
        for kind, name, place in statements(file):
            if kind == "use":
                yield from self.use(name, place)
            elif kind == "source":
                yield from self.source(Path(name), place)
            elif kind == "override":
                if name in self.definitions:
                    yield f"{place}: 'override {name}' must come before {self.definitions[name]} is loaded"
                self.overrides[name] = place
            else:
                yield from self.define(name, place)

    def define(self, name: str, place: str) -> Iterator[str]:
        if name in self.protected:
            self.redefined.add(name)
            if name not in self.overrides:
                yield f"{place}: {name} is defined at {self.definitions[name]}; rename it, or declare 'override {name}'"
        self.definitions[name] = place


def loading_errors(file: Path) -> Iterator[str]:
    shell = Shell()
    is_scenario = file.is_relative_to(E2E / "scenarios")
    if is_scenario:
        yield from shell.source(E2E / "run.sh", "")
    yield from shell.source(file, "")
    # Another file may declare an override for the scripts that source it.
    if is_scenario:
        for name in shell.overrides.keys() - shell.redefined:
            yield f"{shell.overrides[name]}: {name} is not overridden"


def line_errors(file: Path) -> Iterator[str]:
    may_download = not file.is_relative_to(E2E) or file in (LIBRARIES / "programs.sh", E2E / "helpers/program.sh")
    for number, line in enumerate(file.read_text().splitlines(), 1):
        if line.lstrip().startswith("#"):
            continue
        for path in REFERENCE.findall(line):
            if ".build" not in path and not (E2E / path).exists():
                yield f"{file}:{number}: there is no {E2E}/{path}"
        if not may_download and DOWNLOAD.search(line):
            yield f"{file}:{number}: this download fails in a test network; use a function of lib/programs.sh"


def main() -> None:
    errors: set[str] = set()
    for file in map(Path, sys.argv[1:]):
        errors.update(line_errors(file))
        if file.suffix == ".sh":
            errors.update(loading_errors(file))
    for error in sorted(errors):
        print(f"error: {error}", file=sys.stderr)
    sys.exit(1 if errors else 0)


if __name__ == "__main__":
    main()

#!/usr/bin/env python3
"""folder-cycles.py [TARGET_DIRECTORY...]: fails if more than three folders of a target depend on each other.

The default is every target under Sources/. Each directory of a target is a folder, nested ones too. A folder depends
on another if its code names a top-level type that the other declares. Members that an extension adds do not count,
because only the compiler can tell who uses them.
"""

import re
import sys
from collections import defaultdict
from collections.abc import Iterator
from dataclasses import dataclass, field
from pathlib import Path

MOST_FOLDERS = 3

# The types and blocks around a place in a file, outermost first.
Scope = tuple[str, ...]
# For each folder, the folders that it depends on, with the types that it names there.
Graph = dict[str, dict[str, set[str]]]

NOT_CODE = r"""
    (?P<skipped> //.* | /\*(?s:.*?)\*/ | \#/(?s:.*?)/\# | /(?:(?<=[(\[]/)|(?<=[=:,{]\ /))(?!\s)(?:\\.|[^/\\\n])+/ )
  | (?P<hashes>\#*)(?P<quotes>"{3}|")
"""
IN_FILE = re.compile(rf'(?=[/#"])(?:{NOT_CODE})', re.VERBOSE)
IN_INTERPOLATION = re.compile(rf"{NOT_CODE} | [()]", re.VERBOSE)
TOKEN = re.compile(
    r"""
    [{}]
  | (?<![\w.]) (?:
        import\ .*
      | extension\ (?P<extended>[A-Z][\w.]*)
      | (?P<private>(?:file)?private\ (?:final\ |indirect\ )?)?
        (?P<keyword>struct|class|enum|actor|protocol|typealias|associatedtype)\ (?P<declared>[A-Z]\w*)
      | (?P<named>[A-Z][\w.]*)
    )
    """,
    re.VERBOSE,
)


def read_code(text: str, position: int, code: list[str], is_interpolation: bool = False) -> int:
    """Appends the code from `position` on, without comments and the text of literals. Returns where the code ends."""
    pattern = IN_INTERPOLATION if is_interpolation else IN_FILE
    depth = 0
    while match := pattern.search(text, position):
        code.append(text[position : match.start()])
        position = match.end()
        if match["quotes"]:
            position = read_string(text, position, code, match["quotes"], match["hashes"])
        elif not match["skipped"]:
            depth += 1 if match[0] == "(" else -1
            if depth < 0:
                return position
    code.append(text[position:])
    return len(text)


def read_string(text: str, position: int, code: list[str], quotes: str, hashes: str) -> int:
    """Appends the code that a string literal interpolates. Returns where the literal ends."""
    pattern = re.compile(rf"\\{hashes}(?P<escaped>.)|{quotes}{hashes}", re.DOTALL)
    while match := pattern.search(text, position):
        position = match.end()
        if not match["escaped"]:
            break
        if match["escaped"] == "(":
            position = read_code(text, position, code, is_interpolation=True)
    return position


@dataclass
class SourceFile:
    """The types that one Swift file declares and names."""

    folder: str
    top_level: set[str] = field(default_factory=set)
    private: set[str] = field(default_factory=set)
    nested: set[Scope] = field(default_factory=set)
    named: set[tuple[Scope, str]] = field(default_factory=set)


def parse(path: Path, target: Path) -> SourceFile:
    file = SourceFile(folder=str(path.parent.relative_to(target)))
    code: list[str] = []
    read_code(path.read_text(encoding="utf-8"), 0, code)
    scopes: list[Scope] = [()]
    opening: Scope = ()  # The type whose body the next brace opens.
    for token in TOKEN.finditer(" ".join(code).replace("...", " ").replace("..<", " ")):
        scope = scopes[-1]
        if token[0] == "{":
            scopes.append(scope + (opening or (f"{path.name}:{token.start()}",)))
            opening = ()
        elif token[0] == "}":
            scopes.pop()
            if not scopes:
                sys.exit(f"error: {path} seems to close a brace too many; if it compiles, extend NOT_CODE")
        elif name := token["declared"]:
            if scope:
                file.nested.add((*scope, name))
            else:
                (file.private if token["private"] else file.top_level).add(name)
            if token["keyword"] not in ("typealias", "associatedtype"):
                opening = (name,)
        elif name := token["extended"] or token["named"]:
            parts = tuple(name.split("."))
            if token["extended"]:
                opening = parts
            file.named.add((scope, parts[0]))
            # No nested type can hide a name that the module's name qualifies.
            if parts[0] == target.name and len(parts) > 1:
                file.named.add(((), parts[1]))
    return file


def dependencies(target: Path) -> Graph:
    paths = (path for path in target.rglob("*.swift") if "Generated" not in path.relative_to(target).parts)
    files = [parse(path, target) for path in paths]
    folders = {name: file.folder for file in files for name in file.top_level}
    nested = {name for file in files for name in file.nested}
    graph: Graph = {file.folder: defaultdict(set) for file in files}
    for file in files:
        for scope, name in file.named:
            if folders.get(name, file.folder) == file.folder or name in file.private:
                continue
            if not any((*scope[:depth], name) in nested for depth in range(1, len(scope) + 1)):
                graph[file.folder][folders[name]].add(name)
    return graph


def reachable(graph: Graph, start: str) -> set[str]:
    found = {start}
    pending = [start]
    while pending:
        new = graph[pending.pop()].keys() - found
        found |= new
        pending += new
    return found


def cycles(graph: Graph) -> Iterator[list[str]]:
    """Yields each largest set of folders that all reach each other."""
    reach = {folder: reachable(graph, folder) for folder in graph}
    for folder in sorted(graph):
        cycle = sorted(other for other in reach[folder] if folder in reach[other])
        if cycle[0] == folder:
            yield cycle


def report(target: Path, cycle: list[str], graph: Graph) -> None:
    print(f"error: {len(cycle)} folders of {target} form a cycle; move types until at most {MOST_FOLDERS} do:")
    for folder in cycle:
        for other in cycle:
            if names := graph[folder].get(other):
                print(f"  {folder} -> {other}: {', '.join(sorted(names))}")


def main() -> int:
    root = Path(__file__).parent.parent
    targets = [Path(argument) for argument in sys.argv[1:]] or sorted(root.glob("Sources/*/*/"))
    status = 0
    for target in targets:
        if not target.is_dir():
            sys.exit(f"error: {target} is not a directory; name a target's, such as Sources/Model/ClusterModel")
        graph = dependencies(target)
        for cycle in cycles(graph):
            if len(cycle) > MOST_FOLDERS:
                report(target, cycle, graph)
                status = 1
    return status


if __name__ == "__main__":
    sys.exit(main())

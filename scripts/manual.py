#!/usr/bin/env python3
"""manual.py BINARY [--markdown]: prints warren(1), or docs/reference/cli.md, from the binary's own command tree."""

import json
import subprocess
import sys
from collections.abc import Iterable, Iterator
from itertools import groupby
from typing import Any

Entry = dict[str, Any]

EXIT_STATUS = (
    "0 success, 1 failure, 2 usage, 3 not found, 4 conflict, 5 unavailable, 6 timeout, 7 denied, 130 interrupted. "
    "exec ends with the status of its command."
)
ENVIRONMENT = {
    "WARREN_SOCKET": "As --socket.",
    "WARREN_MANAGER": "As --manager.",
    "WARREN_CONTEXT": "As --context.",
    "WARREN_TOKEN": "As --token.",
    "WARREN_LOG_LEVEL": "As --log-level.",
}
FILES = {
    "/var/lib/warren": "The node's state and volumes (--data-dir).",
    "/run/warren/warren.sock": "A manager's API (--socket).",
    "/run/warren/docker.sock": "A manager's read-only Docker API.",
}
# Most commands have these, so the reference lists them once.
COMMON = ("--socket", "--manager", "--context", "--stale", "--timeout", "--output", "--quiet")


def commands(entry: Entry, path: str = "") -> Iterator[tuple[str, Entry]]:
    path = f"{path} {entry['commandName']}".strip()
    yield path, entry
    for child in entry.get("subcommands", []):
        # Help leaves out the second ways to do a task, but the reference has them.
        if child["commandName"] not in ("help", "dial-stdio"):
            yield from commands(child, path)


def arguments(command: Entry) -> dict[str, str]:
    """What each argument and option is called, and what it does."""
    found: dict[str, str] = {}
    for entry in command.get("arguments", []):
        value = entry.get("valueName", "")
        if not entry.get("shouldDisplay", True) or (entry["kind"] == "flag" and value in ("help", "version")):
            continue
        names = [("--" if name["kind"] == "long" else "-") + name["name"] for name in entry.get("names", [])]
        head = ", ".join(names) + (f" <{value}>" if entry["kind"] == "option" else "") if names else f"<{value}>"
        # The two halves of a flag with an inversion.
        if head.startswith("--no-") and (positive := "--" + head.removeprefix("--no-")) in found:
            found[f"{positive}, {head}"] = found.pop(positive)
            continue
        default = f"(default: {entry['defaultValue']})" if entry.get("defaultValue") else ""
        found[head] = " ".join(filter(None, [entry.get("abstract"), entry.get("discussion"), default]))
    return found


def roff(text: str) -> str:
    return text.replace("\\", "\\e").replace("-", "\\-").replace("\n.", "\n\\&.").replace("\n'", "\n\\&'")


def man_page(root: Entry, version: str) -> Iterator[str]:
    def items(texts: dict[str, str]) -> Iterator[str]:
        return (f".TP\n\\fB{roff(head)}\\fR\n\\&{roff(text)}" for head, text in texts.items())

    yield f'.TH WARREN 1 "" "{version}" "User Commands"\n.SH NAME\nwarren \\- {roff(root["abstract"])}'
    yield ".SH SYNOPSIS\n\\fBwarren\\fR <noun> <verb> [options]\n.SH COMMANDS"
    for path, command in list(commands(root))[1:]:
        yield f".SS {roff(path)}\n{roff(command.get('abstract', ''))}"
        note, _, examples = command.get("discussion", "").partition("Example:")
        yield f".PP\n{roff(note.strip())}\n.PP\n.nf{roff(examples)}\n.fi"
        yield from items(arguments(command))
    yield f".SH EXIT STATUS\n{EXIT_STATUS}\n.SH ENVIRONMENT"
    yield from items(ENVIRONMENT)
    yield ".SH FILES"
    yield from items(FILES)
    yield ".SH SEE ALSO\n.BR containerd (8),\n.BR nft (8)"


def index(paths: Iterable[str]) -> Iterator[str]:
    """A list item for each first word, with a link to each of its commands."""
    for noun, group in groupby(paths, key=lambda path: path.split()[1]):
        links = [f"[{' '.join(path.split()[2:]) or noun}](#{path.replace(' ', '-')})" for path in group]
        yield f"* **{noun}**: {', '.join(links)}"


def markdown(root: Entry) -> Iterator[str]:
    def plain(text: str) -> str:
        return text.replace("<", "&lt;").replace("|", "\\|").replace("*", "\\*")

    def table(texts: dict[str, str]) -> Iterator[str]:
        rows = ["| `" + head.replace("|", "\\|") + f"` | {plain(text)} |" for head, text in texts.items()]
        if rows:
            yield "\n".join(["| | |", "|---|---|", *rows])

    # A group with options, such as `warren dashboard`, is a command too.
    leaves = {path: entry for path, entry in commands(root) if not entry.get("subcommands") or arguments(entry)}
    listing = arguments(leaves["warren service list"])
    common = {head: text for head, text in listing.items() if any(name in head for name in COMMON)}
    yield "# The command line\n\n`make reference` generates this page from `warren --help`."
    yield "\n".join(index(leaves))
    yield f"Exit status: {EXIT_STATUS}\n\nCommands that talk to a cluster take these options:"
    yield from table(common)
    project = {head: text for head, text in arguments(leaves["warren compose top"]).items() if head.startswith("-")}
    yield "The commands of `warren compose` exit 1 for any error, and take these instead:"
    yield from table(project)
    for path, command in leaves.items():
        shared = project if path.startswith("warren compose ") else common
        note, _, examples = command.get("discussion", "").partition("Example:")
        yield f"## {path}\n\n{plain(command['abstract'] + ' ' + note).strip()}"
        yield "\n".join(["```", *(line.strip() for line in examples.strip().splitlines()), "```"])
        yield from table({head: text for head, text in arguments(command).items() if shared.get(head) != text})


def output(*command: str) -> str:
    return subprocess.run(command, check=True, capture_output=True, text=True).stdout


if __name__ == "__main__":
    tree = json.loads(output(sys.argv[1], "--experimental-dump-help"))["command"]
    if sys.argv[2:] == ["--markdown"]:
        print("\n\n".join(markdown(tree)))
    else:
        print("\n".join(man_page(tree, output(sys.argv[1], "--version").strip())))

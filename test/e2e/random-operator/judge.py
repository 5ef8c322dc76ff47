"""Checks the three rules of docs/design/data.md against what is on the disks. Pure.

Each directory holds a marker, which its first writer makes. Each writer keeps logging there who it is and under which
key it has mounted the directory. A key is the name of data as the operator thinks of it:

    volume:NAME              global:NAME:HOST         device:NAME       anonymous:SERVICE:SLOT:TARGET
    relative:STACK:./PATH    path:/PATH               spread:/PATH:SLOT
"""

from collections import defaultdict
from collections.abc import Callable, Iterable
from dataclasses import dataclass, field
from itertools import combinations
from pathlib import Path


class Violation(Exception):
    pass


@dataclass(frozen=True)
class Writer:
    process: str
    task: str
    service: str
    slot: str
    key: str


@dataclass
class Directory:
    host: str
    path: Path
    marker: str
    trashed: bool
    log: list[Writer]


@dataclass
class Data:
    """What the judge knows of a marker."""

    key: str
    host: str
    writers: set[Writer] = field(default_factory=set)
    trashed: bool = False
    # The writers of each copy that the operator has replaced with another copy of the same data.
    replaced: list[set[Writer]] = field(default_factory=list)


def kind(key: str) -> str:
    return key.split(":")[0]


def stack_of(service: str) -> str:
    return service.split("_")[0]


class Judge:
    def __init__(self) -> None:
        self.data: dict[str, Data] = {}
        self.keys: set[str] = set()
        # The marker that a mount of each key must get.
        self.current: dict[str, str] = {}
        # The markers that a command has named for the trash, and those that may be gone for good.
        self.deletable: set[str] = set()
        self.purgeable: set[str] = set()
        # The keys of spread paths after a restore. Only the store knew which replica had which node's directory.
        self.unassigned: set[str] = set()
        # A key, with two services that one file has given it to, or two stacks that were warned.
        self.shared: set[tuple[str, frozenset[str]]] = set()

    def expect(self, key: str, marker: str, host: str) -> None:
        """A command has made this the key's data."""
        self.data.setdefault(marker, Data(key, host))
        self.current[key] = marker

    def expect_copy(self, key: str, directory: Directory) -> None:
        """A command has named this very copy, which may be older than a move. Later writes must stay on a disk."""
        self.expect(key, directory.marker, directory.host)
        data = self.data[directory.marker]
        if not data.writers <= set(directory.log):
            data.replaced.append(data.writers)
            data.writers = set(directory.log)

    def allow_sharing(self, key: str, first: str, second: str) -> None:
        self.shared.add((key, frozenset((first, second))))

    def check(self, directories: list[Directory], is_excused: Callable[[Writer, Directory], bool]) -> None:
        """is_excused: whether a writer may get other data than its key had. It must be new, or once the key's."""
        self._check_nothing_is_gone(directories)
        for directory in directories:
            for writer in dict.fromkeys(directory.log):
                self._check_same_data(writer, directory, is_excused)
            self._check_one_writer(directory)

    def check_view(self, service: str, key: str, marker: str | None) -> None:
        """Of a running container, which may only read."""
        if marker != self.current.get(key):
            raise Violation(f"rule 1: {service} sees {marker} as {key}, whose data is {self.current.get(key)}")

    def check_reported(self, keys: Iterable[str], output: str) -> None:
        """A command has left the data of these keys behind."""
        lines = [line for line in output.splitlines() if "left behind" in line]
        for key in keys:
            name = key.split(":")[2].removeprefix("./").split("/")[-1] if kind(key) == "relative" else key.split(":")[1]
            if key in self.current and not any(name in line for line in lines):
                raise Violation(f"rule 1: {key} is left behind, and the command does not say so")

    def _check_nothing_is_gone(self, directories: list[Directory]) -> None:
        copies = defaultdict(list)
        for directory in directories:
            copies[directory.marker].append(directory)
        for marker, data in list(self.data.items()):
            kept = [each for each in data.replaced if any(each <= set(copy.log) for copy in copies[marker])]
            if kept != data.replaced and marker not in self.purgeable:
                raise Violation(f"rule 2: a replaced copy of {marker} of {data.key} is gone")
            data.replaced = kept
            whole = [copy for copy in copies[marker] if data.writers <= set(copy.log)]
            live = [copy for copy in whole if not copy.trashed]
            if live:
                data.host = live[0].host
            elif not whole and marker not in self.purgeable:
                raise Violation(f"rule 2: {marker} of {data.key}, or a part of it, is gone from {data.host}")
            elif whole and not data.trashed and marker not in self.deletable:
                raise Violation(f"rule 2: {marker} of {data.key} is in the trash, and no command has named it")
            elif self.current.get(data.key) == marker:
                del self.current[data.key]
            data.trashed = not live
            if not whole:
                del self.data[marker]

    def _check_same_data(
        self, writer: Writer, directory: Directory, is_excused: Callable[[Writer, Directory], bool]
    ) -> None:
        marker = directory.marker
        is_new = marker not in self.data
        data = self.data.setdefault(marker, Data(writer.key, directory.host))
        if writer in data.writers or directory.trashed and any(writer in each for each in data.replaced):
            return
        got = f"rule 1: {writer.service}.{writer.slot} ({writer.task}) mounts {writer.key} and gets"
        place = f"{marker} in {directory.path}"
        if data.key != writer.key and {data.key, writer.key} <= self.unassigned and data.key[:-1] == writer.key[:-1]:
            self._exchange(data.key, writer.key)
        if data.key != writer.key:
            raise Violation(f"{got} {place}, the data of {data.key}")
        if not data.writers <= set(directory.log):
            raise Violation(f"{got} an old copy of {place}")
        # A node that boots starts the tasks that it had, until it hears from a manager.
        is_restart = any(other.task == writer.task for other in data.writers)
        data.writers.add(writer)
        self.keys.add(writer.key)
        expected = self.current.get(writer.key)
        if marker == expected or is_restart and expected is not None:
            return
        if is_new and expected is None or is_excused(writer, directory):
            self.current[writer.key] = marker
        elif not is_restart:
            raise Violation(f"{got} {'the new ' if is_new else ''}{place}, not {expected or 'a new directory'}")

    def _exchange(self, one: str, other: str) -> None:
        swapped = {one: other, other: one}
        self.current = {swapped.get(key, key): marker for key, marker in self.current.items()}
        for data in self.data.values():
            data.key = swapped.get(data.key, data.key)

    def _check_one_writer(self, directory: Directory) -> None:
        last = {writer: line for line, writer in enumerate(directory.log)}
        first = {writer: line for line, writer in reversed(list(enumerate(directory.log)))}
        for one, other in combinations(last, 2):
            if first[one] < last[other] and first[other] < last[one] and not self._may_share(one, other):
                names = " and ".join(f"{writer.service}.{writer.slot} ({writer.task})" for writer in (one, other))
                raise Violation(f"rule 3: {names} wrote to {one.key} in {directory.path} at once")

    def _may_share(self, one: Writer, other: Writer) -> bool:
        if one.service == other.service:
            return one.slot != other.slot
        pairs = [(one.service, other.service), (stack_of(one.service), stack_of(other.service))]
        return any((one.key, frozenset(pair)) in self.shared for pair in pairs)

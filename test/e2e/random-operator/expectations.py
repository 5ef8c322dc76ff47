"""The owner's judge: what each application has to answer, after all that the owner has asked for. Pure."""

from dataclasses import dataclass, field, replace
from enum import Enum


class State(Enum):
    RUNNING = "running"
    STOPPED = "stopped"
    DOWN = "down"


@dataclass(frozen=True)
class Settings:
    """What a project's files say about one service."""

    variable: str = "v0"
    config: str = "c0"
    # The kinds of its mounts with data, without the image's VOLUME.
    mounts: frozenset[str] = frozenset()
    has_library: bool = False


@dataclass(frozen=True)
class Release:
    version: int
    settings: Settings


@dataclass
class Answer:
    """What a running application says of itself."""

    process: str
    # The version in the image's files, and that in the image's variables.
    version: int
    declared_version: int
    variable: str
    config: str
    # By the kind of mount.
    rows: dict[str, set[int]]
    formats: dict[str, int]


@dataclass
class Rows:
    """The content of one mount. A row that was sent but not acknowledged is possible, and not required."""

    required: set[int] = field(default_factory=set)
    possible: set[int] = field(default_factory=set)
    format: int = 0

    def copy(self) -> "Rows":
        return Rows(set(self.required), set(self.possible), self.format)


@dataclass
class Expectation:
    name: str
    release: Release
    has_image_volume: bool = False
    state: State = State.DOWN
    # Other images and configuration files that the manual allows now. The next answer settles which it is.
    other_versions: set[int] = field(default_factory=set)
    other_configs: set[str] = field(default_factory=set)
    # The process that answered last. keeps_process is None if it may or may not have been replaced since.
    process: str = ""
    keeps_process: bool | None = None
    may_wait: bool = False
    data: dict[str, Rows] = field(default_factory=dict)

    @property
    def stores(self) -> set[str]:
        return self.stores_of(self.release)

    def stores_of(self, release: Release) -> set[str]:
        return set(release.settings.mounts) | ({"image"} if self.has_image_volume else set())

    def rows(self, store: str) -> Rows:
        return self.data.setdefault(store, Rows())

    def expect_restart(self, config: str) -> None:
        """A restart starts a new process, which has to read the configuration file as it is now."""
        self.release = Release(self.release.version, replace(self.release.settings, config=config))
        self.other_configs = set()
        self.keeps_process = False

    def faults_of_write(self, acknowledged: list[str] | None) -> list[str]:
        """Judges the answer to a new row: the mounts that have stored it, or None for no answer."""
        if acknowledged is None:
            return [f"rule 1: {self.name} does not answer a write"]
        refused = sorted(self.stores.difference(acknowledged))
        return [f"rule 1: {self.name} cannot write to its {store} mount" for store in refused]

    def faults(self, answer: Answer | None) -> list[str]:
        if self.state is not State.RUNNING:
            return [f"rule 1: {self.name} answers, but is {self.state.value}"] if answer else []
        if answer is None:
            return [] if self.may_wait else [f"rule 1: {self.name} does not answer"]
        return self._faults_of_release(answer) + self._faults_of_rows(answer) + self._faults_of_process(answer)

    def accept(self, answer: Answer) -> None:
        """From now on, what the application has shown must last."""
        self.release = Release(answer.version, replace(self.release.settings, config=answer.config))
        self.other_versions = set()
        self.process = answer.process
        self.keeps_process = True
        for store, rows in answer.rows.items():
            self.data[store] = Rows(set(rows), set(rows), answer.formats[store])

    def _faults_of_release(self, answer: Answer) -> list[str]:
        settings = self.release.settings
        comparisons: list[tuple[str, object, list[object]]] = [
            ("the files of image", answer.version, [self.release.version, *self.other_versions]),
            ("the variables of image", answer.declared_version, [answer.version]),
            ("the variable", answer.variable, [settings.variable]),
            ("the configuration", answer.config, [settings.config, *self.other_configs]),
            ("the mounts", sorted(answer.rows), [sorted(self.stores)]),
        ]
        return [
            f"rule 1: {self.name} has {what} {found}, not {allowed[0]}"
            for what, found, allowed in comparisons
            if found not in allowed
        ]

    def _faults_of_rows(self, answer: Answer) -> list[str]:
        faults = []
        for store, found in answer.rows.items():
            if lost := sorted(self.rows(store).required - found):
                faults.append(f"rule 2: {self.name} lacks {len(lost)} rows in its {store} mount: {lost[:8]}")
            if extra := sorted(found - self.rows(store).possible):
                faults.append(f"rule 3: {self.name} has {len(extra)} rows in its {store} mount that went: {extra[:8]}")
        return faults

    def _faults_of_process(self, answer: Answer) -> list[str]:
        is_same = answer.process == self.process
        if self.keeps_process is True and not is_same:
            return [f"rule 5: {self.name} was restarted"]
        if self.keeps_process is False and is_same:
            return [f"rule 1: {self.name} was not restarted"]
        return []

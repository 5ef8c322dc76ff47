"""Draws the steps of a seed. They depend on nothing that Warren does, so a seed has the same steps on each binary."""

import random
from collections.abc import Collection
from dataclasses import dataclass

BUILT, BY_TAG, ON_WORKER = STACKS = ("site", "shop", "edge")
SHARED_FILE = "shared/common.conf"
SHARING = (BUILT, BY_TAG)

# The files of a commit, each with one word. A stack's image is the file STACK/image here; a word that begins with
# "bad" crashes the application, and "bad-build" fails the build.
Tree = dict[str, str]

STEP_WEIGHTS = {"push": 8, "revert": 3, "force-push": 3, "kill": 4, "reboot": 2, "by-hand": 3}
CHANGE_WEIGHTS = {"image": 4, "file": 3, "directory": 3, "shared": 2, "add": 2, "delete": 2, "untrack": 1}
# These modify a step or a change: "write" and "write-tracked" are an application's, and "ignored" is a force-push's.
CHANCES = {"bad": 0.3, "write": 0.4, "write-tracked": 0.25, "ignored": 0.5}
KINDS = (*STEP_WEIGHTS, *CHANGE_WEIGHTS, *CHANCES)


@dataclass
class Push:
    subject: str
    tree: Tree
    # The number of commits that it removes from the branch.
    drops: int = 0

    def __str__(self) -> str:
        return f"force-push over {self.drops}: {self.subject}" if self.drops else f"push: {self.subject}"


@dataclass
class Pass:
    def __str__(self) -> str:
        return "a pass"


@dataclass
class KilledPass:
    # The moment, as a part of the time that a pass with a deploy takes.
    fraction: float
    with_children: bool

    def __str__(self) -> str:
        return f"a pass is killed at {self.fraction:.0%}, {'with its children' if self.with_children else 'alone'}"


@dataclass
class Write:
    stack: str
    path: str
    content: str

    def __str__(self) -> str:
        return f"{self.stack} writes {self.path}={self.content}"


@dataclass
class Reboot:
    host: str

    def __str__(self) -> str:
        return f"{self.host} reboots"


@dataclass
class DeployByHand:
    stack: str

    def __str__(self) -> str:
        return f"compose up in {self.stack}"


Action = Push | Pass | KilledPass | Write | Reboot | DeployByHand


def first_tree() -> Tree:
    files = ("image", "app.conf", "conf/main", "conf/saved", "conf/extra", "pages/index", "pages/extra")
    tree = {f"{stack}/{file}": "v0" for stack in STACKS for file in files}
    return tree | {f"{stack}/data/rows": f"rows-of-{stack}" for stack in STACKS} | {SHARED_FILE: "v0"}


class Planner:
    def __init__(self, seed: int, kinds: Collection[str]) -> None:
        self.random = random.Random(seed)
        self.kinds = kinds
        self.branch = [first_tree(), first_tree()]
        self.count = 0
        # Faults need several events in one stack, so most go to this one.
        self.focus = self.random.choice(STACKS)

    def plan(self, steps: int) -> list[Action]:
        return [action for _ in range(steps) for action in self._step()]

    def last_push(self) -> Push:
        """Repairs what is bad, and changes every stack."""
        changes = {f"{stack}/app.conf": self._word() for stack in STACKS}
        return self._push("a good commit", self._repaired(self.branch[-1]) | changes)

    def _step(self) -> list[Action]:
        actions: list[Action] = []
        tree = dict(self.branch[-1])
        kind = self._choose(STEP_WEIGHTS)
        if kind == "revert" and tree == self.branch[-2]:
            kind = "push"
        if self._happens("write"):
            path = self.random.choice(("data/live.db", "data/upload", "conf/cache"))
            actions.append(Write(self._stack(), path, self._word("written")))
        if self._happens("write-tracked"):
            stack, path = self._stack(), self.random.choice(("conf/saved", "conf/saved", "data/rows"))
            actions.append(Write(stack, path, self._word("written")))
            if kind in ("push", "kill") and path == "conf/saved":
                tree[f"{stack}/{path}"] = self._word()
        match kind:
            case "push":
                return [*actions, self._change(tree), Pass()]
            case "revert":
                return [*actions, self._revert(), Pass()]
            case "force-push":
                return [*actions, self._force_push(), Pass()]
            case "kill":
                # Squared, because the short steps of git are at the beginning.
                actions += [self._change(tree), KilledPass(self.random.random() ** 2, self.random.random() < 0.5)]
                if "revert" in self.kinds and self.random.random() < 0.3:
                    actions.append(self._revert())
                return [*actions, Pass()]
            case "reboot":
                return [*actions, Reboot("h2" if self._stack() == ON_WORKER else "h1")]
            case _:
                return [*actions, DeployByHand(self._stack())]

    def _revert(self) -> Push:
        return self._push("revert the last commit", self.branch[-2])

    def _force_push(self) -> Push:
        drops = self.random.randint(1, min(2, len(self.branch) - 1))
        tree = dict(self.branch[-1 - drops])
        if self._happens("ignored"):
            stack = self._stack()
            for path in self.random.choice((["data/live.db"], [".env"], ["data/live.db", ".env"])):
                tree[f"{stack}/{path}"] = self._word()
        return self._change(tree, drops)

    def _change(self, tree: Tree, drops: int = 0) -> Push:
        # A stack that stayed bad would try nothing else.
        if self.random.random() < 0.6:
            tree = self._repaired(tree)
        for _ in range(self.random.choice((1, 2, 2))):
            self._edit(tree, self._stack())
        parent = self.branch[-1 - drops]
        words = [f"{path}={content}" for path, content in tree.items() if parent.get(path) != content]
        words += [f"delete {path}" for path in parent if path not in tree]
        return self._push(", ".join(words) or "nothing", tree, drops)

    def _edit(self, tree: Tree, stack: str) -> None:
        word = self._word("bad" if self._happens("bad") else "v")
        extras = [path for path in tree if path.startswith(f"{stack}/") and "/extra" in path]
        match self._choose(CHANGE_WEIGHTS):
            case "image":
                fails_build = stack == BUILT and word.startswith("bad") and self.random.random() < 0.4
                tree[f"{stack}/image"] = "bad-build" if fails_build else word
            case "file":
                tree[f"{stack}/app.conf"] = word
            case "directory":
                tree[f"{stack}/conf/main"] = word
            case "shared":
                tree[SHARED_FILE] = word
            case "add":
                tree[f"{stack}/{self.random.choice(('conf', 'pages'))}/extra{self.count}"] = word
            case "delete" if extras:
                del tree[self.random.choice(extras)]
            case "untrack":
                for path in [path for path in tree if path.startswith(f"{stack}/data/")]:
                    del tree[path]

    def _repaired(self, tree: Tree) -> Tree:
        return {path: self._word() if content.startswith("bad") else content for path, content in tree.items()}

    def _push(self, subject: str, tree: Tree, drops: int = 0) -> Push:
        self.branch[len(self.branch) - drops :] = [tree]
        return Push(subject, tree, drops)

    def _stack(self) -> str:
        return self.focus if self.random.random() < 0.5 else self.random.choice(STACKS)

    def _word(self, prefix: str = "v") -> str:
        self.count += 1
        return f"{prefix}{self.count}"

    def _happens(self, kind: str) -> bool:
        return self.random.random() < CHANCES[kind] and kind in self.kinds

    def _choose(self, weights: dict[str, int]) -> str:
        kinds = [kind for kind in weights if kind in self.kinds]
        return self.random.choices(kinds, [weights[kind] for kind in kinds])[0]

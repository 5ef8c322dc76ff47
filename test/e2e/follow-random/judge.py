"""The rules. The judge knows the commits and the applications' writes, and nothing that Warren says.

1. An application runs the image and the files of one commit, both as it has loaded them and as they are now.
2. With --rehearse, that commit is good, and no bad one has ever started on the live data. Without it, an application
   may be down from a bad commit until it runs a good one.
3. Content that git never held stays where it is, and so does data that git stops tracking. Only --deploy may move it
   to a copy.
4. A stack waits only if it has a reason to, or shares a file with one that has.
"""

from dataclasses import dataclass

from plan import ON_WORKER, SHARED_FILE, SHARING, STACKS, Tree

# A stack's files by their paths in the application's directory, and its image under the name "image".
Files = dict[str, str]
BAD_START = "data/bad-start"
ROWS = "data/rows"


@dataclass
class View:
    loaded: Files
    now: Files


def files_of(stack: str, tree: Tree) -> Files:
    files = {path.removeprefix(f"{stack}/"): content for path, content in tree.items() if path.startswith(f"{stack}/")}
    files.pop(".env", None)
    return files | ({"common.conf": tree[SHARED_FILE]} if stack in SHARING else {})


def is_bad(files: Files) -> bool:
    return any(content.startswith("bad") for content in files.values())


class Judge:
    def __init__(self, first: Tree, rehearses: bool) -> None:
        self.rehearses = rehearses
        # Also those that a force-push has removed.
        self.commits = [first]
        # By stack and path: the content that rule 3 protects.
        self.data = {stack: {ROWS: first[f"{stack}/{ROWS}"]} for stack in STACKS}
        # By an application's content: the content from git that it has replaced, or None.
        self.replaced: dict[str, str | None] = {}
        self.may_be_down: set[str] = set()
        self.forced: set[str] = set()

    def note_push(self, tree: Tree) -> None:
        self.commits.append(tree)

    def note_pass(self) -> None:
        if not self.rehearses:
            self.may_be_down |= {stack for stack in STACKS if is_bad(files_of(stack, self.commits[-1]))}

    def note_write(self, stack: str, path: str, content: str, earlier: str | None) -> None:
        self.data[stack][path] = content
        self.replaced[content] = self.replaced.get(earlier, earlier) if earlier else None

    def note_forced(self, stack: str) -> None:
        self.forced |= self._group(stack)

    def note_view(self, stack: str, view: View | None) -> None:
        if view and not self._differences(stack, view, self.commits[-1]):
            self.may_be_down.discard(stack)

    def view_fault(self, stack: str, view: View | None, must_be_newest: bool = False) -> str | None:
        if view is None:
            return None if stack in self.may_be_down and not must_be_newest else f"{stack} is down"
        if self.rehearses and BAD_START in view.now:
            return f"{stack} has started on its live data with {view.now[BAD_START]}"
        for path, content in self.data[stack].items():
            if path != ".env" and stack not in self.forced and view.now.get(path) != content:
                return f"{stack} sees {path}={view.now.get(path)} instead of its data {content}"
        commits = self.commits[-1:] if must_be_newest else self.commits
        # If several are as near, the newest is the most telling.
        nearest = min(reversed(commits), key=lambda tree: len(self._differences(stack, view, tree)))
        if differences := self._differences(stack, view, nearest):
            what = "does not run the newest commit" if must_be_newest else "runs no single commit; against the nearest"
            return f"{stack} {what}: {'; '.join(differences)}"
        if self.rehearses and is_bad(files_of(stack, nearest)):
            return f"{stack} runs a bad commit"
        return None

    def data_fault(self, stack: str, on_disk: Files, copies: set[str]) -> str | None:
        """`copies` has the contents of the files that Warren has set aside."""
        if self.rehearses and BAD_START in on_disk:
            return f"{stack} has started on its live data with {on_disk[BAD_START]}"
        for path, content in self.data[stack].items():
            if on_disk.get(path) != content and not (stack in self.forced and content in copies):
                return f"{stack} has lost {path}={content}; the file now has {on_disk.get(path)}"
        return None

    def may_wait(self, stack: str) -> bool:
        return any(self._has_reason_to_wait(member) for member in self._group(stack))

    def _has_reason_to_wait(self, stack: str) -> bool:
        """Whether commits differ in a file with its data, or the newest lacks a file of a writable mount."""
        paths = [f"{stack}/{path}" for path in self.data[stack]]
        if any(tree.get(path) != self.commits[0].get(path) for tree in self.commits for path in paths):
            return True
        writable = (f"{stack}/conf/", f"{stack}/data/")
        return any(path.startswith(writable) and path not in self.commits[-1] for tree in self.commits for path in tree)

    def _differences(self, stack: str, view: View, tree: Tree) -> list[str]:
        expected = files_of(stack, tree)
        # Rule 3 covers the rows. A worker's copy keeps its own version of a file that git changes too.
        exempt = {BAD_START, ROWS}
        if stack == ON_WORKER:
            exempt |= {path for path, content in view.now.items() if content in self.replaced}
        differences = []
        for when, files in (("loaded", view.loaded), ("has", view.now | {"image": view.loaded["image"]})):
            for path in sorted((files.keys() | expected.keys()) - exempt):
                content = files.get(path)
                # An application's write stands for the version that it has replaced.
                if self.replaced.get(content or "", content) != expected.get(path):
                    differences.append(f"it {when} {path}={content}, not {expected.get(path)}")
        return differences

    @staticmethod
    def _group(stack: str) -> set[str]:
        return set(SHARING) if stack in SHARING else {stack}

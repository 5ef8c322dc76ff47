#!/usr/bin/env python3
"""damage-property.py WARREN LIVE REPOSITORY PASSWORD_FILE SEED...: following Warren's advice loses nothing.

It runs on a host whose cluster backs up the directory LIVE. For each seed it damages one file of the repository, runs
what Warren advises and a prune, and compares what plain restic restores before and after.
"""

import concurrent.futures
import hashlib
import json
import pathlib
import random
import re
import shutil
import subprocess
import sys
import tempfile

WARREN, LIVE, REPOSITORY, PASSWORD = sys.argv[1], pathlib.Path(sys.argv[2]), pathlib.Path(sys.argv[3]), sys.argv[4]
HERE = pathlib.Path(__file__).parent


def run(*command, check=False):
    result = subprocess.run([str(word) for word in command], capture_output=True, text=True, check=False)
    assert result.returncode == 0 or not check, f"{command[1:]} failed: {result.stdout}{result.stderr}"
    return result


def restic(part, *arguments):
    return run("restic", "--no-cache", "--no-lock", "--password-file", PASSWORD, "-r", REPOSITORY / part, *arguments)


def digests(directory):
    files = (path for path in directory.rglob("*") if path.is_file())
    return {(str(path.relative_to(directory)), hashlib.sha256(path.read_bytes()).hexdigest()) for path in files}


def restored(snapshot):
    with tempfile.TemporaryDirectory() as target:
        restic(snapshot[0], "restore", "--target", target, snapshot[1])
        return {(snapshot, *file) for file in digests(pathlib.Path(target))}


def restorable(snapshots):
    # Side by side, because restic 0.14 retries a missing file for a minute.
    with concurrent.futures.ThreadPoolExecutor(len(snapshots)) as pool:
        return set().union(*pool.map(restored, snapshots))


def change_files(rng, count):
    for _ in range(count):
        path = LIVE / rng.choice(["", "a", "a/b", "c"]) / rng.choice(["one", "two", "signature.png", "x: forbidden"])
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_bytes(rng.randbytes(rng.choice([1, 900, 40_000, 40_000, 1_500_000])))


def clear(directory):
    for path in directory.iterdir():
        shutil.rmtree(path) if path.is_dir() else path.unlink()


def damage(rng):
    part = rng.choices(["volumes", "cluster"], [5, 1])[0]
    kind = rng.choices(["data/*/*", "index/*", "snapshots/*", "keys/*", "config"], [24, 6, 6, 1, 1])[0]
    # The names are random, so the order of writing makes a seed choose the same file again.
    path = rng.choice(sorted((REPOSITORY / part).glob(kind), key=lambda path: path.stat().st_mtime_ns))
    how = rng.choices(["flip", "zero", "truncate", "delete"], [10, 4, 1, 1])[0]
    data = bytearray(path.read_bytes())
    offset = int(rng.random() * len(data))
    if how == "flip":
        data[offset] ^= 1
    elif how == "zero":
        data[offset : offset + 4096] = bytes(len(data[offset : offset + 4096]))
    else:
        del data[offset:]
    path.unlink() if how == "delete" else path.write_bytes(data)
    return kind, f"{how} {path.relative_to(REPOSITORY)} at {offset}"


def back_up(rng):
    """Starts a new destination with three backups, and returns their snapshots."""
    run(WARREN, "backup", "delete", "test")
    shutil.rmtree(REPOSITORY, ignore_errors=True)
    run(HERE / "quick-repository.py", REPOSITORY, PASSWORD, check=True)
    options = ["--password-file", PASSWORD, "--schedule", "0 0 29 2 *", "--keep", "100"]
    run(WARREN, "backup", "add", "test", REPOSITORY, *options, check=True)
    clear(LIVE)
    for count, selection in [(8, ["rows"]), (3, ["rows"]), (3, [])]:
        change_files(rng, count)
        run(WARREN, "backup", "run", *selection, check=True)
    return [(path.parts[-3], path.name) for path in REPOSITORY.glob("*/snapshots/*")]


def follow_advice(kind):
    """Returns whether Warren has declared the destination usable."""
    result = run(WARREN, "backup", "check", "--read-data")
    for _ in range(3):
        advice = re.search(r"run 'warren (backup (?:repair \S+?|run))'", result.stderr)
        if result.returncode == 0 or not advice:
            break
        words = advice.group(1).split()
        run(WARREN, *words, *(["--yes"] if "repair" in words else []), check=True)
        result = run(WARREN, "backup", "check", "--read-data")
    # No program can open a repository without its config and keys.
    if kind in ["keys/*", "config"]:
        run(WARREN, "backup", "prune")
        return False
    assert result.returncode == 0, f"the advice does not end the damage: {result.stderr}"
    run(WARREN, "backup", "prune", check=True)
    return True


def try_seed(seed):
    rng = random.Random(seed)
    snapshots = back_up(rng)
    saved = restorable(snapshots)
    fate = rng.choice(["kept", "changed", "replaced"])
    if fate == "replaced":
        clear(LIVE)
    change_files(rng, 0 if fate == "kept" else 4)
    kind, what = damage(rng)
    print(f"seed {seed}: {what}; the live data is {fate}", flush=True)
    before = restorable(snapshots) & saved
    is_usable = follow_advice(kind)
    after = restorable(snapshots) & saved
    assert before <= after, f"restic no longer restores {sorted(before - after)}"
    if not is_usable:
        return
    listed = json.loads(run(WARREN, "backup", "snapshots", "-o", "json", check=True).stdout)
    whole = {snapshot["id"] for snapshot in listed if not snapshot.get("damaged")}
    assert not {file for file in saved - after if file[0][1] in whole}, "a damaged snapshot is not marked"
    run(WARREN, "backup", "run", "rows", check=True)
    newest = {(path.removeprefix("data/"), digest) for _, path, digest in restored(("volumes", "latest"))}
    assert newest == digests(LIVE), "the next backup differs from the live data"
    print(f"  of {len(saved)} files restic restored {len(before)}, and now {len(after)}", flush=True)


for argument in sys.argv[5:]:
    try_seed(int(argument))

#!/usr/bin/env python3
"""damage-property.py WARREN LIVE REPOSITORY PASSWORD_FILE SEED...: following Warren's advice loses nothing.

It runs on a host whose cluster backs up the directory LIVE. For each seed it damages one file of the repository, runs
what Warren advises and a prune, and compares what plain restic restores before and after. Then it forgets and prunes
with plain restic, and puts the lost files back. Each backup that Warren has called saved since it saw the damage must
restore whole.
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
# The contents of all files of the present seed.
WRITTEN = []


def run(*command, check=False):
    result = subprocess.run([str(word) for word in command], capture_output=True, text=True, check=False)
    assert result.returncode == 0 or not check, f"{command[1:]} failed: {result.stdout}{result.stderr}"
    return result


def restic(part, *arguments):
    return run("restic", "--no-cache", "--no-lock", "--password-file", PASSWORD, "-r", REPOSITORY / part, *arguments)


def digests(directory):
    files = (path for path in directory.rglob("*") if path.is_file())
    return {(str(path.relative_to(directory)), hashlib.sha256(path.read_bytes()).hexdigest()) for path in files}


def files_with_lost_blobs(snapshot):
    blobs = re.findall(r"blob ([0-9a-f]{64}) not found in index", restic(snapshot[0], "check").stderr)
    found = restic(snapshot[0], "find", "--json", "--snapshot", snapshot[1], "--blob", *blobs).stdout
    return [json.loads(path) for path in re.findall(r'"path":(".*?")', found)]


def restored(snapshot):
    with tempfile.TemporaryDirectory() as target:
        command = [snapshot[0], "restore", "--target", target, snapshot[1]]
        # restic writes no file at all while one of them needs a blob that the index lacks.
        if "unknown blob" in restic(*command).stderr.lower():
            restic(*command, *(f"--exclude={path}" for path in files_with_lost_blobs(snapshot)))
        return {(snapshot, *file) for file in digests(pathlib.Path(target))}


def warren(*arguments, check=False):
    """Runs a command after the damage was seen. Each backup of LIVE that it calls saved must restore whole."""
    result = run(WARREN, *arguments, check=check)
    for snapshot in re.findall(r"rows +saved \S+ as ([0-9a-f]{8})", result.stdout):
        with tempfile.TemporaryDirectory() as target:
            errors = restic("volumes", "restore", "--target", target, snapshot)
            assert errors.returncode == 0, f"{snapshot} was called saved, and restic says: {errors.stderr}"
            assert digests(pathlib.Path(target) / "data") == digests(LIVE), f"{snapshot} differs from the live data"
    return result


def restorable(snapshots):
    # Side by side, because restic 0.14 retries a missing file for a minute.
    with concurrent.futures.ThreadPoolExecutor(len(snapshots)) as pool:
        return set().union(*pool.map(restored, snapshots))


def change_files(rng, count):
    for _ in range(count):
        path = LIVE / rng.choice(["", "a", "a/b", "c"]) / rng.choice(["one", "two", "signature.png", "x: forbidden"])
        path.parent.mkdir(parents=True, exist_ok=True)
        WRITTEN.append(rng.randbytes(rng.choice([1, 900, 40_000, 40_000, 1_500_000])))
        path.write_bytes(WRITTEN[-1])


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
    WRITTEN.clear()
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
        warren(*words, *(["--yes"] if "repair" in words else []), check=True)
        result = run(WARREN, "backup", "check", "--read-data")
    # No program can open a repository without its config and keys.
    if kind in ["keys/*", "config"]:
        run(WARREN, "backup", "prune")
        return False
    assert result.returncode == 0, f"the advice does not end the damage: {result.stderr}"
    run(WARREN, "backup", "prune", check=True)
    return True


def forget_and_prune(rng, damaged):
    """As an owner does who cleans up with plain restic. The marks go too."""
    for part in ["volumes", "cluster"]:
        command = ["restic", "--no-cache", "--password-file", PASSWORD, "-r", REPOSITORY / part]
        listed = json.loads(restic(part, "snapshots", "--json").stdout)
        ids = [entry["id"] for entry in listed if entry["id"] in damaged or entry["hostname"] == "warren-damage"]
        if ids:
            run(*command, "forget", *ids, check=True)
        run(*command, "prune", "--max-unused", rng.choice(["0", "unlimited"]), check=True)


def back_up_whole():
    result = warren("backup", "run", "rows", check=True)
    assert " saved " in result.stdout, f"the backup is not called saved: {result.stdout}"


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
    if rng.random() < 0.5 and "Nothing was changed" in run(WARREN, "backup", "repair", "test", "--dry-run").stdout:
        warren("backup", "run", "rows")
    is_usable = follow_advice(kind)
    after = restorable(snapshots) & saved
    assert before <= after, f"restic no longer restores {sorted(before - after)}"
    if not is_usable:
        return
    listed = json.loads(run(WARREN, "backup", "snapshots", "-o", "json", check=True).stdout)
    whole = {snapshot["id"] for snapshot in listed if not snapshot.get("damaged")}
    assert not {file for file in saved - after if file[0][1] in whole}, "a damaged snapshot is not marked"
    back_up_whole()
    if rng.random() < 0.7:
        forget_and_prune(rng, {snapshot["id"] for snapshot in listed} - whole)
    for number, contents in enumerate(WRITTEN):
        (LIVE / f"back-{number}").write_bytes(contents)
    back_up_whole()
    run(WARREN, "backup", "check", "--read-data", check=True)
    print(f"  of {len(saved)} files restic restored {len(before)}, and now {len(after)}", flush=True)


for argument in sys.argv[5:]:
    try_seed(int(argument))

#!/usr/bin/env python3
"""play.py SEED NUMBER: plays one seed of the scenario follow-random, as the NUMBERth on its fleet."""

import os
import re
import sys
import time

from judge import Judge
from plan import (
    KINDS,
    ON_WORKER,
    STACKS,
    Action,
    DeployByHand,
    KilledPass,
    Pass,
    Planner,
    Push,
    Reboot,
    Write,
    first_tree,
)
from world import FLEET, TIME_FACTOR, Command, Failure, World

ADVISED_COMMAND = re.compile(r": (git [^;\n]+)")


class Player:
    def __init__(self, world: World, rehearses: bool) -> None:
        self.world = world
        self.judge = Judge(first_tree(), rehearses)
        self.steps: list[str] = []
        self.began = time.monotonic()
        # The time of the last pass that has deployed, or a first guess.
        self.pass_seconds = 6.0 if rehearses else 3.0
        self.is_rewritten = False
        self.is_interrupted = False

    def note(self, step: object) -> None:
        self.steps.append(f"{time.monotonic() - self.began:5.1f} s  {step}")
        print(f"== {self.steps[-1]}", file=self.world.transcript, flush=True)

    def set_up(self) -> None:
        self.note("three stacks are deployed by hand")
        self.world.clone(first_tree())
        for stack in STACKS:
            self.world.write_env_file(stack, f"token-of-{stack}")
            self.judge.note_write(stack, ".env", f"token-of-{stack}", earlier=None)
        for command in [self.compose_up(stack) for stack in STACKS]:
            command.wait(0)
        self.judge_applications()
        for stack in STACKS:
            files = {path: f"first-{path[:4]}-of-{self.world.name(stack)}" for path in ("data/live.db", "conf/cache")}
            for path, content in files.items():
                self.write(Write(stack, path, content))
            if stack == ON_WORKER:
                self.world.find_worker_copies(files)

    def play(self, action: Action) -> None:
        self.note(action)
        match action:
            case Push():
                self.world.push(action)
                self.judge.note_push(action.tree)
                self.is_rewritten |= action.drops > 0
                return
            case Pass():
                self.whole_pass()
            case KilledPass():
                self.killed_pass(action)
            case Write():
                self.write(action)
            case Reboot(host):
                self.world.start("fleet_power_off", host).wait(0)
                self.world.start("power_on", host).wait(0)
            case DeployByHand(stack):
                # It may fail; the applications show whether that has done harm.
                self.compose_up(stack).wait()
        self.judge_data()
        if not self.is_interrupted:
            self.judge_applications()

    def finish(self, push: Push) -> None:
        self.play(push)
        self.play(Pass())
        if waiting := self.world.waiting_stacks():
            # A failure that the commit has not caused gets its first retry.
            self.play(Pass())
            waiting = self.world.waiting_stacks()
        # Twice, because a stack may wait for another that shares a file with it.
        for stack in STACKS * 2:
            if stack not in waiting:
                continue
            if not self.judge.may_wait(stack):
                raise Failure(f"{stack} waits at a good commit, and no step has given it a reason")
            self.note(f"a pass with --deploy {stack}")
            self.judge.note_forced(stack)
            self.follow("--deploy", self.world.name(stack)).wait(0, 1)
            self.judge_data()
            waiting = self.world.waiting_stacks()
        self.note("every stack has to run the newest commit")
        self.judge_applications(must_be_newest=True)

    def follow(self, *options: str) -> Command:
        self.judge.note_pass()
        rehearse = ["--rehearse"] if self.judge.rehearses else []
        return self.world.as_owner("warren", "stack", "follow", self.world.checkout, *rehearse, *options)

    def compose_up(self, stack: str) -> Command:
        return self.world.as_owner("warren", "compose", "up", "-d", "--build", directory=stack)

    def whole_pass(self) -> None:
        began = time.monotonic()
        command = self.follow()
        status = command.wait(0, 1)
        seconds = time.monotonic() - began
        if status == 0 and seconds > 1.5:
            self.pass_seconds = seconds
        if status == 1 and self.is_rewritten and (advice := ADVISED_COMMAND.search(command.output)):
            self.note(f"the owner runs the advised command, and a pass: {advice[1]}")
            self.world.as_owner("sh", "-c", advice[1]).wait()
            self.judge_data()
            self.follow().wait(0, 1)
        self.is_rewritten = self.is_interrupted = False

    def killed_pass(self, action: KilledPass) -> None:
        command = self.follow()
        while command.warren() is None and command.process.poll() is None:
            time.sleep(0.01)
        deadline = time.monotonic() + action.fraction * self.pass_seconds
        while time.monotonic() < deadline and command.process.poll() is None:
            time.sleep(0.01)
        if command.process.poll() is None:
            command.kill(action.with_children)
        if command.wait() in (0, 1):
            self.note("(it had ended)")
        self.is_interrupted = True

    def write(self, action: Write) -> None:
        view = self.world.view(action.stack)
        if view is None:
            self.note("(it is down)")
        elif self.world.request(action.stack, f"write?{action.path}={action.content}") is None:
            raise Failure(f"{action.stack} cannot write {action.path}")
        else:
            self.judge.note_write(action.stack, action.path, action.content, earlier=view.now.get(action.path))

    def judge_data(self) -> None:
        for stack in STACKS:
            copies = self.world.copies(stack) if stack in self.judge.forced else set()
            if fault := self.judge.data_fault(stack, self.world.files_on_disk(stack), copies):
                raise Failure(fault)

    def judge_applications(self, must_be_newest: bool = False) -> None:
        """Gives containers time to start."""
        deadline = time.monotonic() + 20 * TIME_FACTOR
        for stack in STACKS:
            while fault := self.judge.view_fault(stack, view := self.world.view(stack), must_be_newest):
                if time.monotonic() > deadline:
                    raise Failure(fault)
                time.sleep(0.2)
            self.judge.note_view(stack, view)

    def delete_stacks(self) -> None:
        """Keeps their files and volumes, for inspection."""
        for command in [self.world.start("api", "stack", "delete", self.world.name(stack)) for stack in STACKS]:
            command.wait()


def main() -> None:
    seed, number = map(int, sys.argv[1:])
    kinds = os.environ.get("FOLLOW_DRAWS", "").split() or KINDS
    if unknown := set(kinds) - set(KINDS):
        sys.exit(f"error: FOLLOW_DRAWS has {' '.join(sorted(unknown))}; choose from: {' '.join(KINDS)}")
    planner = Planner(seed, kinds)
    rehearses = seed % 2 == 1
    with open(FLEET / f"log/seed-{seed}.txt", "w") as transcript:
        player = Player(World(number, transcript), rehearses)
        try:
            player.set_up()
            for action in planner.plan(int(os.environ.get("FOLLOW_STEPS", "6"))):
                player.play(action)
            player.finish(planner.last_push())
        except Failure as failure:
            print(f"seed {seed}, {'with' if rehearses else 'without'} --rehearse", *player.steps, sep="\n")
            sys.exit(f"FAULT: {failure}\nThe commands and their output are in {transcript.name}")
        finally:
            player.note("the stacks are deleted")
            player.delete_stacks()


if __name__ == "__main__":
    main()

"""Shows that the owner's judge fails on wrong answers, and that the owner finds the commands in Warren's advice."""

import unittest
from dataclasses import replace
from typing import Any

from advice import advised_commands
from expectations import Answer, Expectation, Release, Rows, Settings, State

RIGHT = Answer("p1", 1, 1, "v0", "c0", {"volume": {1, 2}}, {"volume": 0})


class ExpectationTests(unittest.TestCase):
    def setUp(self) -> None:
        release = Release(1, Settings(mounts=frozenset({"volume"})))
        self.db = Expectation("db", release, state=State.RUNNING, data={"volume": Rows({1, 2}, {1, 2, 3})})

    def fails(self, words: str, **changes: Any) -> None:
        self.assertRegex("\n".join(self.db.faults(replace(RIGHT, **changes))), words)

    def test_the_right_answer_passes(self) -> None:
        self.assertEqual(self.db.faults(RIGHT), [])

    def test_silence_fails_unless_the_service_may_wait(self) -> None:
        self.assertEqual(self.db.faults(None), ["rule 1: db does not answer"])
        self.db.may_wait = True
        self.assertEqual(self.db.faults(None), [])

    def test_a_stopped_service_must_not_answer(self) -> None:
        self.db.state = State.STOPPED
        self.fails("rule 1.*is stopped")

    def test_each_part_of_a_release_is_compared(self) -> None:
        self.fails("rule 1.*files of image 0", version=0, declared_version=0)
        self.fails("rule 1.*variables of image 2", declared_version=2)
        self.fails("rule 1.*variable v1", variable="v1")
        self.fails("rule 1.*configuration c1", config="c1")
        self.fails("rule 1.*mounts", rows={})

    def test_an_acknowledged_row_must_be_there(self) -> None:
        self.fails("rule 2.*lacks 1 rows", rows={"volume": {1, 3}})

    def test_a_row_that_was_given_up_must_not_return(self) -> None:
        self.fails("rule 3.*that went", rows={"volume": {1, 2, 4}})

    def test_a_row_that_was_shown_must_stay(self) -> None:
        self.db.accept(replace(RIGHT, rows={"volume": {1, 2, 3}}))
        self.fails("rule 2")

    def test_an_allowed_image_must_stay_once_it_runs(self) -> None:
        self.db.other_versions = {2}
        self.db.accept(replace(RIGHT, version=2, declared_version=2))
        self.fails("rule 1.*files of image 1, not 2")

    def test_a_process_is_replaced_only_on_request(self) -> None:
        self.db.accept(RIGHT)
        self.fails("rule 5.*was restarted", process="p2")
        self.db.keeps_process = False
        self.fails("rule 1.*was not restarted")


class AdviceTests(unittest.TestCase):
    def commands(self, message: str) -> list[str]:
        return [" ".join(command) for command in advised_commands(message)]

    def test_commands_that_only_look_are_no_way_out(self) -> None:
        self.assertEqual(self.commands("it failed; see 'warren service logs a'; see: warren df"), [])

    def test_all_commands_of_the_first_alternative_are_taken(self) -> None:
        message = "to get it back: warren volume adopt a && warren volume adopt b; or run: warren service update c"
        self.assertEqual(self.commands(message), ["volume adopt a", "volume adopt b"])

    def test_the_data_that_docker_serves_is_not_given_up(self) -> None:
        message = "to keep it, run 'warren compose up -d --ignore-docker'; for Docker's, run 'warren volume delete a'"
        self.assertEqual(self.commands(message), ["volume delete a"])

"""Shows that the owner's judge fails on wrong answers, and that the owner finds the commands in Warren's advice."""

import unittest
from dataclasses import replace
from pathlib import Path
from typing import Any
from unittest.mock import MagicMock, patch

from advice import advised_commands, advised_deploy
from applications import Image, Service
from expectations import Answer, Expectation, Release, Rows, Settings, State
from hosts import Failure
from judge import Violation
from project_steps import Project
from script import parse
from servers import Result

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

    def test_a_restart_must_read_the_edited_configuration(self) -> None:
        self.db.other_configs = {"c0"}
        self.db.expect_restart("c1")
        self.fails("rule 1.*configuration c0, not c1")

    def test_each_mount_must_acknowledge_a_write(self) -> None:
        self.db.has_image_volume = True
        self.assertEqual(self.db.faults_of_write(["image", "volume"]), [])
        self.assertEqual(self.db.faults_of_write(["image"]), ["rule 1: db cannot write to its volume mount"])
        self.assertEqual(self.db.faults_of_write(None), ["rule 1: db does not answer a write"])


class ProjectTests(unittest.TestCase):
    """A mock stands for Warren, and gives wrong results. The blog runs image 0, and its tag has image 1."""

    def setUp(self) -> None:
        images = [Image("good", 0), Image("good", 0)]
        self.blog = Service("blog", Release(0, Settings()), True, State.RUNNING, project="blog", images=images)
        self.site = MagicMock(services={"blog": self.blog})
        self.project = Project("blog", self.site)

    def deploy(self, number: int, undoes_failure: bool = False) -> None:
        self.site.hosts.query.return_value = [{"number": number}]
        self.project.note_deploy(undoes_failure)

    def test_a_rollback_to_a_deploy_that_worked_must_not_be_refused(self) -> None:
        self.deploy(1)
        self.deploy(2)
        self.site.run.return_value = Result(1, "error: it has no earlier deploy")
        self.assertRaisesRegex(Violation, "rule 3.*exits with 1", self.project.rollback)

    def test_a_rollback_must_not_return_to_a_failed_deploy(self) -> None:
        self.deploy(1)
        self.deploy(3, undoes_failure=True)
        self.site.run.return_value = Result(0, "")
        self.assertRaisesRegex(Violation, "rule 3.*exits with 0", self.project.rollback)

    def test_an_update_must_name_the_way_back_to_its_data(self) -> None:
        self.site.must.return_value = Result(0, "Stack updated: blog")
        self.assertRaisesRegex(Violation, "rule 4.*names no rollback", self.project.update)

    def test_an_update_that_changed_nothing_must_keep_the_process(self) -> None:
        self.blog.images.pop()
        self.deploy(1)
        self.site.must.return_value = Result(0, "No new image was found; nothing was changed")
        self.project.update()
        self.assertIs(self.blog.keeps_process, True)

    def test_outdated_must_succeed(self) -> None:
        self.site.run.return_value = Result(1, "")
        self.assertRaisesRegex(Violation, "rule 3.*exits with 1", self.project.outdated)

    def test_outdated_must_be_right_before_its_advice_is_followed(self) -> None:
        self.site.run.return_value = Result(0, f"run: warren image follow {self.blog.image}")
        self.site.hosts.query.return_value = [{"service": "blog_blog", "state": "IMAGE_STATE_CURRENT"}]
        self.assertRaisesRegex(Violation, "rule 3.*says IMAGE_STATE_CURRENT", self.project.outdated)
        self.site.follow.assert_not_called()

    def test_only_a_critical_condition_of_a_silent_service_reports_it(self) -> None:
        cases = [("shop_db", "CRITICAL", 1), ("blog_blog", "WARNING", 1), ("blog_blog", "CRITICAL", 0)]
        for name, severity, count in cases:
            self.site.conditions.return_value = [{"severity": severity, "subject": {"name": name}}]
            with self.subTest(name=name, severity=severity), patch("project_steps.ask", return_value=None):
                self.project.require_bad_status()
                find_faults = self.site.await_none.call_args.args[0]
                self.assertEqual(len(find_faults()), count)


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

    def test_the_deploy_with_the_earlier_data_is_found(self) -> None:
        self.assertEqual(advised_deploy("whose copy is --to 1; run: warren stack rollback a --to 3 --with-data"), 3)
        self.assertIsNone(advised_deploy("run: warren stack rollback a --to 3"))


class ScriptTests(unittest.TestCase):
    START = "servers 1 managers 1\nservice proxy\nservice web\nservice db volume\nservice blog\ninstall\n"

    def test_the_kept_scripts_are_valid(self) -> None:
        paths = list(Path(__file__).with_name("scripts").glob("*.txt"))
        self.assertTrue(paths)
        for path in paths:
            self.assertIn("install", parse(path.read_text()))

    def test_comments_and_empty_lines_are_dropped(self) -> None:
        self.assertEqual(parse(f"# why\n{self.START}\n stop  shop db\n")[-2:], ["install", "stop shop db"])

    def test_a_wrong_step_is_named(self) -> None:
        for line in (
            "publish blog crashs update", "edit db varible up", "edit db config up", "up shop --rehears", "up db",
            "stop blog db", "prune all", "reboot h2", "power-cut", "takeover", "upgrade", "install", "service db",
        ):  # fmt: skip
            with self.subTest(line), self.assertRaisesRegex(Failure, f"'{line}' is not a valid line"):
                parse(self.START + line)

    def test_a_wrong_beginning_is_refused(self) -> None:
        for old, new, words in (
            (self.START, "", "has to begin"),
            ("managers 1", "managers 3", "has to begin"),
            ("managers 1", "managers 1 doker", "has to begin"),
            ("volume", "volumes", "'service db volumes' is not a valid line"),
            ("service web\n", "", "one line 'service web'"),
            ("install\n", "", "no line 'install'"),
        ):
            with self.subTest(words), self.assertRaisesRegex(Failure, words):
                parse(self.START.replace(old, new))

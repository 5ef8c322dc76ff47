"""The judge accepts what the rules allow, and nothing else."""

import unittest

from judge import Judge, View, files_of
from plan import first_tree


def view(**changes: str) -> View:
    files = files_of("shop", first_tree()) | {path.replace("_", "/"): word for path, word in changes.items()}
    return View(files, dict(files))


class JudgeTest(unittest.TestCase):
    def setUp(self) -> None:
        self.judge = Judge(first_tree(), rehearses=True)
        self.judge.note_push(first_tree() | {"shop/image": "v1", "shop/conf/saved": "v1"})

    def test_an_old_commit_is_accepted_until_the_end(self) -> None:
        self.assertIsNone(self.judge.view_fault("shop", view()))
        self.assertIsNotNone(self.judge.view_fault("shop", view(), must_be_newest=True))
        self.assertIsNone(self.judge.view_fault("shop", view(image="v1", conf_saved="v1"), must_be_newest=True))

    def test_a_mix_of_commits_is_a_fault(self) -> None:
        self.assertIsNotNone(self.judge.view_fault("shop", view(image="v1")))
        self.assertIsNotNone(self.judge.view_fault("shop", View(view().loaded, view(conf_saved="v1").now)))

    def test_only_a_bad_commit_without_a_rehearsal_may_stop_an_application(self) -> None:
        for rehearses in (True, False):
            judge = Judge(first_tree(), rehearses)
            judge.note_push(first_tree() | {"shop/image": "bad1"})
            judge.note_pass()
            self.assertEqual(judge.view_fault("shop", None) is not None, rehearses)
            self.assertIsNotNone(judge.view_fault("site", None))

    def test_a_saved_file_belongs_to_the_commit_that_it_was_saved_over(self) -> None:
        self.judge.note_write("shop", "conf/saved", "written", earlier="v0")
        self.assertIsNone(self.judge.view_fault("shop", view(conf_saved="written")))
        self.assertIsNotNone(self.judge.view_fault("shop", view(image="v1", conf_saved="written")))

    def test_only_a_forced_deploy_may_move_data_to_a_copy(self) -> None:
        self.assertIsNotNone(self.judge.data_fault("shop", {}, {"rows-of-shop"}))
        self.judge.note_forced("shop")
        self.assertIsNone(self.judge.data_fault("shop", {}, {"rows-of-shop"}))
        self.assertIsNotNone(self.judge.data_fault("shop", {}, set()))

    def test_a_wait_needs_a_reason(self) -> None:
        self.assertFalse(self.judge.may_wait("shop"))
        self.judge.note_write("shop", "conf/saved", "written", earlier="v0")
        self.assertEqual([self.judge.may_wait(stack) for stack in ("shop", "site", "edge")], [True, True, False])

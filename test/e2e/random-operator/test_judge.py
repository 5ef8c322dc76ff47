"""Shows that the judge fails on data that breaks a rule."""

import unittest
from pathlib import Path

from judge import Directory, Judge, Violation, Writer

KEY = "volume:rows"
OLD = Writer("p1", "t1", "a_db", "1", KEY)
NEW = Writer("p2", "t2", "a_db", "1", KEY)
RENAMED = Writer("p3", "t3", "a_store", "1", KEY)


def directory(marker: str, *log: Writer, trashed: bool = False) -> Directory:
    return Directory("h2", Path("/data"), marker, trashed, list(log))


class JudgeTests(unittest.TestCase):
    def setUp(self) -> None:
        self.judge = Judge()
        self.check(directory("one", OLD))

    def check(self, *directories: Directory, is_excused: bool = False) -> None:
        self.judge.check(list(directories), lambda _writer, _directory: is_excused)

    def fails(self, words: str, *directories: Directory, is_excused: bool = False) -> None:
        with self.assertRaisesRegex(Violation, words):
            self.check(*directories, is_excused=is_excused)

    def test_writers_in_turn_pass(self) -> None:
        self.check(directory("one", OLD, OLD, NEW, NEW, RENAMED))

    def test_empty_directory(self) -> None:
        self.fails("rule 1.*the new two", directory("one", OLD), directory("two", NEW))

    def test_excused_empty_directory_becomes_the_data(self) -> None:
        self.check(directory("one", OLD), directory("two", NEW), is_excused=True)
        self.fails("rule 1.*not two", directory("one", OLD, RENAMED), directory("two", NEW))

    def test_old_copy(self) -> None:
        self.fails("rule 1.*old copy", directory("one", OLD), directory("one", NEW))

    def test_old_copy_that_was_asked_for(self) -> None:
        old = directory("one", OLD, trashed=True)
        self.check(old, directory("one", OLD, NEW))
        self.judge.expect_copy(KEY, old)
        self.check(directory("one", OLD, RENAMED), directory("one", OLD, NEW, trashed=True))
        self.fails("rule 1", directory("one", OLD, RENAMED), directory("one", OLD, NEW))
        self.fails("rule 2.*replaced copy", directory("one", OLD, RENAMED))

    def test_data_of_another_name_has_no_excuse(self) -> None:
        stranger = Writer("p4", "t4", "b_db", "1", "volume:other")
        self.fails("rule 1.*the data of volume:rows", directory("one", OLD, stranger), is_excused=True)

    def test_reader_of_other_data(self) -> None:
        self.judge.check_view("a_web", KEY, "one")
        with self.assertRaisesRegex(Violation, "rule 1"):
            self.judge.check_view("a_web", KEY, None)

    def test_left_behind_in_silence(self) -> None:
        self.judge.check_reported([KEY], "warning: volume rows on node h2 is left behind")
        with self.assertRaisesRegex(Violation, "rule 1"):
            self.judge.check_reported([KEY], "note: volume rows is kept\nwarning: volume other is left behind")

    def test_trashed_unasked(self) -> None:
        self.fails("rule 2.*no command", directory("one", OLD, trashed=True))

    def test_deleted_without_the_trash(self) -> None:
        self.judge.deletable.add("one")
        self.fails("rule 2.*gone")

    def test_lost_writes(self) -> None:
        self.fails("rule 2.*gone", directory("one"))

    def test_deleted_name_starts_afresh(self) -> None:
        self.judge.deletable.add("one")
        self.check(directory("one", OLD, trashed=True), directory("two", NEW))

    def test_overlap_within_a_slot(self) -> None:
        self.fails("rule 3", directory("one", OLD, NEW, OLD))

    def test_overlap_of_two_services(self) -> None:
        self.fails("rule 3", directory("one", OLD, RENAMED, OLD))

    def test_overlap_that_a_file_asked_for(self) -> None:
        self.judge.allow_sharing(KEY, "a_db", "a_store")
        self.check(directory("one", OLD, RENAMED, OLD))


if __name__ == "__main__":
    unittest.main()

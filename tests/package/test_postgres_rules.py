"""The decisions of the included PostgreSQL."""
import pathlib
import sys
import unittest

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2] / "docs/examples/postgres17"))
import rules  # noqa: E402

RELEASED = {"hasData": True}
GOOD = {**RELEASED, "hasGoodDisk": True, "wasFenced": False, "stuckAt": None}


def wal(timeline, number):
    return f"{timeline:08X}{number:016X}"


def backup(kind, stop):
    return {"type": kind, "timestamp": {"stop": stop}, "archive": {"start": wal(1, 1)}}


class Rules(unittest.TestCase):
    def test_a_primary_is_fenced_only_if_that_helps(self):
        hung, full = rules.Disk(21, None, 21, False), rules.Disk(21, "full", 0, False)
        slow, fenced = {**GOOD, "hasGoodDisk": False}, {**GOOD, "wasFenced": True}
        for name, disk, peers, expected in (
                ("hung", hung, [GOOD, GOOD], True),
                ("beside an older image", hung, [RELEASED, RELEASED], True),
                ("a short stall", hung._replace(unwritable_seconds=19), [GOOD, GOOD], False),
                ("slow, but flushing WAL", hung._replace(idle_seconds=3), [GOOD, GOOD], False),
                ("full, and reusing WAL files", full, [GOOD, GOOD], True),
                ("full for a moment", full._replace(unwritable_seconds=3), [GOOD, GOOD], False),
                ("another bad disk", full, [GOOD, slow], False),
                ("a missing standby", hung, [GOOD], False),
                ("an empty standby", hung, [GOOD, {**GOOD, "hasData": False}], False),
                ("the second stall", hung, [GOOD, fenced], True),
                ("the third stall", hung, [fenced, fenced], False),
                ("back at the first host", hung._replace(was_fenced=True), [GOOD, fenced], False),
                ("the third stall lasts", rules.Disk(301, None, 301, False), [fenced, fenced], True)):
            with self.subTest(name):
                self.assertEqual(rules.must_fence(disk, dict(enumerate(peers))), expected)

    def test_the_standby_with_more_wal_keeps_its_data(self):
        for streaming, peers, expected in (
                (["2.db"], {"2.db": RELEASED}, True),
                (["1.db", "2.db"], {"2.db": GOOD}, False),
                (["pg_basebackup"], {"2.db": GOOD}, False),
                ([], {}, False),
                ([], {"2.db": {"stuckAt": 101}}, True),
                ([], {"2.db": {"stuckAt": 99}}, False),
                ([], {"2.db": {"stuckAt": 100}}, True),
                ([], {"0.db": {"stuckAt": 100}}, False)):
            with self.subTest(streaming=streaming, peers=peers):
                self.assertEqual(rules.may_rebuild("1.db", 100, streaming, peers), expected)

    def test_base_backups_are_due(self):
        full, day = backup("full", 0), 86400
        for backups, timeline, has_gap, now, expected in (
                ([], 1, False, 0, "full"),
                ([full], 1, False, day - 1, None),
                ([full], 1, False, day + 1, "diff"),
                ([full], 2, False, 5, "diff"),
                ([full], 1, True, 5, "diff"),
                ([full, backup("diff", 7 * day)], 1, False, 7 * day + 1, "full")):
            with self.subTest(timeline=timeline, has_gap=has_gap, now=now):
                self.assertEqual(rules.due_backup(backups, f"{timeline:08X}", has_gap, now), expected)

    def test_a_standby_without_a_reported_position_is_not_empty(self):
        file, start = "000000030000000200000005", 0x200500000
        for xlog, expected in ({}, start), ({"received_location": None}, start), ({"received_location": start + 9, "replayed_location": start + 4}, start + 9):
            self.assertEqual(rules.wal_end(file, xlog), expected)

    def test_a_restore_starts_from_a_backup_that_has_ended(self):
        first, second = backup("full", 10), backup("diff", 20)
        for target, expected in (10.5, None), (11, first), (20.5, first), (21, second), (None, second):
            self.assertEqual(rules.base_backup([first, second], target), expected)

    def test_only_complete_wal_files_are_inherited(self):
        done = [wal(1, 3), wal(1, 4), wal(1, 5), wal(1, 6), wal(2, 6), "00000002.history", wal(2, 7) + ".partial"]
        self.assertEqual(rules.inherited_wal(done, [*done, wal(3, 7), wal(1, 9)], wal(1, 4)), [wal(1, 4), wal(1, 5), wal(2, 6)])


if __name__ == "__main__":
    unittest.main()

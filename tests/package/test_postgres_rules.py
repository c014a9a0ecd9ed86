"""The decisions of the included PostgreSQL."""
import pathlib
import sys
import unittest

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2] / "docs/examples/postgres17"))
import rules  # noqa: E402

RELEASED = {"hasData": True}
GOOD = {**RELEASED, "hasGoodDisk": True, "wasFenced": False, "stuckPosition": None}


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

    def test_a_standby_deletes_its_data_only_if_both_others_have_its_commits(self):
        def stuck(*position):
            return {**GOOD, "stuckPosition": list(position)}
        source, own, slow = rules.Source("0.db", 5, 500), [3, 100], {**GOOD, "hasGoodDisk": False}
        for name, stuck_at, flushed, other, expected in (
                ("the other has caught up", None, {"2.db": 500}, RELEASED, True),
                ("it streams, but has not flushed", own, {"2.db": 499}, GOOD, False),
                ("its disk is bad", own, {"2.db": 500}, slow, False),
                ("this one streams again", own, {"1.db": 100, "2.db": 500}, GOOD, False),
                ("the other is being rebuilt", own, {"pg_basebackup": 500}, GOOD, False),
                ("it is away", own, {}, None, False),
                ("it has more", own, {}, stuck(3, 101), True),
                ("it has just deleted that", own, {}, {**stuck(3, 101), "hasData": False}, False),
                ("it has less", own, {}, stuck(3, 99), False),
                ("the own position is unknown", None, {}, stuck(3, 101), False),
                ("an older branch is longer", own, {}, stuck(2, 400), False),
                ("a newer branch may be abandoned", own, {}, stuck(4, 400), False),
                ("the primary's timeline", own, {}, stuck(5, 90), True)):
            with self.subTest(name):
                peers = {"0.db": GOOD, "2.db": other} if other else {"0.db": GOOD}
                self.assertEqual(rules.may_rebuild("1.db", stuck_at, source, flushed, peers), expected)
        self.assertFalse(rules.may_rebuild("1.db", own, source, {"2.db": 500}, {"0.db": slow, "2.db": GOOD}))
        tie = [rules.may_rebuild(name, own, source, {}, {"0.db": GOOD, other: stuck(*own)}) for name, other in (("1.db", "2.db"), ("2.db", "1.db"))]
        self.assertEqual(tie, [True, False])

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

    def test_a_position_is_exact_or_unknown(self):
        for xlog, expected in (({}, None), ({"replayed_location": 4, "paused": True}, None), ({"received_location": None, "replayed_location": 4}, [3, 4]),
                               ({"received_location": 9, "replayed_location": 4}, [3, 9])):
            self.assertEqual(rules.wal_end({"timeline": 3, "xlog": xlog}), expected)
        self.assertIsNone(rules.wal_end({"xlog": {"replayed_location": 4}}))

    def test_unarchived_wal_is_kept_while_the_disk_has_space(self):
        for archived, free, expected in (100, 5000, 100), (0, 5000, 0), (100, 400, 800), (1100, 5000, 1000):
            self.assertEqual(rules.keep_wal_from(archived, 1000, free), expected)

    def test_missing_wal_is_counted(self):
        first, second, third, last = 0xFFE, 0xFFF, 1 << 32, (1 << 32) + 1
        for stored, expected in (([wal(1, second), wal(2, third)], 0), ([wal(2, third)], 1), ([wal(1, second) + ".partial"], 2), ([wal(2, second), wal(1, third)], 1)):
            self.assertEqual(rules.count_missing_wal([wal(1, first), *stored, wal(2, last)], wal(1, first), wal(2, last)), expected)

    def test_a_restore_starts_from_a_backup_that_has_ended(self):
        first, second = backup("full", 10), backup("diff", 20)
        for target, expected in (10.5, None), (11, first), (20.5, first), (21, second), (None, second):
            self.assertEqual(rules.base_backup([first, second], target), expected)

    def test_only_complete_wal_files_are_inherited(self):
        done = [wal(1, 3), wal(1, 4), wal(1, 5), wal(1, 6), wal(2, 6), "00000002.history", wal(2, 7) + ".partial"]
        self.assertEqual(rules.inherited_wal(done, [*done, wal(3, 7), wal(1, 9)], wal(1, 4)), [wal(1, 4), wal(1, 5), wal(2, 6)])


if __name__ == "__main__":
    unittest.main()

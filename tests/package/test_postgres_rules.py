"""The decisions of the included PostgreSQL."""
import pathlib
import sys
import unittest

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2] / "docs/examples/postgres17"))
import rules  # noqa: E402

RELEASED = {"hasData": True}
GOOD = {**RELEASED, "hasGoodDisk": True, "wasFenced": False, "stuckAt": None}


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


if __name__ == "__main__":
    unittest.main()

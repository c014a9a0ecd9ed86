"""The parts of scripts/bench that need no cluster: the ratios, and that no process stays behind."""
import os
import pathlib
import signal
import subprocess
import sys
import unittest

import ratios


class Ratios(unittest.TestCase):
    def test_amounts_with_the_same_unit_are_divided(self):
        for theirs, ours, expected in [("100 s, 1,800 MB", "50 s, 1.35 GB", "0.50, 0.75"), ("3.3 s", "330 ms", "0.10"), ("4.0 ms (3.0-9.0)", "2.0 ms (1.0-3.0)", "0.50"),
                                       ("400 /s", "800 /s", "2.00"), ("not measured", "5 ms", ""), ("0 ms", "5 ms", ""), ("5 ms", "5 MB", "")]:
            self.assertEqual(ratios.ratio(theirs, ours), expected, (theirs, ours))

    def test_rows_are_paired_by_name_and_order(self):
        pairs = ratios.paired([["b", "1"], ["a", "2"], ["a", "3"]], [["a", "4"], ["a", "5"], ["c", "6"]])
        self.assertEqual(list(pairs), [("a", "2", "4"), ("a", "3", "5"), ("c", "not measured", "6")])


class Children(unittest.TestCase):
    def test_no_process_outlives_its_section(self):
        for number in (None, signal.SIGINT, signal.SIGTERM, signal.SIGHUP):
            with self.subTest(number):
                self.check_end(number)

    def check_end(self, number):
        program = "import children, os, sys; children.run(['sh', '-c', sys.argv[1]], os.environ)"
        # The inner process leaves its parent and its session, as a native container does.
        section = "(setsid sh -c 'echo $$ $0; exec sleep 1000' $$ &); exec sleep 1000"
        with subprocess.Popen([sys.executable, "-c", program, section], cwd=pathlib.Path(__file__).parent, stdout=subprocess.PIPE, stderr=subprocess.DEVNULL) as bench:
            orphan, command = map(int, bench.stdout.readline().split())
            os.kill(*((bench.pid, number) if number else (command, signal.SIGKILL)))
            bench.wait(60)
        self.assertEqual([pid for pid in (orphan, command) if os.path.exists(f"/proc/{pid}")], [])


if __name__ == "__main__":
    unittest.main()

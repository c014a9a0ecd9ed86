#!/usr/bin/env python3
"""Check that a pass is remembered only for a deterministic test, and only until something changes, and that the summary hides no failure."""
import argparse
import contextlib
import io
import json
import os
import pathlib
import shutil
import subprocess
import tempfile
import unittest
from unittest import mock

import passes
import phase
import summary

PROGRAM = pathlib.Path("build/program")
MODEL = pathlib.Path("tests/model/run")


def compile_c(out, source, *options):
    subprocess.run(["cc", "-w", "-o", out, "-xc", "-", *options], input=source, text=True, check=True)


def append(path):
    with open(path, "ab") as file:
        file.write(b"\n")


def write_script(path, text):
    path.parent.mkdir(parents=True, exist_ok=True)
    path.write_text(f"#!/bin/sh\n{text}\n")
    path.chmod(0o755)


def setUpModule():
    global TEMPLATE
    TEMPLATE = pathlib.Path(tempfile.mkdtemp(prefix="muster-runner-"))
    unittest.addModuleCleanup(shutil.rmtree, TEMPLATE)
    build = TEMPLATE / "build"
    (build / "meson-logs").mkdir(parents=True)
    compile_c(build / "libown.so", "int own(void) { return 0; }", "-shared", "-fPIC")
    compile_c(build / "program", "int own(void); int main(void) { return own(); }", f"-L{build}", "-lown", "-Wl,-rpath,$ORIGIN")
    write_script(TEMPLATE / MODEL, "")
    write_script(TEMPLATE / "log.pml", "")
    for tool in "spin", "gcc", "valgrind":
        write_script(TEMPLATE / "bin" / tool, f'cat "$0.version"; : {tool}')
        (TEMPLATE / "bin" / f"{tool}.version").write_text("1")
    write_script(TEMPLATE / "bin/dpkg-query", 'cat "$0.list"')
    (TEMPLATE / "bin/dpkg-query.list").write_text("libc6-dev 1 installed\nnginx 1 installed\n")


class InClone(unittest.TestCase):
    def setUp(self):
        self.top = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="muster-runner-"))).resolve()
        self.enterContext(mock.patch.dict(os.environ, XDG_CACHE_HOME=str(self.top / "cache")))
        self.clone("first")

    def clone(self, name):
        self.root = shutil.copytree(TEMPLATE, self.top / name)
        self.build = self.root / "build"
        os.environ["PATH"] = f"{self.root}/bin:{os.environ['PATH']}"


class Keys(InClone):
    def key(self, label="unit / x", command=(PROGRAM,), env=None, wrapper=("valgrind", "-q"), build=None):
        words = [str(self.root / word) if isinstance(word, pathlib.Path) else word for word in command]
        return passes.Keys(self.root, build or self.build, self.build, list(wrapper)).key(passes.Test(label, words, env or {}, self.build))

    def model_key(self):
        return self.key("model / log", (MODEL, "holds", pathlib.Path("log.pml")), wrapper=())

    def test_another_clone_has_the_same_keys(self):
        keys = self.key(), self.model_key()
        self.assertNotIn(None, keys)
        self.clone("second")
        os.environ["HOSTNAME"] = "another"
        self.assertEqual((self.key(), self.model_key()), keys)

    def test_each_changed_file_changes_the_key(self):
        for key, names in ((self.key, (PROGRAM, "build/libown.so", "bin/valgrind", "bin/valgrind.version")),
                           (self.model_key, (MODEL, "log.pml", "tests/model/new.pml", "bin/spin", "bin/spin.version", "bin/gcc.version"))):
            before = key()
            for name in names:
                append(self.root / name)
                after = key()
                self.assertNotIn(after, (None, before), name)
                before = after

    def test_only_the_packages_of_a_script_change_its_key(self):
        before = self.model_key()
        (self.root / "bin/dpkg-query.list").write_text("libc6-dev 1 installed\nnginx 2 installed\n")
        self.assertEqual(self.model_key(), before)
        (self.root / "bin/dpkg-query.list").write_text("libc6-dev 2 installed\nnginx 2 installed\n")
        self.assertNotIn(self.model_key(), (None, before))

    def test_each_setting_changes_the_key(self):
        keys = [self.key(), self.key(command=(PROGRAM, "--once")), self.key(env={"ANY": "1"}), self.key(wrapper=("valgrind",)), self.key(wrapper=())]
        for name in "TEST_STRIDE", "TEST_FEWER_ROUNDS", "ASAN_OPTIONS", "WORLD_SEED":
            with mock.patch.dict(os.environ, {name: "77"}):
                keys.append(self.key())
        self.assertEqual(len(set(keys) - {None}), len(keys))

    def test_a_program_that_reaches_the_world_has_no_key(self):
        for function in "clock_gettime", "pthread_create", "socket", "getrandom", "fopen", "dlopen":
            self.assertIsNone(passes.COMPUTING.fullmatch(function))
        compile_c(self.build / "libown.so", "#include <time.h>\nint own(void) { return time(0); }", "-shared", "-fPIC")
        self.assertIsNone(self.key())
        compile_c(self.root / PROGRAM, "#include <time.h>\nint main(void) { return time(0); }")
        self.assertIsNone(self.key())
        compile_c(self.root / PROGRAM, "int main(void) { return 0; }", "-static-pie")
        self.assertIsNone(self.key())

    def test_the_plain_build_decides_for_a_sanitized_program(self):
        other = shutil.copytree(self.build, self.root / "sanitized")
        compile_c(other / "program", "#include <time.h>\nint main(void) { return time(0); }")
        self.assertNotIn(self.key(command=(other / "program",), build=other), (None, self.key()))
        (self.root / PROGRAM).unlink()
        self.assertIsNone(self.key(command=(other / "program",), build=other))

    def test_an_unknown_script_and_a_missing_tool_have_no_key(self):
        self.assertIsNone(self.key("unit / x", (MODEL,)))
        self.assertIsNone(self.key(wrapper=("no-such-tool",)))


class Phases(InClone):
    def run_phase(self, result, meanwhile=""):
        """Run one test with a Meson that reports this result, or none."""
        entry = json.dumps({"name": "muster:unit / x", "result": result, "duration": 1, "stdout": ""}) if result else ""
        write_script(self.root / "bin/meson", f"{meanwhile}\nprintf '%s' '{entry}' >{self.build}/meson-logs/log-p-timed.json")
        test = {"name": "x", "suite": ["muster:unit"], "cmd": [str(self.root / PROGRAM)], "env": {}, "workdir": None, "is_parallel": True}
        options = argparse.Namespace(build=self.build, plain=self.build, wrap=[], meson=[], results=self.top / "p.json")
        with mock.patch.object(passes, "ROOT", self.root), contextlib.redirect_stdout(io.StringIO()):
            return [result.result for result in phase.run_and_remember([test], options)]

    def test_suites_choose_tests_and_an_unknown_suite_is_refused(self):
        def chosen(only, without, *more):
            tests = [{"name": words, "suite": [f"muster:{word}" for word in words.split()]} for words in ("unit", "unit root", "lint root", *more)]
            return [test["name"] for test in phase.choose(tests, only, without)]
        self.assertEqual(chosen("unit lint", "root"), ["unit"])
        self.assertEqual(chosen("unit+root", ""), ["unit root"])
        self.assertEqual(chosen("root", "sim unit+root"), ["lint root"])
        for wrong in "units", "unit rot", "root unit", "integration docker":
            self.assertRaises(SystemExit, chosen, "unit", "", wrong)

    def test_only_a_pass_is_remembered(self):
        for result in "FAIL", "SKIP", "TIMEOUT", None, "OK":
            self.assertEqual(self.run_phase(result), [result or "NOT RUN"])
        self.assertEqual(self.run_phase("FAIL"), ["REMEMBERED"])

    def test_a_change_during_the_test_is_not_remembered(self):
        self.assertEqual(self.run_phase("OK", f"echo >>{self.root / PROGRAM}"), ["OK"])
        self.assertEqual(self.run_phase("FAIL"), ["FAIL"])
        shutil.copy(TEMPLATE / PROGRAM, self.root / PROGRAM)
        self.assertEqual(self.run_phase("FAIL"), ["FAIL"])

    def test_unused_passes_are_forgotten(self):
        passes.remember(["used", "unused"])
        for path in passes.cache_dir("muster-passes").iterdir():
            os.utime(path, (0, 0))
        self.assertTrue(passes.has_passed("used"))
        passes.remember([])
        self.assertEqual((passes.has_passed("used"), passes.has_passed("unused")), (True, False))

    def test_the_summary_counts_each_kind_of_failure(self):
        shutil.copy("/proc/stat", self.top)
        for time, results, last_line, status in (("0 0 1 1 1", ["OK", "REMEMBERED"], "2 passed, 0 failed, 0 skipped", 0),
                                                 ("0 0 1 1 1", ["OK", "NOT RUN", "FAIL"], "1 passed, 2 failed, 0 skipped", 1),
                                                 ("0 0 1 1 1", ["OK", "SKIP"], "1 passed, 0 failed, 1 skipped", 1),
                                                 ("1 0 1 1 1", ["OK"], "1 passed, 1 failed, 0 skipped", 1),
                                                 ("", ["OK"], "1 passed, 1 failed, 0 skipped", 1)):
            (self.top / "p.time").write_text(time)
            (self.top / "p.json").write_text(json.dumps([{"label": "lint / format", "result": result} for result in results]))
            with contextlib.redirect_stdout(io.StringIO()) as out:
                self.assertEqual(summary.main(self.top, ["p"]), status)
            self.assertEqual(out.getvalue().splitlines()[-1], last_line)


if __name__ == "__main__":
    unittest.main()

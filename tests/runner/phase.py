#!/usr/bin/env python3
"""Run one phase of scripts/test: some tests of one build, with `meson test`. The results go to a file, which summary.py reads."""
import argparse
import collections
import dataclasses
import json
import os
import pathlib
import re
import shlex
import subprocess
import sys
from typing import Any

import passes

HERE = pathlib.Path(__file__).resolve().parent
Info = dict[str, Any]  # a test, as Meson describes it
KINDS = {"lint", "tidy", "unit", "runtime", "contract", "abi", "oot", "stored", "story", "sanitized", "sim", "model", "fuzz", "integration"}
NEEDS = {"root", "tools", "docker", "zookeeper", "package"}
MARKS = {"long", "asan", "variant", "valgrind", "threads", "docker_28", "debian_13", "haproxy_32", "lego_435", "compose_peer", "drills", "kernel"}
TIMES = re.compile(r"\nprocessor time: .*\n(\d+)m([\d.]+)s (\d+)m([\d.]+)s\n")


@dataclasses.dataclass
class Result:
    label: str
    result: str  # Meson's word, REMEMBERED or NOT RUN
    wall_s: float = 0
    processor_s: float = 0
    output: str = ""


def suites_of(test: Info) -> list[str]:
    return [suite.split(":")[-1] for suite in test["suite"]]


def label_of(test: Info) -> str:
    return f"{suites_of(test)[0]} / {test['name']}"


def introspect(build: pathlib.Path, what: str) -> list[Info]:
    found: list[Info] = json.loads((build / f"meson-info/intro-{what}.json").read_text())
    return found


def is_in(test: Info, choice: str) -> bool:
    """In a choice such as "lint unit+root", a space means "or", and a plus means "and"."""
    return any(set(term.split("+")) <= set(suites_of(test)) for term in choice.split())


def choose(tests: list[Info], only: str, without: str) -> list[Info]:
    for test in tests:
        # A test with a misspelt suite might run in no tier.
        kind, *others = suites_of(test)
        if kind not in KINDS or not set(others) <= NEEDS | MARKS or ("docker" in others and "root" not in others):
            sys.exit(f"The test {test['name']} has the suites {suites_of(test)}. tests/README.md says which are allowed.")
    return [test for test in tests if is_in(test, only) and not is_in(test, without)]


def build_for(build: pathlib.Path, tests: list[Info]) -> int:
    needed = {target for test in tests for target in test["depends"]}
    files = [os.path.relpath(file, build) for target in introspect(build, "targets") if target["id"] in needed for file in target["filename"]]
    if not files:  # without a target, ninja would build everything
        return 0
    return subprocess.run(["ninja", "-C", str(build), *files], check=False).returncode


def keys_of(tests: list[Info], options: argparse.Namespace) -> dict[str, str | None]:
    keys = passes.Keys(passes.ROOT, options.build, options.plain, options.wrap)
    return {label_of(test): keys.key(passes.Test(label_of(test), test["cmd"], test["env"], pathlib.Path(test["workdir"] or options.build))) for test in tests}


def read_log(log: pathlib.Path) -> list[Result]:
    results = []
    for line in log.read_text().splitlines() if log.exists() else []:
        entry = json.loads(line)
        # Meson 1.0 writes "muster:a+b / name", and later versions "a+b - muster:name".
        suites, name = entry["name"].replace("muster:", "").replace(" - ", " / ").split(" / ")
        label = f"{suites.split('+')[0]} / {name}"
        text = entry.get("stdout", "") + entry.get("stderr", "")
        processor_s = sum(60 * (int(found[1]) + int(found[3])) + float(found[2]) + float(found[4]) for found in TIMES.finditer(text))
        results.append(Result(label, entry["result"], entry["duration"], processor_s, TIMES.sub("", text)))
    return results


def meson_test(tests: list[Info], options: argparse.Namespace) -> list[Result]:
    """Run the tests, in the order of the list."""
    base = "log-" + options.results.stem
    log = options.build / f"meson-logs/{base}-timed.json"
    log.unlink(missing_ok=True)
    suites = sorted({f"--suite={suites_of(test)[0]}" for test in tests})
    subprocess.run(["meson", "test", "-C", options.build, "--no-rebuild", "--print-errorlogs", "--logbase", base, *suites, *options.meson,
                    "--wrap", shlex.join([str(HERE / "timed"), *options.wrap]), *dict.fromkeys(test["name"] for test in tests)], check=False)
    results = read_log(log)
    missing = collections.Counter(map(label_of, tests)) - collections.Counter(result.label for result in results)
    return results + [Result(label, "NOT RUN") for label in missing.elements()]


def read_durations(path: pathlib.Path) -> dict[str, float]:
    try:
        return dict(json.loads(path.read_text()))
    except (OSError, ValueError):  # they only decide the order
        return {}


def run_and_remember(tests: list[Info], options: argparse.Namespace) -> list[Result]:
    labels = collections.Counter(map(label_of, tests))
    keys = keys_of([test for test in tests if labels[label_of(test)] == 1], options)  # the log cannot tell the others apart
    # Meson runs all tests of a name, so a name is left out only if all of them have passed.
    new_names = {test["name"] for test in tests if (key := keys.get(label_of(test))) is None or not passes.has_passed(key)}
    new = [test for test in tests if test["name"] in new_names]
    print(f"{len(tests) - len(new)} of {len(tests)} tests have passed before", flush=True)
    record = passes.cache_dir("muster-durations") / options.results.name
    durations = read_durations(record)
    # The longest tests begin first, and unknown ones count as long. A test that runs alone would leave the other places empty while it waits for its turn.
    new.sort(key=lambda test: (test["is_parallel"], -durations.get(label_of(test), float("inf"))))
    results = meson_test(new, options) if new else []
    durations |= {result.label: result.wall_s for result in results if result.result == "OK"}
    passed = {result.label for result in results if result.result == "OK" and keys.get(result.label)}
    # Somebody may have changed a file while its test ran.
    after = keys_of([test for test in new if label_of(test) in passed], options)
    try:
        passes.remember([key for label, key in after.items() if key is not None and key == keys[label]])
        record.parent.mkdir(parents=True, exist_ok=True)
        record.write_text(json.dumps({label: durations[label] for label in labels if label in durations}))
    except OSError as error:
        print("The passes are not remembered:", error)
    return results + [Result(label_of(test), "REMEMBERED") for test in tests if test["name"] not in new_names]


def absolute(path: str) -> pathlib.Path:
    return pathlib.Path(path).resolve()


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, epilog="`meson test` gets all other options.", allow_abbrev=False)
    parser.add_argument("build", type=absolute)
    parser.add_argument("only", help="the suites, as in 'lint unit+root'")
    parser.add_argument("--without", default="", help="the same for tests to leave out")
    action = parser.add_mutually_exclusive_group(required=True)
    action.add_argument("--compile", action="store_true", help="build what the tests need")
    action.add_argument("--results", type=absolute, help="run the tests, and write their results to this file")
    parser.add_argument("--remember", dest="plain", type=absolute, help="use and keep earlier passes; PLAIN is the build without sanitizers")
    parser.add_argument("--wrap", type=shlex.split, default=[], help="a command that runs each test")
    options, rest = parser.parse_known_args()
    options.meson = rest
    tests = choose(introspect(options.build, "tests"), options.only, options.without)
    if not tests:
        sys.exit(f"{options.build} has no test that matches {options.only}")
    if options.compile:
        return build_for(options.build, tests)
    results = run_and_remember(tests, options) if options.plain else meson_test(tests, options)
    options.results.write_text(json.dumps([dataclasses.asdict(result) for result in results]))
    return 0


if __name__ == "__main__":
    sys.exit(main())

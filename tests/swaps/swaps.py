#!/usr/bin/env python3
"""Swap one operator at a time in the rules of rights and data, and count the swaps that the unit tests catch.

The changed copy of a file is compiled and linked in a temporary folder, so the sources and the build stay as they are.
The status is 1 if fewer than 90 % are caught. Swaps in harmless.txt change no behaviour, and are not drawn."""
import argparse
import json
import os
import random
import re
import shlex
import subprocess
import sys
import tempfile
from pathlib import Path
from typing import Iterator, NamedTuple

HERE = Path(__file__).resolve().parent
EXTENSIONS = HERE.parents[1] / "plugins/extension"
# The programs in tests/unit that test each file, the quickest first.
TESTS = {"people/roles.c": ["people/test_people_roles"],
         "judge/rule.c": ["judge/test_judge_limits", "judge/test_judge_rule"],
         "certificates/book.c": ["certificates/test_certificates_limits", "certificates/test_certificates_book"],
         "alerts/machine/book.c": ["alerts/test_alerts_limits", "alerts/test_alerts_book"],
         "backups/machine/operation.c": ["backups/test_backups_limits", "backups/test_backups_machine"]}
OTHER = {"==": "!=", "!=": "==", "&&": "||", "||": "&&", "<": "<=", "<=": "<", ">": ">=", ">=": ">", "+": "-", "-": "+"}
# Comments and literals match first, and so hide their contents. clang-format puts spaces around binary operators only.
TOKEN = re.compile(r"""/\*.*?\*/|"(?:\\.|[^"\\])*"|'(?:\\.|[^'\\])*'|(?<=\s)(==|!=|&&|\|\||[<>]=?|[+-])(?=\s)""", re.DOTALL)
GOAL_PERCENT = 90


class Swap(NamedTuple):
    number: int
    line: str  # after the swap
    source: str


def swaps_of(source: str) -> Iterator[Swap]:
    for token in TOKEN.finditer(source):
        if token[1]:
            changed = source[:token.start()] + OTHER[token[1]] + source[token.end():]
            number = source.count("\n", 0, token.start())
            yield Swap(number + 1, changed.split("\n")[number].strip(), changed)


def harmful_swaps(name: str, source: str) -> list[Swap]:
    harmless = set(re.findall(rf"^{re.escape(name)}: (.*)", (HERE / "harmless.txt").read_text(), re.MULTILINE))
    swaps = list(swaps_of(source))
    for line in harmless - {swap.line for swap in swaps}:
        print(f"{name} has no such swap. Correct it in harmless.txt: {line}")
    return [swap for swap in swaps if swap.line not in harmless]


class Bench:
    """The build's own commands for one file and its tests, with the outputs in the folder `work`."""

    def __init__(self, build: Path, name: str, work: Path) -> None:
        self.build, self.copy, self.program = build, work / "copy.c", str(work / "test")
        original, output = EXTENSIONS / name, str(work / "copy.o")
        entries = [e for e in json.loads((build / "compile_commands.json").read_text()) if (build / e["file"]).resolve() == original]
        words = [word for word in shlex.split(entries[0]["command"]) if Path(word).name != "ccache"]
        self.compile = [*words[:words.index("-MD")], "-O0", "-g0", "-w", "-iquote", str(original.parent), "-c", str(self.copy), "-o", output]
        targets = [f"tests/unit/{test}" for test in TESTS[name]]
        subprocess.run(["ninja", "--quiet", *targets], cwd=build, check=True)
        self.links = []
        self.limits_s: dict[int, int] = {}
        for target in targets:
            words = shlex.split(subprocess.check_output(["ninja", "-t", "commands", "-s", target], cwd=build, text=True))
            # The copy comes first, so the linker does not take the original from its archive.
            at = words.index("-o") + 1
            words[at:at + 1] = self.program, output
            self.links.append([word for word in words if word not in {e["output"] for e in entries}])

    def works(self, command: list[str]) -> bool:
        variables = {**os.environ, "CMOCKA_TEST_ABORT": "1", "MALLOC_PERTURB_": "165"}
        return subprocess.call(command, cwd=self.build, env=variables, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL) == 0

    def compiles(self, source: str) -> bool:
        self.copy.write_text(source)
        return self.works(self.compile)

    def passes(self) -> bool:
        """A swap may make a loop endless. So the first call, without a swap, sets a limit of processor time for each test."""
        for index, link in enumerate(self.links):
            subprocess.run(link, cwd=self.build, check=True)
            before_s = os.times().children_user
            if not self.works(["prlimit", f"--cpu={self.limits_s.get(index, 600)}", f"--as={1 << 30}", "--core=0", self.program]):
                return False
            self.limits_s.setdefault(index, 1 + int(10 * (os.times().children_user - before_s)))
        return True


def measure(bench: Bench, name: str, seed: int, count: int) -> list[bool]:
    """For each swap that was tried, whether a test has caught it."""
    source = (EXTENSIONS / name).read_text()
    if not bench.compiles(source) or not bench.passes():
        sys.exit(f"The tests of {name} fail without a swap. They must pass, in a build without sanitizers.")
    swaps = harmful_swaps(name, source)
    random.Random(seed).shuffle(swaps)
    caught = []
    for swap in swaps:
        if bench.compiles(swap.source):  # a sum of two pointers does not
            caught.append(not bench.passes())
            if not caught[-1]:
                print(f"missed {name}:{swap.number}: {swap.line}", flush=True)
            if len(caught) == count:
                break
    print(f"{name}: {sum(caught)} of {len(caught)} caught", flush=True)
    return caught


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("build", type=Path, help="a build folder with tests")
    parser.add_argument("--seed", type=int, default=1)
    parser.add_argument("--count", type=int, default=8, help="swaps in each file; 0 means all (default: 8)")
    parser.add_argument("--file", action="append", choices=TESTS, help="only this file")
    options = parser.parse_args()
    caught = []
    for name in options.file or TESTS:
        with tempfile.TemporaryDirectory(prefix="muster-swaps-") as work:
            caught += measure(Bench(options.build.resolve(), name, Path(work)), name, options.seed, options.count)
    print(f"seed {options.seed}: {sum(caught)} of {len(caught)} caught")
    return 0 if sum(caught) * 100 >= len(caught) * GOAL_PERCENT else 1


if __name__ == "__main__":
    sys.exit(main())

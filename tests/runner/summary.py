#!/usr/bin/env python3
"""End scripts/test: print where the time went, name the failures, and count the results. Exit 1 if a test failed or was skipped.

Usage: summary.py FOLDER PHASE...

For each phase that has ended, FOLDER has PHASE.time with five numbers: exit status, start, wall time, user time and system time.
A phase with tests also has PHASE.json, from phase.py. The file `stat` is a copy of /proc/stat from the start of the run.
The file `closing` may have a text for the end.
"""
import json
import os
import pathlib
import re
import sys

from phase import Result

SLOWEST = 20


def excerpt(test: Result) -> str:
    """The lines around the first sign of a failure, or else the last lines. Some CI systems keep only the end of the log."""
    lines = test.output.splitlines()
    signs = (n for n, line in enumerate(lines) if re.search(r"FAIL|ERROR|Traceback|Sanitizer", line))
    first = max(0, next(signs, len(lines) - 20) - 2)
    return "".join(f"    {line[:300]}\n" for line in lines[first:first + 22])


def machine_s(stat: pathlib.Path) -> tuple[float, float]:
    """The seconds for which all processors together were busy, and idle."""
    user, nice, system, idle, io_wait, irq, soft_irq = (int(word) / os.sysconf("SC_CLK_TCK") for word in stat.read_text().split()[1:8])
    return user + nice + system + irq + soft_irq, idle + io_wait


def print_times(folder: pathlib.Path, times: dict[str, list[float]], results: dict[str, list[Result]]) -> None:
    print(f"\n{'seconds':>8}{'processor':>11}  the {SLOWEST} slowest tests")
    ran = [(phase, test) for phase, tests in results.items() for test in tests if test.wall_s]
    for phase, test in sorted(ran, key=lambda pair: -pair[1].wall_s)[:SLOWEST]:
        print(f"{test.wall_s:8.0f}{test.processor_s:11.0f}  {test.label} ({phase})")
    print(f"\n{'phase':14}{'start':>7}{'seconds':>9}{'processor':>11}{'tests':>7}{'remembered':>12}")
    for phase, (_, start, wall, user, system) in sorted(times.items(), key=lambda item: item[1][1]):
        tests = results.get(phase, [])
        counts = f"{len(tests):7}{sum(test.result == 'REMEMBERED' for test in tests):12}" if tests else ""
        print(f"{phase:14}{start:7.0f}{wall:9.0f}{user + system:11.0f}{counts}")
    end = max((start + wall for _, start, wall, _, _ in times.values()), default=0)
    print(f"{'all':21}{end:9.0f}{sum(user + system for _, _, _, user, system in times.values()):11.0f}")
    busy, idle = (now - then for now, then in zip(machine_s(pathlib.Path("/proc/stat")), machine_s(folder / "stat")))
    print(f"The machine's processors were busy for {busy:.0f} s, and idle for {idle:.0f} s. The tables lack the servers that end with a test's namespace.\n")


def main(folder: pathlib.Path, phases: list[str]) -> int:
    def read(name: str) -> str:
        return (folder / name).read_text() if (folder / name).exists() else ""
    # Bash writes the decimal sign of the locale.
    times = {phase: [float(word) for word in text.replace(",", ".").split()] for phase in phases if (text := read(phase + ".time"))}
    results = {phase: [Result(**test) for test in json.loads(read(phase + ".json") or "[]")] for phase in phases}
    tests = [(phase, test) for phase in phases for test in results[phase]]
    for _, test in tests:
        if test.label.endswith(" / scale"):
            print(test.output)  # figures of small clusters
    print_times(folder, times, results)
    passed = remembered = failed = skipped = excused = 0
    for phase in phases:
        if phase not in times or times[phase][0] != 0:
            failed += 1
            print(f"failed: the phase {phase}" + ("" if phase in times else " did not run to its end"))
    for phase, test in tests:
        if test.result in ("OK", "EXPECTEDFAIL", "REMEMBERED"):
            passed += 1
            remembered += test.result == "REMEMBERED"
        elif test.result == "SKIP":
            skipped += 1
            print(f"skipped: {test.label} ({phase})\n{excerpt(test)}", end="")
            # Each version of clang-format formats differently, and Debian 13 does not have ours. The whole run still insists on it.
            if (phase, test.label) == ("quick", "lint / format"):
                excused += 1
                print("    The format of the C files was NOT checked.")
        else:
            failed += 1
            print(f"failed: {test.label} ({phase}): {test.result}")
            if failed <= 3:
                print(excerpt(test), end="")
    print(read("closing"), end="")
    print(f"{remembered} of the passes were remembered from earlier runs.")
    print(f"{passed} passed, {failed} failed, {skipped} skipped")
    return 1 if failed or skipped > excused or not passed else 0


if __name__ == "__main__":
    sys.exit(main(pathlib.Path(sys.argv[1]), sys.argv[2:]) if sys.argv[2:] else __doc__)

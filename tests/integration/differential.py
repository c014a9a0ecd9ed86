"""The projects of tests/differential behave under Muster as under Docker Compose. The README there explains them.

    with-dockerd python3 differential.py [--record | --native] [PROJECT...]"""
import concurrent.futures
import fnmatch
import json
import os
import re
import runpy
import sys
import time

import cluster
from cluster import Failed
from differential_kit import FOLDER, PEER, NativeHost, Project, one_host, plain_container, prepare_host

RECORDED_SEEDS = range(4)
SHORT_NATIVE = "connections", "mounts", "process", "strangers"  # the projects that CI also runs on a native host
REFUSED = {"refused": "yes"}  # the report of a project that needs an engine
NOTHING = "(nothing)"


def steps_of(name):
    path = FOLDER / name / "steps.py"
    return runpy.run_path(str(path)) if path.exists() else {}


def is_recorded(name):
    return steps_of(name).get("IS_RECORDED", True)


def usual_steps(p):
    p.up()
    p.wait_ready()


def run_all(names, c, seeds):
    """name -> report. A project that fails is missing."""
    def run(name):
        begin = time.monotonic()
        with Project(name, c, seeds) as p:
            try:
                steps_of(name).get("run", usual_steps)(p)
            except Failed as error:
                print(f"FAIL {name} under {'Muster' if c else 'Compose'}: {error}", flush=True)
                return None
            print(f"ran  {name} under {'Muster' if c else 'Compose'} ({time.monotonic() - begin:.1f} s)", flush=True)
            return REFUSED if p.is_refused else p.report()
    with concurrent.futures.ThreadPoolExecutor(4) as pool:
        return {name: report for name, report in zip(names, pool.map(run, names)) if report}


def allowances(folder):
    """[(the pattern of a fact, that of Muster's value, the row of the reference)]"""
    path = folder / "allowed.txt"
    return [tuple(re.split(r"  +", line)) for line in path.read_text().splitlines() if line and line[0] != "#"] if path.exists() else []


def rows_of_reference():
    table = (FOLDER.parents[1] / "docs/reference/compose.md").read_text().partition("\n## Differences from Docker Compose\n")[2].partition("\n## ")[0]
    return re.findall(r"(?m)^\| (.+?) \| .+ \| .+ \|$", table)


def differences(theirs, ours):
    return [(key, theirs.get(key, NOTHING), ours.get(key, NOTHING)) for key in sorted({*theirs, *ours}) if theirs.get(key) != ours.get(key)]


def is_of_engine(fact):
    return re.search(r"(^|\.)engine[.-]", fact)


def without_engine(reports):
    """A native host has no engine that could be asked."""
    return {name: {key: value for key, value in report.items() if not is_of_engine(key)} for name, report in reports.items()}


def complaints(theirs, ours, is_whole, is_native):
    common, used = allowances(FOLDER), set()
    own = {name: allowances(FOLDER / name) for name in ours}
    for name in ours:
        for key, wanted, found in differences(theirs[name], ours[name]):
            # A common allowance is for what Muster adds. It never excuses the loss of what a file asks for.
            rules = own[name] + (common if wanted == NOTHING else [])
            fitting = {rule for rule in rules if fnmatch.fnmatchcase(key, rule[0]) and fnmatch.fnmatchcase(found, rule[1])}
            used |= fitting
            if not fitting:
                yield f"{name}: {key}\n       Compose: {wanted}\n       Muster:  {found}"
    for rule in sum(own.values(), common):
        if rule[2] not in rows_of_reference():
            yield f"the reference lacks the difference '{rule[2]}'"
        if rule not in used and (is_whole or rule not in common) and not (is_native and is_of_engine(rule[0])):
            yield f"nothing needs the allowance {rule}"


def main(words):
    os.umask(0o022)
    chosen = [word for word in words if word not in ("--record", "--native")]
    records, is_native = "--record" in words, "--native" in words
    if is_native and cluster.IS_SHORT:
        chosen = chosen or list(SHORT_NATIVE)
    if records and not PEER:
        return "--record needs COMPOSE_PEER."
    names = chosen or sorted(path.name for path in FOLDER.iterdir() if path.is_dir() and path.name != "image")
    names = [name for name in names if is_recorded(name) or (PEER and not records)]
    names.sort(key=lambda name: name not in ("sequences", "verbs", "more-verbs"))  # the longest projects begin first
    seeds = range(int(os.environ.get("SEEDS", 30))) if PEER and not records else RECORDED_SEEDS
    prepare_host()
    plain_container()
    theirs = run_all(names, None, seeds) if PEER else None
    if records:
        for name, report in theirs.items():
            (FOLDER / name / "report.json").write_text(json.dumps(report, indent=0, sort_keys=True, ensure_ascii=False) + "\n")
        return len(theirs) < len(names)
    recorded = {name: json.loads((FOLDER / name / "report.json").read_text()) for name in names if is_recorded(name)}
    theirs = theirs if PEER else recorded
    found = [f"{name}: {key} is recorded as {old!r}, but Compose gives {new!r}"
             for name in recorded.keys() & theirs.keys() for key, old, new in differences(recorded[name], theirs[name]) if old != NOTHING]
    with NativeHost(["probe"]) if is_native else one_host() as c:
        ours = run_all(list(theirs), c, seeds)
    if is_native:
        compared = {name: report for name, report in ours.items() if report is not REFUSED}
        found += complaints(without_engine(theirs), without_engine(compared), False, True)
    else:
        found += complaints(theirs, ours, not chosen, False)
    for text in found:
        print("FAIL", text)
    print(f"{len(ours)} of {len(names)} projects ran, with {sum(map(len, theirs.values()))} facts and {len(found)} complaints")
    return bool(found) or len(ours) < len(names)


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))

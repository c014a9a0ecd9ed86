#!/usr/bin/env python3
"""Random bad days for a project on three hosts. README.md has the rules, and drill_plan.py the steps."""
import argparse
import collections
import concurrent.futures
import contextlib
import os
import pathlib
import sys
import time

import machines
import app_acts
import app_checker
import app_images
from app_site import DjangoSite, WordPressSite
from cluster_life import provide_package
import drill_acts
import drill_checker
import drill_faults
import drill_plan as plan
from drill_site import Site, start_clocks
from first_year import registry_with_tls, world

Project = collections.namedtuple("Project", "name site acts checks")
PROJECTS = {project.name: project for project in (Project("shop", Site, drill_acts.ACTS, drill_checker.CHECKS),
                                                  Project("wordpress", WordPressSite, app_acts.ACTS, app_checker.CHECKS),
                                                  Project("django", DjangoSite, app_acts.ACTS, app_checker.CHECKS))}
Run = collections.namedtuple("Run", "project label runtimes steps")
RUNTIME = "MUSTER_TEST_RUNTIME"
FIRST_STEP = plan.PLANS["shop"].parse_step("backup")  # so that each restore has a backup


def happen(project, scene, part):
    time.sleep(part.begin)
    host = scene.targets.get(part.target)
    if part.name in project.acts:
        is_on_host = plan.PLANS[project.name].acts[part.name].targets == plan.HOST
        project.acts[part.name](scene, host if is_on_host else part.target)
        return
    print(f"{time.strftime('%T')} ! {part.name} {host or ''}\n", end="", flush=True)
    watched = scene.site.floating_customers() if project.checks.must_recover(scene, part) else contextlib.nullcontext()
    with watched as customers, drill_faults.FAULTS[part.name](scene.site, host) as pattern:
        scene.blame(pattern)
        time.sleep(part.end - part.begin)
        if customers:
            drill_checker.check_recovery(scene, customers)
        drill_checker.check_gateways(scene, part)
        # While the database or the site starts again, that is the cause.
        scene.blame(f"{drill_acts.DATABASE}|No instance is ready")
    print(f"{time.strftime('%T')} ! {part.name} is over\n", end="", flush=True)


def play(project, scene):
    """Returns whether the cluster is fit for another step, and the checker's doubts."""
    try:
        with concurrent.futures.ThreadPoolExecutor() as pool:
            acts, faults = ([pool.submit(happen, project, scene, part) for part in scene.step if part.name in table] for table in (project.acts, drill_faults.FAULTS))
            concurrent.futures.wait(faults)
            scene.faults_over.set()
        for part in faults + acts:
            part.result()
        return True, drill_checker.check(scene, project.checks)
    except drill_acts.Stuck as stuck:
        scene.find(4, str(stuck))
        return False, []


class Drill:
    """Lists of steps, one after the other. A cluster that is stuck gives way to a new one, which gets the rest of its list."""

    def __init__(self, outside, folder):
        self.outside, self.folder, self.clocks = outside, folder, start_clocks()
        self.seconds, self.findings, self.doubts = [], [], 0

    def run(self, project, label, runtimes, steps):
        os.environ[RUNTIME] = runtimes
        rest = collections.deque(enumerate(steps, 1))
        while rest:
            with contextlib.closing(project.site(self.outside, self.clocks)) as site:
                with self.transcript(label):
                    site.set_up(is_old=rest[0][1][0].name == "upgrade")
                    site.customers.wait_for_service()
                done = []
                if not self.step(project, site, label, 0, FIRST_STEP, done):
                    return
                while rest:
                    number, step = rest.popleft()
                    done.append(step)
                    if not self.step(project, site, label, number, step, done):
                        break
            # A new cluster has the new package.
            while rest and rest[0][1][0].name == "upgrade":
                rest.popleft()

    @contextlib.contextmanager
    def transcript(self, label):
        (self.folder / label).mkdir(parents=True, exist_ok=True)
        with open(self.folder / label / "transcript", "a") as file, contextlib.redirect_stdout(file):
            yield

    def step(self, project, site, label, number, step, done):
        title = f"{label}, step {number}: {plan.format_steps([step])}"
        with self.transcript(label):
            print(f"\n==== {time.strftime('%T')} {title}", flush=True)
            scene = site.begin_step(step)
            is_fit, doubts = play(project, scene)
        seconds = time.time() - scene.begin
        self.seconds += [seconds] if number else []
        self.doubts += len(doubts)
        failed = sum(order.status != 200 for order in site.customers.orders if order.begin >= scene.begin)
        slowness = seconds / max(self.clocks.work.between(scene.begin, time.time()), 1)
        print(f"{'FAIL' if scene.findings else 'ok  '} {title} ({seconds:.0f} s, {failed} failed orders, machine {slowness:.1f} times slower)", flush=True)
        for text in doubts:
            print(f"     the machine was too busy to tell: {text}", flush=True)
        for rule, text in scene.findings:
            print(f"     rule {rule}: {text}", flush=True)
            self.findings.append(f"{title}: rule {rule}: {text.splitlines()[0]}")
        if scene.findings or doubts:
            evidence = self.folder / label / f"step-{number}"
            drill_checker.keep_evidence(scene, evidence)
            print(f"     evidence: {evidence}\n     again: {RUNTIME}={os.environ[RUNTIME]} tests/package/drills.py --project={project.name} {plan.format_steps(done)}", flush=True)
        return is_fit

    def sum_up(self):
        mean = sum(self.seconds) / max(len(self.seconds), 1)
        print(*self.findings, f"NUMBER {len(self.seconds)} steps of {mean:.0f} s, {len(self.findings)} findings, {self.doubts} doubts", sep="\n", flush=True)


def parse_steps(name, words):
    steps = [plan.PLANS[name].parse_step(word) for word in words]
    upgrades = [number for number, step in enumerate(steps) if any(part.name == "upgrade" for part in step)]
    if upgrades != list(range(min(len(upgrades), plan.HOSTS))) or any(steps[number][0].name != "upgrade" for number in upgrades):
        raise ValueError(f"only the first {plan.HOSTS} steps can be upgrades, and they must begin with that word")
    return steps


def read_arguments():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("step", nargs="*", help="run these steps, such as move+power_cut:db@3-28, and draw none")
    parser.add_argument("--project", action="append", choices=PROJECTS, help="can be repeated. Default: all, or shop for named steps")
    parser.add_argument("--seeds", type=int, nargs="+", default=[1, 3], metavar="SEED")
    parser.add_argument("--steps", type=int, default=25, help="for each seed")
    parser.add_argument("--list", action="store_true", help="only print the runtimes and the steps")
    parser.add_argument("--evidence", type=pathlib.Path, default=machines.ROOT / "build/drills", help="the folder for transcripts and evidence")
    options = parser.parse_args()
    if not options.step:
        return options, [Run(PROJECTS[name], f"{name}-{seed}", os.environ.get(RUNTIME) or plan.draw_runtimes(seed), plan.PLANS[name].draw(seed, options.steps))
                         for seed in options.seeds for name in options.project or PROJECTS]
    try:
        return options, [Run(PROJECTS[name], name, os.environ.get(RUNTIME) or "docker", parse_steps(name, options.step)) for name in options.project or ["shop"]]
    except ValueError as error:
        parser.error(str(error))


def main():
    options, runs = read_arguments()
    if options.list:
        print(*(f"{run.label} on {run.runtimes}: {plan.format_steps(run.steps)}" for run in runs), sep="\n")
        return
    machines.isolate(app_images.download)
    provide_package()
    with world() as outside, registry_with_tls():
        drill = Drill(outside, options.evidence / time.strftime("%F-%H%M%S"))
        try:
            for run in runs:
                drill.run(*run)
        finally:
            drill.sum_up()
    sys.exit(1 if drill.findings else 0)


if __name__ == "__main__":
    main()

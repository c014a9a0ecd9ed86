"""The figures that Muster promises for large clusters, compared with other programs where possible. The measurements are those of the other
sections, but only the rows about large clusters are printed.

The short form (bench.py --short) is a test. It prints the same kind of table for small sizes, and fails if a scenario does not end or its result is wrong.
It never fails for being slow."""
import importlib
import os
import subprocess

import growth
import log
import native


class Rows:
    """A filter for a table. It passes a row on only if the row's name begins with one of `names`."""

    def __init__(self, table, *names):
        self.table, self.names = table, names

    def row(self, what, *cells):
        if what.startswith(self.names):
            self.table.row(what, *cells)

    def skip(self, what, why):
        self.table.skip(what, why)


def program(name, *arguments):
    path = os.path.join(os.environ["MUSTER_BENCH_BUILD"], "tests/bench", name)
    return subprocess.run([path, *map(str, arguments)], capture_output=True, text=True, check=True).stdout


def returning_agents(table, agents):
    """Report the first run of bench_machines, in which the registry lists the agents."""
    said = program("bench_machines", agents, 10)
    total = next(line for line in said.splitlines() if "all, on one core" in line)
    if f"{agents} agents answered, {agents * 10} tasks running" not in total:
        raise AssertionError(f"not all agents and tasks are back: {total}")
    seconds, _, rest = total.split("all, on one core")[1].partition(" s;")
    table.row(f"{agents} agents with {agents * 10} tasks return after a failover", f"{float(seconds):.2f} s", "< 5 s" if agents == 40000 else "",
              f"processor time of the new leader;{rest.rpartition(';')[2]}")


def many_tasks(table, quick):
    agents, tasks = (1000, 100_000) if quick else (10_000, 1_000_000)
    story = importlib.import_module("million").story(agents, tasks)
    table.row(f"{tasks} tasks start on {agents} agents", f"{story.seconds:.1f} s", "",
              f"{story.processor_seconds:.0f} s of the master's processor time; another client waited {story.longest_wait_seconds * 1000:.0f} ms at most")
    table.row(f"most memory of the master with {tasks} tasks", f"{story.memory_mb:.0f} MB", "" if quick else "< 1400 MB", "with the registry in_memory")
    if story.longest_turn_seconds is not None:
        table.row(f"longest turn while {tasks} tasks start", f"{story.longest_turn_seconds * 1000:.0f} ms", "< 20 ms" if quick else "< 50 ms")


def more_agents(table, quick):
    growth.more_agents(table, (10, 1000) if quick else (10, 100, 1000, 4000))


def sections(table, quick):
    """Yield (name, function) for each measurement. run() calls them separately, so that one failure does not stop the rest."""
    yield "lost host", lambda: importlib.import_module("bench").measure(table, "failover.lost_host", quick)
    yield "many tasks", lambda: importlib.import_module("bench").measure(table, "scale.many_tasks", quick)
    yield "large answers", lambda: importlib.import_module("views").run(table, quick)
    yield "returning agents", lambda: returning_agents(table, 4000 if quick else 40000)
    yield "large failover", lambda: importlib.import_module("bench").measure(table, "large_failover", quick)
    yield "web page", lambda: importlib.import_module("ui").run(Rows(table, "open page while", "processor time of the master for it"), quick)
    yield "native launches", lambda: native.agent_launches(table, "/dev/shm", "work_dir in memory", quick)
    yield "bare spawns", lambda: table.row("bare spawns of a shell", f"{native.bare_spawns(100):.0f} /s", "", "for comparison with the native launches")
    yield "idle memory", lambda: native.idle_memory(table)
    yield "replicated log", lambda: log.commits(Rows(table, "replicated log, 3", "etcd", "ZooKeeper", "3 replicas compared with"), 1 if quick else 4)
    yield "growth", lambda: growth.run(table, quick)
    yield "more agents", lambda: more_agents(table, quick)


def run(table, quick):
    for name, measure in sections(table, quick):
        try:
            measure()
        except (AssertionError, OSError, subprocess.SubprocessError) as error:
            table.skip(name, error)


def run_short(table):
    returning_agents(table, 100)
    growth.run(table, True, sizes=(1, 3))

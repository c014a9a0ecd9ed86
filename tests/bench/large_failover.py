#!/usr/bin/env python3
"""A failover in a large cluster: three masters with the replicated log, ZooKeeper, and simulated agents with real connections.

    MUSTER_TEST_UNTUNED=1 tests/integration/with-zookeeper 3 tests/bench/large_failover.py BUILD_DIR [AGENTS [TASKS]]

The leader is killed. The benchmark records how long clients wait meanwhile, and how many elections take place before all tasks are back. It fails if the
new leader launches or kills a task."""
import contextlib
import os
import pathlib
import subprocess
import sys
import time

if __name__ == "__main__":
    build_dir = pathlib.Path(sys.argv[1]).resolve() if len(sys.argv) > 1 else sys.exit(__doc__)
    os.environ.setdefault("MUSTER_BENCH_BUILD", str(build_dir))
    os.environ.setdefault("MUSTER_TEST_BINARY", str(build_dir / "muster"))
    sys.path.append(str(pathlib.Path(__file__).resolve().parents[1] / "integration"))

import cluster  # noqa: E402  the lines above add its folder to sys.path
import ha_cluster  # noqa: E402
import meter  # noqa: E402
import million  # noqa: E402
import views  # noqa: E402

WRITE = {"id": "/probe", "cmd": "true", "instances": 0, "cpus": 0.01, "mem": 8}
LIMIT = 90  # seconds, for up to 400,000 tasks
# A master counts these since its start, so they are 0 in a standby that has taken over without harm.
HARM = ("master/messages_launch_tasks", "master/messages_kill_task", "master/tasks_killed", "master/tasks_lost", "master/tasks_gone",
        "master/slave_unreachable_completed", "marathon.tasks.launched.counter", "marathon.tasks.killed.counter", "marathon.tasks.failed.counter")


def metrics(master):
    try:
        status, _, answer = cluster.request(master.port, "GET", "/metrics/snapshot", timeout=60)
    except OSError:
        return {}
    return answer if status == 200 else {}


def leader(c):
    """Unlike c.wait_leader(), this does not ask for all tasks."""
    return cluster.wait(lambda: next((m for m in c.masters if m.alive() and metrics(m).get("master/elected") == 1), None), "a master leads", LIMIT)


def knows_all(master, tasks):
    m = metrics(master)
    return m.get("master/tasks_running") == m.get("marathon.instances.running.gauge") == tasks and m.get("marathon.instances.unconfirmed.gauge") == 0


def check_unharmed(master, tasks):
    time.sleep(1)  # a scheduler that misses a task needs an offer first
    m = metrics(master)
    harm = {name: m.get(name) for name in HARM if m.get(name) != 0}
    cluster.check(not harm and knows_all(master, tasks), "the failover has replaced and killed no task", harm)


def elections(masters):
    return sum(m.log.read_text(errors="replace").count("elected as the leading master") for m in masters)


def fail_over(c, tasks, limit):
    """(seconds to the first write, seconds until all tasks are back, longest wait, processor seconds, elections)"""
    old = leader(c)
    others = [m for m in c.masters if m is not old]
    elected, used = elections(others), sum(meter.processor_seconds(m.popen.pid) for m in others)
    with contextlib.ExitStack() as stack:
        waits = [stack.enter_context(views.Waits(m.port, "/version", pause=0.01)) for m in others]  # /health is 503 without a leader
        begin = time.monotonic()
        old.kill()
        cluster.wait(lambda: c.try_ask("PUT", "/v2/apps/probe", WRITE, master=others[0], timeout=60)[0] in (200, 201), "a write is accepted", limit)
        write = time.monotonic() - begin
        cluster.wait(lambda: any(knows_all(m, tasks) for m in others), "all tasks are back", limit, every=0.2)
        back = time.monotonic() - begin
    return write, back, max(w.longest for w in waits), sum(meter.processor_seconds(m.popen.pid) for m in others) - used, elections(others) - elected


def run(table, quick, agents=5000, tasks=400_000):
    agents, tasks = (agents // 10, tasks // 10) if quick else (agents, tasks)
    limit = LIMIT * max(1, tasks / 400_000)
    program = os.path.join(os.environ["MUSTER_BENCH_BUILD"], "tests/bench/agents")
    with ha_cluster.HaCluster(masters=3, agents=0, docker="", registry=("replicated_log", 2)) as c:
        addresses = ",".join(f"127.0.0.1:{m.port}" for m in c.masters)
        # Real agents run on other hosts, so these must not take the processors from ZooKeeper and the masters.
        with subprocess.Popen(["nice", "-n", "19", program, f"--count={agents}", f"--master={addresses}"], stdout=subprocess.DEVNULL) as simulated:
            try:
                cluster.wait(lambda: metrics(leader(c)).get("master/slaves_active") == agents, "all agents are registered", LIMIT, every=0.2)
                c.accepted("PUT", "/v2/apps", [million.app(n, million.APPS, tasks) for n in range(million.APPS)])
                cluster.wait(lambda: any(knows_all(m, tasks) for m in c.masters), "all tasks run", 3 * limit, every=0.5)
                before = meter.processor_seconds(simulated.pid)
                write, back, wait, used, elected = fail_over(c, tasks, limit)
                theirs = meter.processor_seconds(simulated.pid) - before
                check_unharmed(leader(c), tasks)
                turn = metrics(leader(c)).get("loop/longest_turn_secs")
            finally:
                simulated.kill()
                for m in c.masters:
                    if m.alive():
                        m.kill()  # a clean stop would disconnect the agents one by one
    name = f"failover with {tasks} tasks on {agents} agents"
    table.row(f"{name}: first write", f"{write:.2f} s", "", f"another client waited {wait:.2f} s at most")
    table.row(f"{name}: all back", f"{back:.1f} s", "", f"{elected} election(s); no task was replaced or killed; "
              f"{used:.1f} s of the masters' processor time, and {theirs:.1f} s of the program that simulates all agents")
    if turn is not None:
        table.row(f"{name}: longest turn", f"{turn * 1000:.0f} ms", "", "of the new leader, also in its last minute as a standby")


def with_a_million(table, quick):
    run(table, quick, tasks=1_000_000)


if __name__ == "__main__":
    run(meter.Table(), False, *(int(number) for number in sys.argv[2:4]))

"""A failover in a large cluster: three masters with the replicated log, ZooKeeper, and simulated agents with real connections.

It runs under `tests/integration/with-zookeeper 3`. The leader is killed. The benchmark records how long clients wait meanwhile, and how many elections take
place before all tasks are back."""
import contextlib
import os
import subprocess
import time

import cluster
import ha_cluster
import meter
import million
import views

WRITE = {"id": "/probe", "cmd": "true", "instances": 0, "cpus": 0.01, "mem": 8}
LIMIT = 90


def metric(master, name):
    try:
        status, _, answer = cluster.request(master.port, "GET", "/metrics/snapshot", timeout=60)
    except OSError:
        return None
    return answer.get(name) if status == 200 else None


def knows_all(master, tasks):
    return metric(master, "master/tasks_running") == tasks and metric(master, "marathon.instances.unconfirmed.gauge") == 0 and \
        metric(master, "marathon.instances.running.gauge") == tasks


def elections(masters):
    return sum(m.log.read_text(errors="replace").count("elected as the leading master") for m in masters)


def fail_over(c, tasks):
    """(seconds to the first write, seconds until all tasks are back, longest wait, processor seconds, elections)"""
    old = c.wait_leader()
    others = [m for m in c.masters if m is not old]
    elected, used = elections(others), sum(meter.processor_seconds(m.popen.pid) for m in others)
    with contextlib.ExitStack() as stack:
        waits = [stack.enter_context(views.Waits(m.port, "/version")) for m in others]  # /health is 503 without a leader
        begin = time.monotonic()
        old.kill()
        cluster.wait(lambda: c.try_ask("PUT", "/v2/apps/probe", WRITE, master=others[0], timeout=60)[0] in (200, 201), "a write is accepted", LIMIT)
        write = time.monotonic() - begin
        cluster.wait(lambda: any(knows_all(m, tasks) for m in others), "all tasks are back", LIMIT, every=0.2)
        back = time.monotonic() - begin
    return write, back, max(w.longest for w in waits), sum(meter.processor_seconds(m.popen.pid) for m in others) - used, elections(others) - elected


def run(table, quick, agents=5000, tasks=400_000):
    agents, tasks = (agents // 10, tasks // 10) if quick else (agents, tasks)
    program = os.path.join(os.environ["MUSTER_BENCH_BUILD"], "tests/bench/agents")
    with ha_cluster.HaCluster(masters=3, agents=0, docker="", registry=("replicated_log", 2)) as c:
        addresses = ",".join(f"127.0.0.1:{m.port}" for m in c.masters)
        with subprocess.Popen([program, f"--count={agents}", f"--master={addresses}"], stdout=subprocess.DEVNULL) as simulated:
            try:
                cluster.wait(lambda: metric(c.wait_leader(), "master/slaves_active") == agents, "all agents are registered", LIMIT, every=0.2)
                c.accepted("PUT", "/v2/apps", [million.app(n, million.APPS, tasks) for n in range(million.APPS)])
                cluster.wait(lambda: any(knows_all(m, tasks) for m in c.masters), "all tasks run", 3 * LIMIT, every=0.5)
                before = meter.processor_seconds(simulated.pid)
                write, back, wait, used, elected = fail_over(c, tasks)
                theirs = meter.processor_seconds(simulated.pid) - before
            finally:
                simulated.kill()
                for m in c.masters:
                    if m.alive():
                        m.kill()  # a clean stop would disconnect the agents one by one
    table.row(f"failover with {tasks} tasks on {agents} agents: all back", f"{back:.1f} s", "",
              f"first write after {write:.1f} s; another client waited {wait:.1f} s at most; {elected} election(s); "
              f"{used:.1f} s of the masters' processor time, and {theirs:.1f} s of the program that simulates all agents")

#!/usr/bin/env python3
"""The longest turns of the masters' loops while a large registry is saved, rewritten, copied to another master, and loaded by a new leader.

    MUSTER_TEST_ZK_JVMFLAGS=-Xmx1g tests/integration/with-zookeeper tests/bench/registry_turns.py BUILD_DIR [replicated_log|zk [TASKS]]

It also shows how long a change waits during a backup."""
import concurrent.futures
import contextlib
import os
import pathlib
import re
import shutil
import subprocess
import sys
import time

BUILD = pathlib.Path(sys.argv[1]).resolve() if len(sys.argv) > 1 else sys.exit(__doc__)
os.environ.update(MUSTER_BENCH_BUILD=str(BUILD), MUSTER_TEST_BINARY=str(BUILD / "muster"), MUSTER_LONG_TURN="3ms", MUSTER_OPEN_CLUSTER="true")
sys.path.append(str(pathlib.Path(__file__).resolve().parents[1] / "integration"))

import cluster  # noqa: E402 (it reads the variables above)
import ha_cluster  # noqa: E402
import million  # noqa: E402
from large_failover import LIMIT, WRITE, knows_all, leader, metrics  # noqa: E402

AGENTS = 1000


def said(master):
    return master.log.read_text(errors="replace")


@contextlib.contextmanager
def phase(c, name):
    time.sleep(1)  # after a long turn, a master does not log shorter ones for a while
    seen, begun = [len(said(m)) for m in c.masters], time.monotonic()
    yield
    print(f"{name}: {time.monotonic() - begun:.1f} s", flush=True)
    time.sleep(0.5)
    for m, start in zip(c.masters, seen):
        turns = re.findall(r"long turn of the event loop.*?(processor_ms=(\d+).*)", said(m)[start:])
        role = "leader" if metrics(m).get("master/elected") == 1 else "standby"
        if turns:
            print(f"    {role}: {max(turns, key=lambda turn: int(turn[1]))[0]}", flush=True)


def save(c):
    """Return the longest time of a change during the backup."""
    first, longest = leader(c), 0
    with concurrent.futures.ThreadPoolExecutor(1) as pool:
        saved = pool.submit(subprocess.run, [cluster.MUSTER, "backup", "save", c.dir / "file"], check=True, stdout=subprocess.DEVNULL,
                            env={**os.environ, "MUSTER_URL": f"http://127.0.0.1:{first.api}"})
        while not saved.done():
            begun = time.monotonic()
            c.ask("PUT", "/v2/apps/probe?force=true", {**WRITE, "cmd": f"true {begun}"}, master=first)
            longest = max(longest, time.monotonic() - begun)
            time.sleep(0.01)
        saved.result()
    return longest


def rewrite(c):
    """Make records obsolete until all masters have rewritten the log of the apps."""
    def counts():
        return [len(re.findall(r"log was rewritten.*apps\.log", said(m))) for m in c.masters]
    first, before = leader(c), counts()
    while any(now == old for now, old in zip(counts(), before)):
        for n in range(20):
            status, _, answer = c.ask("PUT", "/v2/apps/filler?force=true", {**WRITE, "id": "/filler", "cmd": f"true {time.monotonic()} " + "x" * 100_000}, master=first)
            cluster.check(status < 300, "the filler is accepted", answer)


def measure(c, registry, tasks):
    cluster.wait(lambda: metrics(leader(c)).get("master/slaves_active") == AGENTS, "all agents are registered", LIMIT, every=0.2)
    c.accepted("PUT", "/v2/apps", [million.app(n, million.APPS, tasks) for n in range(million.APPS)])
    with phase(c, f"{tasks} tasks start"):
        cluster.wait(lambda: any(knows_all(m, tasks) for m in c.masters), "all tasks run", 10 * LIMIT, every=0.5)
    with phase(c, "a backup"):
        print(f"a change during a backup: {save(c):.2f} s")
    if registry == "replicated_log":
        with phase(c, "a rewrite of the log"):
            rewrite(c)
        standby = next(m for m in c.masters if m is not leader(c))
        standby.kill()
        shutil.rmtree(c.dir / standby.name)
        with phase(c, "a master with an empty disk gets the map"):
            standby.start()
            cluster.wait(lambda: metrics(standby).get("registry/apps/log/recovered") == 1, "the new replica votes", LIMIT, every=0.2)
        standby.kill()
        with phase(c, "a master starts with its log"):
            standby.start()
            cluster.wait(lambda: metrics(standby).get("registry/apps/log/recovered") == 1, "the replica votes", LIMIT, every=0.05)
    with phase(c, "a failover"):
        leader(c).kill()
        cluster.wait(lambda: any(knows_all(m, tasks) for m in c.masters if m.alive()), "all tasks are back", LIMIT, every=0.2)


def main(registry="replicated_log", tasks=100_000):
    masters, quorum = (3, 2) if registry == "replicated_log" else (2, 1)
    with ha_cluster.HaCluster(masters=masters, agents=0, docker="", registry=(registry, quorum)) as c:
        addresses = ",".join(f"127.0.0.1:{m.port}" for m in c.masters)
        with subprocess.Popen([BUILD / "tests/bench/agents", f"--count={AGENTS}", f"--master={addresses}"], stdout=subprocess.DEVNULL) as agents:
            try:
                measure(c, registry, int(tasks))
            finally:
                agents.kill()
                for m in c.masters:
                    if m.alive():
                        m.kill()  # a clean stop would disconnect the agents one by one


if __name__ == "__main__":
    main(*sys.argv[2:4])

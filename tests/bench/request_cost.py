#!/usr/bin/env python3
"""Count the master's instructions for a request with valgrind, while many unrelated apps exist.

    tests/bench/request_cost.py BUILD_DIR [APPS...]        APPS: the number of apps that wait for resources that no agent has (default: 0 1000)

The numbers hardly depend on what else the machine does. If the answer to a request lists all apps, its instruction count grows with the number of apps."""
import os
import pathlib
import re
import subprocess
import sys

REPEAT = 10
sys.path.insert(0, str(pathlib.Path(__file__).resolve().parent.parent / "integration"))
import cluster  # noqa: E402
from cluster import Cluster, wait  # noqa: E402

REQUESTS = ("/v2/tasks", "/v2/apps/small-0", "/v2/apps/small-0/tasks", "/v2/info", "/v2/deployments", "/v2/queue")


def small(c, i):
    c.accepted("POST", "/v2/apps", {"id": f"/small-{i}", "cmd": "exec sleep 1000", "cpus": 0.01, "mem": 1})


def count(c, name, request):
    """The average number of instructions of REPEAT requests, including all work that the requests cause."""
    pid = c.processes[0].popen.pid
    subprocess.run(["callgrind_control", "--zero", str(pid)], check=True, capture_output=True)
    for i in range(REPEAT):
        request(i)
    subprocess.run(["callgrind_control", f"--dump={name.replace('/', '_')}", str(pid)], check=True, capture_output=True)
    newest = max(c.dir.glob(f"counts.{pid}.*"), key=lambda p: int(p.suffix[1:]))
    return int(re.search(r"^(?:totals|summary): (\d+)", newest.read_text(errors="replace"), re.M).group(1)) // REPEAT


def measure(apps):
    c = Cluster(docker="", resources="cpus:8;mem:4096;disk:1000;ports:[31000-31999]")
    c.processes[0].prefix = ("valgrind", "--tool=callgrind", f"--callgrind-out-file={c.dir}/counts.%p")
    c.wait_ready = lambda seconds=120: wait(c.is_ready, "the cluster is up", seconds)
    with c:
        if apps:
            waiting = [{"id": f"w{i}", "cmd": "true", "cpus": 1000, "mem": 1} for i in range(apps)]
            c.accepted("PUT", "/v2/groups/many", {"id": "/many", "apps": waiting}, timeout=300)
        small(c, 0)
        c.wait_running("small-0", 1, 120)
        counts = {"POST of an app": count(c, "POST", lambda i: (small(c, i + 1), c.wait_running(f"small-{i + 1}", 1, 120)))}
        for path in REQUESTS:
            counts[f"GET {path}"] = count(c, path, lambda i, path=path: c.get(path))
        return counts


def main(build, *numbers):
    cluster.MUSTER = os.path.join(build, "core/muster")  # valgrind does not follow the command line into the daemon
    numbers = [int(n) for n in numbers] or [0, 1000]
    results = [measure(n) for n in numbers]
    print(f"{'thousands of instructions':32}" + "".join(f"{n:>9} apps" for n in numbers))
    for name in results[0]:
        print(f"{name:32}" + "".join(f"{r[name] // 1000:>14}" for r in results))


if __name__ == "__main__":
    if len(sys.argv) < 2:
        sys.exit(__doc__)
    main(*sys.argv[1:])

#!/usr/bin/env python3
"""The longest turn of the master's loop during each large change, with 100,000 tasks: half of them in one app, and half in 1,000 apps.

    large_changes.py BUILD_DIR [AGENTS [TASKS]]"""
import os
import pathlib
import re
import sys
import tempfile
import time
import unittest.mock

if __name__ == "__main__":
    build_dir = pathlib.Path(sys.argv[1]).resolve() if len(sys.argv) > 1 else sys.exit(__doc__)
    os.environ.setdefault("MUSTER_BENCH_BUILD", str(build_dir))
    os.environ.setdefault("MUSTER_TEST_BINARY", str(build_dir / "muster"))
    sys.path.append(str(pathlib.Path(__file__).resolve().parents[1] / "integration"))

import cluster  # noqa: E402  the lines above add its folder to sys.path
import growth  # noqa: E402
import meter  # noqa: E402
import views  # noqa: E402

LONG_TURN_MS = 2
BEGUN = "begun"  # a change that would replace all tasks is watched for a second, and the next change takes it back


def changes(w, tasks):
    """Yield the name, the method, the path and the body of each change, and perhaps BEGUN."""
    def small(more=0, **members):
        return [growth.app(f"/group/app-{n}", tasks // 2000 + more, **members) for n in range(1000)]

    def undo():
        return "DELETE", f"/v2/deployments/{w.ask('GET', '/v2/deployments')[0]['id']}", None

    def some_tasks():
        return {"ids": [task["id"] for task in w.ask("GET", "/v2/apps//big/tasks")["tasks"][:tasks // 100]]}

    yield "PUT of one app", "PUT", "/v2/apps//big", growth.app("/big", tasks // 2)
    yield "PUT of 1,000 new apps", "PUT", "/v2/apps", small()
    yield "PUT of the same apps", "PUT", "/v2/apps", small()
    yield "PATCH that scales them", "PATCH", "/v2/apps", [{"id": app["id"], "instances": app["instances"]} for app in small(1)]
    yield "PUT of their group, as a dry run", "PUT", "/v2/groups/group?dryRun=true", {"apps": small(env={"A": "1"})}
    yield "PUT of their group that scales them", "PUT", "/v2/groups/group", {"apps": small()}
    version = w.ask("GET", "/v2/groups/group/versions")[0]
    yield "PUT of their group with scaleBy", "PUT", "/v2/groups/group", {"scaleBy": 1.001}
    yield "PUT of their group's older version", "PUT", "/v2/groups/group", {"version": version}
    yield "/muster/apply as a dry run", "POST", "/muster/apply?dryRun=true", {"definitions": small(env={"A": "1"})}
    yield "/muster/apply that scales them", "POST", "/muster/apply", {"definitions": small(1)}
    yield "PUT of a new version of all of them", "PUT", "/v2/apps", small(cpus=1000, upgradeStrategy={"maximumOverCapacity": 0.01}), BEGUN
    yield "DELETE of that deployment", *undo()
    yield "restart of the large app", "POST", "/v2/apps//big/restart", {}, BEGUN
    yield "DELETE of that restart", *undo()
    yield "kill of a hundredth of all tasks", "POST", "/v2/tasks/delete", some_tasks()
    yield "the same with scale=true", "POST", "/v2/tasks/delete?scale=true", some_tasks()
    yield "kill of the large app's tasks on a host", "DELETE", f"/v2/apps//big/tasks?host={w.ask('GET', '/muster/tasks?app=/big&limit=1')['tasks'][0]['host']}", None
    yield "kill of all tasks of the large app", "DELETE", "/v2/apps//big/tasks", None
    yield "rebalance, as a dry run", "POST", "/muster/rebalance?dryRun=true", {}
    yield "PUT of an app on every host", "PUT", "/v2/apps//every", {k: v for k, v in growth.app("/every", everyHost=True).items() if k != "instances"}
    yield "POST of 1,000 jobs", "POST", "/muster/jobs", {"jobs": [{"id": f"job-{n}", "run": {"cmd": "true", "cpus": 0.1, "mem": 32}} for n in range(1000)]}
    yield "scaling of the large app to 0", "PUT", "/v2/apps//big", {"instances": 0}
    yield "DELETE of all apps", "DELETE", "/v2/groups/", None


def is_calm(w):
    before = w.spent()
    time.sleep(0.1)
    return w.spent() - before < 20e6


def measure(table, tasks, agents=1000):
    found = {}
    flags = ("--ip=127.0.0.1", "--registry=in_memory")
    with tempfile.TemporaryDirectory(prefix="muster-it-") as directory, unittest.mock.patch.dict(os.environ, MUSTER_LONG_TURN=f"{LONG_TURN_MS}ms"), \
            growth.World(1, directory, flags) as w, pathlib.Path(directory, "master.log").open(errors="replace") as log:
        w.start_agents(0, agents)
        for name, method, path, body, *begun in changes(w, tasks):
            time.sleep(LONG_TURN_MS / 10)  # after a line, the master does not log shorter turns for this long
            log.read()
            before = w.spent()
            with views.Waits(w.port, pause=0.002) as waits:
                status, _, answer = cluster.request(w.api, method, path, body, timeout=300)
                cluster.check(status < 300, name, status, answer)
                if begun:
                    time.sleep(1)
                else:
                    cluster.wait(lambda: not w.ask("GET", "/v2/deployments"), name, 900, 0.2)
                    cluster.wait(lambda: is_calm(w), name, 900, 0)  # a kill has no deployment
            turns = re.findall(r'long turn of the event loop.*processor_ms=(\d+).*work="?([^"\n]*)', log.read())
            turn, work = max(((int(ms), work) for ms, work in turns), default=(0, ""))
            found[name] = turn, waits.longest * 1000
            table.row(f"  {name}", f"{turn} ms", "", f"{(w.spent() - before) / 1e9:.2f} s of processor time" + (f"; the turn ran {work}" if turn >= 10 else ""))
    worst = max(found, key=lambda name: found[name][0])
    table.row(f"longest turn during any large change, {tasks} tasks", f"{found[worst][0]} ms", "< 20 ms", worst)
    worst = max(found, key=lambda name: found[name][1])
    table.row(f"longest wait during any large change, {tasks} tasks", f"{found[worst][1]:.0f} ms", "", worst)


def run(table, quick):
    measure(table, 10_000 if quick else 100_000)


if __name__ == "__main__":
    measure(meter.Table(), int(sys.argv[3]) if len(sys.argv) > 3 else 100_000, int(sys.argv[2]) if len(sys.argv) > 2 else 1000)

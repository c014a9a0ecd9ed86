"""Does the memory of `muster local` level off? It gets the same work in each of ten stages. Runs inside `tests/integration/with-own-network`."""
import os
import pathlib
import re
import subprocess

import cluster
from cluster import Cluster, check, wait

STAGES, RUNS_AT_ONCE, RARELY = 10, 10, "0 0 29 2 *"
ROUNDS_AT_ONCE = 5  # a release waits a second for its task
FLAGS = ["--gc_delay=5secs"]  # the agent remembers each sandbox until it removes it
SMALL = {"cpus": 0.01, "mem": 32}


def app(app_id, **more):
    return {"id": app_id, "cmd": "exec sleep 100000", **SMALL, "release": {"watchSeconds": 0}, **more}


def command(c, *words):
    done = subprocess.run([cluster.MUSTER, *map(str, words), f"--url=http://127.0.0.1:{c.api}"], stdin=subprocess.DEVNULL, capture_output=True, text=True, timeout=300)
    check(done.returncode == 0, f"muster {words}", done.stdout, done.stderr)


def run_jobs(c, names):
    runs = [f"/muster/jobs/{name}/runs/" + c.accepted("POST", f"/muster/jobs/{name}/runs")["id"] for name in names]
    for path in runs:
        wait(lambda: c.get(path)["status"].lower() in ("success", "succeeded"), f"{path} succeeds", every=0.05)


def begin_round(c, number, jobs):
    """A release, a run of each job, and the start of a project whose names are new."""
    project, web = f"preview{number}", f"/shop/web{number % ROUNDS_AT_ONCE}"
    c.accepted("PUT", f"/v2/apps{web}", app(web, env={"RELEASE": str(number)}))
    c.accepted("PUT", f"/muster/secrets/{project}/key", b"value")
    c.accepted("POST", "/v2/apps", app(f"/{project}/web", secrets={"key": {"source": f"{project}/key"}}, env={"KEY": {"secret": "key"}}))
    c.accepted("PUT", f"/muster/jobs/{project}.migrate", {"id": f"{project}.migrate", "run": {"cmd": "true", **SMALL}})
    run_jobs(c, [*jobs, f"{project}.migrate"])
    return project


def end_rounds(c, projects):
    c.wait_quiet()
    for project in projects:
        c.accepted("DELETE", f"/muster/jobs/{project}.migrate", want=(200, 204))
        c.accepted("DELETE", f"/v2/groups/{project}")
    c.wait_quiet()
    for project in projects:
        c.accepted("DELETE", f"/muster/secrets/{project}/key", want=(200, 204))
        c.get("/muster/status")


def own_kb(pid):
    """The heap and the stacks. The kernel may drop the pages of files at any time."""
    return int(re.search(r"RssAnon:\s+(\d+)", pathlib.Path(f"/proc/{pid}/status").read_text())[1])


def live(c, table, rounds, backups):
    pid, jobs, sizes = c.processes[0].popen.pid, [f"shop.job{n}" for n in range(RUNS_AT_ONCE - 1)], []
    (c.dir / "target").mkdir()
    command(c, "backup", "target", "add", "bench", c.dir / "target")
    c.accepted("POST", "/v2/apps", app("/shop/db", cmd="date >data/rows; exec sleep 100000", backup={"to": "bench", "schedule": RARELY, "verify": {"schedule": RARELY}},
                                       container={"type": "MESOS", "volumes": [{"containerPath": "data", "mode": "RW", "persistent": {"size": 10}}]}))
    for name in jobs:
        c.accepted("PUT", f"/muster/jobs/{name}", {"id": name, "run": {"cmd": "true", **SMALL}})
    c.wait_quiet()
    table.row("memory at the start", f"{own_kb(pid)} kB")
    for stage in range(1, STAGES + 1):
        for first in range((stage - 1) * rounds, stage * rounds, ROUNDS_AT_ONCE):
            end_rounds(c, [begin_round(c, first + n, jobs) for n in range(ROUNDS_AT_ONCE)])
        for _ in range(backups):
            command(c, "volume", "backup", "/shop/db")
        sizes.append(own_kb(pid))
        table.row(f"memory after {stage * rounds} releases and projects", f"{sizes[-1]} kB", "",
                  f"{stage * rounds * RUNS_AT_ONCE} job runs, {stage * backups} backups; {len(os.listdir(f'/proc/{pid}/fd'))} descriptors")
    table.row("its growth in the last three stages", f"{100 * (sizes[-1] / sizes[-4] - 1):.1f} %", "< 2 %")


def run(table, quick):
    """The log of the plugins' store takes longest to reach its limit."""
    cluster.use_cheaper_programs()
    with Cluster(flags=FLAGS, docker="") as c:
        live(c, table, 85 if quick else 600, 2)


def with_short_lists(table, quick):
    """All lists are full early, so any later growth is a leak."""
    cluster.use_cheaper_programs()
    with Cluster(flags=[*FLAGS, "--registry=in_memory", "--max_completed_tasks_per_framework=100", "--jobs_history=10"], docker="") as c:
        live(c, table, 30 if quick else 100, 1)

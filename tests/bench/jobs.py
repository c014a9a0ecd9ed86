"""The section "jobs": how soon runs start, and what many jobs cost. It runs under `tests/integration/with-zookeeper 1`.

Due times are whole minutes, so most of the time is spent waiting for three of them."""
import collections
import contextlib
import datetime
import os
import re
import subprocess
import time

import cluster
import ha_cluster
import large_failover
import meter
import views

BATCH = 1000
LONG_TURN_MS = 2
HISTORY = 10  # what each of 10,000 jobs keeps
IDLE_SECONDS = 16  # the scheduler looks at the clock every 15 s


def minute_after(seconds):
    return (int(time.time() + seconds) // 60 + 1) * 60


def sleep_until(when):
    time.sleep(max(0, when - time.time()))


def daily_at(due):
    at = time.gmtime(due)
    return {"schedules": [{"id": "daily", "cron": f"{at.tm_min} {at.tm_hour} * * *"}]}


def job(name, cmd="true", **more):
    return {"id": name, "run": {"cmd": cmd, "cpus": 0.1, "mem": 32}, **more}


def starts_of(c):
    """The times that the tasks have written down."""
    path = c.dir / "starts"
    return [float(line) for line in path.read_text().split()] if path.exists() else []


def wait_stamps(c, count):
    def is_over():
        stamp = c.get("/muster/jobs/stamp")
        return stamp["successCount"] == count and not stamp["activeRuns"]
    cluster.wait(lambda: len(starts_of(c)) >= count, "the task starts", every=0.05)
    cluster.wait(is_over, "the run ends")
    cluster.check(len(starts_of(c)) == count, "each run starts one task", starts_of(c))
    return starts_of(c)[-1]


def single_runs(table, quick):
    """Two clusters with a real agent share one due time."""
    with cluster.Cluster(docker="", two_processes=True) as idle, cluster.Cluster(docker="", two_processes=True) as full:
        full.accepted("POST", "/v2/apps", {"id": "/huge", "cmd": "true", "cpus": 100, "mem": 8})
        clusters, due = {"idle cluster": idle, "an app waits for room": full}, minute_after(3)
        for c in clusters.values():
            c.accepted("PUT", "/muster/jobs/stamp", job("stamp", f"date +%s.%N >> {c.dir}/starts", **daily_at(due)))
        sleep_until(due + 0.5)
        for name, c in clusters.items():
            late, by_hand = wait_stamps(c, 1) - due, []
            for n in range(3 if quick else 15):
                began = time.time()
                c.accepted("POST", "/muster/jobs/stamp/runs")
                by_hand.append(wait_stamps(c, n + 2) - began)
            table.row(f"due time to the task's start, {name}", f"{late * 1000:.0f} ms", "< 100 ms", f"from a request: {meter.middle(by_hand)}")


class Cost:
    """What a block costs a master."""

    def __init__(self, master):
        self.pid, self.log, self.waits = master.popen.pid, master.log, views.Waits(master.port, "/version", 0.01)
        time.sleep(LONG_TURN_MS / 10)  # after a line, the master does not log shorter turns for this long

    def __enter__(self):
        self.logged = self.log.stat().st_size
        self.began, self.used = time.monotonic(), meter.processor_seconds(self.pid)
        self.waits.__enter__()
        return self

    def __exit__(self, *how):
        self.waits.__exit__(*how)
        self.seconds, self.used = time.monotonic() - self.began, meter.processor_seconds(self.pid) - self.used
        self.memory_mb = meter.memory(self.pid)["Rss"] / 1000
        self.turn_ms = max(map(int, re.findall(rb"long turn of the event loop.*processor_ms=(\d+)", self.log.read_bytes()[self.logged:])), default=0)

    def __str__(self):
        return f"leader: {self.used:.2f} s of processor time, {self.memory_mb:.0f} MB, longest turn {self.turn_ms} ms; another client waited {self.waits.longest * 1000:.0f} ms at most"


class Many(ha_cluster.HaCluster):
    """Masters with many jobs, and simulated agents whose tasks end at once."""

    def __init__(self, registry, masters, count):
        super().__init__(masters=masters, agents=0, docker="", registry=(registry, masters // 2 + 1))
        if registry != "zk" and masters == 1:  # with --zk, the jobs would be stored there
            self.masters[0].args = [word for word in self.masters[0].args if not word.startswith("--zk=")]
        self.names = [f"team-{n // 100}.job-{n}" for n in range(count)]
        self.said = self.dir / "agents.out"

    def store(self, **members):
        leader = self.wait_leader()
        with Cost(leader) as cost:
            for first in range(0, len(self.names), BATCH):
                status, _, answer = self.ask("POST", "/muster/jobs", {"jobs": [job(name, **members) for name in self.names[first:first + BATCH]]}, leader)
                cluster.check(status == 200, "the jobs are stored", status, answer)
        return cost

    @contextlib.contextmanager
    def simulated_agents(self):
        count, program = len(self.names) // 10, os.path.join(os.environ["MUSTER_BENCH_BUILD"], "tests/bench/agents")
        addresses = ",".join(f"127.0.0.1:{m.port}" for m in self.masters)
        with open(self.said, "w") as out, subprocess.Popen([program, f"--count={count}", f"--master={addresses}", "--finish"], stdout=out) as agents:
            try:
                cluster.wait(lambda: self.said.read_text().startswith("all: "), "all agents are registered", 120)
                yield
            finally:
                agents.kill()
                for m in self.masters:
                    m.kill()  # a clean stop would disconnect the agents one by one

    def elections(self):
        return large_failover.elections(self.masters)

    def wait_finished(self, tasks):
        """Ask the agents, because a question about all jobs would cost the leader much time."""
        cluster.wait(lambda: self.said.read_bytes().count(b"finished: ") >= tasks, f"{tasks} tasks finish", 300, every=0.1)

    def check_runs(self, each):
        """Check that the agents and the leader agree on `each` runs of each job. Return the leader's rows."""
        def ended():
            rows = [row for row in self.get("/muster/jobs", self.wait_leader())["jobs"] if row["id"] != "first"]
            return None if any(row["activeRuns"] for row in rows) else rows
        rows = cluster.wait(ended, "all runs end", 120, every=0.5)
        counts = {row["id"]: (row["successCount"], row["failureCount"], row["missedCount"]) for row in rows}
        cluster.check(counts == dict.fromkeys(self.names, (each, 0, 0)), f"each job has {each} successes", collections.Counter(counts.values()))
        tasks = collections.Counter(line.split()[1].split(".")[0] for line in self.said.read_text().splitlines() if line.startswith("finished: team"))
        cluster.check(tasks == {name.replace(".", "_"): each for name in self.names}, f"each job had {each} tasks", collections.Counter(tasks.values()))
        return rows


def idle_jobs(table, c):
    with Many("in_memory", 1, 0) as empty:
        pids = [one.masters[0].popen.pid for one in (c, empty)]
        before = [meter.processor_ns(pid) for pid in pids]
        time.sleep(IDLE_SECONDS)
        used, bare = ((meter.processor_ns(pid) - ns) / 1e6 for pid, ns in zip(pids, before))
    table.row(f"processor time in {IDLE_SECONDS} s with {len(c.names)} idle jobs", f"{used:.1f} ms", "as without jobs", f"without jobs: {bare:.1f} ms")


def scrape(table, c):
    with Cost(c.masters[0]) as cost:
        status, _, text = cluster.request(c.masters[0].port, "GET", "/metrics/prometheus")
    cluster.check(status == 200 and c.names[-1] in text, "the metrics name the jobs", status)
    table.row(f"/metrics/prometheus with {len(c.names)} jobs", f"{cost.seconds * 1000:.0f} ms", "", f"{len(text) / 1e6:.1f} MB; {cost}")


def all_due(table, c, storing_seconds):
    due = minute_after(3 * storing_seconds + 3)
    cost = c.store(**daily_at(due))
    table.row(f"change {len(c.names)} jobs, {BATCH} in each request ({c.registry[0]})", f"{cost.seconds:.2f} s", "", str(cost))
    leader = c.wait_leader()
    cluster.check(time.time() < due, "the jobs are stored before their due time")
    sleep_until(due - 0.4)
    elected = c.elections()
    with Cost(leader) as cost:
        c.wait_finished(len(c.names))
    lost = ", THE LEADERSHIP WAS LOST" if c.elections() > elected else ""
    tasks = [row["lastRun"]["tasks"][0] for row in c.check_runs(1)]
    last = max(datetime.datetime.fromisoformat(task["startedAt"]).timestamp() for task in tasks)
    table.row(f"{len(c.names)} jobs are due, until all have started ({c.registry[0]})", f"{last - due:.2f} s", "< 5 s",
              f"on {len({task['host'] for task in tasks})} hosts; until all have ended, {cost}{lost}")


def many_jobs(table, registry, count):
    with Many(registry, 1, count) as c:
        cost = c.store(**daily_at(time.time() + 12 * 3600))
        table.row(f"store {count} jobs, {BATCH} in each request ({registry})", f"{cost.seconds:.2f} s", "", str(cost))
        if registry == "in_memory":
            idle_jobs(table, c)
            scrape(table, c)
        with c.simulated_agents():
            all_due(table, c, cost.seconds)


def failover(table, count, history):
    """The jobs get their histories by depending on one job, which starts by hand."""
    with Many("replicated_log", 3, count) as c, c.simulated_agents():
        c.accepted("PUT", "/muster/jobs/first", job("first"))
        c.store(dependencies=["first"])
        for n in range(1, history + 1):
            c.accepted("POST", "/muster/jobs/first/runs")
            c.wait_finished(n * (count + 1))
        c.check_runs(history)
        old = c.wait_leader()
        with contextlib.ExitStack() as stack:
            costs = {m: Cost(m) for m in c.standbys()}
            for cost in costs.values():
                stack.enter_context(cost)
            old.kill()
            cluster.wait(lambda: c.try_ask("GET", "/muster/jobs/first")[0] == 200, "the jobs are loaded", 120)
        cost = costs[c.wait_leader()]
        c.check_runs(history)
        kept = len(c.get(f"/muster/jobs/{c.names[0]}/runs")["runs"])
        table.row(f"failover, until {count} jobs with {kept} runs each are loaded", f"{cost.seconds:.2f} s", "", str(cost))


def run(table, quick):
    single_runs(table, quick)
    turns(table, quick, ("in_memory", "zk"))


def turns(table, quick, registries=("in_memory",)):
    os.environ["MUSTER_LONG_TURN"] = f"{LONG_TURN_MS}ms"
    count = 1000 if quick else 10_000
    for registry in registries:
        many_jobs(table, registry, count)
    failover(table, count, 2 if quick else HISTORY)

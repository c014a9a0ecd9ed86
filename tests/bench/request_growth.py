#!/usr/bin/env python3
"""What a request costs the master when one of its lists or maps grows tenfold.

    tests/bench/request_growth.py BUILD_DIR [WORD...]        only the rows whose names contain one of the words

The master handles a request in one step, and answers nobody meanwhile. So the cost of a request must grow like its size, and not like the square of its size.
Each row sends its requests to a new master at two sizes, and reports the master's processor time. A refusal counts only where the row expects one.
A list with a small fixed limit, such as the 256 ports of an app, grows up to that limit."""
import contextlib
import os
import pathlib
import subprocess
import sys
import tempfile

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parent.parent / "integration"))
import cluster  # noqa: E402
import meter  # noqa: E402
import v1_scheduler  # noqa: E402
from v1_scheduler import scalar  # noqa: E402

GROWTH_MAX = 20
NOISE_MS = 20  # below this time, a ratio says nothing
ROWS = []  # (name, the large size, function(master, size))


class Master:
    """A master that measures its processor time from the last call of begin()."""

    def __init__(self, directory, stack):
        self.port, self.api = cluster.free_ports(2)
        self.stack = stack
        self.process = cluster.Process(["master", "--ip=127.0.0.1", f"--port={self.port}", f"--marathon_port={self.api}", "--registry=in_memory",
                                        "--max_instances_per_offer=1000", "--local_port_max=60000"], pathlib.Path(directory, "master.log")).start()
        stack.callback(self.process.kill)
        cluster.wait(self.is_ready, "the master answers")
        self.begin()

    def is_ready(self):
        with contextlib.suppress(OSError):
            return cluster.request(self.api, "GET", "/v2/apps")[0] == 200

    def spent_ns(self):
        for _ in range(3):  # the work that follows an answer takes a few turns of the master's loop
            cluster.request(self.api, "GET", "/ping", timeout=600)
        return meter.processor_ns(self.process.popen.pid)

    def begin(self):
        self.began_ns = self.spent_ns()

    def ask(self, method, path, body=None, want=(200, 201, 202, 204), port=None):
        status, _, answer = cluster.request(port or self.api, method, path, body, {"Accept": "application/json"}, timeout=600)
        cluster.check(status in want, f"{method} {path}: {status} {str(answer)[:300]}")
        return answer

    def operate(self, kind, want=(200, 202), **parameters):
        return self.ask("POST", "/api/v1", {"type": kind, **({kind.lower(): parameters} if parameters else {})}, want, self.port)

    def agents(self, count):
        """Start simulated agents, and return the id of one."""
        program = os.path.join(os.environ["MUSTER_BENCH_BUILD"], "tests/bench/agents")
        agents = self.stack.enter_context(subprocess.Popen([program, f"--count={count}", f"--master=127.0.0.1:{self.port}"], stdout=subprocess.DEVNULL))
        self.stack.callback(agents.kill)

        def registered():
            found = self.ask("GET", "/slaves", port=self.port)["slaves"]
            return len(found) == count and found
        return {"value": cluster.wait(registered, "the agents register", 120, 0.1)[0]["id"]}

    def tasks(self, apps):
        """Run these apps, and return the ids of their tasks."""
        self.agents(20)
        self.ask("PUT", "/v2/groups", {"id": "/g", "apps": apps})
        cluster.wait(lambda: self.ask("GET", "/v2/deployments") == [], "all tasks run", 600, 0.5)
        return [task["id"] for task in self.ask("GET", "/v2/tasks")["tasks"]]

    def framework(self, **info):
        s = v1_scheduler.Scheduler(f"127.0.0.1:{self.port}", **info)
        s.acknowledges = False
        s.subscribe()
        return s


def row(name, size):
    return lambda function: ROWS.append((name, size, function))


def each(n, make):
    return [make(i) for i in range(n)]


def names(n, prefix="k"):
    return each(n, lambda i: f"{prefix}{i}")


def pairs(n):
    return dict.fromkeys(names(n), "v")


# ---- definitions ----

def app(name="a", **more):
    return {"id": name, "cmd": "x", "instances": 0, "portDefinitions": [], **more}


def container(name="c", **more):
    return {"name": name, "exec": {"command": {"shell": "x"}}, "resources": {"cpus": 0.01, "mem": 1}, **more}


def pod(name="a", **more):
    return {"id": name, "scaling": {"instances": 0}, "containers": [container()], **more}


def volumes(n, make):
    return {"container": {"type": "MESOS", "volumes": each(n, lambda i: {"containerPath": f"v{i}", "mode": "RW", **make(i)})}}


def secret_variables(n):
    return {f"E{i}": {"secret": f"s{i}"} for i in range(n)}


def secrets(n):
    return {name: {"source": "a"} for name in names(n, "s")}


def apps(n, **more):
    return each(n, lambda i: app(f"a{i}", **more))


APPS = {
    "args": (50000, lambda n: {"cmd": None, "args": names(n)}),
    "env": (30000, lambda n: {"env": pairs(n)}),
    "secrets": (15000, lambda n: {"env": secret_variables(n), "secrets": secrets(n)}),
    "labels": (30000, lambda n: {"labels": pairs(n)}),
    "uris": (20000, lambda n: {"uris": names(n)}),
    "fetch": (20000, lambda n: {"fetch": each(n, lambda i: {"uri": f"u{i}"})}),
    "constraints": (15000, lambda n: {"constraints": each(n, lambda i: [f"k{i}", "LIKE", "a.*"])}),
    "acceptedResourceRoles": (50000, lambda n: {"acceptedResourceRoles": names(n)}),
    "dependencies": (50000, lambda n: {"dependencies": names(n)}),
    "ports": (250, lambda n: {"portDefinitions": each(n, lambda i: {"name": f"p{i}"})}),
    "labels of a port": (30000, lambda n: {"portDefinitions": [{"labels": pairs(n)}]}),
    "healthChecks": (60, lambda n: {"healthChecks": each(n, lambda i: {"port": 80})}),
    "Docker's parameters": (30000, lambda n: {"container": {"docker": {"image": "a", "parameters": each(n, lambda i: {"key": f"k{i}", "value": "v"})}}}),
    "host volumes": (20000, lambda n: volumes(n, lambda i: {"hostPath": "/a"})),
    "persistent volumes": (250, lambda n: volumes(n, lambda i: {"persistent": {"size": 1}})),
    "external volumes": (10000, lambda n: volumes(n, lambda i: {"external": {"name": f"v{i}", "provider": "p"}})),
    "options of a volume": (30000, lambda n: volumes(1, lambda i: {"external": {"name": "v", "provider": "p", "options": pairs(n)}})),
    "unknown members": (50000, pairs),
}
PODS = {
    "containers": (60, lambda n: {"containers": each(n, lambda i: container(f"c{i}"))}),
    "environment": (15000, lambda n: {"environment": pairs(n), "containers": [container(environment=pairs(n))]}),
    "secrets": (15000, lambda n: {"secrets": secrets(n), "containers": [container(environment=secret_variables(n))]}),
    "labels": (15000, lambda n: {"labels": pairs(n), "containers": [container(labels=pairs(n))]}),
    "artifacts": (20000, lambda n: {"containers": [container(artifacts=each(n, lambda i: {"uri": f"u{i}"}))]}),
    "endpoints": (250, lambda n: {"containers": [container(endpoints=each(n, lambda i: {"name": f"p{i}"}))]}),
    "volumes": (250, lambda n: {"volumes": each(n, lambda i: {"name": f"v{i}"}),
                                "containers": [container(volumeMounts=each(n, lambda i: {"name": f"v{i}", "mountPath": f"v{i}"}))]}),
    "constraints": (15000, lambda n: {"scheduling": {"placement": {"constraints": each(n, lambda i: {"fieldName": f"k{i}", "operator": "UNIQUE"})}}}),
}
GROUPS = {
    "apps": (8000, lambda n: {"apps": apps(n)}),
    "apps with service ports": (8000, lambda n: {"apps": apps(n, portDefinitions=[{}, {}, {}])}),
    "apps that wait for offers": (5000, lambda n: {"apps": apps(n, instances=1)}),
    "pods": (5000, lambda n: {"pods": each(n, lambda i: pod(f"a{i}"))}),
    "empty groups": (20000, lambda n: {"groups": each(n, lambda i: {"id": f"g{i}"})}),
    "groups with an app each": (8000, lambda n: {"groups": each(n, lambda i: {"id": f"g{i}", "apps": [app()]})}),
    "apps beside empty groups": (8000, lambda n: {"apps": apps(n), "groups": each(n, lambda i: {"id": f"g{i}"})}),
    "a chain of dependencies": (5000, lambda n: {"apps": each(n, lambda i: app(f"a{i}", instances=1, dependencies=[f"a{i + 1}"]))}),
    "a group that depends on a group": (3000, lambda n: {"groups": [{"id": "db", "apps": apps(n, instances=1)},
                                                                    {"id": "web", "dependencies": ["/a/db"], "apps": apps(n, instances=1)}]}),
    "apps with external volumes": (5000, lambda n: {"apps": each(n, lambda i: app(f"a{i}", **volumes(1, lambda _: {"external": {"name": f"v{i}", "provider": "p"}})))}),
}


def life(path, make):
    """Create a definition, send it again, read it, and delete it."""
    def run(m, n):
        m.ask("POST", path, make(n))
        m.ask("PUT", f"{path}/a?force=true", make(n))
        m.ask("GET", f"{path}/a")
        m.ask("DELETE", f"{path}/a?force=true")
    return run


for kind, table, whole in (("app", APPS, app), ("pod", PODS, pod), ("group", GROUPS, lambda **more: {"id": "a", **more})):
    for member, (large, part) in table.items():
        row(f"{kind}: {member}", large)(life(f"/v2/{kind}s", lambda n, whole=whole, part=part: whole(**part(n))))


@row("group: dependencies of a group with many apps", 3000)
def _(m, n):
    m.ask("POST", "/v2/groups", {"id": "/g", "dependencies": names(n), "apps": apps(n)}, want=(201, 422))


@row("group: replace all apps and groups", 6000)
def _(m, n):
    for prefix in "ab":
        m.ask("PUT", "/v2/groups?force=true", {"id": "/g", "groups": each(n, lambda i: {"id": f"{prefix}{i}", "apps": [app()][:i % 2]})})


@row("group: scale, roll back, undo", 5000)
def _(m, n):
    version = m.ask("POST", "/v2/groups", {"id": "/g", "apps": apps(n, instances=1)})["version"]
    m.ask("PUT", "/v2/groups/g?force=true", {"scaleBy": 2})
    deployment = m.ask("PUT", "/v2/groups/g?force=true", {"version": version})["deploymentId"]
    m.ask("DELETE", f"/v2/deployments/{deployment}")


@row("list of apps", 5000)
def _(m, n):
    m.ask("PUT", "/v2/apps", apps(n))
    m.ask("PATCH", "/v2/apps?force=true", each(n, lambda i: {"id": f"a{i}", "mem": 1}))


@row("app: too many persistent volumes", 12000)
def _(m, n):
    m.ask("POST", "/v2/apps", app(**volumes(n, lambda i: {"persistent": {"size": 1}})), want=(422,))


@row("list that changes one large app many times", 4000)
def _(m, n):
    m.ask("PUT", "/v2/apps", [app(env=pairs(n)), *each(n, lambda i: {"id": "a", "mem": i})], want=(200, 422))


# ---- tasks ----

TINY = {"cpus": 0.001, "mem": 1}


def kill(path, make):
    def run(m, n):
        ids = m.tasks(make(n))
        m.begin()
        m.ask("POST", path, {"ids": ids})
        m.ask("DELETE", "/v2/groups/g?force=true")
    return run


row("kill: tasks of one app", 5000)(kill("/v2/tasks/delete", lambda n: [app(instances=n, **TINY)]))
row("kill: tasks of many apps", 3000)(kill("/v2/tasks/delete", lambda n: apps(n, instances=1, **TINY)))
row("kill and scale: tasks of one large app", 3000)(kill("/v2/tasks/delete?scale=true", lambda n: [app(instances=n, labels=pairs(n // 10), **TINY)]))
row("kill and scale: tasks of many apps", 3000)(kill("/v2/tasks/delete?scale=true", lambda n: apps(n, instances=1, **TINY)))


@row("kill: unknown tasks", 30000)
def _(m, n):
    m.ask("POST", "/v2/tasks/delete", {"ids": each(n, lambda i: f"a{i}.00000000-0000-0000-0000-{i:012}")}, want=(200, 404))


def launch(**members):
    def run(m, n):
        m.agents(1)
        m.begin()
        m.ask("POST", "/v2/apps", app(instances=1, **TINY, **{key: make(n) for key, make in members.items()}))
        cluster.wait(lambda: m.ask("GET", "/v2/deployments") == [], "the task runs", 60, 0.2)
    return run


row("launch: env", 20000)(launch(env=pairs))
row("launch: labels", 20000)(launch(labels=pairs))
row("launch: constraints", 10000)(launch(constraints=lambda n: each(n, lambda i: [f"k{i}", "UNLIKE", "a"])))


# ---- operator calls ----

def machines(n):
    return each(n, lambda i: {"hostname": f"h{i}"})


def window(ids):
    return {"machine_ids": ids, "unavailability": {"start": {"nanoseconds": 1}}}


def labels(n):
    return {"labels": each(n, lambda i: {"key": f"k{i}", "value": "v"})}


def reserved(role, **more):
    return {**scalar("mem", 0.01), "reservations": [{"type": "DYNAMIC", "role": role, **more}]}


@row("operator: weights", 5000)
def _(m, n):
    for weight in (2, 3):
        m.operate("UPDATE_WEIGHTS", weight_infos=each(n, lambda i: {"role": f"r{i}", "weight": weight}))
    m.operate("GET_ROLES")


@row("operator: quotas", 5000)
def _(m, n):
    for value in (1, 2):
        m.operate("UPDATE_QUOTA", force=True, quota_configs=each(n, lambda i: {"role": f"r{i}", "limits": {"cpus": {"value": value}}}))
    m.operate("GET_QUOTA")


@row("operator: quotas that are checked against the cluster", 5000)
def _(m, n):
    m.agents(1)
    m.begin()
    m.operate("UPDATE_QUOTA", quota_configs=each(n, lambda i: {"role": f"r{i}", "guarantees": {"mem": {"value": 1}}}))


@row("operator: resources in a quota", 2500)
def _(m, n):
    amounts = {name: {"value": 1} for name in names(n)}
    m.operate("UPDATE_QUOTA", force=True, quota_configs=[{"role": "r", "guarantees": amounts, "limits": amounts}])


@row("operator: resources in a quota of the old form", 20000)
def _(m, n):
    m.ask("POST", "/quota", {"role": "r", "force": True, "guarantee": each(n, lambda i: scalar(f"k{i}", 1))}, (200, 400), m.port)


@row("operator: machines in maintenance", 5000)
def _(m, n):
    m.operate("UPDATE_MAINTENANCE_SCHEDULE", schedule={"windows": [window(machines(n))]})
    m.operate("START_MAINTENANCE", machines=machines(n))
    m.operate("GET_MAINTENANCE_STATUS")
    m.operate("STOP_MAINTENANCE", machines=machines(n))


@row("operator: windows of maintenance", 5000)
def _(m, n):
    for _ in range(2):
        m.operate("UPDATE_MAINTENANCE_SCHEDULE", schedule={"windows": [window([machine]) for machine in machines(n)]})


def reserve(make):
    def run(m, n):
        agent = m.agents(1)
        m.begin()
        for kind in ("RESERVE_RESOURCES", "UNRESERVE_RESOURCES"):
            m.operate(kind, (202, 400, 409), agent_id=agent, resources=make(n))
    return run


row("operator: reservations", 10000)(reserve(lambda n: each(n, lambda i: reserved(f"r{i}"))))
row("operator: labels of a reservation", 10000)(reserve(lambda n: [reserved("r", labels=labels(n))]))


# ---- scheduler calls ----

def ids(n):
    return each(n, lambda i: {"value": f"i{i}"})


def ranges(n):
    return {"name": "ports", "type": "RANGES", "ranges": {"range": each(n, lambda i: {"begin": 2 * (n - i), "end": 2 * (n - i)})}}


def subscribe(make):
    def run(m, n):
        with contextlib.suppress(v1_scheduler.Refused):
            s = m.framework(**make(n))
            s.call("UPDATE_FRAMEWORK", framework_info=s.info)
    return run


row("scheduler: roles", 1000)(subscribe(lambda n: {"roles": names(n), "capabilities": [{"type": "MULTI_ROLE"}]}))
row("scheduler: labels", 20000)(subscribe(lambda n: {"labels": labels(n)}))
row("scheduler: capabilities", 20000)(subscribe(lambda n: {"capabilities": [{"type": "PARTITION_AWARE"}] * n}))


def call(kind, make):
    def run(m, n):
        with contextlib.suppress(v1_scheduler.Refused):
            m.framework().call(kind, **make(n))
    return run


row("scheduler: RECONCILE", 20000)(call("RECONCILE", lambda n: {"tasks": [{"task_id": i} for i in ids(n)]}))
row("scheduler: RECONCILE_OPERATIONS", 20000)(call("RECONCILE_OPERATIONS", lambda n: {"operations": [{"operation_id": i} for i in ids(n)]}))
row("scheduler: DECLINE", 20000)(call("DECLINE", lambda n: {"offer_ids": ids(n)}))
row("scheduler: offers in ACCEPT", 20000)(call("ACCEPT", lambda n: {"offer_ids": ids(n)}))
row("scheduler: DECLINE_INVERSE_OFFERS", 20000)(call("DECLINE_INVERSE_OFFERS", lambda n: {"inverse_offer_ids": ids(n)}))
row("scheduler: SUPPRESS", 20000)(call("SUPPRESS", lambda n: {"roles": ["*"] * n}))


def accept(make):
    """Send the operations make(offer, n). The master may refuse them, because simulated agents have only the usual resources."""
    def run(m, n):
        m.agents(1)
        s = m.framework(role="r")
        offer = s.offer()
        m.begin()
        with contextlib.suppress(v1_scheduler.Refused):
            s.accept(offer, *make(offer, n), refuse_seconds=3600)
    return run


def task(offer, name="t", **more):
    return {"name": name, "task_id": {"value": name}, "agent_id": offer["agent_id"], "resources": [scalar("mem", 0.01)], "command": {"value": "x"}, **more}


def launches(*tasks):
    return {"type": "LAUNCH", "launch": {"task_infos": tasks}}


def group(offer, n):
    executor = {"type": "DEFAULT", "executor_id": {"value": "e"}, "framework_id": offer["framework_id"], "resources": [scalar("cpus", 0.1), scalar("mem", 32), scalar("disk", 1)]}
    return [{"type": "LAUNCH_GROUP", "launch_group": {"executor": executor, "task_group": {"tasks": [task(offer, name) for name in names(n)]}}}]


row("scheduler: tasks in LAUNCH", 5000)(accept(lambda offer, n: [launches(*(task(offer, name) for name in names(n)))]))
row("scheduler: operations in ACCEPT", 5000)(accept(lambda offer, n: [launches(task(offer, name)) for name in names(n)]))
row("scheduler: tasks in LAUNCH_GROUP", 5000)(accept(group))
row("scheduler: RESERVE", 5000)(accept(lambda offer, n: [{"type": "RESERVE", "reserve": {"resources": [
    {**scalar("mem", 0.01), "role": "r", "reservation": {"labels": {"labels": [{"key": name}]}}} for name in names(n)]}}]))
TASKS = {
    "labels": lambda n: {"labels": labels(n)},
    "variables": lambda n: {"command": {"value": "x", "environment": {"variables": each(n, lambda i: {"name": f"k{i}", "value": "v"})}}},
    "uris": lambda n: {"command": {"value": "x", "uris": ids(n)}},
    "resources": lambda n: {"resources": each(n, lambda i: scalar(f"k{i}", 1))},
    "ranges": lambda n: {"resources": [ranges(n)]},
    "items of a set": lambda n: {"resources": [{"name": "s", "type": "SET", "set": {"item": names(n)}}]},
    "volumes": lambda n: {"container": {"type": "MESOS", "volumes": each(n, lambda i: {"container_path": f"v{i}", "host_path": "/a", "mode": "RW"})}},
}
for member, part in TASKS.items():
    row(f"scheduler: {member} of a task", 2000 if member == "variables" else 20000)(accept(lambda offer, n, part=part: [launches(task(offer, **part(n)))]))


# ---- the table ----

def cost_ms(function, size):
    with tempfile.TemporaryDirectory(prefix="muster-it-") as directory, contextlib.ExitStack() as stack:
        m = Master(directory, stack)
        function(m, size)
        return (m.spent_ns() - m.began_ns) / 1e6


def run(table, quick, words=("",)):
    for name, size, function in ROWS:
        if not any(word in name for word in words):
            continue
        size = size // 4 if quick and size > 1000 else size
        try:
            small, large = cost_ms(function, size // 10), cost_ms(function, size)
        except (AssertionError, OSError) as error:
            table.skip(name, error)
            continue
        is_steep = large > GROWTH_MAX * small and large > NOISE_MS
        table.row(name, f"{large / small:.0f} times", f"at most {GROWTH_MAX}",
                  f"{size // 10}: {small:.0f} ms, {size}: {large:.0f} ms" + ("  TOO STEEP" if is_steep else ""))


if __name__ == "__main__":
    if len(sys.argv) < 2:
        sys.exit(__doc__)
    os.environ["MUSTER_BENCH_BUILD"] = sys.argv[1]
    cluster.MUSTER = os.path.join(sys.argv[1], "muster")
    run(meter.Table(), False, sys.argv[2:] or ("",))

"""How the cost of usual operations grows: the master's processor time for each unit of work, in clusters of 1, 10 and 100 times the usual size.

For each size, one scenario runs with one master and simulated agents: apps start, all of them are upgraded, a host with many tasks dies, event clients watch, and the
master starts again with a full registry. Each step checks its result. No step has a goal in seconds."""
import contextlib
import os
import pathlib
import select
import statistics
import subprocess
import tempfile
import threading
import time

import cluster
import meter

INSTANCES = 10
SINGLES = 10  # changes of one app, one after another
FLAGS = ("--ip=127.0.0.1", "--registry=replicated_log", "--quorum=1", "--agent_ping_timeout=1secs", "--max_agent_ping_timeouts=3",
         "--max_instances_per_offer=100", "--max_running_deployments=100000")
RARE_PINGS = tuple(flag.replace("ping_timeout=1secs", "ping_timeout=10mins") for flag in FLAGS)


def app(name, instances=INSTANCES, **more):
    return {"id": name, "cmd": "exec sleep 1000", "instances": instances, "cpus": 0.01, "mem": 8, "portDefinitions": [], **more}


class World:
    """A master with 10 * size simulated agents and 10 * size apps. Each app has 10 tasks. One more host runs 5 * size tasks."""

    def __init__(self, size, directory, flags=FLAGS):
        self.size, self.apps, self.agents = size, 10 * size, 10 * size
        self.port, self.api = cluster.free_ports(2)
        self.master = cluster.Process(["master", f"--port={self.port}", f"--marathon_port={self.api}", f"--work_dir={directory}/master", *flags],
                                      pathlib.Path(directory, "master.log"))
        self.started = []

    def start_agents(self, first, count, others=0, options=()):
        program = os.path.join(os.environ["MUSTER_BENCH_BUILD"], "tests/bench/agents")
        self.started.append(subprocess.Popen([program, f"--first={first}", f"--count={count}", f"--master=127.0.0.1:{self.port}", *options],
                                             stdout=subprocess.DEVNULL))
        cluster.wait(lambda: cluster.request(self.port, "GET", "/state")[2]["activated_slaves"] == first + count + others, "the agents register", 120)

    def ask(self, method, path, body=None):
        status, _, answer = cluster.request(self.api, method, path, body, timeout=300)
        cluster.check(status < 300, f"{method} {path}", status, answer)
        return answer

    def running(self):
        """The number of running tasks, or -1 while the master does not answer."""
        try:
            status, _, answer = cluster.request(self.api, "GET", "/muster/status")
        except OSError:
            return -1
        return answer["instances"]["running"] if status == 200 else -1

    def wait_running(self, count):
        """Wait until `count` tasks run. Wait for the deployments first and poll running() rarely, because counting all tasks costs the master more than many of
        the measured steps do."""
        cluster.wait(lambda: self.ask("GET", "/v2/deployments") == [], "all deployments are done", 900, 0.02)
        cluster.wait(lambda: self.running() == count, f"{count} tasks run", 900, 0.5)

    def task_ids(self):
        return {task["id"] for task in self.ask("GET", "/v2/tasks")["tasks"]}

    def spent(self):
        return meter.processor_ns(self.master.popen.pid)

    def idle_share(self):
        """The share of a processor that the master needs when nothing happens. The agents answer pings."""
        before, began = self.spent(), time.monotonic()
        time.sleep(1)
        return (self.spent() - before) / 1e9 / (time.monotonic() - began)

    def __enter__(self):
        self.master.start()
        cluster.wait(lambda: self.running() == 0, "the master answers", 60)
        return self

    def __exit__(self, *_):
        for process in self.started:
            process.kill()
            process.wait()
        self.master.kill()


def start_apps(w):
    tasks = w.running() + w.apps * INSTANCES
    w.ask("PUT", "/v2/apps", [app(f"/group-{n // 50}/app-{n}") for n in range(w.apps)])
    w.wait_running(tasks)
    return w.apps * INSTANCES


def change_one_app(w):
    """The other apps have nothing to do with these changes."""
    tasks = w.running()
    for n in range(SINGLES):
        w.ask("PUT", "/v2/apps//single", app("/single", n + 1))
        cluster.wait(lambda: w.ask("GET", "/v2/deployments") == [], "the deployment is done", 60)
    cluster.check(w.running() == tasks + SINGLES, "each change has started a task")
    w.ask("DELETE", "/v2/apps//single")
    w.wait_running(tasks)
    return SINGLES


def upgrade_all_apps(w):
    tasks, before = w.running(), w.task_ids()
    w.ask("PUT", "/v2/apps", [app(f"/group-{n // 50}/app-{n}", env={"VERSION": "2"}) for n in range(w.apps)])
    w.wait_running(tasks)
    new = w.task_ids() - before
    cluster.check(len(new) == w.apps * INSTANCES, "each task of the upgraded apps is a new one", len(new))
    return len(new)


def lose_a_host(w):
    """Kill the first process of simulated agents. It simulates one host, which runs the app /on-one-host."""
    tasks = w.running()
    before = {task["id"] for task in w.ask("GET", "/v2/apps//on-one-host/tasks")["tasks"]}
    w.started[0].kill()

    def are_replaced():
        now = [task for task in w.ask("GET", "/v2/apps//on-one-host/tasks")["tasks"] if task["state"] == "TASK_RUNNING"]
        return len(now) == len(before) and not before & {task["id"] for task in now}
    cluster.wait(are_replaced, "the tasks of the lost host run elsewhere", 300, 0.2)
    cluster.check(w.running() == tasks, "the number of running tasks is the same as before the host was lost", w.running(), tasks)
    return len(before)


@contextlib.contextmanager
def event_clients(w, count):
    """Connect `count` clients to the event stream. A thread reads and counts their status updates."""
    sockets, got, is_over = [], [0], threading.Event()

    def read():
        poll = select.poll()
        by_fd = {s.fileno(): s for s in sockets}
        for fd in by_fd:
            poll.register(fd, select.POLLIN)
        while not is_over.is_set():
            for fd, _ in poll.poll(50):
                got[0] += by_fd[fd].recv(1 << 20).count(b"event: status_update_event")
    for _ in range(count):
        sockets.append(cluster.connect(w.api))
        sockets[-1].sendall(b"GET /v2/events HTTP/1.1\r\nHost: bench\r\nAccept: text/event-stream\r\n\r\n")
        answer = sockets[-1].recv(4096)
        cluster.check(answer.startswith(b"HTTP/1.1 200"), "GET /v2/events", answer)
    thread = threading.Thread(target=read, daemon=True)
    thread.start()
    try:
        yield got
    finally:
        is_over.set()
        thread.join(60)
        for s in sockets:
            s.close()


def tell_event_clients(w):
    """Send events to w.size clients. The unit is one event for one client."""
    tasks, instances = w.running(), 20
    with event_clients(w, w.size) as got:
        w.ask("PUT", "/v2/apps//watched", app("/watched", instances))
        w.wait_running(tasks + instances)
        # Each task is staged and then runs.
        cluster.wait(lambda: got[0] >= instances * w.size, "each client gets the events", 60)
    w.ask("DELETE", "/v2/apps//watched")
    w.wait_running(tasks)
    return instances * w.size


def start_again(w):
    tasks, before = w.running(), w.task_ids()
    w.master.kill()
    w.master.start()
    cluster.wait(lambda: w.running() == tasks, f"{tasks} tasks run after the master's restart", 900, 0.1)
    cluster.check(w.task_ids() == before, "the same tasks run after the master's restart")
    return tasks


STEPS = (  # the step, what it is called, the unit
    (start_apps, "start of many apps", "task"),
    (change_one_app, "one app gets one more instance", "change"),
    (tell_event_clients, "events for many clients", "event and client"),
    (lose_a_host, "a host dies", "lost task"),
    (upgrade_all_apps, "rolling upgrade of all apps", "task"),
    (start_again, "restart of the master with a full registry", "task"),
)


def story(size):
    """{step: microseconds of the master's processor time for each unit}"""
    costs = {}
    memory = "/dev/shm" if os.access("/dev/shm", os.W_OK) else None  # the disk's speed does not matter here
    with tempfile.TemporaryDirectory(prefix="muster-it-", dir=memory) as directory, World(size, directory) as w:
        w.start_agents(0, 1)
        w.ask("PUT", "/v2/apps//on-one-host", app("/on-one-host", 5 * size))
        w.wait_running(5 * size)
        w.start_agents(1, w.agents)
        idle = w.idle_share()
        for step, *_ in STEPS:
            before = 0 if step is start_again else w.spent()
            began = time.monotonic()
            units = step(w)
            took = time.monotonic() - began
            costs[step] = (w.spent() - before - idle * took * 1e9) / 1000 / units
            costs[step, "took"] = took
    return costs


def one_more_instance(w):
    """The median of the master's processor time, in ms, from the request for one more instance until the master is idle again."""
    tasks, costs = w.running(), []
    for n in range(3 * SINGLES):
        before = w.spent()
        w.ask("PUT", "/v2/apps//single", app("/single", n + 1))
        time.sleep(0.05)  # each question would cost a good part of what is measured
        cluster.wait(lambda: w.ask("GET", "/v2/deployments") == [], "the deployment is done", 60)
        costs.append((w.spent() - before) / 1e6)
    cluster.check(w.running() == tasks + len(costs), "each change has started a task")
    return statistics.median(costs)


def more_agents(table, counts):
    """Measure what a change costs with 100 tasks and a growing number of agents. No ping falls into that time."""
    for count in counts:
        with tempfile.TemporaryDirectory(prefix="muster-it-") as directory, World(1, directory, RARE_PINGS) as w:
            w.start_agents(0, count)
            start_apps(w)
            table.row(f"one more instance with {count:,} agents", f"{one_more_instance(w):.2f} ms", "1.5 times the first" if count > counts[0] else "",
                      "the master's processor time")
    with tempfile.TemporaryDirectory(prefix="muster-it-") as directory, World(1, directory) as w:
        w.start_agents(0, min(counts[-1], 1000))  # each agent gets a ping per second
        table.row("a ping and its answer", f"{w.idle_share() * 1e3 / min(counts[-1], 1000):.3f} ms", "", "the master's processor time")


def run(table, quick, sizes=None):
    sizes = sizes or ((1, 10) if quick else (1, 10, 100))
    costs = [story(size) for size in sizes]
    table.row("size of the cluster in the rows below", " / ".join(f"{size} x" for size in sizes), "",
              f"1 x: 10 agents, 10 apps with {INSTANCES} tasks each, 1 event client")
    for step, name, unit in STEPS:
        table.row(name, " / ".join(f"{cost[step]:.0f}" for cost in costs) + " us", "equal for all sizes",
                  f"the master's processor time for each {unit}; the largest size took {costs[-1][step, 'took']:.1f} s")

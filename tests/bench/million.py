#!/usr/bin/env python3
"""Many tasks on one master, with simulated agents that speak real HTTP.

    million.py BUILD_DIR [AGENTS [TASKS]]

A client asks for one app again and again, and the benchmark records its longest wait."""
import collections
import contextlib
import http.client
import os
import pathlib
import socket
import subprocess
import sys
import tempfile
import threading
import time

if __name__ == "__main__":
    build_dir = pathlib.Path(sys.argv[1]).resolve() if len(sys.argv) > 1 else sys.exit(__doc__)
    os.environ.setdefault("MUSTER_BENCH_BUILD", str(build_dir))
    os.environ.setdefault("MUSTER_TEST_BINARY", str(build_dir / "muster"))
    sys.path.append(str(pathlib.Path(__file__).resolve().parents[1] / "integration"))

import cluster  # noqa: E402  the lines above add its folder to sys.path
import meter  # noqa: E402

APPS = 1000
# The time until all tasks run, the master's processor time in that period, the master's peak memory, the longest wait of the client,
# and the processor time of the longest turn of the master's loop since its start. That is None for a master without this metric.
Story = collections.namedtuple("Story", "seconds processor_seconds memory_mb longest_wait_seconds longest_turn_seconds")
Master = collections.namedtuple("Master", "pid port api are_registered")


class Client:
    """Asks for one app, fifty times a second, from a thread of its own."""

    def __init__(self, port, path):
        self.connection, self.path = http.client.HTTPConnection("127.0.0.1", port, timeout=120), path
        self.longest, self.failure = 0.0, None
        self.is_over = threading.Event()
        self.thread = threading.Thread(target=self.ask, daemon=True)

    def is_answered(self):
        """Each agent has up to two connections. If they use up the limit of open files, the master closes idle connections and refuses new ones."""
        try:
            self.connection.request("GET", self.path)
            answer = self.connection.getresponse()
            text = answer.read()
        except ConnectionError:
            self.connection.close()  # the next request connects again
            return False
        is_crowded = answer.status == 503 and b"connections" in text
        cluster.check(answer.status == 200 or is_crowded, f"GET {self.path}", answer.status)
        return not is_crowded

    def ask(self):
        try:
            while not self.is_over.wait(0.02):
                begin = time.monotonic()
                cluster.wait(self.is_answered, f"an answer to GET {self.path}", 120, every=0.02)
                self.longest = max(self.longest, time.monotonic() - begin)
        except (OSError, http.client.HTTPException, cluster.Failed) as failure:
            self.failure = failure

    def __enter__(self):
        self.thread.start()
        return self

    def __exit__(self, kind, *_):
        self.is_over.set()
        self.thread.join()
        self.connection.close()
        if kind is None and self.failure is not None:
            raise self.failure


def app(number, apps, tasks):
    return {"id": f"/group-{number // 50}/app-{number}", "cmd": "exec sleep 1000", "instances": (tasks + apps - 1 - number) // apps,
            "cpus": 0.01, "mem": 8, "labels": {"team": f"team-{number % 7}"}}


def running(port):
    try:
        status, _, answer = cluster.request(port, "GET", "/muster/status", timeout=60)
    except OSError:
        return -1  # the master does not listen yet
    return answer["instances"]["running"] if status == 200 else -1


def running_for_master(port, turns=None):
    """The number of running tasks, from the master's metrics. Unlike running(), the cost does not grow with the number of tasks. So asking again and again hardly changes the figures.
    The longest turn of the last minutes is appended to the list `turns`."""
    status, _, answer = cluster.request(port, "GET", "/metrics/snapshot", timeout=60)
    if status == 503 and "connections" in answer:  # see Client.is_answered()
        return -1
    cluster.check(status == 200, "GET /metrics/snapshot", answer)
    if turns is not None and "loop/longest_turn_secs" in answer:
        turns.append(answer["loop/longest_turn_secs"])
    return answer["master/tasks_running"]


def peak_mb(pid):
    status = pathlib.Path(f"/proc/{pid}/status").read_text()
    return int(status.split("VmHWM:")[1].split()[0]) / 1024


def run(pid, master_port, port, tasks, are_registered, limit):
    """Define the apps, scale them up, and measure. `pid` is the process of the master, which serves Marathon's API at port."""
    apps, turns = min(APPS, tasks), []
    definitions = [dict(app(n, apps, tasks), instances=0) for n in range(apps)]
    status, _, answer = cluster.request(port, "PUT", "/v2/apps", definitions, timeout=60)
    cluster.check(status < 300, "the apps are accepted", answer)
    cluster.wait(are_registered, "all agents are registered", 300)
    with Client(port, f"/v2/apps{definitions[0]['id']}") as client:
        used, begin = meter.processor_seconds(pid), time.monotonic()
        status, _, answer = cluster.request(port, "PUT", "/v2/apps", [app(n, apps, tasks) for n in range(apps)], timeout=60)
        cluster.check(status < 300, "the apps are scaled", answer)
        cluster.wait(lambda: running_for_master(master_port, turns) == tasks, f"{tasks} tasks run", limit, every=0.2)
        cluster.wait(lambda: running(port) == tasks, "the app scheduler knows that all tasks run", limit, every=0.2)
        seconds, used = time.monotonic() - begin, meter.processor_seconds(pid) - used
        running_for_master(master_port, turns)
    return Story(seconds, used, peak_mb(pid), client.longest, max(turns, default=None))


def widen_ports():
    """All simulated agents connect from one address. Linux searches long for each port when half of its range is in use, which 10,000 agents reach.
    So run this program under tests/integration/with-own-network. It changes no network that has other interfaces than loopback."""
    if [name for _, name in socket.if_nameindex()] == ["lo"] and os.geteuid() == 0:
        pathlib.Path("/proc/sys/net/ipv4/ip_local_port_range").write_text("10000 65535")


@contextlib.contextmanager
def simulated(agents, flags=(), agents_flag="--forget"):
    """Start a master and its simulated agents, and yield a Master."""
    widen_ports()
    port, marathon_port = cluster.free_ports(2)
    program = os.path.join(os.environ["MUSTER_BENCH_BUILD"], "tests/bench/agents")
    with tempfile.TemporaryDirectory(prefix="muster-it-") as work:
        master = cluster.Process(["master", "--ip=127.0.0.1", f"--port={port}", f"--marathon_port={marathon_port}", "--registry=in_memory", *flags],
                                 pathlib.Path(work, "log")).start()
        said = pathlib.Path(work, "agents")
        crowd = None
        try:
            cluster.wait(lambda: running(marathon_port) == 0, "the master answers", 60)
            with said.open("w") as out:
                crowd = subprocess.Popen([program, f"--count={agents}", f"--master=127.0.0.1:{port}", agents_flag], stdout=out)
            yield Master(master.popen.pid, port, marathon_port, lambda: said.read_text().startswith("all"))
        finally:
            if crowd is not None:
                crowd.kill()  # the agents store nothing, and a clean stop would disconnect them one by one
                crowd.wait()
            master.kill()


def story(agents=10000, tasks=1000000, limit=1800):
    """Start a master and its agents, and 1,000 apps with `tasks` tasks in total. Fails after `limit` seconds."""
    with simulated(agents) as master:
        return run(master.pid, master.port, master.api, tasks, master.are_registered, limit)


def main():
    numbers = [int(text) for text in sys.argv[2:]]
    told = story(*numbers)
    print(f"{told.seconds:.1f} s, {told.processor_seconds:.1f} s of the master's processor time, {told.memory_mb:.0f} MB at most, "
          f"longest wait of another client {told.longest_wait_seconds * 1000:.0f} ms")
    if told.longest_turn_seconds is not None:
        print(f"longest turn of the master's loop: {told.longest_turn_seconds * 1000:.0f} ms of processor time")


if __name__ == "__main__":
    main()

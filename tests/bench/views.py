"""Large answers with 100,000 tasks on simulated agents: how long each takes, and how long another client waits meanwhile."""
import concurrent.futures
import contextlib
import http.client
import json
import math
import os
import pathlib
import re
import subprocess
import tempfile
import threading
import time
import unittest.mock

import cluster
import meter

AGENTS = 1000
LONG_TURN_MS = 3
PROTOBUF, GZIP = "Accept: application/x-protobuf", "Accept-Encoding: gzip"
CALLS = ("GET_TASKS", "GET_STATE", "SUBSCRIBE", "GET_AGENTS", "GET_FRAMEWORKS", "GET_EXECUTORS", "GET_OPERATIONS", "GET_ROLES", "GET_METRICS", "GET_MASTER",
         "GET_WEIGHTS", "GET_QUOTA", "GET_MAINTENANCE_SCHEDULE", "GET_MAINTENANCE_STATUS")
PATHS = ("/state", "/tasks", "/tasks?limit=100000", "/tasks?order=asc&offset=50000", "/state-summary", "/frameworks", "/slaves", "/roles", "/metrics/snapshot",
         "/metrics/prometheus")
VIEWS = (  # name, port, a path or a call of the operator API, a header, the number of clients
    *((what, "master", what, None, 1) for what in PATHS + CALLS),
    *((f"{call} in protobuf", "master", call, PROTOBUF, 1) for call in CALLS[:3]),
    *((f"{what}, ten clients with gzip", "master", what, GZIP, 10) for what in PATHS + CALLS[:9]),
    *((path, "marathon", path, None, 1) for path in ("/v2/apps", "/v2/apps?embed=apps.tasks", "/v2/tasks")),
    ("/v2/tasks as text", "marathon", "/v2/tasks", "Accept: text/plain", 1),
)


class Waits:
    """A client that asks for a short answer all the time, and records its longest wait."""

    def __init__(self, port, path="/health", pause=0.0005):
        self.socket, self.path, self.pause = cluster.connect(port), path, pause
        self.longest, self.is_over = 0.0, False
        self.thread = threading.Thread(target=self.ask, daemon=True)

    def ask(self):
        while not self.is_over:
            begun = time.monotonic()
            self.socket.sendall(f"GET {self.path} HTTP/1.1\r\nHost: bench\r\n\r\n".encode())
            answer = self.socket.recv(4096)
            cluster.check(answer.startswith(b"HTTP/1.1 200"), f"GET {self.path}", answer)
            self.longest = max(self.longest, time.monotonic() - begun)
            time.sleep(self.pause)  # leave processor time for the large answer

    def __enter__(self):
        self.thread.start()
        return self

    def __exit__(self, *_):
        self.is_over = True
        self.thread.join(60)
        self.socket.close()


def apps(tasks):
    """One app with half of the tasks, and many small ones."""
    common = {"cmd": "exec sleep 1000", "cpus": 0.01, "mem": 8, "portDefinitions": []}
    few = tasks // 2000
    return [{**common, "id": "/large", "instances": tasks // 2},
            *({**common, "id": f"/group-{n // 50}/app-{n}", "instances": few, "labels": {"team": f"team-{n % 7}"}} for n in range(1000))]


@contextlib.contextmanager
def tasks_running(tasks, log=None):
    """Start a master with `tasks` running tasks. Yield its ports by name, and its process id."""
    master_port, marathon_port = cluster.free_ports(2)
    with tempfile.TemporaryDirectory(prefix="muster-it-") as work:
        master = cluster.Process(["master", "--ip=127.0.0.1", f"--port={master_port}", f"--marathon_port={marathon_port}", "--registry=in_memory",
                                  "--max_tasks_per_offer=1000"], log or pathlib.Path(work, "log")).start()
        agents = None

        def count():
            try:
                status, _, answer = cluster.request(marathon_port, "GET", "/muster/status")
            except OSError:
                return -1  # the master has only begun to start
            return answer["instances"]["running"] if status == 200 else -1

        try:
            cluster.wait(lambda: count() == 0, "the master answers", 30)
            program = os.path.join(os.environ["MUSTER_BENCH_BUILD"], "tests/bench/agents")
            agents = subprocess.Popen([program, f"--count={AGENTS}", f"--master=127.0.0.1:{master_port}"], stdout=subprocess.DEVNULL)
            status, _, answer = cluster.request(marathon_port, "PUT", "/v2/apps", apps(tasks))
            cluster.check(status < 300, "the apps are accepted", answer)
            cluster.wait(lambda: count() >= tasks, "all tasks run", 900, 0.2)
            yield {"master": master_port, "marathon": marathon_port}, master.popen.pid
        finally:
            if agents is not None:
                agents.terminate()
                agents.wait()
            master.stop(60)


def ask_once(port, what, header=None):
    """(seconds, bytes) of one answer, or of the first event of SUBSCRIBE"""
    headers = {"Content-Type": "application/json", "Accept": "application/json", **dict([header.split(": ")] if header else [])}
    call = {"type": what, **({"get_metrics": {}} if what == "GET_METRICS" else {})}
    request = ("GET", what, None) if what.startswith("/") else ("POST", "/api/v1", json.dumps(call))
    with contextlib.closing(http.client.HTTPConnection("127.0.0.1", port, timeout=300)) as connection:
        begun = time.monotonic()
        connection.request(*request, headers)
        answer = connection.getresponse()
        cluster.check(answer.status == 200, what, answer.status)
        end = int(answer.readline()) if what == "SUBSCRIBE" else math.inf
        size, room = 0, memoryview(bytearray(1 << 20))
        while size < end and (count := answer.readinto(room[:min(len(room), end - size)])):
            size += count
        return time.monotonic() - begun, size


def long_turns(log):
    """The processor time of each turn that the master has logged, in seconds."""
    return [int(ms) / 1000 for ms in re.findall(r"long turn of the event loop.*?processor_ms=(\d+)", log.read_text())]


def measure(tasks=100_000, rounds=3, views=VIEWS):
    """Return {view: {"seconds", "longest_wait", "longest_turn", "processor", "bytes"}}, with times in seconds. "seconds" and "longest_wait" are the lowest of
    all rounds, and "processor" is the mean. "longest_wait" is that of a client that asks /health meanwhile. "longest_turn" is None if the log has no turn. The
    view "nothing" shows how long that client waits on this machine anyway."""
    figures = {}
    with tempfile.TemporaryDirectory(prefix="muster-it-") as work, unittest.mock.patch.dict(os.environ, MUSTER_LONG_TURN=f"{LONG_TURN_MS}ms"), \
            tasks_running(tasks, log := pathlib.Path(work, "log")) as (ports, pid), concurrent.futures.ThreadPoolExecutor(10) as pool:
        with Waits(ports["master"]) as waits:
            time.sleep(0.5)  # as long as a large answer takes
        figures["nothing"] = {"seconds": 0.5, "longest_wait": waits.longest, "longest_turn": None, "processor": 0.0, "bytes": 0}
        for name, port, what, header, clients in views:
            time.sleep(LONG_TURN_MS / 10)  # after a line, the master does not log shorter turns for this long
            before, turns = meter.processor_seconds(pid), len(long_turns(log))
            found = []
            for _ in range(rounds if clients == 1 else 1):
                with Waits(ports["master"]) as waits:
                    seconds, size = max(pool.map(ask_once, [ports[port]] * clients, [what] * clients, [header] * clients))
                found.append((seconds, waits.longest, size))
            figures[name] = {"seconds": min(f[0] for f in found), "longest_wait": min(f[1] for f in found), "bytes": found[0][2],
                             "longest_turn": max(long_turns(log)[turns:], default=None), "processor": (meter.processor_seconds(pid) - before) / len(found)}
    return figures


def run(table, quick):
    tasks = 10_000 if quick else 100_000
    figures = measure(tasks)
    for name, f in figures.items():
        what = f"{name} with {tasks} tasks" if name != "nothing" else "no large answer, for comparison"
        turn = f"longest turn {f['longest_turn'] * 1000:.0f} ms (goal: < 20 ms)" if f["longest_turn"] else "no long turn in the log"
        table.row(what, f"{f['seconds'] * 1000:.0f} ms", "",
                  f"{turn}; another client waited {f['longest_wait'] * 1000:.1f} ms; {f['bytes'] / 1e6:.1f} MB, "
                  f"{f['processor'] * 1000:.0f} ms of the master's processor time")
    for call in CALLS[:2]:
        table.row(f"{call} : /state", f"{figures[call]['seconds'] / figures['/state']['seconds']:.1f} times", "< 3 times",
                  f"{figures[call]['processor'] / figures['/state']['processor']:.1f} times the master's processor time")

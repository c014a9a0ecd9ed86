"""Large answers with 100,000 tasks on simulated agents: how long each takes, and how long another client waits meanwhile."""
import contextlib
import os
import pathlib
import subprocess
import tempfile
import threading
import time

import cluster
import meter

AGENTS = 1000
VIEWS = (  # name, port, path, the body of a POST
    ("/state", "master", "/state", None),
    ("/tasks?limit=100000", "master", "/tasks?limit=100000", None),
    ("GET_TASKS", "master", "/api/v1", '{"type":"GET_TASKS"}'),
    ("GET_STATE", "master", "/api/v1", '{"type":"GET_STATE"}'),
    ("/v2/apps", "marathon", "/v2/apps", None),
    ("/v2/apps?embed=apps.tasks", "marathon", "/v2/apps?embed=apps.tasks", None),
    ("/v2/tasks", "marathon", "/v2/tasks", None),
    ("/v2/tasks as text", "marathon", "/v2/tasks?", None),
    ("/metrics/prometheus", "master", "/metrics/prometheus", None),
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
def tasks_running(tasks):
    """Start a master with `tasks` running tasks. Yield its ports by name, and its process id."""
    master_port, marathon_port = cluster.free_ports(2)
    with tempfile.TemporaryDirectory(prefix="muster-it-") as work:
        master = cluster.Process(["master", "--ip=127.0.0.1", f"--port={master_port}", f"--marathon_port={marathon_port}", "--registry=in_memory",
                                  "--max_tasks_per_offer=1000"], pathlib.Path(work, "log")).start()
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


def ask_once(port, path, body):
    """(seconds, bytes) of one answer"""
    command = ["curl", "-sS", "--fail", "-o", "/dev/null", "-w", "%{time_total} %{size_download}", f"http://127.0.0.1:{port}{path}"]
    if path.endswith("?"):
        command += ["-H", "Accept: text/plain"]
    if body is not None:
        command += ["-H", "Content-Type: application/json", "-H", "Accept: application/json", "-d", body]
    seconds, size = subprocess.run(command, stdout=subprocess.PIPE, text=True, check=True).stdout.split()
    return float(seconds), int(size)


def measure(tasks=100_000, rounds=5, views=VIEWS):
    """Return {view: {"seconds", "longest_wait", "processor", "bytes"}}, with times in seconds. "seconds" and "longest_wait" are the lowest of all rounds, and
    "processor" is the mean. "longest_wait" is that of a client that
    asks /health meanwhile. The view "nothing" shows how long that client waits on this machine anyway."""
    figures = {}
    with tasks_running(tasks) as (ports, pid):
        with Waits(ports["master"]) as waits:
            time.sleep(0.5)  # as long as a large answer takes
        figures["nothing"] = {"seconds": 0.5, "longest_wait": waits.longest, "processor": 0.0, "bytes": 0}
        for name, port, path, body in views:
            before = meter.processor_seconds(pid)
            found = []
            for _ in range(rounds):
                with Waits(ports["master"]) as waits:
                    seconds, size = ask_once(ports[port], path, body)
                found.append((seconds, waits.longest, size))
            figures[name] = {"seconds": min(f[0] for f in found), "longest_wait": min(f[1] for f in found), "bytes": found[0][2],
                             "processor": (meter.processor_seconds(pid) - before) / rounds}
    return figures


def run(table, quick):
    tasks = 10_000 if quick else 100_000
    for name, f in measure(tasks).items():
        what = f"{name} with {tasks} tasks" if name != "nothing" else "no large answer, for comparison"
        table.row(what, f"{f['seconds'] * 1000:.0f} ms", "< 200 ms" if name != "nothing" else "",
                  f"another client waited {f['longest_wait'] * 1000:.1f} ms (goal: < 20 ms); {f['bytes'] / 1e6:.1f} MB, "
                  f"{f['processor'] * 1000:.0f} ms of the master's processor time")

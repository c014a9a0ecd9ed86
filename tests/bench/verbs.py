"""Each verb of `muster compose` beside Docker Compose, with the worst ratio first. Runs inside `tests/integration/with-dockerd`.

A time lasts until the command has exited and each running service serves its version. The hosts are a Docker host and a native one, each open and secure.
These variables choose a part, or other inputs:

    MUSTER_BENCH_SEED=1                        the seed of the projects (seeded_project.py)
    MUSTER_BENCH_SERVICES='3 30'               their numbers of services
    MUSTER_BENCH_HOSTS='Docker,open native,secure'
    MUSTER_BENCH_ONLY='cp|exec'                a pattern for the rows. The steps that start and stop services always run"""
import collections
import contextlib
import filecmp
import json
import os
import pathlib
import random
import re
import shutil
import statistics
import subprocess
import tempfile

import cluster
from compose_builds import MUSTER, PEER, command
from differential_kit import NativeHost, one_host
from native_host import end_helpers
from seeded_project import STORE, SeededProject
from waits import page, stamp, trace

SEED = os.environ.get("MUSTER_BENCH_SEED", "1")
ONLY = re.compile(os.environ.get("MUSTER_BENCH_ONLY", ""))
FIRST_PORT, SMALL_FILES, LARGE_MB = 8101, 4000, 150


class Round:
    """The life of one project under one program. `times` maps each row to its seconds."""

    def __init__(self, project, tool):
        self.project, self.tool, self.times = project, tool, {}

    def call(self, line, **streams):
        done = subprocess.run([*self.tool, *line.split()], cwd=self.project.folder, **{"stdin": subprocess.DEVNULL, "stdout": subprocess.PIPE, **streams},
                              stderr=subprocess.PIPE, timeout=900, check=False)
        cluster.check(done.returncode == 0, f"'{line}' succeeds", done.stderr[-500:])
        return done.stdout

    def time(self, row, line, serves=False, **streams):
        """Return the command's output."""
        begun = stamp(f"{line} begins in {self.project.folder.name}")
        output = self.call(line, **streams)
        # A connection to a starting container can lose its first packet, and TCP repeats that only after a second. So each try is short.
        for port, expected in self.project.pages().items() if serves else ():
            cluster.wait(lambda: page(port, timeout=0.05) == expected, f"port {port} gives {expected!r}", 300, every=0.01)
        if ONLY.search(row):
            self.times[row] = stamp("the command has ended, and all ports respond") - begun
        return output

    def time_stop(self, row, line):
        self.time(row, line)
        # A gateway lets clients wait for a stopped service, so this check is not timed.
        cluster.check(not any(page(port, timeout=0.05) for port in self.project.pages()), "no stopped service responds")

    def settle(self):
        """A user's commands are usually more than a watch period apart."""
        if self.tool != [PEER]:
            cluster.wait(lambda: not json.loads(command(None, MUSTER, "deployment", "list", "--json")), "the watch is over", 300, every=0.2)


def time_changes(r):
    r.time("up -d, all new", "up -d", serves=True)
    r.time_stop("stop, just after up", "stop")
    r.time("start, just after up and stop", "start", serves=True)
    r.settle()
    r.time("up -d, no change", "up -d", serves=True)
    r.project.change_last()
    r.time("up -d, one service changes", "up -d", serves=True)
    r.settle()
    r.time("restart of one service", f"restart {r.project.last}", serves=True)
    r.settle()
    r.time_stop("stop", "stop")
    r.time("start", "start", serves=True)
    r.settle()


def time_questions(r):
    for line, expected in [("ps", STORE), ("logs", "v1"), ("config", "services"), ("ls", r.project.folder.name), (f"port {STORE} 80", str(r.project.first_port)),
                           ("images", "busybox"), ("volumes", "data"), ("top", "httpd"), ("stats --no-stream", STORE),
                           (f"exec -T {STORE} echo found", "found"), (f"run --rm -T {r.project.last} echo found", "found")]:
        row = line.split()[0]
        if ONLY.search(row):
            cluster.check(expected in r.time(row, line).decode(), f"'{line}' shows {expected}")


def time_transfers(r, inputs):
    large, back = inputs / "large", r.project.folder / "back"

    def check_back(path):
        cluster.check(filecmp.cmp(large, path, shallow=False), "the bytes come back")
        path.unlink()

    if ONLY.search(row := f"cp of {SMALL_FILES:,} small files into a volume"):
        r.time(row, f"cp {inputs}/small {STORE}:/data/")
        cluster.check(len(r.call(f"exec -T {STORE} find /data/small -type f").split()) == SMALL_FILES, "all files have arrived")
    if ONLY.search(row := f"cp of {LARGE_MB} MB"):
        r.time(f"{row}, in", f"cp {large} {STORE}:/data/copied")
        r.time(f"{row}, out", f"cp {STORE}:/data/copied {back}")
        check_back(back)
    if ONLY.search(row := f"{LARGE_MB} MB through exec"):
        with open(large, "rb") as source:
            r.time(f"{row}, in", f"exec -T {STORE} dd of=/data/piped bs=1M", stdin=source)
        with open(back, "wb") as target:
            r.time(f"{row}, out", f"exec -T {STORE} cat /data/piped", stdout=target)
        check_back(back)


def time_ends(r):
    r.time_stop("kill", "kill")
    r.call("start")
    r.settle()
    r.time_stop("down", "down")
    r.time("up -d after down", "up -d", serves=True)
    r.settle()
    r.time_stop("down -v", "down -v")
    r.time_stop("create", "create")
    r.call("down -v" if r.tool == [PEER] else "down --remove-project")


def measure(top, tool, sizes, rounds, inputs):
    """Map (row, size) to its median. Each round has a new project with new ports."""
    times, port = collections.defaultdict(list), FIRST_PORT
    first = Round(SeededProject(top / "first", port, 1, SEED), tool)  # it brings the image to the host
    first.time("", "up -d", serves=True)
    first.call("down -v")
    for size in sizes * rounds:
        port += max(sizes)
        r = Round(SeededProject(top / f"p{port}", port, size, SEED), tool)
        time_changes(r)
        time_questions(r)
        if size == sizes[0]:
            time_transfers(r, inputs)
        time_ends(r)
        for row, seconds in r.times.items():
            times[row, size].append(seconds)
    return {key: statistics.median(values) for key, values in times.items()}


def secure(host):
    """Let the host run as `muster init` sets it up, with TLS and passwords."""
    config = host.dir / "admin/muster"
    config.parent.mkdir()
    os.environ["XDG_CONFIG_HOME"] = str(config.parent)
    command(None, MUSTER, "init", f"--dir={config}")
    own = host.processes[0].args
    own[1:] = [flag for flag in own[1:] if not flag.startswith(("--port", "--marathon_port", "--agent_port", "--hostname"))]
    own += [f"--{line}" for line in (config / "master.conf").read_text().splitlines() if line[:1].islower()]


@contextlib.contextmanager
def open_host(name):
    runtime, access = name.split(",")
    host = NativeHost(["busybox"]) if runtime == "native" else one_host()
    if access == "secure":
        os.environ.pop("MUSTER_URL", None)
        secure(host)
    else:
        os.environ["MUSTER_URL"] = f"http://127.0.0.1:{host.api}"
    host.is_ready = lambda: b'"is_ready": true' in subprocess.run([MUSTER, "network", "--json"], capture_output=True, timeout=60, check=False).stdout
    with host:
        yield host
        trace("".join(log.read_text(errors="replace") for log in host.dir.glob("*.log")))
    end_helpers(host)


def make_inputs(folder):
    dice = random.Random(SEED)
    with open(folder / "large", "wb") as large:
        for _ in range(LARGE_MB):
            large.write(dice.randbytes(1 << 20))
    for n in range(SMALL_FILES):
        path = folder / f"small/{n % 40}/{n}.txt"
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_bytes(dice.randbytes(dice.randrange(4000)))


def run(table, quick):
    if not PEER:
        return table.skip("the verbs beside Docker Compose", "run the benchmark under tests/platforms/with-compose")
    sizes = [int(word) for word in os.environ.get("MUSTER_BENCH_SERVICES", "3" if quick else "3 30").split()]
    hosts = os.environ.get("MUSTER_BENCH_HOSTS", "Docker,open native,open" + ("" if quick else " Docker,secure native,secure")).split()
    rounds, inputs, rows = 1 if quick else 3, pathlib.Path(tempfile.mkdtemp()), []
    try:
        make_inputs(inputs)
        peer = measure(inputs, [PEER], sizes, rounds, inputs)
        for name in hosts:
            with open_host(name) as host:
                rows += [(took / peer[key], took, key, name) for key, took in measure(host.dir, [MUSTER, "compose"], sizes, rounds, inputs).items()]
    finally:
        shutil.rmtree(inputs)
    for ratio, took, (row, size), name in sorted(rows, reverse=True):
        table.row(f"{row} ({size}, {name})", f"{took:.3f} s", f"ratio {ratio:.2f}", f"Compose: {peer[row, size]:.3f} s")

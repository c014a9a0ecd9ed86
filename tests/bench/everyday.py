"""Four everyday commands for ten services, on a Docker host and on a native host, beside Docker Compose. It is a part of the section `waits`.

Each time runs until the command has exited and all running services give the expected page. Each service publishes a port, and has no health check."""
import json
import pathlib
import statistics
import tempfile
from concurrent.futures import ThreadPoolExecutor

import cluster
from compose_builds import MUSTER, PEER, command
from differential_kit import NativeHost, one_host
from native_host import host_for_compose
from waits import page, project, stamp, trace

FIRST_PORT = 8001
FIRST, CHANGED = [1] * 10, [1] * 9 + [2]
# The row, the command, the versions in the file, whether the services then run, and the goals for a Docker host and a native host.
STEPS = [("up -d, all new", ["up", "-d"], FIRST, True, {"Docker": 0.6, "native": 0.15}),
         ("up -d, one changes", ["up", "-d"], CHANGED, True, {"Docker": 1, "native": 0.5}),
         ("stop", ["stop"], CHANGED, False, {"Docker": 1, "native": 0.3}),
         ("start", ["start"], CHANGED, True, {"Docker": 0.7, "native": 0.2})]


def seconds_of(folder, words, pages):
    def run_command():
        command(folder, *words)
        return stamp("the command has ended")
    begun = stamp(f"{' '.join(words[1:])} begins in {folder.name}")
    with ThreadPoolExecutor(1) as pool:
        done = pool.submit(run_command)
        for port, expected in pages.items():
            cluster.wait(lambda: page(port) == expected or (done.done() and done.exception()), f"port {port} gives {expected!r}", 300, every=0.02)
        answered = stamp("all ports give their results")
    return max(answered, done.result()) - begun


def measure(top, tool, rounds, c=None):
    """The median of each row. Each round has a new project with new ports. The first does not count, because it brings the image to the host."""
    times = {row: [] for row, *_ in STEPS}
    for number in range(rounds + 1):
        folder, first_port = top / f"ten{number}", FIRST_PORT + 10 * number
        folder.mkdir()
        for row, words, versions, runs, _ in STEPS:
            (folder / "compose.yaml").write_text(json.dumps(project(first_port, versions, False)))
            pages = {first_port + n: f"v{version}\n" for n, version in enumerate(versions)}
            times[row].append(seconds_of(folder, [*tool, *words], pages if runs else {}))
            # A gateway lets clients wait for a stopped service, so that check is not timed.
            cluster.check(runs or not any(page(port, timeout=0.05) for port in pages), "no stopped service answers")
            cluster.wait(lambda: not c or not c.get("/v2/deployments"), "the watch is over", 120, every=0.1)
        command(folder, *tool, "down", *(["--remove-project"] if c else []))
    return {row: statistics.median(all_rounds[1:]) for row, all_rounds in times.items()}


def measure_host(host, rounds):
    with host_for_compose(host) as c:
        found = measure(c.dir, [MUSTER, "compose"], rounds, c)
        trace("".join(log.read_text(errors="replace") for log in c.dir.glob("*.log")))
    return found


def run(table, quick):
    rounds = 1 if quick else 5
    hosts = {"Docker": measure_host(one_host(two_processes=True), rounds), "native": measure_host(NativeHost(["busybox"], two_processes=True), rounds)}
    with tempfile.TemporaryDirectory() as top:
        peer = PEER and measure(pathlib.Path(top), [PEER], rounds)
    for runtime, took in hosts.items():
        for row, *_, goals in STEPS:
            goal, note = (f"< {goals[runtime] * peer[row]:.2f} s", f"Compose: {peer[row]:.2f} s, ratio {took[row] / peer[row]:.2f}") if peer else ("", "")
            table.row(f"{runtime} host: {row}", f"{took[row]:.2f} s", goal, note)
    if not PEER:
        table.skip("the same with Docker Compose", "run the benchmark under tests/platforms/with-compose")

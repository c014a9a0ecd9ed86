"""Ten Compose services on a native host, beside Docker Compose and a Docker host. Runs inside `tests/integration/with-dockerd`."""
import contextlib
import http.client
import json
import os
import pathlib
import statistics
import tempfile
import time
from concurrent.futures import ThreadPoolExecutor

import cluster
import meter
from compose_builds import MUSTER, PEER, command
from differential_kit import NativeHost, one_host

PORTS = range(8001, 8011)
SERVICES = {f"web{port}": {"image": "busybox", "command": "httpd -f -h /etc", "ports": [f"{port}:80"], "stop_grace_period": "0s"} for port in PORTS}
ENGINE = "dockerd", "containerd", "containerd-shim", "docker-proxy"


def answers(port):
    with contextlib.suppress(OSError, http.client.HTTPException):
        return cluster.request(port, "GET", "/passwd", timeout=2)[0] == 200
    return False


def seconds_of_up(directory, tool):
    """Until all services answer. The command may return earlier or later."""
    begun = time.monotonic()
    with ThreadPoolExecutor(1) as pool:
        done = pool.submit(command, directory, *tool, "up", "-d")
        for port in PORTS:
            cluster.wait(lambda: answers(port) or (done.done() and done.exception()), f"port {port} answers", 300, every=0.01)
        took = time.monotonic() - begun
    done.result()
    return took


def seconds_of_exec(directory, tool):
    begun = time.monotonic()
    command(directory, *tool, "exec", "-T", "web8001", "true")
    return time.monotonic() - begun


def memory_kb(c, with_engine):
    """The PSS of the host's processes, without the services and the master. The wrapper's pid namespace has nothing else of Muster or Docker."""
    total = 0
    for process in pathlib.Path("/proc").glob("[0-9]*"):
        with contextlib.suppress(OSError, KeyError):  # the process has exited
            name = (process / "comm").read_text().strip()
            is_of_host = name.startswith(("muster", "haproxy", "wireguard")) or (with_engine and name in ENGINE)
            if is_of_host and int(process.name) != c.processes[0].popen.pid:
                total += meter.memory(process.name)["Pss"]
    return total


def measure(top, tool, rounds, c=None, with_engine=False):
    """Each round has a new project. The first one does not count, because it brings the image to the host."""
    ups, execs, memory = [], [], None
    for number in range(rounds + 1):
        directory = top / f"ten{number}"
        directory.mkdir()
        (directory / "compose.yaml").write_text(json.dumps({"services": SERVICES}))
        ups.append(seconds_of_up(directory, tool))
        if number == rounds:
            execs = [seconds_of_exec(directory, tool) for _ in range(3 * rounds)]
            memory = c and memory_kb(c, with_engine)
        command(directory, *tool, "down", *(["--remove-project"] if c else []))
        cluster.wait(lambda: not any(map(answers, PORTS)), "the ports are free")
    return {"up": statistics.median(ups[1:]), "exec": statistics.median(execs), "memory": memory}


def end_helpers(c):
    """The gateway and the name server outlive their agent, and would keep their ports from the next host."""
    for process in pathlib.Path("/proc").glob("[0-9]*"):
        with contextlib.suppress(OSError):  # the process has exited
            if os.readlink(process / "cwd").startswith(str(c.dir)):
                cluster.kill([int(process.name)])


@contextlib.contextmanager
def host_for_compose(host):
    with host as c:
        os.environ["MUSTER_URL"] = f"http://127.0.0.1:{c.api}"
        cluster.wait(lambda: c.get("/muster/network")["is_ready"], "the private network is ready")
        yield c
    end_helpers(c)


def measure_host(host, rounds, with_engine):
    with host_for_compose(host) as c:
        return measure(c.dir, [MUSTER, "compose"], rounds, c, with_engine)


def run(table, quick):
    rounds = 1 if quick else 5
    native = measure_host(NativeHost(["busybox"], two_processes=True), rounds, False)
    docker = measure_host(one_host(two_processes=True), rounds, True)
    with tempfile.TemporaryDirectory() as top:
        peer = PEER and measure(pathlib.Path(top), [PEER], rounds)
    for key, what, goal in ("up", "up -d of ten new services, until all answer", 0.15), ("exec", "compose exec of one command", 0.2):
        note = f"Docker host: {docker[key]:.3f} s"
        if peer:
            table.row(f"native: {what}", f"{native[key]:.3f} s", f"< {goal * peer[key]:.3f} s", f"Compose: {peer[key]:.3f} s, ratio {native[key] / peer[key]:.2f}. {note}")
        else:
            table.row(f"native: {what}", f"{native[key]:.3f} s", "", note)
    table.row("native: the host's memory for ten idle services", f"{native['memory'] / 1024:.1f} MB", f"< {0.3 * docker['memory'] / 1024:.1f} MB",
              f"Docker host: {docker['memory'] / 1024:.1f} MB, ratio {native['memory'] / docker['memory']:.2f}")
    if not PEER:
        table.skip("the same with Docker Compose", "run the benchmark under tests/platforms/with-compose")

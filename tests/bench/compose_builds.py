"""Releases from source, beside Docker Compose on the same engine, and the cost of a push. Runs inside `tests/integration/with-dockerd`."""
import concurrent.futures
import json
import os
import re
import shutil
import statistics
import subprocess
import time

import cluster
import meter

MB = 1 << 20
PEER = os.environ.get("COMPOSE_PEER") or shutil.which("docker-compose")
MUSTER = os.path.abspath(cluster.MUSTER)


def command(folder, *words):
    done = subprocess.run(words, cwd=folder, capture_output=True, text=True, timeout=1800, check=False)
    cluster.check(done.returncode == 0, f"{words} succeeds", done.stderr[-500:])
    return done.stdout


def page(port):
    try:
        status, _, text = cluster.request(port, "GET", "/", timeout=2)
    except OSError:
        return None
    return text if status == 200 else None


def release(folder, port, text, words):
    """(seconds until the new page is served, requests that have failed until the command's end)"""
    (folder / "index.html").write_text(text)
    begun, took, failed = time.monotonic(), None, 0
    with concurrent.futures.ThreadPoolExecutor(1) as pool:
        done = pool.submit(command, folder, *words)
        while took is None or not done.done():
            seen = page(port)
            failed += seen is None
            if took is None and text in str(seen):
                took = time.monotonic() - begun
            cluster.check(time.monotonic() - begun < 600 and not (done.done() and done.exception()), "the release works", done.done() and done.exception())
            time.sleep(0.02)
    return took, failed


def changed_source(table, c, rounds):
    ways = {"muster": [MUSTER, "apply", "-f", "compose.yaml"], **({"peer": [PEER, "up", "-d", "--build"]} if PEER else {})}
    ports, runs = {"muster": 8001, "peer": 8002}, {name: [] for name in ways}
    for name in ways:
        (c.dir / name).mkdir()
        (c.dir / name / "Dockerfile").write_text('FROM busybox\nCMD ["httpd", "-f", "-p", "80", "-h", "/www"]\nCOPY index.html /www/\n')
        (c.dir / name / "compose.yaml").write_text(json.dumps({"services": {"web": {"build": ".", "init": True, "ports": [f"{ports[name]}:80"], "restart": "always"}}}))
    for n in range(rounds + 1):
        for name, words in ways.items():
            runs[name].append(release(c.dir / name, ports[name], f"{name} {n}", words))
    took = {name: statistics.median(seconds for seconds, _ in found[1:]) for name, found in runs.items()}
    failed = {name: sum(count for _, count in found[1:]) for name, found in runs.items()}
    table.row("a changed source file, until the new version answers", f"{took['muster']:.2f} s", f"< {took['peer'] + 2:.2f} s" if PEER else "",
              f"{failed['muster']} failed requests (goal: 0)")
    if PEER:
        table.row("the same with docker compose up --build", f"{took['peer']:.2f} s", "", f"{failed['peer']} failed requests")
        command(c.dir / "peer", PEER, "down")
    else:
        table.skip("the same with docker compose up --build", "set COMPOSE_PEER, or install docker-compose")


def build(folder, **sizes_mb):
    folder.mkdir(exist_ok=True)
    for name, size in sizes_mb.items():
        with open(folder / name, "wb") as file:
            file.writelines(os.urandom(MB) for _ in range(size))
    (folder / "Dockerfile").write_text("FROM busybox\nCOPY base /\nCOPY last /\n")
    command(folder, "docker", "build", "-t", folder.name, ".")


def push(folder):
    """(bytes sent, seconds)"""
    begun = time.monotonic()
    return json.loads(command(folder, MUSTER, "image", "push", "--json", folder.name))["sent_bytes"], time.monotonic() - begun


def changed_layer(table, folder, size_mb):
    build(folder, base=size_mb - 1, last=1)
    push(folder)
    build(folder, last=1)
    sent, took = push(folder)
    table.row(f"bytes sent for a changed last layer of 1 MB in {size_mb} MB", f"{sent / MB:.2f} MB", "< 2 MB", f"{took:.1f} s, with docker save")


def large_push(table, c, size_mb):
    build(c.dir / "large", base=size_mb, last=1)
    pid, log = c.processes[0].popen.pid, c.dir / "master.log"
    seen = len(log.read_text(errors="replace"))
    before = most = meter.memory(pid)["Rss"]
    with concurrent.futures.ThreadPoolExecutor(1) as pool:
        done = pool.submit(push, c.dir / "large")
        while not done.done():
            most = max(most, meter.memory(pid)["Rss"])
            time.sleep(0.02)
    turns = [int(ms) for ms in re.findall(r"long turn of the event loop.*?processor_ms=(\d+)", log.read_text(errors="replace")[seen:])]
    table.row(f"the master's longest turn during a push of {size_mb} MB", f"{max(turns)} ms" if turns else "< 3 ms", "< 20 ms", f"the push takes {done.result()[1]:.1f} s")
    table.row("the master's extra memory meanwhile", f"{(most - before) / 1024:.1f} MB", "< 50 MB")


def run(table, quick):
    os.environ.update(MUSTER_LONG_TURN="3ms", MUSTER_IMAGES_DISK_RESERVE="100MB", DOCKER_BUILDKIT="0")
    with cluster.Cluster(["--services", "--gateway"]) as c:
        os.environ["MUSTER_URL"] = f"http://127.0.0.1:{c.api}"
        changed_source(table, c, 2 if quick else 5)
    with cluster.Cluster(two_processes=True) as c:
        os.environ["MUSTER_URL"] = f"http://127.0.0.1:{c.api}"
        changed_layer(table, c.dir / "layers", 50 if quick else 500)
        large_push(table, c, 200 if quick else 2048)

"""Compare the start of 50 containers of one app with 50 direct launches through Docker's Engine API. Runs inside `tests/integration/with-dockerd`."""
import concurrent.futures
import statistics
import tempfile
import time

import cluster
import meter

COUNT = 50
PARALLEL = (1, 2, 4, 8, 16)
APP = {"id": "/fifty", "cmd": "exec sleep 1000", "instances": COUNT, "cpus": 0.05, "mem": 32,
       "container": {"type": "DOCKER", "docker": {"image": "libmesos/ubuntu", "network": "HOST"}},
       "taskKillGracePeriodSeconds": 0}


def through_muster():
    """(seconds from the request to all running, muster's processor seconds meanwhile, the engine's description of one container)"""
    with cluster.Cluster() as c, meter.Events(c.api) as events:
        pid = c.processes[0].popen.pid
        busy = meter.processor_seconds(pid)
        begin = time.monotonic()
        c.accepted("POST", "/v2/apps", APP)
        took = events.wait_running(APP["id"], COUNT) - begin
        busy = meter.processor_seconds(pid) - busy
        found = cluster.docker_containers()
        cluster.check(len(found) == COUNT, "all containers run", len(found))
        _, sample = cluster.docker("GET", f"/containers/{found[0]['Id']}/json")
        c.accepted("DELETE", f"/v2/apps/{APP['id']}")
        c.wait_gone(APP["id"])
        return took, busy, sample


def body_like(sample, directory):
    """The request body for a container like `sample`, so that the engine has the same work. It mounts `directory`, because the sandbox is gone."""
    config, host = sample["Config"], sample["HostConfig"]
    for mount in host.get("Mounts") or ():
        mount["Source"] = directory
    host["Binds"] = [f"{directory}:{bind.split(':')[1]}" for bind in host["Binds"] or ()]
    return {**{key: config[key] for key in ("Image", "Cmd", "Entrypoint", "Env")}, "HostConfig": host}


def launch(body):
    status, made = cluster.docker("POST", "/containers/create", body)
    cluster.check(status == 201, "the engine creates a container", status, made)
    status, answer = cluster.docker("POST", f"/containers/{made['Id']}/start")
    cluster.check(status == 204, "the engine starts a container", status, answer)
    return made["Id"]


def remove(container):
    cluster.docker("DELETE", f"/containers/{container}?force=1&v=1")


def bare(body, parallel):
    """Seconds for COUNT launches, `parallel` of them at a time."""
    with concurrent.futures.ThreadPoolExecutor(parallel) as pool:
        begin = time.monotonic()
        made = list(pool.map(launch, [body] * COUNT))
        took = time.monotonic() - begin
        list(pool.map(remove, made))
    return took


def run(table, quick):
    """Find the best parallelism for the direct launches. Then measure both ways alternately, so that changes of the machine's load affect both alike."""
    first, busy, sample = through_muster()
    mine, others = [first], []
    with tempfile.TemporaryDirectory(prefix="muster-bench-") as directory:
        body = body_like(sample, directory)
        bares = {parallel: bare(body, parallel) for parallel in (PARALLEL[2:4] if quick else PARALLEL)}
        best = min(bares, key=bares.get)
        for _ in range(1 if quick else 2):
            mine.append(through_muster()[0])
            others.append(bare(body, best))
    table.row(f"{COUNT} Docker containers from one app, request to all running", f"{statistics.median(mine):.2f} s", "",
              f"runs {seconds(mine)}; muster's processor time {busy:.2f} s")
    others.append(bares[best])
    table.row(f"{COUNT} bare Engine API launches, {best} at a time", f"{statistics.median(others):.2f} s", "",
              f"runs {seconds(others)}; by parallelism " + " ".join(f"{n}:{took:.1f}" for n, took in bares.items()))
    table.row(f"{COUNT} Docker containers, time against bare launches", f"{statistics.median(mine) / statistics.median(others):.2f} times", "< 1.1 times")


def seconds(values):
    return " ".join(f"{value:.1f}" for value in values)

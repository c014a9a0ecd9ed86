"""The first pull of an image from a registry on loopback, on a native host and on a Docker host. Runs inside `tests/integration/with-dockerd`."""
import os
import pathlib
import statistics
import subprocess
import time

import cluster
import meter
from registry import Registry, busybox, entry, save_oci

MB = 1_000_000


def real_layers(size_bytes):
    """Four layers of this machine's headers, libraries and programs, of about the same size."""
    layers, total = [[] for _ in range(4)], 0
    for top in "/usr/include", "/usr/lib/python3", "/usr/bin", "/usr/lib":
        for path in sorted(pathlib.Path(top).rglob("*")):
            if total >= size_bytes:
                return layers
            if path.is_file() and not path.is_symlink():
                layers[total * 4 // size_bytes].append(entry(f"{top[5:].replace('/', '-')}/{path.relative_to(top)}", path.read_bytes()))
                total += layers[total * 4 // size_bytes][-1][0].size
    return layers


def seconds_of_pull(c, name, image):
    """Until the task runs and the image's files are on the disk. The host has no image afterwards."""
    os.sync()
    with meter.Events(c.api) as events:
        begun = time.monotonic()
        c.accepted("POST", "/v2/apps", {"id": name, "cpus": 0.1, "mem": 32, "args": ["sleep", "1000"], "taskKillGracePeriodSeconds": 0,
                                        "container": {"type": "DOCKER", "docker": {"image": image}}})
        events.wait_running(f"/{name}", 1, 600)
        os.sync()
        seconds = time.monotonic() - begun
    c.accepted("DELETE", f"/v2/apps/{name}")
    c.wait_gone(name)
    cluster.wait(lambda: not subprocess.check_output(["docker", "ps", "-aq"]) and not cluster.paths(c.dir, "work/images/uses/*"), "the container is gone", 120)
    subprocess.run(["docker", "image", "prune", "-af"], check=True, capture_output=True)
    cluster.request(c.agent_port, "POST", "/api/v1", {"type": "PRUNE_IMAGES"}, timeout=600)
    cluster.check(not cluster.paths(c.dir, "work/images/layers/*"), "the host has no layer")
    return seconds


def run(table, quick):
    scale = 0.05 if quick else 1
    real = real_layers(int(670 * MB * scale))
    images = {f"{500 * scale:.0f} MB in one layer, not compressed": [("plain", busybox(*(entry(f"lib/{i // 100}/{i}", os.urandom(MB // 20)) for i in range(int(10000 * scale)))))],
              **{f"{670 * scale:.0f} MB of programs and headers in four layers, {form}": [(form, layer) for layer in [busybox(*real[0]), *real[1:]]] for form in ("gzip", "zstd")},
              "5 MB, gzip": [("gzip", busybox(*real_layers(3 * MB)[0], entry("data", os.urandom(2 * MB))))]}
    version = subprocess.check_output(["docker", "version", "--format", "{{.Server.Version}}"], text=True).strip()
    with Registry(has_password=False) as r, cluster.Cluster(["--containerizers=docker"]) as docker, cluster.Cluster(["--containerizers=mesos"], docker="") as native:
        for n, (what, layers) in enumerate(images.items()):
            image = r.push(save_oci(r.dir / "image.tar", {"app:1": layers}), f"app{n}:1", "--preserve-digests", form="oci-archive")
            rounds = [[seconds_of_pull(c, f"app{n}-{k}", image) for c in (native, docker)] for k in range(1 if quick else 3)]
            ours, theirs = map(statistics.median, zip(*rounds))
            table.row(f"first pull: {what}", f"{ours:.2f} s", f"< {theirs / 2:.2f} s", f"Docker {version}: {theirs:.2f} s, ratio {ours / theirs:.2f}")

"""A host's time and added disk for a small change in a large image, on a native host and on a Docker host. Runs inside `tests/integration/with-dockerd`."""
import os
import pathlib
import statistics
import subprocess
import time

import cluster
import meter
from registry import Registry, busybox, entry, save_oci

MB = 1_000_000


def used_bytes(directory):
    return int(subprocess.run(["du", "-sx", "--block-size=1", directory], capture_output=True, text=True).stdout.split()[0])


def run_image(c, name, image, store):
    """Returns the seconds until the task runs, and the bytes that the host's images have grown by after its end."""
    os.sync()  # a pull syncs the file system, and must not pay for the push
    before = used_bytes(store)
    with meter.Events(c.api) as events:
        begun = time.monotonic()
        c.accepted("POST", "/v2/apps", {"id": name, "cpus": 0.1, "mem": 32, "args": ["sleep", "1000"], "taskKillGracePeriodSeconds": 0,
                                        "container": {"type": "DOCKER", "docker": {"image": image}}})
        seconds = events.wait_running(f"/{name}", 1, 600) - begun
    c.accepted("DELETE", f"/v2/apps/{name}")
    c.wait_gone(name)
    cluster.wait(lambda: not subprocess.check_output(["docker", "ps", "-aq"]) and not cluster.paths(store, "work/*"), "the temporary files are gone", 120)
    return seconds, used_bytes(store) - before


def run(table, quick):
    size_mb = 50 if quick else 500
    # Random data does not shrink, and packing it again for each image would take minutes.
    base = [("gzip", busybox()), ("plain", [entry(f"lib/{i // 100}/{i}", os.urandom(MB // 20)) for i in range(size_mb * 20)])]
    with Registry(has_password=False) as r, cluster.Cluster(["--containerizers=docker"]) as docker, cluster.Cluster(["--containerizers=mesos"], docker="") as native:
        hosts = {docker: pathlib.Path(subprocess.check_output(["docker", "info", "--format", "{{.DockerRootDir}}"], text=True).strip()),
                 native: native.dir / "work" / "images"}
        hosts[native].mkdir(exist_ok=True)
        results = {c: [] for c in hosts}
        for n in range(2 if quick else 4):
            archive = save_oci(r.dir / "image.tar", {"app:1": [*base, ("gzip", [entry("code", os.urandom(MB))])]})
            image = r.push(archive, f"app:{n}", "--preserve-digests", form="oci-archive")
            for c, store in hosts.items():
                results[c].append(run_image(c, f"app{n}", image, store))
    # The first image brings the base to the hosts.
    for what, column, unit, name in ("start after a change of 1 MB", 0, 1, "s"), ("added disk for that change", 1, MB, "MB"):
        ours, theirs = (statistics.median(result[column] for result in results[c][1:]) / unit for c in (native, docker))
        table.row(f"native host: {what}", f"{ours:.2f} {name}", f"< {1.5 * theirs:.2f} {name}", f"Docker host: {theirs:.2f} {name}, ratio {ours / theirs:.2f}")

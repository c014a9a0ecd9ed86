"""Muster beside Nomad, each as one process that is server and node. It runs only if a `nomad` is on the PATH, and only in a network of its own.

Both run the same command, and the command itself reports its start through a pipe. So neither side is measured through its own API. Nomad uses its driver
raw_exec and its development mode, which stores nothing. Muster uses native containers and its journals on disk."""
import contextlib
import json
import os
import pathlib
import select
import shutil
import socket
import statistics
import subprocess
import tempfile
import time

import cluster
import meter

PORT = 4646
# Nomad must ask nobody: neither for updates, nor a cloud's metadata address, nor this host's Docker engine.
CONFIG = {"disable_update_check": True, "log_level": "WARN",
          "consul": {"auto_advertise": False, "server_auto_join": False, "client_auto_join": False},
          "client": {"cpu_total_compute": 10000, "gc_max_allocs": 1000,
                     "options": {"fingerprint.denylist": "env_aws,env_gce,env_azure,env_digitalocean,consul,vault", "driver.allowlist": "raw_exec"}}}


class Starts:
    """A pipe into which each task writes one byte."""

    def __init__(self, directory):
        path = pathlib.Path(directory, "starts")
        os.mkfifo(path)
        self.fd, self.command = os.open(path, os.O_RDWR), f"echo >{path}; exec sleep 1000"

    def wait(self, count):
        while count > 0:
            cluster.check(select.select([self.fd], [], [], 120)[0], "all tasks start", count)
            count -= len(os.read(self.fd, count))


class Muster:
    def __init__(self, _directory):
        self.cluster = cluster.Cluster(docker="")

    def start(self):
        return self.cluster.processes[0].start().popen.pid

    def run(self, name, count, command):
        return self.cluster.ask("POST", "/v2/apps", {"id": name, "cmd": command, "instances": count, "cpus": 0.01, "mem": 10})[0] == 201

    def delete(self, name):
        self.cluster.accepted("DELETE", f"/v2/apps/{name}")
        self.cluster.wait_gone(f"/{name}")

    def close(self):
        self.cluster.__exit__(None, None, None)


class Nomad:
    def __init__(self, directory):
        self.dir, self.process = pathlib.Path(tempfile.mkdtemp(dir=directory)), None
        (self.dir / "nomad.json").write_text(json.dumps(CONFIG))

    def start(self):
        with (self.dir / "log").open("w") as log:
            self.process = subprocess.Popen(["nomad", "agent", "-dev", f"-config={self.dir}/nomad.json", f"-data-dir={self.dir}/data"], stdout=log, stderr=log)
        return self.process.pid

    def run(self, name, count, command):
        task = {"Name": "task", "Driver": "raw_exec", "Config": {"command": "/bin/sh", "args": ["-c", command]}, "Resources": {"CPU": 10, "MemoryMB": 10},
                "LogConfig": {"MaxFiles": 1, "MaxFileSizeMB": 1}}
        group = {"Name": "group", "Count": count, "Tasks": [task], "EphemeralDisk": {"SizeMB": 10}}
        return cluster.request(PORT, "POST", "/v1/jobs", {"Job": {"ID": name, "Type": "service", "TaskGroups": [group]}})[0] == 200

    def delete(self, name):
        cluster.request(PORT, "DELETE", f"/v1/job/{name}")
        cluster.wait(lambda: all(a["ClientStatus"] == "complete" for a in cluster.request(PORT, "GET", f"/v1/job/{name}/allocations")[2]), f"{name} has stopped", 120)

    def close(self):
        if self.process is not None:
            self.process.terminate()
            self.process.wait(60)


def tree_mb(pid):
    """PSS of a process and its descendants, without the tasks. This includes the supervisors of both systems."""
    with contextlib.suppress(OSError, KeyError):
        if pathlib.Path(f"/proc/{pid}/comm").read_text() != "sleep\n":
            below = [int(word) for path in pathlib.Path(f"/proc/{pid}/task").glob("*/children") for word in path.read_text().split()]
            return meter.memory(pid)["Pss"] / 1024 + sum(map(tree_mb, below))
    return 0


def measure(kind, directory, starts, count):
    """Return the figures of one life of a system, by the names of their rows."""
    def is_accepted(name, instances):
        with contextlib.suppress(OSError):  # the port may not be open yet
            return system.run(name, instances, starts.command)

    def seconds(name, instances, begin):
        cluster.wait(lambda: is_accepted(name, instances), f"{name} is accepted", 60, every=0.001)
        starts.wait(instances)
        return time.monotonic() - begin

    with contextlib.closing(kind(directory)) as system:
        begin = time.monotonic()
        pid = system.start()
        found = {"start until the first task runs, ms": 1000 * seconds("first", 1, begin)}
        system.delete("first")
        time.sleep(1)
        found["memory of an idle node (PSS), MB"] = tree_mb(pid)
        found["one task, ms"] = 1000 * seconds("one", 1, time.monotonic())
        system.delete("one")
        found[f"{count} tasks, ms"] = 1000 * seconds("many", count, time.monotonic())
        found[f"memory with {count} tasks (PSS), MB"] = tree_mb(pid)
        system.delete("many")
    return found


def run(table, quick):
    if shutil.which("nomad") is None:
        table.skip("beside Nomad", "no nomad is on the PATH")
        return
    cluster.check([name for _, name in socket.if_nameindex()] == ["lo"], "this section has a network of its own (needs root)")
    version = subprocess.run(["nomad", "version"], capture_output=True, text=True, check=True).stdout.splitlines()[0]
    had_cgroups = bool(cluster.cgroup_roots("nomad*"))
    with tempfile.TemporaryDirectory(prefix="muster-it-") as directory:
        starts = Starts(directory)
        try:
            rounds = [[measure(kind, directory, starts, 10 if quick else 100) for kind in (Muster, Nomad)] for _ in range(1 if quick else 3)]
        finally:
            os.close(starts.fd)
            if not had_cgroups:
                cluster.remove_cgroups("nomad")
    for name in rounds[0][0]:
        ours, theirs = (statistics.median(found[side][name] for found in rounds) for side in (0, 1))
        what, unit = name.rsplit(", ", 1)
        table.row(f"beside Nomad: {what}", f"{ours:.1f} {unit}", "", f"{version}: {theirs:.1f} {unit}, which is {theirs / ours:.1f} times as much; median of {len(rounds)}")

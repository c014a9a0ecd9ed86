#!/usr/bin/env python3
"""Build the extension `autoscale` against an installed Muster, and see it scale an app and a pod by their CPU use.

Usage: as oot.py
"""
import os
import pathlib
import sys
import tempfile

from oot import SOURCE, expect, find, guide, install, shell

sys.path.append(str(SOURCE / "tests/integration"))
import cluster  # noqa: E402

# It uses 2 % of a core while its file exists.
WORKER = """import os, sys, time
while True:
    end = time.process_time() + 0.02 * os.path.exists(sys.argv[1])
    while time.process_time() < end:
        pass
    time.sleep(1)
"""
RULE = {"max": 2, "cpuPercent": 4, "growAfterSeconds": 0, "shrinkAfterSeconds": 5}
SIZE = {"cpus": 0.1, "mem": 64}


def wait_scaled(c, before, after):
    for name in "app", "pod":
        reason = f"/{name} needs {after} instead of {before} instances. CPU use per instance"
        cluster.wait(lambda: reason in str(c.get("/muster/timeline")), f"the history says: {reason}", 150, every=0.5)
        cluster.wait(lambda: c.get(f"/muster/apps/{name}")["running"] == after, f"{after} instances run")


def main():
    with tempfile.TemporaryDirectory(prefix="muster-autoscale-") as tmp:
        tmp = pathlib.Path(tmp)
        env = install(tmp / "dest")
        find(tmp / "dest", "extension_autoscale.so").unlink()
        for command in guide("cp ", "autoscale"), guide("cc ", "autoscale"):
            result = shell(command, tmp, env)
            expect(result == (0, ""), f"{command} works without a warning", result)
        os.environ.update(env)
        cluster.MUSTER = str(find(tmp / "dest", "bin/muster"))
        with cluster.Cluster(two_processes=True, flags=[f"--plugin_dir={tmp}"], agent_flags=["--launcher=posix"]) as c:
            (c.dir / "worker.py").write_text(WORKER)
            (c.dir / "load").touch()
            command = f"exec {sys.executable} -S {c.dir}/worker.py {c.dir}/load"
            c.accepted("POST", "/v2/apps", {"id": "app", "cmd": command, **SIZE, "autoscale": RULE})
            c.accepted("POST", "/v2/pods", {"id": "pod", "containers": [{"name": "c", "resources": SIZE, "exec": {"command": {"shell": command}}}], "autoscale": RULE})
            wait_scaled(c, 1, 2)
            c.processes[0].kill()
            (c.dir / "load").unlink()
            c.processes[0].start()
            c.wait_ready()
            wait_scaled(c, 2, 1)


if __name__ == "__main__":
    main()

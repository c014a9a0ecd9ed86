#!/usr/bin/env python3
"""How long `muster backup` takes with 100,000 tasks on simulated agents, and how long another client waits meanwhile.

    tests/bench/backup_times.py BUILD_DIR [TASKS]

It uses the replicated log. Under tests/integration/with-zookeeper, it uses the registry zk."""
import os
import pathlib
import subprocess
import sys
import tempfile
import time

BUILD = pathlib.Path(sys.argv[1]).resolve()
os.environ.update(MUSTER_BENCH_BUILD=str(BUILD), MUSTER_TEST_BINARY=str(BUILD / "muster"))
sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "integration"))

import cluster  # noqa: E402 (it reads the variables above)
import views  # noqa: E402


def timed(name, port, *words):
    begun = time.monotonic()
    with views.Waits(port, "/ping") as waits:
        said = subprocess.run([cluster.MUSTER, "backup", *words, f"--url=http://127.0.0.1:{port}"], stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, text=True, check=True).stdout
    print(f"{name}: {time.monotonic() - begun:.1f} s; another client waited {waits.longest:.2f} s at most. {said.splitlines()[0]}", flush=True)


def main():
    tasks = int(sys.argv[2]) if len(sys.argv) > 2 else 100_000
    zk = os.environ.get("MUSTER_TEST_ZK")
    with tempfile.TemporaryDirectory(prefix="muster-it-") as work:
        flags, file = [f"--zk=zk://{zk}/backup"] if zk else [f"--work_dir={work}/running"], f"{work}/file"
        with views.tasks_running(tasks, flags) as (ports, _):
            timed("save", ports["marathon"], "save", file)
            timed("restore into the same cluster", ports["marathon"], "restore", "--replace", file)
        port, api = cluster.free_ports(2)
        flags = [f"--zk=zk://{zk}/empty"] if zk else [f"--work_dir={work}/empty"]
        master = cluster.Process(["master", "--ip=127.0.0.1", f"--port={port}", f"--marathon_port={api}", "--empty_registry=restore", *flags], pathlib.Path(work, "log")).start()
        try:
            cluster.wait(lambda: "waiting for 'muster backup" in master.log.read_text(), "the master waits for the backup")
            timed("restore into an empty registry", api, "restore", file)
        finally:
            master.stop()


if __name__ == "__main__":
    main()

#!/usr/bin/env python3
"""How long `muster backup` takes with 100,000 tasks on simulated agents, and how long another client waits meanwhile.

    tests/bench/backup_times.py BUILD_DIR [TASKS]

Under tests/integration/with-zookeeper, it also measures the registry zk. ZooKeeper then needs MUSTER_TEST_ZK_JVMFLAGS=-Xmx1g."""
import os
import pathlib
import subprocess
import sys
import tempfile
import time

BUILD = pathlib.Path(sys.argv[1]).resolve()
os.environ.update(MUSTER_BENCH_BUILD=str(BUILD), MUSTER_TEST_BINARY=str(BUILD / "muster"))
sys.path.append(str(pathlib.Path(__file__).resolve().parents[1] / "integration"))

import cluster  # noqa: E402 (it reads the variables above)
import views  # noqa: E402


def processor_seconds(pid):
    """Of the master's main thread, which runs its event loop."""
    return int(pathlib.Path(f"/proc/{pid}/schedstat").read_text().split()[0]) / 1e9


def measure(name, port, pid, script):
    """Run the shell script, and ask for /ping meanwhile. The processor time does not depend on the other work of the machine."""
    begun, before, longest = time.monotonic(), processor_seconds(pid), 0
    command = subprocess.Popen(["sh", "-ec", script], stdin=subprocess.DEVNULL, env={**os.environ, "MUSTER": cluster.MUSTER, "MUSTER_URL": f"http://127.0.0.1:{port}"})
    while command.poll() is None:
        asked = processor_seconds(pid)
        cluster.request(port, "GET", "/ping")
        longest = max(longest, processor_seconds(pid) - asked)
        time.sleep(0.02)  # leave processor time for the command
    cluster.check(command.returncode == 0, f"{name} works")
    print(f"{name}: {time.monotonic() - begun:.1f} s. Processor time of the master: {processor_seconds(pid) - before:.1f} s, and at most {longest:.2f} s while another client waited",
          flush=True)


def move(name, work, flag):
    """Restore the file into an empty registry, and save that registry. No agent is connected."""
    port, api = cluster.free_ports(2)
    master = cluster.Process(["master", "--ip=127.0.0.1", f"--port={port}", f"--marathon_port={api}", "--empty_registry=restore", flag], pathlib.Path(work, f"{name}.txt")).start()
    try:
        cluster.wait(lambda: "waiting for 'muster backup" in master.log.read_text(), "the master waits for the backup")
        measure(f"restore into an empty {name}", api, master.popen.pid, f"$MUSTER backup restore {work}/file")
        measure(f"save from {name}", api, master.popen.pid, f"$MUSTER backup save {work}/again")
    finally:
        master.stop()


def main():
    tasks = int(sys.argv[2]) if len(sys.argv) > 2 else 100_000
    with tempfile.TemporaryDirectory(prefix="muster-it-") as work:
        with views.tasks_running(tasks) as (ports, pid):
            measure("save from in_memory, while the tasks run", ports["marathon"], pid, f"$MUSTER backup save {work}/file")
        move("replicated_log", work, f"--work_dir={work}/log")
        if "MUSTER_TEST_ZK" in os.environ:
            move("zk", work, f"--zk=zk://{os.environ['MUSTER_TEST_ZK']}/backup")


if __name__ == "__main__":
    main()

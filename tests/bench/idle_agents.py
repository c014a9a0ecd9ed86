"""The processor time of a master whose simulated agents have nothing to report. It is a part of the section dead_host.

Each agent has a task of an app that wants stand-ins."""
import time

import cluster
import meter
import million

AGENTS = 5000


def run(table, quick):
    seconds = 30 if quick else 90  # whole rounds of Mesos' pings
    app = {"id": "/idle", "cmd": "exec sleep 1000", "cpus": 0.01, "mem": 8, "instances": AGENTS, "constraints": [["hostname", "UNIQUE"]]}
    with million.simulated(AGENTS) as master:
        cluster.wait(master.are_registered, "all agents are registered", 300)
        cluster.check(cluster.request(master.api, "POST", "/v2/apps", {**app, "quickFailover": True})[0] == 201, "the app is accepted")
        cluster.wait(lambda: million.running_for_master(master.port) == AGENTS, "all tasks run", 300, every=1)
        time.sleep(15)  # the work of the start ends
        before = meter.processor_ns(master.pid)
        time.sleep(seconds)
        share = (meter.processor_ns(master.pid) - before) / 1e9 / seconds
        cluster.check(million.running_for_master(master.port) == AGENTS, "no task was replaced")
    table.row(f"idle master with {AGENTS} agents", f"{100 * share:.1f} % of a core", "< 5 points more", "than with --beside=a5d1cdc6")

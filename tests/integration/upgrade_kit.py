"""Clusters with several masters that are upgraded host by host. MUSTER_TEST_OLD_BINARY names the executable of the previous release."""
import os
import subprocess

import cluster
from cluster import check, wait
from ha_cluster import NATIVE, HaCluster

OLD = os.environ["MUSTER_TEST_OLD_BINARY"]
SLEEP = "exec sleep 1000"
ON_EACH_AGENT = {"instances": 2, "constraints": [["rack", "UNIQUE"]]}
DATABASE = {**NATIVE, **ON_EACH_AGENT, "id": "db", "cmd": "echo start >> data/log; " + SLEEP,
            "container": {"type": "MESOS", "volumes": [{"containerPath": "data", "mode": "RW", "persistent": {"size": 10}}]}}
POD = {"id": "/pod", "containers": [{"name": "one", "exec": {"command": {"shell": SLEEP}}, "resources": {"cpus": 0.1, "mem": 16}}]}


def run(node, binary):
    """Restart the node with this executable, on the same data."""
    if node.alive():
        node.stop()
    with open(node.log, "ab") as out:
        node.popen = subprocess.Popen([*node.prefix, binary, *node.args], stdin=subprocess.DEVNULL, stdout=out, stderr=out)


class Upgrading:
    """A part of an HaCluster whose nodes all begin with the old version."""

    def __enter__(self):
        for node in self.nodes:
            node.start = lambda node=node: run(node, OLD)
        return super().__enter__()

    def elect(self, master):
        def leads():
            leader = self.wait_leader()
            if leader is not master:
                wait(lambda: sum(name.startswith("json.info_") for name in self.zk.list(self.path)) == len(self.masters), "all masters stand for election")
                self.try_ask("DELETE", "/v2/leader", master=leader)
                self.wait_leader(not_=leader)
            return leader is master
        wait(leads, f"{master.name} leads", 120)
        self.wait_ready()


class OldCluster(Upgrading, HaCluster):
    def __init__(self, **more):
        super().__init__(agents=2, docker="", **more)
        for number, agent in enumerate(self.agents):
            agent.args.append(f"--attributes=rack:r{number}")

    def volumes(self, app):
        try:
            return sorted(p.read_text() for p in cluster.paths(self.dir, f"agent*/volumes/roles/*/{app}#*/log"))
        except FileNotFoundError:  # an agent has just removed the volume
            return self.volumes(app)

    def processes(self):
        return sorted(set(cluster.processes_with("sleep\x001000")) & set(cluster.processes_with(str(self.dir))))


def works(c, starts):
    """After a failover or an upgrade: the databases can be killed and find their data, and an app with volumes can come and go on both agents."""
    c.wait_running("db", 2)
    c.wait_quiet()
    check(c.volumes("db") == ["start\n" * starts] * 2, "no database was restarted", c.volumes("db"))
    c.accepted("DELETE", "/v2/apps/db/tasks")
    wait(lambda: c.volumes("db") == ["start\n" * (starts + 1)] * 2, "the databases start again on their volumes")
    c.accepted("POST", "/v2/apps", {**DATABASE, "id": "brief"})
    wait(lambda: c.volumes("brief") == ["start\n"] * 2, "a new app begins with empty volumes")
    c.accepted("DELETE", "/v2/apps/brief")
    wait(lambda: not c.volumes("brief"), "the volumes of the deleted app are given up")
    c.wait_quiet()

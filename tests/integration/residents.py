"""Apps with persistent volumes keep their data, whatever dies. Run under with-zookeeper 3. To repeat a run, give its seed as the argument.

Each instance appends numbers to a file in its volume. Meanwhile the app is scaled, restarted, moved off a host and back, and wiped. At random moments the leading
master, an agent or a task is killed. No number may be missing, and the deleted app leaves only its kept data behind."""
import os
import random
import subprocess
import sys
import time

import cluster
from cluster import check, wait
from ha_cluster import HaCluster

# Each line contains its own line number. So the file reveals a second task that writes to it, or a task that began with an empty volume.
COUNT = "n=$(cat data/log 2>/dev/null | wc -l); while :; do n=$((n+1)); echo $n >> data/log; sleep 0.05; done"
APP = {"id": "/db", "cmd": COUNT, "cpus": 0.1, "mem": 32, "instances": 3, "backoffSeconds": 1, "backoffFactor": 1, "taskKillGracePeriodSeconds": 1,
       "upgradeStrategy": {"minimumHealthCapacity": 0, "maximumOverCapacity": 0},
       "container": {"type": "MESOS", "volumes": [{"containerPath": "data", "mode": "RW", "persistent": {"size": 50}}]}}

NOT_FOUND = 4  # exit status of the command line


class Volumes:
    """The volumes on the disks of all agents, and the number of lines that each had at the last check."""

    def __init__(self, c):
        self.c, self.seen, self.wiped = c, {}, set()

    def all(self):
        return {p.name: p for p in cluster.paths(self.c.dir, "agent*/volumes/roles/*/*")}

    def look(self):
        """Check that every number that was ever seen is still there."""
        found = self.all()
        for name in self.seen.keys() - self.wiped:
            check(name in found, "no volume is lost", name, self.seen[name])
        for name, path in found.items():
            if name in self.wiped:
                continue
            try:
                lines = (path / "log").read_bytes().split(b"\n")[:-1]
            except FileNotFoundError:  # its first task has not written yet
                lines = []
            check(lines == [b"%d" % (i + 1) for i in range(len(lines))], "the numbers are complete", name, lines[-20:])
            check(len(lines) >= self.seen.get(name, 0), "no number is lost", name, len(lines), self.seen.get(name))
            self.seen[name] = len(lines)


class Story:
    def __init__(self, c, rng):
        self.c, self.rng = c, rng
        self.volumes, self.instances = Volumes(c), APP["instances"]
        self.env = {**os.environ, "MUSTER_URL": ",".join(f"127.0.0.1:{m.api}" for m in c.masters)}

    def command(self, method, path, body=None):
        wait(lambda: self.c.try_ask(method, path, body)[0] in (200, 201), f"{method} {path} is accepted")

    def run_muster(self, *args):
        return subprocess.run([cluster.MUSTER, *args], capture_output=True, text=True, timeout=60, env=self.env, check=False)

    def muster(self, *args):
        done = self.run_muster(*args)
        check(done.returncode == 0, f"muster {args} succeeds", done)
        return done.stdout

    def volume_of(self, task):
        return task["localVolumes"][0]["persistenceId"]

    # ---- what a user does ----

    def scales_up(self):
        self.instances = 5
        self.command("PUT", "/v2/apps/db?force=true", {"instances": 5})

    def scales_down(self):
        self.instances = 2
        self.command("PUT", "/v2/apps/db?force=true", {"instances": 2})

    def restarts(self):
        self.command("POST", "/v2/apps/db/restart?force=true")

    def wipes(self):
        def wipe():
            task = self.rng.choice(sorted(self.c.wait_running("db", self.instances), key=lambda t: t["id"]))
            done = self.run_muster("task", "kill", "--wipe", task["id"])
            check(done.returncode in (0, NOT_FOUND), "the instance is wiped", done)
            return task if done.returncode == 0 else None  # else the task has just ended
        self.volumes.wiped.add(self.volume_of(wait(wipe, "an instance is wiped")))

    def drains(self):
        agent = self.rng.choice(sorted(t["slaveId"] for t in self.c.wait_running("db", self.instances)))
        drain = subprocess.Popen([cluster.MUSTER, "node", "drain", agent], stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, env=self.env)
        self.hurt()
        text, _ = drain.communicate(timeout=60)
        if "The change may have been made anyway" in text:  # the leader has died with the request, so the user repeats it
            self.muster("node", "drain", agent)
        else:
            check(drain.returncode == 0, "the host is drained", text)
        check(agent not in [t["slaveId"] for t in self.c.tasks("db")], "no task is left on the drained host")
        self.volumes.look()
        self.muster("node", "undrain", agent)

    # ---- what goes wrong ----

    def hurt(self):
        moment = time.monotonic() + self.rng.uniform(0, 1)
        wait(lambda: time.monotonic() >= moment, "a random moment comes")
        what = self.faults.pop()
        print(f"     {what} dies", flush=True)
        if what == "a task":
            task = self.rng.choice(sorted(self.c.tasks("db"), key=lambda t: t["id"]) or [{"id": "none"}])
            cluster.kill(cluster.processes_with("MESOS_TASK_ID=" + task["id"]))
            return
        node = self.c.wait_leader() if what == "the leader" else self.rng.choice(self.c.agents)
        node.kill()
        node.start()

    def run(self):
        self.c.accepted("POST", "/v2/apps", APP)
        self.c.wait_running("db", self.instances)
        steps = [self.scales_up, self.scales_down, self.restarts, self.wipes, self.drains]
        self.faults = ["the leader", "an agent", "a task", "an agent", "a task"]
        self.rng.shuffle(steps)
        self.rng.shuffle(self.faults)
        for step in steps:
            print(f"     a user {step.__name__.replace('_', ' ')}", flush=True)
            step()
            if step != self.drains:
                self.hurt()
            self.c.wait_quiet()
            tasks = self.c.wait_running("db", self.instances)
            used = [self.volume_of(t) for t in tasks]
            check(len(set(used)) == self.instances, "each instance has its own volume", used)
            check(not self.volumes.wiped & set(used), "no instance has a wiped volume", used)
            before = dict(self.volumes.seen)
            wait(lambda: self.volumes.look() or all(self.volumes.seen.get(v, 0) > before.get(v, 0) for v in used), "each instance keeps appending to its file")
        # The tasks of an agent that has just restarted are unknown until it is back.
        wait(lambda: (shown := self.muster("app", "show", "db")) and all(f"used by db.{t['id'][-6:]}" in shown for t in self.c.tasks("db")),
             "app show names the task that uses each volume")
        self.ends()

    def ends(self):
        self.command("DELETE", "/v2/apps/db?force=true")
        leader = self.c.wait_leader()
        wait(lambda: self.volumes.all() == {}, "no volume is left")
        expected = sorted(lines for name, lines in self.volumes.seen.items() if name not in self.volumes.wiped and lines > 0)
        kept = sorted(len(p.read_bytes().split()) for p in cluster.paths(self.c.dir, "agent*/kept/*/log"))
        check(len(kept) == len(expected) and all(k >= e for k, e in zip(kept, expected)), "all data is kept, except that of the wiped instance", kept, expected)
        wait(lambda: not cluster.paths(self.c.dir, "agent*/volumes/destroyed/*"), "the data of the destroyed volumes is removed")
        wait(lambda: all(s["reserved_resources"] == {} for s in self.c.state(leader)["slaves"]), "nothing is reserved")


def no_data_is_lost():
    print(f"     seed {SEED}", flush=True)
    with HaCluster(masters=2, agents=3, docker="", registry=("zk", 1), flags=["--zk_session_timeout=4secs"]) as c:
        Story(c, random.Random(SEED)).run()


if __name__ == "__main__":
    SEED = int(sys.argv.pop(1)) if len(sys.argv) > 1 else random.randrange(1 << 32)
    cluster.main(no_data_is_lost)

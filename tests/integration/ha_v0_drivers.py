"""Schedulers that use a driver library, in clusters with several masters. One of the drivers is that of Debian's golang-github-mesos-mesos-go-dev, which others
wrote. Run under with-zookeeper."""
import os
import pathlib
import queue
import shutil
import subprocess
import sys
import tempfile
import threading

from access import files
from cluster import Cluster, Failed, check, main, wait
from frameworks_go import GOPATH
from ha_cluster import HaCluster
from v0_conversations import EXECUTOR, V0_EXECUTOR
from v0_drivers import counted, frameworks, logged_by, starts, wait_in_book
from v0_scheduler import Driver


class GoScheduler:
    program = None

    def __init__(self, c, master, framework_id="", credential=("", "")):
        self.log = open(c.dir / f"go-{id(self)}.log", "wb")
        self.popen = subprocess.Popen([self.program, master, framework_id, *credential], stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=self.log, text=True)
        self.lines, self.seen = queue.Queue(), []
        threading.Thread(target=lambda: [self.lines.put(line.split()) for line in self.popen.stdout], daemon=True).start()

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.popen.kill()
        self.popen.wait()
        self.log.close()

    def order(self, *words):
        print(*words, file=self.popen.stdin, flush=True)

    def hears(self, text):
        """Take the oldest line that begins with `text`, and return its other words."""
        words = text.split()
        while not (found := next((line for line in self.seen if line[:len(words)] == words), None)):
            try:
                self.seen.append(self.lines.get(timeout=60))
            except queue.Empty:
                raise Failed(f"the scheduler has not printed '{text}', but {self.seen}\n{pathlib.Path(self.log.name).read_text()[-2000:]}") from None
        self.seen.remove(found)
        return found[len(words):]


def the_go_driver_runs_tasks_and_follows_the_leader():
    with files(users="joe j-secret\n") as f, HaCluster(masters=2, docker=False, flags=[f"--credentials={f['users']}", "--authenticate_frameworks", "--open_cluster"]) as c:
        c.wait_ready()
        leader = c.wait_leader()
        other, = c.standbys()
        joe = "joe", "j-secret"
        with GoScheduler(c, c.url, credential=joe) as s:
            framework_id, port = s.hears("registered")
            check(int(port) == leader.port, "the driver has found the leader in ZooKeeper", port)
            s.order("request")
            s.order("decline", s.hears("offer")[0])
            s.order("revive")
            offer, agent = s.hears("offer")
            s.order("launch", offer, agent, "stays", counted(c, "stays")["command"]["value"])
            s.hears("update stays TASK_RUNNING")
            s.order("execute", *s.hears("offer"), "custom", EXECUTOR["command"]["value"])
            s.hears("update custom TASK_RUNNING")
            s.order("tell", agent, "hello")
            s.hears("message echo hello")
            s.hears("offer")

            leader.kill()
            check(s.hears("registered") == [framework_id, str(other.port)], "the framework keeps its id at the new leader")
            s.hears("offer")  # so the agent is back
            s.order("reconcile", "stays")
            s.hears("update stays TASK_RUNNING SOURCE_MASTER")
            s.order("tell", agent, "exit")
            s.hears("exited echo 768")
            s.hears("update custom TASK_FAILED")

            with GoScheduler(c, f"127.0.0.1:{other.port}", framework_id, joe) as successor:
                successor.hears(f"registered {framework_id}")
                s.hears("error Framework failed over")
                wait(lambda: starts(c, "stays"), "the task has written its line")
                successor.order("kill", "stays")
                successor.hears("update stays TASK_KILLED")
                check(starts(c, "stays") == 1, "the task has run once")
                successor.order("stop")
                wait(lambda: not frameworks(other), "the framework is removed")


def the_go_driver_reconnects_after_a_restart_of_its_only_master():
    with Cluster(docker=False, two_processes=True) as c, GoScheduler(c, f"127.0.0.1:{c.port}") as s:
        framework_id, _ = s.hears("registered")
        s.hears("offer")
        wait_in_book(c, framework_id)
        c.processes[0].kill()
        c.processes[0].start()
        offer, agent = s.hears("offer")
        s.order("execute", offer, agent, "custom", V0_EXECUTOR["command"]["value"])
        s.hears("update custom TASK_RUNNING")
        s.order("tell", agent, "directly")
        s.hears("message echo directly")
        check(list(frameworks(c)) == [framework_id], "the framework keeps its id after the master's restart")


def a_former_leader_leaves_the_drivers_of_its_successor_alone():
    with HaCluster(masters=2, docker=False) as c:
        c.wait_ready()
        first = c.wait_leader()
        second, = c.standbys()
        with Driver(second.port) as d:
            d.subscribe()
            logged_by(second, "this master does not lead")
            d.master = f"master@127.0.0.1:{first.port}"
            d.register()
            d.launch("stays", **counted(c, "stays"))
            d.state("stays", "TASK_RUNNING")
            framework_id = d.info["id"]

            # Act like a driver that finds the leader through ZooKeeper: subscribe at each new leader, without setting `force`.
            first.kill()
            d.master = f"master@127.0.0.1:{second.port}"
            d.seen.clear()
            check(d.register() is None and d.info["id"] == framework_id, "the framework keeps its id", d.error)
            check(d.kinds() == ["FrameworkRegisteredMessage"], "a new leader answers with FrameworkRegisteredMessage, as in Mesos")
            d.offer()
            d.call("RECONCILE")
            d.states.clear()
            d.state("stays", "TASK_RUNNING")
            wait(lambda: starts(c, "stays"), "the task has written its line")
            check(starts(c, "stays") == 1, "the task has run once")
            d.call("TEARDOWN")
            wait(lambda: not frameworks(second), "the framework is removed")

            # The first master still lists the driver in its file drivers-PORT.journal, and the driver's process is still running.
            first.start()
            wait(lambda: c.named_leader(first) == second.port, "the first master stands by")
            second.stop()
            c.wait_leader(not_=second)
            c.wait_ready()
            with Driver(first.port) as new:
                new.register()
                connected = [name for name, f in frameworks(first).items() if f["connected"]]
                check(connected == [new.info["id"]["value"]], "the removed framework does not come back", connected)


if __name__ == "__main__":
    if not shutil.which("go") or not os.path.isdir(f"{GOPATH}/src/github.com/mesos/mesos-go"):
        print("skipped: golang-go or golang-github-mesos-mesos-go-dev is missing")
        sys.exit(1 if "go" in os.environ.get("MU_REQUIRE", "").split(",") else 77)
    with tempfile.TemporaryDirectory(prefix="muster-go-") as place:
        GoScheduler.program = f"{place}/scheduler"
        subprocess.run(["go", "build", "-o", GoScheduler.program, pathlib.Path(__file__).parent / "go_v0_scheduler" / "main.go"], check=True,
                       env={**os.environ, "GOPATH": GOPATH, "GO111MODULE": "off"})
        main(the_go_driver_runs_tasks_and_follows_the_leader, the_go_driver_reconnects_after_a_restart_of_its_only_master,
             a_former_leader_leaves_the_drivers_of_its_successor_alone)

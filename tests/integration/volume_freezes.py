"""A backup freezes all users of a volume, and whatever happens meanwhile, they go on. Run under with-dockerd."""
import os
import shutil
import signal
import subprocess
import time

import cluster
from cluster import Cluster, check, wait
from kept_volumes import muster

RARELY = "0 0 29 2 *"
OPERATIONS = "/muster/backups/operations"


def writer(name, **more):
    health = {"protocol": "MESOS_HTTP", "port": (port := cluster.free_ports(1)[0]), "path": "/", "delaySeconds": 0, "intervalSeconds": 2, "timeoutSeconds": 1, "maxConsecutiveFailures": 0}
    return {"id": f"/{name}", "cpus": 0.1, "mem": 32, "taskKillGracePeriodSeconds": 0, "healthChecks": [health] if name == "owner" else [],
            "cmd": f'cd "$MESOS_SANDBOX"; touch index.html; busybox httpd -p {port}; while echo >>data/{name}; do sleep 0.05; done', **more}


class Scene:
    def __init__(self, c):
        self.c, self.names = c, ["owner", "native", *(["docker"] if cluster.DOCKER_SOCKET else [])]
        (c.dir / "target").mkdir()
        muster(c, "backup", "target", "add", "near", str(c.dir / "target"))
        disk = {"type": "MESOS", "volumes": [{"containerPath": "data", "mode": "RW", "persistent": {"size": 10}}]}
        c.accepted("POST", "/v2/apps", writer("owner", container=disk, backup={"to": "near", "schedule": RARELY, "verify": {"schedule": RARELY}, "maxPauseSeconds": 600}))
        for name in self.names[1:]:
            image = {"container": {"type": "DOCKER", "docker": {"image": "busybox"}}} if name == "docker" else {}
            c.accepted("POST", "/v2/apps", writer(name, borrows=[{"containerPath": "data", "app": "/owner", "volume": "data"}], **image))
        c.wait_quiet()
        [self.volume] = cluster.paths(c.dir, "agent/volumes/roles/*/*")
        wait(lambda: len(self.sizes()) == len(self.names), "all have written")

    def sizes(self):
        return {path.name: path.stat().st_size for path in self.volume.iterdir()}

    def freeze(self):
        """Returns the process of the step."""
        self.c.wait_quiet()
        (pid := self.c.dir / "pid").write_text("")
        self.operation = self.c.accepted("POST", OPERATIONS, {"kind": "backup", "app": "/owner"}, want=(202,))["operations"][0]["id"]
        return int(wait(pid.read_text, "the last pass begins"))

    def goes_on(self, reason):
        before = self.sizes()
        wait(lambda: all(size > before[name] for name, size in self.sizes().items()), "all write again")
        ended = wait(lambda: (o := self.c.get(f"{OPERATIONS}/{self.operation}")).get("ended") and o, "the backup ends", every=0.1)
        check(ended["state"] == "failed" and reason in ended["reason"], f"the backup fails: {reason}", ended)
        wait(lambda: not cluster.paths(self.c.dir, "agent/volume-work/*"), "the scratch is removed")


def kill_program(worker):
    others = {int(pid) for pid in subprocess.check_output(["ps", "-o", "pid=", "--ppid", str(worker)]).split()}
    os.kill(worker, signal.SIGSTOP)
    cluster.kill([*others, worker])


def nothing_stays_frozen():
    c = Cluster(two_processes=True)
    agent, rsync = c.processes[1], c.dir / "rsync"
    rsync.write_text(f'#!/bin/sh\n[ -e {c.dir}/agent/volume-work/*/frozen ] || exec {shutil.which("rsync")} "$@"\necho $PPID >{c.dir}/pid; exec sleep 600\n')
    rsync.chmod(0o755)
    agent.prefix = ["env", f"PATH={c.dir}:{os.environ['PATH']}"]
    (key := c.dir / "key").touch(0o600)
    key.write_text(os.urandom(32).hex() + "\n")
    c.processes[0].args.append(f"--secrets_key={key}")
    with c:
        s = Scene(c)
        [owner] = c.running("owner")
        for port, path in (c.agent_port, ""), (c.port, f"/muster/nodes/{owner['slaveId']}/agent"):
            answer = cluster.request(port, "POST", path + "/muster/volume-steps", {"step": "clean", "work": "0" * 32})
            check(answer[0] == 403, "a person sends no step", answer)

        worker = s.freeze()
        [work] = cluster.paths(c.dir, "agent/volume-work/*")
        answer = cluster.request(c.agent_port, "GET", "/muster/volume-data", headers={"X-Muster-Work": work.name, "X-Muster-Ticket": ""})
        check(answer[0] == 403, "a work without a ticket lets no peer in", answer)
        sizes, logged, until = s.sizes(), agent.log.stat().st_size, time.monotonic() + 3.5
        wait(lambda: s.sizes() != sizes or time.monotonic() > until, "a health check has had the time to fail", every=0.1)
        check(s.sizes() == sizes, "nobody writes", sizes, s.sizes())
        check(b"unhealthy" not in agent.log.read_bytes()[logged:], "the check has not counted")
        kill_program(worker)
        s.goes_on("without a result")

        s.freeze()
        c.accepted("PUT", "/v2/apps/native", {"instances": 2})
        s.goes_on("a task has started")

        s.freeze()
        killed = {t["id"] for t in c.accepted("DELETE", f"/v2/apps/{s.names[-1]}/tasks")["tasks"]}
        s.goes_on("a task was killed")
        wait(lambda: len({t["id"] for t in c.running(s.names[-1])} - killed) == len(killed) == len(c.tasks(s.names[-1])), "the killed tasks are replaced")

        worker = s.freeze()
        agent.popen.send_signal(signal.SIGSTOP)
        kill_program(worker)
        agent.kill()
        agent.start()
        s.goes_on("")
        c.accepted("DELETE", "/v2/groups/?force=true")
        c.wait_quiet()


if __name__ == "__main__":
    cluster.main(nothing_stays_frozen)

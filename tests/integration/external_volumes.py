"""External volumes: a program keeps each volume as a file in a folder that all agents share, and attaches the volume to the host of the task.

Run this test through the script with-own-network, so that its mounts and loop devices disappear when the test ends."""
import json
import os
import pathlib
import shutil
import signal
import subprocess

import cluster
from cluster import Cluster, check, free_ports, paths, request, wait
from operator_api import good, named
from operators import agent
from v1_scheduler import Scheduler as V1Scheduler

PROGRAM = pathlib.Path(__file__).parents[1] / "lib/image-volumes"
VOLUME = {"containerPath": "data", "mode": "RW", "external": {"name": "db", "provider": "image", "size": 1}}
RESOURCES = "--resources=cpus:4;mem:1024"


class Storage:
    """The shared folder, and a wrapper of the volume program for the agents. If the script `before-attach` or `before-detach` exists
    beside the wrapper, the wrapper runs that script before the program attaches or detaches."""

    def __init__(self, directory):
        self.folder = directory / "storage"
        self.folder.mkdir()
        self.program = directory / "program"
        self.write(self.program, f'#!/bin/sh\nVOLUMES_FOLDER="{self.folder}"\nexport VOLUMES_FOLDER\n'
                                 f'echo "$1" >>"{directory}/runs"\nhook="{directory}/before-$1"\n[ ! -e "$hook" ] || . "$hook"\nexec "{PROGRAM}" "$@"\n')
        self.directory = directory

    @staticmethod
    def write(path, text):
        new = path.with_suffix(".new")
        new.write_text(text)
        new.chmod(0o755)
        new.rename(path)

    def before(self, verb, text):
        self.write(self.directory / f"before-{verb}", text)

    def undo(self, verb):
        (self.directory / f"before-{verb}").unlink()

    def runs(self, verb):
        runs = self.directory / "runs"
        return runs.read_text().split().count(verb) if runs.exists() else 0

    def owner(self):
        owner = self.folder / "db.owner"
        try:
            return owner.read_text()
        except FileNotFoundError:
            return ""

    def devices(self):
        image = self.folder / "db.img"
        return subprocess.run(["losetup", "-j", image], check=True, capture_output=True, text=True).stdout.splitlines() if image.exists() else []


class Hosts(Cluster):
    """A master and agents that share the storage. Each agent stands for a host of its own."""

    def __init__(self, *flags, docker=""):
        super().__init__(docker=docker, two_processes=True, flags=flags, agent_flags=[])
        self.storage = Storage(self.dir)
        self.processes[1].args.append(f"--volume_program={self.storage.program}")

    def __exit__(self, kind, value, trace):
        super().__exit__(kind, value, trace)
        for path in self.dir.glob("*/attached"):  # the agent has mounted this folder, and a mount point cannot be removed
            subprocess.run(["umount", "--lazy", path], check=False, stderr=subprocess.DEVNULL)
        shutil.rmtree(self.dir, ignore_errors=True)

    def add(self, name):
        port = free_ports(1)[0]
        self.processes.append(agent(self, name, port, RESOURCES, f"--volume_program={self.storage.program}").start())
        wait(lambda: port in self.agents(), f"agent {name} is registered")
        return port

    def agents(self):
        status, _, answer = request(self.port, "GET", "/slaves")
        return {one["port"]: one["id"] for one in answer["slaves"]} if status == 200 else {}

    def put(self, cmd, **more):
        app = {"cmd": cmd, "cpus": 0.1, "mem": 32, "instances": 1, "backoffSeconds": 1, "container": {"type": "MESOS", "volumes": [VOLUME]}}
        return self.accepted("PUT", "/v2/apps/db?force=true", {**app, **more})

    def wait_output(self, want):
        """Wait until the stdout of any task, on any agent, contains `want`."""
        def outputs():
            return [p.read_text() for p in paths(self.dir, "*/slaves/*/frameworks/*/executors/*/runs/*/stdout")]
        wait(lambda: any(want in text for text in outputs()), f"a task has written '{want}'", 60)

    def wait_detached(self):
        wait(lambda: not self.storage.owner() and not self.storage.devices(), "the volume is detached", 60)


WRITER = "test -e data/n || echo first >data/n; echo \"read $(cat data/n)\"; exec sleep 1000"


def the_data_follows_the_task_to_another_host():
    with Hosts() as c:
        c.dir.chmod(0o755)  # the user "nobody" must be able to reach its sandbox
        c.put(WRITER, user="nobody")
        first = c.wait_running("db", 1)[0]
        c.wait_output("read first")
        # A container that starts now gets a copy of the volume's mount. The copy must not keep the loop device in use.
        c.accepted("POST", "/v2/apps", {"id": "other", "cmd": "exec sleep 1000", "cpus": 0.1, "mem": 32})
        c.wait_running("other", 1)
        c.put("echo second >>data/n; " + WRITER, user="nobody")
        c.wait_quiet()
        c.wait_output("read first\nsecond")
        port = c.add("second")
        # The only instance must stop before it moves, so it stays until the deadline.
        good(c.port, "DRAIN_AGENT", {"agent_id": named(first["slaveId"]), "deadline": {"seconds": 1}})
        there = wait(lambda: [t for t in c.running("db") if t["slaveId"] == c.agents()[port]], "the task runs on the other host", 60)
        check(len(there) == 1 and c.storage.owner().split()[1].startswith(f"{c.dir}/second/"), "the volume is attached to the other host", c.storage.owner())
        c.wait_output("read first\nsecond\nsecond")
        check(len(c.storage.devices()) == 1, "the volume has exactly one loop device", c.storage.devices())
        c.accepted("DELETE", "/v2/apps/db")
        c.wait_gone("db")
        c.wait_detached()


def a_killed_agent_loses_no_volume():
    """The agent is killed three times: while the volume program attaches, while the task runs, and while the program detaches."""
    with Hosts() as c:
        worker = c.processes[1]
        stop = f'until [ -e "{c.dir}/go-on" ]; do sleep 0.05; done'
        for verb in "attach", "detach":
            # The script reads the agent's request, waits for the file `go-on`, and then passes the request to the volume program.
            c.storage.before(verb, f'order=$(cat)\ntouch "{c.dir}/{verb}-begins"\n{stop}\nexec <<END\n$order\nEND\n')

        def dies_while(verb):
            wait((c.dir / f"{verb}-begins").exists, f"the program begins to {verb}")
            worker.kill()
            c.storage.undo(verb)
            worker.start()
            # The program that the killed agent started still runs, so the new agent has to wait for that program.
            wait(lambda: "has not ended since the agent was restarted" in (c.dir / "agent.log").read_text(), "the restarted agent waits for the running volume program")
            (c.dir / "go-on").touch()

        c.put(WRITER)
        dies_while("attach")
        task = c.wait_running("db", 1, 60)[0]["id"]
        c.wait_output("read first")
        before = c.storage.runs("attach")
        worker.kill()
        worker.start()
        c.wait_ready()
        check(c.wait_running("db", 1)[0]["id"] == task, "the same task runs after the agent's restart")
        check(c.storage.runs("attach") == before, "the restarted agent does not attach the volume again")
        (c.dir / "go-on").unlink()
        c.accepted("DELETE", "/v2/apps/db")
        dies_while("detach")
        c.wait_gone("db")
        c.wait_detached()


def a_host_that_is_cut_off_keeps_its_volume():
    with Hosts("--agent_ping_timeout=3secs", "--max_agent_ping_timeouts=2") as c:
        c.put(WRITER)
        old = c.wait_running("db", 1)[0]
        c.add("second")
        worker = c.processes[1]
        # The agent is frozen, but its task keeps running and has the volume mounted.
        worker.popen.send_signal(signal.SIGSTOP)
        try:
            wait(lambda: [t for t in c.tasks("db") if t["state"] == "TASK_UNREACHABLE"], "the task of the frozen agent is unreachable", 60)
            # The app's definition allows a replacement of the task, but the storage refuses to attach the volume to a second host.
            c.put(WRITER, unreachableStrategy={"inactiveAfterSeconds": 0, "expungeAfterSeconds": 600})
            wait(lambda: c.storage.runs("attach") >= 3, "the other agent tries to attach the volume", 60)
            check(f"{c.dir}/agent/" in c.storage.owner() and len(c.storage.devices()) == 1, "the volume stays attached to the first host", c.storage.owner())
            check(not c.running("db"), "no other task runs", c.tasks("db"))
        finally:
            worker.popen.send_signal(signal.SIGCONT)
        wait(lambda: len(c.tasks("db")) == 1 and c.running("db"), "one task is left", 60)
        check(len(c.storage.devices()) == 1, "the volume has one loop device after the agent is back", old, c.tasks("db"))


def a_volume_that_cannot_be_attached_is_reported_with_the_reason():
    with Hosts() as c:
        nonsense = {"exit 3": "ended with status 3", "echo hello; exit 0": "not responded with a JSON object",
                    "echo '{}'; exit 0": "has mounted nothing at", 'echo \'{"error": "no such storage"}\'; exit 1': "no such storage"}
        for text, want in nonsense.items():
            c.storage.before("attach", text + "\n")
            c.put(f"true {want}")

            def failed(want=want):
                last = (c.app("db") or {}).get("lastTaskFailure")
                return last if want in json.dumps(last) else None
            failure = wait(failed, want)
            check("external volume 'db' cannot be attached" in failure["message"], "the failure names the volume", failure)
        c.storage.undo("attach")
        c.put(WRITER)
        c.wait_running("db", 1, 60)
    with Cluster(docker="") as c:
        c.accepted("PUT", "/v2/apps/db", {"cmd": "true", "cpus": 0.1, "mem": 32, "container": {"type": "MESOS", "volumes": [VOLUME]}})
        wait(lambda: "has no --volume_program" in json.dumps(request(c.api, "GET", "/muster/apps/db")[2]), "the app says which flag is missing")


def the_volume_program_gets_a_frameworks_docker_driver_and_options():
    with Hosts() as c:
        s = V1Scheduler(f"127.0.0.1:{c.port}")
        s.subscribe()
        volume = {"container_path": "data", "mode": "RW", "source": {"type": "DOCKER_VOLUME", "docker_volume": {
            "driver": "image", "name": "db", "driver_options": {"parameter": [{"key": "tier", "value": "gold"}]}}}}
        c.storage.before("attach", f'cat >"{c.dir}/order"; printf \'{{"error":"stop here"}}\'; exit')
        s.launch("t", container={"type": "MESOS", "volumes": [volume]})
        s.state("t", "TASK_FAILED")
        check("stop here" in s.seen[-1]["update"]["status"]["message"], "the task's status has the volume program's error", s.seen[-1])
        got = json.loads((c.dir / "order").read_text())
        check(got["options"] == {"dvdi/driver": "image", "dvdi/tier": "gold"} and got["name"] == "db", "the program gets driver and options", got)


def a_docker_container_has_the_volume():
    with Hosts(docker=None) as c:
        volume = {**VOLUME, "containerPath": "/data"}
        container = {"type": "DOCKER", "docker": {"image": "libmesos/ubuntu"}, "volumes": [volume]}
        c.put("echo text >>/data/n; exec sleep 1000", container=container)
        c.wait_running("db", 1, 60)
        c.put("echo $(cat /data/n) $(grep -c ' /data ext4' /proc/mounts); exec sleep 1000", container=container)
        c.wait_output("text 1")
        c.accepted("DELETE", "/v2/apps/db")
        c.wait_gone("db")
        c.wait_detached()


if __name__ == "__main__":
    if os.geteuid() != 0 or not os.path.exists("/dev/loop-control"):
        print("skipped: this test needs root and loop devices")
        raise SystemExit(77)
    cluster.main(the_data_follows_the_task_to_another_host, a_killed_agent_loses_no_volume, a_host_that_is_cut_off_keeps_its_volume,
                 a_volume_that_cannot_be_attached_is_reported_with_the_reason, the_volume_program_gets_a_frameworks_docker_driver_and_options,
                 *cluster.if_docker(a_docker_container_has_the_volume))

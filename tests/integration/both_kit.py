"""One cluster whose agent has both containerizers, the same images for both, and odd settings that no task should inherit. Run it under with-dockerd."""
import contextlib
import json
import os
import pathlib
import subprocess
import sys

import cluster
from cluster import Cluster, check, mounts_below, wait
from registry import save_image

KINDS = ("DOCKER", "MESOS")
GRACE_SECONDS = 60
HOST_RESOLVER = "nameserver 127.0.0.53\nnameserver 192.0.2.53\nsearch example.test\noptions ndots:2\n"  # no task asks these servers
AGENT_NICE = os.nice(0) + 1
ODD_AGENT = """
import ctypes, os, resource, signal, sys
os.umask(0o077)
os.nice(1)
for which, soft in ((resource.RLIMIT_NOFILE, 777), (resource.RLIMIT_STACK, 7777 << 10), (resource.RLIMIT_MEMLOCK, 7 << 12)):
    resource.setrlimit(which, (soft, resource.getrlimit(which)[1]))
open("/proc/self/oom_score_adj", "w").write("77")
for number in (signal.SIGHUP, signal.SIGINT, signal.SIGQUIT, signal.SIGUSR2, signal.SIGTTOU, signal.SIGRTMIN + 3):
    signal.signal(number, signal.SIG_IGN)
signal.pthread_sigmask(signal.SIG_BLOCK, [signal.SIGALRM, signal.SIGWINCH])
os.sched_setscheduler(0, os.SCHED_BATCH, os.sched_param(0))
ctypes.CDLL(None).personality(0x0040000)  # ADDR_NO_RANDOMIZE
os.dup2(os.open("/etc/passwd", os.O_RDONLY), 77)
os.setgroups([0, 77])
os.execve(sys.argv[1], sys.argv[1:], {**os.environ, "OF_THE_AGENT": "1"})
"""


class Both(Cluster):
    def __init__(self, containerizers="docker,mesos"):
        super().__init__(two_processes=True, resources="cpus:64;mem:16384;disk:10000;ports:[31000-31999]", agent_flags=[f"--containerizers={containerizers}"])
        self.dir.chmod(0o755)
        self.images, networks = self.dir / "images", self.dir / "networks"
        self.images.mkdir()
        networks.mkdir()
        (networks / "bridge.conflist").write_text(json.dumps({"cniVersion": "0.4.0", "name": "mesos-bridge", "plugins": [
            {"type": "bridge", "bridge": "both0", "isGateway": True,
             "ipam": {"type": "host-local", "dataDir": str(self.dir / "addresses"), "ranges": [[{"subnet": "10.88.0.0/16"}]], "routes": [{"dst": "0.0.0.0/0"}]}},
            {"type": "portmap", "capabilities": {"portMappings": True}}]}))
        (self.dir / "resolv.conf").write_text(HOST_RESOLVER)
        subprocess.run(["mount", "--bind", self.dir / "resolv.conf", "/etc/resolv.conf"], check=True)  # in the mount namespace of with-dockerd
        agent = self.processes[1]
        agent.prefix = [sys.executable, "-c", ODD_AGENT]
        agent.args += [f"--docker_registry={self.images}", f"--network_cni_config_dir={networks}"] if containerizers != "docker" else []

    def __exit__(self, kind, value, trace):
        subprocess.run(["umount", "/etc/resolv.conf"], check=True)
        for line in mounts_below(self.dir):
            subprocess.run(["umount", line.split()[1]], check=False, stderr=subprocess.DEVNULL)
        is_good = kind is SystemExit and not value.code  # cluster.main() ends in this way
        super().__exit__(None if is_good else kind, value, trace)

    def add_image(self, name, layers, **config):
        path = save_image(self.images / f"{name}:latest.tar", layers, name=f"{name}:latest", **config)
        subprocess.run(["curl", "-sSf", "--unix-socket", cluster.DOCKER_SOCKET, "-X", "POST", "-H", "Content-Type: application/x-tar", "-T", path,
                        "http://localhost/images/load"], check=True, stdout=subprocess.DEVNULL)

    def create(self, name, kind, image, container=(), **members):
        """Create the app for one containerizer, and return its id. A task that fails is not started again."""
        app_id = f"{name}-{kind.lower()}"
        self.accepted("POST", "/v2/apps", {"id": app_id, "cpus": 0.5, "mem": 64, "backoffSeconds": 3600, "taskKillGracePeriodSeconds": GRACE_SECONDS,
                                           **members, "container": {"type": kind, "docker": {"image": image}, **dict(container)}})
        return app_id

    def started(self, app_id, text, name="stdout"):
        """Wait until the app's task has written `text`. Returns the task, with the path of its sandbox."""
        def with_sandbox(task):
            return {**task, "sandbox": pathlib.Path(self.executor_of(task["id"])["directory"])}

        def has_written():
            failure = self.app(app_id).get("lastTaskFailure")
            check(not failure, f"{app_id} fails: {failure and failure['message']} {failure and self.read_sandbox(failure['taskId'], 'stderr')[-500:]}")
            return next((task for task in map(with_sandbox, self.running(app_id)) if text in output(task, name)), None)
        return wait(has_written, f"{app_id} writes {text!r}", 120, every=0.1)

    def stop(self, app_id):
        self.accepted("PUT", f"/v2/apps/{app_id}?force=true", {"instances": 0})

    def wait_ended(self, task):
        wait(lambda: task["id"] not in [t["id"] for t in self.tasks(task["appId"][1:]) if t["state"] in ("TASK_RUNNING", "TASK_KILLING")], f"{task['id']} ends", 120, every=0.1)


def owned(made, mode, uid=0, gid=0, **pax):
    """Give an entry of a layer its mode and owner."""
    info, _ = made
    info.mode, info.uid, info.gid, info.mtime, info.pax_headers = mode, uid, gid, 1000000000, pax
    return made


def output(task, name="stdout"):
    with contextlib.suppress(FileNotFoundError):
        return (task["sandbox"] / name).read_text("utf-8", "backslashreplace")
    return ""

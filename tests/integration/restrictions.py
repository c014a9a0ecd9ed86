"""linux_info and rlimit_info of frameworks, linuxInfo of apps and pods, and mounts below read-only volumes. They take effect, or the task is refused.

Run under with-dockerd, as root."""
import contextlib
import json
import os
import pathlib
import re
import subprocess
import tempfile

import cluster
from cluster import Cluster, check, request, wait
from native_images import muster, save_image
from v1_scheduler import Scheduler, scalar, task
from without_root import AS_NOBODY, give

SHOW = ("echo stack=$(ulimit -Ss)/$(ulimit -Hs) core=$(ulimit -Hc) caps=$(busybox awk '/CapEff/ {print $2}' /proc/self/status) "
        "ipc=$(busybox readlink /proc/self/ns/ipc) pid=$(busybox readlink /proc/self/ns/pid) "
        "shm=$(busybox stat -c %d /dev/shm) mib=$(busybox df -m /dev/shm | busybox awk 'END {print $2}') end=")
HOST = {"ipc": os.readlink("/proc/self/ns/ipc"), "pid": os.readlink("/proc/self/ns/pid"), "shm": str(os.stat("/dev/shm").st_dev)}
FLAG = "--rlimits=" + json.dumps({"rlimits": [{"type": "RLMT_STACK", "soft": 500 << 10, "hard": str(600 << 10)}, {"type": "RLMT_CORE", "soft": 0, "hard": 0}]})
STACK = {"rlimit_info": {"rlimits": [{"type": "RLMT_STACK", "soft": 800 << 10, "hard": 900 << 10}]}}
ONLY_RAW = {"capabilities": ["NET_RAW"]}
RAW = "0000000000002000"
NATIVE = {"type": "MESOS"}
IN_IMAGE = {"type": "MESOS", "mesos": {"image": {"type": "DOCKER", "docker": {"name": "plain"}}}}
DOCKER = {"type": "DOCKER", "docker": {"image": "busybox"}}
KINDS = {"native": NATIVE, "image": IN_IMAGE, **({"docker": DOCKER} if cluster.DOCKER_SOCKET else {})}


def found(c, name, file="stdout"):
    """What SHOW has printed in the sandbox of this task."""
    def text():
        _, _, state = request(c.agent_port, "GET", "/state")
        for executor in (e for f in state["frameworks"] for e in f["executors"]):
            for one in (t for t in executor["tasks"] if name in (t["id"], t["name"])):
                places = [pathlib.Path(executor["directory"], *below, file) for below in (("tasks", one["id"]), ())]
                return next((t for t in (p.read_text() for p in places if p.exists()) if "end=" in t), None)
        return None
    return dict(re.findall(r"(\w+)=(\S*)", wait(text, f"{name} has written {file}")))


def expect(c, name, file="stdout", **wanted):
    has = found(c, name, file)
    check({key: has[key] for key in wanted} == wanted, f"{name} finds {wanted}", has)
    return has


def refusal(s, name, container, state="TASK_ERROR"):
    s.launch(name, container=container)
    s.state(name, state)
    return next(e["update"]["status"]["message"] for e in reversed(s.seen) if e["type"] == "UPDATE" and e["update"]["status"]["task_id"]["value"] == name)


def single_tasks(c, s):
    wishes = {"plain": {},
              "own": {**STACK, "linux_info": {"capability_info": ONLY_RAW, "ipc_mode": "PRIVATE", "shm_size": 5}},
              "open": {"linux_info": {"ipc_mode": "SHARE_PARENT", "share_pid_namespace": True}}}
    beside = {"type": "COMMAND", "command": {"value": f"{SHOW} >> $MESOS_SANDBOX/beside"}, "delay_seconds": 0, "interval_seconds": 60, "timeout_seconds": 60}
    offer = s.offer()
    s.accept(offer, {"type": "LAUNCH", "launch": {"task_infos": [
        task(offer, f"{kind}-{name}", f"{SHOW}; exec sleep 1000", container={**container, **wish}, health_check=beside)
        for kind, container in KINDS.items() for name, wish in wishes.items()]}})
    for kind in KINDS:
        for file in "stdout", "beside":
            plain = expect(c, f"{kind}-plain", file, stack="500/600", core="0")
            own = expect(c, f"{kind}-own", file, stack="800/900", core="0", caps=RAW, mib="5")
            check(plain["pid"] != HOST["pid"] and own["ipc"] != HOST["ipc"], f"{kind} has namespaces of its own", plain, own)
            expect(c, f"{kind}-open", file, **HOST)
        check(found(c, f"{kind}-own") == found(c, f"{kind}-own", "beside"), "a check is in the namespaces of its task")
        s.call("KILL", task_id={"value": f"{kind}-open"})
        s.state(f"{kind}-open", "TASK_KILLED")
    message = refusal(s, "profile", {**DOCKER, "linux_info": {"seccomp": {"profile_name": "a.json"}}})
    check("Docker does not know the seccomp profile 'a.json'" in message, "Docker's limits are named", message)


def executors_and_groups(c, s):
    offer = s.offer()
    resources = [scalar("cpus", 0.1), scalar("mem", 32), scalar("disk", 1)]
    container = {**NATIVE, **STACK, "linux_info": {"effective_capabilities": ONLY_RAW}}
    executor = {"framework_id": s.info["id"], "resources": resources, "container": container}
    guest = task(offer, "guest", "", executor={**executor, "executor_id": {"value": "custom"}, "command": {"value": f"{SHOW} > {c.dir}/custom; exec sleep 1000"}})
    del guest["command"]
    members = [task(offer, "heir", f"{SHOW}; exec sleep 1000"),
               task(offer, "modest", f"{SHOW}; exec sleep 1000", container={**NATIVE, "linux_info": {"effective_capabilities": {}}})]
    s.accept(offer, {"type": "LAUNCH", "launch": {"task_infos": [guest]}},
             {"type": "LAUNCH_GROUP", "launch_group": {"executor": {**executor, "executor_id": {"value": "group"}, "type": "DEFAULT"}, "task_group": {"tasks": members}}})
    expect(c, "heir", stack="800/900", caps=RAW)
    expect(c, "modest", stack="800/900", caps="0" * 16)
    text = wait(lambda: (c.dir / "custom").exists() and (c.dir / "custom").read_text(), "the executor runs")
    check(f"stack=800/900 core=0 caps={RAW}" in text, "an executor has its limits", text)


def read_only_volumes(c, s):
    """The tasks reach the volume through a link, and have a writable volume on one of the mounts below it."""
    volume = c.dir / "vol ume"
    below = [volume / "sub", volume / "sub/deep", volume / "open"]
    (c.dir / "link").symlink_to(volume)
    with contextlib.ExitStack() as stack:
        for place in below:
            place.mkdir(parents=True)
            subprocess.run(["mount", "-t", "tmpfs", "none", place], check=True)
            stack.callback(subprocess.run, ["umount", "--lazy", place], check=True)
            (place / "file").write_text("seen")
        volumes = [{"host_path": str(c.dir / "link"), "container_path": "/mnt/v", "mode": "RO"}, {"host_path": str(below[2]), "container_path": "/mnt/v/open", "mode": "RW"}]
        command = "cd /mnt/v; for d in . sub sub/deep open; do touch $d/new && w=$w,$d; done; echo written=$w read=$(cat sub/deep/file) end=; exec sleep 1000"
        for kind in set(KINDS) - {"native"}:
            s.launch(f"{kind}-volume", command=command, container={**KINDS[kind], "volumes": volumes})
            expect(c, f"{kind}-volume", written=",open", read="seen")


def pods(c):
    def container(name, **more):
        return {"name": name, "exec": {"command": {"shell": f"{SHOW}; exec sleep 1000"}}, "resources": {"cpus": 0.1, "mem": 32}, **more}
    alone = {"ipcInfo": {"mode": "PRIVATE", "shmSize": 3}, "effectiveCapabilities": ["NET_RAW"]}
    c.accepted("POST", "/v2/pods", {"id": "pod", "linuxInfo": {"ipcInfo": {"shmSize": 7}}, "containers": [
        container("first"), container("second", image={"kind": "DOCKER", "id": "plain"}, linuxInfo={"ipcInfo": {"mode": "SHARE_PARENT"}}),
        container("third", linuxInfo=alone)]})
    check(c.get("/v2/pods/pod")["containers"][2]["linuxInfo"] == alone, "the pod shows the linuxInfo of a container", c.get("/v2/pods/pod"))
    first = expect(c, "first", mib="7")
    expect(c, "second", ipc=first["ipc"], shm=first["shm"])
    third = expect(c, "third", mib="3", caps=RAW)
    check(len({HOST["ipc"], first["ipc"], third["ipc"]}) == 3, "the pod and its private container have IPC namespaces of their own", first, third)


def restrictions_take_effect():
    with tempfile.TemporaryDirectory() as images:
        save_image(pathlib.Path(images), "plain")
        with Cluster([FLAG, f"--docker_registry={images}"]) as c:
            pods(c)
            s = Scheduler(f"127.0.0.1:{c.port}")
            s.subscribe()
            single_tasks(c, s)
            executors_and_groups(c, s)
            read_only_volumes(c, s)
            s.call("TEARDOWN")
            c.accepted("DELETE", "/v2/pods/pod?force=true", want=(200, 202))
            wait(lambda: not cluster.cgroups_of(c) and not (cluster.DOCKER_SOCKET and cluster.docker_containers()), "all containers have ended")


def an_agent_that_is_not_root_gets_only_what_it_can_enforce():
    c = Cluster(docker="", two_processes=True)
    c.dir.chmod(0o755)
    give(c.dir / "agent")
    c.processes[1].prefix = AS_NOBODY
    c.processes[0].args.append("--open_cluster")  # nobody is not in the group muster
    with c:
        c.accepted("POST", "/v2/apps", {"id": "few", "cpus": 0.1, "mem": 32, "cmd": "sleep 1000", "container": {**NATIVE, "linuxInfo": {"boundingCapabilities": []}}})
        wait(lambda: "linuxInfo: the agent on 127.0.0.1 does not run as root" in json.dumps(c.get("/v2/deployments?embed=waitingFor")), "the app waits, and says why")
        s = Scheduler(f"127.0.0.1:{c.port}", user="nobody")
        s.subscribe()
        message = refusal(s, "private", {**NATIVE, "linux_info": {"ipc_mode": "PRIVATE"}})
        check("does not run as root" in message, "the master names the reason", message)
        s.launch("stack", command=f"{SHOW}; exec sleep 1000", container={**NATIVE, **STACK})
        expect(c, "stack", stack="800/900")
        message = refusal(s, "more", {**NATIVE, "rlimit_info": {"rlimits": [{"type": "RLMT_NOFILE"}]}}, "TASK_FAILED")
        check("raise the hard rlimit 'nofile'" in message, "the agent names the limit that it may not raise", message)
        s.call("KILL", task_id={"value": "stack"})
        s.state("stack", "TASK_KILLED")


def programs_enter_containers_on_a_host_that_is_a_container():
    """Like systemd-nspawn, the host has read-only cgroups and covers the kernel's boot id."""
    c = Cluster(docker="")
    (c.dir / "boot_id").write_text("00000000-0000-4000-8000-000000000000\n")
    c.processes[0].prefix = ["unshare", "--mount", "sh", "-ec", f"""mount --bind {c.dir}/boot_id /proc/sys/kernel/random/boot_id
        for place in $(findmnt -Rlno TARGET /sys/fs/cgroup); do mount -o remount,bind,ro $place; done; exec "$@" """, "sh"]
    with c:
        c.accepted("POST", "/v2/apps", {"id": "one", "cpus": 0.1, "mem": 32, "cmd": "exec sleep 1000"})
        c.wait_running("one", 1)
        check(muster(c, "task", "exec", "one", "echo", "inside") == "inside\n", "the program runs in the container")
        c.accepted("DELETE", "/v2/apps/one?force=true")
        c.wait_gone("one")


if __name__ == "__main__":
    cluster.main(restrictions_take_effect, an_agent_that_is_not_root_gets_only_what_it_can_enforce, programs_enter_containers_on_a_host_that_is_a_container)

"""A host whose tasks use up its memory. A cgroup of the test stands for systemd's slice; tests/package/host_upkeep.py has the real one.

Run under with-dockerd."""
import contextlib
import os
import pathlib
import uuid

import cluster
from cluster import Cluster, check, wait

SLICE_MB = 300
KINDS = "docker", "native"


def app(kind, name, cmd, mem=32, limit="unlimited", **parameters):
    docker = {"image": "busybox", "parameters": [{"key": key.replace("_", "-"), "value": value} for key, value in parameters.items()]}
    return {"id": f"/{kind}/{name}", "cmd": cmd, "cpus": 0.1, "mem": mem, "resourceLimits": {"mem": limit}, "backoffSeconds": 300,
            **({"container": {"type": "DOCKER", "docker": docker}} if kind == "docker" else {})}


def hold(mb):
    """The main process fills a buffer, and blocks while it writes that to a pipe."""
    return f"cd $MESOS_SANDBOX; mkfifo p; (head -c1 >/dev/null; echo full; sleep 600) <p & exec dd if=/dev/zero of=p bs={mb}M count=1"


def start(c, definition, output):
    c.accepted("POST", "/v2/apps", definition)
    task = c.wait_running(definition["id"][1:], 1)[0]["id"]
    wait(lambda: output in c.read_sandbox(task, "stdout"), f"{definition['id']} prints {output!r}")
    return task


def failure_of(c, definition):
    name = definition["id"][1:]
    c.accepted("POST", "/v2/apps", definition)
    message = wait(lambda: c.app(name).get("lastTaskFailure"), f"{name} fails")["message"]
    c.accepted("DELETE", f"/v2/apps/{name}?force=true")
    c.wait_gone(name)
    return message


def has_problem(c, *texts):
    cluster.request(c.agent_port, "GET", "/monitor/statistics")  # this measures the tasks now
    return any(all(text in problem for text in texts) for problem in c.get("/muster/status")["problems"])


def free_memory(c):
    node, = c.get("/muster/nodes")["nodes"]
    return node["mem_available"]


def can_read_kernel_log():
    with contextlib.suppress(OSError):
        os.close(os.open("/dev/kmsg", os.O_RDONLY))
        return True
    return False


@contextlib.contextmanager
def small_host():
    name = f"mustertest{uuid.uuid4().hex[:8]}.slice"
    c = Cluster(["--supplies_interval=100ms", "--supplies_memory_percent=90", f"--task_slice={name}"])
    c.processes[0].args.remove(f"--cgroups_root={c.dir.name}")
    try:
        with c:
            limits = {"memory.max": SLICE_MB << 20, "memory.swap.max": 0, "memory.limit_in_bytes": SLICE_MB << 20, "memory.memsw.limit_in_bytes": SLICE_MB << 20}
            for root in cluster.cgroup_roots(name):
                for file, value in limits.items():
                    if pathlib.Path(root, file).exists():
                        pathlib.Path(root, file).write_text(str(value))
            yield c, name
    finally:
        for container in cluster.docker_containers():
            cluster.docker("DELETE", f"/containers/{container['Id']}?force=1")
        cluster.remove_cgroups(name)


def the_kernel_spares_reservations_and_the_reason_names_the_host():
    with small_host() as (c, _):
        spared = {kind: start(c, app(kind, "db", hold(110), 200, 250), "full") for kind in KINDS}
        for kind in KINDS:
            why = failure_of(c, app(kind, "limited", hold(100), 32, 32))
            check("Memory limit exceeded" in why, f"{kind}: a task's own limit is named", why)
        check(not has_problem(c, "ran out of memory"), "a task's own limit is no problem of the host")
        for kind in KINDS:  # at its death, this task is smaller than either database
            why = failure_of(c, app(kind, "leak", hold(150)))
            check("The host ran out of memory" in why, f"{kind}: the host is named", why)
        check(all([t["id"] for t in c.running(f"{kind}/db")] == [spared[kind]] for kind in KINDS), "tasks within their reservation keep running")
        if can_read_kernel_log():
            wait(lambda: has_problem(c, "ran out of memory", "/docker/db 11", "/native/db 11"), "the status has the kill and the consumers")


def a_task_below_its_limit_is_not_blamed():
    with small_host() as (c, _):
        for kind in KINDS if can_read_kernel_log() else ["native"]:
            why = failure_of(c, app(kind, "large", hold(400), 32, 1000))
            check("The host ran out of memory" in why, f"{kind}: the host is named", why)


def shared_memory_counts():
    with small_host() as (c, _):
        start(c, app("docker", "db", "dd if=/dev/zero of=/dev/shm/buffers bs=1M count=280; echo full; sleep 600", shm_size="1g"), "full")
        wait(lambda: has_problem(c, "is low on memory", f"of {SLICE_MB} MB", "/docker/db 28"), "the status names the consumer")
        # The kernel's counters for the slice can trail those for the task by 2 s.
        wait(lambda: free_memory(c) <= 20 << 20, "the node shows at most 20 MB as free")
        c.accepted("DELETE", "/v2/apps/docker/db?force=true")
        wait(lambda: not has_problem(c, "is low on memory"), "the problem ends")


def the_settings_of_a_task_stay():
    with small_host() as (c, name):
        start(c, app("docker", "own", "echo score=$(cat /proc/self/oom_score_adj).; sleep 600", oom_score_adj="0", cgroup_parent=f"/{name}-own"), "score=0.")
        container, = cluster.docker_containers()
        parent = cluster.docker("GET", f"/containers/{container['Id']}/json")[1]["HostConfig"]["CgroupParent"]
        check(parent == f"/{name}-own", "the cgroup parent stays", parent)


if __name__ == "__main__":
    cluster.main(the_kernel_spares_reservations_and_the_reason_names_the_host, shared_memory_counts,
                 a_task_below_its_limit_is_not_blamed, the_settings_of_a_task_stay)

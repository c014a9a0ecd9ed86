"""What operators do with agents: configure them as they did with Mesos, and retire them."""
import json
import pathlib
import signal
import socket
import time

import cluster
from cluster import Cluster, Process, check, free_ports, request, wait

RESOURCES = [{"name": "cpus", "type": "SCALAR", "scalar": {"value": 3}}, {"name": "mem", "type": "SCALAR", "scalar": {"value": 512}},
             {"name": "ports", "type": "RANGES", "ranges": {"range": [{"begin": 31000, "end": 31009}]}}]


def agent(c, name, port, *flags, master=None, hostname="127.0.0.1"):
    return Process(["agent", "--ip=127.0.0.1", f"--hostname={hostname}", f"--port={port}", f"--master={master or f'127.0.0.1:{c.port}'}",
                    f"--work_dir={c.dir}/{name}", "--containerizers=mesos", f"--cgroups_root={c.dir.name}", *flags], c.dir / f"{name}.log")


def agents(c):
    _, _, state = request(c.port, "GET", "/state")
    return {one["pid"].split(":")[-1]: one for one in state["slaves"] if one["active"]}


def an_agent_skips_a_dead_master_and_reads_resources_from_json():
    with Cluster(docker="", two_processes=True) as c:
        nobody, port = free_ports(2)
        path = c.dir / "resources.json"
        path.write_bytes(b"\xef\xbb\xbf" + json.dumps(RESOURCES, indent=1).replace("\n", "\r\n").encode())
        second = agent(c, "second", port, f"--resources={path}", master=f"127.0.0.1:{nobody},127.0.0.1:{c.port}").start()
        c.processes.append(second)
        there = wait(lambda: agents(c).get(str(port)), "the agent is registered")
        check(there["resources"]["cpus"] == 3 and there["resources"]["mem"] == 512, "the agent offers the CPUs and memory of the file", there["resources"])
        check(there["resources"]["ports"] == "[31000-31009]", "the agent offers the ports of the file", there["resources"])


def idle_processes_do_without_large_libraries():
    """libcurl and OpenSSL would take more than half of an idle agent's memory. The agent looks for a Docker engine, which is not there."""
    with Cluster(docker="", two_processes=True) as c:
        port = free_ports(1)[0]
        second = agent(c, "second", port, f"--docker_socket={c.dir}/none")
        second.args.remove("--containerizers=mesos")
        c.processes.append(second.start())
        wait(lambda: str(port) in agents(c), "the agent is registered")
        wait(lambda: "docker engine is not available" in (c.dir / "second.log").read_text(), "the agent has looked for the engine")
        for process in c.processes:
            maps = pathlib.Path(f"/proc/{process.popen.pid}/maps").read_text()
            loaded = {name for name in ("libcurl", "libssl", "libcrypto") if name in maps}
            check(not loaded, f"{process.args[0]} has not loaded libcurl or OpenSSL", loaded)


def tasks_with(marker):
    """The ids of the tasks that run a command with this marker. Counting processes would be wrong, because a shell that forks has two processes for a moment."""
    found = set()
    for pid in cluster.processes_with(marker):
        try:
            environment = cluster.words_of(pathlib.Path(f"/proc/{pid}"))[1].split(b"\0")
        except OSError:
            continue
        found.update(entry for entry in environment if entry.startswith(b"MESOS_TASK_ID="))
    return found


def the_tasks_of_a_retired_agent_are_replaced_on_another_agent():
    """The task needs a second to stop. Its replacement must not start before it has ended."""
    with Cluster(docker="", two_processes=True) as c:
        first, marker = c.processes[1], f"marker-{c.port}"
        c.accepted("POST", "/v2/apps", {"id": "one", "cpus": 0.1, "mem": 32, "backoffSeconds": 60, "upgradeStrategy": {"minimumHealthCapacity": 0},
                                        "cmd": f"trap 'sleep 1; exit 0' TERM; : {marker}; while :; do sleep 0.1; done"})
        old = c.wait_running("one", 1)[0]["id"]
        port = free_ports(1)[0]
        c.processes.append(agent(c, "second", port, "--resources=cpus:1;mem:512").start())
        wait(lambda: len(agents(c)) == 2, "two agents are registered")
        first.popen.send_signal(signal.SIGUSR1)
        most = 0

        def is_replaced():
            nonlocal most
            running = c.running("one")
            most = max(most, len(tasks_with(marker)))
            return running and running[0]["id"] != old
        wait(is_replaced, "the task runs on the other agent")
        check(most == 1, "the old and the new task never ran at the same time", most)
        check(first.popen.wait(60) == 0, "the retired agent exits with status 0")
        check(list(agents(c)) == [str(port)], "the master no longer lists the retired agent as active", agents(c))


def one_signal_does_not_cut_short_a_stop_that_the_agent_has_begun():
    """An answer that nobody reads makes the stop last."""
    with Cluster(docker="", two_processes=True) as c, socket.socket() as client:
        retired = c.processes[1]
        client.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 1024)
        client.connect(("127.0.0.1", c.agent_port))
        client.sendall(b"GET /flags HTTP/1.1\r\nHost: localhost\r\n\r\n" * 2000)
        client.recv(1)
        retired.popen.send_signal(signal.SIGUSR1)
        wait(lambda: " stopping reason=" in retired.log.read_text(), "the agent begins to stop")
        retired.stop()
        check(retired.log.read_text().endswith(" stopped\n"), "the agent finishes its stop", retired.log.read_text()[-1000:])


def tasks_may_run_as_the_agents_own_user():
    for flags, user in (["--switch_user"], "nobody"), (["--no-switch_user"], "root"):
        with Cluster(flags, docker="") as c:
            c.dir.chmod(0o755)  # so that the task's user can reach the sandbox
            c.accepted("POST", "/v2/apps", {"id": "who", "cpus": 0.1, "mem": 32, "user": "nobody", "cmd": "id -un > who; exec sleep 1000"})
            task = c.wait_running("who", 1)[0]["id"]
            wait(lambda: c.read_sandbox(task, "who").strip() == user, f"with {flags} the task runs as {user}")


def docker_stop_timeout_is_the_grace_period_of_docker_tasks():
    """The task ignores SIGTERM, and its app names no grace period. The default is 3 s."""
    marker = "ignores-sigterm-7"
    with Cluster(["--docker_stop_timeout=6secs"]) as c:
        c.accepted("POST", "/v2/apps", {"id": "slow", "cpus": 0.1, "mem": 32, "container": {"type": "DOCKER", "docker": {"image": "busybox"}},
                                        "cmd": f"trap '' TERM; echo {marker}; while :; do sleep 0.1; done"})
        task = c.wait_running("slow", 1, 60)[0]["id"]
        wait(lambda: marker in c.read_sandbox(task, "stdout"), "the task has its trap")
        begin = time.monotonic()
        c.accepted("DELETE", "/v2/apps/slow")
        wait(lambda: not cluster.processes_with(marker), "the task is killed")
        took = time.monotonic() - begin
        check(took > 5, "the task had 6 s to stop", took)


if __name__ == "__main__":
    cluster.main(an_agent_skips_a_dead_master_and_reads_resources_from_json, idle_processes_do_without_large_libraries, the_tasks_of_a_retired_agent_are_replaced_on_another_agent,
                 tasks_may_run_as_the_agents_own_user, one_signal_does_not_cut_short_a_stop_that_the_agent_has_begun,
                 *cluster.if_docker(docker_stop_timeout_is_the_grace_period_of_docker_tasks))

"""A failover in a secure cluster: a second master and an agent join with tokens, the leader dies, the container stays.

Run under with-zookeeper 3, and with-dockerd where containers are wanted."""
import json
import os
import pathlib
import shutil
import tempfile

import cluster
import secure
from cluster import check, free_ports, wait


def old_client(c, method, path, body=None):
    """Send a request as a client of 2014 does, with basic authentication and JSON. The request goes to the first master that answers."""
    text = json.dumps(body) if body else None
    for port in c.ports:
        try:
            status, answer = secure.ask(port, path, c.ca, c.user, method, text)
            return status, json.loads(answer)
        except OSError:
            continue
    raise cluster.Failed("no master answers")


def running(c):
    status, answer = old_client(c, "GET", "/v2/apps/ubuntu/tasks")
    return {t["id"]: t["startedAt"] for t in answer["tasks"] if t["state"] == "TASK_RUNNING"} if status == 200 else {}


def scale(c, count):
    def accepted():
        return old_client(c, "PUT", "/v2/apps/ubuntu", {"instances": count})[0] == 200
    wait(accepted, f"scaling to {count} is accepted")
    return wait(lambda: (lambda r: r if len(r) == count else None)(running(c)), f"{count} tasks run")


def main():
    root = pathlib.Path(tempfile.mkdtemp(prefix="muster-ha-secure-"))
    docker = cluster.DOCKER_SOCKET
    processes = []
    try:
        zk = f"zk://{os.environ['MUSTER_TEST_ZK']}/secure"
        hosts = [secure.Host(root, name) for name in ("m1", "m2", "worker")]
        ports = free_ports(5)
        hosts[0].configure("init")
        c = hosts[0]
        c.ca, c.ports = str(c.dir / "config/secure/ca.pem"), ports[2:4]
        admin = json.loads((c.dir / "config/client.json").read_text())
        c.user = (admin["user"], admin["password"])

        def master(i):
            return hosts[i].process("master", "--zk=" + zk.replace("zk://", "zk://masters:p@ss@"), "--quorum=1", "--registry=in_memory",
                                    f"--port={ports[i]}", f"--marathon_port={ports[2 + i]}")

        def join(role, i):
            token = hosts[0].configure(role, "token", hosts[i].name).split()[-1]
            hosts[i].configure(role, "join", f"https://127.0.0.1:{ports[0]}", token)

        processes.append(master(0))
        wait(lambda: secure.port_answers(ports[0], c.ca), "the first master answers")
        join("master", 1)
        check(hosts[1].key() == hosts[0].key(), "a master that joins gets the key of the secrets")
        processes.append(master(1))
        join("agent", 2)
        agent = [f"--port={ports[4]}", "--resources=cpus:4;mem:2048;disk:1000;ports:[31000-31100]", f"--cgroups_root={root.name}",
                 "--containerizers=" + ("docker,mesos" if docker else "mesos")] + ([f"--docker_socket={docker}"] if docker else [])
        check(f"master={zk}" in (hosts[2].dir / "config/agent.conf").read_text(), "the agent learns where the masters are, but not ZooKeeper's password")
        processes.append(hosts[2].process("agent", *agent))

        story = cluster.STORY if docker else {"id": "ubuntu", "cmd": "while :; do sleep 0.1; done", "cpus": 0.1, "mem": 16}
        wait(lambda: old_client(c, "POST", "/v2/apps", story)[0] in (201, 409), "the definition of 2014 is accepted")
        first = wait(lambda: running(c), "the app's container runs", 60)
        wait(lambda: secure.port_answers(ports[1], c.ca), "the second master answers")
        status, leader = old_client(c, "GET", "/v2/leader")
        check(status == 200 and leader["leader"].endswith(f":{ports[2]}"), "the first master leads", leader)
        # Only the first master has made the entry about its election.
        elected = f":{ports[0]} has begun to lead"
        member = json.loads((c.dir / "config/secure/member.json").read_text())["credentials"][0]
        wait(lambda: elected in secure.ask(ports[1], "/muster/history-rows", c.ca, (member["principal"], member["secret"]))[1], "the standby copies the history")
        processes[0].kill()
        wait(lambda: running(c) == first, "the new leader shows the same task")
        wait(lambda: elected in str(old_client(c, "GET", "/muster/timeline")), "the history outlives its leader")
        check(set(first) <= set(scale(c, 3)), "the first task keeps running beside the new tasks")
        check(set(scale(c, 1)) == set(first), "scaling down leaves the first task")
        processes[0] = master(0)
        wait(lambda: secure.port_answers(ports[0], c.ca), "the old leader is back, as a standby")
        check(running(c) == first, "the old leader passes requests on to the new leader")
        # Tasks outlive their agent, so end them here.
        wait(lambda: old_client(c, "DELETE", "/v2/apps/ubuntu")[0] == 200, "the app is deleted")
        wait(lambda: not old_client(c, "GET", "/v2/tasks")[1]["tasks"], "all tasks have ended")
    except BaseException:
        secure.print_logs(root)
        raise
    finally:
        for p in reversed(processes):
            p.stop()
        cluster.remove_cgroups(root.name)
        shutil.rmtree(root, ignore_errors=True)


if __name__ == "__main__":
    main()

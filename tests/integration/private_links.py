"""How tasks of one host get into the private network, and what stands in their way. Run under with-dockerd."""
import json
import socket
import subprocess

import cluster
from cluster import Cluster, check, docker, wait
from private_kit import PRIVATE, TCP, UDP, place_of_task

SLEEP = "exec sleep 100000"
# The command has no second attempt, so its first packets must arrive.
ASK = "busybox nslookup -type=a web.shop.muster 127.0.0.11 && busybox wget -qO- web:8080/ok && cat /etc/resolv.conf"


def app(name, is_docker, cmd=SLEEP, ports=(), **members):
    kind = {"type": "DOCKER", "docker": {"image": "busybox"}} if is_docker else {"type": "MESOS"}
    return {"id": f"/shop/{name}", "cmd": cmd, "cpus": 0.1, "mem": 32, "taskKillGracePeriodSeconds": 0, "backoffSeconds": 3600, **PRIVATE,
            "container": {**kind, "portMappings": list(ports)}, **members}


def run(*words):
    return subprocess.run(words, check=True, capture_output=True, text=True).stdout


def link_of(task):
    return "mu-" + socket.inet_aton(task["ipAddresses"][0]["ipAddress"]).hex()


def start(c, definition):
    c.accepted("POST", "/v2/apps", definition)
    return c.wait_running(definition["id"][1:], definition.get("instances", 1))


def remove(c, *names):
    for name in names:
        c.accepted("DELETE", f"/v2/apps/shop/{name}?force=true")
    for name in names:
        c.wait_gone(f"shop/{name}")


def wait_failure(c, definition, words):
    c.accepted("POST", "/v2/apps", definition)
    failure = wait(lambda: c.app(definition["id"][1:]).get("lastTaskFailure"), f"{definition['id']} fails")
    check(words in failure["message"], f"the failure says '{words}'", failure)
    remove(c, definition["id"].split("/")[-1])


def missing_plugins_make_the_launch_wait(c):
    for name in "web", "dropped":
        c.accepted("POST", "/v2/apps", app(name, False, f"echo hello >ok; busybox httpd -p 8080; {SLEEP}", [{"containerPort": 8080, "hostPort": 0}]))
    wait(lambda: str(c.get("/v2/queue?embed=waitingFor")).count("waiting for the CNI plugin 'ptp'") >= 2, "both launches name the plugin")
    c.accepted("DELETE", "/v2/apps/shop/dropped?force=true")
    wait(lambda: len(c.get("/v2/deployments")) == 1, "a task that waits can be killed")
    (c.dir / "cni").symlink_to("/usr/lib/cni")
    task, = c.wait_running("shop/web", 1)
    check(link_of(task) in run("ip", "link"), "the task's address is that of its link", task)
    wait(lambda: subprocess.run(["curl", "-sfm5", f"127.0.0.1:{task['ports'][0]}/ok"], capture_output=True).stdout == b"hello\n", "the host port answers")
    wait(lambda: [h["up_to_date"] for h in c.get("/muster/services")["hosts"]] == [True], "the host knows the service")


def first_packets_arrive(c):
    """The Docker containers also replace an outdated network of the engine, all at once."""
    options = {"com.docker.network.bridge.name": "muster-wait"}
    docker("POST", "/networks/create", {"Name": "muster-private", "IPAM": {"Config": [{"Subnet": "10.99.0.0/24"}]}, "Options": options})
    for name, is_docker, count in ("docker", True, 3), ("native", False, 1):
        for task in start(c, app(name, is_docker, f"{ASK}; echo end; {SLEEP}", instances=count)):
            output = wait(lambda: "end\n" in (text := c.read_sandbox(task["id"], "stdout")) and text, "the task has asked")
            check("hello" in output and "nameserver 198.18.0.1" in output and "search shop.muster muster" in output, "the first attempts succeed", output,
                  c.read_sandbox(task["id"], "stderr"))
    wait_failure(c, app("short", True, "exit 7"), "status 7")


def the_next_agent_connects_a_waiting_container(c):
    task = c.running("shop/docker")[0]
    link, place = link_of(task), place_of_task("docker", task["id"])
    c.processes[0].kill()
    run("ip", "link", "set", link, "down")
    run("ip", "link", "set", link, "name", "vethwaits", "master", "muster-wait", "up")
    c.processes[0].start()
    c.wait_ready()
    wait(lambda: link in run("ip", "route"), "the link is back")
    with place.socket(TCP) as s:
        s.settimeout(60)
        s.connect((c.running("shop/web")[0]["ipAddresses"][0]["ipAddress"], 8080))
    check(task["id"] in [t["id"] for t in c.wait_running("shop/docker", 3)], "the task runs on")


def early_and_late_sockets_get_names(c):
    """A socket from before the container was connected has a source of the loopback."""
    place = place_of_task("docker", c.running("shop/docker")[0]["id"])
    for source in "127.0.0.1", "0.0.0.0":
        run("ip", "neigh", "flush", "to", place.ip)  # the answer makes the host ask for the task
        with place.socket(UDP) as s:
            s.settimeout(60)
            s.bind((source, 0))
            s.connect(("127.0.0.11", 53))
            s.send(b"\0\1\1\0\0\1\0\0\0\0\0\0\3web\0\0\1\0\1")
            check(s.recv(512)[7] == 1 and s.getsockname()[0] == source.replace("0.0.0.0", place.ip), f"a socket of {source} gets an address")


def a_pruned_network_returns(c):
    remove(c, "docker", "native")
    wait(lambda: "muster-private" in (docker("POST", "/networks/prune")[1]["NetworksDeleted"] or []), "the network is unused")
    start(c, app("again", True))


def networks_of_the_host_win(c):
    docker("POST", "/networks/create", {"Name": "muster", "IPAM": {"Config": [{"Subnet": "10.98.0.0/24"}]}})
    (c.dir / "net.d").mkdir()
    (c.dir / "net.d/own.conf").write_text(json.dumps({"cniVersion": "0.4.0", "name": "muster", "type": "bridge", "bridge": "own", "isGateway": True,
                                                      "ipam": {"type": "static", "addresses": [{"address": "10.98.1.2/24"}]}}))
    for name, is_docker in ("own-docker", True), ("own-native", False):
        wait_failure(c, app(name + "-closed", is_docker, segments=["back"]), "cannot enforce")
        task, = start(c, app(name, is_docker))
        check(task["ipAddresses"][0]["ipAddress"].startswith("10.98."), "the task is in the host's own network", task)


def nothing_is_left(c):
    remove(c, "web", "again", "own-docker", "own-native")
    wait(lambda: {f.read_text() for f in (c.dir / "work/traffic/private/leases").iterdir()} == {""}, "all leases end")
    wait(lambda: not list((c.dir / "work/resolvers").iterdir()) and " mu-" not in run("ip", "link"), "no file and no link is left")


def tasks_join_and_leave():
    c = Cluster(["--services"])
    c.processes[0].args += [f"--network_cni_plugins_dir={c.dir}/cni", f"--network_cni_config_dir={c.dir}/net.d"]
    with c:
        for step in (missing_plugins_make_the_launch_wait, first_packets_arrive, the_next_agent_connects_a_waiting_container,
                     early_and_late_sockets_get_names, a_pruned_network_returns, networks_of_the_host_win, nothing_is_left):
            step(c)
            print(step.__name__, flush=True)


cluster.main(tasks_join_and_leave)

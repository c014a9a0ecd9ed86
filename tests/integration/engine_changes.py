"""The private network of a host whose engine changes under the running agent. Run under with-dockerd.

The rules of Docker 28 and 29 are those of filterDirectAccess() in moby's bridge driver. Podman is a relay that changes the engine's name."""
import contextlib
import os
import socket
import subprocess
import threading

import cluster
from cluster import Cluster, check, docker, wait
from private_kit import PRIVATE, RANGE, UDP, place_of_task

PASS = f"-d {RANGE} ! -i muster-wait -j ACCEPT"
MODE = "com.docker.network.bridge.gateway_mode_ipv4"
PROJECT = "services:\n  web: {image: busybox, command: sleep 600, restart: always, stop_grace_period: 0s}\n"


class Relay:
    """Like systemd's docker.socket, it refuses no connection."""

    def __init__(self, path):
        self.is_podman = self.is_off = False
        self.network_creates, self.may_create = 0, threading.Event()
        self.may_create.set()
        self.listener = socket.create_server(str(path), family=socket.AF_UNIX)
        threading.Thread(target=self.accept, daemon=True).start()

    def accept(self):
        while True:
            client, engine = self.listener.accept()[0], socket.socket(socket.AF_UNIX)
            if self.is_off:
                client.close()
                continue
            engine.connect(cluster.DOCKER_SOCKET)
            for ends in (client, engine), (engine, client):
                threading.Thread(target=self.pump, args=ends, daemon=True).start()

    def pump(self, source, sink):
        with contextlib.suppress(OSError):
            while (data := source.recv(65536)) and not self.is_off:
                if b"/networks/create " in data:
                    self.network_creates += 1
                    self.may_create.wait()
                sink.sendall(data.replace(b"Server: Docker/", b"Server: Libpod/").replace(b'"Name":"Engine"', b'"Name":"Podman"') if self.is_podman else data)
        with contextlib.suppress(OSError):
            sink.shutdown(socket.SHUT_WR)


def run(*words):
    return subprocess.run(words, check=True, capture_output=True, text=True).stdout


def raw(*words):
    return run("iptables", "-w", "-t", "raw", *words)


def muster(c, *args):
    done = subprocess.run([cluster.MUSTER, *args], env={**os.environ, "MUSTER_URL": f"http://127.0.0.1:{c.api}"}, stdin=subprocess.DEVNULL,
                          stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, timeout=120, check=False)
    return done.returncode, " ".join(done.stdout.split())


def submit(c, name, is_docker=True):
    kind = {"type": "DOCKER", "docker": {"image": "busybox"}} if is_docker else {"type": "MESOS"}
    c.accepted("POST", "/v2/apps", {"id": f"/shop/{name}", "cmd": "exec sleep 100000", "cpus": 0.1, "mem": 32, "taskKillGracePeriodSeconds": 0,
                                    **PRIVATE, "container": kind})


def start(c, name, is_docker=True):
    submit(c, name, is_docker)
    return place_of_task(name, c.wait_running(f"shop/{name}", 1)[0]["id"])


def remove(c, *names):
    for name in names:
        c.accepted("DELETE", f"/v2/apps/shop/{name}?force=true")
    for name in names:
        c.wait_gone(f"shop/{name}")


def reaches(source, target):
    with source.socket(UDP) as client, target.socket(UDP) as server:
        server.bind((target.ip, 0))
        server.settimeout(0.2)
        client.sendto(b"hello", server.getsockname())
        with contextlib.suppress(TimeoutError):
            return server.recv(16) == b"hello"
    return False


def waits_for(c, words):
    return words in str(c.get("/v2/queue?embed=waitingFor"))


def one_launch_creates_the_network_while_the_others_wait(c, relay):
    def leases():
        return sum(file.read_text() != "" for file in c.dir.glob("work/traffic/private/leases/*"))
    relay.may_create.clear()
    submit(c, "first")
    wait(lambda: relay.network_creates, "the first launch creates the network")
    for name in "second", "dropped":
        submit(c, name)
    wait(lambda: leases() == 3, "the other launches need the network too")
    c.accepted("DELETE", "/v2/apps/shop/dropped?force=true")
    wait(lambda: len(c.get("/v2/deployments")) == 2, "a waiting launch can be killed")
    relay.may_create.set()
    for name in "first", "second":
        c.wait_running(f"shop/{name}", 1)
    check(relay.network_creates == 1, "the engine got one call", relay.network_creates)
    remove(c, "first", "second")
    wait(lambda: docker("DELETE", "/networks/muster-private")[0] == 204, "the network is unused")


def a_network_of_an_older_engine_serves_until_it_is_unused(c):
    is_new = float(docker("GET", "/version")[1]["ApiVersion"]) >= 1.48
    options = {"name": "muster-wait", "inhibit_ipv4": "true", "enable_ip_masquerade": "false", "enable_icc": "false"}
    old = docker("POST", "/networks/create", {"Name": "muster-private", "IPAM": {"Config": [{"Subnet": RANGE, "Gateway": "10.56.0.1"}]},
                                              "Options": {f"com.docker.network.bridge.{key}": value for key, value in options.items()}})[1]["Id"]
    own_rule = ["PREROUTING", "-d", RANGE, "-p", "sctp", "-j", "DROP"]
    raw("-I", *own_rule)
    survivor = docker("POST", "/containers/create", {"Image": "busybox", "Cmd": ["sleep", "100000"], "HostConfig": {"NetworkMode": "muster-private"},
                                                     "NetworkingConfig": {"EndpointsConfig": {"muster-private": {"IPAMConfig": {"IPv4Address": "10.63.0.2"}}}}})[1]["Id"]
    check(docker("POST", f"/containers/{survivor}/start")[0] == 204, "a container holds the old network")
    web, peer = start(c, "web"), start(c, "peer", False)
    drop = ["PREROUTING", "-d", web.ip, "!", "-i", "muster-wait", "-j", "DROP"]
    if not is_new:
        raw("-A", *drop)
    wait(lambda: reaches(peer, web), "packets arrive")
    rules = raw("-S")
    check(0 < rules.find("sctp") < rules.find(PASS) < rules.find("muster-wait -j DROP"), "they pass the engine's rule, but not the operator's before it", rules)
    raw("-D", *own_rule)
    check(docker("GET", "/networks/muster-private")[1]["Id"] == old and "lastTaskFailure" not in c.app("shop/web"), "nothing was stopped or has failed")
    if not is_new:
        raw("-D", *drop)
    docker("DELETE", f"/containers/{survivor}?force=true")
    remove(c, "web")
    wait(lambda: PASS not in raw("-S"), "our rule goes with the engine's")
    web = start(c, "web")
    wait(lambda: reaches(peer, web), "the next container is reached")
    check((MODE in docker("GET", "/networks/muster-private")[1]["Options"]) == is_new and PASS not in raw("-S"), "the network suits the engine")


def a_host_that_cannot_pass_says_so_and_takes_no_tasks(c):
    run("nft", 'table ip docker-bridges { chain raw-PREROUTING { type filter hook prerouting priority raw; ip daddr 10.63.0.2 iifname != "muster-wait" drop; }; }')
    wait(lambda: "Docker drops" in str(c.get("/muster/network")["problems"]), "the host says so")
    status, text = muster(c, "network", "check")
    check(status == 7 and "muster node drain" in text, "the check fails, and names the remedy", status, text)
    submit(c, "late")
    wait(lambda: waits_for(c, "Docker drops"), "a task waits")
    check(len(c.running("shop/web")) == 1 and not c.running("shop/late"), "only the earlier task runs")
    run("nft", "delete table ip docker-bridges")
    c.wait_running("shop/late", 1)
    remove(c, "late", "web", "peer")


def a_silent_engine_is_a_problem_of_the_status(c, relay):
    def is_named():
        return "Docker engine does not respond" in muster(c, "status")[1]
    start(c, "web")
    relay.is_off = True
    wait(is_named, "the status names the engine", every=0.5)
    submit(c, "db")
    c.accepted("POST", "/v2/apps", {"id": "/shop/site", "cmd": "exec sleep 100000", "cpus": 0.1, "mem": 32, "taskKillGracePeriodSeconds": 0, "dependencies": ["/shop/db"],
                                    "portDefinitions": [{"name": "http"}], "expose": [{"host": "shop.example.org"}]})
    wait(lambda: any(text.startswith("/shop/db is waiting: ") and "(shop.example.org) depends" in text for text in c.get("/muster/status")["problems"]),
         "the status says why a site's database waits")
    relay.is_off = False
    wait(lambda: not is_named(), "the problem goes", every=0.5)
    c.wait_running("shop/db", 1)
    remove(c, "site", "db", "web")


def podman_gets_no_containers_of_the_network(c, relay):
    relay.is_podman = True
    wait(lambda: "Podman" in str(c.get("/muster/network")["hosts"][0]["engine_obstacle"]), "the agent notices the other engine")
    check("native only" in muster(c, "network")[1], "the host is not called ready")
    (c.dir / "blog").mkdir()
    (c.dir / "blog/compose.yaml").write_text(PROJECT)
    status, text = muster(c, "apply", "-f", c.dir / "blog/compose.yaml")
    check(status == 0 and "outside the private network" in text and "Podman" in text, "apply takes the bridge, and says why", status, text)
    submit(c, "late")
    wait(lambda: waits_for(c, "--network=bridge"), "a container of the network waits")
    start(c, "native", False)
    relay.is_podman = False
    c.wait_running("shop/late", 1)


def the_engine_changes():
    c = Cluster(["--services"])
    relay = Relay(c.dir / "held.sock")
    c.processes[0].args = [arg for arg in c.processes[0].args if not str(arg).startswith("--docker_socket")] + [f"--docker_socket={c.dir}/held.sock"]
    with c:
        one_launch_creates_the_network_while_the_others_wait(c, relay)
        a_network_of_an_older_engine_serves_until_it_is_unused(c)
        a_host_that_cannot_pass_says_so_and_takes_no_tasks(c)
        a_silent_engine_is_a_problem_of_the_status(c, relay)
        podman_gets_no_containers_of_the_network(c, relay)


cluster.main(the_engine_changes)

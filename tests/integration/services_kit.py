"""Three hosts with names and gateways, and real servers as their apps. Run under with-zookeeper.

The first host is the network of the test itself, which also has the masters, ZooKeeper and any Docker engine. The hosts' own name server is a thread of the test."""
import contextlib
import http.client
import json
import os
import socket
import subprocess
import threading

import cluster
import hosts
from cluster import check, wait
from ha_cluster import HaCluster

NAME_SERVER = "198.18.0.1"
OTHER_NAME, OTHER_ADDRESS = "printer.office.example", "10.77.0.200"
# nginx ends at once on SIGTERM, and cuts all requests.
NGINX = """cat > nginx.conf <<END
daemon off; master_process off; pid nginx.pid; events {}
http { access_log off; keepalive_requests 1000000; server { listen $PORT0; location / { return 200 "$MESOS_TASK_ID"; } } }
END
exec /usr/sbin/nginx -e stderr -p "$PWD" -c nginx.conf"""
SMALL = {"cpus": 0.1, "mem": 64, "backoffSeconds": 1}
PATIENT = {"intervalSeconds": 1, "timeoutSeconds": 60, "gracePeriodSeconds": 300, "maxConsecutiveFailures": 0}
WEB = {**SMALL, "id": "/shop/web", "cmd": NGINX, "instances": 3, "portDefinitions": [{"name": "http"}], "healthChecks": [{"protocol": "HTTP", "path": "/", **PATIENT}],
       "expose": [{"port": "http", "as": 80, "public": 8000, "host": "shop.example.org"}]}


def serve_other_names(server):
    """Know one name, and deny all others."""
    known = b"".join(bytes([len(part)]) + part.encode() for part in OTHER_NAME.split(".")) + b"\0"
    while True:
        query, client = server.recvfrom(512)
        end = query.index(0, 12) + 5
        is_known = query[12:end - 4].lower() == known
        answer = b"\xc0\x0c\0\1\0\1\0\0\0\5\0\4" + socket.inet_aton(OTHER_ADDRESS) if is_known and query[end - 3] == 1 else b""
        server.sendto(query[:2] + bytes([0x81, 0x80 if is_known else 0x83, 0, 1, 0, bool(answer), 0, 0, 0, 0]) + query[12:end] + answer, client)


class OwnHost:
    """The network of the test, in the form of a hosts.Host."""
    ip, prefix = hosts.BASE, []

    def heal(self):
        pass


def traffic_programs_below(folder):
    """The pids of HAProxy, the name server and the tunnel, which outlive their agent."""
    found = []
    for entry in cluster.paths("/proc", "[0-9]*"):
        with contextlib.suppress(OSError):
            if (entry / "comm").read_text().strip() in ("haproxy", "muster-names", "wireguard-go") and (entry / "cwd").readlink().is_relative_to(folder):
                found.append(int(entry.name))
    return found


class ThreeHosts(HaCluster):
    def __init__(self, flags=(), agent_flags=()):
        super().__init__(masters=0, agents=0, servers=f"{hosts.BASE}:2181", registry=("zk", 1))
        others = hosts.make(2)
        hosts.run("iptables", "-w", "-P", "FORWARD", "ACCEPT")  # Docker's policy would stop the bridge between the hosts
        self.upstream = socket.socket(type=socket.SOCK_DGRAM)
        self.upstream.bind((hosts.BASE, 53))
        threading.Thread(target=serve_other_names, args=(self.upstream,), daemon=True).start()
        (self.dir / "resolv.conf").write_text(f"nameserver {hosts.BASE}\nsearch office.example\n")
        hosts.run("mount", "--bind", str(self.dir / "resolv.conf"), "/etc/resolv.conf")
        self.hosts = [OwnHost()] * 2
        self.masters = [self._master(i, *cluster.free_ports(2), flags) for i in range(2)]
        for i, host in enumerate([OwnHost(), *others]):
            self.agents.append(self._agent(i, cluster.free_ports(1)[0], host, ["--services", "--gateway", f"--attributes=number:n{i}", *agent_flags]))
            self.docker = ""  # only the first host has the engine
        self.hosts = others

    def __exit__(self, *how):
        hosts.run("umount", "/etc/resolv.conf")
        for agent in self.agents:
            if agent.alive():
                agent.kill()
            cluster.kill(self.traffic_programs(agent))
        super().__exit__(*how)

    def traffic_programs(self, agent):
        return traffic_programs_below(self.dir / agent.name)

    def wait_hosts(self):
        """Wait until all hosts have applied the leader's table."""
        wait(lambda: [h["connected"] and h["up_to_date"] for h in self.get("/muster/services")["hosts"]] == [True] * 3, "all hosts have the table")

    def service(self, app_id):
        return self.get(f"/muster/services?app={app_id}")["services"][0]

    def urls(self):
        return ",".join(f"{m.ip}:{m.api}" for m in self.masters)

    def muster(self, *words, status=0, given=""):
        """Returns the output. If a failure is expected, that includes the errors."""
        env = {**os.environ, "MUSTER_URL": self.urls()}
        done = subprocess.run([cluster.MUSTER, *words], input=given, capture_output=True, text=True, timeout=180, env=env)
        check(done.returncode == status, f"muster {words} exits with {status}", done.returncode, done.stdout, done.stderr)
        return done.stdout + (done.stderr if status else "")

    def restart(self, app_id):
        self.accepted("POST", f"/v2/apps{app_id}/restart")
        self.wait_quiet()

    def drain(self, agent):
        self.muster("node", "drain", agent.ip)
        self.muster("node", "undrain", agent.ip)

    def fail_over(self):
        leader = self.wait_leader()
        leader.kill()
        self.wait_leader(not_=leader)
        leader.start()
        self.wait_ready()

    def metric(self, agent, name):
        return cluster.request(agent.port, "GET", "/metrics/snapshot", host=agent.ip)[2][name]


def on_host(agent, *words):
    return subprocess.run([*agent.prefix, *words], capture_output=True, text=True, timeout=90).stdout


def dig(agent, name, kind="A"):
    """The sorted answers of this host's name server."""
    return sorted(on_host(agent, "dig", "+short", "+time=30", f"@{NAME_SERVER}", name, kind).splitlines())


class Client(threading.Thread):
    """Sends requests until it is told to stop, and repeats none. They are POSTs, so HAProxy may not repeat them either."""

    def __init__(self, ip, port, keeps_alive):
        super().__init__(daemon=True)
        self.connection, self.keeps_alive = http.client.HTTPConnection(ip, port, timeout=60), keeps_alive
        self.over, self.count, self.failures, self.seen = threading.Event(), 0, [], set()

    def run(self):
        while not self.over.wait(0.02):
            try:
                self.connection.request("POST", "/", headers={"Host": "shop.example.org"})
                answer = self.connection.getresponse()
                body = answer.read().decode()
                check(body.startswith("shop_web.") and answer.status == 200, "an instance answers", answer.status)
                self.seen.add(body)
            except (OSError, http.client.HTTPException, cluster.Failed) as error:
                self.failures.append((self.connection.host, self.connection.port, repr(error)))
                self.connection.close()
            if not self.keeps_alive:
                self.connection.close()
            self.count += 1


@contextlib.contextmanager
def no_request_fails(c, crashes=0):
    """Each crash of an instance may cut the one request that a client has there."""
    inner = dig(c.agents[0], "web.shop.muster")[0]
    clients = [Client(inner, 80, True), Client(c.agents[1].ip, 8000, False), Client(c.agents[2].ip, 8000, True), Client(c.agents[2].ip, 80, False)]

    def flows():
        """Returns all answers so far."""
        before = [client.count for client in clients]
        wait(lambda: all(client.count > count + 5 for client, count in zip(clients, before)), "the clients get answers")
        check(all(len(client.failures) <= crashes for client in clients), "no request fails", *(f for client in clients for f in client.failures[:3]))
        return set().union(*(client.seen.copy() for client in clients))
    for client in clients:
        client.start()
    try:
        flows()
        yield flows
        flows()
    finally:
        for client in clients:
            client.over.set()
            client.join()


def write_bridge(directory):
    """Describe the bridge of native containers, and return the agents' flags for it."""
    ipam = {"type": "host-local", "dataDir": str(directory / "ipam"), "ranges": [[{"subnet": "10.88.0.0/16"}]], "routes": [{"dst": "0.0.0.0/0"}]}
    plugins = [{"type": "bridge", "bridge": "native0", "isGateway": True, "ipMasq": True, "ipam": ipam}, {"type": "portmap", "capabilities": {"portMappings": True}}]
    (directory / "bridge.conflist").write_text(json.dumps({"cniVersion": "0.4.0", "name": "mesos-bridge", "plugins": plugins}))
    return [f"--network_cni_config_dir={directory}", "--network_cni_plugins_dir=/usr/lib/cni"]

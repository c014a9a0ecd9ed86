"""Names, gateways and withdrawals on three hosts, with Redis, nginx, dig and a Docker engine. Run under with-dockerd and with-zookeeper 1."""
import contextlib
import os
import pathlib
import socket
import ssl
import subprocess
import tempfile

import cluster
from cluster import check, request, wait
from services_kit import NAME_SERVER, OTHER_ADDRESS, PATIENT, SMALL, WEB, ThreeHosts, dig, no_request_fails, on_host, write_bridge

DB = {**SMALL, "id": "/shop/db", "cmd": "exec redis-server --set-proc-title no --port $PORT0 --protected-mode no --save ''", "constraints": [["number", "IS", "n1"]],
      "portDefinitions": [{"name": "redis", "labels": {"VIP_0": "/store:7000", "VIP_1": "/cache.shop.muster:6379", "VIP_2": "/web.shop.muster:6379"}}],
      "healthChecks": [{"protocol": "TCP", **PATIENT}],
      "expose": [{"port": "redis", "as": 6379, "public": 16379}]}
# It has no `expose`, so its name leads to the container's port.
BLOG = {**SMALL, "id": "/blog", "cmd": "echo blog > /tmp/index.html; exec httpd -f -p 8080 -h /tmp", "networks": [{"mode": "container/bridge"}],
        "container": {"type": "DOCKER", "docker": {"image": "busybox"}, "portMappings": [{"containerPort": 8080, "hostPort": 0}]},
        "healthChecks": [{"protocol": "HTTP", "path": "/", **PATIENT}], "labels": {"HAPROXY_GROUP": "external", "HAPROXY_0_VHOST": "blog.example.org"}}
SICK = {**SMALL, "id": "/sick", "cmd": "sleep 1000", "portDefinitions": [{"name": "http"}], "healthChecks": [{"protocol": "TCP", **PATIENT}], "expose": [{"public": 8001}]}


class Redis:
    def __init__(self, ip):
        self.socket = socket.create_connection((ip, 16379), timeout=60)
        self.reader = self.socket.makefile()

    def ask(self, command):
        self.socket.sendall(command.encode() + b"\r\n")
        line = self.reader.readline().strip()
        return None if line == "$-1" else self.reader.readline().strip() if line.startswith("$") else line

    def close(self):
        self.reader.close()
        self.socket.close()


def tasks_of_every_kind_reach_the_database_by_name(c):
    def command(key, name):
        # `printer` needs the host's name server and search list.
        return f"""until printf 'set {key} %s\\r\\nquit\\r\\n' "$(busybox ping -c 1 -w 1 printer 2>&1 | grep -o '10.77.[0-9.]*' | head -1)" | busybox nc {name} | grep OK
            do sleep 0.2; done; exec sleep 1000"""
    bridge, docker = {"networks": [{"mode": "container/bridge"}]}, {"container": {"type": "DOCKER", "docker": {"image": "busybox"}}}
    far = {"constraints": [["number", "IS", "n2"]]}
    # The last dot switches the search list off.
    kinds = {"/shop/native": ("db 6379", far), "/shop/native-bridge": ("db. 6379", {**far, **bridge, "container": {"type": "MESOS"}}),
             "/shop/docker": ("db 6379", docker), "/shop/docker-bridge": ("db. 6379", {**docker, **bridge}),
             "/elsewhere": ("db.shop.muster 6379", {}), "/old": ("store.marathon.l4lb.thisdcos.directory 7000", {})}
    for app_id, (name, members) in kinds.items():
        c.accepted("POST", "/v2/apps", {**SMALL, "id": app_id, "cmd": command(app_id, name), **members})
    c.accepted("POST", "/v2/pods", {"id": "/shop/pod", **bridge, "containers": [
        {"name": "one", "resources": {"cpus": 0.1, "mem": 32}, "exec": {"command": {"shell": command("/shop/pod", "db. 6379")}}}]})
    # A run finds the names of its own group, and those of the app that it is like.
    runs = {"shop.run": {**bridge}, "migrate": {"like": "/shop/docker"}, "shop.boxed": {**bridge, "docker": {"image": "busybox"}}}
    for job, members in runs.items():
        run = {"cpus": 0.1, "mem": 32, "cmd": command(job, "db 6379").replace("exec sleep 1000", "true"), **members}
        c.accepted("POST", f"/muster/jobs/{job}/runs", {"job": {"id": job, "run": run}})
    with contextlib.closing(Redis(c.agents[2].ip)) as redis:
        for key in [*kinds, "/shop/pod", *runs]:
            seen = wait(lambda: redis.ask(f"get {key}"), f"{key} writes to the database")
            check(seen == OTHER_ADDRESS, f"{key} resolves other names as its host does", seen)
    for app_id in kinds:
        c.accepted("DELETE", f"/v2/apps{app_id}")
    c.accepted("DELETE", "/v2/pods/shop/pod", want=(202,))
    c.wait_quiet()


def names_list_only_healthy_instances(c):
    c.accepted("POST", "/v2/apps", SICK)
    c.wait_running("sick", 1)
    c.wait_hosts()
    web, db = c.tasks("shop/web"), c.tasks("shop/db")[0]
    for agent in c.agents:
        check(dig(agent, "tasks.db.shop.muster") == dig(agent, "db-shop.marathon.mesos") == [db["host"]], "the database's instance is listed")
        check(dig(agent, "leader.mesos") == [c.leader().ip], "the leader has its old name")
        for name in "_http._tcp.web.shop.muster", "_web-shop._tcp.marathon.mesos":
            ports = sorted(int(record.split()[2]) for record in dig(agent, name, "SRV"))
            check(ports == sorted(t["ports"][0] for t in web), f"{name} has the instances' ports", ports)
        check(dig(agent, "sick.muster") and not dig(agent, "sick.marathon.mesos"), "an unhealthy instance has no name")
        peers = [agent.ip] if agent.ip == c.tasks("sick")[0]["host"] else []
        wait(lambda: dig(agent, "tasks.sick.muster") == peers, "only the host of its group lists it")
    check(on_host(c.agents[2], "curl", "-s", f"http://{dig(c.agents[2], 'blog.muster')[0]}:8080/") == "blog\n", "a container's port is reached from another host")
    check(c.service("/sick")["up"] == 0, "an unhealthy instance gets no traffic")
    c.accepted("DELETE", "/v2/apps/sick?force=true")
    listed = c.muster("service", "list")
    check("cache.shop.muster:6379" in listed and "cache.shop.muster.marathon" not in listed, "an alias is listed as a task types it", listed)
    check("web.shop.muster.marathon.l4lb.thisdcos.directory:6379" in listed, "but not if an app has that name", listed)


def gateways_leave_the_ports_of_muster_alone(c):
    standby = next(master for master in c.masters if master is not c.leader())
    offered = c.tasks("shop/db")[0]["ports"][0]  # no other task can get it on that host
    wanted = {"/api": (standby.api, "a master", c.agents[:1]), "/zk": (2181, "ZooKeeper", c.agents[:1]), "/agent": (c.agents[1].port, "the agent", c.agents[1:2]),
              "/offered": (offered, "tasks", c.agents[1:2])}
    standby.kill()
    c.accepted("PUT", "/v2/groups/kept", {"apps": [{**SICK, "id": "/kept" + name, "instances": 0, "expose": [{"public": port}]} for name, (port, _, _) in wanted.items()]})
    for name, (port, keeper, agents) in wanted.items():
        def hosts():
            return {p.get("host") for p in c.service("/kept" + name)["problems"] if f"{port} is kept for {keeper}" in p["text"]}
        wait(lambda: hosts() >= {agent.ip for agent in agents}, f"the port of {keeper} is refused")
    wait(lambda: f":{standby.api} " in on_host(c.agents[1], "ss", "-ltn"), "a host without a master opens the port")
    check(f":{standby.api} " not in on_host(c.agents[0], "ss", "-ltn"), "the master can return")
    standby.start()
    c.accepted("DELETE", "/v2/groups/kept")
    c.wait_ready()


def gateways_route_by_port_and_host(c, certificates):
    def get(agent, port, host):
        return request(port, "GET", "/", headers={"Host": host}, host=agent.ip)
    tasks = {t["id"] for t in c.tasks("shop/web")}
    for agent in c.agents:
        check({get(agent, 8000, "any")[2] for _ in range(12)} == tasks, "the public port leads to all instances")
        check(get(agent, 80, "SHOP.example.org:80")[2] in tasks and get(agent, 80, "blog.example.org")[2] == "blog\n", "the host name chooses the app")
        check(get(agent, 80, "other.example.org")[0] == 404, "an unknown host name leads nowhere")
    status, _, refusal = c.ask("POST", "/v2/apps", {**WEB, "id": "/rival"})
    check(status == 422 and "/shop/web" in str(refusal) and "/rival" in str(refusal), "a second claim is refused with both names", status, refusal)

    made = c.dir / "shop.pem"
    subprocess.run(["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-subj", "/CN=shop.example.org",
                    "-addext", "subjectAltName=DNS:shop.example.org", "-keyout", made, "-out", made], check=True, capture_output=True)
    trust = ssl.create_default_context(cafile=made)
    os.rename(made, certificates / "shop.pem")

    def secure_answer():
        with contextlib.suppress(OSError), trust.wrap_socket(socket.create_connection((c.agents[1].ip, 443), 60), server_hostname="shop.example.org") as s:
            s.sendall(b"GET / HTTP/1.1\r\nHost: shop.example.org\r\nConnection: close\r\n\r\n")
            return s.makefile().read()
    check("shop_web." in wait(secure_answer, "the gateway uses a new certificate"), "HTTPS reaches an instance")


def a_stop_waits_for_open_connections(c):
    address, old = dig(c.agents[0], "db.shop.muster"), c.tasks("shop/db")[0]["id"]
    with contextlib.closing(Redis(c.agents[2].ip)) as redis:
        check(redis.ask("set which old") == "+OK", "the database answers")
        c.accepted("PUT", "/v2/apps/shop/db", {"constraints": [["number", "IS", "n0"]]})
        wait(lambda: f"1 connection on {c.agents[2].ip} to close" in str(c.get("/v2/deployments?embed=waitingFor")), "the deployment says what it waits for")
        check(redis.ask("get which") == "old" and old in [t["id"] for t in c.running("shop/db")], "the old instance keeps its connection")
        with contextlib.closing(Redis(c.agents[2].ip)) as second:
            check(second.ask("get which") is None, "a new connection reaches the new instance")
    c.wait_quiet()
    check(dig(c.agents[0], "db.shop.muster") == address and dig(c.agents[1], "tasks.db.shop.muster") == [c.agents[0].ip], "the address stays when the instance moves")


def planned_stops_drop_no_request(c):
    reloads = [c.metric(agent, "traffic/haproxy/reloads_total") for agent in c.agents]
    with no_request_fails(c):
        c.restart("/shop/web")
        c.accepted("PUT", "/v2/apps/shop/web", {"instances": 2})
        c.accepted("PUT", "/v2/apps/shop/web", {"instances": 3, "env": {"VERSION": "2"}})
        c.wait_quiet()
        killed = c.tasks("shop/web")[0]["id"]
        c.accepted("DELETE", f"/v2/apps/shop/web/tasks/{killed}")
        wait(lambda: killed not in [t["id"] for t in c.tasks("shop/web")] and c.service("/shop/web")["up"] == 3, "the killed instance is replaced")
        busy = {t["host"] for t in c.tasks("shop/web")}
        c.drain(next(agent for agent in c.agents[1:] if agent.ip in busy))
        wait(lambda: c.service("/shop/web")["up"] == len(c.tasks("shop/web")) == 3, "the drained instances are replaced")
        before = {t["id"] for t in c.tasks("shop/web")}
        said = c.muster("rebalance")
        check({t["id"] for t in c.tasks("shop/web")} - before, "an instance moves to the emptied host", said)
        c.accepted("POST", "/v2/apps/shop/web/restart")
        c.fail_over()
        c.wait_quiet()
    check([c.metric(agent, "traffic/haproxy/reloads_total") for agent in c.agents] == reloads, "instances change without a reload")


def traffic_outlives_masters_and_agents(c):
    c.wait_hosts()
    names = [dig(agent, "web.shop.muster") for agent in c.agents]
    with no_request_fails(c) as flows:
        for master in c.masters:
            master.kill()
        c.zk.kill(1)
        flows()
        for end in "kill", "stop":
            for agent in c.agents:
                getattr(agent, end)()
            flows()
            check([dig(agent, "web.shop.muster") for agent in c.agents] == names, "names are answered without agents")
            for agent in c.agents:
                agent.start()
            wait(lambda: all(c.state(agent) for agent in c.agents), "the agents run again")
            flows()

    # No master takes a crashed instance out of the table now.
    crashed = request(8000, "GET", "/", host=c.agents[1].ip)[2]
    cluster.kill(wait(lambda: cluster.processes_with(f"MESOS_TASK_ID={crashed}"), "the instance has processes"))
    wait(lambda: not cluster.processes_with(f"MESOS_TASK_ID={crashed}"), "the instance has crashed")
    with no_request_fails(c):
        pass

    # As after a reboot, the host has only its disk.
    agent = c.agents[2]
    agent.kill()
    programs = c.traffic_programs(agent)
    check(len(programs) >= 2, "HAProxy and the name server run", programs)
    cluster.kill(programs)
    on_host(agent, "nft", "flush", "ruleset")
    agent.start()

    def is_answered():
        answer = on_host(agent, "dig", "+time=1", "+tries=1", f"@{NAME_SERVER}", "web.shop.muster")
        check("NXDOMAIN" not in answer, "a name is never denied", answer)
        return names[2][0] in answer
    wait(is_answered, "the host has its names again")
    wait(lambda: "shop_web." in on_host(agent, "curl", "-s", f"http://{names[2][0]}/"), "the host forwards again")


def three_hosts():
    with tempfile.TemporaryDirectory() as name:
        directory = pathlib.Path(name)
        (directory / "certificates").mkdir()
        agent_flags = [*write_bridge(directory), "--gateway_groups=external", f"--gateway_certificates={directory}/certificates"]
        with ThreeHosts(["--drain_connections_timeout=5mins"], agent_flags) as c:
            for definition in DB, BLOG, {**WEB, "constraints": [["hostname", "GROUP_BY"]]}:
                c.accepted("POST", "/v2/apps", definition)
            c.wait_quiet()
            c.wait_hosts()
            gateways_leave_the_ports_of_muster_alone(c)
            tasks_of_every_kind_reach_the_database_by_name(c)
            names_list_only_healthy_instances(c)
            gateways_route_by_port_and_host(c, directory / "certificates")
            a_stop_waits_for_open_connections(c)
            planned_stops_drop_no_request(c)
            traffic_outlives_masters_and_agents(c)


if __name__ == "__main__":
    cluster.main(three_hosts)

"""The private network on three hosts: who reaches whom, what the link shows, a real etcd, and outages. Run under with-dockerd and with-zookeeper 1."""
import base64
import contextlib
import os
import pathlib
import re
import shutil
import socket
import subprocess
import tempfile

import cluster
import hosts
from cluster import check, request, wait
from private_kit import (KNOWN, KNOWN_PORTS, OTHER_PORTS, PRIVATE, RANGE, SERVICE, TCP, TUNNEL_PORT, UDP, Place, PrivateHosts, Try, app, capture, check_tries,
                         place_of_host, place_of_task)
from services_kit import NAME_SERVER, OTHER_ADDRESS, OTHER_NAME, dig, write_bridge

BRIDGE = {"networks": [{"mode": "container/bridge"}]}
BACK = {"name": "back", "internal": True}
APPS = [app("/shop/db", 1, aliases=["db.internal", OTHER_NAME], expose=[{"port": "stream", "public": 8000}]), app("/shop/api", 0, True), app("/shop/eu/cache", 0),
        app("/shop/docker-bridge", 0, True, **BRIDGE),
        app("/shop/bridge", 2, **BRIDGE, container={"type": "MESOS", "portMappings": [{**port, "hostPort": 0} for port in KNOWN]}),
        app("/vault/db", 0, True, reachableFrom=["/office"]), app("/vault/peer", 1, **SERVICE), app("/office/app", 2),
        app("/lab/docker", 0, True), app("/lab/native", 1),
        app("/seg/front", 2, segments=["front"]), app("/seg/middle", 1, segments=["front", BACK]), app("/seg/back", 1, segments=[BACK]),
        app("/open", 2, container={"type": "MESOS", "portMappings": [{"containerPort": 7000, "hostPort": 0}]})]
POD = {"id": "/shop/pod", **PRIVATE, "scheduling": {"placement": {"constraints": [{"fieldName": "number", "operator": "IS", "value": "n2"}]}},
       "containers": [{"name": name, "resources": {"cpus": 0.1, "mem": 32}, "exec": {"command": {"shell": "exec sleep 100000"}}, "endpoints": endpoints}
                      for name, endpoints in (("one", [{"name": "stream", "containerPort": 7000}]),
                                              ("two", [{"name": "datagrams", "containerPort": 7001, "protocol": ["udp"]}]))]}
# a: all ports. k: the known ports. -: none.
TARGETS = "               /shop/db /shop/api /shop/pod /shop/eu/cache /vault/db /vault/peer /seg/front /seg/back".split()
REACH = """
    /shop/db              a        a         a         k              -         -           k          k
    /shop/api             a        a         a         k              -         -           k          k
    /shop/pod             a        a         a         k              -         -           k          k
    /shop/eu/cache        a        a         a         a              -         -           k          k
    /shop/docker-bridge   k        k         k         k              -         -           k          k
    /shop/bridge          k        k         k         k              -         -           k          k
    /vault/db             k        k         k         k              a         a           k          k
    /vault/peer           k        k         k         k              a         a           k          k
    /office/app           k        k         k         k              a         -           k          k
    /lab/docker           k        k         k         k              -         -           k          k
    /lab/native           k        k         k         k              -         -           k          k
    /seg/front            k        k         k         k              -         -           a          -
    /seg/middle           k        k         k         k              -         -           a          a
    /seg/back             -        -         -         -              -         -           -          a
    host                  a        a         a         a              a         a           a          a
    stranger              -        -         -         -              -         -           -          -"""
HOW_TO = pathlib.Path(__file__).parents[2] / "docs/mesos/app-volumes.md"


def full_name(app_id):
    return ".".join(reversed(app_id.split("/"))) + "muster"


def private_address(c, agent):
    return next(host["address"] for host in c.get("/muster/network")["hosts"] if host["hostname"] == agent.ip)


def start_apps(c):
    c.accepted("PUT", "/v2/apps", APPS)
    c.accepted("POST", "/v2/pods", POD)
    c.wait_quiet(180)
    c.wait_hosts()
    places = {one["id"]: c.place(one["id"]) for one in APPS}
    places["/shop/pod"] = place_of_task("/shop/pod", c.get("/v2/pods/shop/pod::status")["instances"][0]["containers"][0]["containerId"])
    for name in *TARGETS, "/shop/bridge", "/open":
        c.servers.add(places[name])
    for agent in c.agents:
        for ip in agent.ip, private_address(c, agent):
            c.servers.add(place_of_host(agent.host), OTHER_PORTS, ip)
    c.servers.add(c.stranger)
    for network in RANGE, "198.18.0.0/15":
        c.outsider.run("ip", "route", "add", network, "via", c.agents[1].ip)
    for name in TARGETS:
        c.outsider.run("ip", "route", "add", places[name].ip, "via", c.agents[2 if name == "/shop/pod" else number_of_host(name)].ip)
    return {**places, "host": place_of_host(c.agents[2].host), "stranger": c.stranger}


def number_of_host(app_id):
    return int(next(one for one in APPS if one["id"] == app_id)["constraints"][0][2][1:])


def table_of_reach(places, sources=None):
    """Each source tries each port of each target, at the address of its name and at that of the task."""
    tries = []
    for source, *row in map(str.split, REACH.strip().splitlines()):
        for target, access in zip(TARGETS, row) if sources is None or source in sources else ():
            asker = places["/shop/db" if source == "stranger" else source]
            named = asker.resolve(full_name(target), NAME_SERVER)
            check(named or access == "-", f"{source} finds {full_name(target)}")
            tries += [Try(places[source], target, ip, *port, access == "a" or (access == "k" and port in KNOWN_PORTS))
                      for ip in (named, places[target].ip) if ip for port in KNOWN_PORTS | OTHER_PORTS]
    return tries


def each_reaches_what_the_rules_say_and_the_link_shows_nothing(c, places):
    with capture(c.hosts[0]) as frames:
        tries = table_of_reach(places, [name for name in places if name != "stranger"])
        gateway = Try(places["host"], "/shop/db", c.agents[2].ip, TCP, 8000, True)
        full = Try(places["/shop/api"], "/shop/db", places["/shop/db"].ip, UDP, 7101, True, size=4000)
        plain = Try(c.stranger, f"host {c.agents[1].ip}", c.agents[1].ip, UDP, 7101, True)
        check_tries(c.servers, [*tries, gateway, full, plain])
    readable = [frame for frame in frames if b"a secret of the tasks" in frame]
    check(readable and all(plain.text in frame for frame in readable), "the link shows the stranger's text, and no other", readable[:3])
    at_hosts = [Try(c.stranger, "a host's private address", private_address(c, c.agents[1]), *port, False) for port in OTHER_PORTS]
    check_tries(c.servers, table_of_reach(places, ["stranger"]) + at_hosts)
    check(all(not task["ports"] for one in APPS[:3] for task in c.tasks(one["id"][1:])), "a task has no host port unless it asks")
    check_tries(c.servers, [Try(c.stranger, "/open", c.agents[2].ip, TCP, c.tasks("open")[0]["ports"][0], True), Try(c.stranger, "/shop/db", c.agents[0].ip, TCP, 8000, True)])


def only_internal_tasks_have_no_way_out(c, places):
    own, far = c.agents[1].ip, private_address(c, c.agents[2])
    tries = []
    for name, may_leave in ("/seg/middle", True), ("/lab/docker", True), ("/seg/back", False):
        for port in OTHER_PORTS:
            tries += [Try(places[name], "a stranger", c.stranger.ip, *port, may_leave), Try(places[name], f"host {own}", own, *port, may_leave),
                      Try(places[name], "a host's private address", far, *port, False)]
        check(places[name].resolve(OTHER_NAME) == (OTHER_ADDRESS if may_leave else None), f"{name} finds outside names only with a way out")
    check_tries(c.servers, tries)


def a_forged_address_opens_nothing(c, places):
    host_addresses = [private_address(c, agent) for agent in c.agents]
    tries = []
    for target in "/vault/db", "/vault/peer":
        for source in "/lab/docker", "/lab/native", "/shop/docker-bridge", "/shop/bridge", "stranger":
            for forged in places["/vault/db"].ip, places["/vault/peer"].ip, *host_addresses, *(agent.ip for agent in c.agents), NAME_SERVER:
                tries.append(Try(places[source], target, places[target].ip, UDP, 7101, False, forged))
    honest = Try(places["/vault/peer"], "/vault/db", places["/vault/db"].ip, UDP, 7101, True, places["/vault/peer"].ip)
    check_tries(c.servers, [*tries, honest])


def names_behave_as_under_docker(c, places):
    for source in "/shop/api", "/shop/eu/cache", "/shop/pod", "/shop/bridge", "/shop/docker-bridge":
        place, server = places[source], NAME_SERVER if "bridge" in source else "127.0.0.11"
        found = {place.resolve(name, server) for name in ("db.shop.muster", "db", "db.internal", OTHER_NAME)}
        check(len(found) == 1 and None not in found, f"{source} finds its database by each name", found)
    check(places["/vault/peer"].resolve("db") == places["/vault/peer"].resolve("db.vault.muster"), "a bare name means the asker's group")
    check(places["/lab/docker"].resolve("db") is None and places["/lab/docker"].resolve("db.internal") is None, "other groups have neither name")
    check_tries(c.servers, [Try(places[source], "/shop/bridge", places[source].resolve("bridge.shop.muster", NAME_SERVER), UDP, 7001, True)
                            for source in ("/shop/db", "/shop/docker-bridge", "host")])
    runs = {"vault.native": PRIVATE, "vault.docker": {**PRIVATE, "docker": {"image": "busybox"}}, "elsewhere": {"like": "/vault/db"}}
    for job, members in runs.items():
        c.accepted("POST", f"/muster/jobs/{job}/runs", {"job": {"id": job, "run": {"cpus": 0.1, "mem": 32, "cmd": f"printf {job} | busybox nc -w 50 peer 7100", **members}}})
    wait(lambda: all(c.servers.arrivals.get(job.encode()) == "/vault/peer" for job in runs), "the first connection of each run reaches its group")


def a_change_of_the_rules_restarts_nothing(c, places):
    before = c.tasks("vault/db")[0]["id"]
    check("reachableFrom" in c.muster("network", "why", "/lab/native", "/vault/db:7000", status=7), "why names the rule")
    c.accepted("PUT", "/v2/apps/vault/db", {"reachableFrom": ["/lab/native"]})
    c.wait_quiet()
    c.wait_hosts()
    c.muster("network", "why", "/lab/native", "/vault/db:7100")
    check_tries(c.servers, [Try(places[source], "/vault/db", places["/vault/db"].ip, TCP, 7100, source == "/lab/native") for source in ("/lab/native", "/lab/docker", "/office/app")])
    c.accepted("PUT", "/v2/apps/vault/db", {"reachableFrom": ["/office"]})
    c.wait_quiet()
    check(c.tasks("vault/db")[0]["id"] == before, "the task is the same")


def etcd_forms_from_one_definition_and_keeps_its_data(c, places):
    def ask(ip, port, verb, **body):
        with contextlib.suppress(OSError):
            status, _, value = request(port, "POST", f"/v3/kv/{verb}", body, host=ip, timeout=10)
            return value if status == 200 else None

    def members():
        return [place_of_host(c.agents[0].host).resolve(f"{n}.etcd.kv.muster", NAME_SERVER) for n in range(3)]
    secret = b"the words that etcd keeps"
    key, value = base64.b64encode(b"key").decode(), base64.b64encode(secret).decode()
    with capture(c.hosts[0]) as first, capture(c.hosts[1]) as second:
        (c.dir / "etcd.yaml").write_text(next(text for text in re.findall(r"```yaml\n(.*?)```", HOW_TO.read_text(), re.S) if "etcd" in text))
        c.muster("apply", "-f", str(c.dir / "etcd.yaml"))
        c.accepted("PUT", "/v2/apps/kv/etcd", {"expose": [{"port": "client", "public": 12379}]})
        c.wait_quiet(180)
        wait(lambda: ask("127.0.0.1", 12379, "put", key=key, value=value), "etcd takes a write through the gateway")
        before = members()
        check(len(set(before) - {None}) == 3, "each member has a name", before)
        old = next(task for task in c.tasks("kv/etcd") if task["ipAddresses"][0]["ipAddress"] == before[1])
        c.accepted("DELETE", f"/v2/apps/kv/etcd/tasks/{old['id']}")
        wait(lambda: members()[1] not in (None, before[1]), "the name leads to the replacement")
        check(members()[::2] == before[::2], "the other members keep their addresses")
        found = wait(lambda: ask(members()[1], 2379, "range", key=key), "the replacement is a member")
        check(found["kvs"][0]["value"] == value, "it has the data", found)
    for text in secret, value.encode(), b"/raft/stream":
        check(not any(text in frame for frame in first + second), "the link shows none of etcd's text", text)
    check(sum(frame[23] == socket.IPPROTO_UDP and frame[36:38] == TUNNEL_PORT.to_bytes(2) for frame in first) > 20, "the capture has the tunnel's packets")
    c.accepted("DELETE", "/v2/apps/kv/etcd?force=true")


def a_closed_port_is_named(c, places):
    c.muster("network", "check")
    c.hosts[0].run("iptables", "-w", "-I", "INPUT", "-s", c.hosts[1].ip, "-p", "udp", "--dport", str(TUNNEL_PORT), "-j", "DROP")
    said = c.muster("network", "check", status=7)
    check(all(str(word) in said for word in (c.hosts[0].ip, c.hosts[1].ip, TUNNEL_PORT)), "the check names both hosts and the port", said)
    wait(lambda: str(TUNNEL_PORT) in str(c.get("/muster/status")["problems"]), "the status names the port")
    c.hosts[0].run("iptables", "-w", "-D", "INPUT", "1")
    wait(lambda: str(TUNNEL_PORT) not in str(c.get("/muster/status")["problems"]), "the problem ends by itself")


def echoes(connection):
    connection.sendall(b"still there")
    return connection.recv(100) == b"still there"


def no_idle_connection_is_forgotten_in_silence(c, places):
    source = places["/shop/pod"]
    with contextlib.ExitStack() as stack:
        connections = [stack.enter_context(source.socket(TCP)) for _ in range(3)]
        for connection, address in zip(connections, ((places["/shop/db"].ip, 7100), (source.resolve("db"), 7100), (source.resolve("db"), 7000))):
            connection.settimeout(60)
            connection.connect(address)
            check(echoes(connection), "the connection works")
        for host in c.hosts:
            host.run("conntrack", "-F")
        for connection in connections:
            with contextlib.suppress(ConnectionError):  # only a time-out fails the test
                echoes(connection)


def it_outlives_masters_and_agents(c, places):
    some = ["/shop/api", "/lab/native", "/office/app", "stranger"]
    with places["/shop/pod"].socket(TCP) as connection:
        connection.settimeout(60)
        connection.connect((places["/shop/db"].ip, 7100))
        c.fail_over()
        for node in c.nodes:
            node.kill()
        tries = table_of_reach(places, some)
        check_tries(c.servers, tries)
        check(echoes(connection), "an open connection has noticed nothing")

        # Without an agent, nobody puts the rules back.
        c.hosts[0].run("nft", "flush", "ruleset")
        check_tries(c.servers, [Try(one.source, one.to, one.address[0], one.kind, one.address[1], False) for one in tries if not one.is_allowed])
        for agent in c.agents:
            agent.start()
        check_tries(c.servers, [Try(one.source, one.to, one.address[0], one.kind, one.address[1], one.is_allowed) for one in tries])

    with capture(c.hosts[0]) as frames:
        tunnels = [pid for pid in c.traffic_programs(c.agents[1]) if pathlib.Path(f"/proc/{pid}/comm").read_text().startswith("wireguard")]
        cluster.kill(tunnels)
        subprocess.run([*c.hosts[0].prefix, "sh", "-c", "for link in $(ip -br link show type wireguard | cut -d' ' -f1); do ip link del $link; done"], check=True)
        check_tries(c.servers, [Try(places["/shop/db"], "/shop/api", places["/shop/api"].ip, UDP, 7101, True)])
    check(not any(b"a secret of the tasks" in frame for frame in frames), "nothing leaves in plain text while the tunnel is gone")


def a_slow_first_script_opens_nothing(c, agent, places):
    """Docker starts its own containers at boot, and the proxy's connections count as the host's."""
    slow = c.dir / "slow/nft"
    slow.parent.mkdir()
    slow.write_text(f"""#!/bin/bash
        script=$(cat)
        while [[ $script == *muster-private* && ! -e {slow}.go ]]; do sleep 0.1; done
        exec {shutil.which("nft")} "$@" <<<"$script"\n""")
    slow.chmod(0o755)
    agent.host.run("sh", "-ec", """ip netns add early; ip link add early0 up type bridge; ip addr add 172.31.0.1/24 dev early0
        ip link add early1 master early0 up type veth peer name eth0 netns early
        ip -n early addr add 172.31.0.2/24 dev eth0; ip -n early link set eth0 up; ip -n early route add default via 172.31.0.1""")
    early = Place("an early container", "/run/netns/early", "172.31.0.2")
    agent.prefix = [*agent.host.prefix, "env", f"PATH={slow.parent}:{os.environ['PATH']}"]
    agent.start()
    agent.prefix = agent.host.prefix
    check_tries(c.servers, [Try(place_of_host(agent.host), "/vault/peer", places["/vault/peer"].ip, TCP, 7000, True)])
    closed = [(name, wait(lambda: dig(agent, full_name(name)), "the stored names are served")[0]) for name in ("/vault/db", "/vault/peer")]
    check_tries(c.servers, [Try(early, name, ip, TCP, 7000, False) for name, ip in closed])
    slow.with_suffix(".go").touch()
    check_tries(c.servers, [Try(early, "/shop/db", dig(agent, full_name("/shop/db"))[0], TCP, 7000, True)])
    hosts.run("ip", "netns", "delete", "early")


def a_host_reboots_while_no_master_runs(c, places):
    agent = c.agents[2]
    agent.kill()
    cluster.kill(c.traffic_programs(agent) + cluster.processes_with(f"{c.dir}/{agent.name}/"))
    agent.host.close()
    agent.host.__init__(agent.host.number)
    a_slow_first_script_opens_nothing(c, agent, places)
    check_tries(c.servers, [Try(c.stranger, "/shop/db", agent.ip, TCP, 8000, True)])
    for master in c.masters:
        master.start()
    c.wait_ready()
    wait(lambda: (tasks := c.running("office/app")) and os.path.exists(places["/shop/db"].path) and not os.path.exists(places["/office/app"].path)
         and tasks[0]["ipAddresses"][0]["ipAddress"] != places["/office/app"].ip, "the host's tasks start again, at other addresses", 120)
    check_tries(c.servers, table_of_reach({**places, "/office/app": c.place("/office/app")}, ["/office/app"])[:16])


STEPS = (each_reaches_what_the_rules_say_and_the_link_shows_nothing, only_internal_tasks_have_no_way_out, a_forged_address_opens_nothing, names_behave_as_under_docker,
         a_change_of_the_rules_restarts_nothing, etcd_forms_from_one_definition_and_keeps_its_data, a_closed_port_is_named, no_idle_connection_is_forgotten_in_silence,
         it_outlives_masters_and_agents, a_host_reboots_while_no_master_runs)


def three_hosts():
    with tempfile.TemporaryDirectory() as name, PrivateHosts(agent_flags=write_bridge(pathlib.Path(name))) as c:
        for host in c.hosts:  # without it, plain text would have no way to leave
            host.run("ip", "route", "add", "default", "via", hosts.BASE)
        places = start_apps(c)
        for step in STEPS:
            step(c, places)
            print("done", step.__name__, flush=True)


if __name__ == "__main__":
    cluster.main(three_hosts)

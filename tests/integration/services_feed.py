"""The leader's table of services as a host sees it, with a real master and agent. The host is a thread of the test, so the test decides when connections end."""
import contextlib
import json
import socket
import threading

from cluster import Cluster, check, connect, main, request, wait


class Host:
    """Follows the feed, and confirms every change. It reports `connections` for each instance that leaves."""

    def __init__(self, port, **hello):
        self.table, self.lines, self.connections = {}, [], 0
        self.lock = threading.Lock()
        self.socket = connect(port)
        self.socket.sendall(b"GET /muster/services/feed HTTP/1.1\r\nHost: x\r\nConnection: Upgrade\r\nUpgrade: muster-services\r\n\r\n")
        self.reader = self.socket.makefile("rb")
        self.status = int(self.reader.readline().split()[1])
        while self.reader.readline().strip():
            pass
        if self.status == 101:
            self.say(type="hello", **(hello or {"id": "gate", "gateway": True, "passwords": True, "http_port": 80}))
            threading.Thread(target=self.follow, daemon=True).start()

    def say(self, **line):
        with self.lock:
            self.socket.sendall(json.dumps(line).encode() + b"\n")

    def follow(self):
        with contextlib.suppress(OSError, ValueError):
            for text in self.reader:
                line = json.loads(text)
                if line["type"] in ("service", "instance", "node"):
                    self.table[line["id"]] = line
                elif line["type"].endswith("gone"):
                    self.table.pop(line["id"], None)
                if line.get("state") == "leaving":
                    self.say(type="connections", id=line["id"], open=self.connections)
                self.lines.append(line)
                if line["type"] in ("ping", "end"):
                    self.say(**({"type": "applied", "n": line["n"]} if "n" in line else {"type": "ping"}))

    def instances(self, state):
        return [line for line in list(self.table.values()) if line.get("state") == state]

    def doors(self, service):
        return sorted((door["kind"], door.get("port")) for port in self.table.get(service, {}).get("ports", []) for door in port["doors"])


def join(c, **hello):
    def attempt():
        with contextlib.suppress(OSError, IndexError):
            host = Host(c.port, **hello)
            return host if host.status == 101 else None
    host = wait(attempt, "the leader takes the host")
    wait(lambda: any(line["type"] == "end" for line in host.lines), "the host has a snapshot")
    return host


def web(**more):
    return {"id": "/web", "cmd": "sleep 1000", "cpus": 0.1, "mem": 32, "portDefinitions": [{"name": "http", "port": 10080}],
            "healthChecks": [{"protocol": "COMMAND", "command": {"value": "true"}, "delaySeconds": 0, "intervalSeconds": 2, "timeoutSeconds": 1, "maxConsecutiveFailures": 0}], **more}


SITE = {"id": "/site", "cmd": "true", "instances": 0, "portDefinitions": [{}, {}, {}], "labels": {"HAPROXY_0_VHOST": "around.test"}, "expose": [
    {"port": 0, "host": "a.test", "https": "redirect", "redirectFrom": ["www.a.test"]},
    {"port": 0, "host": "a.test", "path": "/admin", "public": 81, "allowFrom": ["10.0.0.0/8", "::1"], "stripPath": True, "timeoutSeconds": 9},
    {"port": 1, "public": 82, "protocol": "http2"}, {"port": 2, "public": 83, "protocol": "tcp", "proxyProtocol": True}]}


def the_table_has_the_options_of_a_site(c, host):
    ports = wait(lambda: host.table.get("/site"), "the stored site is in the table")["ports"]
    route, limits = {"kind": "route", "host": "a.test"}, {"allowed": ["10.0.0.0/8", "::1"], "timeout": 9}
    check([d for d in ports[0]["doors"] if d["kind"] != "inner"] == [
        {**route, "prefers_https": True}, {"kind": "public", "port": 81, **limits}, {**route, "path": "/admin", "strip": True, **limits},
        {**route, "host": "www.a.test", "redirect_to": "a.test"}] and ports[1]["http2"] and ports[2]["proxy"], "the doors have all members", ports)
    problems = str(c.get("/muster/services?app=/site"))
    check("around allowFrom" in problems, "the user is told", problems)
    c.accepted("POST", "/v2/apps", {"id": "/locked", "cmd": "true", "instances": 0, "expose": [{"host": "b.test", "basicAuth": {"user": "a", "password": "b"}, "requestsPerMinute": 5}]})
    door, = (d for d in wait(lambda: host.table.get("/locked"), "a site with a password is in the table")["ports"][0]["doors"] if "host" in d)
    check(door["credentials"].startswith("a/") and door["https"], "the door has the credentials, and redirects all plain HTTP", door)
    check(door["per_minute"] == 5 and "This gateway ignores" in str(c.get("/muster/status")["problems"]), "a gateway of 0.6.0 does not ignore a limit in silence", door)
    c.wait_quiet()
    c.accepted("DELETE", "/v2/apps/locked")
    c.accepted("DELETE", "/v2/apps/site")


def the_table_follows_definitions_kills_and_a_new_leader():
    with Cluster(two_processes=True, docker="", flags=["--drain_connections_timeout=10mins"]) as c:
        c.accepted("POST", "/v2/apps", web(instances=2, expose=[{"port": "http", "as": 80, "public": 8000}]))
        c.accepted("POST", "/v2/pods", {"id": "/pod", "containers": [
            {"name": name, "resources": {"cpus": 0.1, "mem": 32}, "exec": {"command": {"shell": "sleep 1000"}}, "endpoints": endpoints}
            for name, endpoints in (("side", []), ("main", [{"name": "db", "hostPort": 0, "labels": {"VIP_0": "/db:5432"}}]))]})
        c.wait_quiet()
        host = join(c)
        old = Host(c.port, id="old", gateway=True, http_port=80)
        wait(lambda: "would ignore the passwords" in c.processes[0].log.read_text(), "a gateway that knows no passwords is cut off")
        check(old.status == 101 and not old.table, "it has got no table", old.table)
        wait(lambda: len(host.instances("up")) == 4, "the tasks that were there before the host are up")
        found = sorted((e["service"], e["ip"], e["port"]) for i in host.instances("up") for e in i["endpoints"])
        check(found[1:3] == sorted(("/web", "127.0.0.1", t["ports"][0]) for t in c.tasks("web")) and
              [found[0][0], found[3][0]] == ["/pod", "vip:db.marathon.l4lb.thisdcos.directory"], "the endpoints are the tasks' ports", found)
        service = c.get("/muster/services?app=/web")["services"][0]
        check(service["up"] == 2 and "http://gate:8000/" in [a.get("url") for a in service["addresses"]], "the API has the gateway's link", service)
        check(request(c.port, "GET", "/muster/services?app=/none")[0] == 404, "an unknown app has no service")

        # A rollback has no event that names the app.
        deployment = c.accepted("PUT", "/v2/apps/web", web(mem=99999, expose=[{"port": "http", "as": 81}]))["deploymentId"]
        wait(lambda: host.doors("/web") == [("inner", 81)], "the new version's port is there")
        c.accepted("DELETE", f"/v2/deployments/{deployment}")
        wait(lambda: host.doors("/web") == [("inner", 80), ("public", 8000)], "the old version's ports are back")
        c.wait_quiet()

        c.accepted("POST", "/v2/apps", SITE)
        c.wait_quiet()

        # The agent is settled only after its tasks were named, so a host never drops them.
        master, agent = c.processes
        before = {i["id"] for i in host.instances("up")}
        agent.kill()
        master.kill()
        master.start()
        host = join(c)
        check([line["type"] for line in host.lines if line["type"] != "ping"][:2] == ["begin", "awaited"], "the snapshot names the missing agent first", host.lines)
        agent.start()
        wait(lambda: {i["id"] for i in host.instances("up")} == before and any(line["type"] == "settled" for line in host.lines), "the instances are up again")
        earlier = host.lines[:[line["type"] for line in host.lines].index("settled")]
        check({line["id"] for line in earlier if line["type"] == "instance"} == before, "all instances come before their agent is settled", host.lines)
        check(not [line for line in host.lines if line.get("state") == "down"], "no instance was down meanwhile", host.lines)
        the_table_has_the_options_of_a_site(c, host)

        def withdrawals(outcome):
            return request(c.port, "GET", "/metrics/snapshot")[2][f"services/withdrawals/{outcome}"]

        def is_held():
            """On a busy machine, the host may answer so late that the leader does not wait for it."""
            silent = withdrawals("silent_host")
            c.accepted("PUT", "/v2/apps/web", {"instances": 1})
            wait(lambda: "3 connections on gate to close" in str(c.get("/muster/apps/web")) or withdrawals("silent_host") > silent, "the app says what it waits for")
            if withdrawals("silent_host") == silent:
                return True
            c.accepted("PUT", "/v2/apps/web", {"instances": 2})
            c.wait_quiet()
            return False
        host.connections = 3
        wait(is_held, "the kill waits for the connections")
        check(len(c.running("web")) == 2, "the task runs on while it has connections")
        host.connections = 0
        for instance in host.instances("leaving"):
            host.say(type="connections", id=instance["id"], open=0)
        c.wait_running("web", 1)
        check(withdrawals("drained") == 1, "the kill went because the instance was drained")

        c.accepted("DELETE", "/v2/apps/web")
        c.accepted("DELETE", "/v2/pods/pod", want=(202,))
        wait(lambda: {line["type"] for line in list(host.table.values())} == {"node"}, "deleted apps leave the table")
        host.socket.shutdown(socket.SHUT_RDWR)


def blocks_are_stored_until_their_host_is_removed():
    with Cluster(two_processes=True, docker="", flags=["--private_range=10.99.0.0/23", "--isolate_groups"]) as c:
        agent_id = request(c.port, "GET", "/state")[2]["slaves"][0]["id"]
        peer = f"peer:{agent_id}"
        host = join(c, id=agent_id, names=True)
        host.say(type="node", kind="peer", id=peer, port=61820, mtu=1420, key="A" * 43 + "=")
        wait(lambda: c.get("/muster/network")["is_ready"], "the host is ready")
        check(host.table["range"]["ip"] == "10.99.0.0" and peer not in host.table, "the network sleeps", host.table)
        private = {"cmd": "true", "networks": [{"mode": "container", "name": "muster"}], "container": {"type": "MESOS"}}
        c.accepted("POST", "/v2/apps", {"id": "/shop/db", "instances": 0, **private})
        blocks = wait(lambda: host.table.get(peer), "the host gets a block")["blocks"]
        check("1 of at most 1 blocks" in str(c.get("/muster/status")["problems"]), "the status says that the blocks run out")
        check(request(c.port, "POST", "/muster/network/check")[2]["pairs"] == [], "one host has no pairs")

        own = {"cmd": "true", "cpus": 0.1, "mem": 32, "disk": 0, "networks": private["networks"]}
        c.accepted("POST", "/v1/jobs", {"id": "ops.backup", "run": own})
        c.accepted("POST", "/v1/jobs", {"id": "ops.migrate", "run": {"cmd": "true", "like": "/shop/db"}})
        for source, target, rule in (("ops.backup", "/shop/db", "not_listed"), ("/ops/migrate", "/shop/db", "own_group"), ("/shop/db", "ops.backup", "not_listed")):
            answer = c.get(f"/muster/network/why?from={source}&to={target}")
            check(answer["rule"] == rule, f"the rule from {source} to {target} is {rule}", answer)

        master, agent = c.processes
        agent.kill()
        master.kill()
        master.args.remove("--isolate_groups")
        master.start()
        host = join(c)
        wait(lambda: c.get("/muster/network")["isolate_groups"], "the groups stay closed without the flag")
        check(host.table[peer]["blocks"] == blocks, "the next leader has the block without its host", host.table)
        status = request(c.port, "POST", "/api/v1", {"type": "MARK_AGENT_GONE", "mark_agent_gone": {"agent_id": {"value": agent_id}}})[0]
        check(status == 200, "the host is removed", status)
        wait(lambda: peer not in host.table, "its key is revoked")
        host.socket.shutdown(socket.SHUT_RDWR)


if __name__ == "__main__":
    main(the_table_follows_definitions_kills_and_a_new_leader, blocks_are_stored_until_their_host_is_removed)

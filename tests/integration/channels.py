"""Channels: the agent opens these connections, and the leading master sends requests through them. The agent listens only on 127.0.0.1 of its host.

Run under with-zookeeper 3. The test plugin `tunnel` connects a client of the master with the agent's HTTP server."""
import contextlib
import hashlib
import http.client
import json
import os
import pathlib
import socket
import struct
import threading

import cluster
from cluster import check, wait
from ha_cluster import NATIVE, HaCluster

MASTER_FLAGS = [f"--plugin_dir={os.environ['MUSTER_TEST_PLUGINS']}", "--api=mesos,marathon,muster,tunnel"]


def start():
    c = HaCluster(masters=2, agents=1, hosts_=True, docker=False, flags=MASTER_FLAGS)
    agent = c.agents[0]
    agent.args = ["--ip=127.0.0.1" if word == f"--ip={agent.ip}" else word for word in agent.args]
    return c


def agent_id(c):
    def active():
        leader = c.leader()
        found = [s["id"] for s in c.state(leader)["slaves"] if s["active"]] if leader else None
        return found[0] if found else None
    return wait(active, "the agent is registered with the leader")


@contextlib.contextmanager
def tunnel(master, agent):
    """A socket that is connected to the agent's HTTP server, if the master agrees."""
    with socket.create_connection((master.ip, master.port), timeout=60) as s:
        s.sendall(f"GET /tunnel/{agent} HTTP/1.1\r\nHost: x\r\n\r\n".encode())
        yield s


def answer(s, method="GET"):
    a = http.client.HTTPResponse(s, method=method)
    a.begin()
    return a


def get(master, agent, path):
    with tunnel(master, agent) as s:
        s.sendall(f"GET {path} HTTP/1.1\r\nHost: x\r\nConnection: close\r\n\r\n".encode())
        a = answer(s)
        return a.status, a.read()


def memory_kb(node):
    status = open(f"/proc/{node.popen.pid}/status", encoding="ascii").read()
    return int(status.split("VmRSS:")[1].split()[0])


def works(c):
    """The leader reads from the agent. Just after a failover, the leader may have to wait for the agent."""
    def ok():
        try:
            leader = c.leader()
            return leader is not None and get(leader, agent_id(c), "/health")[0] == 200
        except (OSError, http.client.HTTPException):
            return False
    wait(ok, "the leader reads from its agent")


def the_master_reads_from_an_agent_without_an_open_port():
    with start() as c:
        leader, agent = c.leader(), agent_id(c)
        with contextlib.suppress(OSError):
            socket.create_connection((c.agents[0].host.ip, c.agents[0].port), timeout=2).close()
            check(False, "nobody reaches the agent's port from outside")
        status, body = get(leader, agent, "/state")
        check(status == 200 and agent.encode() in body, "the leader reads the agent's /state through a channel", status, body[:200])
        check(get(leader, "nobody", "/state")[0] == 404, "an unknown agent is refused")
        check(get(c.standbys()[0], agent, "/state")[0] == 503, "a standby refuses to open a channel")
        for master in c.masters:
            for name, want in ((agent, 200), ("nobody", 404)):
                status, _, value = cluster.request(master.port, "GET", f"/muster/nodes/{name}/agent/state", host=master.ip)
                check(status == want, "any master passes requests on to an agent", master.name, status, value)
        # Several requests on one connection, and several connections at once.
        with tunnel(leader, agent) as s:
            for _ in range(3):
                s.sendall(b"GET /version HTTP/1.1\r\nHost: x\r\n\r\n")
                a = answer(s)
                check(a.status == 200 and a.read(), "each of three requests on one connection is answered", a.status)
        seen = []
        threads = [threading.Thread(target=lambda: seen.append(get(leader, agent, "/state")[0])) for _ in range(50)]
        for t in threads:
            t.start()
        for t in threads:
            t.join(60)
        check(seen == [200] * 50, "fifty clients get their answers at once", seen)


def a_slow_reader_blocks_no_other_client_and_costs_little_memory():
    with start() as c:
        size = 100_000_000
        c.accepted("POST", "/v2/apps", {**NATIVE, "id": "big", "cmd": f"yes 0123456789 | head -c {size} > big; touch done; sleep 1000"})
        task = c.wait_running("big", 1)[0]["id"]
        leader, agent = c.leader(), agent_id(c)
        state = json.loads(get(leader, agent, "/state")[1])
        directory = pathlib.Path(next(e["directory"] for f in state["frameworks"] for e in f["executors"] if e["id"] == task))
        wait((directory / "done").exists, "the file is written", 60)
        before = memory_kb(leader)
        with tunnel(leader, agent) as slow:
            slow.sendall(f"GET /files/download?path={directory}/big HTTP/1.1\r\nHost: x\r\n\r\n".encode())
            a = answer(slow)
            check(a.status == 200, "the download is answered with 200", a.status)
            digest, count = hashlib.sha256(a.read(1000)), 1000
            for _ in range(50):
                check(get(leader, agent, "/health")[0] == 200, "other clients are served during the slow download")
            grown = memory_kb(leader) - before
            check(grown < 16384, "the master buffers less than 16 MB for the slow reader", grown)
            while piece := a.read(1 << 20):
                digest.update(piece)
                count += len(piece)
        want = hashlib.sha256((directory / "big").read_bytes()).hexdigest()
        check(count == size and digest.hexdigest() == want, "the client gets the whole file", count)


def frames(s):
    """The frames of a program's output: (type, data)."""
    def read(count):
        data = b""
        while len(data) < count:
            piece = s.recv(count - len(data))
            check(piece, "the answer has its last frame")
            data += piece
        return data
    while True:
        kind, length = struct.unpack("!BI", read(5))
        yield kind, read(length)


def a_program_runs_in_a_container_through_a_standby():
    """The connections between client, standby, leader and agent all change the protocol."""
    with start() as c:
        c.accepted("POST", "/v2/apps", {**NATIVE, "id": "steady"})
        task = c.wait_running("steady", 1)[0]["id"]
        standby = c.standbys()[0]
        with socket.create_connection((standby.ip, standby.port), timeout=60) as s:
            s.sendall(f"GET /muster/tasks/{task}/exec?stdin=true&arg=cat HTTP/1.1\r\nHost: x\r\n"
                      "Connection: Upgrade\r\nUpgrade: muster-exec\r\n\r\n".encode())
            head = b""
            while not head.endswith(b"\r\n\r\n"):
                head += s.recv(1)
            check(head.startswith(b"HTTP/1.1 101 "), "the agent upgrades the connection with status 101", head)
            text = os.urandom(30_000)
            for _ in range(10):
                s.sendall(struct.pack("!BI", 0, len(text)) + text)
            s.sendall(struct.pack("!BI", 0, 0))
            got = b""
            for kind, data in frames(s):
                if kind == 5:
                    break
                got += data
            check(kind == 5 and json.loads(data)["status"] == 0 and got == text * 10, "cat repeats its input", kind, data, len(got))


def a_channel_closes_when_its_agent_dies():
    with start() as c:
        with tunnel(c.leader(), agent_id(c)) as s:
            s.sendall(b"GET /version HTTP/1.1\r\nHost: x\r\n\r\n")
            answer(s).read()
            c.agents[0].kill()
            check(s.recv(1) == b"", "the client's connection ends")
        c.agents[0].start()
        works(c)
        # A frozen agent does not connect, and the client learns why.
        leader, agent = c.leader(), agent_id(c)
        c.agents[0].freeze()
        status, why = get(leader, agent, "/version")
        check(status == 502 and b"has not connected" in why, "a frozen agent causes a 502 with the reason", status, why)
        c.agents[0].resume()
        works(c)


def a_channel_closes_when_the_leader_dies_or_stops():
    with start() as c:
        old = c.leader()
        with tunnel(old, agent_id(c)) as s:
            s.sendall(b"GET /version HTTP/1.1\r\nHost: x\r\n\r\n")
            answer(s).read()
            old.kill()
            with contextlib.suppress(ConnectionResetError):
                check(s.recv(1) == b"", "the client's connection ends")
        c.wait_leader(not_=old)
        works(c)
        old.start()
        # A leader that steps down closes the connections of waiting clients.
        with tunnel(c.leader(), agent_id(c)) as s:
            s.sendall(b"GET /version HTTP/1.1\r\nHost: x\r\n\r\n")
            answer(s).read()
            c.leader().stop()
            check(s.recv(1) == b"", "the client's connection ends")
        works(c)


if __name__ == "__main__":
    cluster.main(the_master_reads_from_an_agent_without_an_open_port, a_slow_reader_blocks_no_other_client_and_costs_little_memory,
                 a_program_runs_in_a_container_through_a_standby, a_channel_closes_when_its_agent_dies, a_channel_closes_when_the_leader_dies_or_stops)

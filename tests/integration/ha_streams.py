"""Standbys pass requests and upgraded connections on to the leader, also while the leader dies.

Run under with-zookeeper 3. The test plugin `echo` sends everything back."""
import contextlib
import os
import random
import re
import select
import ssl
import tempfile
import threading

import cluster
from authority import Authority, secure
from cluster import check, request
from ha_cluster import HaCluster

FLAGS = [f"--plugin_dir={os.environ['MUSTER_TEST_PLUGINS']}", "--api=mesos,marathon,muster,jobs,echo", "--metronome_port=0"]


def address(node):
    return f"{node.ip}:{node.port}"


@contextlib.contextmanager
def upgraded(node):
    with cluster.connect(node.port, node.ip) as s:
        # The first bytes of the new protocol come together with the request.
        s.sendall(b"GET /echo HTTP/1.1\r\nHost: x\r\nConnection: Upgrade\r\nUpgrade: echo\r\n\r\nhello")
        got = b""
        while not got.endswith(b"\r\n\r\nhello"):
            piece = s.recv(1)
            check(piece, "the connection is upgraded", got)
            got += piece
        check(got.startswith(b"HTTP/1.1 101 "), "the echo plugin answers the upgrade with 101", got)
        yield s


def exchange(s, data):
    """Send data and read as many bytes. In one thread, because Python's TLS sockets cannot read and write at the same time."""
    s.setblocking(False)
    sent, got = 0, bytearray()
    view = memoryview(data)
    while len(got) < len(data):
        select.select([s], [s] if sent < len(data) else [], [], 60)
        with contextlib.suppress(BlockingIOError, ssl.SSLWantReadError, ssl.SSLWantWriteError):
            # A TLS socket must be offered the same bytes again after it has refused them.
            sent += s.send(view[sent:sent + 65536]) if sent < len(data) else 0
        with contextlib.suppress(BlockingIOError, ssl.SSLWantReadError, ssl.SSLWantWriteError):
            piece = s.recv(1 << 20)
            if not piece:
                break
            got += piece
    s.setblocking(True)
    return bytes(got)


def a_standby_forwards_requests_and_upgraded_connections(flags=()):
    with HaCluster(masters=2, agents=0, flags=[*FLAGS, *flags]) as c:
        leader, standby = c.leader(), c.standbys()[0]
        for node in leader, standby:
            status, _, body = request(node.port, "GET", "/echo")
            check((status, body) == (200, address(leader)), "the leader answers", status, body)
        for port in standby.port, standby.api:
            status, _, body = request(port, "GET", "/muster/status")
            check(status == 200 and body["this"]["port"] == leader.port, "the standby answers with the leader's status", status, body)
        metronome = int(re.search(r"for=metronome \S+ port=(\d+)", standby.log.read_text())[1])
        check(request(metronome, "POST", "/v1/jobs", {"id": "passed", "run": {"cmd": "true"}})[0] == 201, "Metronome's port passes a job on")
        check([request(port, "GET", "/muster/jobs/passed")[0] for port in (leader.api, standby.port)] == [200, 200], "the leader has the job")
        data = random.Random(1).randbytes(20_000_000)
        with upgraded(standby) as s:
            got = exchange(s, data)
        check(got == data, "all bytes come back in order", len(got))


def no_request_fails_when_the_leader_dies(flags=()):
    with HaCluster(masters=2, agents=0, flags=[*FLAGS, *flags]) as c:
        leader, standby = c.leader(), c.standbys()[0]
        seen = []
        with upgraded(standby) as s:
            leader.kill()
            threads = [threading.Thread(target=lambda: seen.append(request(standby.port, "GET", "/echo", timeout=60)[::2])) for _ in range(30)]
            for t in threads:
                t.start()
            check(s.recv(1) == b"", "the client notices the end of its connection")
            for t in threads:
                t.join()
        check(seen == [(200, address(standby))] * 30, "the next leader answers", seen)


def with_tls(test):
    """The same test, with encrypted connections everywhere."""
    def run():
        with tempfile.TemporaryDirectory() as directory:
            ours = Authority(directory + "/ca")
            with secure(ours.client()):
                test(ours.flags())
    run.__name__ = test.__name__ + "_with_tls"
    return run


if __name__ == "__main__":
    cluster.main(a_standby_forwards_requests_and_upgraded_connections, no_request_fails_when_the_leader_dies,
                 with_tls(a_standby_forwards_requests_and_upgraded_connections), with_tls(no_request_fails_when_the_leader_dies))

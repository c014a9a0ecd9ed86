"""The program muster-names alone. The test plays the agent, the tasks, and the name servers of the host.

It needs port 53, so it runs only in a network namespace of its own (with-own-network)."""
import contextlib
import json
import os
import pathlib
import socket
import socketserver
import struct
import subprocess
import sys
import tempfile
import threading
import time

import cluster
from cluster import check, wait

PROGRAM = pathlib.Path(cluster.MUSTER).parent / "muster-names"
OWN = "127.0.53.1"
SERVFAIL, NXDOMAIN, REFUSED = 2, 3, 5
TABLE = [{"type": "service", "id": "/shop/db", "name": "db.shop.muster", "address": "198.18.0.7"},
         *({"type": "instance", "id": str(k), "state": "up", "service": "/shop/db", "agent_ip": f"10.0.0.{k}"} for k in range(1, 101))]


def query(name, number=7):
    return struct.pack("!6H", number, 0x100, 1, 0, 0, 0) + b"".join(bytes([len(p)]) + p.encode() for p in name.split(".")) + b"\0\0\1\0\1"


def framed(message):
    return struct.pack("!H", len(message)) + message


def read_framed(file):
    return file.read(struct.unpack("!H", file.read(2))[0])


def result(answer):
    """The last address of an answer, or its code."""
    return socket.inet_ntoa(answer[-4:]) if answer[7] else answer[3] & 15


def send(name, source="127.0.0.1"):
    s = socket.socket(type=socket.SOCK_DGRAM)
    s.bind((source, 0))
    s.settimeout(60)
    s.connect((OWN, 53))
    s.send(query(name))
    return s


def receive(s):
    with s:
        answer = s.recv(4096)
    check(answer[:2] == b"\0\7", "the answer has the query's id", answer)
    return result(answer)


def ask(name, source="127.0.0.1"):
    return receive(send(name, source))


@contextlib.contextmanager
def upstream(ip, reply):
    """A name server of the host. reply(query) gives an address, a code, or None for silence. Yields the ports and ids that it has seen."""
    seen = []

    def answer(message):
        value = reply(message)
        if value is None:
            return None
        record = b"\xc0\x0c\0\1\0\1\0\0\0\5\0\4" + socket.inet_aton(value) if isinstance(value, str) else b""
        return message[:2] + struct.pack("!5H", 0x8180 | (0 if record else value), 1, bool(record), 0, 0) + message[12:message.index(0, 12) + 5] + record

    class Datagram(socketserver.BaseRequestHandler):
        def handle(self):
            message, s = self.request
            seen.append((self.client_address[1], message[:2]))
            if data := answer(message):
                s.sendto(bytes([data[0] ^ 1]) + data[1:-1] + b"\x63", self.client_address)  # a reply with another id comes first
                s.sendto(data, self.client_address)

    class Stream(socketserver.StreamRequestHandler):
        def handle(self):
            self.wfile.write(framed(answer(read_framed(self.rfile))))

    socketserver.TCPServer.allow_reuse_address = True
    with socketserver.UDPServer((ip, 53), Datagram) as udp, socketserver.TCPServer((ip, 53), Stream) as tcp:
        for server in (udp, tcp):
            threading.Thread(target=server.serve_forever, args=(0.05,), daemon=True).start()
        try:
            yield seen
        finally:
            udp.shutdown()
            tcp.shutdown()


class Names(contextlib.ExitStack):
    def __init__(self, *servers):
        super().__init__()
        self.dir = pathlib.Path(self.enter_context(tempfile.TemporaryDirectory()))
        self.dir.chmod(0o755)
        self.use(*servers)
        self.started = time.monotonic()
        self.process = self.start()
        self.connect()

    def use(self, *servers):
        (self.dir / "resolv.conf").write_text("".join(f"nameserver {ip}\n" for ip in servers))
        (self.dir / "resolv.conf").chmod(0o644)

    def start(self):
        process = subprocess.Popen([PROGRAM, f"--socket={self.dir}/socket", f"--listen={OWN}:53", f"--address={OWN}", f"--resolv_conf={self.dir}/resolv.conf"])
        self.callback(lambda: (process.terminate(), check(process.wait(60) == 0, "the server ends without an error")))
        return process

    def connect(self):
        self.feed = self.enter_context(socket.socket(socket.AF_UNIX))
        self.feed.settimeout(60)
        wait(lambda: self.feed.connect_ex(f"{self.dir}/socket") == 0, "the socket is open")
        return json.loads(self.feed.recv(4096))

    def load(self):
        self.feed.sendall("".join(json.dumps(line) + "\n" for line in [{"type": "begin"}, *TABLE, {"type": "end"}]).encode())
        wait(lambda: ask("db.shop.muster") == "198.18.0.7", "the table is loaded")

    def tell(self, *tasks, complete=True):
        self.feed.sendall(json.dumps({"type": "askers", "tasks": tasks, "complete": complete}, separators=(",", ":")).encode() + b"\n")

    def run(self, *command):
        """Run a command as a task of /shop would."""
        (self.dir / "task.conf").write_text(f"nameserver {OWN}\nsearch shop.muster muster\n")
        script = 'mount --bind "$0" /etc/resolv.conf && exec "$@"'
        return subprocess.run(["unshare", "--mount", "sh", "-c", script, self.dir / "task.conf", *command], capture_output=True, text=True, timeout=60).stdout


def real_clients_find_services_and_other_names():
    with upstream("127.0.0.2", lambda q: "192.0.2.1" if b"\3org\0" in q else NXDOMAIN), Names("127.0.0.2") as n:
        check(ask("db.shop.muster") == SERVFAIL, "without a table, no name is denied")
        check("192.0.2.1" in n.run("env", "RES_OPTIONS=ndots:5", "getent", "--no-addrconfig", "ahostsv4", "example.org"), "a search list gets past our names")
        n.load()
        check("\nUid:\t65533\t65533\t65533" in pathlib.Path(f"/proc/{n.process.pid}/status").read_text(), "the server has given up root")
        check(n.run("getent", "hosts", "db").split() == ["198.18.0.7", "db.shop.muster"], "the C library finds the service")
        check(n.run("getent", "--no-addrconfig", "ahostsv4", "tasks.db.shop.muster").count("STREAM") == 100, "it gets a long answer through TCP")
        check("198.18.0.7" in n.run("busybox", "nslookup", "db.shop.muster"), "busybox finds the service")
        check(ask("no.shop.muster") == NXDOMAIN, "an unknown name is denied")


def other_names_go_to_the_first_server_that_works():
    def reply(q):
        return "192.0.2.1" if b"\3org\0" in q or b"\3old" in q else NXDOMAIN
    with upstream("127.0.0.2", lambda q: None) as silent, upstream("127.0.0.3", lambda q: REFUSED), upstream("127.0.0.4", reply) as seen, \
            Names(OWN, "127.0.0.2", "127.0.0.3", "127.0.0.4") as n:
        n.load()
        check(ask("example.org") == "192.0.2.1" and silent, "a silent and a refusing server are passed over")
        n.use("127.0.0.9", "127.0.0.3")
        wait(lambda: ask("example.org") == REFUSED, "the changed file is read")
        n.use("127.0.0.9", "127.0.0.4")
        wait(lambda: ask("example.org") == "192.0.2.1", "a closed port is passed over")
        seen.clear()
        check([ask(f"{k}.example.net") for k in range(20)] == [NXDOMAIN] * 20, "denials are passed on")
        check(all(len(set(column)) > 15 for column in zip(*seen)), "ports and ids vary", seen)
        check([ask("old.marathon.mesos"), ask("no.marathon.mesos"), ask("old.muster")] == ["192.0.2.1", NXDOMAIN, NXDOMAIN], "a real Mesos-DNS keeps its names")

        with contextlib.ExitStack() as stack:
            idle = [stack.enter_context(socket.create_connection((OWN, 53), 60)) for _ in range(300)]
            idle[-1].sendall(b"".join(framed(query(name)) for name in ("example.org", "db.shop.muster", "example.net")))
            idle[-1].shutdown(socket.SHUT_WR)
            file = stack.enter_context(idle[-1].makefile("rb"))
            check([result(read_framed(file)) for _ in range(3)] == ["192.0.2.1", "198.18.0.7", NXDOMAIN], "a connection has several queries, beside idle ones")
        n.use(OWN)
        wait(lambda: ask("example.org") == SERVFAIL, "the server never asks itself")


def a_query_waits_for_the_first_table():
    with Names("127.0.0.2") as n:
        early = send("db.shop.muster")
        check(ask("example.org") == SERVFAIL, "other names do not wait")
        n.load()
        # On a machine that stands still, the time to wait may have passed.
        check(receive(early) == "198.18.0.7" or time.monotonic() - n.started > 2, "the query gets the address")


def the_address_of_a_query_tells_its_task():
    task = {"address": "127.0.7.1", "app": "/shop/web", "instance": "w"}
    with upstream("127.0.0.2", lambda q: "192.0.2.1") as seen, Names("127.0.0.2") as n:
        n.load()
        began = time.monotonic()
        early = send("db", "127.0.7.1")
        check(ask("db") == "192.0.2.1", "the host has no bare names, and does not wait")
        n.tell(task, complete=False)
        check(receive(early) == "198.18.0.7" or time.monotonic() - began > 2, "the first query of a task waits until the agent has named it")
        with socket.create_connection((OWN, 53), 60, ("127.0.7.1", 0)) as s, s.makefile("rb") as file:
            s.sendall(framed(query("db")))
            check(result(read_framed(file)) == "198.18.0.7", "TCP has bare names too")
        check(ask("db", "127.0.7.2") == "192.0.2.1", "a stranger gets its answer in the end")
        n.tell({**task, "app": "/lab/web", "member": "/lab/web internal back"})
        n.feed.close()
        wait(lambda: ask("db", "127.0.7.1") == NXDOMAIN, "the address belongs to another group")
        seen.clear()
        check(ask("example.org", "127.0.7.1") == NXDOMAIN and not seen, "nothing is forwarded for an internal task")


def a_new_program_takes_over_without_losing_a_query():
    may_reply = threading.Event()
    with upstream("127.0.0.2", lambda q: may_reply.wait(60) and "192.0.2.1") as seen, Names("127.0.0.2") as n:
        n.load()
        slow = send("example.org")
        wait(lambda: seen, "the old program waits for the host's server")
        new = n.start()
        check(n.feed.recv(1) == b"", "the old program hangs up")
        check(ask("db.shop.muster") == "198.18.0.7", "the old program answers until the new one has a table")
        check(n.connect() == {"kind": "names", "pid": new.pid}, "the new program greets")
        n.load()
        may_reply.set()
        check(receive(slow) == "192.0.2.1" or time.monotonic() - n.started > 4, "the old program finishes its query")
        check(n.process.wait(60) == 0, "the old program ends")
        n.feed.close()
        check(ask("db.shop.muster") == "198.18.0.7", "the server answers without the agent")


if __name__ == "__main__":
    if os.geteuid() != 0 or b"with-own-network" not in pathlib.Path("/proc/1/cmdline").read_bytes():
        print("skipped: this test needs a network namespace of its own")
        sys.exit(77)
    cluster.main(real_clients_find_services_and_other_names, other_names_go_to_the_first_server_that_works, a_query_waits_for_the_first_table,
                 the_address_of_a_query_tells_its_task, a_new_program_takes_over_without_losing_a_query)

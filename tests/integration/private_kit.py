"""Three hosts with the private network, a stranger on their link, and sockets inside the networks of tasks. Run under with-dockerd and with-zookeeper 1.

Most tasks only sleep. The test opens servers and clients in their network namespaces, so that hundreds of connections cost no process."""
import contextlib
import ctypes
import itertools
import os
import pathlib
import selectors
import socket
import threading
import time

import cluster
import hosts
from cluster import wait
from services_kit import SMALL, ThreeHosts

PRIVATE = {"networks": [{"mode": "container", "name": "muster"}]}
SERVICE = {"labels": {"MUSTER_PORT_VARIABLES": "false"}, "compose": {"service": "x"}}  # what makes an app a Compose service
RANGE, TUNNEL_PORT = "10.56.0.0/13", 61820
TCP, UDP = socket.SOCK_STREAM, socket.SOCK_DGRAM
KNOWN = [{"containerPort": 7000, "name": "stream"}, {"containerPort": 7001, "name": "datagrams", "protocol": "udp"}]
KNOWN_PORTS, OTHER_PORTS = {(TCP, 7000), (UDP, 7001)}, {(TCP, 7100), (UDP, 7101)}
LIBC = ctypes.CDLL(None, use_errno=True)


def app(app_id, host, is_docker=False, **members):
    """An app of the private network on this host. Only host 0 has the Docker engine."""
    kind = {"type": "DOCKER", "docker": {"image": "busybox"}} if is_docker else {"type": "MESOS"}
    return {**SMALL, **PRIVATE, "id": app_id, "cmd": "exec sleep 100000", "constraints": [["number", "IS", f"n{host}"]], "taskKillGracePeriodSeconds": 0,
            "container": {**kind, "portMappings": KNOWN}, **members}


class Place:
    """A network namespace: that of a task, of a host, or of a stranger."""

    def __init__(self, name, path, ip):
        self.name, self.path, self.ip = name, path, ip
        self.prefix = ["nsenter", f"--net={path}"]

    def socket(self, kind, family=socket.AF_INET, protocol=0):
        with open("/proc/thread-self/ns/net") as own, open(self.path) as other:
            cluster.check(LIBC.setns(other.fileno(), 0) == 0, f"the network of {self.name} can be entered")
            try:
                return socket.socket(family, kind, protocol)
            finally:
                LIBC.setns(own.fileno(), 0)

    def resolve(self, name, server="127.0.0.11"):
        """The address that the server has for exactly this name, or None."""
        question = b"".join(bytes([len(part)]) + part.encode() for part in name.split(".")) + b"\0\0\1\0\1"
        with self.socket(UDP) as s:
            s.settimeout(60)
            s.sendto(b"\0\1\1\0\0\1\0\0\0\0\0\0" + question, (server, 53))
            answer = s.recv(512)
        return socket.inet_ntoa(answer[12 + len(question) + 12:][:4]) if answer[7] else None


def place_of_host(host):
    return Place(f"host {host.ip}", f"/run/netns/{host.name}" if host.prefix else f"/proc/{os.getpid()}/ns/net", host.ip)


def place_of_task(name, task_id):
    def sleeper():
        for pid in cluster.processes_with(f"MESOS_TASK_ID={task_id}"):
            with contextlib.suppress(OSError):
                if pathlib.Path(f"/proc/{pid}/cmdline").read_bytes().startswith(b"sleep\0"):
                    return pid
    place = Place(name, f"/proc/{wait(sleeper, f'{name} sleeps')}/ns/net", None)
    with place.socket(UDP) as s:
        s.connect(("198.18.0.1", 53))
        place.ip = s.getsockname()[0]
    return place


class Servers(threading.Thread):
    """Each server notes who has sent what, and sends it back."""

    def __init__(self):
        super().__init__(daemon=True)
        self.selector, self.arrivals, self.is_over = selectors.EpollSelector(), {}, False
        self.start()

    def add(self, place, ports=KNOWN_PORTS | OTHER_PORTS, ip="0.0.0.0"):
        for kind, port in ports:
            s = place.socket(kind)
            s.bind((ip, port))
            if kind == TCP:
                s.listen(256)
            self.selector.register(s, selectors.EVENT_READ, (place.name, kind == TCP))

    def run(self):
        while not self.is_over:
            for key, _ in self.selector.select(0.1):
                s, (name, is_listener) = key.fileobj, key.data
                if is_listener:
                    self.selector.register(s.accept()[0], selectors.EVENT_READ, (name, False))
                    continue
                data = b""
                with contextlib.suppress(OSError):
                    data, sender = s.recvfrom(65536)
                    self.arrivals[data] = name
                    s.sendto(data, sender) if s.type == UDP else s.sendall(data)
                if s.type == TCP and not data:
                    self.selector.unregister(s)
                    s.close()

    def close(self):
        self.is_over = True
        self.join()
        for key in list(self.selector.get_map().values()):
            key.fileobj.close()
        self.selector.close()


class Try:
    """One client's attempt to send a text of its own to the server of `to`, at this address."""
    numbers = itertools.count()

    def __init__(self, source, to, ip, kind, port, is_allowed, forged=None, size=0):
        self.source, self.to, self.address, self.kind, self.is_allowed, self.forged = source, to, (ip, port), kind, is_allowed, forged
        self.text, self.is_answered = f"a secret of the tasks, number {next(self.numbers)}.".encode().ljust(size), False

    def __repr__(self):
        return f"{self.source.name}{f' as {self.forged}' if self.forged else ''} -> {self.to} at {self.address} {'tcp' if self.kind == TCP else 'udp'}"

    def begin(self):
        s = self.source.socket(self.kind)
        s.setblocking(False)
        if self.forged:
            s.setsockopt(socket.SOL_IP, socket.IP_TRANSPARENT, 1)
            s.bind((self.forged, 0))
        s.connect_ex(self.address)
        return s


def one_round(tries, seconds):
    with selectors.EpollSelector() as selector:
        for one in tries:
            selector.register(one.begin(), selectors.EVENT_WRITE, one)
        end = time.monotonic() + seconds
        while selector.get_map() and time.monotonic() < end:
            for key, events in selector.select(0.05):
                with contextlib.suppress(OSError):
                    if events & selectors.EVENT_WRITE:
                        key.fileobj.send(key.data.text)
                        selector.modify(key.fileobj, selectors.EVENT_READ, key.data)
                        continue
                    key.data.is_answered = key.fileobj.recv(65536) == key.data.text
                selector.unregister(key.fileobj)
                key.fileobj.close()
        for key in list(selector.get_map().values()):
            key.fileobj.close()


def check_tries(servers, tries):
    """Each allowed try is answered by the right server. No other try arrives, although each is repeated after all allowed ones have passed."""
    def missing():
        return [one for one in tries if one.is_allowed and not one.is_answered]
    end = time.monotonic() + 60
    one_round(tries, 1)
    while missing() and time.monotonic() < end:
        one_round(missing(), 2)
        time.sleep(0.1)
    one_round([one for one in tries if not one.is_allowed], 1)
    wrong = [f"{one}: {servers.arrivals.get(one.text, 'nobody')} got it" for one in tries
             if servers.arrivals.get(one.text) != (one.to if one.is_allowed else None) or one.is_answered != one.is_allowed]
    cluster.check(not wrong, f"{len(tries)} tries end as the rules say, but {len(wrong)} do not", *wrong[:30])


@contextlib.contextmanager
def capture(host):
    """Yields a list that gets each frame on the link of this host."""
    frames, is_over = [], threading.Event()
    with socket.socket(socket.AF_PACKET, socket.SOCK_RAW, socket.htons(3)) as s:
        s.setsockopt(socket.SOL_SOCKET, 33, 64 << 20)  # SO_RCVBUFFORCE
        s.bind((f"muv{host.number}", 3))
        s.settimeout(0.1)

        def read():
            while True:
                try:
                    frames.append(s.recv(1 << 17))
                except TimeoutError:
                    if is_over.is_set():
                        return
        reader = threading.Thread(target=read, daemon=True)
        reader.start()
        try:
            yield frames
        finally:
            is_over.set()
            reader.join()


class PrivateHosts(ThreeHosts):
    def __init__(self, flags=(), agent_flags=()):
        super().__init__(flags, agent_flags)
        self.outsider = hosts.Host(9)
        # The hosts' link is a bridge of the first host. With a network card it counts as outside. That host must not filter what the others send each other.
        hosts.run("ip", "tuntap", "add", "card", "mode", "tap")
        hosts.run("ip", "link", "set", "card", "master", "mubr0")
        hosts.run("sysctl", "-e", "net.bridge.bridge-nf-call-iptables=0")
        self.stranger, self.servers = place_of_host(self.outsider), Servers()
        self.stranger.name = "a stranger"

    def __exit__(self, *how):
        self.servers.close()
        self.outsider.close()
        super().__exit__(*how)

    def place(self, app_id):
        return place_of_task(app_id, self.wait_running(app_id.lstrip("/"), 1)[0]["id"])

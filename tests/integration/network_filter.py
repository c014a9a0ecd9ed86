"""Real packets under the rules of the private network (filter_driver.c). The test plays the leader, the containerizers, the tunnel and HAProxy.

Each host, task and container is a network namespace in which this process opens sockets."""
import contextlib
import ctypes
import errno
import json
import os
import pathlib
import re
import select
import shutil
import signal
import socket
import struct
import subprocess
import sys
import threading
import time
from concurrent.futures import ThreadPoolExecutor

import cluster
from cluster import check, wait

DRIVER = pathlib.Path(cluster.MUSTER).parent / "tests/integration/filter_driver"
LIBC, NEW_NET, IP_TRANSPARENT = ctypes.CDLL(None), 0x40000000, 19
KNOWN, OTHER, SERVER, OUTSIDE = 80, 81, "198.18.0.1", "192.0.2.1"
REFUSED, SILENCE = "refused", "silence"


class Space:
    """A network namespace. Its servers answer with its name."""

    def __init__(self, name):
        self.name, self.heard = name, []
        self.fd = os.open("/proc/thread-self/ns/net", os.O_RDONLY)
        with self.entered():
            check(LIBC.unshare(NEW_NET) == 0, "a namespace is made")
            self.fd = os.open("/proc/thread-self/ns/net", os.O_RDONLY)
        self.path = f"/proc/{os.getpid()}/fd/{self.fd}"
        self.ip("link set lo up")
        for port in KNOWN, OTHER:
            self.serve("", port, name)

    @contextlib.contextmanager
    def entered(self):
        with open("/proc/thread-self/ns/net") as before:
            check(LIBC.setns(self.fd, NEW_NET) == 0, "a namespace is entered")
            try:
                yield
            finally:
                LIBC.setns(before.fileno(), NEW_NET)

    def run(self, *argv, text=""):
        with self.entered():
            return subprocess.run(argv, input=text, text=True, stdout=subprocess.PIPE, check=True).stdout

    def ip(self, *lines):
        self.run("ip", "-batch", "-", text="\n".join(lines))

    def setting(self, name, value=None):
        with self.entered():
            path = pathlib.Path("/proc/sys/net/ipv4", name)
            return path.read_text().strip() if value is None else path.write_text(value)

    def socket(self, protocol):
        with self.entered():
            return socket.socket(type=socket.SOCK_STREAM if protocol == "tcp" else socket.SOCK_DGRAM)

    def serve(self, ip, port, name):
        def talk(c):
            with c, contextlib.suppress(OSError):
                while c.recv(99):
                    c.send(name.encode())

        def accept():
            while True:
                threading.Thread(target=talk, args=[tcp.accept()[0]], daemon=True).start()

        def answer():
            while True:
                data, source = udp.recvfrom(99)
                self.heard.append(data)
                with contextlib.suppress(OSError):
                    udp.sendto(name.encode(), source)
        tcp, udp = self.socket("tcp"), self.socket("udp")
        for s, work in (tcp, accept), (udp, answer):
            s.setsockopt(socket.SOL_IP, IP_TRANSPARENT, ip != "")
            s.bind((ip, port))
            if s is tcp:
                s.listen()
            threading.Thread(target=work, daemon=True).start()

    def dial(self, protocol, ip, port, limit=20):
        s = self.socket(protocol)
        s.settimeout(limit)
        try:
            s.connect((ip, port))
        except OSError:
            s.close()
            raise
        return s

    def ask(self, protocol, ip, port, limit=20):
        try:
            with self.dial(protocol, ip, port, limit) as s:
                return hear(s)
        except OSError as e:
            return outcome(e)


def outcome(e):
    return SILENCE if isinstance(e, TimeoutError) else REFUSED if isinstance(e, ConnectionError) or e.errno == errno.EPERM else str(e)


def hear(s):
    try:
        s.send(b"?")
        return s.recv(99).decode()
    except OSError as e:
        return outcome(e)


def expect(*rows):
    """A row has the asker, the protocols, the address, the port and the answer."""
    def attempt(asker, protocol, ip, port, wanted):
        got = asker.ask(protocol, ip, port, 0.5 if wanted == SILENCE else 10)
        return None if got == wanted else f"{asker.name} -> {ip}:{port}/{protocol}: {got}, not {wanted}"
    with ThreadPoolExecutor(16) as pool:
        wrong = [w for w in pool.map(lambda row: attempt(*row), [(r[0], p, *r[2:]) for r in rows for p in r[1].split()]) if w]
    check(not wrong, "each asker gets its answer", "\n".join(wrong))


class Host(Space):
    def __init__(self, number, outside):
        super().__init__(f"host{number}")
        self.block, self.address, self.public, self.problem = f"10.56.{number}.0", f"10.56.{number}.1", f"192.0.2.1{number}", ""
        outside.ip(f"link add {self.name} master lan up type veth peer name eth0 netns {self.path}")
        self.ip(f"addr add {self.public}/24 dev eth0", "link set eth0 up", f"route add default via {OUTSIDE}")
        # At a namespace's first rule, Linux splits its routing tables. A connection to loopback can get EINVAL in that moment.
        self.ip("rule add priority 1 nop", "rule delete priority 1")
        for name, value in ("ip_forward", "0"), ("conf/all/rp_filter", str(number % 3)), ("icmp_ratemask", "0"):
            self.setting(name, value)
        self.serve(SERVER, 61080, "proxy")
        self.serve(SERVER, 61053, "names")

    def start(self, *lines):
        with self.entered():
            self.driver = subprocess.Popen([DRIVER], stdin=subprocess.PIPE, stdout=subprocess.PIPE, bufsize=0)
        self.send(*lines, "start")

    def stop(self, last=b""):
        self.driver.communicate(last)
        check(self.driver.returncode == 0, "the driver ends well")

    def read(self, limit):
        line = self.driver.stdout.readline().decode().strip() if select.select([self.driver.stdout], [], [], limit)[0] else ""
        self.problem = line[8:] if line.startswith("problem") else self.problem
        return line

    def send(self, *lines):
        self.driver.stdin.write("".join((x if isinstance(x, str) else json.dumps(x)) + "\n" for x in (*lines, "sync")).encode())
        check(self.read(60) == "synced", "the rules are in effect", self.problem)

    def task(self, name, last, member):
        t = Space(name)
        t.address, t.member, link = f"{self.block[:-1]}{last}", member, f"mu-{last}"
        self.ip(f"link add {link} up type veth peer name eth0 netns {t.path}", f"route add {t.address} dev {link} src {self.address}")
        self.setting(f"conf/{link}/proxy_arp", "1")
        self.setting(f"neigh/{link}/proxy_delay", "0")
        t.ip(f"addr add {t.address}/13 dev eth0", "link set eth0 up", "route add default via 10.56.0.1")
        t.lease = f"lease {t.address} {member}"
        return t

    def container(self, name, last):
        c = Space(name)
        c.address = f"172.17.0.{last}"
        if last == 2:
            self.ip("link add docker0 up type bridge", "addr add 172.17.0.1/16 dev docker0")
            self.run("iptables", "-t", "nat", "-A", "POSTROUTING", "-s", "172.17.0.0/16", "!", "-o", "docker0", "-j", "MASQUERADE")
        self.ip(f"link add veth{last} master docker0 up type veth peer name eth0 netns {c.path}")
        c.ip(f"addr add {c.address}/16 dev eth0", "link set eth0 up", "route add default via 172.17.0.1")
        return c


def service(app, address, member=None, **more):
    return {"type": "service", "id": app, "name": "x.muster", "address": address, "udp": [{"id": "udp/0", "port": KNOWN}],
            "ports": [{"id": "0", "doors": [{"kind": "inner", "port": KNOWN}]}], **({"member": member} if member else {}), **more}


def instance(t, state="up", running=True):
    app = t.member.split()[0]
    return {"type": "instance", "id": t.name, "state": state, "running": running, "service": app, "member": t.member, "container_ip": t.address,
            "private_endpoints": [{"service": app, "port_id": port, "ip": t.address, "port": KNOWN} for port in ("0", "udp/0")]}


def plain_instance(app, ip, port, container_ip=None, **more):
    return {"type": "instance", "id": app, "state": "up", "service": app, "endpoints": [{"service": app, "port_id": "udp/0", "ip": ip, "port": port, **more}],
            **({"container_ip": container_ip} if container_ip else {})}


WEB, DB, VAULT, PLAIN = (f"198.18.1.{n}" for n in range(1, 5))


class World:
    def __init__(self):
        self.outside = Space("outside")
        self.outside.ip("link add lan up type bridge", f"addr add {OUTSIDE}/24 dev lan")
        self.a, self.b = a, b = Host(1, self.outside), Host(2, self.outside)
        self.outside.ip(f"route add 10.56.0.0/13 via {a.public}", f"route add 198.18.0.0/16 via {a.public}", f"route add 172.17.0.0/16 via {a.public}")
        a.ip(f"link add muster-wg0 mtu 1420 type veth peer name muster-wg0 mtu 1420 netns {b.path}")
        for h, peer in (a, b), (b, a):
            h.ip("addr add 10.56.0.1/32 dev lo", f"addr add {h.address}/32 dev lo", "route add unreachable 10.56.0.0/13", "link set muster-wg0 address 2:0:0:0:0:1 arp off up",
                 f"route add {peer.block}/24 dev muster-wg0 src {h.address}")
        self.web, self.jail = a.task("web", 2, "/shop/web open back default"), a.task("jail", 3, "/shop/jail internal back")
        self.other, self.vault = a.task("other", 4, "/other open"), a.task("vault", 5, "/bank/vault open")
        self.db, self.db2 = b.task("db", 2, "/shop/db open back"), b.task("db2", 3, "/shop/db open back")
        self.audit, self.front = b.task("audit", 4, "/ops/audit open"), b.task("front", 5, "/shop/front open")
        self.box = a.container("box", 2)
        self.tasks = {a: [self.web, self.jail, self.other, self.vault], b: [self.db, self.db2, self.audit, self.front]}
        self.table = [service("/shop/web", WEB, self.web.member), service("/shop/db", DB, self.db.member), service("/plain", PLAIN),
                      service("/bank/vault", VAULT, self.vault.member, closed=True, reachable_from=["/ops"]), plain_instance("/plain", b.public, OTHER),
                      *(instance(t) for t in self.tasks[a] + self.tasks[b])]

    def start(self, h):
        h.start(f"place {h.block}", *self.table, *(t.lease for t in self.tasks[h]))

    def send(self, *lines):
        for h in self.a, self.b:
            h.send(*lines)


@contextlib.contextmanager
def world():
    w = World()
    w.start(w.a)
    w.start(w.b)
    yield w
    w.a.stop()
    w.b.stop()


def each_source_reaches_what_it_may():
    both = "tcp udp"
    with world() as w:
        a, b = w.a, w.b
        a.run("nft", "table ip ports { chain in { type nat hook prerouting priority -100; "
              f"fib daddr type local th dport 31000 meta l4proto {{ tcp, udp }} dnat to {w.vault.address}:81; }}; }}")
        w.web.setting("conf/all/route_localnet", "1")
        w.web.ip("route del local 127.0.0.0/8 dev lo table local", f"route add 127.0.0.11 via 10.56.0.1 src {w.web.address}")
        expect((w.web, both, w.db.address, OTHER, "db"), (w.web, both, DB, OTHER, "db"), (w.web, "tcp", DB, KNOWN, "proxy"), (w.web, "udp", DB, KNOWN, "db"),
               (w.web, both, WEB, OTHER, "web"), (w.web, both, w.jail.address, OTHER, "jail"), (w.web, both, "127.0.0.11", 4711, "names"),
               (w.web, both, OUTSIDE, OTHER, "outside"), (w.web, "tcp", a.public, OTHER, "host1"),
               (w.web, "tcp", PLAIN, KNOWN, "proxy"), (w.web, "udp", PLAIN, KNOWN, "host2"), (w.db, "udp", PLAIN, KNOWN, "host2"), (w.web, "udp", PLAIN, OTHER, REFUSED),
               (w.web, both, b.address, OTHER, REFUSED), (w.web, both, "10.56.2.99", OTHER, SILENCE), (w.web, "tcp", SERVER, OTHER, SILENCE),
               # segments
               (w.front, both, w.db.address, KNOWN, REFUSED), (w.front, both, DB, KNOWN, REFUSED), (w.front, both, WEB, OTHER, "web"),
               (w.jail, both, DB, OTHER, "db"), (w.jail, both, SERVER, 53, "names"), (w.jail, both, OUTSIDE, OTHER, REFUSED), (w.jail, both, PLAIN, KNOWN, REFUSED),
               (w.jail, both, a.address, OTHER, REFUSED), (w.jail, both, a.public, 31000, REFUSED), (w.jail, both, w.other.address, KNOWN, REFUSED),
               # other groups
               (w.other, both, w.db.address, KNOWN, "db"), (w.other, both, w.db.address, OTHER, REFUSED), (w.other, both, DB, OTHER, REFUSED),
               (w.other, "tcp", DB, KNOWN, "proxy"), (w.other, "udp", DB, KNOWN, "db"), (w.other, both, VAULT, KNOWN, REFUSED),
               (w.other, both, w.vault.address, KNOWN, REFUSED), (w.audit, both, VAULT, OTHER, "vault"), (w.other, both, a.public, 31000, "vault"),
               (w.vault, both, a.public, 31000, "vault"),
               # hosts, and containers on their bridges
               (b, both, w.vault.address, OTHER, "vault"), (b, both, VAULT, OTHER, "vault"), (a, both, VAULT, OTHER, "vault"), (a, "tcp", VAULT, KNOWN, "proxy"),
               (a, both, b.address, OTHER, "host2"), (a, "udp", PLAIN, KNOWN, "host2"), (b, "udp", PLAIN, KNOWN, "host2"), (a, "udp", DB, KNOWN, "db"),
               (w.box, "tcp", DB, KNOWN, "proxy"), (w.box, "udp", DB, KNOWN, "db"), (w.box, both, w.db.address, KNOWN, "db"), (w.box, both, w.web.address, KNOWN, "web"),
               (w.box, both, w.db.address, OTHER, REFUSED), (w.box, both, VAULT, KNOWN, REFUSED), (w.box, both, b.address, OTHER, REFUSED),
               (w.box, "udp", PLAIN, KNOWN, "host2"), (w.box, both, OUTSIDE, OTHER, "outside"),
               # a stranger with routes
               (w.outside, both, a.public, 31000, "vault"),
               *((w.outside, both, ip, KNOWN, SILENCE) for ip in (w.web.address, w.db.address, a.address, "10.56.0.1", WEB, w.box.address)))
        with w.web.dial("tcp", w.db.address, OTHER) as s:
            check(s.getsockopt(socket.IPPROTO_TCP, socket.TCP_MAXSEG) <= 1380, "segments fit into the tunnel")

        for forger in w.other, w.box, w.outside:
            for source in w.web.address, w.audit.address, a.address, b.address, DB:
                with forger.socket("udp") as s:
                    s.setsockopt(socket.SOL_IP, IP_TRANSPARENT, 1)
                    s.bind((source, 0))
                    for target in w.vault, w.db:
                        s.sendto(b"forged", (target.address, KNOWN))
        # A datagram in two fragments, of which only the last comes from its true source.
        for sender, place, part in (w.other, 0x2000, struct.pack("!4H", 4711, KNOWN, 14, 0)), (w.web, 1, b"forged"):
            with sender.entered(), socket.socket(type=socket.SOCK_RAW, proto=socket.IPPROTO_RAW) as s:
                s.sendto(struct.pack("!2B3H2BH", 0x45, 0, 0, 4711, place, 64, 17, 0) + socket.inet_aton(w.web.address) + socket.inet_aton(w.db.address) + part, (w.db.address, 0))
        expect((a, "udp", w.vault.address, KNOWN, "vault"), (a, "udp", w.db.address, KNOWN, "db"))
        check(b"forged" not in w.vault.heard + w.db.heard, "no forged source passes")

        # The receiver judges too, and trusts the sender only about a source that it does not know.
        a.send(service("/bank/vault", VAULT, w.vault.member, closed=True))
        expect((w.audit, both, w.vault.address, OTHER, REFUSED))
        a.send({"type": "instance_gone", "id": "audit"})
        expect((w.audit, both, w.vault.address, OTHER, "vault"))


def flows_follow_their_instances_and_tasks():
    with world() as w, w.web.dial("udp", DB, KNOWN) as udp, w.web.dial("tcp", DB, OTHER) as tcp, w.web.dial("tcp", w.jail.address, OTHER) as old:
        check([hear(udp), hear(tcp), hear(old)] == ["db", "db", "jail"], "the flows work")
        w.send(instance(w.db, "leaving", False))
        check([hear(udp), hear(tcp)] == ["db2", "db"], "UDP moves on, and TCP stays")
        w.send(instance(w.db))
        w.a.stop()
        w.table[-4:-2] = instance(w.db, "down"), instance(w.db2)
        w.start(w.a)
        check([hear(udp), hear(tcp)] == ["db2", "db"], "the choice stays, also with a new agent")

        w.a.run("conntrack", "-F")
        check([hear(old), hear(tcp)] == ["jail", REFUSED], "a forgotten connection goes on, or gets a reset")
        w.a.send(f"lease {w.jail.address}", f"lease {w.jail.address} /new open")
        check(hear(old) == REFUSED, "the next task at an address inherits no flow, whatever the table says")

        w.send(instance(w.db, "down", False), instance(w.db2, "down"))
        expect((w.web, "tcp", DB, KNOWN, "proxy"), (w.web, "tcp udp", DB, OTHER, "db2"))
        w.a.stop()
        w.table[-4:-2] = instance(w.db, "down", False), instance(w.db2, "down")
        w.start(w.a)  # it has never seen an instance that is up
        expect((w.web, "tcp udp", DB, KNOWN, "db2"), (w.other, "tcp", DB, KNOWN, "proxy"), (w.other, "udp", DB, KNOWN, REFUSED))
        w.send(instance(w.db2, "down", False))
        expect((w.web, "tcp udp", DB, OTHER, REFUSED), (w.a, "tcp udp", DB, OTHER, REFUSED))


def a_firewall_opens_nothing_and_is_named():
    with world() as w, w.web.dial("tcp", w.db.address, OTHER) as old:
        a = w.a
        a.stop()
        a.run("nft", "flush ruleset")
        w.vault.heard.clear()
        old.send(b"?")
        expect(*((asker, "tcp udp", w.vault.address, KNOWN, SILENCE) for asker in (w.outside, w.other, w.box, w.audit)), (w.jail, "udp", OUTSIDE, KNOWN, SILENCE))
        check(w.vault.heard + w.outside.heard == [], "without rules, nothing is forwarded")
        w.start(a)
        check(old.recv(9) == b"db", "a connection has only stalled")

        a.run("nft", "flush ruleset")
        a.run("iptables", "-P", "FORWARD", "DROP")
        a.ip("rule del priority 61")
        wait(lambda: w.web.ask("tcp", DB, OTHER, 0.2) == "db", "all rules come back")
        expect((w.web, "tcp udp", w.box.address, OTHER, SILENCE), (w.box, "tcp udp", w.web.address, KNOWN, "web"))  # Docker's policy protects its containers
        a.run("nft", "delete element ip muster-private members { %s }" % w.front.address)
        a.send({"type": "instance_gone", "id": "front"})  # nft refuses this change

        # wg-quick has the first rule, and routers with two uplinks have the second.
        a.run("nft", "table ip vpn { chain marks { type filter hook prerouting priority -150; meta mark set ct mark; ct state new ct mark set 7; }; }")
        expect((w.web, "tcp udp", SERVER, 53, "names"), (w.web, "tcp", DB, KNOWN, "proxy"), (w.box, "tcp", PLAIN, KNOWN, "proxy"), (w.web, "tcp udp", OUTSIDE, OTHER, "outside"),
               (w.box, "tcp udp", VAULT, KNOWN, REFUSED))

        a.run("nft", "table inet wall { chain forward { type filter hook forward priority 0; policy drop; }; }")
        wait(lambda: w.web.ask("udp", w.db.address, OTHER, 0.1) and a.read(0) and "firewall drops" in a.problem, "a firewall is reported")
        a.run("nft", "delete table inet wall")
        wait(lambda: w.web.ask("udp", w.db.address, OTHER, 0.1) and a.read(0) and not a.problem, "the problem ends")

        w.b.stop(b"remove\n")
        left = w.b.run("nft", "list ruleset") + w.b.run("ip", "rule")
        check(not any(word in left for word in ("muster-private", "0x1000000 counter", "proto 109")) and w.b.setting("ip_forward") == "0", "all is removed", left)
        w.b.start()


def leaks(rows, servers):
    """Begin the flows of all rows at once, and name those that reach a server. A row has the asker, its forged address or None, and the destination."""
    with contextlib.ExitStack() as stack:
        streams = {}
        for asker, forged, ip, port in rows:
            for protocol in "tcp", "udp":
                s, text = stack.enter_context(asker.socket(protocol)), f"{asker.name} as {forged} -> {ip}:{port}/{protocol}"
                s.setblocking(False)
                if forged:
                    s.setsockopt(socket.SOL_IP, IP_TRANSPARENT, 1)
                    s.bind((forged, 0))
                if protocol == "tcp":
                    streams[s] = text
                with contextlib.suppress(OSError):
                    s.connect((ip, port))
                    s.send(text.encode())
        time.sleep(0.02)  # A veth delivers during the call, so only the servers' threads need time.
        arrivals = [(server.heard.pop().decode(), server.name) for server in servers for _ in list(server.heard)]
        for s, text in streams.items():
            if s.getsockopt(socket.IPPROTO_TCP, socket.TCP_INFO, 1) == b"\1":  # established
                s.settimeout(10)
                arrivals.append((text, hear(s)))
    # Without translation, a service's address is one more address of the host.
    return [f"{text}: {name}" for text, name in arrivals if "->" in text and not ("-> 198.18." in text and name == "host1")]


def no_part_that_is_removed_opens_anything():
    with world() as w:
        a = w.a
        hidden, apart = a.task("hidden", 6, "/shop/hidden open back"), a.task("apart", 7, "/shop/apart open")
        a.send(hidden.lease, apart.lease, instance(hidden), service("/shop/hidden", "198.18.1.9", hidden.member))
        servers = w.outside, a, w.vault, w.db, w.db2, hidden
        forbidden = [*((asker, None, ip, port) for asker in (w.other, w.box, w.outside) for ip in (w.vault.address, VAULT) for port in (KNOWN, OTHER)),
                     *((asker, w.audit.address, w.vault.address, KNOWN) for asker in (w.other, w.box, w.outside)),
                     (apart, None, hidden.address, KNOWN), (w.other, None, w.db.address, OTHER), (w.jail, None, OUTSIDE, OTHER)]
        to_host = [(w.jail, None, a.public, OTHER)]
        allowed = [(w.web, "tcp", DB, OTHER, "db"), (w.web, "tcp", DB, KNOWN, "proxy"), (w.audit, "tcp", VAULT, OTHER, "vault"), (w.box, "tcp", w.web.address, KNOWN, "web"),
                   (w.outside, "udp", a.public, OTHER, "host1"), (apart, "udp", w.web.address, KNOWN, "web"), (w.jail, "udp", hidden.address, OTHER, "hidden")]
        expect(*allowed)
        wait(lambda: len(leaks([(w.web, None, DB, OTHER)], servers)) == 2, "an allowed flow would count as a leak")

        def rules():
            tables = a.run("nft", "-s", "list ruleset ip").split("table ip ")
            return sorted(line for table in tables if table.startswith("muster") for line in table.splitlines())
        wait(lambda: "drop" in a.run("nft", "list chain ip muster prerouting"), "the table of services knows the private network")
        a.run("nft", "flush ruleset")  # This empties the sets that the kernel fills.
        wait(lambda: all(f"chain {name}" in "".join(rules()) for name in ("guard", "judge")), "the rules are back")
        whole, found = rules(), []
        parts = [(kind, part) for row in json.loads(a.run("nft", "-j", "list ruleset"))["nftables"] for kind, part in row.items()
                 if kind in ("chain", "set", "map") and part["family"] == "ip" and part["table"] in ("muster", "muster-private") and (kind == "chain" or "elem" in part)]
        if cluster.IS_SHORT:
            parts = [(kind, part) for kind, part in parts if re.search("^(from_|to_member|judge|admit|sources|approve|pass$|refuse|members|internal|barred|servers)", part["name"])]
        for removal in ["flush ruleset", *(f"{verb} table ip {name}" for verb in ("flush", "delete") for name in ("muster", "muster-private")),
                        "add table ip muster-private { flags dormant; }", *(f"flush {kind} ip {part['table']} {part['name']}" for kind, part in parts)]:
            a.driver.send_signal(signal.SIGSTOP)
            a.run("nft", removal)
            # Only nftables stands between a task and its own host.
            found += [f"{removal}: {text}" for text in leaks(forbidden + (to_host if removal != "flush ruleset" else []), servers)]
            a.driver.send_signal(signal.SIGCONT)
            wait(lambda: rules() == whole, f"the rules are back after '{removal}'", 20)
        check(not found, "nothing opens meanwhile", "\n".join(found))
        expect(*allowed)


def udp_ports_need_no_place():
    outside = Space("outside")
    outside.ip("link add lan up type bridge", f"addr add {OUTSIDE}/24 dev lan")
    h = Host(3, outside)
    h.setting("ip_forward", "1")
    box, box2, far = h.container("box", 2), h.container("box2", 3), Space("far")
    far.address, far.member = "10.56.2.2", "/shop/db open"
    h.start(service("/shop/db", DB, far.member), instance(far))
    check("muster-private" not in h.run("nft", "list tables"), "the kernel is left alone")
    h.send(service("/plain", PLAIN))
    box2.serve("", 31001, "same port")
    for where, more, answer in (((OUTSIDE, OTHER), {}, "outside"), ((h.public, OTHER, h.public), {}, h.name), (("127.0.0.1", OTHER), {}, h.name),
                                ((h.public, 31000, box2.address), {"container_port": OTHER}, "box2"), ((h.public, 31001, box2.address), {}, "same port")):
        h.send(plain_instance("/plain", *where, **more))
        expect(*((asker, "udp", ip, KNOWN, wanted) for asker in (h, box) for ip, wanted in ((PLAIN, answer), (DB, REFUSED))))
    check("proto 109" not in h.run("ip", "rule"), "there are no routing rules")
    h.stop()


if __name__ == "__main__":
    if os.geteuid() != 0 or b"with-own-network" not in pathlib.Path("/proc/1/cmdline").read_bytes() or not all(map(shutil.which, ("nft", "iptables", "conntrack"))):
        print("skipped: this test needs nft, iptables, conntrack, and a network namespace of its own")
        sys.exit(77)
    cluster.main(each_source_reaches_what_it_may, flows_follow_their_instances_and_tasks, a_firewall_opens_nothing_and_is_named, no_part_that_is_removed_opens_anything,
                 udp_ports_need_no_place)

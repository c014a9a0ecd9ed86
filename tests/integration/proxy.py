"""A real HAProxy under the part of api/traffic that drives it (proxy_driver.c). The test plays the leader, the instances and the clients.

It uses fixed ports, so it runs only in a network namespace of its own (with-own-network). MUSTER_TEST_HAPROXY names another HAProxy."""
import contextlib
import http.client
import http.server
import json
import os
import pathlib
import re
import shutil
import signal
import socket
import ssl
import struct
import subprocess
import sys
import tempfile
import threading
import time
from concurrent.futures import ThreadPoolExecutor

import cluster
from cluster import check, wait

HAPROXY = os.environ.get("MUSTER_TEST_HAPROXY") or shutil.which("haproxy", path="/usr/local/sbin:/usr/sbin")
DRIVER = pathlib.Path(cluster.MUSTER).parent / "tests/integration/proxy_driver"
INNER, PLAIN, TLS = ("127.0.0.2", 7000), ("127.0.0.1", 7080), ("127.0.0.1", 7443)


class Web(http.server.BaseHTTPRequestHandler):
    """Answers with its port and the request's headers. /slow waits, /crash and /reset hang up, /say/SECONDS/HEX sends any bytes, and an upgrade makes it an echo."""
    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True

    def do_GET(self):
        self.server.paths.append(self.path)
        if self.headers["Upgrade"]:
            self.wfile.write(b"HTTP/1.1 101 Switching Protocols\r\nConnection: upgrade\r\nUpgrade: echo\r\nOffered: %s\r\n\r\n" % ",".join(self.headers.get_all("Upgrade")).encode())
            for line in self.rfile:
                self.wfile.write(line)
        if self.headers["Upgrade"] or self.path in ("/crash", "/reset", f"/crash/{self.server.server_port}", self.server.lacked_role):
            if self.path == "/reset":
                self.connection.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))
                os.close(self.connection.detach())
            self.close_connection = True
            return
        if self.path.startswith("/say/"):
            delay, text = self.path.split("/")[2:]
            time.sleep(float(delay))  # a slow instance
            self.wfile.write(bytes.fromhex(text))
            self.close_connection = True
            return
        if self.path == "/slow":
            self.server.may_answer.wait(60)
        body = json.dumps({"port": self.server.server_port, "target": self.requestline.split()[1], **{k.lower(): ",".join(self.headers.get_all(k)) for k in self.headers}}).encode()
        body = body.ljust(300000 if self.path == "/large" else 0)
        cookies = "; ".join(self.headers.get_all("Cookie")).split("; ") if self.path == "/mirror" else []
        self.wfile.write(b"HTTP/1.1 200 OK\r\n%sContent-Length: %d\r\n\r\n%s" % ("".join(f"Set-Cookie: {c}\r\n" for c in cookies).encode(), len(body), body))

    do_POST = do_GET

    def log_message(self, *args):
        pass


class Server(http.server.ThreadingHTTPServer):
    request_queue_size = 128
    lacked_role = None  # a path that it does not answer

    def __init__(self, listens=True):
        super().__init__(("127.0.0.1", 0), Web, bind_and_activate=False)
        self.paths, self.may_answer = [], threading.Event()
        self.server_bind()
        if listens:
            self.listen()

    def listen(self):
        self.server_activate()
        threading.Thread(target=self.serve_forever, args=(60,), daemon=True).start()

    def handle_error(self, *args):
        pass  # HAProxy resets the connections that it needs no more


def service(name, *doors, is_http=True, sticky=False):
    return {"type": "service", "id": name, "ports": [{"id": "p", "http": is_http, "sticky": sticky, "doors": list(doors)}]}


def route(host, path=None, **more):
    return {"kind": "route", "host": host, "path": path, **more}


def public(port):
    return {"kind": "public", "port": port}


def instance(name, server, state="up"):
    port = getattr(server, "server_port", server)
    return {"type": "instance", "id": f"{name}.{port}", "state": state, "endpoints": [{"service": name, "port_id": "p", "ip": "127.0.0.1", "port": port}]}


def ask(at, host="", path="/", method="GET", connection=None, headers=None):
    c = connection or http.client.HTTPConnection(*at, timeout=60)
    c.request(method, path, headers={"Host": host, **(headers or {})})
    r = c.getresponse()
    body = r.read()
    r.seen = json.loads(body) if r.status == 200 else {"port": r.status}
    r.port = r.seen["port"]
    if connection is None:
        c.close()
    return r


def tunnel(at, host=""):
    s = socket.create_connection(at, 60)
    s.sendall(f"GET / HTTP/1.1\r\nHost: {host}\r\nConnection: upgrade\r\nUpgrade: echo\r\n\r\n".encode())
    check(s.recv(4096).startswith(b"HTTP/1.1 101"), "the upgrade passes")
    return s


def echoes(s):
    s.sendall(b"hello\n")
    return s.recv(100) == b"hello\n"


class Proxy:
    def __init__(self, *lines, duties="both", files=None, ip="127.0.0.1"):
        self.root = pathlib.Path(tempfile.mkdtemp(prefix="muster-proxy-"))
        self.dir = self.root / ("too-long-for-a-socket" * 6)
        self.certificates = self.root / "certificates"
        self.certificates.mkdir()
        self.ip = ip
        self.lines, self.mark, self.duties, self.prefix = lines, 0, duties, ["prlimit", f"--nofile={files}"] if files else []

    def __enter__(self):
        self.start(*self.lines)
        return self

    def __exit__(self, *error):
        self.stop("end\n")
        shutil.rmtree(self.root)

    def start(self, *lines):
        self.said = {"applied": {"": "0"}, "connections": {}, "problem": {}, "metric": {}, "requests": {}, "not_503": {}, "seen": {}, "site": {}}
        self.process = subprocess.Popen([*self.prefix, DRIVER, HAPROXY, self.dir, self.certificates, "external,ours", self.duties, self.ip],
                                        stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True, bufsize=1)
        threading.Thread(target=self.read, args=(self.process.stdout, self.said), daemon=True).start()
        self.apply({"type": "begin"}, *lines, {"type": "end"})

    @staticmethod
    def read(output, said):
        for line in output:
            kind, key, value = line.rstrip("\n").split("\t")
            if kind == "requests":
                value = tuple(a + int(b) for a, b in zip(said[kind].get(key, (0, 0, 0)), value.split()))
            said[kind][key] = value

    def stop(self, last=""):
        self.process.stdin.write(last)
        self.process.stdin.close()
        check(self.process.wait(60) == 0, "the driver ends well")

    def send(self, *lines):
        self.mark += 1
        self.process.stdin.write("".join(json.dumps(line) + "\n" for line in (*lines, {"type": "ping", "n": self.mark})))

    def is_applied(self):
        return self.said["applied"][""] == str(self.mark)

    def apply(self, *lines):
        self.send(*lines)
        wait(self.is_applied, "the changes are applied", every=0.002)

    def problem(self, name):
        return "".join(self.said["problem"].get(f"{source} {name}", "") for source in ("haproxy", "gateway"))

    def open_connections(self, line):
        return self.said["connections"].get(line["id"])

    def metric(self, name):
        self.process.stdin.write("metrics\n")
        self.apply()
        return int(self.said["metric"].get("traffic/" + name, -1))

    def master(self, folder):
        return int((self.dir / folder / "haproxy.pid").read_text().split()[0])

    def worker(self, folder="gateway"):
        with contextlib.suppress(OSError, IndexError), socket.socket(socket.AF_UNIX) as s:
            s.connect(f"/proc/{self.master(folder)}/cwd/admin.sock")
            s.sendall(b"show info\n")
            return int(s.makefile().read().split("\nPid: ")[1].split()[0])

    def reload(self, folder):
        """Reload while no agent runs. An agent leaves up to two seconds between its reloads."""
        before = self.worker(folder)

        def master_waits():
            with contextlib.suppress(OSError), socket.socket(socket.AF_UNIX) as s:
                s.connect(f"/proc/{self.master(folder)}/cwd/master.sock")
                s.sendall(f"@!{before} show info\n".encode())
                s.shutdown(socket.SHUT_WR)
                return re.search("Stopping: 1|Can't find", s.makefile().read())
        os.kill(self.master(folder), signal.SIGUSR2)
        wait(master_waits, "the reload is over", every=0.005)


def wait_for_port(port):
    def is_open():
        with socket.socket() as s:
            return s.connect_ex(("127.0.0.1", port)) == 0
    wait(is_open, f"the port {port} opens")


def requests_find_their_app_without_a_reload():
    a, b, c = Server(), Server(), Server()
    with Proxy() as p:
        p.apply(service("/a", route("a.example"), route("a.example", "/api/old"), route("*.example"), {"kind": "inner", "port": 7000}), instance("/a", a),
                service("/b;\\ #'", route("a.example", "/api"), route("ours.test", groups=["ours"]), route("theirs.test", groups=["theirs"])), instance("/b;\\ #'", b),
                service("/empty", route("empty.example"), route("safe.example", "/x", https=True)),
                service("/sticky", route("sticky.example"), sticky=True), instance("/sticky", b), instance("/sticky", c))
        for host, path, wanted in (("a.example", "/", a), ("A.Example.:7080", "/api", b), ("a.example", "/api/x?y", b), ("a.example", "/apis", a), ("a.example", "/api/old/1", a),
                                   ("a.example", "/api/older", b), ("any.example", "/api", a), ("two.more.example", "/", 404), ("example", "/x.example/", 404),
                                   ("ours.test", "/", b), ("theirs.test", "/", 404), ("empty.example", "/", 503)):
            check(ask(PLAIN, host, path).port == getattr(wanted, "server_port", wanted), "the request goes to its app", host, path)
        for method, status in (("GET", 301), ("POST", 308)):
            r = ask(PLAIN, "safe.example:7080", "/x/y?z", method)
            check((r.status, r.getheader("Location")) == (status, "https://safe.example:7443/x/y?z"), "plain requests are redirected", r.status, r.getheaders())
        check("redirects to HTTPS" in p.problem("/empty"), "a redirect without a certificate is reported", p.said)
        forged = {"X-Forwarded-For": "192.0.2.1", "X-Forwarded-Proto": "https", "X-Forwarded-Host": "x", "Forwarded": "for=x", "X-Real-IP": "x"}
        seen = {k: v for k, v in ask(PLAIN, "a.example", headers=forged).seen.items() if "forward" in k or "real" in k}
        check(seen == {"x-forwarded-for": "127.0.0.1", "x-forwarded-port": "7080", "x-forwarded-proto": "http"}, "clients cannot forge their origin", seen)
        seen = ask(INNER, headers=forged).seen
        check(seen["x-forwarded-proto"] == "https" and seen["x-forwarded-for"].startswith("192.0.2.1,127."), "an app can pass the origin on", seen)
        first = ask(PLAIN, "sticky.example")
        cookie = {"Cookie": first.getheader("Set-Cookie").split(";")[0]}
        check({ask(PLAIN, "sticky.example", headers=cookie).port for _ in range(4)} == {first.port}, "a client with the cookie stays")
        p.apply(instance("/sticky", first.port, "leaving"))
        check(ask(PLAIN, "sticky.example", headers=cookie).port not in (first.port, 503), "the cookie does not lead to a withdrawn instance")
        p.apply({"type": "service_gone", "id": "/b;\\ #'"})
        check(ask(PLAIN, "a.example", "/api").port == a.server_port, "a removed route is gone")
        check(p.metric("haproxy/reloads_total") == 0, "nothing needed a reload")
        check("Uid:\t0" not in open(f"/proc/{p.worker()}/status").read() and (p.dir / "admin.sock").stat().st_mode & 0o77 == 0, "the worker is not root, and only the agent commands it")
        p.apply(*(service(f"/many/{k}", route(f"{k}.test")) for k in range(40)), instance("/many/39", c))
        wait(lambda: ask(PLAIN, "39.test").port == c.server_port, "a reload brings more backends")
        p.apply(service("/twin", public(INNER[1])))
        check(not p.problem("/twin"), "a gateway with an address of its own may use the number of the inner port", p.said)
        wait_for_port(INNER[1])
        check((p.metric("apps//empty/requests_total"), p.metric("apps//empty/errors_total")) == (1, 1), "requests and errors are counted", p.said)


def a_path_is_routed_as_the_instance_will_read_it():
    root, api, admin = Server(), Server(), Server()
    p = Proxy(service("/root", route("a.test"), route("*.wild.test")), instance("/root", root),
              service("/api", route("a.test", "/api"), route("*.wild.test", "/api"), route("only.test", "/api", groups=["ours"])), instance("/api", api),
              service("/admin", route("a.test", "/api/admin"), route("*.wild.test", "/api/admin")), instance("/admin", admin))
    make_certificate("a.test", p.certificates / "a.crt", p.certificates / "a.key")
    climbing = ["/api/..", "/api/../x", "/api/%2e%2e/x", "/api/.%2E/x", "/api/..%2fx", "/api/a%2F..%2F..%2Fx", "/api/..\\x", "/api/a\\..\\..\\x", "/api/..%5Cx", "/api/..;/x",
                "/api/..;a=b/x", "/api/..%3b/x", "/api//../x", "/api/%252e%252e/x", "/api/..%00", "/api/..?q", "/api/%zz/../../x", "/api/" + "a/" * 5000 + "../x"]
    unchanged = ["/api/a..b", "/api/..a/b../...", "/api/x?to=../../%2e%2e//", "/api/group%2Fname", "/api/./x", "/api/.well-known", "/api/x;v=1", "/api/http://b.test//c",
                 "/api/%7Eann/%C3%A4%20", "/api/100%", "/api/%zz", "/api/%2561dmin", "/api/" + "a/" * 5000]
    respelt = ["/api/%61dmin/a%2Fb?q", "/%61pi/admin/a%2Fb?q", "/api//admin/a%2Fb?q", "//api/admin/a%2Fb?q", "/api/./admin/a%2Fb?q", "/api/%2E/admin/a%2Fb?q"]
    unclear = ["/api%2Fadmin", "/api/admin%2fx", "/api\\admin", "/api/%5cadmin", "/api/admin;x", "/api/;x/admin", "/api;x%2Fy/admin", "/api/%61dmin/%zz", "/api/%61dmin/%"]
    rows = [*((path, 400, None) for path in climbing + unclear), *((path, api.server_port, path) for path in unchanged),
            *((path, admin.server_port, "/api/admin/a%2Fb?q") for path in respelt), ("/a%2Fb//c", root.server_port, "/a%2Fb//c")]

    def raw(host, target, method="GET"):
        with socket.create_connection(PLAIN, 60) as s:
            s.sendall(f"{method} {target} HTTP/1.1\r\nHost: {host}\r\n\r\n".encode())
            r = http.client.HTTPResponse(s)
            r.begin()
            return json.load(r) if r.status == 200 else {"port": r.status}

    with p:
        for host, before in ("a.test", ""), ("x.wild.test", ""), ("a.test", "http://a.test"):
            for path, port, target in rows:
                seen = raw(host, before + path)
                check(seen["port"] == port and (target is None or seen["target"] in (target, before + target)), "the path has its fate", host, before + path[:99], seen)
        for host, target, port in (("a.test", "api/admin", 400), ("a.test", "x:/api/admin", 400), ("only.test:80?", "http://only.test:80?/api/", 400),
                                   ("a.test", "http://a.test", root.server_port), ("only.test", "/api/../x", 400), ("only.test", "/%61pi", api.server_port), ("only.test", "/%61pis", 404)):
            check(raw(host, target)["port"] == port, "the target has its fate", target)
        check(raw("a.test", "*", "OPTIONS")["port"] == 501, "a question to the whole server passes")
        rows = [row for row in rows if len(row[0]) < 99]
        said = subprocess.run(["curl", "-skg", "--noproxy", "*", "--http2", "--path-as-is", "-H", "Host: a.test", "-w", "%{stderr}%{http_version} %{http_code}\n",
                               *(f"https://127.0.0.1:7443{row[0]}" for row in rows)], capture_output=True, text=True, timeout=60).stderr
        check(said.splitlines() == ["2 400" if port == 400 else "2 200" for _, port, _ in rows], "the same holds for HTTP/2", said)


def an_instance_is_drained_in_old_workers_too():
    a, b = Server(), Server()
    web = service("/web", route("web.test"), public(7001), {"kind": "inner", "port": 7000})
    with Proxy(web, instance("/web", a), service("/db", public(7002), is_http=False), instance("/db", a)) as p, ThreadPoolExecutor() as pool:
        slow = pool.submit(ask, PLAIN, "web.test", "/slow")
        wait(lambda: "/slow" in a.paths, "the request arrives")
        leaving = instance("/web", a, "leaving")
        p.apply(instance("/web", b), leaving)
        check(p.open_connections(leaving) == "1" and ask(PLAIN, "web.test").port == b.server_port, "it is withdrawn, and still has a request", p.said)
        a.may_answer.set()
        check(slow.result().port == a.server_port, "the request completes")
        wait(lambda: p.open_connections(leaving) == "0", "it is drained")

        kept = [http.client.HTTPConnection(*at, timeout=60) for at in (PLAIN, INNER, ("127.0.0.1", 7001))]
        check([ask(None, "web.test", connection=c).port for c in kept] == [b.server_port] * 3, "clients keep connections")
        websocket, database = tunnel(PLAIN, "web.test"), tunnel(("127.0.0.1", 7002))
        p.apply(service("/other", public(7003)))
        wait(lambda: p.metric("haproxy/reloads_total") == 1, "a new port needs a reload")
        leaving = instance("/web", b, "leaving"), instance("/db", a, "leaving")
        p.apply(instance("/web", a), *leaving)
        check([p.open_connections(i) for i in leaving] == ["1", "1"], "the old worker's connections count", p.said)
        for c in kept:
            r = ask(None, "web.test", connection=c)
            check(r.port == a.server_port and r.will_close == (c.port != INNER[1]), "the old worker passes the request on, and sends the client away", r.seen, r.getheaders())
            check(r.seen["x-forwarded-for"].count("127.") == 1, "the client's address is passed on", r.seen)
        check(echoes(websocket) and echoes(database), "tunnels outlive the reload")
        websocket.close()
        wait(lambda: p.open_connections(leaving[0]) == "0", "the first is drained")
        database.close()
        wait(lambda: p.open_connections(leaving[1]) == "0", "the second is drained")
        wait(lambda: p.metric("haproxy/old_workers") == 0, "the old worker ends")


def no_request_is_lost_in_replacements_and_reloads():
    servers = [Server(), Server()]
    is_over = threading.Event()

    def client(at, keeps):
        c = http.client.HTTPConnection(*at, timeout=60) if keeps else None
        statuses = set()
        while not is_over.wait(0.01):
            statuses.add(ask(at, "web.test", method="POST", connection=c).status)
        return statuses

    with Proxy(service("/web", route("web.test"), {"kind": "inner", "port": 7000}), instance("/web", servers[0])) as p, ThreadPoolExecutor(4) as pool:
        clients = [pool.submit(client, at, keeps) for at in (PLAIN, INNER) for keeps in (True, False)]
        try:
            for k in range(4):
                old, new = servers[k % 2], servers[1 - k % 2]
                leaving = instance("/web", old, "leaving")
                p.apply(service("/other", public(7010 + k)), instance("/web", new), leaving)
                wait(lambda: p.open_connections(leaving) == "0", "the instance is drained")
                count = len(old.paths)
                wait_for_port(7010 + k)
                goal = len(new.paths) + 12
                wait(lambda: len(new.paths) > goal, "requests go on")
                check(len(old.paths) == count, "a drained instance gets nothing")
        finally:
            is_over.set()
        check([c.result() for c in clients] == [{200}] * 4, "all requests succeed")


def a_crash_and_a_gap_are_bridged():
    a, b, dead = Server(), Server(), Server(listens=False)
    with Proxy(service("/web", route("web.test")), instance("/web", a), instance("/web", b), service("/db", public(7002), is_http=False), instance("/db", a)) as p, \
            ThreadPoolExecutor() as pool:
        path = f"/crash/{a.server_port}"
        check({ask(PLAIN, "web.test", path).port for _ in range(2)} == {b.server_port}, "a GET is repeated at another instance")
        check(502 in {ask(PLAIN, "web.test", path, "POST").port for _ in range(2)}, "a POST is not")
        p.apply(instance("/web", dead))
        check({ask(PLAIN, "web.test", method="POST").status for _ in range(8)} == {200}, "a refused connection is tried at another instance")
        dead.listen()
        wait(lambda: ask(PLAIN, "web.test").port == dead.server_port, "an instance that works again gets traffic again")
        p.apply(instance("/db", a, "leaving"))
        waiting = pool.submit(ask, ("127.0.0.1", 7002))
        ask(PLAIN, "web.test")
        p.apply(instance("/db", b))
        check(waiting.result().port == b.server_port, "a connection waits for the next instance")


def a_request_is_repeated_once_but_refusals_do_not_count():
    servers, dead = [Server() for _ in range(7)], [Server(listens=False) for _ in range(4)]
    with Proxy(service("/web", route("web.test"), public(7001), {"kind": "inner", "port": 7000}), *(instance("/web", s) for s in servers),
               service("/few", route("few.test"), sticky=True), *(instance("/few", s) for s in (*dead, servers[0]))) as p:
        for at in PLAIN, INNER, ("127.0.0.1", 7001):
            for path, is_pooled in ("/crash", False), ("/reset", False), ("/crash", True), ("/reset", True):
                client = http.client.HTTPConnection(*at, timeout=60)
                for s in servers:
                    if is_pooled:
                        ask(None, "web.test", connection=client)
                    s.paths.clear()
                status = ask(None, "web.test", path, connection=client).status
                check((status, sum(s.paths.count(path) for s in servers)) == (502, 2), "two instances get the request", at, path, status, [s.paths for s in servers])
        check({ask(PLAIN, "few.test").status for _ in range(2)} == {200}, "a request passes four instances that refuse it")
        p.apply(service("/other", public(7002)))  # the gateway's counters are read before its reload
        wait(lambda: p.metric("apps//web/errors_total") >= 8, "the errors are counted")


def each_request_is_counted_once_for_its_instance():
    def say(status, delay=0, length=0):
        return f"/say/{delay}/" + f"HTTP/1.1 {status} X\r\nConnection: close\r\nContent-Length: {length}\r\n\r\n".encode().hex()

    def send(name, line, rest="\r\n"):
        with socket.create_connection(INNER if name == "inner" else PLAIN, 60) as s, contextlib.suppress(ConnectionError):
            s.sendall(f"{line} HTTP/1.1\r\nHost: {name}\r\nConnection: close\r\n{rest}".encode())
            s.recv(4096)

    def app(name, slow_ms=600000, release=True):
        return {**service(f"/{name}", route(name)), "slow_ms": slow_ms, "release": release}, instance(f"/{name}", a)

    def counted(name, *numbers):
        key = f"/{name}" if name == "none" else instance(f"/{name}", a)["id"]
        wait(lambda: p.said["requests"].get(key, (0,))[0] >= numbers[0], f"the requests of {name} are reported")
        check(p.said["requests"][key] == numbers, "requests, bad and slow ones are right", name, p.said["requests"])

    a, b, dead = Server(), Server(), Server(listens=False)
    half, whole = "Content-Length: 2\r\n\r\nx", "Content-Length: 1\r\n\r\nx"
    rows = {"missing": ((1, 0, 0), f"GET {say(404)}"), "error": ((1, 1, 0), f"GET {say(500)}"), "garbled": ((1, 1, 0), "GET /say/0/00ff0d0a0d0a"),
            "closed": ((1, 1, 0), "POST /crash"), "cut": ((1, 0, 0), f"GET {say(200, length=9)}"), "unknown-method": ((1, 0, 0), "ODD /"),
            "reset": ((1, 1, 0), "POST /reset"), "closed-twice": (None, "GET /crash"), "reset-twice": (None, "GET /reset"),
            "timed": ((1, 0, 1), f"POST {say(200, 0.1)}", whole), "timed-upload": ((1, 0, 0), f"POST {say(200, 0.1)}", half),
            "maintenance": ((1, 1, 0), f"GET {say(503)}"), "timed-maintenance": ((1, 1, 1), f"GET {say(503, 0.1)}"),
            "patient": ((1, 0, 0), f"GET {say(200, 1.1)}"), "stalled": (None, "POST /say/1.5/", half),
            "junk": (None, "POST /slow", "Transfer-Encoding: chunked\r\n\r\nzz\r\n"), "inner": ((1, 1, 1), f"GET {say(500, 1.5)}")}
    table = [*(line for name in (*rows, "socket", "pair", "timed-h2") for line in app(name, 20 if "timed" in name else 600000)), *app("calm", release=False), app("none")[0],
             service("/tcp", public(7001), is_http=False), instance("/tcp", b), {**service("/inner", {"kind": "inner", "port": 7000}), "release": True}]
    p = Proxy(*table)
    make_certificate("a.test", p.certificates / "a.crt", p.certificates / "a.key")
    with p, ThreadPoolExecutor(len(rows)) as pool:
        wait_for_port(7001)
        for upload in [], ["-XPOST"]:  # the second one has no length
            subprocess.run(["curl", "-sk", "--noproxy", "*", "--http2", "-HHost: timed-h2", *upload, f"https://127.0.0.1:7443{say(200, 0.1)}"], timeout=60)
        counted("timed-h2", 2, 0, 1)
        list(pool.map(lambda name: send(name, *rows[name][1:]), rows))
        p.apply(instance("/pair", dead))  # a start would check it, and take it out
        check([ask(PLAIN, name).status for name in ("none", "pair", "pair", "pair", "calm")] == [503, 200, 200, 200, 200], "a refusal is hidden from the client")
        with tunnel(PLAIN, "socket"):
            counted("socket", 1, 0, 0)
        for name, (numbers, *_) in {**rows, "none": [(1, 1, 0)], "pair": [(3, 0, 0)]}.items():
            if numbers:
                counted(name, *numbers)
        for name, count in ("error", "1"), ("closed", "1"), ("maintenance", "0"), ("timed-maintenance", "0"):
            wait(lambda: p.said["not_503"].get(instance(f"/{name}", a)["id"]) == count, f"a 503 is told from other failures: {name}")
        for name in "closed-twice", "reset-twice":
            wait(lambda: p.said["seen"].get(instance(f"/{name}", a)["id"]) == "1", f"a failed repeat counts once: {name}")
        wait(lambda: p.said["requests"].get(instance("/pair", dead)["id"]) in [(k, k, 0) for k in (1, 2, 3)], "a refusal counts against its instance")
        check(instance("/pair", dead)["id"] not in p.said["seen"], "no visitor has seen that refusal")
        p.apply(instance("/calm", a, "leaving"))
        counted("calm", 1, 0, 0)
        p.apply(instance("/calm", a))
        send("calm", f"GET {say(500)}")
        p.apply(service("/other", public(7002)))
        wait(lambda: p.metric("haproxy/reloads_total") == 1, "a new port needs a reload")
        counted("calm", 2, 1, 0)
        check(not [key for key in p.said["requests"] if key.startswith(("/stalled", "/junk", "/tcp"))], "faults of clients and TCP do not count", p.said)
        p.apply(*app("patient", 20))
        send("patient", f"GET {say(200, 0.1)}")
        counted("patient", 2, 0, 1)
        p.stop()
        p.start(*table, service("/other", public(7002)))
        send("patient", f"GET {say(500, 0.1)}")
        counted("patient", 1, 1, 0)
        a.may_answer.set()


def only_connections_to_a_dead_host_are_ended():
    pooled, busy, database, alive = servers = [Server() for _ in range(4)]
    lines = [service(f"/{k}", public(7001 + k), is_http=server is not database) for k, server in enumerate(servers)]
    with Proxy(*lines, *(instance(f"/{k}", server) for k, server in enumerate(servers)), service("/tcp", public(7005), is_http=False), instance("/tcp", alive)) as p, \
            socket.create_server(("127.0.0.1", 0)) as deaf, ThreadPoolExecutor(8) as pool:
        at = [("127.0.0.1", 7001 + k) for k in range(6)]
        quiet, doomed, idle = tunnel(at[4]), tunnel(at[2]), tunnel(at[2])
        p.apply(service("/deaf", public(7006), is_http=False), instance("/deaf", deaf.getsockname()[1]))
        wait(lambda: p.metric("haproxy/old_workers") == 1, "an old worker has the tunnels")
        sender, content = socket.create_connection(at[5], 60), bytes(32 << 20)
        upload, receiver = pool.submit(sender.sendall, content), deaf.accept()[0]
        slow, lost = pool.submit(ask, at[3], "", "/slow"), pool.submit(ask, at[1], "", "/slow", "POST")
        wait(lambda: "/slow" in busy.paths and "/slow" in alive.paths, "the requests arrive")
        client = http.client.HTTPConnection(*at[0], timeout=60)
        ask(None, connection=client)
        own = socket.create_connection(pooled.server_address, 60)
        ports = ", ".join(str(server.server_port) for server in (pooled, busy, database))
        subprocess.run(["nft", f"table ip dead {{ chain in {{ type filter hook input priority 0; tcp dport {{ {ports} }} drop; }}; }}"], check=True)
        try:
            own.sendall(b"GET")
            doomed.sendall(b"hello\n")
            with contextlib.suppress(http.client.RemoteDisconnected):  # HAProxy may pass the end of a reused connection on
                check(ask(None, method="POST", connection=client).status == 502, "a request on a pooled connection fails")
            check(lost.result().status == 502, "a request that had arrived fails")
            for s in doomed, idle:
                with contextlib.suppress(ConnectionResetError):
                    check(s.recv(1) == b"", "the connections of an old worker end too")
            check(own.getsockopt(socket.SOL_SOCKET, socket.SO_ERROR) == 0, "another program's connection is left alone")
        finally:
            subprocess.run(["nft", "delete table ip dead"], check=True)
            alive.may_answer.set()
        check(slow.result().status == 200 and echoes(quiet), "a slow instance and a quiet connection are left alone")
        check(len(receiver.makefile("rb").read(len(content))) == len(content) and upload.result() is None, "so is an instance that reads nothing for long")


def no_request_gets_an_idle_connection_to_a_dead_host():
    dead, alive = Server(), Server()
    with Proxy(service("/web", route("web.test"), {"kind": "inner", "port": 7000}), instance("/web", dead)) as p:
        clients = [http.client.HTTPConnection(*at, timeout=60) for at in (PLAIN, INNER)]

        def is_used(folder):
            with socket.socket(socket.AF_UNIX) as s:
                s.connect(f"/proc/{p.master(folder)}/cwd/admin.sock")
                s.sendall(b"show servers state\n")
                return bool(re.search(rf":{dead.server_port} \S+ \d 0 ", s.makefile().read()))

        def wait_for_use(goal, what):
            wait(lambda: [is_used("."), is_used("gateway")] == [goal] * 2, what)

        def answers():
            return {ask(None, "web.test", method="POST", connection=client).port for client in clients * 4}

        with tunnel(INNER):  # HAProxy may close its idle connections at any time, but not this one
            check(answers() == {dead.server_port}, "both proxies have connections")
            p.apply(instance("/web", alive))
            subprocess.run(["nft", f"table ip dead {{ chain in {{ type filter hook input priority 0; tcp dport {dead.server_port} drop; }}; }}"], check=True)
            try:
                wait_for_use(False, "the instance is taken out, although no request has failed")
                check(answers() == {alive.server_port}, "the other instance gets all requests")
                p.apply(instance("/web", alive, "down"))
                wait_for_use(True, "the last instance is never left out")
                p.apply(instance("/web", alive))
                wait_for_use(False, "a stand-in takes its place")
            finally:
                subprocess.run(["nft", "delete table ip dead"], check=True)
            wait_for_use(True, "the instance is used again when it answers")


def make_certificate(name, chain, key):
    subprocess.run(["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-subj", "/CN=" + name, "-out", chain, "-keyout", key],
                   check=True, capture_output=True)
    return ssl.PEM_cert_to_DER_cert(chain.read_text())


def certificate_of(name):
    context = ssl._create_unverified_context()
    with contextlib.suppress(ConnectionRefusedError), context.wrap_socket(socket.create_connection(TLS, 60), server_hostname=name) as s:
        return s.getpeercert(True)


def dated_certificate(file, names, begins, ends, key="ec"):
    """The times are in days from now. The file gets the key too."""
    d = pathlib.Path(tempfile.mkdtemp(dir=file.parents[1]))
    (d / "index").touch()
    (d / "conf").write_text(f"[ca]\ndefault_ca=c\n[c]\ndatabase=index\nnew_certs_dir=.\nrand_serial=yes\ndefault_md=sha256\npolicy=p\nx509_extensions=x\n[p]\nCN=supplied\n"
                            f"[x]\nsubjectAltName={','.join('DNS:' + name for name in names.split())}\n")
    dates = [time.strftime("%Y%m%d%H%M%SZ", time.gmtime(time.time() + days * 86400)) for days in (begins, ends)]
    subprocess.run(["sh", "-ec", f"openssl req -newkey {'ec -pkeyopt ec_paramgen_curve:P-256' if key == 'ec' else key} -nodes -subj /CN=none -keyout key -out request;"
                    f"openssl ca -batch -notext -config conf -selfsign -keyfile key -in request -out chain -startdate {dates[0]} -enddate {dates[1]}"],
                   cwd=d, check=True, capture_output=True)
    (d / "both").write_text((d / "chain").read_text() + (d / "key").read_text())
    (d / "both").rename(file)
    return ssl.PEM_cert_to_DER_cert((d / "chain").read_text())


def a_valid_certificate_wins_and_an_end_is_announced():
    p = Proxy()
    rows = (
        ("a-expired", "one.test", -90, -1), ("b-early", "One.test", 1, 90), ("c-valid", "one.test", -1, 89), ("d-exact", "x.wild.test", -90, -1), ("e-wild", "*.wild.test", -1, 89),
        ("f-wild", "*.old.test one.test", -90, -1), ("g-rsa", "x.old.test", -1, 89, "rsa:2048"), ("h-ending", "ending.test", -77, 13), ("i-short", "short.test", -4, 2),
        ("j-renewed", "y.wild.test", -77, 13), ("k-long", "long.test", -350, 15), ("z-next", "now.test", -1, 89))
    with ThreadPoolExecutor() as pool:
        files = dict(pool.map(lambda row: (row[0], dated_certificate(p.certificates / f"{row[0]}.pem", *row[1:])), rows))
    with p:
        wanted = {"one.test": "c-valid", "unknown.test": "c-valid", "x.wild.test": "e-wild", "x.old.test": "g-rsa", "y.old.test": "f-wild", "ending.test": "h-ending"}
        seen = {name: file for name in wanted for der in [certificate_of(name)] for file in files if files[file] == der}
        check(seen == wanted, "each name has its certificate", seen)
        text = wait(lambda: p.problem(""), "there is a problem")
        check([file for file in files if file in text] == ["f-wild", "h-ending"] and "f-wild.pem has expired on 20" in text and "h-ending.pem expires on 20" in text,
              "it names those that need work", text)
        check(p.metric("certificates/ending") == 2 and abs(p.metric("certificates/first_end_timestamp_seconds") - time.time() + 86400) < 3600, "the metrics say so too", p.said)
        for file in "f-wild", "h-ending":
            (p.certificates / f"{file}.pem").unlink()
        dated_certificate(p.certificates / "l-last-seconds.pem", "now.test last.test", -90, 5 / 86400)
        wait(lambda: "l-last-seconds.pem has expired" in p.problem("") and certificate_of("now.test") == files["z-next"], "a certificate gives way when it ends")
        check(p.metric("certificates/ending") == 1, "the deleted ones do not count", p.said)


def a_bad_certificate_or_a_taken_port_stops_nothing_else():
    a = Server()
    p = Proxy(service("/web", route("web.test", https=True)), instance("/web", a), service("/taken", public(7001)), service("/fine", public(7002)), instance("/fine", a))
    d = p.certificates
    (d / "bot.test").mkdir()
    (d / "a-bad.pem").write_text("nonsense")
    wanted = {"web.test": make_certificate("web.test", d / "web.crt", d / "web.key"), "bot.test": make_certificate("bot.test", d / "bot.test/fullchain.pem", d / "bot.test/privkey.pem")}
    with socket.create_server(("127.0.0.1", 7001), reuse_port=True) as other, p:
        wait(lambda: all(certificate_of(name) == der for name, der in wanted.items()), "the good certificates are served")
        wait(lambda: "a-bad.pem cannot be used" in p.problem("") and "7001 is taken" in p.problem("/taken") and not p.problem("/web"), "the faults are reported")
        taken = time.monotonic()
        seen = ask(None, "web.test", connection=http.client.HTTPSConnection(*TLS, context=ssl._create_unverified_context())).seen
        check((seen["x-forwarded-proto"], seen["x-forwarded-port"]) == ("https", "7443") and ask(("127.0.0.1", 7002)).status == 200, "the others are served", seen)
        (d / "web.key").write_text("half")
        new = make_certificate("new.test", p.root / "chain", p.root / "key")
        (d / "a-bad.pem").write_text((p.root / "key").read_text() + (p.root / "chain").read_text())
        wait(lambda: certificate_of("new.test") == new and "earlier version stays" in p.problem("") and "a-bad" not in p.problem(""), "the directory is read again")
        check(certificate_of("web.test") == wanted["web.test"], "a spoilt certificate keeps its earlier version")
        wait(lambda: time.monotonic() > taken + 4, "the port has been taken for longer than two reloads need")
        still_taken = time.monotonic()
        p.apply(service("/later", public(7003)))
        wait_for_port(7003)
        other.close()
        p.apply({"type": "service_gone", "id": "/later"})  # each reload tries the port
        wait(lambda: not p.problem("/taken"), "the freed port is tried again")
        check(time.monotonic() - still_taken > min(still_taken - taken, 15) - 0.01, "a port is not taken from a program that may be restarting")
        wait_for_port(7001)


def visitors_do_not_block_inner_traffic():
    a = Server()
    with Proxy(service("/web", route("web.test"), {"kind": "inner", "port": 7000}), instance("/web", a), service("/thief", public(7000)), files=256, ip="0.0.0.0") as p, \
            contextlib.ExitStack() as stack:
        check("kept for the traffic between apps" in p.problem("/thief"), "the inner port is no public port", p.said)
        for _ in range(110):
            stack.enter_context(socket.create_connection(PLAIN, 60))
        wait(lambda: "The gateway's HAProxy has reached its limit of 102 connections" in p.problem(""), "the limit is reported")
        check(ask(INNER).status == 200 and p.metric("gateway/connections_open") == p.metric("gateway/connections_limit") == 102, "an inner request passes", p.said)
        stack.close()
        wait(lambda: not p.problem("") and ask(PLAIN, "web.test").status == 200, "the gateway recovers")


def no_change_cuts_a_connection_to_a_database():
    a = Server()
    lines = service("/db", public(7001), {"kind": "inner", "port": 7000}, is_http=False), instance("/db", a), service("/web", route("web.test")), instance("/web", a)
    with Proxy(*lines) as p, ThreadPoolExecutor() as threads:
        p.stop()
        websocket, pool = tunnel(PLAIN, "web.test"), []

        def pile_up(folder, at):
            for _ in range(17):
                pool.append(tunnel(at))
                p.reload(folder)
        p.reload("gateway")
        list(threads.map(pile_up, ("", "gateway"), (INNER, ("127.0.0.1", 7001))))
        p.start(*lines)
        inner = p.worker("")
        p.apply(service("/other", public(7002)))
        wait_for_port(7002)
        check(p.worker("") == inner, "a public port does not concern the inner HAProxy")
        check(websocket.recv(1) == b"", "a gateway's worker without a TCP connection is ended")
        p.apply(*(service(f"/many/{k}", {"kind": "inner", "port": 8000 + k}) for k in range(50)))
        wait(lambda: p.metric("haproxy/reloads_total") == 2, "many inner services need a reload")
        check(all(map(echoes, pool)), "all connections live")


def freeze(pid):
    """One thread takes the signal, and the others still answer until that one has had a processor."""
    os.kill(pid, signal.SIGSTOP)
    wait(lambda: all("\nState:\tT" in path.read_text() for path in pathlib.Path(f"/proc/{pid}/task").glob("*/status")), "all threads have stopped", every=0.002)


def a_stalled_old_worker_keeps_its_connections_and_holds_up_no_change():
    a, b = Server(), Server()
    db = service("/db", {"kind": "inner", "port": 7000}, is_http=False)
    with Proxy(db, instance("/db", a)) as p:
        p.stop()
        database, old, leaving = tunnel(INNER), p.worker(""), instance("/db", a, "leaving")
        p.reload("")
        p.start(db, instance("/db", a))
        freeze(old)
        try:
            p.send(leaving)
            wait(lambda: "does not respond" in p.problem(""), "the silence is reported")
            p.send(instance("/db", b))
            check(ask(INNER).port == b.server_port, "a new instance gets traffic")
            check(not p.is_applied() and p.open_connections(leaving) is None, "the gateway's word alone confirms nothing", p.said)
        finally:
            os.kill(old, signal.SIGCONT)
        wait(lambda: p.is_applied() and p.open_connections(leaving) == "1" and not p.problem(""), "the old worker counts again")
        check(echoes(database), "its connection lives")


def a_worker_that_stalls_before_its_handover_holds_up_no_change():
    a, b = Server(), Server()
    db = service("/db", {"kind": "inner", "port": 7000}, is_http=False)
    with Proxy(db, instance("/db", a)) as p:
        p.stop()
        database, old = tunnel(INNER), p.worker("")
        p.reload("")
        freeze(old)
        try:
            p.start(db, instance("/db", a), instance("/db", b))
            check({ask(INNER).port for _ in range(4)} == {a.server_port, b.server_port}, "a new instance gets traffic")
        finally:
            with contextlib.suppress(ProcessLookupError):
                os.kill(old, signal.SIGCONT)
        check(echoes(database), "the change has not waited for the old worker's end")


def listening_sockets():
    return sorted(line.split()[9] for line in open("/proc/net/tcp") if line.split()[3] == "0A" and int(line.split()[1][-4:], 16) in (7001, 7080, 7443))


def the_gateway_moves_to_its_own_process_without_a_loss():
    """A gateway without names has one HAProxy in the main directory, as every host of version 0.2.0."""
    a, b = Server(), Server()
    web, is_over = service("/web", route("web.test"), public(7001), {"kind": "inner", "port": 7000}), threading.Event()

    def client():
        statuses = set()
        while not is_over.is_set():
            statuses.add(ask(PLAIN, "web.test", method="POST").status)
        return statuses

    p = Proxy(web, instance("/web", a), duties="gateway")
    make_certificate("web.test", p.certificates / "web.crt", p.certificates / "web.key")
    with p, ThreadPoolExecutor() as pool:
        check(not (p.dir / "gateway").exists(), "one duty needs one HAProxy")
        sockets, websocket, kept = listening_sockets(), tunnel(PLAIN, "web.test"), http.client.HTTPConnection(*PLAIN, timeout=60)
        ask(None, "web.test", connection=kept)
        (p.certificates / "bad.pem").write_text("nonsense")
        clients = [pool.submit(client) for _ in range(2)]
        try:
            p.stop()
            p.duties = "both"
            p.start(web, instance("/web", a))
            wait(lambda: "route:" not in (p.dir / "table.map").read_text() and "bad.pem" in p.problem(""), "the first HAProxy gives up the routes")
            leaving = instance("/web", a, "leaving")
            p.apply(instance("/web", b), leaving)
        finally:
            is_over.set()
        check([c.result() for c in clients] == [{200}] * 2 and len(sockets) == 3 and listening_sockets() == sockets, "the same sockets serve all requests", sockets, listening_sockets())
        check(ask(None, "web.test", connection=kept).port == ask(INNER).port == b.server_port, "a client of the first worker reaches the new gateway")
        wait(lambda: p.open_connections(leaving) == "1", "the first worker's connection counts")
        check(echoes(websocket) and p.problem("").count("bad.pem") == 1, "it lives, and a problem is reported once", p.said)
        p.apply(service("/other", public(7002)))
        wait_for_port(7002)
        inner = p.worker("")
        p.stop()
        p.duties = "inner"
        p.start(web, instance("/web", b))
        wait(lambda: not listening_sockets() and not (p.dir / "gateway").exists(), "a host that is no gateway has no process for it")
        check(p.worker("") == inner and ask(INNER).status == 200, "the inner one stays")


def haproxy_outlives_the_agent_and_is_watched():
    a, b = Server(), Server()
    web = service("/web", route("web.test"), public(7001))
    with Proxy(web, instance("/web", a)) as p:
        p.apply(service("/gone", route("gone.test")), instance("/gone", a))
        worker, websocket = p.worker(), tunnel(PLAIN, "web.test")
        p.stop()
        check(ask(PLAIN, "gone.test").status == 200, "traffic flows without the agent")
        leaving = instance("/web", a, "leaving")
        p.start(web, leaving, instance("/web", b), service("/new", route("new.test")), instance("/new", a))
        check([ask(PLAIN, host).port for host in ("web.test", "web.test", "new.test", "gone.test")] == [b.server_port, b.server_port, a.server_port, 404], "the differences are mended")
        check(p.worker() == worker and echoes(websocket) and p.open_connections(leaving) == "1", "the same worker serves", p.said)

        freeze(worker)
        p.send(instance("/new", a, "leaving"), instance("/new", b))
        wait(lambda: "does not respond" in p.problem(""), "a stopped HAProxy is noticed")
        check(not p.is_applied(), "nothing is confirmed meanwhile")
        os.kill(worker, signal.SIGKILL)
        wait(lambda: p.is_applied() and p.worker() not in (None, worker) and not p.problem(""), "a killed HAProxy is back")
        check(ask(PLAIN, "new.test").port == b.server_port and p.open_connections(leaving) == "0", "it has the newest table", p.said)


def only_the_holder_of_a_role_gets_and_keeps_connections():
    def member(server):
        line = instance("/db", server)
        line["endpoints"][0].update(role_path="/primary", role_port=server.server_port)
        return line

    def is_closed(s):
        with contextlib.suppress(ConnectionError):
            return not echoes(s)
        return True
    a, b, at = Server(), Server(), ("127.0.0.1", 7001)
    b.lacked_role = "/primary"
    db = service("/db", public(7001), is_http=False)
    db["ports"][0].update(role_of="p", role_path="/primary", role_port="p")
    with Proxy(db, member(b), member(a)) as p:
        links = [tunnel(at)]
        p.apply(service("/reload", public(7002)))
        wait(lambda: socket.socket().connect_ex(("127.0.0.1", 7002)) == 0, "HAProxy has reloaded")
        links += [tunnel(at) for _ in range(4)]
        check(all(map(echoes, links)) and "/" not in b.paths, "the holder has all connections")
        a.lacked_role, b.lacked_role = "/primary", None
        wait(lambda: all(map(is_closed, links)), "the old and the new worker close them")
        check(ask(at).port == b.server_port, "the next holder gets the traffic")


if __name__ == "__main__":
    if os.geteuid() != 0 or b"with-own-network" not in pathlib.Path("/proc/1/cmdline").read_bytes() or not HAPROXY or not shutil.which("nft"):
        print("skipped: this test needs HAProxy, nft, and a network namespace of its own")
        sys.exit(77)
    cluster.main(requests_find_their_app_without_a_reload, a_path_is_routed_as_the_instance_will_read_it, an_instance_is_drained_in_old_workers_too,
                 no_request_is_lost_in_replacements_and_reloads, a_crash_and_a_gap_are_bridged, a_request_is_repeated_once_but_refusals_do_not_count,
                 no_request_gets_an_idle_connection_to_a_dead_host, only_the_holder_of_a_role_gets_and_keeps_connections,
                 only_connections_to_a_dead_host_are_ended, a_valid_certificate_wins_and_an_end_is_announced, a_bad_certificate_or_a_taken_port_stops_nothing_else,
                 visitors_do_not_block_inner_traffic, no_change_cuts_a_connection_to_a_database, the_gateway_moves_to_its_own_process_without_a_loss,
                 a_stalled_old_worker_keeps_its_connections_and_holds_up_no_change, a_worker_that_stalls_before_its_handover_holds_up_no_change,
                 each_request_is_counted_once_for_its_instance, haproxy_outlives_the_agent_and_is_watched)

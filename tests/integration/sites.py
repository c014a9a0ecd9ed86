"""What the gateway does for sites, with a real HAProxy under the driver of proxy.py. A client chooses its address on the loopback."""
import base64
import contextlib
import hashlib
import http.client
import json
import os
import pathlib
import socket
import subprocess
import sys
import tempfile
from concurrent.futures import ThreadPoolExecutor

import grpc

import cluster
from cluster import check, wait
from proxy import HAPROXY, INNER, PLAIN, TLS, Proxy, Server, ask, instance, make_certificate, public, route, service, wait_for_port

OFFICE, STRANGER, BALANCER = "127.0.0.9", "127.0.0.16", "127.0.1.1"
NETWORKS = ["127.0.0.8/29", "192.0.2.128/25", "2001:db8:8000::/33"]
WEB_PORT, TCP_PORT = ("127.0.0.1", 7001), ("127.0.0.1", 7002)
ODD_TEXT = r"""default-src 'self'; "a" %[src] %ci 100% %41 $HOME ${HOME} # \n \\ a:b, <<"""
PAGE = f"<!doctype html>\r\n<p>Zurück um 9\t{ODD_TEXT}\n".encode().ljust(8192, b"x").decode()


def gateway(*lines, flags=(), **more):
    p = Proxy(*lines, **{"duties": "gateway", **more})
    p.prefix = ["env", *flags]
    return p


def speaking(line, **members):
    line["ports"][0].update(members)
    return line


def visit(source, host, path="/", *headers, at=PLAIN, first="", method="GET"):
    """Returns None if the gateway hangs up."""
    try:
        with socket.create_connection(at, 60, (source, 0)) as s:
            s.sendall("\r\n".join([f"{first}{method} {path} HTTP/1.1", f"Host: {host}", *headers, "", ""]).encode("latin-1"))
            r = http.client.HTTPResponse(s)
            r.begin()
            r.body = r.read()
    except ConnectionError:
        return None
    r.seen = json.loads(r.body) if r.status == 200 else {}
    check(r.status < 400 or r.body == PAGE.encode() or (r.status == 400 or r.getheader("Content-Type") == "text/plain") and b"127." not in r.body, "the page is plain", r.status, r.body)
    return r


def guarded(web):
    return (service("/web", route("a.test"), route("a.test", "/Docs"), route("a.test", "/admin", allowed=NETWORKS), route("staff.test", allowed=NETWORKS),
                    route("www.a.test", redirect_to="a.test"), route("safe.test", prefers_https=True), route("rpc.test", "/safe", prefers_https=True), route("label.test", https=True),
                    {**public(7001), "allowed": NETWORKS}), instance("/web", web),
            service("/tcp", {**public(7002), "allowed": NETWORKS}, is_http=False), instance("/tcp", web))


def own_answers_are_counted(p):
    p.apply(service("/slow", route("slow.test", timeout=1), route("crash.test")), instance("/slow", Server()), service("/empty", route("empty.test")))
    rows = {"no_route": (404, "other.test", "/"), "not_allowed": (403, "staff.test", "/"), "redirect": (301, "www.a.test", "/"), "unclear_address": (400, "a.test", "/../x"),
            "bad_request": (400, "a.test", "/", "Bad header"), "no_instance": (503, "empty.test", "/"), "slow_answer": (504, "slow.test", "/slow"),
            "bad_answer": (502, "crash.test", "/crash")}
    check(ask(PLAIN, "a.test", "/say/0/" + b"HTTP/1.1 503 Own\r\n\r\n".hex()).status == 503, "the app's own 503 does not count")
    socket.create_connection(PLAIN).close()
    for reason, (status, *request) in rows.items():
        check(visit(STRANGER, *request).status == status, "the gateway answers", reason)
    wait(lambda: all(p.metric(f"gateway/{reason}/answers_total") > 0 for reason in rows), "each reason is counted", every=0.5)
    check(all(p.metric(f"gateway/{reason}/answers_total") == 1 for reason in rows), "and only once", p.said["metric"])


def only_allowed_networks_get_in(p):
    for source, status in ("127.0.0.7", 403), ("127.0.0.8", 200), ("127.0.0.15", 200), (STRANGER, 403):
        for at in PLAIN, WEB_PORT:
            check(visit(source, "a.test", "/admin/x", f"X-Forwarded-For: {OFFICE}", at=at).status == status, "the network decides", source, at)
        check((visit(source, "", at=TCP_PORT) is None) == (status == 403), "also for TCP", source)
    for path in ("//admin", "/%61dmin", "/./admin", "/x/../admin", "/admin;x", "/admin%2fx", "/Admin", "/%41DMIN/x", "/admin%20", "/admin%09",
                 "/admin?x", "//x/admin", "/\\x/admin", "http://a.test/admin"):
        check(visit(STRANGER, "a.test", path).status in (400, 403), "no spelling gets round", path)
    for host in "STAFF.test.:80", "staff.test, a.test", "a.test:@staff.test", "staff.test\r\nHost: a.test":
        check(visit(STRANGER, host).status in (400, 403), "no Host gets round", host)
    for path in "/", "/Admins", "/Docs/A%20b", "/a%20b":
        check(visit(STRANGER, "a.test", path).status == 200, "the rest is open", path)
    for offers, status in (["h2c"], 200), (["echo, TLS/1.0", "echo"], 200), (["echo"], 101):
        check(visit(STRANGER, "a.test", "/", "Connection: upgrade", *(f"Upgrade: {o}" for o in offers)).status == status, "no tunnel carries further requests", offers)
    # Newer versions of HAProxy take h2c out before the rules run, and keep the other offers.
    r = visit(STRANGER, "a.test", "/", "Connection: upgrade", "Upgrade: echo, H2C", "Upgrade: echo")
    check((r.status, r.getheader("Offered")) in ((200, None), (101, "echo,echo")), "the instance is never offered h2c", r.status, r.getheaders())
    many = [f"2001:db8::{k:x}:0/125" for k in range(31)]
    for last, status in ("::/0", 403), ("0.0.0.0/0", 503), (STRANGER, 503):
        p.apply(service("/empty", route("empty.test", allowed=[*many, last])))
        check(visit(STRANGER, "empty.test").status == status, "the longest list changes at once", last)


def names_and_paths_are_changed(p, web):
    p.apply(service("/api", route("b.test", "/v1.0/api", strip=True)), instance("/api", web))
    for path, wanted in ("", "/"), ("?q=/v1.0/api", "/?q=/v1.0/api"), ("/v1.0/api/a:b%2F", "/v1.0/api/a:b%2F"), ("//x.test/", "/x.test/"):
        for prefix in "/v1.0/api", "/v1.0//%61pi":
            seen = visit(STRANGER, "b.test", prefix + path, "X-Forwarded-Prefix: /x").seen
            check((seen.get("target"), seen.get("x-forwarded-prefix")) == (wanted, "/v1.0/api"), "the prefix is removed once", prefix, path, seen)
    check([visit(STRANGER, "b.test", path).status for path in ("/v1.0/api../x", "/v1.0/api/../x")] == [404, 400], "no dots are left over")
    for method, port, status in ("GET", "", 301), ("POST", ":7080", 308):
        r = visit(STRANGER, "www.a.test" + port, "/x?y", "X-Forwarded-Proto: https", method=method)
        check((r.status, r.getheader("Location")) == (status, f"http://a.test{port}/x?y"), "the other name redirects", r.getheaders())
    check(visit(STRANGER, "safe.test", "/", "X-Forwarded-Proto: http").status == 200, "no redirect leads to a missing certificate")
    wait(lambda: visit(STRANGER, "rpc.test", "/safe?x").getheader("Location") == "https://rpc.test:7443/safe?x", "a name with a certificate redirects")


def a_password_guards_a_route(p, web):
    def locked(password, *where, **more):
        salt = "0123456789abcdef"
        return route(*where, credentials=f"team/{salt}/{hashlib.sha256((password + salt).encode()).hexdigest()}", allowed=["100::"], **more)

    def login(text):
        return "Authorization: Basic " + base64.b64encode(text.encode()).decode()
    for password, former in ("first", "First"), (":a b:%[src]'ä:", "first"):
        p.apply(service("/locked", route("c.test"), locked(password, "c.test", "/admin"), locked(password, "d.test", allowed_with_credentials=NETWORKS),
                        locked(password, "rpc.test", "/locked", prefers_https=True)), instance("/locked", web))
        right = login(f"team:{password}")
        r = visit(STRANGER, "c.test", "/admin", right)
        check(r.status == 200 and "authorization" not in r.seen, "the password opens the route, and the app does not get it", r.status, r.seen)
        for wrong in "Accept: */*", "Authorization: Basic", "Authorization: Basic !", *map(login, (f"team:{former}", f"other:{password}", "team:", "team", "team:" + "x" * 9000)):
            r = visit(STRANGER, "c.test", "/admin", wrong)
            check(r.status == 401 and r.getheader("WWW-Authenticate").startswith("Basic realm="), "others are asked for it", wrong[:80], r.status)
    check("authorization" in visit(STRANGER, "c.test", "/", right).seen, "an open route keeps the header")
    for path in "//admin", "/%61dmin", "/Admin", "/.well-known/acme-challenge/../../admin":
        check(visit(STRANGER, "c.test", path).status in (400, 401), "each spelling needs the password", path)
    seen = [visit(source, "d.test", "/", *headers).status for source, *headers in ((STRANGER, right), (OFFICE,), (OFFICE, right))]
    check(seen == [403, 401, 200], "with allowFrom, a visitor needs both", seen)
    check(visit(STRANGER, "rpc.test", "/locked").status == 301, "the redirect to HTTPS comes before the prompt")


def large_headers_pass():
    cookies = [f"Cookie: c{k}={'x' * 4082}" for k in range(16)]
    for version, url in ("--http1.1", "http://127.0.0.1:7080/mirror"), ("--http2", "https://127.0.0.1:7443/mirror"):
        sent = cookies if version == "--http1.1" else cookies[:15]  # curl sends no more
        said = subprocess.run(["curl", "-ski", "--noproxy", "*", version, "-HHost: a.test", *("-H" + c for c in sent), url], capture_output=True, text=True, timeout=60).stdout
        check(said.count("set-cookie: ") == len(sent), "64 kB pass in both directions", version, said[:200])


def no_proxy_loads_the_hosts_authorities(p):
    for folder in ".", "gateway":
        with socket.socket(socket.AF_UNIX) as s:
            s.connect(f"/proc/{p.master(folder)}/cwd/admin.sock")
            s.sendall(b"show ssl ca-file; show info\n")
            said = s.makefile().read()
        check("\nPid: " in said and "system-ca" not in said, "the CAs take no memory", folder, said[:200])


def grpc_reaches_an_instance(p):
    server = grpc.server(ThreadPoolExecutor(2), [grpc.method_handlers_generic_handler("t.T", {
        "Echo": grpc.stream_stream_rpc_method_handler(lambda requests, _: requests),
        "Fail": grpc.unary_unary_rpc_method_handler(lambda _, context: context.abort(grpc.StatusCode.NOT_FOUND, "none"))})])
    port = server.add_insecure_port("127.0.0.1:0")
    server.start()

    def publish(*doors):
        p.apply(speaking(service("/rpc", route("rpc.test"), {"kind": "inner", "port": 7000}, public(7001), *doors), http2=True, tcp_inside=True), instance("/rpc", port))

    def call(channel):
        messages = [b"a", b"b" * 200000]
        check(list(channel.stream_stream("/t.T/Echo")(iter(messages), timeout=60)) == messages, "a stream passes")
        check(channel.unary_unary("/t.T/Fail").future(b"", timeout=60).code() == grpc.StatusCode.NOT_FOUND, "and a status")
    publish()
    options = [("grpc.enable_http_proxy", 0), ("grpc.default_authority", "rpc.test"), ("grpc.ssl_target_name_override", "rpc.test")]
    channels = [grpc.secure_channel("ipv4:%s:%d" % TLS, grpc.ssl_channel_credentials((p.certificates / "a.crt").read_bytes()), options),
                *(grpc.insecure_channel("ipv4:%s:%d" % at, options) for at in (PLAIN, INNER, WEB_PORT))]
    for channel in channels:
        call(channel)
    check(p.metric("haproxy/reloads_total") == 0, "nothing has needed a reload so far")
    kept = [http.client.HTTPConnection(*PLAIN, timeout=60, source_address=(source, 0)) for source in (OFFICE, STRANGER, STRANGER)]
    check([ask(None, "a.test", connection=c).status for c in kept] == [200] * 3, "clients stay connected")
    publish(public(7003))
    wait_for_port(7003)
    p.apply()
    check([ask(None, "staff.test", connection=c).status for c in kept[:2]] == [200, 403] and ask(None, "b.test", "/v1.0/api/x", connection=kept[2]).seen["target"] == "/x",
          "an old worker passes on the client and the whole path")
    for channel in channels:
        call(channel)
        channel.close()
    server.stop(0).wait()


def a_site_gets_what_expose_asks_for():
    web = Server()
    p = gateway(*guarded(web), duties="both")
    make_certificate("rpc.test", p.certificates / "a.crt", p.certificates / "a.key")
    with p:
        own_answers_are_counted(p)
        only_allowed_networks_get_in(p)
        names_and_paths_are_changed(p, web)
        a_password_guards_a_route(p, web)
        large_headers_pass()
        no_proxy_loads_the_hosts_authorities(p)
        grpc_reaches_an_instance(p)


def a_small_limit_for_headers_names_its_flag():
    def curl(version, url, cookies, *more):
        words = [f"-HCookie: c{k}={'x' * 4000}" for k in range(cookies)]
        return subprocess.run(["curl", "-sk", "--noproxy", "*", "-w", " %{http_code}", version, "-HHost: a.test", *words, *more, url], capture_output=True, text=True, timeout=60).stdout
    p = gateway(*guarded(Server()), flags=["EDGE_SMALL=1"])
    make_certificate("a.test", p.certificates / "a.crt", p.certificates / "a.key")
    with p:
        ways = ("--http1.1", "http://127.0.0.1:7080/"), ("--http2", "https://127.0.0.1:7443/")
        for way in ways:
            said = curl(*way, 4)
            check(said.endswith(" 200"), "16 kB of cookies pass", way, said[-200:])
            said = curl(*way, 5)
            check(said.endswith(" 431") and "--gateway_header_limit" in said, "one more cookie is refused", way, said[-200:])
        check(curl(*ways[0], 4, "-d", "x" * 5000).endswith(" 200"), "the body does not count")
        wait(lambda: p.metric("gateway/large_headers/answers_total") == len(ways), "the refusals are counted", every=0.5)


def maintenance_closes_the_domains(p, web):
    def shop(**maintenance):
        salt = "0123456789abcdef"
        doors = (route("shop.test"), route("*.shop.test"), route("www.shop.test", redirect_to="shop.test"), route("shop.test", "/staff", allowed=many),
                 route("locked.test", credentials=f"team/{salt}/{hashlib.sha256(('x' + salt).encode()).hexdigest()}"))
        return {**service("/shop", *doors), "release": True, "maintenance": maintenance or None}, instance("/shop", web)
    many = [*(f"2001:db8::{k:x}:0/125" for k in range(31)), OFFICE]
    p.apply(*shop(retryAfterSeconds=120, allowFrom=many))
    web.paths.clear()
    for host, path in ("shop.test", "/"), ("a.shop.test", "/x//y"), ("locked.test", "/"), ("shop.test", "/.well-known/acme-challenge/a/b"):
        r = visit(STRANGER, host, path, f"X-Forwarded-For: {OFFICE}")
        check((r.status, r.getheader("Retry-After"), r.getheader("Cache-Control")) == (503, "120", "no-store") and b"maintenance" in r.body, "the domain is closed", host, path, r.status)
    check(not web.paths, "no request reaches the app", web.paths)
    rows = [(200, OFFICE, "shop.test", "/staff"), (401, OFFICE, "locked.test"), (403, STRANGER, "shop.test", "/staff"), (301, STRANGER, "www.shop.test"), (200, STRANGER, "limited.test"),
            (200, BALANCER, "shop.test", "/", "X-Forwarded-For: 2001:db8::1:7"), (503, BALANCER, "shop.test", "/", "X-Forwarded-For: 2001:db8::1:8"),
            (200, STRANGER, "shop.test", "/.well-known/acme-challenge/token")]
    for status, *request in rows:
        check(visit(*request).status == status, "listed clients, other rules, other services and the CA are not affected", request)
    p.apply(*shop(page=PAGE))
    p.stop()
    r = visit(OFFICE, "shop.test")
    check((r.status, r.getheader("Content-Type"), r.body.decode()) == (503, "text/html; charset=utf-8", PAGE), "the page stays text, also without an agent", r.status, r.body[:200])
    with contextlib.closing(http.client.HTTPConnection(*PLAIN, timeout=60)) as c:
        check([ask(None, "shop.test", method=method, connection=c).status for method in ("HEAD", "POST", "GET")] == [503] * 3, "each method gets a valid response")
    p.start(*p.lines, *shop(retryAfterSeconds=1))
    check(b"maintenance" in visit(STRANGER, "shop.test").body, "the next agent removes the page")
    p.apply(*shop())
    check(visit(STRANGER, "shop.test").status == 200, "the mode ends")


def each_client_has_its_own_limit(p):
    def statuses(count, client, path="/login", source=BALANCER):
        return [visit(source, "limited.test", path, f"X-Forwarded-For: {client}").status for _ in range(count)]
    check(statuses(4, "192.0.2.1") == [200, 200, 200, 429], "the fourth request is refused")
    rows = [(429, "::ffff:192.0.2.1"), (429, "192.0.2.9, 192.0.2.1"), (429, "192.0.2.1", "//login/x"), (400, "192.0.2.1", "/LOGIN"), (200, "192.0.2.1", "/"), (200, "192.0.2.1", "/api"),
            (200, "192.0.2.2"), (200, "::ffff:192.0.2.3"), (200, "192.0.2.1", "/login", STRANGER),
            (200, "2001:db8::1"), (200, "2001:db8::2"), (200, "2001:db8::3:0:0:1"), (429, "2001:db8::4"), (200, "2001:db8:0:1::1"),
            (200, "unknown"), (200, "x"), (200, "y"), (429, "z"), (429, "192.0.2.1", "/login/admin")]
    for status, *request in rows:
        check(statuses(1, *request) == [status], "the true client and the route decide", request)
    check(visit(BALANCER, "limited.test", "/login", "X-Forwarded-For: 192.0.2.1").getheader("Retry-After") == "60", "the client learns when to return")
    check(set(statuses(20, "192.0.2.1", "/")) == {200}, "a route without a limit has none")
    wait(lambda: p.metric("gateway/over_limit/answers_total") == 8, "the refusals are counted", every=0.5)
    check(p.said["requests"] and not any(counts[1] for counts in p.said["requests"].values()), "and no instance is blamed", p.said["requests"])


def headers_stay_text(p, web):
    def site(headers):
        p.apply(service("/csp", route("csp.test", headers=headers), route("csp.test", "/a", per_minute=100), route("csp.test", "/a/b", headers="X-B:b\n"), route("plain.test")),
                instance("/csp", web))

    def seen(host, path):
        return {name: value for name, value in visit(STRANGER, host, path).getheaders() if name.startswith(("x-", "content-security"))}
    site(f"Content-Security-Policy:{ODD_TEXT}\nX-Frame-Options:DENY\n")
    wanted = {"content-security-policy": ODD_TEXT, "x-frame-options": "DENY"}
    for host, path, headers in ("csp.test", "/", wanted), ("csp.test", "/a", wanted), ("csp.test", "/a/b/c", {"x-b": "b"}), ("csp.test", "/a/bc", wanted), ("plain.test", "/", {}):
        check(seen(host, path) == headers, "the nearest route with headers decides", host, path, seen(host, path))
    own = b"HTTP/1.1 200 OK\r\nx-frame-options: a\r\nX-Frame-Options: b\r\nContent-Length: 2\r\n\r\n{}"
    check(visit(STRANGER, "csp.test", "/say/0/" + own.hex()).headers.get_all("X-Frame-Options") == ["DENY"], "they replace those of the app")
    largest = {f"x-{k:02}": "v" * 90 for k in range(32)}
    site("".join(f"{name}:{value}\n" for name, value in largest.items()))
    check(seen("csp.test", "/large") == largest, "the largest set fits into a full buffer")
    site(None)
    check(seen("csp.test", "/") == {}, "they go at once")


def a_site_defends_itself():
    web = Server()
    limited = service("/limited", route("limited.test"), route("limited.test", "/login", per_minute=3), route("limited.test", "/login/admin"),
                      route("limited.test", "/api", per_minute=3))
    with gateway(limited, instance("/limited", web), flags=[f"EDGE_TRUSTED={BALANCER}", "EDGE_SMALL=1"]) as p:
        worker = p.worker(".")
        maintenance_closes_the_domains(p, web)
        each_client_has_its_own_limit(p)
        headers_stay_text(p, web)
        check(worker and p.worker(".") == worker, "nothing has needed a reload")


def the_log_is_json_and_has_a_limit(p, log):
    def logged():  # HAProxy may drop a line
        visit(STRANGER, "a.test", "/", "Bad header")
        visit(BALANCER, "a.test", '/"a\\?secret', "X-Forwarded-For: 192.0.2.1", 'User-Agent: "\\\t' + "\xff" * 900, method="POST")
        with contextlib.suppress(FileNotFoundError):
            return [e for e in map(json.loads, log.read_text().split("\n")[:-1]) if e["path"] == '/"a\\']
    e = wait(logged, "the request is logged without its query", every=0.3)[0]
    check((e["client"], e["peer"], e["method"], e["host"], e["status"], e["agent"][:4]) == ("192.0.2.1", BALANCER, "POST", "a.test", 200, '"\\\t\xff'), "with its facts", e)
    p.stop()
    for _ in range(80):
        visit(STRANGER, "other.test", "/" + '"' * 900, "User-Agent: " + "\xff" * 900)
    p.start()
    older = log.with_suffix(".1")
    wait(older.exists, "the next agent writes what has waited")
    lines = older.read_bytes()
    check(all(map(json.loads, lines.splitlines())) and len(lines) <= 32768, "each half keeps its limit")


def trusted_proxies_name_the_client_and_the_scheme():
    with tempfile.TemporaryDirectory() as folder, gateway(*guarded(Server()), flags=["EDGE_TRUSTED=127.0.1.0/24,198.51.100.1", f"EDGE_LOG={folder}/log"]) as p:
        for chain, status in (("192.0.2.200", 200), ("192.0.2.127", 403), ("192.0.2.200, 192.0.2.1", 403), ("192.0.2.1, 192.0.2.200, 198.51.100.1", 200), ("192.0.2.200, unknown", 403),
                              ("192.0.2.200\r\nX-Forwarded-For: 192.0.2.1", 403), ("192.0.2.200:555", 200), ("::ffff:192.0.2.200", 200), ("2001:db8:ffff::1", 200),
                              ("2001:db8:7fff::1", 403), ("c000:2c8::", 403), ("listed", 403), ("", 403), ('192.0.2.200", 192.0.2.1', 403), ('"a,"b", 192.0.2.200', 200),
                              ('192.0.2.200, 127.0.1.1"' + "\xff," * 30000 + "192.0.2.1", 403)):
            for at in PLAIN, WEB_PORT:
                check(visit(BALANCER, "staff.test", "/", f"X-Forwarded-For: {chain}", at=at).status == status, "the last untrusted address is the client", chain, at)
        told = "X-Forwarded-For: 192.0.2.200", "X-Forwarded-Proto: https", "X-Forwarded-Host: h", "X-Real-IP: x"
        for source, wanted in (BALANCER, [f"192.0.2.200,{BALANCER}", "https", "443", "h", "192.0.2.200"]), (STRANGER, [STRANGER, "http", "7080", None, None]):
            seen = visit(source, "a.test", "/", *told).seen
            check([*(seen.get("x-forwarded-" + k) for k in ("for", "proto", "port", "host")), seen.get("x-real-ip")] == wanted, "only a proxy's headers count", seen)
        check(visit(STRANGER, "staff.test", "/", *told).status == 403 and visit(OFFICE, "", at=TCP_PORT), "others are who they are")
        for source, host, scheme, wanted in ((BALANCER, "safe.test", "https", None), (BALANCER, "label.test", "https", None), (BALANCER, "safe.test", "http", "https://safe.test/"),
                                             (BALANCER, "www.a.test", "https", "https://a.test/"), (STRANGER, "label.test", "https", "https://label.test:7443/")):
            check(visit(source, host, "/", f"X-Forwarded-Proto: {scheme}").getheader("Location") == wanted, "the real scheme decides", source, host, scheme)
        the_log_is_json_and_has_a_limit(p, pathlib.Path(folder, "log"))


def the_proxy_protocol_comes_in_and_goes_on():
    def header(client, port=25):
        return f"PROXY TCP4 {client} 198.51.100.9 4000 {port}\r\n"
    with gateway(*guarded(Server()), flags=[f"EDGE_TRUSTED={BALANCER}", "EDGE_PROXY=1"]) as p, socket.create_server(("127.0.0.1", 0)) as mail:
        for at in PLAIN, WEB_PORT:
            check(visit(BALANCER, "staff.test", at=at, first=header("192.0.2.200")).seen.get("x-forwarded-for") == "192.0.2.200", "the header names the client", at)
            check(visit(BALANCER, "staff.test", "/", f"X-Forwarded-For: {OFFICE}", at=at, first=header("192.0.2.1")).status == 403, "who is no proxy", at)
            check(visit(STRANGER, "staff.test", at=at, first=header(OFFICE)).status == 400 and visit(OFFICE, "staff.test", at=at).status == 200, "others come without it", at)
        check(visit(BALANCER, "label.test", first=header(OFFICE, 443)).seen.get("x-forwarded-proto") == "https", "the balancer has ended TLS")
        p.apply(speaking(service("/mail", public(7002), is_http=False), proxy=True), instance("/mail", mail.getsockname()[1]), {"type": "service_gone", "id": "/tcp"})
        mail.settimeout(60)
        with socket.create_connection(TCP_PORT, 60, (BALANCER, 0)) as s:
            s.sendall(header("192.0.2.1").encode())

            def names_client():  # a health check may come first
                with mail.accept()[0] as c, contextlib.suppress(ConnectionError):
                    return c.recv(20) == b"\r\n\r\n\0\r\nQUIT\n\x21\x11\0\x0c" + socket.inet_aton("192.0.2.1")
            wait(names_client, "the instance learns the client")


if __name__ == "__main__":
    if os.geteuid() != 0 or b"with-own-network" not in pathlib.Path("/proc/1/cmdline").read_bytes() or not HAPROXY:
        print("skipped: this test needs HAProxy, and a network namespace of its own")
        sys.exit(77)
    cluster.main(a_site_gets_what_expose_asks_for, a_small_limit_for_headers_names_its_flag, a_site_defends_itself,
                 trusted_proxies_name_the_client_and_the_scheme, the_proxy_protocol_comes_in_and_goes_on)

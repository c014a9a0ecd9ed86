"""The cluster's certificates and its console in a real HAProxy. As in proxy.py, the test plays the leader."""
import base64
import concurrent.futures
import contextlib
import http.client
import os
import pathlib
import socket
import ssl
import sys

import cluster
from authority import Authority
from cluster import check, wait
from proxy import HAPROXY, PLAIN, TLS, Proxy, Server, Web, ask, dated_certificate, instance, make_certificate, public, route, service

ALL = {"type": "node", "id": "sites", "kind": "all_sites"}
CHALLENGE = "/.well-known/acme-challenge/"
CLIENT = ssl._create_unverified_context()


def site(name, version=None, **more):
    return {"type": "node", "id": f"site:{name}", "kind": "site", "name": name, "version": version, "thumbprint": "print", **more}


def offer(p, name, version, has_wrong_key=False):
    chain, key = p.root / "chain", p.root / "key"
    der = make_certificate(name, chain, key)
    if has_wrong_key:
        make_certificate(name, p.root / "other", key)
    (p.root / "keys").mkdir(exist_ok=True)
    (p.root / "keys" / version).write_bytes(base64.b64encode(chain.read_bytes() + b"\r\n\nclear map table.map\n\n" + key.read_bytes()))
    return der


def reports(p, name, text):
    wait(lambda: p.said["site"].get(name, "").startswith(text), f"{name} has '{text}'")


def served(name):
    with contextlib.suppress(OSError), CLIENT.wrap_socket(socket.create_connection(TLS, 60), server_hostname=name) as s:
        return s.getpeercert(True)


def ask_securely(name, path="/", **more):
    with contextlib.closing(http.client.HTTPConnection(*TLS)) as c:
        c.sock = CLIENT.wrap_socket(socket.create_connection(TLS, 60), server_hostname=name)
        return ask(TLS, name, path, connection=c, **more)


def certificates_come_and_go():
    web = service("/web", route("a.test"), route("own.test")), instance("/web", Server())
    with Proxy(*web, site("a.test"), ALL) as p:
        reports(p, "a.test", "- ")
        worker, keys = p.worker(), p.root / "https"
        answer = cluster.request(PLAIN[1], "GET", CHALLENGE + "to-K_1", headers={"Host": "A.test:80"})[2]
        check(answer == "to-K_1.print", "the gateway answers the challenge", answer)
        for host, token in ("own.test", "token"), ("a.test", "<b>"), ("a.test", "a/b"):
            check(ask(PLAIN, host, CHALLENGE + token).status == 200, "the app gets other challenges")
        p.apply(service("/locked", route("a.test", "/.well-known", credentials=f"team/{'0' * 16}/{'0' * 64}")))
        seen = [cluster.request(PLAIN[1], "GET", CHALLENGE + token, headers={"Host": "a.test"})[0] for token in ("token", "a/b")]
        check(seen == [200, 401], "only the gateway's challenges need no password", seen)
        p.apply({"type": "service_gone", "id": "/locked"})
        for name, asked, version in ("a.test", "a.test", "1"), ("*.w.test", "x.w.test", "2"), ("a.test", "a.test", "3"):
            der = offer(p, name, version)
            p.apply(site(name, version))
            reports(p, name, version)
            check(served(asked) == der, "the new certificate is served")
        offer(p, "a.test", "4", has_wrong_key=True)
        other = offer(p, "b.test", "5")
        p.apply(site("a.test", "4"), site("b.test", "5"), site("c.test", "missing"))
        reports(p, "a.test", "3 its HAProxy refuses")
        reports(p, "c.test", "- it cannot fetch the certificate: no such key")
        reports(p, "b.test", "5")
        check(ask_securely("a.test").status == 200 and served("unknown.test") is None, "only known names are served")
        check([f.stat().st_mode & 0o777 for f in (keys, keys / "a.test")] == [0o700, 0o600], "only root reads the keys")

        sites = site("a.test", "4"), site("b.test", "5"), site("*.w.test", "2"), ALL
        p.apply()
        p.stop()
        p.start(*web, *sites)
        reports(p, "b.test", "5")
        p.apply({"type": "begin"}, *web, {"type": "end"})
        check(p.worker() == worker and served("a.test") == der, "no reload so far, and a leader without names takes nothing away")

        p.stop("end\n")
        (p.root / "keys/3").unlink()
        (keys / "b.test").write_text((keys / "b.test").read_text()[:-100])
        p.start(*web, *sites)
        wait(lambda: (served("a.test"), served("b.test")) == (der, other), "the last good file is served, and a damaged one is fetched again")

        own = dated_certificate(p.certificates / "own.pem", "b.test x.w.test", -1, 89, "rsa:2048")
        reports(p, "b.test", "file")
        wait(lambda: served("b.test") == served("x.w.test") == own != served("y.w.test"), "a file wins")
        dated_certificate(p.certificates / "own.pem", "b.test", -9, -1)
        wait(lambda: served("b.test") == other, "an expired file does not")

        p.apply({"type": "begin"}, *web, {"type": "end"}, site("b.test", "5"), ALL)
        wait(lambda: served("a.test") is None and os.listdir(keys) == ["b.test"], "names go when the leader has loaded its own")


def a_new_gateway_opens_its_port_with_the_keys():
    def connect():
        with contextlib.suppress(ConnectionRefusedError):
            return socket.create_connection(TLS, 60)

    def first_visit():
        with CLIENT.wrap_socket(wait(connect, "the port opens", every=0.001), server_hostname="a.test") as s:
            return s.getpeercert(True)
    p = Proxy(site("bad.test", "2"), site("lost.test", "missing"), site("a.test", "1"), ALL, duties="gateway")
    der = offer(p, "a.test", "1")
    offer(p, "bad.test", "2", has_wrong_key=True)
    first = concurrent.futures.ThreadPoolExecutor().submit(first_visit)
    with p:
        check(first.result() == der, "the first client gets the certificate")
        reports(p, "bad.test", "- its HAProxy refuses")


def the_https_port_stays_with_its_user():
    server = Server()
    with Proxy(service("/web", route("a.test"), public(TLS[1])), instance("/web", server), duties="gateway") as p:
        der = offer(p, "a.test", "1")
        p.apply(site("a.test", "1"), ALL)
        reports(p, "a.test", "- its HTTPS port is not open")
        check(ask(TLS).port == ask(PLAIN, "a.test").port == server.server_port, "the app keeps the port")
        p.apply(service("/web", route("a.test")))
        reports(p, "a.test", "1")
        p.apply(service("/web", route("a.test"), public(TLS[1])))
        wait(lambda: "where the gateway serves" in p.problem("/web"), "a later app is refused")
        check(served("a.test") == der, "the certificate stays")


class Master(Web):
    def do_GET(self):
        head = {"/v2/leader": self.server.to_strangers, "/away": "302 Found\r\nLocation: https://10.1.1.1:8080/v2/events?a=b"}.get(self.path)
        if head is None:
            return super().do_GET()
        self.server.paths.append(self.path)
        self.wfile.write(f"HTTP/1.1 {head}\r\nContent-Length: 0\r\n\r\n".encode())


def master(authority):
    server, context = Server(listens=False), ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(authority.dir / "node.pem", authority.dir / "node.key")
    server.socket = context.wrap_socket(server.socket, server_side=True, do_handshake_on_connect=False)
    server.RequestHandlerClass, server.to_strangers = Master, "401 Unauthorized"
    server.listen()
    return server


def the_console_leads_only_to_a_verified_master_with_a_sign_in():
    def console(server):
        return site("c.w.test", "1", console=True, ip="127.0.0.1", port=server.server_port, **{"pass": str(server.server_port)})
    p = Proxy(service("/web", route("*.w.test"), route("c.w.test", "/v2")), instance("/web", Server()), duties="gateway")
    ca = Authority(p.root / "ca")
    first, second, stranger = master(ca), master(ca), master(Authority(p.root / "stranger"))
    offer(p, "c.w.test", "1")
    good = ca.ca.read_text()
    ca.ca.write_text("damaged")
    with p:
        p.apply(console(first), ALL)
        reports(p, "c.w.test", "1 it cannot verify the masters")
        check(ask_securely("c.w.test").status == 503, "nothing passes without the CA")
        ca.ca.write_text(good)
        headers = {"X-Forwarded-For": "10.1.1.1", "X-Forwarded-Host": "x", "X-Muster-Passed-By": "x"}
        seen = wait(lambda: (r := ask_securely("c.w.test", "/v2/apps", headers=headers)).port == first.server_port and r.seen, "the master answers")
        check({k: v for k, v in seen.items() if k.startswith("x-")} == {"x-forwarded-for": "127.0.0.1", "x-muster-visitor": str(first.server_port)}, "a visitor claims nothing", seen)
        check(ask(PLAIN, "c.w.test", "/v2/apps").headers["Location"] == "https://c.w.test:7443/v2/apps", "plain requests are redirected")
        wait(lambda: ask_securely("c.w.test", "/away").headers["Location"] == "/v2/events?a=b", "no redirect names a master")
        with contextlib.ExitStack() as held:
            def send(path):
                s = held.enter_context(CLIENT.wrap_socket(socket.create_connection(TLS, 60, ("127.0.0.9", 0)), server_hostname="c.w.test"))
                s.sendall(f"GET {path} HTTP/1.1\r\nHost: c.w.test\r\n\r\n".encode())
                return s
            wait(lambda: [send("/slow") for _ in range(20)] and send("/").recv(12) == b"HTTP/1.1 429", "one visitor cannot take all connections")
            wait(lambda: ask_securely("c.w.test").status == 200, "the others get in")
            first.may_answer.set()
        with contextlib.closing(http.client.HTTPConnection(*TLS)) as kept:
            kept.sock = CLIENT.wrap_socket(socket.create_connection(TLS, 60), server_hostname="c.w.test")
            check(all(ask(TLS, "c.w.test", connection=kept).status != 429 for _ in range(110) if kept.sock), "finished requests do not count")
        worker = p.worker(".")
        p.apply(console(second))
        wait(lambda: ask_securely("c.w.test").port == second.server_port and "/v2/leader" in second.paths, "the next leader answers, and is checked")
        check(p.worker(".") == worker, "that needs no reload")
        second.to_strangers = "200 OK"
        wait(lambda: ask_securely("c.w.test").status == 503, "a master without a sign-in gets no visitors")
        handshakes = []
        stranger.handle_error = lambda *_: handshakes.append(1)
        p.apply(console(stranger))
        wait(lambda: len(handshakes) > 1, "the gateway tries a master of another CA")
        check(ask_securely("c.w.test").status == 503 and not stranger.paths, "it sends no request there", stranger.paths)


if __name__ == "__main__":
    if os.geteuid() != 0 or b"with-own-network" not in pathlib.Path("/proc/1/cmdline").read_bytes() or not HAPROXY:
        print("skipped: this test needs HAProxy, and a network namespace of its own")
        sys.exit(77)
    cluster.main(certificates_come_and_go, a_new_gateway_opens_its_port_with_the_keys, the_https_port_stays_with_its_user, the_console_leads_only_to_a_verified_master_with_a_sign_in)

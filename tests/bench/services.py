"""Traffic through the gateways of three hosts, while instances come and go, and beside an HAProxy that is configured by hand."""
import contextlib
import http.client
import os
import re
import signal
import statistics
import subprocess
import time

import cluster
import meter
from services_kit import PATIENT, SMALL, WEB, ThreeHosts

RELOADS = "traffic/haproxy/reloads_total"
# It answers with the time at which it passed its first health check.
CLOCK = """exec python3 -c '
import http.server, os, time
since = []
class Handler(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        if self.path == "/health" and not since:
            since.append(time.monotonic())
        self.send_response(200)
        self.end_headers()
        self.wfile.write(str(since[0] if since else 0).encode())
    def log_message(self, *_): pass
http.server.HTTPServer(("", int(os.environ["PORT0"])), Handler).serve_forever()'"""
BY_HAND = """defaults
  mode http
  option forwardfor
  timeout connect 3s
  timeout client 30s
  timeout server 30s
listen web
  bind :8002
  balance roundrobin
"""
# The agents read this variable. `muster init` gives a new cluster 16KB, and older ones have 64KB.
HEADER_LIMIT = os.environ.setdefault("MUSTER_GATEWAY_HEADER_LIMIT", "16KB")
ALIKE = f"global\n  tune.bufsize {1024 * (int(HEADER_LIMIT.removesuffix('KB')) + 8)}\n{BY_HAND}  retry-on conn-failure empty-response\n"
ALIKE_NAME = f"by hand, with {HEADER_LIMIT} of headers and repeats"


def start_wrk(url, connections, seconds, *more):
    return subprocess.Popen(["wrk", "-t1", f"-c{connections}", f"-d{seconds}s", "--timeout=30s", *more, url], stdout=subprocess.PIPE, text=True)


def result_of(wrk):
    """(requests, failures, requests per second)"""
    text = wrk.communicate()[0]
    errors = re.findall(r"(?:connect|read|write|timeout|responses:) (\d+)", text)
    return int(re.search(r"(\d+) requests in", text)[1]), sum(map(int, errors)), float(re.search(r"Requests/sec: *([\d.]+)", text)[1])


def failed_requests(table, c, quick):
    # HAProxy may not repeat a POST. The pause leaves the cluster some processor time.
    script = c.dir / "load.lua"
    script.write_text('wrk.method = "POST"\nfunction delay() return 2 end\n')
    reloads = sum(c.metric(agent, RELOADS) for agent in c.agents)
    load = [start_wrk(f"http://{c.agents[host].ip}:{port}/", 4, 3600, "-s", script, "-H", "Host: shop.example.org", "-H", f"Connection: {kind}")
            for host, port, kind in ((0, 8000, "keep-alive"), (1, 8000, "close"), (1, 80, "keep-alive"), (2, 80, "close"))]
    rounds = 1 if quick else 5
    try:
        for n in range(rounds):
            for _ in range(3):
                c.restart("/shop/web")
            c.drain(c.agents[n % 3])
            c.accepted("POST", "/v2/apps/shop/web/restart")
            time.sleep(0.5 * n)  # each failover meets another moment of the restart
            c.fail_over()
            c.wait_quiet()
    finally:
        for wrk in load:
            wrk.send_signal(signal.SIGINT)
        results = [result_of(wrk) for wrk in load]
    table.row("failed requests, 16 clients", f"{sum(r[1] for r in results)} of {sum(r[0] for r in results):,}", "0 of 100,000",
              f"{4 * rounds} restarts, {rounds} drains, {rounds} failovers; half of the clients use keep-alive")
    table.row("reloads of HAProxy meanwhile", f"{sum(c.metric(agent, RELOADS) for agent in c.agents) - reloads:.0f}", "0")


def time_to_traffic(table, c, quick):
    def healthy_since(agent):
        with contextlib.closing(http.client.HTTPConnection(agent.ip, 8001, timeout=60)) as connection:
            connection.request("GET", "/")
            return float(connection.getresponse().read())
    c.accepted("POST", "/v2/apps", {**SMALL, "id": "/clock", "cmd": CLOCK, "portDefinitions": [{"name": "http"}], "expose": [{"public": 8001}],
                                    "healthChecks": [{"protocol": "HTTP", "path": "/health", **PATIENT}]})
    c.wait_quiet()
    c.wait_hosts()
    times = []
    for _ in range(3 if quick else 15):
        began, waiting = time.monotonic(), list(c.agents)
        c.accepted("POST", "/v2/apps/clock/restart")
        while waiting:
            cluster.check(time.monotonic() < began + 60, "the new instance gets traffic")
            answer = healthy_since(waiting[0])
            if answer > began:
                since = answer
                waiting.pop(0)
        times.append(time.monotonic() - since)
        c.wait_quiet()
    c.accepted("DELETE", "/v2/apps/clock")
    table.row("an instance is healthy, until it has answered on all hosts", meter.middle(times), "< 100 ms")


def throughput(table, c, rounds, kinds, peer="configured by hand", text=BY_HAND, goal="> 85 %"):
    agent, config = c.agents[1], c.dir / "by-hand.cfg"
    config.write_text(text + "".join(f"  server s{n} {t['host']}:{t['ports'][0]}\n" for n, t in enumerate(c.tasks("shop/web"))))
    # The kernel shares the processors among sessions, and the gateway has its own.
    by_hand = subprocess.Popen([*agent.prefix, "haproxy", "-db", "-f", config], start_new_session=True)
    try:
        cluster.wait(lambda: subprocess.run(["curl", "-sf", f"http://{agent.ip}:8002/"], capture_output=True).returncode == 0, "the other HAProxy answers")
        for kind in kinds:
            rates = {8002: [], 8000: [], 80: []}
            for _ in range(rounds):
                for port, found in rates.items():
                    found.append(result_of(start_wrk(f"http://{agent.ip}:{port}/", 16, 2, "-H", "Host: shop.example.org", "-H", f"Connection: {kind}"))[2])
            bare = statistics.median(rates[8002])
            for port, way in (8000, "a public port"), (80, "a host name"):
                rate = statistics.median(rates[port])
                table.row(f"requests through {way} ({kind})", f"{rate:,.0f}/s, {100 * rate / bare:.0f} %", goal if kind == "keep-alive" else "> 90 %", f"{peer}: {bare:,.0f}/s")
    finally:
        by_hand.kill()
        by_hand.wait()


@contextlib.contextmanager
def shop():
    with ThreeHosts() as c:
        c.accepted("POST", "/v2/apps", {**WEB, "constraints": [["hostname", "GROUP_BY"]]})
        c.wait_quiet()
        c.wait_hosts()
        yield c


def gateway(table, quick):
    with shop() as c:
        throughput(table, c, 1 if quick else 5, ["keep-alive"])
        throughput(table, c, 1 if quick else 5, ["keep-alive"], ALIKE_NAME, ALIKE, "> 100 %")


def run(table, quick):
    with shop() as c:
        throughput(table, c, 1 if quick else 7, ["keep-alive", "close"])
        failed_requests(table, c, quick)
        time_to_traffic(table, c, quick)

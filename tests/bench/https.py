"""Certificates from pebble on three gateways: how soon they come, whether requests notice them, and HTTPS beside an HAProxy that is configured by hand."""
import json
import signal
import statistics
import subprocess
import time
from concurrent.futures import ThreadPoolExecutor

import cluster
import meter
from https_kit import SHOP, HttpsHosts
from services import ALIKE, ALIKE_NAME, BY_HAND, result_of, start_wrk
from services_kit import WEB

NAMES = [SHOP, *(f"new{n}.example.org" for n in range(3))]


def start_load(c, name, agent, port, kind, connections, seconds, *more):
    """wrk takes the name for the handshake from the URL, so its script chooses the address."""
    script = c.dir / f"load-{name}-{agent.name}-{kind}.lua"
    script.write_text("\n".join([f'function wrk.resolve() wrk.addrs = wrk.lookup("{agent.ip}", "{port}") end', *more]))
    return start_wrk(f"https://{name}/", connections, seconds, "-s", script, "-H", f"Connection: {kind}")


def time_to_certificate(table, c):
    times = []
    with ThreadPoolExecutor() as pool:
        for name in NAMES:
            c.point(name)
            (c.dir / "app.json").write_text(json.dumps({**WEB, "id": f"/{name.split('.')[0]}/web", "instances": 1, "expose": [{"host": name}]}))
            began = time.monotonic()
            applied = pool.submit(c.muster, "apply", "-f", c.dir / "app.json")
            c.wait_served(name)
            times.append(time.monotonic() - began)
            applied.result()
    table.row("apply with a new name, until three gateways serve it", meter.middle(times), "< 15 s", f"the first, with the account: {times[0]:.1f} s")


def failed_requests(table, c, quick):
    rounds, failovers = (1, [0]) if quick else (5, [1, 2, 3])
    reloads = c.reloads()
    # HAProxy may not repeat a POST. The pauses leave the cluster some processor time.
    load = [start_load(c, name, c.agents[n % 3], 443, kind, 2, 3600, 'wrk.method = "POST"', f"function delay() return {pause} end")
            for n, name in enumerate(NAMES) for kind, pause in (("keep-alive", 10), ("close", 50))]
    try:
        for n in range(rounds):
            if n in failovers:
                c.fail_over()
            with ThreadPoolExecutor() as pool:
                list(pool.map(c.renew, NAMES))
    finally:
        for wrk in load:
            wrk.send_signal(signal.SIGINT)
        results = [result_of(wrk) for wrk in load]
    table.row("failed HTTPS requests, 16 clients", f"{sum(r[1] for r in results)} of {sum(r[0] for r in results):,}", "0",
              f"{rounds * len(NAMES)} renewals, {len(failovers)} failovers, {c.reloads() - reloads:.0f} reloads; half of the clients use keep-alive")


def throughput(table, c, quick, peer, text, goal):
    agent, config = c.agents[1], c.dir / "by-hand.cfg"
    config.write_text(text.replace(":8002", f":8002 ssl crt {c.dir}/{agent.name}/traffic/https/{SHOP} alpn h2,http/1.1") +
                      "".join(f"  server s{n} {t['host']}:{t['ports'][0]}\n" for n, t in enumerate(c.tasks("shop/web"))))
    # The kernel shares the processors among sessions, and the gateway has its own.
    by_hand = subprocess.Popen([*agent.prefix, "haproxy", "-db", "-f", config], start_new_session=True)
    try:
        cluster.wait(lambda: subprocess.run(["curl", "-skf", "--noproxy", "*", f"https://{agent.ip}:8002/"], capture_output=True).returncode == 0, "the other HAProxy answers")
        for kind in "keep-alive", "close":
            rates = {8002: [], 443: []}
            for _ in range(1 if quick else 5):
                for port, found in rates.items():
                    count, failures, rate = result_of(start_load(c, SHOP, agent, port, kind, 16, 2))
                    cluster.check(count > 0 and failures == 0, "all requests succeed", port, count, failures)
                    found.append(rate)
            bare, rate = map(statistics.median, rates.values())
            table.row(f"HTTPS requests through a host name ({kind})", f"{rate:,.0f}/s, {100 * rate / bare:.0f} %", goal if kind == "keep-alive" else "> 90 %", f"{peer}: {bare:,.0f}/s")
    finally:
        by_hand.kill()
        by_hand.wait()


def run(table, quick):
    with HttpsHosts() as c:
        c.muster(*c.ca.enable)
        time_to_certificate(table, c)
        throughput(table, c, quick, "by hand, with HAProxy's defaults", BY_HAND, "> 85 %")
        throughput(table, c, quick, ALIKE_NAME, ALIKE, "> 100 %")
        failed_requests(table, c, quick)

"""The section `tokens`: what a token costs, how soon its revocation holds, and what guessers do to others. docs/design/measurements.md describes the method."""
import concurrent.futures
import itertools
import json
import pathlib
import re
import statistics
import subprocess
import threading
import time

from access import ACLS, USERS, basic, files, signed_in
from cluster import check, request, wait
from ha_cluster import HaCluster
from people import IDLE, events, send
from people_kit import CLOSED, PASSWORD, bearer, expect, token, user, wait_loaded
from reloading import has_ended


def cost_us(node, who):
    """The processor time of the master's loop for one request."""
    def used():
        return int(pathlib.Path(f"/proc/{node.popen.pid}/schedstat").read_text().split()[0])
    before = used()
    said = subprocess.run(["wrk", "-t1", "-c8", "-d1s", "-H", f"Authorization: {who['Authorization']}", f"http://127.0.0.1:{node.api}/v2/apps/shop/a"],
                          capture_output=True, text=True, check=True).stdout
    check("Non-2xx" not in said, "all requests succeed", said)
    return (used() - before) / 1000 / int(re.search(r"(\d+) requests in", said)[1])


def timed(work):
    begun = time.monotonic()
    work()
    return 1000 * (time.monotonic() - begun)


def guesses(table, port, ci):
    numbers, is_over = itertools.count(), threading.Event()

    def sign_in(name, password):
        n = next(numbers)  # a new address has no wait
        return send(port, "POST", "/muster/session", json.dumps({"principal": name, "secret": password}), {}, f"127.2.{n // 250 % 250}.{n % 250 + 1}")[0]

    def flood(i):
        while not is_over.is_set():
            sign_in("ann", "wrong") if i > 1 else request(port, "GET", "/v2/apps", headers=bearer(f"mu_{next(numbers):073}"))
    rounds = [[timed(lambda: sign_in(name, "wrong")) for name in ("ann", "ops", "nobody")] for _ in range(20)]
    table.row("a wrong password", " / ".join(f"{statistics.median(t):.1f}" for t in zip(*rounds)) + " ms", "one time", "of a user, of a name in the file, of nobody")
    with concurrent.futures.ThreadPoolExecutor(34) as pool:
        floods = [pool.submit(flood, i) for i in range(34)]
        try:
            slowest = max(timed(lambda: expect(200, port, "GET", "/v2/apps", by=ci)) for _ in range(2000))
            ann = timed(lambda: check(sign_in("ann", PASSWORD) == 200, "ann signs in"))
        finally:
            is_over.set()
        for done in floods:
            done.result()
    table.row("the slowest of 2,000 requests beside 34 guessers", f"{slowest:.0f} ms", "no stall", f"the guessed user signs in within {ann:.0f} ms")


def run(table, quick):
    with files(users=USERS, acls=json.dumps(ACLS)) as f, signed_in("ops", "o-secret"), \
            HaCluster(agents=0, docker="", registry=("zk", 1), flags=[*CLOSED, f"--credentials={f['users']}", f"--acls={f['acls']}"]) as c:
        leader, standby = c.leader(), c.standbys()[0]
        wait_loaded(leader.api)
        c.accepted("POST", "/v2/apps", {"id": "/shop/a", **IDLE})
        ci = basic("ci", token(leader.api, "ci", "deployer", user(leader.api, "ann", "deployer", apps="/shop"), apps="/shop"))
        rounds = [(cost_us(leader, ci), cost_us(leader, basic("ops", "o-secret"))) for _ in range(3 if quick else 9)]
        ours, theirs = map(statistics.median, zip(*rounds))
        table.row("a request with a token / with a password", f"{ours / theirs:.2f}", "at most 1.05", f"{ours:.1f} and {theirs:.1f} us")
        guesses(table, leader.api, ci)
        streams = events(c, ci)

        def revoke():
            expect(200, leader.api, "DELETE", "/muster/tokens/ci")
            wait(lambda: all(map(has_ended, streams)) and request(standby.port, "GET", "/metrics/snapshot", headers=ci)[0] != 200, "the token is over", every=0.01)
        table.row("a revocation holds on both masters after", f"{timed(revoke):.0f} ms", "< 1 s")

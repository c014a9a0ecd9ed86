"""Visitors of the project in site/. They come at a fixed rate, however long earlier requests take, and never repeat a request."""
import collections
import concurrent.futures
import http.client
import itertools
import random
import threading
import time

Kind = collections.namedtuple("Kind", "app method path is_kept_alive")
# `fault` is None for a good answer, which has the version of the instance and the time of its start.
Visit = collections.namedtuple("Visit", "kind gateway began ended fault version born")

WEB = [Kind("web", "GET", "/", False), Kind("web", "POST", "/", True), Kind("web", "POST", "/via/api:8000", True), Kind("web", "POST", "/via/api:8001", False)]
SOLO, PINNED = Kind("solo", "GET", "/", False), Kind("pinned", "GET", "/", False)


def visit(gateway, kind, idle=None, port=80, seconds=10):
    """`idle` is a list of kept-alive connections to that gateway."""
    began = time.time()
    try:
        connection = (idle or []).pop(0)
    except IndexError:
        connection = http.client.HTTPConnection(gateway.address, port, timeout=seconds)
    try:
        connection.request(kind.method, kind.path, b"order" if kind.method == "POST" else None, {"Host": f"{kind.app}.example.org"})
        answer = connection.getresponse()
        body = answer.read().decode()
        fault = None if answer.status == 200 else f"{answer.status} {body[:80]}"
    except (OSError, http.client.HTTPException) as error:
        fault = repr(error)
    if fault or idle is None:
        connection.close()
    else:
        idle.append(connection)
    version, born = (None, 0) if fault else body.split()
    return Visit(kind, gateway, began, time.time(), fault, version, float(born))


class Visitors:
    def __init__(self, gateways, kinds, rate):
        self.gateways, self.kinds, self.rate = gateways, kinds, rate
        self.visits, self.idle = [], {gateway.name: [] for gateway in gateways}
        self.pool, self.is_over = concurrent.futures.ThreadPoolExecutor(1000), threading.Event()
        self.thread = threading.Thread(target=self.come, daemon=True)

    def send(self, gateway, kind):
        return self.pool.submit(lambda: self.visits.append(visit(gateway, kind, self.idle[gateway.name] if kind.is_kept_alive else None)))

    def come(self):
        while True:
            # In a fixed order, a gateway's round robin would give each kind always to the same instance.
            turns = list(itertools.product(self.gateways, self.kinds))
            random.shuffle(turns)
            for gateway, kind in turns:
                if self.is_over.wait(1 / self.rate):
                    return
                self.send(gateway, kind)

    def rush(self):
        """Leave the gateways with many idle connections to each instance."""
        concurrent.futures.wait([self.send(gateway, Kind("web", "GET", "/slow", True)) for gateway in self.gateways * 40])

    def of(self, app, since=0):
        return [v for v in list(self.visits) if v.kind.app == app and v.began >= since]

    def __enter__(self):
        self.thread.start()
        return self

    def __exit__(self, *_):
        self.is_over.set()
        self.thread.join()
        self.pool.shutdown()
        for connection in itertools.chain(*self.idle.values()):
            connection.close()

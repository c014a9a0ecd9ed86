"""Customers of the project in shop/. They order all the time over HTTPS, never repeat a request, and remember each answer."""
import collections
import contextlib
import http.client
import itertools
import socket
import ssl
import threading
import time

from machines import check, wait

SITE = "shop.example.org"
# The text of an acknowledged order is the time at which the database's process has started.
Order = collections.namedtuple("Order", "number begin end gateway status version text")


class Customers:
    """`gateways` are the hosts in the site's DNS record. Like a browser, a customer tries the next one only if it gets no TCP connection."""

    def __init__(self, root_certificate):
        self.tls = ssl.create_default_context(cafile=root_certificate)
        self.gateways, self.orders, self.open, self.numbers = [], [], set(), itertools.count()
        self.excused, self.may_be_lost, self.database_starts = set(), set(), 1

    def request(self, method, path, turn=0):
        """The gateway, the status, the app's version and the text."""
        def exchange(connection):
            connection.request(method, path)
            answer = connection.getresponse()
            return answer.status, *answer.read().decode().partition(" ")[::2]
        return self.visit(exchange, turn)

    def visit(self, exchange, turn):
        """The gateway, and the three results of exchange(connection)."""
        hosts = collections.deque(self.gateways)
        hosts.rotate(turn)
        for seconds, host in itertools.product((0.3, 3), hosts):
            with contextlib.suppress(OSError):
                plain = socket.create_connection((host.address, 443), seconds)
                break
        else:
            return None, None, None, "no gateway accepts a connection"
        plain.settimeout(60)
        # Otherwise a host that dies during a request would cost the whole time limit.
        plain.setsockopt(socket.SOL_SOCKET, socket.SO_KEEPALIVE, 1)
        for option in socket.TCP_KEEPIDLE, socket.TCP_KEEPINTVL:
            plain.setsockopt(socket.IPPROTO_TCP, option, 1)
        try:
            with plain, contextlib.closing(http.client.HTTPConnection(SITE)) as connection:
                connection.sock = self.tls.wrap_socket(plain, server_hostname=SITE)
                return host.name, *exchange(connection)
        except (OSError, http.client.HTTPException) as error:
            return host.name, None, None, repr(error)

    def start(self):
        def keep_ordering():
            for number in self.numbers:
                self.open.add(number)
                begin = time.time()
                answer = self.request("POST", f"/orders/{number}", number)
                self.orders.append(Order(number, begin, time.time(), *answer))
                self.open.remove(number)
                time.sleep(0.4)
        for _ in range(3):
            threading.Thread(target=keep_ordering, daemon=True).start()

    def acknowledged(self, since=0):
        return [order for order in self.orders if order.status == 200 and order.begin >= since]

    def failed(self):
        return [order for order in self.orders if order.status != 200 and order.number not in self.excused]

    def wait_for_service(self):
        """Each gateway takes a new order, and all requests up to then have ended. Returns the time of the first condition."""
        begin = time.time()
        wait(lambda: {order.gateway for order in self.acknowledged(begin)} >= set(map(str, self.gateways)), "each gateway takes an order", 180)
        end, earlier = time.time(), self.open.copy()
        wait(lambda: not earlier & self.open, "the open requests end", 180)
        return end

    def excuse(self, name, orders):
        self.excused.update(order.number for order in orders)
        print(f"NUMBER failed requests while {name}: {len(orders)}", flush=True)

    @contextlib.contextmanager
    def gap(self, name):
        """The database stops once in this block. Requests may fail from its last order on, until the block has ended and each gateway serves."""
        old = self.acknowledged()[-1].text
        yield
        end = self.wait_for_service()
        begin = max(order.begin for order in self.acknowledged() if order.text == old)
        back = [order.end for order in self.acknowledged(begin) if order.text != old]
        check(back, f"the database has a new process after {name}")
        self.database_starts += 1
        self.excuse(f"{name} ({min(back) - begin:.0f} s without an order)", [order for order in self.failed() if order.end >= begin and order.begin <= end])

    def stored(self, path):
        _, status, _, text = answer = self.request("GET", path)
        check(status == 200, "the site lists its orders", answer)
        return set(map(int, text.split()))

    def audit(self):
        self.wait_for_service()
        failed = [f"{time.strftime('%T', time.localtime(order.begin))} {order}" for order in self.failed()]
        check(not failed, f"no request fails outside the gaps, but {len(failed)} did", *failed[:20])
        starts = {order.text for order in self.acknowledged()}
        check(len(starts) == self.database_starts, "the database restarts only once in each gap", sorted(starts))
        due = {order.number for order in self.acknowledged()} - self.may_be_lost
        lost = due - self.stored("/orders")
        check(not lost, "no acknowledged order is lost", sorted(lost))
        wait(lambda: due <= self.stored("/shipped"), "the worker ships all orders", 180, every=1)
        print(f"NUMBER orders so far: {len(self.orders)} sent, {len(self.excused)} failed in gaps, {len(due)} found and shipped", flush=True)

"""A client of the app in shop/app. It knows one address, sends numbered orders at a fixed rate however long earlier ones take, and repeats none."""
import collections
import contextlib
import ctypes
import http.client
import itertools
import threading
import time

from cluster import check, wait

SITE = "shop.example.org"
CLONE_NEWNET = 0x40000000
# `fault` is None for an acknowledged order.
Order = collections.namedtuple("Order", "number began ended fault")


def send(address, method, path):
    """Returns the text of a good answer, and the fault."""
    try:
        with contextlib.closing(http.client.HTTPConnection(address, timeout=5)) as connection:
            connection.request(method, path, headers={"Host": SITE})
            answer = connection.getresponse()
            text = answer.read().decode()
        return (text, None) if answer.status == 200 else (None, f"{answer.status} {text[:200]}")
    except (OSError, http.client.HTTPException) as error:
        return None, repr(error)


class Book:
    """All acknowledged orders."""

    def __init__(self, address):
        self.address, self.acknowledged, self.numbers = address, set(), itertools.count(1)

    def stored(self):
        return set(map(int, wait(lambda: send(self.address, "GET", "/")[0], "the site lists its orders", 180, every=0.5).split()[1:]))

    def lost(self):
        return set(self.acknowledged) - self.stored()

    def audit(self):
        lost = self.lost()
        check(self.acknowledged and not lost, "the database has each acknowledged order", sorted(lost))


class Client(threading.Thread):
    """With `inside`, it sits on that host and uses its gateway. So it also reaches a primary that is cut off."""

    def __init__(self, book, rate, inside=None):
        super().__init__(daemon=True)
        self.book, self.rate, self.inside = book, rate, inside
        self.orders, self.ending = [], threading.Event()

    def place(self, number):
        began = time.time()
        fault = send((self.inside or self.book).address, "POST", f"/orders/{number}")[1]
        if not fault:
            self.book.acknowledged.add(number)
        self.orders.append(Order(number, began, time.time(), fault))

    def run(self):
        if self.inside:
            with open(f"/proc/{self.inside.init()}/ns/net") as network:
                check(ctypes.CDLL(None).setns(network.fileno(), CLONE_NEWNET) == 0, "the thread enters the host's network")
        senders = []
        while not self.ending.wait(1 / self.rate):
            senders.append(threading.Thread(target=self.place, args=(next(self.book.numbers),), daemon=True))
            senders[-1].start()
        for sender in senders:
            sender.join()

    def wait_for_orders(self):
        since = time.time()
        try:
            wait(lambda: sum(order.began > since and not order.fault for order in self.orders) >= 5, "the site takes orders", 180)
        except Exception:
            print(*self.orders[-5:], sep="\n")
            self.ending.set()
            raise

    def gap(self):
        """The longest time without an acknowledgement."""
        return max(later - earlier for earlier, later in itertools.pairwise(sorted(order.ended for order in self.orders if not order.fault)))

    def refused(self):
        return sum("ConnectionRefused" in (order.fault or "") for order in self.orders)

    def __enter__(self):
        self.start()
        self.wait_for_orders()
        return self

    def __exit__(self, *_):
        self.ending.set()
        self.join()

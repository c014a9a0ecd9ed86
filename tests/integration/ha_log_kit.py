"""Helpers for the tests of the replicated log: a cluster of three masters, a client that writes continuously, and functions that read a master's log file and metrics."""
import http.client
import random

import cluster
from cluster import check, wait
from ha_chaos import Client, settle
from ha_cluster import NATIVE, HaCluster, identities, wait_identities

REGISTRY = ("replicated_log", 2)
LOGS = ("registrar/log/", "registry/apps/log/", "registry/jobs/log/", "registry/plugins/log/")  # the prefixes of the replicated logs in /metrics/snapshot


def log_cluster(**kw):
    return HaCluster(masters=3, docker="", registry=REGISTRY, **kw)


class Writes:
    """Runs the client of ha_chaos.py, which changes apps continuously. ends_well() stops the client and checks that every acknowledged change is in effect."""

    def __init__(self, c):
        self.c = c
        self.client = Client(c, random.Random(7), {"a": NATIVE, "b": NATIVE})
        self.client.start()

    def more(self, count=3):
        """Wait until `count` more changes have been acknowledged."""
        have = self.client.counts["acknowledged"]
        wait(lambda: self.client.errors or self.client.counts["acknowledged"] >= have + count, "changes are acknowledged", 60)

    def ends_well(self, want):
        self.client.stopping = True
        self.client.join(60)
        check(not self.client.errors, "no request got a client error", self.client.errors)
        self.c.wait_ready()
        self.client.settle()
        settle(self.c, self.client)
        wait_identities(self.c, want, "steady")
        print(f"     {self.client.counts}")


def begin(c):
    c.accepted("POST", "/v2/apps", {**NATIVE, "id": "steady", "instances": 2})
    c.wait_running("steady", 2)
    c.wait_quiet()
    return identities(c, "steady")


def make_master(c):
    """Return an additional master. It is not started yet, and it is not in c.masters."""
    c.hosts.append(None)
    port, api = cluster.free_ports(2)
    return c._master(len(c.hosts) - 1, port, api, ())


def logged(node, text):
    return text in node.log.read_text(errors="replace")


def votes(node, count):
    """Return true if the master has logged at least `count` times since its last start that it votes. Each of its replicated logs writes that line once."""
    return node.log.read_bytes()[node.log_offset:].count(b"this replica votes now") >= count


def metrics(node):
    """Return the master's /metrics/snapshot, or an empty dict if the master does not answer."""
    try:
        status, _, values = cluster.request(node.port, "GET", "/metrics/snapshot", timeout=5, host=node.ip)
    except (OSError, http.client.HTTPException):
        return {}
    return values if status == 200 else {}


def wait_votes(node, seconds=60):
    """Wait until the master votes in all replicated logs and reaches all other masters."""
    def in_all():
        values = metrics(node)
        return all(values.get(log + "recovered") == 1 and values.get(log + "ensemble_size") == 3 for log in LOGS)
    wait(in_all, f"{node.name} votes, and reaches the others", seconds)


def third(c, *two):
    """Return the first master that is not one of the given masters."""
    return next(m for m in c.masters if m not in two)

"""A host between two networks routes for neither, unless it did so before Muster came. Each machine is a network namespace."""
import contextlib
import json
import os
import pathlib
import shutil
import socket
import sys

from cluster import Cluster, check, main, wait
from network_filter import OTHER, OUTSIDE, SILENCE, Host, Space, expect
from networks import PLUGINS, Networks

INSIDE = "198.51.100.2"


class Between(Host):
    def __init__(self):
        self.outside, self.inside = Space("outside"), Space("inside")
        self.outside.ip("link add lan up type bridge", f"addr add {OUTSIDE}/24 dev lan")
        super().__init__(1, self.outside)
        self.ip(f"link add eth1 up type veth peer name eth0 netns {self.inside.path}", "addr add 198.51.100.1/24 dev eth1")
        self.inside.ip(f"addr add {INSIDE}/24 dev eth0", "link set eth0 up", "route add default via 198.51.100.1")
        self.outside.ip(f"route add default via {self.public}")

    def serve(self, ip, port, name):
        """A real agent needs the ports."""

    def join(self):
        self.start(f"place {self.block}")

    def expect_closed(self):
        expect((self, "tcp", INSIDE, OTHER, "inside"), (self, "tcp", OUTSIDE, OTHER, "outside"),
               (self.outside, "udp", INSIDE, OTHER, SILENCE), (self.inside, "udp", OUTSIDE, OTHER, SILENCE))
        check(self.setting("ip_forward") == "1" and not self.inside.heard + self.outside.heard, "the host forwards, but no stranger's packet")

    def expect_open(self):
        expect((self.outside, "tcp", INSIDE, OTHER, "inside"), (self.inside, "tcp", OUTSIDE, OTHER, "outside"))

    def delete_routing_rules(self):
        self.ip(*(f"rule delete priority {rule['priority']}" for rule in json.loads(self.run("ip", "-json", "rule")) if 0 < rule["priority"] < 100))

    def delete_tables(self):
        self.run("nft", "flush ruleset")

    def is_guarded(self):
        return "muster-transit" in self.run("nft", "list tables")


def deleted_rules_open_nothing():
    h = Between()
    box = h.container("box", 2)
    h.join()
    for delete in h.delete_routing_rules, h.delete_tables:
        h.stop()
        delete()
        h.expect_closed()
        h.join()
    h.stop()
    h.delete_routing_rules()
    h.delete_tables()
    h.join()
    h.expect_closed()
    h.stop(b"remove\n")  # forwarding stays on for the bridge
    h.expect_closed()
    expect((box, "tcp", OUTSIDE, OTHER, "outside"))


def a_router_keeps_routing():
    for settings in ["ip_forward"], ["conf/eth0/forwarding", "conf/eth1/forwarding"]:
        h = Between()
        for name in settings:
            h.setting(name, "1")
        h.join()
        h.expect_open()
        h.stop(b"remove\n")
        h.expect_open()


def the_operator_can_lift_the_guard():
    h = Between()
    h.join()
    h.stop()
    h.ip("rule flush priority 59")
    h.delete_tables()
    h.expect_open()
    h.join()
    h.stop()
    h.setting("conf/lo/tag", "1")
    h.join()
    h.expect_open()
    h.stop()


def each_trace_of_version_0_3_is_enough():
    for trace in "ip rule add priority 65 nop protocol 109".split(), ["nft", "add rule ip muster-private foreign drop"]:
        h = Between()
        h.setting("ip_forward", "1")
        h.join()
        h.stop()
        h.run(*trace)
        h.join()
        h.stop()
        h.delete_tables()
        expect((h.outside, "udp", INSIDE, OTHER, SILENCE))
        check(not h.inside.heard, "no packet has passed", trace)


def launch(c, network):
    c.accepted("POST", "/v2/apps", {"id": network, "cpus": 0.1, "mem": 32, "cmd": "touch index.html; exec busybox httpd -f -p 8000",
                                    "networks": [{"mode": "container", "name": network}], "container": {"type": "MESOS"}})
    return c.wait_running(network, 1)[0]["ipAddresses"][0]["ipAddress"]


def the_first_private_task_opens_nothing():
    h = Between()
    with h.entered(), Cluster(["--services"], docker="") as c:
        launch(c, "muster")
        check(h.is_guarded(), "the agent knows who has switched forwarding on")
        h.expect_closed()
        c.accepted("DELETE", "/v2/apps/muster?force=true")
        c.wait_gone("muster")


def passes_ipv6(h, limit):
    with h.inside.entered(), socket.socket(socket.AF_INET6, socket.SOCK_DGRAM) as server:
        server.bind(("::", 99))
        server.settimeout(limit)
        with h.outside.entered(), socket.socket(socket.AF_INET6, socket.SOCK_DGRAM) as client, contextlib.suppress(TimeoutError):
            client.sendto(b"?", ("fd00:2::2", 99))
            return server.recv(9) == b"?"
    return False


def a_network_of_the_operator_opens_nothing():
    h = Between()
    for number, own_link, other, link in (1, "eth0", h.outside, "lan"), (2, "eth1", h.inside, "eth0"):
        h.ip(f"addr add fd00:{number}::1/64 dev {own_link} nodad", f"addr add fe80::1/64 dev {own_link} nodad")
        other.ip(f"addr add fd00:{number}::2/64 dev {link} nodad", f"route add fd00::/16 via fd00:{number}::1")
    with h.entered(), Networks() as c:
        for name, subnets, is_gateway in ("flat", ["10.89.0.0/16"], False), ("routed", ["10.88.0.0/16", "fd00:88::/64"], True):
            ipam = {"type": "host-local", "dataDir": str(c.dir / "ipam"), "ranges": [[{"subnet": subnet}] for subnet in subnets]}
            plugin = {"type": "bridge", "bridge": name, "isDefaultGateway": is_gateway, "ipam": ipam}
            (c.config / f"{name}.conflist").write_text(json.dumps({"cniVersion": "0.4.0", "name": name, "plugins": [plugin]}))
        launch(c, "flat")
        wait(lambda: not h.is_guarded() and h.setting("conf/lo/tag") == "0", "a network without forwarding leaves no guard")
        address = launch(c, "routed")
        h.expect_closed()
        h.delete_routing_rules()
        h.delete_tables()
        wait(h.is_guarded, "the agent puts the guard back")
        h.expect_closed()
        check(not passes_ipv6(h, 0.5), "IPv6 is closed too")

        def is_reached():
            with contextlib.suppress(OSError), h.outside.dial("tcp", address, 8000, 1):
                return True
        wait(is_reached, "a machine with a route reaches the container")
        # Two simultaneous writes to ip_forward can leave this state.
        for link in "default", "eth0", "routed", "lo":
            h.setting(f"conf/{link}/forwarding", "0")
        wait(lambda: h.setting("conf/lo/forwarding") == "1" and is_reached(), "the agent completes forwarding that reached no link")
        check(h.setting("conf/default/forwarding") == "1", "later links forward too")
        h.expect_closed()
        h.setting("conf/lo/tag", "1")
        wait(lambda: passes_ipv6(h, 0.2), "without the guard, the host routes")
        for name in "flat", "routed":
            c.accepted("DELETE", f"/v2/apps/{name}?force=true")
            c.wait_gone(name)


if __name__ == "__main__":
    if os.geteuid() != 0 or b"with-own-network" not in pathlib.Path("/proc/1/cmdline").read_bytes() or not all(map(shutil.which, ("nft", "busybox", f"{PLUGINS}/ptp"))):
        print("skipped: this test needs nft, busybox, the CNI plugins, and a network namespace of its own")
        sys.exit(77)
    main(deleted_rules_open_nothing, a_router_keeps_routing, the_operator_can_lift_the_guard, each_trace_of_version_0_3_is_enough,
         the_first_private_task_opens_nothing, a_network_of_the_operator_opens_nothing)

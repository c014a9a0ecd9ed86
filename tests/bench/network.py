"""The private network beside Docker's bridge and a tunnel made by hand, and what a change of one instance costs in it."""
import base64
import contextlib
import json
import os
import pathlib
import selectors
import statistics
import subprocess
import tempfile
import threading
import time

import cluster
import growth
import hosts
import large_table
import meter
from private_kit import PRIVATE, Place, PrivateHosts, app, place_of_host
from services_kit import write_bridge

BRIDGE = {"networks": [{"mode": "container/bridge"}]}
BY_HAND = "by-hand"


def output(place, *words):
    return subprocess.run([*place.prefix, *words], capture_output=True, text=True, check=True, timeout=60).stdout


def bits_per_second(client, server):
    return json.loads(output(client, "iperf3", "--json", "--time=2", "--client", server.ip))["end"]["sum_received"]["bits_per_second"]


def round_trip_us(client, server):
    lines = output(client, "redis-benchmark", "-h", server.ip, "-c", "1", "-n", "5000", "-t", "ping_inline", "--csv").splitlines()
    return 1e6 / float(lines[-1].split(",")[1].strip('"'))


def compare(table, where, ours, baseline, name, quick):
    """ours and baseline are (client, server). No proxy carries these ports."""
    servers = [subprocess.Popen([*pair[1].prefix, *words], stdout=subprocess.DEVNULL) for pair in (ours, baseline)
               for words in (["iperf3", "--server", "--bind", pair[1].ip], ["redis-server", "--bind", pair[1].ip, "--protected-mode", "no", "--save", ""])]
    try:
        for client, server in ours, baseline:
            for port in "5201", "6379":
                cluster.wait(lambda: f"{server.ip}:{port} " in output(server, "ss", "-ltn"), "the server listens")
            round_trip_us(client, server)
        for what, measure, unit, scale, goal in ("throughput", bits_per_second, "Gbit/s", 1e9, "> 90 %"), ("round trip", round_trip_us, "µs", 1, "< 110 %"):
            rounds = [(measure(*ours), measure(*baseline)) for _ in range(1 if quick else 7)]
            found, bare = (statistics.median(values) / scale for values in zip(*rounds))
            table.row(f"{what} {where}", f"{found:,.2f} {unit}, {100 * found / bare:.0f} %", goal, f"{name}: {bare:,.2f} {unit}")
    finally:
        for server in servers:
            server.kill()
            server.wait()


def tunnel_by_hand(c):
    """Join two more hosts, and route a namespace behind each. Returns the hosts and these namespaces. All end with the namespaces of the benchmark."""
    ends, behind = [place_of_host(hosts.Host(n)) for n in (4, 5)], []
    keys = [output(end, "wg", "genkey") for end in ends]
    for n, end in enumerate(ends):
        link, key = f"{BY_HAND}{n}", c.dir / f"key{n}"
        key.write_text(keys[n])
        if subprocess.run([*end.prefix, "ip", "link", "add", link, "type", "wireguard"], capture_output=True).returncode != 0:
            # The kernel may share the processors out by sessions, and the agent's tunnel has its own too.
            subprocess.run([*end.prefix, "setsid", "wireguard-go", link], stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL, check=True)
        other = subprocess.run(["wg", "pubkey"], input=keys[1 - n], capture_output=True, text=True, check=True).stdout.strip()
        output(end, "wg", "set", link, "listen-port", "51820", "private-key", key, "peer", other, "endpoint", f"{ends[1 - n].ip}:51820", "allowed-ips", "10.99.0.0/16")
        output(end, "sh", "-ec", f"""ip addr add 10.99.0.{n + 1}/16 dev {link}; ip link set {link} up; sysctl net.ipv4.ip_forward=1
            ip netns add {link}; ip link add inner mtu 1420 type veth peer name eth0 mtu 1420 netns {link}
            ip addr add 10.99.{n + 1}.1/24 dev inner; ip link set inner up""")
        behind.append(Place(link, f"/run/netns/{link}", f"10.99.{n + 1}.2"))
        output(behind[n], "sh", "-ec", f"ip addr add {behind[n].ip}/24 dev eth0; ip link set eth0 up; ip route add default via 10.99.{n + 1}.1")
    return [Place(end.name, end.path, f"10.99.0.{n + 1}") for n, end in enumerate(ends)], behind


def start_times(table, c, quick):
    cluster.check(cluster.docker("POST", "/networks/create", {"Name": "own"})[0] == 201, "the engine makes a network, as for Compose")
    own = {"networks": [{"mode": "container", "name": "own"}]}
    with meter.Events(c.leader().api, c.leader().ip) as events:
        for row, (what, is_docker, baseline) in enumerate((("Docker, beside a network of the engine", True, own), ("Docker, beside its default bridge", True, BRIDGE),
                                                           ("native, beside a bridge of CNI", False, BRIDGE))):
            times = {"private": [], "bridge": []}
            for n in range(3 if quick else 15):
                for form, found in times.items():
                    definition = app(f"/start/{form}-{row}-{n}", 0, is_docker, **(baseline if form == "bridge" else {}))
                    definition["container"]["portMappings"] = []
                    began = time.monotonic()
                    c.accepted("POST", "/v2/apps", definition)
                    found.append(events.wait_running(definition["id"], 1) - began)
                    c.accepted("DELETE", f"/v2/apps{definition['id']}?force=true")
                    c.wait_quiet()
                    time.sleep(0.3)  # the host removes the container
            extra = statistics.median(times["private"]) - statistics.median(times["bridge"])
            table.row(f"extra time of a start: {what}", f"{1000 * extra:+.0f} ms", "< 50 ms", f"{meter.middle(times['private'])}; there: {meter.middle(times['bridge'])}")


def run(table, quick):
    with tempfile.TemporaryDirectory() as name, PrivateHosts(agent_flags=write_bridge(pathlib.Path(name))) as c:
        pairs = {"near": [app(f"/near/a{n}", 0, True) for n in (0, 1)], "bridge": [app(f"/bridge/a{n}", 0, True, **BRIDGE) for n in (0, 1)]}
        c.accepted("PUT", "/v2/apps", [one for pair in pairs.values() for one in pair])
        c.wait_quiet()
        c.wait_hosts()
        places = {key: [c.place(one["id"]) for one in pair] for key, pair in pairs.items()}
        compare(table, "on one host", places["near"], places["bridge"], "Docker's bridge", quick)
        hosts.run("sysctl", "-qw", "net.bridge.bridge-nf-call-iptables=1")  # as Docker 20.10 sets it
        compare(table, "on one host, with br_netfilter", places["near"], places["bridge"], "Docker's bridge", quick)
        hosts.run("sysctl", "-qw", "net.bridge.bridge-nf-call-iptables=0")
        start_times(table, c, quick)


def between_hosts(table, quick):
    with PrivateHosts() as c:
        c.accepted("PUT", "/v2/apps", [app(f"/far/a{n}", n) for n in (1, 2)])
        c.wait_quiet()
        c.wait_hosts()
        far = [c.place(f"/far/a{n}") for n in (1, 2)]
        bare, routed = tunnel_by_hand(c)
        tunnel = "kernel" if "wireguard" in output(bare[0], "ip", "-details", "link", "show", f"{BY_HAND}0") else "wireguard-go"
        compare(table, "between hosts", far, routed, f"namespaces behind a tunnel made by hand ({tunnel})", quick)
        compare(table, "between hosts, beside the tunnel alone", far, bare, "from host to host", quick)


class Feeds(threading.Thread):
    """The feeds of simulated agents. Each reports the block that agents.c uses, and confirms every change."""

    def __init__(self, port):
        super().__init__(daemon=True)
        self.port, self.selector, self.known = port, selectors.EpollSelector(), set()
        self.start()

    def add_agents(self):
        for agent in cluster.request(self.port, "GET", "/slaves")[2]["slaves"]:
            number = agent["hostname"].removeprefix("host")
            if number.isdigit() and number not in self.known:
                self.known.add(number)
                feed = cluster.connect(self.port)
                feed.sendall(b"GET /muster/services/feed HTTP/1.1\r\nHost: x\r\nConnection: Upgrade\r\nUpgrade: muster-services\r\n\r\n")
                cluster.check(b" 101 " in feed.recv(4096), "the feed opens")
                report = {"type": "node", "kind": "peer", "id": f"peer:{agent['id']}", "name": agent["hostname"], "ip": f"10.0.0.{number}", "port": 61820, "mtu": 1420,
                          "key": base64.b64encode(os.urandom(32)).decode(), "blocks": [{"first": f"100.65.{number}.0", "since": 1}]}
                feed.sendall(f"{json.dumps({'type': 'hello', 'id': agent['id'], 'names': True})}\n{json.dumps(report)}\n".encode())
                self.selector.register(feed, selectors.EVENT_READ)

    def run(self):
        while True:
            for key, _ in self.selector.select(0.1):
                with contextlib.suppress(OSError):
                    data = key.fileobj.recv(1 << 22)
                    if not data:
                        self.selector.unregister(key.fileobj)
                    number = data.rpartition(b'"n":')[2].partition(b"}")[0].partition(b",")[0]
                    key.fileobj.sendall(b'{"type":"applied","n":%s}\n' % number if number.isdigit() else b'{"type":"ping"}\n')


class World(large_table.World):
    def counts(self):
        """Adds the programs that the agent has run, such as nft."""
        found = super().counts()
        return {**found, "agent": found["agent"] + 1000 * meter.processor_seconds_of_ended(self.agent.popen.pid)}


def service(n, **more):
    """Ten services form a group."""
    return growth.app(f"/g{n // 10}/s{n}", 10, **PRIVATE, container={"type": "MESOS", "portMappings": [{"containerPort": 80}]}, **more)


def one_change(table, quick):
    """Both sizes have the same hosts. A real agent without tasks follows the changes."""
    def replace():
        idle = w.idle()
        return w.cost(lambda: w.replace("g0/s0", 100), 100, idle)
    services = 100 if quick else 1000
    with tempfile.TemporaryDirectory(prefix="muster-it-") as directory, World(directory, "--private_range=100.64.0.0/13") as w:
        w.start_agents(0, services // 10)
        w.agent.start()
        feeds = Feeds(w.port)
        feeds.add_agents()
        w.add(*(service(n, constraints=[["hostname", "IS", "host0"]]) for n in range(10)))
        w.wait_confirmed()
        small = replace()
        w.add(*({**service(n), **large_table.FILLING} for n in range(10, services)))
        w.wait_confirmed()
        time.sleep(25)  # HAProxy checks each instance once within 30 seconds of a reload
        large = replace()
        sums = [sum(cost[part] for part in large_table.PARTS) for cost in (small, large)]
        table.row(f"an instance is replaced, with 100 / {10 * services:,} instances", f"{sums[0]:.1f} / {sums[1]:.1f} ms, {sums[1] / sums[0]:.2f} x", "< 2 x",
                  "processor time; " + ", ".join(f"{part} {small[part]:.1f} / {large[part]:.1f}" for part in large_table.PARTS))

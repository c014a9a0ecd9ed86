"""What services cost with a small and a large table, and with 10,000 hosts. It is a part of the section "services".

Simulated agents have the tasks, and one real agent without tasks has names and a gateway. Another HAProxy answers in the place of all instances."""
import contextlib
import os
import pathlib
import re
import select
import shutil
import socket
import subprocess
import tempfile
import threading
import time

import cluster
import growth
import meter

NAME_SERVER = "198.18.0.1"
PARTS = ("leader", "agent", "haproxy", "muster-names")
# A hundred such tasks fill an agent, so the master offers only host0. Otherwise the cost of the offers would hide that of the table.
FILLING = {"cpus": 0.16, "mem": 655.36, "constraints": [["hostname", "UNLIKE", "host0"]]}
INSTANCES = "defaults\n  mode http\n  timeout client 30s\nfrontend all\n  bind :31000-32000\n  http-request return status 200\n"


def service(name, instances=10, **expose):
    return growth.app(f"/{name}", instances, portDefinitions=[{"name": "http"}], expose=[{"as": 80, "host": f"{name}.example.org", **expose}])


class World(growth.World):
    def __init__(self, directory, *flags):
        super().__init__(1, directory)
        self.master.args = [*(word for word in self.master.args if "ping_timeout" not in word), *flags]
        self.dir, self.agent_port = pathlib.Path(directory), cluster.free_ports(1)[0]
        self.agent = cluster.Process(["agent", "--ip=127.0.0.1", f"--port={self.agent_port}", f"--master=127.0.0.1:{self.port}", f"--work_dir={directory}/agent",
                                      "--containerizers=mesos", f"--cgroups_root={self.dir.name}", "--resources=cpus:1;mem:1", "--services", "--gateway"],
                                     self.dir / "agent.log")

    def __exit__(self, *how):
        if self.agent.alive():
            self.end_host()
        super().__exit__(*how)
        cluster.remove_cgroups(self.dir.name)

    def end_host(self):
        pids = self.pids()
        self.agent.kill()
        cluster.kill(pids["haproxy"] + pids["muster-names"])

    def pids(self):
        found = {"leader": [self.master.popen.pid], "agent": [self.agent.popen.pid], "haproxy": [], "muster-names": []}
        for entry in cluster.paths("/proc", "[0-9]*"):
            with contextlib.suppress(OSError, KeyError):
                if (entry / "cwd").readlink().is_relative_to(self.dir / "agent"):
                    found[(entry / "comm").read_text().strip()].append(int(entry.name))
        return found

    def metrics(self):
        return cluster.request(self.port, "GET", "/metrics/snapshot")[2]

    def counts(self):
        """Milliseconds of processor time for each part, and bytes. A process that ends takes its time with it."""
        pids = self.pids()
        found = {part: sum(map(meter.processor_ns, pids[part])) / 1e6 for part in PARTS}
        found["disk"] = int(re.search(r"^write_bytes: (\d+)", pathlib.Path(f"/proc/{self.agent.popen.pid}/io").read_text(), re.M)[1])
        found["file"] = (self.dir / "agent/traffic/table").stat().st_size
        return {**found, "feed": self.metrics()["services/feed/sent_bytes"], "seconds": time.monotonic()}

    def cost(self, work, units=1, idle=None):
        """The growth of counts() for each unit of the work, without what an idle cluster needs in that time."""
        before = self.counts()
        work()
        used = {name: value - before[name] for name, value in self.counts().items()}
        for part in PARTS if idle else ():
            used[part] -= idle[part] * used["seconds"] / idle["seconds"]
        return {name: value / units for name, value in used.items()}

    def idle(self):
        """The cost of a second. The agent reads HAProxy's counters up to five seconds after the last request, and pings come every four."""
        time.sleep(6)
        return self.cost(lambda: time.sleep(4), 4)

    def add(self, *apps):
        self.ask("PUT", "/v2/apps", apps)
        self.wait_deployed()

    def wait_deployed(self):
        cluster.wait(lambda: self.ask("GET", "/v2/deployments") == [], "all deployments are done", 300)

    def wait_served(self, name, port=80):
        def is_served():
            with contextlib.suppress(OSError):
                return cluster.request(port, "GET", "/", headers={"Host": f"{name}.example.org"})[0] == 200
        cluster.wait(is_served, f"the gateway serves {name}", every=0.005)

    def wait_named(self, name):
        command = ["dig", "+short", "+time=1", "+tries=1", f"@{NAME_SERVER}", f"{name}.muster"]
        cluster.wait(lambda: subprocess.run(command, capture_output=True, text=True).stdout.startswith("198."), f"the name server knows {name}")

    def replace(self, name, count):
        """Kill instances, one after the other. Each makes three changes: it leaves, it is gone, and a new one is up."""
        first = [task["id"] for task in self.ask("GET", f"/v2/apps/{name}/tasks")["tasks"]]
        with meter.Events(self.api) as events:
            for n in range(count):
                self.ask("DELETE", f"/v2/apps/{name}/tasks/{[*first, *events.running.get(f'/{name}', ())][n]}")
                events.wait_running(f"/{name}", n + 1)
                time.sleep(0.02)  # or the next change would share a batch with this one

    def restart(self, name):
        self.ask("POST", f"/v2/apps/{name}/restart")
        self.wait_deployed()

    @contextlib.contextmanager
    def feeds(self, count):
        program = os.path.join(os.environ["MUSTER_BENCH_BUILD"], "tests/bench/feeds")
        with subprocess.Popen([program, str(self.port), str(count)], stdout=subprocess.PIPE) as hosts:
            try:
                cluster.check(select.select([hosts.stdout], [], [], 120)[0] and hosts.stdout.readline(), f"{count} hosts get their snapshots")
                yield
                cluster.check(hosts.poll() is None, "no host is cut")
            finally:
                hosts.kill()

    def wait_confirmed(self):
        """The leader sets this gauge once a second."""
        time.sleep(1.1)
        cluster.wait(lambda: self.metrics()["services/hosts/behind"] == 0, "all hosts confirm")


@contextlib.contextmanager
def longest_wait(ask):
    """Call ask() again and again during the block. The list then has the longest time in milliseconds, or infinity if a call has failed."""
    longest, is_over = [float("inf")], threading.Event()

    def repeat():
        took = 0
        while not is_over.wait(0.005):
            began = time.monotonic()
            ask()
            took = max(took, time.monotonic() - began)
        longest[0] = took * 1000
    thread = threading.Thread(target=repeat)
    thread.start()
    try:
        yield longest
    finally:
        is_over.set()
        thread.join()


def ask_name():
    with socket.socket(type=socket.SOCK_DGRAM) as s:
        s.settimeout(30)
        s.sendto(b"\0\1\1\0\0\1\0\0\0\0\0\0\2s2\6muster\0\0\1\0\1", (NAME_SERVER, 53))
        cluster.check(s.recv(512)[7] == 1, "s2.muster has an address")


def ask_gateway():
    cluster.check(cluster.request(80, "GET", "/", headers={"Host": "s2.example.org"})[0] == 200, "the gateway serves s2")


def times(cost):
    return ", ".join(f"{part} {cost[part]:,.0f} ms" for part in PARTS)


def one_change(w):
    idle = w.idle()
    cost = w.cost(lambda: w.replace("s0", 100), 100, idle)
    memory = {part: sum(meter.memory(pid)["Pss"] for pid in pids) / 1000 for part, pids in w.pids().items()}
    return cost, idle, memory


def compare(table, sizes, small, large):
    def both(index, name, digits):
        return f"{small[index][name]:,.{digits}f} / {large[index][name]:,.{digits}f}"
    table.row("services and instances in the rows below", sizes)
    table.row("an instance is replaced: bytes on the feed", both(0, "feed", 0), "equal", "three changes: leaving, gone, up; mean of 100")
    table.row("  bytes in the host's file", both(0, "file", 0), "equal", f"the disk gets whole pages: {both(0, 'disk', 0)}")
    for part in PARTS:
        table.row(f"  processor time of {part}", both(0, part, 2) + " ms", "equal", f"idle: {both(1, part, 1)} ms a second; memory: {both(2, part, 0)} MB")


def many_hosts(table, w, count):
    """The table is small here, because each host needs a snapshot first."""
    def withdrawals():
        return [w.metrics()[f"services/withdrawals/{how}"] for how in ("drained", "silent_host", "timed_out")]
    with w.feeds(count):
        idle, before = w.idle(), withdrawals()
        one = w.cost(lambda: [(w.add(service("s1", n)), w.wait_confirmed()) for n in (11, 12, 13)], 3, idle)
        table.row(f"a new instance with {count:,} hosts", f"{one['leader']:.0f} ms, {one['feed'] / 1e6:.1f} MB", "",
                  f"the leader's processor time for two changes; idle: {idle['leader']:.0f} ms a second; memory: {meter.memory(w.master.popen.pid)['Pss'] / 1000:.0f} MB")
        kills = w.cost(lambda: w.replace("s1", 5), 5, idle)
        table.row("  a kill, until the next instance runs", f"{kills['seconds'] * 1000:.0f} ms")
        with longest_wait(lambda: cluster.request(w.port, "GET", "/health")) as waited:
            restart = w.cost(lambda: w.restart("s1"), 1, idle)
        table.row("  a restart of 13 instances", f"{restart['seconds']:.1f} s", "",
                  f"the leader's processor time: {restart['leader']:,.0f} ms; another client waited {waited[0]:.0f} ms at most")
        drained, *others = (now - then for now, then in zip(withdrawals(), before))
        table.row("  kills that a time limit has let go", f"{sum(others):.0f} of {drained + sum(others):.0f}", "0")


def rare_work(table, w, idle):
    def row(what, work):
        cost = w.cost(work, 1, idle)
        table.row(what, f"{cost['seconds'] * 1000:,.0f} ms", "", times(cost))

    def start_host(what, is_ready):
        began = time.monotonic()
        w.agent.start()
        is_ready()
        table.row(what, f"{(time.monotonic() - began) * 1000:,.0f} ms", "", f"agent {meter.processor_ns(w.agent.popen.pid) / 1e6:,.0f} ms")
    row("large table: a new service, until it answers", lambda: (w.add(service("new", 1)), w.wait_served("new")))
    w.add(service("hundred", 100))
    row("  a restart of 100 instances", lambda: w.restart("hundred"))
    with longest_wait(ask_name) as names, longest_wait(ask_gateway) as requests:
        began = time.monotonic()
        w.add(service("public", 1, public=8000))
        w.wait_served("public", 8000)
        table.row("  a new public port (a reload), until it answers", f"{(time.monotonic() - began) * 1000:,.0f} ms")
        w.wait_confirmed()
        w.agent.kill()
        w.add(service("missed", 1))
        start_host("  the agent restarts, until a missed change is in effect", lambda: (w.wait_served("missed"), w.wait_named("missed")))
    table.row("  longest wait for a name, and for a request, in both", f"{names[0]:.0f} ms, {requests[0]:.0f} ms", "< 1 s")
    w.end_host()
    shutil.rmtree(w.dir / "agent/traffic")
    start_host("  a host starts without a table, until all is served", lambda: (w.wait_served("missed"), w.wait_named("missed")))

    def snapshots():
        with w.feeds(100):
            pass
    cost = w.cost(snapshots, 100, idle)
    table.row("  a snapshot, which each host gets after a failover", f"{cost['leader']:.1f} ms, {cost['feed'] / 1e6:.1f} MB", "", "the leader's processor time")


def run(table, quick):
    cluster.check([name for _, name in socket.if_nameindex()] == ["lo"], "this section has a network of its own (needs root)")
    subprocess.run("ip route add local 10.0.0.0/8 dev lo".split(), check=True)  # the simulated agents' addresses
    services = 100 if quick else 1000
    with tempfile.TemporaryDirectory(prefix="muster-it-") as directory, World(directory) as w:
        (w.dir / "instances.cfg").write_text(INSTANCES)
        w.started.append(subprocess.Popen(["haproxy", "-db", "-f", w.dir / "instances.cfg"]))
        w.start_agents(0, 1)
        w.agent.start()
        w.add(*(service(f"s{n}") for n in range(10)))
        w.wait_served("s9")
        small = one_change(w)
        many_hosts(table, w, 10 * services)
        w.start_agents(1, services // 10 - 1, others=1)
        w.add(*({**service(f"s{n}"), **FILLING} for n in range(10, services)))
        w.wait_confirmed()
        w.wait_served(f"s{services - 1}")
        time.sleep(25)  # HAProxy checks each instance once within 30 seconds of a reload
        large = one_change(w)
        compare(table, f"10, 100 / {services:,}, {10 * services:,}", small, large)
        rare_work(table, w, large[1])

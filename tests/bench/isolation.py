"""What 200 closed projects on three hosts cost one of them: its throughput, and the firewall's update at a deploy."""
import os
import pathlib
import shutil
import statistics
import subprocess
import tempfile

import cluster
import hosts
from network import bits_per_second, output
from private_kit import SERVICE, Place, PrivateHosts, app, place_of_host

PROJECTS, IPERF_PORT = 200, 5201
# The agents run this in place of nft. It notes the elements and the microseconds of each script.
COUNTING_NFT = """#!/bin/bash
script=$(cat)
began=${{EPOCHREALTIME/[.,]/}}
{nft} "$@" <<<"$script" || exit
ended=${{EPOCHREALTIME/[.,]/}}
echo "$(grep -c ',$' <<<"$script") $((ended - began))" >>{log}
"""


def service(app_id, host):
    return app(app_id, host, cpus=0.001, mem=4, **SERVICE, directPeers=True, container={"type": "MESOS", "portMappings": [{"containerPort": IPERF_PORT}]})


def deploy(c, apps):
    c.accepted("PUT", "/v2/apps", apps)
    c.wait_quiet(600)
    c.wait_hosts()


def update_cost(c, log, rounds):
    """The elements and the milliseconds of nft on all hosts, from the start of one service's deploy until its old address is free."""
    def tasks():
        return sum(output(place_of_host(agent.host), "nft", "list set ip muster-private hairpins").count(" . 10.") for agent in c.agents)
    before, costs = tasks(), []
    for _ in range(rounds):
        log.write_text("")
        c.restart("/shop/web")
        cluster.wait(lambda: tasks() == before, "the old address is free", every=0.5)
        c.wait_hosts()
        scripts = [[int(word) for word in line.split()] for line in log.read_text().splitlines()]
        costs.append((sum(elements for elements, _ in scripts), statistics.median(us for _, us in scripts) / 1000))
    return [statistics.median(values) for values in zip(*costs)]


def throughput(pairs, rounds):
    found = [[bits_per_second(*pair) for pair in pairs] for _ in range(rounds)]
    return [statistics.median(values) / 1e9 for values in zip(*found)]


def run(table, quick):
    with tempfile.TemporaryDirectory() as name:
        wrapper, log, path = pathlib.Path(name, "nft"), pathlib.Path(name, "log"), os.environ["PATH"]
        wrapper.write_text(COUNTING_NFT.format(nft=shutil.which("nft"), log=log))
        wrapper.chmod(0o755)
        os.environ["PATH"] = f"{name}:{path}"
        with PrivateHosts() as c:
            os.environ["PATH"] = path
            measure(table, c, log, quick)


def measure(table, c, log, quick):
    deploy(c, [service("/shop/client", 1), service("/shop/near", 1), service("/shop/far", 2), service("/shop/web", 0)])
    client, bare = c.place("/shop/client"), [place_of_host(hosts.Host(n)) for n in (4, 5)]
    servers = [subprocess.Popen([*place.prefix, "iperf3", "--server"], stdout=subprocess.DEVNULL) for place in (c.place("/shop/near"), c.place("/shop/far"), bare[1])]
    try:
        pairs = [*((client, Place(name, None, client.resolve(f"{name}.shop.muster"))) for name in ("near", "far")), bare]
        for server in servers:
            cluster.wait(lambda: f":{IPERF_PORT:04X} " in pathlib.Path(f"/proc/{server.pid}/net/tcp6").read_text(), "the server listens")

        def figures():
            return *update_cost(c, log, 3 if quick else 7), *throughput(pairs, 1 if quick else 5)
        one = figures()
        listens = {"cmd": f"exec busybox httpd -f -p {IPERF_PORT}"}  # an agent would keep probing a port that never opens
        deploy(c, [{**service(f"/p{n}/{name}", (n + k) % 3), **listens} for n in range(1, PROJECTS) for k, name in enumerate(("web", "db"))])
        many = figures()
    finally:
        for server in servers:
            server.kill()
            server.wait()
    sizes, drift = f"1 / {PROJECTS} projects", many[4] / one[4]
    table.row(f"elements that a deploy writes, {sizes}", f"{one[0]:.0f} / {many[0]:.0f}", "the same", "on all hosts")
    table.row(f"time of one update, {sizes}", f"{one[1]:.1f} / {many[1]:.1f} ms, {many[1] / one[1]:.2f} x", "the same", "one run of nft")
    for n, where in (2, "on one host"), (3, "between hosts"):
        table.row(f"throughput {where}, {sizes}", f"{one[n]:.2f} / {many[n]:.2f} Gbit/s, {100 * many[n] / one[n] / drift:.0f} %", "> 95 %",
                  f"divided by the drift of two namespaces without Muster, {100 * drift:.0f} %")

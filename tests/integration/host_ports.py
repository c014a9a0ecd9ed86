"""The host ports of a Compose project in bridge mode, as the cluster and a stranger see them. Run under with-dockerd and with-zookeeper 1."""
import os
import shutil
import socket
import subprocess

import cluster
import hosts
from cluster import check, wait
from private_kit import TCP, UDP, Place, PrivateHosts, Try, app, check_tries, place_of_host

COMPOSE = """
x-all: &all {image: busybox, command: sleep 600, stop_grace_period: 0s, deploy: {update_config: {monitor: 0s}, placement: {constraints: [node.labels.number == n0]}}}
services:
  db: {<<: *all, expose: [7000]}
  web: {<<: *all, ports: ["8000:7000", "7100", "7101/udp", "127.0.0.1:7001:7001/udp"]}
  native: {<<: *all, expose: [7000], ports: ["7100"], deploy: {update_config: {monitor: 0s}, placement: {constraints: [node.labels.number == n1]}}}
"""
# The first run is slow, so a container would start before its rule if the launch did not wait.
NFT = """#!/bin/sh
[ "$1" = -f ] || exec {nft} "$@"
script=$(cat)
case "$script" in *muster-ports*)
    [ ! -e {dir}/broken ] || exit 1
    [ -e {dir}/ran ] || {{ sleep 2 && touch {dir}/ran; }}
esac
printf '%s\\n' "$script" | {nft} "$@"
"""
OWN_IPV6, STRANGER_IPV6 = "fd77::1", "fd77::9"


def host_port(c, name, number):
    mappings = [m["containerPort"] for m in c.app(name)["container"]["portMappings"]]
    return c.tasks(name)[0]["ports"][mappings.index(number)]


def connects(place, ip, port):
    with place.socket(TCP, socket.AF_INET6 if ":" in ip else socket.AF_INET) as s:
        s.settimeout(1)
        return s.connect_ex((ip, port)) == 0


def status(c):
    return subprocess.run([cluster.MUSTER, "status", f"--url={c.urls()}"], capture_output=True, text=True, timeout=60).stdout


def has_rules():
    return subprocess.run(["nft", "list", "table", "inet", "muster-ports"], capture_output=True).returncode == 0


def only_published_ports_are_public(c):
    (c.dir / "compose.yaml").write_text(COMPOSE)
    c.muster("apply", "-f", str(c.dir / "compose.yaml"), "--name=shop", "--network=bridge", "--detach")
    wait(lambda: cluster.processes_with("MARATHON_APP_ID=/shop/db") or cluster.processes_with("MARATHON_APP_ID=/shop/web"), "a container starts")
    check(has_rules(), "the rules come before the container")
    plain = app("/plain", 0, True, networks=[{"mode": "container/bridge"}], labels={"MUSTER_PORT_VARIABLES": "false"})
    c.accepted("PUT", "/v2/apps", [plain, app("/member", 0)])
    places = {name: c.place(name) for name in ("shop/db", "shop/web", "shop/native", "plain", "member")}
    for place in places.values():
        c.servers.add(place)
    insiders = [places["plain"], places["member"], places["shop/native"], *(place_of_host(agent.host) for agent in c.agents)]
    tries = []
    for name, kind, number, is_public in (("shop/db", TCP, 7000, False), ("shop/web", TCP, 7000, False), ("shop/web", UDP, 7001, False),
                                          ("shop/web", TCP, 7100, True), ("shop/web", UDP, 7101, True), ("plain", TCP, 7000, True)):
        port = host_port(c, name, number)
        tries.append(Try(c.stranger, name, hosts.BASE, kind, port, is_public))
        tries += [Try(source, name, hosts.BASE, kind, port, True) for source in insiders if name != "plain" and kind == TCP or source.name.startswith("host")]
    for source in c.stranger, *insiders:
        tries += [Try(source, "shop/native", c.agents[1].ip, TCP, host_port(c, "shop/native", number), number == 7100 or source in insiders)
                  for number in (7000, 7100) if source is not places["shop/native"]]
    tries += [Try(c.stranger, "shop/web", agent.ip, TCP, 8000, True) for agent in c.agents]
    check_tries(c.servers, tries)
    check(connects(c.stranger, OWN_IPV6, host_port(c, "shop/web", 7100)) and not connects(c.stranger, OWN_IPV6, host_port(c, "shop/db", 7000)),
          "docker-proxy serves only the published port over IPv6")
    check("unpublished" not in status(c), "the status has no open port", status(c))


def the_rules_stay_and_follow_the_cluster(c):
    port, agent = host_port(c, "shop/db", 7000), c.agents[0]
    agent.kill()
    check(not connects(c.stranger, hosts.BASE, port), "the port stays closed without an agent")
    agent.start()
    hosts.run("nft", "delete", "table", "inet", "muster-ports")
    wait(has_rules, "a new agent has the rules")
    c.wait_hosts()
    hosts.run("nft", "delete", "table", "inet", "muster-ports")
    wait(has_rules, "the agent restores the rules")
    check(not connects(c.stranger, hosts.BASE, port), "they close the port")

    # This host advertises another address than the one that it connects from.
    late = hosts.Host(4)
    late.run("ip", "addr", "add", "10.77.0.44/24", "dev", "eth0")
    place = Place("a new host", f"/run/netns/{late.name}", late.ip)
    c.hosts.append(late)
    c.agents.append(c._agent(3, cluster.free_ports(1)[0], late, ["--gateway"]))
    c.agents[3].args = [arg.replace(f"={late.ip}", "=10.77.0.44") for arg in c.agents[3].args]
    c.agents[3].start()
    wait(lambda: connects(place, hosts.BASE, port), "a host that has joined gets in")


def the_status_names_what_a_host_cannot_filter(c):
    port = host_port(c, "shop/db", 7000)
    (c.dir / "broken").touch()
    hosts.run("nft", "delete", "table", "inet", "muster-ports")
    wait(lambda: f"unpublished ports of /shop/db at {port}/tcp" in status(c), "the status names the port if nft fails", every=0.3)
    check(connects(c.stranger, hosts.BASE, port) and "of /plain" not in status(c), "that is true, and no other port is named")
    (c.dir / "broken").unlink()
    c.accepted("DELETE", "/v2/apps/shop/web?force=true")
    wait(has_rules, "the next change brings the rules back")
    c.accepted("DELETE", "/v2/apps/shop/db?force=true")
    wait(lambda: not has_rules(), "the rules end with the last private port")


def a_bridge_project():
    c = PrivateHosts()
    (c.dir / "bin").mkdir()
    (c.dir / "bin/nft").write_text(NFT.format(nft=shutil.which("nft"), dir=c.dir))
    (c.dir / "bin/nft").chmod(0o755)
    c.agents[0].prefix = ["env", f"PATH={c.dir}/bin:{os.environ['PATH']}"]
    hosts.run("ip", "addr", "add", f"{OWN_IPV6}/64", "dev", "mubr0", "nodad")
    c.outsider.run("ip", "addr", "add", f"{STRANGER_IPV6}/64", "dev", "eth0", "nodad")
    with c:
        c.wait_hosts()
        only_published_ports_are_public(c)
        the_rules_stay_and_follow_the_cluster(c)
        the_status_names_what_a_host_cannot_filter(c)


if __name__ == "__main__":
    cluster.use_cheaper_programs()
    cluster.main(a_bridge_project)

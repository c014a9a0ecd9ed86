"""What an agent does to its host for the private network: addresses, routes and the tunnel, their repair, and what is left of them. Run under with-zookeeper 1."""
import os
import pathlib
import re
import shutil

import cluster
from cluster import check, wait
from private_kit import RANGE, TUNNEL_PORT, UDP, PrivateHosts, Try, app, check_tries, place_of_host
from services_kit import on_host


def host_of(c, agent):
    return next((host for host in c.get("/muster/network")["hosts"] if host["hostname"] == agent.ip), {})


def traces(agent):
    return on_host(agent, "sh", "-c", f"ip route show root {RANGE}; ip -br address show to {RANGE}; ip -br link | grep muster-wg")


def tunnel(agent):
    return on_host(agent, "sh", "-c", "ip -br link | grep -o '^muster-wg[0-9a-f]*'").strip()


def peers(agent, what="endpoints"):
    return dict(line.split("\t") for line in on_host(agent, "wg", "show", tunnel(agent), what).splitlines())


def key_of(agent):
    return on_host(agent, "wg", "show", tunnel(agent), "public-key").strip()


def has_wide_buffers(agent):
    """The kernel's WireGuard has no process, and queues nothing at its sockets."""
    sockets = on_host(agent, "ss", "-HOlump", f"sport = {TUNNEL_PORT}")
    return sockets and all(int(size) >= 1 << 20 for size in re.findall(r"wireguard.*\brb(\d+)", sockets))


def reaches(c, agent, task):
    check_tries(c.servers, [Try(place_of_host(agent.host), task.name, task.ip, UDP, 7101, True)])


def it_sleeps_and_names_its_obstacles(c):
    third = c.agents[2]
    wait(lambda: c.get("/muster/network")["is_ready"], "all hosts have reported")
    check(not any(map(traces, c.agents)), "no host has changed its kernel")
    third.host.run("ip", "route", "add", "10.57.0.0/16", "dev", "eth0")
    with place_of_host(c.agents[0].host).socket(UDP) as other:
        other.bind(("0.0.0.0", TUNNEL_PORT))
        wait(lambda: "10.57.0.0/16" in str(host_of(c, third)["obstacle"]), "an overlap is named")
        wait(lambda: f"UDP port {TUNNEL_PORT}" in str(c.get("/muster/network")), "a taken port is named")
    third.host.run("ip", "route", "del", "10.57.0.0/16")
    third.host.run("ip", "link", "set", "eth0", "mtu", "1400")


def it_wakes_and_repairs(c):
    first, second, third = c.agents
    c.accepted("POST", "/v2/apps", app("/db", 1, expose=[{"port": "stream", "public": 8000}]))
    task = c.place("/db")
    c.servers.add(task)
    for agent in first, third:
        reaches(c, agent, task)
    wait(lambda: all(" mtu 1320 " in on_host(agent, "ip", "link", "show", tunnel(agent)) for agent in c.agents), "all take the smallest MTU")
    path = c.dir / second.name / "traffic/private/key"
    check(path.stat().st_mode & 0o777 == 0o600, "only root reads the key")
    check(not any(path.read_text() in pathlib.Path(node.log).read_text() for node in c.nodes), "no log has the key")
    before = traces(second)
    second.host.run("sh", "-ec", f"ip link set {tunnel(second)} down; ip address flush dev lo to {RANGE}; ip route flush root {RANGE}")
    wait(lambda: traces(second) == before, "addresses and routes come back, also the task's")
    wait(lambda: all(map(has_wide_buffers, c.agents)), "the tunnel's sockets hold a burst, also the new ones")
    second.host.run("ip", "link", "del", tunnel(second))
    reaches(c, third, task)
    return task


def a_restart_disturbs_no_session(c, task):
    second = c.agents[1]
    wait(lambda: "0" not in peers(second, "latest-handshakes").values(), "both peers have a session")
    second.kill()
    link, sent = on_host(second, "ip", "link", "show", tunnel(second)), peers_sent(second)
    second.start()
    wait(lambda: pathlib.Path(second.log).read_text().count("place in the private network") > 1 and host_of(c, second).get("tunnel"), "the agent is back")
    c.wait_hosts()
    reaches(c, c.agents[2], task)
    check(on_host(second, "ip", "link", "show", tunnel(second)) == link, "the link is the same")
    check(all(now >= sent[key] for key, now in peers_sent(second).items()), "no peer was made anew")


def peers_sent(agent):
    return {key: int(sent) for key, _, sent in map(str.split, on_host(agent, "wg", "show", tunnel(agent), "transfer").splitlines())}


def a_narrow_path_is_measured(c):
    c.agents[2].host.run("iptables", "-w", "-I", "INPUT", "-s", c.agents[1].ip, "-m", "length", "--length", "1261:65535", "-j", "DROP")
    pairs = c.accepted("POST", "/muster/network/check")["pairs"]
    bad = [pair for pair in pairs if pair["state"] != "good"]
    check(len(pairs) == 6 and [(pair["state"], pair["mtu"]) for pair in bad] == [("too_narrow", 1200)] * 2, "the check finds the size that passes", pairs)
    c.agents[2].host.heal()


def packet_loss_is_measured(c):
    def lossy_pairs():
        pairs = [pair for pair in c.accepted("POST", "/muster/network/check")["pairs"] if pair["state"] == "lossy" and pair["loss_percent"] > 0]
        return sorted(third in (pair["from"], pair["to"]) for pair in pairs)
    third = host_of(c, c.agents[2])["hostname"]
    c.agents[2].host.run("nft", "table ip loss { chain input { type filter hook input priority 0; udp dport 61820 numgen random mod 100 < 30 drop; }; }")
    wait(lambda: lossy_pairs() == [True] * 4, "the check names the paths of that host", 120)
    wait(lambda: any(f"{third} loses packets" in text for text in c.get("/muster/status")["problems"]), "the status names the host")
    c.agents[2].host.run("nft", "delete table ip loss")
    wait(lambda: not lossy_pairs(), "the loss is forgotten", 120)


def a_task_that_gets_no_packets_is_named(c, task):
    second = c.agents[1]
    rule = ["PREROUTING", "-d", task.ip, "-j", "DROP"]
    second.host.run("iptables", "-w", "-t", "raw", "-A", *rule)
    pairs = c.accepted("POST", "/muster/network/check")["pairs"]
    bad = [(pair["state"], pair["to"], task.ip in pair["text"]) for pair in pairs if pair["state"] != "good"]
    check(bad == [("silent_task", host_of(c, second)["hostname"], True)] * 2, "the check fails on the way to the task", pairs)
    second.host.run("iptables", "-w", "-t", "raw", "-D", *rule)


def after_a_boot_the_gateway_opens_behind_the_tunnel(c, task):
    """A visitor who is refused tries another gateway. One who is let in too early gets an error."""
    third, slow = c.agents[2], c.dir / "slow/wg"
    slow.parent.mkdir()
    slow.write_text(f'#!/bin/sh\n[ "$1" != set ] || sleep 1\nexec {shutil.which("wg")} "$@"\n')
    slow.chmod(0o755)
    third.kill()
    cluster.kill(c.traffic_programs(third))
    third.host.close()
    third.host.__init__(third.host.number)
    third.prefix = [*third.host.prefix, "env", f"PATH={slow.parent}:{os.environ['PATH']}"]
    third.start()
    third.prefix = third.host.prefix
    wait(lambda: "haproxy" in on_host(third, "ss", "-Hltp", "sport = 8000"), "the gateway listens")
    check(tunnel_to(third, task), "it has a way to the instance", traces(third))
    reaches(c, third, task)


def tunnel_to(agent, task):
    return "muster-wg" in on_host(agent, "ip", "route", "show", "match", task.ip) and len(peers(agent)) == 2


def a_host_leaves(c):
    second, third = c.agents[1:]
    key = key_of(third)
    third.stop()
    third.args.append("--no-private_network")
    third.start()
    wait(lambda: not traces(third), "nothing is left on the host")
    wait(lambda: key not in peers(second), "the others drop its key")
    check("--no-private_network" in host_of(c, third)["obstacle"], "the leader knows why", host_of(c, third))


def three_hosts():
    with PrivateHosts() as c:
        it_sleeps_and_names_its_obstacles(c)
        task = it_wakes_and_repairs(c)
        a_restart_disturbs_no_session(c, task)
        a_task_that_gets_no_packets_is_named(c, task)
        a_narrow_path_is_measured(c)
        if not cluster.IS_SHORT:
            packet_loss_is_measured(c)
        after_a_boot_the_gateway_opens_behind_the_tunnel(c, task)
        a_host_leaves(c)


if __name__ == "__main__":
    cluster.main(three_hosts)

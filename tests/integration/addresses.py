"""`--address` on hosts with a public and a private card, and behind 1:1 NAT. Addresses that change, and ports of the gateway that are taken.

The hosts have the stand-in for systemd. The short form has one master, with an agent on each kind of network."""
import json
import os
import shutil
import subprocess
import sys

import cluster
import fake_systemd
from cluster import check, wait
from managed_joins import invite, refused, states, wait_for_seat, work_of

NAP = {"id": "/nap", "cmd": "exec sleep 1000", "cpus": 0.1, "mem": 16, "everyHost": True, "networks": [{"mode": "container", "name": "muster"}]}
DB = {"id": "/db", "cmd": "echo $LIBPROCESS_IP >data/ip; hostname >>data/hosts; exec python3 -m http.server -d data $PORT0",
      "cpus": 0.1, "mem": 64, "portDefinitions": [{"port": 0}], "healthChecks": [{"protocol": "TCP", "intervalSeconds": 1, "timeoutSeconds": 1}],
      "container": {"type": "MESOS", "volumes": [{"containerPath": "data", "mode": "RW", "persistent": {"size": 10}}]}}


class TwoCards:
    """eth0 is private. The public card has the default route, and leads to no other host."""

    def __init__(self, site):
        self.site = site

    def add(self, number):
        host = self.site.add(f"host{number}", number)
        self.site.set_up(f"ip link add p{number} type veth peer name public netns {host.holder.pid}; ip link set p{number} up")
        host.set_up(f"ip link set public up; ip addr add 10.79.0.{number}/24 dev public; ip route add default via 10.79.0.254")
        return host

    def renumber(self, host, number):
        host.set_up(f"ip addr del {host.ip}/24 dev eth0; ip addr add 10.78.0.{number}/24 dev eth0")
        host.ip = f"10.78.0.{number}"


class Nat:
    """Each host is alone behind the router, which gives it an outer address. It keeps no state, and sends no packet back to its sender."""

    def __init__(self, site):
        self.site = site
        site.set_up("""sysctl -qw net.ipv4.ip_forward=1; nft 'table ip nat {
            map inner { type ipv4_addr : ipv4_addr; }; map outer { type ipv4_addr : ipv4_addr; };
            chain in { type filter hook prerouting priority raw; ip daddr set ip daddr map @inner meta mark set 1; };
            chain out { type filter hook postrouting priority srcnat; ip saddr set ip saddr map @outer; };
            chain pass { type filter hook forward priority 0; policy drop; meta mark 1 fib daddr . iif oif missing accept; }; }'""")

    def add(self, number):
        host = self.site.add(f"host{number}", number)
        host.inner = f"10.80.{number}.2"
        self.site.set_up(f"ip link set {host.link} nomaster; ip addr add 10.80.{number}.1/24 dev {host.link}")
        host.set_up(f"ip addr flush eth0; ip addr add {host.inner}/24 dev eth0; ip route add default via 10.80.{number}.1")
        self.map(host, "add")
        return host

    def map(self, host, verb):
        self.site.set_up(f"nft '{verb} element nat inner {{ {host.ip} : {host.inner} }}; {verb} element nat outer {{ {host.inner} : {host.ip} }}'")

    def renumber(self, host, number):
        self.map(host, "delete")
        host.ip = f"10.78.0.{number}"
        self.map(host, "add")


def add(network, number):
    host = network.add(number)
    conf = host.config / "agent.conf"
    conf.write_text(conf.read_text().replace("services=false\ngateway=false\n", ""))
    return host


def create(master, app):
    (master.root / "app.json").write_text(json.dumps(app))
    master.run(f"muster app create --timeout=60s {master.root}/app.json")


def naps(master):
    return [task for task in work_of(master) if task[0].startswith("nap")]


def hosts_reach_each_other(hosts):
    master = hosts[0]
    wanted = sorted(host.ip for host in hosts)
    wait(lambda: sorted(n["ip"] for n in master.ask("node list")["nodes"] if n["status"] == "active") == wanted, f"the agents are at {wanted}", every=0.5)
    wait(lambda: master.run("muster network check >/dev/null 2>&1 && echo good", code=None), "the check of the network passes", every=0.5)
    for host in hosts:
        others = [ip for ip in wanted if ip != host.ip]
        wait(lambda: all(f"{ip}:61820" in host.run("wg show all endpoints") for ip in others), f"the tunnel of {host.name} leads to {others}", every=0.5)


def a_volume_moves(master, hosts):
    """The health check and the gateway dial the instance's own host at its address."""
    create(master, DB)
    first = next(task["host"] for task in master.ask("task list")["tasks"] if task["app"] == "/db")
    target = next(host for host in reversed(hosts) if host.name != first)
    master.run(f"muster volume move /db --to={target.name}")
    wait(lambda: [path.read_text().split() for path in target.root.glob("agent/volumes/**/hosts")] == [[first, target.name]], "the data has moved")
    told = next(target.root.glob("agent/volumes/**/ip")).read_text().strip()
    check(told == ("" if hasattr(target, "inner") else target.ip), "a task gets LIBPROCESS_IP if it can listen there", told)


def a_taken_port_is_named(host, command):
    listen = "import socket, sys; s = socket.create_server(('', 80)); print(flush=True); sys.stdin.read()"
    with subprocess.Popen([*host.prefix, sys.executable, "-c", listen], stdin=subprocess.PIPE, stdout=subprocess.PIPE) as other:
        other.stdout.readline()
        text = host.run(command)
        check("Port 80 is in use" in text and "gateway_http_port" in text and "Port 443" not in text, "the command names the port and the remedy", text)
    wait(lambda: "haproxy" in host.run("ss -Hltnp sport = 80"), "the gateway takes the free port", every=0.5)


def reboot(host, meanwhile):
    host.stop()
    meanwhile()
    host.run("; ".join(f"systemctl start {unit}" for unit in host.enabled()))


def log_of(host, unit):
    return (host.root / f"run/{unit}.log").read_text()


def two_cards(site):
    network = TwoCards(site)
    h1, h2 = add(network, 1), add(network, 2)
    for wrong in "10.78.0.99", "127.0.0.1", "host1", "'10.78.0.1\nport=1'":
        refused(h1, f"muster init --start --address={wrong}", "not an address of this host")
    a_taken_port_is_named(h1, f"muster init --start --address={h1.ip}")
    join = invite(h1, "agent", "host2")
    h2.run(join)  # without --address, it takes the card that leads to the master
    create(h1, NAP)
    hosts_reach_each_other([h1, h2])
    work = naps(h1)

    reboot(h2, lambda: network.renumber(h2, 12))
    wait(lambda: "waits for the address 10.78.0.2" in log_of(h2, "muster-agent"), "the agent names its lost address")
    refused(h2, f"{join} --address={h2.ip}", "needs a new token")
    join = invite(h1, "agent", "host2")
    refused(h2, join, "10.78.0.2", "--address")
    text = h2.run(f"{join} --address={h2.ip}")
    check("in use" not in text, "the gateway's own port is no cause for a warning", text)
    hosts_reach_each_other([h1, h2])
    h1.run(f"curl -sSf --cacert {h1.secure}/ca.pem https://{h2.ip}:5051/health")
    check(naps(h1) == work, "no task has restarted")
    return network, h1, h2


def behind_nat(site):
    network = Nat(site)
    h1, h2 = add(network, 1), add(network, 2)
    text = h1.run(f"muster init --start --address={h1.ip}")
    check("1:1 NAT" in text, "init says how it has understood the address", text)
    join = invite(h1, "agent", "host2")
    refused(h2, f"{join} --address=10.78.0.99", f"sees this host at {h2.ip}")
    h2.run(f"{join} --address={h2.ip}")
    create(h1, NAP)
    hosts_reach_each_other([h1, h2])
    a_volume_moves(h1, [h1, h2])
    return network, h1, h2


def the_only_master_moves(network, h1, h2):
    work = naps(h1)
    invite(h1, "master", "unused")
    settings = h1.secure / "masters/settings"
    before = settings.read_text()
    network.renumber(h1, 11)
    h1.run(f"muster init --start --address={h1.ip}")
    h1.run("systemctl stop muster-master; systemctl stop muster-zookeeper")
    settings.write_text(before)  # as if the command had ended before it wrote this file
    h1.run(f"muster init --start --address={h1.ip}")
    check(f"address={h1.ip}\n" in settings.read_text(), "a second run completes the first")
    h2.run(invite(h1, "agent", "host2"))
    hosts_reach_each_other([h1, h2])
    check(naps(h1) == work, "no task has restarted")


def three_masters(network, h1, h2):
    h3 = add(network, 3)
    hosts = [h1, h2, h3]
    h2.run(invite(h1, "master", "host2"))  # it keeps the address that it has as an agent
    join = invite(h1, "master", "host3")
    if isinstance(network, Nat):
        refused(h3, join, f"--address={h3.ip}")
    wait_for_seat(h2, "spare")
    refused(h2, f"{join} --replace=host2 --address=10.78.0.77", "sees this host")
    text = h3.run(f"{join} --address={h3.ip}")
    check("3 voting masters, and 1 may fail" in text, "the masters reach each other", text)
    clients = h3.run("ss -Hltn sport = 2181")
    check(clients.count("127.0.0.1") == len(clients.splitlines()) == 1, "ZooKeeper serves clients only on loopback", clients)
    hosts_reach_each_other(hosts)
    wait(lambda: [task[2] for task in naps(h1)] == ["running"] * 3, "the new host has its task", every=0.5)
    work = naps(h1)

    old = h3.ip
    reboot(h3, lambda: network.renumber(h3, 13))
    wait(lambda: "--replace=host3 --address=NEW" in h1.run("muster status --details", code=None), "the status names the remedy", every=0.5)
    if isinstance(network, TwoCards):
        wait(lambda: f"waits for the address {old}" in log_of(h3, "muster-zookeeper"), "ZooKeeper names the lost address")
    join = invite(h1, "master", "host3")
    refused(h3, f"{join} --address={h3.ip}", old, f"--replace=host3 --address={h3.ip}")
    refused(h3, f"muster init --start --address={h3.ip}", "--replace=host3")
    for host in h3, h2:  # behind NAT, host3 would still dial the others, and could be elected
        host.run("systemctl stop muster-master; systemctl stop muster-zookeeper")
    wait(lambda: states(h1)["host2"] == "away", "the quorum is lost", every=0.5)
    refused(h3, f"{join} --replace=host3 --address={h3.ip}", "no quorum without this one")
    h2.run("systemctl start muster-master")
    wait(lambda: list(states(h1).values()).count("voting") == 2, "the quorum is back", every=0.5)
    text = h3.run(f"{join} --replace=host3 --address={h3.ip}")
    check("3 voting masters, and 1 may fail" in text, "the master takes its own place", text)
    hosts_reach_each_other(hosts)

    h1.run("systemctl stop muster-master; systemctl stop muster-zookeeper")
    wait(lambda: any(m["is_leader"] and m["host"] != "host1" for m in h3.ask("master list")["masters"]), "another master leads", every=0.5)
    hosts_reach_each_other([h3, h2, h1])
    check(naps(h3) == work, "no task has restarted")


def main():
    for begin in [globals()[name] for name in sys.argv[1:]] or [two_cards, behind_nat]:
        with fake_systemd.site() as site:
            hosts = begin(site)
            if begin is two_cards and not cluster.IS_SHORT:
                a_volume_moves(hosts[1], hosts[1:])
            for step in cluster.if_long(the_only_master_moves, three_masters):
                step(*hosts)


if __name__ == "__main__":
    if not all(map(shutil.which, ["java", "nft", "wg", "haproxy"])) or not os.path.exists("/usr/share/java/zookeeper.jar"):
        sys.exit(1 if "zookeeper" in os.environ.get("MU_REQUIRE", "") else 77)
    main()

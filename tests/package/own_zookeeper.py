#!/usr/bin/env python3
"""Type the recipe of docs/how-to/own-zookeeper.md on three hosts with systemd: own_zookeeper.py [PACKAGE]

With Muster's package, the hosts also become the masters of a secure cluster as that page says, and hosts lose and regain the package."""
import json
import sys

import machines
from machines import check, wait
from howto import Page  # machines has added its folder to the path

PAGE = Page("own-zookeeper.md")


def recipe(number, host):
    host.run(PAGE.block("SERVERS=").replace("ID=1", f"ID={number}") + PAGE.block("firewall.nft"))


def wait_for_ensemble(hosts):
    def modes():
        return sorted(host.attempt(PAGE.block("echo srvr"))[1].strip() for host in hosts)
    wait(lambda: modes() == ["Mode: follower", "Mode: follower", "Mode: leader"], "the servers form one ensemble", 180, every=0.5)


def open_ports(client, server):
    return [port for port in (2181, 2888, 3888) if client.attempt(f"exec 3<>/dev/tcp/{server.address}/{port}")[0] == 0]


def the_recipe_makes_one_private_ensemble(hosts):
    for number, host in enumerate(hosts, 1):
        recipe(number, host)
    agent, stranger = machines.boot("host4", "host6")
    wait_for_ensemble(hosts)
    first, second, _ = hosts
    check("QuorumPeer" in first.journal("--unit=zookeeper"), "the server writes a log")
    first.run("systemctl kill --signal=KILL zookeeper")
    wait(lambda: first.run("systemctl show --value --property=NRestarts zookeeper").strip() != "0", "a dead server is restarted")
    second.reboot()
    wait_for_ensemble(hosts)
    for host in hosts:
        check(open_ports(agent, host) == [2181], "a client reaches only the port for clients", open_ports(agent, host))
        check(open_ports(stranger, host) == [], "other hosts reach no port", open_ports(stranger, host))
        check(":8080 " not in host.run("ss -Htln"), "Muster's port 8080 is free")
    agent.cut_power()
    stranger.cut_power()


def wait_for_cluster(host):
    def is_whole():
        code, said = host.attempt("muster status --json")
        status = json.loads(said) if code == 0 else {}
        return status and not status["problems"] and len(status["masters"]) == status["agents"]["active"] == 3
    wait(is_whole, "the cluster has three masters, three agents and no problem", 180, every=1)


def the_masters_use_it(hosts, package):
    first = hosts[0]
    for host in hosts:
        host.install(package)
    first.run("muster init && systemctl enable --now muster-master")
    for host in hosts[1:]:
        token = json.loads(first.run(f"muster master token {host.name} --json"))["token"]
        host.run(f"muster master join https://{first.address}:5050 {token}")
    url = PAGE.block("ZK=zk:").replace("zk1", "host1").replace("zk2", "host2").replace("zk3", "host3")
    for host in hosts:
        host.run(url + PAGE.block("quorum=2") + PAGE.block("agent.conf"))
    wait_for_cluster(first)
    check(not any("one ensemble" in host.journal("--unit=muster-master") for host in hosts), "no master doubts the ensemble")


def enabled_services_come_back_after_a_removal(hosts, package):
    host, ask = hosts[2], "systemctl {} muster-master muster-agent muster-scheduler"
    host.run("apt remove -y muster")
    check("active" not in host.attempt(ask.format("is-active"))[1].split(), "the removal stops the services")
    said = host.install(package)
    check("Starting muster-master.service" in said and "Starting muster-agent.service" in said, "the installation says what it starts", said)
    check(host.attempt(ask.format("is-enabled"))[1].split() == ["enabled", "enabled", "disabled"], "the same services are enabled as before")
    wait_for_cluster(hosts[0])
    host.run("systemctl disable --now muster-master muster-agent && apt remove -y muster")
    said = host.install(package)
    check("No service of Muster runs" in said and "Starting" not in said, "an installation that starts nothing says so", said)


def the_package_stops_musters_zookeeper_only_at_a_removal(package):
    def server():
        return host.run("systemctl show --value --property=MainPID muster-zookeeper").strip()
    host, = machines.boot("host7")
    host.install(package)
    check(":2181 " not in host.run("ss -Htln"), "the packages start no ZooKeeper")
    host.run("muster init --start && muster master token host8")
    first = server()
    host.run("dpkg -i muster.deb")
    check(server() == first != "0", "an upgrade leaves the server running")
    host.run("apt remove -y muster")
    check(":2181 " not in host.run("ss -Htln"), "the removal stops it")
    host.install(package)
    wait(lambda: server() != "0" and host.attempt("muster status")[0] == 0, "it comes back with the master", 180, every=1)


def main(package=None):
    machines.isolate()
    with machines.journals_after_failure():
        hosts = machines.boot("host1", "host2", "host3")
        the_recipe_makes_one_private_ensemble(hosts)
        if package:
            the_masters_use_it(hosts, package)
            enabled_services_come_back_after_a_removal(hosts, package)
            for host in hosts:
                host.cut_power()
            the_package_stops_musters_zookeeper_only_at_a_removal(package)
    print("All is well.")


if __name__ == "__main__":
    main(*sys.argv[1:])

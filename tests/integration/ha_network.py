"""Masters and agents on hosts of their own, and a network that fails between them: at no moment do two masters both accept a write.

Run under with-zookeeper 3. Containers are native here: one Docker engine cannot be in several hosts."""
import re
import threading
import time

import cluster
import hosts
from cluster import check, wait
from ha_cluster import LONG_SESSION, NATIVE, SESSION_TIMEOUT_S, HaCluster, identities, wait_identities
from ha_sessions import follower_of
from zookeepers import PORT


class Writers:
    """One client for each master. Every acknowledged write is recorded with its time and its master."""

    def __init__(self, c):
        self.c, self.acknowledged, self.stopping = c, [], False
        self.threads = [threading.Thread(target=self.run, args=(m,), daemon=True) for m in c.masters]
        for t in self.threads:
            t.start()

    def run(self, master):
        count = 0
        while not self.stopping:
            name = f"/writes/{master.name}/n{count}"
            count += 1
            status, _, _ = self.c.try_ask("PUT", f"/v2/apps/{name}", {"cmd": "true", "instances": 0, "cpus": 0.01, "mem": 8},
                                          master=master, timeout=8)
            if status in (200, 201):
                self.acknowledged.append((time.monotonic(), master.name, name))
            time.sleep(0.02)

    def wait_acknowledged(self, more=20):
        want = len(self.acknowledged) + more
        wait(lambda: len(self.acknowledged) >= want, f"{more} more writes are acknowledged")

    def finish(self):
        self.wait_acknowledged()
        self.stopping = True
        for t in self.threads:
            t.join(30)
        there = {a["id"] for a in self.c.get("/v2/apps")["apps"]}
        lost = [a for a in self.acknowledged if a[2] not in there]
        check(not lost, "every acknowledged write is there", lost[:5], len(self.acknowledged))
        print(f"     {len(self.acknowledged)} writes acknowledged, none lost")


def begin(c):
    c.accepted("POST", "/v2/apps", {**NATIVE, "id": "steady", "instances": 2})
    c.wait_running("steady", 2)
    c.wait_quiet()
    return identities(c, "steady")


def ends_well(c, writers, want):
    for h in c.hosts:
        h.heal()
    c.wait_ready()
    writers.finish()
    wait_identities(c, want, "steady")
    check(c.leader() is not None, "one master leads")


def the_leader_is_cut_off_from_zookeeper():
    with HaCluster(masters=2, agents=1, docker="", hosts_=True) as c:
        want = begin(c)
        writers = Writers(c)
        writers.wait_acknowledged()
        old = c.wait_leader()
        old.host.cut_off_ports(hosts.BASE, c.zk.ports())
        begin_s = time.monotonic()
        wait(lambda: not c.state(old).get("elected_time"), "the leader steps down by itself")
        check(time.monotonic() - begin_s < SESSION_TIMEOUT_S + 1, "the leader steps down before its session can expire", time.monotonic() - begin_s)
        check(old.alive(), "the old leader's process keeps running")
        c.wait_leader(not_=old)
        c.wait_write()
        ends_well(c, writers, want)


def the_leader_is_cut_off_from_everybody():
    with HaCluster(masters=3, agents=2, docker="", hosts_=True) as c:
        want = begin(c)
        writers = Writers(c)
        writers.wait_acknowledged()
        old = c.wait_leader()
        begin_s = time.monotonic()
        old.host.cut_off()
        new = wait(lambda: next((m for m in c.masters if m is not old and c.state(m).get("elected_time")), None), "another master leads")
        print(f"     {new.name} leads after {time.monotonic() - begin_s:.1f} s")
        wait(lambda: c.state(new).get("activated_slaves") == 2, "both agents are registered with the new leader")
        writers.wait_acknowledged()
        ends_well(c, writers, want)
        check(not c.state(old).get("elected_time"), "the old leader is a standby")


def a_standby_takes_over_when_the_leader_and_a_zookeeper_server_are_lost():
    """The sessions last for 40 s here. So the standby can lead in time only if it deposes the silent leader. To do that, it must first leave the lost ZooKeeper server."""
    with HaCluster(masters=2, agents=1, docker="", hosts_=True, flags=["--zk_session_timeout=40secs"]) as c:
        want = begin(c)
        old, standby = c.wait_leader(), c.standbys()[0]
        wait(lambda: 0 < cluster.request(old.port, "GET", "/metrics/snapshot", host=old.ip)[2]["election/lease_ms"] < 3000, "the standby has a permit")
        server = wait(lambda: follower_of(c, standby), "the standby is connected to a ZooKeeper follower", 30, every=0.5)
        for host in c.hosts:
            host.cut_off_ports(hosts.BASE, [PORT + server])
        old.host.cut_off()
        wait(lambda: c.state(standby).get("elected_time"), "the standby leads", 30)
        check("it has been silent" in standby.log.read_text(), "the standby logs that the old leader has been silent")
        for host in c.hosts:
            host.heal()
        c.wait_ready()
        wait_identities(c, want, "steady")


def an_agent_is_cut_off_and_comes_back():
    with HaCluster(masters=2, agents=2, docker="", hosts_=True) as c:
        want = begin(c)
        for a in c.agents:
            a.host.cut_off()
        old = c.wait_leader()
        old.kill()
        c.wait_leader(not_=old)
        c.wait_write()
        time.sleep(3)  # the new leader has no agents during this time, and must not replace their tasks
        for a in c.agents:
            a.host.heal()
        old.start()
        c.wait_ready(90)
        wait_identities(c, want, "steady")


def a_partition_between_the_masters_causes_no_failover():
    with HaCluster(masters=3, agents=1, docker="", hosts_=True) as c:
        want = begin(c)
        writers = Writers(c)
        leader = c.wait_leader()
        for m in c.masters:
            m.host.cut_off(*[o.ip for o in c.masters if o is not m])
        time.sleep(3)  # a time-out does not prove that the leader is dead, so the standbys must not depose it
        check(c.leader() is leader, "the standbys do not depose a leader that they cannot reach")
        ends_well(c, writers, want)


def refused_connections_depose_the_leader_only_if_it_is_dead():
    """A firewall refuses connections as the kernel of a dead leader's host does. A standby may depose the leader only if the leader is really dead."""
    unsure, gone = "but may still run", "the leading master is gone"
    for answer in ("tcp-reset", "icmp-port-unreachable"):
        with HaCluster(masters=2, agents=1, docker="", hosts_=True) as c:
            want = begin(c)
            leader = c.wait_leader()
            standby = next(m for m in c.masters if m is not leader)
            wait(lambda: "watching the leading master" in standby.log.read_text(), "the standby watches the leader")
            leader.host.reject(standby.ip, answer=answer)
            wait(lambda: unsure in standby.log.read_text(), "the standby logs that the leader may still run")
            check(gone not in standby.log.read_text() and c.leader() is leader, "the same master still leads")
            leader.host.heal()
            wait_identities(c, want, "steady")
    with HaCluster(masters=2, agents=1, docker="", hosts_=True, flags=[LONG_SESSION]) as c:
        leader = c.wait_leader()
        standby = next(m for m in c.masters if m is not leader)
        wait(lambda: "watching the leading master" in standby.log.read_text(), "the standby watches the leader")
        leader.kill()
        wait(lambda: gone in standby.log.read_text(), "the standby detects that the leader is dead", 30)
        c.wait_leader(not_=leader, seconds=30)


def a_lossy_network_causes_no_failover():
    with HaCluster(masters=2, agents=1, docker="", hosts_=True) as c:
        want = begin(c)
        leader = c.wait_leader()
        for h in c.hosts:
            h.lose(10)
        writers = Writers(c)
        time.sleep(8)  # the writers run for this time
        check(c.leader() is leader, "the same master leads")
        ends_well(c, writers, want)


def a_new_leader_waits_less_for_the_agent_on_the_lost_leaders_host():
    with HaCluster(masters=2, agents=1, docker="", hosts_=True, registry=("zk", 1)) as c:
        old, new = c.wait_leader(), c.standbys()[0]
        c.agents.append(c._agent(1, cluster.free_ports(1)[0], old.host, ()).start())
        c.wait_ready()
        wait(lambda: "watching the leading master" in new.log.read_text(), "the standby watches the leader")
        old.host.cut_off()
        verdict = wait(lambda: re.search(r" host=(\S+) silent_s=(\d+)", new.log.read_text()), "the new leader gives up on a host")
        print(f"     after {verdict[2]} rounds")
        check(verdict[1] == old.ip and int(verdict[2]) < 10, "the probes shorten the usual 10 rounds", verdict[0])


if __name__ == "__main__":
    cluster.main(the_leader_is_cut_off_from_zookeeper, the_leader_is_cut_off_from_everybody, a_standby_takes_over_when_the_leader_and_a_zookeeper_server_are_lost,
                 an_agent_is_cut_off_and_comes_back, *cluster.if_long(a_new_leader_waits_less_for_the_agent_on_the_lost_leaders_host),
                 a_partition_between_the_masters_causes_no_failover, refused_connections_depose_the_leader_only_if_it_is_dead, a_lossy_network_causes_no_failover)

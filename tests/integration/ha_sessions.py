"""How masters and agents cope with ZooKeeper's expired sessions, deleted znodes, lost answers and changing server addresses. The servers are real.

Run under with-zookeeper 3."""
import json
import pathlib
import re
import socket
import subprocess
import tempfile
import threading
import time

import cluster
from cluster import check, wait
from ha_cluster import NATIVE, SESSION_TIMEOUT_S, HaCluster, identities, wait_identities
from ha_story import logged, processor_ticks
from zk_proxy import CUT, DROP, PASS, WATCH, Proxy
from zookeepers import PORT, word

APP = "steady"
SERVERS = [PORT + n for n in (1, 2, 3)]


def begin(c):
    c.accepted("POST", "/v2/apps", {**NATIVE, "id": APP})
    c.wait_running(APP, 1)
    c.wait_quiet()
    return identities(c, APP)


def goes_on(c, want):
    c.wait_ready()
    c.wait_write()
    wait_identities(c, want, APP)
    check(all(n.alive() for n in c.nodes), "no process has exited", [n.name for n in c.nodes if not n.alive()])


def session_of(node):
    """The id of the latest session of the node's election plugin, from the node's log."""
    return int(re.findall(r"connected to ZooKeeper plugin=election_zk session=([0-9a-f]+)", node.log.read_text())[-1], 16)


def znode_of(node):
    return re.findall(r'standing for election plugin=election_zk path=\S+ znode=(\S+)', node.log.read_text())[-1]


def candidates(c):
    return sorted(n for n in c.zk.list(c.path) if n.startswith("json.info_"))


def wait_candidates(c, count=2):
    return wait(lambda: (lambda found: found if len(found) == count else None)(candidates(c)), f"the election has {count} candidates")


def expire(c, node):
    """Make the servers end the node's session while the node is connected."""
    old = session_of(node)

    def ended():
        for n in c.zk.numbers():
            if session_of(node) == old:
                c.zk.take_over(n, old, to_end=True)
        return session_of(node) != old
    wait(ended, f"{node.name} has another session")


def wait_handed_over(c, old, new):
    """Wait until `new` leads, and then until `old` stands by. c.leader() is called only after that: it asks one master after the other, so during the handover
    both could report that they lead."""
    wait(lambda: c.state(new).get("elected_time"), f"{new.name} leads")
    wait(lambda: c.named_leader(old) == new.port, f"{old.name} becomes a standby without a restart")
    wait_candidates(c)
    check(c.leader() is new, "only the new leader leads")


def leads_on(c, leader, elected):
    check(c.leader() in (leader, None) and c.state(leader, 60).get("elected_time") == elected, "the same master leads without a new election", leader.name)


def masters_and_agents_recover_from_expired_sessions():
    with HaCluster(masters=2, agents=1, docker="") as c:
        want = begin(c)
        wait_candidates(c)
        leader, standby = c.wait_leader(), c.standbys()[0]
        elected = c.state(leader)["elected_time"]
        before = znode_of(standby)
        expire(c, standby)
        wait(lambda: znode_of(standby) > before and znode_of(standby) in candidates(c), "the standby joins the election again with a newer znode")
        wait_candidates(c)  # until the old znode is gone
        leads_on(c, leader, elected)
        disconnects = leader.log.read_text().count("agent disconnected")
        expire(c, c.agents[0])
        wait(lambda: c.named_leader(standby) == leader.port, "the standby names the leader")
        leads_on(c, leader, elected)
        goes_on(c, want)
        check(leader.log.read_text().count("agent disconnected") == disconnects, "the agent did not leave its master")
        expire(c, leader)
        wait_handed_over(c, leader, standby)
        goes_on(c, want)


def a_session_that_moves_between_servers_causes_no_failover():
    """Each session moves to another server, and the old server closes its connection. This happens after a partition that affects only the client's server."""
    with HaCluster(masters=2, agents=1, docker="") as c:
        want = begin(c)
        leader, standby = c.wait_leader(), c.standbys()[0]
        elected = c.state(leader)["elected_time"]
        sessions = {n.name: session_of(n) for n in c.nodes}
        for node in (leader, standby, c.agents[0]):
            for n in c.zk.numbers():
                check(c.zk.take_over(n, sessions[node.name]), "the session is still valid on another server", node.name)
        wait(lambda: all(logged(n, "ZooKeeper session resumed") for n in c.nodes), "all processes have resumed their sessions")
        end = time.monotonic() + SESSION_TIMEOUT_S  # the longest time that a lease lasts without renewal
        while time.monotonic() < end:
            leads_on(c, leader, elected)
            time.sleep(0.1)
        check(sessions == {n.name: session_of(n) for n in c.nodes}, "all processes have kept their sessions", sessions)
        goes_on(c, want)


def follower_of(c, node):
    """The ZooKeeper server that the node's election is connected to. Return None if that server is ZooKeeper's leader, because a fault of the leader would make
    the other servers hold an election."""
    leading = c.zk.leader()
    if leading is None:  # it is too busy to answer
        return None
    session = session_of(node)
    found = next((n for n in c.zk.numbers() if f"sid=0x{session:x}," in word(PORT + n, b"cons")), leading)
    if found != leading:
        return found
    c.zk.take_over(next(n for n in c.zk.numbers() if n != leading), session)  # this makes the node connect to another server
    return None


def a_frozen_zookeeper_server_causes_no_failover():
    """The kernel still accepts connections for a frozen server, but the server never answers. A lost host looks much the same."""
    with HaCluster(masters=2, agents=1, docker="") as c:
        want = begin(c)
        leader = c.wait_leader()
        elected = c.state(leader)["elected_time"]
        for _ in range(1 if cluster.IS_SHORT else 3):
            frozen = wait(lambda: follower_of(c, leader), "the leader is connected to a ZooKeeper follower", every=0.5)
            c.zk.freeze(frozen)
            end = time.monotonic() + SESSION_TIMEOUT_S
            while time.monotonic() < end:
                leads_on(c, leader, elected)
                time.sleep(0.1)
            c.zk.resume(frozen)
            c.zk.wait_synced()
        goes_on(c, want)


def a_master_whose_znode_is_deleted_joins_the_election_again():
    with HaCluster(masters=2, agents=1, docker="") as c:
        want = begin(c)
        wait_candidates(c)
        leader, standby = c.wait_leader(), c.standbys()[0]
        elected = c.state(leader)["elected_time"]
        before = znode_of(standby)
        check(c.zk.delete(f"{c.path}/{before}"), "the standby's znode existed and is deleted")
        wait(lambda: znode_of(standby) > before, "the standby joins the election again")
        wait_candidates(c)
        leads_on(c, leader, elected)
        check(c.zk.delete(f"{c.path}/{znode_of(leader)}"), "the leader's znode existed and is deleted")
        wait_handed_over(c, leader, standby)
        goes_on(c, want)


def a_create_whose_answer_is_lost_leaves_one_znode():
    lost = []

    def lose_first_create(answer):
        if b"/json.info_" in answer and not lost:  # only the answer to a create contains the whole path
            lost.append(answer)
            return CUT
        return PASS

    proxy = Proxy(SERVERS, lose_first_create)
    with HaCluster(masters=1, agents=1, docker="", servers=f"127.0.0.1:{proxy.port}") as c:
        want = begin(c)
        check(lost and logged(c.masters[0], "ZooKeeper session resumed"), "the answer to the create was lost, and the session was resumed")
        check(candidates(c) == ["json.info_0000000000"], "there is one znode, the first that was made", candidates(c))
        check(znode_of(c.masters[0]) == candidates(c)[0], "the master knows the name of its znode", candidates(c))
        goes_on(c, want)
    proxy.close()


def lost_watch_notifications_delay_a_failover_but_do_not_prevent_it():
    """MESOS-9426: a process must not wait for ever when the notification of a watch is lost."""
    silent = []

    def lose_watches(answer):
        if silent and answer.startswith(WATCH):
            silent.append(answer)
            return DROP
        return PASS

    proxy = Proxy(SERVERS, lose_watches)
    with HaCluster(masters=2, agents=1, docker="", servers=f"127.0.0.1:{proxy.port}") as c:
        want = begin(c)
        wait_candidates(c)
        old = c.wait_leader()
        silent.append(b"")
        clock = time.monotonic()
        old.stop()
        c.wait_leader(not_=old)
        print(f"     another leads after {time.monotonic() - clock:.1f} s; {len(silent) - 1} watches were lost")
        check(len(silent) > 1, "a watch was lost")
        c.wait_ready()
        old.start()
        goes_on(c, want)
    proxy.close()


class Names:
    """A private /etc/hosts, which only this test's mount namespace sees."""

    def __init__(self, directory):
        self.file = pathlib.Path(directory) / "hosts"
        self.own = pathlib.Path("/etc/hosts").read_text()
        self.file.write_text(self.own)
        subprocess.run(["mount", "--bind", self.file, "/etc/hosts"], check=True)

    def set(self, name, ip):
        self.file.write_text(f"{self.own}\n{ip} {name}\n")

    def close(self):
        subprocess.run(["umount", "/etc/hosts"], check=True)


def a_zookeeper_host_name_may_resolve_late_and_change_its_address():
    first = Proxy(SERVERS, ip="127.0.0.2")
    c = HaCluster(masters=2, agents=1, docker="", servers=f"zk.muster.test:{first.port}", flags=["--open_cluster"], agent_flags=["--open_cluster"])
    names = Names(c.dir)
    second = None
    try:
        for node in c.nodes:
            node.start()
        for node in c.nodes:
            wait(lambda: logged(node, "no ZooKeeper server has a known address"), f"{node.name} logs that no ZooKeeper address is known")
        names.set("zk.muster.test", "127.0.0.2")
        c.wait_ready()
        want = begin(c)
        leader = c.wait_leader()
        elected = c.state(leader)["elected_time"]
        before = {n.name: processor_ticks(n) for n in c.nodes}
        second = Proxy(SERVERS, ip="127.0.0.3", port=first.port)
        names.set("zk.muster.test", "127.0.0.3")
        first.close()
        took = c.wait_write()
        print(f"     a write after {took:.2f} s")
        goes_on(c, want)
        leads_on(c, leader, elected)
        used = {n.name: processor_ticks(n) - before[n.name] for n in c.nodes}
        check(max(used.values()) < 200, "no process was in a busy loop (hundredths of a second of CPU)", used)
    except BaseException as error:
        c.__exit__(type(error), error, None)
        raise
    finally:
        names.close()
        for proxy in filter(None, (first, second)):
            proxy.close()
    c.__exit__(None, None, None)


class NameServer:
    """A DNS server for one name. It stops answering when `silent` is set. Only this test's namespace uses it."""

    def __init__(self, directory, name, ip):
        self.name, self.ip, self.silent, self.asked = name, ip, False, 0
        self.socket = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
        self.socket.bind(("127.0.0.1", 53))
        self.file = pathlib.Path(directory) / "resolv.conf"
        self.file.write_text("nameserver 127.0.0.1\noptions timeout:5 attempts:2\n")
        subprocess.run(["mount", "--bind", self.file, "/etc/resolv.conf"], check=True)
        threading.Thread(target=self.serve, daemon=True).start()

    def serve(self):
        while True:
            try:
                question, client = self.socket.recvfrom(512)
            except OSError:
                return
            self.asked += 1
            if self.silent:
                continue
            end = question.index(b"\0", 12) + 5  # behind the name, its type and its class
            known = question[12:end - 5] == b"".join(bytes([len(part)]) + part.encode() for part in self.name.split("."))
            is_ipv4 = question[end - 4:end - 2] == b"\0\1"
            answer = b"\xc0\x0c\0\1\0\1\0\0\0\0\0\4" + socket.inet_aton(self.ip) if known and is_ipv4 else b""
            flags = b"\x81\x80" if known else b"\x81\x83"
            self.socket.sendto(question[:2] + flags + b"\0\1" + (b"\0\1" if answer else b"\0\0") + bytes(4) + question[12:end] + answer, client)

    def close(self):
        self.socket.close()
        subprocess.run(["umount", "/etc/resolv.conf"], check=True)


def a_dns_server_that_stops_answering_causes_no_failover():
    with tempfile.TemporaryDirectory() as directory:
        names = NameServer(directory, "zk.muster.test", "127.0.0.1")
        try:
            servers = ",".join(f"zk.muster.test:{port}" for port in SERVERS)
            with HaCluster(masters=2, agents=1, docker="", servers=servers) as c:
                c.wait_ready()
                want = begin(c)
                leader = c.wait_leader()
                elected = c.state(leader)["elected_time"]
                names.silent = True
                time.sleep(16)  # longer than a session, and longer than a DNS look-up with its retries
                leads_on(c, leader, elected)
                asked = names.asked
                for _ in range(1 if cluster.IS_SHORT else 3):
                    # Kill only a ZooKeeper follower. If ZooKeeper's leader died, the election of its successor could take longer than the session timeout.
                    server = wait(lambda: follower_of(c, leader), "the leader is connected to a ZooKeeper follower", every=0.5)
                    c.zk.kill(server)
                    c.wait_write()
                    c.zk.start(server)
                    c.zk.wait_synced()
                wait(lambda: names.asked > asked, "a lost connection causes a new DNS look-up")
                leads_on(c, leader, elected)
                goes_on(c, want)
        finally:
            names.close()


def leftover_znodes_of_old_masters_do_not_block_the_election():
    """A copied or restored tree contains znodes of old masters. They belong to no session, so ZooKeeper never removes them."""
    c = HaCluster(masters=3, agents=1, docker="", registry=("replicated_log", 2))
    gone = {"id": "gone", "hostname": "gone", "ip": 16777343, "port": 5999, "pid": "master@127.0.0.1:5999", "version": "1.9.0",
            "address": {"hostname": "gone", "ip": "127.0.0.1", "port": 5999}}
    replicas = f"{c.path}/log_replicas"
    for path in (c.path, replicas):
        c.zk.create(path)
    leftovers = [f"{c.path}/{name}" for name in ("json.info_0000000000", "json.info_0000000001", "info_0000000002")]
    c.zk.create(leftovers[0], json.dumps(gone).encode())
    c.zk.create(leftovers[1], json.dumps(gone).encode(), readable=False)
    c.zk.create(leftovers[2], b"\xff nobody understands this")
    c.zk.create(f"{replicas}/0000000000", b"log-replica(1)@127.0.0.1:5999")
    c.zk.create(f"{replicas}/0000000001", b"log-replica(1)@127.0.0.1:5998", readable=False)
    with c:
        goes_on(c, begin(c))
        for path in leftovers:
            check(any(logged(n, f"znode={path.rsplit('/', 1)[1]}") for n in c.masters), "a master logs the leftover znode", path)
        wait(lambda: not set(c.zk.list(c.path)) & {path.rsplit("/", 1)[1] for path in leftovers}, "the leftover znodes are removed")


if __name__ == "__main__":
    cluster.main(masters_and_agents_recover_from_expired_sessions, a_session_that_moves_between_servers_causes_no_failover, a_frozen_zookeeper_server_causes_no_failover,
                 a_master_whose_znode_is_deleted_joins_the_election_again,
                 a_create_whose_answer_is_lost_leaves_one_znode, lost_watch_notifications_delay_a_failover_but_do_not_prevent_it,
                 a_zookeeper_host_name_may_resolve_late_and_change_its_address, a_dns_server_that_stops_answering_causes_no_failover,
                 leftover_znodes_of_old_masters_do_not_block_the_election)

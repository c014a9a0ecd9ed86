"""ZooKeeper is emptied, replaced or moved, and the masters lead again (docs/how-to/own-zookeeper.md).

Run under with-zookeeper 1. That server is the new one. A second server plays the old one, which has high transaction ids."""
import contextlib
import shutil
import struct
import tempfile

import cluster
from cluster import check, request, wait
from ha_cluster import HaCluster, wait_identities
from ha_log_kit import REGISTRY, begin, logged
from howto import Page
from zk_access import ALL, Client, rights
from zookeepers import OP_CREATE, OP_GET_DATA, PORT, ZooKeepers, frame

PAGE = Page("own-zookeeper.md")
OLD = f"127.0.0.1:{PORT + 2}"
RAISED = "the epochs were raised"


@contextlib.contextmanager
def old_zookeeper():
    """A server takes its transaction ids from the name of its snapshot. These are the ids of an ensemble that has had five elections."""
    new = ZooKeepers()
    with tempfile.TemporaryDirectory(prefix="muster-old-zookeeper-") as directory:
        old = ZooKeepers(directory)
        home = old.dir / "2"
        (home / "data/version-2").mkdir(parents=True)
        shutil.copy(new.dir / "1/data/version-2/snapshot.0", home / "data/version-2/snapshot.500000000")
        config = (new.dir / "1/zoo.cfg").read_text()
        (home / "zoo.cfg").write_text(config.replace(str(new.dir / "1"), str(home)).replace(f"clientPort={PORT + 1}", f"clientPort={PORT + 2}"))
        try:
            old.heal()
            yield old
        finally:
            old.kill(2)


def move(c, node):
    """Run the page's commands for one host. The stand-in for systemctl only notes the services, and this function restarts the node."""
    before = f'tee() {{ command tee "{c.dir}/${{1##*/}}"; }}\nsystemctl() {{ echo "$@"; }}'
    service, flag = ("muster-master", "--zk=") if node in c.masters else ("muster-agent", "--master=")
    asked = PAGE.run("restart muster-master muster-agent", before, ZK=c.zk.url(c.path)).splitlines()[-1].split()
    check(asked[0] == "restart" and service in asked, "the commands restart the service", asked)
    node.stop()
    node.args = [flag + (c.dir / "zk").read_text().strip() if word.startswith(flag) else word for word in node.args]
    node.start()


def status(node):
    return PAGE.run("muster status", MUSTER_URL=f"http://127.0.0.1:{node.port}")


def count(nodes, text):
    return sum(n.log.read_text(errors="replace").count(text) for n in nodes)


def running_masters_and_agents_go_on_when_zookeeper_is_emptied():
    """One cluster has a replicated log. The other one loses its registry with ZooKeeper, so its epochs stay low."""
    short = ["--zk_session_timeout=4secs"]
    with old_zookeeper() as old, HaCluster(masters=3, docker="", registry=REGISTRY, servers=OLD, flags=short, agent_flags=short) as c, \
            HaCluster(masters=1, docker="", registry=("zk", 1), servers=OLD, flags=short, agent_flags=short) as bare:
        want = begin(c)
        old.kill(2)
        shutil.rmtree(old.dir / "2/data/version-2")
        old.heal()
        wait(lambda: count(c.masters, RAISED), "a master raises the epochs")
        c.wait_write()
        leader = c.wait_ready()
        wait_identities(c, want, "steady")
        check("2 of 2 instances running" in status(leader), "the status is that of before")
        check(not logged(c.agents[0], "older epoch") and not logged(c.agents[0], "ignores a master"), "the agent follows at once")

        leader.stop()
        c.wait_leader(not_=leader)
        c.wait_write()
        check(count(c.masters, RAISED) == 1, "later leaders have high epochs from the start", count(c.masters, RAISED))

        wait(lambda: logged(bare.agents[0], "follows a master with an older epoch"), "the agent follows the leader with the low epoch", 90)
        bare.wait_ready()
        check(count(bare.agents, "ignores a master") <= 3, "the agent warns once for each leadership", count(bare.agents, "ignores a master"))
        check(count(bare.nodes, "\n") < 250, "the logs stay short", count(bare.nodes, "\n"))


def two_zookeepers_do_not_fight_over_one_log():
    """With --log_peers, the masters reach each other although they use different ZooKeepers."""
    ports = cluster.free_ports(7)
    peers = "--log_peers=" + ",".join(f"127.0.0.1:{port}" for port in ports[0:6:2])
    with old_zookeeper(), HaCluster(masters=3, docker="", registry=REGISTRY, servers=OLD, ports=ports, flags=[peers]) as c:
        want = begin(c)
        leader, (first, second) = c.wait_leader(), c.standbys()
        elections = count([leader], "elected as the leading master")
        move(c, first)
        reason = f"127.0.0.1:{leader.port} leads the log, but this master's ZooKeeper has not elected it"

        def health():
            with contextlib.suppress(OSError):
                return reason in request(first.port, "GET", "/health")[2]
        wait(health, "the master in the new ZooKeeper says why it does not lead")
        # This answer takes 5 s, which is longer than a master needs to raise the epochs.
        check(reason in request(first.port, "GET", "/muster/status")[2]["message"], "the status says it, too")
        check(c.ask("POST", "/v2/apps", {"id": "late", "cmd": "true", "instances": 0}, master=leader)[0] == 201, "the old leader still accepts changes")
        check(count(c.masters, RAISED) == 0 and count([leader], "elected as the leading master") == elections, "the old leader has not been deposed")
        for node in (second, leader, *c.agents):
            move(c, node)
        c.wait_ready()
        check(c.app("late"), "the last change of the old leader is kept")
        c.wait_write()
        wait_identities(c, want, "steady")
        check(count(c.masters, RAISED) == 1, "the epochs were raised once", count(c.masters, RAISED))


def copy(path):
    with Client(server=2) as source, Client() as target:
        for znode in source.tree(path):
            body = source.ask(OP_GET_DATA, znode)[1]
            data = body[4:4 + struct.unpack_from(">i", body)[0]]
            target.ask(OP_CREATE, znode, frame(data) + rights(ALL) + struct.pack(">i", 0))


def a_master_leads_with_znodes_that_were_copied_to_a_new_zookeeper():
    """Only the apps are in ZooKeeper, so it is the app scheduler that has the epochs raised."""
    with old_zookeeper(), HaCluster(masters=1, docker="", registry=("in_memory", 1), servers=OLD) as c:
        want = begin(c)
        c.masters[0].stop()
        copy(c.path)
        for node in c.nodes:
            move(c, node)
        c.wait_ready()
        c.wait_write()
        wait_identities(c, want, "steady")


def a_master_without_zookeeper_does_not_take_a_registry_of_elected_masters():
    with HaCluster(masters=1, agents=0, docker="", registry=("zk", 1)) as c:
        port, api = cluster.free_ports(2)
        words = ["master", "--ip=127.0.0.1", f"--port={port}", f"--marathon_port={api}", f"--zk={c.url}", "--election=in_memory", "--registry=zk"]
        alone = cluster.Process([*words, f"--work_dir={c.dir}/alone"], c.dir / "alone.log").start()
        try:
            wait(lambda: logged(alone, "start this master with --zk and --election=zk"), "the master says what it needs")
        finally:
            alone.stop()
        c.wait_write()
        check(count(c.masters, "elected as the leading master") == 1, "the leader has stayed")


if __name__ == "__main__":
    cluster.main(running_masters_and_agents_go_on_when_zookeeper_is_emptied, two_zookeepers_do_not_fight_over_one_log,
                 a_master_leads_with_znodes_that_were_copied_to_a_new_zookeeper, a_master_without_zookeeper_does_not_take_a_registry_of_elected_masters)

"""The replicated log grows from three masters to five and from one to three, and it shrinks from five to three. The masters first restart with the new --quorum.
Then new masters are started, or old masters are stopped.

Run under with-zookeeper 3. A client writes continuously. When the log grows, the leader is killed while it writes the new list of members."""
import subprocess

import cluster
from cluster import check, wait
from ha_cluster import HaCluster, wait_identities
from ha_log_kit import LOGS, Writes, begin, log_cluster, logged, make_master, metrics
from howto import ROOT, Page

CLUSTER_FLAGS = ("--zk=", "--master=", "--registry=", "--quorum=")
GROWS = "the members of the log are changing"


def start_again(c, node, quorum):
    """Restart the master with another --quorum. An operator does this with one master after the other."""
    node.stop()
    node.args = [f"--quorum={quorum}" if a.startswith("--quorum=") else a for a in node.args]
    node.start()
    wait(lambda: c.named_leader(node), f"{node.name} is back")


def have_size(nodes, count):
    """Return true if each of these masters votes in all logs, and reports that each log has `count` members that are all up."""
    want = {"recovered": 1, "members": count, "members_up": count, "quorum": count // 2 + 1}
    return all(metrics(n).get(log + name) == value for n in nodes for log in LOGS for name, value in want.items())


def grow(c, writes, quorum):
    """Start new masters with empty disks, and kill the leader while it makes them members. All existing masters must already have this --quorum."""
    c.registry = (c.registry[0], quorum)
    new = [make_master(c) for _ in range(2 * quorum - 1 - len(c.masters))]
    old = c.wait_leader()
    c.masters += new
    for node in new:
        writes.more()
        node.start()
    wait(lambda: logged(old, GROWS), "the leader writes the new members", 60, every=0.005)
    old.kill()
    old.start()
    wait(lambda: have_size(c.masters, 2 * quorum - 1), f"{2 * quorum - 1} masters keep all logs", 90)
    writes.more()


def the_log_grows_from_three_masters_to_five():
    with log_cluster() as c:
        want, writes = begin(c), Writes(c)
        for node in list(c.masters):
            start_again(c, node, 3)
            writes.more()
        grow(c, writes, 3)
        for node in c.masters[:2]:  # kill two of the three old masters, so that the quorum needs the new masters
            node.kill()
        c.wait_write()
        writes.more()
        for node in c.masters[:2]:
            node.start()
        c.wait_ready()
        writes.ends_well(want)


def the_log_grows_from_one_master_to_three():
    with HaCluster(masters=1, docker="", registry=("replicated_log", 1)) as c:
        want, writes = begin(c), Writes(c)
        writes.more()
        start_again(c, c.masters[0], 2)
        grow(c, writes, 2)
        c.masters[0].kill()  # the master that kept the log alone at first
        c.wait_write()
        writes.more()
        c.masters[0].start()
        c.wait_ready()
        writes.ends_well(want)


def run_as_service(c, node, example, conf=""):
    """Run an example of the manual on the node's own /etc, and give the node the flags that the package's service then has for finding the others."""
    role = "master" if node in c.masters else "agent"
    root = c.dir / f"{node.name}-root"
    (root / "etc/muster").mkdir(parents=True)
    (root / f"etc/muster/{role}.conf").write_text(conf)
    before = "".join(f'{name}() {{ command {name} "${{@/#\\/etc/{root}/etc}}"; }}\n' for name in ("tee", "sed")) + 'systemctl() { echo "$@"; }'
    check(f"restart muster-{role}" in Page("own-zookeeper.md").run(example, before, ZK=c.url), "the commands restart the service")
    flags = subprocess.check_output(["env", f"MUSTER_CONFIG_ROOT={root}", "MUSTER_PROGRAM=echo", ROOT / "scripts/debian/start", role], text=True).split()
    node.args = without_cluster_flags(node) + [f for f in flags if f.startswith(CLUSTER_FLAGS)]


def without_cluster_flags(node):
    return [a for a in node.args if not a.startswith(CLUSTER_FLAGS)]


def a_master_without_zookeeper_gets_two_more_as_the_manual_says():
    c = HaCluster(masters=1, docker="")
    (first,), (agent,) = c.masters, c.agents
    address = f"master=127.0.0.1:{first.port}"
    first.args, agent.args = without_cluster_flags(first), [*without_cluster_flags(agent), f"--{address}"]
    with c:
        want = begin(c)
        first.stop()
        c.masters += [make_master(c), make_master(c)]
        for node in c.masters:
            run_as_service(c, node, "quorum=2")
            node.start()
        agent.stop()
        run_as_service(c, agent, "agent.conf", address + "\n")
        agent.start()
        wait(lambda: have_size(c.masters, 3), "three masters keep all logs", 90)
        first.stop()
        c.wait_ready()  # the agent has found another master
        c.wait_write()
        wait_identities(c, want, "steady")


def the_log_shrinks_from_five_masters_to_three():
    with HaCluster(masters=5, docker="", registry=("replicated_log", 3)) as c:
        want, writes = begin(c), Writes(c)
        gone = c.masters[3:]
        for node in c.masters[:3]:
            start_again(c, node, 2)
            writes.more()
        for node in gone:
            node.stop()
        c.masters = c.masters[:3]
        wait(lambda: have_size(c.masters, 3), "three masters keep all logs", 90)
        c.wait_leader().kill()
        c.wait_write()
        writes.more()
        for node in c.masters:
            if not node.alive():
                node.start()
        c.wait_ready()
        writes.ends_well(want)


if __name__ == "__main__":
    cluster.main(*cluster.if_long(the_log_grows_from_three_masters_to_five), the_log_grows_from_one_master_to_three, the_log_shrinks_from_five_masters_to_three,
                 a_master_without_zookeeper_gets_two_more_as_the_manual_says)

"""Masters of commit 9420823 and masters of this version share one replicated log, even after the log has grown. An old master can lead if its --quorum equals the log's quorum.

Run under with-zookeeper 3. MUSTER_TEST_OLD_BINARY names the old executable (tests/integration/released builds it)."""
import os
import subprocess

import cluster
from cluster import check, wait
from ha_cluster import NATIVE, HaCluster
from ha_log_kit import Writes, begin, log_cluster, logged, make_master
from ha_log_size import have_size, start_again

OLD = os.environ["MUSTER_TEST_OLD_BINARY"]


def run_old(node, quorum):
    """Restart this master with the old executable, on the same data."""
    if node.alive():
        node.stop()
    node.args = [f"--quorum={quorum}" if a.startswith("--quorum=") else a for a in node.args]
    with open(node.log, "ab") as out:
        node.popen = subprocess.Popen([OLD, *node.args], stdin=subprocess.DEVNULL, stdout=out, stderr=out)


def elect(c, node):
    """Restart each leader until `node` is elected. Also return if `node` has exited, as an old master does when it may not lead the log."""
    for _ in range(20):
        leader = c.wait_leader()
        if leader is node or not node.alive():
            return
        leader.stop()
        leader.start()
    check(False, f"{node.name} was elected")


def an_old_master_shares_the_log_before_and_after_it_has_grown():
    with log_cluster() as c:
        want, writes = begin(c), Writes(c)
        old = c.masters[0]
        run_old(old, 2)
        wait(lambda: (old.port, "standby") in [(m["port"], m["status"]) for m in c.get("/muster/status")["masters"]], "the leader shows the master of the old version as a standby", 60)
        elect(c, old)
        c.wait_write()
        writes.more()
        for node in list(c.masters):
            start_again(c, node, 3)
        c.registry = (c.registry[0], 3)
        new = [make_master(c) for _ in range(2)]
        c.masters += new
        for node in new:
            node.start()
        wait(lambda: have_size(c.masters, 5), "five masters keep all logs", 90)
        run_old(old, 3)
        elect(c, old)
        c.wait_write()
        writes.more()
        run_old(old, 2)
        elect(c, old)
        check(logged(old, "the log was made for --quorum=3 (5 masters), and this master has --quorum=2"), "the old master logs which --quorum the log needs")
        writes.more()
        for node in c.masters:  # all masters return to the old version, which uses the same file format
            run_old(node, 3)
        c.wait_ready()
        writes.more()
        writes.ends_well(want)


def the_log_of_a_single_old_master_grows_to_three_masters():
    with HaCluster(masters=1, docker="", registry=("replicated_log", 1), agents=0) as c:
        first = c.masters[0]
        run_old(first, 1)
        c.wait_ready()
        c.accepted("POST", "/v2/apps", {**NATIVE, "id": "kept", "instances": 0})
        start_again(c, first, 2)
        c.registry = (c.registry[0], 2)
        new = [make_master(c) for _ in range(2)]
        c.masters += new
        for node in new:
            node.start()
        wait(lambda: have_size(c.masters, 3), "three masters keep all logs", 90)
        first.kill()
        check(c.app("kept") is not None, "the new masters have the app of the old master")
        check(not logged(new[0], "another version"), "the new master logs no version conflict")


if __name__ == "__main__":
    cluster.main(an_old_master_shares_the_log_before_and_after_it_has_grown, the_log_of_a_single_old_master_grows_to_three_masters)

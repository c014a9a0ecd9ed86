"""Three masters keep the registry in their own replicated log (--registry=replicated_log --quorum=2). They find each other through ZooKeeper.

Run under with-zookeeper 3. A client writes during the faults. At the end, every acknowledged change must still be there."""
import os
import shutil
import time

import cluster
from cluster import check, wait
from ha_cluster import HaCluster
from ha_log_kit import LOGS, REGISTRY, Writes, begin, log_cluster, logged, make_master, metrics, third, votes, wait_votes
from log_tool import muster_log


def log_dir(c, master):
    return c.dir / master.name / "replicated_log"


def no_change_is_lost_when_a_master_is_killed_stopped_or_frozen():
    with log_cluster() as c:
        want, writes = begin(c), Writes(c)
        for way in ("kill", "stop", "freeze"):
            for node in [c.wait_leader(), c.standbys()[0]]:
                clock = time.monotonic()
                getattr(node, way)()
                c.wait_write()
                print(f"     {way} of {node.name}: a write after {time.monotonic() - clock:.2f} s")
                writes.more()
                if way == "freeze":
                    node.resume()
                else:
                    node.start()
                wait(lambda: c.named_leader(node), f"{node.name} is back")
                writes.more()
        writes.ends_well(want)


def a_rolling_restart_loses_nothing():
    with log_cluster() as c:
        want, writes = begin(c), Writes(c)
        for node in c.masters:
            check(node.stop() == 0, f"{node.name} exits with status 0")
            writes.more()
            node.start()
            wait_votes(node)
            writes.more()
        writes.ends_well(want)


def no_change_is_lost_when_all_masters_die_at_once():
    with log_cluster() as c:
        want, writes = begin(c), Writes(c)
        for _ in range(1 if cluster.IS_SHORT else 2):
            writes.more()
            for m in c.masters:
                m.kill()
            for m in c.masters:
                m.start()
            c.wait_ready()
            writes.more()
        writes.ends_well(want)


def a_master_that_lost_its_disk_rejoins_as_a_new_replica():
    with log_cluster() as c:
        want, writes = begin(c), Writes(c)
        for node in (c.standbys()[0], c.wait_leader()):
            writes.more()
            node.kill()
            shutil.rmtree(log_dir(c, node))
            node.start()
            wait(lambda: votes(node, len(LOGS)), f"{node.name} has read the logs and votes", 60)
            writes.more()
        other = third(c, node, c.wait_leader())
        other.kill()  # now the quorum may need the two masters that lost their disks
        c.wait_write()
        writes.more()
        other.start()
        c.wait_ready()
        writes.ends_well(want)


def a_damaged_log_is_named_and_replaced():
    with log_cluster() as c:
        want, writes = begin(c), Writes(c)
        node = c.standbys()[0]
        writes.more()
        node.kill()
        path = log_dir(c, node) / "apps.log"
        with open(path, "r+b") as f:
            f.seek(os.path.getsize(path) // 2)
            f.write(b"damaged!")
        node.start()
        wait(lambda: logged(node, "is out of use") and logged(node, "apps.log"), "the master's log names the damaged file")
        writes.more()
        node.kill()
        status, _ = muster_log("status", "--log=master", work=log_dir(c, node).parent)
        check("  quorum       2 of 3\n" in status and all(f":{m.port}" in status for m in c.masters), "muster log status lists the members", status)
        verdict, _ = muster_log("verify", work=log_dir(c, node).parent, code=1)
        check(f"apps: DAMAGED: {path}: record " in verdict and f"move {path} away" in verdict and "if 2 of them still have the log" in verdict, "verify reports damage and remedy", verdict)
        path.rename(str(path) + ".damaged")
        node.start()
        wait(lambda: votes(node, 1), f"{node.name} has read the log and votes", 60)
        writes.ends_well(want)


def a_leader_with_a_damaged_log_of_jobs_lets_another_master_lead():
    with log_cluster() as c:
        c.get("/muster/jobs")
        first, *others = c.masters
        for node in c.masters:
            wait(lambda: metrics(node).get("registry/jobs/log/recovered") == 1, f"{node.name} has the log")
        for node in c.masters:
            node.stop()
        (log_dir(c, first) / "jobs.log").write_bytes(b"damaged!" * 100)
        first.start()
        wait(lambda: logged(first, "a store cannot be read"), "the only master is elected")
        for node in others:
            node.start()
        wait(lambda: c.try_ask("GET", "/muster/jobs", master=first)[0] == 200, "a master with a sound log leads")
        for _ in others:  # one of these failovers elects the first master again
            wait(lambda: sum(name.startswith("json.info_") for name in c.zk.list(c.path)) == len(c.masters), "all masters stand for election")
            leader = c.wait_leader()
            c.try_ask("DELETE", "/v2/leader", master=leader)
            wait(lambda: c.try_ask("GET", "/muster/jobs", master=c.wait_leader(not_=leader))[0] == 200, "jobs work after a failover")


def a_new_master_replaces_a_dead_member_of_the_log():
    with log_cluster() as c:
        want, writes = begin(c), Writes(c)
        old = c.standbys()[0]
        old.kill()
        writes.more()
        new = make_master(c)
        new.start()
        try:
            wait(lambda: votes(new, len(LOGS)), "the new machine votes", 90)
            c.masters[c.masters.index(old)] = new
            writes.more()
            c.wait_leader().kill()  # the leader is one of the two old masters, so the quorum now needs the new master
            c.wait_write()
            writes.more()
            for m in c.masters:
                if not m.alive():
                    m.start()
            c.wait_ready()
            writes.ends_well(want)
        finally:
            if new.alive():
                new.stop()


def a_master_logs_how_many_masters_it_waits_for():
    with TwoOfThree() as c:
        node = c.masters[0]
        waits = "2 of 3 masters are connected: a new log begins when all 3 that --quorum=2 expects have been connected at the same time"
        wait(lambda: logged(node, waits), "the master logs that a new log needs all 3 masters")
        c.masters[2].start()
        c.wait_ready()
        for m in c.masters[1:]:
            m.kill()
        wait(lambda: logged(node, "1 of 3 replicas answer, 2 are needed"), "the master logs that too few replicas answer", 60)
        c.masters[1].start()
        c.wait_write(60)


class TwoOfThree(HaCluster):
    def __init__(self):
        super().__init__(masters=3, docker="", registry=REGISTRY, agents=0)

    def __enter__(self):
        for m in self.masters[:2]:
            m.start()
        return self


if __name__ == "__main__":
    cluster.main(no_change_is_lost_when_a_master_is_killed_stopped_or_frozen, a_rolling_restart_loses_nothing, no_change_is_lost_when_all_masters_die_at_once,
                 a_master_that_lost_its_disk_rejoins_as_a_new_replica, a_damaged_log_is_named_and_replaced,
                 a_leader_with_a_damaged_log_of_jobs_lets_another_master_lead, a_new_master_replaces_a_dead_member_of_the_log, a_master_logs_how_many_masters_it_waits_for)

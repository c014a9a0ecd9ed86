"""The disk with a master's replicated log is full. The other masters continue. The affected master reports the problem, and recovers by itself when space is free.

Run under with-zookeeper 3. Each work_dir is a separate small file system, mounted in the test's own mount namespace."""
import contextlib
import fcntl
import shutil
import signal
import subprocess

import cluster
from cluster import check, wait
from ha_cluster import HaCluster
from ha_log_kit import LOGS, NATIVE, REGISTRY, Writes, begin, logged, metrics, third, wait_votes

DISK_KIB = 4096
FULL = "No space left on device"


class DiskCluster(HaCluster):
    def __init__(self, masters=3, registry=REGISTRY):
        super().__init__(masters=masters, docker="", registry=registry)
        for m in self.masters:
            disk = self.dir / m.name
            disk.mkdir()
            subprocess.run(["mount", "-t", "tmpfs", "-o", f"size={DISK_KIB}k", "none", str(disk)], check=True)

    def __exit__(self, kind, value, trace):
        super().__exit__(kind, value, trace)
        for m in self.masters:
            subprocess.run(["umount", str(self.dir / m.name)], check=False)
        shutil.rmtree(self.dir, ignore_errors=True)


def filler(c, node):
    return c.dir / node.name / "filler"


def fill(c, node):
    """Fill the master's disk completely."""
    with open(filler(c, node), "wb", buffering=0) as f:
        try:
            while True:
                f.write(bytes(1024))
        except OSError as error:
            check(FULL in str(error), "the disk is full", error)


def make_room(c, node):
    filler(c, node).unlink()


def is_out_of_use(node):
    """Return true if the master's metrics and its log file both show that at least one of its replicated logs cannot be written."""
    return logged(node, "the log cannot be written") and logged(node, FULL) and any(metrics(node).get(log + "recovered") == 0 for log in LOGS)


def wait_out_of_use(node):
    wait(lambda: is_out_of_use(node), f"{node.name} says that its disk is full")


def works_again(c, node, writes):
    """Free the master's disk. Check that the master votes again without a restart, and that its vote counts."""
    make_room(c, node)
    wait_votes(node)
    other = third(c, node, c.wait_leader()) if c.wait_leader() is not node else c.standbys()[0]
    other.kill()
    c.wait_write()
    writes.more()
    other.start()
    wait_votes(other)


def a_follower_with_a_full_disk_stops_voting_until_space_is_free():
    with DiskCluster() as c:
        want, writes = begin(c), Writes(c)
        leader, node = c.wait_leader(), c.standbys()[0]
        fill(c, node)
        wait_out_of_use(node)
        writes.more(10)
        check(c.leader() is leader, "the same master still leads")
        lines = node.log.read_text().count("the log cannot be written")
        check(lines < 20, "the full disk is logged fewer than 20 times", lines)
        works_again(c, node, writes)
        writes.ends_well(want)


def a_leader_whose_disk_is_full_steps_down():
    with DiskCluster() as c:
        want, writes = begin(c), Writes(c)
        old = c.wait_leader()
        for role in ("the leader", "a standby that has led"):
            fill(c, old)
            c.wait_leader(not_=old)
            c.wait_write()
            wait_out_of_use(old)
            writes.more(10)
            works_again(c, old, writes)
            print(f"     {old.name} as {role}: full, and back")
        writes.ends_well(want)


def when_all_disks_are_full_writes_wait_for_room():
    with DiskCluster() as c:
        want, writes = begin(c), Writes(c)
        writes.more()
        for m in c.masters:
            fill(c, m)
        wait(lambda: sum(map(is_out_of_use, c.masters)) >= 2, "two masters report that their disks are full", 60)
        wait(lambda: any(logged(m, "nothing can be written: 1 of 3 replicas answer, 2 are needed") for m in c.masters), "a master logs that too few replicas answer")
        check(all(m.alive() for m in c.masters), "no master has exited")
        for m in c.masters:
            make_room(c, m)
        for m in c.masters:
            wait_votes(m)
        c.wait_ready()
        writes.more()
        writes.ends_well(want)


def a_follower_that_cannot_store_a_received_map_keeps_its_log_intact():
    """The follower is so far behind that it gets the whole map. It cannot rewrite its file with that map, but it could still append to the old file."""
    with HaCluster(masters=3, docker="", registry=REGISTRY) as c:
        want, node = begin(c), c.standbys()[0]
        node.kill()
        for n in range(30):  # more than the 8 MiB of values that a replica keeps for others
            c.accepted("PUT", "/v2/apps/large?force=true", {**NATIVE, "instances": 0, "env": {f"V{k}": str(n) + "x" * 50000 for k in range(4)}})
        others = [m for m in c.masters if m is not node]
        for m in others:  # the follower must not get the map before its rewrite is blocked
            m.freeze()
        node.start()
        wait(lambda: LOGS[1] + "recovered" in metrics(node), "the follower has opened its log")
        with open(c.dir / node.name / "replicated_log" / "apps.log.tmp", "w") as tmp:
            # The lease makes the rewrite wait in open(). When the lease is released, the lock makes the rewrite fail.
            signal.signal(signal.SIGIO, signal.SIG_IGN)
            fcntl.flock(tmp, fcntl.LOCK_EX)
            fcntl.fcntl(tmp, fcntl.F_SETLEASE, fcntl.F_WRLCK)
            for m in others:
                m.resume()
            wait(lambda: logged(node, "the map was taken over"), "the follower gets the map")
            writes = Writes(c)
            writes.more(5)
            with contextlib.suppress(BlockingIOError):  # the kernel ends the lease by itself after 45 s
                fcntl.fcntl(tmp, fcntl.F_SETLEASE, fcntl.F_UNLCK)
            wait(lambda: logged(node, "could not be rewritten"), "the follower fails to store the map")
        wait_votes(node)
        writes.ends_well(want)


if __name__ == "__main__":
    cluster.main(a_follower_with_a_full_disk_stops_voting_until_space_is_free, a_leader_whose_disk_is_full_steps_down, when_all_disks_are_full_writes_wait_for_room,
                 a_follower_that_cannot_store_a_received_map_keeps_its_log_intact)

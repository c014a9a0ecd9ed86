"""A host whose disk hangs is named, and its master leads only if no other can. Run under with-zookeeper 1.

Each work_dir is a file system on a loop device, in the test's own mount namespace."""
import contextlib
import shutil
import subprocess

import cluster
from cluster import check, wait
from ha_cluster import HaCluster
from ha_log_kit import REGISTRY, logged, metrics, wait_votes

TIMEOUT = "--supplies_disk_timeout=4secs"


class LoopCluster(HaCluster):
    def __init__(self):
        super().__init__(masters=3, docker="", registry=REGISTRY, flags=[TIMEOUT, "--supplies_interval=500ms"], agent_flags=[TIMEOUT])
        # In memory, a busy disk of the test's machine cannot look like a hung one.
        subprocess.run(["mount", "-t", "tmpfs", "none", self.dir], check=True)
        for node in self.nodes:
            node.args = [f"--hostname={node.name}" if word.startswith("--hostname=") else word for word in node.args]
            subprocess.run(["sh", "-ec", 'mkdir "$0"; truncate -s 2G "$0.img"; mkfs.ext4 -q -J size=4 "$0.img"; mount -o loop,noinit_itable "$0.img" "$0"',
                            self.dir / node.name], check=True)

    def __exit__(self, kind, value, trace):
        super().__exit__(kind, value, trace)
        subprocess.run(["umount", "--lazy", self.dir], check=False)
        shutil.rmtree(self.dir, ignore_errors=True)


@contextlib.contextmanager
def frozen(c, node):
    """Not even SIGKILL ends a blocked writer, so the shell also thaws if the test dies or hangs."""
    script = 'mountpoint -q "$0" || exit; trap \'fsfreeze -u "$0"\' EXIT; fsfreeze -f "$0" && echo frozen && read -t 300'
    with subprocess.Popen(["bash", "-c", script, c.dir / node.name], stdin=subprocess.PIPE, stdout=subprocess.PIPE, start_new_session=True) as shell:
        check(shell.stdout.readline(), "the file system is frozen")
        yield


def wait_named(c, *nodes):
    keys = sorted(f"hung-disk/{node.name}" for node in nodes)
    wait(lambda: sorted(cause["key"] for cause in c.get("/muster/status")["causes"] if cause["key"].startswith("hung-disk/")) == keys, f"the status has {keys}", every=0.3)


def a_hung_leader_yields_and_does_not_win_again():
    with LoopCluster() as c:
        for master in c.masters:
            wait_votes(master)
        hung = c.leader()
        with frozen(c, hung), frozen(c, c.agents[0]):
            c.wait_leader(not_=hung)
            wait_named(c, hung, c.agents[0])
            c.wait_write()
            before = hung.log.read_text()
            while hung.log.read_text().count("declining to lead") == before.count("declining to lead"):
                leader = c.wait_leader()
                wait(lambda: c.try_ask("DELETE", "/v2/leader", master=leader)[0] == 200, "the leader abdicates")
                check(c.wait_leader(not_=leader) is not hung, "the hung master does not lead")
            check(hung.log.read_text().count("elected as") == before.count("elected as"), "it has not led for a moment either")
            c.wait_write()
        wait_named(c)


def without_a_quorum_of_good_disks_the_leader_stays():
    with LoopCluster() as c:
        for master in c.masters:
            wait_votes(master)
        leader, standby = c.leader(), c.standbys()[0]
        with frozen(c, standby):
            wait_named(c, standby)
            c.wait_write()
            with frozen(c, leader):
                wait_named(c, leader, standby)
                uptime = metrics(leader)["master/uptime_secs"]
                wait(lambda: metrics(leader)["master/uptime_secs"] > uptime + 3, "the leader has checked its fitness again", every=0.5)
                check(c.leader() is leader and not logged(leader, "declining to lead"), "the leader stays")
        wait_named(c)
        c.wait_write()


if __name__ == "__main__":
    cluster.main(a_hung_leader_yields_and_does_not_win_again, *cluster.if_long(without_a_quorum_of_good_disks_the_leader_stays))

"""Masters notice when the servers of --zk do not form one ensemble, and only then (docs/how-to/own-zookeeper.md).

Run under with-zookeeper 1. The test adds two servers."""
import contextlib
import os
import shutil
import socket
import subprocess

import cluster
from cluster import check, request, wait
from ha_cluster import HaCluster
from ha_log_kit import REGISTRY, logged
from howto import Page
from zookeepers import ELECTION_PORT, PEER_PORT, PORT, ZooKeepers

SERVERS = [f"127.0.0.1:{PORT + n}" for n in (1, 2, 3)]
FAULT = "do not form one ensemble"


def configure(zk, members=""):
    """Only `srvr` stays of the four-letter commands, because the test's helpers need it."""
    first = (zk.dir / "1/zoo.cfg").read_text().replace("whitelist=*", "whitelist=srvr")
    for n in 1, 2, 3:
        home = zk.dir / str(n)
        (home / "data").mkdir(parents=True, exist_ok=True)
        (home / "data/myid").write_text(f"{n}\n")
        (home / "zoo.cfg").write_text(first.replace(str(zk.dir / "1"), str(home)).replace(f"clientPort={PORT + 1}", f"clientPort={PORT + n}") + members)


@contextlib.contextmanager
def masters(**settings):
    """Unlike the `with` of a cluster, this does not wait for a leader."""
    c = HaCluster(agents=0, docker="", **settings)
    with contextlib.ExitStack() as stack:
        stack.push(c)
        for node in c.masters:
            node.start()
        yield c


def apart(node):
    """None until the master's first verdict."""
    with contextlib.suppress(OSError):
        return request(node.port, "GET", "/metrics/snapshot")[2].get("election/servers_apart")


def status(node):
    return subprocess.Popen([cluster.MUSTER, "status"], stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True,
                            env={**os.environ, "MUSTER_URL": f"http://127.0.0.1:{node.api}"})


def masters_name_servers_that_run_alone_until_these_are_joined():
    zk = ZooKeepers()
    configure(zk)
    zk.heal()
    # A master with a log of three never has its quorum here. The other one leads.
    with masters(masters=1, registry=REGISTRY) as stuck, masters(masters=1, flags=["--zk_session_timeout=4secs"]) as c:
        nodes = stuck.masters + c.masters
        wait(lambda: all(apart(node) == 2 for node in nodes), "each master finds two servers that are apart from its own")
        sentence = Page("own-zookeeper.md").block(FAULT).split(": ")[0]

        def names_all(text):
            return all(text.count(server) == 1 for server in SERVERS) and "own-zookeeper.md" in text

        def status_names_all(node, code):
            command = status(node)
            said = command.communicate(timeout=60)[0]
            check(command.returncode == code, "the exit status tells whether a master leads", command.returncode, said)
            return sentence in said and names_all(said)
        # A verdict leaves out a server that was too slow in its round, so an earlier or later one may name fewer.
        for node, code in zip(nodes, (3, 0)):
            check(any(FAULT in line and names_all(line) for line in node.log.read_text().splitlines()), "the log names the servers and the page")
            wait(lambda: status_names_all(node, code), "the status names the fault, the servers and the page, with a leader and without")
        stuck.masters[0].stop()

        for n in zk.numbers():
            zk.kill(n)
        for n in 2, 3:
            shutil.rmtree(zk.dir / f"{n}/data/version-2")
        configure(zk, "".join(f"server.{n}=127.0.0.1:{PEER_PORT + n}:{ELECTION_PORT + n}{':observer' * (n == 3)}\n" for n in (1, 2, 3)))
        zk.heal()
        check(zk.mode(3) == "observer", "the third server is an observer")
        sound_servers_cause_no_alarm(zk)
        wait(lambda: apart(c.masters[0]) == 0, "the master finds the ensemble")
        said = status(c.wait_leader()).communicate(timeout=60)[0]
        check("Leader" in said and FAULT not in said, "the problem is gone", said)


def sound_servers_cause_no_alarm(zk):
    """One server never answers, and one has two names. While the master waits for the silent one, its znode is deleted, so the later servers lack it."""
    with socket.create_server(("127.0.0.1", 0)) as silent, masters(masters=1, servers=",".join(
            [SERVERS[0], f"127.0.0.1:{silent.getsockname()[1]}", f"localhost:{PORT + 1}", *SERVERS[1:]])) as c:
        node = c.wait_leader()
        silent.setblocking(False)
        with contextlib.suppress(BlockingIOError):
            while True:
                silent.accept()[0].close()  # of the election's own search for a server
        silent.settimeout(90)
        with silent.accept()[0]:
            znode = next(name for name in zk.list(c.path) if name.startswith("json.info"))
            zk.delete(f"{c.path}/{znode}")
            wait(lambda: apart(node) is not None, "the master gives a verdict")
        check(apart(node) == 0 and not logged(node, FAULT), "no server is apart")
        check(node.log.read_text().count("connected to ZooKeeper plugin=election_zk") == 1, "the election keeps its session, and the visits are not logged")


if __name__ == "__main__":
    cluster.main(masters_name_servers_that_run_alone_until_these_are_joined)

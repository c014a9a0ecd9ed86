"""Clusters whose members speak TLS: they elect, fail over and load new certificates, and they refuse untrusted peers.

Run under with-zookeeper 3."""
import contextlib
import os
import pathlib
import shutil
import ssl
import subprocess
import tempfile
import threading

import cluster
from authority import Authority, secure
from cluster import check, request, wait
from ha_cluster import LONG_SESSION, NATIVE, HaCluster, identities, wait_identities
from ha_log_kit import log_cluster, logged, wait_votes
from muster_api import Exec


@contextlib.contextmanager
def authorities(*names):
    """A CA for each name, in a temporary directory."""
    directory = pathlib.Path(tempfile.mkdtemp(prefix="muster-tls-"))
    try:
        yield [Authority(directory / name, name) for name in names]
    finally:
        shutil.rmtree(directory)


class WebSocket:
    """A WebSocket as a browser opens it for the web page (RFC 6455)."""

    def __init__(self, master, path):
        self.socket = cluster.connect(master.port)
        self.file = self.socket.makefile("rb")
        name = f"127.0.0.1:{master.port}"
        self.socket.sendall(f"GET {path} HTTP/1.1\r\nHost: {name}\r\nOrigin: https://{name}\r\nConnection: Upgrade\r\nUpgrade: websocket\r\n"
                            "Sec-WebSocket-Version: 13\r\nSec-WebSocket-Key: dGhlIHNhbXBsZSBub25jZQ==\r\n\r\n".encode())
        status = self.file.readline()
        check(b" 101 " in status, "the WebSocket opens", path, status)
        while self.file.readline().strip():
            pass

    def frame(self):
        _, size = self.file.read(2)
        if size == 126:
            size = int.from_bytes(self.file.read(2), "big")
        elif size == 127:
            size = int.from_bytes(self.file.read(8), "big")
        return self.file.read(size)

    def until(self, text):
        got = b""
        while text not in got:
            piece = self.frame()
            check(piece, f"{text} arrives", got)
            got += piece
        self.file.close()
        self.socket.close()


def begin(c):
    c.accepted("POST", "/v2/apps", {**NATIVE, "id": "steady", "cmd": "echo hello; exec sleep 1000"})
    c.wait_running("steady", 1)
    c.wait_quiet()
    return identities(c, "steady")


def output_of(c, master, task):
    """The task's output by way of that master, which asks the agent over a channel."""
    status, _, value = request(master.port, "GET", f"/muster/tasks/{task}/output", timeout=60)
    return value if status == 200 else f"{status} {value}"


def tasks_survive_a_failover_in_a_cluster_with_tls():
    with authorities("ours") as [ours]:
        flags = [*ours.flags(), "--ssl_require_client_cert"]
        # The members of the replicated log talk to each other, too.
        with secure(ours.client("node")), log_cluster(flags=[*flags, LONG_SESSION], agent_flags=flags) as c:
            before = begin(c)
            task = c.tasks("steady")[0]["id"]
            leader, standby = c.leader(), c.standbys()[0]
            for master in leader, standby:
                check("hello" in output_of(c, master, task), "the output arrives", master.name, output_of(c, master, task))
                terminal = Exec(master.port, task, ["sh", "-c", "stty+size;read+x;echo+$x"], tty="true", rows=40, columns=100)
                check(terminal.frame() == (1, b"40 100\r\n"), "a terminal opens", master.name)
                terminal.send(0, b"go\n")
                check(terminal.rest()[0] == b"go\r\ngo\r\n", "the terminal works", master.name)
                WebSocket(master, f"/ui/exec/{task}?arg=echo&arg=from+a+browser").until(b"from a browser")
            status, headers, value = c.ask("POST", "/v2/apps", {**NATIVE, "id": "other", "instances": 0}, master=standby)
            check(status == 201 and headers["Location"].startswith("https://"), "a standby passes changes on", status, headers, value)
            leader.kill()
            next_one = c.wait_leader(not_=leader, seconds=30)
            c.wait_ready()
            wait_identities(c, before, "steady")
            check("hello" in output_of(c, next_one, task), "the output arrives after the failover")
            leader.start()
            wait_votes(leader)


def a_running_cluster_is_switched_to_tls_host_by_host():
    with authorities("ours") as [ours], HaCluster(masters=2, agents=1, docker="") as c:
        before = begin(c)
        client = ours.client()

        def restart(node, flags):
            node.stop()
            node.args = [a for a in node.args if not a.startswith("--ssl_")] + flags
            node.start()

        def wait_up(tls):
            with secure(tls):
                wait(lambda: [m for m in c.masters if c.state(m).get("activated_slaves") == 1], "the agent is back")
                wait_identities(c, before, "steady")

        both = [*ours.flags(), "--ssl_support_downgrade"]
        # Between the restarts, some members know TLS and others do not. Plain clients can use all of them.
        for node in [*c.standbys(), c.leader(), *c.agents]:
            restart(node, both)
            wait_up(None)
        wait_up(client)
        for node in [*c.standbys(), c.leader(), *c.agents]:
            restart(node, ours.flags())
            wait_up(client)
        for node in c.nodes:
            status, _, value = request(node.port, "GET", "/health")
            check(status == 400 and "use https://" in str(value), "plain requests are refused now", node.name, status, value)
        with secure(client):  # clean_up() sends requests, too
            c.clean_up()


def serial_of(node):
    with contextlib.closing(cluster.connect(node.port)) as s:
        return s.getpeercert()["serialNumber"]


def a_certificate_is_renewed_under_load():
    with authorities("ours") as [ours], secure(ours.client()), HaCluster(masters=1, agents=1, docker="", flags=ours.flags(), agent_flags=ours.flags()) as c:
        before = begin(c)
        master, stop, seen = c.leader(), threading.Event(), []

        def ask():
            while not stop.is_set():
                seen.append(request(master.port, "GET", "/state")[0])
        threads = [threading.Thread(target=ask) for _ in range(4)]
        for t in threads:
            t.start()
        try:
            old = serial_of(master)
            ours.issue("node")
            for node in c.nodes:
                wait(lambda node=node: serial_of(node) != old, f"{node.name} has the new certificate")
            # A broken file changes nothing.
            good = (ours.dir / "node.pem").read_bytes()
            new = serial_of(master)
            (ours.dir / "node.pem").write_text("nonsense")
            wait(lambda: logged(master, "the new TLS files cannot be used, keeping the old ones"), "the master logs that the new TLS files cannot be used")
            check(serial_of(master) == new, "the last good certificate stays")
            (ours.dir / "node.pem").write_bytes(good)
            wait(lambda: len(seen) > 100, "many requests are answered")
        finally:
            stop.set()
            for t in threads:
                t.join()
        check(set(seen) == {200}, "no request fails", len(seen), set(seen))
        check(c.state(master)["activated_slaves"] == 1 and not logged(master, "agent disconnected"), "the agent has stayed connected")
        wait_identities(c, before, "steady")


def commands_trust_the_masters_ca():
    with authorities("ours") as [ours], secure(ours.client()), HaCluster(masters=1, agents=1, docker="", flags=ours.flags(), agent_flags=ours.flags()) as c:
        begin(c)
        where = f"--url=https://127.0.0.1:{c.masters[0].api}"

        def muster(*words):
            done = subprocess.run([cluster.MUSTER, *words], capture_output=True, text=True, timeout=60, check=False,
                                  env={"PATH": os.environ["PATH"], "HOME": str(c.dir)})
            return done.returncode, done.stdout + done.stderr
        status, text = muster("app", "list", where, f"--ca={ours.ca}")
        check(status == 0 and "/steady" in text, "app list works with --ca", status, text)
        task = c.tasks("steady")[0]["id"]
        status, text = muster("task", "exec", where, f"--ca={ours.ca}", task, "--", "echo", "well")
        check((status, text) == (0, "well\n"), "a program runs in a task", status, text)
        status, text = muster("app", "list", where)
        check(status == 3 and "name the CA with --ca" in text, "an unknown CA is refused", status, text)


def marathons_https_flags_replace_its_http_port():
    with authorities("ours") as [ours], HaCluster(masters=2, agents=0, docker="") as c:
        store = ours.keystore("sesame")
        metronome = dict(zip(c.masters, cluster.free_ports(2)))
        for master in [*c.standbys(), c.leader()]:
            master.stop()
            # The port for https gets the number of the port for http, which --disable_http closes.
            master.args += [f"--ssl_keystore_path={store}", "--ssl_keystore_password=sesame", f"--https_port={master.api}", "--disable_http", f"--metronome_port={metronome[master]}"]
            master.start()
            c.wait_leader()
        leader = c.wait_leader()
        standby = c.standbys()[0]
        with secure(ours.client()):
            for master in standby, leader:
                wait(lambda master=master: c.try_ask("GET", "/v2/info", master=master)[0] == 200, f"{master.name} answers")
            ports = c.ask("GET", "/v2/info", master=leader)[2]["http_config"]
            check(ports["https_port"] == leader.api, "/v2/info names the HTTPS port", ports)
            status, headers, value = c.ask("POST", "/v2/apps", {**NATIVE, "id": "one", "instances": 0}, master=standby)
            check(status == 201 and headers["Location"] == f"https://127.0.0.1:{standby.api}/v2/apps/one", "the standby asks the leader with TLS", status, headers, value)
            answer = request(metronome[standby], "GET", "/v1/jobs")
            check(answer[::2] == (200, []), "Metronome's port has the same TLS", answer)
        status, _, value = request(leader.api, "GET", "/v2/apps")
        check(status == 400 and "use https://" in value["message"], "the port speaks only TLS", status, value)
        check("sesame" not in leader.log.read_text(), "the password is not in the log")


def peers_without_a_trusted_certificate_are_refused():
    with authorities("ours", "theirs") as [ours, theirs]:
        flags = [*ours.flags(), "--ssl_require_client_cert"]
        with secure(ours.client("node")), HaCluster(masters=1, agents=1, docker="", flags=flags, agent_flags=flags) as c:
            master, agent = c.masters[0], c.agents[0]
            ours.issue("old", expired=True)
            ours.issue("elsewhere", hosts="DNS:elsewhere")
            for context, reason in (ours.client(), "the client has sent no certificate"), (ours.client("old"), "'old' is refused: certificate has expired"), \
                    (foreign_client(ours, theirs), "its CA is not trusted here"):
                with secure(context):
                    try:
                        status = request(master.port, "GET", "/state")
                        raise cluster.Failed(f"a client without a trusted certificate got {status}")
                    except (ssl.SSLError, ConnectionError):
                        pass
                wait(lambda reason=reason: logged(master, reason), f"the log says: {reason}")
            # An agent refuses a master that it cannot trust.
            agent.stop()
            agent.args += [f"--ssl_ca_file={theirs.ca}"]
            agent.args.remove(f"--ssl_ca_file={ours.ca}")
            agent.start()
            wait(lambda: logged(agent, "its CA is not trusted here"), "the agent's log says why it does not register")
            check(c.state(master).get("activated_slaves") == 0, "the agent does not register with an untrusted master")


def foreign_client(ours, theirs):
    context = ours.client()
    context.load_cert_chain(theirs.dir / "node.pem", theirs.dir / "node.key")
    return context


if __name__ == "__main__":
    cluster.main(tasks_survive_a_failover_in_a_cluster_with_tls, a_running_cluster_is_switched_to_tls_host_by_host, a_certificate_is_renewed_under_load,
                 commands_trust_the_masters_ca, marathons_https_flags_replace_its_http_port, peers_without_a_trusted_certificate_are_refused)

"""`muster forward`. Run under with-dockerd and with-zookeeper."""
import contextlib
import os
import pathlib
import re
import signal
import socket
import struct
import subprocess
import sys
import tempfile
import threading

import cluster
from access import USERS, files, signed_in
from cluster import Cluster, check, wait
from ha_cluster import HaCluster
from people_kit import CLOSED, token, wait_loaded

SMALL = {"cpus": 0.1, "mem": 128}
# It echoes. After the end of the input it adds its task's id, which only a half-closed connection can carry.
ECHO = """
import os, socket, sys, threading
def serve(s):
    with s:
        while data := s.recv(65536):
            s.sendall(data)
        s.sendall(os.environ["MESOS_TASK_ID"].encode())
listener = socket.create_server(("127.0.0.1", int(sys.argv[1])), backlog=1000)
while True:
    threading.Thread(target=serve, args=listener.accept()[:1]).start()
"""


class Forward(contextlib.AbstractContextManager):
    def __init__(self, env, name, port):
        self.log = tempfile.TemporaryFile("a+")
        self.process = subprocess.Popen([cluster.MUSTER, "forward", name, f"0:{port}"], stdout=subprocess.PIPE, stderr=self.log, text=True, env={**os.environ, **env})
        found = re.search(r"127.0.0.1:(\d+)", self.process.stdout.readline())
        check(found, "the command listens", self.said())
        self.port = int(found[1])

    def __exit__(self, kind, value, trace):
        self.process.kill()
        self.process.communicate()
        if kind:
            print(self.said(), file=sys.stderr)
        self.log.close()

    def said(self):
        return os.pread(self.log.fileno(), 100000, 0).decode()

    def connect(self):
        return socket.create_connection(("127.0.0.1", self.port), 60)

    def ask(self):
        """The answer to no input, or None after a reset."""
        with contextlib.suppress(OSError), self.connect() as s:
            s.shutdown(socket.SHUT_WR)
            return read_all(s).decode().strip()

    def in_use(self):
        s = self.connect()
        s.sendall(b"x")
        check(s.recv(1) == b"x", "the connection works")
        return s


def read_all(s):
    return b"".join(iter(lambda: s.recv(1 << 20), b""))


def is_reset(s):
    with s:
        try:
            read_all(s)
        except ConnectionResetError:
            return True


def muster(env, *words, status=0):
    done = subprocess.run([cluster.MUSTER, *words], capture_output=True, text=True, timeout=60, env={**os.environ, **env})
    check(done.returncode == status, f"{words} ends with {status}", done)
    return done.stdout + done.stderr


def start_echo(c):
    port, = cluster.free_ports(1)
    c.accepted("POST", "/v2/apps", {"id": "echo", "args": [sys.executable, "-c", ECHO, str(port)], **SMALL})
    return c.wait_running("echo", 1)[0]["id"], port


def a_slow_reader_holds_up_only_itself(f, task):
    data, sent = memoryview(os.urandom(1000003) * 100), 0
    with f.connect() as s:
        s.settimeout(0.5)
        with contextlib.suppress(TimeoutError):
            while sent < len(data):
                sent += s.send(data[sent:])
        check(sent < len(data), "a client that does not read cannot send without end")
        check(f.ask() == task, "other connections go on")
        s.settimeout(60)
        data = data[:sent + 5000000]

        def finish():
            s.sendall(data[sent:])
            s.shutdown(socket.SHUT_WR)
        threading.Thread(target=finish).start()
        check(read_all(s) == bytes(data) + task.encode(), "each byte comes back")


def bad_frames_end_the_stream(c, task, port):
    def frame(kind, size=0):
        return struct.pack(">BII", kind, 1, size)
    upgrade = {"Connection": "Upgrade", "Upgrade": "muster-forward"}
    for end in "0", "65536", "x", "1?host=x":
        check(c.ask("GET", f"/muster/tasks/{task}/forward/{end}", headers=upgrade)[0] == 400, "a bad port is refused", end)
    for end in "forward//1", "/forward/1", "forward/1/x", "forward/1" + "/" * 3000:
        check(c.ask("GET", f"/muster/tasks/{task}/{end}", headers=upgrade)[0] in (400, 404), "a path that the history would miss opens nothing", end)
    for bad in frame(9), frame(0), frame(1, 65537), frame(3, 1), frame(2) + frame(1, 1) + b"x":
        with cluster.connect(c.api) as s:
            s.sendall(f"GET /muster/tasks/{task}/forward/{port} HTTP/1.1\r\nHost: localhost\r\nConnection: Upgrade\r\nUpgrade: muster-forward\r\n\r\n".encode())
            check(s.recv(12) == b"HTTP/1.1 101", "the stream begins")
            s.sendall(frame(0) + bad)
            read_all(s)


def bytes_reach_a_native_task():
    with Cluster(docker="") as c:
        env = {"MUSTER_URL": f"127.0.0.1:{c.api}"}
        task, port = start_echo(c)
        for name, ports, status, text in (("echo", "0", 2, "not a TCP port"), ("echo", "0.0.0.0:1:2", 2, "loopback"), ("echo", "65536:1", 2, "not a TCP port"),
                                          ("ech", "0:1", 4, "Did you mean '/echo'"), ("echo", str(c.api), 1, f"echo 0:{c.api}")):
            check(text in muster(env, "forward", name, ports, status=status), "a mistake is named", text)
        with Forward(env, "echo", port) as f, Forward(env, task, port) as fixed:
            wait(lambda: f.ask() == task, "the answer follows a half-close")
            with socket.socket() as other:
                check(other.connect_ex(("127.0.0.2", f.port)) != 0, "the command listens at one address")
            ask = f"import socket; s = socket.create_connection(('127.0.0.1', {f.port}), 60); s.sendall(b'x'); print(s.recv(1))"
            stranger = subprocess.run(["/usr/bin/python3", "-c", ask], user=65534, group=65534, cwd="/", capture_output=True, text=True, check=False)
            check("ConnectionResetError" in stranger.stderr and "another user" in f.said(), "another user is refused", stranger)
            many = [f.connect() for _ in range(300)]
            for i, s in enumerate(many):
                s.sendall(b"%03d" % i)
            check(all(s.recv(3) == b"%03d" % i for i, s in enumerate(many)), "there are more connections than an agent has channels")
            for s in many:
                s.close()
            a_slow_reader_holds_up_only_itself(f, task)
            bad_frames_end_the_stream(c, task, port)
            wait(lambda: len(os.listdir(f"/proc/{f.process.pid}/fd")) < 20, "ended connections are closed")
            c.accepted("DELETE", f"/v2/apps/echo/tasks/{task}")
            wait(lambda: f.ask() not in (None, "", task), "new connections reach the successor")
            check(fixed.ask() is None and fixed.process.wait(60) == 4, "a named task has no successor")
            s = f.in_use()
            f.process.send_signal(signal.SIGTERM)
            check(f.process.wait(60) == 130 and is_reset(s), "the command's end resets its connections")


def a_token_reaches_only_its_container():
    with files(users=USERS, agent="agent a-secret") as paths, signed_in("ops", "o-secret"), \
            Cluster(two_processes=True, flags=[*CLOSED, f"--credentials={paths['users']}"], agent_flags=[f"--credential={paths['agent']}"]) as c:
        wait_loaded(c.api)
        admin = {"MUSTER_URL": f"http://ops:o-secret@127.0.0.1:{c.api}"}

        def person(name, role, apps="/shop"):
            return {"MUSTER_URL": f"127.0.0.1:{c.port}", "MUSTER_TOKEN": token(c.api, name, role, apps=apps)}
        c.accepted("POST", "/v2/apps", {"id": "shop/db", "cmd": "httpd -p $(hostname -i):81; exec nc -ll -p 5432 -e cat", **SMALL,
                                        "container": {"docker": {"image": "busybox"}}, "networks": [{"mode": "container/bridge"}]})
        c.accepted("POST", "/v2/apps", {"id": "shop/host", "cmd": "exec sleep 1000", **SMALL})
        task = c.wait_running("shop/db", 1)[0]["id"]
        c.wait_running("shop/host", 1)
        operator = person("ann", "operator")
        for who, name, status, text in ((person("viewer", "viewer"), "shop/db", 1, "role of token:"), (operator, "shop/host", 1, "your role"),
                                        (person("blog", "operator", "/blog"), task, 4, "No task")):
            check(text in muster(who, "forward", name, "0:5432", status=status), "the rights are those of exec", name)
        with Forward(operator, "shop/db", c.api) as f:
            check(f.ask() is None and "Connection refused" in f.said(), "a port of the host is not reached")
        with Forward(operator, "shop/db", 5432) as f, Forward(operator, "shop/db", 81) as web:
            wait(lambda: f.ask() == "", "the server listens")
            check(cluster.request(web.port, "GET", "/none")[0] == 404, "a server at the container's own address is reached")
            s = f.in_use()
            wait(lambda: re.search(r"ann.*[Pp]ort 5432 of \S*db", muster(admin, "history", "shop")), "the history has the user and the port")
            muster(admin, "token", "revoke", "ann")
            check(is_reset(s), "an open connection ends with the token")
            check(f.process.wait(60) == 1 and web.process.wait(60) == 1 and "token" in f.said(), "and so do the commands")


def new_connections_follow_the_leader():
    with HaCluster(docker="") as c:
        task, port = start_echo(c)
        leader = c.leader()
        with Forward({"MUSTER_URL": ",".join(f"127.0.0.1:{m.api}" for m in (leader, *c.standbys()))}, "echo", port) as f:
            wait(lambda: f.ask() == task, "the server listens")
            s = f.in_use()
            leader.kill()
            check(is_reset(s), "a cut connection does not look complete")
            wait(lambda: f.ask() == task, "the new leader leads to the task")


def new_connections_follow_the_role():
    with Cluster(docker="", flags=["--services"]) as c:
        c.accepted("POST", "/v2/apps", {
            "id": "db", "instances": 2, "cmd": "echo $MESOS_TASK_ID > id; exec busybox httpd -f -p 80", **SMALL, "networks": [{"mode": "container", "name": "muster"}],
            "container": {"type": "MESOS", "portMappings": [{"containerPort": 80, "name": "http"}]}, "expose": [{"port": "http", "as": 80, "roleCheck": {"path": "/primary"}}]})
        tasks = [task["id"] for task in c.wait_running("db", 2)]
        with Forward({"MUSTER_URL": f"127.0.0.1:{c.api}"}, "db", 80) as f:
            def answerer():
                with contextlib.suppress(OSError):
                    return cluster.request(f.port, "GET", "/id")[2].strip()
            for task in tasks:
                mark = pathlib.Path(c.executor_of(task)["directory"], "primary")
                mark.touch()
                wait(lambda: answerer() == task, "the holder of the role gets the connection")
                mark.unlink()


def the_extension_can_be_off():
    with Cluster(docker="", flags=["--no-forward"]) as c:
        _, port = start_echo(c)
        check("extension_forward" in muster({}, "forward", f"--url=127.0.0.1:{c.api}", "echo", f"0:{port}", status=1), "the command names the plugin")


if __name__ == "__main__":
    cluster.main(bytes_reach_a_native_task, *cluster.if_docker(a_token_reaches_only_its_container), new_connections_follow_the_leader, new_connections_follow_the_role,
                 the_extension_can_be_off)

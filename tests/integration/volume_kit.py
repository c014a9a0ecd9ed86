"""Three agents of a secure cluster, and clients that write numbered rows to PostgreSQL and Redis. Use it in namespaces of the test's own.

The hosts share one network. Host n has the address 127.0.0.n, and a database listens only at the address of its host."""
import contextlib
import itertools
import json
import os
import pathlib
import socket
import struct
import subprocess
import tempfile
import threading
import time

import cluster
import secure
from both_servers import POSTGRES, run
from cluster import check, wait

ADDRESSES = {f"host{n}": f"127.0.0.{n}" for n in (1, 2, 3)}


def volume(size=100):
    return {"containerPath": "data", "mode": "RW", "persistent": {"size": size}}


def postgres_app(size=100, initdb="--wal-segsize=1"):
    """SIGTERM would make the server wait for its clients."""
    return {"id": "/shop/db", "cpus": 0.5, "mem": 512, "user": "postgres", "env": {"PATH": f"{POSTGRES}/bin:/usr/bin:/bin", "PGDATA": "data/pg"}, "taskKillGracePeriodSeconds": 60,
            "cmd": f'env; test -e "$PGDATA" || initdb --auth=trust --no-sync --no-locale {initdb}; postgres -h "$HOST" -k "" & trap "kill -INT $!; wait" TERM; wait',
            "container": {"type": "MESOS", "volumes": [volume(size)]}}


class Site:
    """The master runs on host1."""

    def __init__(self, root):
        self.root, self.hosts, self.processes = root, {name: secure.Host(root, name) for name in ADDRESSES}, {}
        self.first = self.hosts["host1"]

    def start(self):
        self.first.configure("init", "host1")
        self.processes["master"] = self.first.process("master", "--hostname=host1", "--ip=127.0.0.1")
        wait(self.answers, "the master answers")
        engine = ["--containerizers=docker,mesos", f"--docker_socket={cluster.DOCKER_SOCKET}"] if cluster.DOCKER_SOCKET else ["--containerizers=mesos"]
        for name, host in self.hosts.items():
            if host is not self.first:
                host.configure("agent", "join", "127.0.0.1", json.loads(self.first.configure("agent", "token", name, "--json"))["token"])
            self.processes[name] = host.process("agent", f"--hostname={name}", "--ip=127.0.0.1", f"--port=505{name[-1]}", f"--cgroups_root={self.root.name}-{name}",
                                                "--resources=cpus:4;mem:8192;disk:20000", *engine)
        wait(lambda: len(self.json("node", "list")["nodes"]) == 3, "three agents have joined", every=0.3)

    def answers(self):
        return secure.port_answers(5050, self.first.dir / "config/secure/ca.pem")

    def run(self, *words, code=0):
        done = subprocess.run([cluster.MUSTER, *map(str, words)], stdin=subprocess.DEVNULL, capture_output=True, text=True, timeout=400, env=self.first.env)
        check(done.returncode == code, f"muster {words} ends with {code}", done.returncode, done.stdout, done.stderr)
        return done.stdout if "--json" in words else done.stdout + done.stderr

    def json(self, *words, code=0):
        return json.loads(self.run(*words, "--json", code=code))

    def apply(self, *apps):
        """Each app is a dict, or YAML."""
        with tempfile.TemporaryDirectory() as folder:
            for n, app in enumerate(apps):
                pathlib.Path(folder, f"{n}.yaml").write_text(app if isinstance(app, str) else json.dumps(app))
            return self.run("apply", "-f", folder, "--timeout=3m")

    def volumes(self, app):
        return [v for v in self.json("volume", "list", app) if v["state"] not in ("kept", "releasing")]

    def host_of(self, app):
        hosts = {v["host"] for v in self.volumes(app)}
        check(len(hosts) == 1, f"the data of {app} is on one host", hosts)
        return hosts.pop()

    def wait_for_proof(self, app):
        """The first backup gets its trial without a command."""
        wait(lambda: "trial" in self.json("volume", "backups", app)["instances"][0], f"{app} has had a trial", 300, every=0.5)

    def directory(self, row):
        [found] = [path for path in cluster.paths(self.root / row["host"], "agent/volumes/roles/*/*") if path.name == row["id"]]
        return found

    def kill_below(self, directory):
        """The databases overwrite their arguments and variables, so their working directories identify them."""
        pids = cluster.processes_with(str(directory))
        for link in cluster.paths("/proc", "[0-9]*/cwd"):
            with contextlib.suppress(OSError):
                if link.readlink().is_relative_to(directory):
                    pids.append(int(link.parent.name))
        cluster.kill(pids)
        for container in cluster.docker_containers() if cluster.DOCKER_SOCKET else []:
            if str(directory) in json.dumps(container["Mounts"]):
                cluster.docker("DELETE", f"/containers/{container['Id']}?force=1")
        for line in reversed(cluster.mounts_below(directory)):
            subprocess.run(["umount", "--lazy", line.split()[1]], check=False)


@contextlib.contextmanager
def site(disk_mb=None):
    """With disk_mb, each agent has a disk of that size."""
    check(b"--inside" in pathlib.Path("/proc/1/cmdline").read_bytes(), "a wrapper such as with-dockerd has made private namespaces")
    with tempfile.TemporaryDirectory(prefix="muster-it-", ignore_cleanup_errors=True) as name:
        s = Site(pathlib.Path(name))
        s.root.chmod(0o755)
        (s.root / "hosts").write_text("127.0.0.1 localhost\n" + "".join(f"{ip} {host}\n" for host, ip in ADDRESSES.items()) + f"127.0.0.1 {socket.gethostname()}\n")
        run("mount", "--bind", s.root / "hosts", "/etc/hosts")
        try:
            for host in s.hosts.values() if disk_mb else ():
                (host.dir / "agent").mkdir(parents=True)
                run("mount", "-t", "tmpfs", "-o", f"size={disk_mb}m,mode=755", "none", host.dir / "agent")
            s.start()
            yield s
        except BaseException:
            secure.print_logs(s.root)
            raise
        finally:
            for process in s.processes.values():
                process.kill()
            s.kill_below(s.root)
            run("umount", "--lazy", "/etc/hosts")
            cluster.remove_cgroups(os.path.basename(name))


class Writer(threading.Thread):
    """Writes each number once, to whichever host answers. `acknowledged` has pairs of a number and a time."""

    def __init__(self):
        super().__init__(daemon=True)
        self.acknowledged, self.over, self.address = [], threading.Event(), None

    def __enter__(self):
        self.start()
        return self

    def __exit__(self, *_):
        self.over.set()
        self.join(70)

    def run(self):
        numbers, addresses = itertools.count(), itertools.cycle(ADDRESSES.values())
        while not self.over.wait(0.01):
            address = next(addresses)
            with contextlib.suppress(OSError), socket.create_connection((address, self.PORT), 60) as link, link.makefile("rb") as answers:
                self.greet(link, answers)
                while not self.over.wait(0.03):
                    self.write(link, answers, number := next(numbers))
                    self.address = address
                    self.acknowledged.append((number, time.monotonic()))

    def greet(self, link, answers):
        pass

    def goes_on(self):
        """Wait for more rows, and return all numbers that were acknowledged."""
        count = len(self.acknowledged)
        wait(lambda: len(self.acknowledged) > count + 3, f"{type(self).__name__} takes rows", 180)
        return {number for number, _ in self.acknowledged}


class Postgres(Writer):
    PORT = 5432

    def send(self, link, answers, kind, body):
        link.sendall(kind + struct.pack("!I", len(body) + 4) + body)
        while kind != b"Z":  # ReadyForQuery
            head = answers.read(5)
            kind = head[:1]
            if len(head) < 5 or kind == b"E":
                raise ConnectionError
            answers.read(struct.unpack("!I", head[1:])[0] - 4)

    def greet(self, link, answers):
        self.send(link, answers, b"", b"\0\3\0\0user\0postgres\0\0")
        self.send(link, answers, b"Q", b"create table if not exists orders (n int primary key)\0")

    def write(self, link, answers, number):
        self.send(link, answers, b"Q", b"insert into orders values (%d)\0" % number)

    def ask(self, statement):
        return run(f"{POSTGRES}/bin/psql", "-XAtq", "-h", self.address, "-U", "postgres", "-c", statement)

    def rows(self):
        return set(map(int, self.ask("select n from orders").split()))


class Redis(Writer):
    PORT = 6379

    def write(self, link, answers, number):
        link.sendall(b"RPUSH orders %d\r\n" % number)
        if not answers.readline().startswith(b":"):
            raise ConnectionError

    def rows(self):
        return set(map(int, run("redis-cli", "-h", self.address, "lrange", "orders", "0", "-1").split()))

"""Three instances of the included PostgreSQL as plain containers, without Muster. Each has an ext4 image as its disk. This needs with-dockerd."""
import contextlib
import fcntl
import http.client
import itertools
import json
import os
import pathlib
import shutil
import signal
import struct
import subprocess
import sys
import tempfile
import threading
import time

from machines import ROOT, call
from cluster import check, wait
from standby_site import DOCKERFILE, TEMPLATE, debian_image, write_released_template

GATEWAY, PASSWORD = "192.0.2.1", "made-up"
EXT4_IOC_SHUTDOWN, EXT4_GOING_FLAGS_NOLOGFLUSH = 0x8004587D, 2


class Container:
    def __init__(self, folder, number):
        self.folder, self.number, self.name, self.address = folder, number, f"db{number}", f"192.0.2.1{number}"

    def __repr__(self):
        return self.name

    def launch(self, *words):
        call("docker", "run", "-d", f"--name={self}", "--restart=always", "--network=shop", f"--ip={self.address}",
             *(f"--add-host={n}.db:192.0.2.1{n}" for n in range(3)), f"--volume={self.folder}/secrets:/run/secrets:ro", f"--env-file={self.folder}/env", *words)

    def remove(self):
        call("docker", "rm", "-f", self.name)

    def attempt(self, *words, text=""):
        done = subprocess.run(["docker", "exec", "-i", self.name, *words], input=text, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, timeout=600, check=False)
        return done.returncode, done.stdout

    def run(self, *words, text=""):
        status, output = self.attempt(*words, text=text)
        check(status == 0, f"{self}: {' '.join(words)} works", output)
        return output

    def psql(self):
        return ["psql", "-XAtq", "--set=ON_ERROR_STOP=1", f"host={self.address} user=postgres password={PASSWORD} connect_timeout=20"]

    def sql(self, *statements):
        return call(*self.psql(), *(f"--command={statement}" for statement in statements), timeout=300).strip()

    def get(self, path, port=8009):
        """The status and the body, or two Nones."""
        with contextlib.suppress(OSError, ValueError, http.client.HTTPException), contextlib.closing(http.client.HTTPConnection(self.address, port, timeout=2)) as connection:
            connection.request("GET", path)
            response = connection.getresponse()
            return response.status, json.load(response)
        return None, None

    def logs(self, lines="all"):
        return subprocess.run(["docker", "logs", "-t", f"--tail={lines}", self.name], stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, check=False).stdout

    def in_network(self, script):
        call("nsenter", "-n", "-t", call("docker", "inspect", "-f", "{{.State.Pid}}", self.name).strip(), "sh", "-ec", script)

    @contextlib.contextmanager
    def firewall(self, rule):
        self.in_network(f"nft 'table ip test {{ chain out {{ type filter hook output priority 0; {rule}; }}; }}'")
        yield
        self.in_network("nft add table ip test; nft delete table ip test")


class Instance(Container):
    def __init__(self, folder, number):
        super().__init__(folder, number)
        self.disk, self.image = folder / self.name, folder / f"{self}.img"

    def mount(self):
        call("mount", "--mkdir", "-o", "loop,discard,noinit_itable", self.image, self.disk)

    def create(self, image="db"):
        call("mkfs.ext4", "-q", "-m", "0", "-E", "root_owner=999:999", self.image, "3g")
        self.mount()
        self.start(image)

    def destroy(self):
        self.remove()
        call("umount", "--lazy", self.disk)
        self.image.unlink()

    def start(self, image="db"):
        self.launch(f"--volume={self.disk}:/data", f"--env=MUSTER_INSTANCE_NUMBER={self.number}", "--env=MARATHON_APP_ID=/shop/db", image)

    def stop(self):
        call("docker", "stop", "-t", "120", self.name)
        self.remove()

    def cut_power(self):
        """No peer sees a connection close, and the disk loses the page cache."""
        self.in_network("ip link set eth0 down")
        file = os.open(self.own_disk(), os.O_RDONLY)
        fcntl.ioctl(file, EXT4_IOC_SHUTDOWN, struct.pack("I", EXT4_GOING_FLAGS_NOLOGFLUSH))
        os.close(file)
        self.remove()
        call("umount", self.disk)
        self.mount()

    @contextlib.contextmanager
    def hung_disk(self):
        call("fsfreeze", "--freeze", self.own_disk())
        try:
            yield
        finally:
            call("fsfreeze", "--unfreeze", self.disk)

    def own_disk(self):
        check(self.disk.is_mount(), "the fault hits only the instance's own file system")
        return self.disk

    @contextlib.contextmanager
    def full_disk(self, free_bytes=0):
        ballast = self.own_disk() / "ballast"
        # Without free bytes, the allocation ends with an error.
        subprocess.run(["fallocate", "-l", str(shutil.disk_usage(self.disk).free - free_bytes if free_bytes else "4g"), ballast], capture_output=True, check=bool(free_bytes))
        yield
        ballast.unlink()

    def timeline(self):
        return int(self.sql("select pg_walfile_name(pg_current_wal_lsn())")[:8], 16)


class Writer:
    """Commits ten orders a second. Like Muster's proxy, it follows the role check."""

    def __init__(self, database):
        self.database, self.times, self.is_done = database, [], False
        self.thread = threading.Thread(target=self.follow_role, daemon=True)

    def write(self, psql):
        with contextlib.suppress(BrokenPipeError):
            for number in self.database.numbers:
                psql.stdin.write(f"insert into orders values ({number});\n\\echo committed\n".encode())
                if psql.stdout.readline() != b"committed\n":
                    return
                self.database.acknowledged[number] = time.monotonic()
                self.times.append(time.monotonic())
                time.sleep(0.1)

    def follow_role(self):
        while not self.is_done:
            for primary in self.database.passing("/primary"):
                with subprocess.Popen(primary.psql(), stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.DEVNULL, bufsize=0) as psql:
                    session = threading.Thread(target=self.write, args=(psql,), daemon=True)
                    session.start()
                    while session.is_alive() and not self.is_done and primary.get("/primary")[0] == 200:
                        time.sleep(0.5)
                    psql.kill()
                    session.join()
            time.sleep(0.3)

    def wait_for_commits(self):
        count = len(self.times)
        wait(lambda: len(self.times) > count + 5, "commits succeed", 240)

    def gap(self):
        return max(later - earlier for earlier, later in itertools.pairwise(self.times))


class Database:
    def __init__(self, folder):
        self.folder, self.instances = folder, [Instance(folder, number) for number in range(3)]
        self.numbers, self.acknowledged = itertools.count(), {}
        self.configure({}, {"postgres-password": PASSWORD, "patroni-password": PASSWORD})

    def configure(self, variables, secrets):
        (self.folder / "env").write_text("".join(f"{name}={value}\n" for name, value in {"POSTGRES_USER": "postgres", "POSTGRES_DB": "postgres", **variables}.items()))
        (self.folder / "secrets").mkdir(exist_ok=True)
        for name, value in secrets.items():
            (self.folder / "secrets" / name).write_text(value)

    def passing(self, path):
        return [instance for instance in self.instances if instance.get(path)[0] == 200]

    def primary(self):
        return wait(lambda: self.passing("/primary"), "an instance is the primary", 240, every=1)[0]

    def standbys(self):
        primary = self.primary()
        return [instance for instance in self.instances if instance is not primary]

    def wait_until_whole(self):
        def is_whole():
            standbys = (self.primary().get("/patroni", 8008)[1] or {}).get("replication", [])
            return [row["sync_state"] for row in standbys] == ["quorum"] * 2 and len(self.passing("/health")) == 3
        wait(is_whole, "all instances are healthy", 180, every=1)

    def deploy(self, image="db", instances=None):
        """Replace the instances in Muster's order."""
        for instance in instances or [*self.standbys(), self.primary()]:
            instance.stop()
            instance.start(image)
            self.wait_until_whole()

    @contextlib.contextmanager
    def writer(self):
        writer = Writer(self)
        writer.thread.start()
        try:
            writer.wait_for_commits()
            yield writer
        finally:
            writer.is_done = True
            writer.thread.join()

    def audit(self):
        lost = self.acknowledged.keys() - orders(self.primary())
        check(not lost, "every acknowledged order is stored", sorted(lost))


def orders(container):
    return set(map(int, container.sql("select n from orders").split()))


def report(what, seconds):
    print(f"NUMBER {what}: {seconds:.1f} s at a load of {os.getloadavg()[0]:.0f}", flush=True)


def prepare_engine(folder):
    (folder / "resolv.conf").write_text("nameserver 127.0.0.1\n")
    call("mount", "--bind", folder / "resolv.conf", "/etc/resolv.conf")
    call("docker", "import", debian_image(), DOCKERFILE.split()[1])
    call("docker", "build", "--network=none", "-t", "db", ROOT / TEMPLATE)
    write_released_template(folder / "released")
    call("docker", "build", "--network=none", "-t", "released", folder / "released")
    call("docker", "network", "create", "--subnet=192.0.2.0/24", "shop")


def main(*steps, first_image="db"):
    """Run the steps on one database. Arguments on the command line select steps by name."""
    if sys.argv[1:] == ["--download"]:
        debian_image()
        return
    check("MUSTER_TEST_DOCKER_SOCKET" in os.environ, "the test runs under with-dockerd")
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(1))  # a frozen disk must be thawed
    chosen = [{step.__name__: step for step in steps}[name] for name in sys.argv[1:]] or steps
    database = Database(pathlib.Path(tempfile.mkdtemp(dir="/dev/shm")))  # with-dockerd discards it
    prepare_engine(database.folder)
    try:
        for instance in database.instances:
            instance.create(first_image if chosen[0] is steps[0] else "db")
        database.wait_until_whole()
        database.primary().sql("create table orders (n integer primary key)")
        for step in chosen:
            began = time.monotonic()
            step(database)
            database.wait_until_whole()
            database.audit()
            print(f"ok   {step.__name__} ({time.monotonic() - began:.0f} s, {len(database.acknowledged)} orders)", flush=True)
    except Exception:
        for instance in database.instances:
            print(f"==== {instance}\n{instance.logs(1000)}", flush=True)
        raise

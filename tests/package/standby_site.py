"""Three hosts with a floating address, the app of shop/app, and the package's PostgreSQL. standby.py tests this site, and tests/bench/dead_host_standby.py measures it."""
import collections
import concurrent.futures
import contextlib
import hashlib
import json
import re
import shlex
import shutil
import time

import machines
from machines import ROOT, Machine, call
from cluster import check, wait
from cluster_life import PACKAGE, RELEASE, ask, give_runtime, is_native, join, leader, new_hosts, voters
from first_year import REGISTRY, python_image
from howto import Page
from orders import SITE, Book, Client
from power_cuts import without
from registry import save_image
from swift_kit import KEY_ID

ADDRESS = "10.0.0.100"
TEMPLATE = "docs/examples/postgres17"
DOCKERFILE = (ROOT / TEMPLATE / "Dockerfile").read_text().replace("\\\n", "")
# Each host must unpack the image, so the tests leave out what the database does not run.
UNUSED = ("usr/share/{doc,man,info,locale,i18n,perl,perl5,postgresql/17/man} usr/lib/*/{libLLVM*,libz3*,libperl*,perl,gconv} usr/lib/postgresql/17/lib/{bitcode,llvmjit*} "
          "etc/apt/sources.list etc/apt/sources.list.d/* var/cache/debconf/*-old")
WEB = {"build": "./app", "restart": "always", "command": "python3 shop.py web", "expose": [8000], "depends_on": {"db": {"condition": "service_healthy"}},
       "secrets": [{"source": "postgres-password", "target": "password"}], "x-muster": {"expose": [{"host": SITE, "protocol": "http"}]},
       "healthcheck": {"test": ["CMD", "wget", "-qO-", "http://127.0.0.1:8000/health"]}}
SETTINGS = "POSTGRES_PASSWORD=correct-horse\nPATRONI_PASSWORD=\"battery: st'aple\"\nPOSTGRES_BACKUP_CHECK=select count(*) > 0 from orders\n"
ARCHIVE_PASSWORD = "the archive's #1 = password"
APPLY = "muster apply -f compose.yaml --timeout=8m"
# Seconds. `promotion` counts from the cut, and is None if the primary has stayed.
Outage = collections.namedtuple("Outage", "gap promotion")


def debian_image():
    """Debian after the first steps of the Dockerfile. The hosts have no mirror, and there these steps find nothing left to do."""
    steps = re.findall(r"^RUN (.*)", DOCKERFILE.split("\nCOPY")[0], re.M)
    hooks = [f'--customize-hook=chroot "$1" bash -ec {shlex.quote(line)}' for line in (*steps, f"cd /; rm -rf {UNUSED}")]
    return machines.cached(f"postgres-{hashlib.sha256(repr(hooks).encode()).hexdigest()[:8]}.tar",
                           lambda path: call("unshare", "--mount", "mmdebstrap", "--variant=minbase", *hooks, "trixie", path, f"deb {machines.mirror()} trixie main"))


def write_released_template(folder):
    folder.mkdir()
    call("bash", "-o", "pipefail", "-c", f'git archive {RELEASE}:{TEMPLATE} | tar -xC "$0"', folder, cwd=ROOT)


def archive_settings(url, folder):
    """For a server of swift_kit.py, without the two secrets."""
    return {"POSTGRES_ARCHIVE_URL": url.removeprefix("s3:") + "/shop", "POSTGRES_ARCHIVE_REGION": "us-east-1", "POSTGRES_ARCHIVE_KEY_ID": KEY_ID,
            "POSTGRES_ARCHIVE_CA": (folder / "cert.pem").read_text().replace("\n", "\\n")}


def new_host(name):
    host, = new_hosts(name, package=PACKAGE)
    give_runtime(host)
    if not is_native(host) or name == "host1":  # people build their images there
        host.run("systemctl enable --now docker")
    return host


def load_image(host, name, image):
    layers, config = image
    save_image(host.path("image.tar"), layers, name=f"{REGISTRY}/{name}:latest", **config)
    host.run("docker load -qi image.tar")


class Site:
    """People work on the first host."""

    def __init__(self, rate):
        self.hosts, self.book, self.rate = [Machine(f"host{number}") for number in (1, 2, 3)], Book(ADDRESS), rate
        self.desk = self.hosts[0]

    def begin_cluster(self):
        with concurrent.futures.ThreadPoolExecutor() as pool:
            list(pool.map(new_host, map(str, self.hosts)))
        self.desk.run("muster init --start")

    def join_others(self):
        for host in self.hosts[1:]:
            join("master", self.desk, host)

    def set_up(self):
        self.begin_cluster()
        self.join_others()
        self.desk.run(f"muster address add {ADDRESS}")
        self.check_out()

    def check_out(self):
        load_image(self.desk, "python", python_image())
        self.desk.copy(debian_image(), "image.tar")
        self.desk.run(f"docker import image.tar {DOCKERFILE.split()[1]}; muster token create ci --role=deployer --apps=/shop --hosts={SITE} >token")
        shutil.copytree(ROOT / "tests/package/shop/app", self.desk.path("shop/app"))
        self.desk.write("shop/.env", SETTINGS)
        self.desk.run("cd shop; muster template postgres17")
        self.write_file()

    def write_file(self, scale=3, include="include: ["):
        head = Page("postgres.md", "how-to").block(include).partition("services:")[0]
        self.desk.write("shop/compose.yaml", head + f"services: {json.dumps({'web': {**WEB, 'scale': scale}})}\n")

    def deploy(self, commands=APPLY):
        """With a deployer's token."""
        urls = ",".join(f"https://{host}:5050" for host in self.hosts)
        return self.desk.run(f"export HOME=/srv MUSTER_URL={urls} MUSTER_CA=/etc/muster/secure/ca.pem MUSTER_TOKEN=$(cat token); cd shop\n{commands}", 600)

    def client(self, inside=None):
        return Client(self.book, self.rate, inside)

    def tasks(self, app="db"):
        return (ask(self.desk, f"task list shop/{app}") or {}).get("tasks", [])

    def primary(self):
        return Machine(wait(lambda: [task["host"] for task in self.tasks() if task.get("role") == "holder"], "an instance holds the role", every=0.5)[0])

    def gateways(self):
        return {row["host"]: row["state"] for address in (ask(self.desk, "address list") or {}).get("addresses", []) for row in address["gateways"]}

    def holder(self):
        return Machine(wait(lambda: [name for name, state in self.gateways().items() if state == "holding"], "a host holds the address", every=0.5)[0])

    def wait_until_whole(self):
        def is_whole():
            return (sorted(task.get("role", "") for task in self.tasks() if task.get("healthy")) == ["holder", "standby", "standby"]
                    and [task.get("healthy") for task in self.tasks("web")] == [True] * 3
                    and sorted(self.gateways().values()) == ["holding", "standby", "standby"] and len(voters(self.desk)) == 3)
        wait(is_whole, "database, app, address and masters are whole", 300, every=1)

    def promotions(self, hosts):
        """The time at which each timeline began. PostgreSQL writes this file at the end of a promotion, and the standbys copy it later."""
        files = [path for host in hosts for path in host.path("/var/lib/muster/agent/volumes/roles").glob("*/*/postgres/pg_wal/*.history")]
        return {name: min(path.stat().st_mtime for path in files if path.name == name) for name in {path.name for path in files}}

    def move_primary(self, host):
        if self.primary().name != host.name:
            task, = (task for task in self.tasks() if task["host"] == host.name)
            self.desk.run(f"muster task exec {task['id']} sh -c 'patronictl switchover --force --candidate $MUSTER_INSTANCE_NUMBER.db'")
            wait(lambda: self.primary().name == host.name, f"{host} has the primary", every=0.5)
            wait(lambda: self.desk.attempt("muster task exec shop/db patronictl list")[1].count("Quorum Standby | streaming") == 2, "both standbys follow", 180, every=2)
            self.wait_until_whole()

    def choose(self, roles):
        """Returns a host with the roles "address" or "primary", or with "all", which adds the masters' leader."""
        holder = self.holder()
        if roles == "all":
            while (leading := leader(self.desk)).name != holder.name:
                leading.run("systemctl restart muster-master")
                self.wait_until_whole()
            self.move_primary(holder)
        elif self.primary().name == holder.name:
            self.move_primary(without(self.hosts, holder)[0])
        check(self.holder().name == holder.name, "the address has stayed")
        return self.primary() if roles == "primary" else holder

    def cut(self, victim, is_partition):
        """Returns the Outage when the site takes orders again. Nobody types a command."""
        if is_partition and victim.name not in [task["host"] for task in self.tasks("web")]:
            self.desk.run("muster app restart shop/web")
        with self.client() as client, self.client(victim) if is_partition else contextlib.nullcontext():
            began = time.time()
            if is_partition:
                call("ip", "link", "set", f"vb-{victim}", "nomaster")  # the host keeps its carrier
            else:
                victim.cut_power()
            client.wait_for_orders()
        return Outage(client.gap(), min((at - began for at in self.promotions(without(self.hosts, victim)).values() if at > began), default=None))

    def bring_back(self, victim):
        """Returns the gap."""
        with self.client() as client:
            if victim.init():
                call("ip", "link", "set", f"vb-{victim}", "master", "br0")
            else:
                victim.power_on()
            self.wait_until_whole()
            client.wait_for_orders()
        return client.gap()

    def planned(self, work):
        """Returns the client that has sent orders during the work."""
        with self.client() as client:
            work()
            self.wait_until_whole()
            client.wait_for_orders()
        return client

    def reboot(self, host):
        without(self.hosts, host)[0].run(f"muster node reboot {host}", 600)

    def release(self):
        self.deploy(f"sed -i '/^POSTGRES_BACKUP_CHECK/s/$/;/' .env; {APPLY}")

    @contextlib.contextmanager
    def logs_after_failure(self):
        try:
            yield
        except Exception:
            for host in self.hosts:
                if host.init():
                    logs = "for id in $(docker ps -aq --filter label=com.docker.compose.service=db); do docker logs --tail=60 $id; done"
                    logs = "muster compose -p shop logs --tail=60 db" if is_native(host) else logs
                    print(f"==== {host}\n{host.attempt(f'set +e; {logs}; muster status; muster task list', 60)[1]}", flush=True)
            raise

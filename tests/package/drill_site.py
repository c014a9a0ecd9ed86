"""The cluster of a drill: three masters with the project in shop/, a laptop at which people work, and what can be seen of them without asking Muster."""
import collections
import concurrent.futures
import contextlib
import hashlib
import http.client
import itertools
import json
import pathlib
import re
import threading
import time
import types

import machines
from machines import ROOT, Machine
from cluster import Failed, check, with_app_ids
from cluster_life import PACKAGE, ask, released_package
from customers import SITE, Customers, Order
from drill_plan import HOST, HOSTS, SIGNALS
from drill_rules import Cause, Clock, Status
from first_year import TARGET, WORLD, check_out, enter, init, join, point_dns, rent, sign_in

DISK = "5g"  # pushed images leave 2 GB free, and each restore keeps the old data
FLOATING_IP = "10.0.0.100"
APPLY = "muster apply -f shop/compose.yaml --name shop"
COMMANDS = {"web": b"python3\0shop.py\0web\0", "worker": b"python3\0shop.py\0worker\0", "db": b"postgres\0-c\0listen_addresses=*\0"}
Instance = collections.namedtuple("Instance", "app host pid version note")
# How a version of the web service starts. It listens from the time `ready_at` on, so a slow start does not slow the steps after it.
Web = collections.namedtuple("Web", "port has_debug_port ready_at has_health_check", defaults=(8000, True, 0, True))
Clocks = collections.namedtuple("Clocks", "work timers")
Finding = collections.namedtuple("Finding", "rule text")


def in_background(work, *arguments):
    threading.Thread(target=work, args=arguments, daemon=True).start()


def start_clocks():
    """A busy machine slows the start of a container much more than a daemon that wakes up to send a report. So each kind of work has its clock."""
    def measure():
        while True:
            asleep = time.monotonic()
            time.sleep(0.5)
            awake, processor = time.monotonic(), time.thread_time()
            hashlib.pbkdf2_hmac("sha256", b"", b"", 10000)
            end, used = time.monotonic(), time.thread_time() - processor
            clocks.work.advance(time.time(), (end - awake) / used)
            clocks.timers.advance(time.time(), (end - asleep) / (0.5 + used))
    clocks = Clocks(Clock(time.time()), Clock(time.time()))
    in_background(measure)
    return clocks


class Crowd(Customers):
    """New customers come at a fixed rate, however long the others wait."""

    IS_QUIET = False  # for rule 2

    def __init__(self, root_certificate):
        super().__init__(root_certificate)
        self.ending = threading.Event()

    def pause(self):
        return 0.25

    def send(self, number):
        return self.request("POST", f"/orders/{number}", number)

    def order(self, number):
        begin = time.time()
        answer = self.send(number)
        order = Order(number, begin, time.time(), *answer)
        self.orders.append(order)
        self.open.discard(number)
        return order

    def start(self):
        def come():
            while not self.ending.wait(self.pause()):
                number = next(self.numbers)
                self.open.add(number)
                in_background(self.order, number)
        in_background(come)


def instances():
    """The programs of the project, from this machine's list of processes."""
    def read(process, app):
        host = re.search(r"/(host\d)/", (process / "cgroup").read_text())[1]
        facts = [(process / "root" / path).read_text().strip() if app != "db" else None for path in ("app/version", "run/secrets/note")]
        return Instance(app, host, int(process.name), *facts)
    found = []
    for process in pathlib.Path("/proc").glob("[0-9]*"):
        with contextlib.suppress(OSError, TypeError):  # the process has ended
            command = (process / "cmdline").read_bytes()
            found += [read(process, app) for app, words in COMMANDS.items() if command == words]
    # A new child of PostgreSQL has its parent's command for a moment.
    pids = {one.pid for one in found}
    return [one for one in found if parent_of(one.pid) not in pids | {None}]


def balancer_check(address, idle_seconds=0):
    """The status of the load balancer's check, which needs no instance, or None if the connection fails. A browser's connection is also idle between requests."""
    with contextlib.suppress(OSError, http.client.HTTPException), contextlib.closing(http.client.HTTPConnection(address, timeout=10)) as connection:
        connection.connect()
        time.sleep(idle_seconds)
        connection.request("GET", "/.well-known/muster/gateway")
        return connection.getresponse().status
    return None


def parent_of(pid):
    with contextlib.suppress(OSError):
        return int(pathlib.Path(f"/proc/{pid}/stat").read_text().rpartition(")")[2].split()[1])
    return None


def facts_of(running):
    """For each thing that people decide, the values that the instances have."""
    return {"version": {one.version for one in running if one.version}, "note": {one.note for one in running if one.note},
            "replicas": {sum(one.app == "web" for one in running)}, "place": {one.host for one in running if one.app == "db"}}


class Site:
    """It lasts until a drill ends or starts afresh. Its members `ca`, `laptop`, `hosts` and `customers` are those of a team in first_year.py."""

    def __init__(self, world, clocks):
        self.ca, self.laptop, self.clocks, self.customers = world.ca, world.laptop, clocks, Crowd(world.ca.root)
        self.hosts, self.old_hosts, self.statuses, self.numbers = [], [], [], itertools.count(2)
        self.facts = {"version": "1", "note": "note-1", "replicas": 2}  # as last seen
        self.releases, self.notes = [], {"note-1"}  # the versions and notes to which a rollback can lead; the values that the stored secret may have
        self.backup, self.given_up, self.name = None, set(), None
        self.known = set()  # complaints that were reported, and for which later steps do not wait
        self.descriptors = {}
        self.disturbed = time.time()

    def set_up(self, is_old):
        names = [f"host{number + 1}" for number in range(HOSTS)]
        first, *others = hosts = rent(*names, "laptop", package=released_package() if is_old else PACKAGE, disk=DISK)[:HOSTS]
        self.old_hosts = list(hosts) if is_old else []
        point_dns(self, [first])
        init(self, first, "")
        sign_in(self)
        self.laptop.copy(self.ca.trust, "acme.pem")
        self.laptop.copy(WORLD / "sftp/backup-key", "backup-key")
        enter(self.laptop, f"muster https enable --email=ops@example.org --directory={self.ca.directory} --trust=acme.pem")
        enter(self.laptop, f"muster backup target add offsite {TARGET}-{time.time_ns()} --login=backup-key")
        self.deploy()
        for host in others:
            join(first, host)
        point_dns(self, hosts)
        enter(self.laptop, "muster rebalance")
        enter(self.laptop, f"muster address add {FLOATING_IP} --timeout=60s")
        self.customers.start()
        in_background(self.watch_status)

    def deploy(self):
        enter(self.laptop, "muster secret set shop/note", text=self.facts["note"])
        self.write_project("1")
        enter(self.laptop, APPLY)

    def begin_step(self, step):
        return Scene(self, step)

    def instances(self):
        return instances()

    def close(self):
        self.customers.ending.set()
        machines.destroy_all()

    @contextlib.contextmanager
    def floating_customers(self):
        """Further customers, who know only the floating IP."""
        crowd = Crowd(self.ca.root)
        crowd.gateways, crowd.numbers = [types.SimpleNamespace(name=FLOATING_IP, address=FLOATING_IP)], self.customers.numbers
        crowd.start()
        try:
            yield crowd
        finally:
            crowd.ending.set()

    def write_project(self, version, web=Web()):
        check_out(self.laptop, version)
        text = (ROOT / "tests/package/shop/compose.yaml").read_text()
        environment = {"LISTEN_PORT": web.port, "READY_AT": web.ready_at} | ({"DEBUG_PORT": 9000} if web.has_debug_port else {})
        changes = {"expose: [8000]": f"expose: [{web.port}]\n    environment: {json.dumps(environment)}",
                   ':8000/health"]': f':{web.port}/health"]' + ("" if web.has_health_check else ", disable: true"),
                   "unless-stopped\n  secrets: [password]": "unless-stopped\n  secrets: [password, note]",
                   "\nsecrets:\n": "\nsecrets:\n  note: {external: true, name: shop/note}\n",
                   "replicas: 2": f"replicas: {self.facts['replicas']}",
                   "watchSeconds: 10": "watchSeconds: 6",
                   "      backup:\n": "      size: 200m\n      backup:\n        schedule: 0 0 29 2 *\n",
                   f"host: {SITE},": f"host: {SITE}," + (f" redirectFrom: [{self.name}]," if self.name else "")}
        for old, new in changes.items():
            check(text.count(old) == 1, "the Compose file has this text once", old)
            text = text.replace(old, new)
        self.laptop.write("shop/compose.yaml", text)

    def watch_status(self):
        while not self.customers.ending.wait(1.5):
            # Rule 2 needs the status only while orders fail or hang.
            if len(self.customers.open) > 1 or any(order.status != 200 for order in self.customers.orders[-6:]):
                with contextlib.suppress(Failed):  # the drill has ended
                    self.status()

    def status(self):
        begin = time.time()
        code, output = self.laptop.attempt("muster status --json 2>/dev/null", 60)
        output = re.sub(r"(It depends on )([\w-]+,)", r"\1/shop/\2", with_app_ids(output))  # the rules know apps by their ids
        self.statuses.append(Status(begin, time.time(), json.loads(output) if code == 0 else None))
        return self.statuses[-1].answer

    def ask(self, command):
        return ask(self.laptop, command) or {}

    def host_of(self, target):
        """`web` and `other` avoid the roles before them, if they can."""
        running, leading = self.instances(), (self.status() or {}).get("leader", {}).get("hostname")
        database, web = ({one.host for one in running if one.app == app} for app in ("db", "web"))
        order = {"db": lambda name: name not in database, "leader": lambda name: name != leading, "web": lambda name: (name not in web, name in database),
                 "other": lambda name: (name in database, name == leading)}
        return Machine(min(map(str, self.hosts), key=order[target]))

    def until(self, complaints, seconds):
        """Wait until complaints() returns none, by the clock that allows for a busy machine. Returns the last ones."""
        begin = time.time()
        while (last := complaints()) and self.clocks.work.between(begin, time.time()) < seconds:
            time.sleep(min(0.3 + (time.time() - begin) / 20, 2))
        return last

    def on_each_host(self, work):
        with concurrent.futures.ThreadPoolExecutor() as pool:
            return list(pool.map(work, self.hosts))


class Scene:
    """One step while it happens. Its acts and faults note here what the checker may expect."""

    def __init__(self, site, step):
        self.site, self.step, self.begin = site, step, time.time()
        self.targets = {part.target: site.host_of(part.target) for part in step if part.target in HOST}
        self.allowed = {fact: {value} for fact, value in site.facts.items()}
        self.findings, self.causes, self.excused = [], [], []  # `excused` has the periods in which the site is off on purpose
        self.faults_over = threading.Event()
        self.restore = None  # the backup, the beginning and the end of the command, if that was a success
        self.new_name, self.is_rolled_back, self.is_good_release = None, False, False
        self.interruption = next((part for part in step if part.name in SIGNALS), None)

    def is_alone(self):
        return len(self.step) == 1

    def find(self, rule, text):
        self.findings.append(Finding(rule, text))

    def blame(self, pattern):
        self.causes.append(Cause(time.time(), pattern))

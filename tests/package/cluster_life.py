#!/usr/bin/env python3
"""The life of a cluster on hosts with systemd and a firewall, typed as the manual has it. README.md says what the short form leaves out."""
import contextlib
import functools
import http.client
import itertools
import json
import os
import re
import shutil
import socket
import tempfile
import threading
import time

import machines
from machines import ROOT, Machine, call
import cluster
from cluster import check, wait
from howto import Page

IS_SHORT = bool(os.environ.get("TEST_SHORT"))
RELEASE = "a5d1cdc6"  # the previous release
WEB = {**json.loads((ROOT / "docs/examples/web.json").read_text()), "instances": 3}
# Without a command SAVE, this Redis writes its data only when it is stopped properly.
DB = {"id": "/db", "cmd": "exec redis-server --port $PORT0 --dir data --save 86400 1 --protected-mode no", "cpus": 0.1, "mem": 64,
      "portDefinitions": [{"name": "redis"}], "expose": [{"as": 6379}], "constraints": [["hostname", "CLUSTER", "host2"]],
      "healthChecks": [{"protocol": "TCP", "intervalSeconds": 2, "timeoutSeconds": 2}],
      "container": {"type": "MESOS", "volumes": [{"containerPath": "data", "mode": "RW", "persistent": {"size": 100}}]}}
# The gateways reach its instances on other hosts through the tunnel.
PRIVATE = {**{key: value for key, value in WEB.items() if key != "portDefinitions"}, "id": "/private", "networks": [{"mode": "container", "name": "muster"}],
           "cmd": "echo 'Hello from port 8000' > index.html; exec python3 -m http.server 8000", "expose": [{"as": 80, "host": "private.example.org"}],
           "container": {"type": "MESOS", "portMappings": [{"containerPort": 8000, "name": "http"}]}}
PACKAGE = "/run/muster.deb"


def provide_package():
    if "MUSTER_TEST_PACKAGE" in os.environ:
        shutil.copy(os.environ["MUSTER_TEST_PACKAGE"], PACKAGE)
    else:
        shutil.move(call(ROOT / "scripts/package", "/run").strip(), PACKAGE)


@functools.cache
def released_package():
    def make(path):
        with tempfile.TemporaryDirectory() as source:
            call("git", "-c", "safe.directory=*", "clone", "--shared", "--no-checkout", ROOT, source)
            call("git", "-C", source, "checkout", RELEASE)
            shutil.copy(call("nice", f"{source}/scripts/package", env={**os.environ, "TEST_SHORT": "1"}).strip(), path)
    return machines.cached(f"muster-{RELEASE}.deb", make)


@contextlib.contextmanager
def step(text):
    begin = time.monotonic()
    print(f"     {text} ...", flush=True)
    yield
    print(f"     ... {time.monotonic() - begin:.1f} s", flush=True)


def with_hosts(test):
    @functools.wraps(test)
    def run():
        try:
            with machines.journals_after_failure():
                test()
        finally:
            machines.destroy_all()
    return run


def new_hosts(*names, package=None, firewall="nftables.conf", disk=None):
    hosts = machines.boot(*names, disk=disk)
    for host in hosts:
        host.run(Page("ports.md").block(firewall))
        if package:
            host.install(package)
        else:
            host.copy(PACKAGE, "muster.deb")
    return hosts


def give_runtime(host):
    """For a new host with this tree's package. README.md explains the environment variable."""
    runtimes = os.environ.get("MUSTER_TEST_RUNTIME", "docker").replace("mixed", "native,docker").split(",")
    check(set(runtimes) <= {"docker", "native"}, "MUSTER_TEST_RUNTIME is mixed, or a list of docker and native", runtimes)
    if host.name.startswith("host") and runtimes[(int(host.name[-1]) - 1) % len(runtimes)] == "native":
        host.run("echo containerizers=native >>/etc/muster/agent.conf")


def is_native(host):
    return re.findall(r"(?m)^containerizers=(.*)", host.path("/etc/muster/agent.conf").read_text())[-1:] == ["native"]


def drain_command(host):
    return f"muster node switch {host} {'docker' if is_native(host) else 'native'}"


def switch_command(host):
    """Gives a drained host the other runtime."""
    before, flag = ("systemctl enable --now docker; ", "docker,mesos") if is_native(host) else ("", "native")
    return f"{before}sed -i /^containerizers=/d /etc/muster/agent.conf; echo containerizers={flag} >>/etc/muster/agent.conf; sync /etc/muster/agent.conf; systemctl restart muster-agent"


def printed_join(output):
    return re.search(r"muster (master|agent) join \S+ \S+", output)[0]


def join(role, master, host, option=""):
    return host.run(printed_join(master.run(f"muster {role} token {host}")).replace(" join ", f" join {option} "))


def ask(host, command):
    """The answer of a command as JSON, or None if it fails."""
    status, output = host.attempt(f"muster {command} --json 2>/dev/null")
    return json.loads(output) if status == 0 else None


def voters(host):
    answer = ask(host, "master list") or {}
    return sorted(master["host"] for master in answer.get("masters", []) if master["state"] == "voting")


def leader(host):
    return Machine(wait(lambda: [m["host"] for m in (ask(host, "master list") or {}).get("masters", []) if m["is_leader"]], "a master leads")[0])


def check_cluster(host, masters, agents=None):
    """For the moment after a command that promises to wait."""
    check(voters(host) == sorted(map(str, masters)), f"the voting masters are {masters}", host.attempt("muster master list"))
    listed = host.run("muster node list")
    check(sorted(re.findall(r"^(\S+) +active ", listed, re.M)) == sorted(map(str, agents or masters)), f"the active agents are {agents or masters}", listed)


def wait_until_whole(host, masters):
    """All masters vote, all apps are healthy, and the status names no problem."""
    def unmet():
        apps = (ask(host, "app list") or {}).get("apps", [])
        if voters(host) != sorted(map(str, masters)) or {"/private": 3, **{app["id"]: app["healthy"] for app in apps}} != {"/web": 3, "/db": 1, "/private": 3}:
            return True
        return (ask(host, "status") or {}).get("problems") != []
    try:
        wait(lambda: not unmet(), "the cluster is whole", 240, every=2)
    except cluster.Failed as failure:
        raise cluster.Failed(f"{failure}\n{host.attempt('set +e; muster status; muster master list; muster node list; muster app list')[1]}") from None


def start_apps(host, *more):
    for app in WEB, DB, *more:
        host.run("cat > app.json; muster app create app.json", text=json.dumps(app))


def redis(host, command):
    """Ask the database by its name, from a task."""
    return host.run(f"muster job run -- redis-cli -h db {command}")


def tasks(hosts):
    """The processes of the apps."""
    found = {host.name: host.attempt("pgrep -f '^(python3 -m http.server|redis-server)'")[1].split() for host in hosts}
    return {(name, pid) for name, pids in found.items() for pid in pids}


@contextlib.contextmanager
def same_tasks(hosts):
    before = tasks(hosts)
    check(len(before) == 4, "four tasks run", before)
    yield
    after = tasks(hosts)
    print(f"NUMBER restarted tasks: {len(before - after)} of {len(before)}", flush=True)
    check(after == before, "no task has restarted", before, after)


def request(host, method="GET", is_private=False):
    """What is wrong with the answer of the host's gateway, or None. Raises OSError or HTTPException if there is no answer."""
    with contextlib.closing(http.client.HTTPConnection(host.address, 80 if is_private else 9000, timeout=60)) as connection:
        connection.connect()
        # Otherwise the client would wait for its whole time limit if the host goes down in the middle of a request.
        connection.sock.setsockopt(socket.SOL_SOCKET, socket.SO_KEEPALIVE, 1)
        for option in socket.TCP_KEEPIDLE, socket.TCP_KEEPINTVL:
            connection.sock.setsockopt(socket.IPPROTO_TCP, option, 2)
        connection.request(method, "/", headers={"Host": "private.example.org"} if is_private else {})
        answer = connection.getresponse()
        body = answer.read()
    # A gateway never repeats a POST, so it shows faults that a GET hides. Python's server answers it with 501.
    return None if {"GET": b"Hello from port", "POST": b"Unsupported method"}[method] in body else f"{answer.status} {body[:100]}"


def serves(host, has_private=False):
    with contextlib.suppress(OSError, http.client.HTTPException):
        return request(host) is None and not (has_private and request(host, is_private=True))


class Client(threading.Thread):
    """Requests to one gateway. A bad answer is always a failure. A missing answer is one unless the gateway's next answer comes after a new boot."""

    def __init__(self, host, has_private):
        super().__init__(daemon=True)
        self.has_private = has_private
        self.host, self.answers, self.failures, self.unanswered, self.is_ending = host, 0, [], [], False

    def run(self):
        boot = self.host.init()
        while not self.is_ending:
            method, boot_before = ("GET", "POST")[self.answers % 2], self.host.init()
            is_private = self.has_private and self.answers % 4 >= 2
            what = f"{time.strftime('%T')} {method} at {self.host}{' for /private' if is_private else ''}"
            try:
                fault = request(self.host, method, is_private)
            except (OSError, http.client.HTTPException) as error:
                self.unanswered.append(f"{what}: {error!r}")
                time.sleep(0.1)
                continue
            if self.unanswered and self.host.init() == boot:
                self.failures += self.unanswered
            self.failures += [f"{what}: {fault}"] if fault else []
            boot, self.unanswered = boot_before or self.host.init(), []
            self.answers += 1
            time.sleep(0.2 if IS_SHORT else 0.005)


@contextlib.contextmanager
def no_request_fails(hosts, during, has_private=False):
    """Yields a function that counts the answers so far."""
    def wait_for_answers():
        goals = [client.answers + 10 for client in clients]
        wait(lambda: all(client.answers >= goal for client, goal in zip(clients, goals)), "all gateways answer", 120)

    wait(lambda: all(serves(host, has_private) for host in hosts), "all gateways serve the app")
    clients = [Client(host, has_private) for host in hosts]
    try:
        for client in clients:
            client.start()
        wait_for_answers()
        yield lambda: sum(client.answers for client in clients)
        wait_for_answers()
    finally:
        for client in clients:
            client.is_ending = True
    for client in clients:
        client.join()
    failures = [failure for client in clients for failure in client.failures + client.unanswered]
    print(f"NUMBER failed requests during {during}: {len(failures)} of {sum(client.answers for client in clients)}", flush=True)
    check(not failures, "no request fails", *failures[:20])


def type_the_readme(hosts):
    lines = re.search(r"```sh\n(apt install \./muster\.deb.*?)```", (ROOT / "README.md").read_text(), re.S)[1].splitlines()
    check(len(lines) == 8, "the README has eight commands", lines)
    output = ""
    for line in lines:
        command, name = re.match(r"(.*?) +# on (host\d)", line).groups()
        if " init " in command:
            begin = time.monotonic()
        if "URL TOKEN" in command:
            command = printed_join(output)
        output = Machine(name).run(command, text="y\n")
        if " init " in command:
            password = re.search(r"password +(\S+)", output)[1]
    print(f"NUMBER from installed packages to three voting masters: {time.monotonic() - begin:.0f} s", flush=True)
    check_cluster(hosts[0], hosts)
    return password


def reboot_each(hosts, laptop):
    boots = {host.name: host.init() for host in hosts}
    with no_request_fails(hosts, "the reboots", has_private=True) as count_answers:
        first = leader(laptop)
        others = [name for name in boots if name != first.name]
        if IS_SHORT:
            others = ["host2" if "host2" in others else "host3"]  # host2 has the database
        with step(f"a plain reboot of the leader, {first}"):
            first.reboot()
            wait_until_whole(laptop, hosts)
        with step("muster node reboot"):
            laptop.run("muster node reboot " + " ".join(others), 600)
            wait_until_whole(laptop, hosts)
        check(all(Machine(name).init() != boots[name] for name in (first.name, *others)), "each host has booted")
        while not IS_SHORT:
            with step("muster node reboot of all hosts, on one of them"):
                boot = hosts[0].init()
                hosts[0].run("muster node reboot host1 host2 host3", 600)
                hosts[0].wait_for_boot(boot)
                wait_until_whole(laptop, hosts)
            if count_answers() >= 10000:
                break


def lose_power(victim, others):
    """The short form of power_cuts.py."""
    def places():
        return [task["host"] for task in (ask(others[0], "task list private") or {}).get("tasks", []) if task.get("healthy")]
    victim.run("muster app set private quickFailover=true")
    if victim.name not in places():
        victim.run("muster app scale private 4")
    before = places()
    check(victim.name in before, f"{victim} has an instance", before)
    victim.cut_power()
    wait(lambda: sum(name != victim.name for name in places()) == len(before), "stand-ins are healthy", 120, every=1)
    check("unreachable" not in others[0].run("muster node list"), "the stand-ins have not waited until the host is given up")
    with no_request_fails(others, f"the absence of {victim}", has_private=True):
        others[0].run("muster app restart private")


def report_memory(hosts):
    sizes = [int(host.run("ps -o rss= -p $(systemctl show -P MainPID muster-zookeeper)")) // 1024 for host in hosts]
    print(f"NUMBER memory of ZooKeeper on each host: {sizes} MB", flush=True)
    check(max(sizes) < 128, "ZooKeeper needs less than 128 MB", sizes)


@with_hosts
def three_hosts_survive_reboots_a_power_cut_and_a_lost_master():
    with step("the eight commands"):
        hosts = host1, host2, host3 = new_hosts("host1", "host2", "host3")
        password = type_the_readme(hosts)
    with step("apps, and commands on each master and on a laptop"):
        start_apps(host3, PRIVATE)
        laptop, = machines.boot("laptop")
        laptop.install(PACKAGE)
        laptop.write("password.txt", password)
        fingerprint = host2.run(Page("sign-in.md").block("openssl x509")).split("=")[1].strip()
        laptop.run(f"MASTER=host1 FINGERPRINT={fingerprint}\n" + Page("sign-in.md").block("password.txt"))
        version = call("dpkg-deb", "--field", PACKAGE, "Version").strip()
        for host in *hosts, laptop:
            for table in "master", "node":
                listed = host.run(f"muster {table} list")
                check(len(re.findall("[ +]+".join(map(re.escape, version.split("+"))), listed)) == 3, f"the list shows three hosts with {version}", listed)
        check("OK" in redis(host2, "set word kept-at-a-reboot"), "the database takes a value")

    reboot_each(hosts, laptop)
    check("kept-at-a-reboot" in redis(laptop, "get word"), "the database has saved its data at its stop")
    report_memory(hosts)

    with step("a power cut of all hosts"):
        check("OK" in redis(laptop, "save"), "the database saves its data")
        laptop.run("muster secret set last-word", text="acknowledged")
        machines.cut_power(*hosts)
        for host in hosts:
            host.power_on(waits=False)
        wait(lambda: all(serves(host, True) for host in hosts), "all gateways serve both apps", 240, every=0.5)
        wait_until_whole(laptop, hosts)
        check("kept-at-a-reboot" in redis(laptop, "get word"), "the database has its data")
        check("last-word" in laptop.run("muster secret list"), "the last change is kept")

    with step("the first master dies, and the others take its instance over"):
        lose_power(host1, [host2, host3])
    with step("a new host replaces it"):
        laptop.run("muster master list")
        new_hosts("host1", package=PACKAGE)
        commands = Page("several-masters.md").block("--replace=").replace("host3", "host1")
        token, joining = (line.split("#")[0] for line in commands.splitlines())
        host1.run(joining.replace("URL TOKEN", printed_join(host2.run(token)).split(" join ")[1]))
        check(voters(host1) == ["host1", "host2", "host3"], "three masters vote", host1.attempt("muster master list"))
    with step("the new master is a part of the quorum"):
        host3.cut_power()
        wait(lambda: laptop.attempt("muster secret set note", text="two of three")[0] == 0, "the cluster stores a change", 120, every=1)


@with_hosts
def one_master_grows_to_five_and_recovers_from_a_lost_majority():
    with step("one master and an agent, with apps"):
        hosts = host1, host2, host3, host4, host5 = new_hosts(*(f"host{n}" for n in range(1, 6)), package=PACKAGE)
        host1.run(Page("first-cluster.md").block("muster init --start"))
        join("agent", host1, host2)
        start_apps(host1)
    with same_tasks(hosts[:2]), no_request_fails(hosts[:2], "the changes of the masters"):
        with step("the agent's host and a new one become masters"):
            join("master", host1, host2)
            check_cluster(host2, [host1], hosts[:2])
            join("master", host2, host3)
            check_cluster(host3, hosts[:3])
        with step("five masters"):
            join("master", host3, host4)
            join("master", host1, host5)
            check_cluster(host5, hosts)
        with step("back to three, without the first two"):
            for host in host1, host2:
                host4.run(f"muster master remove {host}")
            wait_until_whole(host4, hosts[2:])
        with step("two of three masters are lost"):
            host3.run("muster secret set note", text="written before the loss")
            machines.cut_power(host4, host5)
            host3.run("muster master recover --lose=host4,host5 --yes")
            wait(lambda: voters(host3) == ["host3"], "one master votes")
            check("note" in host3.run("muster secret list"), "the state is kept")
        with step("the removed masters join again"):
            for host in host1, host2:
                join("master", host3, host)
            check(voters(host1) == ["host1", "host2", "host3"], "three masters vote", host1.attempt("muster master list"))
            check("OK" in redis(host1, "set word 1"), "a new task reaches the database")


@with_hosts
def a_cluster_of_the_release_is_upgraded_and_gets_three_masters():
    with step(f"a cluster of {RELEASE}, as its manual made it"):
        hosts = host1, host2, host3 = new_hosts("host1", "host2", "host3", package=released_package())
        host1.run("muster init --start")
        for host in host2, host3:
            join("agent", host1, host)
        wait(lambda: host1.run("muster node list").count(" active ") == 3, "three agents are active")
        start_apps(host1)
    build = call("dpkg-deb", "--field", PACKAGE, "Version").strip().split("+")[1]
    with same_tasks(hosts), no_request_fails(hosts, f"the upgrade from {RELEASE}, and the growth to three masters"):
        for count, host in enumerate(hosts, 1):
            with step(f"the upgrade of {host}"):
                host.install(PACKAGE)
                wait(lambda: len(re.findall(f" active .*{build}", host1.attempt("muster node list")[1])) == count, f"the list shows {count} upgraded hosts")
        with step("three masters"):
            for host in host2, host3:
                join("master", host1, host)
            check_cluster(host3, hosts)
            wait_until_whole(host2, hosts)


def is_open(host, port):
    """For a visitor. The firewalls drop packets, so only a time limit can show a closed port."""
    with contextlib.suppress(OSError), socket.create_connection((host.address, port), timeout=1):
        return True
    return False


def try_firewall(rules, reload):
    hosts = host1, host2 = new_hosts("host1", "host2", package=PACKAGE, firewall=rules)
    host2.write("/etc/cni/net.d/web.conflist", Page("networks.md").block("cniVersion"))
    host2.run("systemctl enable --now docker; mkdir -p image/bin; cp /bin/busybox image/bin; image/bin/busybox --install image/bin\n"
              "tar -C image -c . | docker import - busybox\n" + Page("networks.md").block("ip_forward"))
    host1.run("muster init --start")
    join("agent", host1, host2)
    host1.run("cat > app.json; muster app create app.json", text=json.dumps({**WEB, "instances": 1, "constraints": [["hostname", "CLUSTER", "host1"]]}))
    ports = {"portMappings": [{"containerPort": 8000, "name": "http"}]}
    kinds = {"plain": {"portDefinitions": [{"name": "http"}]},
             "docker": {"networks": [{"mode": "container/bridge"}], "container": {"type": "DOCKER", "docker": {"image": "busybox"}, **ports}},
             "native": {"networks": [{"mode": "container", "name": "web"}],
                        "container": {"type": "MESOS", "portMappings": [{"containerPort": 8000, "hostPort": 0, "name": "http"}]}},
             "private": {"networks": PRIVATE["networks"], "container": {"type": "MESOS", **ports}},
             "private-docker": {"networks": PRIVATE["networks"], "container": {"type": "DOCKER", "docker": {"image": "busybox"}, **ports}}}
    for name, members in kinds.items():
        # Each request passes the gateway, this app, the name server and the way to a service on the other host.
        command = f"""mkdir cgi-bin; printf '#!/bin/sh\\necho; echo; busybox wget -qO- http://web/' > cgi-bin/ask; chmod +x cgi-bin/ask
                      echo > index.html; exec busybox httpd -f -p {'$PORT0' if name == 'plain' else 8000}"""
        app = {"id": name, "cmd": command, "cpus": 0.1, "mem": 32, "constraints": DB["constraints"], "healthChecks": WEB["healthChecks"],
               "expose": [{"host": f"{name}.example.org"}], **members}
        host1.run("cat > app.json; muster app create --timeout=2m app.json", text=json.dumps(app))

    def answers(host, name):
        return "Hello from port" in call("sh", "-c", f"curl -s --noproxy '*' -m 10 -H 'Host: {name}.example.org' http://{host.address}/cgi-bin/ask || true")

    for event in "the start", "a reload", "a reboot":
        if event == "a reload":
            host2.run(reload)
        if event == "a reboot":
            host2.reboot()
        for host, name in itertools.product(hosts, kinds):
            wait(lambda: answers(host, name), f"after {event}, the app {name} answers through the gateway of {host}", 120, every=0.5)
        task_ports = [port for name in kinds for task in ask(host1, f"task list {name}")["tasks"] for port in task.get("ports", [])]
        check(len(task_ports) == 3, "three tasks have ports", task_ports)
        opened = [(host, port) for host, port in [(host1, 5050), (host1, 8080), *((host2, port) for port in (5051, *task_ports))] if is_open(host, port)]
        check(not opened, f"after {event}, a visitor reaches only the gateways", opened)
    laptop, = machines.boot("laptop")
    for port in 5050, 5051, 8080:
        laptop.run(f"curl -ksS -m 30 https://host1:{port}/health")


@with_hosts
def the_rules_for_nftables_work_with_all_networks_of_tasks():
    try_firewall("nftables.conf", "systemctl reload nftables")


@with_hosts
def the_rules_for_ufw_work_with_all_networks_of_tasks():
    try_firewall("ufw --force enable", "ufw reload")


if __name__ == "__main__":
    machines.isolate()
    provide_package()
    long_tests = [one_master_grows_to_five_and_recovers_from_a_lost_majority, a_cluster_of_the_release_is_upgraded_and_gets_three_masters,
                  the_rules_for_nftables_work_with_all_networks_of_tasks, the_rules_for_ufw_work_with_all_networks_of_tasks]
    cluster.main(three_hosts_survive_reboots_a_power_cut_and_a_lost_master, *([] if IS_SHORT else long_tests))

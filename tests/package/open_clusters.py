#!/usr/bin/env python3
"""Clusters without passwords on hosts with systemd: their upgrade from the previous release, and the cluster of 2014 for a user of sudo.

over_ssh.py and cluster_life.py upgrade secure clusters."""
import json
import re
import shlex

import machines
from machines import call
import cluster
from cluster import check, wait
from cluster_life import PACKAGE, WEB, ask, join, no_request_fails, provide_package, released_package, step, tasks, with_hosts
from howto import Page
from over_ssh import sshd_and_sudo, version_on
from story_of_2014 import DEFINITION, SECOND_MASTER, ZK

UPGRADE = "apt-get install -qqy -o Dpkg::Use-Pty=0 ./muster.deb"
# Debian's ZooKeeper, three times on one host.
ZOOKEEPERS = """
for n in 1 2 3; do
    mkdir /srv/zk$n && echo $n >/srv/zk$n/myid
    printf '%s\\n' dataDir=/srv/zk$n clientPort=218$n admin.enableServer=false initLimit=30 syncLimit=15 \\
        server.1=localhost:2881:3881 server.2=localhost:2882:3882 server.3=localhost:2883:3883 >/srv/zk$n.cfg
    systemd-run --unit=zk$n -E JVMFLAGS='-Xmx96m -XX:TieredStopAtLevel=1' /usr/share/zookeeper/bin/zkServer.sh start-foreground /srv/zk$n.cfg
done
"""
IMAGE = """
systemctl start docker
mkdir -p image/bin && cp /bin/busybox image/bin && image/bin/busybox --install image/bin
tar -C image -c . | docker import - libmesos/ubuntu
"""
BRIDGED = {"id": "/bridged", "cmd": "echo >index.html; exec httpd -f -p 80", "cpus": 0.1, "mem": 32, "healthChecks": WEB["healthChecks"],
           "networks": [{"mode": "container/bridge"}], "expose": [{"port": "http", "public": 9001}],
           "container": {"type": "DOCKER", "docker": {"image": "libmesos/ubuntu"}, "portMappings": [{"containerPort": 80, "name": "http"}]}}


def as_user(user, command):
    return f"cd /; runuser -u {user} -- bash -ec {shlex.quote(command)}"


def status_of(host, url, user="root"):
    """The HTTP status, or 0 without a connection."""
    return int(host.attempt(as_user(user, f"curl -ks -m 20 -o /dev/null -w '%{{http_code}}' {url}"))[1])


def property_of(host, unit, name):
    return host.run(f"systemctl show --value --property={name} {unit}").strip()


def wait_for_agents(master, count):
    wait(lambda: master.attempt("muster node list")[1].count(" active ") == count, f"{count} agents are active", 120, every=1)


def is_reported_as_open(master):
    return "open_cluster" in master.run("muster status --json")


def start_released_cluster(*names):
    """Returns the hosts. Each runs one task, and has the new package in muster.deb."""
    first, *others = hosts = machines.boot(*names)
    for host in hosts:
        host.install(released_package())
        host.copy(PACKAGE, "muster.deb")
        host.run("printf 'services=true\\ngateway=true\\n' >>/etc/muster/agent.conf")
    first.run("systemctl enable --now muster-master muster-agent")
    for host in others:
        host.run(f"echo master={first.address}:5050 >>/etc/muster/agent.conf; systemctl enable --now muster-agent")
    wait_for_agents(first, len(hosts))
    app = {**WEB, "instances": len(hosts), "constraints": [["hostname", "UNIQUE"]]}
    first.run("muster app create -", text=json.dumps(app))
    return hosts


def check_tasks(hosts, before):
    def is_healthy():
        apps = (ask(hosts[0], "app list") or {}).get("apps", [])
        return apps and all(app["healthy"] == len(hosts) for app in apps)
    wait_for_agents(hosts[0], len(hosts))
    wait(is_healthy, "all instances are healthy", 120, every=1)
    check(tasks(hosts) == before and len(before) == len(hosts), "no task has restarted", before, tasks(hosts))


def refused_upgrade(host):
    """Returns the printed commands by their value."""
    before = version_on(host), property_of(host, "muster-agent", "MainPID")
    status, said = host.attempt(UPGRADE)
    print(said, flush=True)
    check(status != 0 and (version_on(host), property_of(host, "muster-agent", "MainPID")) == before, f"the package changes nothing on {host}")
    return {value: line for line, value in re.findall(r"(?m)^    (.*MUSTER_OPEN_CLUSTER=(\w+).*?)\r?$", said)}


def check_secure(master, hosts, visitor):
    for url in f"{master}:5050/state", f"{master}:8080/v2/apps", *(f"{host}:5051/state" for host in hosts):
        check(status_of(visitor, f"https://{url}") == 401, f"{url} demands a password")
    check(not is_reported_as_open(master), "the status does not call the cluster open")


@with_hosts
def three_open_hosts_stay_open_at_their_operators_word():
    hosts = host1, host2, host3 = start_released_cluster("host1", "host2", "host3")
    before = tasks(hosts)
    with no_request_fails(hosts, "the upgrade of open hosts"):
        host2.run(refused_upgrade(host2)["true"])
        host2.run("systemctl restart muster-agent")  # the previous release still starts
        check_tasks(hosts, before)
        host2.run(UPGRADE)
        check_tasks(hosts, before)
        # The wrong decision, and its correction.
        for host, unit in (host3, "muster-agent"), (host1, "muster-master"):
            commands = refused_upgrade(host)
            host.run(commands["false"])
            said = host.run(UPGRADE)
            print(said, flush=True)
            check(f"{unit}.service does not start" in said and "muster init" in said and "--open_cluster" in said, "the package shows the refusal")
            host.run(commands["true"] + "; systemctl try-restart muster-master muster-agent")
            check_tasks(hosts, before)
    check(status_of(host3, "host1:8080/v2/apps", "nobody") == 200 and is_reported_as_open(host1), "the cluster is open, and the status says so")
    with step("muster init and the joins, with MUSTER_OPEN_CLUSTER=true"):
        host1.run("muster init --start")
        for host in host2, host3:
            join("agent", host1, host)
        check_tasks(hosts, before)
        check_secure(host1, hosts, host3)


@with_hosts
def a_single_host_closes_at_its_operators_word():
    hosts = host, = start_released_cluster("host1")
    other, = machines.boot("host2")
    before = tasks(hosts)
    check(status_of(other, "host1:8080/v2/apps") == 200, "the previous release serves another machine")
    host.run(IMAGE)
    host.run("muster app create -", text=json.dumps(BRIDGED))
    container = host.run("docker ps -q")
    with no_request_fails(hosts, "the upgrade of a single host"):
        host.run(refused_upgrade(host)["false"])
        check("does not start" not in host.run(UPGRADE), "the services start")
        check_tasks(hosts, before)
    check(status_of(other, "host1:9001/") == 200 and host.run("docker ps -q") == container, "the same container serves its published port")
    check(host.run("ps -o user= -p " + property_of(host, "muster-master", "MainPID")) == "muster\n", "the master runs without root")
    host.run("useradd --groups muster ann")
    for route in "5050/state", "5051/state", "8080/v2/apps":
        got = [status_of(other, f"host1:{route}"), *(status_of(host, f"localhost:{route}", user) for user in ("nobody", "ann", "root"))]
        check(got == [0, 403, 200, 200], f"{route} serves only root and the group muster", got)
    with step("a later upgrade asks nothing"):
        host.run("rm /etc/default/muster; dpkg -i muster.deb")
        check_tasks(hosts, before)
    with step("muster init"):
        host.run("muster init --start")
        check_tasks(hosts, before)
        check_secure(host, hosts, other)


@with_hosts
def the_manual_makes_an_open_cluster():
    host1, host2 = hosts = machines.boot("host1", "host2")
    lines = Page("first-cluster.md").block("MUSTER_OPEN_CLUSTER").replace("MASTER:", f"{host1.address}:").splitlines()
    for host, skipped in zip(hosts, ("further host", "first host")):
        host.install(PACKAGE)
        host.run("\n".join(line for line in lines if skipped not in line))
    wait_for_agents(host1, 2)


@with_hosts
def a_user_of_sudo_types_the_story_of_2014():
    """story_of_2014.py has the longer story, for root and without systemd."""
    def type_in(command):
        return host.run(as_user("ann", command))

    def containers():
        return host.run("docker ps -q | xargs -r docker inspect --format '{{.Id}} {{.State.StartedAt}}'").splitlines()

    def wait_for_instances(count):
        def is_there():
            status, text = host.attempt(as_user("ann", "curl -fs localhost:8080/v2/apps/ubuntu"))
            app = json.loads(text)["app"] if status == 0 else {}
            return app.get("tasksRunning") == count == len(host.run("docker ps -q").split()) and not app["deployments"]
        wait(is_there, f"port 8080 shows {count} instances", 180, every=1)

    def everything_works():
        wait_for_instances(1)
        for count in 3, 1:
            type_in(f"""curl -fsS -X PUT -H 'Content-Type: application/json' localhost:8080/v2/apps/ubuntu -d '{{"instances": {count}}}'""")
            wait_for_instances(count)
        check(containers() == first, "the container has the same id and start time", first, containers())
        check("<html" in type_in("curl -fsSL -H 'Accept: text/html' localhost:8080/") and "/ubuntu" in type_in("muster app list"), "the web UI and the CLI work")
        check(status_of(host, "localhost:8080/v2/apps", "nobody") == 403, "another user is refused")

    host, = machines.boot("host1")
    call("sh", "-c", 'tar -C "$0" -c etc usr | tar -C "$1" -x --keep-directory-symlink --skip-old-files', sshd_and_sudo(), host.root)
    host.write("/etc/sudoers.d/users", "%sudo ALL=(ALL) NOPASSWD: ALL\n")
    host.run("useradd -m -p '*' --groups sudo ann" + ZOOKEEPERS + IMAGE)
    host.install(PACKAGE)
    type_in(f"echo {ZK} | sudo tee /etc/mesos/zk; for name in mesos-master mesos-slave marathon; do sudo service $name start; done")
    wait_for_agents(host, 1)
    type_in(f"sudo {SECOND_MASTER} >~/second.log 2>&1 &")
    wait(lambda: "5054" in type_in("muster status || true"), "the second master stands by", 120, every=1)
    type_in("curl -fsS -X POST -H 'Content-Type: application/json' localhost:8080/v2/apps -d " + shlex.quote(DEFINITION))
    wait_for_instances(1)
    first = containers()
    with step("the second master leads"):
        type_in("sudo service mesos-master stop")
        wait(lambda: "elected as the leading master" in type_in("cat ~/second.log"), "the second master is elected", 120, every=1)
        everything_works()
    with step("the service, which runs as the user muster, leads again"):
        type_in("sudo service mesos-master start; sudo systemctl stop zk1")
        wait(lambda: len((ask(host, "status") or {}).get("masters", [])) == 2, "the service stands by", 120, every=1)
        type_in("curl -fsS -X DELETE localhost:8080/v2/leader")
        wait(lambda: (ask(host, "status") or {}).get("leader", {}).get("port") == 5050, "the service leads", 120, every=1)
        everything_works()


if __name__ == "__main__":
    machines.isolate(sshd_and_sudo, released_package)
    provide_package()
    cluster.main(three_open_hosts_stay_open_at_their_operators_word, a_single_host_closes_at_its_operators_word, the_manual_makes_an_open_cluster,
                 a_user_of_sudo_types_the_story_of_2014)

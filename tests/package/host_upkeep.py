#!/usr/bin/env python3
"""What the package does for a host over time: the task slice, updates of libraries, and a backup directory that all masters share."""
import concurrent.futures
import json
import threading
import urllib.request

import machines
from machines import call
import cluster
from cluster import check, wait
from cluster_life import PACKAGE, ask, printed_join, provide_package, released_package, step, with_hosts
from first_year import enter, rent

BACKUPS = "/mnt/backups"
ADD_TARGET = f"muster backup target add shared {BACKUPS} --password-file=password"


def apply(host, definition):
    host.write("app.json", json.dumps({"cpus": 0.1, "mem": 32, **definition}))
    host.run("muster apply -f app.json")


def downgrade(host):
    host.copy(released_package(), "old.deb")
    host.run("dpkg -i old.deb")


def start_sleeper(host, seconds, is_docker):
    """Returns the task's cgroup."""
    container = {"container": {"type": "DOCKER", "docker": {"image": "localhost/sleep"}}} if is_docker else {}
    apply(host, {"id": f"sleep{seconds}", "args": ["/bin/busybox", "sleep", str(seconds)], **container})
    return cgroup_of(host, seconds)


def cgroup_of(host, seconds):
    return host.run(f"sed -n 's/^0:://p' /proc/$(pgrep -xf '/bin/busybox sleep {seconds}')/cgroup").strip()


@with_hosts
def only_new_tasks_enter_the_slice():
    host, = rent("host1", package=released_package())
    host.run("muster init --start; tar -C /usr -c bin/busybox | docker import - localhost/sleep")
    host.run("echo task_slice= >>/etc/muster/agent.conf; systemctl restart muster-agent")
    groups = {9001: start_sleeper(host, 9001, True), 9002: start_sleeper(host, 9002, False)}

    def check_tasks():
        wait(lambda: all((ask(host, f"app show sleep{n}") or {}).get("mem_used") for n in groups if "docker" not in groups[n]), "native tasks are measured", 120, every=1)
        check({n: cgroup_of(host, n) for n in groups} == groups, "running tasks stay where they are", groups)
    with step("an upgrade, which switches the slice on"):
        check("muster.slice" not in str(groups), "without the slice, tasks are outside", groups)
        host.run("sed -i /^task_slice/d /etc/muster/agent.conf")
        host.install(PACKAGE)
        groups.update({9003: start_sleeper(host, 9003, True), 9004: start_sleeper(host, 9004, False)})
        check(groups[9003].startswith("/muster.slice/muster-docker.slice/") and groups[9004].startswith("/muster.slice/native/"), "new tasks are in the slice", groups)
        host.run("systemctl daemon-reload; systemctl restart muster-agent")
        check_tasks()
        enter(host, "muster node list")
    with step("the limit"):
        for total_mb, limit_mb in (512, 256), (4096, 3584), (262144, 257600):
            host.write("/srv/proc/meminfo", f"MemTotal: {total_mb << 10} kB\n")
            text = host.run("MUSTER_CONFIG_ROOT=/srv /lib/systemd/system-generators/muster-slice-generator /tmp; cat /tmp/muster.slice.d/*")
            check(f"MemoryMax={limit_mb << 10}K" in text, "the reserve suits the host", total_mb, text)
        show = "systemctl show --value -p MemoryMax muster.slice"
        check(host.run(show).strip().isdigit(), "the slice has a limit")
        check(int(host.run(f"systemctl set-property muster.slice MemoryMax=1G; systemctl daemon-reload; {show}")) == 1 << 30, "the administrator's limit wins")
    with step("the slice is switched off"):
        host.run("echo task_slice= >>/etc/muster/agent.conf; systemctl restart muster-agent")
        check("muster.slice" not in start_sleeper(host, 9005, True), "a new task is outside")
        host.run("sed -i /^task_slice/d /etc/muster/agent.conf")
    with step("a downgrade"):
        downgrade(host)
        check_tasks()


@with_hosts
def updated_libraries_are_picked_up_without_a_failed_request():
    host, = rent("host1")
    host.run("systemctl stop haproxy; muster init --start")  # Debian's own HAProxy is not Muster's to renew
    apply(host, {"id": "web", "cmd": "echo hello >index.html; exec busybox httpd -f -p $PORT0", "portDefinitions": [{"name": "web"}], "expose": [{"port": "web", "as": 80, "public": 80}]})
    wait(lambda: "hello" in host.attempt(f"curl -s http://{host.address}/")[1], "the site responds")
    is_over = threading.Event()

    def visit():
        opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))
        while not is_over.wait(0.005):
            check(opener.open(f"http://{host.address}/", timeout=30).read() == b"hello\n", "the response is complete")

    def outdated():
        return set(host.run("for p in $(pgrep -x 'haproxy|muster-names'); do ! grep -qs 'libcrypto.*deleted' /proc/$p/maps || cat /proc/$p/comm; done; true").split())
    with concurrent.futures.ThreadPoolExecutor() as pool:
        visits = pool.submit(visit)
        try:
            for _ in range(2):
                host.run("for f in /usr/lib/*/lib{ssl,crypto}.so.3; do cp $f $f.new; mv $f.new $f; done")
                check(outdated() == {"haproxy", "muster-names"}, "both have the old library", outdated())
                wait(lambda: not outdated(), "all processes have the new library", 120, every=1)
        finally:
            is_over.set()
        visits.result()
    wait(lambda: host.run("pgrep -cx muster-names").strip() == "1", "the old name servers are collected", every=1)


def leader_of(hosts):
    return next((host for host in hosts if f"{host.name}:" in host.attempt("muster status | grep -m1 Leader")[1]), None)


@with_hosts
def every_leader_saves_to_a_directory():
    first, *others = hosts = rent("host1", "host2", "host3", package=released_package())
    storage = machines.WORK / "storage.img"
    call("mkfs.ext4", "-q", storage, "200m")
    call("mount", "--mkdir", "-o", "loop", storage, machines.WORK / "storage")
    device = (machines.WORK / "storage").stat().st_dev
    for number, host in enumerate(hosts):
        host.write("password", "correct-horse-battery")
        host.run(f"useradd --system --user-group --uid {700 + number} muster; mknod /dev/storage b {device >> 8} {device & 255}; mount --mkdir /dev/storage {BACKUPS}")
    first.run(f"muster init --start; chown muster {BACKUPS}; chmod 700 {BACKUPS}; {ADD_TARGET}")
    for host in others:
        host.run(printed_join(first.run(f"muster master token {host}")))

    def saves_under(host):
        def has_saved():
            return any(path.stat().st_uid == 700 + hosts.index(host) for path in set(snapshots.glob("[0-9a-f]" * 64)) - before)
        snapshots = machines.WORK / "storage/cluster/snapshots"
        before = set(snapshots.iterdir())
        for _ in range(6):
            wait(lambda: leader_of(hosts), "a master leads", every=1).run("systemctl restart muster-master")
            if wait(lambda: leader_of(hosts), "a master leads", every=1) == host:
                break
        wait(has_saved, f"{host} saves the cluster", 180, every=1)
        wait(lambda: [t for t in (ask(host, "backup target list") or {}).get("targets", []) if not t["saving"] and "problem" not in t], "the target has no problem", 180, every=1)
    with step("after an upgrade, all masters share a directory that only one owns"):
        for host in hosts:
            host.install(PACKAGE)
        for host in *others, first:
            saves_under(host)
        check(first.attempt(f"setpriv --reuid=nobody --regid=nogroup --clear-groups ls {BACKUPS}/cluster")[0] != 0, "other users have no access")
    with step("target add names a master that lacks the mount, and a missing permission"):
        others[0].run(f"umount {BACKUPS}")
        said = enter(first, ADD_TARGET, status=1)
        check("mount the leader's storage" in said, "the remedy is named", said)
        others[0].run(f"mount /dev/storage {BACKUPS}; mkdir {BACKUPS}/new")
        enter(first, ADD_TARGET)
        add_new = f"muster backup target add new {BACKUPS}/new --password-file=password"
        check("chgrp" in enter(first, add_new, status=1), "the remedy is named")
        enter(first, f"install -d -m 770 -g muster-backup {BACKUPS}/new && {add_new} && muster backup target remove new")
    with step("after a downgrade, the master still saves"):
        downgrade(first)
        saves_under(first)


if __name__ == "__main__":
    machines.isolate(released_package)
    provide_package()
    cluster.main(only_new_tasks_enter_the_slice, updated_libraries_are_picked_up_without_a_failed_request, every_leader_saves_to_a_directory)
